//! The `close:` of a process: how its records take part in the month-end close.

use jiff::tz::TimeZone;
use syncline_expr::{Expr, Names, Scope, parse_zone, reading};
use syncline_model::definitions::DataType;
use syncline_model::document::{Fields, Item, Place, Spanned};
use syncline_model::time::Timestamp;

use super::{BUILTIN, Process};

/// The `close:` of a process.
#[derive(Debug, Clone)]
pub struct CloseRules {
    pub(crate) when: Option<Expr>,
    pub(crate) company: Option<Expr>,
    /// The company of all its records, if that has a close of its own.
    sole_company: Option<String>,
    pub(crate) zone: Option<TimeZone>,
    pub(crate) day: Option<Expr>,
    pub(crate) interface: Expr,
    pub(crate) currency: Expr,
    pub(crate) total: Expr,
    pub(crate) parts: Vec<(String, Expr)>,
    /// The parts that should be empty at the end of a month, each with its heading.
    pub(crate) open_items: Vec<(Spanned<String>, String)>,
    pub(crate) unsettled: Vec<UnsettledState>,
    pub(crate) place: Place,
}

/// A state in which a record is not in step with a system.
#[derive(Debug, Clone)]
pub(crate) struct UnsettledState {
    pub(crate) state: Spanned<String>,
    pub(crate) with: String,
    pub(crate) why: String,
    pub(crate) amount: Option<Expr>,
}

impl CloseRules {
    /// Parses `close:`. Mistakes go to the reader of `fields`.
    pub(crate) fn parse(mut fields: Fields<'_>, names: &Names) -> Option<Self> {
        let place = fields.item().place().clone();
        let compile = |item: Item<'_>| reading::compile_expr(&item, names);
        let when = fields.optional("when").and_then(|item| reading::compile_guard(&item, names));
        let company = fields.optional("company").and_then(compile);
        let sole_company = company.as_ref().and_then(eval_constant).filter(|name| is_plain_name(name));
        let zone = fields.optional("zone").and_then(|item| read_zone(&item, names));
        let day = fields.optional("day").and_then(compile);
        let interface = fields.require("interface").and_then(compile);
        let currency = fields.require("currency").and_then(compile);
        let total = fields.require("total").and_then(compile);
        let parts = fields.entries("parts").unwrap_or_default().into_iter();
        let parts = parts.filter_map(|(name, item)| Some((name.value, compile(item)?))).collect();
        let open_items = fields.optional_entries("open_items").into_iter();
        let open_items = open_items.filter_map(|(part, item)| Some((part, item.text()?.value))).collect();
        let unsettled = fields.optional_entries("unsettled").into_iter().filter_map(|(state, item)| {
            let mut fields = item.fields()?;
            let (with, why) = (fields.text("with"), fields.text("why"));
            let amount = fields.optional("amount").and_then(compile);
            fields.finish();
            Some(UnsettledState { state, with: with?.value, why: why?.value, amount })
        });
        let unsettled = unsettled.collect();
        fields.finish();
        Some(Self {
            when,
            company,
            sole_company,
            zone,
            day,
            interface: interface?,
            currency: currency?,
            total: total?,
            parts,
            open_items,
            unsettled,
            place,
        })
    }

    /// Returns the company to which all its records belong, if there is one.
    pub fn sole_company(&self) -> Option<&str> {
        self.sole_company.as_deref()
    }

    /// Returns the time that clocks in its zone show at `at`, as if that were UTC.
    pub fn to_local(&self, at: Timestamp) -> Timestamp {
        let zoned = self.zone.as_ref().zip(jiff::Timestamp::from_millisecond(at.0).ok());
        Timestamp(at.0 + zoned.map_or(0, |(zone, at)| i64::from(zone.to_offset(at).seconds()) * 1000))
    }

    /// Returns true if records in this state are never in step.
    pub fn is_unsettled(&self, state: &str) -> bool {
        self.unsettled.iter().any(|one| one.state.value == state)
    }

    /// Returns the names of its figures: `total`, each part, and `difference`.
    pub fn figures(&self) -> impl Iterator<Item = &str> {
        ["total"].into_iter().chain(self.parts.iter().map(|(name, _)| &**name)).chain(["difference"])
    }

    /// Returns the headings of its open items.
    pub fn headings(&self) -> impl Iterator<Item = &str> {
        self.open_items.iter().map(|(_, heading)| &**heading)
    }

    /// Returns all its expressions.
    pub(crate) fn exprs(&self) -> impl Iterator<Item = &Expr> {
        let parts = self.parts.iter().map(|(_, part)| part);
        let amounts = self.unsettled.iter().filter_map(|state| state.amount.as_ref());
        [&self.interface, &self.currency, &self.total]
            .into_iter()
            .chain(&self.when)
            .chain(&self.company)
            .chain(&self.day)
            .chain(parts)
            .chain(amounts)
    }
}

/// Returns the text of an expression that reads no data.
fn eval_constant(expr: &Expr) -> Option<String> {
    let value = expr.eval(&Scope::new()).ok().filter(|_| expr.references().is_empty())?;
    value.as_text().map(str::to_owned)
}

/// Returns true if a name can be part of a key and of an address.
fn is_plain_name(name: &str) -> bool {
    (1..=64).contains(&name.len())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '_' | '-'))
}

fn read_zone(item: &Item<'_>, names: &Names) -> Option<TimeZone> {
    let zone = eval_constant(&reading::compile_expr(item, names)?).and_then(|name| parse_zone(&name));
    if zone.is_none() {
        item.refuse(
            "this is not one time zone for all records",
            "write a constant such as `\"'Europe/Berlin'\"`",
        );
    }
    zone
}

impl Process {
    /// Returns true if its entities are about money. The prices and limits of master data are not.
    pub fn has_money(&self) -> bool {
        let has_field = self.fields.values().any(|field| field.declared == Some(DataType::Money));
        !BUILTIN.contains(&&*self.name) && !self.is_master_data && (self.amount.is_some() || has_field)
    }
}

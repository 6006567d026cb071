//! The `close:` of a process: how its records take part in the month-end close.

use syncline_expr::{Expr, Names, reading};
use syncline_model::document::{Fields, Item, Place, Spanned};

/// The `close:` of a process.
#[derive(Debug, Clone)]
pub struct CloseRules {
    pub(crate) day: Option<Expr>,
    pub(crate) interface: Expr,
    pub(crate) currency: Expr,
    pub(crate) total: Expr,
    pub(crate) parts: Vec<(String, Expr)>,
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
        let day = fields.optional("day").and_then(compile);
        let interface = fields.require("interface").and_then(compile);
        let currency = fields.require("currency").and_then(compile);
        let total = fields.require("total").and_then(compile);
        let parts = fields.entries("parts").unwrap_or_default().into_iter();
        let parts = parts.filter_map(|(name, item)| Some((name.value, compile(item)?))).collect();
        let unsettled = fields.optional_entries("unsettled").into_iter().filter_map(|(state, item)| {
            let mut fields = item.fields()?;
            let (with, why) = (fields.text("with"), fields.text("why"));
            let amount = fields.optional("amount").and_then(compile);
            fields.finish();
            Some(UnsettledState { state, with: with?.value, why: why?.value, amount })
        });
        let unsettled = unsettled.collect();
        fields.finish();
        Some(Self { day, interface: interface?, currency: currency?, total: total?, parts, unsettled, place })
    }

    /// Returns true if records in this state are never in step.
    pub fn is_unsettled(&self, state: &str) -> bool {
        self.unsettled.iter().any(|one| one.state.value == state)
    }

    /// Returns all its expressions.
    pub(crate) fn exprs(&self) -> impl Iterator<Item = &Expr> {
        let parts = self.parts.iter().map(|(_, part)| part);
        let amounts = self.unsettled.iter().filter_map(|state| state.amount.as_ref());
        [&self.interface, &self.currency, &self.total]
            .into_iter()
            .chain(&self.day)
            .chain(parts)
            .chain(amounts)
    }
}

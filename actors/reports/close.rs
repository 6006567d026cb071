//! The month-end close: sums the amounts of records by day, currency and interface, and finds records that are not yet in sync.
//!
//! A process takes part with `close:`. Everything is computed from the states of its entities.

use std::collections::{BTreeMap, BTreeSet};

use rust_decimal::Decimal;
use smol_str::SmolStr;
use syncline_expr::{Expr, Scope};
use syncline_model::builtin::letter::ENTITY;
use syncline_model::entity::State;
use syncline_model::id::EntityId;
use syncline_model::money::MoneyAmount;
use syncline_model::ownership::SyncStatus;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

pub use syncline_model::builtin::CLOSE_SIGN_OFF;

pub use crate::process::close::CloseRules;
use crate::process::close::UnsettledState;
use crate::reports::figures::{Period, day_of};

/// The name of this program where it is one of two systems that differ.
const OURSELVES: &str = "syncline";

/// The reasons that pass without a person.
const UNANSWERED: &str = "a call is not answered yet";
const UNAPPLIED: &str = "a message is not applied yet";

/// The key under which records are added up.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct CloseGroup {
    /// The process.
    pub process: String,
    /// The day, e.g. `2026-12-23`.
    pub day: String,
    /// The system that reported the money.
    pub interface: String,
    /// The currency.
    pub currency: String,
}

/// The key under which the records of a whole period are added up.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct PeriodGroup {
    /// The process.
    pub process: SmolStr,
    /// The company; empty if the process names none.
    pub company: SmolStr,
    /// The currency.
    pub currency: SmolStr,
}

/// The sums of a group of records.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CloseTotals {
    /// Number of records.
    pub records: u64,
    /// Number of these records that are not in step.
    pub unsettled: u64,
    /// The money that was reported.
    pub total: Decimal,
    /// The breakdown of the amount by where it is now, in the order of the process's file.
    pub parts: Vec<(String, Decimal)>,
}

/// A record that is not in step.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnsettledRecord {
    /// The record.
    pub entity: EntityId,
    /// Its day.
    pub day: String,
    /// The systems that differ.
    pub between: Vec<String>,
    /// The reason. Never contains a value of the record.
    pub why: String,
    /// The amount at stake and its currency, if they are known.
    pub amount: Option<(Decimal, String)>,
    /// The heading of the open items to which the amount belongs; empty if there is none.
    pub heading: String,
}

/// A record's part in the close. It depends only on the record's state, and is much smaller, so it can be cached.
#[derive(Debug)]
pub struct CloseEntry {
    day: SmolStr,
    money: Option<EntryMoney>,
    unsettled: Option<Box<UnsettledRecord>>,
}

/// The money of one record.
#[derive(Debug)]
struct EntryMoney {
    company: SmolStr,
    interface: SmolStr,
    currency: SmolStr,
    total: Decimal,
    /// In the order of [`CloseRules::parts`].
    parts: Box<[Decimal]>,
}

/// The close of a period, built up record by record.
#[derive(Debug)]
pub struct CloseSheet {
    period: Period,
    /// The sums.
    pub sums: BTreeMap<CloseGroup, CloseTotals>,
    /// The sums of the whole period.
    pub totals: BTreeMap<PeriodGroup, CloseTotals>,
    /// The records that are not in step.
    pub unsettled: Vec<UnsettledRecord>,
}

impl CloseTotals {
    /// Returns the money that no part explains.
    pub fn difference(&self) -> Decimal {
        self.parts.iter().fold(self.total, |rest, (_, part)| rest.saturating_sub(*part))
    }

    fn add(&mut self, money: &EntryMoney, is_unsettled: bool) {
        self.records += 1;
        self.unsettled += u64::from(is_unsettled);
        self.total = self.total.saturating_add(money.total);
        for ((_, sum), amount) in self.parts.iter_mut().zip(&money.parts) {
            *sum = sum.saturating_add(*amount);
        }
    }
}

impl UnsettledRecord {
    /// Creates an entry whose amount is not known.
    pub fn without_amount(entity: &EntityId, day: String, source: Option<&str>, why: String) -> Self {
        let between = source.into_iter().chain([OURSELVES]).map(str::to_owned).collect();
        Self { entity: entity.clone(), day, between, why, amount: None, heading: String::new() }
    }
}

impl CloseSheet {
    /// Begins the close of a period.
    pub fn new(period: Period) -> Self {
        Self { period, sums: BTreeMap::new(), totals: BTreeMap::new(), unsettled: Vec::new() }
    }

    /// Adds an entry that was computed with `rules`: to the sums if its day is in the period, and to the list if it is not in step.
    pub fn add(&mut self, process: &str, rules: &CloseRules, entry: &CloseEntry) {
        if let Some(record) = &entry.unsettled {
            self.add_unsettled((**record).clone());
        }
        let Some(money) = entry.money.as_ref().filter(|_| self.period.has(&entry.day)) else { return };
        let group = CloseGroup {
            process: process.to_owned(),
            day: entry.day.to_string(),
            interface: money.interface.to_string(),
            currency: money.currency.to_string(),
        };
        let whole = PeriodGroup {
            process: process.into(),
            company: money.company.clone(),
            currency: money.currency.clone(),
        };
        let empty = || CloseTotals {
            parts: rules.parts.iter().map(|(name, _)| (name.clone(), Decimal::ZERO)).collect(),
            ..CloseTotals::default()
        };
        self.sums.entry(group).or_insert_with(empty).add(money, entry.unsettled.is_some());
        self.totals.entry(whole).or_insert_with(empty).add(money, entry.unsettled.is_some());
    }

    /// Lists a record, unless its day is after the period. Earlier ones count: a chargeback comes weeks after its payment.
    pub fn add_unsettled(&mut self, record: UnsettledRecord) {
        if record.day <= self.period.last() {
            self.unsettled.push(record);
        }
    }
}

impl EntryMoney {
    fn difference(&self) -> Decimal {
        self.parts.iter().fold(self.total, |rest, part| rest.saturating_sub(*part))
    }

    fn find_part(&self, rules: &CloseRules, name: &str) -> Option<Decimal> {
        self.parts.get(rules.parts.iter().position(|(own, _)| own == name)?).copied()
    }
}

impl CloseEntry {
    /// Computes the entry of a record that last changed at `updated_at`. If its sums cannot be computed, it is not in step.
    pub fn new(rules: &CloseRules, entity: &EntityId, state: &State, updated_at: Timestamp) -> Self {
        let (day, why) = if state.has_begun() {
            match Self::compute(rules, entity, state) {
                Ok(entry) => return entry,
                Err(why) => (
                    day_of(rules.to_local(state.began_at)),
                    Some(format!("its sums cannot be computed: {why}")),
                ),
            }
        } else {
            let why = "a message is about it, but no system has reported it";
            (day_of(rules.to_local(updated_at)), (!state.deferred.is_empty()).then(|| why.to_owned()))
        };
        let unsettled =
            why.map(|why| Box::new(UnsettledRecord::without_amount(entity, day.clone(), None, why)));
        Self { day: day.into(), money: None, unsettled }
    }

    /// Returns the day under which it counts.
    pub fn day(&self) -> &str {
        &self.day
    }

    /// Returns its share of a figure of `group`: of a part, `total` or `difference`. Returns `None` if it does not count there.
    pub fn find_share(&self, rules: &CloseRules, group: &PeriodGroup, figure: &str) -> Option<Decimal> {
        let money = self
            .money
            .as_ref()
            .filter(|money| money.company == group.company && money.currency == group.currency)?;
        let share = match figure {
            "total" => return Some(money.total),
            "difference" => money.difference(),
            part => money.find_part(rules, part)?,
        };
        (!share.is_zero()).then_some(share)
    }

    /// Returns the amount and currency with which the close lists a record, unless that only waits for a call or a message.
    pub(crate) fn find_open_amount(
        rules: &CloseRules,
        entity: &EntityId,
        state: &State,
    ) -> Option<(Decimal, String)> {
        let listed = Self::compute(rules, entity, state).ok()?.unsettled?;
        let is_passing = listed.heading.is_empty() && [UNANSWERED, UNAPPLIED].contains(&&*listed.why);
        listed.amount.filter(|_| !is_passing)
    }

    fn compute(rules: &CloseRules, entity: &EntityId, state: &State) -> Result<Self, String> {
        let about = Value::map([("key", Value::from(entity.key())), ("status", Value::from(&*state.status))]);
        let scope = Scope::new().with(entity.kind(), &state.fields).with("entity", &about);
        let eval = |expr: &Expr| expr.eval(&scope).map_err(|error| error.to_string());
        if rules.when.as_ref().map(eval).transpose()? == Some(Value::Bool(false)) {
            return Ok(Self { day: SmolStr::default(), money: None, unsettled: None });
        }
        let text = |expr: &Expr| eval(expr).map(|value| SmolStr::from(value.to_plain_text()));
        let currency = text(&rules.currency)?;
        let number = |expr: &Expr| {
            let value = eval(expr)?;
            match MoneyAmount::from_value(&value) {
                Some(money) if *money.currency() == *currency => Ok(money.amount),
                Some(money) => Err(format!("`{}` is in {}", expr.source(), money.currency())),
                None => value.as_decimal().ok_or_else(|| format!("`{}` is not a number", expr.source())),
            }
        };
        let day = match rules.day.as_ref().map(eval).transpose()?.filter(|day| !day.is_null()) {
            Some(day) => {
                let date = day.as_text().and_then(|day| day.get(..10)?.parse::<jiff::civil::Date>().ok());
                let date = date.ok_or("`day` is not a date")?;
                let time = rules.zone.as_ref().and_then(|_| Timestamp::parse(day.as_text()?));
                time.map_or_else(|| date.to_string(), |time| day_of(rules.to_local(time)))
            }
            None => day_of(rules.to_local(state.began_at)),
        };
        let money = EntryMoney {
            company: rules.company.as_ref().map(text).transpose()?.unwrap_or_default(),
            interface: text(&rules.interface)?,
            currency: currency.clone(),
            parts: rules.parts.iter().map(|(_, part)| number(part)).collect::<Result<_, _>>()?,
            total: number(&rules.total)?,
        };
        let declared = rules.unsettled.iter().find(|one| *one.state.value == *state.status);
        let gap = if let Some(UnsettledState { with, why, amount, .. }) = declared {
            Some((BTreeSet::from([&**with]), &**why, amount.as_ref().map_or(Ok(money.total), number)?))
        } else {
            find_gap(state, money.total, money.difference())
        };
        let unsettled = describe_gap(rules, (entity, &day), &money, gap).map(Box::new);
        Ok(Self { day: day.into(), money: Some(money), unsettled })
    }
}

/// The systems that are behind a record, the reason and the amount.
type RecordGap<'g> = (BTreeSet<&'g str>, &'g str, Decimal);

/// Describes a record that has a gap, or money in a part that should be empty.
fn describe_gap(
    rules: &CloseRules,
    (entity, day): (&EntityId, &str),
    money: &EntryMoney,
    gap: Option<RecordGap<'_>>,
) -> Option<UnsettledRecord> {
    let open = rules.open_items.iter().find_map(|(part, heading)| {
        Some((heading, money.find_part(rules, &part.value).filter(|amount| !amount.is_zero())?))
    });
    let (mut others, why, amount) = gap.or_else(|| Some((BTreeSet::new(), "it is still open", open?.1)))?;
    others.remove(&*money.interface);
    if others.is_empty() {
        others.insert(OURSELVES);
    }
    Some(UnsettledRecord {
        entity: entity.clone(),
        day: day.to_owned(),
        between: std::iter::once(&*money.interface).chain(others).map(str::to_owned).collect(),
        why: why.to_owned(),
        amount: Some((amount, money.currency.to_string())),
        heading: open.filter(|(_, part)| *part == amount).map_or_default(|(heading, _)| heading.clone()),
    })
}

/// Returns the gap that the calls, messages and parts of a record show; `None` if it is in step.
fn find_gap(state: &State, total: Decimal, difference: Decimal) -> Option<RecordGap<'_>> {
    let subscribers = || state.origins.iter().flat_map(|origins| &origins.systems);
    let refusing = subscribers().filter(|(_, synced)| matches!(synced.stand, SyncStatus::Failed { .. }));
    let parked = state.parked.iter().filter(|(exception, _)| state.exceptions.contains_key(exception));
    let failed: BTreeSet<&str> =
        parked.map(|(_, effect)| &*effect.connector).chain(refusing.map(|(name, _)| &**name)).collect();
    let (mut systems, why, amount) = if !failed.is_empty() {
        (failed, "a call failed", total)
    } else if !state.pending.is_empty() {
        (state.pending.values().map(|effect| &*effect.connector).collect(), UNANSWERED, total)
    } else if !state.deferred.is_empty() && state.ending.is_none() {
        (BTreeSet::new(), UNAPPLIED, total)
    } else if state.ending.is_some() && !state.exceptions.is_empty() {
        (BTreeSet::new(), "it has ended, and an exception is open", total)
    } else if difference.is_zero() {
        return None;
    } else {
        (BTreeSet::new(), "its parts do not add up to its total", difference)
    };
    systems.remove(ENTITY);
    Some((systems, why, amount))
}

//! Parses the timers of a state: `after` a duration, `every` duration, `at` a date.

use std::time::Duration;

use syncline_expr::{Expr, Scope, reading};
use syncline_model::document::{Fields, Item, Spanned, parse_duration};
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::{NamedEntries, ProcessParser};
use crate::process::{Timer, TimerDue};

/// Shortest interval of an `every` timer; each firing writes a record.
const EVERY_MIN: Duration = Duration::from_secs(1);

impl ProcessParser {
    /// Parses the timers of the state named `state`, in the order `after`, `every`, `at`.
    pub(super) fn parse_timers(&self, fields: &mut Fields<'_>, state: &str) -> Vec<Timer> {
        let after = |duration, text: &str| (TimerDue::After(duration), format!("{state}.{text}"));
        let every = |duration, text: &str| (TimerDue::Every(duration), format!("{state}.every.{text}"));
        let mut timers = self.parse_spans(fields.optional_entries("after"), after);
        timers.extend(self.parse_spans(fields.optional_entries("every"), every));
        for (number, item) in fields.optional_list("at").iter().enumerate() {
            timers.extend(self.parse_date(item, format!("{state}.at.{number}")));
        }
        timers
    }

    /// Parses timers of the form `{4h: …}`: a duration and its transitions.
    fn parse_spans(
        &self,
        entries: NamedEntries<'_>,
        due: impl Fn(Duration, &str) -> (TimerDue, String),
    ) -> Vec<Timer> {
        let mut timers = Vec::new();
        for (text, item) in entries {
            let (due, name) = match parse_duration(&text.value) {
                Ok(duration) => due(duration, &text.value),
                Err(error) => {
                    reading::refuse(item.reader(), &text, error, "write e.g. `after: {4h: {to: …}}`");
                    continue;
                }
            };
            if !reject_short(&due, &text, &item) {
                let then = match self.rules.as_ref().and_then(|_| item.fields()) {
                    Some(fields) => self.parse_due(fields, &name),
                    None => self.parse_transitions(&item),
                };
                timers.push(Timer { name: name.into(), due, then, place: text.place });
            }
        }
        timers
    }

    /// Parses a timer of the form `{time: "…", before: 30d, …}`: a date and its transition.
    fn parse_date(&self, item: &Item<'_>, name: String) -> Option<Timer> {
        let mut fields = item.fields()?;
        let time = fields.require("time").and_then(|item| {
            let time = reading::compile_expr(&item, &self.names)?;
            returns_time(&time, &item).then_some(time)
        });
        let before = fields.optional_duration("before").map_or(Duration::ZERO, |before| before.value);
        let then = if self.rules.is_some() {
            self.parse_due(fields, &name)
        } else {
            let then = vec![self.read_transition(&mut fields)];
            fields.finish();
            then
        };
        let due = TimerDue::At { time: time?, before };
        Some(Timer { name: name.into(), due, then, place: item.place().clone() })
    }
}

/// Rejects a duration that is zero or too short to be intended. Returns true if it did.
fn reject_short(due: &TimerDue, text: &Spanned<String>, item: &Item<'_>) -> bool {
    let (message, fix) = match due {
        TimerDue::After(Duration::ZERO) => {
            ("a timer without a duration", "write one, or use `always` for what happens at once")
        }
        TimerDue::Every(span) if *span < EVERY_MIN => {
            let fix = "write a longer time, e.g. `every: {1d: {call: […]}}`";
            ("a timer that fires more often than once a second", fix)
        }
        _ => return false,
    };
    reading::refuse(item.reader(), text, message, fix);
    true
}

/// Returns false, and reports it, if a constant expression does not return a time. Others cannot be checked here.
fn returns_time(time: &Expr, item: &Item<'_>) -> bool {
    if !time.references().is_empty() {
        return true;
    }
    let found = time.eval(&Scope::new()).map_err(|error| error.to_string());
    let Err(problem) = found.and_then(|value| parse_time(&value)) else { return true };
    let fix = "write an expression that gives a date or a time: `order.requested_date`, `'2026-12-01'`";
    item.refuse(problem, fix);
    false
}

/// Parses a time: text in RFC 3339 format, or a date.
///
/// # Errors
/// The value is something else; the text says what.
pub(crate) fn parse_time(value: &Value) -> Result<Timestamp, String> {
    value.as_text().and_then(Timestamp::parse_date).ok_or_else(|| {
        let kind = value.kind_name();
        format!("{kind} is neither a date nor a time; one is written `2026-12-01` or `2026-12-01T10:00:00Z`")
    })
}

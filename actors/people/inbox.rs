//! The context of an open exception in the inbox: the amount at stake, the cause that it shares with others, and its triage. It is stored in the exception's
//! row, so that lists need no entity.

use std::borrow::Cow;
use std::sync::Arc;

use syncline_model::decision::{Exception, ExceptionClass};
use syncline_model::entity::State;
use syncline_model::id::EntityId;
use syncline_model::outbox::{ExceptionRow, RowChanges};
use syncline_model::record::Record;
use syncline_model::value::Value;
use syncline_model::value::mask::{MaskedValues, Redactor};

use crate::process::Process;
use crate::reports::close::CloseEntry;

mod overview;

pub use overview::{CauseTotals, GroupKey, InboxOverview, OverviewQuery, RowSortKey, ViewCounts};
pub use syncline_model::entity::amount::{Amount, AmountFields, Amounts, ExactDecimal};
pub use syncline_model::outbox::cause::{CAUSE_KEY, ExceptionContext, cause_key};

/// The placeholder for the parts that differ between exceptions with the same cause.
const VARIES: &str = "…";

/// Maximum length of a cause, in characters.
const CAUSE_MAX: usize = 300;

/// Minimum length of an entity's key that is searched for in its sentences, in characters.
const KEY_MIN: usize = 3;

fn build_context(
    process: &Process,
    entity: &EntityId,
    state: &State,
    exception: &Exception,
) -> ExceptionContext {
    ExceptionContext {
        cause: find_cause(process, entity, state, exception).into(),
        ..build_context_without_cause(process, entity, state, exception)
    }
}

/// Returns the amount that the exceptions of an entity hold up: the one with which the close lists it, or else its `amount`.
pub fn find_amount_at_stake(process: &Process, entity: &EntityId, state: &State) -> Option<Amount> {
    let open = process.close.as_ref().and_then(|rules| CloseEntry::find_open_amount(rules, entity, state));
    let open = open.map(|(value, currency)| Amount { value: ExactDecimal(value), currency: currency.into() });
    open.or_else(|| process.amount.as_ref()?.read(state))
}

fn build_context_without_cause(
    process: &Process,
    entity: &EntityId,
    state: &State,
    exception: &Exception,
) -> ExceptionContext {
    ExceptionContext {
        status: state.status.clone(),
        cause: Arc::default(),
        amount: find_amount_at_stake(process, entity, state),
        triage: state.triage_of(exception.number).cloned().map(Box::new),
    }
}

/// Adds the context to the rows of the exceptions that `record` opens. Writes the row of an open exception again if the record changes its
/// context. `before` is the state before the record. Costs nothing while an entity has no exceptions.
pub fn add_context(process: &Process, before: &State, record: &Record, rows: &mut RowChanges) {
    if rows.opened.is_empty() && before.exceptions.is_empty() {
        return;
    }
    let entity = &record.envelope.subject;
    let mut after = before.clone();
    after.fold(record);
    for row in &mut rows.opened {
        row.context = build_context(process, entity, &after, &row.exception);
    }
    for (number, exception) in &before.exceptions {
        let context = |state| build_context_without_cause(process, entity, state, exception);
        if !after.exceptions.contains_key(number) || context(before) == context(&after) {
            continue;
        }
        // An exception of a program that did not note when it was opened keeps its row.
        let Some(trouble) = after.troubles.iter().find(|trouble| trouble.exception == Some(*number)) else {
            continue;
        };
        rows.opened.push(ExceptionRow {
            entity: entity.clone(),
            exception: exception.clone(),
            correlation_id: after.correlation_id.clone(),
            opened_at: trouble.opened_at,
            first_opened_at: Some(trouble.first_at).filter(|first| *first != trouble.opened_at),
            context: build_context(process, entity, &after, exception),
        });
    }
}

/// Returns the cause of an exception: the one that its process names, or its sentence without what differs between entities.
#[doc(hidden)]
pub fn find_cause(process: &Process, entity: &EntityId, state: &State, exception: &Exception) -> String {
    let named = exception.detail.get("cause").and_then(Value::as_text);
    if let Some(named) = named.filter(|named| exception.class == ExceptionClass::Hold && !named.is_empty()) {
        return shorten(named);
    }
    if process.mask.is_empty() {
        return generalize(&exception.summary, entity.key());
    }
    let mut found = MaskedValues::default();
    process.mask.collect_masked(&state.fields, &mut found);
    process.mask.collect_masked(&exception.detail, &mut found);
    let shown = Redactor::new(&process.mask, &found).redact_text(&exception.summary).into_owned();
    generalize(&shown, entity.key())
}

/// Replaces the key of the entity, quotations, and words with digits in a sentence. O(length).
#[doc(hidden)]
pub fn generalize(text: &str, key: &str) -> String {
    // A shorter key is part of other words. With a digit, its own word varies anyway.
    let text =
        if key.chars().count() < KEY_MIN { Cow::Borrowed(text) } else { text.replace(key, VARIES).into() };
    let mut cause = String::with_capacity(text.len());
    for (place, part) in text.split('"').enumerate() {
        // Every second part is between quotation marks.
        if place % 2 == 1 {
            push_word(&mut cause, VARIES);
            continue;
        }
        for word in part.split_whitespace() {
            let is_edge = |c: char| c.is_ascii_punctuation();
            let core = word.trim_matches(is_edge);
            if core.chars().any(|c| c.is_numeric() || matches!(c, '@' | '•' | '…')) {
                let end = &word[word.trim_end_matches(is_edge).len()..];
                push_word(&mut cause, VARIES);
                cause.push_str(end);
            } else {
                push_word(&mut cause, word);
            }
        }
    }
    shorten(&cause)
}

/// Appends a word to a cause. Consecutive placeholders are merged into one, because lists also differ in length.
fn push_word(cause: &mut String, word: &str) {
    if word == VARIES && cause.trim_end_matches([',', ';']).ends_with(VARIES) {
        cause.truncate(cause.trim_end_matches([',', ';']).len());
        return;
    }
    if !cause.is_empty() {
        cause.push(' ');
    }
    cause.push_str(word);
}

fn shorten(text: &str) -> String {
    text.chars().map(|c| if c.is_control() { ' ' } else { c }).take(CAUSE_MAX).collect()
}

#[cfg(test)]
mod tests;

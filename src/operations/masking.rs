//! Masks entities for display: a copy in which masked fields show only their last characters, as do texts that repeat them.
//! Pages, API and command line show nothing else.

use std::borrow::Cow;
use std::sync::Arc;

use syncline_actors::decision::{Change, Effect, Exception, Rejection, Verdict};
use syncline_actors::entity::State;
use syncline_actors::envelope::{Action, Body, ProposedChange};
use syncline_actors::mask::{MASKED, Mask, MaskedValues, Redactor};
use syncline_actors::outbox::{ExceptionRow, OutboxRow};
use syncline_actors::record::Record;
use syncline_actors::triage::{Triage, TriageChange};
use syncline_actors::value::{Entries, SmolStr, Value};

/// Adds the masked values in a record.
pub(crate) fn find_in_record(mask: &Mask, record: &Record, found: &mut MaskedValues) {
    let body = &record.envelope.body;
    body.data().into_iter().for_each(|data| mask.for_message(body.name()).collect_masked(data, found));
    for change in &record.changes {
        match change {
            Change::Assigned { field, value }
            | Change::Spliced { field, value, .. }
            | Change::Written { field, value, .. }
            | Change::Disputed { field, value, .. } => {
                mask.collect_masked(&Value::map([(&**field, value.clone())]), found);
            }
            Change::Emitted(effect) => mask.collect_masked(&effect.input, found),
            Change::Settled { result, .. } => mask.collect_masked(result, found),
            Change::Opened(exception) => mask.collect_masked(&exception.detail, found),
            _ => {}
        }
    }
}

/// Masks an entity's state.
pub(crate) fn mask_state(hide: &Redactor<'_>, state: State) -> State {
    if hide.is_empty() {
        return state;
    }
    let mut shown = state;
    shown.fields = hide.redact_value(&shown.fields);
    for step in &mut shown.steps {
        step.input = hide.redact_value(&step.input);
        step.result = hide.redact_value(&step.result);
    }
    shown.pending.values_mut().chain(shown.parked.values_mut()).for_each(|effect| hide_effect(hide, effect));
    shown.deferred.iter_mut().for_each(|waiting| hide_body(hide, &mut waiting.body));
    shown.exceptions.values_mut().for_each(|exception| hide_exception(hide, exception));
    shown.triage.values_mut().for_each(|triage| hide_triage(hide, triage));
    shown
}

/// Restores the full values of fields that were computed from masked ones but only carried over. Returns `None` if a field was computed
/// from a masked value, because only its last characters would be stored.
pub(crate) fn restore(mask: &Mask, state: &State, given: &Value) -> Option<Value> {
    let shown = Redactor::new(mask, &MaskedValues::of_state(mask, state)).redact_value(&state.fields);
    let whole = |(name, value): (&SmolStr, &Value)| {
        let is_carried = shown.get(name) == Some(value);
        let whole = if is_carried { state.fields.get(name) } else { None };
        (name.clone(), whole.unwrap_or(value).clone())
    };
    let Some(fields) = given.as_map().filter(|_| !mask.is_empty()) else { return Some(given.clone()) };
    let fields: Entries = fields.iter().map(whole).collect();
    let made_of_masked = |(name, value): (&SmolStr, &Value)| {
        state.fields.get(name) != Some(value) && value.to_json().contains(MASKED)
    };
    (!fields.iter().any(made_of_masked)).then(|| Value::Map(Arc::new(fields)))
}

/// Masks a record of an entity's journal.
pub(crate) fn mask_record<'r>(hide: &Redactor<'_>, record: &'r Record) -> Cow<'r, Record> {
    if hide.is_empty() {
        return Cow::Borrowed(record);
    }
    let mut shown = record.clone();
    hide_body(hide, &mut shown.envelope.body);
    if let Verdict::Rejected(rejection) = &mut shown.answer.verdict {
        hide_rejection(hide, rejection);
    }
    shown.changes.iter_mut().for_each(|change| hide_change(hide, change));
    Cow::Owned(shown)
}

/// Masks an exception. `found` are the masked values of its entity, as far as they are known.
pub(crate) fn mask_row<'r>(
    mask: &Mask,
    mut found: MaskedValues,
    row: &'r ExceptionRow,
) -> Cow<'r, ExceptionRow> {
    if mask.is_empty() {
        return Cow::Borrowed(row);
    }
    mask.collect_masked(&row.exception.detail, &mut found);
    let mut shown = row.clone();
    let hide = Redactor::new(mask, &found);
    hide_exception(&hide, &mut shown.exception);
    shown.context.triage.iter_mut().for_each(|triage| hide_triage(&hide, triage));
    Cow::Owned(shown)
}

/// Masks rows of the outbox, where the text about the last attempt may repeat sent data.
pub(crate) fn mask_outbox(hide: &Redactor<'_>, mut rows: Vec<OutboxRow>) -> Vec<OutboxRow> {
    for row in &mut rows {
        hide_text(hide, &mut row.progress.last);
    }
    rows
}

/// Returns the name of the message or choice in a change; empty if it has none.
pub(crate) fn name_message(change: &ProposedChange) -> Arc<str> {
    match change {
        ProposedChange::Command { name, .. }
        | ProposedChange::Event { name, .. }
        | ProposedChange::Decide { choice: name, .. } => name.clone(),
        _ => Arc::default(),
    }
}

fn hide_text(hide: &Redactor<'_>, text: &mut Arc<str>) {
    let Cow::Owned(shown) = hide.redact_text(text) else { return };
    *text = shown.into();
}

fn hide_exception(hide: &Redactor<'_>, exception: &mut Exception) {
    hide_text(hide, &mut exception.summary);
    exception.detail = hide.redact_value(&exception.detail);
}

/// Masks a rejection: records of earlier releases have values in their errors.
fn hide_rejection(hide: &Redactor<'_>, rejection: &mut Rejection) {
    if let Rejection::Expression(text) = rejection {
        hide_text(hide, text);
    }
}

fn hide_comment(hide: &Redactor<'_>, change: &mut TriageChange) {
    if let Some(text) = &mut change.comment {
        hide_text(hide, text);
    }
}

fn hide_triage(hide: &Redactor<'_>, triage: &mut Triage) {
    triage.comments.iter_mut().for_each(|comment| hide_text(hide, &mut comment.text));
}

fn hide_effect(hide: &Redactor<'_>, effect: &mut Effect) {
    effect.input = hide.redact_value(&effect.input);
}

fn hide_body(hide: &Redactor<'_>, body: &mut Body) {
    match body {
        Body::Command(command) => command.data = hide.redact_data(&command.name, &command.data),
        Body::Event(event) => event.data = hide.redact_data(&event.name, &event.data),
        Body::Outcome(outcome) => {
            outcome.result = hide.redact_value(&outcome.result);
            hide_text(hide, &mut outcome.detail);
        }
        Body::Intervention(intervention) => {
            hide_text(hide, &mut intervention.reason);
            match &mut intervention.action {
                Action::Retry { set, .. } => *set = hide.redact_value(set),
                Action::Resolve { result, .. } => *result = hide.redact_value(result),
                Action::Migrate(migration) => migration.fields = hide.redact_value(&migration.fields),
                Action::Decide(taken) => {
                    taken.set = hide.redact_value(&taken.set);
                    taken.data = hide.redact_data(&taken.choice, &taken.data);
                }
                Action::Triage { change, .. } => hide_comment(hide, change),
                Action::Agreed(agreed) => {
                    agreed.basis = hide.redact_value(&agreed.basis);
                    let name = name_message(&agreed.change);
                    agreed.change.values_mut().for_each(|value| *value = hide.redact_data(&name, value));
                }
                Action::SendOn { .. } | Action::Cancel { .. } => {}
            }
        }
        Body::Timer(_) => {}
    }
}

fn hide_change(hide: &Redactor<'_>, change: &mut Change) {
    match change {
        Change::Assigned { field, value }
        | Change::Spliced { field, value, .. }
        | Change::Written { field, value, .. }
        | Change::Disputed { field, value, .. } => *value = hide.redact_value_at(field, value),
        Change::Emitted(effect) | Change::Reissued(effect) | Change::Parked { effect, .. } => {
            hide_effect(hide, effect);
        }
        Change::Resolved { effect, result } => {
            hide_effect(hide, effect);
            *result = hide.redact_value(result);
        }
        Change::Settled { result, .. } => *result = hide.redact_value(result),
        Change::Migrated { fields, .. } => *fields = hide.redact_value(fields),
        Change::Deferred { body, .. } => hide_body(hide, body),
        Change::Opened(exception) => hide_exception(hide, exception),
        Change::Closed { reason, .. } | Change::Compensating { reason } => hide_text(hide, reason),
        Change::Refused(rejection) => hide_rejection(hide, rejection),
        Change::Revised { source, revision, .. } if syncline_actors::decide::is_sync_memory(source) => {
            *revision = Value::Null;
        }
        Change::Triaged { change, .. } => hide_comment(hide, change),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use syncline_actors::decision::ExceptionClass;
    use syncline_actors::id::EntityId;
    use syncline_actors::inbox::ExceptionContext;
    use syncline_actors::ownership::ConflictPolicy;
    use syncline_actors::time::Timestamp;

    use super::*;

    #[test]
    fn an_exception_shows_a_masked_field_by_its_end_in_its_sentence_and_in_its_detail() {
        let iban = "DE89370400440532013000";
        let opened = |class, summary: String, detail: &[(&str, Value)]| Exception {
            number: 1,
            class,
            effect: None,
            summary: summary.into(),
            detail: Value::map(detail.iter().cloned()),
            owner: "".into(),
        };
        let input = Value::map([("payee", Value::map([("iban", Value::from(iban))]))]);
        for exception in [
            opened(
                ExceptionClass::Failure,
                format!("bank.pay: answered 422: {iban} is closed"),
                &[("input", input)],
            ),
            opened(
                ExceptionClass::Conflict,
                format!("`shop` says that iban is \"{iban}\""),
                &[("field", Value::from("iban")), ("standing", Value::Null), ("proposed", Value::from(iban))],
            ),
        ] {
            let (entity, at) = (EntityId::new("payee", "P1").unwrap(), Timestamp(0));
            let open = ExceptionRow {
                entity,
                exception,
                correlation_id: "".into(),
                opened_at: at,
                first_opened_at: None,
                context: ExceptionContext::default(),
            };
            let shown = format!("{:?}", mask_row(&Mask::new(["IBAN"]), MaskedValues::default(), &open));
            assert!(!shown.contains(iban) && shown.matches("3000").count() == 2, "{shown}");
        }
    }

    #[test]
    fn what_was_only_shown_by_its_end_is_never_kept_so() {
        let mask = Mask::new(["iban"]);
        let fields = Value::map(
            [("iban", "DE89370400440532013000"), ("name", "Bolt")].map(|(k, v)| (k, Value::from(v))),
        );
        let state = State { fields: fields.clone(), ..State::default() };
        let shown = mask.redact(&fields);
        assert_ne!(shown, fields);
        assert_eq!(restore(&mask, &state, &shown), Some(fields));
        let mut renamed = shown.clone();
        renamed.set_path("account", shown.path("iban").expect("it is shown").clone());
        assert_eq!(restore(&mask, &state, &renamed), None);
    }

    #[test]
    fn a_field_that_is_masked_is_shown_by_its_end_whoever_wrote_it_or_wanted_to() {
        let (field, value) = ("iban", || Value::from("DE89370400440532013000"));
        let by = |name: &str| name.into();
        let changes = [
            Change::Assigned { field: field.into(), value: value() },
            Change::Spliced { field: field.into(), at: 0, removed: 0, value: Value::list([value()]) },
            Change::Written {
                field: field.into(),
                value: value(),
                by: by("erp"),
                revision: None,
                owned: true,
            },
            Change::Disputed {
                field: field.into(),
                value: value(),
                by: by("shop"),
                owner: by("erp"),
                policy: ConflictPolicy::Hold,
            },
        ];
        let mask = Mask::new([field]);
        for mut change in changes {
            hide_change(&Redactor::new(&mask, &MaskedValues::default()), &mut change);
            let shown = format!("{change:?}");
            assert!(!shown.contains("DE8937040044") && shown.contains("3000"), "{shown}");
        }
    }

    #[test]
    fn a_text_hides_what_any_other_part_of_its_entity_masks() {
        let mask = Mask::new(["iban"]);
        let fields = [("iban", "DE89370400440532013000"), ("note", "no more to DE89 3704 0044 0532 0130 00")];
        let state =
            State { fields: Value::map(fields.map(|(k, v)| (k, Value::from(v)))), ..State::default() };
        let shown =
            super::mask_state(&Redactor::new(&mask, &MaskedValues::of_state(&mask, &state)), state.clone());
        assert_eq!(shown.fields.to_json(), r#"{"iban":"•••• 3000","note":"no more to •••• 3000"}"#);
        assert_eq!(restore(&mask, &state, &shown.fields), Some(state.fields), "a migration stores it whole");
    }
}

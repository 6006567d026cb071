//! Finds the amounts, values and people behind actions and proposals, and converts them to the API's types, masked.

use syncline_actors::activity::{DEPLOY, PersonAction, find_person_action};
use syncline_actors::approval::APPROVAL;
use syncline_actors::decide::{ActionSubstance, ValueChange, find_request};
use syncline_actors::decision::Verdict;
use syncline_actors::entity::State;
use syncline_actors::id::EntityId;
use syncline_actors::mask::Redactor;
use syncline_actors::money::MoneyAmount;
use syncline_actors::process::{BUILTIN, Process};
use syncline_actors::record::Record;
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;
use syncline_api::{ChangedValue, DecisionForm, Money, PersonActivity, Refusal, RequestedChange};

use super::proposals::{CONNECTOR, Proposal};
use super::{OperationsService, masking};

/// Maximum number of characters of a value in the audit trail. The record's history has all of it.
const VALUE_MAX: usize = 500;

impl OperationsService {
    /// Returns the substance of the action in `record`, whose entity was in the state `before` and is now in `current`.
    pub(super) async fn describe_action(
        &self,
        record: &Record,
        action: &PersonAction,
        before: Option<&State>,
        current: &State,
    ) -> Result<ActionSubstance, Refusal> {
        let entity = &record.envelope.subject;
        Ok(match entity.kind() {
            APPROVAL if action.about.is_some() => {
                let mut substance = self.describe_proposal(current).await?;
                match (&*action.verb, &record.answer.verdict) {
                    ("propose", _) => return Ok(substance),
                    ("approve", Verdict::Applied) => substance.approved_by = action.by.to_string(),
                    ("reject", Verdict::Applied) => substance.rejected_by = action.by.to_string(),
                    _ => {}
                }
                ActionSubstance { reason: String::new(), ..substance }
            }
            _ if action.verb == DEPLOY => describe_deployment(record, action),
            kind if BUILTIN.contains(&kind) => ActionSubstance::default(),
            _ => ActionSubstance::of_record(record, &action.by, self.pair_with_process(entity, before)),
        })
    }

    /// Returns the substance of a proposed change, by the data of the time when it was proposed.
    pub(super) async fn describe_proposal(&self, approval: &State) -> Result<ActionSubstance, Refusal> {
        let Ok(Proposal { to, change, by, .. }) = Proposal::read(approval) else {
            return Ok(ActionSubstance::default());
        };
        let is_business = to.kind() != CONNECTOR && !BUILTIN.contains(&to.kind());
        let then = if is_business { self.replay_until(&to, approval.began_at).await? } else { None };
        let shown = approval.field("shown").unwrap_or(&Value::Null);
        let before = self.pair_with_process(&to, then.as_ref());
        let mut substance = ActionSubstance::of_change(&to, &change, shown, before, approval.began_at);
        substance.changes.retain(|change| is_business || change.old.is_some());
        Ok(ActionSubstance { asked_by: by.0, ..substance })
    }

    fn pair_with_process<'s>(
        &'s self,
        entity: &EntityId,
        state: Option<&'s State>,
    ) -> Option<(&'s Process, &'s State)> {
        let state = state.filter(|state| state.has_begun())?;
        Some((self.require_process(entity, state).ok()?, state))
    }

    /// Returns the state that an entity had at a time; `None` if its first records were deleted.
    async fn replay_until(&self, entity: &EntityId, at: Timestamp) -> Result<Option<State>, Refusal> {
        let mut state = State::default();
        loop {
            let records = self.read_entries(entity, state.seq + 1, u64::MAX).await?;
            if records.is_empty() {
                return Ok(Some(state));
            }
            for (record, _) in &records {
                if record.seq != state.seq + 1 {
                    return Ok(None);
                }
                if record.envelope.at > at {
                    return Ok(Some(state));
                }
                state.fold(record);
            }
        }
    }
}

fn describe_deployment(record: &Record, action: &PersonAction) -> ActionSubstance {
    let read = |name: &str| record.envelope.body.data()?.get(name).filter(|value| !value.is_null()).cloned();
    let change = read("hash").map(|new| ValueChange {
        field: "integration".to_owned(),
        old: read("former_hash"),
        new,
    });
    let approved_by = read("approved_by").map_or_default(|name| name.to_plain_text());
    let asked_by = if approved_by.is_empty() { String::new() } else { action.by.to_string() };
    ActionSubstance {
        changes: change.into_iter().collect(),
        asked_by,
        approved_by,
        ..ActionSubstance::default()
    }
}

/// Returns the action of a person in a record, masked.
pub(super) fn to_activity(
    hide: &Redactor<'_>,
    record: &Record,
    substance: &ActionSubstance,
) -> Option<PersonActivity> {
    let (entity, act) =
        (&record.envelope.subject, find_person_action(&masking::mask_record(hide, record).envelope)?);
    // A proposal names a connector like a record, and everything else by its bare name.
    let about = act.about.map(|about| match about.split_once('/') {
        Some((CONNECTOR, name)) => name.to_owned(),
        _ => about,
    });
    let reason = if act.reason.is_empty() { &*substance.reason } else { &*act.reason };
    Some(PersonActivity {
        at: record.envelope.at.to_string(),
        by: act.by.to_string(),
        verb: act.verb,
        what: act.words,
        reason: hide.redact_text(reason).into_owned(),
        on: about.unwrap_or_else(|| entity.to_string()),
        verdict: record.answer.verdict.word().to_owned(),
        record: format!("{entity}#{}", record.seq),
        amount: substance.amount.as_ref().map(to_money),
        changes: substance.changes.iter().map(|change| to_changed_value(hide, change)).collect(),
        asked_by: hide.redact_text(&substance.asked_by).into_owned(),
        approved_by: substance.approved_by.clone(),
        rejected_by: substance.rejected_by.clone(),
    })
}

/// Adds to each choice that needs a second person the change that it approves.
pub(super) fn add_requests<'f>(
    forms: impl Iterator<Item = &'f mut DecisionForm>,
    process: &Process,
    about: (&EntityId, &State),
    hide: &Redactor<'_>,
    now: Timestamp,
) {
    for choice in forms.flat_map(|form| &mut form.choices).filter(|choice| choice.does == "command") {
        let request = find_request(process, about, &choice.target, now);
        let Some(request) = request.filter(|request| *request.command == *choice.target) else { continue };
        let checks = request.checks.into_iter().map(|(field, new)| ValueChange { field, old: None, new });
        let changes = request.changes.iter().filter(|change| !differs_only_in_nulls(change));
        choice.approves = Some(RequestedChange {
            asked_by: hide.redact_text(&request.asked_by).into_owned(),
            changes: changes.map(|change| to_changed_value(hide, change)).collect(),
            checks: checks.map(|check| to_changed_value(hide, &check)).collect(),
            own: false,
        });
    }
}

/// Returns true if a map gains or loses only members that are null. That changes nothing that a person could approve.
fn differs_only_in_nulls(change: &ValueChange) -> bool {
    let maps = change.old.as_ref().and_then(Value::as_map).zip(change.new.as_map());
    maps.is_some_and(|(old, new)| {
        let is_set = |(_, value): &(_, &Value)| !value.is_null();
        old.iter().filter(is_set).eq(new.iter().filter(is_set))
    })
}

pub(super) fn to_money(money: &MoneyAmount) -> Money {
    let exact = money.exact().map_or(money.amount, |exact| exact.amount);
    Money { value: exact.to_string(), currency: money.currency().to_owned() }
}

fn to_changed_value(hide: &Redactor<'_>, change: &ValueChange) -> ChangedValue {
    let mask = |value: &Value| hide.redact_value_at(&change.field, value);
    let (old, new) = (change.old.as_ref().map(mask), mask(&change.new));
    let is_number = |value: &Value| value.as_text().is_none() && value.as_decimal().is_some();
    let numeric = old.iter().chain([&new]).all(|value| value.is_null() || is_number(value));
    ChangedValue {
        field: change.field.clone(),
        old: old.as_ref().map(to_short_text),
        new: to_short_text(&new),
        numeric,
    }
}

fn to_short_text(value: &Value) -> String {
    let text = if value.is_null() { String::new() } else { value.to_plain_text() };
    match text.char_indices().nth(VALUE_MAX) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text,
    }
}

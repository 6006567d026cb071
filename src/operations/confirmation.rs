//! Says what a decision is going to do, and afterwards what it has booked.

use std::collections::{BTreeMap, BTreeSet};

use syncline_actors::decide::{EnteredChoice, decide, preview_choice};
use syncline_actors::decision::{Change, Effect, Rejection};
use syncline_actors::entity::State;
use syncline_actors::envelope::{Action, Body, Intervention, OutcomeClass, TakenChoice};
use syncline_actors::id::{EffectId, EntityId};
use syncline_actors::mask::Redactor;
use syncline_actors::process::Process;
use syncline_actors::record::Record;
use syncline_api::{
    DecideRequest, DecisionKind, DecisionPreview, DecisionResult, Money, Refusal, SystemRecord,
};

use super::choice::parse_values;
use super::systems::SuccessfulCall;
use super::{OperationsService, masking, parse_exception_id};

impl OperationsService {
    /// Tries a decision on a copy of the entity, so that nobody confirms what is then refused.
    pub(super) async fn preview_decision(
        &self,
        by: &str,
        kind: DecisionKind,
        ask: &DecideRequest,
    ) -> Result<Option<DecisionPreview>, Refusal> {
        let (entity, exception) = match kind {
            DecisionKind::Choice => {
                parse_exception_id(&ask.id).map(|(entity, number)| (entity, Some(number)))?
            }
            DecisionKind::Action => {
                (EntityId::parse(&ask.id).map_err(|error| Refusal::Malformed(error.to_string()))?, None)
            }
        };
        let state = self.load_state(&entity).await?;
        let process = self.require_process(&entity, &state)?;
        let (set, data) = (parse_values("set", &ask.set)?, parse_values("data", &ask.data)?);
        let envelope = if let Some(exception) = exception {
            self.check_seen(&entity, &state, exception, ask).await?;
            let (choice, set, data) = (ask.choice.as_str().into(), set.clone(), data.clone());
            let action = Action::Decide(TakenChoice { exception, choice, set, data, at: state.seq });
            let body = Body::Intervention(Intervention {
                by: by.into(),
                reason: ask.reason.as_str().into(),
                action,
            });
            self.build_envelope((&entity, &state), ("operator", "a try"), body)
        } else {
            self.prepare_action(process, (&entity, &state), by, ask).await?.1
        };
        let mut warnings = self.warn_of_other_parties((&entity, &state), &set).await?;
        warnings.extend(self.warn_of_signed_month(&entity, &state).await?);
        let mask = self.mask();
        let hide = Redactor::new(&mask, &self.find_masked(&mask, &entity, &state).await);
        let refuse = |rejection: Rejection| {
            Refusal::Conflict(match rejection {
                Rejection::Guarded { .. } => {
                    "This is not possible with these values. Nothing was done.".to_owned()
                }
                other => hide.redact_text(&other.to_string()).into_owned(),
            })
        };
        decide(process, &state, &envelope).map_err(refuse)?;
        let entered =
            EnteredChoice { exception, name: &ask.choice, reason: &ask.reason, set: &set, data: &data };
        let name_system =
            |connector: &str| self.systems.find_title(connector).unwrap_or_else(|| connector.to_owned());
        let preview =
            preview_choice(process, (&entity, &state), entered, &name_system, envelope.at).map_err(refuse)?;
        Ok(preview.map(|preview| {
            // A mistake in the sentence must not keep a person from deciding.
            let text = preview.text.unwrap_or_else(|problem| {
                format!("“{}” for {entity} moves money. The amount cannot be shown: {problem}", ask.choice)
            });
            let text = [vec![text], warnings].concat().join(" ");
            let amount = preview.amount.map(|money| Money {
                value: money.amount.to_string(),
                currency: money.currency().to_owned(),
            });
            DecisionPreview { text: hide.redact_text(&text).into_owned(), amount }
        }))
    }

    /// Collects what has followed from the record `seq` on.
    pub(super) async fn collect_result(&self, id: &EntityId, seq: u64) -> Result<DecisionResult, Refusal> {
        let state = self.load_state(id).await?;
        if !(1..=state.seq).contains(&seq) {
            return Err(Refusal::NotFound(format!("{id} has no record {seq}")));
        }
        let process = self.require_process(id, &state)?;
        let records = self.read_since(id, seq - 1, state.seq).await?.unwrap_or_default();
        let mask = self.mask();
        let mut found = self.find_masked(&mask, id, &state).await;
        for record in &records {
            masking::find_in_record(&mask, record, &mut found);
        }
        let hide = Redactor::new(&mask, &found);
        let records: Vec<Record> =
            records.iter().map(|record| masking::mask_record(&hide, record).into_owned()).collect();
        let pending = state.pending.values().filter(|effect| effect.id.seq >= seq);
        let waiting_for: BTreeSet<String> =
            pending.filter_map(|effect| self.systems.find_title(&effect.connector)).collect();
        Ok(DecisionResult {
            booked: self.list_booked(process, &state, &records),
            waiting_for: waiting_for.into_iter().collect(),
            again: self.find_reopened(id, &state, |exception| exception.opening_seq() >= seq),
        })
    }

    /// Lists the bookings that began and succeeded within `records`.
    fn list_booked(&self, process: &Process, state: &State, records: &[Record]) -> Vec<SystemRecord> {
        let emitted = records.iter().flat_map(|record| &record.changes).filter_map(|change| match change {
            Change::Emitted(effect) if process.is_booking(&effect.name) => Some((effect.id, effect)),
            _ => None,
        });
        let emitted: BTreeMap<EffectId, &Effect> = emitted.collect();
        let describe = |record: &Record| {
            let Body::Outcome(outcome) = &record.envelope.body else { return None };
            let effect = emitted.get(&outcome.effect).filter(|_| outcome.class == OutcomeClass::Ok)?;
            let (name, def) = process.effects.get_key_value(&effect.name)?;
            let done =
                SuccessfulCall { name, def, input: &effect.input, result: &outcome.result, is_undone: false };
            self.systems.describe(&done, state)
        };
        records.iter().filter_map(describe).collect()
    }
}

//! Shows the variables that the expressions of a process have for one message.

use std::sync::Arc;

use syncline_model::budget::Budget;
use syncline_model::decision::{Effect, Rejection};
use syncline_model::entity::State;
use syncline_model::envelope::{Body, Envelope};
use syncline_model::value::Value;

use super::{Draft, Payload};
use crate::process::rules::FIGURES;
use crate::process::{NAMES, Process, Trigger};

/// Returns the variables for `envelope` in `state`, and the state's name. With `follows`, the message is processed, and if an expression
/// fails, they are those of that moment: a transition may have set fields before.
pub(crate) fn collect_variables(
    process: &Process,
    state: &State,
    envelope: &Envelope,
    follows: bool,
) -> (Vec<(String, Value)>, Arc<str>) {
    let mut draft = Draft::new(process, state, envelope);
    let payload = Budget::TOGETHER.enforce(|| {
        let effect = match &envelope.body {
            Body::Outcome(outcome) => {
                let parked = state.parked.values().find(|effect| effect.id == outcome.effect).cloned();
                parked.or_else(|| follows.then(|| draft.settle(outcome))?)
            }
            _ => None,
        };
        let starts = process.messages.get(envelope.body.name()).is_some_and(|def| def.starts);
        let can_follow = follows && (state.has_begun() || !starts || draft.begin_instance().is_ok());
        let (payload, before) = (draft.read_payload(effect.as_ref()), draft.mark());
        if can_follow && draft.follow_payload(effect.as_ref(), &payload).is_ok() {
            draft.roll_back(before);
        }
        payload
    });
    let variables = draft.scope(&payload);
    let scope = variables.as_scope();
    let names = [&*process.name].into_iter().chain(NAMES).chain([FIGURES]).map(|name| (name, name));
    let names = names.chain(process.alias.as_deref().map(|alias| (alias, &*process.name)));
    let values = names.filter_map(|(name, of)| Some((name.to_owned(), scope.get(of)?.clone())));
    (values.collect(), draft.state.status.clone())
}

impl Draft<'_> {
    /// Returns the data of the message in its declared type, or as it is if it does not fit.
    fn read_payload(&self, effect: Option<&Effect>) -> Payload {
        match &self.envelope.body {
            body @ (Body::Command(_) | Body::Event(_)) => {
                let payload = Payload::from_message(body, &self.envelope.id);
                self.fit_data(body.name(), &payload).ok().flatten().unwrap_or(payload)
            }
            Body::Outcome(outcome) => effect
                .and_then(|effect| self.read_outcome(effect, outcome).ok())
                .unwrap_or_else(|| Payload::from_outcome(outcome)),
            Body::Timer(_) | Body::Intervention(_) => Payload::empty(),
        }
    }

    /// Takes the transitions of the message. Unlike a decision, it leaves the draft as it is when one fails.
    fn follow_payload(&mut self, effect: Option<&Effect>, payload: &Payload) -> Result<(), Rejection> {
        let envelope = self.envelope;
        match (&envelope.body, effect) {
            (body @ (Body::Command(_) | Body::Event(_)), _) => {
                self.trigger(&Trigger::Message(body.name().into()), payload).map(drop)
            }
            (Body::Outcome(outcome), Some(effect)) if effect.undoes.is_none() => {
                self.writer = effect.connector.clone();
                self.keep_result(effect, outcome, payload)?;
                if self.state.compensating.is_none() {
                    self.trigger(&Trigger::Effect(effect.name.clone(), outcome.class), payload)?;
                }
                self.continue_after_effect()
            }
            (Body::Timer(fired), _) => {
                if self.is_set(fired) {
                    self.clear_timer(fired);
                }
                self.follow_timer(&fired.name)
            }
            _ => Ok(()),
        }
    }
}

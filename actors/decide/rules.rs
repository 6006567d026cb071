//! Asks a process's typed rules, and turns their ruling into changes.

use std::sync::Arc;

use syncline_expr::{LazyVariable, Scope};
use syncline_model::budget::Budget;
use syncline_model::decision::{Change, Effect, Rejection};
use syncline_model::entity::State;
use syncline_model::envelope::OutcomeClass;
use syncline_model::id::EntityId;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::by_hand::reject;
use super::page::build_viewing;
use super::splice::list_changed_members;
use super::{Draft, Payload, TriggerResult};
use crate::process::rules::{BoundRules, RETRY};
use crate::process::{Process, StateDef, Trigger};
use crate::rules::data::EncodedCall;
use crate::rules::{Next, RuleError, RuleInput, RuleResult, Ruling, Surroundings, Text};

/// Returns the calls that a record would make if its rules decided anew now; `None` if it has no rules, or they cannot decide.
#[doc(hidden)]
pub fn foretell_calls(
    process: &Process,
    subject: &EntityId,
    state: &State,
    at: Timestamp,
) -> Option<Vec<Effect>> {
    let (rules, envelope) = (process.rules.as_ref()?, build_viewing(subject, state, at));
    let mut draft = Draft::new(process, state, &envelope);
    if state.ending.is_none() && state.pending.is_empty() && state.status != process.initial {
        Budget::MESSAGE
            .enforce(|| draft.follow_rules(rules, RuleInput::Reconsider, &Payload::empty()))
            .ok()?;
    }
    Some(draft.state.pending.into_values().filter(|effect| effect.id.seq == draft.seq).collect())
}

/// Returns the reason why a booking was refused after it may have written. The outbox puts it into the result of a dead letter, if the
/// operation finds its work by its reference. Typed rules may then make the call anew, so they take it as a refusal.
pub(super) fn find_refusal(result: &Value) -> Option<&str> {
    result.get("refused")?.as_text()
}

impl<'a> Draft<'a> {
    /// Passes a trigger to the rules. An outcome reaches them also after the end, because they may keep its result.
    pub(super) fn trigger_rules(
        &mut self,
        rules: &'a BoundRules,
        trigger: &Trigger,
        payload: &Payload,
    ) -> Result<TriggerResult, Rejection> {
        let reply;
        let input = match trigger {
            Trigger::Effect(name, class) if rules.takes_outcome(name) => {
                reply = match class {
                    OutcomeClass::Ok => Value::map([("ok", payload.result.clone())]),
                    OutcomeClass::Failed | OutcomeClass::Dead => match find_refusal(&payload.result) {
                        Some(reason) => Value::map([("failed", reason.into()), ("leftover", true.into())]),
                        None => Value::map([(class.word(), payload.find_detail())]),
                    },
                    OutcomeClass::Cancelled => return Ok(TriggerResult::None),
                };
                RuleInput::Outcome(name, &reply)
            }
            _ if !self.state.has_begun() || self.state.ending.is_some() => return Ok(TriggerResult::None),
            Trigger::Message(name) if self.state.status == self.process.initial => {
                RuleInput::Start(name, &payload.data)
            }
            Trigger::Message(name) => RuleInput::Message(name, &payload.data),
            Trigger::Retry if rules.book.answers.contains(&RETRY) => RuleInput::Answer(RETRY),
            _ => return Ok(TriggerResult::None),
        };
        self.follow_rules(rules, input, payload)
    }

    /// Asks the rules, and carries their ruling out.
    pub(super) fn follow_rules(
        &mut self,
        rules: &'a BoundRules,
        input: RuleInput<'_>,
        payload: &Payload,
    ) -> Result<TriggerResult, Rejection> {
        let Ruling { next, fields, calls, passed } = self.ask_rules(rules, input, payload)?;
        let next = match next {
            Next::Enter(status) => self.state.ending.is_none().then_some(status),
            Next::Stay => None,
            Next::Guarded => return Ok(TriggerResult::Guarded),
            Next::OutOfTurn => return Ok(TriggerResult::None),
        };
        let before = self.state.fields.clone();
        let changed = (!self.counts_assignments()).then(|| list_changed_members(&before, &fields));
        for field in &rules.fields {
            if changed.as_ref().is_some_and(|changed| !changed.contains(&&**field)) {
                continue;
            }
            match fields.get(field) {
                Some(value) => self.write(field, value.clone())?,
                None if self.state.field(field).is_some() => self.write(field, Value::Null)?,
                None => {}
            }
        }
        for status in passed {
            self.arrive(status)?;
        }
        match next {
            Some(status) => {
                let state = self.arrive(status)?;
                self.stay_in(state, &Payload::empty(), |draft| draft.emit_ruled(calls))?;
            }
            None => self.emit_ruled(calls)?,
        }
        Ok(TriggerResult::Taken)
    }

    /// Runs the entry actions of a state that was entered without the rules.
    pub(super) fn enter_unruled(
        &mut self,
        rules: &'a BoundRules,
        state: &'a StateDef,
    ) -> Result<(), Rejection> {
        let is_silent = self.state.status == self.process.initial;
        let calls = if is_silent {
            Vec::new()
        } else {
            self.ask_rules(rules, RuleInput::Enter, &Payload::empty())?.calls
        };
        self.stay_in(state, &Payload::empty(), |draft| draft.emit_ruled(calls))
    }

    /// Makes a failed call again from the corrected fields.
    pub(super) fn repeat_ruled(&mut self, rules: &'a BoundRules, effect: &str) -> Result<(), Rejection> {
        let mut calls = self.ask_rules(rules, RuleInput::Repeat, &Payload::empty())?.calls;
        calls.retain(|call| call.name == effect);
        if calls.is_empty() {
            return Err(reject(format!("`{effect}` can only be sent again unchanged: leave out the fields")));
        }
        self.emit_ruled(calls)
    }

    fn ask_rules(
        &self,
        rules: &BoundRules,
        input: RuleInput<'_>,
        payload: &Payload,
    ) -> Result<Ruling, Rejection> {
        let surroundings = DraftSurroundings {
            draft: self,
            rules,
            payload,
            entity: LazyVariable::new(self, Self::describe_entity),
            now: LazyVariable::new(self, Self::describe_now),
        };
        (rules.book.run)(&surroundings, &self.state.status, &self.state.fields, input)
            .map_err(|error| reject(error.0))
    }

    fn arrive(&mut self, status: &str) -> Result<&'a StateDef, Rejection> {
        let found = self.process.states.get_key_value(status);
        let (name, state) = found.ok_or_else(|| reject(format!("the process has no state `{status}`")))?;
        self.leave_state();
        self.change(Change::Entered { state: name.clone() });
        self.mark_reached();
        Ok(state)
    }

    fn emit_ruled(&mut self, calls: Vec<EncodedCall>) -> Result<(), Rejection> {
        for EncodedCall { name, receiver, input } in calls {
            let found = self.process.effects.get_key_value(name);
            let (name, def): (&Arc<str>, _) =
                found.ok_or_else(|| reject(format!("the process has no effect `{name}`")))?;
            let effect = self.build_effect(name, def, &Payload::from_data(input), Some(&receiver))?;
            self.change(Change::Emitted(effect));
        }
        Ok(())
    }
}

struct DraftSurroundings<'s, 'd> {
    draft: &'s Draft<'d>,
    rules: &'s BoundRules,
    payload: &'s Payload,
    entity: LazyVariable<'s, Draft<'d>>,
    now: LazyVariable<'s, Draft<'d>>,
}

impl Surroundings for DraftSurroundings<'_, '_> {
    fn edition(&self) -> u32 {
        self.rules.edition
    }

    fn now(&self) -> Timestamp {
        self.draft.envelope.at
    }

    fn key(&self) -> &str {
        self.draft.process.show_key(&self.draft.envelope.subject)
    }

    fn id(&self) -> Text {
        format!("{}/{}", self.draft.envelope.subject.kind(), self.key()).into()
    }

    fn began_at(&self) -> Timestamp {
        self.draft.state.began_at
    }

    fn sender(&self) -> Option<Text> {
        self.draft.show_sender(self.payload).as_text().map(Text::from)
    }

    fn message_id(&self) -> Text {
        self.draft.name_message(self.payload).0.into()
    }

    fn message_reference(&self) -> Text {
        self.draft.make_reference(self.payload).into()
    }

    fn find_result(&self, effect: &str) -> Option<Value> {
        let mut steps = self.draft.state.steps.iter().rev();
        let result = &steps.find(|step| !step.undone && *step.name == *effect)?.result;
        let role = self.draft.process.effects.get(effect).and_then(|def| def.role.as_ref());
        role.map_or_else(|| Some(result.clone()), |role| role.contract.returns.fit(result).ok())
    }

    fn evaluate(&self, name: &str, arguments: &[(&str, Value)]) -> RuleResult<Value> {
        let given =
            self.rules.given.get(name).ok_or_else(|| RuleError(format!("nothing is given as `{name}`")))?;
        let scope = Scope::new().with("entity", &self.entity).with("now", &self.now);
        let scope = arguments.iter().fold(scope, |scope, (name, value)| scope.with(name, value));
        given.eval(&scope).map_err(|problem| RuleError(format!("`{name}`: {problem}")))
    }
}

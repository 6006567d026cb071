//! The head and the actions of an entity's page, computed for a person who looks at it.

use syncline_model::budget::Budget;
use syncline_model::decision::Rejection;
use syncline_model::entity::State;
use syncline_model::envelope::{Command, Envelope};
use syncline_model::id::EntityId;
use syncline_model::ownership::OPERATOR;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::by_hand::{is_empty, reject};
use super::{Draft, EnteredChoice, OfferedChoice, Payload, build_stranded_check};
use crate::process::form::{ChoiceAction, HeadLine, HoldChoice, PageAction};
use crate::process::{Process, Trigger};

/// Returns a message that changes nothing, so that expressions can be evaluated for a person.
pub(super) fn build_viewing(subject: &EntityId, state: &State, at: Timestamp) -> Envelope {
    Envelope { source: OPERATOR.into(), ..build_stranded_check(subject, state, at) }
}

/// Returns the labels and values of the head. Leaves out those that are empty or cannot be computed yet.
pub fn list_head(
    process: &Process,
    subject: &EntityId,
    state: &State,
    at: Timestamp,
) -> Vec<(String, Value)> {
    let envelope = build_viewing(subject, state, at);
    let (draft, payload) = (Draft::new(process, state, &envelope), Payload::empty());
    let compute = |line: &HeadLine| {
        let value = line.value.eval(&draft.scope(&payload).as_scope()).ok()?;
        let is_blank = is_empty(&value) || value.as_list().is_some_and(<[Value]>::is_empty);
        (!is_blank).then(|| (line.label.clone(), value))
    };
    Budget::TOGETHER.enforce(|| process.head.iter().filter_map(compute).collect())
}

/// Returns the actions that an entity offers now.
pub fn list_actions(
    process: &Process,
    subject: &EntityId,
    state: &State,
    at: Timestamp,
) -> Vec<OfferedChoice> {
    let envelope = build_viewing(subject, state, at);
    let draft = Draft::new(process, state, &envelope);
    Budget::TOGETHER.enforce(|| {
        let offered = process.actions.iter().filter(|action| draft.offers(action));
        offered.map(|action| draft.show_choice(&action.choice)).collect()
    })
}

/// Returns the command that an action sends with the entered values.
///
/// # Errors
/// The action is not offered, or a value is missing or does not fit.
pub fn build_action_command(
    process: &Process,
    (subject, state): (&EntityId, &State),
    entered: EnteredChoice<'_>,
    at: Timestamp,
) -> Result<Command, Rejection> {
    let envelope = build_viewing(subject, state, at);
    let draft = Draft::new(process, state, &envelope);
    Budget::TOGETHER.enforce(|| {
        let choice = draft.find_offered_action(entered.name)?;
        let ChoiceAction::Command { name, .. } = &choice.act else {
            return Err(reject(format!("“{}” sends no command", choice.name)));
        };
        Ok(Command {
            name: name.clone(),
            data: draft.read_choice_data(choice, entered.reason, entered.data)?,
        })
    })
}

impl<'a> Draft<'a> {
    pub(super) fn find_offered_action(&self, name: &str) -> Result<&'a HoldChoice, Rejection> {
        match self.process.find_action(name) {
            Some(action) if self.offers(action) => Ok(&action.choice),
            _ => Err(reject(format!("“{name}” is not possible now"))),
        }
    }

    /// Returns true if the state accepts the command of an action, and its condition holds.
    fn offers(&self, PageAction { choice, when, .. }: &PageAction) -> bool {
        let ChoiceAction::Command { name, .. } = &choice.act else { return false };
        let (trigger, payload) = (Trigger::Message(name.clone()), Payload::empty());
        self.state.ending.is_none()
            && (self.process.is_record_message(name)
                || self.process.rules.is_some()
                || self.process.list_transitions_for(&self.state.status, &trigger).next().is_some())
            && when
                .as_ref()
                .is_none_or(|when| when.eval_bool(&self.scope(&payload).as_scope()).unwrap_or(false))
    }
}

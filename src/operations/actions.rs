//! Offers and takes the actions of a record's page. An action is a command in the person's name, so the rules for that command apply.

use syncline_actors::approval::ProposedChange;
use syncline_actors::decide::{EnteredChoice, build_action_command, find_changed_for_action, list_actions};
use syncline_actors::decision::Verdict;
use syncline_actors::entity::State;
use syncline_actors::envelope::{Body, Command, Envelope};
use syncline_actors::hash::Hash;
use syncline_actors::id::EntityId;
use syncline_actors::mask::Redactor;
use syncline_actors::process::Process;
use syncline_actors::rights::ActionKind;
use syncline_actors::sender;
use syncline_actors::value::Value;
use syncline_api::{DecideRequest, DecisionForm, MessageOutcome, Principal, Refusal};
use syncline_base::deliver::{Deliver as _, Priority};

use super::choice::{check_unchanged, parse_values};
use super::rights::Intent;
use super::{ChangeRequest, OperationsService, forms, to_refusal};

impl OperationsService {
    pub(super) async fn show_actions(&self, who: &Principal, id: &EntityId) -> Result<DecisionForm, Refusal> {
        let state = self.load_state(id).await?;
        let process = self.host().catalog().find_governing(id.kind(), state.version);
        let offered = process.map(|process| list_actions(process, id, &state, self.clock.now()));
        let Some(offered) = offered.filter(|offered| !offered.is_empty()) else {
            return Ok(DecisionForm::default());
        };
        let mask = self.mask();
        let hide = Redactor::new(&mask, &self.find_masked(&mask, id, &state).await);
        let mut choices: Vec<_> = offered.iter().map(|action| forms::to_api_choice(&hide, action)).collect();
        choices.retain(|choice| {
            let intent = Intent::new(ActionKind::Decide, &choice.target, None);
            self.rights.check_rules(who, id, &state, &intent).is_ok()
        });
        Ok(DecisionForm { seen: state.seq, choices, ..DecisionForm::default() })
    }

    pub(super) async fn send_action_command(
        &self,
        who: &Principal,
        ask: &DecideRequest,
    ) -> Result<MessageOutcome, Refusal> {
        let entity = EntityId::parse(&ask.id).map_err(|error| Refusal::Malformed(error.to_string()))?;
        let state = self.load_state(&entity).await?;
        let process = self.require_process(&entity, &state)?;
        let (command, envelope) = self.prepare_action(process, (&entity, &state), &who.0, ask).await?;
        let request = ChangeRequest { who, reason: &ask.reason, key: None, shown: None };
        let change = ProposedChange::Command { name: command.name, data: command.data };
        if let Some(proposed) = self.approvals.admit_change(request, (&entity, &state), &change).await? {
            return Ok(proposed);
        }
        let reply =
            self.router.deliver(envelope, Priority::OUTSIDE).await.map_err(|error| to_refusal(&error))?;
        if reply.duplicate && !matches!(reply.answer.verdict, Verdict::Rejected(_)) {
            return Err(refuse_repetition("Somebody"));
        }
        let outcome = reply.to_outcome(&entity);
        Ok(match reply.answer.verdict {
            Verdict::Rejected(_) => outcome,
            _ => self.follow_retry(&entity, &state, outcome).await,
        })
    }

    pub(super) fn require_process(&self, entity: &EntityId, state: &State) -> Result<&Process, Refusal> {
        let process = self.host().catalog().find_governing(entity.kind(), state.version);
        process.map(|process| &**process).ok_or_else(|| {
            Refusal::Conflict(format!("this node has no version {} of `{}`", state.version, entity.kind()))
        })
    }

    /// Builds the command of an action, and its envelope. Of two clicks only the first counts: the second finds it among
    /// the records that it has not seen, or has the same message id.
    pub(super) async fn prepare_action(
        &self,
        process: &Process,
        (entity, state): (&EntityId, &State),
        by: &str,
        ask: &DecideRequest,
    ) -> Result<(Command, Envelope), Refusal> {
        let action = format!("action:{}@", &Hash::of(ask.choice.as_bytes()).to_string()[..16]);
        let unseen = self.read_unseen(entity, state, ask.seen).await?;
        let mut taken = unseen.iter().filter(|record| record.envelope.id.starts_with(&action));
        if let Some(first) = taken.find(|record| !matches!(record.answer.verdict, Verdict::Rejected(_))) {
            return Err(refuse_repetition(sender::token(&first.envelope.source).unwrap_or("Somebody")));
        }
        check_unchanged(&find_changed_for_action(process, state, &ask.choice, &unseen))?;
        let data = parse_values("data", &ask.data)?;
        let entered = EnteredChoice {
            exception: None,
            name: &ask.choice,
            reason: &ask.reason,
            set: &Value::Null,
            data: &data,
        };
        let command = build_action_command(process, (entity, state), entered, self.clock.now());
        let command = command.map_err(|rejection| Refusal::Conflict(rejection.to_string()))?;
        let id = format!("{action}{}", state.seq);
        let source = sender::name(sender::API, by);
        let envelope = self.build_envelope((entity, state), (&source, &id), Body::Command(command.clone()));
        Ok((command, envelope))
    }
}

fn refuse_repetition(first: &str) -> Refusal {
    Refusal::Conflict(format!("{first} has done this already. It was not done again."))
}

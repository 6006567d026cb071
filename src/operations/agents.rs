//! Reads an agent's proposal, and checks that the record is still as the agent saw it.

use syncline_actors::approval::ProposedChange;
use syncline_actors::decision::Change;
use syncline_actors::entity::State;
use syncline_actors::id::EntityId;
use syncline_actors::mask::Mask;
use syncline_actors::process::BUILTIN;
use syncline_actors::value::Value;
use syncline_api::{
    AgentProposal, Approval, OperateAgents, Principal, Refusal, ResolutionProposal, WaitExplanation,
};
use syncline_base::config::Role;

use super::choice::parse_values;
use super::{ChangeRequest, OperationsService, masking, not_found, parse_exception_id, query_checks};

/// Maximum number of characters of a reason, which a person has to read.
const REASON_MAX: usize = 4_000;

#[syncline_macros::async_impl]
impl OperateAgents for OperationsService {
    async fn explain_wait(&self, who: &Principal, id: &EntityId) -> Result<WaitExplanation, Refusal> {
        self.build_wait_explanation(who, id).await
    }

    async fn propose_change(&self, who: &Principal, proposal: AgentProposal) -> Result<Approval, Refusal> {
        if who.1.role != Role::Agent {
            return Err(Refusal::Forbidden(format!(
                "`{}` is not an agent: give the agent a token of its own, with the role agent",
                who.0
            )));
        }
        let ParsedProposal { entity, seen, reason, mut change } = ParsedProposal::parse(proposal)?;
        if reason.trim().is_empty() || reason.chars().count() > REASON_MAX {
            return Err(Refusal::Malformed(format!(
                "`reason` must say why, in 1 to {REASON_MAX} characters"
            )));
        }
        check_unmasked(&self.mask(), &mut change)?;
        let state = self.load_as_seen(&entity, seen).await?;
        let process = self.require_process(&entity, &state)?;
        if let ProposedChange::Command { name, .. } = &change
            && process.messages.get(name).is_some_and(|declared| !declared.is_command)
        {
            return Err(Refusal::Malformed(format!("`{name}` is an event; agents propose only commands")));
        }
        let request = ChangeRequest { who, reason: &reason, key: None, shown: None };
        let id = self.approvals.propose_for_agent(request, (process, &entity, &state), &change).await?;
        self.show_approval(who, &id, &self.load_state(&id).await?).await
    }
}

impl OperationsService {
    /// Returns the state of a record, unless it has changed since its journal had `seen` entries. Triage is no change.
    async fn load_as_seen(&self, entity: &EntityId, seen: u64) -> Result<State, Refusal> {
        query_checks::check_process(entity.kind(), self.host().catalog())?;
        if BUILTIN.contains(&entity.kind()) {
            return Err(Refusal::Forbidden(format!("{entity} is part of the program: leave it to a person")));
        }
        let state = self.rights.load_addressee(entity).await?.ok_or_else(|| not_found(entity))?;
        if (state.seq == 0 && seen > 0) || !self.sees_state(entity, &state).await? {
            return Err(not_found(entity));
        }
        if seen == state.seq {
            return Ok(state);
        }
        let unseen = if seen < state.seq { self.read_since(entity, seen, state.seq).await? } else { None };
        let is_triage = |change: &Change| matches!(change, Change::Triaged { .. });
        if unseen.is_some_and(|records| records.iter().flat_map(|record| &record.changes).all(is_triage)) {
            return Ok(state);
        }
        // Without the current number, which an agent would send back unread.
        Err(Refusal::Conflict(format!(
            "{entity} is not as it was at `seq` {seen}. Nothing was proposed: read it again, and send its `seq` as `seen`"
        )))
    }
}

/// The parts that all proposals have.
struct ParsedProposal {
    entity: EntityId,
    seen: u64,
    reason: String,
    change: ProposedChange,
}

impl ParsedProposal {
    fn parse(proposal: AgentProposal) -> Result<Self, Refusal> {
        Ok(match proposal {
            AgentProposal::Correction(ask) => {
                let (entity, exception) = parse_exception_id(&ask.exception)?;
                let change = ProposedChange::Retry { exception, set: parse_values("set", &ask.set)? };
                Self { entity, seen: ask.seen, reason: ask.reason, change }
            }
            AgentProposal::Decision(ask) => {
                let (entity, exception) = parse_exception_id(&ask.exception)?;
                let (set, data) = (parse_values("set", &ask.set)?, parse_values("data", &ask.data)?);
                let change = ProposedChange::Decide { exception, choice: ask.choice.into(), set, data };
                Self { entity, seen: ask.seen, reason: ask.reason, change }
            }
            AgentProposal::Resolution(ask) => {
                let (entity, exception) = parse_exception_id(&ask.exception)?;
                let change = parse_resolution(exception, &ask)?;
                Self { entity, seen: ask.seen, reason: ask.reason, change }
            }
            AgentProposal::Command(ask) => {
                let entity = EntityId::parse(&ask.entity);
                let entity = entity.map_err(|error| Refusal::Malformed(format!("`entity`: {error}")))?;
                let data = to_map(parse_values("data", &ask.data)?);
                let change = ProposedChange::Command { name: ask.command.into(), data };
                Self { entity, seen: ask.seen, reason: ask.reason, change }
            }
        })
    }
}

/// Refuses a value that would be masked, such as a bank account: its approver could not check it.
fn check_unmasked(mask: &Mask, change: &mut ProposedChange) -> Result<(), Refusal> {
    let mask = mask.for_message(&masking::name_message(change));
    for values in change.values_mut() {
        for (path, value) in values.as_map().into_iter().flatten() {
            if mask.redact_at(&path.replace('[', "."), value) != *value {
                let why = format!(
                    "`{path}` has a masked value, which an approver could not check: leave it to a person"
                );
                return Err(Refusal::Forbidden(why));
            }
        }
    }
    Ok(())
}

fn parse_resolution(exception: u64, ask: &ResolutionProposal) -> Result<ProposedChange, Refusal> {
    match (&ask.result, ask.to.as_deref(), ask.cancel) {
        (None, None, false) => Ok(ProposedChange::Resolve { exception, result: Value::Null }),
        (Some(result), None, false) => {
            Ok(ProposedChange::Resolve { exception, result: to_map(parse_values("result", result)?) })
        }
        (None, Some(to), false) => Ok(ProposedChange::SendOn { exception, to: to.into() }),
        (None, None, true) => Ok(ProposedChange::Cancel { exception }),
        _ => Err(Refusal::Malformed("choose one of `result`, `to` and `cancel`".to_owned())),
    }
}

fn to_map(values: Value) -> Value {
    if values.is_null() { Value::map::<&str>([]) } else { values }
}

//! The changes that agents propose. They always wait for a person, and rest on the whole record, since an agent may have reasoned from any
//! of it.
//!
//! An agent is not a person: whoever instructs it could otherwise be both of the two that a rule asks for. Under such a rule, the first
//! approver takes the proposal over, and it waits again.
//!
//! An agent's role is below that of operators, so every route that changes anything refuses it, including one that is added later.

use std::sync::Arc;

use syncline_actors::approval::ProposedChange;
use syncline_actors::decide::{SALT, capture_whole_basis, find_outdated};
use syncline_actors::decision::Verdict;
use syncline_actors::entity::State;
use syncline_actors::id::EntityId;
use syncline_actors::mask::{MaskedValues, Redactor};
use syncline_actors::process::Process;
use syncline_actors::rights::SecondPerson;
use syncline_actors::value::Value;
use syncline_api::{AGENT_RULE, Principal, Refusal};
use syncline_base::clock::seed;
use syncline_base::config::Role;

use super::{
    ApprovalService, ChangeRequest, Proposal, dry_run_change, refuse_outdated, to_intent, to_keyed_id,
};

/// Maximum number of values that a proposal changes. Of more, its approver might not be shown all.
const CHANGED_MAX: usize = 99;

impl Proposal {
    pub(super) fn is_by_agent(&self) -> bool {
        self.by.1.role == Role::Agent
    }
}

impl ApprovalService {
    /// Stores an agent's proposal, and returns its id.
    ///
    /// # Errors
    /// The rights forbid the change, or the record would not take it.
    pub(crate) async fn propose_for_agent(
        &self,
        request: ChangeRequest<'_>,
        (process, entity, state): (&Process, &EntityId, &State),
        change: &ProposedChange,
    ) -> Result<EntityId, Refusal> {
        self.rights.check_rules(request.who, entity, state, &to_intent(Some(process), state, change))?;
        let mut asked = SecondPerson::anybody(AGENT_RULE.into());
        if let Some(number) = change.exception() {
            let open = state
                .exceptions
                .get(&number)
                .ok_or_else(|| Refusal::NotFound(format!("{entity} has no open exception {number}")))?;
            asked.owner = open.owner.clone();
        }
        let data = self.describe_whole(request, (process, entity, state), change, &[Arc::new(asked)])?;
        self.store(request, (entity, state), change, data).await
    }

    /// Returns the name that stands for an agent where a proposed change names a person.
    pub(super) fn name_agent(&self, agent: &Principal) -> Result<Arc<str>, Refusal> {
        let name = &agent.0;
        if self.router.host().catalog().people().find(name).is_some() {
            return Err(Refusal::Forbidden(format!(
                "the agent `{name}` is on the list of people, and would count as a person: remove the name from `people/`"
            )));
        }
        Ok(format!("agent:{name}").into())
    }

    /// Returns the person who decides about a proposed change. Without a list of people, any operator can decide about an agent's.
    pub(super) fn find_approver(&self, who: &Principal, proposal: &Proposal) -> Result<Arc<str>, Refusal> {
        if who.1.role == Role::Agent {
            return Err(Refusal::Forbidden("only a person can approve or reject a change".to_owned()));
        }
        if proposal.is_by_agent() && self.router.host().catalog().people().is_empty() {
            return Ok(who.0.as_str().into());
        }
        self.find_person(who)
    }

    /// Makes an agent's proposal that of its approver `who`, if a rule asks for two people. Returns the id under which it then waits.
    pub(super) async fn take_over(
        &self,
        (who, comment): (&Principal, &str),
        (id, stored): (&EntityId, &State),
        proposal: &Proposal,
    ) -> Result<Option<EntityId>, Refusal> {
        let Proposal { to, change, basis, by: agent, .. } = proposal;
        // The list of people may have changed since it was proposed.
        self.name_agent(agent)?;
        let state = self.load(to).await?;
        let Some(process) = self.find_process(to, &state) else { return Ok(None) };
        let intent = to_intent(Some(&**process), &state, change);
        let asked = self.rights.find_second_person(who, to, &state, &intent);
        if asked.is_empty() {
            return Ok(None);
        }
        if let Some(why) = find_outdated(process, to, &state, (change, basis), self.clock.now()) {
            return Err(refuse_outdated(&why));
        }
        let given = stored.field("reason").and_then(Value::as_text).unwrap_or_default();
        let reason = format!("{comment} (from the agent {}: {given})", agent.0);
        let key = format!("{:016x}", seed());
        let request = ChangeRequest { who, reason: reason.trim(), key: Some(&key), shown: None };
        let data = self.describe_whole(request, (process, to, &state), change, &asked)?;
        // First, so that of two approvers only one takes it over.
        let note = format!("taken over as {}, since it needs two people", to_keyed_id(to, who, &key)?.key());
        let withdrawal = proposal.describe_decision(who, &proposal.person, &note);
        if self.send_event(id, "withdrawn", withdrawal).await?.answer.verdict != Verdict::Applied {
            return Err(Refusal::Conflict("somebody has decided meanwhile. Nothing was done.".to_owned()));
        }
        self.store(request, (to, &state), change, data).await.map(Some)
    }

    /// Builds the stored fields of a proposed change that rests on the whole record.
    fn describe_whole(
        &self,
        request: ChangeRequest<'_>,
        (process, entity, state): (&Process, &EntityId, &State),
        change: &ProposedChange,
        asked: &[Arc<SecondPerson>],
    ) -> Result<Value, Refusal> {
        let data = self.describe(request, (entity, change), asked, &process.owner.team)?;
        let (now, salt) = (self.clock.now(), format!("{:016x}{:016x}", seed(), seed()));
        let basis = capture_whole_basis(process, entity, state, (change, &salt), now);
        let mask = self.router.host().catalog().mask();
        let hide = Redactor::new(&mask, &MaskedValues::of_state(&mask, state));
        let changed =
            dry_run_change(process, (entity, state), request, (change, &basis), now).map_err(|answer| {
                let why = answer.problem.as_deref().unwrap_or("it would have no effect now");
                Refusal::Conflict(format!("{entity} would not take this change: {}", hide.redact_text(why)))
            })?;
        let more =
            [("shown", show_values(&changed, change, &hide)?), ("basis", basis), (SALT, Value::from(salt))];
        Ok(Value::map(data.into_iter().chain(more)))
    }
}

/// Returns the values that the approver sees: those that change, and those that the change brings, which may go straight into a call. They
/// are masked here, because a text can repeat a masked value that only the record has.
fn show_values(changed: &Value, change: &ProposedChange, hide: &Redactor<'_>) -> Result<Value, Refusal> {
    let show = |path: String, old: Option<&Value>, new: Option<&Value>| {
        let mask = |value: Option<&Value>| hide.redact_value_at(&path, value.unwrap_or(&Value::Null));
        let pair = Value::map([("old", mask(old)), ("new", mask(new))]);
        (path, pair)
    };
    let changed = changed.as_map().into_iter().flatten();
    let mut shown: Vec<_> =
        changed.map(|(path, pair)| show(path.to_string(), pair.get("old"), pair.get("new"))).collect();
    if shown.len() > CHANGED_MAX {
        return Err(Refusal::Conflict(format!(
            "it changes more than {CHANGED_MAX} values, which an approval cannot show: leave it to a person"
        )));
    }
    if let ProposedChange::Command { data, .. }
    | ProposedChange::Decide { data, .. }
    | ProposedChange::Resolve { result: data, .. } = change
    {
        let entered = data.as_map().into_iter().flatten();
        shown.extend(entered.map(|(name, value)| show(format!("(input).{name}"), None, Some(value))));
    }
    Ok(Value::map(shown))
}

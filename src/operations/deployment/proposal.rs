//! A proposed deployment as its entity keeps it, and who may do what with it.

use serde::{Deserialize, Serialize};
use syncline_actors::entity::State;
use syncline_actors::id::EntityId;
use syncline_actors::rights::{Caller, DeploymentFacts, NeededApproval, PolicyVerdict};
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;
use syncline_api::{
    DeploymentAct, DeploymentFindings, DeploymentReview, DeploymentStatus, Principal, Refusal,
};
use syncline_base::config::Role;
use syncline_base::guard::role_name;

use super::in_force::RulesInForce;
use super::text;

/// A proposer or an approver, with their role and groups at that time.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Signatory {
    pub(super) act: DeploymentAct,
    /// The name in the list of people; `None` if it lacks them.
    person: Option<String>,
    role: Role,
    groups: Vec<String>,
}

impl Signatory {
    pub(super) fn new(who: &Principal, rules: &RulesInForce, reason: &str, now: Timestamp) -> Self {
        Self {
            act: DeploymentAct { by: who.0.clone(), at: now.to_string(), reason: reason.to_owned() },
            person: rules.catalog.people().find(&who.0).map(ToString::to_string),
            role: who.1.role,
            groups: who.1.groups.to_vec(),
        }
    }

    pub(super) fn as_caller(&self) -> Caller<'_> {
        Caller { name: &self.act.by, role: role_name(self.role), groups: &self.groups }
    }

    pub(super) fn is_same_person(&self, other: &Self) -> bool {
        self.act.by == other.act.by || (self.person.is_some() && self.person == other.person)
    }

    /// Refuses somebody who could be anybody's second name.
    pub(super) fn check_listed(&self) -> Result<(), Refusal> {
        if self.person.is_some() {
            return Ok(());
        }
        let name = &self.act.by;
        Err(Refusal::Forbidden(format!(
            "this needs two people, and the `people/` in force do not list `{name}`"
        )))
    }
}

/// A checked deployment.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct DeploymentProposal {
    pub(super) hash: String,
    pub(super) instead_of: String,
    pub(super) by: Signatory,
    pub(super) facts: DeploymentFacts,
    pub(super) findings: DeploymentFindings,
}

impl DeploymentProposal {
    pub(super) fn judge(&self, rules: &RulesInForce, now: Timestamp) -> PolicyVerdict {
        rules.rights.judge_deployment(&self.by.as_caller(), &self.facts, now)
    }

    /// Returns true if `who` can give this approval.
    pub(super) fn accepts(&self, need: &NeededApproval, who: &Signatory, rules: &RulesInForce) -> bool {
        let is_other = who.person.is_some() && !who.is_same_person(&self.by);
        is_other
            && who.role >= Role::Operator
            && need.accepts(&who.as_caller(), rules.may_deploy(&who.as_caller()))
    }

    pub(super) fn describe(&self, status: DeploymentStatus, verdict: PolicyVerdict) -> DeploymentReview {
        DeploymentReview {
            hash: self.hash.clone(),
            instead_of: self.instead_of.clone(),
            status,
            proposed: self.by.act.clone(),
            findings: self.findings.clone(),
            needs: verdict.needs.iter().map(ToString::to_string).collect(),
            refusals: verdict.refusals,
            closed_windows: verdict.closed_windows,
            ..DeploymentReview::default()
        }
    }
}

/// An entity of the process `deployment_review`.
#[derive(Debug)]
pub(super) struct StoredReview {
    pub(super) id: EntityId,
    pub(super) state: State,
    pub(super) status: DeploymentStatus,
    pub(super) proposal: DeploymentProposal,
    pub(super) approvals: Vec<Signatory>,
}

impl StoredReview {
    pub(super) fn read(id: &EntityId, state: State) -> Result<Self, Refusal> {
        let broken = |error: serde_json::Error| Refusal::Broken(format!("{id} cannot be read: {error}"));
        let approvals = state.field("approvals").and_then(Value::as_list).unwrap_or_default().iter();
        let approvals = approvals.map(|one| serde_json::from_str(one.as_text().unwrap_or_default()));
        Ok(Self {
            id: id.clone(),
            status: serde_json::from_value(state.status.to_string().into()).map_err(broken)?,
            proposal: serde_json::from_str(&text(&state, "proposal").unwrap_or_default()).map_err(broken)?,
            approvals: approvals.collect::<Result<_, _>>().map_err(broken)?,
            state,
        })
    }

    /// Returns the policy's verdict, without the approvals that were given.
    pub(super) fn judge(&self, rules: &RulesInForce, now: Timestamp) -> PolicyVerdict {
        let mut verdict = self.proposal.judge(rules, now);
        verdict
            .needs
            .retain(|need| !self.approvals.iter().any(|who| self.proposal.accepts(need, who, rules)));
        verdict
    }

    /// Returns true if `who` may deploy, or is among those who are asked.
    pub(super) fn involves(&self, who: &Signatory, rules: &RulesInForce, now: Timestamp) -> bool {
        let needs = self.proposal.judge(rules, now).needs;
        rules.may_deploy(&who.as_caller()) || needs.iter().any(|need| self.proposal.accepts(need, who, rules))
    }

    /// Describes it to `who`, with their choices.
    pub(super) fn describe(&self, who: &Signatory, rules: &RulesInForce, now: Timestamp) -> DeploymentReview {
        let waits = self.status == DeploymentStatus::Waiting;
        let verdict = if waits { self.judge(rules, now) } else { PolicyVerdict::default() };
        let is_own = who.is_same_person(&self.proposal.by) && who.role >= Role::Operator;
        let is_involved = self.involves(who, rules, now);
        let choices = [
            ("approve", verdict.needs.iter().any(|need| self.proposal.accepts(need, who, rules))),
            ("deploy", is_involved && verdict.is_clear()),
            ("reject", is_involved && !is_own),
            ("withdraw", is_own),
        ];
        let choices = choices.into_iter().filter(|(_, is_open)| waits && *is_open);
        let ended = text(&self.state, "decided_by").map(|by| DeploymentAct {
            by,
            at: self.state.since.to_string(),
            reason: text(&self.state, "decided_reason").unwrap_or_default(),
        });
        DeploymentReview {
            id: self.id.key().to_owned(),
            approvals: self.approvals.iter().map(|who| who.act.clone()).collect(),
            until: text(&self.state, "until").unwrap_or_default(),
            choices: choices.map(|(word, _)| word.to_owned()).collect(),
            ended,
            ..self.proposal.describe(self.status, verdict)
        }
    }
}

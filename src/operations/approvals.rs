//! Approvals in the operations API: lists the changes that wait for a second person, and applies that person's decision.

use std::collections::BTreeSet;

use syncline_actors::approval::{APPROVAL, ProposedChange};
use syncline_actors::decision::ExceptionClass;
use syncline_actors::entity::State;
use syncline_actors::id::EntityId;
use syncline_actors::mask::{MaskedValues, Redactor};
use syncline_actors::value::Value;
use syncline_api::{
    self as api, Approval, ApprovalRequest, ApprovalVerdict, Approvals, Operate as _, OperateApprovals,
    Principal, ProposedValue, Refusal, Side, to_raw_json,
};
use syncline_journal::ExceptionFilter;

use super::proposals::{Proposal, SWITCHING, WAITING};
use super::{OperationsService, PauseChange, paging, parse_exception_id, view};

/// Maximum number of decisions that are listed for each state in which a process asks a second person.
const DECISIONS_MAX: usize = 50;

#[syncline_macros::async_impl]
impl OperateApprovals for OperationsService {
    async fn approvals(
        &self,
        who: &Principal,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Approvals, Refusal> {
        after.map(parse_exception_id).transpose()?;
        let filter = ExceptionFilter {
            kind: Some(APPROVAL.to_owned()),
            after: after.map(str::to_owned),
            limit,
            bytes: Some(paging::PART_BYTES),
            ..ExceptionFilter::default()
        };
        let _turn = self.readers.acquire().await;
        let (rows, next) = self.read_visible_exceptions(&filter).await?;
        let mut items: Vec<Approval> = Vec::with_capacity(rows.len());
        for row in rows {
            let state = self.load_state(&row.entity).await?;
            if *state.status == *WAITING {
                items.push(self.show_approval(who, &row.entity, &state).await?);
            }
        }
        // The store pages by id, so this orders each page. Times in this form sort as text.
        items.sort_by(|one, other| one.at.cmp(&other.at));
        let decisions = if after.is_none() { self.list_decisions(who).await? } else { Vec::new() };
        Ok(Approvals { items, next, decisions })
    }

    async fn approval(&self, who: &Principal, id: &str) -> Result<Approval, Refusal> {
        let id = parse_approval_id(id)?;
        let state = self.load_state(&id).await?;
        self.show_approval(who, &id, &state).await
    }

    async fn decide_approval(
        &self,
        who: &Principal,
        verdict: ApprovalVerdict,
        ask: ApprovalRequest,
    ) -> Result<Approval, Refusal> {
        let id = parse_approval_id(&ask.id)?;
        let state = self.load_state(&id).await?;
        let (id, mut after) = self.approvals.decide(who, verdict, (&id, &state), &ask).await?;
        let Proposal { to, by, change, .. } = Proposal::read(&after)?;
        if *after.status == *SWITCHING {
            let reason = after.field("reason").and_then(Value::as_text).unwrap_or_default();
            let reason = format!("{reason} (approved by {})", who.0);
            match &change {
                ProposedChange::SetPaused { connector, paused, until } => {
                    let switch = PauseChange { paused: *paused, until: until.as_deref() };
                    self.set_paused(&by, connector, switch, &reason).await?;
                }
                ProposedChange::TakeSide { system, ours } => {
                    let side = if *ours { Side::Ours } else { Side::Theirs };
                    let shown = after.field("shown").cloned().unwrap_or_default();
                    self.correct(&by, &[(to, shown)], (system, side), &reason).await?;
                }
                _ => {}
            }
            after = self.approvals.confirm_switched(&id).await?;
        }
        self.show_approval(who, &id, &after).await
    }
}

impl OperationsService {
    pub(super) async fn show_approval(
        &self,
        who: &Principal,
        id: &EntityId,
        state: &State,
    ) -> Result<Approval, Refusal> {
        let proposal = Proposal::read(state)?;
        let (mut outdated, mut forbidden) = (None, None);
        if *state.status == *WAITING {
            outdated = self.approvals.find_outdated(&proposal).await?;
            forbidden = match self.approvals.check_second_person(who, &proposal).await {
                Err(Refusal::Forbidden(why) | Refusal::NotFound(why)) => Some(why),
                checked => checked.map(|_person| None)?,
            };
        }
        let amount = self.find_amount(&proposal.to).await?;
        let substance = self.describe_proposal(state).await?;
        let mask = self.mask();
        let hide = Redactor::new(&mask, &MaskedValues::of_state(&mask, state));
        let text = |name: &str| {
            let text = state.field(name).and_then(Value::as_text).unwrap_or_default();
            hide.redact_text(text).into_owned()
        };
        let shown = state.field("shown").and_then(Value::as_map).into_iter().flatten();
        let value = |path: &str, of: Option<&Value>| {
            to_raw_json(&hide.redact_value_at(path, of.unwrap_or(&Value::Null)))
        };
        let changes = shown.map(|(path, pair)| ProposedValue {
            field: path.to_string(),
            old: value(path, pair.get("old")),
            new: value(path, pair.get("new")),
        });
        Ok(Approval {
            id: id.key().to_owned(),
            hash: proposal.hash(),
            entity: proposal.to.to_string(),
            summary: text("summary"),
            amount,
            moves: substance.amount.as_ref().map(super::substance::to_money),
            changes: changes.collect(),
            by: text("by"),
            reason: Some(text("reason"))
                .filter(|reason| !reason.is_empty())
                .unwrap_or_else(|| hide.redact_text(&substance.reason).into_owned()),
            at: state.began_at.to_string(),
            until: text("until"),
            rule: text("rule"),
            owner: text("owner"),
            status: state.status.to_string(),
            decided_by: text("decided_by"),
            decided_reason: text("decided_reason"),
            trouble: text("trouble"),
            outdated,
            forbidden,
            own: self.approvals.check_proposer(who, &proposal).is_ok(),
        })
    }

    /// Returns the current amount of a record; `None` if it has none, or is a connector.
    async fn find_amount(&self, id: &EntityId) -> Result<Option<api::Money>, Refusal> {
        let Some(fields) =
            self.host().catalog().newest(id.kind()).and_then(|process| process.amount.as_ref())
        else {
            return Ok(None);
        };
        let amount = self.load_visible(id).await?.and_then(|state| fields.read(&state));
        Ok(amount.map(|amount| view::to_api_money(&amount.currency, amount.value)))
    }

    /// Lists the decisions for which processes themselves ask a second person.
    async fn list_decisions(&self, who: &Principal) -> Result<Vec<api::ExceptionInfo>, Refusal> {
        let processes = self.host().catalog().iter();
        let states: BTreeSet<(String, String)> = processes
            .flat_map(|process| {
                let states = process.states_with_second_person();
                states.map(|state| (process.name.to_string(), state.to_string())).collect::<Vec<_>>()
            })
            .collect();
        let mut decisions = Vec::new();
        let deployments = (syncline_host::DEPLOYMENT_REVIEW.to_owned(), WAITING.to_owned());
        for (kind, status) in states.into_iter().chain([deployments]) {
            let filter = ExceptionFilter {
                kind: Some(kind),
                status: Some(status),
                class: Some(ExceptionClass::Hold),
                limit: DECISIONS_MAX,
                bytes: Some(paging::PART_BYTES),
                ..ExceptionFilter::default()
            };
            let (rows, _) = self.read_visible_exceptions(&filter).await?;
            decisions.extend(self.show_exceptions(&rows).await);
        }
        for decision in &mut decisions {
            let open = self.entity(&parse_exception_id(&decision.id)?.0).await?.exceptions;
            decision.form = open.into_iter().find(|open| open.id == decision.id).and_then(|open| open.form);
        }
        self.mark_own_requests(who, &mut decisions);
        Ok(decisions)
    }

    /// Marks the changes that `who` has asked for, so that pages do not offer them to approve these.
    pub(super) fn mark_own_requests(&self, who: &Principal, exceptions: &mut [api::ExceptionInfo]) {
        let choices =
            exceptions.iter_mut().filter_map(|open| open.form.as_mut()).flat_map(|form| &mut form.choices);
        for request in choices.filter_map(|choice| choice.approves.as_mut()) {
            request.own = self.to_person(&request.asked_by) == self.to_person(&who.0);
        }
    }
}

/// Reads the id of a proposed change, with or without the kind of its entity.
fn parse_approval_id(text: &str) -> Result<EntityId, Refusal> {
    let key = text.strip_prefix(APPROVAL).and_then(|rest| rest.strip_prefix('/')).unwrap_or(text);
    let key = key.split_once('#').map_or(key, |(key, _)| key);
    EntityId::new(APPROVAL, key).map_err(|error| Refusal::Malformed(format!("`id`: {error}")))
}

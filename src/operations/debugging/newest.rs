//! Offers and makes the retry of an exception on the newest version of its process.

use syncline_actors::decision::{Exception, ExceptionClass};
use syncline_actors::entity::State;
use syncline_actors::envelope::Action;
use syncline_actors::id::EntityId;
use syncline_actors::inbox::find_cause;
use syncline_actors::mask::{MaskedValues, Redactor};
use syncline_actors::outbox::cause::cause_key;
use syncline_actors::process::{BUILTIN, Process};
use syncline_actors::rehearse::newest::{NewestRetry, NewestRetryPlan};
use syncline_actors::rights::ActionKind;
use syncline_api::{
    InterventionRequest, MessageOutcome, NewestRetryRequest, Operate as _, Principal, Refusal, VersionOffer,
};
use syncline_base::guard::require_role;

use super::refuse_closed;
use crate::rights::{Intent, find_lowest_role};
use crate::{OperationsService, parse_exception_id, refuse_as_busy};

/// Maximum number of times that a retry is planned, while other messages keep coming before its migration.
const PLANS_MAX: usize = 10;

impl OperationsService {
    /// Returns the newest version of a running entity's process, if the entity is on an older one.
    pub(super) fn find_newer(&self, entity: &EntityId, state: &State) -> Option<&Process> {
        let is_movable = state.has_begun() && state.ending.is_none() && !BUILTIN.contains(&entity.kind());
        let newest = self.host().catalog().newest(entity.kind())?;
        (is_movable && newest.version > state.version).then_some(&**newest)
    }

    /// Adds to the answer of a retry that did not get through that there is a newer version.
    pub(crate) fn mention_newer(
        &self,
        entity: &EntityId,
        state: &State,
        mut outcome: MessageOutcome,
    ) -> MessageOutcome {
        let reason = outcome.again.as_mut().map(|again| &mut again.reason).or(outcome.problem.as_mut());
        if let Some((reason, newest)) = reason.zip(self.find_newer(entity, state)) {
            *reason = format!(
                "{}. It ran on version {}, and version {} is newer: an admin can retry it on that one (`--newest`)",
                reason.trim_end_matches('.'),
                state.version,
                newest.version
            );
        }
        outcome
    }

    pub(super) fn build_offer(
        &self,
        who: &Principal,
        (entity, state): (&EntityId, &State),
        exception: &Exception,
    ) -> Option<VersionOffer> {
        // No version changes a deadline that was missed, or the two values of a conflict.
        if matches!(exception.class, ExceptionClass::Late | ExceptionClass::Conflict) {
            return None;
        }
        let (new, old) = (self.find_newer(entity, state)?, self.require_process(entity, state).ok()?);
        let offer = VersionOffer {
            exception: format!("{entity}#{}", exception.number),
            cause: cause_key(entity.kind(), exception.class, &find_cause(old, entity, state, exception)),
            version: old.version,
            newest: new.version,
            status: state.status.to_string(),
            ..VersionOffer::default()
        };
        Some(match self.plan_retry(who, (entity, state), (old, new), exception) {
            Err(obstacles) => VersionOffer { obstacles, ..offer },
            Ok(NewestRetryPlan { is_fixed, status, calls, .. }) => {
                let list = |repeats: bool| {
                    calls.iter().filter(|call| call.1 == repeats).map(|call| call.0.to_string()).collect()
                };
                VersionOffer {
                    is_fixed,
                    status: status.to_string(),
                    calls: list(false),
                    repeats: list(true),
                    ..offer
                }
            }
        })
    }

    fn plan_retry(
        &self,
        who: &Principal,
        (subject, state): (&EntityId, &State),
        (old, new): (&Process, &Process),
        exception: &Exception,
    ) -> Result<NewestRetryPlan, Vec<String>> {
        let written = &self.deployments.migrations;
        let retry = NewestRetry { old, new, written, subject, by: &who.0, at: self.clock.now() };
        retry.plan(state, exception).map_err(|obstacles| {
            let mask = self.mask();
            let hide = Redactor::new(&mask, &MaskedValues::of_state(&mask, state));
            obstacles
                .iter()
                .map(|why| self.deployments.advice.to_plain_names(&hide.redact_text(why)))
                .collect()
        })
    }

    pub(super) async fn move_and_retry(
        &self,
        who: &Principal,
        NewestRetryRequest { id, reason, version }: NewestRetryRequest,
    ) -> Result<MessageOutcome, Refusal> {
        require_role(who.clone(), find_lowest_role(ActionKind::Migrate))
            .map_err(|problem| Refusal::Forbidden(problem.detail().to_owned()))?;
        let (entity, number) = parse_exception_id(&id)?;
        let ask = InterventionRequest { id, reason, ..InterventionRequest::default() };
        if BUILTIN.contains(&entity.kind()) {
            return self.retry(who, ask).await;
        }
        for _ in 0..PLANS_MAX {
            let state = self.load_state(&entity).await?;
            let exception = state.exceptions.get(&number).ok_or_else(|| refuse_closed(&entity, number))?;
            let old = self.require_process(&entity, &state)?;
            let new = self.find_newer(&entity, &state).unwrap_or(old);
            if let Some(seen) = version.filter(|seen| *seen != new.version) {
                let why = format!("the newest version is {}, not {seen}; look at it again", new.version);
                return Err(Refusal::Conflict(why));
            }
            let plan =
                self.plan_retry(who, (&entity, &state), (old, new), exception).map_err(|obstacles| {
                    Refusal::Conflict(format!(
                        "{entity} stays as it is, on version {}: {}",
                        old.version,
                        obstacles.join("; ")
                    ))
                })?;
            let Some(migration) = plan.migration else {
                let retry = Action::Retry { exception: number, set: plan.set };
                return Box::pin(self.act_on_exception(who, &entity, &ask, &retry)).await;
            };
            self.check_retry_rights(who, (&entity, &state), number, &migration.state)?;
            let migration = Action::Migrate(migration);
            if let Some(proposed) = self.admit(who, (&entity, &state), &ask.reason, &migration).await? {
                return Ok(proposed);
            }
            let outcome = self.intervene(who, &entity, &state, &ask.reason, migration).await?;
            if outcome.verdict == "rejected" {
                // If another message came first, the migration is planned anew.
                if outcome.seq == state.seq + 1 {
                    return Ok(outcome);
                }
            } else if !self.load_state(&entity).await?.exceptions.contains_key(&number) {
                return Ok(self.follow_retry(&entity, &state, outcome).await);
            }
        }
        Err(refuse_as_busy(&entity))
    }

    /// Checks before the migration that `who` may retry. The migration itself retries the messages that wait, so it must not get around a
    /// rule that asks a second person for those.
    fn check_retry_rights(
        &self,
        who: &Principal,
        (entity, state): (&EntityId, &State),
        number: u64,
        target: &str,
    ) -> Result<(), Refusal> {
        let to_intent = |number| Intent::new(ActionKind::Retry, "", Some(number));
        self.rights.check_rules(who, entity, state, &to_intent(number))?;
        let migration = Intent::new(ActionKind::Migrate, target, None);
        let approving = self.rights.find_second_person(who, entity, state, &migration);
        for waiting in state.exceptions.values().filter(|open| open.class == ExceptionClass::Mapping) {
            let intent = to_intent(waiting.number);
            self.rights.check_rules(who, entity, state, &intent)?;
            let asked = self.rights.find_second_person(who, entity, state, &intent);
            if let Some(asked) = asked.iter().find(|asked| approving.iter().all(|one| one.rule != asked.rule))
            {
                return Err(Refusal::Forbidden(format!(
                    "rule “{}” asks for a second person for a retry, but not for a migration: add `migrate` to its actions",
                    asked.rule
                )));
            }
        }
        Ok(())
    }
}

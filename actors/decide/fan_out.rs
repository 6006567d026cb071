//! Fan-out of master data: sends a record's changes to its subscribers, each when a field that it reads has changed.
//!
//! Only one call per system is in flight, so an older state never overtakes a newer one. Changes made meanwhile are sent when that call has
//! returned, as one update with the newest state.

use std::sync::Arc;

use syncline_expr::Scope;
use syncline_expr::subscription::{IDS, Subscription};
use syncline_model::builtin::letter::ENTITY;
use syncline_model::decision::{Change, Effect, Exception, ExceptionClass, Rejection, Verdict};
use syncline_model::envelope::{Intervention, Outcome, OutcomeClass};
use syncline_model::hash::Hash;
use syncline_model::ownership::{PROCESS, SubscriberSync, SyncStatus, root};
use syncline_model::value::{Entries, Value};

use super::{Draft, HOPS_MAX, PENDING_MAX, Payload, TriggerResult};
use crate::process::Trigger;

impl Draft<'_> {
    /// Sends updates to every outdated subscriber and takes the transition for `in_sync` or `out_of_sync`.
    pub(super) fn fan_out(&mut self) -> Result<(), Rejection> {
        if !self.process.is_master_data || !self.state.has_begun() {
            return Ok(());
        }
        self.follow_subscribers()?;
        self.compact_memory();
        Ok(())
    }

    fn follow_subscribers(&mut self) -> Result<(), Rejection> {
        self.ask_brake()?;
        self.admit_subscribers();
        let (is_complete, is_free) = (self.is_complete()?, !super::sync::is_braked(&self.state));
        for _ in 0..HOPS_MAX {
            self.review_conflicts();
            self.review_deletion();
            self.update_subscribers(is_complete && is_free);
            self.hand_over()?;
            if !is_complete {
                break;
            }
            let trigger = if is_free && self.is_in_sync() { Trigger::InSync } else { Trigger::OutOfSync };
            let before = self.state.status.clone();
            self.writer = PROCESS.into();
            if self.trigger(&trigger, &Payload::empty())? != TriggerResult::Taken
                || self.state.status == before
            {
                break;
            }
            self.retry_deferred();
        }
        Ok(())
    }

    /// Returns true if the record is complete enough to be sent to subscribers.
    fn is_complete(&self) -> Result<bool, Rejection> {
        let Some(when) = &self.process.told_when else { return Ok(true) };
        let holds = when.eval_bool(&self.scope(&Payload::empty()).as_scope());
        holds.map_err(|error| Rejection::Expression(format!("`record.when`: {error}").into()))
    }

    fn update_subscribers(&mut self, is_complete: bool) {
        let (process, life) = (self.process, self.load_life());
        for subscription in &process.subscribers {
            let updated = if subscription.is_tracked() {
                self.update_replica(subscription, &life, is_complete)
            } else if is_complete && (life.merged_into.is_none() || *subscription.connector == *ENTITY) {
                self.update_subscriber(subscription)
            } else {
                Ok(())
            };
            if let Err(problem) = updated {
                self.open_update_exception(subscription, &problem);
            }
        }
    }

    pub(super) fn sync_status(&self, system: &str) -> Option<&SubscriberSync> {
        self.state.origins.as_ref()?.systems.get(system)
    }

    /// Returns true if a call to a system waits for its outcome.
    pub(super) fn is_in_flight(&self, system: &str) -> bool {
        let stand = self.sync_status(system).map(|known| known.stand);
        matches!(stand, Some(SyncStatus::Pending { effect }) if self.state.pending.contains_key(&effect))
    }

    fn update_subscriber(&mut self, subscription: &Subscription) -> Result<(), String> {
        let known = self.sync_status(&subscription.system).cloned();
        match known.as_ref().map(|known| known.stand) {
            // Later changes are sent when this call has returned.
            Some(SyncStatus::Pending { effect }) if self.state.pending.contains_key(&effect) => return Ok(()),
            Some(SyncStatus::InSync | SyncStatus::Failed { .. }) if !self.is_touched(subscription) => {
                return Ok(());
            }
            _ => {}
        }
        let Some(input) = self.compute_update(subscription)? else { return Ok(()) };
        let digest = Hash::of(input.to_json().as_bytes());
        let has_id = self.state.field(&subscription.id_path()).is_some_and(|id| !id.is_null());
        if let Some(known) = &known {
            let same = known.digest == digest;
            match known.stand {
                // The system has this state already, or an open exception covers it.
                SyncStatus::InSync | SyncStatus::Failed { .. } if same => return Ok(()),
                SyncStatus::InSync if self.is_echo(subscription) && (has_id || subscription.id.is_none()) => {
                    self.set_sync_status(subscription, SyncStatus::InSync, digest);
                    return Ok(());
                }
                SyncStatus::Failed { exception } => self.close_exception(exception, "a newer state is sent"),
                _ => {}
            }
        }
        if self.state.pending.len() >= PENDING_MAX {
            self.set_sync_status(subscription, SyncStatus::Stale, digest);
            return Ok(());
        }
        self.send_update(subscription, input, has_id, digest);
        Ok(())
    }

    /// Returns the update for a subscriber; `None` if it does not want this record.
    fn compute_update(&self, subscription: &Subscription) -> Result<Option<Value>, String> {
        if !self.is_wanted(subscription)? {
            return Ok(None);
        }
        self.map_fields(subscription, &self.state.fields, &Entries::new()).map(Some)
    }

    /// Returns true if a subscriber's `when` selects this record.
    pub(super) fn is_wanted(&self, subscription: &Subscription) -> Result<bool, String> {
        let Some(when) = &subscription.when else { return Ok(true) };
        when.eval_bool(&self.scope(&Payload::empty()).as_scope()).map_err(|error| format!("`when`: {error}"))
    }

    /// Returns the input of an update that sends `fields`. `earlier` replaces members of `entity`.
    pub(super) fn map_fields(
        &self,
        subscription: &Subscription,
        fields: &Value,
        earlier: &Entries,
    ) -> Result<Value, String> {
        let mut entity = self.describe_entity();
        for (name, value) in earlier {
            entity.set_path(name, value.clone());
        }
        let scope = Scope::new().with(&self.process.name, fields).with("entity", &entity);
        subscription.input.eval(&scope).map_err(|error| error.to_string())
    }

    fn send_update(&mut self, subscription: &Subscription, input: Value, has_id: bool, digest: Hash) {
        debug_assert!(!self.is_in_flight(&subscription.system), "a subscriber must get one update at a time");
        let mut input = input;
        let id = self.state.field(&subscription.id_path()).cloned().unwrap_or_default();
        input.set_path("id", id);
        let effect = self.next_effect();
        self.change(Change::Emitted(Effect {
            id: effect,
            name: subscription.effect.clone(),
            connector: subscription.connector.clone(),
            operation: subscription.operation(has_id).clone(),
            input,
            undoes: None,
            due: self.envelope.at,
        }));
        self.set_sync_status(subscription, SyncStatus::Pending { effect }, digest);
    }

    pub(super) fn set_sync_status(&mut self, subscription: &Subscription, stand: SyncStatus, digest: Hash) {
        self.change(Change::Synced { system: subscription.system.clone(), stand, digest });
    }

    /// Returns true if this decision changed anything that the subscription reads, or the system's sync status.
    pub(super) fn is_touched(&self, subscription: &Subscription) -> bool {
        self.changes.iter().any(|change| match change {
            Change::Assigned { field, .. }
            | Change::Spliced { field, .. }
            | Change::Written { field, .. } => subscription.looks_at.contains(root(field)),
            Change::Entered { .. } => subscription.looks_at.contains("entity"),
            Change::Synced { system, stand, .. } => {
                *system == subscription.system && !matches!(stand, SyncStatus::Failed { .. })
            }
            _ => false,
        })
    }

    /// Returns true if all relevant changes came from the subscriber itself, so that it need not be sent its own data. Reporting its id does not
    /// count as such a change, because other changes may have arrived during that call.
    fn is_echo(&self, subscription: &Subscription) -> bool {
        let looks_at = |field: &str| root(field) != IDS && subscription.looks_at.contains(root(field));
        let mut own = self.wrote.iter().filter(|(field, _)| looks_at(field));
        let mut seen = own.by_ref().peekable();
        seen.peek().is_some()
            && seen.all(|(_, writer)| *writer == subscription.system)
            && !self.changes.iter().any(|change| matches!(change, Change::Disputed { .. }))
    }

    /// Returns true if every required subscriber has the newest state.
    fn is_in_sync(&self) -> bool {
        let is_merged = self.load_life().merged_into.is_some();
        self.process.subscribers.iter().filter(|subscription| subscription.required && !is_merged).all(
            |subscription| match self.sync_status(&subscription.system).map(|known| known.stand) {
                Some(SyncStatus::InSync) => true,
                None if self.is_excused(subscription) => true,
                _ => matches!(self.compute_update(subscription), Ok(None)),
            },
        )
    }

    /// Opens one exception when a subscriber's update cannot be computed; replaces it only if the error changes.
    fn open_update_exception(&mut self, subscription: &Subscription, problem: &str) {
        let digest = Hash::of(problem.as_bytes());
        let known = self.sync_status(&subscription.system).cloned();
        if let Some(SubscriberSync { stand: SyncStatus::Failed { exception }, digest: before, .. }) = known {
            if before == digest {
                return;
            }
            self.close_exception(exception, "it now fails for another reason");
        }
        let summary = format!("{} cannot be updated: {problem}", subscription.system);
        let detail = Value::map([("system", Value::from(&*subscription.system))]);
        let about = &subscription.effect;
        let exception =
            self.open_exception(about, ExceptionClass::Failure, None, summary, detail, &subscription.owner);
        self.set_sync_status(subscription, SyncStatus::Failed { exception }, digest);
    }

    pub(super) fn close_exception(&mut self, exception: u64, reason: &str) {
        self.mark_persisting(|open| open.number == exception);
        self.close_exceptions(|open| open.number == exception, reason);
    }

    /// Records that a subscriber's response could not be processed; `exception` is about it.
    pub(super) fn mark_update_failed(&mut self, system: &Arc<str>, exception: u64) {
        let digest = self.sync_status(system).map_or_default(|known| known.digest);
        self.change(Change::Synced {
            system: system.clone(),
            stand: SyncStatus::Failed { exception },
            digest,
        });
    }

    /// Handles the outcome of an update sent to a subscriber.
    pub(super) fn handle_update_outcome(
        &mut self,
        system: &Arc<str>,
        effect: &Effect,
        outcome: &Outcome,
    ) -> Result<Verdict, Rejection> {
        let digest = self.sync_status(system).map_or_default(|known| known.digest);
        let subscription = self.process.find_subscription(system);
        if let Some(subscription) = subscription.filter(|known| known.is_tracked()) {
            return self.handle_call_outcome(subscription, effect, outcome);
        }
        let stand = match outcome.class {
            OutcomeClass::Ok => {
                self.keep_id(subscription.map(Arc::as_ref), &outcome.result)?;
                SyncStatus::InSync
            }
            OutcomeClass::Cancelled => SyncStatus::Stale,
            OutcomeClass::Failed | OutcomeClass::Dead => {
                let class = if outcome.class == OutcomeClass::Dead {
                    ExceptionClass::DeadLetter
                } else {
                    ExceptionClass::Failure
                };
                let owner = subscription.map_or_else(|| "".into(), |known| known.owner.clone());
                SyncStatus::Failed { exception: self.open_for_effect(effect, outcome, class, &owner) }
            }
        };
        self.change(Change::Synced { system: system.clone(), stand, digest });
        self.continue_after_effect()?;
        Ok(Verdict::Applied)
    }

    /// Stores the record's id in the subscriber's system, taken from `result`.
    pub(super) fn keep_id(
        &mut self,
        subscription: Option<&Subscription>,
        result: &Value,
    ) -> Result<(), Rejection> {
        let Some((subscription, id)) = subscription.and_then(|known| Some((known, known.id.as_ref()?)))
        else {
            return Ok(());
        };
        // A response without an id (to a mere update, say) leaves the known id unchanged.
        let Ok(id) = id.eval(&Scope::new().with("result", result)) else { return Ok(()) };
        let path = subscription.id_path();
        if id.is_null() || self.state.field(&path) == Some(&id) {
            return Ok(());
        }
        self.write(&path.into(), id)
    }

    /// Returns the system whose update failed with this exception, if the exception is about one.
    pub(super) fn find_failed_subscriber(&self, exception: u64) -> Option<Arc<str>> {
        let systems = &self.state.origins.as_ref()?.systems;
        let found = systems.iter().find(|(_, known)| known.stand == SyncStatus::Failed { exception });
        found.map(|(system, _)| system.clone())
    }

    /// Retries an update: with the same idempotency key if its content is still current, otherwise as a new one.
    pub(super) fn retry_update(
        &mut self,
        by: &Intervention,
        exception: &Exception,
        set: &Value,
        system: &Arc<str>,
    ) -> Result<(), Rejection> {
        let parked = self.state.parked.get(&exception.number).cloned();
        let sent = self.sync_status(system).map_or_default(|known| known.digest);
        self.set_by_hand(exception, set)?;
        self.close(by, exception);
        let subscription = self.process.find_subscription(system);
        let is_repeated =
            |known: &&Arc<Subscription>| !known.is_tracked() || self.prepare_retry(known, parked.as_ref());
        let repeated = subscription.into_iter().find(is_repeated);
        let newest = repeated.and_then(|known| self.compute_update(known).ok().flatten());
        let newest = newest.map(|input| Hash::of(input.to_json().as_bytes()));
        let stand = match parked {
            Some(effect) if newest == Some(sent) => {
                let stand = SyncStatus::Pending { effect: effect.id };
                self.change(Change::Reissued(effect));
                stand
            }
            _ => SyncStatus::Stale,
        };
        self.change(Change::Synced { system: system.clone(), stand, digest: sent });
        Ok(())
    }

    /// Marks a system as up to date by hand; `result` is what it would have answered.
    pub(super) fn confirm_update(
        &mut self,
        system: &Arc<str>,
        failed: Option<&Effect>,
        result: &Value,
    ) -> Result<(), Rejection> {
        let subscription = self.process.find_subscription(system).map(Arc::as_ref);
        // A record that is linked and can be read needs no result: a reading shows what the person has done.
        let can_read =
            subscription.is_some_and(|known| known.read.is_some()) && self.find_id(system).is_some();
        if result.is_null() && !can_read {
            return Ok(()); // the system stays outdated until the next change
        }
        let digest = self.sync_status(system).map_or_default(|known| known.digest);
        self.writer = system.clone();
        if !result.is_null() {
            if let Some(subscription) = subscription.filter(|subscription| subscription.id.is_some()) {
                self.check_by_hand(&subscription.id_path())?;
            }
            self.keep_id(subscription, result)?;
        }
        if let Some(subscription) = subscription.filter(|known| known.is_tracked()) {
            self.confirm_call(subscription, failed);
        }
        self.change(Change::Synced { system: system.clone(), stand: SyncStatus::InSync, digest });
        self.continue_after_effect()
    }

    /// After a conflict was resolved in favour of the owner: sends the owner's value again to the system that proposed another, if it is a
    /// subscriber.
    pub(super) fn resend_after_conflict(&mut self, exception: &Exception) {
        let by = exception.detail.get("by").and_then(Value::as_text).unwrap_or_default();
        let Some(known) = self.sync_status(by).filter(|known| known.stand == SyncStatus::InSync).cloned()
        else {
            return;
        };
        self.change(Change::Synced { system: by.into(), stand: SyncStatus::Stale, digest: known.digest });
    }
}

//! Handles the outcome of a call to a system whose copy the record remembers, and a person's decision about one that has failed.

use syncline_expr::subscription::Subscription;
use syncline_model::decision::{Effect, ExceptionClass, Rejection, Verdict};
use syncline_model::envelope::{Outcome, OutcomeClass};
use syncline_model::hash::Hash;
use syncline_model::ownership::SyncStatus;
use syncline_model::value::Value;

use super::super::Draft;
use super::super::by_hand::reject;
use super::exchange::SyncCall;
use super::life::is_in_use;
use super::paths::look_up;
use super::read_id;

/// Maximum number of times in a row that a refused write is followed by a reading and sent again.
const REFUSALS_MAX: i64 = 2;

impl Draft<'_> {
    /// Handles the outcome of a call to a system.
    pub(in crate::decide) fn handle_call_outcome(
        &mut self,
        subscription: &Subscription,
        effect: &Effect,
        outcome: &Outcome,
    ) -> Result<Verdict, Rejection> {
        let (system, call) = (&subscription.system, SyncCall::of(subscription, effect));
        let digest = self.sync_status(system).map_or_default(|known| known.digest);
        let mut replica = self.load_replica(system);
        let is_refused = outcome.class == OutcomeClass::Failed;
        let can_read = subscription.read.is_some() && self.find_id(system).is_some();
        let failure = match outcome.class {
            OutcomeClass::Cancelled => {
                replica.needs_reading |= can_read;
                self.store_replica(system, &replica);
                self.set_sync_status(subscription, SyncStatus::Stale, digest);
                return self.continue_after_effect().map(|()| Verdict::Applied);
            }
            // The record may have been edited or deleted there since it was read.
            _ if is_refused
                && can_read
                && matches!(call, SyncCall::Write | SyncCall::Delete)
                && replica.refusals < REFUSALS_MAX =>
            {
                (replica.sending, replica.noticed) = Default::default();
                (replica.refusals, replica.needs_reading) = (replica.refusals + 1, true);
                self.store_replica(system, &replica);
                self.set_sync_status(subscription, SyncStatus::InSync, digest);
                None
            }
            // A node of an earlier release refuses to wait for a poll.
            _ if outcome.class == OutcomeClass::Ok || (is_refused && call == SyncCall::Poll) => {
                let before = self.mark();
                self.set_sync_status(subscription, SyncStatus::InSync, digest);
                let problem = self.take_result(subscription, call, effect, &outcome.result).err();
                problem.map(|problem| {
                    self.roll_back(before);
                    (self.sync.checked, self.sync.twin) = (None, None);
                    Outcome {
                        detail: format!("its answer cannot be used: {problem}").into(),
                        ..outcome.clone()
                    }
                })
            }
            _ => Some(outcome.clone()),
        };
        if let Some(outcome) = failure {
            if is_refused {
                (replica.sending, replica.noticed, replica.refusals) = Default::default();
            }
            // The exception stays until the record changes, the system reports something, or a person acts.
            let wanted = self
                .compute_copy(subscription, &mut replica)
                .ok()
                .flatten()
                .filter(|_| call != SyncCall::Write);
            let digest = wanted.map_or(digest, |wanted| Hash::of(wanted.input.to_json().as_bytes()));
            self.store_replica(system, &replica);
            let class = if is_refused { ExceptionClass::Failure } else { ExceptionClass::DeadLetter };
            let exception = self.open_for_effect(effect, &outcome, class, &subscription.owner);
            self.set_sync_status(subscription, SyncStatus::Failed { exception }, digest);
        }
        self.continue_after_effect()?;
        Ok(Verdict::Applied)
    }

    fn take_result(
        &mut self,
        subscription: &Subscription,
        call: SyncCall,
        effect: &Effect,
        result: &Value,
    ) -> Result<(), Rejection> {
        let system = &subscription.system;
        let mut replica = self.load_replica(system);
        let is_about_current = read_id(effect.input.get("id")) == read_id(self.find_id(system));
        let read_record = || match result.get("record") {
            Some(record @ (Value::Null | Value::Map(_))) => Ok(record),
            _ => Err(reject("its result needs `record`: a map, or null if there is none".to_owned())),
        };
        let about = look_up(&effect.input, "id");
        match call {
            // The link has changed meanwhile.
            SyncCall::Read | SyncCall::Delete if !is_about_current => {}
            SyncCall::Write if !is_about_current && read_id(effect.input.get("id")).is_some() => {}
            SyncCall::Write => return self.take_written(subscription, result),
            SyncCall::Read => {
                self.sync.checked = Some(system.clone());
                return self.take_reading(subscription, read_record()?);
            }
            SyncCall::Poll => {
                self.sync.checked = Some(system.clone());
                return self.settle_doubts(system);
            }
            SyncCall::Delete => (replica.is_gone, replica.refusals) = (true, 0),
            SyncCall::Twin => {
                let twin = read_record()?;
                if twin.is_null() || read_id(twin.get("merged_into")).is_some() {
                    replica.finish_twin(&about);
                } else if replica.absorbed.contains(&about) {
                    replica.finish_twin(&about);
                    if is_in_use(twin) {
                        self.ask_about_twin(system, twin);
                    }
                } else {
                    let mut twin = twin.clone();
                    twin.set_path("id", about);
                    (self.sync.checked, self.sync.twin) = (Some(system.clone()), Some(twin));
                }
            }
            SyncCall::Merge => {
                replica.finish_twin(&about);
                replica.needs_reading = true;
            }
        }
        self.store_replica(system, &replica);
        if call == SyncCall::Delete {
            self.ask_unless_deleted(system);
        }
        Ok(())
    }

    /// Notes that the system has taken the values that were sent, and reads them back.
    fn take_written(&mut self, subscription: &Subscription, result: &Value) -> Result<(), Rejection> {
        let system = &subscription.system;
        let (mut replica, is_created) = (self.load_replica(system), self.find_id(system).is_none());
        self.writer = system.clone();
        self.keep_id(Some(subscription), result)?;
        for (path, sent) in std::mem::take(&mut replica.sending) {
            replica.note_written(&path, &sent, subscription.read.is_none());
        }
        (replica.written_at, replica.refusals) = (Some(self.envelope.at), 0);
        if subscription.read.is_none() {
            replica.awaits_echo =
                replica.replaced.is_empty() && !subscription.takes_changed && subscription.polls.is_empty();
            self.store_replica(system, &replica);
            return Ok(());
        }
        let id = read_id(self.find_id(system)).ok_or_else(|| reject("`id` gives no id".to_owned()))?;
        if is_created && replica.is_former(&id) {
            return Err(reject(format!(
                "it gave {id}, the record that was unlinked, instead of creating one"
            )));
        }
        let record = result.get("record").filter(|record| record.as_map().is_some());
        replica.is_unread |= is_created;
        replica.needs_reading |= record.is_none();
        let stranger = std::mem::take(&mut replica.stranger);
        self.store_replica(system, &replica);
        if read_id(stranger.get("id")).is_some_and(|other| other != id) {
            self.ask_about_twin(system, &stranger);
        }
        record.map_or(Ok(()), |record| self.take_reading(subscription, record))
    }

    /// Returns true if a failed call is sent again under its key. Any other is planned anew, after a reading.
    pub(in crate::decide) fn prepare_retry(
        &mut self,
        subscription: &Subscription,
        failed: Option<&Effect>,
    ) -> bool {
        let mut replica = self.load_replica(&subscription.system);
        let can_read = subscription.read.is_some() && self.find_id(&subscription.system).is_some();
        let is_same_call = !can_read && failed.is_some_and(|effect| effect.name == subscription.effect);
        replica.needs_reading |= can_read;
        if is_same_call && let Ok(Some(wanted)) = self.compute_copy(subscription, &mut replica) {
            replica.sending = if subscription.takes_changed { wanted.differing } else { wanted.all };
        }
        self.store_replica(&subscription.system, &replica);
        is_same_call
    }

    /// Takes a person's word that a failed call is done, or need not be.
    pub(in crate::decide) fn confirm_call(&mut self, subscription: &Subscription, failed: Option<&Effect>) {
        let mut replica = self.load_replica(&subscription.system);
        match failed.map_or(SyncCall::Write, |effect| SyncCall::of(subscription, effect)) {
            SyncCall::Write => {
                let wanted = self.compute_copy(subscription, &mut replica).ok().flatten();
                for (path, value) in wanted.map_or_default(|wanted| wanted.differing) {
                    // The value that the system still has is no edit when it is reported again.
                    replica.agree(&path, &value, &replica.find_held(&path));
                }
                replica.needs_reading |= subscription.read.is_some();
            }
            SyncCall::Delete => replica.is_undeletable = true,
            SyncCall::Twin | SyncCall::Merge => drop(replica.twins.drain(..replica.twins.len().min(1))),
            SyncCall::Poll => self.sync.checked = Some(subscription.system.clone()),
            SyncCall::Read => {}
        }
        self.store_replica(&subscription.system, &replica);
    }
}

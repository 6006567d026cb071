//! The gate through which messages from outside enter a store of limited memory.
//!
//! A look at the store gives this node an allowance, and every message is charged to it with the room that its work will need. When the
//! allowance is spent, messages wait for the next look, which is then made at once. So no burst overtakes the looks.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use syncline_base::deliver::DeliverError;
use tokio::sync::Notify;

/// The longest time for which a message waits for an allowance.
const PATIENCE: Duration = Duration::from_secs(2);

/// The result of a look at the store.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct GateVerdict {
    /// The reason why new work is refused, if it is.
    pub refusal: Option<String>,
    /// The bytes that this node may promise, including those of its messages in progress; `None` if the store has no limit. With a
    /// refusal, they are only for entities that have begun.
    pub room: Option<u64>,
    /// The most bytes that it may promise before it looks again.
    pub step: u64,
    /// The bytes that a message is charged beside its own.
    pub reserve: u64,
}

#[derive(Debug, Default)]
struct GateAccount {
    verdict: GateVerdict,
    /// The sum of all charges, and of those whose messages are no longer in progress.
    charged: u64,
    finished: u64,
    /// The values of `charged` from which the next look is wanted, and from which messages wait for it.
    look_from: u64,
    ceiling: u64,
}

/// Admits messages while the store has room for their work.
#[derive(Debug, Default)]
pub struct StoreGate {
    /// False while every message passes.
    is_active: AtomicBool,
    account: Mutex<GateAccount>,
    look_wanted: Notify,
    looked: Notify,
}

/// A message in progress, which a look may not see yet.
#[derive(Debug)]
pub struct GateTicket<'g> {
    gate: &'g StoreGate,
    bytes: u64,
}

impl Drop for GateTicket<'_> {
    fn drop(&mut self) {
        self.gate.account.lock().finished += self.bytes;
    }
}

impl StoreGate {
    pub(super) fn is_active(&self) -> bool {
        self.is_active.load(Ordering::Relaxed)
    }

    pub(super) fn find_refusal(&self) -> Option<String> {
        self.account.lock().verdict.refusal.clone()
    }

    /// Returns true if messages are refused unless their entity has begun.
    pub(super) fn takes_only_begun(&self) -> bool {
        let verdict = &self.account.lock().verdict;
        verdict.refusal.is_some() && verdict.room.is_some_and(|room| room > 0)
    }

    /// Charges a message of `bytes`. `has_begun` is true if its entity is known to exist.
    pub(super) async fn admit(&self, bytes: u64, has_begun: bool) -> Result<GateTicket<'_>, DeliverError> {
        // A store on disk is never looked at.
        if !self.is_active() {
            return Ok(GateTicket { gate: self, bytes: 0 });
        }
        let waiting = async {
            loop {
                let looked = self.looked.notified();
                match self.try_admit(bytes, has_begun) {
                    Some(outcome) => return outcome,
                    None => looked.await,
                }
            }
        };
        tokio::time::timeout(PATIENCE, waiting).await.unwrap_or_else(|_elapsed| {
            Err(DeliverError::Unavailable("Redis has not told in time how much room it has".to_owned()))
        })
    }

    /// Returns `None` if the message must wait for a look.
    fn try_admit(&self, bytes: u64, has_begun: bool) -> Option<Result<GateTicket<'_>, DeliverError>> {
        let mut account = self.account.lock();
        let GateVerdict { refusal, room, reserve, .. } = &account.verdict;
        if let Some(why) = refusal.as_ref().filter(|_| !has_begun || room.is_none_or(|room| room == 0)) {
            return Some(Err(DeliverError::Unavailable(why.clone())));
        }
        let bytes = (account.charged < account.ceiling).then_some(bytes + reserve);
        account.charged += bytes.unwrap_or(0);
        if account.charged >= account.look_from {
            self.look_wanted.notify_one();
        }
        bytes.map(|bytes| Ok(GateTicket { gate: self, bytes }))
    }

    /// Makes messages wait for the first look.
    pub fn await_first_look(&self) {
        self.is_active.store(true, Ordering::Relaxed);
    }

    /// Waits until half of the allowance is spent.
    pub async fn wait_for_demand(&self) {
        self.look_wanted.notified().await;
    }

    /// Returns the mark with which a look begins. The look sees the messages that have finished by then.
    pub fn begin_look(&self) -> u64 {
        self.account.lock().finished
    }

    /// Renews the allowance after the look that began with `mark`.
    pub fn finish_look(&self, mark: u64, verdict: GateVerdict) {
        let mut account = self.account.lock();
        account.ceiling =
            verdict.room.map_or(u64::MAX, |room| (mark + room).min(account.charged + verdict.step));
        account.look_from = account.charged.midpoint(account.ceiling);
        self.is_active.store(verdict.room.is_some() || verdict.refusal.is_some(), Ordering::Relaxed);
        account.verdict = verdict;
        self.looked.notify_waiters();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn allow(room: u64) -> GateVerdict {
        GateVerdict { refusal: None, room: Some(room), step: 500, reserve: 90 }
    }

    fn take_all(gate: &StoreGate) -> Vec<GateTicket<'_>> {
        std::iter::from_fn(|| gate.try_admit(10, false)?.ok()).collect()
    }

    #[test]
    fn a_burst_waits_for_the_next_look_which_counts_the_messages_in_progress() {
        let gate = StoreGate::default();
        gate.finish_look(gate.begin_look(), allow(800));
        let first = take_all(&gate);
        assert_eq!(first.len(), 5);
        let mark = gate.begin_look();
        drop(first);
        gate.finish_look(mark, allow(800));
        assert_eq!(take_all(&gate).len(), 3, "the look may have missed the first five");
    }

    #[test]
    fn entities_that_have_begun_get_the_last_room() {
        let gate = StoreGate::default();
        for (room, expected) in [(100, [false, true]), (0, [false, false])] {
            gate.finish_look(
                gate.begin_look(),
                GateVerdict { refusal: Some("full".to_owned()), ..allow(room) },
            );
            let admitted = [false, true].map(|has_begun| gate.try_admit(10, has_begun).map(|it| it.is_ok()));
            assert_eq!(admitted, expected.map(Some));
        }
    }
}

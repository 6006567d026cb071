//! The queues of effects that are ready to start, one for each latency, and the rule that picks the next one.
//!
//! Urgent effects go first. So that nothing waits for ever, each queue lets a lower one start an effect after [`YIELDS`] starts; and so
//! that slow calls that are not urgent never block urgent ones, a quarter of the concurrent calls is reserved for these.
//!
//! Within a latency, an operation that has begun goes first, and then sources and companies take [turns](super::turns).

use std::collections::VecDeque;

use syncline_model::class::Latency;
use syncline_model::time::Timestamp;

use super::batch::{GatheredEffect, GatheringBatches, can_join};
use super::party::TurnParty;
use super::turns::{TurnQueues, YIELDS};
use super::work::{EffectKey, PendingEffect};

/// Maximum number of effects in memory that wait for their turn, per latency, and as many follow-ups. The rest waits in the store.
pub(super) const QUEUE_MAX: usize = 1024;

/// The effects that a party may have in memory although others have filled it, and the most of one latency for which that holds.
const PARTY_ROOM: usize = 64;
const CROWDED_MAX: usize = QUEUE_MAX * 4;

/// The effects of one latency.
#[derive(Debug, Default)]
struct LatencyQueue {
    /// Those between two of their calls, the newest first.
    begun: VecDeque<PendingEffect>,
    waiting: TurnQueues,
}

impl LatencyQueue {
    fn len(&self) -> usize {
        self.begun.len() + self.waiting.len()
    }

    fn list_parts(&mut self) -> impl Iterator<Item = &mut VecDeque<PendingEffect>> {
        std::iter::once(&mut self.begun).chain(self.waiting.list_parts())
    }

    fn next(&mut self) -> Option<PendingEffect> {
        self.begun.pop_front().or_else(|| self.waiting.next())
    }
}

/// Effects by latency.
#[derive(Debug, Default)]
pub(super) struct ReadyQueues {
    queues: [LatencyQueue; Latency::ALL.len()],
    /// Starts of each queue since it last let a lower one go first.
    starts: [u32; Latency::ALL.len()],
    /// Effects that join the queues when their batch is full or has waited long enough.
    gathering: GatheringBatches,
}

/// Returns how many of `all` concurrent calls may be used for effects that are not urgent.
pub(super) fn patient_slots(all: usize) -> usize {
    (all - all.div_ceil(4).min(all)).max(1)
}

impl ReadyQueues {
    pub(super) fn len(&self) -> usize {
        self.queues.iter().map(LatencyQueue::len).sum::<usize>() + self.gathering.len()
    }

    pub(super) fn len_of(&self, latency: Latency) -> usize {
        self.queues[latency as usize].len()
    }

    /// Counts the follow-ups of a latency, or else its other effects. Each kind has room of its own.
    pub(super) fn count_kind(&self, latency: Latency, is_follow_up: bool) -> usize {
        let queue = &self.queues[latency as usize];
        let follow_ups = queue.waiting.count_follow_ups();
        if is_follow_up { follow_ups } else { queue.len() - follow_ups }
    }

    /// Returns true if an urgent effect of a party that has been quiet waits.
    pub(super) fn has_credit(&self) -> bool {
        let queue = &self.queues[Latency::Realtime as usize];
        queue.waiting.has_credit() || queue.begun.iter().any(|work| work.had_credit)
    }

    /// Returns true if a party may add an effect, however many the others have.
    pub(super) fn has_own_room(&self, latency: Latency, party: TurnParty) -> bool {
        self.has_fewer(latency, party, PARTY_ROOM)
    }

    /// Returns true if half of a party's own room is free.
    pub(super) fn is_short(&self, latency: Latency, party: TurnParty) -> bool {
        self.has_fewer(latency, party, PARTY_ROOM / 2)
    }

    fn has_fewer(&self, latency: Latency, party: TurnParty, limit: usize) -> bool {
        let queue = &self.queues[latency as usize];
        queue.waiting.count_party(party) < limit && queue.len() < CROWDED_MAX
    }

    /// Returns true if an effect may start; with `patient` false, only an urgent one.
    pub(super) fn has_turn(&self, patient: bool) -> bool {
        Latency::ALL.into_iter().any(|latency| self.may_start_from(latency, patient))
    }

    pub(super) fn push_back(&mut self, work: PendingEffect) {
        self.queues[work.row.latency as usize].waiting.push(work);
    }

    pub(super) fn push_front(&mut self, work: PendingEffect) {
        self.queues[work.row.latency as usize].begun.push_front(work);
    }

    /// Adds an effect, before the others if it `is_begun`. One that can join a batch and is not urgent first waits for others.
    pub(super) fn add(&mut self, work: PendingEffect, is_begun: bool, now: Timestamp) {
        let may_wait = work.row.latency != Latency::Realtime && work.batch_max.is_none() && !work.refused;
        let group = work.group.clone().filter(|_| may_wait && self.gathering.len() < QUEUE_MAX);
        let member = GatheredEffect { work, is_begun };
        match group {
            Some(group) => {
                let full = self.gathering.add(&group, member, now);
                self.release(full);
            }
            None => self.release([member]),
        }
    }

    fn release(&mut self, members: impl IntoIterator<Item = GatheredEffect>) {
        for GatheredEffect { work, is_begun } in members {
            if is_begun {
                self.push_front(work);
            } else {
                self.push_back(work);
            }
        }
    }

    /// Queues the effects that have waited long enough for others.
    pub(super) fn release_due(&mut self, now: Timestamp) {
        let due = self.gathering.take_due(now);
        self.release(due);
    }

    /// Returns when the next effect has waited long enough for others.
    pub(super) fn next_release_at(&self) -> Option<Timestamp> {
        self.gathering.next_due()
    }

    /// Removes and returns the effects that go into one request with `first`.
    pub(super) fn take_companions(&mut self, first: &PendingEffect) -> VecDeque<PendingEffect> {
        let (mut taken, Some(group)) = (VecDeque::new(), &first.group) else { return VecDeque::new() };
        let room = group.size - 1;
        for queue in self.list_all() {
            let mut at = 0;
            while taken.len() < room && at < queue.len() {
                if can_join(first, &queue[at]) {
                    taken.extend(queue.remove(at));
                } else {
                    at += 1;
                }
            }
        }
        if first.row.latency != Latency::Realtime {
            taken.extend(self.gathering.take_some(group, room - taken.len()));
        }
        taken
    }

    /// Removes the effects for which `keep` returns false.
    pub(super) fn retain(&mut self, mut keep: impl FnMut(&PendingEffect) -> bool) {
        self.list_all().for_each(|queue| queue.retain(&mut keep));
        self.gathering.retain(keep);
    }

    /// Removes an effect from its queue.
    pub(super) fn remove(&mut self, key: &EffectKey) -> Option<PendingEffect> {
        let queued = self.list_all().find_map(|queue| {
            let at = queue.iter().position(|work| work.key() == *key)?;
            queue.remove(at)
        });
        queued.or_else(|| self.gathering.remove(key))
    }

    /// Removes and returns the next effect to start; with `patient` false, only an urgent one.
    pub(super) fn next(&mut self, patient: bool) -> Option<PendingEffect> {
        for latency in Latency::ALL {
            if !self.may_start_from(latency, patient) {
                continue;
            }
            let below =
                Latency::ALL.into_iter().any(|other| other > latency && self.may_start_from(other, patient));
            let starts = &mut self.starts[latency as usize];
            *starts = if below { *starts + 1 } else { 0 };
            if *starts >= YIELDS {
                *starts = 0;
                continue;
            }
            return self.queues[latency as usize].next();
        }
        None
    }

    fn may_start_from(&self, latency: Latency, patient: bool) -> bool {
        (patient || latency == Latency::Realtime) && self.len_of(latency) > 0
    }

    fn list_all(&mut self) -> impl Iterator<Item = &mut VecDeque<PendingEffect>> {
        self.queues.iter_mut().flat_map(LatencyQueue::list_parts)
    }
}

#[cfg(test)]
mod tests {
    use syncline_model::decision::Effect;
    use syncline_model::id::{EffectId, EntityId, Epoch};
    use syncline_model::outbox::{AttemptProgress, OutboxRow};
    use syncline_model::value::Value;

    use super::*;

    fn work(latency: Latency, n: u64) -> PendingEffect {
        let now = Timestamp(0);
        let row = OutboxRow {
            entity: EntityId::new("order", &format!("SO-{n}")).expect("a legal key"),
            effect: Effect {
                id: EffectId { seq: n, n: 0 },
                name: "call".into(),
                connector: "erp".into(),
                operation: "call".into(),
                input: Value::Null,
                undoes: None,
                due: now,
            },
            correlation_id: "".into(),
            traceparent: None,
            since: now,
            progress: AttemptProgress {
                due: now,
                attempts: 0,
                uncertain: false,
                called_off: false,
                last: "".into(),
            },
            latency,
        };
        PendingEffect::new(row, Epoch(1))
    }

    fn order(ready: &mut ReadyQueues, patient: bool) -> String {
        std::iter::from_fn(|| ready.next(patient)).map(|work| &work.row.latency.word()[..1]).collect()
    }

    #[test]
    fn what_is_urgent_goes_first_and_nothing_waits_for_ever() {
        let mut ready = ReadyQueues::default();
        for n in 0..16 {
            for latency in Latency::ALL {
                ready.push_back(work(latency, n));
            }
        }
        let order = order(&mut ready, true);
        assert!(order.starts_with("rrrrrrrmrrrrrrrmrr"), "{order}");
        assert_eq!(order.len(), 48);
        assert!(order.find('b') < order.rfind('m'), "{order}");
    }

    #[test]
    fn follow_ups_go_before_fresh_effects_which_still_get_turns() {
        let mut ready = ReadyQueues::default();
        for n in 0..10 {
            ready.push_back(work(Latency::Realtime, n));
            ready.push_back(PendingEffect { is_follow_up: true, ..work(Latency::Realtime, 100 + n) });
        }
        ready.push_front(work(Latency::Realtime, 50));
        let starts: Vec<u64> =
            std::iter::from_fn(|| ready.next(true)).map(|work| work.row.effect.id.seq).collect();
        assert_eq!(starts[..14], [50, 100, 101, 102, 103, 104, 105, 106, 0, 107, 108, 109, 1, 2]);
    }

    #[test]
    fn without_a_slot_only_what_is_urgent_goes() {
        let mut ready = ReadyQueues::default();
        for n in 0..3 {
            ready.push_back(work(Latency::Batch, n));
            ready.push_back(work(Latency::Realtime, n));
        }
        assert_eq!(order(&mut ready, false), "rrr");
        assert!(!ready.has_turn(false) && ready.has_turn(true));
    }

    #[test]
    fn a_quarter_of_the_calls_is_kept_free() {
        assert_eq!([1, 2, 3, 4, 12, 16].map(patient_slots), [1, 1, 2, 3, 9, 12]);
    }
}

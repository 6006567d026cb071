//! Watches the memory of Redis, and closes the gate for new work early enough that begun work can finish.
//!
//! An order is admitted at a fifth of its final size. So a look adds a reserve to the stored bytes for each entity whose calls are under way,
//! and for each letter. The sum is the *committed* memory. Letters, outcomes, timers and people's decisions never pass the gate.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use syncline_actors::envelope::OutcomeClass;
use syncline_actors::process::{Catalog, Process, StateDef, Trigger};
use syncline_base::clock::SharedClock;
use syncline_base::config::Settings;
use syncline_base::deliver::STORE_FULL;
use syncline_journal::{ServerUsage, SharedJournal, StoreMemory};
use syncline_routing::{GateVerdict, Router};
use tokio::time::{Instant, sleep, timeout};

use super::upkeep::ProblemWatch;

/// The longest and the shortest time between two looks.
const EVERY: Duration = Duration::from_secs(1);
const PAUSE: Duration = Duration::from_millis(10);

/// The committed percentage of a server's limit from which new work is refused, and the one below which it is taken again.
const REFUSE_FROM: u64 = 90;
const RESUME_BELOW: u64 = 88;

/// The committed percentages up to which the intake takes requests, and entities that have begun take messages.
const QUEUE_BELOW: u64 = 93;
const CONTINUE_BELOW: u64 = 95;

/// The percentage that all nodes together may promise between two looks. No node knows what the others have promised since its last one.
const STEP: u64 = 4;

/// The time for which the gate must stay open before its exception closes. It opens and closes often while a backlog drains.
const CALM: Duration = Duration::from_secs(10);

/// The memory of a server, with the bytes that its work under way will add.
#[derive(Debug, Clone, Copy)]
struct CommittedMemory {
    stored: StoreMemory,
    promised: u64,
}

impl CommittedMemory {
    /// Returns the bytes that are left below a percentage of the limit; `None` without a limit.
    fn measure_room(self, percent: u64) -> Option<u64> {
        Some((self.stored.limit? / 100 * percent).saturating_sub(self.stored.used + self.promised))
    }
}

/// The task that watches.
#[derive(Debug)]
pub struct MemoryWatch {
    journal: SharedJournal,
    router: Router,
    clock: SharedClock,
    reserve: u64,
    /// Says how to make room.
    advice: &'static str,
    /// For each state of each process, true if its entities get the reserve.
    working: BTreeMap<Arc<str>, BTreeMap<Arc<str>, bool>>,
    /// The servers at the last look.
    last: Mutex<Vec<CommittedMemory>>,
}

impl MemoryWatch {
    /// Creates a watch.
    pub fn new(journal: &SharedJournal, router: &Router, clock: &SharedClock, settings: &Settings) -> Self {
        Self {
            journal: journal.clone(),
            router: router.clone(),
            clock: clock.clone(),
            reserve: settings.journal.redis.work_reserve.0,
            advice: if settings.archive.rest.is_some() {
                "If this lasts, no record is idle or the archive fails: check it with `syncline store status`, or raise `maxmemory`"
            } else {
                "To make room, set `archive.rest`, or raise `maxmemory`"
            },
            working: classify_states(router.host().catalog()),
            last: Mutex::default(),
        }
    }

    /// Returns the bytes in use, those promised, and the sum from which new work is refused, as far as they are known.
    pub fn gauges(&self) -> Vec<(&'static str, u64)> {
        let Some(CommittedMemory { stored, promised }) = find_tightest(&self.last.lock()) else {
            return Vec::new();
        };
        let limited =
            stored.limit.map(|limit| [("promised", promised), ("limit", limit / 100 * REFUSE_FROM)]);
        [("used", stored.used)].into_iter().chain(limited.into_iter().flatten()).collect()
    }

    /// Returns the stored bytes and the limit of the fullest server.
    pub(crate) fn read_last(&self) -> Option<StoreMemory> {
        let per_mille = |memory: &StoreMemory| memory.limit.map(|limit| memory.used / (limit / 1_000).max(1));
        self.last
            .lock()
            .iter()
            .map(|server| server.stored)
            .max_by_key(|memory| (per_mille(memory), memory.used))
    }

    /// Returns true while new work is refused.
    pub fn is_closed(&self) -> bool {
        self.router.find_refusal().is_some()
    }

    /// Returns the bytes that the intake may take without using the room of work under way.
    pub(crate) fn measure_queue_room(&self) -> u64 {
        self.last
            .lock()
            .iter()
            .filter_map(|server| server.measure_room(QUEUE_BELOW))
            .min()
            .unwrap_or(u64::MAX)
    }

    /// Returns true if the entities in this state have their reserve already.
    pub fn is_working(&self, kind: &str, status: &str) -> bool {
        self.working.get(kind).and_then(|states| states.get(status)) == Some(&true)
    }

    /// Looks until it is cancelled; returns at once for a store on disk.
    pub async fn run(self: Arc<Self>) {
        if self.journal.is_shared() {
            futures::join!(self.keep_looking(), self.keep_reporting());
        }
    }

    async fn keep_looking(&self) {
        let gate = self.router.gate();
        loop {
            let mark = gate.begin_look();
            let usage = self.journal.measure_servers().await;
            if let Ok(usage) = &usage {
                *self.last.lock() = usage.iter().map(|server| self.add_promises(server)).collect();
            }
            let servers = self.last.lock().clone();
            if usage.is_ok() || servers.is_empty() {
                let verdict = judge(&servers, self.is_closed(), self.router.count_nodes());
                let refusal = verdict.refusal.map(|shortage| format!("{shortage}. {}", self.advice));
                gate.finish_look(mark, GateVerdict { refusal, reserve: self.reserve, ..verdict });
            }
            if usage.is_ok() {
                sleep(PAUSE).await;
                let _ = timeout(EVERY, gate.wait_for_demand()).await;
            } else {
                sleep(EVERY / 4).await;
            }
        }
    }

    /// Keeps an exception open while the gate is closed.
    async fn keep_reporting(&self) {
        let mut watch = ProblemWatch::new(&self.journal, &self.router, &self.clock, "memory");
        let mut closed_at = None::<Instant>;
        loop {
            sleep(EVERY).await;
            let is_calm = closed_at.is_none_or(|at| at.elapsed() >= CALM);
            if let Some(problem) = self.router.find_refusal() {
                if is_calm {
                    tracing::error!(alarm = true, "{problem}");
                }
                closed_at = Some(Instant::now());
                watch.follow(Some(&problem)).await;
            } else if is_calm {
                watch.follow(None).await;
            }
        }
    }

    fn add_promises(&self, server: &ServerUsage) -> CommittedMemory {
        let working = server.census.iter().filter(|((kind, status), _)| self.is_working(kind, status));
        let count = working.map(|(_, count)| count).sum::<u64>() + server.letters;
        CommittedMemory { stored: server.memory, promised: count.saturating_mul(self.reserve) }
    }
}

/// Finds the working states. The census has no versions, so a state counts only if it is one in all versions.
fn classify_states(catalog: &Catalog) -> BTreeMap<Arc<str>, BTreeMap<Arc<str>, bool>> {
    let mut kinds = BTreeMap::<_, BTreeMap<_, bool>>::new();
    for process in catalog.iter() {
        for (name, state) in &process.states {
            let states = kinds.entry(process.name.clone()).or_default();
            *states.entry(name.clone()).or_insert(true) &= is_left_after_calls(process, state);
        }
    }
    kinds
}

/// Returns true if a state makes calls, and their end leads out of it. An entity may stay in any other for years, or wait there for a message
/// from outside, so its reserve would keep the gate closed.
fn is_left_after_calls(process: &Process, state: &StateDef) -> bool {
    let has_exit = state.on.iter().chain(&process.anywhere).any(|(trigger, transitions)| {
        matches!(trigger, Trigger::Effect(_, OutcomeClass::Ok) | Trigger::Settled)
            && transitions.iter().any(|transition| transition.to.is_some())
    });
    !state.call.is_empty()
        && state.end.is_none()
        && state.hold.is_none()
        && (process.rules.is_some() || (has_exit && !state.rests))
}

/// Returns the server with the least room.
fn find_tightest(servers: &[CommittedMemory]) -> Option<CommittedMemory> {
    let order = |server: &CommittedMemory| {
        (server.measure_room(100).unwrap_or(u64::MAX), std::cmp::Reverse(server.stored.used))
    };
    servers.iter().copied().min_by_key(order)
}

/// Decides what one of `nodes` may admit. Any message may go to the server with the least room.
fn judge(servers: &[CommittedMemory], was_closed: bool, nodes: u64) -> GateVerdict {
    let find_room = |percent| servers.iter().filter_map(|server| server.measure_room(percent)).min();
    let closing = if was_closed { RESUME_BELOW } else { REFUSE_FROM };
    let full = servers.iter().find(|server| server.measure_room(closing) == Some(0));
    let limit = servers.iter().filter_map(|server| server.stored.limit).min().unwrap_or(0);
    GateVerdict {
        refusal: full.copied().map(describe_shortage),
        room: find_room(if full.is_some() { CONTINUE_BELOW } else { REFUSE_FROM })
            .map(|room| room.div_ceil(nodes)),
        step: limit / 100 * STEP / nodes,
        reserve: 0,
    }
}

fn describe_shortage(CommittedMemory { stored, promised }: CommittedMemory) -> String {
    format!(
        "{STORE_FULL}: it uses {} of {} MiB, and keeps {} MiB for work under way, which goes on",
        stored.used >> 20,
        stored.limit.unwrap_or(0) >> 20,
        promised >> 20
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_promises_of_one_primary_close_the_gate_and_nodes_share_the_room() {
        let server =
            |used, promised| CommittedMemory { stored: StoreMemory { used, limit: Some(10_000) }, promised };
        for (promised, was_closed, expected) in [
            (5_000, false, (false, 1_000)),
            (6_900, false, (false, 50)),
            (7_000, false, (true, 250)),
            (6_900, true, (true, 300)),
            (6_700, true, (false, 150)),
            (9_000, true, (true, 0)),
        ] {
            let verdict = judge(&[server(3_000, 0), server(2_000, promised)], was_closed, 2);
            assert_eq!(
                (verdict.refusal.is_some(), verdict.room),
                (expected.0, Some(expected.1)),
                "{promised}"
            );
        }
    }
}

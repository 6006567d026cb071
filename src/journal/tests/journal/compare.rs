//! Differential test: for any sequence of operations, every store answers like the in-memory one.

use std::sync::Arc;

use proptest::prelude::*;
use syncline_journal::redb::Redb;
use syncline_journal::redis::Redis;
use syncline_journal::{DedupKey, EntitySnapshot, Grant, SharedJournal};
use syncline_journal_memory::MemoryJournal;
use syncline_model::decision::{Change, Ending, ExceptionClass};
use syncline_model::entity::search::IndexEntry;
use syncline_model::id::{EffectId, Epoch, NodeId};
use syncline_model::outbox::AttemptProgress;
use syncline_model::record::Hash;

use super::sim::Disk;
use super::suite::everything;
use crate::kit::{
    Chain, at, close_exception, effect, emit_effect, key, open_exception, settle_effect, take_all, timer,
};
use crate::server::{SOUND, Server};

const ENTITIES: [&str; 4] = ["order/a", "order/b", "order/c", "supplier/a"];
const NAMES: [&str; 3] = ["new", "open", "shipped"];

#[derive(Debug, Clone)]
enum Step {
    Append {
        who: usize,
        seq: i8,
        epoch: i8,
        message: u8,
        status: usize,
        second: i64,
        keep: Option<i64>,
        changes: Vec<ChangeSpec>,
    },
    Progress {
        who: usize,
        effect: (u64, u16),
        due: i64,
        called_off: bool,
    },
    Snapshot {
        who: usize,
        back: u64,
    },
    Acquire {
        who: usize,
    },
    Release {
        who: usize,
        back: u64,
    },
    Define {
        version: u32,
        text: String,
    },
    Compact {
        now: i64,
        ended_before: i64,
    },
    Reopen,
}

#[derive(Debug, Clone)]
enum ChangeSpec {
    Emit { connector: bool, due: i64 },
    Settle(u64, u16),
    Again(u64, u16, i64),
    CallOff(u64, u16),
    Timer(u8, i64),
    Clear(u8),
    Open(u64),
    Close(u64),
    End,
}

fn any_change_spec() -> impl Strategy<Value = ChangeSpec> {
    let (seq, n, time) = (1..6_u64, 0..2_u16, 0..100_i64);
    prop_oneof![
        4 => (any::<bool>(), time.clone()).prop_map(|(connector, due)| ChangeSpec::Emit { connector, due }),
        2 => (seq.clone(), n.clone()).prop_map(|(seq, n)| ChangeSpec::Settle(seq, n)),
        1 => (seq.clone(), n.clone(), time.clone()).prop_map(|(seq, n, due)| ChangeSpec::Again(seq, n, due)),
        1 => (seq, n).prop_map(|(seq, n)| ChangeSpec::CallOff(seq, n)),
        2 => (0..3_u8, time).prop_map(|(name, due)| ChangeSpec::Timer(name, due)),
        1 => (0..3_u8).prop_map(ChangeSpec::Clear),
        1 => (0..4_u64).prop_map(ChangeSpec::Open),
        1 => (0..4_u64).prop_map(ChangeSpec::Close),
        1 => Just(ChangeSpec::End),
    ]
}

fn step() -> impl Strategy<Value = Step> {
    let (who, time) = (0..ENTITIES.len(), 0..100_i64);
    let rarely = || prop_oneof![12 => Just(0_i8), 1 => Just(-1), 1 => Just(1)];
    let append = (
        (who.clone(), rarely(), rarely(), 0..20_u8),
        (0..NAMES.len(), time.clone(), proptest::option::of(0..40_i64)),
        proptest::collection::vec(any_change_spec(), 0..5),
    );
    prop_oneof![
        12 => append.prop_map(|((who, seq, epoch, message), (status, second, keep), changes)| {
            Step::Append { who, seq, epoch, message, status, second, keep, changes }
        }),
        2 => (who.clone(), (1..6_u64, 0..2_u16), time.clone(), any::<bool>())
            .prop_map(|(who, effect, due, called_off)| Step::Progress { who, effect, due, called_off }),
        2 => (who.clone(), 0..3_u64).prop_map(|(who, back)| Step::Snapshot { who, back }),
        1 => who.clone().prop_map(|who| Step::Acquire { who }),
        1 => (who, 0..2_u64).prop_map(|(who, back)| Step::Release { who, back }),
        1 => (0..2_u32, "[ab]").prop_map(|(version, text)| Step::Define { version, text }),
        2 => (time.clone(), time).prop_map(|(now, ended_before)| Step::Compact { now, ended_before }),
        1 => Just(Step::Reopen),
    ]
}

/// The callers' view: each entity's head and all its past hashes.
struct World {
    chains: Vec<Chain>,
    hashes: Vec<Vec<Hash>>,
}

/// A store that is compared with memory.
enum ComparedStore {
    Disk(Disk),
    Redis(Server),
}

impl ComparedStore {
    async fn open(&self) -> SharedJournal {
        match self {
            Self::Disk(disk) => {
                let disk = disk.clone();
                Arc::new(Redb::open_on(move || disk.plugs(), super::sim::tiny()).unwrap())
            }
            Self::Redis(server) => {
                assert_eq!(server.say(&["FLUSHALL"]), "OK");
                Redis::open(server.options_patient()).await.unwrap()
            }
        }
    }

    /// Restarts the store and opens it again.
    async fn reopen(&self, journal: SharedJournal) -> SharedJournal {
        match self {
            Self::Disk(_) => {
                drop(journal);
                self.open().await
            }
            Self::Redis(server) => {
                assert_eq!(server.say(&["DEBUG", "LOADAOF"]), "OK");
                journal
            }
        }
    }
}

impl World {
    fn changes(seq: u64, made: &[ChangeSpec]) -> Vec<Change> {
        let mut n = 0;
        let mut change = |made: &ChangeSpec| match *made {
            ChangeSpec::Emit { connector, due } => {
                n += 1;
                emit_effect(seq, n - 1, if connector { "erp" } else { "tax" }, due)
            }
            ChangeSpec::Settle(seq, n) => settle_effect(seq, n),
            ChangeSpec::Again(seq, n, due) => Change::Reissued(effect(seq, n, "erp", due)),
            ChangeSpec::CallOff(seq, n) => Change::CalledOff { effect: EffectId { seq, n } },
            ChangeSpec::Timer(name, due) => timer(&format!("t{name}"), due),
            ChangeSpec::Clear(name) => Change::TimerCleared { name: format!("t{name}").into() },
            ChangeSpec::Open(number) => open_exception(number, ExceptionClass::Hold),
            ChangeSpec::Close(number) => close_exception(number),
            ChangeSpec::End => Change::Ended { ending: Ending::Completed },
        };
        made.iter().map(&mut change).collect()
    }

    fn append(&self, step: &Step) -> Option<syncline_journal::Append> {
        let Step::Append { who, seq, epoch, message, status, second, keep, changes } = step else {
            return None;
        };
        let mut chain = self.chains[*who].clone().now(NAMES[*status]);
        chain.seq = chain.seq.saturating_add_signed(i64::from(*seq));
        chain.epoch = Epoch(chain.epoch.0.saturating_add_signed(i64::from(*epoch)));
        let name = format!("m{message}");
        let mut append = chain.next(&name, *second, Self::changes(chain.seq + 1, changes));
        let until = keep.map(|keep| at(second + keep));
        append.dedup = vec![DedupKey { expires: until, ..key("source:crm", &name, None) }];
        if message % 5 == 0 {
            append.dedup.push(key("business:b", &format!("{}", message % 2), Some(*second)));
            append.terms = vec!["correlation:1".into()];
        }
        if message % 3 == 0 {
            let texts = ["a", "a b", "b a"].into_iter().take(usize::from(message % 4));
            let entry = |text: &str| IndexEntry { text: text.to_owned(), field: "name".to_owned() };
            append.index = Some(texts.map(entry).collect());
        }
        Some(append)
    }

    async fn act(&self, journal: &SharedJournal, step: &Step) -> String {
        match step {
            Step::Append { .. } => format!("{:?}", journal.append(self.append(step).unwrap()).await),
            Step::Progress { who, effect: (seq, n), due, called_off } => {
                let chain = &self.chains[*who];
                let progress = AttemptProgress {
                    due: at(*due),
                    attempts: 1,
                    uncertain: false,
                    called_off: *called_off,
                    last: "503".into(),
                };
                let effect = EffectId { seq: *seq, n: *n };
                format!("{:?}", journal.save_progress(chain.epoch, &chain.entity, effect, progress).await)
            }
            Step::Snapshot { who, back } => {
                let chain = &self.chains[*who];
                let seq = chain.seq.saturating_sub(*back);
                let hash = self.hashes[*who][usize::try_from(seq).unwrap()];
                let snapshot = EntitySnapshot { seq, hash, frame: format!("s{seq}").into() };
                format!("{:?}", journal.save_snapshot(chain.epoch, &chain.entity, snapshot).await)
            }
            Step::Acquire { who } => {
                let shard = self.chains[*who].entity.shard();
                format!("{:?}", journal.acquire(&[shard], &NodeId("n2".into())).await)
            }
            Step::Release { who, back } => {
                let chain = &self.chains[*who];
                let grant =
                    Grant { shard: chain.entity.shard(), epoch: Epoch(chain.epoch.0.saturating_sub(*back)) };
                let renewed = journal.renew(&[grant]).await;
                format!("{renewed:?} {:?}", journal.release(&[grant]).await)
            }
            Step::Define { version, text } => {
                format!("{:?}", journal.keep_definition("order", *version, text).await)
            }
            Step::Compact { now, ended_before } => {
                format!("{:?}", journal.compact(at(*now), at(*ended_before)).await)
            }
            Step::Reopen => String::new(),
        }
    }

    /// Updates the callers' view after a step that took effect.
    fn learn(&mut self, step: &Step, answer: &str) {
        match step {
            Step::Append { who, .. } if answer == "Ok(Written)" => {
                let append = self.append(step).unwrap();
                self.chains[*who].follow(&append);
                self.hashes[*who].push(append.hash);
            }
            Step::Acquire { who } => self.chains[*who].epoch.0 += 1,
            // The next owner acquires the shard at once, one epoch after the released one.
            _ => {}
        }
    }

    async fn compare(mut self, store: &ComparedStore, steps: Vec<Step>) {
        let memory: SharedJournal = Arc::new(MemoryJournal::new());
        let mut other = store.open().await;
        take_all(&*memory).await;
        take_all(&*other).await;
        for (place, step) in steps.iter().enumerate() {
            if matches!(step, Step::Reopen) {
                other = store.reopen(other).await;
            }
            let (expected, found) = (self.act(&memory, step).await, self.act(&other, step).await);
            assert_eq!(expected, found, "step {place}: {step:?}");
            self.learn(step, &expected);
            if let Step::Release { who, .. } = step {
                let shard = self.chains[*who].entity.shard();
                let node = NodeId("n1".into());
                let grant = memory.acquire(&[shard], &node).await.unwrap();
                assert_eq!(grant, other.acquire(&[shard], &node).await.unwrap());
                self.chains[*who].epoch = grant[0].epoch;
            }
        }
        let (expected, found) = (everything(&memory).await, everything(&other).await);
        for (expected, found) in expected.lines().zip(found.lines()) {
            assert_eq!(expected, found);
        }
        assert_eq!(memory.definitions().await.unwrap(), other.definitions().await.unwrap());
        for now in (0..100).step_by(9) {
            let due = |journal: SharedJournal| async move {
                let effects = journal.due_effects("erp", at(now), 2).await.unwrap();
                let timers = journal.due_timers(at(now), 2).await.unwrap();
                let next = (journal.next_effect("tax", at(now)).await, journal.next_timer(at(now)).await);
                format!("{effects:?} {timers:?} {next:?}")
            };
            assert_eq!(due(memory.clone()).await, due(other.clone()).await, "at {now}");
        }
    }
}

#[test]
fn memory_and_disk_answer_alike() {
    check_histories(cases(), |steps| compare(&ComparedStore::Disk(Disk::default()), steps));
}

#[test]
#[ignore = "full: redis"]
fn memory_and_redis_answer_alike() {
    let settings: Vec<&str> = SOUND.iter().copied().chain(["--enable-debug-command", "yes"]).collect();
    let store = ComparedStore::Redis(Server::with(&settings));
    check_histories(cases().div_ceil(6), |steps| compare(&store, steps));
}

/// Checks random histories. Unlike in `proptest!`, `PROPTEST_CASES` does not replace their number.
fn check_histories(cases: u32, check: impl Fn(Vec<Step>)) {
    let config = ProptestConfig { cases, failure_persistence: None, ..ProptestConfig::default() };
    let steps = proptest::collection::vec(step(), 1..40);
    let mut runner = proptest::test_runner::TestRunner::new(config);
    runner
        .run(&steps, |steps| {
            check(steps);
            Ok(())
        })
        .unwrap();
}

fn compare(store: &ComparedStore, steps: Vec<Step>) {
    let world = World {
        chains: ENTITIES.map(Chain::new).to_vec(),
        hashes: vec![vec![Hash::default()]; ENTITIES.len()],
    };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(world.compare(store, steps));
}

/// Returns `JOURNAL_CASES`, or a number small enough for every push.
fn cases() -> u32 {
    std::env::var("JOURNAL_CASES").ok().and_then(|cases| cases.parse().ok()).unwrap_or(24)
}

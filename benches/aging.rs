//! Measures how appends to the embedded store slow down as message ids accumulate: in minutes, where `scripts/soak` takes hours.
//!
//! The store is filled by appends with 64 ids each. After every 5 million ids, appends with one id are counted for 5 s. Records are tiny,
//! so the look-up of the id is much of the work. `BENCH_IDS` sets the millions of ids; the default is 30.

#![expect(clippy::print_stdout, reason = "the table is the result")]

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use syncline::journal::redb::{Redb, RedbOptions};
use syncline::journal::{Append, AppendResult, DedupKey, SharedJournal};
use syncline_actors::decision::{Answer, Verdict};
use syncline_actors::id::{EntityId, Epoch, NodeId, ShardId};
use syncline_actors::outbox::RowChanges;
use syncline_actors::record::Hash;
use syncline_actors::time::Timestamp;
use tokio::time::Instant;

const CALLERS: u32 = 250;
const ENTITIES_PER_CALLER: u32 = 40;
const IDS_PER_APPEND: u32 = 64;
const MILLIONS_PER_STEP: u32 = 5;
const MEASURED: Duration = Duration::from_secs(5);

/// Appends to its own entities in turn.
struct AgingCaller {
    journal: SharedJournal,
    number: u32,
    appends: u32,
}

impl AgingCaller {
    async fn append(&mut self, ids: u32) {
        let entity = self.appends % ENTITIES_PER_CALLER * CALLERS + self.number;
        let seq = u64::from(self.appends / ENTITIES_PER_CALLER) + 1;
        let build_key =
            |n| DedupKey { scope: "source:crm".into(), id: format!("evt-{seq}-{n}").into(), expires: None };
        let append = Append {
            entity: EntityId::new("order", &format!("SO-{entity}")).expect("it is legal"),
            epoch: Epoch(1),
            seq,
            prev: Hash::default(),
            hash: Hash::default(),
            frame: Bytes::from_static(b"a record"),
            at: Timestamp(1_795_000_000_000),
            dedup: (0..ids).map(build_key).collect(),
            answer: Answer { seq, status: "open".into(), verdict: Verdict::Applied },
            ended: false,
            rows: RowChanges::default(),
            terms: Vec::new(),
            index: None,
        };
        assert_eq!(self.journal.append(append).await.expect("the disk works"), AppendResult::Written);
        self.appends += 1;
    }

    async fn add_ids(&mut self, count: u32) {
        for _ in 0..count / IDS_PER_APPEND {
            self.append(IDS_PER_APPEND).await;
        }
    }

    async fn count_appends(&mut self, until: Instant) -> u32 {
        let before = self.appends;
        while Instant::now() < until {
            self.append(1).await;
        }
        self.appends - before
    }
}

/// Returns the appends per second of all callers together.
async fn measure_rate(callers: &mut [AgingCaller]) -> f64 {
    let began = Instant::now();
    let counts = callers.iter_mut().map(|caller| caller.count_appends(began + MEASURED));
    let total: u32 = futures::future::join_all(counts).await.into_iter().sum();
    f64::from(total) / began.elapsed().as_secs_f64()
}

#[tokio::main(flavor = "current_thread")]
async fn main() {
    let millions = std::env::var("BENCH_IDS").map_or(30, |text| text.parse().expect("BENCH_IDS is a number"));
    let directory = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).expect("a directory");
    // The default of `journal.cache`.
    let options = RedbOptions { cache_bytes: 32 << 20, ..RedbOptions::default() };
    let journal: SharedJournal =
        Arc::new(Redb::open(directory.path().join("store.redb"), options).expect("a store"));
    journal.acquire(&ShardId::all().collect::<Vec<_>>(), &NodeId("bench".into())).await.expect("epochs");
    let mut callers: Vec<_> =
        (0..CALLERS).map(|number| AgingCaller { journal: journal.clone(), number, appends: 0 }).collect();
    let first = measure_rate(&mut callers).await;
    println!(
        "| millions of ids added | appends a second | time for one, against a new store |\n| ---: | ---: | ---: |"
    );
    println!("| 0 | {first:.0} | 1.00x |");
    for step in 1..=millions / MILLIONS_PER_STEP {
        let each = MILLIONS_PER_STEP * 1_000_000 / CALLERS;
        futures::future::join_all(callers.iter_mut().map(|caller| caller.add_ids(each))).await;
        let rate = measure_rate(&mut callers).await;
        println!("| {} | {rate:.0} | {:.2}x |", step * MILLIONS_PER_STEP, first / rate);
    }
}

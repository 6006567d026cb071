//! Repeated power cuts on one store, at any write or flush. Nothing acknowledged is lost, and nothing is half
//! written.

use std::sync::Arc;

use syncline_base::codec;
use syncline_journal::redb::{Redb, RedbOptions};
use syncline_journal::{AppendResult, Error, SharedJournal};
use syncline_model::id::{NodeId, ShardId};
use syncline_model::record::Hash;

use super::queue::TestQueue;
use super::sim::{Chance, Disk};
use crate::kit::{Chain, emit_effect, id, settle_effect};

const ENTITIES: usize = 6;

fn open(disk: &Disk) -> Result<SharedJournal, Error> {
    let disk = disk.clone();
    let options = RedbOptions { cache_bytes: 1 << 20, ..super::sim::small() };
    Ok(Arc::new(Redb::open_on(move || disk.plugs(), options)?))
}

fn entity(n: usize) -> String {
    format!("order/{n}")
}

/// The acknowledgements that callers have received.
#[derive(Debug, Default)]
struct Acknowledgements {
    /// By entity: the hashes of acknowledged records, in order.
    acked: Vec<Vec<Hash>>,
    epochs: Vec<u64>,
}

/// Acquires the shards and appends to all entities concurrently until the power fails.
async fn work(journal: &SharedJournal, told: &mut Acknowledgements, round: usize) {
    let shards: Vec<ShardId> = (0..ENTITIES).map(|n| id(&entity(n)).shard()).collect();
    let Ok(grants) = journal.acquire(&shards, &NodeId("n".into())).await else { return };
    let epochs = grants.iter().map(|grant| grant.epoch.0);
    let grown = epochs.clone().zip(&told.epochs).all(|(new, old)| new > *old);
    assert!(grown, "round {round}: {grants:?} after {:?}", told.epochs);
    told.epochs = epochs.collect();
    let writers = (0..ENTITIES).map(|n| {
        let mut chain = Chain::new(&entity(n));
        (chain.epoch, chain.seq) = (grants[n].epoch, told.acked[n].len() as u64);
        chain.hash = told.acked[n].last().copied().unwrap_or_default();
        let journal = journal.clone();
        async move {
            let mut acked = Vec::new();
            loop {
                let changes = vec![emit_effect(chain.seq + 1, 0, "erp", 5), settle_effect(chain.seq, 0)];
                let append = chain.next(&format!("r{round}.{}", chain.seq), 1, changes);
                match journal.append(append.clone()).await {
                    Ok(AppendResult::Written) => acked.push(append.hash),
                    Err(Error::Unavailable(_)) => return acked,
                    other => panic!("round {round}: {other:?}"),
                }
                chain.follow(&append);
            }
        }
    });
    let acked = futures::future::join_all(writers).await;
    told.acked.iter_mut().zip(acked).for_each(|(all, new)| all.extend(new));
}

/// Compares the store with the acknowledgements. Records written but never acknowledged must also persist
/// from here on.
async fn check(journal: &SharedJournal, told: &mut Acknowledgements, round: usize) {
    let mut records = 0;
    for (n, acked) in told.acked.iter_mut().enumerate() {
        let loaded = journal.load(&id(&entity(n))).await.unwrap();
        let mut prev = Hash::default();
        let mut hashes = Vec::new();
        for (place, frame) in loaded.tail.iter().enumerate() {
            let record = codec::decode_record(frame).unwrap();
            assert_eq!((record.seq, record.prev), (place as u64 + 1, prev), "round {round}");
            prev = codec::record_hash(frame).unwrap();
            hashes.push(prev);
        }
        assert!(hashes.starts_with(acked), "round {round}: {} acked, {} found", acked.len(), hashes.len());
        assert!(hashes.len() <= acked.len() + 1, "round {round}: more than was in flight");
        records += hashes.len();
        *acked = hashes;
        let waiting = journal.outbox_of(&id(&entity(n))).await.unwrap();
        let expected: Vec<u64> = (!acked.is_empty()).then_some(acked.len() as u64).into_iter().collect();
        assert_eq!(
            waiting.iter().map(|row| row.effect.id.seq).collect::<Vec<_>>(),
            expected,
            "round {round}"
        );
    }
    let with_records = told.acked.iter().filter(|acked| !acked.is_empty()).count() as u64;
    let waiting = journal.depths().await.unwrap().get("erp").map_or(0, |depth| depth.waiting);
    assert_eq!(
        (waiting, journal.census().await.unwrap().values().sum::<u64>()),
        (with_records, with_records)
    );
    assert!(records < 1_000_000);
}

/// Returns the number of power cuts, and the seed.
fn read_settings() -> (usize, u64) {
    let cuts = std::env::var("JOURNAL_POWER_CUTS").ok().and_then(|cuts| cuts.parse().ok()).unwrap_or(30);
    let seed = std::env::var("JOURNAL_SEED").ok().and_then(|seed| seed.parse().ok()).unwrap_or(1);
    (cuts, seed)
}

#[test]
fn nothing_acknowledged_is_lost_in_power_cuts() {
    let (cuts, seed) = read_settings();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let mut chance = Chance(seed);
    let (mut disk, mut told) = (Disk::default(), Acknowledgements::default());
    let mut acked = 0;
    for round in 0..cuts {
        if round % 60 == 0 {
            // Start a new store now and then, to cover both new and moderately used files.
            disk = Disk::default();
            told = Acknowledgements { acked: vec![Vec::new(); ENTITIES], epochs: Vec::new() };
            drop(open(&disk).unwrap());
        }
        disk.fuse(1 + chance.below(120));
        // The power may fail while the store opens.
        if let Ok(journal) = open(&disk) {
            runtime.block_on(work(&journal, &mut told, round));
        }
        disk.power_cycle(&mut chance);
        let journal =
            open(&disk).unwrap_or_else(|error| panic!("JOURNAL_SEED={seed} round {round}: {error}"));
        let before: usize = told.acked.iter().map(Vec::len).sum();
        runtime.block_on(check(&journal, &mut told, round));
        acked = acked.max(before);
    }
    assert!(acked > 100, "the fuse is too short to show anything: {acked}");
}

/// Pushes and removes batches until the power fails. `waiting` follows the acknowledged calls. Returns what waits if the last call
/// was carried out all the same.
async fn work_on_queue(
    queue: &TestQueue,
    waiting: &mut Vec<u32>,
    pushed: &mut u32,
    chance: &mut Chance,
) -> Vec<u32> {
    loop {
        let mut next = waiting.clone();
        // The backlog outgrows the log, so that batches are removed from the tables too.
        let done = if chance.below(300) + 4 < waiting.len() as u64 {
            let Ok(batches) = queue.store.read_batches(&queue.name, 0, u64::MAX, 1_000).await else {
                return next;
            };
            let chosen = [&batches[0], &batches[2]];
            next.retain(|number| chosen.iter().all(|queued| queued.batch.requests != *number));
            queue.store.remove_batches(&queue.name, &chosen.map(|queued| queued.id)).await
        } else {
            *pushed += 1;
            next.push(*pushed);
            queue.try_push(*pushed, u64::MAX).await.map(drop)
        };
        if done.is_err() {
            return next;
        }
        *waiting = next;
    }
}

#[tokio::test]
async fn pushes_and_removals_of_the_intake_are_durable_and_atomic_in_power_cuts() {
    let (cuts, seed) = read_settings();
    let (disk, mut chance) = (Disk::default(), Chance(seed));
    let open_queue = || open(&disk).map(|journal| TestQueue::open(&journal, 7, "shop"));
    drop(open_queue().unwrap());
    let (mut waiting, mut pushed) = (Vec::new(), 0);
    for round in 0..cuts {
        disk.fuse(1 + chance.below(120));
        let possible = match open_queue() {
            Ok(queue) => work_on_queue(&queue, &mut waiting, &mut pushed, &mut chance).await,
            Err(_) => waiting.clone(),
        };
        disk.power_cycle(&mut chance);
        let found = open_queue().unwrap().list_waiting().await;
        assert!(
            found == waiting || found == possible,
            "JOURNAL_SEED={seed} round {round}: {found:?} for {waiting:?}"
        );
        waiting = found;
    }
    let drained = open_queue().unwrap().measure().await.drained;
    assert!(pushed > 100 && drained > 100, "the fuse is too short to show anything: {pushed}, {drained}");
}

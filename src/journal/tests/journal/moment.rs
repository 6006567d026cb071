//! A backup of Redis is of one moment, whatever is written while it is read, or else it fails.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use syncline_base::codec;
use syncline_journal::archive::{ArchivingStore as _, BlockPlace};
use syncline_journal::redb::{BackupFile, Redb, RedbOptions, StoreFile};
use syncline_journal::redis::{Library, Redis, RedisOptions};
use syncline_journal::{BackupParts, EntitySnapshot, Error, History, SharedJournal};
use syncline_model::decision::{Change, Ending};
use syncline_model::entity::search::IndexEntry;
use syncline_model::id::{EffectId, Epoch, NodeId, ShardId};
use syncline_model::outbox::AttemptProgress;
use tokio::runtime::{Builder, Runtime};

use super::queue::TestQueue;
use super::transfer::{back_up, describe, write_rich_store};
use crate::kit::{Chain, at, close_exception, id, settle_effect, take_all, timer};
use crate::server::{Server, pair, three_masters};

const PLACE: BlockPlace = BlockPlace { segment: 1, offset: 0, length: 9, digest: [7; 16] };

async fn open(options: RedisOptions) -> SharedJournal {
    Redis::open(options).await.unwrap()
}

/// Returns a runtime whose tasks stand still between two calls of `block_on`, like those of a suspended node.
fn build_runtime() -> Runtime {
    Builder::new_current_thread().enable_all().build().unwrap()
}

/// Marks a moment through a handle of its own, and reads nothing yet.
fn begin_backup(node: &Runtime, options: RedisOptions) -> BackupParts {
    node.block_on(async { open(options).await.back_up_moment().await.unwrap().unwrap() })
}

/// Writes a backup to a file, and opens that as a store.
async fn receive(mut parts: BackupParts, place: &tempfile::TempDir) -> Result<SharedJournal, Error> {
    let path = place.path().join(format!("{}.redb", syncline_base::clock::seed()));
    let mut file = BackupFile::create(&path).unwrap();
    while let Some(part) = parts.recv().await {
        file.write_chunk(&part.unwrap_or_else(|error| BackupFile::encode_failure(&error).into()))?;
    }
    assert_eq!(file.finish().unwrap().damage, []);
    Ok(Arc::new(Redb::open(&path, RedbOptions::default()).unwrap()))
}

async fn expect_failure(parts: BackupParts, reason: &str) {
    let error = receive(parts, &tempfile::tempdir().unwrap()).await.err().unwrap().to_string();
    assert!(error.contains(reason), "{error}");
}

fn begin() -> Vec<Change> {
    vec![Change::Began { version: 1 }, Change::Entered { state: "new".into() }]
}

async fn resume(journal: &SharedJournal, name: &str, epoch: Epoch) -> Chain {
    let history = History::rebuild(&id(name), &journal.load(&id(name)).await.unwrap()).unwrap();
    Chain { epoch, seq: history.state.seq, hash: history.hash, ..Chain::new(name) }
}

async fn save_snapshot(journal: &SharedJournal, Chain { entity, epoch, seq, hash, .. }: &Chain) {
    let state = History::rebuild(entity, &journal.load(entity).await.unwrap()).unwrap().state;
    let snapshot = EntitySnapshot { seq: *seq, hash: *hash, frame: codec::encode_state(&state).unwrap() };
    journal.save_snapshot(*epoch, entity, snapshot).await.unwrap();
}

/// Writes more than a backup sends before it waits for its receiver.
async fn write_ballast(journal: &SharedJournal) -> Vec<Chain> {
    let mut chains: Vec<_> = (0..200).map(|n| Chain::new(&format!("order/{n}"))).collect();
    let message = "m".repeat(10_000);
    join_all(chains.iter_mut().map(|chain| chain.write(journal, &message, 1, begin()))).await;
    chains
}

#[test]
#[ignore = "full: redis"]
fn a_backup_has_no_write_after_its_mark() {
    let (server, place) = (Server::start(), tempfile::tempdir().unwrap());
    let (writer, reader, file) = (build_runtime(), build_runtime(), place.path().join("rich.redb"));
    let redis = writer.block_on(Redis::open(server.options_patient())).unwrap();
    let journal: SharedJournal = redis.clone();
    let (before, epoch, [staying, returning]) = writer.block_on(async {
        back_up(&write_rich_store(&place).await, &file).await;
        redis.replace_with(StoreFile::open(&file).unwrap()).await.unwrap();
        let epoch = take_all(&*journal).await[0].epoch;
        let mut bundles = Vec::new();
        for name in ["ended/staying", "ended/returning"] {
            let end = Change::Ended { ending: Ending::Completed };
            Chain { epoch, ..Chain::new(name) }.write(&journal, "m1", 1, [begin(), vec![end]].concat()).await;
            bundles.push(redis.read_bundle(&id(name)).await.unwrap().unwrap());
        }
        assert!(redis.evict(epoch, bundles[1].clone(), PLACE).await.unwrap());
        let before = receive(journal.backup().await.unwrap(), &place).await.unwrap();
        (describe(&before).await, epoch, <[_; 2]>::try_from(bundles).unwrap())
    });

    let parts = begin_backup(&reader, server.options_patient());
    let trimmed = writer.block_on(async {
        // Each kind of write is the first one to its entity.
        let first = EffectId { seq: 1, n: 0 };
        for mut chain in
            [resume(&journal, "order/SO-1#2", epoch).await, Chain { epoch, ..Chain::new("order/late") }]
        {
            let mut append =
                chain.next("late", 99, vec![settle_effect(1, 0), close_exception(16), timer("t", 9)]);
            append.terms.push("correlation:1".into());
            append.rows.tallies.extend(["n1/crm/applied".to_owned(), "n2/crm/applied".to_owned()]);
            append.rows.counts.push("2026-12-01/order/begun".to_owned());
            chain.put(&journal, append).await;
        }
        let mut run = resume(&journal, "order/SO-30", epoch).await.next("late", 99, vec![]);
        run.terms.push("correlation:1".into());
        journal.append_run(vec![run]).await.unwrap();
        journal.remove_event(epoch, &id("order/SO-31"), EffectId { seq: 2, n: 0 }).await.unwrap();
        let progress = journal.outbox_of(&id("poll/crm")).await.unwrap().remove(0).progress;
        let progress = AttemptProgress { due: at(77), ..progress };
        assert!(journal.save_progress(epoch, &id("poll/crm"), first, progress).await.unwrap());
        let entry = IndexEntry { text: "other".into(), field: "name".into() };
        assert!(journal.index(&id("blob/ab.0"), 69, &[entry]).await.unwrap());
        let trimmed = resume(&journal, "order/@eu:Müller & Söhne", epoch).await;
        save_snapshot(&journal, &trimmed).await;
        assert_eq!(journal.trim(epoch, &trimmed.entity, 1).await.unwrap(), 0);
        assert_eq!(journal.compact(at(9_999), at(9_999)).await.unwrap().dedup, 0);
        assert!(!redis.evict(epoch, staying.clone(), PLACE).await.unwrap());
        redis.reinstate(returning, PLACE).await.unwrap();
        assert_eq!(redis.find_place(&id("ended/returning")).await.unwrap(), None);
        let queue = TestQueue::open(&journal, 7, "shop");
        queue.push(101).await;
        queue.remove(&queue.list_ids().await[50..]).await;
        queue.push(102).await;
        TestQueue::open(&journal, 7, "stray").push(1).await;
        // The mark outlasts a change of the shards' holder.
        journal.release(&take_all(&*journal).await).await.unwrap();
        trimmed.entity
    });
    reader.block_on(async {
        let copy = receive(parts, &place).await.unwrap();
        assert_eq!(describe(&copy).await, before);
        assert!(matches!(copy.load(&id("ended/returning")).await, Err(Error::Archived { .. })));
    });

    assert_eq!(server.say(&["KEYS", "*}:[mM]*"]), "");
    writer.block_on(async {
        let epoch = take_all(&*journal).await[0].epoch;
        assert_eq!(journal.trim(epoch, &trimmed, 1).await.unwrap(), 68);
        assert!(redis.evict(epoch, staying, PLACE).await.unwrap());
    });
}

#[tokio::test]
#[ignore = "full: redis"]
async fn a_backup_has_all_pages_of_entities_and_stubs() {
    let (server, place) = (Server::start(), tempfile::tempdir().unwrap());
    let redis = Redis::open(server.options_patient()).await.unwrap();
    let journal: SharedJournal = redis.clone();
    take_all(&*journal).await;
    let all = (0..).map(|n| Chain::new(&format!("order/{n}")));
    let mut chains: Vec<_> = all.filter(|chain| chain.entity.shard() == ShardId(3)).take(900).collect();
    chains.sort_by(|a, b| a.entity.cmp(&b.entity));
    let changes = [begin(), vec![Change::Ended { ending: Ending::Completed }]].concat();
    join_all(chains.iter_mut().map(|chain| chain.write(&journal, "m1", 1, changes.clone()))).await;
    // Stubs are the most at first, and then the fewest.
    let leaving = chains.iter().enumerate().filter(|(n, _)| (n % 5 == 0) != (*n < 450));
    join_all(leaving.map(async |(_, chain)| {
        let bundle = redis.read_bundle(&chain.entity).await.unwrap().unwrap();
        assert!(redis.evict(chain.epoch, bundle, PLACE).await.unwrap());
    }))
    .await;
    let move_stubs = "for _, member in ipairs(redis.call('ZRANGE', KEYS[1], 0, -1)) do \
        if string.find(member, '\\0', 1, true) < #member then \
        redis.call('ZREM', KEYS[1], member) redis.call('ZADD', KEYS[2], 0, member) end end";
    server.say(&["EVAL", move_stubs, "2", "{test.s3}:k", "{test.s3}:s"]);
    assert_eq!(server.say(&["ZCARD", "{test.s3}:s"]), "450");
    for parts in [journal.back_up_moment().await.unwrap().unwrap(), journal.backup().await.unwrap()] {
        let heads = receive(parts, &place).await.unwrap().heads("order", None, 999).await.unwrap();
        assert!(heads.iter().map(|head| &head.entity).eq(chains.iter().map(|chain| &chain.entity)));
    }
}

#[test]
#[ignore = "full: cluster"]
fn a_backup_of_three_masters_has_no_write_without_its_cause() {
    let (servers, writer, reader) = (three_masters(), build_runtime(), build_runtime());
    let options = RedisOptions { cluster_mode: true, ..servers[0].options_patient() };
    let (journal, other) = (writer.block_on(open(options.clone())), reader.block_on(open(options)));
    writer.block_on(take_all(&*journal));

    // The backup's node is suspended when it has frozen one shard.
    let mut backup = other.back_up_moment();
    reader.block_on(async {
        while servers.iter().all(|server| server.say(&["KEYS", "*:m"]).is_empty()) {
            assert!(futures::poll!(&mut backup).is_pending());
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
    });
    let mut all = (0..).map(|n| Chain::new(&format!("order/{n}")));
    let mut cause = all.find(|chain| chain.entity.shard() == ShardId(255)).unwrap();
    writer.block_on(async {
        cause.write(&journal, "m1", 1, begin()).await;
        for n in 0..20 {
            Chain::new(&format!("invoice/{n}")).write(&journal, "m1", 1, begin()).await;
        }
    });
    reader.block_on(async {
        let place = tempfile::tempdir().unwrap();
        let copy = receive(backup.await.unwrap().unwrap(), &place).await.unwrap();
        assert_eq!(copy.heads("invoice", None, 99).await.unwrap().len(), 20);
        assert_eq!(copy.heads("order", None, 99).await.unwrap().len(), 1);
    });
}

#[tokio::test]
#[ignore = "full: redis"]
async fn a_frozen_write_waits_without_failing_until_the_thaw_or_the_end_of_the_freeze() {
    let server = Server::start();
    let journal = open(RedisOptions { patience: Duration::from_millis(1), ..server.options_patient() }).await;
    let (grants, mut chain) = (take_all(&*journal).await, Chain::new("order/a"));
    let lease = format!("{{test.s{}}}:l", chain.entity.shard());
    let call =
        |name: &str, ms: &str| server.say(&["FCALL", &format!("syncline_v5_{name}"), "1", &lease, "id", ms]);

    assert_eq!(call("freeze", "60000"), "OK");
    let thaw = async {
        tokio::time::sleep(Duration::from_millis(200)).await;
        assert!(journal.renew(&grants).await.iter().all(Result::is_ok));
        assert_eq!(journal.heads("order", None, 9).await.unwrap(), []);
        assert_eq!(call("renew_mark", "1"), "OK\n0");
    };
    tokio::join!(chain.write(&journal, "m1", 1, begin()), thaw);

    // The backup's node dies in the freeze, or is too slow.
    assert_eq!(call("freeze", "300"), "OK");
    chain.write(&journal, "m2", 2, vec![]).await;
    assert_eq!(call("renew_mark", "60000"), "GONE");
}

#[test]
#[ignore = "full: redis"]
fn a_second_backup_is_refused_until_the_mark_of_a_silent_one_has_expired() {
    let (server, writer, reader) = (Server::start(), build_runtime(), build_runtime());
    let (journal, mut chain) = (writer.block_on(open(server.options_patient())), Chain::new("order/a"));
    writer.block_on(take_all(&*journal));
    let parts = begin_backup(&reader, server.options_patient());
    writer.block_on(async {
        let refusal = journal.back_up_moment().await.unwrap_err().to_string();
        assert!(refusal.contains("a backup is being taken already"), "{refusal}");
        let age =
            "for _, key in ipairs(redis.call('KEYS', '*:m')) do redis.call('HINCRBY', key, 'A', -30000) end";
        server.say(&["EVAL", age, "0"]);
        chain.write(&journal, "m1", 1, begin()).await;
        assert_eq!(server.say(&["KEYS", "*:m"]).lines().count(), 255);
        let parts = journal.back_up_moment().await.unwrap().unwrap();
        let place = tempfile::tempdir().unwrap();
        assert_eq!(receive(parts, &place).await.unwrap().heads("order", None, 9).await.unwrap().len(), 1);
    });
    reader.block_on(expect_failure(parts, "its node was silent"));
}

#[test]
#[ignore = "full: redis"]
fn a_backup_notices_a_node_that_saves_nothing() {
    let (server, writer, reader) = (Server::start(), build_runtime(), build_runtime());
    // The leases of 0.4 lack two fields.
    let own = Library::default();
    let text = own.text().replace(own.name(), "syncline_v4").replace(own.hash(), "@HASH@");
    let text = text.replace("'v', epoch", "'x', epoch").replace("keys[1], 'g'", "keys[1], 'y'");
    let library = Library::new("syncline_v4", &text);
    let older = writer.block_on(open(RedisOptions { library, ..server.options_patient() }));
    let journal = writer.block_on(open(server.options_patient()));
    let take_one = || writer.block_on(older.acquire(&[ShardId(9)], &NodeId("old".into()))).unwrap();

    take_one();
    assert!(writer.block_on(journal.back_up_moment()).unwrap().is_none());
    assert_eq!(server.say(&["KEYS", "*:m"]), "");

    writer.block_on(take_all(&*journal));
    let parts = begin_backup(&reader, server.options_patient());
    let grants = take_one();
    writer.block_on(older.release(&grants)).unwrap();
    writer.block_on(take_all(&*journal));
    reader.block_on(expect_failure(parts, "a node of release 0.4 took a shard"));

    let parts = begin_backup(&reader, server.options_patient());
    reader.block_on(receive(parts, &tempfile::tempdir().unwrap())).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
#[ignore = "full: redis"]
async fn lack_of_memory_ends_the_backup_and_not_the_writes() {
    let server = Server::start();
    let journal = open(server.options_patient()).await;
    take_all(&*journal).await;
    let mut chains = write_ballast(&journal).await;
    let parts = journal.back_up_moment().await.unwrap().unwrap();
    join_all(chains.iter_mut().map(|chain| chain.write(&journal, "m2", 2, vec![]))).await;
    let used = journal.memory().await.unwrap().unwrap().used;
    server.say(&["CONFIG", "SET", "maxmemory", &(used / 10 * 11).to_string()]);
    server.until("KEYS *:m", str::is_empty);
    expect_failure(parts, "raise `maxmemory`").await;
    chains[0].write(&journal, "m3", 3, vec![]).await;

    // A server that is full has nothing to save, so it can be backed up.
    server.say(&["CONFIG", "SET", "maxmemory", "1mb"]);
    receive(journal.back_up_moment().await.unwrap().unwrap(), &tempfile::tempdir().unwrap()).await.unwrap();
}

#[tokio::test]
#[ignore = "full: redis"]
async fn a_failover_ends_the_backup_and_frees_its_mark() {
    let (mut primary, replica) = pair();
    let urls = vec![primary.url(), replica.url()];
    let journal = open(RedisOptions { urls, ..primary.options_patient() }).await;
    take_all(&*journal).await;
    write_ballast(&journal).await;
    let parts = journal.back_up_moment().await.unwrap().unwrap();
    primary.until_replicated(&replica);
    primary.kill();
    replica.say(&["REPLICAOF", "NO", "ONE"]);
    expect_failure(parts, "a Redis server was replaced").await;
    assert_eq!(replica.say(&["KEYS", "*:m"]), "");
}

//! Server restarts: acknowledged writes survive, and writes in flight are resolved.

use std::sync::Arc;
use std::time::Duration;

use syncline_base::codec;
use syncline_journal::redis::{Redis, RedisOptions};
use syncline_journal::{AppendResult, EntityStore as _, Error, SharedJournal};
use syncline_model::record::Hash;

use super::retry;
use crate::kit::{Chain, id, take_all};
use crate::server::Server;

/// The callers' view of one entity.
struct Writer {
    chain: Chain,
    acked: u64,
}

impl Writer {
    fn new(name: &str) -> Self {
        Self { chain: Chain::new(name), acked: 0 }
    }

    /// Appends until the store stops answering. An append with an unknown outcome is looked up, as the host
    /// does.
    async fn write(&mut self, journal: &SharedJournal, messages: usize) -> Result<(), Error> {
        for _ in 0..messages {
            let append = self.chain.next(&format!("m{}", self.chain.seq), 1, vec![]);
            let appended = journal.append(append.clone()).await?;
            assert_eq!(appended, AppendResult::Written);
            self.chain.follow(&append);
            self.acked = self.chain.seq;
        }
        Ok(())
    }

    /// Checks that the store holds all acknowledged appends, plus at most the one that was in flight.
    async fn check(&mut self, journal: &SharedJournal) {
        let tail = journal.load(&self.chain.entity).await.unwrap().tail;
        let mut prev = Hash::default();
        for (place, frame) in tail.iter().enumerate() {
            let record = codec::decode_record(frame).unwrap();
            assert_eq!((record.seq, record.prev), (place as u64 + 1, prev));
            prev = codec::record_hash(frame).unwrap();
        }
        let found = tail.len() as u64;
        assert!((self.acked..=self.acked + 1).contains(&found), "{found} of {}", self.acked);
        (self.chain.seq, self.chain.hash) = (found, prev);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "full: redis"]
async fn acknowledged_writes_survive_the_death_of_the_server_under_load() {
    let mut server = Server::start();
    let journal: SharedJournal = Redis::open(server.options()).await.unwrap();
    take_all(&*journal).await;
    let mut writers: Vec<_> = (0..32).map(|n| Writer::new(&format!("order/{n}"))).collect();
    for round in 0..5 {
        let mut tasks = tokio::task::JoinSet::new();
        let (progress, mut busy) = tokio::sync::watch::channel(());
        for mut writer in std::mem::take(&mut writers) {
            let (journal, progress) = (journal.clone(), progress.clone());
            tasks.spawn(async move {
                while writer.write(&journal, 1).await.is_ok() {
                    progress.send_replace(());
                }
                writer
            });
        }
        for _ in 0..200 {
            busy.changed().await.unwrap();
        }
        server.kill();
        while let Some(writer) = tasks.join_next().await {
            writers.push(writer.unwrap());
        }
        server.restart();
        let acked: u64 = writers.iter().map(|writer| writer.acked).sum();
        for writer in &mut writers {
            retry(async || journal.load(&writer.chain.entity).await).await.unwrap();
            writer.check(&journal).await;
        }
        assert!(acked > 200 * (round + 1), "{acked}");
    }
}

#[tokio::test]
#[ignore = "full: redis"]
async fn a_connection_that_breaks_loses_no_call_and_repeats_none() {
    let server = Server::start();
    let journal: SharedJournal = Redis::open(server.options_patient()).await.unwrap();
    take_all(&*journal).await;
    let mut writer = Writer::new("order/a");
    for _ in 0..20 {
        let cut = tokio::task::spawn_blocking({
            let port = server.port;
            move || crate::server::say(port, &["CLIENT", "KILL", "TYPE", "normal", "SKIPME", "yes"])
        });
        // Whichever connection is cut, none of these appends fails and none is applied twice.
        writer.write(&journal, 20).await.unwrap();
        cut.await.unwrap();
    }
    writer.check(&journal).await;
    assert_eq!(writer.chain.seq, 400);
}

#[tokio::test]
#[ignore = "full: redis"]
async fn an_unresponsive_store_is_reported_in_time_and_recovers() {
    let server =
        Server::with(&["--appendonly", "yes", "--appendfsync", "always", "--enable-debug-command", "yes"]);
    let options = RedisOptions {
        response_timeout: Duration::from_secs(1),
        patience: Duration::from_secs(2),
        ..server.options()
    };
    let journal: SharedJournal = Redis::open(options).await.unwrap();
    take_all(&*journal).await;
    let mut writer = Writer::new("order/a");
    writer.write(&journal, 3).await.unwrap();
    let port = server.port;
    let asleep = tokio::task::spawn_blocking(move || crate::server::say(port, &["DEBUG", "SLEEP", "8"]));
    let refused = loop {
        match writer.write(&journal, 1).await {
            Ok(()) => tokio::task::yield_now().await,
            Err(error) => break error,
        }
    };
    assert!(refused.is_transient(), "{refused}");
    asleep.await.unwrap();
    retry(async || journal.load(&writer.chain.entity).await).await.unwrap();
    writer.check(&journal).await;
    writer.write(&journal, 3).await.unwrap();
}

#[tokio::test]
#[ignore = "full: redis"]
async fn a_full_store_accepts_nothing_and_loses_nothing() {
    let server = Server::start();
    let journal: SharedJournal = Redis::open(server.options()).await.unwrap();
    take_all(&*journal).await;
    let mut writer = Writer::new("order/a");
    writer.write(&journal, 3).await.unwrap();
    server.say(&["CONFIG", "SET", "maxmemory", "1mb"]);
    let refused = writer.write(&journal, 1).await.unwrap_err();
    assert!(refused.to_string().contains("OOM"), "{refused}");
    writer.check(&journal).await;
    assert_eq!(writer.chain.seq, 3, "nothing of it was written");
    server.say(&["CONFIG", "SET", "maxmemory", "0"]);
    writer.write(&journal, 3).await.unwrap();
}

#[tokio::test]
#[ignore = "full: redis"]
async fn leases_keep_others_out_until_they_run_out() {
    let server = Server::start();
    let lease = Duration::from_secs(4);
    let open = async |node: &'static str, boot| {
        let redis = Redis::open(RedisOptions { lease, boot, ..server.options() }).await.unwrap();
        (redis, syncline_model::id::NodeId(node.into()))
    };
    let (a, a_name) = open("a", 1).await;
    let (b, b_name) = open("b", 1).await;
    let shards = [id("order/a").shard(), id("order/b").shard()];
    let grants = a.acquire(&shards, &a_name).await.unwrap();
    assert_eq!(grants.len(), 2);
    assert_eq!(b.acquire(&shards, &b_name).await.unwrap(), []);
    // A restarted node takes its shards at once, and its previous incarnation does not get them back.
    let (later, _) = open("a", 2).await;
    let again = later.acquire(&shards[..1], &a_name).await.unwrap();
    assert_eq!((again.len(), again[0].epoch.0), (1, 2));
    assert_eq!(a.acquire(&shards[..1], &a_name).await.unwrap(), []);
    assert!(matches!(a.renew(&grants[..1]).await[0], Err(Error::Fenced { .. })));
    // A released shard is free at once; one that is not renewed is free when its lease expires by the
    // server's clock.
    a.release(&grants[1..]).await.unwrap();
    assert_eq!(b.acquire(&shards[1..], &b_name).await.unwrap().len(), 1);
    let holdings = b.holdings().await.unwrap();
    let of = |shard: syncline_model::id::ShardId| holdings[usize::from(shard.0)].clone();
    assert_eq!((of(shards[0]).node, of(shards[0]).boot), (Some(a_name.clone()), 2));
    assert_eq!(of(shards[1]).node, Some(b_name.clone()));
    while b.acquire(&shards[..1], &b_name).await.unwrap().is_empty() {
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    let renewed = later.renew(&again).await;
    assert!(matches!(renewed[0], Err(Error::Fenced { .. })), "{renewed:?}");
    let _kept: Arc<Redis> = b;
}

#[tokio::test]
#[ignore = "full: redis"]
async fn a_store_keeps_the_name_that_its_first_node_gave_it_until_it_is_wiped() {
    let server = Server::start();
    let open = async |genesis: &str| {
        Redis::open(RedisOptions { genesis: genesis.to_owned(), ..server.options() })
            .await
            .unwrap()
            .genesis()
            .to_owned()
    };
    assert_eq!((open("first").await, open("second").await), ("first".to_owned(), "first".to_owned()));
    server.say(&["FLUSHALL"]);
    assert_eq!(open("third").await, "third");
    server.say(&["HSET", "{test}:store", "shards", "64"]);
    let Err(Error::Open(refused)) = Redis::open(server.options()).await else { panic!("it was opened") };
    assert!(refused.contains("has 64 shards") && refused.contains("256"), "{refused}");
}

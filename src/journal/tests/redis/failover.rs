//! Failover to a replica that lacks the last writes. Acknowledged records are written again, or the loss is
//! reported; it is never silent.

use std::time::Duration;

use syncline_journal::redis::{DurabilityTier, Redis, RedisOptions};
use syncline_journal::{AppendResult, EntitySnapshot, Error, Grant, SharedJournal};
use syncline_model::id::{Epoch, NodeId, ShardId};

use super::{retry, write_once};
use crate::kit::{Chain, take_all};
use crate::server::{Server, pair};

fn promote(primary: &mut Server, replica: &Server) {
    primary.kill();
    replica.say(&["REPLICAOF", "NO", "ONE"]);
}

fn options(primary: &Server, replica: &Server) -> RedisOptions {
    RedisOptions {
        urls: vec![primary.url(), replica.url()],
        patience: Duration::from_millis(500),
        ..primary.options()
    }
}

/// Retries an append until the journal answers for the entity again, and returns that answer.
async fn answer(journal: &SharedJournal, chain: &Chain) -> Result<AppendResult, Error> {
    retry(async || journal.append(chain.next("after", 9, vec![])).await).await
}

/// Appends one more record, and checks that the store then has it and all earlier ones.
async fn assert_written_once(journal: &SharedJournal, chain: &Chain, records: usize) {
    write_once(journal, &chain.next("after", 9, vec![])).await;
    assert_eq!(journal.load(&chain.entity).await.unwrap().tail.len(), records, "{}", chain.entity);
}

#[tokio::test]
#[ignore = "full: redis"]
async fn the_tail_that_a_promoted_replica_lacks_is_written_again() {
    let (mut primary, replica) = pair();
    let options = RedisOptions { urls: vec![primary.url(), replica.url()], ..primary.options_patient() };
    let journal: SharedJournal = Redis::open(options).await.unwrap();
    take_all(&*journal).await;
    let mut chains: Vec<_> = (0..20).map(|n| Chain::new(&format!("order/{n}"))).collect();
    for chain in &mut chains {
        chain.write(&journal, "before", 1, vec![]).await;
    }
    primary.until_replicated(&replica);
    // From here on the replica receives no writes.
    replica.cut_off();
    for chain in &mut chains {
        for n in 0..3 {
            chain.write(&journal, &format!("m{n}"), 2, vec![]).await;
        }
    }
    promote(&mut primary, &replica);
    for chain in &chains {
        assert_written_once(&journal, chain, 5).await;
    }
}

#[tokio::test]
#[ignore = "full: redis"]
async fn a_server_that_returns_at_its_address_with_older_data_gets_the_lost_tail() {
    let (mut primary, replica) = pair();
    let journal: SharedJournal = Redis::open(primary.options_patient()).await.unwrap();
    take_all(&*journal).await;
    primary.until_replicated(&replica);
    replica.cut_off();
    let mut chain = Chain::new("order/a");
    chain.write(&journal, "lost", 1, vec![]).await;
    promote(&mut primary, &replica);
    primary.restart_behind(&replica);
    primary.say(&["REPLICAOF", "NO", "ONE"]);
    // Address and epochs are the same, so only the server's identity can show the loss.
    assert_eq!(retry(async || journal.load(&chain.entity).await).await.unwrap().tail.len(), 1);
}

#[tokio::test]
#[ignore = "full: redis"]
async fn a_lost_run_is_written_again_and_a_replicated_one_is_not() {
    let (mut primary, replica) = pair();
    let options = RedisOptions { urls: vec![primary.url(), replica.url()], ..primary.options_patient() };
    let journal: SharedJournal = Redis::open(options).await.unwrap();
    take_all(&*journal).await;
    let mut chain = Chain::new("order/a");
    journal.append_run(super::build_run(&mut chain, &["m1", "m2", "m3"])).await.unwrap();
    primary.until_replicated(&replica);
    replica.cut_off();
    let run = super::build_run(&mut chain, &["m4", "m5", "m1", "m6"]);
    chain.follow(&run[1]);
    assert_eq!(journal.append_run(run).await.unwrap().len(), 3);
    promote(&mut primary, &replica);
    answer(&journal, &chain).await.unwrap();
    assert_eq!(journal.load(&chain.entity).await.unwrap().tail.len(), 6);
}

#[tokio::test]
#[ignore = "full: cluster"]
async fn a_loss_that_is_older_than_the_tail_makes_the_shard_suspect() {
    let (mut primary, replica) = pair();
    let journal: SharedJournal = Redis::open(options(&primary, &replica)).await.unwrap();
    take_all(&*journal).await;
    let (mut kept, mut lost) = (Chain::new("order/kept"), Chain::new("order/lost"));
    kept.write(&journal, "m1", 1, vec![]).await;
    primary.until_replicated(&replica);
    replica.cut_off();
    lost.write(&journal, "m1", 1, vec![]).await;
    tokio::time::pause();
    tokio::time::advance(Duration::from_secs(31)).await;
    tokio::time::resume();
    kept.write(&journal, "m2", 2, vec![]).await;
    promote(&mut primary, &replica);
    let said = answer(&journal, &Chain::new("order/lost")).await;
    assert!(
        matches!(&said, Err(Error::Suspect { why, .. }) if why.contains("gone back further")),
        "{said:?}"
    );
    assert_written_once(&journal, &kept, 3).await;
}

#[tokio::test]
#[ignore = "full: cluster"]
async fn no_node_uses_either_of_two_primaries() {
    let (primary, replica) = pair();
    let journal: SharedJournal = Redis::open(options(&primary, &replica)).await.unwrap();
    take_all(&*journal).await;
    let mut chain = Chain::new("order/a");
    chain.write(&journal, "m1", 1, vec![]).await;
    primary.until_replicated(&replica);
    replica.say(&["REPLICAOF", "NO", "ONE"]);
    let refused = Redis::open(options(&replica, &primary)).await.unwrap_err();
    assert!(
        refused.is_transient() && refused.to_string().contains("each say that they are the primary"),
        "{refused}"
    );
    // The node that runs stops too, since another one may reach only the second server.
    let stopped = async {
        while journal.notes().await.is_ok() {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(20), stopped).await.unwrap();
    assert!(journal.append(chain.next("m2", 2, vec![])).await.unwrap_err().is_transient());
    primary.follow(&replica);
    assert_written_once(&journal, &chain, 2).await;
    // Two addresses of one server are one primary.
    let urls = vec![replica.url(), replica.url().replace("127.0.0.1", "localhost")];
    Redis::open(RedisOptions { urls, ..replica.options() }).await.unwrap();
}

#[tokio::test]
#[ignore = "full: cluster"]
async fn a_planned_switchover_behind_one_address_is_followed() {
    let (primary, replica) = pair();
    // Like a Kubernetes Service: new connections go to the current primary, and old ones stay where they are.
    let (listener, target) = (
        tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap(),
        tokio::sync::watch::Sender::new(primary.port),
    );
    let urls = vec![format!("redis://{}", listener.local_addr().unwrap())];
    let current = target.subscribe();
    tokio::spawn(async move {
        while let Ok((mut client, _)) = listener.accept().await {
            let port = *current.borrow();
            let mut server = tokio::net::TcpStream::connect(("127.0.0.1", port)).await.unwrap();
            tokio::spawn(async move { tokio::io::copy_bidirectional(&mut client, &mut server).await });
        }
    });
    let journal: SharedJournal = Redis::open(RedisOptions { urls, ..primary.options() }).await.unwrap();
    take_all(&*journal).await;
    let mut chains: Vec<_> = (0..20).map(|n| Chain::new(&format!("order/{n}"))).collect();
    for chain in &mut chains {
        chain.write(&journal, "before", 1, vec![]).await;
    }
    assert_eq!(primary.say(&["FAILOVER"]), "OK");
    primary.until("INFO", |info| info.contains("role:slave") && info.contains("no-failover"));
    target.send_replace(replica.port);
    for chain in &chains {
        assert_written_once(&journal, chain, 2).await;
    }
}

#[tokio::test]
#[ignore = "full: cluster"]
async fn an_epoch_that_a_promoted_replica_lacks_is_replaced_by_a_higher_one() {
    let (mut primary, replica) = pair();
    let journal: SharedJournal = Redis::open(options(&primary, &replica)).await.unwrap();
    take_all(&*journal).await;
    let mut chain = Chain::new("order/a");
    chain.write(&journal, "before", 1, vec![]).await;
    primary.until_replicated(&replica);
    replica.cut_off();
    // A new epoch that only the primary knows, and a record under it.
    let shard = chain.entity.shard();
    let grant = journal.acquire(&[shard], &NodeId("n1".into())).await.unwrap()[0];
    chain.epoch = grant.epoch;
    chain.write(&journal, "m1", 2, vec![]).await;
    promote(&mut primary, &replica);
    // The holder of the lost epoch is fenced and must acquire a higher one, so no other node can get the same
    // number.
    let Err(Error::Fenced { current, .. }) = answer(&journal, &chain).await else { panic!("it went on") };
    assert!(current > grant.epoch, "{current} after {}", grant.epoch);
    let again = journal.acquire(&[shard], &NodeId("n1".into())).await.unwrap()[0];
    assert!(again.epoch > current);
    chain.epoch = again.epoch;
    assert_written_once(&journal, &chain, 3).await;
}

#[tokio::test]
#[ignore = "full: redis"]
async fn a_wiped_store_accepts_no_writes_until_a_person_accepts_the_loss() {
    let mut server = Server::start();
    let journal: SharedJournal = Redis::open(server.options()).await.unwrap();
    take_all(&*journal).await;
    let mut chain = Chain::new("order/a");
    chain.write(&journal, "m1", 1, vec![]).await;
    server.say(&["FLUSHALL"]);
    server.kill();
    server.restart();
    // The shard's epoch was raised above the known one, so its old owner is fenced first.
    let Err(Error::Fenced { .. }) = answer(&journal, &chain).await else { panic!("it went on") };
    let shard = chain.entity.shard();
    let mut fresh = Chain::new("order/a");
    fresh.epoch = journal.acquire(&[shard], &NodeId("n1".into())).await.unwrap()[0].epoch;
    let Err(Error::Suspect { why, .. }) = answer(&journal, &fresh).await else { panic!("it went on") };
    assert!(why.contains("nothing of the shard is left"), "{why}");
    let suspect = journal.holdings().await.unwrap()[usize::from(shard.0)].suspect.clone();
    assert_eq!(suspect, Some(why));
    journal.accept_data_loss(shard).await.unwrap();
    assert_written_once(&journal, &fresh, 1).await;
}

/// The server process stays the same, so only its answers reveal that the data is gone.
#[tokio::test]
#[ignore = "full: redis"]
async fn a_store_wiped_under_its_nodes_is_noticed_by_a_shards_holder_and_by_its_next_owner() {
    let server = Server::start();
    let journal: SharedJournal = Redis::open(server.options()).await.unwrap();
    let grants = take_all(&*journal).await;
    let mut chain = Chain::new("order/a");
    chain.write(&journal, "m1", 1, vec![]).await;
    let shard = chain.entity.shard();
    let suspect = async || journal.holdings().await.unwrap()[usize::from(shard.0)].suspect.clone();

    server.say(&["FLUSHALL"]);
    let renewed = journal.renew(&grants[usize::from(shard.0)..=usize::from(shard.0)]).await;
    assert!(matches!(&renewed[0], Err(Error::Unavailable(_))), "{renewed:?}");
    let began = tokio::time::Instant::now();
    while suspect().await.is_none() {
        assert!(began.elapsed() < Duration::from_secs(20), "the holder has not noticed the empty store");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }

    // Another node has only heard of the epoch, and connects to an empty store.
    let empty = Server::start();
    let other: SharedJournal = Redis::open(empty.options()).await.unwrap();
    other.raise_epochs(&[Grant { shard, epoch: Epoch(7) }]);
    let mut fresh = Chain::new("order/a");
    fresh.epoch = other.acquire(&[shard], &NodeId("n2".into())).await.unwrap()[0].epoch;
    assert!(fresh.epoch > Epoch(7));
    let refused = other.append(fresh.next("m2", 2, vec![])).await;
    assert!(
        matches!(&refused, Err(Error::Suspect { why, .. }) if why.contains("under epoch 7")),
        "{refused:?}"
    );
}

#[tokio::test]
#[ignore = "full: cluster"]
async fn a_write_that_replicas_lack_is_not_acknowledged() {
    let (primary, replica) = pair();
    let tier = DurabilityTier::Replicated { replicas: 1, wait: Duration::from_millis(200), flushed: false };
    let journal: SharedJournal =
        Redis::open(RedisOptions { tier, ..options(&primary, &replica) }).await.unwrap();
    take_all(&*journal).await;
    let mut chain = Chain::new("order/a");
    chain.write(&journal, "m1", 1, vec![]).await;
    // The replica is there but does not answer.
    replica.stop();
    let refused = journal.append(chain.next("m2", 2, vec![])).await;
    let Err(Error::Unavailable(text)) = refused else { panic!("{refused:?}") };
    assert!(text.contains("0 of 1 replicas have it"), "{text}");
    replica.resume();
    // The record is on the primary, as resending the message shows.
    let again = loop {
        match journal.append(chain.next("m2", 2, vec![])).await {
            Err(error) if error.is_transient() => {}
            answer => break answer.unwrap(),
        }
    };
    assert!(matches!(again, AppendResult::Duplicate(_)), "{again:?}");
}

/// A second node on the same store.
async fn other(primary: &Server, replica: &Server) -> SharedJournal {
    Redis::open(RedisOptions { boot: 2, ..options(primary, replica) }).await.unwrap()
}

/// Acquires a shard as soon as the store is available and the shard is free.
async fn take(journal: &SharedJournal, shard: ShardId, node: &str) -> Epoch {
    let began = tokio::time::Instant::now();
    loop {
        match journal.acquire(&[shard], &NodeId(node.into())).await.as_deref() {
            Ok([grant]) => return grant.epoch,
            answer => assert!(began.elapsed() < Duration::from_secs(20), "{answer:?}"),
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

/// Waits until the entity has `count` records. Polls the holdings as real nodes do, which is how they notice
/// a changed server.
async fn until_records(nodes: [&SharedJournal; 2], chain: &Chain, count: usize) {
    let began = tokio::time::Instant::now();
    let [first, journal] = nodes;
    loop {
        let _ = first.holdings().await;
        let found = journal.load(&chain.entity).await.map(|loaded| loaded.tail.len());
        if found.as_ref().is_ok_and(|found| *found == count) {
            return;
        }
        assert!(began.elapsed() < Duration::from_secs(20), "{} has {found:?}, not {count}", chain.entity);
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

#[tokio::test]
#[ignore = "full: cluster"]
async fn an_epoch_granted_twice_belongs_to_the_second_node_and_the_firsts_tail_is_not_lost() {
    let (mut primary, replica) = pair();
    let first: SharedJournal = Redis::open(options(&primary, &replica)).await.unwrap();
    let mut chain = Chain::new("order/a");
    let shard = chain.entity.shard();
    primary.until_replicated(&replica);
    replica.cut_off();
    chain.epoch = take(&first, shard, "n1").await;
    chain.write(&first, "m1", 1, vec![]).await;
    promote(&mut primary, &replica);
    // The promoted replica has never heard of the grant, and gives the same epoch to another node.
    let second = other(&replica, &replica).await;
    assert_eq!(take(&second, shard, "n2").await, chain.epoch);
    until_records([&first, &second], &chain, 1).await;
    let refused = first.renew(&[Grant { shard, epoch: chain.epoch }]).await.remove(0);
    assert!(matches!(refused, Err(Error::Fenced { .. })), "{refused:?}");
    chain.write(&second, "m2", 2, vec![]).await;
}

#[tokio::test]
#[ignore = "full: cluster"]
async fn writes_acknowledged_just_before_a_release_are_written_again_by_the_former_holder() {
    for is_taken in [true, false] {
        let (mut primary, replica) = pair();
        let first: SharedJournal = Redis::open(options(&primary, &replica)).await.unwrap();
        let second = other(&primary, &replica).await;
        let mut chain = Chain::new("order/a");
        let shard = chain.entity.shard();
        chain.epoch = take(&first, shard, "n1").await;
        chain.write(&first, "m1", 1, vec![]).await;
        primary.until_replicated(&replica);
        replica.cut_off();
        chain.write(&first, "m2", 2, vec![]).await;
        first.release(&[Grant { shard, epoch: chain.epoch }]).await.unwrap();
        if is_taken {
            chain.epoch = take(&second, shard, "n2").await;
        }
        promote(&mut primary, &replica);
        until_records([&first, &second], &chain, 2).await;
        chain.epoch = take(&second, shard, "n2").await;
        chain.write(&second, "m3", 3, vec![]).await;
    }
}

/// Loses the record of the message `m2` in a promotion. The next holder writes `instead`, before the former one notices.
async fn assert_fork_is_noticed(instead: &[&str]) {
    let (mut primary, replica) = pair();
    let first: SharedJournal = Redis::open(options(&primary, &replica)).await.unwrap();
    let mut chain = Chain::new("order/a");
    let shard = chain.entity.shard();
    chain.epoch = take(&first, shard, "n1").await;
    chain.write(&first, "m1", 1, vec![]).await;
    primary.until_replicated(&replica);
    replica.cut_off();
    let mut fork = chain.clone();
    chain.write(&first, "m2", 2, vec![]).await;
    first.release(&[Grant { shard, epoch: chain.epoch }]).await.unwrap();
    replica.say(&["REPLICAOF", "NO", "ONE"]);
    // The node that acquires the shard on the promoted replica does not know of the lost tail, and continues
    // from what is stored.
    let second = other(&replica, &replica).await;
    fork.epoch = take(&second, shard, "n2").await;
    for message in instead {
        fork.write(&second, message, 3, vec![]).await;
    }
    primary.kill();
    let began = tokio::time::Instant::now();
    let why = loop {
        let more = fork.next(&format!("fork-{}", fork.seq), 4, vec![]);
        match second.append(more.clone()).await {
            Err(Error::Suspect { why, .. }) => break why,
            Ok(AppendResult::Written) => fork.follow(&more),
            answer => panic!("{answer:?}"),
        }
        assert!(began.elapsed() < Duration::from_secs(20), "nobody is told");
        let _ = first.holdings().await;
        tokio::time::sleep(Duration::from_millis(20)).await;
    };
    assert!(why.contains("does not fit any more"), "{why}");
}

#[tokio::test]
#[ignore = "full: cluster"]
async fn a_former_holders_tail_that_no_longer_fits_makes_the_shard_suspect() {
    assert_fork_is_noticed(&["other"]).await;
}

#[tokio::test]
#[ignore = "full: redis"]
async fn a_replaced_record_is_noticed_though_its_message_came_again() {
    // In the first case, the calls of `other` get the idempotency keys that those of the lost record have used.
    assert_fork_is_noticed(&["other", "m2"]).await;
    assert_fork_is_noticed(&["m2"]).await;
}

#[tokio::test]
#[ignore = "full: redis"]
async fn a_trimmed_record_is_not_taken_for_a_replaced_one() {
    let (mut primary, replica) = pair();
    let journal: SharedJournal = Redis::open(options(&primary, &replica)).await.unwrap();
    take_all(&*journal).await;
    let mut chain = Chain::new("order/a");
    for message in ["m1", "m2", "m3", "m4"] {
        chain.write(&journal, message, 1, vec![]).await;
    }
    let snapshot = EntitySnapshot { seq: chain.seq, hash: chain.hash, frame: "s".into() };
    journal.save_snapshot(chain.epoch, &chain.entity, snapshot).await.unwrap();
    assert_eq!(journal.trim(chain.epoch, &chain.entity, 2).await.unwrap(), 2);
    primary.until_replicated(&replica);
    promote(&mut primary, &replica);
    assert_written_once(&journal, &chain, 1).await;
}

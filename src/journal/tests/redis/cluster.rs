//! A Redis Cluster: shards are spread over several masters, and slots move.

use std::process::Command;
use std::time::Duration;

use syncline_journal::redis::{Redis, RedisOptions};
use syncline_journal::{ExceptionFilter, SharedJournal};
use syncline_model::decision::ExceptionClass;

use super::{retry, write_once};
use crate::kit::{Chain, at, emit_effect, open_exception, take_all, timer};
use crate::server::{Server, three_masters, three_masters_with_replicas};

fn options(servers: &[Server]) -> RedisOptions {
    RedisOptions { cluster_mode: true, patience: Duration::from_secs(5), ..servers[0].options() }
}

#[tokio::test]
#[ignore = "full: cluster"]
async fn data_on_several_masters_forms_one_store() {
    let servers = three_masters();
    let journal: SharedJournal = Redis::open(options(&servers)).await.unwrap();
    take_all(&*journal).await;
    let mut chains: Vec<_> = (0..100).map(|n| Chain::new(&format!("order/{n:03}"))).collect();
    for (n, chain) in (0..).zip(&mut chains) {
        let changes =
            vec![emit_effect(1, 0, "erp", n), timer("t", n), open_exception(16, ExceptionClass::Hold)];
        chain.write(&journal, "m1", 1, changes).await;
    }
    let due = journal.due_effects("erp", at(9), 100).await.unwrap();
    assert_eq!(
        due.iter().map(|row| row.progress.due).collect::<Vec<_>>(),
        (0..=9).map(at).collect::<Vec<_>>()
    );
    assert_eq!(journal.next_effect("erp", at(9)).await.unwrap(), Some(at(10)));
    assert_eq!(journal.list_effects_from("erp", at(5), 5).await.unwrap(), due[5..]);
    for server in &servers {
        server.say(&["CONFIG", "SET", "maxmemory", "100mb"]);
    }
    let usage = journal.measure_servers().await.unwrap();
    let shares: Vec<u64> = usage.iter().map(|server| server.census.values().sum()).collect();
    assert!(shares.len() == servers.len() && !shares.contains(&0), "{usage:?}");
    assert_eq!(shares.iter().sum::<u64>(), journal.census().await.unwrap().values().sum::<u64>());
    assert_eq!(journal.due_timers(at(99), 1000).await.unwrap().len(), 100);
    assert_eq!(journal.depths().await.unwrap()["erp"].waiting, 100);
    let heads = journal.heads("order", Some("089"), 100).await.unwrap();
    assert_eq!(heads.iter().map(|head| head.entity.key()).collect::<Vec<_>>()[..2], ["090", "091"]);
    let page = ExceptionFilter { limit: 7, ..ExceptionFilter::default() };
    assert_eq!(journal.exceptions(&page).await.unwrap().len(), 7);
    let keys: Vec<u64> = servers.iter().map(|server| server.say(&["DBSIZE"]).parse().unwrap()).collect();
    assert!(keys.iter().all(|keys| *keys > 100), "each master holds a part: {keys:?}");
}

#[tokio::test]
#[ignore = "full: cluster"]
async fn slots_that_move_are_followed() {
    let servers = three_masters();
    let journal: SharedJournal = Redis::open(options(&servers)).await.unwrap();
    take_all(&*journal).await;
    let mut chains: Vec<_> = (0..60).map(|n| Chain::new(&format!("order/{n}"))).collect();
    for chain in &mut chains {
        chain.write(&journal, "m1", 1, vec![]).await;
    }
    let id = |server: &Server| server.say(&["CLUSTER", "MYID"]);
    let moved = Command::new("redis-cli")
        .args(["--cluster", "reshard", &format!("127.0.0.1:{}", servers[0].port)])
        .args(["--cluster-from", &id(&servers[0]), "--cluster-to", &id(&servers[1])])
        .args(["--cluster-slots", "2000", "--cluster-yes"])
        .output()
        .unwrap();
    assert!(moved.status.success(), "{}", String::from_utf8_lossy(&moved.stdout));
    for chain in &mut chains {
        write_once(&journal, &chain.next("m2", 2, vec![])).await;
        assert_eq!(journal.load(&chain.entity).await.unwrap().tail.len(), 2);
    }
}

#[tokio::test]
#[ignore = "full: cluster"]
async fn an_append_is_whole_or_absent_whichever_key_of_its_slot_has_moved() {
    let servers = three_masters();
    let patience = Duration::from_millis(100);
    let journal: SharedJournal = Redis::open(RedisOptions { patience, ..options(&servers) }).await.unwrap();
    take_all(&*journal).await;
    for (n, moved) in ["x", "n", "t", "o:erp"].into_iter().enumerate() {
        let mut chain = Chain::new(&format!("order/{n}"));
        let mut first = chain.next("m1", 1, vec![emit_effect(1, 0, "erp", 5), timer("t", 5)]);
        first.rows.tallies.push("n1/crm/applied".to_owned());
        write_once(&journal, &first).await;
        chain.follow(&first);
        let key = format!("{{test.s{}}}:{moved}", chain.entity.shard());
        let slot = servers[0].say(&["CLUSTER", "KEYSLOT", &key]);
        let from = servers.iter().position(|server| server.say(&["EXISTS", &key]) == "1").unwrap();
        let (from, to) = (&servers[from], &servers[(from + 1) % 3]);
        let id = |server: &Server| server.say(&["CLUSTER", "MYID"]);
        let migrate = |key: &str| {
            assert_eq!(from.say(&["MIGRATE", "127.0.0.1", &to.port.to_string(), key, "0", "5000"]), "OK");
        };
        to.say(&["CLUSTER", "SETSLOT", &slot, "IMPORTING", &id(from)]);
        from.say(&["CLUSTER", "SETSLOT", &slot, "MIGRATING", &id(to)]);
        migrate(&key);

        let chain = chain.now("open");
        let second = chain.next("m2", 2, vec![emit_effect(2, 0, "erp", 6), timer("t", 6)]);
        assert!(journal.append(second.clone()).await.unwrap_err().is_transient(), "{moved}");
        from.say(&["CLUSTER", "GETKEYSINSLOT", &slot, "100"]).lines().for_each(migrate);
        for server in [to].into_iter().chain(&servers) {
            server.say(&["CLUSTER", "SETSLOT", &slot, "NODE", &id(to)]);
        }
        let records = async || retry(async || journal.records(&chain.entity, 1, 9).await).await.unwrap();
        assert_eq!(records().await, std::slice::from_ref(&first.frame), "{moved}");
        write_once(&journal, &second).await;
        assert_eq!(records().await, [first.frame, second.frame], "{moved}");
    }
}

#[tokio::test]
#[ignore = "full: cluster"]
async fn replicated_writes_survive_the_loss_of_the_master() {
    let mut servers = three_masters_with_replicas();
    let options = RedisOptions { cluster_mode: true, ..servers[0].options_replicated(1) };
    let patience = Duration::from_secs(30);
    let journal: SharedJournal = Redis::open(RedisOptions { patience, ..options }).await.unwrap();
    take_all(&*journal).await;
    let mut chains: Vec<_> = (0..60).map(|n| Chain::new(&format!("order/{n}"))).collect();
    for chain in &mut chains {
        chain.write(&journal, "m1", 1, vec![]).await;
    }
    servers[0].kill();
    let masters = || servers[1..].iter().filter(|server| server.say(&["ROLE"]).starts_with("master"));
    while masters().count() < 3 {
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    // The new master has no replica yet, so it acknowledges nothing. The waiting callers must not poll it
    // constantly.
    let of = |server: &Server| {
        let stats = server.say(&["INFO", "commandstats"]);
        let info = stats.lines().find_map(|line| line.strip_prefix("cmdstat_info:calls="));
        info.map_or(0, |rest| rest.split(',').next().unwrap().parse::<u64>().unwrap())
    };
    let looks = || servers[1..].iter().map(of).sum::<u64>();
    let many = tokio::spawn({
        let journal = journal.clone();
        async move { journal.holdings().await }
    });
    let before = looks();
    tokio::time::sleep(Duration::from_secs(2)).await;
    let each_second = (looks() - before) / 2;
    assert!(each_second < 200, "it is looked at {each_second} times a second");
    servers[0].restart();
    // Writes wait until the former master is a synchronized replica and the acknowledged ones are checked.
    for chain in &mut chains {
        write_once(&journal, &chain.next("m2", 2, vec![])).await;
        assert_eq!(journal.load(&chain.entity).await.unwrap().tail.len(), 2, "{}", chain.entity);
    }
    assert!(many.await.unwrap().is_ok(), "what waited was answered");
    let holdings = journal.holdings().await.unwrap();
    assert!(holdings.iter().all(|holding| holding.suspect.is_none()), "nothing was lost");
    assert!(servers[0].say(&["ROLE"]).starts_with("slave"), "its replica took its place");
}

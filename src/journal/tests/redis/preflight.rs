//! A server that could lose acknowledged writes is refused, and the error says what to set.

use std::time::Duration;

use syncline_journal::redis::{DurabilityTier, Library, Redis, RedisOptions};
use syncline_journal::{Error, SharedJournal};

use crate::kit::{Chain, at, take_all};
use crate::server::{SOUND, Server};

async fn refusal(options: RedisOptions) -> String {
    match Redis::open(options).await {
        Err(Error::Open(text)) => text,
        other => panic!("it was not refused: {other:?}"),
    }
}

#[tokio::test]
#[ignore = "full: redis"]
async fn a_server_that_could_lose_writes_is_refused_with_the_setting_to_change() {
    for (settings, said) in [
        (&["--appendonly", "no"][..], "`appendonly` is off"),
        (&["--appendonly", "yes", "--appendfsync", "everysec"], "`appendfsync` is `everysec`"),
        (
            &["--appendonly", "yes", "--appendfsync", "always", "--no-appendfsync-on-rewrite", "yes"],
            "rewrite",
        ),
        (
            &["--appendonly", "yes", "--appendfsync", "always", "--maxmemory-policy", "allkeys-lru"],
            "`noeviction`",
        ),
        (&["--appendonly", "yes", "--appendfsync", "always", "--cluster-enabled", "yes"], "cluster_mode"),
    ] {
        let server = Server::with(settings);
        let text = refusal(server.options()).await;
        assert!(text.contains(said) && text.contains(&server.port.to_string()), "{settings:?}: {text}");
    }
}

#[tokio::test]
#[ignore = "full: cluster"]
async fn a_replica_is_refused_as_a_store_and_required_replicas_must_exist() {
    let primary = Server::start();
    let replica = Server::start();
    replica.follow(&primary);
    assert!(refusal(replica.options()).await.contains("it is a `slave`"));
    let replicated = |replicas| {
        let tier = DurabilityTier::Replicated { replicas, wait: Duration::from_millis(500), flushed: false };
        RedisOptions { tier, ..primary.options() }
    };
    Redis::open(replicated(1)).await.unwrap();
    assert!(refusal(replicated(2)).await.contains("1 of 2 replicas are in step"));
    // The server either reports whether replicas have flushed, or says that it cannot.
    let tier = DurabilityTier::Replicated { replicas: 1, wait: Duration::from_secs(2), flushed: true };
    let flushed = Redis::open(RedisOptions { tier, ..primary.options() }).await;
    if primary.say(&["COMMAND", "INFO", "WAITAOF"]).contains("waitaof") {
        let journal: SharedJournal = flushed.unwrap();
        take_all(&*journal).await;
        for n in 0..25 {
            Chain::new(&format!("order/{n}")).write(&journal, "m", 1, vec![]).await;
        }
    } else {
        assert!(flushed.is_err_and(|error| error.to_string().contains("replicas_flush")));
    }
}

#[tokio::test]
#[ignore = "full: redis"]
async fn a_user_who_may_not_load_the_functions_learns_how_an_admin_can() {
    let server = Server::start();
    server.say(&["ACL", "SETUSER", "app", "on", ">secret", "~*", "+@all", "-function", "-config", "-eval"]);
    let options = || RedisOptions {
        user: Some("app".to_owned()),
        password: Some("secret".into()),
        trust_store_durability: true,
        ..server.options()
    };
    let text = refusal(options()).await;
    assert!(text.contains("syncline store functions"), "{text}");
    // Once an admin has loaded them, the node has all it needs, without the right to configure.
    server.say(&["FUNCTION", "LOAD", Library::default().text()]);
    Redis::open(options()).await.unwrap();
    // But the node must be configured to trust the durability that it cannot check.
    let text = refusal(RedisOptions { trust_store_durability: false, ..options() }).await;
    assert!(text.contains("trust_store_durability"), "{text}");
    let wrong = RedisOptions { password: Some("guess".into()), ..options() };
    let Err(error) = Redis::open(wrong).await else { panic!("it was let in") };
    assert!(error.to_string().contains("password") && !error.to_string().contains("guess"), "{error}");
}

#[tokio::test]
#[ignore = "full: redis"]
async fn different_code_under_the_librarys_name_is_refused() {
    let server = Server::start();
    let own = Library::default();
    let other =
        own.text().replace("return {'OK'}", "return {'OK' }").replacen(own.hash(), &"0".repeat(64), 1);
    server.say(&["FUNCTION", "LOAD", &other]);
    let text = refusal(server.options()).await;
    assert!(text.contains("are not this program's") && text.contains("one release"), "{text}");
}

#[tokio::test]
#[ignore = "full: redis"]
async fn an_unreachable_server_is_named() {
    let server = Server::with(SOUND);
    let options = server.options();
    drop(server);
    match Redis::open(options.clone()).await {
        Err(Error::Unavailable(text)) => assert!(text.contains(&options.urls[0][8..]), "{text}"),
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
#[ignore = "full: redis"]
async fn a_full_server_refuses_appends_and_is_still_held_read_and_cleaned() {
    let server = Server::start();
    let journal: SharedJournal = Redis::open(server.options()).await.unwrap();
    take_all(&*journal).await;
    let mut chain = Chain::new("order/a");
    chain.write(&journal, "m1", 1, vec![]).await;
    assert_eq!(journal.memory().await.unwrap().unwrap().limit, None);
    server.say(&["CONFIG", "SET", "maxmemory", "100000"]);
    let refused = journal.append(chain.next("m2", 2, vec![])).await.unwrap_err().to_string();
    assert!(refused.contains("is full (OOM): raise its `maxmemory`"), "{refused}");

    let restarted: SharedJournal = Redis::open(server.options()).await.unwrap();
    let grants = take_all(&*restarted).await;
    assert!(restarted.renew(&grants).await.iter().all(Result::is_ok));
    assert_eq!(restarted.load(&chain.entity).await.unwrap().tail.len(), 1);
    assert_eq!(restarted.compact(at(1_000_000), at(0)).await.unwrap().dedup, 1);
    let memory = restarted.memory().await.unwrap().unwrap();
    assert!(memory.limit == Some(100_000) && memory.used > 100_000, "{memory:?}");
}

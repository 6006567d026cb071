//! Counts the commands that calls of the journal take, and checks the calls that share one.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use syncline_journal::redis::{Library, Redis, RedisOptions};
use syncline_journal::{AppendResult, Error, ExceptionFilter, SharedJournal};
use syncline_model::decision::ExceptionClass;
use syncline_model::id::NodeId;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};

use crate::kit::{Chain, at, emit_effect, open_exception, take_all, timer};
use crate::server::{Server, three_masters};

async fn open(options: RedisOptions) -> SharedJournal {
    Redis::open(options).await.unwrap()
}

/// Returns the number of function calls and of other commands, also within functions, and starts to count anew.
fn take_counts(server: &Server) -> (u64, u64) {
    let (mut calls, mut others) = (0, 0);
    for (name, rest) in
        server.say(&["INFO", "commandstats"]).lines().filter_map(|line| line.split_once(":calls="))
    {
        let count: u64 = rest.split(',').next().unwrap().parse().unwrap();
        match name {
            "cmdstat_fcall" | "cmdstat_fcall_ro" => calls += count,
            "cmdstat_config|resetstat" => {}
            _ => others += count,
        }
    }
    server.say(&["CONFIG", "RESETSTAT"]);
    (calls, others)
}

/// Makes nine different look-ups in all shards.
async fn look_everything_up(journal: &SharedJournal) {
    journal.find("key:a", 9).await.unwrap();
    journal.search("a", None, 9).await.unwrap();
    journal.heads("order", None, 9).await.unwrap();
    journal.exceptions(&ExceptionFilter { limit: 9, ..ExceptionFilter::default() }).await.unwrap();
    journal.census().await.unwrap();
    journal.tallies().await.unwrap();
    journal.counts("2026-12").await.unwrap();
    journal.depths().await.unwrap();
    assert_eq!(journal.holdings().await.unwrap().len(), 256);
}

#[tokio::test]
#[ignore = "full: redis"]
async fn a_look_up_or_a_renewal_is_one_command() {
    let server = Server::start();
    let (journal, other) = (open(server.options_patient()).await, open(server.options_patient()).await);
    let grants = take_all(&*journal).await;
    other.acquire(&[grants[7].shard], &NodeId("n2".into())).await.unwrap();
    take_counts(&server);
    look_everything_up(&journal).await;
    assert_eq!(take_counts(&server), (9, 11 * 256 + 1), "heads and census read two lists of each shard");
    let mut renewed = journal.renew(&grants).await;
    assert_eq!(take_counts(&server).0, 1);
    assert!(matches!(renewed.remove(7), Err(Error::Fenced { .. })) && renewed.iter().all(Result::is_ok));
}

#[tokio::test]
#[ignore = "full: cluster"]
async fn a_look_up_is_one_command_for_each_master() {
    let servers = three_masters();
    let journal = open(RedisOptions { cluster_mode: true, ..servers[0].options_patient() }).await;
    take_all(&*journal).await;
    let count_calls = || servers.iter().map(|server| take_counts(server).0).collect::<Vec<_>>();
    count_calls();
    look_everything_up(&journal).await;
    assert_eq!(count_calls(), [9, 9, 9]);
}

#[tokio::test]
#[ignore = "full: redis"]
async fn a_server_that_refuses_keys_of_several_slots_is_asked_shard_by_shard() {
    let (server, own) = (Server::start(), Library::default());
    let refusal =
        "_across(keys, args) if #keys > 1 then return redis.error_reply('CROSSSLOT several slots') end";
    let text = own.text().replace(own.hash(), "@HASH@").replace("_across(keys, args)", refusal);
    let options = RedisOptions { library: Library::new(own.name(), &text), ..server.options_patient() };
    look_everything_up(&open(options.clone()).await).await;
    let journal = open(options).await;
    let grants = take_all(&*journal).await;
    take_counts(&server);
    for calls in [257, 256] {
        assert!(journal.renew(&grants).await.iter().all(Result::is_ok));
        assert_eq!(take_counts(&server).0, calls);
    }
}

#[tokio::test]
#[ignore = "full: redis"]
async fn a_long_answer_comes_in_parts() {
    let server = Server::start();
    let journal = open(server.options_patient()).await;
    take_all(&*journal).await;
    for n in 0..30 {
        let opened = (0..200).map(|number| open_exception(number, ExceptionClass::Hold)).collect();
        Chain::new(&format!("order/{n}")).write(&journal, "m1", 1, opened).await;
    }
    let all = ExceptionFilter { limit: 9_000, ..ExceptionFilter::default() };
    assert_eq!(journal.exceptions(&all).await.unwrap().len(), 6_000);
    take_counts(&server);
    journal.exceptions(&ExceptionFilter { limit: 1, ..all }).await.unwrap();
    assert!((2..9).contains(&take_counts(&server).0));
}

#[tokio::test]
#[ignore = "full: redis"]
async fn only_shards_with_due_work_are_asked_for_it() {
    let server = Server::start();
    let journal = open(server.options_patient()).await;
    take_all(&*journal).await;
    assert_eq!(journal.next_timer(at(0)).await.unwrap(), None);
    let mut first = Chain::new("order/a");
    first.write(&journal, "m1", 1, vec![emit_effect(1, 0, "erp", 5), timer("t", 10)]).await;
    Chain::new("order/b").write(&journal, "m1", 1, vec![timer("t", 20)]).await;

    take_counts(&server);
    assert!(journal.due_effects("crm", at(9), 9).await.unwrap().is_empty());
    assert_eq!(journal.next_effect("crm", at(9)).await.unwrap(), None);
    assert!(journal.due_timers(at(9), 9).await.unwrap().is_empty());
    assert_eq!(journal.next_effect("erp", at(0)).await.unwrap(), Some(at(5)));
    assert_eq!(journal.next_timer(at(9)).await.unwrap(), Some(at(10)));
    assert_eq!(take_counts(&server), (2, 2));

    first.write(&journal, "m2", 2, vec![timer("t", 30)]).await;
    assert_eq!(journal.next_timer(at(9)).await.unwrap(), Some(at(20)));

    // A shard that comes back brings the work that another node has left there.
    let other = open(server.options_patient()).await;
    first.epoch = take_all(&*other).await[0].epoch;
    first.write(&other, "m3", 3, vec![emit_effect(3, 0, "crm", 5), timer("u", 4)]).await;
    take_all(&*journal).await;
    assert_eq!(journal.due_effects("crm", at(9), 9).await.unwrap().len(), 1);
    assert_eq!(journal.due_timers(at(9), 9).await.unwrap().len(), 1);
}

/// Relays connections to a server. When `loses` is set, it closes one in place of the next answer.
async fn relay(listener: TcpListener, port: u16, loses: Arc<AtomicBool>) {
    while let Ok((client, _)) = listener.accept().await {
        let (mut requests, mut to_client) = client.into_split();
        let (mut answers, mut to_server) =
            TcpStream::connect(("127.0.0.1", port)).await.unwrap().into_split();
        tokio::spawn(async move { tokio::io::copy(&mut requests, &mut to_server).await });
        let (loses, mut bytes) = (loses.clone(), vec![0; 4096]);
        tokio::spawn(async move {
            while let Ok(length @ 1..) = answers.read(&mut bytes).await {
                if loses.swap(false, Ordering::SeqCst) || to_client.write_all(&bytes[..length]).await.is_err()
                {
                    break;
                }
            }
        });
    }
}

#[tokio::test]
#[ignore = "full: redis"]
async fn a_run_is_one_command_and_gets_the_same_results_if_its_answer_is_lost() {
    let (server, loses) = (Server::start(), Arc::new(AtomicBool::new(false)));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let urls = vec![format!("redis://{}", listener.local_addr().unwrap())];
    tokio::spawn(relay(listener, server.port, loses.clone()));
    let journal = open(RedisOptions { urls, ..server.options_patient() }).await;
    take_all(&*journal).await;
    // A new connection also asks for the library's hash.
    for (entity, is_lost, calls) in [("order/a", false, 1), ("order/b", true, 3)] {
        let mut chain = Chain::new(entity);
        let run = super::build_run(&mut chain, &["m1", "m2", "m1", "m3"]);
        let expected =
            [AppendResult::Written, AppendResult::Written, AppendResult::Duplicate(run[0].answer.clone())];
        take_counts(&server);
        loses.store(is_lost, Ordering::SeqCst);
        assert_eq!(journal.append_run(run).await.unwrap(), expected);
        assert_eq!(take_counts(&server).0, calls);
        assert_eq!(journal.load(&chain.entity).await.unwrap().tail.len(), 2);
    }
    // A single append has a function of its own, which must not call it a duplicate either.
    loses.store(true, Ordering::SeqCst);
    let single = Chain::new("order/c").next("m1", 1, vec![]);
    assert_eq!(journal.append(single).await.unwrap(), AppendResult::Written);
}

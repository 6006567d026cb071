//! A server whose locale sorts texts otherwise than by their bytes, as one that is started from a terminal.

use std::process::Command;

use syncline_journal::redis::Redis;
use syncline_journal::{AppendResult, SharedJournal};

use crate::kit::{Chain, at, take_all};
use crate::server::{SOUND, Server};

#[tokio::test]
#[ignore = "full: redis"]
async fn message_ids_are_remembered_for_their_time_in_any_locale() {
    let locales = tempfile::tempdir().unwrap();
    let mut compile = Command::new("localedef");
    compile.args(["-i", "en_US", "-f", "UTF-8"]).arg(locales.path().join("en_US.UTF-8"));
    assert!(compile.status().unwrap().success(), "install the package `locales`");
    let locale = ["env", &format!("LOCPATH={}", locales.path().display()), "LC_ALL=en_US.UTF-8"];
    let server = Server::behind(&locale.map(str::to_owned), SOUND);
    assert_eq!(server.say(&["EVAL", "return tostring('a' < 'B')", "0"]).trim(), "true");

    let journal: SharedJournal = Redis::open(server.options_patient()).await.unwrap();
    take_all(&*journal).await;
    let mut chain = Chain::new("order/1");
    for n in 0..100 {
        let (message, second) = (format!("m{n}"), 1_800_000_000 + n * 7_919);
        chain.write(&journal, &message, second, vec![]).await;
        let forgotten = journal.compact(at(second + 999), at(0)).await.unwrap().dedup;
        assert_eq!(forgotten, u64::from(n > 0));
        let again = journal.append(chain.next(&message, second + 999, vec![])).await.unwrap();
        assert!(matches!(again, AppendResult::Duplicate(_)), "{message}");
    }
}

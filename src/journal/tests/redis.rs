//! Failures specific to a remote store: it disappears, returns, is replaced by another server, or misreports
//! its durability.

use std::time::Duration;

use syncline_journal::{Append, AppendResult, Error, SharedJournal};

use crate::kit::Chain;

mod cluster;
mod commands;
mod failover;
mod lease;
mod locale;
mod preflight;
mod restart;
mod share;
mod upgrade;

/// Repeats a call while its error is transient.
async fn retry<T>(call: impl AsyncFn() -> Result<T, Error>) -> Result<T, Error> {
    let began = tokio::time::Instant::now();
    loop {
        match call().await {
            Err(error) if error.is_transient() => {
                assert!(began.elapsed() < Duration::from_secs(90), "{error}");
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
            answer => return answer,
        }
    }
}

/// Appends a record that the store does not have. A try that is not confirmed, because patience ran out or the
/// server has changed, may still be written. So a later try, but never the first, may be answered as a duplicate.
async fn write_once(journal: &SharedJournal, append: &Append) {
    match journal.append(append.clone()).await {
        Err(error) if error.is_transient() => {
            let again = retry(async || journal.append(append.clone()).await).await.unwrap();
            let duplicate = AppendResult::Duplicate(append.answer.clone());
            assert!(again == AppendResult::Written || again == duplicate, "{}: {again:?}", append.entity);
        }
        answer => assert_eq!(answer.unwrap(), AppendResult::Written, "{}", append.entity),
    }
}

/// Builds consecutive records for `messages`, and advances `chain` past them.
fn build_run(chain: &mut Chain, messages: &[&str]) -> Vec<Append> {
    let build = |message: &&str| {
        let append = chain.next(message, 1, vec![]);
        chain.follow(&append);
        append
    };
    messages.iter().map(build).collect()
}

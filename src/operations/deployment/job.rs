//! Work that can outlast a request. A page asks again until it has ended.

use std::time::Duration;

use syncline_api::Refusal;
use tokio::sync::Mutex;
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout_at};

/// The time for which a request waits, well within `http.request_timeout`.
const WAIT: Duration = Duration::from_secs(4);

/// Work for which nobody has asked for this long is given up.
const ABANDONED_AFTER: Duration = Duration::from_secs(8);

/// Runs one piece of work at a time.
#[derive(Debug)]
pub(super) struct JobSlot<T>(Mutex<Option<PolledJob<T>>>);

#[derive(Debug)]
struct PolledJob<T> {
    key: String,
    asked_at: Instant,
    /// One task, which ends when this is dropped.
    task: JoinSet<Result<T, Refusal>>,
}

impl<T> Default for JobSlot<T> {
    fn default() -> Self {
        Self(Mutex::new(None))
    }
}

impl<T: Send + 'static> JobSlot<T> {
    /// Starts `work`, or joins the work that has the same `key`. Returns `None` if it has not ended yet, or other work runs.
    pub(super) async fn poll(
        &self,
        key: String,
        work: impl Future<Output = Result<T, Refusal>> + Send + 'static,
    ) -> Result<Option<T>, Refusal> {
        let until = Instant::now() + WAIT;
        let Ok(mut slot) = timeout_at(until, self.0.lock()).await else { return Ok(None) };
        slot.take_if(|job| job.asked_at.elapsed() > ABANDONED_AFTER);
        let job = slot.get_or_insert_with(|| {
            let mut task = JoinSet::new();
            task.spawn(work);
            PolledJob { key: key.clone(), asked_at: Instant::now(), task }
        });
        if job.key != key {
            drop(slot);
            // Browsers follow only some twenty redirects.
            tokio::time::sleep_until(until).await;
            return Ok(None);
        }
        job.asked_at = until;
        let Ok(Some(ended)) = timeout_at(until, job.task.join_next()).await else { return Ok(None) };
        *slot = None;
        ended.map_err(|error| Refusal::Broken(format!("the work has failed: {error}")))?.map(Some)
    }
}

//! Passes the batches of a spool to their queue in order, and deletes those that are no longer needed.

use std::sync::Arc;
use std::time::Duration;

use syncline_base::intake::IntakeStoreError;
use syncline_base::telemetry::{self, sample::sampled};
use tokio::time::{Instant, sleep};

use super::disk::{self, SpoolFile, use_disk};
use super::{ReplayedFile, SourceSpool};
use crate::source::SourceIntake;
use crate::writer::KEPT_FOR;

/// The pause while there is nothing to replay or the store takes nothing, and the time between two searches for batches to delete.
const PAUSE: Duration = Duration::from_millis(250);

/// A queue takes this much beside a replayed batch, even if the store has no room or the intake is off.
const QUEUED_MIN: u64 = 64 << 10;

/// Replays the spool of `source` until it is dropped, which is safe at any moment.
pub(crate) async fn keep_replaying(source: &SourceIntake, spool: &SourceSpool) {
    let (replay, name) = (SpoolReplay { source, spool }, &spool.source);
    loop {
        let replayed = replay.replay_some().await;
        spool.content.lock().is_replaying = replayed == Ok(true);
        if let Err(why) = replayed.and(replay.delete_old().await) {
            sampled!(warn, name, source = %name, "requests stay in the spool: {why}");
        }
        if !spool.content.lock().is_replaying {
            sleep(PAUSE).await;
        }
    }
}

struct SpoolReplay<'s> {
    source: &'s SourceIntake,
    spool: &'s SourceSpool,
}

impl SpoolReplay<'_> {
    /// Replays batches for a moment. Returns true if the next one can follow at once.
    async fn replay_some(&self) -> Result<bool, IntakeStoreError> {
        let (began, content) = (Instant::now(), &self.spool.content);
        while began.elapsed() < PAUSE {
            let Some(file) = content.lock().waiting.front().cloned() else { return Ok(false) };
            let Some(position) = self.replay(&file).await? else { return Ok(false) };
            let mut content = content.lock();
            content.waiting.pop_front();
            content.replayed.push_back(ReplayedFile { file, position: Some(position), at: Instant::now() });
            content.is_replaying = true;
            if content.waiting.is_empty() {
                tracing::info!(source = %self.spool.source, "spool replayed");
            }
            self.spool.progress.notify_waiters();
        }
        Ok(true)
    }

    /// Returns the position of the batch in the queue, which is zero if it is lost; `None` if the queue is full.
    async fn replay(&self, file: &Arc<SpoolFile>) -> Result<Option<u64>, IntakeStoreError> {
        let batch = match file.load(&*self.spool.disk.deps.store).await? {
            Ok(batch) => batch,
            Err(why) => return self.report_loss(file, why).await.map(|()| Some(0)),
        };
        let limit = if self.source.has_room() { self.source.bytes_max } else { 0 };
        let limit = limit.max(file.bytes + QUEUED_MIN);
        let pushed = self.source.writer.lock().await.push(&batch, Some(file), limit).await?;
        if let Some(position) = pushed {
            self.source.spend_allowance(&batch);
            self.source.with_gate(|gate| gate.note_replayed(position));
            telemetry::count_intake(&self.spool.source, "accepted", batch.requests.into());
        }
        Ok(pushed)
    }

    /// Reports a batch that cannot be read, once for each hour of arrival.
    async fn report_loss(&self, file: &SpoolFile, why: &str) -> Result<(), IntakeStoreError> {
        let (deps, source, since) = (&self.spool.disk.deps, &self.spool.source, file.oldest);
        let problem = format!(
            "Acknowledged requests of the source `{source}` cannot be read from the spool of node `{}`, because {why}. \
             Ask the sender to repeat its messages since {since}; those that are known count as duplicates",
            deps.node
        );
        let key = format!("intake:{source}:spool:{}:{:x}", since.0 / 3_600_000, deps.run);
        deps.site.report_loss(&key, &problem).await.map_err(|error| IntakeStoreError(error.to_string()))
    }

    /// Notes which replayed batches have been drained, and deletes those of them that no failover can lose any more.
    async fn delete_old(&self) -> Result<(), IntakeStoreError> {
        let content = &self.spool.content;
        if content.lock().replayed.iter().any(|one| one.position.is_some()) {
            let depth = self.source.load_depth().await?;
            for one in &mut content.lock().replayed {
                one.position.take_if(|position| !depth.has_up_to(*position));
            }
        }
        let find_old = || {
            let content = content.lock();
            let old =
                content.replayed.front().filter(|one| one.position.is_none() && one.at.elapsed() > KEPT_FOR);
            old.map(|one| one.file.clone())
        };
        if find_old().is_none() {
            return Ok(());
        }
        let needed_from = {
            let mut writer = self.source.writer.lock().await;
            writer.check().await?;
            writer.find_first_spooled().unwrap_or(u64::MAX)
        };
        while let Some(file) = find_old().filter(|file| file.number < needed_from) {
            use_disk(&file.path, disk::remove).await?;
            let mut content = content.lock();
            content.replayed.pop_front();
            content.bytes -= file.bytes;
        }
        Ok(())
    }
}

//! The operations on the store as a whole: backups, accepted losses, and the end of a restore.

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use syncline_actors::decision::ExceptionClass;
use syncline_actors::id::{EntityId, ShardId};
use syncline_actors::letter::ENTITY;
use syncline_actors::rights::ActionKind;
use syncline_actors::time::Timestamp;
use syncline_api::{self as api, Principal, Refusal};
use syncline_host::UPKEEP;
use syncline_journal::redb::BackupFile;
use syncline_journal::{self as journal, BackupParts, ExceptionFilter};
use syncline_outbox::LOST_TIME;
use syncline_tasks::archiver::close_mended_forks;
use syncline_tasks::overrides::{Override, OverrideKey, new_override};
use syncline_tasks::rollbacks::{self, BACKUP_REASON, RESTORE_WARNING};
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout_at};

use super::{OperationsService, store_refusal};

/// The time for which the pause of letters lasts unless it is renewed, so that a crash ends it, and the time between two renewals.
const PAUSE_FOR: Duration = Duration::from_mins(1);
const PAUSE_RENEWAL: Duration = Duration::from_secs(20);

/// The time within which all nodes have paused, and their messages under way have arrived.
const PAUSE_SPREAD: Duration = Duration::from_secs(2);

/// The time for which a part of a backup waits for its receiver.
const PATIENCE: Duration = Duration::from_secs(30);

/// The time in which the reason for a failed backup leaves, before its connection is broken off.
const FAILURE_FLUSH: Duration = Duration::from_secs(1);

/// Number of exceptions read at a time.
const PAGE: usize = 500;

impl OperationsService {
    pub(super) async fn accept_loss(
        &self,
        who: &Principal,
        acceptance: api::AcceptLossRequest,
    ) -> Result<(), Refusal> {
        self.rights.check(who, ActionKind::Manage, "cluster")?;
        let shard = ShardId(acceptance.shard);
        let holdings = self.journal.holdings().await.map_err(|error| store_refusal(&error))?;
        let Some(lost) = holdings
            .iter()
            .find(|holding| holding.shard == shard)
            .and_then(|holding| holding.suspect.as_ref())
        else {
            return Err(Refusal::Conflict(format!("shard {shard} is not suspect; nothing was changed")));
        };
        tracing::warn!(alarm = true, %shard, by = who.0, reason = acceptance.reason, lost, "loss of records accepted");
        let suspect: BTreeSet<_> = holdings
            .iter()
            .filter(|holding| holding.suspect.is_some())
            .map(|holding| holding.shard.0)
            .collect();
        let is_last = suspect.len() == 1;
        rollbacks::accept_loss(&self.journal, &self.clock, shard, suspect)
            .await
            .map_err(|error| store_refusal(&error))?;
        self.audit_operation(who, ("confirm", "a loss of records"), &acceptance.reason).await;
        if is_last {
            let report =
                rollbacks::report_open(self.journal.clone(), self.router.clone(), self.clock.clone());
            // If this fails, `store status` shows the loss all the same, and the next start opens the exception.
            let _ = tokio::time::timeout(Duration::from_secs(10), report).await;
        }
        Ok(())
    }

    pub(super) async fn end_restore(
        &self,
        who: &Principal,
        ask: api::RestoreConfirmation,
    ) -> Result<(), Refusal> {
        self.rights.check(who, ActionKind::Manage, "store")?;
        let mended = close_mended_forks(&self.journal, &self.router, self.clock.now()).await;
        if let Err(error) = mended {
            tracing::warn!(%error, "exceptions about forks not updated");
        }
        let (held, forks) = if ask.anyway {
            (0, 0)
        } else {
            self.count_held().await.map_err(|error| store_refusal(&error))?
        };
        if forks > 0 {
            return Err(Refusal::Conflict(format!(
                "the restore has taken back rules or records that were newer, and {forks} of the exceptions about them are open: decide them first, or confirm anyway (`--anyway`)"
            )));
        }
        if held > 0 {
            return Err(Refusal::Conflict(format!(
                "{held} {} of the lost time, and the calls that follow would not be checked: decide them first, or confirm anyway (`--anyway`)",
                if held == 1 { "exception is about a call" } else { "exceptions are about calls" }
            )));
        }
        if !rollbacks::confirm(&self.journal, &self.router, self.clock.now(), ask.anyway)
            .await
            .map_err(to_refusal)?
        {
            return Err(Refusal::Conflict(
                "no restore waits for a confirmation; nothing was changed".to_owned(),
            ));
        }
        self.overrides.refresh().await.map_err(|error| store_refusal(&error))?;
        tracing::warn!(
            who = who.0,
            reason = ask.reason,
            "restore confirmed; new calls are no longer checked"
        );
        self.audit_operation(who, ("confirm", "a restore"), &ask.reason).await;
        Ok(())
    }

    /// Names the restore in an exception that arose before its confirmation, also in one that the backup had. A person's answer could
    /// repeat a booking of the lost time.
    pub(super) fn name_restore(&self, exception: &mut api::ExceptionInfo) {
        let since = exception.first_opened_at.as_deref().or(exception.opened_at.as_deref());
        let since = since.and_then(Timestamp::parse).unwrap_or(Timestamp(0));
        if !exception.summary.contains(LOST_TIME)
            && !exception.summary.contains("restored from a backup")
            && let Ok(entity) = EntityId::parse(&exception.entity)
            && entity.kind() != UPKEEP
            && self.overrides.rollbacks.is_before_confirmation(&entity, since)
        {
            exception.summary = format!("{}{RESTORE_WARNING}", exception.summary.trim_end_matches('.'));
        }
    }

    /// Counts the open exceptions about calls of the lost time, and those about forks.
    async fn count_held(&self) -> Result<(usize, usize), journal::Error> {
        let (mut filter, mut held, mut forks) =
            (ExceptionFilter { limit: PAGE, ..ExceptionFilter::default() }, 0, 0);
        loop {
            let rows = self.journal.exceptions(&filter).await?;
            let exceptions = rows.iter().map(|row| &row.exception);
            held += exceptions
                .filter(|one| one.class != ExceptionClass::Hold && one.summary.contains(LOST_TIME))
                .count();
            forks += rows
                .iter()
                .filter(|row| {
                    row.entity.kind() == UPKEEP && row.entity.key().starts_with(rollbacks::FORK_KEY)
                })
                .count();
            filter.after =
                rows.last().filter(|_| rows.len() == PAGE).map(syncline_actors::outbox::ExceptionRow::id);
            if filter.after.is_none() {
                return Ok((held, forks));
            }
        }
    }

    pub(super) async fn stream_backup(&self, who: &Principal) -> Result<api::Backup, Refusal> {
        self.rights.check(who, ActionKind::Manage, "store")?;
        tracing::info!(who = who.0, "backing up the store");
        self.audit_action(who, ("export", "began a backup of the store"), "the store", "").await;
        let parts = match self.journal.back_up_moment().await.map_err(to_refusal)? {
            Some(parts) => parts,
            None => self.back_up_by_entity(who).await.map_err(to_refusal)?,
        };
        let parts = stream::unfold((parts, None::<journal::Error>), |(mut parts, failure)| async move {
            if let Some(error) = failure {
                tokio::time::sleep(FAILURE_FLUSH).await;
                return Some((Err(error), (parts, None)));
            }
            Some(match parts.recv().await? {
                Ok(part) => (Ok(part), (parts, None)),
                Err(error) => (Ok(Bytes::from(BackupFile::encode_failure(&error))), (parts, Some(error))),
            })
        });
        Ok(parts.map_err(Into::into).boxed())
    }

    /// Backs up a store entity by entity, while a node of 0.4 holds a shard. Messages between entities pause meanwhile: one could else be
    /// sent in the backup of its sender, and missing in that of its receiver.
    async fn back_up_by_entity(&self, who: &Principal) -> Result<BackupParts, journal::Error> {
        tracing::warn!(
            "a node of release 0.4 holds a shard: messages between records pause during the backup"
        );
        self.overrides.refresh().await?;
        let paused = self.overrides.current().connectors.get(ENTITY).map(|pause| pause.reason.clone());
        if paused.as_deref() == Some(BACKUP_REASON) {
            return Err(journal::Error::Open(format!(
                "{BACKUP_REASON} already: wait for its end, or a minute after its node has crashed"
            )));
        }
        if paused.is_some() {
            return self.journal.backup().await;
        }
        let (this, by, (out, parts)) = (self.clone(), who.0.clone(), mpsc::channel(1));
        self.pause_letters(&by).await?;
        tokio::spawn(async move {
            let passed = this.pass_parts(&by, &out).await;
            let resumed = this.overrides.set_override(OverrideKey::Connector(ENTITY), None).await;
            if let Err(error) = passed.and(resumed) {
                let _ = out.send_timeout(Err(error), PATIENCE).await;
            }
        });
        Ok(parts)
    }

    async fn pause_letters(&self, by: &str) -> Result<(), journal::Error> {
        let now = self.clock.now();
        let pause =
            Override { until: Some(now.plus(PAUSE_FOR).to_string()), ..new_override(by, BACKUP_REASON, now) };
        self.overrides.set_override(OverrideKey::Connector(ENTITY), Some(&pause)).await
    }

    async fn pass_parts(
        &self,
        by: &str,
        out: &mpsc::Sender<Result<Bytes, journal::Error>>,
    ) -> Result<(), journal::Error> {
        let mut renew_at = Instant::now() + PAUSE_RENEWAL;
        tokio::time::sleep(PAUSE_SPREAD).await;
        let mut parts = self.journal.backup().await?;
        loop {
            match timeout_at(renew_at, parts.recv()).await {
                Ok(None) => return Ok(()),
                Ok(Some(part)) => {
                    let sent = out.send_timeout(Ok(part?), PATIENCE).await;
                    sent.map_err(|_not_taken| {
                        journal::Error::Unavailable("the backup was not taken in time".to_owned())
                    })?;
                }
                Err(_elapsed) => {}
            }
            if Instant::now() >= renew_at {
                self.pause_letters(by).await?;
                renew_at = Instant::now() + PAUSE_RENEWAL;
            }
        }
    }
}

fn to_refusal(error: journal::Error) -> Refusal {
    match error {
        journal::Error::Open(why) => Refusal::Conflict(why),
        error => store_refusal(&error),
    }
}

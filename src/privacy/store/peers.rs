//! Finds out whether the nodes of a cluster reach their key folder, and share it. A copy has the same files, but not the locks of the
//! running nodes.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use syncline_actors::id::ShardId;
use syncline_journal::Error;

use super::SealedJournal;

/// Prefix of the notes with the run of each node that holds its lock. Earlier releases hold none.
const NODES: &str = "sealed/node/";

/// A node that has crashed keeps its leases for a while, but cannot renew them.
const LOOK_AGAIN: Duration = Duration::from_millis(250);

/// The time between two looks at the key folder, and the time after which a look counts as failed.
const WATCH_EVERY: Duration = Duration::from_secs(1);
const WATCH_PATIENCE: Duration = Duration::from_secs(5);

impl SealedJournal {
    /// Reads the key folder again and again, since a node that is not ready gets no message that would show the folder's return.
    /// Returns at once for a store of one node, which has its keys in memory.
    #[doc(hidden)]
    pub async fn keep_watching_folder(self: Arc<Self>) {
        while self.inner.is_shared() {
            let mut look = pin!(self.folder.run(|folder| folder.refresh(ShardId(0))));
            let outcome = if let Ok(outcome) = tokio::time::timeout(WATCH_PATIENCE, &mut look).await {
                outcome
            } else {
                *self.folder_problem.lock() =
                    Some("the key folder does not answer; check the mount of `privacy.keys_dir`".to_owned());
                // Each further look would block one more thread.
                look.await
            };
            *self.folder_problem.lock() = outcome.err().map(|error| error.to_string());
            tokio::time::sleep(WATCH_EVERY).await;
        }
    }

    /// Returns the reason why the key folder could not be read at the last look.
    #[doc(hidden)]
    pub fn find_folder_problem(&self) -> Option<String> {
        self.folder_problem.lock().clone()
    }

    /// Holds this node's lock in the key folder for as long as the store is open.
    ///
    /// # Errors
    /// If the folder or the store cannot be written.
    pub async fn announce_node(&self, node: &str, boot: u64) -> Result<(), Error> {
        if !self.inner.is_shared() {
            return Ok(());
        }
        let (note, name) = (format!("{NODES}{node}"), node.to_owned());
        let former = self.inner.notes().await?.remove(&note);
        let lock = self.folder.run(move |folder| {
            if let Some(former) = former {
                folder.discard(&format!("nodes/{name}-{former}"));
            }
            folder.try_lock_node(&name, boot)
        });
        *self.presence.lock() = lock.await?;
        self.inner.set_note(&note, Some(&boot.to_string())).await
    }

    /// Checks that each node which holds shards has its lock in this key folder.
    ///
    /// # Errors
    /// [`Error::Open`] if one has not.
    pub async fn check_shared_folder(&self) -> Result<(), Error> {
        let mut before = Vec::<(String, Duration)>::new();
        while self.inner.is_shared() {
            let strangers = self.list_strangers().await?;
            let is_renewed = |(node, left): &&(String, Duration)| {
                before.iter().any(|known| known.0 == *node && known.1 < *left)
            };
            if let Some((node, _)) = strangers.iter().find(is_renewed) {
                return Err(self.folder.refuse(&format!(
                    "is not the one that node `{node}` runs with, but a copy of it, or has no file locks"
                )));
            }
            if strangers.is_empty() {
                break;
            }
            before = strangers;
            tokio::time::sleep(LOOK_AGAIN).await;
        }
        Ok(())
    }

    /// Returns the nodes that have leases and no lock, each with the time until its last lease ends.
    async fn list_strangers(&self) -> Result<Vec<(String, Duration)>, Error> {
        let (notes, holdings) = (self.inner.notes().await?, self.inner.holdings().await?);
        let mut strangers = Vec::new();
        for (key, run) in &notes {
            let Some((node, boot)) = key.strip_prefix(NODES).zip(run.parse::<u64>().ok()) else { continue };
            let held = holdings
                .iter()
                .filter(|one| one.boot == boot && one.node.as_ref().is_some_and(|holder| *holder.0 == *node));
            let Some(left) = held.filter_map(|one| one.left).max().filter(|left| !left.is_zero()) else {
                continue;
            };
            let name = node.to_owned();
            if self.folder.run(move |folder| folder.try_lock_node(&name, boot)).await?.is_some() {
                strangers.push((node.to_owned(), left));
            }
        }
        Ok(strangers)
    }
}

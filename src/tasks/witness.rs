//! Remembers outside the store how far the store has come, so that a node notices at its start if an older copy has taken its place.
//!
//! A node counts beats: first in a note of the store, then in a file of its directory, together with the messages that it has acknowledged.
//! The file is not flushed; one that is old or unreadable only notices less.

use std::collections::BTreeMap;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use syncline_actors::time::Timestamp;
use syncline_base::clock::SharedClock;
use syncline_base::secret::private;
use syncline_journal::SharedJournal;
use syncline_routing::Router;
use syncline_routing::acks::AckCounts;
use tokio::sync::watch;

/// Prefix of the notes of the beats; the node's name follows. Their text is the number and the time.
const BEATS: &str = "clocks/beat/";

/// Time between two beats while messages arrive. Otherwise only every so many are made.
const EVERY: Duration = Duration::from_secs(1);
const IDLE_EVERY: u32 = 10;

/// A node's last beat, as its file has it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WitnessedBeat {
    pub node: String,
    pub number: u64,
    pub at: Timestamp,
    pub acknowledged: BTreeMap<String, AckCounts>,
}

impl WitnessedBeat {
    /// Reads the file in the node's `directory`.
    pub fn load(directory: &Path) -> Option<Self> {
        serde_json::from_slice(&std::fs::read(find_path(directory)).ok()?).ok()
    }

    fn save(&self, directory: &Path) -> std::io::Result<()> {
        let path = find_path(directory);
        let fresh = path.with_extension("new");
        private::create(&fresh)?.write_all(&serde_json::to_vec(self)?)?;
        std::fs::rename(fresh, path)
    }
}

fn find_path(directory: &Path) -> PathBuf {
    directory.join("witness")
}

/// Returns the number and time of the last beat of `node` that the store has.
pub fn read_stored(notes: &BTreeMap<String, String>, node: &str) -> Option<(u64, Timestamp)> {
    serde_json::from_str(notes.get(&format!("{BEATS}{node}"))?).ok()
}

/// Returns the time of the newest beat of any node in the store.
pub fn find_newest(notes: &BTreeMap<String, String>) -> Option<Timestamp> {
    notes.keys().filter_map(|key| Some(read_stored(notes, key.strip_prefix(BEATS)?)?.1)).max()
}

/// The task that beats.
#[derive(Debug)]
pub struct Witness {
    pub directory: PathBuf,
    pub journal: SharedJournal,
    pub router: Router,
    pub clock: SharedClock,
    /// The number of the last beat, in the store or in the file.
    pub number: u64,
}

impl Witness {
    /// Beats until `stopping`, and once more at the end.
    pub async fn run(mut self, mut stopping: watch::Receiver<bool>) {
        let (mut last, mut is_last) = (None, false);
        for round in (0..IDLE_EVERY).cycle() {
            let acknowledged = self.router.acks().read();
            if (round == 0 || is_last || last.as_ref() != Some(&acknowledged))
                && self.beat(&acknowledged).await
            {
                last = Some(acknowledged);
            }
            if is_last {
                return;
            }
            is_last = tokio::time::timeout(EVERY, stopping.wait_for(|stop| *stop)).await.is_ok();
        }
    }

    async fn beat(&mut self, acknowledged: &BTreeMap<String, AckCounts>) -> bool {
        let (node, number, at) = (self.router.host().node().to_string(), self.number + 1, self.clock.now());
        if self
            .journal
            .set_note(&format!("{BEATS}{node}"), Some(&format!("[{number},{}]", at.0)))
            .await
            .is_err()
        {
            return false;
        }
        self.number = number;
        let (beat, directory) =
            (WitnessedBeat { node, number, at, acknowledged: acknowledged.clone() }, self.directory.clone());
        if let Ok(Err(error)) = tokio::task::spawn_blocking(move || beat.save(&directory)).await {
            tracing::debug!(%error, "beat not written to the node's directory");
        }
        true
    }
}

//! Builds the search index of entities that were stored before their fields could be searched, in the background.
//!
//! Every append keeps the entries of its own entity right. Missing are those of older entities: after `search: true` was added to a field, and
//! in a store that was salvaged. A note in the store says for which fields the index of a process is complete.
//!
//! Building reads every entity of a process, also from the archive. So one node builds while the others wait, and the note says how far it is.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use syncline_actors::hash::Hash;
use syncline_actors::id::EntityId;
use syncline_actors::process::Catalog;
use syncline_actors::search::SearchFields;
use syncline_base::clock::SharedClock;
use syncline_base::deliver::DeliverError;
use syncline_journal::{Error, INDEX, SharedJournal};
use syncline_routing::Router;
use tokio::time::Instant;

use crate::upkeep::ProblemWatch;

/// Part of the hash in a note. Increase it when texts are split into words in another way, so that every index is built again.
const RULES: u32 = 1;

/// Number of heads read from the store at once.
const PAGE: usize = 256;

/// The pause after each page is this many times as long as the page took, so that building uses a fifth of a core.
const REST: u32 = 4;

/// Longest pause after a page.
const REST_MAX: Duration = Duration::from_secs(2);

/// Pause before another try, if store or nodes do not answer.
const RETRY_AFTER: Duration = Duration::from_secs(10);

/// The time without progress after which another node takes over, and the pause between its looks.
const TAKE_OVER_AFTER: Duration = Duration::from_mins(1);
const LOOK_EVERY: Duration = Duration::from_secs(1);

/// Pause before an entity is read again that changed meanwhile.
const CHANGED_PAUSE: Duration = Duration::from_millis(20);

/// Builds the search index of all processes once, after the start of the node.
#[derive(Debug)]
pub struct Indexer {
    router: Router,
    journal: SharedJournal,
    clock: SharedClock,
    /// The processes whose index is not complete.
    incomplete: Mutex<BTreeSet<String>>,
}

/// The stored status of a process's search index.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct IndexStatus {
    /// Hash of the fields for which it was built.
    fields: String,
    /// The start of the last complete pass, in milliseconds since 1970; none while the first one runs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    since: Option<i64>,
    /// Set while a pass runs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    progress: Option<IndexProgress>,
}

/// The progress of a pass.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct IndexProgress {
    /// The node that builds.
    node: String,
    /// The time at which it began its current page, in milliseconds since 1970.
    at: i64,
    /// The key of the last entity before that page.
    after: Option<String>,
}

/// The reason why building an index was interrupted.
#[derive(Debug, thiserror::Error)]
enum IndexInterruption {
    #[error(transparent)]
    Store(#[from] Error),
    #[error(transparent)]
    Entity(#[from] DeliverError),
}

impl Indexer {
    /// Creates the task. [`Self::run`] starts it.
    pub fn new(router: Router, journal: SharedJournal, clock: SharedClock) -> Self {
        Self { router, journal, clock, incomplete: Mutex::default() }
    }

    /// Returns the processes of which records may be missing in a search, because their index is being built.
    pub fn list_incomplete(&self) -> Vec<String> {
        self.incomplete.lock().iter().cloned().collect()
    }

    /// Finds the processes whose index lacks older entities. Call it before the first search: [`Self::run`] builds one index after the other, and
    /// those that wait for their turn are incomplete too. If the store does not answer, an index counts as incomplete until its turn.
    pub async fn find_incomplete(&self) {
        let catalog = self.router.host().catalog();
        let notes = self.journal.notes().await.unwrap_or_default();
        for kind in catalog.names() {
            let fields = catalog.search_fields(kind);
            if fields.is_empty() || says_complete(notes.get(&format!("{INDEX}{kind}")), &fields) {
                continue;
            }
            if !self.journal.heads(kind, None, 1).await.is_ok_and(|heads| heads.is_empty()) {
                self.incomplete.lock().insert(kind.to_owned());
            }
        }
    }

    /// Builds the missing indexes, then returns. If it is cancelled, the next start of a node continues.
    pub async fn run(self: Arc<Self>) {
        let catalog = self.router.host().catalog();
        let kinds = catalog.names().into_iter().map(str::to_owned).collect::<Vec<_>>();
        let mut watch = ProblemWatch::new(&self.journal, &self.router, &self.clock, "index");
        for kind in kinds {
            while let Err(error) = self.build(catalog, &kind).await.map_err(|error| error.to_string()) {
                tracing::warn!(process = kind, error, "search index not built; trying again");
                watch.follow_job("Building the search index", Some(error)).await;
                tokio::time::sleep(RETRY_AFTER).await;
            }
            self.incomplete.lock().remove(&kind);
        }
        watch.follow(None).await;
    }

    /// Builds the index of one process, unless it is complete, or waits while another node does.
    async fn build(&self, catalog: &Catalog, kind: &str) -> Result<(), IndexInterruption> {
        let (fields, note) = (catalog.search_fields(kind), format!("{INDEX}{kind}"));
        let (node, began) = (self.router.host().node().to_string(), self.clock.now());
        let mut status = IndexStatus { fields: hash(&fields), since: None, progress: None };
        let (mut after, mut indexed) = (None, 0);
        loop {
            let known = self.journal.notes().await?.remove(&note);
            // Records that a node with the former definitions changes after this are indexed again at their next change. Reading all records here
            // would make every start of a node as expensive as scanning its shards, just when they move.
            if (fields.is_empty() && known.is_none()) || says_complete(known.as_ref(), &fields) {
                return Ok(());
            }
            let (known, at) = (parse_status(known.as_ref()), self.clock.now().0);
            if let Some(last) =
                known.filter(|known| known.fields == status.fields).and_then(|known| known.progress)
            {
                if last.node != node && Duration::from_millis(at.abs_diff(last.at)) < TAKE_OVER_AFTER {
                    tokio::time::sleep(LOOK_EVERY).await;
                    continue;
                }
                after = after.max(last.after);
            }
            status.progress = Some(IndexProgress { node: node.clone(), at, after: after.clone() });
            self.write_note(&note, &status).await?;
            let page_began = Instant::now();
            let heads = self.journal.heads(kind, after.as_deref(), PAGE).await?;
            for head in &heads {
                self.index(&head.entity, &fields).await?;
            }
            indexed += heads.len();
            let Some(last) = heads.get(PAGE - 1) else { break };
            after = Some(last.entity.key().to_owned());
            tokio::time::sleep((page_began.elapsed() * REST).min(REST_MAX)).await;
        }
        if fields.is_empty() {
            self.journal.set_note(&note, None).await?;
        } else {
            self.write_note(&note, &IndexStatus { since: Some(began.0), progress: None, ..status }).await?;
        }
        if indexed > 0 {
            tracing::info!(process = kind, entities = indexed, "search index complete");
        }
        Ok(())
    }

    async fn write_note(&self, key: &str, built: &IndexStatus) -> Result<(), Error> {
        let text = serde_json::to_string(built).expect("text and numbers are written as JSON");
        self.journal.set_note(key, Some(&text)).await
    }

    /// Writes the entries of an entity as it is now. Skips one that cannot be read until a person acts.
    async fn index(&self, entity: &EntityId, fields: &SearchFields) -> Result<(), IndexInterruption> {
        loop {
            let state = match self.router.state(entity).await {
                Ok(Some(state)) => state,
                Ok(None) => return Ok(()),
                Err(error) if error.is_transient() => return Err(error.into()),
                Err(error) => {
                    tracing::debug!(%entity, %error, "entity not in the search index");
                    return Ok(());
                }
            };
            if self.journal.index(entity, state.seq, &fields.list_all(entity, &state)).await? {
                return Ok(());
            }
            tokio::time::sleep(CHANGED_PAUSE).await;
        }
    }
}

/// Returns true if the index of a process is complete, whichever node has built it.
pub(crate) async fn is_complete(
    journal: &SharedJournal,
    catalog: &Catalog,
    kind: &str,
) -> Result<bool, Error> {
    let known = journal.notes().await?.remove(&format!("{INDEX}{kind}"));
    Ok(says_complete(known.as_ref(), &catalog.search_fields(kind)))
}

fn hash(fields: &SearchFields) -> String {
    let derived = fields.describe_derived();
    let names = fields.names().chain(derived.as_deref()).collect::<Vec<_>>().join(" ");
    Hash::of(format!("{RULES} {names}").as_bytes()).to_string()
}

/// Returns true if the note of a process says that its index is complete for these fields.
fn says_complete(note: Option<&String>, fields: &SearchFields) -> bool {
    parse_status(note).is_some_and(|status| status.fields == hash(fields) && status.since.is_some())
}

fn parse_status(note: Option<&String>) -> Option<IndexStatus> {
    serde_json::from_str(note?).ok()
}

//! Reads the journals of entities, from a running node or from the store of a stopped one.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use syncline_actors::entity::State;
use syncline_actors::id::EntityId;
use syncline_actors::record::Record;
use syncline_api::{EntityInfo, EntitySummary, Page};
use syncline_base::codec;
use syncline_journal::redb::{Redb, RedbOptions};
use syncline_journal::{self as journal, SharedJournal};

use super::CliError;
use super::client::{Client, NodeOptions};

/// Entities requested at a time.
const HEADS: usize = 500;
/// Records requested at a time.
const RECORDS: usize = 500;
/// Longest journal that is read, in records and in bytes. Longer ones are reported, not read.
const RECORDS_MAX: usize = 10_000;
const BYTES_MAX: usize = 256 << 20;

/// Options for where to read journals.
#[derive(Debug, Clone, clap::Args)]
pub(super) struct JournalOptions {
    /// The store of a stopped node: its data directory or the file. Default: ask a running node.
    #[arg(long, value_name = "DIR")]
    store: Option<PathBuf>,
    #[command(flatten)]
    to: NodeOptions,
}

/// The node or store from which journals are read.
pub(super) enum JournalOrigin {
    Node(Client),
    Store(SharedJournal),
}

/// An entity in a list.
pub(super) struct EntityListItem {
    pub(super) id: String,
    pub(super) status: String,
    pub(super) has_ended: bool,
}

impl JournalOrigin {
    pub(super) fn open(from: &JournalOptions) -> Result<Self, CliError> {
        let Some(path) = &from.store else { return Ok(Self::Node(Client::new(&from.to)?)) };
        Self::open_store(path)
    }

    /// Opens the store of a stopped node: its data directory or the file.
    pub(super) fn open_store(path: &Path) -> Result<Self, CliError> {
        let path = find_store(path)?;
        let opened = Redb::open(&path, RedbOptions::default());
        let opened = opened.map_err(|error| CliError::input(format!("{}: {error}", path.display())))?;
        Ok(Self::Store(Arc::new(opened)))
    }

    /// Lists entities of a kind after the key `after`, and returns the key to continue from.
    pub(super) async fn list(
        &self,
        kind: &str,
        after: Option<&str>,
    ) -> Result<(Vec<EntityListItem>, Option<String>), CliError> {
        match self {
            Self::Node(client) => {
                let limit = HEADS.to_string();
                let mut query = vec![("limit", limit.as_str())];
                query.extend(after.map(|after| ("after", after)));
                let page: Page<EntitySummary> = match client.get(&["v1", "entities", kind], &query).await {
                    // The node does not know the process yet, so it has no instances.
                    Err(CliError::Failed(_)) => return Ok((Vec::new(), None)),
                    page => page?,
                };
                let listed = |head: EntitySummary| EntityListItem {
                    id: head.id,
                    status: head.status,
                    has_ended: head.ended,
                };
                Ok((page.items.into_iter().map(listed).collect(), page.next))
            }
            Self::Store(journal) => {
                let notes = journal.notes().await.map_err(|error| to_failure(&error))?;
                if notes.contains_key(syncline_privacy::SEALED_MARK) {
                    return Err(CliError::input("the store is encrypted").fix("ask a running node instead"));
                }
                let heads = journal.heads(kind, after, HEADS).await.map_err(|error| to_failure(&error))?;
                let next =
                    (heads.len() == HEADS).then(|| heads.last().map(|last| last.entity.key().to_owned()));
                let listed = |head: &journal::JournalHead| EntityListItem {
                    id: head.entity.to_string(),
                    status: head.status.to_string(),
                    has_ended: head.ended,
                };
                Ok((heads.iter().map(listed).collect(), next.flatten()))
            }
        }
    }

    /// Reads all stored records of an entity; none if there are more than [`RECORDS_MAX`] or [`BYTES_MAX`].
    pub(super) async fn read_records(&self, id: &str) -> Result<Option<Vec<Record>>, CliError> {
        let (mut records, mut bytes): (Vec<Record>, usize) = (Vec::new(), 0);
        loop {
            let from = records.last().map_or(1, |last| last.seq + 1);
            let (frames, is_last) = self.read_frames(id, from).await?;
            for frame in frames {
                bytes += frame.len();
                let record = codec::decode_record(&frame);
                records.push(record.map_err(|error| CliError::internal(format!("{id}: {error}")))?);
            }
            if is_last {
                return Ok(Some(records));
            }
            if records.len() >= RECORDS_MAX || bytes >= BYTES_MAX {
                return Ok(None);
            }
        }
    }

    /// Reads encoded records, starting at number `from`. The flag is true if there are no more after them.
    async fn read_frames(&self, id: &str, from: u64) -> Result<(Vec<Vec<u8>>, bool), CliError> {
        match self {
            Self::Node(client) => {
                let (kind, key) = split_id(id);
                let (from, limit) = (from.to_string(), RECORDS.to_string());
                let query = [("from", from.as_str()), ("limit", limit.as_str())];
                let page: Page<String> =
                    client.get(&["v1", "entities", kind, key, "records"], &query).await?;
                let decode = |text: String| {
                    STANDARD.decode(text).map_err(|error| CliError::internal(format!("{id}: {error}")))
                };
                let is_last = page.next.is_none();
                Ok((page.items.into_iter().map(decode).collect::<Result<_, _>>()?, is_last))
            }
            Self::Store(journal) => {
                let entity = EntityId::parse(id).map_err(|error| CliError::internal(error.to_string()))?;
                let frames =
                    journal.records(&entity, from, RECORDS).await.map_err(|error| to_failure(&error))?;
                Ok((frames.iter().map(|frame| frame.to_vec()).collect(), frames.len() < RECORDS))
            }
        }
    }

    /// Returns the process version of an entity; none if it is not known.
    pub(super) async fn read_version(&self, id: &str) -> Result<Option<u32>, CliError> {
        match self {
            Self::Node(client) => {
                let (kind, key) = split_id(id);
                let entity: EntityInfo = client.get(&["v1", "entities", kind, key], &[]).await?;
                Ok((entity.version > 0).then_some(entity.version))
            }
            Self::Store(journal) => {
                let entity = EntityId::parse(id).map_err(|error| CliError::internal(error.to_string()))?;
                let loaded = journal.load(&entity).await.map_err(|error| to_failure(&error))?;
                let unread = |error: codec::Error| CliError::internal(format!("{id}: {error}"));
                let mut state = match &loaded.snapshot {
                    Some(snapshot) => codec::decode_state(&snapshot.frame).map_err(unread)?,
                    None => State::default(),
                };
                for frame in &loaded.tail {
                    state.fold(&codec::decode_record(frame).map_err(unread)?);
                }
                Ok(state.has_begun().then_some(state.version))
            }
        }
    }

    /// Closes the store.
    pub(super) async fn close(self) {
        if let Self::Store(journal) = self {
            let _ = journal.close().await;
        }
    }
}

/// Returns the store's file, which must exist: opening a missing store would create it.
fn find_store(path: &Path) -> Result<PathBuf, CliError> {
    let path = if path.is_dir() { path.join("journal.redb") } else { path.to_owned() };
    if path.is_file() {
        return Ok(path);
    }
    Err(CliError::input(format!("there is no store at {}", path.display())).fix("name a node's data_dir"))
}

fn split_id(id: &str) -> (&str, &str) {
    id.split_once('/').unwrap_or((id, ""))
}

fn to_failure(error: &journal::Error) -> CliError {
    CliError::internal(error.to_string())
}

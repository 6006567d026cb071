//! An index that says which entities may name a person, so that a survey reads only those.
//!
//! It is a cache in the node's directory, and may be deleted at any time. Each entity has a filter of the keyed hashes of its words, with
//! the head from which it was made. Every use first compares all heads, and reads the entities that have changed; so it is right on every
//! node and after a restore, costs a message nothing, and an interrupted build goes on where it was. Whatever it says is checked against
//! the entity, so outdated links do no harm.
//!
//! Only a search for a person compares the heads of all resting entities. The hourly update indexes each entity while it is in the store.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use parking_lot::Mutex;
use syncline_actors::blob::{BLOB, BlobRef};
use syncline_actors::hash::Hash;
use syncline_actors::id::EntityId;
use syncline_actors::outbox::QUARANTINE;
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;
use syncline_api::SearchProgress;
use syncline_journal::archive::list_changed_heads;
use syncline_journal::redb::side_file::{OpenSideFile, SideFile, SideRow};
use syncline_journal::{Error, JournalHead, OperationsStore as _};
use tokio::time::Instant;

use super::Eraser;
use super::filter::{build_filter, may_contain};
use super::person::{PersonValues, split_words, to_text, to_words};
use super::walk::{DataPart, PartWalker, list_files};

/// Each entity has a row there: a stamp of its head and its rules, followed by its filter.
const FILE: &str = "mentions.index";

/// Number of heads compared at once. The entities that have changed among them are saved together.
const PAGE: usize = 2_000;

/// The name of the row with the start of the last pass that left out no changed entity. No entity has such a name.
const LAST_PASS: &str = "last pass";

/// The longest time expected between the date of a record and its write.
const LATE: Duration = Duration::from_mins(15);

type HeadStamp = [u8; 12];

/// The entities for which an index is brought up to date.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum IndexScope {
    /// All of them.
    All,
    /// Those that have changed since the last pass; all, if there was none.
    Changed,
    /// Likewise, but an index that lacks resting entities does not get them.
    Background,
    /// The quarantined messages.
    Quarantine,
}

/// A reason to find an entity, besides its words.
#[derive(Debug, Clone, Copy)]
pub(super) enum IndexLink<'l> {
    /// It belongs to this entity.
    Owner(&'l EntityId),
    /// It is a quarantined message for this entity.
    Subject(&'l str),
    /// It refers to the file with this hash, or is a chunk of it.
    File(&'l str),
    /// Its erasure was interrupted.
    Unfinished,
}

/// The index of one node.
#[derive(Debug)]
pub struct MentionIndex {
    file: SideFile,
    progress: Mutex<SearchProgress>,
}

/// An index that is up to date.
pub(super) struct FreshIndex<'e> {
    eraser: &'e Eraser,
    file: OpenSideFile,
}

/// Returns the hash of the file that an entity is a chunk of.
pub(super) fn find_file_hash(chunk: &EntityId) -> &str {
    chunk.key().rsplit([':', '.']).nth(1).unwrap_or_default()
}

async fn run_blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, Error> + Send + 'static,
) -> Result<T, Error> {
    tokio::task::spawn_blocking(work).await.map_err(|error| Error::Unavailable(error.to_string()))?
}

fn to_entities(names: &[String]) -> Vec<EntityId> {
    names.iter().filter_map(|name| EntityId::parse(name).ok()).collect()
}

impl MentionIndex {
    /// Returns the index in a node's directory.
    pub fn new(directory: &Path) -> Self {
        Self { file: SideFile::new(directory.join(FILE)), progress: Mutex::default() }
    }

    /// Returns how far the last search has come.
    pub fn read_progress(&self) -> SearchProgress {
        *self.progress.lock()
    }
}

impl Eraser {
    /// Brings the index up to date with a fifth of a core, so that a search finds little to do.
    pub async fn update_mentions(&self) -> Result<(), Error> {
        self.open_index(IndexScope::Background).await.map(drop)
    }

    /// Brings the index up to date for `scope`.
    pub(super) async fn open_index(&self, scope: IndexScope) -> Result<FreshIndex<'_>, Error> {
        let file = self.mentions.file.clone();
        let index = FreshIndex { eraser: self, file: run_blocking(move || file.open()).await? };
        let (began_at, last_pass) = (self.clock.now(), index.read_last_pass().await?);
        let is_stored_only = scope == IndexScope::Background
            && last_pass.is_none()
            && self.store.find_newest_resting(None).await?.is_some();
        let since = last_pass
            .filter(|at| *at <= began_at && matches!(scope, IndexScope::Changed | IndexScope::Background))
            .map_or(Timestamp(i64::MIN), |at| at.minus(LATE));
        let census = self.store.read_whole_census().await?;
        let mut progress = SearchProgress { checked: 0, total: census.values().sum() };
        let kinds = if scope == IndexScope::Quarantine {
            vec![QUARANTINE]
        } else {
            self.catalog.names().into_iter().collect()
        };
        for kind in kinds {
            let mut last = None::<EntityId>;
            loop {
                let (began, after) = (Instant::now(), last.as_ref().map(EntityId::key));
                let heads = if is_stored_only {
                    self.store.list_stored_heads(kind, after, PAGE).await?
                } else {
                    list_changed_heads(&*self.store, (kind, since), after, PAGE).await?
                };
                last = heads.get(PAGE - 1).map(|last| last.entity.clone());
                progress.checked += heads.len() as u64;
                index.update(kind, heads).await?;
                match scope {
                    IndexScope::All => *self.mentions.progress.lock() = progress,
                    IndexScope::Background => tokio::time::sleep(began.elapsed() * 4).await,
                    IndexScope::Changed | IndexScope::Quarantine => {}
                }
                if last.is_none() {
                    break;
                }
            }
        }
        if !is_stored_only && scope != IndexScope::Quarantine {
            index.write_last_pass(began_at).await?;
        }
        Ok(index)
    }
}

impl FreshIndex<'_> {
    async fn read_last_pass(&self) -> Result<Option<Timestamp>, Error> {
        let file = self.file.clone();
        let value = run_blocking(move || file.read(LAST_PASS)).await?.unwrap_or_default();
        Ok(value.first_chunk().map(|bytes| Timestamp(i64::from_be_bytes(*bytes))))
    }

    async fn write_last_pass(&self, at: Timestamp) -> Result<(), Error> {
        let row = SideRow {
            name: LAST_PASS.to_owned(),
            value: at.0.to_be_bytes().to_vec(),
            links: BTreeSet::new(),
        };
        let file = self.file.clone();
        run_blocking(move || file.write(&[row])).await
    }

    fn blind(&self, text: &str) -> u64 {
        let hash = Hash::of(&[&self.eraser.store.folder.mentions.0, text.as_bytes()].concat());
        u64::from_be_bytes(*hash.0.first_chunk().expect("a hash has 32 bytes"))
    }

    fn blind_link(&self, link: IndexLink<'_>) -> u64 {
        self.blind(&match link {
            IndexLink::Owner(entity) => format!("owner {entity}"),
            IndexLink::Subject(entity) => format!("subject {entity}"),
            IndexLink::File(hash) => format!("file {hash}"),
            IndexLink::Unfinished => "is unfinished".to_owned(),
        })
    }

    async fn update(&self, kind: &str, heads: Vec<JournalHead>) -> Result<(), Error> {
        let owners = self
            .eraser
            .find_rules(kind)
            .and_then(|(process, rules)| Some((process.version, rules.of.as_ref()?.source())));
        let rules = self.blind(&format!("rules {owners:?}"));
        let stamp = move |head: &JournalHead| -> HeadStamp {
            let mut stamp = [0; 12];
            stamp[..8].copy_from_slice(&(rules ^ head.updated_at.0.cast_unsigned()).to_be_bytes());
            stamp[8..].copy_from_slice(&head.seq.to_be_bytes()[4..]);
            stamp
        };
        let file = self.file.clone();
        let changed =
            run_blocking(move || file.keep_outdated(heads, |head| (head.entity.to_string(), stamp(head))));
        let mut digests = Vec::new();
        for head in changed.await? {
            digests.push(self.read_digest(&head.entity, stamp(&head)).await?);
            tokio::task::yield_now().await;
        }
        if digests.is_empty() {
            return Ok(());
        }
        let file = self.file.clone();
        run_blocking(move || file.write(&digests)).await
    }

    async fn read_digest(&self, entity: &EntityId, stamp: HeadStamp) -> Result<SideRow, Error> {
        let store = &self.eraser.store;
        let mut state = store.load_history(entity).await?.state;
        let (mut texts, mut files) =
            (BTreeSet::from([entity.key().to_owned()]), BlobRef::find_all(&state.fields));
        let mut walker = PartWalker::new(|part| collect_texts(part, &mut texts));
        walker.walk_state(&mut state);
        let visited = store.visit_records(entity, 1, |record| {
            let mut record = record.decode()?;
            walker.walk_record(&mut record);
            files.extend(list_files(&mut record));
            Ok(())
        });
        visited.await?;
        let texts: Vec<_> = texts.iter().map(|text| to_words(text)).collect();
        let words: BTreeSet<_> = texts.iter().flat_map(|words| split_words(words)).collect();
        let filter = build_filter(&words.into_iter().map(|word| self.blind(word)).collect::<Vec<_>>());

        let owners =
            self.eraser.find_rules(entity.kind()).map(|(_, rules)| rules.list_owners(entity, &state));
        let subject = state.field("subject").and_then(Value::as_text).filter(|_| entity.kind() == QUARANTINE);
        let links = (owners.iter().flatten().map(IndexLink::Owner))
            .chain(subject.map(IndexLink::Subject))
            .chain(files.iter().map(|file| IndexLink::File(&file.hash)))
            .chain((entity.kind() == BLOB).then(|| IndexLink::File(find_file_hash(entity))))
            .chain(store.get_keys(entity).mark.is_unfinished.then_some(IndexLink::Unfinished));
        let links = links.map(|link| self.blind_link(link)).collect();
        Ok(SideRow { name: entity.to_string(), value: [&stamp[..], &filter].concat(), links })
    }

    /// Returns the entities that have a link, and perhaps some that have had it.
    pub(super) async fn find_linked(&self, link: IndexLink<'_>) -> Result<Vec<EntityId>, Error> {
        let (file, key) = (self.file.clone(), self.blind_link(link));
        Ok(to_entities(&run_blocking(move || file.find_linked(key)).await?))
    }

    /// Returns all entities that name a person, and a few others.
    pub(super) async fn find_mentions(&self, person: &PersonValues) -> Result<Vec<EntityId>, Error> {
        let blind_all = |words: Vec<&str>| words.into_iter().map(|word| self.blind(word)).collect::<Vec<_>>();
        let (file, sought) =
            (self.file.clone(), person.list_sought_words().map(blind_all).collect::<Vec<_>>());
        let may_name = move |row: &[u8]| {
            let filter = row.get(size_of::<HeadStamp>()..).unwrap_or_default();
            sought.iter().any(|words| words.iter().all(|word| may_contain(filter, *word)))
        };
        Ok(to_entities(&run_blocking(move || file.scan(may_name)).await?))
    }
}

/// Adds all texts of a part in which a person is looked for.
fn collect_texts(part: DataPart<'_>, texts: &mut BTreeSet<String>) {
    fn add_text(text: &str, texts: &mut BTreeSet<String>) {
        if !texts.contains(text) {
            texts.insert(text.to_owned());
        }
    }
    fn add_value(value: &Value, texts: &mut BTreeSet<String>) {
        match value {
            Value::Map(entries) => entries.iter().for_each(|(name, inner)| {
                add_text(name, texts);
                add_value(inner, texts);
            }),
            Value::List(items) => items.iter().for_each(|item| add_value(item, texts)),
            Value::Text(text) => add_text(text, texts),
            _ => {}
        }
    }
    match part {
        DataPart::Field(_, value) | DataPart::Data(value) => add_value(value, texts),
        DataPart::Text(text) | DataPart::Id(text) => add_text(text, texts),
        DataPart::Evidence(raw) => texts.extend(raw.as_ref().map(|raw| to_text(&raw.body.0))),
    }
}

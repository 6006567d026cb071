//! The store that encrypts what it passes to another one.

mod calls;
mod existing;
mod intake;
mod keys;
mod outline;
mod peers;
mod remains;

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::fmt;
use std::fs::File;
use std::num::NonZeroUsize;
use std::sync::Arc;

use lru::LruCache;
use parking_lot::Mutex;
use syncline_actors::hash::Hash;
use syncline_actors::id::{EntityId, Epoch, ShardId};
use syncline_actors::outbox::{ExceptionRow, OutboxRow, QUARANTINE};
use syncline_actors::process::personal::{ERASED, ERASURE_EVENT};
use syncline_actors::time::Timestamp;
use syncline_base::codec::{self, FrameSchema};
use syncline_journal::stream::is_event;
use syncline_journal::{Append, AppendResult, Error, SharedJournal};
use tokio::sync::Notify;

use crate::{KeyFolder, to_corrupt};
pub use existing::seal_file;
use keys::{EntityKeys, blind_term};
use outline::{ChainLink, to_unwritten};
pub(crate) use remains::ErasureDepth;

/// The note of a sealed store: the id of its keys, and since when.
pub const SEALED_MARK: &str = "sealed";

/// The note with the least version that the key folder must have.
const VERSION_MARK: &str = "sealed/version";

/// Begins the stored text of each process. Earlier releases then find their built-in processes changed, and do not start.
const DEFINITION_PREFIX: &str = "sealed: true\n";

/// Number of entities whose newest record is remembered.
const TIPS_MAX: NonZeroUsize = NonZeroUsize::new(65_536).expect("it is not zero");

/// A store whose content is encrypted.
pub struct SealedJournal {
    inner: SharedJournal,
    pub(crate) folder: Arc<KeyFolder>,
    /// By the hash that users see.
    tips: Mutex<LruCache<[u8; 32], StoredTip>>,
    /// For erased entities, the generation for which their actor was made to load them again.
    reloaded: Mutex<HashMap<EntityId, u32>>,
    epochs: Mutex<BTreeMap<ShardId, Epoch>>,
    /// This node's lock in the key folder.
    presence: Mutex<Option<File>>,
    /// The reason why the key folder could not be read at the last look.
    folder_problem: Mutex<Option<String>>,
    /// The erased entities for which something has arrived.
    arrivals: Mutex<BTreeSet<EntityId>>,
    arrived: Notify,
}

/// The newest record of an entity, as it is stored.
#[derive(Debug, Clone, Copy)]
struct StoredTip {
    hash: Hash,
    generation: u32,
}

impl fmt::Debug for SealedJournal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SealedJournal").field("inner", &self.inner).finish_non_exhaustive()
    }
}

impl SealedJournal {
    /// Wraps a store that is new, or sealed with these keys.
    ///
    /// # Errors
    /// [`Error::Open`] if the keys belong to another store, or are out of date.
    pub async fn open(
        inner: SharedJournal,
        folder: Arc<KeyFolder>,
        now: Timestamp,
    ) -> Result<Arc<Self>, Error> {
        inner.set_note_once(SEALED_MARK, &format!("{} {now}", folder.id())).await?;
        if !inner.notes().await?.get(SEALED_MARK).is_some_and(|mark| mark.starts_with(&folder.id())) {
            return Err(folder.refuse("belongs to another store"));
        }
        let tips = Mutex::new(LruCache::new(TIPS_MAX));
        let store = Self {
            inner,
            folder,
            tips,
            reloaded: Mutex::default(),
            epochs: Mutex::default(),
            presence: Mutex::default(),
            folder_problem: Mutex::default(),
            arrivals: Mutex::default(),
            arrived: Notify::new(),
        };
        store.refresh_keys().await?;
        Ok(Arc::new(store))
    }

    /// Forgets the keys that other nodes have destroyed, and notes the version of the key folder in the store.
    ///
    /// # Errors
    /// [`Error::Open`] if the folder cannot be read, or is older than the store.
    pub async fn refresh_keys(&self) -> Result<(), Error> {
        let noted = self.inner.notes().await?.get(VERSION_MARK).map_or(Ok(0), |text| text.parse::<u64>());
        let noted = noted.map_err(to_corrupt)?;
        self.folder.run(|folder| ShardId::all().try_for_each(|shard| folder.refresh(shard))).await?;
        match self.folder.version() {
            version if version < noted => Err(self.folder.refuse_stale()),
            version if version > noted => self.inner.set_note(VERSION_MARK, Some(&version.to_string())).await,
            _ => Ok(()),
        }
    }

    /// Waits until another node has destroyed keys.
    pub async fn wait_for_erasure(&self) {
        let known = self.folder.version();
        while self.folder.version() == known {
            tokio::time::sleep(std::time::Duration::from_secs(1)).await;
            // Keys that cannot be read may be destroyed.
            if self.refresh_keys().await.is_err() {
                return;
            }
        }
    }

    /// Waits until something has been stored for an erased entity.
    pub async fn wait_for_arrival(&self) {
        self.arrived.notified().await;
    }

    /// Returns the erased entities for which something was stored since the last call.
    pub fn take_arrivals(&self) -> BTreeSet<EntityId> {
        std::mem::take(&mut self.arrivals.lock())
    }

    /// Returns the erased entity that a record is for: its own, or the subject of a quarantined message.
    fn find_erased_subject(&self, keys: &EntityKeys, append: &Append) -> Option<EntityId> {
        if append.entity.kind() != QUARANTINE || append.seq > 1 {
            return keys.mark.is_closed.then(|| append.entity.clone());
        }
        let record = codec::decode_record(&append.frame).ok()?;
        let subject = EntityId::parse(record.envelope.body.data()?.get("subject")?.as_text()?).ok()?;
        self.get_keys(&subject).mark.is_closed.then_some(subject)
    }

    /// Returns an entity's keys as this node last read them.
    pub(crate) fn get_keys(&self, entity: &EntityId) -> EntityKeys {
        EntityKeys::new(&self.folder, entity)
    }

    /// Returns an entity's keys after all erasures, also those of other nodes.
    async fn load_keys(&self, entity: &EntityId) -> Result<EntityKeys, Error> {
        if self.inner.is_shared() {
            let shard = entity.shard();
            self.folder.run(move |folder| folder.refresh(shard)).await?;
        }
        Ok(self.get_keys(entity))
    }

    fn remember_tip(&self, link: ChainLink, hash: Hash) {
        self.tips.lock().put(link.hash.0, StoredTip { hash, generation: link.generation });
    }

    /// Returns the stored form of record `seq`. If the store has another one, the hash that is returned makes it refuse the write.
    async fn find_tip(&self, keys: &EntityKeys, seq: u64, hash: Hash) -> Result<StoredTip, Error> {
        if let Some(tip) = self.tips.lock().get(&hash.0) {
            return Ok(*tip);
        }
        let found = if seq == 0 { None } else { self.read_link(keys, seq).await? };
        Ok(match found.filter(|(link, _)| link.hash == hash) {
            Some((link, hash)) => StoredTip { hash, generation: link.generation },
            None => StoredTip { hash, generation: keys.mark.generation },
        })
    }

    /// Reads the link of record `seq` with its stored hash, from the record or else from the snapshot.
    async fn read_link(&self, keys: &EntityKeys, seq: u64) -> Result<Option<(ChainLink, Hash)>, Error> {
        let found = if let Some(stored) = self.inner.records(&keys.entity, seq, 1).await?.pop() {
            Some((keys.open_record(&stored)?.0, codec::record_hash(&stored).map_err(to_corrupt)?))
        } else {
            None
        };
        if found.is_some_and(|(link, _)| link.seq == seq) {
            return Ok(found);
        }
        let Some(stored) = self.inner.load(&keys.entity).await?.snapshot else { return Ok(None) };
        Ok(keys
            .open_snapshot(&stored)?
            .filter(|(link, _)| link.seq == seq)
            .map(|(link, _)| (link, stored.hash)))
    }

    /// Seals and appends consecutive records of one entity.
    async fn write(&self, mut appends: Vec<Append>, is_run: bool) -> Result<Vec<AppendResult>, Error> {
        let Some(first) = appends.first() else { return Ok(Vec::new()) };
        let (entity, last) = (first.entity.clone(), first.seq.saturating_sub(1));
        let follows_erasure = first.dedup.first().is_some_and(|key| key.id.starts_with(ERASURE_EVENT));
        let keys = if follows_erasure { self.load_keys(&entity).await? } else { self.get_keys(&entity) };
        let (tip, generation) = (self.find_tip(&keys, last, first.prev).await?, keys.mark.generation);
        // The actor may have decided on the state from before an erasure. After a conflict outside a run, it loads the entity again.
        if tip.generation < generation
            && (is_run || self.reloaded.lock().insert(entity.clone(), generation) != Some(generation))
        {
            return Err(Error::Conflict { entity, expected: last, found: last });
        }
        let erased = if follows_erasure { None } else { self.find_erased_subject(&keys, first) };
        let (mut prev, mut links) = (tip.hash, Vec::with_capacity(appends.len()));
        for append in &mut appends {
            let link = ChainLink { generation, seq: append.seq, prev: append.prev, hash: append.hash };
            self.seal_append(&keys, append, prev)?;
            prev = append.hash;
            links.push((link, prev));
        }
        let results = if is_run {
            self.inner.append_run(appends).await?
        } else {
            vec![self.inner.append(appends.remove(0)).await?]
        };
        if let Some(erased) = erased {
            self.arrivals.lock().insert(erased);
            self.arrived.notify_one();
        }
        let open = |(result, (link, hash)): (AppendResult, (ChainLink, Hash))| match result {
            AppendResult::Duplicate(answer) => keys.open_answer(answer).map(AppendResult::Duplicate),
            AppendResult::Written => {
                self.tips.lock().pop(&link.prev.0);
                self.remember_tip(link, hash);
                Ok(AppendResult::Written)
            }
        };
        results.into_iter().zip(links).map(open).collect()
    }

    fn seal_append(&self, keys: &EntityKeys, append: &mut Append, stored_prev: Hash) -> Result<(), Error> {
        let Append { seq, prev, hash, frame, dedup, answer, rows, terms, index, .. } = append;
        let outline = keys.seal_record(frame, *hash, stored_prev)?;
        (*frame, *hash) = codec::encode_record(&outline).map_err(to_unwritten)?;
        (*prev, *answer) = (stored_prev, outline.answer);
        for key in dedup {
            key.id = keys.blind_id(&key.id);
        }
        for term in terms {
            *term = blind_term(&self.folder, term).into();
        }
        *index = index.as_deref().map(|entries| keys.seal_entries(&self.folder, entries));
        rows.emitted =
            rows.emitted.iter().map(|row| keys.seal_effect(*seq, row)).collect::<Result<_, _>>()?;
        rows.opened =
            rows.opened.iter().map(|row| keys.seal_exception(*seq, row)).collect::<Result<_, _>>()?;
        rows.timers_set = rows.timers_set.iter().map(|row| keys.seal_timer(row)).collect();
        Ok(())
    }

    async fn open_effects(&self, stored: Vec<OutboxRow>) -> Result<Vec<OutboxRow>, Error> {
        let mut rows = Vec::with_capacity(stored.len());
        for mut row in stored {
            let keys = self.get_keys(&row.entity);
            let opened = keys.open_value::<OutboxRow>(FrameSchema::OutboxRow, &row.correlation_id)?;
            // A salvage leaves a sentence of its own here.
            row.progress.last = keys.open_words(&row.progress.last).unwrap_or(row.progress.last);
            match opened {
                Some(opened) => {
                    rows.push(OutboxRow { progress: row.progress, latency: row.latency, ..opened });
                }
                None => rows.extend(self.rebuild_effect(&keys, row).await?),
            }
        }
        Ok(rows)
    }

    /// Fills an outline from the state. A call with erased data, as a restored store may have, stays an outline and is not sent.
    async fn rebuild_effect(&self, keys: &EntityKeys, row: OutboxRow) -> Result<Option<OutboxRow>, Error> {
        let id = row.effect.id;
        if is_event(id) {
            let epoch = self.epochs.lock().get(&row.entity.shard()).copied();
            if let Some(epoch) = epoch {
                // If it fails, the holder of the shard comes across the event again.
                let _ = self.inner.remove_event(epoch, &row.entity, id).await;
            }
            return Ok(None);
        }
        let mut state = self.load_history(&row.entity).await?.state;
        Ok(state.pending.remove(&id).map(|effect| {
            let is_erased = keys.mark.is_closed || effect.input.to_json().contains(ERASED);
            let effect = if is_erased { row.effect } else { effect };
            OutboxRow { effect, correlation_id: state.correlation_id, ..row }
        }))
    }

    async fn open_exception(&self, mut row: ExceptionRow) -> Result<Option<ExceptionRow>, Error> {
        let opened = self.get_keys(&row.entity).open_value(FrameSchema::ExceptionRow, &row.correlation_id)?;
        if opened.is_some() {
            return Ok(opened);
        }
        let (mut state, number) = (self.load_history(&row.entity).await?.state, row.exception.number);
        row.context.triage = state.triage_of(number).cloned().map(Box::new);
        (row.context.status, row.correlation_id) = (state.status, state.correlation_id);
        Ok(state.exceptions.remove(&number).map(|exception| ExceptionRow { exception, ..row }))
    }
}

//! Reads entities, and erases them: their remains take the place of the records whose keys are destroyed.
//!
//! The remains are written at the time of the erasure, beside the keys. So they also apply to every backup, and a field can be declared
//! personal after its records were written.

use std::collections::BTreeMap;

use bytes::Bytes;
use syncline_actors::entity::State;
use syncline_actors::envelope::Body;
use syncline_actors::hash::Hash;
use syncline_actors::id::EntityId;
use syncline_actors::process::personal::{ERASURE_EVENT, mark_erased};
use syncline_actors::record::Record;
use syncline_base::codec;
use syncline_journal::{EntitySnapshot, Error, History, StoredHistory};

use super::SealedJournal;
use super::keys::{EntityKeys, GENERATION_MAX, SealPurpose};
use super::outline::{ChainLink, LinkedFrame};
use crate::folder::ShardKeys;
use crate::to_corrupt;

/// Number of records read at once.
const PAGE: usize = 64;

/// A decrypted record, or its remains.
#[derive(Debug, Clone)]
pub(crate) struct OpenedRecord {
    pub(crate) frame: Bytes,
    link: ChainLink,
    /// True if neither its key nor remains exist.
    is_outline: bool,
}

impl OpenedRecord {
    pub(crate) fn decode(&self) -> Result<Record, Error> {
        codec::decode_record(&self.frame).map_err(to_corrupt)
    }
}

/// The keys of an entity that an erasure destroys.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ErasureDepth {
    /// Those of some records, whose changes stay the same.
    Messages,
    /// Also those of its snapshots and rows so far. The entity must have no calls and no exceptions.
    Texts,
    /// Also those of the rows that it writes meanwhile. For built-in entities, which publish no events.
    Copies,
    /// All. If it `closes`, the entity acts on no further message.
    Whole { closes: bool },
}

/// An entity at its last erasure. In its file, each frame follows its hash and its length, the state first.
#[derive(Default)]
struct EntityRemains {
    history: History,
    /// By the hash of the original.
    records: BTreeMap<[u8; 32], Bytes>,
}

impl EntityRemains {
    fn encode(&self) -> Result<Vec<u8>, Error> {
        let (state, mut bytes) = (codec::encode_state(&self.history.state).map_err(to_corrupt)?, Vec::new());
        for (hash, frame) in std::iter::once((&self.history.hash.0, &state)).chain(&self.records) {
            bytes.extend_from_slice(hash);
            bytes.extend_from_slice(&(frame.len() as u64).to_be_bytes());
            bytes.extend_from_slice(frame);
        }
        Ok(bytes)
    }

    fn decode(bytes: &Bytes) -> Option<Self> {
        let mut rest = &bytes[..];
        let mut parts = std::iter::from_fn(|| {
            let (hash, after) = rest.split_first_chunk::<32>()?;
            let (length, after) = after.split_first_chunk()?;
            let (frame, after) =
                after.split_at_checked(usize::try_from(u64::from_be_bytes(*length)).ok()?)?;
            rest = after;
            Some((*hash, bytes.slice_ref(frame)))
        });
        let (hash, state) = parts.next()?;
        let history =
            History { state: codec::decode_state(&state).ok()?, hash: Hash(hash), ..History::default() };
        Some(Self { history, records: parts.collect() })
    }
}

fn name_remains(keys: &EntityKeys) -> String {
    format!("remains/{:03}-{:016x}-{}", keys.entity.shard().0, keys.number, keys.mark.generation)
}

/// Returns the state of an erased entity that a restored store has never had, so that a repeated message does not begin it anew.
fn build_erased_start() -> Result<EntitySnapshot, Error> {
    let History { mut state, hash, .. } = History::default();
    mark_erased(&mut state);
    Ok(EntitySnapshot { seq: 0, hash, frame: codec::encode_state(&state).map_err(to_corrupt)? })
}

/// Stores an entity's mark, unless the write of an erasure that was cancelled has ended since the `expected` generation was read.
fn set_mark(shard: &mut ShardKeys, keys: &EntityKeys, expected: u32) -> Result<(), Error> {
    if shard.erased.insert(keys.number, keys.mark).unwrap_or_default().generation == expected {
        return Ok(());
    }
    Err(Error::Unavailable(format!("another erasure of {} came in between", keys.entity)))
}

impl SealedJournal {
    async fn read_remains(&self, keys: &EntityKeys) -> Result<EntityRemains, Error> {
        if keys.mark.generation == 0 {
            return Ok(EntityRemains::default());
        }
        let name = name_remains(keys);
        let plain = keys.open(&self.folder.run(move |folder| folder.read(&name)).await?)?;
        plain.and_then(|plain| EntityRemains::decode(&plain.into())).ok_or_else(|| keys.refuse())
    }

    /// Returns up to `limit` records of an entity, starting with number `from`.
    pub(super) async fn read_records(
        &self,
        entity: &EntityId,
        from: u64,
        limit: usize,
    ) -> Result<Vec<OpenedRecord>, Error> {
        let stored = self.inner.records(entity, from, limit).await?;
        let keys = self.load_keys(entity).await?;
        let opened = stored.iter().map(|frame| keys.open_record(frame)).collect::<Result<Vec<_>, _>>()?;
        let is_whole = opened.iter().all(|(_, frame)| frame.is_some());
        let mut remains = if is_whole { BTreeMap::new() } else { self.read_remains(&keys).await?.records };
        let complete = |((link, frame), stored): (LinkedFrame, &Bytes)| {
            let frame = frame.or_else(|| remains.remove(&link.hash.0));
            let is_outline = frame.is_none();
            Ok(OpenedRecord {
                frame: frame.map_or_else(|| keys.show_outline(stored, link), Ok)?,
                link,
                is_outline,
            })
        };
        opened.into_iter().zip(&stored).map(complete).collect()
    }

    /// Gives consecutive records the hashes with which they were written. Those of their remains differ.
    pub async fn restore_hashes(
        &self,
        entity: &EntityId,
        records: &mut [(Record, Hash)],
    ) -> Result<(), Error> {
        let keys = self.get_keys(entity);
        let Some(from) = records.first().map(|(first, _)| first.seq).filter(|_| keys.mark.generation > 0)
        else {
            return Ok(());
        };
        for stored in self.inner.records(entity, from, records.len()).await? {
            let link = keys.open_record(&stored)?.0;
            if let Some((_, hash)) = records.iter_mut().find(|(record, _)| record.seq == link.seq) {
                *hash = link.hash;
            }
        }
        Ok(())
    }

    /// Calls `see` for each record of an entity that is kept, starting with number `from`.
    pub(crate) async fn visit_records(
        &self,
        entity: &EntityId,
        mut from: u64,
        mut see: impl FnMut(OpenedRecord) -> Result<(), Error> + Send,
    ) -> Result<(), Error> {
        loop {
            let page = self.read_records(entity, from, PAGE).await?;
            let next = page.get(PAGE - 1).map(|last| last.link.seq + 1);
            page.into_iter().try_for_each(&mut see)?;
            let Some(next) = next else { return Ok(()) };
            from = next;
        }
    }

    pub(crate) async fn load_history(&self, entity: &EntityId) -> Result<History, Error> {
        History::rebuild(entity, &self.open_history(entity).await?)
            .map_err(|why| to_corrupt(format!("{entity}: {why}")))
    }

    pub(super) async fn open_history(&self, entity: &EntityId) -> Result<StoredHistory, Error> {
        let stored = self.inner.load(entity).await?;
        let keys = self.load_keys(entity).await?;
        // Data of an earlier generation may still be readable, but rests on the state from before an erasure.
        let keep_current = |(link, frame): LinkedFrame| {
            Some((link, frame.filter(|_| link.generation == keys.mark.generation)?))
        };
        let snapshot =
            stored.snapshot.as_ref().map(|stored| keys.open_snapshot(stored)).transpose()?.flatten();
        let snapshot = snapshot.and_then(keep_current);
        let tail = stored.tail.iter().map(|frame| keys.open_record(frame).map(keep_current));
        let tail: Option<Vec<_>> = tail.collect::<Result<_, _>>()?;
        let snapshot = snapshot.map(|(link, frame)| EntitySnapshot { seq: link.seq, hash: link.hash, frame });
        let saved = stored.snapshot.map(|snapshot| snapshot.seq);
        let Some(tail) = tail.filter(|_| snapshot.as_ref().map(|snapshot| snapshot.seq) == saved) else {
            let last = saved.unwrap_or(0) + stored.tail.len() as u64;
            return Box::pin(self.rebuild_history(&keys, snapshot, last)).await;
        };
        if let Some(((link, _), frame)) = tail.last().zip(stored.tail.last()) {
            self.remember_tip(*link, codec::record_hash(frame).map_err(to_corrupt)?);
        }
        let snapshot =
            if snapshot.is_none() && keys.mark.is_closed { Some(build_erased_start()?) } else { snapshot };
        Ok(StoredHistory { snapshot, tail: tail.into_iter().map(|(_, frame)| frame).collect() })
    }

    /// Builds the history of an entity that has at least `last` records, and no snapshot since its erasure or salvage.
    async fn rebuild_history(
        &self,
        keys: &EntityKeys,
        snapshot: Option<EntitySnapshot>,
        last: u64,
    ) -> Result<StoredHistory, Error> {
        let (remains, mut tail) = (self.read_remains(keys).await?.history, Vec::new());
        let History { mut state, mut hash, .. } = match snapshot {
            Some(snapshot) => History::from_snapshot(&snapshot).map_err(to_corrupt)?,
            None => self.find_start(keys, &remains, last).await?,
        };
        self.visit_records(&keys.entity, state.seq + 1, |record| {
            if record.link.generation >= keys.mark.generation {
                tail.push(record.frame);
            } else if (record.link.seq, record.link.prev) == (state.seq + 1, hash) {
                state.fold(&record.decode()?);
                hash = record.link.hash;
                if record.is_outline {
                    state.fields = remains.state.fields.clone();
                }
            } else {
                return Err(keys.refuse());
            }
            Ok(())
        })
        .await?;
        if state.seq + (tail.len() as u64) < last {
            return Err(keys.refuse());
        }
        if keys.mark.is_closed {
            mark_erased(&mut state);
        }
        let frame = codec::encode_state(&state).map_err(to_corrupt)?;
        Ok(StoredHistory {
            snapshot: (state.seq > 0).then_some(EntitySnapshot { seq: state.seq, hash, frame }),
            tail,
        })
    }

    /// Returns the state on which the kept records are folded: that of the remains, unless the store was restored to an earlier time.
    async fn find_start(&self, keys: &EntityKeys, remains: &History, last: u64) -> Result<History, Error> {
        let erased = &remains.state;
        if erased.seq == 0
            || self.read_link(keys, erased.seq).await?.is_some_and(|(link, _)| link.hash == remains.hash)
        {
            return Ok(remains.clone());
        }
        let (seq, hash) = match self.read_records(&keys.entity, 1, 1).await?.pop() {
            Some(first) if first.link.seq == 1 => return Ok(History::default()),
            Some(first) => (first.link.seq - 1, first.link.prev),
            None => (last, self.read_link(keys, last).await?.ok_or_else(|| keys.refuse())?.0.hash),
        };
        // The first records are deleted. The remains stand in for the values that no later record sets.
        let stored = self.inner.load(&keys.entity).await?.snapshot.ok_or_else(|| keys.refuse())?;
        let outline: State = codec::decode_state(&stored.frame).map_err(to_corrupt)?;
        let (fields, correlation_id) = (erased.fields.clone(), erased.correlation_id.clone());
        Ok(History { state: State { seq, fields, correlation_id, ..outline }, hash, ..History::default() })
    }

    /// Replaces the state of an entity by `history`, and its records by those in `replaced`. Returns the new generation.
    ///
    /// One atomic write of the shard's keys does it. A record that the entity writes meanwhile stays readable.
    pub(crate) async fn replace_by_remains(
        &self,
        entity: &EntityId,
        depth: ErasureDepth,
        history: History,
        replaced: Vec<OpenedRecord>,
    ) -> Result<u32, Error> {
        let mut keys = self.load_keys(entity).await?;
        let (former, former_file, next) = (keys.mark.generation, name_remains(&keys), history.state.seq + 1);
        if former == GENERATION_MAX {
            return Err(Error::Open(format!(
                "{entity} was erased {GENERATION_MAX} times, which is the limit"
            )));
        }
        let at = |purpose, seq| keys.locate(former, purpose, seq);
        let single = replaced
            .iter()
            .map(|record| keys.locate(record.link.generation, SealPurpose::Record, record.link.seq));
        let mut destroyed: Vec<_> = single.map(|position| position..position + 1).collect();
        destroyed.push(at(SealPurpose::Remains, 0)..keys.locate(former + 1, SealPurpose::Record, 0));
        match depth {
            ErasureDepth::Messages => {}
            ErasureDepth::Texts => {
                for generation in 0..=former {
                    let locate = |seq| keys.locate(generation, SealPurpose::Derived, seq);
                    destroyed.push(locate(0)..locate(next));
                }
            }
            ErasureDepth::Copies => destroyed.push(at(SealPurpose::Derived, 0)..at(SealPurpose::Index, 0)),
            ErasureDepth::Whole { closes } => {
                destroyed.extend([
                    keys.locate(0, SealPurpose::Record, 0)..at(SealPurpose::Record, next),
                    at(SealPurpose::Derived, 0)..at(SealPurpose::Derived, next),
                    at(SealPurpose::Index, 0)..at(SealPurpose::Remains, 0),
                ]);
                (keys.mark.index_generation, keys.mark.is_closed) = (former + 1, closes);
            }
        }
        let mut records = self.read_remains(&keys).await?.records;
        records.extend(replaced.into_iter().map(|record| (record.link.hash.0, record.frame)));
        (keys.mark.generation, keys.mark.is_unfinished) = (former + 1, true);
        let content = keys.seal(SealPurpose::Remains, 0, &EntityRemains { history, records }.encode()?);
        let written = self.folder.run(move |folder| {
            folder.update(keys.entity.shard(), |shard| {
                set_mark(shard, &keys, former)?;
                for range in &destroyed {
                    shard.tree.destroy(range);
                }
                folder.write(&name_remains(&keys), &content)
            })?;
            folder.discard(&former_file);
            Ok(former + 1)
        });
        written.await
    }

    /// Returns true if an entity has had a message since its last erasure, other than the news of that.
    pub(crate) async fn has_late_messages(&self, entity: &EntityId) -> Result<bool, Error> {
        let (generation, mut is_found) = (self.load_keys(entity).await?.mark.generation, false);
        let visited = self.visit_records(entity, 1, |record| {
            if record.link.generation == generation {
                let body = record.decode()?.envelope.body;
                is_found |= matches!(body, Body::Event(_) | Body::Command(_)) && body.name() != ERASURE_EVENT;
            }
            Ok(())
        });
        visited.await.map(|()| is_found)
    }

    /// Returns the state in which an entity was erased, if a restore has taken it back to before that, and it still runs.
    pub(crate) async fn find_lost_state(&self, entity: &EntityId) -> Result<Option<State>, Error> {
        let keys = self.load_keys(entity).await?;
        if !keys.mark.is_closed || keys.mark.is_unfinished {
            return Ok(None);
        }
        let (state, mut is_told) = (self.load_history(entity).await?.state, false);
        if !state.has_begun() || state.ending.is_some() {
            return Ok(None);
        }
        let visited = self.visit_records(entity, 1, |record| {
            is_told |= record.link.generation == keys.mark.generation
                && record.decode()?.envelope.body.name() == ERASURE_EVENT;
            Ok(())
        });
        visited.await?;
        if is_told { Ok(None) } else { Ok(Some(self.read_remains(&keys).await?.history.state)) }
    }

    /// Returns true if record `seq` was decided on the state after the entity's last erasure.
    pub(crate) async fn is_current(&self, entity: &EntityId, seq: u64) -> Result<bool, Error> {
        let keys = self.get_keys(entity);
        Ok(self.read_link(&keys, seq).await?.is_some_and(|(link, _)| link.generation == keys.mark.generation))
    }

    /// Ends an erasure, once no record can be written with the former keys. Of a whole one, all of those are destroyed: a store that
    /// was replaced by a backup may have more records than this one.
    pub(crate) async fn finish_shredding(&self, entity: &EntityId, depth: ErasureDepth) -> Result<(), Error> {
        let mut keys = self.get_keys(entity);
        keys.mark.is_unfinished = false;
        let former =
            keys.locate(0, SealPurpose::Record, 0)..keys.locate(keys.mark.generation, SealPurpose::Record, 0);
        let written = self.folder.run(move |folder| {
            folder.update(keys.entity.shard(), |shard| {
                if matches!(depth, ErasureDepth::Whole { .. }) {
                    shard.tree.destroy(&former);
                }
                set_mark(shard, &keys, keys.mark.generation)
            })
        });
        written.await
    }
}

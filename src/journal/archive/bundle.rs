//! The data of one entity as it moves between a store and the archive: stored bytes, unchanged. No I/O.

use std::collections::BTreeMap;

use bytes::Bytes;
use syncline_base::codec;
use syncline_model::decision::Answer;
use syncline_model::entity::search::IndexEntry;
use syncline_model::hash::Hash;
use syncline_model::id::EntityId;
use syncline_model::outbox::TimerRow;

use super::{BlockPlace, EarlierCopies, RestSummary};
use crate::index::{encode_list, read_list};
use crate::rows::{self, StoredHead};
use crate::{Append, Error, History, StoredHistory, keys};

/// A resting entity returns without the records that its snapshot covers, if there are at least so many.
const SHED_MIN: u64 = 32;

/// Everything that a store has of an idle entity, except its search terms.
#[derive(Debug, Clone)]
pub struct EntityBundle {
    pub(crate) entity: EntityId,
    pub(crate) head: StoredHead,
    /// Empty if it has none.
    pub(crate) snapshot: Bytes,
    /// The list of its rows in the search index.
    pub(crate) index: Bytes,
    /// Its deduplication entries, by their keys without the owner.
    pub(crate) dedup: BTreeMap<Bytes, Bytes>,
    /// Its last records.
    pub(crate) records: Vec<Bytes>,
    /// Its timers, by name. Only a resting entity has any.
    pub(crate) timers: BTreeMap<Bytes, Bytes>,
    /// Set if it leaves to rest.
    pub(crate) rest: Option<Box<RestSummary>>,
}

fn join_pairs(pairs: &BTreeMap<Bytes, Bytes>) -> Vec<u8> {
    let mut list = Vec::new();
    for (key, value) in pairs {
        push_item(&mut list, key);
        push_item(&mut list, value);
    }
    list
}

fn split_pairs(list: &Bytes) -> Option<BTreeMap<Bytes, Bytes>> {
    Some(split_items(list)?.as_chunks().0.iter().map(|[key, value]| (key.clone(), value.clone())).collect())
}

/// Appends `item` to a list of byte strings, each of which has its length before it.
pub fn push_item(list: &mut Vec<u8>, item: &[u8]) {
    list.extend_from_slice(&u32::try_from(item.len()).expect("an item is far below 4 GiB").to_be_bytes());
    list.extend_from_slice(item);
}

/// Splits a list that [`push_item`] has written, without copying; `None` if it is cut.
pub fn split_items(list: &Bytes) -> Option<Vec<Bytes>> {
    let (mut items, mut rest) = (Vec::new(), &list[..]);
    while !rest.is_empty() {
        let (length, after) = rest.split_first_chunk()?;
        let (item, after) = after.split_at_checked(u32::from_be_bytes(*length) as usize)?;
        items.push(list.slice_ref(item));
        rest = after;
    }
    Some(items)
}

impl EntityBundle {
    /// Returns its entity.
    pub fn entity(&self) -> &EntityId {
        &self.entity
    }

    /// Returns its approximate size in bytes.
    pub fn weight(&self) -> usize {
        let rows = self.dedup.iter().chain(&self.timers).flat_map(|(key, value)| [key, value]);
        self.records.iter().chain(rows).chain([&self.snapshot, &self.index]).map(Bytes::len).sum()
    }

    /// Encodes it as a list: entity, head, snapshot, index, deduplication entries, then each record. If it rests, an empty item, its summary
    /// and its timers come before the head.
    pub fn encode(&self) -> Vec<u8> {
        let mut list = Vec::with_capacity(self.weight() + 512);
        push_item(&mut list, &keys::entity(&self.entity));
        if let Some(rest) = &self.rest {
            for item in [&[][..], &rest.encode(), &join_pairs(&self.timers)] {
                push_item(&mut list, item);
            }
        }
        for item in [&self.head.encode()[..], &self.snapshot, &self.index, &join_pairs(&self.dedup)] {
            push_item(&mut list, item);
        }
        for record in &self.records {
            push_item(&mut list, record);
        }
        list
    }

    /// Decodes a bundle; `None` if it is malformed.
    pub fn decode(encoded: &Bytes) -> Option<Self> {
        let items = split_items(encoded)?;
        let (entity, rest, timers, items) = match &items[..] {
            [entity, mark, rest, timers, items @ ..] if mark.is_empty() => {
                (entity, Some(Box::new(RestSummary::read(rest)?.0)), split_pairs(timers)?, items)
            }
            [entity, items @ ..] => (entity, None, BTreeMap::new(), items),
            [] => return None,
        };
        let ([head, snapshot, index, dedup], records) = items.split_first_chunk()?;
        Some(Self {
            entity: keys::read_entity(entity)?,
            head: StoredHead::read(head).ok().filter(|head| head.seq >= records.len() as u64)?,
            snapshot: snapshot.clone(),
            index: index.clone(),
            dedup: split_pairs(dedup)?,
            records: records.to_vec(),
            timers,
            rest,
        })
    }

    /// Returns the bundle if it may leave as an ended entity.
    pub(crate) fn into_ended(self) -> Option<Self> {
        (self.head.ended && self.timers.is_empty()).then_some(self)
    }

    /// Returns the bundle with which it rests.
    pub(crate) fn into_resting(self, summary: RestSummary) -> Self {
        Self { rest: Some(Box::new(summary)), ..self }
    }

    /// Returns its summary, if it left to rest.
    #[doc(hidden)]
    pub fn rest(&self) -> Option<&RestSummary> {
        self.rest.as_deref()
    }

    /// Returns its timers.
    #[doc(hidden)]
    pub fn list_timers(&self) -> Result<Vec<TimerRow>, Error> {
        self.timers.values().map(|value| rows::read_timer(value)).collect()
    }

    /// Returns the copies that hold the records before its own.
    #[doc(hidden)]
    pub fn list_earlier(&self) -> Result<EarlierCopies, Error> {
        let copies = EarlierCopies::read(self.dedup.get(&EarlierCopies::key()).map(|value| &value[..]))?;
        Ok(if copies.lead_to(self.first_seq()) { copies } else { EarlierCopies::default() })
    }

    /// Drops the old records of a resting entity that is about to return, and names this copy at `place` for them. The last one stays.
    #[doc(hidden)]
    pub fn shed_records(&mut self, place: BlockPlace) -> Result<(), Error> {
        let folded = keys::read_number(&self.snapshot).map_or(0, |(seq, _)| seq);
        let first = (folded + 1).min(self.head.seq);
        if self.rest.is_some() && first >= self.first_seq() + SHED_MIN {
            let mut copies = self.list_earlier()?;
            copies.push(self.head.seq, place);
            self.dedup.insert(EarlierCopies::key(), copies.encode()?);
            self.records = self.list_records(first, usize::MAX);
        }
        Ok(())
    }

    /// Decodes the bundle of `entity` among encoded ones.
    pub fn find(encoded: &[Bytes], entity: &EntityId) -> Option<Self> {
        let mut start = Vec::new();
        push_item(&mut start, &keys::entity(entity));
        Self::decode(encoded.iter().find(|bundle| bundle.starts_with(&start))?)
    }

    /// Returns the number of its first record.
    #[doc(hidden)]
    pub fn first_seq(&self) -> u64 {
        (self.head.seq + 1).saturating_sub(self.records.len() as u64)
    }

    /// Returns the number and the hash of its last record.
    pub fn tip(&self) -> (u64, Hash) {
        (self.head.seq, self.head.hash)
    }

    /// Returns its status.
    pub fn status(&self) -> &str {
        &self.head.status
    }

    /// Returns false if it is not a history that went on from the record with this number and hash. One whose record was deleted counts.
    pub fn continues(&self, (seq, hash): (u64, Hash)) -> bool {
        if seq >= self.head.seq {
            return (seq, hash) == self.tip();
        }
        seq < self.first_seq()
            || self.list_records(seq, 1).first().and_then(|frame| codec::record_hash(frame).ok())
                == Some(hash)
    }

    /// Returns true if `stored` is the stub of an earlier copy. A resting entity goes back with the store, so no ended copy overtakes it.
    pub(crate) fn supersedes(&self, stored: &StoredHead) -> bool {
        stored.place.is_some()
            && (stored.rest.is_none() || self.rest.is_some())
            && stored.seq < self.head.seq
            && stored.updated_at <= self.head.updated_at
    }

    /// Returns the head that stays in the store.
    pub(crate) fn to_stub(&self, place: BlockPlace) -> StoredHead {
        StoredHead { place: Some(place), rest: self.rest.clone(), ..self.head.clone() }
    }

    /// Returns what [`crate::EntityStore::records`] would.
    pub fn list_records(&self, from: u64, limit: usize) -> Vec<Bytes> {
        let skipped = usize::try_from(from.saturating_sub(self.first_seq())).unwrap_or(usize::MAX);
        self.records.iter().skip(skipped).take(limit).cloned().collect()
    }

    /// Returns what [`crate::EntityStore::load`] would.
    pub fn to_history(&self) -> Result<StoredHistory, Error> {
        let snapshot =
            (!self.snapshot.is_empty()).then(|| rows::read_snapshot(&self.snapshot)).transpose()?;
        let folded = snapshot.as_ref().map_or(0, |snapshot| snapshot.seq);
        Ok(StoredHistory { snapshot, tail: self.list_records(folded + 1, usize::MAX) })
    }

    /// Returns the first answer, if the id of the message in `append` is known.
    pub fn find_answer(&self, append: &Append) -> Result<Option<Answer>, Error> {
        let known =
            append.dedup.first().and_then(|key| self.dedup.get(&*keys::dedup(&[], &key.scope, &key.id)));
        let known = known.and_then(|value| rows::read_dedup(value));
        let known = known.filter(|(expires, _)| expires.is_none_or(|expires| expires >= append.at));
        known.map(|(_, answer)| rows::read_answer(answer)).transpose()
    }

    /// Returns the keys of its rows in the search index.
    pub fn list_index_rows(&self) -> impl Iterator<Item = &[u8]> {
        read_list(&self.index).into_iter().flatten()
    }

    /// Returns true if its last record is number `seq`, and it has exactly these entries in the search index.
    pub fn is_indexed_as(&self, seq: u64, entries: &[IndexEntry]) -> bool {
        self.head.seq == seq && self.index == encode_list(&self.entity, entries)
    }

    /// Checks that its records form a chain, and that they and its snapshot lead to its head. The error describes the damage.
    pub fn check(&self) -> Result<(), String> {
        let is_at_head =
            |history: &History| (history.state.seq, history.hash) == (self.head.seq, self.head.hash);
        let mut chain = History::default();
        if let Some(first) = self.records.first().filter(|_| self.first_seq() > 1) {
            chain.hash = codec::decode_record(first).map_err(|error| error.to_string())?.prev;
            chain.state.seq = self.first_seq() - 1;
        }
        for frame in &self.records {
            chain.pass(&self.entity, frame)?;
        }
        let state = History::rebuild(&self.entity, &self.to_history().map_err(|error| error.to_string())?)?;
        if !is_at_head(&state) || !(self.records.is_empty() || is_at_head(&chain)) {
            return Err(format!("its records do not end with record {}", self.head.seq));
        }
        let timers = self.list_timers().map_err(|error| error.to_string())?;
        let fits = |rest: &RestSummary| {
            rest.wake_at == timers.iter().map(|timer| timer.due).min()
                && rest.ending.is_some() == self.head.ended
        };
        if !self.rest().is_none_or(fits) {
            return Err("its timers or its end differ from its state".to_owned());
        }
        let has_ids = self.dedup.values().all(|value| rows::read_dedup(value).is_some());
        if has_ids && read_list(&self.index).is_some() {
            Ok(())
        } else {
            Err("its lists are damaged".to_owned())
        }
    }
}

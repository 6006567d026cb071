//! Copies a store with the content of its rows replaced, as encryption needs.

use std::collections::{BTreeMap, HashMap};
use std::path::Path;

use bytes::Bytes;
use syncline_base::codec::{self, FrameSchema};
use syncline_base::intake::IntakeQueue;
use syncline_model::decision::Answer;
use syncline_model::entity::search::IndexEntry;
use syncline_model::id::EntityId;
use syncline_model::outbox::{ExceptionRow, OutboxRow, TimerRow};
use syncline_model::record::Hash;

use super::backup::TargetStore;
use super::tables::TableName;
use super::{StoreFile, TransactionFailure, VerifyReport};
use crate::index::{encode_list, read_list};
use crate::intake::{self, IntakeSummary};
use crate::rows::{self, StoredEffect, StoredHead};
use crate::{EntitySnapshot, Error, IndexRow, keys};

/// Gives the new content of each kind of row. Ids and times must stay.
pub trait RewriteRows {
    /// Returns the new frame and hash of the record with this `hash`. `prev` is the new hash of the one before.
    fn rewrite_record(
        &self,
        entity: &EntityId,
        frame: &[u8],
        hash: Hash,
        prev: Hash,
    ) -> Result<(Bytes, Hash), Error>;
    /// Rewrites a snapshot, whose record has the new `hash`.
    fn rewrite_snapshot(
        &self,
        entity: &EntityId,
        snapshot: &EntitySnapshot,
        hash: Hash,
    ) -> Result<EntitySnapshot, Error>;
    /// Rewrites a deduplication key and its answer.
    fn rewrite_dedup(&self, entity: &EntityId, id: &str, answer: Answer) -> Result<(String, Answer), Error>;
    /// Rewrites a waiting effect.
    fn rewrite_effect(&self, row: &OutboxRow) -> Result<OutboxRow, Error>;
    /// Rewrites a timer.
    fn rewrite_timer(&self, row: &TimerRow) -> TimerRow;
    /// Rewrites an open exception.
    fn rewrite_exception(&self, row: &ExceptionRow) -> Result<ExceptionRow, Error>;
    /// Rewrites a search term.
    fn rewrite_term(&self, term: &str) -> String;
    /// Rewrites an entity's entries in the search index.
    fn rewrite_index(&self, entity: &EntityId, entries: &[IndexEntry]) -> Vec<IndexEntry>;
    /// Rewrites the payload of a batch in the intake.
    fn rewrite_requests(&self, payload: Bytes) -> Bytes {
        payload
    }
    /// Rewrites the text of a process.
    fn rewrite_definition(&self, text: &str) -> String;
}

impl StoreFile {
    /// Writes a copy with rewritten rows and one more note to the new file `path`, and checks it. Blocks.
    ///
    /// # Errors
    /// If `path` exists or cannot be written. Then no store is there.
    pub fn rewrite_to(
        &self,
        path: &Path,
        with: &dyn RewriteRows,
        (note, text): (&str, &str),
    ) -> Result<VerifyReport, Error> {
        let mut hashes = HashMap::new();
        self.visit(|name, _, value| {
            let hash = match name {
                TableName::Heads => StoredHead::read(value)?.hash,
                TableName::Snapshots => rows::read_snapshot(value)?.hash,
                _ => return Ok(()),
            };
            hashes.insert(hash.0, hash);
            Ok(())
        })?;
        let mut copy = RewrittenCopy {
            target: TargetStore::create(path)?,
            with,
            hashes,
            last: Default::default(),
            queues: BTreeMap::new(),
        };
        self.visit(|name, key, value| copy.add(name, key, value))?;
        for (queue, summary) in std::mem::take(&mut copy.queues) {
            copy.put(TableName::Meta, &intake::build_summary_key(&queue), &summary.encode())?;
        }
        copy.put(TableName::Meta, &keys::note(note), text.as_bytes())?;
        copy.target.finish()
    }
}

struct RewrittenCopy<'w> {
    target: TargetStore,
    with: &'w dyn RewriteRows,
    /// The new hashes of the records that heads and snapshots name. A deleted record keeps its hash.
    hashes: HashMap<[u8; 32], Hash>,
    /// The old and the new hash of the last record.
    last: (Hash, Hash),
    queues: BTreeMap<IntakeQueue, IntakeSummary>,
}

impl RewrittenCopy<'_> {
    fn put(&mut self, name: TableName, key: &[u8], value: &[u8]) -> Result<(), Error> {
        self.target.put(name, key, Some(value)).map_err(TransactionFailure::into_error)
    }

    fn add(&mut self, name: TableName, key: &[u8], value: &[u8]) -> Result<(), Error> {
        let with = self.with;
        let value = match name {
            TableName::Records => self.rewrite_record(value)?.into(),
            TableName::Heads => {
                let head = StoredHead::read(value)?;
                StoredHead { hash: self.hashes[&head.hash.0], ..head }.encode()
            }
            TableName::Snapshots => {
                let (entity, snapshot) = (require(keys::read_owner(key))?.0, rows::read_snapshot(value)?);
                rows::encode_snapshot(&with.rewrite_snapshot(
                    &entity,
                    &snapshot,
                    self.hashes[&snapshot.hash.0],
                )?)
            }
            TableName::Outbox => {
                let row = with.rewrite_effect(&StoredEffect::read(value)?.into_row()?)?;
                rows::encode_effect(
                    &row.lane(),
                    &row.progress,
                    &rows::encode_value(FrameSchema::OutboxRow, &row)?,
                )?
            }
            TableName::Timers => rows::encode_timer_value(&with.rewrite_timer(&rows::read_timer(value)?))?,
            TableName::Exceptions => {
                let row = codec::decode(FrameSchema::ExceptionRow, value).map_err(rows::decode_error)?;
                rows::encode_value(FrameSchema::ExceptionRow, &with.rewrite_exception(&row)?)?
            }
            TableName::Definitions => with.rewrite_definition(&String::from_utf8_lossy(value)).into_bytes(),
            TableName::Dedup => return self.add_dedup(key, value),
            TableName::DedupExpiry => return Ok(()),
            TableName::Terms => return self.add_term(key, value),
            TableName::Meta => return self.add_meta(key, value),
            TableName::Epochs
            | TableName::OutboxDue
            | TableName::TimersDue
            | TableName::Ended
            | TableName::Census
            | TableName::Depths => value.to_vec(),
        };
        self.put(name, key, &value)
    }

    /// Copies a property. The batches of the intake change their size, so their summaries are counted anew.
    fn add_meta(&mut self, key: &[u8], value: &[u8]) -> Result<(), Error> {
        let Some((queue, position)) = intake::read_batch_key(key) else {
            return self.put(TableName::Meta, key, value);
        };
        let mut batch = intake::read_batch(position, value).batch;
        batch.payload = self.with.rewrite_requests(batch.payload);
        let value = intake::encode_batch(&batch);
        self.queues.entry(queue).or_default().add(position, &value);
        self.put(TableName::Meta, key, &value)
    }

    fn rewrite_record(&mut self, frame: &[u8]) -> Result<Bytes, Error> {
        let record = codec::decode_record(frame).map_err(rows::decode_error)?;
        let old = codec::record_hash(frame).map_err(rows::decode_error)?;
        let prev = if record.prev == self.last.0 { self.last.1 } else { record.prev };
        let (frame, new) = self.with.rewrite_record(&record.envelope.subject, frame, old, prev)?;
        self.hashes.entry(old.0).and_modify(|hash| *hash = new);
        self.last = (old, new);
        Ok(frame)
    }

    fn add_dedup(&mut self, key: &[u8], value: &[u8]) -> Result<(), Error> {
        let (entity, rest) = require(keys::read_owner(key))?;
        let ((scope, id), (expires, answer)) =
            (require(keys::read_text(rest))?, require(rows::read_dedup(value))?);
        let (id, answer) =
            self.with.rewrite_dedup(&entity, &String::from_utf8_lossy(id), rows::read_answer(answer)?)?;
        let key = keys::dedup(&keys::owner_prefix(&entity, 0), scope, &id);
        let answer = rows::encode_value(FrameSchema::Answer, &answer)?;
        self.put(TableName::Dedup, &key, &rows::encode_dedup(expires, &answer))?;
        expires.map_or(Ok(()), |at| self.put(TableName::DedupExpiry, &keys::time_key(at, &key), &[]))
    }

    fn add_term(&mut self, key: &[u8], value: &[u8]) -> Result<(), Error> {
        match key.split_first() {
            Some((&keys::INDEXED, _)) => Ok(()),
            Some((&keys::INDEX_LIST, entity)) => {
                let entity = require(keys::read_entity(entity))?;
                let read =
                    |key| IndexRow::read(key).map(|row| IndexEntry { text: row.text, field: row.field });
                let entries =
                    require(read_list(value))?.into_iter().map(read).collect::<Result<Vec<_>, _>>()?;
                let list = encode_list(&entity, &self.with.rewrite_index(&entity, &entries));
                for row in require(read_list(&list))? {
                    self.put(TableName::Terms, &keys::index_key(row), &[])?;
                }
                self.put(TableName::Terms, key, &list)
            }
            _ => {
                let (term, entity) = require(keys::read_text(key))?;
                self.put(
                    TableName::Terms,
                    &[&keys::term(&self.with.rewrite_term(term)), entity].concat(),
                    value,
                )
            }
        }
    }
}

fn require<T>(part: Option<T>) -> Result<T, Error> {
    part.ok_or_else(|| rows::corruption_error("a row"))
}

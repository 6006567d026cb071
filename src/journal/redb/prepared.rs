//! Encodes appends in advance, so that the writing thread only moves bytes.

use syncline_base::codec::{self, FrameSchema};
use syncline_model::id::EffectId;
use syncline_model::outbox::{OutboxRow, RowChanges, TimerRow};
use syncline_model::time::Timestamp;

use super::writer::WriteWaiter;
use crate::index::encode_list;
use crate::rows::{encode_dedup, encode_effect, encode_error, encode_head, encode_timer_value, encode_value};
use crate::{Append, Error, keys};

/// An append with all keys and values encoded, so that the writer only moves bytes.
#[derive(Debug)]
pub(super) struct PreparedAppend {
    pub(super) append: Append,
    pub(super) record_key: Vec<u8>,
    pub(super) head_key: Vec<u8>,
    pub(super) head: Vec<u8>,
    pub(super) dedup: Vec<DedupRow>,
    pub(super) emitted: Vec<EffectRow>,
    pub(super) settled: Vec<Vec<u8>>,
    pub(super) called_off: Vec<Vec<u8>>,
    pub(super) timers_set: Vec<(Vec<u8>, Timestamp, Vec<u8>)>,
    pub(super) timers_cleared: Vec<Vec<u8>>,
    pub(super) opened: Vec<(String, Vec<u8>)>,
    pub(super) closed: Vec<String>,
    pub(super) terms: Vec<Vec<u8>>,
    /// The list of its rows in the search index, if it changes.
    pub(super) index: Option<Vec<u8>>,
    /// The keys of its counters.
    pub(super) counters: Vec<Vec<u8>>,
}

/// A row of a deduplication key.
#[derive(Debug)]
pub(super) struct DedupRow {
    pub(super) key: Vec<u8>,
    pub(super) value: Vec<u8>,
    pub(super) expires: Option<Timestamp>,
}

impl DedupRow {
    /// Returns the same key with the encoded answer `frame`.
    pub(super) fn with_answer(&self, frame: &[u8]) -> Self {
        Self { key: self.key.clone(), value: encode_dedup(self.expires, frame), expires: self.expires }
    }
}

/// A row of a waiting effect.
#[derive(Debug)]
pub(super) struct EffectRow {
    pub(super) key: Vec<u8>,
    pub(super) connector: String,
    pub(super) due: Timestamp,
    pub(super) value: Vec<u8>,
}

impl PreparedAppend {
    /// Encodes an append. Fails if a row is too large for a frame.
    pub(super) fn new(mut append: Append) -> Result<Self, Error> {
        let owned = keys::owner_prefix(&append.entity, 0);
        let is_readable =
            || keys::read_owner(&owned).is_some_and(|(id, rest)| id == append.entity && rest.is_empty());
        debug_assert!(is_readable(), "the key of {} reads otherwise than it was written", append.entity);
        let rows = std::mem::take(&mut append.rows);
        let answer = codec::encode(FrameSchema::Answer, &append.answer).map_err(encode_error)?;
        let dedup = append.dedup.iter().map(|key| DedupRow {
            key: keys::dedup(&owned, &key.scope, &key.id),
            value: encode_dedup(key.expires, &answer),
            expires: key.expires,
        });
        let effect = |effect: &EffectId| keys::effect(&owned, *effect);
        let RowChanges {
            emitted,
            settled,
            called_off,
            timers_set,
            timers_cleared,
            opened,
            closed,
            tallies,
            counts,
        } = &rows;
        let tallies = tallies.iter().map(|key| keys::status(keys::TALLIES, key));
        let counters = tallies.chain(counts.iter().map(|key| keys::status(keys::COUNTS, key))).collect();
        Ok(Self {
            record_key: keys::record(&owned, append.seq),
            head_key: keys::entity(&append.entity),
            head: encode_head(&append),
            dedup: dedup.collect(),
            emitted: emitted.iter().map(|row| EffectRow::new(&owned, row)).collect::<Result<_, _>>()?,
            settled: settled.iter().map(effect).collect(),
            called_off: called_off.iter().map(effect).collect(),
            timers_set: timers_set.iter().map(|row| encode_timer(&owned, row)).collect::<Result<_, _>>()?,
            timers_cleared: timers_cleared.iter().map(|name| keys::timer_key(&owned, name)).collect(),
            opened: opened
                .iter()
                .map(|row| Ok((row.id(), encode_value(FrameSchema::ExceptionRow, row)?)))
                .collect::<Result<_, Error>>()?,
            closed: closed.iter().map(|number| format!("{}#{number}", append.entity)).collect(),
            terms: append
                .terms
                .iter()
                .map(|term| [keys::term(term), keys::entity(&append.entity)].concat())
                .collect(),
            index: append.index.as_deref().map(|entries| encode_list(&append.entity, entries)),
            counters,
            append,
        })
    }

    /// Returns who waits for it, by the source of its message.
    pub(super) fn find_waiter(&self) -> WriteWaiter {
        match self.append.dedup.first().map(|key| &*key.scope) {
            Some("source:delivery" | "source:entity") => WriteWaiter::Node,
            _ => WriteWaiter::Caller,
        }
    }

    /// Returns the approximate number of bytes that it will write.
    pub(super) fn weight(&self) -> usize {
        let rows: usize = self.emitted.iter().map(|row| row.value.len()).sum();
        512 + self.append.frame.len() + rows
    }
}

impl EffectRow {
    fn new(owned: &[u8], row: &OutboxRow) -> Result<Self, Error> {
        let connector = row.lane();
        let due = row.progress.due;
        let fixed = encode_value(FrameSchema::OutboxRow, row)?;
        let value = encode_effect(&connector, &row.progress, &fixed)?;
        Ok(Self { key: keys::effect(owned, row.effect.id), connector, due, value })
    }
}

fn encode_timer(owned: &[u8], row: &TimerRow) -> Result<(Vec<u8>, Timestamp, Vec<u8>), Error> {
    Ok((keys::timer_key(owned, &row.name), row.due, encode_timer_value(row)?))
}

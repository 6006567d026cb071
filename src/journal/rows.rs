//! Stored values: a few fixed bytes that the writer needs without decoding, followed by frames that only readers decode.

use syncline_base::codec::{self, FrameSchema};
use syncline_model::class::Latency;
use syncline_model::decision::Answer;
use syncline_model::id::EntityId;
use syncline_model::outbox::{AttemptProgress, OutboxRow, TimerRow};
use syncline_model::record::Hash;
use syncline_model::time::Timestamp;

use crate::archive::{BlockPlace, RestSummary, ScannedHead};
use crate::{Append, EntitySnapshot, Error, JournalHead, keys};

/// A stored effect that waits.
#[derive(Debug)]
pub(crate) struct StoredEffect {
    pub(crate) due: Timestamp,
    /// Its lane: the connector and the urgency.
    pub(crate) connector: String,
    /// The encoded row, as it was journaled.
    pub(crate) fixed: Vec<u8>,
    pub(crate) progress: AttemptProgress,
}

impl StoredEffect {
    pub(crate) fn read(value: &[u8]) -> Result<Self, Error> {
        let parts = || {
            let (due, connector, rest) = read_effect_due(value)?;
            let (length, rest) = keys::read_number(rest)?;
            let (fixed, progress) = rest.split_at_checked(usize::try_from(length).ok()?)?;
            Some((due, connector, fixed, progress))
        };
        let (due, connector, fixed, progress) =
            parts().ok_or_else(|| corruption_error("an effect that waits"))?;
        let progress = codec::decode(FrameSchema::Progress, progress).map_err(decode_error)?;
        Ok(Self { due, connector: connector.to_owned(), fixed: fixed.to_vec(), progress })
    }

    pub(crate) fn into_row(self) -> Result<OutboxRow, Error> {
        let mut row: OutboxRow = codec::decode(FrameSchema::OutboxRow, &self.fixed).map_err(decode_error)?;
        row.progress = self.progress;
        row.latency = Latency::parse_lane(&self.connector).1;
        Ok(row)
    }

    pub(crate) fn encode(&self) -> Result<Vec<u8>, Error> {
        encode_effect(&self.connector, &self.progress, &self.fixed)
    }
}

/// Reads the due time and the lane of a waiting effect without decoding the rest.
pub(crate) fn read_effect_due(value: &[u8]) -> Option<(Timestamp, &str, &[u8])> {
    let (due, rest) = keys::read_time(value)?;
    let (connector, rest) = keys::read_text(rest)?;
    Some((due, connector, rest))
}

pub(crate) fn encode_effect(
    connector: &str,
    progress: &AttemptProgress,
    fixed: &[u8],
) -> Result<Vec<u8>, Error> {
    let mut value = Vec::with_capacity(fixed.len() + connector.len() + 96);
    value.extend_from_slice(&keys::time_bytes(progress.due));
    keys::push_text(&mut value, connector);
    value.extend_from_slice(&(fixed.len() as u64).to_be_bytes());
    value.extend_from_slice(fixed);
    codec::encode_into(&mut value, FrameSchema::Progress, progress).map_err(encode_error)?;
    let is_readable =
        || read_effect_due(&value).is_some_and(|(due, lane, _)| (due, lane) == (progress.due, connector));
    debug_assert!(
        is_readable(),
        "an effect reads otherwise than it was written, and its place in the lists is lost"
    );
    Ok(value)
}

/// Encodes a timer: its due time, then the row.
pub(crate) fn encode_timer_value(row: &TimerRow) -> Result<Vec<u8>, Error> {
    let mut value = keys::time_bytes(row.due).to_vec();
    codec::encode_into(&mut value, FrameSchema::TimerRow, row).map_err(encode_error)?;
    Ok(value)
}

pub(crate) fn read_timer(value: &[u8]) -> Result<TimerRow, Error> {
    let (_, frame) = keys::read_time(value).ok_or_else(|| corruption_error("a timer"))?;
    codec::decode(FrameSchema::TimerRow, frame).map_err(decode_error)
}

pub(crate) fn encode_dedup(expires: Option<Timestamp>, answer: &[u8]) -> Vec<u8> {
    let mut value = Vec::with_capacity(9 + answer.len());
    value.push(u8::from(expires.is_some()));
    value.extend_from_slice(&keys::time_bytes(expires.unwrap_or_default()));
    value.extend_from_slice(answer);
    debug_assert!(
        read_dedup(&value) == Some((expires, answer)),
        "the first answer reads otherwise than it was written"
    );
    value
}

/// Reads the expiry time of a deduplication entry and the encoded first answer.
pub(crate) fn read_dedup(value: &[u8]) -> Option<(Option<Timestamp>, &[u8])> {
    let (expires, rest) = value.split_first()?;
    let (time, answer) = keys::read_time(rest)?;
    Some(((*expires == 1).then_some(time), answer))
}

pub(crate) fn read_answer(frame: &[u8]) -> Result<Answer, Error> {
    codec::decode(FrameSchema::Answer, frame).map_err(decode_error)
}

/// Stands in a stub in place of the flag for the end, before its place. The second byte is no UTF-8, so older releases refuse the head.
const STUB_MARK: &[u8] = &[2, 0xff];

/// Likewise for a resting entity, whose summary follows its place.
const REST_MARK: &[u8] = &[3, 0xff];

/// The stored head of an entity.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct StoredHead {
    pub(crate) seq: u64,
    pub(crate) hash: Hash,
    pub(crate) updated_at: Timestamp,
    pub(crate) ended: bool,
    pub(crate) status: String,
    /// Set if the entity is archived or rests.
    pub(crate) place: Option<BlockPlace>,
    /// Set if it rests.
    pub(crate) rest: Option<Box<RestSummary>>,
}

pub(crate) fn encode_head(append: &Append) -> Vec<u8> {
    let mut value = Vec::with_capacity(49 + append.answer.status.len());
    value.extend_from_slice(&append.seq.to_be_bytes());
    value.extend_from_slice(&append.hash.0);
    value.extend_from_slice(&keys::time_bytes(append.at));
    value.push(u8::from(append.ended));
    value.extend_from_slice(append.answer.status.as_bytes());
    let is_readable =
        || StoredHead::read(&value).is_ok_and(|head| (head.seq, head.hash) == (append.seq, append.hash));
    debug_assert!(is_readable(), "the head of an entity reads otherwise than it was written");
    value
}

impl StoredHead {
    pub(crate) fn read(value: &[u8]) -> Result<Self, Error> {
        let parts = || {
            let (seq, rest) = keys::read_number(value)?;
            let (hash, rest) = rest.split_first_chunk()?;
            let (updated_at, rest) = keys::read_time(rest)?;
            let (ended, place, rest, status) = if let Some(stub) = rest.strip_prefix(REST_MARK) {
                let (place, summary) = BlockPlace::read(stub)?;
                let (summary, status) = RestSummary::read(summary)?;
                (summary.ending.is_some(), Some(place), Some(Box::new(summary)), status)
            } else if let Some(stub) = rest.strip_prefix(STUB_MARK) {
                BlockPlace::read(stub).map(|(place, status)| (true, Some(place), None, status))?
            } else {
                rest.split_first().map(|(ended, status)| (*ended == 1, None, None, status))?
            };
            let status = std::str::from_utf8(status).ok()?.to_owned();
            Some(Self { seq, hash: Hash(*hash), updated_at, ended, status, place, rest })
        };
        parts().ok_or_else(|| corruption_error("where an entity stands"))
    }

    /// Encodes the head in the format of [`StoredHead::read`].
    pub(crate) fn encode(&self) -> Vec<u8> {
        let end = match (self.place, &self.rest) {
            (Some(place), Some(rest)) => [REST_MARK, &place.encode(), &rest.encode()].concat(),
            (Some(place), None) => [STUB_MARK, &place.encode()].concat(),
            (None, _) => vec![u8::from(self.ended)],
        };
        let parts = [
            &self.seq.to_be_bytes()[..],
            &self.hash.0,
            &keys::time_bytes(self.updated_at),
            &end,
            self.status.as_bytes(),
        ];
        let value = parts.concat();
        debug_assert!(
            Self::read(&value).is_ok_and(|head| (head.seq, head.hash) == (self.seq, self.hash)),
            "a head must read back as it was written"
        );
        value
    }

    /// Returns [`Error::Archived`] for a stub.
    pub(crate) fn check_present(&self, entity: &EntityId) -> Result<(), Error> {
        self.place
            .map_or(Ok(()), |place| Err(Error::Archived { entity: entity.clone(), place: Box::new(place) }))
    }

    /// Returns the counters of resting entities that count this one, each after the number of its period.
    pub(crate) fn list_rest_counters(&self, kind: &str) -> Vec<(i32, String)> {
        self.rest.as_ref().map_or_else(Vec::new, |rest| rest.list_counters(kind, &self.status))
    }

    /// Returns the keys of all counters in the embedded store's census that count this entity.
    pub(crate) fn list_census_keys(&self, kind: &str) -> impl Iterator<Item = Vec<u8>> + use<> {
        let resting = self.list_rest_counters(kind).into_iter();
        resting.map(|(_, name)| keys::status(keys::RESTING, &name)).chain([keys::status(kind, &self.status)])
    }

    pub(crate) fn into_resting_tip(self) -> Option<(u64, Hash)> {
        self.rest.map(|_| (self.seq, self.hash))
    }

    pub(crate) fn into_scanned(self, entity: EntityId) -> ScannedHead {
        ScannedHead { is_archived: self.place.is_some(), head: self.into_head(entity) }
    }

    pub(crate) fn into_head(self, entity: EntityId) -> JournalHead {
        let Self { seq, updated_at, ended, status, .. } = self;
        JournalHead { entity, seq, status: status.into(), ended, updated_at }
    }
}

pub(crate) fn encode_snapshot(snapshot: &EntitySnapshot) -> Vec<u8> {
    let mut value = Vec::with_capacity(40 + snapshot.frame.len());
    value.extend_from_slice(&snapshot.seq.to_be_bytes());
    value.extend_from_slice(&snapshot.hash.0);
    value.extend_from_slice(&snapshot.frame);
    debug_assert!(
        read_snapshot(&value).as_ref().ok() == Some(snapshot),
        "a snapshot reads otherwise than it was written"
    );
    value
}

pub(crate) fn read_snapshot(value: &[u8]) -> Result<EntitySnapshot, Error> {
    let parts = || {
        let (seq, rest) = keys::read_number(value)?;
        let (hash, frame) = rest.split_first_chunk()?;
        Some(EntitySnapshot { seq, hash: Hash(*hash), frame: frame.to_vec().into() })
    };
    parts().ok_or_else(|| corruption_error("a snapshot"))
}

pub(crate) fn encode_value<T: serde::Serialize>(schema: FrameSchema, value: &T) -> Result<Vec<u8>, Error> {
    let mut bytes = Vec::with_capacity(256);
    codec::encode_into(&mut bytes, schema, value).map_err(encode_error)?;
    Ok(bytes)
}

/// Returns the error for a stored value that this program did not write.
pub(crate) fn corruption_error(what: &str) -> Error {
    Error::Corrupt(format!(
        "the stored value of {what} is cut or malformed: see `syncline store salvage`, or restore a backup"
    ))
}

#[expect(clippy::needless_pass_by_value, reason = "it stands in `map_err`")]
pub(crate) fn decode_error(error: codec::Error) -> Error {
    Error::Corrupt(error.to_string())
}

#[expect(clippy::needless_pass_by_value, reason = "it stands in `map_err`")]
pub(crate) fn encode_error(error: codec::Error) -> Error {
    Error::Unavailable(format!("nothing was written: {error}"))
}

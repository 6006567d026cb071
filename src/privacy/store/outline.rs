//! Seals records, snapshots and rows into outlines: values of the same types with only what a store needs for its lists and checks.
//!
//! An outline is built from nothing, so a new member of a type is sealed unless it is named here. Folding the outlines of records gives
//! the outline of their state.

use std::sync::Arc;

use bytes::Bytes;
use serde::Serialize;
use serde::de::DeserializeOwned;
use syncline_actors::decision::{Answer, Change, Effect, Exception, Rejection, Verdict};
use syncline_actors::entity::State;
use syncline_actors::envelope::{Body, Envelope, Event, Evidence, OutcomeClass, RawBytes};
use syncline_actors::hash::Hash;
use syncline_actors::outbox::cause::ExceptionContext;
use syncline_actors::outbox::{AttemptProgress, ExceptionRow, OutboxRow, TimerRow};
use syncline_actors::process::personal::ERASED;
use syncline_actors::record::Record;
use syncline_actors::sender;
use syncline_actors::value::Value;
use syncline_base::codec::{self, FrameSchema};
use syncline_journal::{EntitySnapshot, Error};

use super::keys::{EntityKeys, SealPurpose, encode};
use crate::{cipher, to_corrupt};

/// The place of a record or snapshot in the chain that users of the store see. It outlasts an erasure.
#[derive(Debug, Clone, Copy)]
pub(super) struct ChainLink {
    pub(super) generation: u32,
    pub(super) seq: u64,
    pub(super) prev: Hash,
    pub(super) hash: Hash,
}

/// The length of an encrypted link.
const LINK_BYTES: usize = 4 + 8 + 32 + 32 + cipher::OVERHEAD;

/// A link with its frame; without it if the key is destroyed.
pub(super) type LinkedFrame = (ChainLink, Option<Bytes>);

impl EntityKeys {
    fn seal_frame(
        &self,
        purpose: SealPurpose,
        (seq, prev, hash): (u64, Hash, Hash),
        frame: &[u8],
    ) -> Vec<u8> {
        let link = [&self.mark.generation.to_be_bytes()[..], &seq.to_be_bytes(), &prev.0, &hash.0].concat();
        [self.lasting.encrypt(&link), self.seal(purpose, seq, frame)].concat()
    }

    fn open_frame(&self, sealed: &[u8]) -> Result<LinkedFrame, Error> {
        let read = || {
            let link = self.lasting.decrypt(sealed.get(..LINK_BYTES)?)?;
            Some(ChainLink {
                generation: u32::from_be_bytes(*link.first_chunk()?),
                seq: u64::from_be_bytes(*link[4..].first_chunk()?),
                prev: Hash(*link[12..].first_chunk()?),
                hash: Hash(*link.last_chunk()?),
            })
        };
        let link = read().ok_or_else(|| self.refuse())?;
        if link.generation > self.mark.generation {
            return Err(Error::Unavailable(format!(
                "{} was erased after this node's keys were read",
                self.entity
            )));
        }
        Ok((link, self.open(&sealed[LINK_BYTES..])?.map(Bytes::from)))
    }

    /// Returns the outline of the record in `frame`, which follows the stored record with the hash `prev`.
    pub(super) fn seal_record(&self, frame: &[u8], hash: Hash, prev: Hash) -> Result<Record, Error> {
        let record = codec::decode_record(frame).map_err(to_corrupt)?;
        let sealed = self.seal_frame(SealPurpose::Record, (record.seq, record.prev, hash), frame);
        let envelope = Envelope {
            id: self.blind_id(&record.envelope.id),
            source: sender::system(&record.envelope.source).into(),
            subject: record.envelope.subject,
            correlation_id: Arc::default(),
            causation_id: None,
            traceparent: None,
            time: None,
            at: record.envelope.at,
            remember_ms: record.envelope.remember_ms,
            body: Body::Event(Event { name: Arc::default(), data: Value::Null }),
            evidence: Some(Evidence { content_type: None, key_id: None, body: RawBytes(sealed.into()) }),
        };
        let changes = record.changes.iter().filter_map(outline_change).collect();
        let answer = self.seal_answer(record.answer)?;
        Ok(Record { seq: record.seq, epoch: record.epoch, prev, envelope, changes, answer })
    }

    pub(super) fn open_record(&self, stored: &[u8]) -> Result<LinkedFrame, Error> {
        let outline = codec::decode_record(stored).map_err(to_corrupt)?;
        self.open_frame(&outline.envelope.evidence.ok_or_else(|| self.refuse())?.body.0)
    }

    /// Returns the outline itself as the record, for an erased one without remains: only a backup still had it.
    pub(super) fn show_outline(&self, stored: &[u8], link: ChainLink) -> Result<Bytes, Error> {
        let mut record = codec::decode_record(stored).map_err(to_corrupt)?;
        record.envelope.body = Body::Event(Event { name: ERASED.into(), data: Value::Null });
        (record.prev, record.envelope.evidence) = (link.prev, None);
        record.answer = self.open_answer(record.answer)?;
        codec::encode(FrameSchema::Record, &record).map_err(to_corrupt)
    }

    /// Seals the snapshot at the stored record with this `hash`.
    pub(super) fn seal_snapshot(
        &self,
        snapshot: &EntitySnapshot,
        hash: Hash,
    ) -> Result<EntitySnapshot, Error> {
        let state: State = codec::decode_state(&snapshot.frame).map_err(to_corrupt)?;
        let link = (snapshot.seq, Hash::default(), snapshot.hash);
        let outline = State {
            seq: state.seq,
            version: state.version,
            status: state.status,
            since: state.since,
            began_at: state.began_at,
            fields: Value::from(encode(self.seal_frame(SealPurpose::Derived, link, &snapshot.frame))),
            pending: state.pending.iter().map(|(id, effect)| (*id, outline_effect(effect))).collect(),
            timers: state.timers,
            exceptions: state
                .exceptions
                .values()
                .map(|open| (open.number, outline_exception(open)))
                .collect(),
            ending: state.ending,
            ..State::default()
        };
        Ok(EntitySnapshot {
            seq: snapshot.seq,
            hash,
            frame: codec::encode_state(&outline).map_err(to_unwritten)?,
        })
    }

    /// Opens a snapshot. After a salvage it may hold an earlier one, or none.
    pub(super) fn open_snapshot(&self, stored: &EntitySnapshot) -> Result<Option<LinkedFrame>, Error> {
        let outline: State = codec::decode_state(&stored.frame).map_err(to_corrupt)?;
        outline.fields.as_text().map(|text| self.open_frame(&self.decode(text)?)).transpose()
    }

    fn seal_value(&self, schema: FrameSchema, seq: u64, value: &impl Serialize) -> Result<Arc<str>, Error> {
        Ok(self.seal_text(seq, &codec::encode(schema, value).map_err(to_unwritten)?))
    }

    pub(super) fn open_value<T: DeserializeOwned>(
        &self,
        schema: FrameSchema,
        text: &str,
    ) -> Result<Option<T>, Error> {
        self.open_text(text)?.map(|frame| codec::decode(schema, &frame).map_err(to_corrupt)).transpose()
    }

    /// Opens a sealed text; it is empty if its key is destroyed.
    pub(super) fn open_words(&self, text: &str) -> Result<Arc<str>, Error> {
        Ok(String::from_utf8_lossy(&self.open_text(text)?.unwrap_or_default()).into())
    }

    pub(super) fn seal_answer(&self, answer: Answer) -> Result<Answer, Error> {
        let Verdict::Rejected(_) = answer.verdict else { return Ok(answer) };
        let sealed = self.seal_value(FrameSchema::Answer, answer.seq, &answer)?;
        Ok(Answer { verdict: Verdict::Rejected(Rejection::Expression(sealed)), ..answer })
    }

    pub(super) fn open_answer(&self, answer: Answer) -> Result<Answer, Error> {
        let Verdict::Rejected(Rejection::Expression(sealed)) = &answer.verdict else { return Ok(answer) };
        let opened = self.open_value(FrameSchema::Answer, sealed)?;
        Ok(opened.unwrap_or_else(|| Answer {
            verdict: Verdict::Rejected(Rejection::Expression(ERASED.into())),
            ..answer
        }))
    }

    /// Seals a row that record `seq` writes. Like all rows, its outline has the content in place of the correlation id.
    pub(super) fn seal_effect(&self, seq: u64, row: &OutboxRow) -> Result<OutboxRow, Error> {
        Ok(OutboxRow {
            entity: row.entity.clone(),
            effect: outline_effect(&row.effect),
            correlation_id: self.seal_value(FrameSchema::OutboxRow, seq, row)?,
            traceparent: None,
            since: row.since,
            progress: self.seal_progress(seq, &row.progress),
            latency: row.latency,
        })
    }

    pub(super) fn seal_progress(&self, seq: u64, progress: &AttemptProgress) -> AttemptProgress {
        AttemptProgress { last: self.seal_text(seq, progress.last.as_bytes()), ..*progress }
    }

    pub(super) fn seal_timer(&self, row: &TimerRow) -> TimerRow {
        TimerRow { correlation_id: self.seal_text(row.token, row.correlation_id.as_bytes()), ..row.clone() }
    }

    pub(super) fn seal_exception(&self, seq: u64, row: &ExceptionRow) -> Result<ExceptionRow, Error> {
        Ok(ExceptionRow {
            entity: row.entity.clone(),
            exception: outline_exception(&row.exception),
            correlation_id: self.seal_value(FrameSchema::ExceptionRow, seq, row)?,
            opened_at: row.opened_at,
            first_opened_at: row.first_opened_at,
            context: ExceptionContext::default(),
        })
    }
}

fn outline_change(change: &Change) -> Option<Change> {
    Some(match change {
        Change::Began { .. }
        | Change::Entered { .. }
        | Change::CalledOff { .. }
        | Change::TimerSet { .. }
        | Change::TimerCleared { .. }
        | Change::Ended { .. } => change.clone(),
        Change::Migrated { version, state, .. } => {
            Change::Migrated { version: *version, state: state.clone(), fields: Value::Null }
        }
        Change::Emitted(effect) | Change::Reissued(effect) => Change::Emitted(outline_effect(effect)),
        // With this class, the effect leaves no step in the state.
        Change::Settled { effect, .. } => {
            Change::Settled { effect: *effect, class: OutcomeClass::Cancelled, result: Value::Null }
        }
        Change::Opened(exception) => Change::Opened(outline_exception(exception)),
        Change::Closed { exception, .. } => {
            Change::Closed { exception: *exception, by: Arc::default(), reason: Arc::default() }
        }
        _ => return None,
    })
}

/// No connector has this operation, so an outline is never sent.
fn outline_effect(effect: &Effect) -> Effect {
    let (id, due, connector) = (effect.id, effect.due, effect.connector.clone());
    Effect {
        id,
        name: Arc::default(),
        connector,
        operation: ERASED.into(),
        input: Value::Null,
        undoes: None,
        due,
    }
}

fn outline_exception(exception: &Exception) -> Exception {
    let Exception { number, class, .. } = *exception;
    Exception {
        number,
        class,
        effect: None,
        summary: Arc::default(),
        detail: Value::Null,
        owner: Arc::default(),
    }
}

pub(super) fn to_unwritten(error: impl std::fmt::Display) -> Error {
    Error::Unavailable(format!("nothing was written: {error}"))
}

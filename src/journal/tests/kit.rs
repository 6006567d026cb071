//! Builders for records and rows.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use syncline_base::codec;
use syncline_journal::{Append, AppendResult, DedupKey, Grant, Journal, SharedJournal};
use syncline_model::decision::{Answer, Change, Effect, Exception, ExceptionClass, Verdict};
use syncline_model::envelope::{Body, Envelope, Event, OutcomeClass};
use syncline_model::id::{EffectId, EntityId, Epoch, NodeId, ShardId};
use syncline_model::outbox::RowChanges;
use syncline_model::record::{Hash, Record};
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

/// An entity id from its text.
pub(crate) fn id(text: &str) -> EntityId {
    EntityId::parse(text).unwrap()
}

/// Returns the path of one of the store's files. `end` is empty for the tables, or `.log` or `.control`.
pub(crate) fn file_of(path: &Path, end: &str) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(end);
    name.into()
}

/// Copies a store's files. Copying an open store gives what a killed node would leave.
pub(crate) fn copy_store(from: &Path, to: &Path) {
    for end in ["", ".control", ".log"] {
        fs::copy(file_of(from, end), file_of(to, end)).unwrap();
    }
}

/// Seconds since the epoch.
pub(crate) fn at(seconds: i64) -> Timestamp {
    Timestamp(seconds * 1000)
}

/// Takes every shard.
pub(crate) async fn take_all(journal: &dyn Journal) -> Vec<Grant> {
    let shards: Vec<ShardId> = ShardId::all().collect();
    journal.acquire(&shards, &NodeId("n1".into())).await.unwrap()
}

/// An entity's journal as its owner knows it.
#[derive(Debug, Clone)]
pub(crate) struct Chain {
    pub(crate) entity: EntityId,
    pub(crate) epoch: Epoch,
    pub(crate) seq: u64,
    pub(crate) hash: Hash,
    pub(crate) status: Arc<str>,
}

impl Chain {
    /// An entity without records, under epoch 1.
    pub(crate) fn new(entity: &str) -> Self {
        Self { entity: id(entity), epoch: Epoch(1), seq: 0, hash: Hash::default(), status: "new".into() }
    }

    /// Sets the status for the following records.
    pub(crate) fn now(mut self, status: &str) -> Self {
        self.status = status.into();
        self
    }

    /// The next record, as an append.
    pub(crate) fn next(&self, message: &str, second: i64, changes: Vec<Change>) -> Append {
        let answer = Answer { seq: self.seq + 1, status: self.status.clone(), verdict: Verdict::Applied };
        let record = Record {
            seq: self.seq + 1,
            epoch: self.epoch,
            prev: self.hash,
            envelope: envelope(&self.entity, message, second),
            changes,
            answer: answer.clone(),
        };
        let (frame, hash) = codec::encode_record(&record).unwrap();
        Append {
            entity: self.entity.clone(),
            epoch: self.epoch,
            seq: record.seq,
            prev: self.hash,
            hash,
            frame,
            at: at(second),
            dedup: vec![key("source:crm", message, Some(second + 1000))],
            answer,
            ended: record.changes.iter().any(|change| matches!(change, Change::Ended { .. })),
            rows: RowChanges::of(&record),
            terms: Vec::new(),
            index: None,
        }
    }

    /// Advances past `append`, which has been written.
    pub(crate) fn follow(&mut self, append: &Append) {
        (self.seq, self.hash) = (append.seq, append.hash);
    }

    /// Writes the next record; panics if it is refused or a duplicate.
    pub(crate) async fn write(
        &mut self,
        journal: &SharedJournal,
        message: &str,
        second: i64,
        changes: Vec<Change>,
    ) {
        let append = self.next(message, second, changes);
        self.put(journal, append).await;
    }

    /// Writes `append`; panics if it is refused or a duplicate.
    pub(crate) async fn put(&mut self, journal: &SharedJournal, append: Append) {
        assert_eq!(journal.append(append.clone()).await.unwrap(), AppendResult::Written);
        self.follow(&append);
    }
}

/// A deduplication key.
pub(crate) fn key(scope: &str, id: &str, until: Option<i64>) -> DedupKey {
    DedupKey { scope: scope.into(), id: id.into(), expires: until.map(at) }
}

fn envelope(subject: &EntityId, message: &str, second: i64) -> Envelope {
    Envelope {
        id: message.into(),
        source: "crm".into(),
        subject: subject.clone(),
        correlation_id: "c-1".into(),
        causation_id: None,
        traceparent: None,
        time: None,
        at: at(second),
        remember_ms: Some(Duration::from_hours(1).as_secs()),
        body: Body::Event(Event { name: "order.changed".into(), data: Value::Text(message.into()) }),
        evidence: None,
    }
}

/// An effect of the record `seq`.
pub(crate) fn effect(seq: u64, n: u16, connector: &str, due: i64) -> Effect {
    Effect {
        id: EffectId { seq, n },
        name: "create_order".into(),
        connector: connector.into(),
        operation: "orders.create".into(),
        input: Value::Text(format!("{seq}.{n}").into()),
        undoes: None,
        due: at(due),
    }
}

/// The change that emits an effect.
pub(crate) fn emit_effect(seq: u64, n: u16, connector: &str, due: i64) -> Change {
    Change::Emitted(effect(seq, n, connector, due))
}

/// The change that settles an effect.
pub(crate) fn settle_effect(seq: u64, n: u16) -> Change {
    Change::Settled { effect: EffectId { seq, n }, class: OutcomeClass::Ok, result: Value::Null }
}

/// The change that opens an exception.
pub(crate) fn open_exception(number: u64, class: ExceptionClass) -> Change {
    Change::Opened(Exception {
        number,
        class,
        effect: None,
        summary: "the tax class is missing".into(),
        detail: Value::Null,
        owner: "finance".into(),
    })
}

/// The change that closes an exception.
pub(crate) fn close_exception(exception: u64) -> Change {
    Change::Closed { exception, by: "ada".into(), reason: "corrected".into() }
}

/// The change that sets a timer.
pub(crate) fn timer(name: &str, due: i64) -> Change {
    Change::TimerSet { name: name.into(), due: at(due) }
}

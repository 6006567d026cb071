//! Encodes values that are stored or sent. Each is one frame; this is the only module that uses bincode.
//!
//! ```text
//! magic "SYNL" | frame version u8 | schema u8 | schema version u16 | length u32 | payload | crc32c u32     (big endian)
//! ```
//! The checksum covers everything before it. The payload is bincode 2 in its standard configuration (variable-length integers); `wincode`
//! reads and writes the same bytes and could replace it.

use bytes::Bytes;
use serde::Serialize;
use serde::de::DeserializeOwned;
use syncline_model::record::{Hash, Record};

mod depth;

/// Maximum size of a payload in bytes, checked when writing and reading.
pub const PAYLOAD_MAX: usize = 16 << 20;

/// Size of a frame without its payload, in bytes.
pub const OVERHEAD: usize = HEADER + CHECKSUM;

/// Maximum nesting of lists, maps and variants within one value: about twice that of JSON, because each level of a value takes two.
pub const DEPTH_MAX: usize = 320;

const MAGIC: [u8; 4] = *b"SYNL";
const FRAME_VERSION: u8 = 1;

/// The first bytes of every record's frame.
pub const RECORD: &[u8] = b"SYNL\x01\x01";

const HEADER: usize = 12;
const CHECKSUM: usize = 4;

/// Bytes that most frames fit into, apart from the evidence of a record.
const USUAL_SIZE: usize = 512;

/// Limit for the decoder's memory. bincode counts an integer by its size in memory, up to eight times its bytes here; with a lower limit,
/// some valid frames could not be read.
const CLAIM_MAX: usize = 8 * PAYLOAD_MAX;

/// The type of value in a frame. The numbers are stored and must never be reused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[repr(u8)]
pub enum FrameSchema {
    /// A record of an entity's journal.
    Record = 1,
    /// An entity's state.
    Snapshot = 2,
    /// A waiting effect.
    OutboxRow = 3,
    /// The progress of an effect after its attempts.
    Progress = 4,
    /// A timer.
    TimerRow = 5,
    /// An open exception.
    ExceptionRow = 6,
    /// The answer to a sender.
    Answer = 7,
    /// A request from one node to another; never stored.
    Ask = 8,
    /// The answer to such a request; never stored.
    Told = 9,
}

impl FrameSchema {
    /// Returns the version that is written. Older ones are converted when read.
    pub const fn version(self) -> u16 {
        match self {
            Self::Snapshot => 5,
            Self::ExceptionRow => 3,
            _ => 1,
        }
    }

    fn from_number(number: u8) -> Option<Self> {
        let all = [
            Self::Record,
            Self::Snapshot,
            Self::OutboxRow,
            Self::Progress,
            Self::TimerRow,
            Self::ExceptionRow,
            Self::Answer,
            Self::Ask,
            Self::Told,
        ];
        all.into_iter().find(|schema| *schema as u8 == number)
    }
}

/// An error of the codec. Nothing was changed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The bytes are fewer than the frame should have.
    #[error("a frame of {expected} bytes was cut to {found}: the store or the sender lost its end")]
    Short {
        /// Expected number of bytes.
        expected: usize,
        /// Number of bytes found.
        found: usize,
    },
    /// More bytes follow the frame.
    #[error("{0} bytes follow the frame: it is not what was written")]
    Trailing(usize),
    /// The bytes are not a frame.
    #[error("not a frame: it begins with {0:02x?} instead of \"SYNL\"")]
    Magic([u8; 4]),
    /// A newer program wrote the frame.
    #[error(
        "frame version {0} is unknown here (known: 1): read it with the program that wrote it, or a newer one"
    )]
    Version(u8),
    /// The frame is intact but holds another type of value.
    #[error("the frame holds schema {found}, not {expected:?}")]
    Schema {
        /// The type that the caller expected.
        expected: FrameSchema,
        /// The number found.
        found: u8,
    },
    /// A newer program wrote the value, or one so old that its values can no longer be converted.
    #[error("{schema:?} of version {found} cannot be read here (written now: {}): use a newer program", schema.version())]
    SchemaVersion {
        /// The type of value.
        schema: FrameSchema,
        /// Its version.
        found: u16,
    },
    /// The bytes were changed after they were written.
    #[error("checksum {found:08x} instead of {expected:08x}: the bytes were changed after they were written")]
    Checksum {
        /// The checksum in the frame.
        expected: u32,
        /// The checksum of its bytes.
        found: u32,
    },
    /// The value is too large for a frame.
    #[error("a payload of {0} bytes is over the limit of 16 MiB: split it, or keep large parts outside")]
    TooLarge(usize),
    /// The payload cannot be decoded; the text says where it stopped.
    #[error("the payload is not a {schema:?}: {reason}")]
    Payload {
        /// The type being read.
        schema: FrameSchema,
        /// The reason.
        reason: String,
    },
    /// The value cannot be written; the text says why.
    #[error("a {schema:?} cannot be written: {reason}")]
    Encode {
        /// The type being written.
        schema: FrameSchema,
        /// The reason.
        reason: String,
    },
}

/// Encodes a record. Also returns its hash, which the next record stores as `prev`.
pub fn encode_record(record: &Record) -> Result<(Bytes, Hash), Error> {
    let evidence = record.envelope.evidence.as_ref().map_or(0, |evidence| evidence.body.0.len());
    let mut frame = Vec::with_capacity(USUAL_SIZE + evidence);
    encode_into(&mut frame, FrameSchema::Record, record)?;
    let hash = Hash::of(&frame[HEADER..frame.len() - CHECKSUM]);
    Ok((frame.into(), hash))
}

/// Decodes a record. Hostile bytes cause an error, never a panic.
pub fn decode_record(frame: &[u8]) -> Result<Record, Error> {
    decode(FrameSchema::Record, frame)
}

/// Returns the hash of a record, after checking its frame but without decoding it.
pub fn record_hash(frame: &[u8]) -> Result<Hash, Error> {
    open_frame(FrameSchema::Record, frame).map(|(_, payload)| Hash::of(payload))
}

/// Encodes an entity's state.
pub fn encode_state<T: Serialize>(state: &T) -> Result<Bytes, Error> {
    encode(FrameSchema::Snapshot, state)
}

/// Decodes an entity's state.
pub fn decode_state<T: DeserializeOwned>(frame: &[u8]) -> Result<T, Error> {
    decode(FrameSchema::Snapshot, frame)
}

/// Encodes `value` as a frame of type `schema`, in one growing allocation.
pub fn encode<T: Serialize>(schema: FrameSchema, value: &T) -> Result<Bytes, Error> {
    let mut frame = Vec::with_capacity(USUAL_SIZE);
    encode_into(&mut frame, schema, value)?;
    Ok(frame.into())
}

/// Appends `value` to `bytes` as a frame of type `schema`. Leaves `bytes` unchanged on failure.
pub fn encode_into<T: Serialize>(bytes: &mut Vec<u8>, schema: FrameSchema, value: &T) -> Result<(), Error> {
    let start = bytes.len();
    bytes.extend_from_slice(&MAGIC);
    bytes.extend_from_slice(&[FRAME_VERSION, schema as u8]);
    bytes.extend_from_slice(&schema.version().to_be_bytes());
    bytes.extend_from_slice(&[0; 4]);
    let written = bincode::serde::encode_into_writer(value, VecWriter(bytes), bincode::config::standard());
    let length = bytes.len() - start - HEADER;
    let outcome = match written {
        Err(error) => Err(Error::Encode { schema, reason: error.to_string() }),
        Ok(()) if length > PAYLOAD_MAX => Err(Error::TooLarge(length)),
        Ok(()) => Ok(()),
    };
    if let Err(error) = outcome {
        bytes.truncate(start);
        return Err(error);
    }
    let stored = u32::try_from(length).expect("at most 16 MiB fit");
    bytes[start + 8..start + HEADER].copy_from_slice(&stored.to_be_bytes());
    let checksum = crc32c::crc32c(&bytes[start..]);
    bytes.extend_from_slice(&checksum.to_be_bytes());
    Ok(())
}

/// A writer that appends to a vector. Most writes are a single byte: the length of a text, or the variant of an enum.
struct VecWriter<'b>(&'b mut Vec<u8>);

impl bincode::enc::write::Writer for VecWriter<'_> {
    #[inline]
    fn write(&mut self, bytes: &[u8]) -> Result<(), bincode::error::EncodeError> {
        match bytes {
            [byte] => self.0.push(*byte),
            more => self.0.extend_from_slice(more),
        }
        Ok(())
    }
}

/// Decodes a value of type `schema`. `frame` must contain nothing else.
pub fn decode<T: DeserializeOwned>(schema: FrameSchema, frame: &[u8]) -> Result<T, Error> {
    let (version, payload) = open_frame(schema, frame)?;
    if version == schema.version() {
        return decode_payload(schema, payload);
    }
    let lifted = upcast(schema, version, payload).ok_or(Error::SchemaVersion { schema, found: version })?;
    decode_payload(schema, &lifted)
}

/// Converts the payload of an older version to the current one; `None` if there is no such version.
///
/// When a type changes: increase its [`FrameSchema::version`], keep the old type's definition here, decode it, convert it, encode the new one,
/// and add golden bytes of the old version to the tests.
fn upcast(schema: FrameSchema, version: u16, payload: &[u8]) -> Option<Vec<u8>> {
    match (schema, version) {
        // Version 2 added an option at the end of an entity's state, version 3 a list, version 4 a map, and version 5 a flag. All are empty
        // here.
        (FrameSchema::Snapshot, 1..=4) => Some([payload, &[0; 4][usize::from(version) - 1..]].concat()),
        // Version 2 of an exception added an option at its end, and version 3 two texts and two options. All are empty here.
        (FrameSchema::ExceptionRow, 1) => Some([payload, &[0; 5]].concat()),
        (FrameSchema::ExceptionRow, 2) => Some([payload, &[0; 4]].concat()),
        _ => None,
    }
}

/// Repairs a frame with a single flipped bit. Returns `None` if it is intact or has other damage. The checksum identifies the bit, because
/// each flipped bit changes the checksum in its own way.
pub fn repair(bytes: &[u8]) -> Option<Vec<u8>> {
    let (data, stored) = bytes.split_last_chunk::<CHECKSUM>()?;
    let difference = u32::from_be_bytes(*stored) ^ crc32c::crc32c(data);
    let mut repaired = bytes.to_vec();
    if difference == 0 {
        return None;
    }
    if difference.is_power_of_two() {
        repaired[data.len()..].copy_from_slice(&crc32c::crc32c(data).to_be_bytes());
        return Some(repaired);
    }
    // The change caused by the last bit, then by the one before it, and so on: the polynomial of CRC-32C, one step for each bit.
    let mut effect = CASTAGNOLI;
    for bit in (0..8 * data.len()).rev() {
        if effect == difference {
            repaired[bit / 8] ^= 1 << (bit % 8);
            return Some(repaired);
        }
        effect = (effect >> 1) ^ if effect & 1 == 1 { CASTAGNOLI } else { 0 };
    }
    None
}

/// The polynomial of CRC-32C, lowest bit first.
const CASTAGNOLI: u32 = 0x82f6_3b78;

/// Checks a whole frame and returns the schema version and the payload.
fn open_frame(schema: FrameSchema, frame: &[u8]) -> Result<(u16, &[u8]), Error> {
    let short = |expected| Error::Short { expected, found: frame.len() };
    let (header, rest) = frame.split_first_chunk::<HEADER>().ok_or_else(|| short(OVERHEAD))?;
    let [m0, m1, m2, m3, frame_version, number, v0, v1, length @ ..] = *header;
    if [m0, m1, m2, m3] != MAGIC {
        return Err(Error::Magic([m0, m1, m2, m3]));
    }
    if frame_version != FRAME_VERSION {
        return Err(Error::Version(frame_version));
    }
    let length = usize::try_from(u32::from_be_bytes(length)).unwrap_or(usize::MAX);
    if length > PAYLOAD_MAX {
        return Err(Error::TooLarge(length));
    }
    let (payload, rest) = rest.split_at_checked(length).ok_or_else(|| short(OVERHEAD + length))?;
    let (stored, trailing) = rest.split_first_chunk::<CHECKSUM>().ok_or_else(|| short(OVERHEAD + length))?;
    if !trailing.is_empty() {
        return Err(Error::Trailing(trailing.len()));
    }
    let (expected, found) = (u32::from_be_bytes(*stored), crc32c::crc32c(&frame[..HEADER + length]));
    if expected != found {
        return Err(Error::Checksum { expected, found });
    }
    match FrameSchema::from_number(number) {
        Some(held) if held == schema => Ok((u16::from_be_bytes([v0, v1]), payload)),
        _ => Err(Error::Schema { expected: schema, found: number }),
    }
}

fn decode_payload<T: DeserializeOwned>(schema: FrameSchema, payload: &[u8]) -> Result<T, Error> {
    let config = bincode::config::standard().with_limit::<CLAIM_MAX>();
    let (depth::MaxDepth(value), read) =
        bincode::serde::decode_from_slice::<depth::MaxDepth<T, DEPTH_MAX>, _>(payload, config)
            .map_err(|error| Error::Payload { schema, reason: error.to_string() })?;
    if read != payload.len() {
        let reason = format!("{} bytes are left over", payload.len() - read);
        return Err(Error::Payload { schema, reason });
    }
    Ok(value)
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;
    use std::sync::Arc;

    use proptest::prelude::*;
    use serde::Deserialize;
    use syncline_model::decision::{Answer, Change, Effect, Exception, ExceptionClass, Rejection, Verdict};
    use syncline_model::entity::State;
    use syncline_model::entity::amount::{Amount, ExactDecimal};
    use syncline_model::envelope::{Body, Command, Envelope, Evidence, RawBytes};
    use syncline_model::id::{EffectId, EntityId, Epoch};
    use syncline_model::outbox::cause::ExceptionContext;
    use syncline_model::outbox::{AttemptProgress, ExceptionRow, OutboxRow, TimerRow};
    use syncline_model::people::triage::Triage;
    use syncline_model::time::Timestamp;
    use syncline_model::value::Value;

    use super::*;

    fn entity() -> EntityId {
        EntityId::new("order", "SO-1001").unwrap()
    }

    fn effect() -> Effect {
        Effect {
            id: EffectId { seq: 7, n: 1 },
            name: "create_order".into(),
            connector: "erp".into(),
            operation: "orders.create".into(),
            input: Value::Int(-3),
            undoes: Some(EffectId { seq: 6, n: 0 }),
            due: Timestamp(1_795_000_000_000),
        }
    }

    fn record() -> Record {
        Record {
            seq: 7,
            epoch: Epoch(3),
            prev: Hash::of(b"the record before"),
            envelope: Envelope {
                id: "evt-1".into(),
                source: "crm".into(),
                subject: entity(),
                correlation_id: "9f2c".into(),
                causation_id: Some("evt-0".into()),
                traceparent: None,
                time: Some(Timestamp(1_795_000_000_000)),
                at: Timestamp(1_795_000_000_250),
                remember_ms: Some(259_200_000),
                body: Body::Command(Command { name: "order.cancel".into(), data: Value::Bool(true) }),
                evidence: Some(Evidence {
                    content_type: Some("application/json".into()),
                    key_id: None,
                    body: RawBytes(Arc::from(&b"{\"id\":1}"[..])),
                }),
            },
            changes: vec![
                Change::Began { version: 2 },
                Change::Emitted(effect()),
                Change::TimerSet { name: "remind".into(), due: Timestamp(-1) },
                Change::Refused(Rejection::Limit { what: "timers".into(), limit: 64 }),
            ],
            answer: Answer { seq: 7, status: "cancelling".into(), verdict: Verdict::Applied },
        }
    }

    fn progress() -> AttemptProgress {
        AttemptProgress {
            due: Timestamp(5),
            attempts: 300,
            uncertain: true,
            called_off: false,
            last: "503 after 2 s".into(),
        }
    }

    /// Checks that stored bytes of an older build decode to the same value, and that the value still encodes to the same bytes.
    /// `GOLDEN=write` writes the files; use it only for a new schema version, under a new name.
    fn golden<T>(name: &str, schema: FrameSchema, value: &T)
    where
        T: Serialize + DeserializeOwned + PartialEq + std::fmt::Debug,
    {
        let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join(format!("../../tests/golden/{name}.bin"));
        let frame = encode(schema, value).unwrap();
        if std::env::var("GOLDEN").is_ok_and(|wish| wish == "write") {
            std::fs::write(&path, &frame).unwrap();
        }
        let stored = std::fs::read(&path).unwrap();
        assert_eq!(decode::<T>(schema, &stored).as_ref(), Ok(value), "{name}");
        assert_eq!(stored, frame, "{name}");
    }

    #[test]
    fn what_older_builds_wrote_is_read() {
        let record = record();
        golden("record-1", FrameSchema::Record, &record);
        golden("answer-1", FrameSchema::Answer, &record.answer);
        golden("progress-1", FrameSchema::Progress, &progress());
        let (entity, correlation_id): (_, Arc<str>) = (entity(), "9f2c".into());
        let row = OutboxRow {
            entity: entity.clone(),
            effect: effect(),
            correlation_id: correlation_id.clone(),
            traceparent: None,
            since: Timestamp(1),
            progress: progress(),
            latency: syncline_model::class::Latency::Realtime,
        };
        golden("outbox_row-1", FrameSchema::OutboxRow, &row);
        let (name, due) = ("remind".into(), Timestamp(9));
        let timer =
            TimerRow { entity: entity.clone(), name, due, token: 7, correlation_id: correlation_id.clone() };
        golden("timer_row-1", FrameSchema::TimerRow, &timer);
        let exception = Exception {
            number: 112,
            class: ExceptionClass::Hold,
            effect: None,
            summary: "the tax class is missing".into(),
            detail: Value::Null,
            owner: "finance".into(),
        };
        let (opened_at, first_opened_at) = (Timestamp(3), Some(Timestamp(1)));
        let triage = Triage { assignee: "anna".into(), ..Triage::default() };
        let context = ExceptionContext {
            status: "tax_hold".into(),
            cause: "the tax class is missing".into(),
            amount: Some(Amount { value: ExactDecimal("120.50".parse().unwrap()), currency: "EUR".into() }),
            triage: Some(Box::new(triage)),
        };
        let row = ExceptionRow { entity, exception, correlation_id, opened_at, first_opened_at, context };
        golden("exception_row-3", FrameSchema::ExceptionRow, &row);
        let old = |version: u8| {
            let path = format!("../../tests/golden/exception_row-{version}.bin");
            let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join(path);
            decode::<ExceptionRow>(FrameSchema::ExceptionRow, &std::fs::read(path).unwrap())
        };
        let row = ExceptionRow { context: ExceptionContext::default(), ..row };
        assert_eq!(old(2).as_ref(), Ok(&row));
        assert_eq!(old(1), Ok(ExceptionRow { first_opened_at: None, ..row }));
    }

    #[test]
    fn a_number_of_too_many_digits_is_stored_with_them() {
        let value = Value::from_json(b"2.842170943040401e-14", 100).unwrap();
        let frame = encode(FrameSchema::Progress, &value).unwrap();
        assert_eq!(frame[HEADER..frame.len() - CHECKSUM], [&[7, 21][..], b"2.842170943040401e-14"].concat());
        let read: Value = decode(FrameSchema::Progress, &frame).unwrap();
        assert_eq!(read.to_json(), "2.842170943040401e-14");
    }

    #[test]
    fn a_snapshot_of_an_older_build_is_read_without_what_it_did_not_know() {
        let mut state = State { status: "open".into(), ..State::default() };
        state.fold(&Record { seq: 1, ..record() });
        // Version 1 ended where the option of version 2, the list of version 3, the map of version 4 and the flag of version 5 begin, which
        // are absent here.
        let frame = encode_state(&state).unwrap();
        let old = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../tests/golden/snapshot-1.bin");
        let stored = std::fs::read(old).unwrap();
        assert_eq!(decode_state::<State>(&stored).as_ref(), Ok(&state));
        let payload = |frame: &[u8]| frame[HEADER..frame.len() - CHECKSUM].to_vec();
        assert_eq!(payload(&frame), [payload(&stored), vec![0; 4]].concat());
    }

    #[test]
    fn a_record_reads_as_it_was_written_and_its_hash_is_that_of_its_payload() {
        let (frame, hash) = encode_record(&record()).unwrap();
        assert_eq!(decode_record(&frame), Ok(record()));
        assert_eq!(record_hash(&frame), Ok(hash));
        assert_eq!(hash, Hash::of(&frame[12..frame.len() - 4]));
        let mut other = record();
        other.seq += 1;
        assert_ne!(encode_record(&other).unwrap().1, hash);
    }

    /// Returns `bytes` with a correct checksum.
    fn fix_checksum(mut bytes: Vec<u8>) -> Vec<u8> {
        let end = bytes.len() - CHECKSUM;
        let checksum = crc32c::crc32c(&bytes[..end]);
        bytes[end..].copy_from_slice(&checksum.to_be_bytes());
        bytes
    }

    #[test]
    fn each_kind_of_damage_has_its_own_error() {
        let frame = encode(FrameSchema::Progress, &progress()).unwrap().to_vec();
        let read = |bytes: &[u8]| decode::<AttemptProgress>(FrameSchema::Progress, bytes).unwrap_err();
        let with = |place: usize, byte: u8| {
            let mut bytes = frame.clone();
            bytes[place] = byte;
            bytes
        };
        assert_eq!(read(&[]), Error::Short { expected: OVERHEAD, found: 0 });
        let cut = &frame[..frame.len() - 1];
        assert_eq!(read(cut), Error::Short { expected: frame.len(), found: frame.len() - 1 });
        assert_eq!(read(&[&frame[..], b"x"].concat()), Error::Trailing(1));
        assert_eq!(read(&with(0, b'X')), Error::Magic(*b"XYNL"));
        assert_eq!(read(&with(4, 9)), Error::Version(9));
        assert!(matches!(read(&with(20, 0xff)), Error::Checksum { .. }));
        assert!(matches!(read(&with(5, 7)), Error::Checksum { .. }));
        assert_eq!(
            read(&fix_checksum(with(5, 7))),
            Error::Schema { expected: FrameSchema::Progress, found: 7 }
        );
        assert_eq!(
            read(&fix_checksum(with(5, 99))),
            Error::Schema { expected: FrameSchema::Progress, found: 99 }
        );
        let newer = Error::SchemaVersion { schema: FrameSchema::Progress, found: 2 };
        assert_eq!(read(&fix_checksum(with(7, 2))), newer);
        assert_eq!(read(&with(8, 0xff)), Error::TooLarge(0xff00_0000 + frame.len() - OVERHEAD));
        let mut padded = frame.clone();
        padded.insert(12, 0);
        padded[11] += 1;
        assert!(matches!(read(&fix_checksum(padded)), Error::Payload { .. }));
    }

    #[test]
    fn a_payload_over_the_limit_is_refused_and_one_at_the_limit_is_read() {
        let list = |n: usize| Value::List(Arc::new(vec![Value::Int(1); n]));
        // Two bytes an element, and six for the list.
        let most = encode(FrameSchema::Snapshot, &list((PAYLOAD_MAX - 6) / 2)).unwrap();
        assert!(decode_state::<Value>(&most).is_ok());
        let mut bytes = b"kept".to_vec();
        let refused = encode_into(&mut bytes, FrameSchema::Snapshot, &list(PAYLOAD_MAX / 2));
        assert_eq!(refused, Err(Error::TooLarge(PAYLOAD_MAX + 6)));
        assert_eq!(bytes, b"kept");
    }

    #[test]
    fn lists_in_lists_are_read_as_deep_as_json_goes_and_no_deeper() {
        let nested = |depth| (0..depth).fold(Value::Null, |inner, _| Value::List(Arc::new(vec![inner])));
        let deep = encode_state(&nested(128)).unwrap();
        assert_eq!(decode_state::<Value>(&deep), Ok(nested(128)));
        let payload = |depth| {
            let frame = encode_state(&nested(depth)).unwrap();
            frame[HEADER..frame.len() - CHECKSUM].to_vec()
        };
        let level = &payload(1)[..2];
        for payload in [payload(200), level.repeat(8_000_000)] {
            let error = decode_payload::<Value>(FrameSchema::Snapshot, &payload).unwrap_err();
            assert!(error.to_string().contains("nests too deeply"), "{error}");
        }
    }

    #[test]
    fn a_huge_length_costs_no_memory() {
        // 253 announces eight bytes: a text of 2^60.
        let bytes = [&[253][..], &(1_u64 << 60).to_le_bytes()].concat();
        assert!(decode_payload::<String>(FrameSchema::Snapshot, &bytes).is_err());
        assert!(decode_payload::<Vec<u64>>(FrameSchema::Snapshot, &bytes).is_err());
    }

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Any(u128, i64, Option<String>, Vec<u8>, (bool, char));

    proptest! {
        #[test]
        fn every_value_reads_as_it_was_written(a: u128, b: i64, c: Option<String>, d: Vec<u8>, e: (bool, char)) {
            let value = Any(a, b, c, d, e);
            prop_assert_eq!(decode_state(&encode_state(&value).unwrap()), Ok(value));
        }

        #[test]
        fn hostile_bytes_are_an_error(bytes: Vec<u8>, place: prop::sample::Index, bit in 0..8_u8) {
            prop_assert!(decode_record(&bytes).is_err());
            let mut frame = encode_record(&record()).unwrap().0.to_vec();
            let place = place.index(frame.len());
            frame[place] ^= 1_u8 << bit;
            prop_assert!(decode_record(&frame).is_err());
            prop_assert!(decode_record(&frame[..place]).is_err());
        }

        #[test]
        fn one_flipped_bit_is_set_right(place: prop::sample::Index, bit in 0..8_u8) {
            let frame = encode_record(&record()).unwrap().0;
            let mut damaged = frame.to_vec();
            damaged[place.index(frame.len())] ^= 1_u8 << bit;
            let repaired = repair(&damaged);
            prop_assert_eq!(repaired.as_deref(), Some(&frame[..]));
            prop_assert_eq!(repair(&frame), None);
        }

        #[test]
        fn hostile_payloads_under_a_right_checksum_do_not_panic(
            bytes: Vec<u8>, place: prop::sample::Index, byte: u8, cut: bool,
        ) {
            let _ = decode_payload::<Record>(FrameSchema::Record, &bytes);
            let mut frame = encode_record(&record()).unwrap().0.to_vec();
            let place = HEADER + place.index(frame.len() - OVERHEAD);
            frame[place] = byte;
            if cut {
                frame.drain(place..frame.len() - CHECKSUM);
                let length = u32::try_from(frame.len() - OVERHEAD).unwrap();
                frame[8..12].copy_from_slice(&length.to_be_bytes());
            }
            let _ = decode_record(&fix_checksum(frame));
        }
    }
}

//! Fills a Redis store from the rows of a backup or of an embedded store. No node may use it meanwhile.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures::future::try_join_all;
use redis::Value;
use syncline_model::id::{EntityId, ShardId};
use syncline_model::time::Timestamp;
use tokio::sync::mpsc;

use super::archive::{WITH_ARCHIVE, WITH_RESTING};
use super::functions::FunctionCall;
use super::{Redis, names, reply};
use crate::archive::EarlierCopies;
use crate::intake::{self, IntakeSummary};
use crate::redb::{StoreFile, TableName};
use crate::rollback::CLOSED_MARK;
use crate::rows::{self, StoredEffect, StoredHead};
use crate::{Error, IndexRow, keys};

/// Size of the rows that are written at a time, in bytes.
const PART: usize = 1 << 20;

/// Converts rows to calls of the function `import`, one for each shard.
#[derive(Debug)]
struct RowConverter {
    names: names::KeyNames,
    calls: BTreeMap<ShardId, FunctionCall>,
    /// The calls for definitions and notes.
    global: Vec<FunctionCall>,
    /// The number of the part that is being filled, from 1.
    part: u64,
    bytes: usize,
    /// The text in the store's properties that says which stubs it has.
    stubs: &'static str,
}

/// The calls of one part, each with its slot.
type ImportPart = Vec<(u16, FunctionCall)>;

impl Redis {
    /// Returns true if no shard has an entity.
    ///
    /// # Errors
    /// If the store does not answer.
    pub async fn is_empty(&self) -> Result<bool, Error> {
        let found = self.read_across(ShardId::all().collect(), "heads", &[b"-", b"+", b"1"]).await?;
        found
            .into_values()
            .try_fold(true, |is_empty, heads| Ok(is_empty && reply::read_list("heads", heads)?.is_empty()))
    }

    /// Deletes everything in the store, and writes the rows of `file`. The note [`CLOSED_MARK`] is neither deleted nor written, so that the
    /// caller can keep nodes away until the end. After an interruption, call it again.
    ///
    /// # Errors
    /// If the store does not answer or is full, or the file cannot be read.
    pub async fn replace_with(&self, file: StoreFile) -> Result<(), Error> {
        self.wipe().await?;
        let (out, mut parts) = mpsc::channel(2);
        let names = self.shared.names.clone();
        let reading = tokio::task::spawn_blocking(move || {
            let mut converter = RowConverter {
                names,
                calls: BTreeMap::new(),
                global: Vec::new(),
                part: 1,
                bytes: 0,
                stubs: "",
            };
            let send = |part| {
                out.blocking_send(part)
                    .map_err(|_dropped| Error::Unavailable("the import has ended".to_owned()))
            };
            file.visit(|table, key, value| {
                converter
                    .add_row(table, key, value)
                    .ok_or_else(|| rows::corruption_error("a row of the backup"))?;
                if converter.bytes >= PART { send(converter.take_part()) } else { Ok(()) }
            })?;
            send(converter.take_part()).map(|()| converter.stubs)
        });
        while let Some(part) = parts.recv().await {
            let write = |(slot, call)| self.write(slot, usize::from(slot), None, Arc::new(call), false);
            try_join_all(part.into_iter().map(write)).await?;
        }
        let stubs = reading
            .await
            .map_err(|error| Error::Unavailable(format!("the backup was not read: {error}")))??;
        self.declare_stubs(stubs).await
    }

    async fn wipe(&self) -> Result<(), Error> {
        for shard in ShardId::all() {
            let call = Arc::new(FunctionCall::writing("wipe", self.shared.names.lease(shard)));
            while self.write_in_doubt(shard, call.clone()).await? == Value::Int(1) {}
            let call = FunctionCall::writing("intake_wipe", self.shared.names.lease(shard));
            self.write_in_doubt(shard, Arc::new(call)).await?;
        }
        for what in ["definitions", "orders"] {
            let call = FunctionCall::writing("clear", self.shared.names.global_key(what)).arg(CLOSED_MARK);
            self.write(self.shared.names.global_slot(), 0, None, Arc::new(call), false).await?;
        }
        Ok(())
    }
}

impl RowConverter {
    fn take_part(&mut self) -> ImportPart {
        (self.part, self.bytes) = (self.part + 1, 0);
        let shards =
            std::mem::take(&mut self.calls).into_iter().map(|(shard, call)| (self.names.slot(shard), call));
        shards.chain(self.global.drain(..).map(|call| (self.names.global_slot(), call))).collect()
    }

    /// Adds a command for the key of `shard` whose name ends in `key`.
    fn add(&mut self, shard: ShardId, command: &str, key: &[u8], arguments: &[&[u8]]) {
        let begin = || FunctionCall::writing("import", self.names.lease(shard)).arg(self.part.to_string());
        let call = self.calls.entry(shard).or_insert_with(begin);
        call.push(command).push(key).push_number(arguments.len());
        for argument in arguments {
            call.push(argument);
        }
        self.bytes += 64 + arguments.iter().map(|argument| argument.len()).sum::<usize>();
    }

    fn set_field(&mut self, entity: &EntityId, kind: u8, name: &[u8], value: &[u8]) {
        let key = [b"e:", names::entity(entity).as_slice()].concat();
        self.add(entity.shard(), "HSET", &key, &[&[&[kind], name].concat(), value]);
    }

    /// Lists something of an entity by its time.
    fn add_due(&mut self, entity: &EntityId, list: &str, due: Timestamp, name: &[u8]) {
        let member = [&keys::entity(entity), name].concat();
        self.add(entity.shard(), "ZADD", list.as_bytes(), &[due.0.to_string().as_bytes(), &member]);
    }

    fn add_global(&mut self, what: &str, name: &[u8], value: &[u8]) {
        self.global
            .push(FunctionCall::writing("keep_definition", self.names.global_key(what)).arg(name).arg(value));
    }

    /// Adds the commands for a row. Returns `None` if it is malformed.
    fn add_row(&mut self, table: TableName, key: &[u8], value: &[u8]) -> Option<()> {
        match table {
            TableName::Meta => {
                if let Some(name) = keys::read_note(key).filter(|name| *name != CLOSED_MARK.as_bytes()) {
                    self.add_global("orders", name, value);
                }
                return self.add_intake_row(key, value);
            }
            TableName::Definitions => self.add_global("definitions", key, value),
            TableName::Epochs => {
                // Added to the store's own, so that no epoch of either is given again.
                let (shard, (epoch, _)) =
                    (ShardId(u16::from_be_bytes(key.try_into().ok()?)), keys::read_epoch(value)?);
                self.add(shard, "HINCRBY", b"l", &[b"e", epoch.0.to_string().as_bytes()]);
            }
            TableName::Heads => return self.add_head(key, value),
            TableName::Records
            | TableName::Snapshots
            | TableName::Dedup
            | TableName::Outbox
            | TableName::Timers => {
                return self.add_owned_row(table, key, value);
            }
            TableName::Exceptions => {
                let shard = EntityId::parse(std::str::from_utf8(key).ok()?.rsplit_once('#')?.0).ok()?.shard();
                self.add(shard, "ZADD", b"q", &[b"0", key]);
                self.add(shard, "HSET", b"Q", &[key, value]);
            }
            TableName::Terms => match key.split_first()? {
                (&keys::INDEXED, row) => {
                    self.add(IndexRow::read(row).ok()?.entity.shard(), "ZADD", b"w", &[b"0", row]);
                }
                (&keys::INDEX_LIST, entity) => self.set_field(&keys::read_entity(entity)?, b'w', b"", value),
                _ => {
                    self.add(keys::read_entity(keys::read_text(key)?.1)?.shard(), "ZADD", b"T", &[b"0", key]);
                }
            },
            TableName::Ended => {
                let (at, entity) = keys::read_time(key)?;
                let entity = keys::read_entity(entity)?;
                self.add(
                    entity.shard(),
                    "ZADD",
                    b"z",
                    &[at.0.to_string().as_bytes(), &names::entity(&entity)],
                );
            }
            TableName::Census if keys::is_own_counter(key) => {
                // They are only read as sums over all shards.
                let ((kind, name), (count, _)) = (keys::read_text(key)?, keys::read_number(value)?);
                let list =
                    if kind == keys::TALLIES { b"b".to_vec() } else { [b"d:", name.get(..7)?].concat() };
                self.add(ShardId(0), "HSET", &list, &[name, count.to_string().as_bytes()]);
            }
            // These follow from the rows above.
            TableName::Census
            | TableName::Depths
            | TableName::DedupExpiry
            | TableName::OutboxDue
            | TableName::TimersDue => {}
        }
        Some(())
    }

    /// Adds the commands for a head or a stub, and for the lists and counters that follow from it.
    fn add_head(&mut self, key: &[u8], value: &[u8]) -> Option<()> {
        let (entity, head) = (keys::read_entity(key)?, StoredHead::read(value).ok()?);
        let (shard, status) = (entity.shard(), format!("{}\0{}", entity.kind(), head.status));
        self.add(shard, "HINCRBY", if head.rest.is_some() { b"R" } else { b"n" }, &[status.as_bytes(), b"1"]);
        if let Some(rest) = &head.rest {
            self.stubs = WITH_RESTING;
            self.add(shard, "ZADD", b"s", &[b"0", &[key, value].concat()]);
            self.add(
                shard,
                "ZADD",
                b"N",
                &[b"GT", head.updated_at.0.to_string().as_bytes(), entity.kind().as_bytes()],
            );
            if let Some(at) = rest.wake_at {
                self.add(shard, "ZADD", b"r", &[at.0.to_string().as_bytes(), &names::entity(&entity)]);
            }
            for (period, name) in head.list_rest_counters(entity.kind()) {
                self.add(shard, "HINCRBY", b"p", &[period.to_string().as_bytes(), b"1"]);
                self.add(shard, "HINCRBY", format!("p:{period}").as_bytes(), &[name.as_bytes(), b"1"]);
            }
        } else if head.place.is_some() {
            self.stubs = if self.stubs.is_empty() { WITH_ARCHIVE } else { self.stubs };
            self.add(shard, "ZADD", b"k", &[b"0", &[key, value].concat()]);
        } else {
            self.set_field(&entity, b'h', b"", value);
            self.add(shard, "ZADD", b"k", &[b"0", key]);
        }
        Some(())
    }

    /// Adds the commands for a row of `meta`, if it belongs to the intake.
    fn add_intake_row(&mut self, key: &[u8], value: &[u8]) -> Option<()> {
        if let Some((queue, position)) = intake::read_batch_key(key) {
            let (stream, id) = (format!("i:{}", queue.source), format!("{position}-0"));
            self.add(queue.home, "XADD", stream.as_bytes(), &[id.as_bytes(), b"b", value]);
        } else if let Some(queue) = intake::read_summary_key(key) {
            let IntakeSummary { requests, bytes, drained, last, .. } = IntakeSummary::read(value)?;
            for (letter, count) in [('r', requests), ('b', bytes), ('d', drained), ('l', last)] {
                let field = format!("{letter}{}", queue.source);
                self.add(queue.home, "HSET", b"I", &[field.as_bytes(), count.to_string().as_bytes()]);
            }
        }
        Some(())
    }

    /// Adds the commands for a row whose key begins with its entity.
    fn add_owned_row(&mut self, table: TableName, key: &[u8], value: &[u8]) -> Option<()> {
        let (entity, rest) = keys::read_owner(key)?;
        let (shard, name) = (entity.shard(), names::entity(&entity));
        match table {
            TableName::Records => {
                // Records come before heads. An entity that is listed can be wiped, if the import is interrupted in between.
                self.add(shard, "ZADD", b"k", &[b"0", &keys::entity(&entity)]);
                self.add(shard, "RPUSH", &[b"j:", name.as_slice()].concat(), &[value]);
            }
            TableName::Snapshots => self.set_field(&entity, b's', b"", value),
            TableName::Dedup => {
                if rest == EarlierCopies::key() {
                    self.stubs = WITH_RESTING;
                }
                self.set_field(&entity, b'd', rest, value);
                if let (Some(expires), _) = rows::read_dedup(value)? {
                    self.add(shard, "ZADD", b"x", &[b"LT", expires.0.to_string().as_bytes(), &name]);
                }
            }
            TableName::Outbox => {
                let StoredEffect { due, connector, progress, .. } = StoredEffect::read(value).ok()?;
                let flags = [u8::from(progress.uncertain), u8::from(progress.called_off)];
                self.set_field(&entity, b'o', rest, &[&flags, value].concat());
                self.add(shard, "SADD", b"c", &[connector.as_bytes()]);
                self.add_due(&entity, &format!("o:{connector}"), due, rest);
            }
            _ => {
                self.set_field(&entity, b't', rest, value);
                self.add_due(&entity, "t", keys::read_time(value)?.0, rest);
            }
        }
        Some(())
    }
}

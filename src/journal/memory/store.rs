//! The data of the journal in memory, and the calls that read and change it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use syncline_journal::listed::ExceptionListBuilder;
use syncline_journal::rules::{
    call_off, check_note, definition_changed_error, merge_progress, too_many_notes_error,
};
use syncline_journal::share::{Share, ShareRequest, Shares};
use syncline_journal::{
    Append, AppendResult, CompactionCounts, DedupKey, EntitySnapshot, Error, ExceptionFilter, Grant,
    IndexRow, JournalHead, NOTES_MAX, QueueDepth, ShardOwnership, StoredHistory,
};
use syncline_model::decision::Answer;
use syncline_model::entity::search::IndexEntry;
use syncline_model::id::{EffectId, EntityId, Epoch, NodeId, ShardId};
use syncline_model::outbox::{AttemptProgress, ExceptionRow, OutboxRow, RowChanges, TimerRow};
use syncline_model::record::Hash;
use syncline_model::time::Timestamp;

use super::queues::MemoryQueues;
use super::{WriteAudit, WrittenRecord};

/// An effect's position among those due. Equal times are ordered by shard, entity and effect.
type EffectDue = (Timestamp, ShardId, EntityId, EffectId);

/// Selects the shards whose rows are wanted.
pub(super) type ShardFilter<'a> = &'a dyn Fn(ShardId) -> bool;

/// Scope and id.
type ScopedId = (Arc<str>, Arc<str>);

/// The position of an entity without records.
const NOWHERE: (u64, Hash) = (0, Hash([0; 32]));

/// The whole store.
#[derive(Debug, Default, Clone)]
pub(super) struct MemoryStore {
    /// The last epoch and the holder of each shard.
    epochs: BTreeMap<ShardId, (Epoch, Option<NodeId>)>,
    entities: BTreeMap<EntityId, MemoryEntity>,
    /// Due times by lane.
    effects_due: BTreeMap<Arc<str>, BTreeSet<EffectDue>>,
    timers_due: BTreeSet<(Timestamp, ShardId, EntityId, Arc<str>)>,
    pub(super) tallies: BTreeMap<String, u64>,
    counts: BTreeMap<String, u64>,
    /// By `ExceptionRow::id`.
    exceptions: BTreeMap<String, ExceptionRow>,
    terms: BTreeMap<Arc<str>, BTreeSet<EntityId>>,
    index: BTreeSet<IndexRow>,
    pub(super) definitions: BTreeMap<(String, u32), String>,
    pub(super) notes: BTreeMap<String, String>,
    shares: BTreeMap<String, Shares>,
    pub(super) queues: MemoryQueues,
    pub(super) audit: WriteAudit,
}

#[derive(Debug, Default, Clone)]
struct MemoryEntity {
    head: Option<EntityHead>,
    records: BTreeMap<u64, Bytes>,
    snapshot: Option<EntitySnapshot>,
    /// By (scope, id): the expiry time and the first answer.
    dedup: BTreeMap<ScopedId, (Option<Timestamp>, Answer)>,
    outbox: BTreeMap<EffectId, OutboxRow>,
    timers: BTreeMap<Arc<str>, TimerRow>,
}

#[derive(Debug, Clone)]
struct EntityHead {
    seq: u64,
    hash: Hash,
    status: Arc<str>,
    ended: bool,
    updated_at: Timestamp,
}

impl MemoryEntity {
    /// Returns the number and hash of the last record; zeros before the first.
    fn position(&self) -> (u64, Hash) {
        self.head.as_ref().map_or(NOWHERE, |head| (head.seq, head.hash))
    }

    /// Returns the index of the first known key in `keys`, and its answer.
    fn find_duplicate(&self, keys: &[DedupKey], at: Timestamp) -> Option<(usize, Answer)> {
        keys.iter().enumerate().find_map(|(place, key)| {
            let (expires, answer) = self.dedup.get(&(key.scope.clone(), key.id.clone()))?;
            expires.is_none_or(|expires| expires >= at).then(|| (place, answer.clone()))
        })
    }

    fn remember(&mut self, key: &DedupKey, answer: &Answer) {
        self.dedup.insert((key.scope.clone(), key.id.clone()), (key.expires, answer.clone()));
    }
}

impl MemoryStore {
    pub(super) fn acquire(&mut self, shards: &[ShardId], node: &NodeId) -> Vec<Grant> {
        let mut grants = Vec::with_capacity(shards.len());
        for shard in shards {
            let held = self.epochs.entry(*shard).or_default();
            *held = (Epoch(held.0.0 + 1), Some(node.clone()));
            let grant = Grant { shard: *shard, epoch: held.0 };
            self.audit.grants.push((grant, node.clone()));
            grants.push(grant);
        }
        grants
    }

    pub(super) fn check_epoch(&self, shard: ShardId, held: Epoch) -> Result<(), Error> {
        match self.epochs.get(&shard) {
            Some((current, Some(_))) if *current == held => Ok(()),
            other => {
                let current = other.map_or(Epoch(0), |(current, _)| *current);
                Err(Error::Fenced { shard, held, current })
            }
        }
    }

    /// Sets the epoch and the holder of a shard; `None`: nobody.
    pub(super) fn set_holder(&mut self, shard: ShardId, epoch: Epoch, node: Option<NodeId>) {
        debug_assert!(
            self.epochs.get(&shard).is_none_or(|(before, _)| *before < epoch),
            "a change of holder must raise the epoch"
        );
        self.epochs.insert(shard, (epoch, node));
    }

    /// Returns the number and hash of an entity's last record; zeros before the first.
    pub(super) fn position(&self, entity: &EntityId) -> (u64, Hash) {
        self.entities.get(entity).map_or(NOWHERE, MemoryEntity::position)
    }

    /// Returns the positions of all entities.
    pub(super) fn positions(&self) -> impl Iterator<Item = (&EntityId, (u64, Hash))> {
        self.entities.iter().map(|(id, entity)| (id, entity.position()))
    }

    pub(super) fn release(&mut self, grants: &[Grant]) {
        for grant in grants {
            if self.check_epoch(grant.shard, grant.epoch).is_ok() {
                self.epochs.insert(grant.shard, (Epoch(grant.epoch.0 + 1), None));
            }
        }
    }

    pub(super) fn holdings(&self) -> Vec<ShardOwnership> {
        let held = |shard| {
            let (epoch, node) = self.epochs.get(&shard).cloned().unwrap_or_default();
            ShardOwnership { shard, epoch, node, boot: 0, left: None, suspect: None }
        };
        ShardId::all().map(held).collect()
    }

    pub(super) fn counts(&self, month: &str) -> BTreeMap<String, u64> {
        let counted = self.counts.range(month.to_owned()..).take_while(|(key, _)| key.starts_with(month));
        counted.map(|(key, count)| (key.clone(), *count)).collect()
    }

    pub(super) fn append(&mut self, append: Append) -> Result<AppendResult, Error> {
        self.check_epoch(append.entity.shard(), append.epoch)?;
        let entity = self.entities.get_mut(&append.entity);
        if let Some(entity) = entity
            && let Some((place, answer)) = entity.find_duplicate(&append.dedup, append.at)
        {
            if place > 0 {
                entity.remember(&append.dedup[0], &answer);
            }
            return Ok(AppendResult::Duplicate(answer));
        }
        let (seq, hash) = self.entities.get(&append.entity).map_or(NOWHERE, MemoryEntity::position);
        if append.seq != seq + 1 || append.prev != hash {
            let expected = append.seq.saturating_sub(1);
            return Err(Error::Conflict { entity: append.entity, expected, found: seq });
        }
        self.write(append);
        Ok(AppendResult::Written)
    }

    fn write(&mut self, append: Append) {
        for term in &append.terms {
            self.terms.entry(term.clone()).or_default().insert(append.entity.clone());
        }
        if let Some(entries) = &append.index {
            self.replace_index(&append.entity, entries);
        }
        let entity = self.entities.entry(append.entity.clone()).or_default();
        let before = entity.records.insert(append.seq, append.frame.clone());
        assert!(before.is_none(), "record {} of {} is written over", append.seq, append.entity);
        entity.head = Some(EntityHead {
            seq: append.seq,
            hash: append.hash,
            status: append.answer.status.clone(),
            ended: append.ended,
            updated_at: append.at,
        });
        for key in &append.dedup {
            entity.remember(key, &append.answer);
        }
        self.write_rows(&append.entity, append.rows, append.at);
        let written = self.audit.records.entry(append.entity).or_default();
        debug_assert!(
            written.last().is_none_or(|last| last.epoch <= append.epoch),
            "the epochs of an entity's records must not fall"
        );
        written.push(WrittenRecord {
            seq: append.seq,
            epoch: append.epoch,
            prev: append.prev,
            hash: append.hash,
            frame: append.frame,
            dedup: append.dedup,
        });
    }

    /// Updates the lists. Removals come first: an effect that is settled and issued again in the same record must be waiting afterwards.
    fn write_rows(&mut self, entity: &EntityId, rows: RowChanges, at: Timestamp) {
        for key in rows.tallies {
            *self.tallies.entry(key).or_default() += 1;
        }
        for key in rows.counts {
            *self.counts.entry(key).or_default() += 1;
        }
        for effect in rows.settled {
            self.put_effect(entity, effect, None);
        }
        for row in rows.emitted {
            self.put_effect(entity, row.effect.id, Some(row));
        }
        for effect in rows.called_off {
            if let Some(mut row) = self.find_effect(entity, effect) {
                call_off(&mut row.progress, at);
                self.put_effect(entity, effect, Some(row));
            }
        }
        for name in rows.timers_cleared {
            self.put_timer(entity, &name, None);
        }
        for row in rows.timers_set {
            self.put_timer(entity, &row.name.clone(), Some(row));
        }
        for number in rows.closed {
            self.exceptions.remove(&format!("{entity}#{number}"));
        }
        for row in rows.opened {
            self.exceptions.insert(row.id(), row);
        }
    }

    fn find_effect(&self, entity: &EntityId, effect: EffectId) -> Option<OutboxRow> {
        self.entities.get(entity)?.outbox.get(&effect).cloned()
    }

    fn put_effect(&mut self, entity: &EntityId, effect: EffectId, row: Option<OutboxRow>) {
        let place = |due| (due, entity.shard(), entity.clone(), effect);
        let outbox = &mut self.entities.entry(entity.clone()).or_default().outbox;
        if let Some(old) = outbox.remove(&effect)
            && let Some(due) = self.effects_due.get_mut(&*old.lane())
        {
            assert!(
                due.remove(&place(old.progress.due)),
                "effect {effect} of {entity} waited and was not listed"
            );
        }
        if let Some(row) = row {
            let due = self.effects_due.entry(row.lane().into()).or_default();
            due.insert(place(row.progress.due));
            outbox.insert(effect, row);
        }
    }

    fn put_timer(&mut self, entity: &EntityId, name: &Arc<str>, row: Option<TimerRow>) {
        let place = |due| (due, entity.shard(), entity.clone(), name.clone());
        let timers = &mut self.entities.entry(entity.clone()).or_default().timers;
        if let Some(old) = timers.remove(name) {
            let was_listed = self.timers_due.remove(&place(old.due));
            assert!(was_listed, "timer `{name}` of {entity} was set and was not listed");
        }
        if let Some(row) = row {
            self.timers_due.insert(place(row.due));
            timers.insert(name.clone(), row);
        }
    }

    pub(super) fn load(&self, entity: &EntityId) -> StoredHistory {
        let Some(entity) = self.entities.get(entity) else { return StoredHistory::default() };
        let snapshot = entity.snapshot.clone();
        let from = snapshot.as_ref().map_or(1, |snapshot| snapshot.seq + 1);
        let tail: Vec<_> = entity.records.range(from..).map(|(_, frame)| frame.clone()).collect();
        debug_assert_eq!(
            from + tail.len() as u64,
            entity.position().0 + 1,
            "snapshot and records must reach the head without a gap"
        );
        StoredHistory { snapshot, tail }
    }

    pub(super) fn records(&self, entity: &EntityId, from: u64, limit: usize) -> Vec<Bytes> {
        let Some(entity) = self.entities.get(entity) else { return Vec::new() };
        entity.records.range(from..).take(limit).map(|(_, frame)| frame.clone()).collect()
    }

    pub(super) fn save_snapshot(
        &mut self,
        epoch: Epoch,
        id: &EntityId,
        snapshot: EntitySnapshot,
    ) -> Result<(), Error> {
        self.check_epoch(id.shard(), epoch)?;
        let (seq, hash) = self.entities.get(id).map_or(NOWHERE, MemoryEntity::position);
        if snapshot.seq == 0 || snapshot.seq > seq || (snapshot.seq == seq && snapshot.hash != hash) {
            return Err(Error::Conflict { entity: id.clone(), expected: snapshot.seq, found: seq });
        }
        let entity = self.entities.entry(id.clone()).or_default();
        if entity.snapshot.as_ref().is_none_or(|kept| kept.seq <= snapshot.seq) {
            entity.snapshot = Some(snapshot);
        }
        Ok(())
    }

    pub(super) fn trim(&mut self, epoch: Epoch, id: &EntityId, keep: u64) -> Result<u64, Error> {
        self.check_epoch(id.shard(), epoch)?;
        let Some(entity) = self.entities.get_mut(id) else { return Ok(0) };
        let folded = entity.snapshot.as_ref().map_or(0, |snapshot| snapshot.seq);
        let last = entity.position().0.saturating_sub(keep).min(folded);
        let before = entity.records.len();
        entity.records.retain(|seq, _| *seq > last);
        Ok((before - entity.records.len()) as u64)
    }

    pub(super) fn due_effects(
        &self,
        connector: &str,
        now: Timestamp,
        limit: usize,
        of: ShardFilter<'_>,
    ) -> Vec<OutboxRow> {
        let due = self.effects_due.get(connector).into_iter().flatten();
        due.take_while(|(due, ..)| *due <= now)
            .filter(|(_, shard, ..)| of(*shard))
            .take(limit)
            .map(|(_, _, entity, effect)| {
                self.find_effect(entity, *effect).expect("the index names what waits")
            })
            .collect()
    }

    pub(super) fn next_effect(
        &self,
        connector: &str,
        now: Timestamp,
        of: ShardFilter<'_>,
    ) -> Option<Timestamp> {
        let due = self.effects_due.get(connector)?.iter().find(|(due, shard, ..)| *due > now && of(*shard));
        due.map(|(due, ..)| *due)
    }

    pub(super) fn outbox_of(&self, entity: &EntityId) -> Vec<OutboxRow> {
        let Some(entity) = self.entities.get(entity) else { return Vec::new() };
        entity.outbox.values().cloned().collect()
    }

    pub(super) fn save_progress(
        &mut self,
        epoch: Epoch,
        entity: &EntityId,
        effect: EffectId,
        progress: AttemptProgress,
    ) -> Result<bool, Error> {
        self.check_epoch(entity.shard(), epoch)?;
        let Some(mut row) = self.find_effect(entity, effect) else { return Ok(false) };
        let progress = merge_progress(&row.progress, progress);
        row.progress = progress;
        self.put_effect(entity, effect, Some(row));
        Ok(true)
    }

    pub(super) fn remove_event(
        &mut self,
        epoch: Epoch,
        entity: &EntityId,
        event: EffectId,
    ) -> Result<(), Error> {
        self.check_epoch(entity.shard(), epoch)?;
        if self.find_effect(entity, event).is_some() {
            self.put_effect(entity, event, None);
        }
        Ok(())
    }

    pub(super) fn depths(&self, of: ShardFilter<'_>) -> BTreeMap<String, QueueDepth> {
        let depth = |(connector, due): (&Arc<str>, &BTreeSet<EffectDue>)| {
            let mut waiting = due.iter().filter(|(_, shard, ..)| of(*shard));
            let oldest = waiting.next().map(|(due, ..)| *due)?;
            Some((
                connector.to_string(),
                QueueDepth { waiting: 1 + waiting.count() as u64, oldest: Some(oldest) },
            ))
        };
        self.effects_due.iter().filter_map(depth).collect()
    }

    pub(super) fn due_timers(&self, now: Timestamp, limit: usize, of: ShardFilter<'_>) -> Vec<TimerRow> {
        let due = self.timers_due.iter().take_while(|(due, ..)| *due <= now);
        let due = due.filter(|(_, shard, ..)| of(*shard)).take(limit);
        due.map(|(_, _, entity, name)| self.entities[entity].timers[name].clone()).collect()
    }

    pub(super) fn next_timer(&self, now: Timestamp, of: ShardFilter<'_>) -> Option<Timestamp> {
        self.timers_due.iter().find(|(due, shard, ..)| *due > now && of(*shard)).map(|(due, ..)| *due)
    }

    pub(super) fn exceptions(&self, filter: &ExceptionFilter) -> Vec<ExceptionRow> {
        let mut listed = ExceptionListBuilder::new(filter);
        for (_, row) in
            self.exceptions.iter().filter(|(id, _)| filter.after.as_ref().is_none_or(|after| *id > after))
        {
            if listed.is_full() {
                break;
            }
            listed.add(row.clone());
        }
        listed.into_rows()
    }

    pub(super) fn find(&self, term: &str, limit: usize) -> Vec<EntityId> {
        self.terms.get(term).into_iter().flatten().take(limit).cloned().collect()
    }

    fn replace_index(&mut self, entity: &EntityId, entries: &[IndexEntry]) {
        self.index.retain(|row| row.entity != *entity);
        self.index.extend(entries.iter().map(|IndexEntry { text, field }| IndexRow {
            text: text.clone(),
            entity: entity.clone(),
            field: field.clone(),
        }));
    }

    pub(super) fn index(&mut self, entity: &EntityId, seq: u64, entries: &[IndexEntry]) -> bool {
        let is_there = seq > 0 && self.position(entity).0 == seq;
        if is_there {
            self.replace_index(entity, entries);
        }
        is_there
    }

    pub(super) fn search(&self, prefix: &str, after: Option<&IndexRow>, limit: usize) -> Vec<IndexRow> {
        let rows = self.index.iter().filter(|row| row.text.starts_with(prefix));
        rows.filter(|row| after.is_none_or(|after| *row > after)).take(limit).cloned().collect()
    }

    pub(super) fn heads(&self, kind: &str, after: Option<&str>, limit: usize) -> Vec<JournalHead> {
        let entities = self.entities.iter().filter(|(id, _)| id.kind() == kind);
        entities
            .filter(|(id, _)| after.is_none_or(|after| id.key() > after))
            .filter_map(|(id, entity)| {
                let EntityHead { seq, status, ended, updated_at, .. } = entity.head.clone()?;
                Some(JournalHead { entity: id.clone(), seq, status, ended, updated_at })
            })
            .take(limit)
            .collect()
    }

    pub(super) fn census(&self) -> BTreeMap<(String, String), u64> {
        let mut census = BTreeMap::new();
        for (id, entity) in &self.entities {
            if let Some(head) = &entity.head {
                *census.entry((id.kind().to_owned(), head.status.to_string())).or_default() += 1;
            }
        }
        census
    }

    pub(super) fn set_note(&mut self, key: &str, value: Option<&str>) -> Result<(), Error> {
        check_note(key, value)?;
        match value {
            None => {
                self.notes.remove(key);
            }
            Some(_) if self.notes.len() >= NOTES_MAX && !self.notes.contains_key(key) => {
                return Err(too_many_notes_error());
            }
            Some(value) => {
                self.notes.insert(key.to_owned(), value.to_owned());
            }
        }
        Ok(())
    }

    pub(super) fn share(&mut self, ask: &ShareRequest, now: i64) -> Share {
        self.shares.entry(ask.connector.clone()).or_default().allocate(ask, now)
    }

    pub(super) fn keep_definition(&mut self, kind: &str, version: u32, text: &str) -> Result<(), Error> {
        let kept = self.definitions.entry((kind.to_owned(), version)).or_insert_with(|| text.to_owned());
        if kept == text { Ok(()) } else { Err(definition_changed_error(kind, version)) }
    }

    pub(super) fn compact(
        &mut self,
        now: Timestamp,
        ended_before: Timestamp,
        of: ShardFilter<'_>,
    ) -> CompactionCounts {
        let mut compacted = CompactionCounts::default();
        for (_, entity) in self.entities.iter_mut().filter(|(id, _)| of(id.shard())) {
            let remembered = entity.dedup.len();
            entity.dedup.retain(|_, (expires, _)| expires.is_none_or(|expires| expires >= now));
            compacted.dedup += (remembered - entity.dedup.len()) as u64;
            let Some(head) = &entity.head else { continue };
            let folded = entity.snapshot.as_ref().is_some_and(|snapshot| snapshot.seq == head.seq);
            if head.ended && head.updated_at < ended_before && folded {
                compacted.records += entity.records.len() as u64;
                entity.records.clear();
            }
        }
        compacted
    }
}

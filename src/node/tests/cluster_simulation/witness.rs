//! Observes the store and records its grants, its records, and what a promotion loses.
//!
//! A record is *told* once the node that wrote it knows that it is stored. A told record must be permanent:
//! after a promotion it is written again, or the shard is marked as suspect. Other records may vanish. A told
//! record may vanish too if the tier does not wait for a replica, and the node that knew of it has also died
//! or lost its grant in the same promotion.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Weak};
use std::time::Duration;

use syncline_actors::envelope::Body;
use syncline_actors::id::{EntityId, Epoch, NodeId, ShardId};
use syncline_actors::record::Hash;
use syncline_actors::time::Timestamp;
use syncline_journal::{Append, Grant};
use syncline_journal_memory::{FailoverLoss, StoreObserver};

use super::book::{Book, EntityModel, effect, print};
use super::ground::Simulation;
use super::life::Life;

/// How soon a shard that lost records must be marked as suspect.
const LOUD_WITHIN: Duration = Duration::from_secs(15);

/// A record that its node knows to be stored.
#[derive(Debug)]
struct AckedRecord {
    life: Arc<Life>,
    epoch: Epoch,
}

/// The told records, the grants, and the losses.
#[derive(Debug, Default)]
pub(crate) struct Losses {
    told: BTreeMap<(EntityId, u64), AckedRecord>,
    /// How many records the store still has, for entities that lost some.
    left: BTreeMap<EntityId, u64>,
    /// Records that must be written again, because the node that knows them suffered only the promotion.
    owed: BTreeSet<(EntityId, u64)>,
    /// The epoch under which each record was first written, by its hash.
    written: BTreeMap<[u8; 32], Epoch>,
    /// The node that was granted each shard and epoch.
    granted: BTreeMap<(ShardId, Epoch), (NodeId, u64)>,
    /// For shards whose last grant was lost: until when the holder may be ambiguous.
    unclear: BTreeMap<ShardId, Timestamp>,
    /// The deadlines by which shards must be marked as suspect, each with a node that knows of the loss.
    due: BTreeMap<ShardId, Vec<(Timestamp, Arc<Life>)>>,
}

impl Losses {
    /// Notes that a node knows that a record is stored.
    pub(crate) fn note_ack(&mut self, append: &Append, life: &Arc<Life>) {
        let told = AckedRecord { life: life.clone(), epoch: append.epoch };
        self.told.insert((append.entity.clone(), append.seq), told);
    }

    /// True if the shard's holder may still be ambiguous.
    pub(crate) fn is_unclear(&self, shard: ShardId, now: Timestamp) -> bool {
        self.unclear.get(&shard).is_some_and(|until| now < *until)
    }

    /// Returns a shard that should have been marked as suspect by now. What a node knew ends with its crash.
    pub(crate) fn overdue(&self, now: Timestamp) -> Option<ShardId> {
        let is_late = |(due, life): &(Timestamp, Arc<Life>)| *due < now && !life.is_over();
        self.due.iter().find(|(_, due)| due.iter().any(is_late)).map(|(shard, _)| *shard)
    }

    /// Returns the entities that lost records, with the number left.
    pub(crate) fn short(&self) -> Vec<(EntityId, u64)> {
        self.left.iter().map(|(id, left)| (id.clone(), *left)).collect()
    }

    /// Returns how many records an entity has left, if no living node knows the lost ones.
    pub(crate) fn records_left_after_loss(&self, entity: &EntityId) -> Option<u64> {
        let left = *self.left.get(entity)?;
        let mut lost = self.told.range((entity.clone(), left + 1)..=(entity.clone(), u64::MAX));
        lost.all(|(_, told)| told.life.is_over()).then_some(left)
    }

    /// Returns a silently lost record: a living node knows it, the store lacks it, and no alarm was raised.
    pub(crate) fn silent(&self) -> Option<&(EntityId, u64)> {
        let is_short = |(id, seq): &(EntityId, u64)| self.left.get(id).is_some_and(|left| seq > left);
        self.told.iter().find(|(key, told)| is_short(key) && !told.life.is_over()).map(|(key, _)| key)
    }
}

/// Records what the store does.
#[derive(Debug)]
pub(crate) struct Notary(pub(crate) Weak<Simulation>);

impl StoreObserver for Notary {
    fn on_granted(&self, grant: Grant, node: &NodeId, boot: u64) {
        let Some(ground) = self.0.upgrade() else { return };
        let checked = ground.book().note_grant(grant.shard, grant.epoch);
        ground.check(checked);
        // The next holder cannot know of lost records, and may write first. Their node then owes an alarm instead.
        ground.losses().owed.retain(|(entity, _)| entity.shard() != grant.shard);
        let before = ground.losses().granted.insert((grant.shard, grant.epoch), (node.clone(), boot));
        if let Some(before) = before.filter(|before| *before != (node.clone(), boot)) {
            ground.count("epoch given twice, the first was lost");
            ground.line(&format!("{} {} was {before:?}'s and is {node}#{boot}'s", grant.shard, grant.epoch));
        }
    }

    fn on_written(&self, append: &Append, by: (&NodeId, u64)) {
        let Some(ground) = self.0.upgrade() else { return };
        ground.note_write(append, by);
    }

    fn on_not_written(&self, append: &Append, why: &'static str) {
        let Some(ground) = self.0.upgrade() else { return };
        ground.count(match why {
            "known" => "append: duplicate",
            "fenced" => "append: fenced",
            "conflict" => "append: conflict",
            _ => "append: of a suspect shard",
        });
        ground.line(&format!("append {}#{} {}: {why}", append.entity, append.seq, short(append.hash)));
    }

    fn on_promoted(&self, lost: &FailoverLoss) {
        let Some(ground) = self.0.upgrade() else { return };
        ground.note_promotion(lost);
    }

    fn on_suspected(&self, shard: ShardId, why: &str) {
        let Some(ground) = self.0.upgrade() else { return };
        ground.count("shard marked as suspect");
        ground.line(&format!("{shard} is suspect: {why}"));
        let mut losses = ground.losses();
        if losses.due.remove(&shard).is_some_and(|due| due.iter().any(|(_, life)| !life.is_over())) {
            // An earlier loss demanded this alarm, and a suspect shard accepts no record, so a later loss cannot be repaired either.
            losses.owed.retain(|(entity, _)| entity.shard() != shard);
        }
        let now = ground.now();
        let owed = losses.owed.iter().find(|(id, _)| id.shard() == shard && !losses.is_unclear(shard, now));
        let owed = owed.filter(|key| losses.told.get(*key).is_some_and(|told| !told.life.is_over())).cloned();
        drop(losses);
        if let Some((entity, seq)) = owed {
            ground.record_violation(format!(
                "I1: {entity}#{seq} was acknowledged, its node holds the shard and lives, and it is given up: {why}"
            ));
        }
    }

    fn on_accepted(&self, shard: ShardId) {
        let Some(ground) = self.0.upgrade() else { return };
        ground.line(&format!("what {shard} has lost is accepted"));
        let short = ground.losses().short();
        for (entity, left) in short.into_iter().filter(|(id, _)| id.shard() == shard) {
            ground.give_up(&entity, left);
        }
    }
}

fn short(hash: Hash) -> String {
    hash.to_string()[..8].to_owned()
}

impl Simulation {
    fn note_write(&self, append: &Append, by: (&NodeId, u64)) {
        let (entity, seq) = (&append.entity, append.seq);
        let left = self.losses().left.get(entity).copied();
        if let Some(left) = left {
            let known = self.book().entities.get(entity).and_then(|kept| hash_of(kept, seq));
            if seq == left + 1 && known == Some(append.hash) {
                return self.back(append);
            }
            self.instead(entity, left);
        }
        self.count("append: written");
        self.line(&format!("append {entity}#{seq} {} by {}#{}", short(append.hash), by.0, by.1));
        // A record can be lost, replaced, and then sent again by its node after the replacement was lost too. It keeps its first epoch.
        let first = self.losses().written.get(&append.hash.0).copied();
        self.losses().written.entry(append.hash.0).or_insert(append.epoch);
        let checked = {
            let ledger = self.ledger();
            // If the record of attempts is lost, a system without idempotency keys may apply an effect twice.
            // It must still apply it at least once.
            let applied = |key: &str| match ledger.count_applied(key) {
                times if self.forgives(key) => times.min(1),
                times => times,
            };
            let mut book = self.book();
            let current = first.and_then(|first| book.epochs.insert(entity.shard(), first));
            let checked = book.note_record(append, self.now(), &applied);
            book.epochs.extend(current.map(|current| (entity.shard(), current)));
            checked
        };
        self.check(checked);
        if first.is_some() {
            return;
        }
        let holder = self.losses().granted.get(&(entity.shard(), append.epoch)).cloned();
        if holder != Some((by.0.clone(), by.1)) && !self.losses().is_unclear(entity.shard(), self.now()) {
            self.record_violation(format!(
                "I3: {entity}#{seq} was written by {}#{} under an epoch of {holder:?}",
                by.0, by.1
            ));
        }
    }

    /// Notes that a lost record was written again.
    fn back(&self, append: &Append) {
        let (entity, seq) = (&append.entity, append.seq);
        self.count("record lost and written again");
        self.line(&format!("append {entity}#{seq} {} again", short(append.hash)));
        let len = self.book().entities[entity].records.len() as u64;
        let mut losses = self.losses();
        losses.owed.remove(&(entity.clone(), seq));
        if seq == len {
            losses.left.remove(entity);
        } else {
            losses.left.insert(entity.clone(), seq);
        }
    }

    /// Notes that different records are written in place of lost ones.
    fn instead(&self, entity: &EntityId, left: u64) {
        let losses = self.losses();
        let now = self.now();
        let lost = losses.told.range((entity.clone(), left + 1)..=(entity.clone(), u64::MAX));
        let knowing: Vec<_> =
            lost.map(|(_, told)| told.life.clone()).filter(|life| !life.is_over()).collect();
        let owed = losses.owed.iter().find(|(id, seq)| id == entity && *seq > left).cloned();
        let owed = owed.filter(|_| !knowing.is_empty() && !losses.is_unclear(entity.shard(), now));
        drop(losses);
        if let Some((_, seq)) = owed {
            self.record_violation(format!(
                "I12: {entity}#{seq} was acknowledged, and another record takes its place"
            ));
        }
        if knowing.is_empty() {
            self.count("record lost with the node that knew of it");
        }
        for life in knowing {
            self.losses().due.entry(entity.shard()).or_default().push((now.plus(LOUD_WITHIN), life));
        }
        self.give_up(entity, left);
    }

    /// Accepts the loss: from now on the entity has only `left` records.
    pub(crate) fn give_up(&self, entity: &EntityId, left: u64) {
        self.line(&format!("{entity} goes on after {left}"));
        if !self.temper.waits
            && let Some(kept) = self.book().entities.get(entity)
        {
            self.receipts().give_up(kept.records.get(usize::try_from(left).unwrap()..).unwrap_or_default());
        }
        let keys = cut(&mut self.book(), entity, left);
        self.forgive(keys);
        let mut losses = self.losses();
        losses.left.remove(entity);
        losses.told.retain(|(id, seq), _| id != entity || *seq <= left);
        losses.owed.retain(|(id, seq)| id != entity || *seq <= left);
        drop(losses);
        let mut notes = self.notes();
        notes.rewound.insert(entity.clone());
        notes.acks.retain(|(id, ..), ack| id != entity || ack.answer.seq <= left);
        if let Some(highest) = notes.highest.get_mut(entity) {
            *highest = (*highest).min(left);
        }
    }

    fn note_promotion(&self, lost: &FailoverLoss) {
        let FailoverLoss { writes, entities, epochs } = lost;
        self.count(if entities.is_empty() { "promotion: nothing lost" } else { "promotion: the tail lost" });
        if !epochs.is_empty() {
            self.count("promotion: epochs lost");
        }
        self.line(&format!("PROMOTION {writes} writes, {entities:?}, {} epochs", epochs.len()));
        if !self.temper.waits {
            self.receipts().note_gap(self.now(), self.temper.lag);
        }
        let until = self.now().plus(super::site::LEASE + Duration::from_secs(2));
        let mut book = self.book();
        let mut losses = self.losses();
        for (shard, left) in epochs {
            book.epochs.insert(*shard, *left);
            losses.unclear.insert(*shard, until);
        }
        // The record of attempts is lost along with the other writes.
        if *writes > 0 && !self.temper.waits {
            let open = book.effects.iter().filter(|(_, known)| known.ended.is_none());
            self.forgive(open.map(|(key, _)| key.clone()));
            // An effect whose outcome is lost is open again, and must be sent if the node that knew the outcome dies.
            for (entity, left) in entities {
                let lost = book.entities[entity].records.iter().filter(|record| record.seq > *left);
                self.forgive(lost.filter_map(|record| match &record.envelope.body {
                    Body::Outcome(outcome) => Some(outcome.effect.idempotency_key(entity)),
                    _ => None,
                }));
            }
        }
        for (entity, left) in entities {
            losses.left.insert(entity.clone(), *left);
            let length = book.entities[entity].records.len() as u64;
            let shard = entity.shard();
            for seq in left + 1..=length {
                let Some(told) = losses.told.get(&(entity.clone(), seq)) else { break };
                if self.temper.waits && !epochs.contains_key(&shard) {
                    let told = format!("I1: {entity}#{seq} was told to be on the replica, and is not");
                    drop((book, losses));
                    return self.record_violation(told);
                }
                if told.life.is_over() || epochs.get(&shard).is_some_and(|left| *left < told.epoch) {
                    break;
                }
                losses.owed.insert((entity.clone(), seq));
            }
        }
    }
}

fn hash_of(kept: &EntityModel, seq: u64) -> Option<Hash> {
    let place = usize::try_from(seq).unwrap();
    match kept.records.get(place) {
        Some(next) => Some(next.prev),
        None => (kept.records.len() == place).then_some(kept.last),
    }
}

/// Truncates an entity's records in the book. Returns the keys of the effects that are lost with them.
fn cut(book: &mut Book, entity: &EntityId, left: u64) -> Vec<String> {
    let Some(kept) = book.entities.get_mut(entity) else { return Vec::new() };
    let last = hash_of(kept, left).filter(|_| left > 0).unwrap_or_default();
    let mut records = std::mem::take(&mut kept.records);
    records.truncate(usize::try_from(left).unwrap());
    let mut fresh = EntityModel { last, ..EntityModel::default() };
    for (id, seq) in std::mem::take(&mut kept.messages).into_iter().filter(|(_, seq)| *seq <= left) {
        fresh.messages.insert(id, seq);
    }
    for (key, seq) in std::mem::take(&mut kept.business).into_iter().filter(|(_, seq)| *seq <= left) {
        fresh.business.insert(key, seq);
    }
    for record in &records {
        fresh.state.fold(record);
        fresh.prints.push(print(&fresh.state));
    }
    let mut gone = Vec::new();
    book.effects.retain(|key, known| {
        let stays = known.entity != *entity;
        if !stays {
            gone.push(key.clone());
        }
        stays
    });
    for record in &records {
        for change in &record.changes {
            let _checked_before = effect(&mut book.effects, entity, record, change, &|_| 1);
        }
    }
    fresh.records = records;
    book.entities.insert(entity.clone(), fresh);
    gone
}

//! Makes one entity of records that are the same, and carries out a plan that way.

use std::collections::BTreeSet;

use futures::future::try_join_all;
use syncline_actors::decision::Verdict;
use syncline_actors::entity::State;
use syncline_actors::id::EntityId;
use syncline_actors::matching::index::build_id_text;
use syncline_actors::matching::plan::{PlanAction, PlanRow, choose_values, find_double};
use syncline_actors::matching::{MatchMember, list_ids, to_text};
use syncline_actors::value::Value;
use syncline_base::deliver::DeliverError;

use super::{
    AT_ONCE, SyncError, SyncedProcess, Syncer, read_count, read_decisions, read_rows, read_text, write_count,
};
use crate::indexer;

/// Rows between two notes of progress.
const BATCH: usize = 500;

/// Keys that are tried for a new entity: `odoo-17`, `odoo-17-2`, …
const KEYS_MAX: usize = 20;

/// The entity that records have become, or the reason why they have not.
pub(super) type LinkResult = Result<EntityId, String>;

/// The entity for records, and what it must be told.
struct LinkTarget {
    /// One entity that exists, or free keys for a new one, the best first.
    entities: Vec<EntityId>,
    /// The entity as it is now, and the records that it does not have yet.
    members: Vec<MatchMember>,
    is_new: bool,
}

impl Syncer {
    /// Sends the rows of a started plan, and then the decisions. Returns true when it has done so.
    pub(super) async fn carry_out(&self, synced: &SyncedProcess, state: &State) -> Result<bool, SyncError> {
        if !self.is_indexed(synced).await? {
            return Ok(false);
        }
        let (id, run) = (synced.locate(), read_text(state, "run"));
        let keep = state.field("keep").cloned().unwrap_or_default();
        let [mut sent, applied, mut passed] =
            ["sent", "applied", "passed"].map(|field| read_count(state, field));
        let mut trouble = read_text(state, "trouble");
        let mut link = async |sets: Vec<Vec<MatchMember>>, sent: usize, applied: usize| {
            for why in self.link_all(synced, &sets, &keep, &run).await?.into_iter().filter_map(Result::err) {
                tracing::warn!(process = synced.kind(), "row of the first sync not carried out");
                (passed, trouble) = (passed + 1, why);
            }
            let counts = [("sent", sent), ("applied", applied), ("passed", passed)]
                .map(|(name, count)| (name, write_count(count)));
            let data = Value::map(counts.into_iter().chain([("trouble", Value::from(&*trouble))]));
            self.send(&id, "record_sync.sent", format!("sent:{run}:{sent}:{applied}"), data).await.map(drop)
        };
        let summary =
            serde_json::from_str::<syncline_api::SyncPlan>(&read_text(state, "summary")).unwrap_or_default();
        // Decisions may come long after the file of all rows has expired.
        if (sent as u64) < summary.rows {
            let file = self.read_file(&read_text(state, "rows")).await?;
            let mut rows = read_rows(&file, sent);
            while let batch = rows.by_ref().take(BATCH).collect::<Vec<PlanRow>>()
                && !batch.is_empty()
            {
                sent += batch.len();
                let certain = batch
                    .into_iter()
                    .filter(|row| matches!(row.action, PlanAction::Link | PlanAction::Create));
                let sets: Vec<_> = certain.map(|row| row.members).collect();
                link(sets, sent, applied).await?;
            }
        }
        let review = self.load_review(synced.kind(), state).await?;
        let decided = read_decisions(state, applied).into_iter();
        let sets: Vec<_> = decided
            .filter_map(|(row, choices)| review.rows.get(&row)?.split(&choices).ok())
            .flatten()
            .collect();
        link(sets, sent, state.field("decisions").and_then(Value::as_list).map_or(0, <[_]>::len)).await?;
        self.send(&id, "record_sync.finished", format!("finished:{}", state.seq), Value::Null)
            .await
            .map(|_| true)
    }

    /// Returns true if the index has the entities that are older than the rules. Until then, a linked id might not be found.
    pub(super) async fn is_indexed(&self, synced: &SyncedProcess) -> Result<bool, SyncError> {
        Ok(indexer::is_complete(&self.journal, self.router.host().catalog(), synced.kind()).await?)
    }

    /// Returns the entity that has this id in a system.
    pub(super) async fn find_linked(
        &self,
        kind: &str,
        system: &str,
        id: &str,
    ) -> Result<Option<EntityId>, SyncError> {
        Ok(self.find(&build_id_text(kind, system, id), 1).await?.pop())
    }

    /// Makes one entity of each set. Records that are linked already stay so, so it may be repeated; `occasion` is part of the messages' ids.
    pub(super) async fn link_all(
        &self,
        synced: &SyncedProcess,
        sets: &[Vec<MatchMember>],
        keep: &Value,
        occasion: &str,
    ) -> Result<Vec<LinkResult>, SyncError> {
        let mut results = Vec::with_capacity(sets.len());
        for sets in sets.chunks(AT_ONCE) {
            let finding: Vec<_> = sets.iter().map(|set| self.find_target(synced, set)).collect();
            let (mut taken, mut sending) = (BTreeSet::new(), Vec::new());
            for target in try_join_all(finding).await? {
                let target = target.and_then(|LinkTarget { entities, members, is_new }| {
                    let entity = entities.into_iter().find(|entity| !is_new || taken.insert(entity.clone()));
                    let why = || format!("there is no free key for {}", describe(&members));
                    Ok((entity.ok_or_else(why)?, members))
                });
                sending.push(self.send_link(synced, target, keep, occasion));
            }
            self.check_holds(synced)?;
            results.extend(try_join_all(sending).await?);
        }
        Ok(results)
    }

    async fn find_target(
        &self,
        synced: &SyncedProcess,
        set: &[MatchMember],
    ) -> Result<Result<LinkTarget, String>, SyncError> {
        let (kind, mut known, mut members) = (synced.kind(), BTreeSet::new(), Vec::new());
        for member in set {
            let entity = match &member.system {
                Some(system) => self.find_linked(kind, system, &member.id).await?,
                None => Some(EntityId::new(kind, &member.id)?),
            };
            match entity {
                Some(entity) => drop(known.insert(entity)),
                None => members.push(member.clone()),
            }
        }
        let entities: Vec<_> = known.into_iter().collect();
        let entity = match &entities[..] {
            [] => {
                return Ok(Ok(LinkTarget {
                    entities: self.list_free_keys(synced, set).await?,
                    members,
                    is_new: true,
                }));
            }
            [entity] => entity,
            _ => return Ok(Err(format!("{} belong to different records by now", describe(set)))),
        };
        members.insert(
            0,
            MatchMember {
                system: None,
                id: entity.key().to_owned(),
                record: self.load(entity).await?.fields,
            },
        );
        Ok(match find_double(&members) {
            Some(system) => Err(format!(
                "{entity} has another id in {system} by now, so {} is not linked",
                describe(&members[1..])
            )),
            None => Ok(LinkTarget { entities, members, is_new: false }),
        })
    }

    /// Returns keys that no entity has: the one that a system has stored, and one made of an id.
    async fn list_free_keys(
        &self,
        synced: &SyncedProcess,
        set: &[MatchMember],
    ) -> Result<Vec<EntityId>, SyncError> {
        let Some(MatchMember { system: Some(system), id, .. }) = set.first() else { return Ok(Vec::new()) };
        let has_key = synced.process.matching.as_ref().is_some_and(|rules| rules.has_key());
        let stored =
            set.iter().find_map(|member| member.record.get("key").and_then(to_text)).filter(|_| has_key);
        let stored = stored.map(|key| (key.trim().to_owned(), true));
        let made = (1..=KEYS_MAX)
            .map(|n| (if n == 1 { format!("{system}-{id}") } else { format!("{system}-{id}-{n}") }, false));
        let mut free = Vec::new();
        for (key, is_stored) in stored.into_iter().chain(made) {
            let Some(entity) = EntityId::new(synced.kind(), &key).ok().filter(|_| !key.starts_with('@'))
            else {
                continue;
            };
            let state = self.load(&entity).await?;
            // An earlier attempt, whose answer was lost, may have arrived only now.
            if list_ids(&state.fields).any(|(name, own)| *name == **system && own == *id) {
                return Ok(vec![entity]);
            }
            if !state.has_begun() {
                free.push(entity);
                if !is_stored {
                    break;
                }
            }
        }
        Ok(free)
    }

    async fn send_link(
        &self,
        synced: &SyncedProcess,
        target: Result<(EntityId, Vec<MatchMember>), String>,
        keep: &Value,
        occasion: &str,
    ) -> Result<LinkResult, SyncError> {
        let (entity, members) = match target {
            Ok(target) => target,
            Err(why) => return Ok(Err(why)),
        };
        let records =
            members.iter().filter_map(|member| Some((member.system.as_deref()?, member.record.clone())));
        let data = Value::map([
            ("records", Value::map(records)),
            ("values", choose_values(&synced.process, &members, keep)),
        ]);
        let names = describe(&members);
        let id = format!(
            "link:{occasion}:{}",
            PlanRow { action: PlanAction::Link, reason: String::new(), members }.compute_id()
        );
        match self.send(&entity, "record.linked", id, data).await {
            Ok(reply) => Ok(match reply.answer.verdict {
                Verdict::Rejected(why) => Err(format!("{entity} has refused {names}: {why}")),
                _ => Ok(entity),
            }),
            Err(SyncError::Entity(
                error @ (DeliverError::Unstorable(_)
                | DeliverError::Broken { .. }
                | DeliverError::Poisoned { .. }),
            )) => Ok(Err(format!("{names}: {error}"))),
            Err(error) => Err(error),
        }
    }
}

/// Names records for people: `17 of odoo and C-7`.
pub(super) fn describe(members: &[MatchMember]) -> String {
    let name = |member: &MatchMember| match &member.system {
        Some(system) => format!("{} of {system}", member.id),
        None => member.id.clone(),
    };
    members.iter().map(name).collect::<Vec<_>>().join(" and ")
}

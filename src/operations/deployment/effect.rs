//! Measures the business effect of a deployment: replays stored records under the new processes, and holds running ones against the new
//! connectors. Reads the store directly, so it wakes no entity, and sends nothing.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};
use std::sync::Arc;
use std::time::Duration;

use syncline_actors::id::EntityId;
use syncline_actors::process::{BUILTIN, Process};
use syncline_actors::rights::DeploymentFacts;
use syncline_actors::whatif::{self, WhatIfSummary};
use syncline_api::{AffectedRecords, BusinessEffect, Refusal};
use syncline_base::codec;
use syncline_integration::Integration;
use syncline_integration::review::{CallChecker, may_change_calls};
use syncline_journal::{History, SharedJournal};
use tokio::time::Instant;

use super::run_blocking;
use crate::{paging, store_refusal};

/// The time for reading the records of one process, and again for replaying them.
const PATIENCE: Duration = Duration::from_mins(1);

/// Maximum number of records of a process that are replayed: those that changed last.
const REPLAYED_MAX: usize = 10_000;

/// Maximum number of journal entries of a record that is replayed.
const ENTRIES_MAX: usize = 10_000;

/// Number of records that are listed at a time.
const PAGE: usize = 500;

/// Maximum number of groups in a result, and of examples in a group.
const GROUPS_MAX: usize = 10;
const EXAMPLES_MAX: usize = 3;

/// A pass over the records of one process.
pub(super) struct EffectScan<'s> {
    journal: &'s SharedJournal,
    effect: BusinessEffect,
    obstacles: BTreeMap<String, AffectedRecords>,
}

impl<'s> EffectScan<'s> {
    /// Returns the effect on each affected process that has records, the gravest first, and adds to `facts` what it breaks.
    pub(super) async fn run(
        journal: &'s SharedJournal,
        (old, new): (&Integration, &Integration),
        facts: &mut DeploymentFacts,
    ) -> Result<Vec<BusinessEffect>, Refusal> {
        let stored = journal.definitions().await.map_err(|error| store_refusal(&error))?;
        let mut kinds: Vec<&str> = stored.keys().map(|(kind, _)| kind.as_str()).collect();
        kinds.dedup();
        kinds.retain(|kind| !BUILTIN.contains(kind));
        let (checks_calls, mut effects) = (may_change_calls(&old.expanded, &new.expanded), Vec::new());
        for kind in kinds {
            let calls = checks_calls.then(|| CallChecker::new((old, new), kind, &stored));
            let calls = calls.filter(|calls| calls.has_obstacles() || facts.scope.processes.contains(kind));
            let process = new.catalog.newest(kind).filter(|_| facts.scope.redefined.contains(kind));
            if calls.is_none() && process.is_none() {
                continue;
            }
            let effect = BusinessEffect { process: kind.to_owned(), ..BusinessEffect::default() };
            let mut scan = Self { journal, effect, obstacles: BTreeMap::new() };
            let (newest, total) = scan.read_all(calls.as_ref()).await?;
            if let Some(process) = process {
                scan.replay((old.catalog.newest(kind), process), newest, total).await?;
            }
            let effect = scan.finish();
            // Even if none runs now: records begin on the present version until the deployment is applied.
            if let Some((calls, present)) = calls.as_ref().zip(old.catalog.newest(kind)) {
                let obstacles = calls.list_obstacles(present.version).into_iter().take(GROUPS_MAX);
                facts
                    .breaks
                    .extend(obstacles.map(|what| format!("process {kind} {}: {what}", present.version)));
            }
            if effect.stranded > 0 {
                facts.breaks.push(format!("running records of {kind} could no longer make a call"));
            } else if effect.is_partial && calls.is_some_and(|calls| calls.has_obstacles()) {
                facts.breaks.push(format!("running records of {kind} that were not read may lose a call"));
            }
            if effect.is_partial || effect.running + effect.replayed + effect.not_replayed > 0 {
                effects.push(effect);
            }
        }
        effects.sort_by_key(|effect| Reverse((effect.stranded, effect.different)));
        Ok(effects)
    }

    /// Checks the calls of running records. Returns the records that changed last, the newest first, and the number of all.
    async fn read_all(&mut self, calls: Option<&CallChecker<'_>>) -> Result<(Vec<EntityId>, u64), Refusal> {
        let (until, mut newest) = (Instant::now() + PATIENCE, BinaryHeap::new());
        let (mut after, mut total) = (None::<String>, 0);
        loop {
            let heads = self.journal.heads(&self.effect.process, after.as_deref(), PAGE).await;
            let heads = heads.map_err(|error| store_refusal(&error))?;
            after = heads.get(PAGE - 1).map(|last| last.entity.key().to_owned());
            // A rejected message leaves a journal, but no record.
            for head in heads.into_iter().filter(|head| !head.status.is_empty()) {
                if let Some(calls) = calls.filter(|_| !head.ended) {
                    self.check_calls(calls, &head.entity).await?;
                }
                total += 1;
                newest.push(Reverse((head.updated_at, head.entity)));
                if newest.len() > REPLAYED_MAX {
                    newest.pop();
                }
            }
            self.effect.is_partial = after.is_some() && Instant::now() > until;
            if after.is_none() || self.effect.is_partial {
                return Ok((
                    newest.into_sorted_vec().into_iter().map(|Reverse((_, id))| id).collect(),
                    total,
                ));
            }
        }
    }

    async fn check_calls(&mut self, calls: &CallChecker<'_>, id: &EntityId) -> Result<(), Refusal> {
        // A load from cached pages does not yield by itself.
        tokio::task::yield_now().await;
        let loaded = self.journal.load(id).await.map_err(|error| store_refusal(&error))?;
        // A damaged record makes no calls, with either integration.
        let Ok(history) = History::rebuild(id, &loaded) else { return Ok(()) };
        let found = calls.find_obstacles(&history.state);
        self.effect.running += 1;
        self.effect.stranded += u64::from(!found.is_empty());
        for what in found {
            let group = self.obstacles.entry(what).or_default();
            group.count += 1;
            if group.examples.len() < EXAMPLES_MAX {
                group.examples.push(id.to_string());
            }
        }
        Ok(())
    }

    async fn replay(
        &mut self,
        (present, process): (Option<&Arc<Process>>, &Arc<Process>),
        ids: Vec<EntityId>,
        total: u64,
    ) -> Result<(), Refusal> {
        let (until, mut summary) = (Instant::now() + PATIENCE, WhatIfSummary::default());
        for id in ids {
            if Instant::now() > until {
                break;
            }
            let page = match paging::read_frames(&**self.journal, &id, 1, ENTRIES_MAX).await {
                Ok(page) if page.next.is_none() => page,
                Err(error) if error.is_transient() => return Err(store_refusal(&error)),
                _ => continue,
            };
            let (present, process) = (present.cloned(), process.clone());
            let replayed = run_blocking(move || {
                let records: Result<Vec<_>, _> =
                    page.frames.iter().map(|frame| codec::decode_record(frame)).collect();
                Ok(records.ok().map(|records| match &present {
                    Some(present) => whatif::run_against(present, &process, &records),
                    None => whatif::run(&process, &records),
                }))
            });
            if let Some(result) = replayed.await? {
                summary.add(&id.to_string(), result);
            }
        }
        summary.sort();
        let groups = summary.groups.into_iter().take(GROUPS_MAX).map(|group| AffectedRecords {
            count: group.count,
            what: group.effect.join("; "),
            examples: group.entities.into_iter().take(EXAMPLES_MAX).collect(),
        });
        self.effect.differences = groups.collect();
        self.effect.replayed = summary.run;
        self.effect.different = summary.different;
        self.effect.not_replayed = total - summary.run;
        Ok(())
    }

    fn finish(self) -> BusinessEffect {
        let mut obstacles: Vec<_> =
            self.obstacles.into_iter().map(|(what, group)| AffectedRecords { what, ..group }).collect();
        obstacles.sort_by_key(|group| Reverse(group.count));
        obstacles.truncate(GROUPS_MAX);
        BusinessEffect { obstacles, ..self.effect }
    }
}

//! Measures the business effect of a deployment: replays stored records under the new processes, and holds running ones against the new
//! connectors. Reads the store directly, so it wakes no entity, and sends nothing.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap, HashSet};
use std::sync::Arc;
use std::time::Duration;

use futures::future::try_join_all;
use syncline_actors::id::EntityId;
use syncline_actors::process::{BUILTIN, Process};
use syncline_actors::rights::DeploymentFacts;
use syncline_actors::whatif::{self, WhatIfSummary};
use syncline_api::{AffectedRecords, BusinessEffect, Refusal};
use syncline_base::codec;
use syncline_integration::Integration;
use syncline_integration::review::{CallChecker, may_change_calls};
use syncline_journal::{History, JournalHead, SharedJournal, StoredHistory};
use tokio::time::Instant;

use super::run_blocking;
use crate::sight::AT_ONCE;
use crate::{paging, store_refusal};

/// The time for each pass over the records of one process, and for replaying them.
const PATIENCE: Duration = Duration::from_mins(1);

/// Maximum number of records of a process that are replayed: those that changed last.
const REPLAYED_MAX: usize = 10_000;

/// Maximum number of journal entries of a record that is replayed.
const ENTRIES_MAX: usize = 10_000;

/// Number of records that are listed at a time.
const PAGE: usize = 5_000;

/// Maximum number of groups in a result, and of examples in a group.
const GROUPS_MAX: usize = 10;
const EXAMPLES_MAX: usize = 3;

/// A pass over the heads of one process.
struct HeadPass {
    skips_resting: bool,
    until: Instant,
    after: Option<String>,
    has_ended: bool,
}

impl HeadPass {
    fn new(skips_resting: bool) -> Self {
        Self { skips_resting, until: Instant::now() + PATIENCE, after: None, has_ended: false }
    }

    fn is_late(&self) -> bool {
        Instant::now() > self.until
    }
}

/// The search for a deployment's effect on one process.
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
            let (newest, total, running) = scan.list_newest().await?;
            if let Some(calls) = &calls {
                scan.check_running(calls, running).await?;
            }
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

    /// Returns the records that changed last, the newest first, the number of all, and of those that are running.
    async fn list_newest(&mut self) -> Result<(Vec<EntityId>, u64, u64), Refusal> {
        let (mut pass, mut newest) = (HeadPass::new(false), BinaryHeap::new());
        let (mut total, mut running) = (0, 0);
        while let Some(heads) = self.read_page(&mut pass).await? {
            for head in heads {
                (total, running) = (total + 1, running + u64::from(!head.ended));
                newest.push(Reverse((head.updated_at, head.entity)));
                if newest.len() > REPLAYED_MAX {
                    newest.pop();
                }
            }
        }
        Ok((newest.into_sorted_vec().into_iter().map(|Reverse((_, id))| id).collect(), total, running))
    }

    /// Returns the next heads; `None` at the end, or if time has run out.
    async fn read_page(&mut self, pass: &mut HeadPass) -> Result<Option<Vec<JournalHead>>, Refusal> {
        if pass.has_ended || pass.is_late() {
            self.effect.is_partial |= !pass.has_ended;
            return Ok(None);
        }
        let (kind, after) = (&self.effect.process, pass.after.as_deref());
        let heads = if pass.skips_resting {
            self.journal.list_stored_heads(kind, after, PAGE).await
        } else {
            self.journal.heads(kind, after, PAGE).await
        };
        let mut heads = heads.map_err(|error| store_refusal(&error))?;
        pass.after = heads.get(PAGE - 1).map(|last| last.entity.key().to_owned());
        pass.has_ended = pass.after.is_none();
        // A rejected message leaves a journal, but no record.
        heads.retain(|head| !head.status.is_empty());
        Ok(Some(heads))
    }

    /// Checks the calls of the records that are `running`. Those that rest come last, since most of the work under way is in the store.
    async fn check_running(&mut self, calls: &CallChecker<'_>, running: u64) -> Result<(), Refusal> {
        let mut stored = HashSet::new();
        for skips_resting in [true, false] {
            // A resting record has queued no call, so only its process can have an obstacle.
            if !skips_resting && !calls.has_obstacles() {
                self.effect.running += running.saturating_sub(stored.len() as u64);
                break;
            }
            let mut pass = HeadPass::new(skips_resting);
            while let Some(mut heads) = self.read_page(&mut pass).await? {
                heads.retain(|head| !head.ended && !stored.contains(&head.entity));
                for some in heads.chunks(AT_ONCE) {
                    if pass.is_late() {
                        self.effect.is_partial = true;
                        return Ok(());
                    }
                    // A load from cached pages does not yield by itself.
                    tokio::task::yield_now().await;
                    let loads: Vec<_> = some.iter().map(|head| self.journal.load(&head.entity)).collect();
                    let loaded = try_join_all(loads).await.map_err(|error| store_refusal(&error))?;
                    for (head, loaded) in some.iter().zip(loaded) {
                        self.check_calls(calls, &head.entity, &loaded);
                    }
                }
                stored.extend(heads.into_iter().filter(|_| skips_resting).map(|head| head.entity));
            }
            if !pass.has_ended {
                break;
            }
        }
        Ok(())
    }

    fn check_calls(&mut self, calls: &CallChecker<'_>, id: &EntityId, loaded: &StoredHistory) {
        // A damaged record makes no calls, with either integration.
        let Ok(history) = History::rebuild(id, loaded) else { return };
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

//! Makes the plan of a first sync from the systems' lists and the entities. It calls only `list`.

use std::collections::{BTreeMap, BTreeSet};

use syncline_actors::entity::State;
use syncline_actors::mask::Mask;
use syncline_actors::matching::MatchMember;
use syncline_actors::matching::plan::{self, FieldSides, PlanAction, PlanRow, PlannedRows};
use syncline_actors::ownership::root;
use syncline_actors::value::Value;
use syncline_api::{DifferingField, PlannedSystem, SyncPlan};

use super::{
    ListPurpose, SyncError, SyncSystem, SyncedProcess, Syncer, read_count, read_decisions, read_text,
    write_decision,
};

/// Values that a plan names as too common.
const COMMON_MAX: usize = 10;

/// A plan as it is stored.
struct EncodedPlan {
    rows: Vec<u8>,
    review: Vec<u8>,
    summary: SyncPlan,
    /// The ids of the rows that need review.
    reviewed: Vec<String>,
}

impl Syncer {
    /// Has the systems listed, and then stores the plan. Returns true once it is stored.
    pub(super) async fn make_plan(&self, synced: &SyncedProcess, state: &State) -> Result<bool, SyncError> {
        let (run, mut lists) = (read_text(state, "run"), Vec::new());
        for system in synced.list_listed() {
            let list = self.load(&ListPurpose::Plan.locate(synced, system)?).await?;
            match &*list.status {
                _ if read_text(&list, "run") != run => {
                    self.begin_listing((synced, system), ListPurpose::Plan, &list, &run).await?;
                }
                "failed" => {
                    return Err(SyncError::Stopped(format!(
                        "{} was not read: {}",
                        system.name(),
                        read_text(&list, "trouble")
                    )));
                }
                "done" => lists.push((system, list)),
                _ => {}
            }
        }
        if lists.len() < synced.list_listed().count() {
            return Ok(false);
        }
        let members = self.load_members(synced, &lists).await?;
        let listed = lists
            .iter()
            .map(|(system, list)| (system.name().to_owned(), read_count(list, "records") as u64))
            .collect();
        let (own, mask) = (synced.clone(), self.router.host().catalog().mask());
        let planning = tokio::task::spawn_blocking(move || encode_plan(&own, members, &listed, &mask));
        let plan =
            planning.await.map_err(|error| SyncError::Stopped(format!("planning has failed: {error}")))?;
        let earlier = read_decisions(state, 0);
        let kept = plan.reviewed.iter().filter_map(|row| Some(write_decision(row, earlier.get(row)?)));
        let kept = Value::list(kept);
        let data = Value::map([
            ("rows", Value::from(self.write_file(plan.rows).await?)),
            ("review", Value::from(self.write_file(plan.review).await?)),
            (
                "summary",
                Value::from(
                    serde_json::to_string(&plan.summary).expect("texts and numbers are written as JSON"),
                ),
            ),
            ("systems", Value::list(lists.iter().map(|(system, _)| Value::from(system.name())))),
            ("decisions", kept),
        ]);
        self.send(&synced.locate(), "record_sync.planned", format!("planned:{}", state.seq), data)
            .await
            .map(|_| true)
    }

    /// Returns all entities of the process, and all listed records.
    async fn load_members(
        &self,
        synced: &SyncedProcess,
        lists: &[(&SyncSystem, State)],
    ) -> Result<Vec<MatchMember>, SyncError> {
        let (mut members, mut after) = (Vec::new(), None);
        while let Some(entities) = self.load_page(synced.kind(), &mut after).await? {
            for (entity, state) in entities {
                if entity.region().is_some() {
                    let why = "some records are bound to a region, and a plan would copy them out of it";
                    return Err(SyncError::Stopped(why.to_owned()));
                }
                members.push(MatchMember { system: None, id: entity.key().to_owned(), record: state.fields });
            }
        }
        for (system, list) in lists {
            for record in self.read_listing(list).await? {
                let id = record.get("id").map_or_default(Value::to_plain_text);
                members.push(MatchMember { system: Some(system.subscription.system.clone()), id, record });
            }
        }
        Ok(members)
    }
}

fn encode_plan(
    synced: &SyncedProcess,
    members: Vec<MatchMember>,
    listed: &BTreeMap<String, u64>,
    mask: &Mask,
) -> EncodedPlan {
    let rules = synced.process.matching.clone().unwrap_or_default();
    let planned = plan::plan(&synced.process, &rules, members);
    let summary = summarize(synced, &planned, listed, mask);
    let mut plan = EncodedPlan { rows: Vec::new(), review: Vec::new(), summary, reviewed: Vec::new() };
    for row in planned.rows {
        row.write_line(&mut plan.rows);
        if row.action == PlanAction::Review {
            row.write_line(&mut plan.review);
            plan.reviewed.push(row.compute_id());
        }
    }
    plan
}

fn summarize(
    synced: &SyncedProcess,
    planned: &PlannedRows,
    listed: &BTreeMap<String, u64>,
    mask: &Mask,
) -> SyncPlan {
    let mut summary = SyncPlan { rows: planned.rows.len() as u64, ..SyncPlan::default() };
    for system in synced.systems.iter().map(SyncSystem::name) {
        if !listed.contains_key(system) {
            summary
                .warnings
                .push(format!("{system} has no `list`, so records are created there even if it has them"));
        }
        let records = listed.get(system).copied().unwrap_or(0);
        summary.systems.push(PlannedSystem {
            system: system.to_owned(),
            records,
            ..PlannedSystem::default()
        });
    }
    let mut common: Vec<_> = planned.common.iter().collect();
    common.sort_by_key(|(_, _, count)| std::cmp::Reverse(*count));
    for (field, value, count) in common.into_iter().take(COMMON_MAX) {
        let value = mask.redact_at(field, value).to_plain_text();
        summary
            .warnings
            .push(format!("{count} records have the {field} `{value}`, so it links none of them"));
    }
    let mut differing = BTreeMap::new();
    for row in &planned.rows {
        match row.action {
            PlanAction::Review => summary.review += 1,
            PlanAction::Skip => {
                match row.members.first().and_then(|one| one.system.as_ref().zip(one.find_exclusion())) {
                    Some((system, why)) => {
                        *summary.left_out.entry(format!("{system}: {why}")).or_default() += 1;
                    }
                    None => summary.skip += 1,
                }
            }
            PlanAction::Link | PlanAction::Create => count_row(synced, row, &mut summary, &mut differing),
        }
    }
    let to_field = |(field, rows): (String, u64)| {
        let owner = synced.process.ownership(&field).map_or_default(|owned| owned.owner.to_string());
        DifferingField { field, rows, owner }
    };
    summary.fields = differing.into_iter().map(to_field).collect();
    summary.fields.sort_by_key(|field| std::cmp::Reverse(field.rows));
    synced.systems.iter().zip(&mut summary.systems).for_each(|(system, part)| estimate(system, part));
    summary
}

fn count_row(
    synced: &SyncedProcess,
    row: &PlanRow,
    summary: &mut SyncPlan,
    differing: &mut BTreeMap<String, u64>,
) {
    let mut unequal = Vec::new();
    if row.action == PlanAction::Link {
        summary.link += 1;
        *summary.linked_by.entry(row.reason.clone()).or_default() += 1;
        unequal = plan::list_unequal(&synced.process, &row.members);
    }
    let conflicts = plan::list_conflicts(&synced.process, &unequal);
    for path in conflicts
        .iter()
        .map(|field| plan::name_conflict(&synced.process, &field.path))
        .collect::<BTreeSet<_>>()
    {
        *differing.entry(path.to_owned()).or_default() += 1;
    }
    let lacking = plan::list_lacking(&synced.process, &row.members);
    let has: Vec<_> = row.members.iter().flat_map(MatchMember::list_ids).map(|(system, _)| system).collect();
    for (system, part) in synced.systems.iter().zip(&mut summary.systems) {
        let side = if row.members.iter().any(|member| member.system.as_deref() == Some(system.name())) {
            system.name()
        } else {
            plan::OWN
        };
        let changes = |field: &FieldSides<'_>| {
            let is_written = |value: &Value| value.is_null() || conflicts.contains(&field);
            system.subscription.looks_at.contains(root(&field.path))
                && field.sides.iter().any(|(name, value)| *name == side && is_written(value))
        };
        part.create += u64::from(lacking.iter().any(|target| *target.system == *system.name()));
        part.update += u64::from(has.contains(&system.name()) && unequal.iter().any(changes));
    }
}

/// Estimates requests and time. With `read`, a record is read after each write, and before an update.
fn estimate(system: &SyncSystem, part: &mut PlannedSystem) {
    let reads = if system.subscription.read.is_some() { part.create + 2 * part.update } else { 0 };
    part.requests = [part.create, part.update, reads]
        .iter()
        .zip(system.batches)
        .map(|(calls, batch)| calls.div_ceil(batch))
        .sum();
    part.requests_per_day = system.rate_per_day.into_iter().chain(system.budget).min();
    let by_rate = system.rate_per_day.map(|calls| (part.requests * 1440).div_ceil(calls.max(1)));
    let by_budget = system
        .budget
        .map(|calls| if part.requests > calls { part.requests.div_ceil(calls.max(1)) * 1440 } else { 0 });
    part.minutes = by_rate.max(by_budget);
}

//! Shows the first sync of master data, and passes people's steps and decisions to it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use syncline_actors::decision::Verdict;
use syncline_actors::entity::State;
use syncline_actors::mask::Mask;
use syncline_actors::matching::MatchMember;
use syncline_actors::matching::index::{build_creating_text, build_doubtful_text, build_waiting_text};
use syncline_actors::matching::plan::{
    MemberChoice, OWN, PlanRow, find_double, flatten, list_conflicts, list_unequal, name_conflict,
};
use syncline_actors::ownership::root;
use syncline_actors::rights::ActionKind;
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;
use syncline_api::{
    FirstSync, IdComparison, OperateSync, Page, Principal, Refusal, SYNC_COUNT_MAX, SyncDecisions, SyncRow,
    SyncRowRecord, SyncStep, UndoRequest, UndoneValue,
};
use syncline_tasks::sync::{
    ListPurpose, SyncSystem, SyncedProcess, read_count, read_decisions, read_rows, read_text, write_decision,
};

use super::OperationsService;

/// An older plan is not started: the systems may have got records that it would create again.
const PLAN_AGE_MAX: Duration = Duration::from_hours(24);

#[syncline_macros::async_impl]
impl OperateSync for OperationsService {
    async fn list_syncs(&self) -> Result<Vec<FirstSync>, Refusal> {
        let mut all = Vec::new();
        for synced in &self.syncer.processes {
            if self.sees_process(synced.kind()) {
                all.push(self.load_sync(synced.kind()).await?);
            }
        }
        Ok(all)
    }

    async fn load_sync(&self, process: &str) -> Result<FirstSync, Refusal> {
        let (synced, syncer) = (self.find_synced(process)?, &self.syncer);
        let _turn = self.readers.acquire().await;
        let state = syncer.load(&synced.locate()).await?;
        let mut sync = FirstSync {
            process: process.to_owned(),
            status: if state.has_begun() { state.status.to_string() } else { "idle".to_owned() },
            has_rules: synced.process.matching.is_some(),
            read_at: read_text(&state, "run"),
            trouble: read_text(&state, "trouble"),
            plan: serde_json::from_str(&read_text(&state, "summary")).ok(),
            sent: read_count(&state, "sent") as u64,
            waiting: self.count_indexed(&build_waiting_text(process)).await?,
            doubtful: self.count_indexed(&build_doubtful_text(process)).await?,
            ..FirstSync::default()
        };
        let review = sync.plan.as_ref().map_or(0, |plan| plan.review);
        sync.undecided = review.saturating_sub(read_decisions(&state, 0).len() as u64);
        for system in synced.systems.iter().map(SyncSystem::name) {
            sync.creating
                .insert(system.to_owned(), self.count_indexed(&build_creating_text(process, system)).await?);
        }
        for system in &synced.systems {
            if system.subscription.list.is_none() {
                continue;
            }
            if sync.status == "reading" {
                let list = syncer.load(&ListPurpose::Plan.locate(synced, system)?).await?;
                let read =
                    if read_text(&list, "run") == sync.read_at { read_count(&list, "records") } else { 0 };
                sync.read.insert(system.name().to_owned(), read as u64);
            }
            sync.comparisons
                .push(to_comparison(system, &syncer.load(&ListPurpose::Ids.locate(synced, system)?).await?));
        }
        Ok(sync)
    }

    async fn list_sync_rows(&self, process: &str, all: bool) -> Result<Vec<SyncRow>, Refusal> {
        let synced = self.find_synced(process)?;
        let _turn = self.readers.acquire().await;
        let state = self.syncer.load(&synced.locate()).await?;
        let (decisions, mask, file) = (read_decisions(&state, 0), self.mask(), read_text(&state, "rows"));
        if all && !file.is_empty() {
            let (file, synced) = (self.syncer.read_file(&file).await?, synced.clone());
            let convert =
                move || read_rows(&file, 0).map(|row| to_row(&synced, &row, &decisions, &mask)).collect();
            return tokio::task::spawn_blocking(convert)
                .await
                .map_err(|error| Refusal::Conflict(error.to_string()));
        }
        let review = self.syncer.load_review(process, &state).await?;
        Ok(review.rows.values().map(|row| to_row(synced, row, &decisions, &mask)).collect())
    }

    async fn begin_sync_step(&self, who: &Principal, process: &str, step: SyncStep) -> Result<(), Refusal> {
        let synced = self.find_synced(process)?;
        match step {
            SyncStep::Plan {} => self.plan_sync(who, synced).await,
            SyncStep::Start { keep } => self.start_sync(who, synced, keep).await,
            SyncStep::Compare { system } => self.compare_ids(who, synced, system.as_deref()).await,
        }
    }

    async fn undo_changes(
        &self,
        who: &Principal,
        process: &str,
        ask: UndoRequest,
    ) -> Result<Page<UndoneValue>, Refusal> {
        let _turn = self.readers.acquire().await;
        self.undo_page(who, process, &ask).await
    }

    async fn decide_sync(&self, who: &Principal, process: &str, ask: SyncDecisions) -> Result<(), Refusal> {
        let synced = self.find_synced(process)?;
        let state = self.admit_sync(who, synced).await?;
        if !matches!(&*state.status, "planned" | "running" | "incomplete" | "live") {
            return Err(refuse_unplanned(synced, &state));
        }
        let (review, earlier) = (self.syncer.load_review(process, &state).await?, read_decisions(&state, 0));
        let mut decisions = Vec::new();
        for (id, words) in &ask.rows {
            let refuse = |why: &str| Refusal::Conflict(format!("row {}: {why}", id.escape_debug()));
            let row = review.rows.get(id).ok_or_else(|| {
                refuse("the newest plan has no such row to review; export the review again")
            })?;
            let choices: Option<Vec<_>> = words.iter().map(|word| MemberChoice::parse(word)).collect();
            let choices = choices
                .ok_or_else(|| refuse("choose `link`, `separate` or `skip` for each of its records"))?;
            row.split(&choices).map_err(|why| refuse(&why))?;
            match earlier.get(id) {
                Some(earlier) if *earlier == choices => {}
                Some(_) if &*state.status != "planned" => {
                    return Err(refuse(
                        "its decision is carried out already; merge or unlink the records on their pages",
                    ));
                }
                _ => decisions.push(write_decision(id, &choices)),
            }
        }
        if !decisions.is_empty() {
            let words = format!("decided {} rows of the first sync", decisions.len());
            self.tell_sync(
                synced,
                &state,
                "record_sync.decided",
                Value::map([("decisions", Value::list(decisions))]),
            )
            .await?;
            self.audit_sync(who, &words, synced).await;
        }
        Ok(())
    }
}

impl OperationsService {
    fn find_synced(&self, process: &str) -> Result<&SyncedProcess, Refusal> {
        self.check_sees_process(process)?;
        self.syncer.processes.iter().find(|synced| synced.kind() == process).ok_or_else(|| {
            let name = process.escape_debug();
            Refusal::NotFound(format!(
                "there is no process `{name}` with `match` rules, or with a subscriber that has `list`"
            ))
        })
    }

    async fn audit_sync(&self, who: &Principal, words: &str, synced: &SyncedProcess) {
        self.audit_action(who, ("reconcile", &format!("{words} of {}", synced.kind())), synced.kind(), "")
            .await;
    }

    async fn count_indexed(&self, text: &str) -> Result<u64, Refusal> {
        Ok(self.syncer.find(text, usize::try_from(SYNC_COUNT_MAX).unwrap_or(usize::MAX)).await?.len() as u64)
    }

    /// Checks that `who` may reconcile every system of a process that has rules. Returns the state of its sync.
    async fn admit_sync(&self, who: &Principal, synced: &SyncedProcess) -> Result<State, Refusal> {
        for system in &synced.systems {
            self.rights.check(who, ActionKind::Reconcile, system.name())?;
        }
        if synced.process.matching.is_none() {
            let kind = synced.kind();
            return Err(Refusal::Conflict(format!(
                "process `{kind}` has no `match` rules; add `match: [key]` or more to its file"
            )));
        }
        Ok(self.syncer.load(&synced.locate()).await?)
    }

    async fn tell_sync(
        &self,
        synced: &SyncedProcess,
        state: &State,
        name: &str,
        data: Value,
    ) -> Result<(), Refusal> {
        let id =
            format!("{name}:{}:{}", state.seq, syncline_actors::hash::Hash::of(data.to_json().as_bytes()));
        match self.syncer.send(&synced.locate(), name, id, data).await?.answer.verdict {
            Verdict::Applied => Ok(()),
            Verdict::Rejected(why) => Err(Refusal::Conflict(why.to_string())),
            _ => Err(Refusal::Conflict("the sync has moved on meanwhile; look at it again".to_owned())),
        }
    }

    async fn plan_sync(&self, who: &Principal, synced: &SyncedProcess) -> Result<(), Refusal> {
        let state = self.admit_sync(who, synced).await?;
        match &*state.status {
            "reading" => return Ok(()),
            "running" => {
                return Err(Refusal::Conflict("a plan is being carried out; wait for its end".to_owned()));
            }
            _ => {}
        }
        let data =
            Value::map([("owner", Value::from(&*synced.process.owner.team)), ("by", Value::from(&*who.0))]);
        self.tell_sync(synced, &state, "record_sync.plan", data).await?;
        self.audit_sync(who, "planned the first sync", synced).await;
        Ok(())
    }

    async fn start_sync(
        &self,
        who: &Principal,
        synced: &SyncedProcess,
        keep: BTreeMap<String, String>,
    ) -> Result<(), Refusal> {
        let state = self.admit_sync(who, synced).await?;
        check_keep(synced, &keep)?;
        let is_plain = keep.is_empty();
        let keep = Value::map(keep.into_iter().map(|(field, system)| (field, Value::from(system))));
        let age = self.clock.now().since(Timestamp::parse(&read_text(&state, "run")).unwrap_or_default());
        let refuse = |why: &str| {
            Err(Refusal::Conflict(format!(
                "{why}; run `syncline sync plan {}`, which keeps the decisions",
                synced.kind()
            )))
        };
        match &*state.status {
            "planned" | "running" | "incomplete" | "live" if !synced.is_covered(&state, "systems") => {
                refuse("a system was added after the plan")
            }
            "running" | "incomplete" | "live" if is_plain || state.field("keep") == Some(&keep) => Ok(()),
            "running" | "incomplete" | "live" => refuse("the plan was started with other values to keep"),
            "planned" if age > PLAN_AGE_MAX => refuse("the plan is older than a day"),
            "planned" => {
                let data = Value::map([("keep", keep), ("by", Value::from(&*who.0))]);
                self.tell_sync(synced, &state, "record_sync.start", data).await?;
                self.audit_sync(who, "started the first sync", synced).await;
                Ok(())
            }
            _ => Err(refuse_unplanned(synced, &state)),
        }
    }

    async fn compare_ids(
        &self,
        who: &Principal,
        synced: &SyncedProcess,
        only: Option<&str>,
    ) -> Result<(), Refusal> {
        let systems: Vec<_> =
            synced.list_listed().filter(|system| only.is_none_or(|only| only == system.name())).collect();
        if systems.is_empty() {
            let listed: Vec<_> = synced.list_listed().map(SyncSystem::name).collect();
            return Err(Refusal::NotFound(format!(
                "no such subscriber has `list`; these have: [{}]",
                listed.join(", ")
            )));
        }
        systems.iter().try_for_each(|system| self.rights.check(who, ActionKind::Reconcile, system.name()))?;
        for system in systems {
            let list = self.syncer.load(&ListPurpose::Ids.locate(synced, system)?).await?;
            self.syncer
                .begin_listing((synced, system), ListPurpose::Ids, &list, &self.clock.now().to_string())
                .await?;
        }
        self.audit_sync(who, "compared the ids", synced).await;
        Ok(())
    }
}

fn refuse_unplanned(synced: &SyncedProcess, state: &State) -> Refusal {
    Refusal::Conflict(match &*state.status {
        "reading" => "the systems are being read; wait for the plan".to_owned(),
        _ => format!("there is no current plan; run `syncline sync plan {}`", synced.kind()),
    })
}

fn check_keep(synced: &SyncedProcess, keep: &BTreeMap<String, String>) -> Result<(), Refusal> {
    let systems: Vec<_> = synced.systems.iter().map(SyncSystem::name).chain([OWN]).collect();
    for (field, system) in keep {
        if field != "*" && !synced.process.fields.contains_key(root(field)) {
            return Err(Refusal::Malformed(format!(
                "`{}` has no field `{}`",
                synced.kind(),
                field.escape_debug()
            )));
        }
        if !systems.contains(&&**system) {
            let (system, all) = (system.escape_debug(), systems.join(", "));
            return Err(Refusal::Malformed(format!(
                "there is no system `{system}`; keep the values of one of: {all}"
            )));
        }
    }
    Ok(())
}

fn to_comparison(system: &SyncSystem, list: &State) -> IdComparison {
    IdComparison {
        system: system.name().to_owned(),
        status: if list.has_begun() { list.status.to_string() } else { "new".to_owned() },
        began: read_text(list, "run"),
        listed: read_count(list, "records") as u64,
        missing: read_count(list, "missing") as u64,
        trouble: read_text(list, "trouble"),
    }
}

fn to_row(
    synced: &SyncedProcess,
    row: &PlanRow,
    decisions: &BTreeMap<String, Vec<MemberChoice>>,
    mask: &Mask,
) -> SyncRow {
    let id = row.compute_id();
    let to_record = |(place, member): (usize, &MatchMember)| {
        let values = flatten(&synced.process, &mask.redact(&member.record))
            .into_iter()
            .filter(|(_, value)| !value.is_null());
        SyncRowRecord {
            system: member.system.as_deref().unwrap_or(OWN).to_owned(),
            id: member.id.clone(),
            decision: decisions
                .get(&id)
                .and_then(|choices| choices.get(place))
                .map_or_default(ToString::to_string),
            values: values.map(|(path, value)| (path, value.to_plain_text())).collect(),
        }
    };
    let records = row.members.iter().enumerate().map(to_record).collect();
    let unequal = list_unequal(&synced.process, &row.members);
    let conflicts = list_conflicts(&synced.process, &unequal).into_iter();
    let differing: BTreeSet<_> =
        conflicts.map(|field| name_conflict(&synced.process, &field.path).to_owned()).collect();
    SyncRow {
        differing: differing.into_iter().collect(),
        id,
        action: row.action.word().to_owned(),
        reason: row.reason.clone(),
        can_link: find_double(&row.members).is_none(),
        records,
    }
}

//! Manual reconciliation: lists the newest differences, and starts runs that correct selected records.

use std::collections::BTreeMap;
use std::time::Duration;

use syncline_actors::entity::State;
use syncline_actors::id::EntityId;
use syncline_actors::value::Value;
use syncline_api::{ComparedSystem, RecordDifference, Side};
use syncline_base::deliver::DeliverError;

use super::compare::{self, Correction, RecordComparison};
use super::{ReconcilePlan, Reconciler, key_without_region, view};

/// Number of newest runs in which the newest comparisons are looked for. Each chosen side makes a run too.
const SEARCHED: usize = 300;

/// The choices made since the last comparison, by record key.
type SettledRecords = BTreeMap<String, (&'static str, String)>;

impl Reconciler {
    /// Returns the plan for a process and a system.
    pub fn find_plan(&self, system: &str, process: &str) -> Option<&ReconcilePlan> {
        self.plans.iter().find(|plan| *plan.system == *system && plan.how.kind.value == process)
    }

    /// Returns the differences found by the newest comparison of each plan, without those that people have resolved since.
    pub async fn list_differences(&self) -> Result<Vec<ComparedSystem>, DeliverError> {
        let runs =
            self.list_runs(SEARCHED).await.map_err(|error| DeliverError::Unavailable(error.to_string()))?;
        let mut states = Vec::with_capacity(runs.len());
        for run in runs {
            if let Some(state) = self.router.state(&run).await? {
                states.push((run, state));
            }
        }
        let mut compared = Vec::new();
        for plan in &self.plans {
            for region in self.regions() {
                let of = states.iter().filter(|(run, _)| run.region() == region && plan.has_run(run));
                compared.extend(summarize(plan, region, of));
            }
        }
        Ok(compared)
    }

    /// Starts a run that corrects these records on one side, each with the change that the person saw. Those of a region have a run of their own.
    /// Returns the ids of the runs.
    pub async fn take_side(
        &self,
        plan: &ReconcilePlan,
        records: &[(EntityId, Value)],
        side: Side,
        by: &str,
    ) -> Result<Vec<EntityId>, DeliverError> {
        let mut runs = Vec::new();
        for region in self.regions() {
            let records: Vec<_> = records.iter().filter(|(entity, _)| entity.region() == region).collect();
            let keys: Vec<Value> = records.iter().map(|(entity, _)| Value::from(entity.key())).collect();
            if keys.is_empty() {
                continue;
            }
            let take = if side == Side::Ours { "ours" } else { "theirs" };
            let seen =
                Value::map(records.iter().map(|(entity, seen)| (entity.key().to_owned(), seen.clone())));
            let chosen = [("only", Value::list(keys)), ("take", Value::from(take)), ("seen", seen)];
            runs.push(self.start_chosen(plan, region, by, chosen).await?);
        }
        Ok(runs)
    }

    /// Returns true if a record still differs as it did when somebody chose a side for it. Only that may be corrected.
    pub(super) async fn is_as_seen(
        &self,
        run: &EntityId,
        key: &str,
        found: &RecordComparison,
    ) -> Result<bool, DeliverError> {
        let side = match found.correction {
            Correction::Ours => Side::Ours,
            Correction::Theirs => Side::Theirs,
            Correction::None | Correction::ByOwner => return Ok(true),
        };
        let state = self.router.state(run).await?.unwrap_or_default();
        let Some(seen) = state.field("seen").and_then(|seen| seen.get(key)) else { return Ok(true) };
        let report = found.to_report(key, &self.mask, None, false);
        let now = report.get("drift").and_then(RecordDifference::read);
        Ok(now.is_some_and(|item| show_change(&item, side) == *seen))
    }

    /// Sends the selected records to a run. Returns false, because no further page is needed.
    pub(super) async fn send_chosen(
        &self,
        run: &EntityId,
        state: &State,
        plan: &ReconcilePlan,
        only: &[Value],
    ) -> Result<bool, DeliverError> {
        let correction = Correction::parse(state.field("take").unwrap_or(&Value::Null));
        let (mut items, mut skipped) = (Vec::new(), 0_i64);
        for key in only {
            let entity = EntityId::new(&plan.how.kind.value, &key.to_plain_text())?;
            let state = self.router.state(&entity).await?.filter(State::has_begun);
            match state.and_then(|state| compare::read_input(&plan.how, &entity, &state)) {
                Some(input) => items.push(compare::to_item(&input, entity.key(), correction)),
                None => skipped += 1,
            }
        }
        let data = Value::map([
            ("items", Value::list(items)),
            ("after", Value::from("")),
            ("done", Value::Bool(true)),
            ("skipped", Value::Int(skipped)),
        ]);
        self.send(run, "reconcile.page", format!("page:{}:chosen", state.seq), data).await.map(|()| false)
    }
}

impl ReconcilePlan {
    fn has_run(&self, run: &EntityId) -> bool {
        let of = key_without_region(run).split_once(':').map_or("", |(_, of)| of);
        of.split_once(':')
            .is_some_and(|(system, kind)| *self.system == *system && self.how.kind.value == kind)
    }

    /// Returns the sides that can be taken: those for which the connector's file defines a correction.
    pub fn sides(&self) -> Vec<Side> {
        let ours = self.how.repair.as_ref().map(|_| Side::Ours);
        ours.into_iter().chain(self.how.take.as_ref().map(|_| Side::Theirs)).collect()
    }
}

/// Returns the newest comparison among `runs`, which are the newest first. `None` for a region that was never compared.
fn summarize<'r>(
    plan: &ReconcilePlan,
    region: Option<&str>,
    runs: impl Iterator<Item = &'r (EntityId, State)>,
) -> Option<ComparedSystem> {
    let mut chosen = SettledRecords::new();
    let mut compared = ComparedSystem {
        system: plan.system.to_string(),
        process: plan.how.kind.value.clone(),
        run: String::new(),
        status: String::new(),
        began: String::new(),
        by: String::new(),
        checked: 0,
        different: 0,
        corrected: 0,
        unread: 0,
        sides: plan.sides(),
        items: Vec::new(),
    };
    for (run, state) in runs {
        let only = state.field("only").and_then(Value::as_list).unwrap_or_default();
        if !only.is_empty() {
            add_choices(state, only, &mut chosen);
            continue;
        }
        let shown = view::to_api_reconciliation(run, state);
        let drift = state.field("drift").and_then(Value::as_list).unwrap_or_default();
        let items = drift.iter().filter_map(RecordDifference::read).filter(|item| item.state == "open");
        compared.items = items.map(|item| apply_choice(item, &chosen)).collect();
        compared.different = shown.differs + shown.missing + shown.unknown;
        compared.corrected = shown.repaired + shown.taken;
        (compared.checked, compared.unread) = (shown.checked, shown.unread);
        (compared.run, compared.status, compared.began, compared.by) =
            (shown.id, shown.status, shown.began, shown.by);
        return Some(compared);
    }
    region.is_none().then_some(compared)
}

/// Adds the status of a run (`working`, `done` or `failed`) for each record that was selected for it, unless a newer run has set one.
fn add_choices(state: &State, only: &[Value], chosen: &mut SettledRecords) {
    let count = |name: &str| state.field(name).and_then(Value::as_int).unwrap_or_default();
    let word = match (state.ending.is_some(), count("unrepaired") + count("unread") + count("skipped")) {
        (false, _) => "working",
        (true, 0) => "done",
        (true, _) => "failed",
    };
    let by = state.field("by").map_or_default(Value::to_plain_text);
    for key in only {
        chosen.entry(key.to_plain_text()).or_insert_with(|| (word, by.clone()));
    }
}

fn apply_choice(item: RecordDifference, chosen: &SettledRecords) -> RecordDifference {
    match chosen.get(&item.key) {
        Some((word, by)) => RecordDifference { state: (*word).to_owned(), by: by.clone(), ..item },
        None => item,
    }
}

/// Returns the values that a chosen side would change, for the approver: `{old, new}` by field.
pub fn show_change(item: &RecordDifference, side: Side) -> Value {
    let value = |json: &serde_json::value::RawValue| {
        Value::from_json(json.get().as_bytes(), json.get().len()).unwrap_or_default()
    };
    Value::map(item.fields.iter().map(|field| {
        let (ours, theirs) = (value(&field.ours), value(&field.theirs));
        let (old, new) = if side == Side::Ours { (theirs, ours) } else { (ours, theirs) };
        (field.field.clone(), Value::map([("old", old), ("new", new)]))
    }))
}

impl Reconciler {
    async fn start_chosen(
        &self,
        plan: &ReconcilePlan,
        region: Option<&str>,
        by: &str,
        chosen: [(&'static str, Value); 3],
    ) -> Result<EntityId, DeliverError> {
        let mut at = self.clock.now();
        // Runs are named by their time, and two people may choose at once.
        let run = loop {
            let run = plan.run_id(at, region)?;
            if self.router.state(&run).await?.is_none() {
                break run;
            }
            at = at.plus(Duration::from_millis(1));
        };
        let data = plan.build_start_data(by, false).into_iter().filter(|(name, _)| *name != "list");
        let data = data.chain([("list", Value::from(""))]).chain(chosen);
        self.send(&run, "reconcile.begin", "begin".to_owned(), Value::map(data)).await?;
        Ok(run)
    }
}

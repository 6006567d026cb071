//! Lists the differences that reconciliation has found, and corrects them on request.

use syncline_actors::approval::ProposedChange;
use syncline_actors::id::EntityId;
use syncline_actors::value::Value;
use syncline_api::{
    ComparedSystem, OperateDifferences, Principal, Refusal, Side, TakeSideOutcome, TakeSideRequest,
};
use syncline_tasks::reconcile::show_change;

use super::proposals::ChangeRequest;
use super::{OperationsService, to_refusal};

#[syncline_macros::async_impl]
impl OperateDifferences for OperationsService {
    async fn differences(&self) -> Result<Vec<ComparedSystem>, Refusal> {
        let _turn = self.readers.acquire().await;
        let mut compared = self.reconciler.list_differences().await.map_err(|error| to_refusal(&error))?;
        compared.retain(|of| self.sees_process(&of.process));
        Ok(compared)
    }

    async fn take_side(&self, who: &Principal, ask: TakeSideRequest) -> Result<TakeSideOutcome, Refusal> {
        let TakeSideRequest { system, process, keys, side, reason } = ask;
        let plan = self.reconciler.find_plan(&system, &process).ok_or_else(|| {
            Refusal::NotFound(format!("the connector `{system}` defines no reconciliation of `{process}`"))
        })?;
        self.check_sees_process(&process)?;
        if !plan.sides().contains(&side) {
            let key = if side == Side::Ours { "repair" } else { "take" };
            let why = format!(
                "the file of the connector `{system}` does not say how: add `{key}` to `reconcile.{process}`"
            );
            return Err(Refusal::Conflict(why));
        }
        let compared = self.reconciler.list_differences().await.map_err(|error| to_refusal(&error))?;
        let found = compared.iter().filter(|of| of.system == system && of.process == process);
        let found: Vec<_> = found.flat_map(|of| &of.items).filter(|item| item.class != "unknown").collect();
        let change = ProposedChange::TakeSide { system: system.as_str().into(), ours: side == Side::Ours };
        let (mut outcome, mut allowed) = (TakeSideOutcome::default(), Vec::new());
        for key in &keys {
            let item = found.iter().find(|item| item.key == *key).ok_or_else(|| {
                let key = key.escape_debug();
                Refusal::Conflict(format!("{process}/{key} does not differ in {system}; compare it again"))
            })?;
            if let "working" | "done" = &*item.state {
                let by = &item.by;
                return Err(Refusal::Conflict(format!(
                    "{by} has chosen a side for {process}/{key} already; compare it again"
                )));
            }
            let entity =
                EntityId::new(&process, key).map_err(|error| Refusal::Malformed(error.to_string()))?;
            let (state, shown) = (self.load_state(&entity).await?, show_change(item, side));
            let request = ChangeRequest { who, reason: &reason, key: None, shown: Some(&shown) };
            match self.approvals.admit_change(request, (&entity, &state), &change).await? {
                Some(proposed) => outcome.proposed.extend(proposed.approval),
                None => allowed.push((entity, shown)),
            }
        }
        if !allowed.is_empty() {
            outcome.runs = self.correct(who, &allowed, (&system, side), &reason).await?;
        }
        Ok(outcome)
    }
}

impl OperationsService {
    /// Corrects on one side the records that still differ as shown, and adds that to the audit trail; checks no rights. Returns the runs that do it.
    pub(super) async fn correct(
        &self,
        who: &Principal,
        records: &[(EntityId, Value)],
        (system, side): (&str, Side),
        reason: &str,
    ) -> Result<Vec<String>, Refusal> {
        let Some(process) = records.first().map(|(entity, _)| entity.kind()) else { return Ok(Vec::new()) };
        let plan = self.reconciler.find_plan(system, process).ok_or_else(|| {
            Refusal::Conflict(format!("the connector `{system}` no longer reconciles `{process}`"))
        })?;
        let runs = self.reconciler.take_side(plan, records, side, &who.0).await;
        let runs = runs.map_err(|error| to_refusal(&error))?;
        let words = match side {
            Side::Ours => format!("sent our values to {system}"),
            Side::Theirs => format!("took the values of {system}"),
        };
        for (entity, _) in records {
            self.audit_action(who, ("reconcile", &words), &entity.to_string(), reason).await;
        }
        Ok(runs.iter().map(ToString::to_string).collect())
    }
}

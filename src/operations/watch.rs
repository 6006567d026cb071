//! Builds the report of watch mode from the findings.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures::future::try_join_all;
use syncline_actors::entity::amount::{Amounts, ExactDecimal, add_amount};
use syncline_actors::id::EntityId;
use syncline_actors::process::check::list_calls;
use syncline_actors::value::Value;
use syncline_api::{Money, Refusal, WatchGroup, WatchReport, WatchedRecord, WatchedSystem, WriteShareInfo};
use syncline_connector::contract::ConnectorDef;
use syncline_host::WATCH_FINDING;

use super::sight::AT_ONCE;
use super::view::to_api_money;
use super::{OperationsService, store_refusal, to_refusal};

/// Number of findings read from the store at once.
const PAGE: usize = 1_000;

/// The verdicts that are listed with their records and amounts, the worst first. The others are only counted.
const LISTED: [&str; 4] = ["missing", "differs", "unclear", "blocked"];

/// The number of findings of one connector, and those that are listed, by verdict, process and operation.
type FindingsByGroup = BTreeMap<(String, String, String), (u64, Vec<EntityId>)>;

impl OperationsService {
    /// Returns the report, with at most `limit` records in each group. A process of which the caller may not see all records is left out.
    pub(super) async fn collect_findings(&self, limit: usize) -> Result<WatchReport, Refusal> {
        let _turn = self.readers.acquire().await;
        let mut findings = self.list_findings().await?;
        let mut systems = Vec::new();
        for contract in
            self.dispatcher.connectors().clients().map(|client| client.contract.clone()).collect::<Vec<_>>()
        {
            let own = findings.remove(&*contract.name).unwrap_or_default();
            if contract.watch.is_some() || !own.is_empty() {
                systems.push(self.describe_watched(&contract, own, limit).await?);
            }
        }
        Ok(WatchReport { systems })
    }

    async fn list_findings(&self) -> Result<BTreeMap<String, FindingsByGroup>, Refusal> {
        let (mut all, mut after) = (BTreeMap::<String, FindingsByGroup>::new(), None::<String>);
        loop {
            let heads = self.journal.heads(WATCH_FINDING, after.as_deref(), PAGE).await;
            let heads = heads.map_err(|error| store_refusal(&error))?;
            after = heads.last().filter(|_| heads.len() == PAGE).map(|last| last.entity.key().to_owned());
            for head in heads {
                let parts: Vec<_> =
                    head.entity.key().rsplit(':').skip(1).take(3).map(str::to_owned).collect();
                if let Ok([operation, process, connector]) = <[String; 3]>::try_from(parts)
                    && self.sees_process(&process)
                {
                    let group = (head.status.to_string(), process, operation);
                    let (count, ids) = all.entry(connector).or_default().entry(group).or_default();
                    *count += 1;
                    ids.extend(LISTED.contains(&&*head.status).then_some(head.entity));
                }
            }
            if after.is_none() {
                return Ok(all);
            }
        }
    }

    async fn describe_watched(
        &self,
        contract: &ConnectorDef,
        findings: FindingsByGroup,
        limit: usize,
    ) -> Result<WatchedSystem, Refusal> {
        // The probes of order to cash look for Syncline's own references, which another integration does not write.
        let plan = self.tie_outs.plans.iter().find(|plan| *plan.systems[0].name == *contract.name);
        let is_tied_out = |process: &str| {
            let process = self.host().catalog().newest(process);
            plan.is_some()
                && process.is_some_and(|process| process.effects.values().any(|def| def.role.is_some()))
        };
        let shares = contract.watch.iter().flat_map(|mode| &mode.write);
        let mut system = WatchedSystem {
            name: contract.name.to_string(),
            title: contract.title.to_string(),
            is_watching: contract.watch.is_some(),
            write: shares
                .map(|share| WriteShareInfo {
                    from: share.from.to_string(),
                    percent: share.percent,
                    when: share.when.as_ref().map(|when| when.source().to_owned()),
                })
                .collect(),
            unwatchable: self.list_unwatchable(contract, is_tied_out),
            ..WatchedSystem::default()
        };
        if let Some(plan) =
            plan.filter(|plan| system.is_watching && self.list_companies().contains(&*plan.company))
        {
            let month = plan.find_month(self.clock.now());
            for month in [month, month.plus(-1)] {
                system.tie_outs.push(Box::pin(self.load_tie_out(plan, month)).await?);
            }
        }
        for ((verdict, process, operation), (count, ids)) in findings {
            if verdict != "written" && is_tied_out(&process) {
                continue;
            }
            *system.writes.entry(verdict.clone()).or_default() += count;
            if !ids.is_empty() {
                let mut group = WatchGroup { verdict, process, operation, ..WatchGroup::default() };
                self.fill_group(&mut group, &ids, limit).await?;
                group.summary = group.describe(&system.title);
                system.groups.push(group);
            }
        }
        system.groups.sort_by_key(|group| LISTED.iter().position(|verdict| *verdict == group.verdict));
        Ok(system)
    }

    /// Lists the writes that processes and subscriptions call, and that nothing can show.
    fn list_unwatchable(&self, contract: &ConnectorDef, is_left_out: impl Fn(&str) -> bool) -> Vec<String> {
        let catalog = self.host().catalog();
        let calls = catalog
            .names()
            .into_iter()
            .filter(|name| !is_left_out(name))
            .filter_map(|name| catalog.newest(name))
            .flat_map(|process| list_calls(process).into_keys());
        let mut names: BTreeSet<Arc<str>> =
            calls.filter(|(connector, _)| *connector == contract.name).map(|(_, name)| name).collect();
        for (process, subscription) in &contract.subscribes {
            names.extend(
                subscription
                    .operations()
                    .filter(|name| contract.find_read_back(process, name).is_none())
                    .cloned(),
            );
        }
        let describe = |name: &Arc<str>| {
            let operation = contract.operations.get(name).filter(|operation| !operation.is_read)?;
            if !operation.is_watchable() {
                return Some(name.to_string());
            }
            let steps = operation.list_unwatchable_steps();
            (!steps.is_empty()).then(|| format!("{name} ({})", steps.join(", ")))
        };
        names.iter().filter_map(describe).collect()
    }

    /// Adds up the findings of a group. A record with several of them counts once.
    async fn fill_group(
        &self,
        group: &mut WatchGroup,
        ids: &[EntityId],
        limit: usize,
    ) -> Result<(), Refusal> {
        let (mut worth, mut off_by, mut counted) = (Amounts::new(), Amounts::new(), BTreeSet::new());
        for some in ids.chunks(AT_ONCE) {
            let loads: Vec<_> = some.iter().map(|id| self.router.state(id)).collect();
            for state in try_join_all(loads).await.map_err(|error| to_refusal(&error))?.into_iter().flatten()
            {
                let text = |name: &str| state.field(name).and_then(Value::as_text).unwrap_or_default();
                let currency: Arc<str> = text("currency").into();
                let [amount, difference] =
                    ["amount", "difference"].map(|name| Value::parse_decimal(text(name)));
                if counted.insert(text("record").to_owned())
                    && let Some(amount) = amount
                {
                    add_amount(&mut worth, &currency, ExactDecimal(amount));
                }
                if let Some(difference) = difference {
                    add_amount(&mut off_by, &currency, ExactDecimal(difference.abs()));
                }
                let [amount, difference] =
                    [amount, difference].map(|value| Some(to_api_money(&currency, ExactDecimal(value?))));
                let [id, due, detail] = ["record", "due", "detail"].map(|name| text(name).to_owned());
                group.items.push(WatchedRecord { id, due, detail, amount, difference });
            }
        }
        let to_list = |sums: Amounts| {
            sums.iter().map(|(currency, sum)| to_api_money(currency, *sum)).collect::<Vec<Money>>()
        };
        (group.records, group.worth, group.off_by) = (counted.len() as u64, to_list(worth), to_list(off_by));
        group.items.sort_by(|a, b| (&b.due, &a.id).cmp(&(&a.due, &b.id)));
        group.items.truncate(limit);
        Ok(())
    }
}

//! Keeps the report of each month with what people have said about it, and opens an exception for each cause of its open findings.

use std::collections::{BTreeMap, HashMap, HashSet};

use syncline_actors::entity::State;
use syncline_actors::id::{EntityId, IdError};
use syncline_actors::value::Value;
use syncline_books::{
    BookMonth, BookedByHand, FindingCause, FindingGroup, FindingStanding, TieOutPlan, TieOutReport,
};
use syncline_model::builtin::{TIE_OUT_CAUSE, TIE_OUT_MONTH};

use super::{TieOutError, TieOutRunner, qualify, read_list};
use crate::sync::{read_count, read_text};

fn locate_month(plan: &TieOutPlan, month: BookMonth) -> Result<EntityId, IdError> {
    EntityId::new(TIE_OUT_MONTH, &qualify(&month.to_string(), plan))
}

fn read_member(item: &Value, name: &str) -> String {
    item.get(name).map_or_default(Value::to_plain_text)
}

fn describe_group(group: &FindingGroup<'_>) -> String {
    let first = group.findings[0];
    match (first.cause, first.currency.is_empty()) {
        (FindingCause::Unread, _) => first.summary.trim_end_matches('.').to_owned(),
        (_, true) => group.describe(),
        (_, false) => format!("{} ({} {})", group.describe(), group.amount, first.currency),
    }
}

impl TieOutRunner {
    /// Returns the states of the months that a month looks back on, and then its own. What was said in those holds in this one too.
    async fn load_months(&self, plan: &TieOutPlan, month: BookMonth) -> Result<Vec<State>, TieOutError> {
        let mut states = Vec::new();
        for earlier in plan.list_months_until(month) {
            states.push(self.load(&locate_month(plan, earlier)?).await?);
        }
        Ok(states)
    }

    pub(super) async fn load_by_hand(
        &self,
        plan: &TieOutPlan,
        month: BookMonth,
    ) -> Result<Vec<BookedByHand>, TieOutError> {
        let states = self.load_months(plan, month).await?;
        let links = states.iter().flat_map(|state| read_list(state, "by_hand"));
        Ok(links
            .map(|link| BookedByHand { id: read_member(link, "id"), document: read_member(link, "document") })
            .collect())
    }

    /// Returns a month's newest report with its acceptances; `None` if there is none, or it is older than `retention.ended`.
    pub async fn load_report(
        &self,
        plan: &TieOutPlan,
        month: BookMonth,
    ) -> Result<Option<TieOutReport>, TieOutError> {
        let states = self.load_months(plan, month).await?;
        let name = states.last().map_or_default(|own| read_text(own, "report"));
        let Some(file) = (if name.is_empty() { None } else { self.read_file(&name).await? }) else {
            return Ok(None);
        };
        let mut report: TieOutReport = serde_json::from_slice(&file)
            .map_err(|error| TieOutError::Broken(format!("the report of {month}: {error}")))?;
        let mut notes: HashMap<&str, &str> = HashMap::new();
        for acceptance in states.iter().flat_map(|state| read_list(state, "accepted")) {
            let text = |name| acceptance.get(name).and_then(Value::as_text).unwrap_or_default();
            notes.extend(text("ids").split(' ').map(|id| (id, text("note"))));
        }
        report.accept(|id| notes.get(id).filter(|note| !note.is_empty()).map(|note| (*note).to_owned()));
        Ok(Some(report))
    }

    pub(super) async fn store_report(
        &self,
        plan: &TieOutPlan,
        month: BookMonth,
        file: String,
    ) -> Result<(), TieOutError> {
        self.tell_month(plan, month, "tie_out.compared", Value::map([("report", file.into())])).await
    }

    /// Stores that a person accepts findings. An empty note takes that back.
    pub async fn accept(
        &self,
        plan: &TieOutPlan,
        month: BookMonth,
        ids: &[String],
        note: &str,
    ) -> Result<(), TieOutError> {
        self.tell_month(
            plan,
            month,
            "tie_out.accepted",
            Value::map([("ids", ids.join(" ").into()), ("note", note.into())]),
        )
        .await
    }

    /// Stores a person's word that a record is booked by hand, and asks for a run that looks the document up.
    pub async fn link(
        &self,
        plan: &TieOutPlan,
        month: BookMonth,
        link: BookedByHand,
        by: &str,
    ) -> Result<(), TieOutError> {
        self.tell_month(
            plan,
            month,
            "tie_out.linked",
            Value::map([("id", link.id.into()), ("document", link.document.into())]),
        )
        .await?;
        self.request(plan, &[month], by).await
    }

    /// Sends a month an event, and then brings its counts and exceptions up to date.
    async fn tell_month(
        &self,
        plan: &TieOutPlan,
        month: BookMonth,
        name: &str,
        data: Value,
    ) -> Result<(), TieOutError> {
        let (id, mark) = (locate_month(plan, month)?, format!("{:x}", syncline_base::clock::seed()));
        self.send(&id, name, format!("{name}:{mark}"), data).await?;
        let Some(report) = self.load_report(plan, month).await? else { return Ok(()) };
        let count = |standing| Value::Int(i64::try_from(report.count(standing)).unwrap_or(i64::MAX));
        let counts = Value::map([
            ("open", count(FindingStanding::Open)),
            ("not_checked", count(FindingStanding::NotChecked)),
        ]);
        self.send(&id, "tie_out.counted", format!("counted:{mark}"), counts).await?;
        let groups = report.group_findings();
        for cause in FindingCause::ALL {
            let needs_person = |group: &&FindingGroup<'_>| {
                let first = group.findings[0];
                first.cause == cause
                    && (first.standing == FindingStanding::Open
                        || (cause == FindingCause::Unread && first.documents.is_empty()))
            };
            self.update_cause(
                (plan, month),
                cause,
                &groups.iter().filter(needs_person).collect::<Vec<_>>(),
                &mark,
            )
            .await?;
        }
        Ok(())
    }

    async fn update_cause(
        &self,
        (plan, month): (&TieOutPlan, BookMonth),
        cause: FindingCause,
        groups: &[&FindingGroup<'_>],
        mark: &str,
    ) -> Result<(), TieOutError> {
        let (word, words) = cause.to_words();
        let id = EntityId::new(TIE_OUT_CAUSE, &qualify(&format!("{word}:{month}"), plan))?;
        let known = read_text(&self.load(&id).await?, "ids");
        let ids: Vec<&str> =
            groups.iter().flat_map(|group| &group.findings).map(|finding| &*finding.id).collect();
        if ids.join(" ") == known {
            return Ok(());
        }
        let (known, all): (HashSet<&str>, Vec<String>) =
            (known.split(' ').collect(), groups.iter().map(|group| describe_group(group)).collect());
        let of = if plan.company.is_empty() { String::new() } else { format!(" of {}", plan.company) };
        let owner =
            self.router.host().catalog().newest(&plan.payments).map(|process| process.owner.team.to_string());
        let data = Value::map([
            ("cause", Value::from(words)),
            ("summary", format!("the tie-out of {month}{of} has found: {}", all.join("; ")).into()),
            ("is_new", ids.iter().any(|id| !known.contains(id)).into()),
            ("ids", ids.join(" ").into()),
            ("process", plan.payments.as_str().into()),
            ("owner", owner.unwrap_or_default().into()),
        ]);
        self.send(&id, "tie_out.found", format!("found:{mark}"), data).await
    }

    /// Returns the numbers of open and unchecked findings by company, in this month and the last, as far as this node holds them.
    pub async fn count_findings(&self) -> BTreeMap<String, [u64; 2]> {
        let mut counts: BTreeMap<String, [u64; 2]> = BTreeMap::new();
        for plan in &self.plans {
            let (month, own) =
                (plan.find_month(self.clock.now()), counts.entry(plan.company.clone()).or_default());
            for id in [month.plus(-1), month].into_iter().filter_map(|month| locate_month(plan, month).ok()) {
                if let Ok(Some(state)) = self.router.host().state(&id).await {
                    own[0] += read_count(&state, "open") as u64;
                    own[1] += read_count(&state, "not_checked") as u64;
                }
            }
        }
        counts
    }
}

//! Shows the tie-outs of a close, starts their runs, and stores what people say about their findings.

use std::time::Duration;

use syncline_actors::entity::State;
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;
use syncline_api::{
    AcceptFindingsRequest, CloseChecklist, FindingStanding, Principal, Refusal, TieOutFinding,
    TieOutProgress, TieOutReport, TieOutStatus,
};
use syncline_books::{BookMonth, BookedByHand, TieOutPlan};
use syncline_tasks::polls;
use syncline_tasks::sync::read_count;
use syncline_tasks::tie_out::TieOutError;

use super::scope::CloseScope;
use crate::{OperationsService, store_refusal, to_refusal};

/// An older result is not relied on: the daily run has been missed twice, or no longer covers its month.
const AGE_MAX: Duration = Duration::from_hours(49);

/// Maximum length of a reason or a document's number, in characters.
const REASON_MAX: usize = 1_000;

fn to_tie_out_refusal(error: &TieOutError) -> Refusal {
    match error {
        TieOutError::Deliver(error) => to_refusal(error),
        TieOutError::Store(error) => store_refusal(error),
        other => Refusal::Broken(other.to_string()),
    }
}

fn show_progress(plan: &TieOutPlan, run: &State) -> TieOutProgress {
    let next = run.field("systems").and_then(Value::as_list).and_then(|systems| systems.first()?.as_text());
    let system = plan.systems.iter().find(|system| Some(&*system.name) == next);
    let doing = match (&*run.status, system) {
        ("idle", _) => return TieOutProgress { doing: "starting".to_owned(), ..TieOutProgress::default() },
        ("reading", Some(system)) => format!("reading {}", system.title),
        _ => "comparing".to_owned(),
    };
    TieOutProgress {
        doing,
        pages: read_count(run, "pages") as u64,
        records: read_count(run, "records") as u64,
    }
}

impl OperationsService {
    /// Returns the month of a close and its plans, if the caller sees all that they cover.
    fn select_plans(&self, scope: &CloseScope<'_>) -> Result<(BookMonth, Vec<&TieOutPlan>), Refusal> {
        let month = scope.month.whole.months().concat();
        let month = BookMonth::parse(&month)
            .ok_or_else(|| Refusal::Malformed(format!("`{month}` is no month between 1970 and 2999")))?;
        let plans: Vec<&TieOutPlan> = self
            .tie_outs
            .plans
            .iter()
            .filter(|plan| scope.company.is_empty() || plan.company == scope.company)
            .collect();
        if !plans.is_empty() {
            scope.covered.keys().try_for_each(|process| self.check_sees_process(process))?;
        }
        Ok((month, plans))
    }

    pub(super) async fn list_tie_outs(&self, scope: &CloseScope<'_>) -> Result<Vec<TieOutStatus>, Refusal> {
        if self.tie_outs.plans.is_empty() {
            return Ok(Vec::new());
        }
        let ((month, plans), mut all) = (self.select_plans(scope)?, Vec::new());
        for plan in plans {
            all.push(self.load_tie_out(plan, month).await?);
        }
        Ok(all)
    }

    pub(crate) async fn load_tie_out(
        &self,
        plan: &TieOutPlan,
        month: BookMonth,
    ) -> Result<TieOutStatus, Refusal> {
        // The run is read first, so that a report is never older than a run that has ended.
        let run =
            self.tie_outs.load_progress(plan, month).await.map_err(|error| to_tie_out_refusal(&error))?;
        let mut report =
            self.tie_outs.load_report(plan, month).await.map_err(|error| to_tie_out_refusal(&error))?;
        if let Some(report) = &mut report {
            self.add_doubts(plan, month, report).await?;
        }
        Ok(TieOutStatus {
            month: month.to_string(),
            company: plan.company.clone(),
            ledger: plan.systems[0].title.clone(),
            report,
            run: run.map(|run| show_progress(plan, &run)),
        })
    }

    /// Returns the reports of the months that begin in a period, as far as the caller may see them.
    pub(crate) async fn list_reports(
        &self,
        times: &std::ops::Range<i64>,
    ) -> Result<Vec<TieOutReport>, Refusal> {
        let mut reports = Vec::new();
        for head in self.filter_heads(syncline_model::builtin::TIE_OUT_MONTH, |_| true).await? {
            let (month, company) = CloseChecklist::split_name(head.entity.key());
            let is_within =
                Timestamp::parse_date(&format!("{month}-01")).is_some_and(|start| times.contains(&start.0));
            if is_within && self.list_companies().contains(company) {
                let all = self.list_tie_outs(&self.find_close(Some(head.entity.key()))?).await?;
                reports.extend(
                    all.into_iter().filter(|one| one.company == company).filter_map(|one| one.report),
                );
            }
        }
        Ok(reports)
    }

    /// Says why a report cannot be relied on now: it is old, or one of its systems is paused or behind.
    async fn add_doubts(
        &self,
        plan: &TieOutPlan,
        month: BookMonth,
        report: &mut TieOutReport,
    ) -> Result<(), Refusal> {
        let (now, read_at) = (self.clock.now(), Timestamp::parse(&report.read_at).unwrap_or(Timestamp(0)));
        if now.since(read_at) > AGE_MAX {
            report.add_doubt(format!(
                "The systems were last read on {:.10}. Run the tie-out again.",
                report.read_at
            ));
        } else if plan.find_month(read_at) <= month && plan.find_month(now) > month {
            report.add_doubt(
                "The systems were last read before the month ended. Run the tie-out again.".to_owned(),
            );
        }
        for system in &plan.systems {
            if self.overrides.current().connectors.contains_key(&*system.name) {
                report.add_doubt(format!("Calls to {} are paused.", system.title));
            }
            for source in &system.sources {
                let Some(poll) = self.ingress.locate_poll(source) else { continue };
                let state =
                    self.router.state(&poll).await.map_err(|error| to_refusal(&error))?.unwrap_or_default();
                let is_behind = polls::is_late(&state) || &*state.status == "failed";
                if &*state.status == "paused" || is_behind {
                    let how = if is_behind { "behind" } else { "paused" };
                    report.add_doubt(format!(
                        "The source {source} is {how}, so what happens in {} is not being booked.",
                        system.title
                    ));
                }
            }
        }
        Ok(())
    }

    /// Asks for a run for each company of a close.
    pub(crate) async fn start_tie_outs(
        &self,
        who: &Principal,
        name: &str,
    ) -> Result<Vec<TieOutStatus>, Refusal> {
        let scope = self.find_close(Some(name))?;
        let (month, plans) = self.select_plans(&scope)?;
        if plans.is_empty() {
            return Err(Refusal::NotFound("this integration cannot read its ledger: it needs order to cash as a package, and an ERP with `read_figures`".to_owned()));
        }
        if plans.iter().all(|plan| month > plan.find_month(self.clock.now())) {
            return Err(Refusal::Malformed(format!("{month} has not begun")));
        }
        for plan in plans {
            self.tie_outs
                .request(plan, &[month], &who.0)
                .await
                .map_err(|error| to_tie_out_refusal(&error))?;
        }
        let (words, about) = (
            format!("started the tie-out of {}", scope.to_name()),
            format!("the close of {}", scope.to_name()),
        );
        self.audit_action(who, ("reconcile", &words), &about, "").await;
        self.list_tie_outs(&scope).await
    }

    /// Accepts findings, takes that back, or says as which document one is booked. Nothing is stored unless that is possible for all.
    pub(crate) async fn store_acceptance(
        &self,
        who: &Principal,
        ask: &AcceptFindingsRequest,
    ) -> Result<Vec<TieOutStatus>, Refusal> {
        let (scope, reason, document) =
            (self.find_close(Some(&ask.month))?, ask.reason.trim(), ask.document.trim());
        check_acceptance(ask)?;
        let ((month, plans), statuses) = (self.select_plans(&scope)?, self.list_tie_outs(&scope).await?);
        let mut chosen: Vec<(&TieOutPlan, Vec<&TieOutFinding>)> = Vec::new();
        for (plan, status) in plans.into_iter().zip(&statuses) {
            let findings = status.report.iter().flat_map(|report| &report.findings);
            let findings: Vec<_> = findings.filter(|finding| ask.findings.contains(&finding.id)).collect();
            if !findings.is_empty() {
                self.check_may_sign(who, &CloseChecklist::join_name(&month.to_string(), &plan.company))?;
                chosen.push((plan, findings));
            }
        }
        for id in &ask.findings {
            let finding = chosen.iter().flat_map(|(_, findings)| findings).find(|finding| finding.id == *id);
            let why = match finding {
                None => "is not in the newest tie-out of this month; it is gone, or has changed",
                Some(finding) if ask.undo && finding.standing != FindingStanding::Accepted => {
                    "is not accepted"
                }
                Some(finding) if !ask.undo && !finding.is_acceptable() => {
                    "is explained already, or is a system that must be read"
                }
                Some(finding) if !document.is_empty() && finding.find_unbooked().is_none() => {
                    "is no order or payment that the ledger lacks"
                }
                Some(_) => continue,
            };
            return Err(Refusal::Conflict(format!("the finding {id} {why}. Nothing was saved")));
        }
        for (plan, findings) in chosen {
            let ids: Vec<String> = findings.iter().map(|finding| finding.id.clone()).collect();
            let what = if let [only] = findings[..] {
                format!("“{}”", only.summary)
            } else {
                format!("{} findings ({})", ids.len(), ids.join(", "))
            };
            let (stored, words) = match findings[0].find_unbooked().filter(|_| !document.is_empty()) {
                Some(record) => {
                    let link = BookedByHand { id: record.id.clone(), document: document.to_owned() };
                    (
                        self.tie_outs.link(plan, month, link, &who.0).await,
                        format!("said that {} {} is booked as {document}", record.kind, record.number),
                    )
                }
                None if ask.undo => (
                    self.tie_outs.accept(plan, month, &ids, "").await,
                    format!("took back the acceptance of {what}"),
                ),
                None => {
                    let note =
                        format!("Accepted by {} on {:.10}: {reason}", who.0, self.clock.now().to_string());
                    (self.tie_outs.accept(plan, month, &ids, &note).await, format!("accepted {what}"))
                }
            };
            stored.map_err(|error| to_tie_out_refusal(&error))?;
            let about =
                format!("the close of {}", CloseChecklist::join_name(&month.to_string(), &plan.company));
            self.audit_action(who, ("confirm", &words), &about, reason).await;
        }
        self.list_tie_outs(&scope).await
    }
}

fn check_acceptance(ask: &AcceptFindingsRequest) -> Result<(), Refusal> {
    let (reason, document) = (ask.reason.trim(), ask.document.trim());
    let why = if ask.findings.is_empty() {
        "choose at least one finding".to_owned()
    } else if reason.is_empty() && document.is_empty() && !ask.undo {
        "write why the difference may stay, or the number of the document as which it is booked".to_owned()
    } else if !document.is_empty() && (ask.findings.len() > 1 || ask.undo) {
        "a document's number is for one finding that is open".to_owned()
    } else if reason.chars().count().max(document.chars().count()) > REASON_MAX {
        format!("the text is longer than {REASON_MAX} characters; shorten it")
    } else {
        return Ok(());
    };
    Err(Refusal::Malformed(why))
}

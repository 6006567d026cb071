//! Finds out what a node that starts now would do with each order. A dry run reads the shops' polls and asks the orders' process, with the
//! same `since`, settings and hooks. It ends once an order has searched the ERP and has a plan.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use syncline_actors::decision::Effect;
use syncline_actors::entity::State;
use syncline_actors::envelope::Envelope;
use syncline_actors::letter::{ENTITY, Letter};
use syncline_actors::value::Value;
use syncline_base::clock::{Clock as _, SystemClock};
use syncline_books::TieOutPlan;
use syncline_connector::http::wire::SystemWire;
use syncline_connector::trial::TrialSession;
use syncline_ingress::source::SourceDef;
use syncline_integration::Integration;
use syncline_integration::dry_run::DryRun;
use syncline_integration::packages::AdviceSubject;

use crate::cli::progress::ProgressLine;
use crate::cli::trial::to_deps;

/// The message by which a source reports an order.
const REPORTED: &str = "order.reported";

/// A node's handling of an order. Those that need a person come first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum OrderAction {
    /// It books the order, although the ledger has an invoice for it.
    BookAgain,
    /// It opens an exception.
    Ask,
    /// It leaves the order out, because that is from before `since`.
    LeaveOut,
    /// The preview cannot say, because no poll reports the order.
    Unknown,
    /// It has found documents, and compares them once it knows the customer.
    Compare,
    /// It books the order: now, or when that is paid or shipped.
    Book,
    /// It takes over an invoice that the ERP has.
    TakeOver,
    /// It books nothing: a hook or the source leaves the order out, or that was cancelled unpaid.
    Skip,
}

/// The end of an order's dry run.
#[derive(Debug)]
pub(super) struct OrderForecast {
    pub(super) action: OrderAction,
    /// The question, or the reason for skipping it.
    pub(super) reason: Option<String>,
    /// The order as its source reports it.
    pub(super) order: Value,
}

/// The dry run of one company's orders.
pub(super) struct OrderDryRun<'a> {
    run: DryRun<'a>,
    /// The company's process for orders.
    process: String,
    /// The reasons why items of a poll would wait in quarantine, with their number.
    pub(super) quarantined: BTreeMap<String, usize>,
}

impl<'a> OrderDryRun<'a> {
    pub(super) fn new(integration: &'a Integration, plan: &TieOutPlan, wire: &'a SystemWire) -> Self {
        let session = TrialSession::new(&integration.connectors, to_deps(wire, false));
        Self {
            run: DryRun::new(integration, session, SystemClock.now()),
            process: plan.payments.replacen("payment", "order", 1),
            quarantined: BTreeMap::new(),
        }
    }

    /// Returns the forecast of each order that a source reports, by the order's key; `None` for an order of another company.
    pub(super) async fn run(
        &mut self,
        source: &SourceDef,
    ) -> Result<BTreeMap<String, Option<OrderForecast>>, String> {
        let progress = ProgressLine::start(format!("polling {}", source.name));
        let (mut reports, mut forecasts) = (BTreeMap::new(), BTreeMap::new());
        for item in self.run.read_all(source).await? {
            let (messages, refusal) = self.run.map_item(source, &item);
            let reported = messages.into_iter().filter(|one| one.body.name() == REPORTED);
            reports.extend(reported.map(|one| (one.subject.key().to_owned(), one)));
            if let Some(why) = refusal {
                *self.quarantined.entry(why).or_default() += 1;
            }
        }
        let count = reports.len();
        for (key, report) in reports {
            progress.set_message(format!("planning order {} of {count}", forecasts.len() + 1));
            forecasts.insert(key, self.plan_order(report).await?);
        }
        Ok(forecasts)
    }

    /// Gives a report to a new order, and answers its searches in the ERP.
    async fn plan_order(&mut self, message: Envelope) -> Result<Option<OrderForecast>, String> {
        let order = message.body.data().and_then(|report| report.get("order")).cloned().unwrap_or_default();
        let (subject, process) = (message.subject.clone(), &self.process);
        // A shop that sells for several companies reports to a process that chooses one.
        let is_wanted = |state: &State, effect: &Effect| match read_report(effect) {
            Some(letter) => letter.to.kind() == process,
            None => {
                &*effect.connector != ENTITY && matches!(read_text(state, "plan.next"), "search" | "identify")
            }
        };
        let followed = self.run.follow(vec![message], is_wanted).await;
        let rejection = followed.rejection.map(|(id, why)| format!("{id}: {why}"));
        let refusal = followed.refusal.map(|(of, why)| self.run.reword(&why, AdviceSubject::Connector(&of)));
        let write =
            followed.writes.first().map(|call| format!("`{call}` may write, so a preview does not call it"));
        if let Some(why) = rejection.or(refusal).or(write).or(followed.unreachable) {
            return Err(why);
        }
        let (id, state) =
            followed.records.last().ok_or_else(|| format!("there is no process for {subject}"))?;
        if state.pending.values().any(|effect| read_report(effect).is_some()) {
            return Ok(None);
        }
        let (action, reason) = classify(state);
        let reason = reason.map(|text| self.run.reword(text, AdviceSubject::Entity(id)));
        Ok(Some(OrderForecast { action, reason, order }))
    }
}

/// Returns the message of an effect that passes a report on.
fn read_report(effect: &Effect) -> Option<Letter> {
    let letter = (&*effect.connector == ENTITY).then(|| Letter::from_value(&effect.input).ok())?;
    letter.filter(|letter| letter.body.name() == REPORTED)
}

fn read_text<'s>(state: &'s State, field: &str) -> &'s str {
    state.field(field).and_then(Value::as_text).unwrap_or_default()
}

/// Names what an order is about to do, with the reason if it books nothing.
fn classify(state: &State) -> (OrderAction, Option<&str>) {
    let list_invoices = |field: &str| {
        let documents = state.field(field).and_then(Value::as_list).unwrap_or_default().iter();
        documents.filter(|one| one.get("kind").and_then(Value::as_text) == Some("invoice"))
    };
    if let Some(exception) = state.exceptions.values().next() {
        return (OrderAction::Ask, Some(&exception.summary));
    }
    let is_taken_over = list_invoices("books")
        .any(|own| list_invoices("found").any(|found| found.get("id") == own.get("id")));
    match (&*state.status, read_text(state, "plan.next")) {
        (_, "leave_out") => (OrderAction::LeaveOut, None),
        ("skipped" | "left_out", _) => (OrderAction::Skip, Some(read_text(state, "hook_reason"))),
        ("withdrawn", _) => (OrderAction::Skip, Some("It was cancelled before it was paid or shipped.")),
        (_, "identify") => (OrderAction::Compare, None),
        _ if is_taken_over => (OrderAction::TakeOver, None),
        _ => (OrderAction::Book, None),
    }
}

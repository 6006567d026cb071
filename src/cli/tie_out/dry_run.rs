//! Finds out what a node that starts now would do with each order. It runs the shops' polls and the orders' process as a node does, and so
//! asks the planner with the same `since`, settings and hooks. It answers only calls that read, and stops before the first write.

use std::collections::{BTreeMap, HashSet};

use serde::{Deserialize, Serialize};
use syncline_actors::decide::decide;
use syncline_actors::decision::Effect;
use syncline_actors::entity::State;
use syncline_actors::envelope::{Body, Envelope, Outcome, OutcomeClass};
use syncline_actors::letter::{ENTITY, Letter};
use syncline_actors::value::Value;
use syncline_base::clock::{Clock as _, SystemClock};
use syncline_books::TieOutPlan;
use syncline_connector::http::wire::SystemWire;
use syncline_connector::step_run::StepCall;
use syncline_connector::trial::TrialSession;
use syncline_ingress::rehearse::rehearse_page;
use syncline_ingress::source::SourceDef;
use syncline_integration::Integration;
use syncline_integration::packages::{AdviceSubject, PackageAdvice};
use syncline_model::hash::Hash;
use syncline_model::id::Epoch;
use syncline_model::record::Record;

use crate::cli::progress::ProgressLine;
use crate::cli::trial::to_deps;

/// The message by which a source reports an order.
const REPORTED: &str = "order.reported";

/// Maximum number of messages that one order gets. More means that its process reads in a circle.
const MESSAGES_MAX: usize = 16;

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

/// A node without a store, whose connectors only read.
pub(super) struct DryRun<'a> {
    integration: &'a Integration,
    session: TrialSession<'a, fn(&str) -> Option<String>>,
    advice: PackageAdvice,
    /// The company's process for orders.
    process: String,
    /// The reasons why items of a poll would wait in quarantine, with their number.
    pub(super) quarantined: BTreeMap<String, usize>,
}

impl<'a> DryRun<'a> {
    pub(super) fn new(integration: &'a Integration, plan: &TieOutPlan, wire: &'a SystemWire) -> Self {
        Self {
            integration,
            session: TrialSession::new(&integration.connectors, to_deps(wire, false)),
            advice: PackageAdvice::new(integration),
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
        let (reports, mut forecasts) = (self.poll(source).await?, BTreeMap::new());
        let count = reports.len();
        for (key, report) in reports {
            progress.set_message(format!("planning order {} of {count}", forecasts.len() + 1));
            forecasts.insert(key, self.plan_order(report).await?);
        }
        Ok(forecasts)
    }

    /// Reads a source from its start, and returns the newest report of each order.
    async fn poll(&mut self, source: &SourceDef) -> Result<BTreeMap<String, Envelope>, String> {
        let (mut reports, mut seen) = (BTreeMap::new(), HashSet::new());
        let Some(poll) = &source.poll else { return Ok(reports) };
        let (connector, operation) = poll.call.value.split_once('.').unwrap_or_default();
        let (subject, mut cursor) = (AdviceSubject::Source(&source.name), poll.start.clone());
        for number in 0.. {
            let input = Value::map([("cursor", cursor.clone()), ("page", Value::Int(number))]);
            let (asked_at, result) = (SystemClock.now(), self.read(connector, operation, input).await?);
            let page = rehearse_page(source, &self.integration.schemas, &cursor, &result, asked_at)
                .map_err(|why| self.advice.reword(&why, subject))?;
            let reported = page.envelopes.into_iter().filter(|one| one.body.name() == REPORTED);
            reports.extend(reported.map(|one| (one.subject.key().to_owned(), one)));
            for why in page.quarantined {
                *self.quarantined.entry(self.advice.reword(&why, subject)).or_default() += 1;
            }
            if !page.more {
                break;
            }
            if !seen.insert(Hash::of(page.next.to_json().as_bytes()).to_string()) {
                return Err(format!("`{}` leads to a page that was read before", poll.call.value));
            }
            cursor = page.next;
        }
        Ok(reports)
    }

    async fn read(&mut self, connector: &str, operation: &str, input: Value) -> Result<Value, String> {
        let found = self.integration.connectors.get(connector).and_then(|one| one.operations.get(operation));
        let Some(operation) = found.filter(|one| one.is_read).cloned() else {
            return Err(format!("`{connector}.{operation}` may write, so a preview does not call it"));
        };
        let call = StepCall { connector: connector.into(), operation, input, path: String::new() };
        let answer = self.session.run(&call).await.unwrap_or_else(|error| Err(error.to_string()));
        answer.map_err(|why| self.advice.reword(&why, AdviceSubject::Connector(connector)))
    }

    /// Gives a report to a new order, and answers its searches in the ERP.
    async fn plan_order(&mut self, mut message: Envelope) -> Result<Option<OrderForecast>, String> {
        let order = message.body.data().and_then(|report| report.get("order")).cloned().unwrap_or_default();
        let mut state = State::default();
        for _ in 0..MESSAGES_MAX {
            let subject = message.subject.clone();
            let process = self.integration.catalog.newest(subject.kind());
            let process = process.ok_or_else(|| format!("there is no process for {subject}"))?;
            let decision = decide(process, &state, &message).map_err(|why| format!("{subject}: {why}"))?;
            let (seq, changes, answer) = (state.seq + 1, decision.changes, decision.answer);
            let envelope = message.clone();
            state.fold(&Record { seq, epoch: Epoch(1), prev: Hash::default(), envelope, changes, answer });
            message.id = format!("preview-{seq}").into();
            // A shop that sells for several companies reports to a process that chooses one.
            if let Some(letter) = state.pending.values().find_map(read_report) {
                if letter.to.kind() != self.process {
                    return Ok(None);
                }
                (state, message.subject, message.body) = (State::default(), letter.to, letter.body);
                continue;
            }
            let is_searching = matches!(read_text(&state, "plan.next"), "search" | "identify");
            let Some(call) = state.pending.values().find(|one| is_searching && &*one.connector != ENTITY)
            else {
                let (action, reason) = classify(&state);
                let reason = reason.map(|text| self.advice.reword(text, AdviceSubject::Entity(&subject)));
                return Ok(Some(OrderForecast { action, reason, order }));
            };
            let result = self.read(&call.connector, &call.operation, call.input.clone()).await?;
            let (effect, class) = (call.id, OutcomeClass::Ok);
            message.body = Body::Outcome(Outcome {
                effect,
                class,
                result,
                detail: "".into(),
                status: None,
                attempts: 1,
            });
        }
        Err(format!("{} does not come to a plan", message.subject))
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

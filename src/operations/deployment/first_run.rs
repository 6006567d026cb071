//! Leads a node from the choice of its systems to its go-live. Each step is a deployment of files.

use std::sync::atomic::Ordering;
use std::time::Duration;

use futures::FutureExt as _;
use syncline_actors::envelope::Envelope;
use syncline_actors::value::Value;
use syncline_api::{
    DeployRequest, DeploymentReview, FirstRun, Money, OperateConnections as _, OperateDeployments as _,
    OperateFirstRun, OrderPreview, PlannedOrder, PlannedOutlook, Principal, Refusal, SetupFinding,
    SystemChoice, SystemLack,
};
use syncline_connector::step_run::StepCall;
use syncline_integration::dry_run::{
    DocumentEnd, DocumentPlan, DryRun, NodeReader, REPORTED, RecentDocuments, backdate,
};
use syncline_integration::first_run::{self, SHIPPED};
use syncline_integration::{Files, Integration, package};
use syncline_model::money::MoneyAmount;
use tokio::runtime::Handle;
use tokio::time::Instant;

use super::connection_test::clean_text;
use super::run_blocking;
use crate::OperationsService;

/// A preview makes no request after this time. The orders that are left are then shown as not known.
const PREVIEW_TIME: Duration = Duration::from_mins(2);

#[syncline_macros::async_impl]
impl OperateFirstRun for OperationsService {
    fn is_live(&self) -> bool {
        self.connections.choice.is_none()
    }

    fn show_first_run(&self) -> FirstRun {
        let choice = self.connections.choice.clone().unwrap_or_default();
        FirstRun {
            offers: SHIPPED.get().map_or_default(|shipped| (shipped.list_offers)()),
            zones: first_run::list_zones(),
            systems: self.connections.connectors.keys().map(ToString::to_string).collect(),
            today: first_run::format_day_in(&choice.zone, self.clock.now()),
            choice,
        }
    }

    async fn choose_systems(
        &self,
        who: &Principal,
        choice: SystemChoice,
    ) -> Result<DeploymentReview, Refusal> {
        self.check_not_live(who)?;
        let shipped =
            SHIPPED.get().ok_or_else(|| Refusal::Conflict("This program has no packages.".to_owned()))?;
        if !first_run::list_zones().contains(&choice.zone) {
            return Err(Refusal::Malformed("Choose your time zone.".to_owned()));
        }
        // New files would drop them, and with them any policy.
        if self.files.keys().any(|name| name.starts_with("rights/") || name.starts_with("people/")) {
            let why = "This integration has rights of its own. Change its systems with `syncline add`.";
            return Err(Refusal::Conflict(why.to_owned()));
        }
        let reason = format!("Chose the systems {}", choice.packages.join(", "));
        let files = run_blocking(move || (shipped.write_files)(&choice).map_err(Refusal::Malformed)).await?;
        self.submit_files(who, &files, reason).await
    }

    async fn preview_orders(&self, who: &Principal) -> Result<Option<OrderPreview>, Refusal> {
        self.check_not_live(who)?;
        self.connections.previewing.poll(String::new(), self.clone().build_preview()).await
    }

    async fn go_live(&self, who: &Principal, since: &str) -> Result<DeploymentReview, Refusal> {
        self.check_not_live(who)?;
        if self.connections.connectors.is_empty() {
            return Err(Refusal::Conflict("Choose your systems first.".to_owned()));
        }
        for system in self.connections.connectors.keys() {
            let connection = self.show_connection(system).await?;
            if !connection.is_ready() {
                return Err(Refusal::Conflict(format!("Connect {} first.", connection.title)));
            }
        }
        let files = first_run::go_live(&self.files, since).map_err(Refusal::Malformed)?;
        self.submit_files(who, &files, format!("Went live with the orders from {since} on")).await
    }
}

impl OperationsService {
    fn check_not_live(&self, who: &Principal) -> Result<(), Refusal> {
        self.check_admin(who)?;
        if self.is_live() { Err(Refusal::Conflict("Syncline is live already.".to_owned())) } else { Ok(()) }
    }

    async fn submit_files(
        &self,
        who: &Principal,
        files: &Files,
        reason: String,
    ) -> Result<DeploymentReview, Refusal> {
        let (files, instead_of) =
            (package::pack(files).map_err(Refusal::Conflict)?, self.config_hash.clone());
        self.submit_deployment(who, DeployRequest::Apply { files, instead_of, reason }).await
    }

    async fn build_preview(self) -> Result<OrderPreview, Refusal> {
        let (service, runtime) = (self.clone(), Handle::current());
        let planned = run_blocking(move || {
            let integration = service.to_reader().read_in_force(&service.files)?;
            let (integration, end) =
                (backdate(&integration).unwrap_or(integration), Instant::now() + PREVIEW_TIME);
            let read = |call: &StepCall| {
                if Instant::now() > end || service.leaving.load(Ordering::Relaxed) {
                    return Err("time has run out".to_owned());
                }
                service.read_for_trial(&runtime, call, end)
            };
            let run = DryRun::within_node(&integration, NodeReader(&read), service.clock.now());
            Ok(service.plan_recent_orders(&integration, run).now_or_never().expect("a node's reader blocks"))
        });
        let planned = planned.await?;
        Ok(OrderPreview { lacks: self.list_lacks().await, ..planned })
    }

    async fn plan_recent_orders(&self, integration: &Integration, mut run: DryRun<'_>) -> OrderPreview {
        let mut preview = OrderPreview::default();
        for source in integration.sources.values().filter(|source| source.poll.is_some()) {
            let mut sends = source.messages.values().flat_map(|rule| &rule.send);
            if !sends.any(|send| send.process.value == "order") {
                continue;
            }
            let recent = run.read_recent(source).await.unwrap_or_else(|why| {
                preview.gaps.push(format!(
                    "The orders of {} cannot be read: {}",
                    source.title,
                    self.hide_keys(&why)
                ));
                RecentDocuments::default()
            });
            if recent.is_cut {
                preview.gaps.push(format!("{} has newer orders than these.", source.title));
            }
            for item in recent.items.into_iter().rev() {
                let (messages, _) = run.map_item(source, &item);
                let plan = run.plan(source, item).await;
                preview.orders.extend(self.describe_plan(&messages, plan));
            }
        }
        preview
    }

    async fn list_lacks(&self) -> Vec<SystemLack> {
        let (context, mut lacks) = (&self.connections, Vec::new());
        for (connector, fields) in context.connectors.values().zip(context.list_fields().values()) {
            let test = self.run_test((connector, fields), None).await;
            let failure = test.failure.map(|reason| SetupFinding { reason, ..SetupFinding::default() });
            lacks.extend(failure.map_or(test.findings, |failure| vec![failure]).into_iter().map(|finding| {
                SystemLack { system: connector.name.to_string(), title: connector.title.to_string(), finding }
            }));
        }
        lacks
    }

    /// Returns `None` for a document that is no order and would not stop.
    fn describe_plan(&self, messages: &[Envelope], plan: DocumentPlan) -> Option<PlannedOrder> {
        let report = messages.iter().find(|message| message.body.name() == REPORTED);
        let order = report.and_then(|message| message.body.data()?.get("order"));
        let outlook = match plan.end {
            DocumentEnd::Stops(stop) => PlannedOutlook::Stops(self.hide_keys(&stop.reason)),
            _ if order.is_none() => return None,
            DocumentEnd::Unfinished(why) => PlannedOutlook::Unknown(self.hide_keys(&why)),
            DocumentEnd::Writes(operations) => PlannedOutlook::Books(operations),
            DocumentEnd::NeedsHistory | DocumentEnd::Rests => PlannedOutlook::Rests,
        };
        let read = |path: &str| order?.path(path);
        let read_money = |path| {
            let money = MoneyAmount::from_value(read(path)?)?.round();
            Some(Money { value: money.amount.to_string(), currency: money.currency().to_owned() })
        };
        Some(PlannedOrder {
            number: read("number").map_or(plan.name, Value::to_plain_text),
            date: read("date").map_or_default(Value::to_plain_text),
            customer: read("customer.name").map_or_default(Value::to_plain_text),
            tax: read_money("tax"),
            total: read_money("total"),
            outlook,
        })
    }

    fn hide_keys(&self, text: &str) -> String {
        let context = &self.connections;
        context.connectors.values().fold(text.to_owned(), |text, connector| {
            let fields = context.list_fields().get(&*connector.name).map_or(&[][..], Vec::as_slice);
            clean_text(&text, connector, fields, &*context.lookup)
        })
    }
}

//! Lists the orders that a go-live would meet, grouped by what a node would do with them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;
use syncline_books::{FindingDocument, LedgerOrder, OrderOutlook, SystemPart, TieOutPlan};
use syncline_connector::http::wire::SystemWire;
use syncline_integration::Integration;
use syncline_model::money::MoneyAmount;

use super::dry_run::{OrderAction, OrderDryRun, OrderForecast};
use super::strays::may_belong_to;
use super::text::group_digits;
use crate::cli::CliError;
use crate::cli::output::{Printer, note, wrap};

/// An order as the ledger has it, with what a node would do.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct PreviewedOrder {
    #[serde(flatten)]
    ledger: LedgerOrder,
    action: OrderAction,
    reason: Option<String>,
    /// For an order without an invoice, the invoices of no order that have its amount or mention its number.
    possible_invoices: Vec<String>,
}

impl PreviewedOrder {
    fn new(mut ledger: LedgerOrder, action: OrderAction, reason: Option<String>) -> Self {
        // Programs take `uninvoiced` as the advice to invoice by hand.
        if ledger.outlook == OrderOutlook::Uninvoiced && action != OrderAction::LeaveOut {
            ledger.outlook = OrderOutlook::NotDue;
        }
        let is_twice = action == OrderAction::Book && !ledger.invoices.is_empty();
        let action = if is_twice { OrderAction::BookAgain } else { action };
        Self { ledger, action, reason, possible_invoices: Vec::new() }
    }

    /// Returns true if the advice of its action would lead to a second invoice, should a possible one be its own.
    fn is_doubtful(&self) -> bool {
        !self.possible_invoices.is_empty() && matches!(self.action, OrderAction::Book | OrderAction::LeaveOut)
    }

    /// Only the orders that Syncline leaves out are told apart by the ledger.
    fn to_group(&self) -> (bool, OrderAction, Option<OrderOutlook>) {
        let is_first = self.is_doubtful() || self.action == OrderAction::BookAgain;
        let is_told_apart = self.action == OrderAction::LeaveOut && !self.is_doubtful();
        (!is_first, self.action, is_told_apart.then_some(self.ledger.outlook))
    }

    fn describe_group(&self) -> &'static str {
        match (self.action, self.ledger.outlook) {
            (OrderAction::BookAgain, _) => {
                "Invoiced, but Syncline does not find the invoice. Unless that is its own, it would issue a second one: move `since` past these orders, or leave them out with the hook `skip_order`."
            }
            (OrderAction::Book, _) if self.is_doubtful() => {
                "Perhaps invoiced: an invoice marked `?` belongs to no order, and has this order's amount or number. If it is for this order, Syncline would invoice the order again: move `since` past it, or leave it out with the hook `skip_order`."
            }
            (OrderAction::LeaveOut, _) if self.is_doubtful() => {
                "From before `since`, and perhaps invoiced: an invoice marked `?` belongs to no order, and has this order's amount or number. Check it before you invoice the order. If the order is first paid or shipped later, Syncline would invoice it again."
            }
            (OrderAction::Ask, _) => "Syncline asks a person about these before it books them.",
            (OrderAction::LeaveOut, OrderOutlook::Uninvoiced) => {
                "Paid or shipped before `since`, without an invoice. Invoice these by hand: Syncline leaves them out."
            }
            (OrderAction::LeaveOut, OrderOutlook::OtherAmount) => {
                "From before `since`, and invoiced with another amount. Syncline leaves these out until they change."
            }
            (OrderAction::LeaveOut, OrderOutlook::Invoiced) => {
                "From before `since`, and invoiced. Syncline leaves these out until they change."
            }
            (OrderAction::LeaveOut, OrderOutlook::NotDue) => {
                "From before `since`. Not invoiced yet: Syncline leaves these out until they are paid or shipped."
            }
            (OrderAction::Unknown, _) => {
                "No poll has reported these, so the preview cannot plan them. Syncline may still book them."
            }
            (OrderAction::Compare, _) => {
                "The ERP has documents with these numbers. Syncline takes them over if customer and amount fit, and otherwise asks."
            }
            (OrderAction::Book, _) => {
                "Syncline books these, and invoices each once it is paid or shipped. Do not invoice them yourself."
            }
            (OrderAction::TakeOver, _) => "Invoiced. Syncline takes the invoice over, and books what is new.",
            (OrderAction::Skip, _) => "Syncline books nothing for these.",
        }
    }
}

/// Returns the earliest time from which a shop is read.
pub(super) fn find_since(integration: &Integration, plan: &TieOutPlan) -> Option<Timestamp> {
    let shops =
        plan.systems.iter().filter(|one| matches!(one.part, SystemPart::Shop | SystemPart::SharedShop));
    let starts =
        shops.flat_map(|shop| &shop.sources).filter_map(|name| integration.starts.get(name.as_str()));
    starts.filter_map(|start| Timestamp::parse(start)).min()
}

/// Returns the orders that are open in the ledger or that a node would act on, those that need a person first.
pub(super) async fn preview(
    integration: &Integration,
    plan: &TieOutPlan,
    orders: Vec<LedgerOrder>,
    strays: &[FindingDocument],
    wire: &SystemWire,
) -> Result<Vec<PreviewedOrder>, CliError> {
    let (mut run, mut previewed, mut others) =
        (OrderDryRun::new(integration, plan, wire), Vec::new(), orders);
    for (place, shop) in plan
        .systems
        .iter()
        .enumerate()
        .filter(|(_, one)| matches!(one.part, SystemPart::Shop | SystemPart::SharedShop))
    {
        let sources = shop.sources.iter().filter_map(|name| integration.sources.get(name.as_str()));
        let (mut forecasts, mut since) = (BTreeMap::new(), None);
        for source in sources.filter(|source| source.poll.is_some()) {
            let read = Box::pin(run.run(source)).await;
            let refuse = |why| CliError::input(format!("cannot plan the orders of {}: {why}", shop.title));
            forecasts.extend(read.map_err(refuse)?);
            since = integration.starts.get(&*source.name).and_then(|start| Timestamp::parse(start)).or(since);
        }
        for order in others.extract_if(.., |order| order.place == place) {
            let (action, reason) = match forecasts.remove(&order.key) {
                Some(Some(forecast)) => (forecast.action, forecast.reason),
                Some(None) => continue,
                None if since.is_some_and(|since| order.placed_at < since) => (OrderAction::LeaveOut, None),
                None => (OrderAction::Unknown, None),
            };
            previewed.push(PreviewedOrder::new(order, action, reason));
        }
        // These are older than the days that the tie-out reads, or the shop's figures do not count them as sales yet.
        previewed.extend(forecasts.into_values().flatten().map(|forecast| {
            PreviewedOrder::new(describe_unread(&forecast, &shop.title), forecast.action, forecast.reason)
        }));
    }
    for (why, count) in &run.quarantined {
        note(wrap(&format!("{count} of the orders would wait in quarantine: {why}"), 0));
    }
    let is_idle = |action| matches!(action, OrderAction::LeaveOut | OrderAction::Unknown | OrderAction::Skip);
    previewed.retain(|one| one.ledger.is_open || !is_idle(one.action));
    for order in previewed.iter_mut().filter(|one| one.ledger.invoices.is_empty()) {
        let possible = strays.iter().filter(|invoice| may_belong_to(invoice, &order.ledger));
        order.possible_invoices = possible.map(|invoice| invoice.number.clone()).collect();
    }
    previewed.sort_by_cached_key(|one| (one.to_group(), one.ledger.placed.clone()));
    Ok(previewed)
}

fn describe_unread(forecast: &OrderForecast, system: &str) -> LedgerOrder {
    let read = |path| forecast.order.path(path).map_or_default(Value::to_plain_text);
    let total = forecast.order.get("total").and_then(MoneyAmount::from_value);
    LedgerOrder {
        system: system.to_owned(),
        number: read("number"),
        placed: read("date"),
        total: total.map_or_default(|total| total.round().amount.to_string()),
        currency: read("total.currency"),
        ..LedgerOrder::default()
    }
}

pub(super) fn render(orders: &[PreviewedOrder], from: &str, out: Printer) -> String {
    let to_row = |PreviewedOrder { ledger: one, possible_invoices, .. }: &PreviewedOrder| {
        let total = format!("{} {}", group_digits(&one.total), one.currency);
        let possible = possible_invoices.iter().map(|number| format!("{number}?"));
        let invoices: Vec<_> = one.invoices.iter().cloned().chain(possible).collect();
        [one.system.clone(), one.number.clone(), one.placed.clone(), total, invoices.join(" ")]
    };
    let groups = orders.chunk_by(|one, other| one.to_group() == other.to_group()).map(|group| {
        let table =
            out.render_table(&["system", "order", "placed", "total", "invoices"], group.iter().map(to_row));
        let reasons = group.iter().filter_map(|one| {
            let (order, reason) = (format!("order {}", one.ledger.number), one.reason.as_ref()?);
            Some(if reason.starts_with(&order) { reason.clone() } else { format!("{order}: {reason}") })
        });
        let lines = [wrap(group[0].describe_group(), 0), table].into_iter();
        lines.chain(reasons.map(|reason| wrap(&reason, 0))).collect::<Vec<_>>().join("\n")
    });
    let head =
        format!("Orders that a go-live would meet: {}. The ledger was read from {from}.", orders.len());
    [head].into_iter().chain(groups).collect::<Vec<_>>().join("\n\n")
}

//! An order of a shop or CRM: it is booked, taxed, delivered and invoiced, and follows its payments, refunds and cancellation.
//!
//! Its system reports all that it knows whenever something changes. The planner compares that with the order's books, and says what is
//! still to be posted. The order makes one call, records it in its books, and plans again, until it rests or needs a person:
//!
//! ```text
//! report ─► plan ─► posting ─► record ─► plan ─► awaiting_shipment ─► awaiting_payment ─► paid ─► completed
//!            │         └► refused          └► awaiting_refund, reversed, withdrawn ─► cancelled
//!            └► held, asking, waiting, skipped
//! ```
//! This file has every input, and then the stages of a plan. `config/packages/order-to-cash/processes/order.yaml` has the holds, deadlines
//! and texts.
#![warn(clippy::wildcard_enum_match_arm)]

mod calls;
mod deals;
mod deliveries;
mod facts;
mod fields;
mod given;
mod late_changes;
mod letters;
mod moves;
mod questions;
mod report;
mod results;
mod shipments;
mod skus;
mod stops;
#[cfg(test)]
mod tests;
mod vocabulary;
mod warehouse;

use syncline_books::PostingKind;
use syncline_model::value::Value;

pub(crate) use self::fields::Order;
use self::fields::{OrderStep as Step, OrderTopic as Topic, PlannedAction as Action};
use self::given::OrderTurn;
use self::moves::{GUARDED, Moved, OUT_OF_TURN, PLAN, STAY, Staged, enter};
use self::report::OrderReport;
pub(crate) use self::stops::OrderStop;
use self::vocabulary::OrderStatus::{
    self, Asking, AwaitingPayment, AwaitingRefund, AwaitingShipment, BookedByHand, Cancelled, Completed,
    Held, Invoiced, LeftOut, New, Paid, Posting, Refused, Reversed, Skipped, Waiting, Withdrawn,
};
use self::vocabulary::{OrderAnswer, OrderCall, OrderDue, OrderMessage, OrderOutcome};
use crate::commerce::{InvoiceStanding, OrderClaim};
use crate::rules::data::Word as _;
use crate::rules::{CallEnd, Funds, GivenSignature, Kept, RuleResult, Ruled, Rules, Turn, require};

const CAN_CANCEL: &str = "can_cancel";

impl Rules for Order {
    const NAME: &'static str = "order";
    const EDITION: u32 = 2;
    const GIVEN: &'static [GivenSignature] = given::SIGNATURES;
    const FIGURES: &'static [&'static str] = &[CAN_CANCEL];

    type Status = OrderStatus;
    type Message = OrderMessage;
    type Call = OrderCall;
    type Outcome = OrderOutcome;
    type Due = OrderDue;
    type Answer = OrderAnswer;

    fn start(fields: &Value, message: &OrderMessage) -> RuleResult<Option<Self>> {
        let OrderMessage::Reported(report) = message else { return Ok(None) };
        Self::from_report(fields, report).map(Some)
    }

    /// An order stays `new` while a hook fails on its first report. After a restore, its invoice may write by then, which waits for a person.
    fn note_early(fields: &Value, message: OrderMessage, turn: &Turn<'_>) -> RuleResult<Option<Value>> {
        if let OrderMessage::InvoiceChanged(_) = message {
            return require(None, "invoice");
        }
        let OrderMessage::Shipped(tracking) = message else { return Ok(None) };
        deliveries::note_early_shipment(fields, &tracking, turn).map(Some)
    }

    fn on_message(&mut self, status: OrderStatus, message: OrderMessage, turn: &mut Turn<'_>) -> Ruled<Self> {
        self.decide(status, turn, |order, turn| order.take_message(message, turn))
    }

    fn on_outcome(&mut self, status: OrderStatus, outcome: OrderOutcome, turn: &mut Turn<'_>) -> Ruled<Self> {
        self.decide(status, turn, |order, turn| order.take_outcome(outcome, turn))
    }

    fn on_due(&mut self, status: OrderStatus, due: OrderDue, turn: &mut Turn<'_>) -> Ruled<Self> {
        self.decide(status, turn, |order, turn| order.take_due(due, turn))
    }

    fn on_answer(&mut self, status: OrderStatus, answer: OrderAnswer, turn: &mut Turn<'_>) -> Ruled<Self> {
        self.decide(status, turn, |order, turn| order.take_answer(answer, turn))
    }

    fn reconsider(&mut self, status: OrderStatus, turn: &mut Turn<'_>) -> Ruled<Self> {
        self.decide(status, turn, |_, _| Ok(if status == Posting { STAY } else { PLAN }))
    }

    fn enter(&self, status: OrderStatus, turn: &mut Turn<'_>) -> RuleResult<()> {
        match status {
            Posting => self.make_call(&mut OrderTurn::new(status, turn)?),
            Waiting => self.ask_customer_sync(turn),
            Held => self.tell_status(self.hook_reason.as_ref(), &mut OrderTurn::new(status, turn)?),
            Asking => self.doubt_stock(turn),
            BookedByHand => {
                self.settle_credit(self.promised.as_ref().map(Funds::zero), turn);
                Ok(())
            }
            New | Invoiced | Refused | Skipped | AwaitingShipment | AwaitingPayment | AwaitingRefund
            | Paid | Reversed | Withdrawn | Completed | Cancelled | LeftOut => Ok(()),
        }
    }

    fn repeat(&self, status: OrderStatus, turn: &mut Turn<'_>) -> RuleResult<()> {
        self.enter(status, turn)?;
        self.announce_invoice(&mut OrderTurn::new(status, turn)?)
    }

    fn compute_figures(&self, status: OrderStatus) -> RuleResult<Value> {
        Ok(Value::map([(CAN_CANCEL, self.can_cancel(status).into())]))
    }

    fn find_request(status: OrderStatus, fields: &Value) -> Option<&'static str> {
        Step::parse(fields.get("step")?.as_text()?).filter(|_| status == Posting)?.name_letter()
    }

    fn find_end(status: OrderStatus) -> Option<OrderStatus> {
        match status {
            Paid => Some(Completed),
            Reversed | Withdrawn => Some(Cancelled),
            Skipped => Some(LeftOut),
            New | Posting | Invoiced | Waiting | Held | Refused | Asking | AwaitingShipment
            | AwaitingPayment | AwaitingRefund | Completed | BookedByHand | Cancelled | LeftOut => None,
        }
    }
}

// ---- the inputs ----

impl Order {
    /// An order that rests plans again after any news. One that is busy or held notes it for its next plan.
    fn take_message(&mut self, message: OrderMessage, turn: &mut OrderTurn<'_, '_>) -> Moved {
        let (status, is_resting) = (turn.status, self.is_resting(turn.status));
        let (after_news, step) = (if is_resting { PLAN } else { STAY }, self.step);
        Ok(match message {
            OrderMessage::Reported(report) => self.take_report(report, turn)?,
            OrderMessage::Recheck if status == Skipped => self.edit(turn)?,
            OrderMessage::Cancel { reason } if status == Held => {
                (self.cancel_reason, self.cancelled_on) = (Some(reason), Some(turn.today));
                self.edit(turn)?
            }
            OrderMessage::Cancel { reason } if self.can_cancel(status) => {
                (self.cancel_reason, self.cancelled_on, self.found) = (Some(reason), Some(turn.today), None);
                PLAN
            }
            OrderMessage::TakeBack { date } if status == Asking => {
                let is_possible = (self.sale.date..=turn.today).contains(&date);
                if self.plan.topic == Some(Topic::Return) && is_possible {
                    self.take_back(date, turn)?
                } else {
                    GUARDED
                }
            }
            OrderMessage::Shipped(tracking) => {
                self.note_shipment(tracking, turn);
                after_news
            }
            // While a reading is under way the change waits, since that reading may be older.
            OrderMessage::DeliveryChanged { at } if status != Posting => {
                self.note_delivery_change(at);
                let was_unread =
                    status == Refused && matches!(step, Step::ReadDeliveries | Step::ReadWarehouse);
                let may_answer = status == Asking
                    && self.is_shipped_by_warehouse()
                    && matches!(self.plan.topic, Some(Topic::Return | Topic::Stock));
                if was_unread || may_answer { PLAN } else { after_news }
            }
            OrderMessage::Claim(claim) => self.take_claim(&claim, turn)?,
            OrderMessage::InvoiceChanged(change) => {
                self.note_standing(change.status, turn);
                after_news
            }
            OrderMessage::CustomerSynced { record, id }
                if is_resting && matches!(status, Waiting | Asking) && self.is_synced_as(&record) =>
            {
                self.identify(Some(id))
            }
            OrderMessage::DebtorFound { id } if status == Posting && step == Step::Identify => {
                self.customer_id = Some(id);
                PLAN
            }
            OrderMessage::DebtorRefused { why } if status == Posting && step == Step::Identify => {
                self.refuse(why)
            }
            OrderMessage::CreditJudged { refusal: None }
                if matches!(status, Posting | Held) && step == Step::CreditCheck =>
            {
                self.granted = Some(self.sale.digest_release());
                PLAN
            }
            OrderMessage::CreditJudged { refusal: Some(why) }
                if status == Posting && step == Step::CreditCheck =>
            {
                self.hold(Step::CreditCheck, why)
            }
            OrderMessage::PaymentBooked if status == Posting && step == Step::Payment => self.record(turn)?,
            OrderMessage::Cancel { .. }
            | OrderMessage::DeliveryChanged { .. }
            | OrderMessage::CustomerSynced { .. } => GUARDED,
            OrderMessage::Recheck
            | OrderMessage::TakeBack { .. }
            | OrderMessage::DebtorFound { .. }
            | OrderMessage::DebtorRefused { .. }
            | OrderMessage::CreditJudged { .. }
            | OrderMessage::PaymentBooked => OUT_OF_TURN,
        })
    }

    /// A hold stays open unless the report has changed in more than its time.
    fn take_report(&mut self, mut report: Kept<OrderReport>, turn: &OrderTurn<'_, '_>) -> Moved {
        report::keep_first_amounts(&mut report, &self.report);
        let is_news =
            matches!(turn.status, Held | Refused | Asking) && given::is_news(turn, &report, &self.report)?;
        (self.report, self.found) = (report, None);
        match turn.status {
            New | Skipped => self.edit(turn),
            Held if is_news => self.edit(turn),
            Refused if is_news => Ok(self.try_again()),
            Asking if self.plan.topic == Some(Topic::Balance) => self.edit(turn),
            Asking if is_news || self.is_resting(Asking) => Ok(PLAN),
            Waiting | AwaitingShipment | AwaitingPayment | AwaitingRefund | Paid | Reversed | Withdrawn => {
                Ok(PLAN)
            }
            Posting | Invoiced | Held | Refused | Asking => Ok(STAY),
            Completed | BookedByHand | Cancelled | LeftOut => Ok(OUT_OF_TURN),
        }
    }

    /// A transfer that pays for what is not invoiced yet makes the invoice due, and gets its answer after that.
    fn take_claim(&mut self, claim: &OrderClaim, turn: &mut OrderTurn<'_, '_>) -> Moved {
        let is_prepayment = turn.status != Skipped && self.is_prepayment(claim);
        if !is_prepayment && self.invoice.is_none() {
            return Ok(GUARDED);
        }
        let payment = require(turn.sender(), "sender")?;
        if !is_prepayment {
            self.answer_claim(payment, turn);
            return Ok(STAY);
        }
        self.claims.push(payment);
        self.prepaid_on.get_or_insert(claim.date);
        Ok(if self.is_resting(turn.status) { self.search_again() } else { STAY })
    }

    fn take_outcome(&mut self, outcome: OrderOutcome, turn: &mut OrderTurn<'_, '_>) -> Moved {
        use OrderOutcome as Ended;
        let record = |order: &mut Self, (), turn: &mut OrderTurn<'_, '_>| order.record(turn);
        match outcome {
            Ended::FindDocuments(reply) => self.end_step(Step::Search, reply, turn, Self::keep_documents),
            Ended::FindCustomer(reply) => self.end_step(Step::FindCustomer, reply, turn, Self::keep_customer),
            Ended::CalculateTax(reply) => self.end_step(Step::CalculateTax, reply, turn, Self::keep_tax),
            Ended::VoidTax(reply) => self.end_step(Step::VoidTax, reply, turn, Self::forget_tax),
            Ended::BookOrder(reply) => self.end_step(Step::SalesOrder, reply, turn, Self::keep_sales_order),
            Ended::CorrectAddress(reply) => {
                self.end_step(Step::Address, reply, turn, |order, (), _| Ok(order.note_address()))
            }
            Ended::ReduceOrder(reply) => self.end_step(Step::Reduction, reply, turn, record),
            Ended::CancelOrder(reply) => self.end_step(Step::Closing, reply, turn, record),
            Ended::IssueInvoice(reply) => self.end_step(Step::Invoice, reply, turn, Self::keep_invoice),
            Ended::BookPayment(reply) => self.end_step(Step::OwnPayment, reply, turn, Self::keep_own_payment),
            Ended::PassPayment(reply) => self.end_step(Step::Payment, reply, turn, Self::keep_receipt),
            Ended::ShipOrder(reply) => {
                // Even a shipment that nobody waits for any more must be stopped if the order is cancelled.
                if let CallEnd::Ok(shipment) = &reply {
                    self.note_request(shipment);
                }
                self.end_step(Step::ShipOrder, reply, turn, |_, _, _| Ok(PLAN))
            }
            Ended::StopShipment(reply) => self.end_step(Step::StopShipment, reply, turn, Self::keep_stop),
            Ended::ReadDeliveries(reply) => {
                self.doubt_addresses();
                self.end_step(Step::ReadDeliveries, reply, turn, Self::keep_delivery)
            }
            Ended::ReadWarehouse(reply) => {
                self.end_step(Step::ReadWarehouse, reply, turn, Self::keep_delivery)
            }
            Ended::TellShop(reply) => {
                self.end_step(Step::TellShop, reply, turn, |order, (), _| Ok(order.note_told()))
            }
            Ended::DeliverOrder(reply) => self.end_step(Step::Delivery, reply, turn, record),
            Ended::DeliverGoods(reply) => self.end_step(Step::PartDelivery, reply, turn, record),
            Ended::ReturnOrder(reply) => self.end_step(Step::Return, reply, turn, record),
            Ended::ReturnGoods(reply) => self.end_step(Step::PartReturn, reply, turn, record),
        }
    }

    /// Takes the end of the call of `step`. A failure that is out of turn opens an exception, from which a person repeats the call.
    fn end_step<T>(
        &mut self,
        step: Step,
        reply: CallEnd<T>,
        turn: &mut OrderTurn<'_, '_>,
        keep: impl FnOnce(&mut Self, T, &mut OrderTurn<'_, '_>) -> Moved,
    ) -> Moved {
        let is_awaited = turn.status == Posting && self.step == step;
        if is_awaited && step.is_document() && turn.has_leftover {
            self.note_leftover()?;
        }
        Ok(match reply {
            CallEnd::Ok(result) if is_awaited => keep(self, result, turn)?,
            CallEnd::Ok(_) => STAY,
            CallEnd::Failed(_) | CallEnd::Dead(_) if !is_awaited => OUT_OF_TURN,
            // The payment then goes to the invoice like any other, which finds what is booked of it, and asks a person if need be.
            CallEnd::Failed(_) | CallEnd::Dead(_) if step == Step::OwnPayment => {
                (self.paying, self.step) = (None, Step::Idle);
                self.record(turn)?
            }
            CallEnd::Failed(_) if matches!(step, Step::Payment | Step::VoidTax | Step::StopShipment) => {
                OUT_OF_TURN
            }
            CallEnd::Failed(why) if step.is_document() && self.awaits_items(&why, turn)? => {
                self.items_since.get_or_insert_with(|| turn.now());
                self.wait_for(Step::Items)
            }
            CallEnd::Failed(why) => self.refuse(given::describe_refusal(turn, &why, &self.sale)?),
            // After a restore, a refusal counts as dead, since the call may have been made before.
            CallEnd::Dead(why) if step.is_about_stock() || step == Step::Address => self.refuse(why),
            CallEnd::Dead(_) => OUT_OF_TURN,
        })
    }

    fn take_due(&mut self, due: OrderDue, turn: &OrderTurn<'_, '_>) -> Moved {
        Ok(match due {
            OrderDue::Items => PLAN,
            OrderDue::Customer => self.ask(self.ask_about_customer(turn)?),
            OrderDue::SkuRow if self.map_skus(turn)? => self.search_again(),
            OrderDue::SkuRow => STAY,
            OrderDue::Refund => self.ask(self.ask_about_refund(turn)?),
            OrderDue::End => Self::find_end(turn.status).map_or(OUT_OF_TURN, enter),
        })
    }

    /// The file offers each answer only for the topics that it fits.
    fn take_answer(&mut self, answer: OrderAnswer, turn: &mut OrderTurn<'_, '_>) -> Moved {
        use OrderAnswer as Answer;
        let is_general = matches!(answer, Answer::Retry | Answer::BookedByHand | Answer::Release);
        if !is_general && turn.status != Asking {
            return Ok(OUT_OF_TURN);
        }
        Ok(match answer {
            Answer::Retry if turn.status == Held => self.edit(turn)?,
            Answer::Retry => self.try_again(),
            Answer::BookedByHand => self.take_as_booked(turn)?,
            Answer::Release if turn.status == Held => self.release(turn)?,
            Answer::Release => OUT_OF_TURN,
            Answer::Agree if self.plan.topic == Some(Topic::Leftover) => {
                self.leftovers.clear();
                PLAN
            }
            Answer::Agree => self.record(turn)?,
            Answer::PassOver => self.pass_documents_over(turn)?,
            Answer::GoodsBack => self.take_back(turn.today, turn)?,
            Answer::KeepWaiting => PLAN,
            Answer::SkipSync => self.identify(None),
            Answer::ShipmentReleased => {
                self.shipment_id.clone_from(&self.stopped_id);
                PLAN
            }
            Answer::KeepShipment => {
                self.most_sent = 0.into();
                PLAN
            }
            Answer::KeepMoney => enter(Completed),
        })
    }

    /// Goes on after what a person has done by hand. If that is the order as a whole, it ends.
    fn take_as_booked(&mut self, turn: &mut OrderTurn<'_, '_>) -> Moved {
        let is_about_all = matches!(self.plan.topic, Some(Topic::GoLive | Topic::Balance | Topic::Delivery));
        if turn.status == Asking && !is_about_all || self.step.is_about_stock() {
            self.record(turn)
        } else if self.step == Step::Address {
            Ok(self.note_address())
        } else if self.step == Step::TellShop {
            Ok(self.note_told())
        } else if self.step.is_document() && self.invoice.is_some() {
            let reference = &self.plan.get_posting()?.reference;
            self.leftovers.retain(|left| left != reference);
            self.plan.turn_into(PostingKind::Edit);
            self.record(turn)
        } else {
            Ok(enter(BookedByHand))
        }
    }
}

// ---- a plan ----

impl Order {
    /// Asks the planner, and takes the first move that one of the stages finds.
    fn plan(&mut self, turn: &mut OrderTurn<'_, '_>) -> Moved {
        self.update_facts(turn)?;
        self.plan = self.ask_planner(self.books.as_planned(), turn)?;
        let stages: [fn(&mut Self, &mut OrderTurn<'_, '_>) -> Staged; 5] =
            [Self::follow_report, Self::check, Self::prepare, Self::post, Self::tell];
        for stage in stages {
            if let Some(found) = stage(self, turn)? {
                return Ok(found);
            }
        }
        Ok(match self.find_question(turn)? {
            Some(question) => self.ask(question),
            None => enter(self.find_rest(turn)),
        })
    }

    /// Takes back what an edit or a cancellation has outdated, and then takes the edit.
    fn follow_report(&mut self, turn: &mut OrderTurn<'_, '_>) -> Staged {
        let (is_edited, late_change) = (self.is_edited(), self.ask_about_late_change(turn)?);
        let has_moved =
            self.invoice.is_some() && !self.called_off && !self.sale.has_addresses_of(&self.report.order);
        Ok(Some(if let Some(why) = self.report.left_out.clone().filter(|_| self.books.is_empty()) {
            self.skip(why, turn)?
        } else if self.plan.next == Action::LeaveOut {
            self.skip(given::describe_old_order(turn)?, turn)?
        } else if self.find_unread_order(turn).is_some() {
            self.call(if self.is_shipped_by_warehouse() { Step::ReadWarehouse } else { Step::ReadDeliveries })
        } else if self.shipment_id.is_some()
            && !self.left_warehouse
            && (self.called_off || is_edited || late_change.is_some() || self.is_request_outdated())
        {
            self.call(Step::StopShipment)
        } else if let Some(question) = late_change {
            self.ask(question)
        } else if self.taxed.is_some() && self.invoice.is_none() && (self.is_withdrawn() || is_edited) {
            self.call(Step::VoidTax)
        } else if has_moved {
            self.follow_move(turn)?
        } else if is_edited {
            self.edit(turn)?
        } else if !self.misaddressed.is_empty() {
            self.call(Step::Address)
        } else {
            return Ok(None);
        }))
    }

    /// Asks the hooks only while nothing is booked, so that editing one never takes a booking back.
    fn check(&mut self, turn: &mut OrderTurn<'_, '_>) -> Staged {
        if !self.checked && self.needs_check() {
            if self.books.is_empty()
                && let Some(why) = given::find_skip(turn, &self.sale)?
            {
                return self.skip(why, turn).map(Some);
            }
            if let Some(question) = self.ask_about_balance(turn)? {
                return Ok(Some(self.ask(question)));
            }
            if self.invoice.is_none()
                && let Some(why) = given::find_hold(turn, &self.sale)?
                && !self.is_released()
            {
                return Ok(Some(self.hold(Step::Hold, why)));
            }
        }
        if self.is_renegotiated(turn) {
            return Ok(Some(self.hold(Step::Edit, given::describe_late_edit(turn)?)));
        }
        Ok(self.doubt_cancellation(turn)?.map(|why| self.hold(Step::Edit, why)))
    }

    /// Gets what a document needs: the customer, the tax, room in the credit limit, and the warehouse's shipment.
    fn prepare(&mut self, turn: &mut OrderTurn<'_, '_>) -> Staged {
        let next = self.plan.next;
        Ok(Some(if self.summarized && next.is_summed() {
            self.add_to_summaries(turn)?;
            self.record(turn)?
        } else if self.customer_id.is_none()
            && (next == Action::Identify || next.is_document() || self.is_request_due(turn))
        {
            self.find_customer(turn)?
        } else if turn.has_tax && next.is_document() && self.invoice.is_none() && self.sale.tax.is_none() {
            self.call(Step::CalculateTax)
        } else if self.needs_credit(turn)? {
            (self.promised, self.promised_by) = (Some(self.find_uninvoiced()?), self.customer_id.clone());
            self.call(Step::CreditCheck)
        } else if let Some(promise) = self.find_new_promise()? {
            self.promised = Some(promise);
            self.settle_credit(self.promised.clone(), turn);
            PLAN
        } else if turn.has_warehouse
            && self.needs_shipment()
            && (self.stopped_id.is_none() || self.is_shipped_by_warehouse())
        {
            self.request_shipment(turn)
        } else if let Some(question) = self.ask_about_tax(turn)? {
            self.ask(question)
        } else {
            return Ok(None);
        }))
    }

    /// Only the sync creates a customer that it keeps, or the ERP could get one from each.
    fn find_customer(&mut self, turn: &OrderTurn<'_, '_>) -> Moved {
        Ok(if self.is_synced(turn)? {
            self.wait_for(Step::Sync)
        } else if self.step != Step::FindCustomer && given::can_find_customer(turn)? {
            self.call(Step::FindCustomer)
        } else {
            self.identify(None)
        })
    }

    /// Carries the plan out. Transfers that have named the order hear of its invoices once it has them all.
    fn post(&mut self, turn: &mut OrderTurn<'_, '_>) -> Staged {
        let next = self.plan.next;
        let is_invoicing =
            next.is_document() || matches!(next, Action::Search | Action::Record | Action::Closing);
        if self.invoice.is_some() && !is_invoicing {
            for payment in std::mem::take(&mut self.claims) {
                self.answer_claim(payment, turn);
            }
        }
        let step = match next {
            Action::Nothing | Action::LeaveOut => return Ok(None),
            Action::Ask => return Ok(Some(self.ask(self.plan.clone()))),
            Action::Record => return self.record(turn).map(Some),
            Action::Delivery | Action::PartDelivery if self.is_shipped_by_erp(turn) => {
                return self.record(turn).map(Some);
            }
            Action::Credit | Action::Refund | Action::Rest => {
                self.pass_credits(turn)?;
                return self.record(turn).map(Some);
            }
            Action::Search => Step::Search,
            Action::Identify => Step::Identify,
            Action::SalesOrder => Step::SalesOrder,
            Action::Reduction => Step::Reduction,
            Action::Closing => Step::Closing,
            Action::Invoice => Step::Invoice,
            // A refund or a cancellation needs the payment to be in the books first, so the order waits for it.
            Action::Payment => Step::Payment,
            Action::Delivery => Step::Delivery,
            Action::PartDelivery => Step::PartDelivery,
            Action::Return => Step::Return,
            Action::PartReturn => Step::PartReturn,
        };
        self.checked |= self.needs_check();
        Ok(Some(self.call(step)))
    }

    /// Tells the shop of shipments, and a deal's CRM of its status.
    fn tell(&mut self, turn: &mut OrderTurn<'_, '_>) -> Staged {
        if self.has_shipping_news(turn)? {
            return Ok(Some(self.call(Step::TellShop)));
        }
        // The status is noted also while nobody is told, so that a CRM or desk which is added later hears only of changes.
        if let Some(digest) = self.find_new_status(turn)? {
            self.told_status = Some(digest);
            self.tell_status(None, turn)?;
        }
        Ok(None)
    }

    /// Returns the state of an order that has nothing to do.
    fn find_rest(&self, turn: &OrderTurn<'_, '_>) -> OrderStatus {
        let standing = self.find_standing();
        if self.invoice.is_none() {
            if self.called_off { Withdrawn } else { AwaitingShipment }
        } else if standing == InvoiceStanding::Credited || self.called_off && self.total.is_zero() {
            Reversed
        } else if self.called_off {
            AwaitingRefund
        } else if standing == InvoiceStanding::Open {
            AwaitingPayment
        } else if !self.has_left(turn.has_warehouse) {
            AwaitingShipment
        } else if self.is_unrefunded() {
            AwaitingRefund
        } else {
            Paid
        }
    }
}

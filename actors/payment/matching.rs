//! Finds the invoices that a payment is for: by the numbers that it names, by the orders that it names, and by a second look. The reading
//! of a transfer's text is in `actors/books/remittance.rs`.

use std::mem::take;

use syncline_books::{InvoiceToMatch, TransferToMatch, guess_numbers, match_invoices};

use super::PaymentStatus::{Checking, Unapplied};
use super::given::{self, PaymentTrouble};
use super::names::{hash_customer, is_same_number, name_invoice};
use super::offers::share_discount;
use super::{Payment, drop_first};
use crate::commerce::{ClaimedInvoices, InvoiceMatch, UNKNOWN_PAYER};
use crate::rules::{Funds, Next, RuleResult, Ruled, Text, Turn, require};

/// The name of a customer begins with this in an ERP outside the region.
const WITHHELD: &str = "withheld ";

/// The invoices that an ERP has offered, sorted by what the payment says of them.
struct SortedInvoices {
    paid: Vec<InvoiceMatch>,
    doubted: Vec<InvoiceMatch>,
    suggested: Vec<InvoiceMatch>,
}

impl Payment {
    /// Returns the numbers for which the ERP is asked first. Those of a person, a payer's advice or an order need no guessing.
    pub(super) fn list_asked_numbers(&self) -> Vec<Text> {
        let guesses = if self.guesses { guess_numbers(&self.text).others } else { Vec::new() };
        let others = guesses.into_iter().map(Text::from).filter(|number| !self.invoices.contains(number));
        self.invoices.iter().cloned().chain(others).collect()
    }

    /// Takes the invoices that the ERP has under those numbers.
    pub(super) fn take_found(&mut self, invoices: Vec<InvoiceMatch>, turn: &mut Turn<'_>) -> Ruled<Self> {
        self.found = if take(&mut self.by_orders) {
            choose_by_amount(invoices, &self.loose)
        } else {
            sort_as_named(&invoices, &self.invoices)
        };
        if self.stated.as_ref().is_some_and(|stated| !stated.is_empty()) {
            self.explain_stated_rest(turn)?;
        }
        self.doubted.clear();
        // A digit may be mistyped, and a booking on another customer's invoice is hard to undo.
        if self.is_transfer() {
            let SortedInvoices { paid, doubted, .. } = self.sort_invoices(&self.found, turn)?;
            if self.guesses {
                self.found = paid;
            } else {
                self.found.retain(|invoice| !doubted.contains(invoice));
            }
            self.doubted = doubted;
            if self.shares.is_empty() {
                self.shares = share_discount(&self.found, &self.rest)?;
            }
        }
        self.begin_offers(turn)
    }

    /// Notes why money may be left of a payment that its payer has divided.
    fn explain_stated_rest(&mut self, turn: &Turn<'_>) -> RuleResult<()> {
        let is_unknown = |number: &&str| !self.found.iter().any(|one| is_same_number(&one.number, number));
        let unknown: Vec<&str> = self.invoices.iter().map(Text::as_str).filter(is_unknown).collect();
        let trouble =
            if unknown.is_empty() { PaymentTrouble::AboveStated } else { PaymentTrouble::UnknownInvoices };
        self.explain(trouble, &unknown.join(", "), turn)
    }

    /// Takes the invoices of the order that was asked. An order that takes a transfer gets its invoice first, if it has none.
    pub(super) fn take_claimed(&mut self, claimed: ClaimedInvoices, turn: &mut Turn<'_>) -> Ruled<Self> {
        self.of_orders.extend(claimed.numbers);
        self.trusted |= claimed.is_collected;
        self.skip_order(turn)
    }

    /// Takes the invoices of an order that answers when the payment has given up on it.
    pub(super) fn take_claimed_late(&mut self, claimed: ClaimedInvoices, turn: &mut Turn<'_>) -> Ruled<Self> {
        self.of_orders = claimed.numbers;
        self.trusted |= claimed.is_collected;
        self.advance(turn)
    }

    pub(super) fn skip_order(&mut self, turn: &mut Turn<'_>) -> Ruled<Self> {
        drop_first(&mut self.orders);
        self.advance(turn)
    }

    pub(super) fn give_up_orders(&mut self, turn: &mut Turn<'_>) -> Ruled<Self> {
        let orders = take(&mut self.orders);
        self.explain(PaymentTrouble::NotInvoiced, require(orders.first(), "orders")?, turn)?;
        self.advance(turn)
    }

    pub(super) fn take_taught(&mut self, customers: Vec<Text>, turn: &mut Turn<'_>) -> Ruled<Self> {
        self.taught = Some(customers);
        self.advance(turn)
    }

    /// Takes the invoices of the second look. A transfer pays those that clearly fit, and a person is shown the likeliest of the others.
    pub(super) fn take_suggestions(&mut self, invoices: Vec<InvoiceMatch>, turn: &Turn<'_>) -> Ruled<Self> {
        let mut candidates = take(&mut self.doubted);
        candidates.extend(invoices);
        let SortedInvoices { paid, doubted, suggested } = self.sort_invoices(&candidates, turn)?;
        let may_pay = self.is_transfer() && !self.checked && self.stated.is_none();
        self.found = if may_pay { paid } else { Vec::new() };
        (self.doubted, self.suggestions) = (doubted, suggested);
        if !self.found.is_empty() {
            self.shares = share_discount(&self.found, &self.rest)?;
            self.suggested.clear();
            return if self.prepare_check(turn)? { Ok(Next::Enter(Checking)) } else { self.offer(turn) };
        }
        self.suggested = self.suggestions.iter().map(|invoice| invoice.number.clone()).collect();
        if !self.doubted.is_empty() && !self.checked {
            self.trouble = Some(given::describe_doubt(turn, &self.doubted)?);
        }
        Ok(Next::Enter(Unapplied))
    }

    /// Searches anew for a person, who allows any payer: for the numbers that they have entered, or else for the same ones.
    pub(super) fn search_again(&mut self, turn: &mut Turn<'_>) -> Ruled<Self> {
        let named = take(&mut self.named);
        self.orders.clear();
        if named.trim().is_empty() {
            self.recall_clues(turn)?;
        } else {
            let numbers = named.split(',').map(str::trim).filter(|number| !number.is_empty());
            self.invoices = numbers.map(Text::from).collect();
            (self.stated, self.shares, self.payouts, self.guesses) =
                (Some(Vec::new()), Vec::new(), None, false);
            self.explain(PaymentTrouble::UnknownInvoices, &named, turn)?;
        }
        (self.checked, self.trusted) = (true, true);
        self.passed.clear();
        self.found.clear();
        self.begin_search(turn)
    }

    /// Goes back to what the payer has said. An invoice that has its share gets no more, which would fill the payer's deduction.
    fn recall_clues(&mut self, turn: &Turn<'_>) -> RuleResult<()> {
        if self.asked.is_empty() && self.is_transfer() {
            self.orders = given::list_order_keys(turn, &self.text)?;
        }
        let (prefix, mut stated) = (given::invoice_prefix(turn)?, self.stated.take().unwrap_or_default());
        stated.retain(|share| !self.applied.contains_key(&name_invoice(&prefix, &share.number)));
        self.guesses = stated.is_empty() && self.is_transfer();
        if stated.is_empty() {
            self.shares.clear();
        } else {
            self.divide(stated.clone());
        }
        self.stated = Some(stated);
        Ok(())
    }

    /// Compares the payment with those of these invoices that were not offered it yet.
    fn sort_invoices(&self, invoices: &[InvoiceMatch], turn: &Turn<'_>) -> RuleResult<SortedInvoices> {
        let mut invoices: Vec<&InvoiceMatch> = invoices.iter().collect();
        if !self.passed.is_empty() {
            let prefix = given::invoice_prefix(turn)?;
            invoices.retain(|invoice| !self.passed.contains(&name_invoice(&prefix, &invoice.number)));
        }
        let transfer = TransferToMatch {
            text: &self.text,
            payer: if self.payer == UNKNOWN_PAYER { "" } else { &self.payer },
            amount: &self.rest,
            numbers: &self.invoices,
            is_trusted: self.trusted,
        };
        let candidates: Vec<_> = invoices.iter().map(|invoice| self.to_candidate(invoice)).collect();
        let matched = match_invoices(&transfer, &candidates);
        let pick = |places: Vec<usize>| {
            places.into_iter().filter_map(|place| invoices.get(place).copied().cloned()).collect()
        };
        Ok(SortedInvoices {
            paid: pick(matched.paid),
            doubted: pick(matched.doubted),
            suggested: pick(matched.suggested),
        })
    }

    fn to_candidate<'i>(&self, invoice: &'i InvoiceMatch) -> InvoiceToMatch<'i> {
        let customer = invoice.customer.as_deref().filter(|name| !name.starts_with(WITHHELD));
        let taught = self.taught.as_deref().unwrap_or_default();
        InvoiceToMatch {
            number: &invoice.number,
            customer: customer.unwrap_or_default(),
            open: Some(invoice.open.0.clone()),
            is_taught: !taught.is_empty()
                && customer.is_some_and(|name| taught.contains(&hash_customer(name))),
        }
    }
}

/// Returns the invoices once each, in the order in which a payment names them.
fn sort_as_named(invoices: &[InvoiceMatch], numbers: &[Text]) -> Vec<InvoiceMatch> {
    let numbers: Vec<String> = numbers.iter().map(|number| number.to_uppercase()).collect();
    let mut sorted: Vec<InvoiceMatch> = Vec::new();
    for invoice in invoices {
        if !sorted.contains(invoice) {
            sorted.push(invoice.clone());
        }
    }
    sorted.sort_by_cached_key(|invoice| {
        let own = invoice.number.to_uppercase();
        numbers.iter().position(|number| *number == own).unwrap_or(usize::MAX)
    });
    sorted
}

/// Chooses among the invoices of the orders that a transfer names: one with just its amount, or else all that are open, or else all.
fn choose_by_amount(mut invoices: Vec<InvoiceMatch>, amount: &Funds) -> Vec<InvoiceMatch> {
    if let Some(same) = invoices.iter().find(|invoice| invoice.open == *amount) {
        return vec![same.clone()];
    }
    if invoices.iter().any(|invoice| invoice.open.is_positive()) {
        invoices.retain(|invoice| invoice.open.is_positive());
    }
    invoices
}

#[cfg(test)]
pub(super) mod tests {
    use syncline_model::money::MoneyAmount;

    use super::*;

    pub(in crate::payment) fn parse_money(text: &str) -> Funds {
        Funds(MoneyAmount::parse(text).unwrap())
    }

    /// Returns the invoices A1, A2 and so on, of which these amounts are open.
    pub(in crate::payment) fn list_invoices(open: &[&str]) -> Vec<InvoiceMatch> {
        let to_invoice = |(open, count): (&&str, u8)| {
            let number = Text::from(format!("A{count}"));
            InvoiceMatch { id: number.clone(), number, customer: None, open: parse_money(open) }
        };
        open.iter().zip(1..).map(to_invoice).collect()
    }

    fn list_numbers(invoices: Vec<InvoiceMatch>) -> Vec<Text> {
        invoices.into_iter().map(|invoice| invoice.number).collect()
    }

    #[test]
    fn invoices_are_paid_in_the_order_of_the_text_whatever_its_case() {
        let sorted = sort_as_named(&list_invoices(&["1 EUR"; 3]), &["a3".into(), "a2".into()]);
        assert_eq!(list_numbers(sorted), ["A3", "A2", "A1"]);
    }

    #[test]
    fn of_an_orders_invoices_the_one_with_the_amount_is_paid_or_else_the_open_ones() {
        let choose =
            |open: &[&str], amount| list_numbers(choose_by_amount(list_invoices(open), &parse_money(amount)));
        assert_eq!(choose(&["44 EUR", "58 EUR"], "58 EUR"), ["A2"]);
        assert_eq!(choose(&["0 EUR", "58 EUR", "7 EUR"], "50 EUR"), ["A2", "A3"]);
        assert_eq!(choose(&["0 EUR"], "50 EUR"), ["A1"]);
    }
}

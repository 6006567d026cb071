//! Judges a booking at each stage: found, saved, posted, applied. All refusals about bookings are worded here.

use rust_decimal::Decimal;
use syncline_model::money::MoneyAmount;
use syncline_model::value::{SmolStr, Value};

use super::booking::{BookingKind, BookingTarget, FoundBookings, LedgerBooking, Standing, WantedBooking};
use super::{Declaration, LedgerProfile};
use crate::record::{PageRecord, to_map};

/// The error is a sentence for a person.
type BookingCheck<T = ()> = Result<T, String>;

pub(super) struct BookingJudge {
    pub(super) ledger: LedgerProfile,
    pub(super) wanted: WantedBooking,
}

impl BookingJudge {
    /// A refusal comes with the stage's other members, since watch mode notes it and continues.
    pub(super) fn judge_stage(&self, stage: &str, answer: &PageRecord<'_>) -> Result<Value, String> {
        let refusal = |verdict: BookingCheck| ("refusal", Some(verdict.err().unwrap_or_default().into()));
        Ok(match stage {
            "found" | "listed" => {
                let mut found = FoundBookings::read(answer)?;
                self.set_aside_void_invoices(&mut found.bookings);
                let booking = select_booking(&found);
                let verdict =
                    if stage == "found" { self.check_found(&found) } else { self.check_listed(&found) };
                let must_save =
                    booking.is_none_or(|one| one.standing == Standing::Draft && !self.wanted.kind.is_money());
                let adds = to_map([
                    ("booking", booking.map(|one| one.value.clone())),
                    ("target", answer.get("target").cloned()),
                    ("context", answer.get("context").cloned()),
                ]);
                to_map([
                    refusal(verdict),
                    ("must_save", Some(must_save.into())),
                    ("adds", Some(adds)),
                    ("doubted", Some(self.list_doubted(&found.bookings).into())),
                ])
            }
            "saved" | "discarded" => {
                let booking = LedgerBooking::read(answer)?;
                let must_discard = self.is_wrong(&booking)
                    && booking.standing == Standing::Posted
                    && self.wanted.kind.is_document();
                let verdict = self.check_saved(&booking, stage == "discarded");
                to_map([refusal(verdict), ("must_discard", Some(must_discard.into()))])
            }
            "posted" => {
                let booking = LedgerBooking::read(answer)?;
                to_map([
                    refusal(self.check_posted(&booking)),
                    ("rest", self.find_rest(&booking).map(Value::from)),
                ])
            }
            "applied" => to_map([refusal(self.check_applied(&LedgerBooking::read(answer)?))]),
            "lost" => {
                let found = FoundBookings::read(answer)?;
                let booking = select_booking(&found).filter(|one| self.is_taken_over(one));
                let is_note = self.wanted.kind == BookingKind::CreditNote;
                let adds = to_map([
                    ("booked", booking.map(|one| one.total.clone().into())),
                    (
                        "applied",
                        booking.filter(|_| is_note).and_then(|one| one.applied.clone()).map(Value::from),
                    ),
                ]);
                to_map([refusal(self.check_search(&found)), ("adds", Some(adds))])
            }
            _ => return Err(format!("there is no stage `{stage}`")),
        })
    }

    /// Returns the ids of the posted invoices that stand in the way unless they are credited in full, which only `show_invoice` tells.
    fn list_doubted(&self, bookings: &[LedgerBooking]) -> Vec<Value> {
        let has_several = bookings.iter().filter(|one| one.standing != Standing::Cancelled).count() > 1;
        let is_doubted = |one: &&LedgerBooking| {
            self.wanted.kind == BookingKind::Invoice
                && one.standing == Standing::Posted
                && (has_several || self.is_wrong(one))
        };
        bookings.iter().filter(is_doubted).map(|one| one.id.as_str().into()).collect()
    }

    /// Drops the cancelled invoices of other customers, and counts an invoice as cancelled that is credited in full.
    ///
    /// A right one that no other has replaced still counts: its order was refunded, and a restore has lost that.
    fn set_aside_void_invoices(&self, bookings: &mut Vec<LedgerBooking>) {
        if self.wanted.kind != BookingKind::Invoice {
            return;
        }
        bookings.retain(|one| one.standing != Standing::Cancelled || !self.is_foreign(one, None));
        let is_replaced = bookings.iter().any(|one| one.standing == Standing::Posted && !one.is_credited);
        for booking in bookings {
            if booking.is_credited && (is_replaced || self.is_wrong(booking)) {
                booking.standing = Standing::Cancelled;
            }
        }
    }

    /// Checks all that can be known before anything is written.
    fn check_found(&self, found: &FoundBookings) -> BookingCheck {
        self.check_identity(found)?;
        let Some(posted) = select_booking(found).filter(|one| one.standing != Standing::Draft) else {
            self.check_request()?;
            self.check_declarations()?;
            found.source.as_ref().map_or(Ok(()), |source| self.check_source(source))?;
            return self
                .wanted
                .apply
                .as_ref()
                .map_or(Ok(()), |apply| self.check_open(found.target.as_ref(), apply));
        };
        match self.find_rest(posted) {
            Some(rest) if posted.applied.is_some() && rest.amount > Decimal::ZERO => {
                self.compare(posted, false)?;
                self.check_open(found.target.as_ref(), &rest)
            }
            Some(_) | None => Ok(()),
        }
    }

    /// Checks the sales order that an ERP without drafts is about to bill.
    fn check_source(&self, source: &LedgerBooking) -> BookingCheck {
        let fault = if self.is_foreign(source, None) {
            Some(format!("belongs to another customer in {}", self.ledger.title))
        } else {
            self.find_difference(source)
        };
        fault.map_or(Ok(()), |fault| {
            Err(format!("the sales order {} {fault}. Correct it there", source.find_label()))
        })
    }

    fn check_listed(&self, found: &FoundBookings) -> BookingCheck {
        self.check_identity(found)?;
        select_booking(found).map_or(Ok(()), |booking| self.compare(booking, false))
    }

    fn check_search(&self, found: &FoundBookings) -> BookingCheck {
        if found.is_partial && found.bookings.is_empty() {
            return Err(format!(
                "Syncline cannot tell whether the {} {} is booked, since {} cannot be searched in full. Look for it there, and book it by \
                 hand if it is missing",
                self.wanted.kind.to_noun(),
                self.wanted.reference,
                self.ledger.title
            ));
        }
        Ok(())
    }

    /// Checks that the reference names at most one booking, and that this one is the customer's and still counts.
    fn check_identity(&self, found: &FoundBookings) -> BookingCheck {
        self.check_search(found)?;
        let live = found.bookings.iter().filter(|one| one.standing != Standing::Cancelled);
        let names: Vec<&str> = live.map(|one| one.find_label().as_str()).collect();
        if names.len() > 1 {
            return Err(format!(
                "{} has several bookings for the {} {}: {}. Delete or cancel those that are too many, or change their reference{}",
                self.ledger.title,
                self.wanted.kind.to_noun(),
                self.wanted.reference,
                names.join(", "),
                if self.wanted.kind == BookingKind::Invoice {
                    ". An invoice may also be credited in full"
                } else {
                    ""
                }
            ));
        }
        let Some(booking) = select_booking(found) else { return Ok(()) };
        self.check_booking(booking, found.target.as_ref().and_then(|target| target.customer_id.as_ref()))
    }

    /// Checks all but the amounts. Every booking that an ERP returns passes through here, since a person may change it at any time.
    fn check_booking(&self, booking: &LedgerBooking, of_target: Option<&SmolStr>) -> BookingCheck {
        if booking.standing == Standing::Cancelled {
            return self.check_cancelled(booking);
        }
        let title = &self.ledger.title;
        if let Some(other) = &booking.other_target {
            return Err(format!(
                "{} is set against {other} in {title}, not against the document that it is now meant for. Move it there, or confirm that it \
                 is booked by hand. Do not book it a second time",
                self.identify(booking)
            ));
        }
        self.check_customer(booking, of_target)?;
        if booking.standing == Standing::Reopened {
            return Err(format!(
                "{} was reset to a draft in {title}: post or cancel it there",
                self.describe(booking)
            ));
        }
        Ok(())
    }

    /// Returns true if a booking names another customer than the wanted one, and than that of its target.
    fn is_foreign(&self, booking: &LedgerBooking, of_target: Option<&SmolStr>) -> bool {
        let of_target = of_target.or(self.wanted.target_customer_id.as_ref());
        match (&booking.customer_id, &self.wanted.customer_id) {
            (Some(booked), Some(wanted)) => booked != wanted && Some(booked) != of_target,
            _ => false,
        }
    }

    fn is_wrong(&self, booking: &LedgerBooking) -> bool {
        self.is_foreign(booking, None) || self.find_difference(booking).is_some()
    }

    /// Money that is set against its target need not name a customer, since it is that of the target.
    fn check_customer(&self, booking: &LedgerBooking, of_target: Option<&SmolStr>) -> BookingCheck {
        let (wanted, title) = (&self.wanted, &self.ledger.title);
        let Some(wanted_id) = &wanted.customer_id else { return Ok(()) };
        let Some(booked_id) = &booking.customer_id else {
            let pays_target = matches!(wanted.kind, BookingKind::Payment | BookingKind::Refund)
                && booking.applied.as_ref().is_some_and(|applied| !applied.amount.is_zero());
            if pays_target || self.ledger.declares(Declaration::SearchesByCustomer) {
                return Ok(());
            }
            return Err(format!(
                "Syncline cannot compare the customer of {}, because the connector of {title} returns it without `customer_id`. Add that \
                 to the connector",
                self.identify(booking)
            ));
        };
        if !self.is_foreign(booking, of_target) {
            return Ok(());
        }
        let remedy = match (booking.standing, wanted.kind) {
            (Standing::Draft, _) => "delete it",
            (_, BookingKind::Invoice) => "cancel it or credit it in full",
            _ => "cancel it and book it by hand",
        };
        Err(format!(
            "{} belongs to another customer in {title}: it has the customer {booked_id}, not {wanted_id}. If that is a mistake, correct its \
             customer there, or {remedy}. Otherwise change its reference; two shops need different names in company.yaml",
            self.identify(booking)
        ))
    }

    /// Nothing is booked anew for a cancelled booking: somebody may have cancelled it on purpose, and a restore may have lost that. A
    /// cancelled sales order is reported to its process.
    fn check_cancelled(&self, booking: &LedgerBooking) -> BookingCheck {
        let title = &self.ledger.title;
        let fate = if booking.is_credited { "credited in full" } else { "cancelled" };
        match self.wanted.kind {
            BookingKind::SalesOrder => self.check_customer(booking, None),
            BookingKind::Invoice => Err(format!(
                "{} was {fate} in {title}. To have Syncline write a new one, delete it or change its reference there, and try again. If \
                 {title} allows neither, write the invoice there with that reference, and try again. If no invoice is due, or yours cannot \
                 have the reference, confirm that it is booked by hand",
                self.identify(booking)
            )),
            _ => Err(format!(
                "{} was cancelled in {title}. If it is still due, book it by hand",
                self.describe(booking)
            )),
        }
    }

    /// Checks that the request is consistent.
    fn check_request(&self) -> BookingCheck {
        let WantedBooking { kind, total: Some(total), apply, parts, .. } = &self.wanted else {
            return Ok(());
        };
        let may_be_negative =
            *kind == BookingKind::OnAccount && !self.ledger.declares(Declaration::NoNegativePayments);
        if (kind.is_money() || parts.is_some())
            && (total.amount.is_zero() || (total.amount < Decimal::ZERO && !may_be_negative))
        {
            return Err(format!("a {} of {total} cannot be booked", kind.to_noun()));
        }
        let is_foreign = |money: &MoneyAmount| money.currency() != total.currency();
        if let Some(parts) = parts
            && (parts.iter().any(is_foreign)
                || parts.iter().map(|part| part.amount).sum::<Decimal>() != total.amount)
        {
            return Err(format!("the parts of the credit note do not add up to {total}"));
        }
        match apply {
            Some(apply)
                if is_foreign(apply) || apply.amount < Decimal::ZERO || apply.amount > total.amount =>
            {
                Err(format!("{apply} cannot be applied of {total}"))
            }
            Some(_) | None => Ok(()),
        }
    }

    fn check_declarations(&self) -> BookingCheck {
        let (wanted, ledger, title) = (&self.wanted, &self.ledger, &self.ledger.title);
        if let Some(terms) = wanted.terms.as_ref().filter(|_| ledger.declares(Declaration::NoTerms)) {
            return Err(format!(
                "it has the payment terms {terms}, and the connector of {title} books only those of the customer"
            ));
        }
        if wanted.has_liability && ledger.declares(Declaration::NoLiabilities) {
            return Err(format!(
                "it has a gift card or a tip, which the connector of {title} cannot book as a liability"
            ));
        }
        if wanted.is_by_gift_card && ledger.declares(Declaration::NoGiftCards) {
            return Err(format!(
                "the connector of {title} cannot book a payment by gift card or from a customer's balance"
            ));
        }
        Ok(())
    }

    /// Checks that `amount` can be set against the target.
    fn check_open(&self, target: Option<&BookingTarget>, amount: &MoneyAmount) -> BookingCheck {
        let title = &self.ledger.title;
        let Some(BookingTarget { number, open, standing, .. }) = target else {
            if amount.amount.is_zero() || self.ledger.declares(Declaration::Idempotent) {
                return Ok(());
            }
            return Err(format!("{title} does not have the document that {} is for", self.wanted.reference));
        };
        match standing {
            Standing::Cancelled => Err(format!("{number} is cancelled in {title}")),
            Standing::Draft | Standing::Reopened => Err(format!("{number} is not posted in {title}")),
            Standing::Posted if open.currency() != amount.currency() => {
                Err(format!("{number} is in {}, not in {}", open.currency(), amount.currency()))
            }
            Standing::Posted if open.amount < amount.amount => {
                Err(format!("only {open} of {number} are open, not {amount}"))
            }
            Standing::Posted => Ok(()),
        }
    }

    fn check_saved(&self, booking: &LedgerBooking, is_discarded: bool) -> BookingCheck {
        self.check_booking(booking, None)?;
        self.compare(booking, is_discarded)
    }

    fn check_posted(&self, booking: &LedgerBooking) -> BookingCheck {
        if booking.standing == Standing::Draft {
            return Err(format!("{} has not posted {}", self.ledger.title, self.describe(booking)));
        }
        self.check_saved(booking, false)?;
        if self.find_rest(booking).is_some() { Ok(()) } else { self.check_applied(booking) }
    }

    fn check_applied(&self, booking: &LedgerBooking) -> BookingCheck {
        let Some(apply) = self.wanted.apply.as_ref().filter(|apply| booking.applied.as_ref() != Some(apply))
        else {
            return Ok(());
        };
        let applied = booking.applied.clone().unwrap_or_else(|| apply.with_amount(Decimal::ZERO));
        Err(format!(
            "{} is posted, but {applied} of it are applied in {}, not {apply}. It may be set against another document. Correct that \
             there, or confirm that it is booked by hand",
            self.describe(booking),
            self.ledger.title
        ))
    }

    fn compare(&self, booking: &LedgerBooking, is_discarded: bool) -> BookingCheck {
        let Some(difference) = self.find_difference(booking) else { return Ok(()) };
        let fate = match (booking.standing, self.wanted.kind) {
            _ if is_discarded => "It was deleted again".to_owned(),
            (Standing::Draft | Standing::Reopened, _) => "Correct or delete the draft".to_owned(),
            (_, BookingKind::SalesOrder) => "It is still posted: correct it there".to_owned(),
            (_, BookingKind::Invoice) => format!(
                "It is still posted: correct it there. Or cancel it or credit it in full, and write the right invoice with the reference {}",
                self.wanted.reference
            ),
            _ => "It is still posted: correct it there, or cancel it and book it by hand".to_owned(),
        };
        let advice = booking.advice.as_ref().map(|advice| format!(". {}", advice.trim_end_matches('.')));
        Err(format!("{} {difference}. {fate}{}", self.describe(booking), advice.unwrap_or_default()))
    }

    /// Says how a booking differs from the wanted one. Some ERPs set the amounts of a cancelled one to zero.
    fn find_difference(&self, booking: &LedgerBooking) -> Option<String> {
        let (wanted, title) = (&self.wanted, &self.ledger.title);
        let total = wanted.total.as_ref().filter(|_| booking.standing != Standing::Cancelled)?;
        let LedgerBooking { total: booked, tax: booked_tax, fees: booked_fees, .. } = booking;
        let amounts = match (&wanted.tax, &wanted.fees) {
            (Some(tax), _) => ((booked, booked_tax) != (total, tax)).then(|| {
                format!("has {booked} with {booked_tax} tax in {title}, not {total} with {tax} tax")
            }),
            (None, Some(fees)) => ((booked, booked_fees) != (total, fees)).then(|| {
                format!("has {booked} and fees of {booked_fees} in {title}, not {total} and {fees}")
            }),
            (None, None) if wanted.kind.is_document() => {
                (booked.with_amount(booked.amount - booked_tax.amount) != *total)
                    .then(|| format!("has {booked} with {booked_tax} tax in {title}, not {total} before tax"))
            }
            (None, None) => (booked != total).then(|| format!("has {booked} in {title}, not {total}")),
        };
        amounts.or_else(|| {
            let detail = booking.details.iter().find(|detail| detail.sent != detail.booked)?;
            Some(format!("has {} as {} in {title}, not {}", detail.booked, detail.what, detail.sent))
        })
    }

    /// Returns the amount that is still to be set against the target, if `apply_booking` has work to do.
    fn find_rest(&self, booking: &LedgerBooking) -> Option<MoneyAmount> {
        let apply = self.wanted.apply.as_ref()?;
        let Some(applied) = &booking.applied else { return Some(apply.clone()) };
        let rest = apply.amount - applied.amount;
        (rest > Decimal::ZERO || (rest.is_zero() && booking.is_unfinished)).then(|| apply.with_amount(rest))
    }

    /// Returns true if a booking that Syncline does not remember counts as made for this invoice.
    fn is_taken_over(&self, booking: &LedgerBooking) -> bool {
        let is_elsewhere = self.wanted.kind.is_money()
            && booking.applied.as_ref().is_some_and(|applied| applied.amount.is_zero());
        booking.standing == Standing::Posted && !is_elsewhere && self.check_booking(booking, None).is_ok()
    }

    /// Describes a booking with its reference too.
    fn identify(&self, booking: &LedgerBooking) -> String {
        let described = self.describe(booking);
        match &booking.number {
            Some(_) => format!("{described} with the reference {}", self.wanted.reference),
            None => described,
        }
    }

    fn describe(&self, booking: &LedgerBooking) -> String {
        let noun = if booking.standing == Standing::Draft { "draft" } else { self.wanted.kind.to_noun() };
        format!("the {noun} {}", booking.number.as_ref().unwrap_or(&self.wanted.reference))
    }
}

/// Returns the booking that the reference stands for: a cancelled one only if there is no other.
fn select_booking(found: &FoundBookings) -> Option<&LedgerBooking> {
    found.bookings.iter().min_by_key(|one| match one.standing {
        Standing::Posted => 0,
        Standing::Reopened => 1,
        Standing::Draft => 2,
        Standing::Cancelled => 3,
    })
}

//! A document as billing wants it deferred, and as the ERP has posted it.

use std::collections::BTreeSet;

use jiff::civil::Date;
use rust_decimal::{Decimal, RoundingStrategy};
use syncline_model::money::MoneyAmount;
use syncline_model::value::SmolStr;

use super::spread::{RevenueShare, ServiceDays, multiply};
use crate::month::BookMonth;
use crate::record::PageRecord;

pub(super) struct ServiceLine {
    sku: SmolStr,
    net: MoneyAmount,
    days: ServiceDays,
    /// The part of `net` that these days earn.
    share: Decimal,
}

impl ServiceLine {
    pub(super) fn read(record: &PageRecord<'_>) -> Result<Self, String> {
        let share = record.read_number("share")?;
        if share.abs() > Decimal::ONE {
            return Err("`share` must be at most 1".to_owned());
        }
        Ok(Self {
            sku: record.read_text("sku"),
            net: record.read_money("net")?,
            days: ServiceDays::read(record)?,
            share,
        })
    }

    /// Returns the days that are still to be earned on the `day` of its booking, and their part of `net`. If its period was closed, a
    /// document is booked on a later day, and the days before are earned with it.
    pub(super) fn find_deferred_part(&self, day: Date) -> Option<(ServiceDays, Decimal)> {
        (BookMonth::of(self.days.until) > BookMonth::of(day)).then(|| {
            let left = ServiceDays { from: self.days.from.max(day), ..self.days };
            let part = self.days.find_part(self.share, left);
            (left, part.round_dp_with_strategy(14, RoundingStrategy::MidpointAwayFromZero))
        })
    }
}

/// An invoice, a credit note or a recovery.
pub(super) struct WantedDocument {
    pub(super) id: SmolStr,
    /// A credit note of billing has none.
    reference: Option<SmolStr>,
    net: MoneyAmount,
    /// The day of its first line.
    day: Option<Date>,
    lines: Vec<ServiceLine>,
}

impl WantedDocument {
    pub(super) fn read(record: &PageRecord<'_>) -> Result<Self, String> {
        Ok(Self {
            id: record.read_text("id"),
            reference: record.find_text("reference"),
            net: record.read_money("net")?,
            day: record.read_all("lines", |line| line.read_day("date"))?.first().copied(),
            lines: record.read_all("lines", ServiceLine::read)?,
        })
    }

    /// Without a reference, it is the first credit note with its amount that is not booked before its day.
    pub(super) fn find_among<'p>(
        &self,
        invoice: &'p RevenueDocument,
        others: &'p [RevenueDocument],
    ) -> Option<&'p RevenueDocument> {
        match &self.reference {
            Some(reference) => [invoice].into_iter().chain(others).find(|one| one.reference == *reference),
            None => others.iter().find(|one| {
                let net: Decimal = one.lines.iter().map(|line| line.net.amount).sum();
                net == -self.net.amount && Some(one.day) >= self.day
            }),
        }
    }

    /// Returns what later months earn, in the document's currency. An error continues a sentence that begins with the document's number.
    pub(super) fn list_shares<'p>(
        &self,
        posted: &'p RevenueDocument,
        invoice: &'p RevenueDocument,
    ) -> Result<Vec<RevenueShare<'p>>, String> {
        let mut shares = Vec::new();
        for line in &self.lines {
            let Some((days, part)) = line.find_deferred_part(posted.day) else { continue };
            let earned = invoice.find_account(&[
                &|sold| sold.sku == line.sku && sold.net.amount.abs() == line.net.amount.abs(),
                &|sold| sold.sku == line.sku,
            ]);
            let booked = posted.find_account(&[&|own| Some(own.account.as_str()) == earned]);
            let (Some(earned), Some(booked)) = (earned, booked) else {
                return Err(
                    "has several accounts, and does not show which of them a service is on".to_owned()
                );
            };
            let amount = line.net.with_amount(multiply(line.net.amount, part)?).round();
            shares.push(RevenueShare { amount, days, booked, earned });
        }
        Ok(shares)
    }
}

struct RevenueLine {
    sku: SmolStr,
    /// As the document shows it, so it is positive in a credit note too.
    net: MoneyAmount,
    account: SmolStr,
}

pub(super) struct RevenueDocument {
    pub(super) number: SmolStr,
    reference: SmolStr,
    pub(super) day: Date,
    /// Turns its amounts into the currency of the books.
    pub(super) rate: Decimal,
    lines: Vec<RevenueLine>,
}

impl RevenueDocument {
    pub(super) fn read(record: &PageRecord<'_>) -> Result<Self, String> {
        let read_line = |line: &PageRecord<'_>| {
            let net = line.read_money("net")?;
            Ok(RevenueLine { sku: line.read_text("sku"), net, account: line.read_text("account") })
        };
        Ok(Self {
            number: record.read_text("number"),
            reference: record.read_text("reference"),
            day: record.read_day("day")?,
            rate: record.read_number("rate")?,
            lines: record.read_all("lines", read_line)?,
        })
    }

    /// Returns the account of the lines that pass the first test that any passes, or else of all lines. `None` if they have several.
    fn find_account(&self, tests: &[&dyn Fn(&RevenueLine) -> bool]) -> Option<&str> {
        let test = tests.iter().find(|test| self.lines.iter().any(test));
        let fitting = self.lines.iter().filter(|line| test.is_none_or(|test| test(line)));
        let accounts: BTreeSet<&str> = fitting.map(|line| line.account.as_str()).collect();
        accounts.first().copied().filter(|_| accounts.len() == 1)
    }
}

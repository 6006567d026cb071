//! The journal entries that defer revenue where an ERP has no way of its own.
//!
//! A document gets one entry on its own day, which defers all that later periods earn, and one on the first day of each of those periods.
//! `config/packages/subscription/types/subscription.yaml` explains the members.

mod documents;
mod spread;
#[cfg(test)]
mod tests;

use jiff::civil::Date;
use rust_decimal::Decimal;
use syncline_model::money::MoneyAmount;
use syncline_model::value::{SmolStr, Value};

use self::documents::{RevenueDocument, ServiceLine, WantedDocument};
use self::spread::{AccountDebits, RevenueShare, ServiceDays, multiply, spread_shares};
use crate::bookkeeper::check_edition;
use crate::month::BookMonth;
use crate::record::PageRecord;

/// A longer service is taken for a slip. It would get an entry for each month.
const SERVICE_YEARS_MAX: i16 = 100;

/// Plans the entries for `wanted: {prefix, documents}`, given what the ERP has `posted: {invoice, others}`, and its
/// `books: {account, currency, periods?}`. Returns `{entries, missing, refusal}`, where `missing` counts the documents that are not posted.
///
/// # Errors
/// If the edition is unknown, or a value does not have its type.
#[doc(hidden)]
pub fn plan_deferral(
    edition: &Value,
    wanted: &Value,
    posted: &Value,
    books: &Value,
) -> Result<Value, String> {
    check_edition(edition)?;
    let [wanted, posted, books] = [wanted, posted, books].map(PageRecord::new);
    let books = DeferralBooks::read(&books)?;
    let invoice = RevenueDocument::read(&posted.open("invoice")).map_err(|why| format!("invoice: {why}"))?;
    let others = posted.read_all("others", RevenueDocument::read)?;
    let (mut entries, mut missing) = (Vec::new(), 0);
    for document in wanted.read_all("documents", WantedDocument::read)? {
        let Some(posted) = document.find_among(&invoice, &others) else {
            missing += 1;
            continue;
        };
        let name = format!("{} {}", wanted.read_text("prefix"), document.id);
        let planned = document
            .list_shares(posted, &invoice)
            .and_then(|all| books.plan(&name, &all, posted, invoice.rate));
        match planned {
            Ok(planned) => entries.extend(planned),
            Err(why) => return Ok(to_plan(Vec::new(), missing, &format!("{} {why}", posted.number))),
        }
    }
    Ok(to_plan(entries, missing, ""))
}

fn to_plan(entries: Vec<Value>, missing: i64, refusal: &str) -> Value {
    Value::map([
        ("entries", Value::list(entries)),
        ("missing", Value::Int(missing)),
        ("refusal", Value::from(refusal)),
    ])
}

/// For an ERP that defers a `line` itself, and has booked it on `day`. Returns `{from, part}`, or null if that month earns it all.
///
/// # Errors
/// If the edition is unknown, or a value does not have its type.
#[doc(hidden)]
pub fn find_deferred_part(edition: &Value, line: &Value, day: &str) -> Result<Value, String> {
    check_edition(edition)?;
    let line = ServiceLine::read(&PageRecord::new(line))?;
    let day = day.parse().map_err(|_why| "`day` must be a day, such as 2027-01-31")?;
    Ok(line.find_deferred_part(day).map_or(Value::Null, |(days, part)| {
        Value::map([("from", to_day(days.from)), ("part", Value::Decimal(part))])
    }))
}

fn to_day(day: Date) -> Value {
    Value::from(day.to_string())
}

struct DeferralBooks {
    /// The account for deferred revenue.
    account: SmolStr,
    /// Zero, in the currency of the books.
    zero: MoneyAmount,
    /// The ERP's own periods, in their order. Without them, periods are calendar months.
    periods: Option<Vec<ServiceDays>>,
}

impl DeferralBooks {
    fn read(record: &PageRecord<'_>) -> Result<Self, String> {
        let zero = MoneyAmount::new(Decimal::ZERO, &record.read_text("currency"));
        Ok(Self {
            account: record.read_text("account"),
            zero: zero.map_err(|error| format!("`currency`: {error}"))?,
            periods: record
                .get("periods")
                .map(|_| record.read_all("periods", ServiceDays::read))
                .transpose()?,
        })
    }

    /// Returns the periods that have some of these days. The first begins with them.
    fn list_periods(&self, days: ServiceDays) -> Vec<ServiceDays> {
        let list_months = || {
            let first = BookMonth::of(days.from);
            let months = (0..=12 * (days.until.year() - days.from.year() + 1)).map(|count| first.plus(count));
            months.map(|month| ServiceDays { from: month.first(), until: month.last() }).collect()
        };
        let all: Vec<ServiceDays> = self.periods.clone().unwrap_or_else(list_months);
        let touched = all.into_iter().filter(|period| period.count_common_days(days) > 0);
        touched.map(|period| ServiceDays { from: period.from.max(days.from), ..period }).collect()
    }

    /// Returns a document's entries in the currency of the books. They have the `rate` of the invoice, so that a credit takes off later
    /// months just what the invoice has put there. The text of a foreign one has the deferred amount in both currencies. The function
    /// `to_ledger_deferral` reads that and the reference for the tie-out.
    fn plan(
        &self,
        name: &str,
        shares: &[RevenueShare<'_>],
        posted: &RevenueDocument,
        rate: Decimal,
    ) -> Result<Vec<Value>, String> {
        let Some(last) = shares.iter().max_by_key(|share| share.days.until) else { return Ok(Vec::new()) };
        let until = last.days.until;
        if until.year() - posted.day.year() > SERVICE_YEARS_MAX {
            return Err(format!(
                "has a service until {until}, and at most {SERVICE_YEARS_MAX} years are deferred"
            ));
        }
        let periods = self.list_periods(ServiceDays { from: posted.day, until });
        let convert = |share| self.convert(share, rate);
        let converted = shares.iter().map(convert).collect::<Result<Vec<_>, _>>()?;
        let foreign = if last.amount.currency() == self.zero.currency() {
            Vec::new()
        } else {
            spread_shares(shares, &periods)
        };
        let mut entries = Vec::new();
        for (place, (debits, period)) in spread_shares(&converted, &periods).iter().zip(periods).enumerate() {
            let reference =
                if place == 0 { name.to_owned() } else { format!("{name} until {}", period.until) };
            let text = foreign.get(place).map_or_else(
                || reference.clone(),
                |own| {
                    let deferred = self.zero.with_amount(debits.sum().abs());
                    format!("{} = {deferred}", last.amount.with_amount(own.sum().abs()))
                },
            );
            entries.extend(self.write_lines(debits).map(|(lines, total)| {
                Value::map([
                    ("document", Value::from(posted.number.as_str())),
                    ("reference", Value::from(reference)),
                    ("date", to_day(period.from)),
                    ("text", Value::from(text)),
                    ("is_first", Value::Bool(place == 0)),
                    ("total", total.into()),
                    ("lines", lines),
                ])
            }));
        }
        Ok(entries)
    }

    fn convert<'d>(&self, share: &RevenueShare<'d>, rate: Decimal) -> Result<RevenueShare<'d>, String> {
        Ok(RevenueShare {
            amount: self.zero.with_amount(multiply(share.amount.amount, rate)?).round(),
            ..*share
        })
    }

    /// Returns the lines, of which the last balances the others on the deferred account, and the sum of their debits. `None` if all are zero.
    fn write_lines(&self, debits: &AccountDebits<'_>) -> Option<(Value, MoneyAmount)> {
        let all = debits.iter().chain([(self.account.as_str(), -debits.sum())]);
        let lines: Vec<_> = all.filter(|(_, amount)| !amount.is_zero()).collect();
        let total: Decimal = lines.iter().map(|(_, amount)| *amount.max(&Decimal::ZERO)).sum();
        let to_line = |(account, amount): (&str, Decimal)| {
            Value::map([("account", Value::from(account)), ("amount", Value::Decimal(amount))])
        };
        (!total.is_zero())
            .then(|| (Value::list(lines.into_iter().map(to_line)), self.zero.with_amount(total)))
    }
}

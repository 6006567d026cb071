//! What a company's tie-out reads: its systems, and the days.

use jiff::civil::Date;
use jiff::tz::TimeZone;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use crate::month::BookMonth;
use crate::rules::TieOutRules;

/// The operation by which a connector returns a page of its system's figures.
pub const READ_FIGURES: &str = "read_figures";

/// The number of later months that are read, so that a late booking is told from a missing one.
const MONTHS_AHEAD: i16 = 2;

/// The part that a system plays.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum SystemPart {
    /// The ERP. It is read first, so that all its entries have their source by the time that one is read.
    Ledger,
    /// A shop or CRM.
    Shop,
    /// A shop that sells for several companies.
    SharedShop,
    /// A payment provider.
    Provider,
}

/// A system that takes part.
#[derive(Debug, Clone)]
pub struct TieOutSystem {
    /// The name of its connector.
    pub name: String,
    /// Its name for people.
    pub title: String,
    /// The name of its package, by which shops name a provider.
    pub kind: String,
    /// Its part.
    pub part: SystemPart,
    /// True if its connector has [`READ_FIGURES`].
    pub is_readable: bool,
    /// The sources by which Syncline books what happens there.
    pub sources: Vec<String>,
}

/// The tie-out of one company.
#[derive(Debug, Clone)]
pub struct TieOutPlan {
    /// The company; empty if there is only one, and it has no name.
    pub company: String,
    /// The region in which it is read and compared.
    pub region: Option<String>,
    /// The zone of its days.
    pub zone: TimeZone,
    /// The beginning of the references that Syncline writes for it.
    pub prefix: String,
    /// The user's rules.
    pub rules: TieOutRules,
    /// Its systems, by their parts. The first is the ledger.
    pub systems: Vec<TieOutSystem>,
    /// The process that keeps the lines of its bank statements.
    pub payments: String,
    /// The source to which its statements are uploaded.
    pub bank: String,
    /// The ledger's SKU for each of a shop's that is another.
    pub skus: std::collections::BTreeMap<String, String>,
}

/// The days that one run reads, and the moment at which it began.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ReadingPeriod {
    pub(crate) from: Date,
    pub(crate) until: Date,
    pub(crate) began_at: Timestamp,
}

impl ReadingPeriod {
    /// Returns a moment before the first day in any zone.
    pub fn find_earliest(&self) -> Timestamp {
        Timestamp::parse_date(&self.from.yesterday().unwrap_or(self.from).to_string()).unwrap_or(Timestamp(0))
    }

    /// Returns the first and the last day.
    pub fn to_days(&self) -> [String; 2] {
        [self.from.to_string(), self.until.to_string()]
    }

    /// Returns the period with the days of [`Self::to_days`].
    pub fn parse([from, until]: [&str; 2], began_at: Timestamp) -> Option<Self> {
        Some(Self { from: from.parse().ok()?, until: until.parse().ok()?, began_at })
    }
}

impl TieOutPlan {
    /// Returns the month that it is in the company's zone.
    pub fn find_month(&self, at: Timestamp) -> BookMonth {
        BookMonth::of(self.find_day(at))
    }

    pub(crate) fn find_day(&self, at: Timestamp) -> Date {
        self.zone.to_datetime(jiff::Timestamp::from_millisecond(at.0).unwrap_or_default()).date()
    }

    /// Returns the days to read for the months from `first` to `last`.
    pub fn choose_period(&self, first: BookMonth, last: BookMonth, now: Timestamp) -> ReadingPeriod {
        let (from, until) = (first.plus(-self.rules.look_back).first(), last.plus(MONTHS_AHEAD).last());
        ReadingPeriod { from, until, began_at: now }
    }

    /// Returns the months that a month looks back on, and then that month.
    pub fn list_months_until(&self, month: BookMonth) -> Vec<BookMonth> {
        (-self.rules.look_back..=0).map(|months| month.plus(months)).collect()
    }

    fn name_zone(&self) -> &str {
        self.zone.iana_name().unwrap_or("UTC")
    }

    /// Returns the input of [`READ_FIGURES`].
    pub fn build_request(&self, period: &ReadingPeriod, cursor: Value) -> Value {
        let [from, until] = period.to_days().map(Value::from);
        Value::map([("from", from), ("until", until), ("zone", self.name_zone().into()), ("cursor", cursor)])
    }

    /// Returns the time from which changes are read after a reading that began at `began_at`. A booking may have been under way then.
    pub fn choose_since(&self, began_at: Timestamp) -> Timestamp {
        began_at.minus(self.rules.booked_within)
    }

    /// Returns the last time at which the daily run was due; `None` if there is none.
    pub fn find_last_turn(&self, now: Timestamp) -> Option<Timestamp> {
        let (time, today) = (self.rules.at?, self.find_day(now));
        let on =
            |day: Date| Some(Timestamp(self.zone.to_timestamp(day.to_datetime(time)).ok()?.as_millisecond()));
        on(today).filter(|turn| *turn <= now).or_else(|| on(today.yesterday().ok()?))
    }
}

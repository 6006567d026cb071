//! The number of calls that a system allows in a day.

use std::time::Duration;

use jiff::tz::TimeZone;
use syncline_expr::Scope;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::Formula;
use crate::classify::headers_to_value;
use crate::http::wire::WireResponse;

/// A connector's daily budget of calls, for all nodes together.
#[derive(Debug, Clone)]
pub struct DailyLimit {
    /// Number of calls.
    pub calls: u32,
    /// Number of the last calls that only urgent ones may use. Less than `calls`.
    pub reserve: u32,
    /// Reads from an answer how many calls the system has left.
    pub left: Option<Formula>,
    /// The zone at whose midnight the count starts again; `None` if it covers any 24 hours.
    pub resets: Option<TimeZone>,
}

impl DailyLimit {
    /// Returns the time from which calls count at `now`.
    pub fn find_day_start(&self, now: Timestamp) -> Timestamp {
        let midnight = self.resets.as_ref().and_then(|zone| {
            let local = jiff::Timestamp::from_millisecond(now.0).ok()?.to_zoned_datetime(zone.clone());
            Some(Timestamp(local.start_of_day().ok()?.timestamp().as_millisecond()))
        });
        midnight.unwrap_or_else(|| now.minus(Duration::from_hours(24)))
    }

    /// Returns the number of calls that are left according to an answer, if it says so.
    pub fn read_left(&self, answer: &WireResponse) -> Option<u32> {
        let left = self.left.as_ref()?;
        let (status, headers) = (Value::Int(answer.status.into()), headers_to_value(&answer.headers));
        let value = left.eval(&Scope::new().with("status", &status).with("headers", &headers)).ok()?;
        let count: i64 = value.to_plain_text().trim().parse().ok()?;
        Some(u32::try_from(count.max(0)).unwrap_or(u32::MAX))
    }
}

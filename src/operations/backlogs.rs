//! Shows the requests that wait in the intake: for sources, the close of a month, and metrics.

use std::collections::BTreeMap;
use std::time::Duration;

use syncline_actors::figures::day_of;
use syncline_actors::time::Timestamp;
use syncline_api::{BacklogInfo, Refusal};
use syncline_base::intake::IntakeBacklog;
use syncline_base::telemetry::IntakeGauges;

use super::OperationsService;

/// The age from which a backlog is late. The alert `SynclineIntakeLate` has the same.
const LATE_AFTER: Duration = Duration::from_mins(5);

/// A request may have arrived this much before the first of its queue: it waited for its entity, or another node's clock differs.
const OVERTAKEN_MS: i64 = 60_000;

impl OperationsService {
    /// Returns the backlog of each source that has an intake or waiting requests, even if the source is not served.
    pub(super) async fn list_backlogs(&self) -> Result<Vec<BacklogInfo>, Refusal> {
        let backlogs = self.ingress.load_backlogs().await;
        let backlogs = backlogs.map_err(|error| Refusal::Busy { what: error.to_string(), retry_after: 1 })?;
        let now = self.clock.now();
        let show = |(name, backlog): (String, IntakeBacklog)| {
            let source = self.ingress.sources().find(|source| *source.name == *name);
            let age = measure_age(&backlog, now);
            BacklogInfo {
                title: source.map_or(&name, |source| &source.title).clone(),
                source: name,
                requests: backlog.requests,
                bytes: backlog.bytes,
                bytes_max: backlog.bytes_max,
                oldest: backlog.oldest.map(|at| at.to_string()),
                oldest_seconds: age.as_secs(),
                drain_seconds: backlog
                    .drain_in
                    .map(|time| time.as_secs() + u64::from(time.subsec_nanos() > 0)),
                is_late: age > LATE_AFTER,
                is_stranded: source.is_none(),
            }
        };
        Ok(backlogs.into_iter().map(show).collect())
    }

    /// Returns the backlogs that may have a request from `last_day` or before, in local time.
    pub(super) async fn list_backlogs_until(
        &self,
        last_day: &str,
        to_local: impl Fn(Timestamp) -> Timestamp + Send,
    ) -> Result<Vec<BacklogInfo>, Refusal> {
        let mut backlogs = self.list_backlogs().await?;
        backlogs.retain(|backlog| {
            let oldest =
                backlog.oldest.as_deref().and_then(Timestamp::parse).map(|at| to_local(at).to_string());
            may_reach_back(oldest.as_deref(), last_day)
        });
        Ok(backlogs)
    }

    /// Returns the gauges of the intakes, and the sources of those that the store does not answer for.
    pub(super) async fn load_intake_gauges(&self) -> (BTreeMap<String, IntakeGauges>, Vec<String>) {
        let Ok(backlogs) = self.ingress.load_backlogs().await else {
            let names = self.ingress.sources().map(|source| source.name.to_string());
            return (BTreeMap::new(), names.filter(|name| self.ingress.has_intake(name)).collect());
        };
        let now = self.clock.now();
        let show = |(name, backlog): (String, IntakeBacklog)| {
            let IntakeBacklog { requests, bytes, bytes_max, drain_in, .. } = backlog;
            (name, IntakeGauges { requests, bytes, bytes_max, oldest: measure_age(&backlog, now), drain_in })
        };
        (backlogs.into_iter().map(show).collect(), Vec::new())
    }
}

fn measure_age(backlog: &IntakeBacklog, now: Timestamp) -> Duration {
    backlog.oldest.map_or(Duration::ZERO, |oldest| now.since(oldest))
}

fn may_reach_back(oldest: Option<&str>, day: &str) -> bool {
    oldest.and_then(Timestamp::parse).is_some_and(|at| day_of(Timestamp(at.0 - OVERTAKEN_MS)).as_str() <= day)
}

//! Says how far the close that is due has come, from its stored tie-outs and sign-offs alone. Its checklist would read the month's records.

use std::time::Duration;

use syncline_actors::close::CLOSE_SIGN_OFF;
use syncline_actors::figures::PeriodComparison;
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;
use syncline_api::{CloseChecklist, CloseProgress, Refusal};

use crate::{OperationsService, to_refusal};

/// Number of months whose days to close are shown.
const MONTHS: usize = 6;

const DAY: Duration = Duration::from_hours(24);

/// Returns the number of the day after a month on which `local` lies: 1 for the first of the next month, and 0 within the month.
fn count_days_after(month: &str, local: Timestamp) -> u64 {
    let last = PeriodComparison::of_month(Some(month), local)
        .ok()
        .and_then(|month| Timestamp::parse_date(&month.whole.last()));
    last.map_or(0, |last| local.since(last).as_secs() / DAY.as_secs())
}

impl OperationsService {
    /// Returns the state of last month's close. Before there is one, which `is_used` tells of a month, it is that of this month.
    pub(crate) async fn find_close_progress(
        &self,
        is_used: impl Fn(&str) -> bool + Send,
    ) -> Result<Option<CloseProgress>, Refusal> {
        if self.list_covered().is_empty() || self.list_companies().is_empty() {
            return Ok(None);
        }
        let current = self.find_close(None)?;
        let (company, before) = (current.company, current.month.whole_before.months().concat());
        let name_before = CloseChecklist::join_name(&before, company);
        let mut signed = self
            .filter_heads(CLOSE_SIGN_OFF, |head| CloseChecklist::split_name(head.entity.key()).1 == company)
            .await?;
        signed.drain(..signed.len().saturating_sub(MONTHS));
        let earlier = self.list_tie_outs(&self.find_close(Some(&name_before))?).await?;
        let has_figures = |status: &syncline_api::TieOutStatus| {
            status.report.as_ref().is_some_and(|report| !report.rows.is_empty())
        };
        let is_due = is_used(&before)
            || earlier.iter().any(has_figures)
            || signed.iter().any(|head| head.entity.key() == name_before);
        let mut progress = if is_due {
            let days_since_end = Some(count_days_after(&before, current.to_local(self.clock.now())));
            CloseProgress { name: name_before, days_since_end, tie_outs: earlier, ..CloseProgress::default() }
        } else {
            CloseProgress {
                name: current.to_name(),
                tie_outs: self.list_tie_outs(&current).await?,
                ..CloseProgress::default()
            }
        };
        for head in signed {
            let Some(state) = self.router.state(&head.entity).await.map_err(|error| to_refusal(&error))?
            else {
                continue;
            };
            let Some(by) = state.field("by").and_then(Value::as_text) else { continue };
            if head.entity.key() == progress.name {
                progress.signed_by = Some(by.to_owned());
            }
            let (month, _) = CloseChecklist::split_name(head.entity.key());
            progress
                .durations
                .push((month.to_owned(), count_days_after(month, current.to_local(state.began_at))));
        }
        Ok(Some(progress))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_days_to_close_begin_after_the_month() {
        let count = |at| count_days_after("2026-12", Timestamp::parse(at).expect("it is a time"));
        let times =
            ["2026-12-10T08:00:00Z", "2026-12-31T23:59:00Z", "2027-01-01T00:00:00Z", "2027-02-02T12:00:00Z"];
        assert_eq!(times.map(count), [0, 0, 1, 33]);
    }
}

//! Pauses and resumes connectors.

use syncline_actors::document::parse_duration;
use syncline_actors::time::Timestamp;
use syncline_api::{self as api, Principal, Refusal};
use syncline_outbox::ConnectorStatus;
use syncline_tasks::overrides::{self, Override, OverrideKey};

use super::{OperationsService, store_refusal, view};

/// A request to pause or resume a connector.
#[derive(Debug, Clone, Copy)]
pub(crate) struct PauseChange<'s> {
    /// True to pause it, false to resume it.
    pub(crate) paused: bool,
    /// The end of the pause (RFC 3339); `None` if it lasts until somebody resumes the connector.
    pub(crate) until: Option<&'s str>,
}

impl OperationsService {
    pub(super) async fn find_connector(&self, name: &str) -> Result<ConnectorStatus, Refusal> {
        let found =
            self.dispatcher.read_cluster_status().await.into_iter().find(|status| *status.name == *name);
        found.ok_or_else(|| Refusal::NotFound(format!("there is no connector `{name}`")))
    }

    /// Pauses or resumes a connector, or proposes it if the rights ask for a second person.
    pub(super) async fn change_pause(
        &self,
        who: &Principal,
        name: &str,
        switch: PauseChange<'_>,
        reason: &str,
    ) -> Result<api::ConnectorInfo, Refusal> {
        let team = self.find_connector(name).await?.owner.team;
        let approval = self.approvals.admit_pause((who, reason), (name, &team), switch).await?;
        if approval.is_none() {
            self.set_paused(who, name, switch, reason).await?;
        }
        let (status, overrides) = (self.find_connector(name).await?, self.overrides.current());
        Ok(api::ConnectorInfo { approval, ..view::to_api_connector(&status, &overrides, self.clock.now()) })
    }

    /// Pauses or resumes a connector without checking rights.
    pub(super) async fn set_paused(
        &self,
        who: &Principal,
        name: &str,
        PauseChange { paused, until }: PauseChange<'_>,
        reason: &str,
    ) -> Result<(), Refusal> {
        let order = paused.then(|| Override {
            until: until.map(str::to_owned),
            ..overrides::new_override(&who.0, reason, self.clock.now())
        });
        let stored = self.overrides.set_override(OverrideKey::Connector(name), order.as_ref()).await;
        stored.map_err(|error| store_refusal(&error))?;
        let _known = if paused { self.dispatcher.pause(name) } else { self.dispatcher.resume(name) };
        tracing::warn!(connector = name, who = who.0, paused, until, "connector paused or resumed: {reason}");
        self.audit_operation(who, (if paused { "pause" } else { "resume" }, name), reason).await;
        Ok(())
    }
}

/// Parses the end of a pause: a time, a date or a duration.
pub(super) fn parse_pause_end(text: &str, now: Timestamp) -> Result<Timestamp, Refusal> {
    let text = text.trim();
    let until = Timestamp::parse_date(text).or_else(|| Some(now.plus(parse_duration(text).ok()?)));
    let given = text.escape_debug();
    let until = until.ok_or_else(|| {
        Refusal::Malformed(format!(
            "`until` is `{given}`: write a duration such as `2h`, or a time such as `2026-12-23T18:00Z`"
        ))
    })?;
    if until <= now {
        return Err(Refusal::Malformed(format!("`until` is `{given}`, which is over")));
    }
    Ok(until)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pause_ends_at_a_time_or_after_one() {
        let now = Timestamp::parse("2026-12-23T12:00:00Z").unwrap();
        let read = |text| {
            parse_pause_end(text, now).map(|until| until.to_string()).map_err(|error| error.to_string())
        };
        let six = Ok("2026-12-23T18:00:00.000Z".to_owned());
        for text in ["6h", "2026-12-23T18:00", " 2026-12-23T18:00Z ", "2026-12-23T19:00+01:00"] {
            assert_eq!(read(text), six, "{text}");
        }
        assert_eq!(read("2026-12-23"), Err("`until` is `2026-12-23`, which is over".to_owned()));
        assert!(read("later").unwrap_err().contains("write a duration such as `2h`"));
    }
}

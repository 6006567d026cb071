//! Keeps one exception open for each system whose API ends within 90 days, by the connector's `api_version` or by the system's headers.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use syncline_actors::time::Timestamp;
use syncline_api::ApiEndInfo;
use syncline_base::clock::SharedClock;
use syncline_connector::api_end::ApiNotice;
use syncline_connector::contract::ConnectorDef;
use syncline_journal::SharedJournal;
use syncline_outbox::Dispatcher;
use syncline_routing::Router;

use crate::overrides::OverrideStore;
use crate::system_notes::ApiEndNote;
use crate::upkeep::{list_open, report};

/// Time between two looks at the connectors.
const EVERY: Duration = Duration::from_secs(3);

/// Time after which a notice that is still sent is stored again.
const CONFIRM_EVERY: Duration = Duration::from_hours(1);

/// Time without a notice after which an answer without one withdraws it. Some calls of an operation may have it, and others not.
const WITHDRAWN_AFTER: Duration = Duration::from_hours(24);

/// Time after which a notice is forgotten, because its operation is no longer called. Monthly calls keep theirs.
const FORGOTTEN_AFTER: Duration = Duration::from_hours(35 * 24);

/// Opens and closes the exceptions about the ends of APIs.
#[derive(Debug)]
pub struct ApiEndWatch {
    pub dispatcher: Arc<Dispatcher>,
    pub overrides: Arc<OverrideStore>,
    pub router: Router,
    pub journal: SharedJournal,
    pub clock: SharedClock,
}

impl ApiEndWatch {
    pub async fn run(self) {
        let (started_at, mut reported) = (self.clock.now(), BTreeMap::new());
        loop {
            tokio::time::sleep(EVERY).await;
            for connector in
                self.dispatcher.list_contracts().filter(|one| one.built_in.is_none()).collect::<Vec<_>>()
            {
                if let Err(error) = Box::pin(self.look(connector, started_at, &mut reported)).await {
                    tracing::debug!(connector = %connector.name, error, "end of API not checked; trying again");
                }
            }
        }
    }

    /// Stores the new notices of a connector, and updates its exception. `reported` has the key of each exception, or `None` for none.
    async fn look(
        &self,
        connector: &ConnectorDef,
        started_at: Timestamp,
        reported: &mut BTreeMap<Arc<str>, Option<String>>,
    ) -> Result<(), String> {
        let (name, now, overrides) = (&connector.name, self.clock.now(), self.overrides.current());
        let stored = overrides.systems.api_ends.get(&**name);
        let note = merge_notices(stored, self.dispatcher.take_api_notices(name), started_at, now);
        if note.as_ref() != stored {
            let stored = self.overrides.set_system_note(&ApiEndNote::to_key(name), note.as_ref()).await;
            stored.map_err(|error| error.to_string())?;
        }
        let (end, prefix) =
            (self.overrides.current().systems.find_api_end(connector, now), format!("api:{name}:"));
        // An exception that a person has closed opens again only for another date or announcement.
        let day =
            |at: &Option<String>| at.as_deref().and_then(|at| at.get(..10)).unwrap_or("none").to_owned();
        let key = end.as_ref().map(|end| format!("{prefix}{}:{}", day(&end.at), day(&end.announced_at)));
        if reported.get(name) == Some(&key) {
            return Ok(());
        }
        let open = list_open(&self.journal, &prefix).await.map_err(|error| error.to_string())?;
        for outdated in open.iter().filter(|id| Some(id.key()) != key.as_deref()) {
            report(&self.router, outdated.key(), None, now).await.map_err(|error| error.to_string())?;
        }
        if let Some((key, end)) = key.as_ref().zip(end) {
            tracing::warn!(connector = %name, warning = end.warning, "API of a system ends");
            report(&self.router, key, Some(&describe(&end)), now).await.map_err(|error| error.to_string())?;
        }
        reported.insert(name.clone(), key);
        Ok(())
    }
}

fn describe(end: &ApiEndInfo) -> String {
    let link = end.link.as_ref().map_or_default(|link| format!(" See {link}"));
    format!("{}. {}{link}", end.warning, ApiEndInfo::FIX)
}

/// Returns the note after these answers: for each operation, its notice or the lack of one. A notice from before `started_at` may be about
/// files that a deployment has replaced.
fn merge_notices(
    stored: Option<&ApiEndNote>,
    answers: BTreeMap<Arc<str>, Option<ApiNotice>>,
    started_at: Timestamp,
    now: Timestamp,
) -> Option<ApiEndNote> {
    let rank = |notice: &ApiNotice| (notice.sunset.is_none(), notice.find_deadline());
    let is_due = |notice: &ApiNotice| notice.describe("", "", now).is_some();
    let is_older = |note: &ApiEndNote, age| note.seen_at < started_at || now.since(note.seen_at) > age;
    let mut note = stored.filter(|note| now.since(note.seen_at) <= FORGOTTEN_AFTER).cloned();
    note.take_if(|note| answers.get(&*note.operation) == Some(&None) && is_older(note, WITHDRAWN_AFTER));
    for (operation, notice) in answers.into_iter().filter_map(|(name, notice)| Some((name, notice?))) {
        let replaces = note.as_ref().is_none_or(|note| {
            let is_worse = (!is_due(&notice), rank(&notice)) < (!is_due(&note.notice), rank(&note.notice));
            let is_news = note.notice.sunset != notice.sunset || is_older(note, CONFIRM_EVERY);
            if *note.operation == *operation { is_news } else { is_worse }
        });
        if replaces {
            let first_seen_at = note.map_or(now, |note| note.first_seen_at);
            note = Some(ApiEndNote { operation: operation.to_string(), notice, first_seen_at, seen_at: now });
        }
    }
    note
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: i64 = 3_600_000;

    /// Merges one answer of `operation` at `hour`, on a node that started at the hour `started`.
    fn merge(
        note: Option<&ApiEndNote>,
        operation: &str,
        sunset: Option<i64>,
        [started, hour]: [i64; 2],
    ) -> Option<ApiEndNote> {
        let notice =
            sunset.map(|at| ApiNotice { sunset: Some(Timestamp(at * HOUR)), ..ApiNotice::default() });
        merge_notices(
            note,
            [(operation.into(), notice)].into(),
            Timestamp(started * HOUR),
            Timestamp(hour * HOUR),
        )
    }

    #[test]
    fn the_earliest_end_is_kept_until_its_operation_no_longer_has_it() {
        let note = merge(None, "list", Some(500), [0, 1]);
        assert_eq!(merge(note.as_ref(), "book", Some(600), [0, 2]), note);
        assert_eq!(merge(note.as_ref(), "book", Some(400), [0, 2]).unwrap().operation, "book");
        assert_eq!(
            merge(note.as_ref(), "list", Some(900), [0, 1]).unwrap().notice.sunset,
            Some(Timestamp(900 * HOUR))
        );
        assert_eq!(merge(note.as_ref(), "book", None, [2, 3]), note, "another operation withdraws nothing");
        assert_eq!(merge(note.as_ref(), "list", None, [0, 2]), note, "only some calls may have it");
        assert_eq!(merge(note.as_ref(), "list", None, [0, 26]), None);
        assert_eq!(merge(note.as_ref(), "list", None, [2, 3]), None, "after a deployment");
        assert_eq!(merge(note.as_ref(), "book", None, [0, 36 * 24]), None, "it is no longer called");
    }
}

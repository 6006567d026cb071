//! The notes by which nodes tell each other about the systems that they call. They are read with the overrides.
//!
//! ```text
//! clocks/systems/key/<connector>/<node>   the system refuses that node's key
//! clocks/systems/api/<connector>          the system has announced the end of a call
//! clocks/systems/calls/<hash>             somebody wants the successful calls of a connector or a record kept
//! ```
//! Earlier releases ignore notes below `clocks/`. Notes are not encrypted, so they quote no answer.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use syncline_actors::hash::Hash;
use syncline_actors::time::Timestamp;
use syncline_api::{ApiEndInfo, KeyRefusalInfo};
use syncline_connector::api_end::ApiNotice;
use syncline_connector::contract::ConnectorDef;

const NOTES: &str = "clocks/systems/";

/// The time after which a refusal no longer counts unless its node confirms it. It outlasts a restart.
const REFUSAL_LASTS: Duration = Duration::from_mins(3);

/// One node's note that its key is refused.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RefusalNote {
    pub(crate) since: Timestamp,
    pub(crate) seen_at: Timestamp,
    pub(crate) answer: String,
    pub(crate) references: Vec<String>,
}

impl RefusalNote {
    pub(crate) fn to_key(connector: &str, node: &str) -> String {
        format!("{NOTES}key/{connector}/{node}")
    }

    pub(crate) fn is_outdated(&self, now: Timestamp) -> bool {
        now.since(self.seen_at) > REFUSAL_LASTS
    }
}

/// The most urgent of a system's announcements.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ApiEndNote {
    pub(crate) operation: String,
    pub(crate) notice: ApiNotice,
    pub(crate) first_seen_at: Timestamp,
    pub(crate) seen_at: Timestamp,
}

impl ApiEndNote {
    pub(crate) fn to_key(connector: &str) -> String {
        format!("{NOTES}api/{connector}")
    }
}

/// Returns the key of the note that has the calls of a connector or a record kept. Its text is the subject and the end, as JSON.
pub(crate) fn to_keeping_key(subject: &str) -> String {
    format!("{NOTES}calls/{}", Hash::of(subject.as_bytes()))
}

/// All notes about systems.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SystemNotes {
    /// By connector and node.
    pub(crate) refusals: BTreeMap<String, BTreeMap<String, RefusalNote>>,
    pub(crate) api_ends: BTreeMap<String, ApiEndNote>,
    /// Until when successful calls are kept, by the name of a connector or the id of a record.
    pub(crate) kept_calls: BTreeMap<String, Timestamp>,
}

impl SystemNotes {
    /// Reads them from all notes. One that cannot be read is of another release.
    pub(crate) fn read(notes: &BTreeMap<String, String>) -> Self {
        let mut read = Self::default();
        for (key, text) in notes {
            match key.strip_prefix(NOTES).and_then(|key| key.split_once('/')) {
                Some(("key", rest)) => {
                    if let (Some((connector, node)), Ok(note)) =
                        (rest.split_once('/'), serde_json::from_str(text))
                    {
                        read.refusals.entry(connector.to_owned()).or_default().insert(node.to_owned(), note);
                    }
                }
                Some(("api", connector)) => {
                    read.api_ends
                        .extend(serde_json::from_str(text).ok().map(|note| (connector.to_owned(), note)));
                }
                Some(("calls", _)) => {
                    read.kept_calls.extend(serde_json::from_str::<(String, Timestamp)>(text).ok());
                }
                _ => {}
            }
        }
        read
    }

    /// Returns until when the successful calls of a connector or a record are kept, if they are.
    pub fn find_keeping(&self, subject: &str, now: Timestamp) -> Option<Timestamp> {
        self.kept_calls.get(subject).copied().filter(|until| *until > now)
    }

    /// Counts the other connectors and records whose successful calls are kept.
    pub fn count_other_keepings(&self, subject: &str, now: Timestamp) -> usize {
        self.kept_calls.iter().filter(|(other, until)| *other != subject && **until > now).count()
    }

    /// Returns the refusal of a connector's key, if any node meets one.
    pub fn find_key_refusal(&self, connector: &str, now: Timestamp) -> Option<KeyRefusalInfo> {
        let notes =
            || self.refusals.get(connector).into_iter().flatten().filter(|(_, note)| !note.is_outdated(now));
        let (_, first) = notes().min_by_key(|(_, note)| note.since)?;
        Some(KeyRefusalInfo {
            since: first.since.to_string(),
            answer: first.answer.clone(),
            secrets: first.references.clone(),
            nodes: notes().map(|(node, _)| node.clone()).collect(),
        })
    }

    /// Returns the earliest end of a connector's API of which people must be warned now.
    pub fn find_api_end(&self, connector: &ConnectorDef, now: Timestamp) -> Option<ApiEndInfo> {
        let pinned = connector.api_version.as_ref().and_then(|version| {
            let warning = version.describe_end(&connector.title, now)?;
            Some(ApiEndInfo { warning, at: Some(version.ends.to_string()), announced_at: None, link: None })
        });
        let announced = self.api_ends.get(&*connector.name).and_then(|note| {
            Some(ApiEndInfo {
                warning: note.notice.describe(&connector.title, &note.operation, now)?,
                at: note.notice.sunset.map(|at| at.to_string()),
                announced_at: Some(note.first_seen_at.to_string()),
                link: note.notice.link.clone(),
            })
        });
        // An end comes before a mere deprecation.
        pinned.into_iter().chain(announced).min_by_key(|end| (end.at.is_none(), end.at.clone()))
    }
}

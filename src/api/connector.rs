//! Connectors: their state, their pauses and people's sign-ins to their systems.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::ServiceClassInfo;

/// The current state of a connector.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub struct ConnectorInfo {
    /// Its name.
    pub name: String,
    /// Its display name.
    pub title: String,
    /// The team responsible for it.
    pub owner: String,
    /// The service class: urgency, importance and failure tolerance.
    #[serde(default)]
    pub class: ServiceClassInfo,
    /// True if an urgent call has waited longer than its class tolerates.
    #[serde(default)]
    pub late: bool,
    /// True if it is in watch mode.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_watching: bool,
    /// True if an operator has paused it.
    pub paused: bool,
    /// The id of the proposed change, if it is paused or resumed only when a second person approves.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub approval: Option<String>,
    /// The operator who paused it, and the reason.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub paused_by: Option<String>,
    /// The time at which it resumes by itself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub paused_until: Option<String>,
    /// The state of its circuit breaker: `closed`, `open` or `trying`; `refused` while the system refuses the key.
    pub breaker: String,
    /// Calls in flight from this node.
    pub in_flight: usize,
    /// This node's share of the concurrent calls that all nodes together may make.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub slots: Option<u32>,
    /// Effects queued in the store.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waiting: Option<u64>,
    /// Queued effects that are not urgent: those of batches, polls and reconciliation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub patient: Option<u64>,
    /// The time at which the oldest urgent effect was first due.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub oldest: Option<String>,
    /// Until when the system has asked for no calls (`Retry-After`).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub throttled_until: Option<String>,
    /// The sign-in, if the system needs a person.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sign_in: Option<SignInStatus>,
    /// Its daily budget of calls, if it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub daily: Option<DailyBudgetInfo>,
}

impl ConnectorInfo {
    /// Returns true if its system refuses the key.
    pub fn is_key_refused(&self) -> bool {
        self.breaker == "refused"
    }
}

/// A connector, with the warnings about its system.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub struct SystemStatus {
    /// The state of the connector.
    #[serde(flatten)]
    pub connector: ConnectorInfo,
    /// Set while the system refuses the key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key_refusal: Option<KeyRefusalInfo>,
    /// Set from 90 days before the end of an API that the connector calls.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub api_end: Option<ApiEndInfo>,
    /// Until when its successful calls are kept for the timelines of records, if somebody has asked for that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub keeps_calls_until: Option<String>,
}

impl From<ConnectorInfo> for SystemStatus {
    fn from(connector: ConnectorInfo) -> Self {
        Self { connector, key_refusal: None, api_end: None, keeps_calls_until: None }
    }
}

/// A system's refusal of a connector's key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct KeyRefusalInfo {
    /// The time of the first refusal.
    pub since: String,
    /// The refusal, such as `answered 403`.
    pub answer: String,
    /// The references of the connector's secrets, such as `env:SHOP_KEY`.
    pub secrets: Vec<String>,
    /// The nodes whose calls are refused.
    pub nodes: Vec<String>,
}

impl KeyRefusalInfo {
    /// Says what to do.
    pub fn describe_fix(&self) -> String {
        let place = if self.secrets.is_empty() {
            "the connector's `auth`".to_owned()
        } else {
            self.secrets.join(", ")
        };
        format!(
            "Check the key's rights, or put a new key into {place}. In `.env` or a file, it works without a restart."
        )
    }
}

/// The end of an API, or of a part of it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ApiEndInfo {
    /// A sentence about it.
    pub warning: String,
    /// The time of the end; none if the system has only deprecated a call.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at: Option<String>,
    /// The time at which an answer first announced it; none if the connector's `api_version` states it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub announced_at: Option<String>,
    /// The system's page about it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub link: Option<String>,
}

impl ApiEndInfo {
    /// Says what to do.
    pub const FIX: &str = "Move the connector to a newer version of the API. For a package, install a newer Syncline and run `syncline update`.";
}

/// The daily budget of a connector, over all nodes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DailyBudgetInfo {
    /// Calls in a day.
    pub calls: u32,
    /// The last calls, which only urgent ones may use.
    pub reserve: u32,
    /// Calls that Syncline has made in this day.
    pub used: u32,
    /// Calls that are left; fewer than by `used` if the system says so.
    pub left: u32,
    /// The time at which calls that are not urgent continue at the latest, if they wait now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resumes_at: Option<String>,
}

/// The sign-in of a person to a system.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SignInStatus {
    /// `missing`, `connected`, `ends_soon`, `refused`, or `unknown` if it cannot be read now.
    pub state: String,
    /// The person who signed in last.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub by: Option<String>,
    /// The number of sign-ins.
    pub sign_ins: u64,
    /// The time at which the sign-in ends, unless it is renewed before.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ends_at: Option<String>,
    /// The reason why it does not work, and what to do.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trouble: Option<String>,
}

impl SignInStatus {
    /// Returns the status of a connector without a sign-in.
    pub fn missing() -> Self {
        Self { state: "missing".to_owned(), ..Self::default() }
    }

    /// Returns true if no call works until somebody signs in.
    pub fn needs_person(&self) -> bool {
        matches!(&*self.state, "missing" | "refused")
    }
}

/// The page at which a person signs in to a system.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SignInPage {
    /// The address to open.
    pub url: String,
    /// Until when it works.
    pub until: String,
}

/// The body of `POST /v1/connectors/{name}/pause`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PauseRequest {
    /// The reason; shown to everybody, and written to the log.
    #[schemars(pattern(crate::patterns::NOT_BLANK))]
    pub reason: String,
    /// The time at which the connector resumes by itself: a time (RFC 3339), a date, or a duration such as `2h`. None: when somebody resumes it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<String>,
}

/// The body of `POST /v1/connectors/{name}/resume`.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ResumeRequest {
    /// The reason; written to the log.
    #[schemars(pattern(crate::patterns::NOT_BLANK))]
    pub reason: String,
}

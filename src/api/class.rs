//! The service class of a source or a connector.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The service class of an integration: its urgency and importance.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ServiceClassInfo {
    /// `realtime`, `minutes` or `batch`.
    pub latency: String,
    /// `low`, `normal` or `high`.
    pub criticality: String,
    /// The time for which it may fail before a person is alerted.
    pub failure_tolerance: String,
}

impl From<syncline_model::class::ServiceClass> for ServiceClassInfo {
    fn from(class: syncline_model::class::ServiceClass) -> Self {
        Self {
            latency: class.latency.word().to_owned(),
            criticality: class.criticality.word().to_owned(),
            failure_tolerance: humantime::format_duration(class.tolerance()).to_string(),
        }
    }
}

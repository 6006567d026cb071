//! The port through which calls reach the timelines of records.

use std::fmt;
use std::time::Duration;

use async_trait::async_trait;
use syncline_connector::shown::ShownMessage;
use syncline_model::outbox::OutboxRow;
use syncline_model::time::Timestamp;

/// Keeps calls.
#[doc(hidden)]
#[async_trait]
pub trait CallSink: fmt::Debug + Send + Sync {
    /// Returns true if somebody has asked for the next successful call of this effect.
    fn takes_success(&self, row: &OutboxRow) -> bool;
    /// Stores a call.
    async fn keep(&self, row: &OutboxRow, call: EndedCall) -> Result<(), String>;
}

/// A call of an effect that has ended. It has no secrets.
#[doc(hidden)]
#[derive(Debug)]
pub struct EndedCall {
    /// The title of the connector.
    pub system: String,
    /// The operation that was called or probed.
    pub operation: String,
    /// The path of its step, if the effect's operation has steps.
    pub step: Option<String>,
    /// True if it asked whether an earlier call was applied.
    pub is_probe: bool,
    /// True if it shared a request with the calls of other effects.
    pub is_batched: bool,
    /// The number of the effect's attempt.
    pub attempt: u32,
    /// Its start.
    pub started_at: Timestamp,
    /// Its duration.
    pub took: Duration,
    /// Its outcome, as in metrics.
    pub outcome: &'static str,
    /// The status of its answer.
    pub status: Option<u16>,
    /// The reason why it did not succeed.
    pub detail: String,
    /// Its request.
    pub request: Option<ShownMessage>,
    /// Its answer.
    pub answer: Option<ShownMessage>,
}

//! Processes successful results before their entities get them: a page of a polled source becomes
//! messages, a record read back is compared.
//!
//! The effect is not settled until that is durable. After a crash in between, the call is made again and returns the same data.

use std::fmt;

use async_trait::async_trait;
use syncline_model::outbox::OutboxRow;
use syncline_model::value::Value;

use super::call_sink::CallSink;
use super::watch::WatchSink;

/// The result that the entity gets.
#[derive(Debug, Clone, PartialEq)]
pub enum StoredResult {
    /// This value instead of the original result.
    Replaced(Value),
    /// The effect fails, because its result cannot be used; the text says why.
    Unusable(String),
    /// The result could not be stored yet; it is tried again.
    Later(String),
}

/// Processes the results of calls.
#[async_trait]
pub trait ResultSink: fmt::Debug + Send + Sync + 'static {
    /// Returns true if the result of this effect must be processed.
    fn is_for(&self, row: &OutboxRow) -> bool;
    /// Processes a result. Called again with the same result after [`StoredResult::Later`], and with that of a new call after a crash.
    async fn store(&self, row: &OutboxRow, result: &Value) -> StoredResult;
    /// Returns the keeper of the findings of watch mode. Without one, watched writes wait.
    fn as_watch_sink(&self) -> Option<&dyn WatchSink> {
        None
    }
    /// Returns the keeper of the calls for records' timelines.
    #[doc(hidden)]
    fn as_call_sink(&self) -> Option<&dyn CallSink> {
        None
    }
}

/// Processes nothing and passes results on.
#[derive(Debug, Clone, Copy, Default)]
pub struct NoResultSink;

#[async_trait]
impl ResultSink for NoResultSink {
    fn is_for(&self, _row: &OutboxRow) -> bool {
        false
    }

    async fn store(&self, _row: &OutboxRow, result: &Value) -> StoredResult {
        StoredResult::Replaced(result.clone())
    }
}

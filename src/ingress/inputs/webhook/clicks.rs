//! Handles clicks on buttons in chat messages. They arrive as webhooks of a source, and carry a person's decision instead of a message to an entity.

use std::fmt;
use std::sync::Arc;

use async_trait::async_trait;
use axum::http::header;
use axum::http::request::Parts;
use syncline_base::problem::{HttpProblem, Refusal};
use syncline_base::telemetry;
use syncline_model::value::Value;

use crate::Ingress;
use crate::pipeline::receiver::SourceReceiver;

/// Handles clicks on buttons in chat messages.
#[async_trait]
pub trait ClickHandler: fmt::Debug + Send + Sync + 'static {
    /// Returns true if the requests of a source are clicks.
    fn takes(&self, source: &str) -> bool;
    /// Carries out the decision in an authenticated click. `body` is its content.
    ///
    /// # Errors
    /// Nothing was decided, and the person who clicked got no answer.
    async fn take(&self, body: &Value) -> Result<(), Refusal>;
}

impl Ingress {
    /// Sets the handler for clicks on buttons in chat messages. Has an effect once, at the start.
    pub fn set_click_handler(&self, clicks: Arc<dyn ClickHandler>) {
        let _ = self.clicks.set(clicks);
    }

    /// Returns the click handler if the requests of this source are clicks.
    pub(crate) fn find_click_handler(&self, receiver: &SourceReceiver) -> Option<&Arc<dyn ClickHandler>> {
        self.clicks.get().filter(|clicks| clicks.takes(&receiver.source.name))
    }

    /// Passes an authenticated request to the click handler. It is acknowledged only when that is durable.
    pub(crate) async fn handle_click(
        &self,
        receiver: &SourceReceiver,
        clicks: &dyn ClickHandler,
        (parts, body): (&Parts, &[u8]),
    ) -> Result<(), HttpProblem> {
        let source = &receiver.source.name;
        let content_type = parts.headers.get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok());
        let read = receiver.source.preset.format.read(body, self.limits.body_max, content_type);
        let read =
            read.map_err(|error| HttpProblem::bad_request(format!("the click cannot be read: {error}")))?;
        let taken = clicks.take(&read.value).await;
        telemetry::count_ingress_event(source, "unknown", if taken.is_ok() { "accepted" } else { "invalid" });
        taken.map_err(|refusal| {
            tracing::warn!(%source, "a click was not taken: {refusal}");
            refusal.into()
        })
    }
}

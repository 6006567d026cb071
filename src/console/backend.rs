//! Gives each request a view of the operations API that is limited to the records its caller may see. Handlers have no other way to them, so none can forget the rights.

use std::convert::Infallible;
use std::sync::Arc;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use syncline_api::{Operate, Principal};
use syncline_base::config::Role;
use syncline_base::guard::Guard;

use crate::ConsoleOptions;
use crate::pages::find_signed_in;

/// The state shared by all handlers.
#[derive(Debug, Clone)]
pub(crate) struct ConsoleState {
    unlimited: Arc<dyn Operate>,
    pub(crate) guard: Guard,
    pub(crate) options: Arc<ConsoleOptions>,
}

impl ConsoleState {
    pub(crate) fn new(unlimited: Arc<dyn Operate>, guard: Guard, options: ConsoleOptions) -> Self {
        Self { unlimited, guard, options: Arc::new(options) }
    }

    /// Returns the node as `who` may see it.
    pub(crate) fn limit_to(&self, who: &Principal) -> Arc<dyn Operate> {
        self.unlimited.as_seen_by(Some(who)).unwrap_or_else(|| self.unlimited.clone())
    }

    /// Returns the node as an unknown caller may see it.
    pub(crate) fn limit_to_nobody(&self) -> Arc<dyn Operate> {
        self.unlimited.as_seen_by(None).unwrap_or_else(|| self.unlimited.clone())
    }

    /// Returns an error with the reason if the node could not acknowledge a message now.
    pub(crate) async fn check_ready(&self) -> Result<(), String> {
        self.unlimited.ready().await
    }
}

/// The node as the sender of a request may see it. Other extractors check the sender's role.
#[derive(Debug, Clone)]
pub(crate) struct Backend {
    pub(crate) operate: Arc<dyn Operate>,
    pub(crate) guard: Guard,
}

impl FromRequestParts<ConsoleState> for Backend {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, state: &ConsoleState) -> Result<Self, Infallible> {
        let ConsoleState { unlimited, guard, .. } = state.clone();
        let who = if guard.is_open() || parts.uri.path().starts_with("/v1/") {
            guard.check(&parts.headers, Role::Viewer).ok()
        } else {
            find_signed_in(&guard, &parts.headers)
        };
        Ok(Self { operate: unlimited.as_seen_by(who.as_ref()).unwrap_or(unlimited), guard })
    }
}

//! Decisions from notices: the page to which a signed link leads.

use std::fmt::Debug;

use async_trait::async_trait;

use super::{DecideRequest, ExceptionInfo, MessageOutcome, Principal, Refusal};

/// An exception to which a link leads.
#[derive(Debug, Clone)]
pub struct LinkedException {
    /// The person in whose name the link decides.
    pub who: String,
    /// The exception. Its form has only the choices that the link and the rights allow.
    pub exception: ExceptionInfo,
}

/// The operations behind signed links. The node implements them; `console` serves them.
#[async_trait]
pub trait OperateLinks: Debug + Send + Sync + 'static {
    /// Returns the exception that a link is about; `None` if somebody must sign in first. `visitor` is the signed-in person. Changes nothing.
    async fn open_link(
        &self,
        link: &str,
        visitor: Option<&Principal>,
    ) -> Result<Option<LinkedException>, Refusal>;
    /// Takes a choice that a link allows.
    async fn decide_linked(
        &self,
        link: &str,
        visitor: Option<&Principal>,
        ask: DecideRequest,
    ) -> Result<MessageOutcome, Refusal>;
}

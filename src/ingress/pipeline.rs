//! The path that the messages of all sources share, from authentic bytes to a durable record.
//!
//! ```text
//! VerifiedRequest ─► plan: parse ─► identify ─► gate: schema, mapping ─► IngressStep ─► store: entity or quarantine
//! ```

mod blobs;
pub mod decode;
mod documents;
pub mod fate;
pub mod feed;
pub mod gate;
pub(crate) mod ignored;
mod packed;
mod plan;
mod quarantine;
pub(crate) mod receiver;
mod rejected;
pub(crate) mod replay;
mod reused_id;
pub(crate) mod shapes;
pub(crate) mod statements;
mod store;
mod turns;

use std::sync::Arc;

use http::HeaderMap;
use syncline_base::deliver::Priority;
use syncline_base::guard::Principal;
use syncline_expr::LazyVariable;
use syncline_formats::BodyFormat;
use syncline_model::builtin::quarantine::QuarantinedMessage;
use syncline_model::envelope::Envelope;
use syncline_model::time::Timestamp;

use crate::Ingress;
use crate::verify::Verification;
use receiver::SourceReceiver;

/// The type given to messages that have none.
pub(crate) const UNTYPED: &str = "message";

/// Authentic input of a source: a webhook request, a message from a queue, a file, or polled items.
pub(crate) struct VerifiedRequest<'d> {
    pub(crate) ingress: &'d Ingress,
    pub(crate) receiver: &'d SourceReceiver,
    /// The name of the source, or of the person who uploaded the messages.
    pub(crate) sender: Arc<str>,
    /// The headers of the request, or the properties of the message or the file.
    pub(crate) headers: &'d HeaderMap,
    /// The format of its body.
    pub(crate) format: &'d BodyFormat,
    pub(crate) verified: Verification,
    pub(crate) now: Timestamp,
    /// The priority of its messages.
    pub(crate) priority: Priority,
    /// The person who uploaded the messages, and whose rights are checked for each; `None` for those of a system.
    pub(crate) by: Option<&'d Principal>,
    pub(crate) stage: IntakeStage,
}

/// The relation of a request to the intake of its source.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum IntakeStage {
    /// It never queues: it is no webhook, or its source has no intake.
    Bypassing,
    /// It may queue if its entities do not take it.
    Arriving,
    /// It is mapped only to learn its regions, so nothing is counted.
    Probing,
    /// It has waited in the intake.
    Queued,
}

/// The next step for a message: deliver it to an entity, keep it in quarantine, or only count it because the source's file says so.
#[derive(Debug, Clone)]
pub(crate) enum IngressStep {
    Deliver(Envelope, shapes::MessageAbsences),
    Keep(QuarantinedMessage),
    Ignore,
}

/// The context shared by the messages of one request.
pub(crate) struct WebhookContext<'c> {
    pub(crate) headers: LazyVariable<'c, (&'c SourceReceiver, &'c HeaderMap)>,
    pub(crate) traceparent: Option<Arc<str>>,
    pub(crate) content_type: Option<Arc<str>>,
}

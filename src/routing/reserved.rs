//! Keeps everybody but the node itself from the entities that decide which integration runs.

use syncline_actors::decide::decide_rejection;
use syncline_actors::decision::Rejection;
use syncline_actors::entity::State;
use syncline_actors::envelope::{Action, Body, Envelope};
use syncline_base::deliver::Reply;
use syncline_host::{DEPLOYMENT, DEPLOYMENT_REVIEW};

/// Returns the rejection of a command, letter or intervention that would bypass the rights and the policy for deployments.
pub(super) fn reject_foreign(message: &Envelope) -> Option<Reply> {
    let kind = message.subject.kind();
    if kind != DEPLOYMENT && kind != DEPLOYMENT_REVIEW {
        return None;
    }
    // A letter can name any source, but always has a cause.
    let is_own = matches!(&*message.source, "operator" | "schedule")
        && message.causation_id.is_none()
        && message.evidence.is_none();
    let is_harmless = match &message.body {
        Body::Intervention(by) => match by.action {
            Action::Triage { .. } => true,
            Action::Retry { .. } | Action::Resolve { .. } => kind == DEPLOYMENT,
            _ => false,
        },
        _ => true,
    };
    if is_own && is_harmless {
        return None;
    }
    let why = "deployments change only through `syncline config` and the page Deployments";
    let answer = decide_rejection(&State::default(), Rejection::Forbidden(why.into())).answer;
    Some(Reply { answer, duplicate: false })
}

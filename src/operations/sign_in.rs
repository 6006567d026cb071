//! Signs a person in to an external system whose connector requires it.

use std::collections::BTreeMap;

use syncline_actors::entity::State;
use syncline_actors::id::EntityId;
use syncline_actors::process::CONNECTION;
use syncline_api::{self as api, Principal, Refusal};
use syncline_outbox::{ConnectorStatus, SignInError};

use super::OperationsService;

fn to_refusal(error: SignInError) -> Refusal {
    match error {
        SignInError::NoPerson(why) => Refusal::NotFound(why),
        SignInError::Invalid => Refusal::Malformed(error.to_string()),
        SignInError::Refused(why) => Refusal::Conflict(why),
        SignInError::Unavailable(what) => Refusal::Busy { what, retry_after: 1 },
    }
}

impl OperationsService {
    pub(super) fn make_sign_in_page(
        &self,
        who: &Principal,
        connector: &str,
    ) -> Result<api::SignInPage, Refusal> {
        let page = self.dispatcher.begin_sign_in(connector, &who.0).map_err(to_refusal)?;
        Ok(api::SignInPage { url: page.url, until: page.until.to_string() })
    }

    pub(super) async fn complete_sign_in(
        &self,
        answer: &BTreeMap<String, String>,
    ) -> Result<String, Refusal> {
        self.dispatcher.finish_sign_in(answer).await.map_err(to_refusal)
    }

    /// Returns who has signed in to a system, if it needs a person.
    pub(super) async fn read_sign_in(&self, status: &ConnectorStatus) -> Option<api::SignInStatus> {
        if !status.needs_person {
            return None;
        }
        self.read_sign_in_of(&status.name).await
    }

    /// Returns who has signed in to a system that needs a person.
    pub(super) async fn read_sign_in_of(&self, connector: &str) -> Option<api::SignInStatus> {
        let entity = EntityId::new(CONNECTION, connector).ok()?;
        Some(match self.router.state(&entity).await {
            Ok(state) => state.as_ref().map_or_else(api::SignInStatus::missing, describe),
            Err(_) => api::SignInStatus { state: "unknown".to_owned(), ..api::SignInStatus::default() },
        })
    }
}

fn describe(state: &State) -> api::SignInStatus {
    let text = |field: &str| Some(state.field(field)?.as_text()?.to_owned());
    let sign_ins = state.field("sign_ins").and_then(syncline_actors::value::Value::as_int);
    api::SignInStatus {
        state: if &*state.status == "new" { "missing".to_owned() } else { state.status.to_string() },
        by: text("by"),
        sign_ins: sign_ins.and_then(|count| u64::try_from(count).ok()).unwrap_or_default(),
        ends_at: text("ends_at"),
        trouble: text("trouble"),
    }
}

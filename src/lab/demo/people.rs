//! The people in the demo: they edit records at the systems' screens and decide about entities. They try again until the node
//! answers.

use std::collections::BTreeMap;

use http::header::CONTENT_TYPE;
use http::{HeaderMap, HeaderValue, Method};
use serde_json::value::RawValue;
use serde_json::{Value as Json, json};
use syncline_api::{DecideRequest, InterventionRequest, Principal, Refusal};

use super::StallError;
use super::stage::DemoStage;
use super::watch::{PollBackoff, to_entity_id};

impl DemoStage {
    /// Edits a record at a system's screen.
    pub(super) fn edit_screen(
        &self,
        system: &'static str,
        screen: &str,
        what: &Json,
    ) -> Result<(), StallError> {
        match self.sandbox.act(system, Method::PUT, screen, what) {
            (200..300, _) => Ok(()),
            (status, body) => {
                Err(StallError(format!("{system} does not take what is typed at {screen}: {status} {body}")))
            }
        }
    }

    /// Sends a command. Returns true if the entity accepted it.
    pub(super) async fn send_command(
        &self,
        kind: &str,
        key: &str,
        command: &str,
    ) -> Result<bool, StallError> {
        self.post_command(kind, key, command, 0).await
    }

    /// Sends a command when the entity is in this state. Tries again if the entity had just left it.
    pub(super) async fn decide(
        &self,
        kind: &str,
        key: &str,
        state: &str,
        command: &str,
    ) -> Result<(), StallError> {
        let mut pause = PollBackoff::default();
        for attempt in 1..100 {
            self.wait_for_state(kind, key, &[state]).await?;
            if self.post_command(kind, key, command, attempt).await? {
                return Ok(());
            }
            pause.wait().await;
        }
        Err(StallError(format!("{kind}/{key} never takes {command}")))
    }

    async fn post_command(
        &self,
        kind: &str,
        key: &str,
        command: &str,
        attempt: u32,
    ) -> Result<bool, StallError> {
        let body = json!({"entity": format!("{kind}/{key}"), "command": command, "data": {"reason": "as people have it"}});
        let id = format!("{command} {kind}/{key} {attempt}");
        let mut headers = HeaderMap::new();
        headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
        let odd = |_odd| StallError(format!("`{id}` does not fit into a header"));
        headers.insert("idempotency-key", HeaderValue::from_str(&id).map_err(odd)?);
        self.post_until_answered("/v1/commands", &headers, &body.to_string(), &id).await
    }

    /// Retries the hold of an entity. If an answer was lost on the way, the entity may have continued without it.
    pub(super) async fn release_hold(
        &self,
        kind: &str,
        key: &str,
        hold: &str,
        beyond: &str,
    ) -> Result<(), StallError> {
        self.wait_for_state(kind, key, &[hold, beyond]).await?;
        let released = async {
            let mut pause = PollBackoff::default();
            loop {
                if let Some(holds) = self.open_exceptions(kind, key, "hold").await {
                    let mut done = true;
                    for hold in &holds {
                        done &= self.intervene(hold, true).await;
                    }
                    if done {
                        return;
                    }
                }
                pause.wait().await;
            }
        };
        let over = self.wait_patiently(released).await;
        over.map_err(|_over| StallError(format!("{kind}/{key}: the hold cannot be tried again")))
    }

    /// Takes a choice of the hold in which an entity is, with corrected values (`set`, a map), until the entity has left that state.
    pub(super) async fn choose(
        &self,
        kind: &str,
        key: &str,
        state: &str,
        choice: &str,
        set: &Json,
    ) -> Result<(), StallError> {
        self.wait_for_state(kind, key, &[state]).await?;
        let set: BTreeMap<String, Box<RawValue>> = serde_json::from_str(&set.to_string())
            .map_err(|odd| StallError(format!("{set} is no map: {odd}")))?;
        let chosen = async {
            let mut pause = PollBackoff::default();
            loop {
                if let Some(found) = self.get_entity(&to_entity_id(kind, key)).await {
                    if found.status != state {
                        return;
                    }
                    let holds = found.exceptions.into_iter().filter(|open| open.class == "hold");
                    for hold in holds {
                        let seen = hold.form.map(|form| form.seen).unwrap_or_default();
                        let (id, choice, set) = (hold.id, choice.to_owned(), set.clone());
                        let reason = "as people have it".to_owned();
                        let ask = DecideRequest { id, choice, seen, reason, set, ..DecideRequest::default() };
                        self.decide_hold(ask).await;
                    }
                }
                pause.wait().await;
            }
        };
        let over = self.wait_patiently(chosen).await;
        over.map_err(|_over| StallError(format!("{kind}/{key} never takes `{choice}`")))
    }

    async fn decide_hold(&self, ask: DecideRequest) {
        let Some(operate) = self.operate().await else { return };
        if let Err(refusal) = operate.decide(&Principal::from("people"), ask).await {
            tracing::debug!(%refusal, "looking again");
        }
    }

    /// Returns the open exceptions of a class, or `None` while the node cannot answer.
    async fn open_exceptions(&self, kind: &str, key: &str, class: &str) -> Option<Vec<String>> {
        let found = self.get_entity(&to_entity_id(kind, key)).await?.exceptions;
        Some(found.into_iter().filter(|open| open.class == class).map(|open| open.id).collect())
    }

    /// Retries or closes an exception. Returns false if the node could not do it now.
    async fn intervene(&self, exception: &str, retry: bool) -> bool {
        let Some(operate) = self.operate().await else { return false };
        let (id, reason) = (exception.to_owned(), "looked into".to_owned());
        let ask = InterventionRequest { id, reason, ..InterventionRequest::default() };
        let who = Principal::from("people");
        let done = if retry { operate.retry(&who, ask).await } else { operate.resolve(&who, ask).await };
        match done {
            Ok(_) | Err(Refusal::NotFound(_) | Refusal::Conflict(_)) => true,
            Err(refusal) => {
                tracing::debug!(exception, %refusal, "retrying");
                false
            }
        }
    }
}

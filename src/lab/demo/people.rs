//! The people in the demo: they edit records at the systems' screens and decide about entities. They try again until the node
//! answers.

use http::Method;
use serde_json::Value as Json;
use syncline_api::{DecideRequest, Principal};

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

    /// Takes a choice of the hold in which an entity is, with a reason, until the entity has left that state.
    pub(super) async fn choose(
        &self,
        kind: &str,
        key: &str,
        state: &str,
        (choice, reason): (&str, &str),
    ) -> Result<(), StallError> {
        self.wait_for_state(kind, key, &[state]).await?;
        let chosen = async {
            let mut pause = PollBackoff::default();
            loop {
                if let Some(found) = self.get_entity(&to_entity_id(kind, key)).await {
                    if found.status != state {
                        return;
                    }
                    let holds = found.exceptions.into_iter().filter(|open| open.class == "hold");
                    for hold in holds {
                        let seen = hold.form.map_or_default(|form| form.seen);
                        let (id, choice, reason) = (hold.id, choice.to_owned(), reason.to_owned());
                        let ask = DecideRequest { id, choice, seen, reason, ..DecideRequest::default() };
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
        if let Err(refusal) = operate.decide(&Principal::from("boris"), ask).await {
            tracing::debug!(%refusal, "looking again");
        }
    }
}

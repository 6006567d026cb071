//! Replays the messages that wait in quarantine for a change of their system, the oldest first.

use std::collections::BTreeSet;
use std::sync::Arc;

use syncline_actors::envelope::{Body, Command, Envelope};
use syncline_actors::id::EntityId;
use syncline_actors::outbox::QUARANTINE;
use syncline_actors::value::Value;
use syncline_base::clock::SharedClock;
use syncline_base::deliver::{Deliver as _, DeliverError, Priority};
use syncline_base::telemetry;
use syncline_ingress::{CHANGED, Ingress, ReplayError, ReplayInput};
use syncline_journal::SharedJournal;
use syncline_routing::Router;
use tokio::sync::Notify;

use super::{LOOK, ROUND, ShapeWatch, list_heads};
use crate::polls::event;

#[derive(Debug)]
pub(super) struct HeldMessages {
    /// Notified when a suspicion has ended.
    pub(super) wake: Arc<Notify>,
    /// The beginnings of their keys, one for each region.
    prefixes: BTreeSet<String>,
    ingress: Arc<Ingress>,
    router: Router,
    journal: SharedJournal,
    clock: SharedClock,
}

impl HeldMessages {
    pub(super) fn new(watch: &ShapeWatch, ingress: Arc<Ingress>) -> Self {
        let of_sources = watch.systems.by_name.values().map(|system| system.region.clone());
        let of_processes = watch.router.host().catalog().iter().map(|process| process.region.clone());
        let write = |region: Option<Arc<str>>| {
            format!("{}{CHANGED}:", region.map_or_default(|region| format!("@{region}:")))
        };
        let prefixes = of_sources.chain(of_processes).map(write).collect();
        let (router, journal, clock) = (watch.router.clone(), watch.journal.clone(), watch.clock.clone());
        Self { wake: Arc::default(), prefixes, ingress, router, journal, clock }
    }

    /// Each node tries the messages of its own shards now and then. One that has ended a suspicion tries all.
    pub(super) async fn run(self) {
        let mut pause = 2 * LOOK;
        loop {
            let is_woken = tokio::time::timeout(pause, self.wake.notified()).await.is_ok();
            pause = match Box::pin(self.replay_all(is_woken)).await {
                // The message that has raised the suspicion may not have been stored yet.
                Ok(()) if is_woken => 4 * LOOK,
                Ok(()) => ROUND,
                Err(error) => {
                    tracing::debug!(error, "held messages not tried; trying again");
                    10 * LOOK
                }
            };
        }
    }

    async fn replay_all(&self, is_everywhere: bool) -> Result<(), String> {
        // The heads include all that have ever waited. The census is cheaper, and counts this node's shards.
        if !is_everywhere {
            let census = self.journal.census().await.map_err(|error| error.to_string())?;
            if census.get(&(QUARANTINE.to_owned(), "waiting".to_owned())).is_none_or(|count| *count == 0) {
                return Ok(());
            }
        }
        let mut waiting = Vec::new();
        for prefix in &self.prefixes {
            let heads =
                list_heads(&self.journal, QUARANTINE, prefix).await.map_err(|error| error.to_string())?;
            waiting.extend(heads.into_iter().filter(|head| &*head.status == "waiting"));
        }
        waiting.retain(|head| is_everywhere || self.router.host().epoch(head.entity.shard()).is_some());
        waiting.sort_by_key(|head| head.updated_at);
        let mut result = Ok(());
        for head in waiting {
            if let Err(error) = Box::pin(self.replay(&head.entity)).await {
                result = Err(error.to_string());
            }
        }
        result
    }

    async fn replay(&self, entity: &EntityId) -> Result<(), DeliverError> {
        let Some(state) = self.router.state(entity).await?.filter(|state| &*state.status == "waiting") else {
            return Ok(());
        };
        let first =
            self.router.host().timeline(entity, 1, 1).await?.into_iter().next().map(|record| record.envelope);
        let field = |name: &str| state.field(name).and_then(Value::as_text).unwrap_or_default();
        let replayed = match first.as_ref().and_then(|first| Some((first, first.evidence.as_ref()?))) {
            Some((first, evidence)) => {
                let headers = state.field("headers").cloned().unwrap_or_default();
                let (source, id, event_type, region) =
                    (&first.source, field("message_id"), field("kind"), entity.region());
                let kept = ReplayInput { source, id, event_type, region, headers: &headers, evidence };
                self.ingress.replay_held(&kept, first.at).await
            }
            None => {
                Err(ReplayError::NotUnderstood("its bytes are not kept, so it cannot be replayed".to_owned()))
            }
        };
        let body = match replayed {
            Ok(None) => return Ok(()),
            Ok(Some(replies)) => {
                telemetry::count_replays("auto", replies.len() as u64);
                Body::Command(Command { name: "release".into(), data: Value::Null })
            }
            Err(ReplayError::NotDelivered(error)) if error.is_transient() => return Err(error),
            Err(error) => event("stuck", Value::map([("reason", Value::from(error.to_string()))])),
        };
        let message = Envelope::from_schedule(entity.clone(), "replayed", body, self.clock.now());
        self.router.deliver(message, Priority::INSIDE).await.map(drop)
    }
}

//! Finds out whether a system still sends a field, by reading other records that had a value in it.

use std::sync::Arc;

use syncline_actors::decide::recall_copy;
use syncline_actors::id::EntityId;
use syncline_actors::subscription::Subscription;
use syncline_actors::value::Value;
use syncline_base::clock::SharedClock;
use syncline_connector::contract::ConnectorDef;
use syncline_journal::SharedJournal;
use syncline_outbox::Dispatcher;
use syncline_routing::Router;
use syncline_shapes::{FieldLoss, WitnessRequest, list_losses};

use super::{LOOK, PAGE, ShapeWatch};

/// Maximum number of records that are read in the system for one field.
const WITNESSES_MAX: usize = 8;

/// So many must have lost it too, since one may have been edited together with the record.
const LOST_MIN: usize = 2;

/// Maximum number of pages of records in which they are looked for.
const PAGES_MAX: usize = 20;

#[derive(Debug)]
pub(super) struct Witnesses {
    dispatcher: Arc<Dispatcher>,
    router: Router,
    journal: SharedJournal,
    clock: SharedClock,
}

impl Witnesses {
    pub(super) fn new(watch: &ShapeWatch, dispatcher: Arc<Dispatcher>) -> Self {
        Self {
            dispatcher,
            router: watch.router.clone(),
            journal: watch.journal.clone(),
            clock: watch.clock.clone(),
        }
    }

    pub(super) async fn run(self) {
        let subscribers: Vec<_> =
            self.dispatcher.list_contracts().filter(|one| !one.subscribes.is_empty()).collect();
        if subscribers.is_empty() {
            return std::future::pending().await;
        }
        loop {
            tokio::time::sleep(LOOK / 2).await;
            for connector in &subscribers {
                for request in connector.shapes.take_witness_requests(self.clock.now()) {
                    let asked_at = self.clock.now();
                    match Box::pin(self.ask(connector, &request)).await {
                        Ok(has_field) => connector.shapes.hear_witnesses(&request.field, has_field, asked_at),
                        Err(error) => {
                            tracing::debug!(connector = %connector.name, error, "witness not read; trying again");
                        }
                    }
                }
            }
        }
    }

    /// Returns whether other records have kept the field; `None` if there are too few to tell.
    async fn ask(&self, connector: &ConnectorDef, request: &WitnessRequest) -> Result<Option<bool>, String> {
        let field = request.field.as_str();
        let Some(subscription) = connector.subscribes.get(request.record.kind()) else { return Ok(None) };
        let read = subscription
            .read
            .as_ref()
            .filter(|read| connector.operations.get(*read).is_some_and(|one| one.is_read));
        let (Some(read), mut lost, mut is_kept) = (read, 0, false) else { return Ok(None) };
        let mut witnesses = Vec::new();
        if request.is_for_value {
            let own = self.router.state(&request.record).await.map_err(|error| error.to_string())?;
            let own =
                own.and_then(|state| recall_copy(&state, &subscription.system)?.fields.path(field).cloned());
            witnesses = self.list_witnesses(subscription, request, own.as_ref()).await?;
        }
        if witnesses.len() < LOST_MIN {
            witnesses = self.list_witnesses(subscription, request, None).await?;
        }
        for (id, copy) in witnesses {
            let result = self.dispatcher.read(&connector.name, read, &Value::map([("id", id)])).await;
            let result = result.map_err(|error| format!("{error:?}"))?;
            // It may be gone, or merged into another.
            let root = field.split('.').next().unwrap_or_default();
            let Some(now) = result.get("record").filter(|now| now.get(root).is_some()) else { continue };
            let is_it = |lost: &str| {
                field.strip_prefix(lost).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
            };
            // One unchanged record is proof, except for a part of a text, which may come from a member that it never had.
            if list_losses(now, &copy).iter().any(|lost| lost.loss <= request.loss && is_it(&lost.field)) {
                lost += 1;
            } else if request.loss == FieldLoss::Shortened {
                is_kept = true;
            } else {
                return Ok(Some(true));
            }
        }
        Ok(if lost >= LOST_MIN { Some(false) } else { is_kept.then_some(true) })
    }

    /// Returns the id and the known values of other records that have the field there, with the value `wanted` if that is given. Those with
    /// a call under way come last, since they may have been emptied too.
    async fn list_witnesses(
        &self,
        subscription: &Subscription,
        request: &WitnessRequest,
        wanted: Option<&Value>,
    ) -> Result<Vec<(Value, Value)>, String> {
        let WitnessRequest { record, field, .. } = request;
        let (mut idle, mut busy, mut after) = (Vec::new(), Vec::new(), None::<EntityId>);
        for _ in 0..PAGES_MAX {
            let heads = self.journal.heads(record.kind(), after.as_ref().map(EntityId::key), PAGE).await;
            let heads = heads.map_err(|error| error.to_string())?;
            // Neighbours are often edited together, so every seventh goes first.
            let spread = (0..7).flat_map(|start| heads.iter().skip(start).step_by(7));
            for head in
                spread.filter(|head| head.entity != *record && head.entity.region() == record.region())
            {
                let Some(state) = self.router.state(&head.entity).await.map_err(|error| error.to_string())?
                else {
                    continue;
                };
                let copy = recall_copy(&state, &subscription.system).filter(|copy| {
                    !copy.is_gone
                        && copy
                            .fields
                            .path(field)
                            .is_some_and(|value| wanted.is_none_or(|wanted| value == wanted))
                });
                let witness = state.field(&subscription.id_path()).cloned().zip(copy.map(|copy| copy.fields));
                if state.pending.is_empty() { &mut idle } else { &mut busy }.extend(witness);
                if idle.len() == WITNESSES_MAX {
                    return Ok(idle);
                }
            }
            after = heads.get(PAGE - 1).map(|last| last.entity.clone());
            if after.is_none() {
                break;
            }
        }
        Ok(idle.into_iter().chain(busy).take(WITNESSES_MAX).collect())
    }
}

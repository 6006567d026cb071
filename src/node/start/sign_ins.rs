//! Carries sign-ins to other systems over to a new store, for `syncline run --dev`.

use syncline_actors::envelope::{Body, Envelope, Event};
use syncline_actors::id::EntityId;
use syncline_actors::process::CONNECTION;
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;
use syncline_base::deliver::{Deliver, Priority};
use syncline_integration::Integration;
use syncline_journal::{Error, History, SharedJournal};

/// The data of the event `connection.opened`.
const FIELDS: [&str; 10] = [
    "connector",
    "title",
    "owner",
    "by",
    "sealed_tokens",
    "renew_at",
    "ends_at",
    "warn_at",
    "keep_at",
    "warn_within",
];

/// Connections with their tokens, which stay sealed.
#[derive(Debug)]
pub struct SavedSignIns(Vec<(EntityId, Value)>);

impl SavedSignIns {
    pub(crate) async fn read(journal: &SharedJournal, integration: &Integration) -> Result<Self, Error> {
        let mut saved = Vec::new();
        for name in integration.connectors.keys() {
            let Ok(entity) = EntityId::new(CONNECTION, name) else { continue };
            let state =
                History::rebuild(&entity, &journal.load(&entity).await?).map_err(Error::Corrupt)?.state;
            if state.field("sealed_tokens").and_then(Value::as_text).is_some() {
                let data = FIELDS.map(|field| (field, state.field(field).cloned().unwrap_or_default()));
                saved.push((entity, Value::map(data)));
            }
        }
        Ok(Self(saved))
    }

    pub(crate) async fn restore(self, entities: &dyn Deliver, now: Timestamp) {
        for (entity, data) in self.0 {
            let body = Body::Event(Event { name: "connection.opened".into(), data });
            let envelope = Envelope::from_schedule(entity.clone(), "restored", body, now);
            if let Err(error) = entities.deliver(envelope, Priority::INSIDE).await {
                tracing::warn!(%entity, %error, "sign-in not kept; sign in again");
            }
        }
    }
}

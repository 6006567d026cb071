//! Saves and loads shapes. Each stream has an entity, whose newest message is its shape. A shape is saved only when it has gained a
//! member, a kind or a value, or when a count has doubled, so the journal grows with the logarithm of the traffic.

use std::sync::Arc;

use syncline_actors::envelope::{Body, Envelope, Event};
use syncline_actors::id::EntityId;
use syncline_actors::value::Value;
use syncline_base::codec;
use syncline_base::deliver::{Deliver as _, Priority};
use syncline_journal::{Error, SharedJournal};
use syncline_model::builtin::SYSTEM_SHAPE;
use syncline_model::hash::Hash;

use super::{ShapeWatch, WatchedSystems, list_heads};

impl WatchedSystems {
    /// Merges the stored shapes that have changed into those in memory. The node need not hold a shard, but all must be readable.
    ///
    /// # Errors
    /// If the store cannot be read.
    pub async fn load_shapes(&mut self, journal: &SharedJournal) -> Result<(), Error> {
        for head in list_heads(journal, SYSTEM_SHAPE, "").await? {
            let mut key = head.entity.key().split(':');
            let (door, system) = (key.next(), key.next().and_then(|name| self.by_name.get(name)));
            let shapes = system
                .and_then(|system| system.doors.iter().find(|shapes| Some(shapes.door().word()) == door));
            let Some(shapes) = shapes.filter(|_| self.loaded.get(&head.entity) != Some(&head.seq)) else {
                continue;
            };
            // A shape that cannot be read is learnt again.
            let frames = journal.records(&head.entity, head.seq, 1).await.unwrap_or_default();
            let record = frames.first().and_then(|frame| codec::decode_record(frame).ok());
            if let Some(data) = record.as_ref().and_then(|record| record.envelope.body.data())
                && let (Some(stream), Some(members)) =
                    (data.get("stream").and_then(Value::as_text), data.get("members"))
            {
                shapes.merge_stored(&Arc::from(stream), members);
                self.loaded.insert(head.entity, head.seq);
            }
        }
        Ok(())
    }
}

impl ShapeWatch {
    /// Merges the other nodes' shapes, and saves those to which this node has added something.
    pub(super) async fn save_shapes(&mut self) -> Result<(), String> {
        if self.journal.is_shared() {
            self.systems.load_shapes(&self.journal).await.map_err(|error| error.to_string())?;
        }
        for (name, system) in &self.systems.by_name {
            for (shapes, stream) in system
                .doors
                .iter()
                .flat_map(|one| one.list_dirty().into_iter().map(move |stream| (one, stream)))
            {
                let key = format!(
                    "{}:{name}:{:.16}",
                    shapes.door().word(),
                    Hash::of(stream.as_bytes()).to_string()
                );
                let entity = EntityId::new(SYSTEM_SHAPE, &key).map_err(|error| error.to_string())?;
                let now = self.clock.now();
                let data = Value::map([
                    ("stream", Value::from(&*stream)),
                    ("members", shapes.take_stored(&stream, now)),
                ]);
                let id = format!("{:.32}", Hash::of(data.to_json().as_bytes()).to_string());
                let message = Envelope::from_schedule(
                    entity,
                    id,
                    Body::Event(Event { name: "shape.learnt".into(), data }),
                    now,
                );
                if let Err(error) = self.router.deliver(message, Priority::INSIDE).await {
                    shapes.mark_dirty(&stream);
                    return Err(error.to_string());
                }
            }
        }
        Ok(())
    }
}

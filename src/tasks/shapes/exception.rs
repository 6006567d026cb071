//! Keeps one exception open for a system while any node holds something for a change of it.
//!
//! A node that holds something says so in a note of the store, and renews it. Any node closes the exception once there is no such note.

use std::sync::Arc;
use std::time::Duration;

use syncline_actors::entity::State;
use syncline_actors::envelope::Envelope;
use syncline_actors::id::EntityId;
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;
use syncline_base::deliver::{Deliver as _, Priority};
pub(super) use syncline_model::builtin::SYSTEM_CHANGE as CHANGE;
use syncline_shapes::ShapeChange;

use super::{ShapeWatch, ShapedSystem, list_heads};
use crate::polls::event;

/// The time after which a node that has started has looked at all its held calls and messages.
const WARM_UP: Duration = Duration::from_secs(25);

/// Time between two renewals of a note, and the time after which one no longer counts.
const RENEW: Duration = Duration::from_secs(25);
const EXPIRY: Duration = Duration::from_secs(75);

/// Maximum number of changes that the exception describes. `syncline drift` lists all.
const DESCRIBED_MAX: usize = 6;

fn read_texts<'s>(state: &'s State, field: &str) -> Vec<&'s str> {
    state
        .field(field)
        .and_then(Value::as_list)
        .unwrap_or_default()
        .iter()
        .filter_map(Value::as_text)
        .collect()
}

impl ShapeWatch {
    pub(super) async fn follow_changes(&mut self, name: &Arc<str>) -> Result<(), String> {
        let heads = list_heads(&self.journal, CHANGE, &format!("{name}:"))
            .await
            .map_err(|error| error.to_string())?;
        let mut newest = None;
        if let Some(head) = heads.last() {
            newest = self
                .router
                .state(&head.entity)
                .await
                .map_err(|error| error.to_string())?
                .map(|state| (head.entity.clone(), state));
        }
        let now = self.clock.now();
        if let Some((_, state)) = newest.as_ref().filter(|(_, state)| &*state.status == "accepted") {
            self.list_doors_of(name)
                .for_each(|shapes| shapes.accept(&read_texts(state, "labels"), state.since, now));
        }
        let number = newest
            .as_ref()
            .and_then(|(id, _)| id.key().rsplit(':').next()?.parse::<u32>().ok())
            .unwrap_or_default();
        let open = newest.filter(|(_, state)| state.ending.is_none());
        let known = open.as_ref().map_or_default(|(_, state)| read_texts(state, "labels"));
        let due = self.list_due(name, false);
        let is_unsure = now.since(self.started_at) < WARM_UP
            && self.list_doors_of(name).any(|shapes| shapes.has_idle_suspicions());
        let is_mended = |label: &&str| due.iter().all(|change| change.label != *label);
        let has_fewer = !due.is_empty()
            && !is_unsure
            && known.iter().any(is_mended)
            && !self.is_held_elsewhere(name).await?;
        if has_fewer || due.iter().any(|change| !known.contains(&change.label.as_str())) {
            // Another node may know better, and a restart must find the suspicion.
            for change in &due {
                self.list_doors_of(name).for_each(|shapes| shapes.mark_dirty(&change.stream));
            }
            self.save_shapes().await?;
            self.note_holding(name, true).await?;
            let next = EntityId::new(CHANGE, &format!("{name}:{:06}", number + 1))
                .map_err(|error| error.to_string())?;
            let (entity, seq) = open.as_ref().map_or((next, 0), |(id, state)| (id.clone(), state.seq));
            let kept = open.as_ref().map(|(_, state)| state).filter(|_| !has_fewer);
            return self.report_changes(name, (entity, seq), kept).await;
        }
        if open.is_some() {
            self.open.insert(name.clone());
        }
        if !due.is_empty() || (is_unsure && open.is_some()) {
            return self.note_holding(name, true).await;
        }
        let is_held_elsewhere = open.is_some() && self.is_held_elsewhere(name).await?;
        self.note_holding(name, false).await?;
        if !is_held_elsewhere {
            if let Some((id, _)) = open {
                self.send(id, "ended".to_owned(), "change.ended", Value::Null).await?;
            }
            self.open.remove(name);
            self.list_doors_of(name).for_each(|shapes| shapes.forget_idle(now));
        }
        Ok(())
    }

    fn list_doors_of(&self, name: &str) -> impl Iterator<Item = &Arc<syncline_shapes::SystemShapes>> {
        self.systems.by_name.get(name).into_iter().flat_map(|system| &system.doors)
    }

    /// Lists the changes for which this node holds something, and of which a person is to be told.
    fn list_due(&self, name: &str, with_lines: bool) -> Vec<ShapeChange> {
        let (files, now) = (with_lines.then_some(&*self.systems.files), self.clock.now());
        let changes = self.list_doors_of(name).flat_map(|shapes| shapes.list_changes(name, files, now));
        changes.filter(|change| change.is_holding && change.is_due).collect()
    }

    /// Adds this node's changes to those that the exception keeps. `seq` is its last journal entry, so that of two nodes one succeeds.
    async fn report_changes(
        &mut self,
        name: &Arc<str>,
        (entity, seq): (EntityId, u64),
        open: Option<&State>,
    ) -> Result<(), String> {
        let [mut labels, mut sentences] =
            ["labels", "changes"].map(|field| open.map_or_default(|state| read_texts(state, field)));
        let (due, before) = (self.list_due(name, true), labels.len());
        for change in &due {
            if !labels.contains(&change.label.as_str()) {
                tracing::warn!(system = %name, stream = change.stream, "system has changed: {}", change.sentence);
                labels.push(&change.label);
                sentences.push(if sentences.len() < DESCRIBED_MAX {
                    &change.sentence
                } else {
                    &change.label
                });
            }
        }
        let Some(ShapedSystem { title, owner, .. }) =
            self.systems.by_name.get(name).filter(|_| labels.len() > before)
        else {
            return Ok(());
        };
        let data = Value::map([
            ("title", Value::from(title.as_str())),
            ("owner", Value::from(&**owner)),
            ("labels", Value::list(labels.into_iter().map(Value::from))),
            ("changes", Value::list(sentences.into_iter().map(Value::from))),
        ]);
        self.open.insert(name.clone());
        self.send(entity, format!("noticed:{seq}"), "change.noticed", data).await
    }

    async fn send(&self, entity: EntityId, id: String, name: &str, data: Value) -> Result<(), String> {
        let message = Envelope::from_schedule(entity, id, event(name, data), self.clock.now());
        self.router.deliver(message, Priority::INSIDE).await.map(drop).map_err(|error| error.to_string())
    }

    fn name_note(&self, system: &str) -> String {
        format!("changed/{system}/{}", self.router.host().node())
    }

    async fn note_holding(&mut self, system: &Arc<str>, is_holding: bool) -> Result<(), String> {
        let (now, noted_at) = (self.clock.now(), self.noted.get(system));
        let is_current =
            if is_holding { noted_at.is_some_and(|at| now.since(*at) < RENEW) } else { noted_at.is_none() };
        if is_current || !self.journal.is_shared() {
            return Ok(());
        }
        let text = is_holding.then(|| now.to_string());
        self.journal
            .set_note(&self.name_note(system), text.as_deref())
            .await
            .map_err(|error| error.to_string())?;
        if is_holding {
            self.noted.insert(system.clone(), now)
        } else {
            self.noted.remove(system)
        };
        Ok(())
    }

    /// Returns true if another node has a current note. Removes this node's, and those that have expired.
    async fn is_held_elsewhere(&self, system: &str) -> Result<bool, String> {
        let (prefix, mut is_held) = (format!("changed/{system}/"), false);
        let notes = self.journal.notes().await.map_err(|error| error.to_string())?;
        for (key, at) in notes.iter().filter(|(key, _)| key.starts_with(&prefix)) {
            let is_current = Timestamp::parse(at).is_some_and(|at| self.clock.now().since(at) < EXPIRY);
            if is_current && *key != self.name_note(system) {
                is_held = true;
            } else {
                self.journal.set_note(key, None).await.map_err(|error| error.to_string())?;
            }
        }
        Ok(is_held)
    }
}

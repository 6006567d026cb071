//! A simulated system that keeps customers, and its subscription.

use std::collections::BTreeMap;

use syncline_expr::subscription::{self, DeletionPolicy, Subscription};
use syncline_model::document::{Item, Reader};
use syncline_model::value::Value;

pub(super) const FIELDS: [&str; 4] = ["name", "phone", "billing.city", "archived"];

/// The way in which a system's edits are learned.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Channel {
    /// It can be read, and its messages come in any order.
    Read,
    /// Likewise, and it refuses a write for an old revision.
    Conditional,
    /// It is polled and gets every field, as in files without `read`.
    Poll,
    /// It sends webhooks, and gets every field.
    Webhook,
}

#[derive(Debug, Clone, Default)]
pub(super) struct Row {
    pub(super) fields: Value,
    pub(super) revision: i64,
    pub(super) merged_into: Option<String>,
}

#[derive(Debug, Clone)]
pub(super) struct PlayedSystem {
    pub(super) name: &'static str,
    pub(super) channel: Channel,
    /// True if it writes in capitals, cuts names, and adds the country to telephone numbers.
    pub(super) reformats: bool,
    /// The operations that it has besides reading and writing: `delete`, `merge`.
    pub(super) can: &'static [&'static str],
    pub(super) deleted: DeletionPolicy,
    /// A field that it accepts and does not store.
    pub(super) ignores: &'static str,
    /// True if it refuses every update.
    pub(super) is_locked: bool,
    pub(super) rows: BTreeMap<String, Row>,
    pub(super) last_id: u32,
}

impl PlayedSystem {
    pub(super) fn new(name: &'static str, channel: Channel) -> Self {
        let (deleted, rows) = (DeletionPolicy::Ask, BTreeMap::new());
        Self {
            name,
            channel,
            reformats: false,
            can: &[],
            deleted,
            ignores: "",
            is_locked: false,
            rows,
            last_id: 0,
        }
    }

    pub(super) fn is_read(&self) -> bool {
        matches!(self.channel, Channel::Read | Channel::Conditional)
    }

    pub(super) fn subscribe(&self) -> Subscription {
        let mut text = "create: create\noperation: update\nid: result.id\nwith:\n  name: customer.name\n  \
            phone: default(customer.phone, null)\n  billing.city: default(customer.billing.city, null)\n  \
            archived: default(customer.archived, false)\n"
            .to_owned();
        if self.reformats {
            text.push_str("cuts: {name: 20, billing.city: 20}\n");
        }
        for key in self.can.iter().chain(&["read"]).filter(|_| self.is_read()) {
            text.extend([key, ": ", key, "\n"]);
        }
        let reader = Reader::default();
        let node = reader.read("system.yaml", &text).unwrap();
        let parsed = subscription::parse("customer", self.name, "", &Item::root(&node, &reader)).unwrap();
        let polls = if self.channel == Channel::Poll { vec![self.name.into()] } else { Vec::new() };
        Subscription {
            takes_revision: self.channel == Channel::Conditional,
            deleted: self.deleted,
            polls,
            ..parsed
        }
    }

    pub(super) fn add_row(&mut self) -> String {
        self.last_id += 1;
        let id = format!("{}{}", self.name, self.last_id);
        let mut row = Row::default();
        for field in FIELDS {
            row.fields.set_path(field, if field == "archived" { false.into() } else { Value::Null });
        }
        self.rows.insert(id.clone(), row);
        id
    }

    /// Returns a value as the system stores it.
    pub(super) fn format(&self, field: &str, value: &Value) -> Value {
        match value.as_text().filter(|_| self.reformats) {
            Some(text) if field == "phone" => text.replace("040 ", "+4940").into(),
            Some(text) => text.to_uppercase().chars().take(20).collect::<String>().into(),
            None => value.clone(),
        }
    }

    pub(super) fn set(&mut self, id: &str, field: &str, value: &Value) {
        let value = self.format(field, value);
        let row = self.rows.get_mut(id).unwrap();
        row.fields.set_path(field, value);
        row.revision += 1;
    }

    pub(super) fn get(&self, id: &str, field: &str) -> Value {
        self.rows[id].fields.path(field).cloned().unwrap_or_default()
    }

    /// Returns a record as `read` gives it.
    pub(super) fn read(&self, id: &str) -> Value {
        let Some(row) = self.rows.get(id) else { return Value::Null };
        let mut record = row.fields.clone();
        record.set_path("id", id.into());
        record.set_path("revision", row.revision.into());
        record.set_path("merged_into", row.merged_into.clone().map_or(Value::Null, Value::from));
        if let Some(survivor) = row.merged_into.as_ref().and_then(|id| self.rows.get(id)) {
            record.set_path("survivor", survivor.fields.clone());
        }
        record
    }

    pub(super) fn merge(&mut self, id: &str, into: &str) {
        self.set(id, "archived", &true.into());
        self.rows.get_mut(id).unwrap().merged_into = Some(into.to_owned());
    }

    /// Returns the ids of the records that are in use.
    pub(super) fn list_active(&self) -> Vec<String> {
        let is_active =
            |id: &&String| self.rows[*id].merged_into.is_none() && self.get(id, "archived") != true.into();
        self.rows.keys().filter(is_active).cloned().collect()
    }
}

//! The report on schema drift: the differences that this node has counted, and the messages quarantined because of them.

use std::collections::BTreeMap;

use syncline_actors::outbox::ExceptionRow;
use syncline_actors::value::Value;
use syncline_api::DriftInfo;
use syncline_ingress::drift::{DriftKey, DriftRecord};
use syncline_shapes::ShapeChange;

/// Maximum number of entities listed for one kind of drift.
const ENTITIES_MAX: usize = 20;

type DriftPlace = (String, String, String, String);

/// Drift by place: counted differences and quarantined messages.
#[derive(Debug, Default)]
pub(crate) struct DriftReportBuilder(BTreeMap<DriftPlace, DriftInfo>);

impl DriftReportBuilder {
    /// Creates a report from the counted differences.
    pub(crate) fn of(seen: &[(DriftKey, DriftRecord)]) -> Self {
        let mut report = Self::default();
        for ((source, event_type, kind, path), seen) in seen {
            let place = (source.clone(), event_type.clone(), kind.word().to_owned(), path.clone());
            let drift = report.entry(place);
            drift.said.clone_from(&seen.said);
            (drift.count, drift.held) = (seen.count, seen.held);
            (drift.first, drift.last) = (Some(seen.first.to_string()), Some(seen.last.to_string()));
        }
        report
    }

    /// Adds a message in quarantine.
    pub(crate) fn add(&mut self, held: &ExceptionRow) {
        for (place, said, entity) in list_drift(held) {
            let drift = self.entry(place);
            drift.waiting += 1;
            if drift.said.is_empty() {
                drift.said = said;
            }
            if !entity.is_empty() && drift.entities.len() < ENTITIES_MAX && !drift.entities.contains(&entity)
            {
                drift.entities.push(entity);
            }
        }
    }

    /// Adds a change in the shape of a system's messages or answers.
    pub(crate) fn add_change(&mut self, system: &str, change: ShapeChange) {
        let pointer = format!("/{}", change.path.replace('.', "/"));
        let drift = self.entry((system.to_owned(), change.stream, change.kind.to_owned(), pointer));
        drift.said = if drift.said.is_empty() {
            change.sentence
        } else {
            format!("{}; {}", drift.said, change.sentence)
        };
        drift.count += u64::from(change.documents.max(1));
        drift.held += u64::from(change.documents);
        drift.waiting += u64::from(if change.is_holding { change.documents } else { 0 });
        drift.first.get_or_insert_with(|| change.since.to_string());
    }

    /// Adds the exception about a system's change, unless this node knows a change of it. Another node may hold its documents.
    pub(crate) fn add_elsewhere(&mut self, open: &ExceptionRow) {
        let system = open.entity.key().split(':').next().unwrap_or_default();
        if self.0.values().all(|known| known.source != system || known.held == 0) {
            let drift = self.entry((system.to_owned(), String::new(), "other".to_owned(), String::new()));
            (drift.said, drift.first) =
                (open.exception.summary.to_string(), Some(open.opened_at.to_string()));
        }
    }

    /// Returns all entries, sorted by place.
    pub(crate) fn into_items(self) -> Vec<DriftInfo> {
        self.0.into_values().collect()
    }

    fn entry(&mut self, place: DriftPlace) -> &mut DriftInfo {
        let (source, event_type, kind, path) = place.clone();
        self.0.entry(place).or_insert_with(|| DriftInfo {
            source,
            event_type,
            kind,
            path,
            ..DriftInfo::default()
        })
    }
}

/// Lists the drift for which a message is in quarantine: place, description, and the entity for which it was meant.
fn list_drift(row: &ExceptionRow) -> Vec<(DriftPlace, String, String)> {
    let Some(about) = row.exception.detail.get("missing") else { return Vec::new() };
    let text = |of: &Value, key: &str| of.get(key).and_then(Value::as_text).unwrap_or_default().to_owned();
    let drifts = about.get("drift").and_then(Value::as_list).unwrap_or_default();
    let of_drift = |drift: &Value| {
        let place = (text(about, "source"), text(about, "type"), text(drift, "kind"), text(drift, "path"));
        (place, text(drift, "said"), text(about, "entity"))
    };
    drifts.iter().map(of_drift).collect()
}

//! Writes the signed files about a person: their data, and the receipt of their erasure.

use std::collections::BTreeSet;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde::Serialize;
use serde_json::json;
use serde_json::value::RawValue;
use syncline_actors::decision::Change;
use syncline_actors::id::EntityId;
use syncline_actors::record::Record;
use syncline_actors::value::Value;
use syncline_api::{
    EvidenceFile, OperatePrivacy as _, PersonItemFate, PersonSelection, Principal, Refusal, TimelineEntry,
    to_raw_json,
};
use syncline_audit::EvidenceWriter;
use syncline_base::blobs::BlobError;
use syncline_privacy::list_files;

use super::{parse_records, refuse_unknown, to_refusal};
use crate::{OperationsService, view};

#[derive(Serialize)]
struct PersonRecord {
    record: String,
    status: String,
    fields: Box<RawValue>,
    entries: Vec<PersonEntry>,
}

#[derive(Serialize)]
struct PersonEntry {
    entry: TimelineEntry,
    /// The calls that it caused, with their data.
    sent: Box<RawValue>,
    /// The member of the file that has the raw request.
    request: Option<String>,
}

fn to_conflict(error: impl std::fmt::Display) -> Refusal {
    Refusal::Conflict(format!("{error}"))
}

fn add_json(file: &mut EvidenceWriter, name: &str, content: &impl Serialize) -> Result<(), Refusal> {
    file.add(name, &serde_json::to_string_pretty(content).map_err(to_conflict)?).map_err(to_conflict)
}

/// Adds a text as it is, and anything else in base64. Returns the member's name.
fn add_raw(file: &mut EvidenceWriter, name: &str, content: &[u8]) -> Result<String, Refusal> {
    let (name, text) = match std::str::from_utf8(content) {
        Ok(text) => (format!("raw/{name}.txt"), text.to_owned()),
        Err(_) => (format!("raw/{name}.base64"), STANDARD.encode(content)),
    };
    file.add(&name, &text).map(|()| name).map_err(to_conflict)
}

fn list_sent(record: &Record) -> Value {
    Value::list(record.changes.iter().filter_map(|change| {
        let Change::Emitted(call) = change else { return None };
        let to = format!("{}.{}", call.connector, call.operation);
        Some(Value::map([("to", Value::from(to)), ("data", call.input.clone())]))
    }))
}

impl OperationsService {
    pub(super) async fn build_receipt(&self, who: &Principal, person: &str) -> Result<EvidenceFile, Refusal> {
        let mut reports = self.list_erasures(who).await?.items;
        reports.retain(|report| report.person == person && report.erased_at.is_some());
        if reports.is_empty() {
            return Err(Refusal::NotFound(format!(
                "{person} has not been erased; see `syncline person erasures`"
            )));
        }
        let returned = self.open_privacy(who)?.eraser.list_returned().await.map_err(to_refusal)?;
        if let Some((_, entity)) = returned.iter().find(|(report, _)| report.person == person) {
            return Err(Refusal::Conflict(format!(
                "{person} has new data in {entity}; erase them again first"
            )));
        }
        let mut file = EvidenceWriter::default();
        add_json(&mut file, "receipt.json", &reports)?;
        Box::pin(self.sign_file(file, ("receipt.zip", format!("Receipt of the erasure of {person}")), who))
            .await
    }

    pub(super) async fn build_person_export(
        &self,
        who: &Principal,
        asked: &PersonSelection,
    ) -> Result<EvidenceFile, Refusal> {
        let (eraser, person) = (&self.open_privacy(who)?.eraser, &asked.person);
        let mut named = parse_records(eraser, person, &asked.with)?;
        // After a restore, a retained record may no longer say whose it is.
        for case in eraser.list_cases().await.map_err(to_refusal)? {
            let retained = case.report.items.iter().filter(|item| item.fate == PersonItemFate::Retained);
            for entity in retained.filter_map(|item| EntityId::parse(&item.record).ok()) {
                if case.report.person == *person && !named.contains(&entity) {
                    named.push(entity);
                }
            }
        }
        let survey = eraser.survey(named, true, &[]).await.map_err(to_refusal)?;
        if survey.own.is_empty() {
            return Err(refuse_unknown(person));
        }
        let (mut file, mut added, mut records) = (EvidenceWriter::default(), BTreeSet::new(), Vec::new());
        for (number, entity) in survey.own.iter().rev().enumerate() {
            records.push(self.export_record((number + 1, entity), &mut file, &mut added).await?);
        }
        let others: Vec<_> =
            survey.items.keys().filter(|id| !survey.own.contains(id)).map(ToString::to_string).collect();
        let systems: Vec<_> =
            eraser.list_systems(&survey.own).await.map_err(to_refusal)?.into_keys().collect();
        add_json(&mut file, "records.json", &records)?;
        add_json(
            &mut file,
            "summary.json",
            &json!({"person": person, "systems": systems, "also_named_in": others}),
        )?;
        let file =
            Box::pin(self.sign_file(file, ("person.zip", format!("Personal data of {person}")), who)).await?;
        self.audit_action(who, ("export", "exported a person's data"), person, "").await;
        Ok(file)
    }

    /// Reads a record, and adds its raw requests, and its files unless their hashes are in `added`.
    async fn export_record(
        &self,
        (number, entity): (usize, &EntityId),
        file: &mut EvidenceWriter,
        added: &mut BTreeSet<String>,
    ) -> Result<PersonRecord, Refusal> {
        let (state, mut records) = (self.load_state(entity).await?, Vec::<Record>::new());
        loop {
            let block =
                self.read_entries(entity, records.last().map_or(1, |last| last.seq + 1), state.seq).await?;
            if block.is_empty() {
                break;
            }
            records.extend(block.into_iter().map(|(record, _)| record));
        }
        let (names, mut entries) = (view::collect_effect_names(&state, &records), Vec::new());
        for record in &mut records {
            for blob in list_files(record) {
                match self.blobs.read(entity.region(), &blob).await {
                    Ok(content) if added.insert(blob.hash.clone()) => {
                        drop(add_raw(file, &blob.hash, &content)?);
                    }
                    Ok(_) | Err(BlobError::Missing(_)) => {}
                    Err(BlobError::Store(error)) => return Err(crate::to_refusal(&error)),
                }
            }
            let raw = record.envelope.evidence.as_ref();
            let request =
                raw.map(|raw| add_raw(file, &format!("{number}-{}", record.seq), &raw.body.0)).transpose()?;
            entries.push(PersonEntry {
                entry: view::to_api_entry(record, &names),
                sent: to_raw_json(&list_sent(record)),
                request,
            });
        }
        let (record, status) = (entity.to_string(), state.status.to_string());
        Ok(PersonRecord { record, status, fields: to_raw_json(&state.fields), entries })
    }
}

//! Compares the fields that a connector reads and writes with its system's own description.
//!
//! The connector only translates, in two operations: `describe_request` says which fields a request names, and `describe_object` asks the
//! system for the fields of one kind of object.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use syncline_connector::contract::ConnectorDef;
use syncline_model::document::suggest;
use syncline_model::value::Value;

use super::requests::{RequestOutlines, add_all, add_operation};
use super::{CallStop, DryRun, graphql};
use crate::packages::AdviceSubject;

/// The operation of a connector whose system describes itself.
pub const DESCRIBE_OBJECT: &str = "describe_object";
const DESCRIBE_REQUEST: &str = "describe_request";

/// The result of a comparison.
#[derive(Debug, Default, Serialize)]
pub struct DescriptionReport {
    /// The connector.
    pub connector: String,
    /// The number of objects that the system has described.
    pub objects: usize,
    /// The number of their fields that were compared.
    pub fields: usize,
    /// The uses that do not fit.
    pub mismatches: Vec<FieldMisuse>,
    /// The objects and requests that could not be compared, by the reason.
    pub not_compared: BTreeMap<String, BTreeSet<String>>,
}

/// A use of a field that the system's description does not allow.
#[derive(Debug, Serialize)]
pub struct FieldMisuse {
    /// The kind of object.
    pub object: String,
    /// The field.
    pub field: String,
    /// The rest of a sentence that begins with the field.
    pub problem: String,
    /// The operations that use it so.
    pub operations: BTreeSet<String>,
}

/// The result of `describe_request`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct RequestedFields {
    object: Option<String>,
    reads: Option<Vec<String>>,
    creates: Option<serde_json::Value>,
    updates: Option<serde_json::Value>,
    graphql: Option<String>,
    variables: Option<serde_json::Value>,
}

/// The result of `describe_object`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct DescribedObject {
    fields: Vec<DescribedField>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct DescribedField {
    name: String,
    /// The kind of object that it leads to.
    object: Option<String>,
    can_create: Option<bool>,
    can_update: Option<bool>,
    is_required: Option<bool>,
    is_deprecated: Option<bool>,
}

/// The way in which a request uses a field.
#[derive(Clone, Copy, PartialEq, Eq)]
enum FieldAccess {
    Read,
    Create,
    Update,
}

/// Some fields of an object that an operation uses: a map of their names, which may have the fields of related objects within it.
struct FieldUse {
    object: String,
    access: FieldAccess,
    fields: serde_json::Value,
    operation: Arc<str>,
}

/// The findings of a comparison so far.
#[derive(Default)]
struct FieldComparison {
    compared: BTreeSet<(String, String)>,
    /// The operations by object, field and problem.
    problems: BTreeMap<(String, String, String), BTreeSet<String>>,
    /// The fields that any request gives a new object, and the operations that create one.
    created: BTreeMap<String, (BTreeSet<String>, BTreeSet<String>)>,
}

impl<L: Fn(&str) -> Option<String>> DryRun<'_, L> {
    /// Compares the requests that this run has come to, and all in the files of the connector `whole`. Returns a report for each of
    /// their systems that describes itself and answers.
    pub async fn compare_descriptions(&mut self, whole: &str) -> Vec<DescriptionReport> {
        let (connectors, mut reports) = (self.integration.connectors.values(), Vec::new());
        for connector in connectors.filter(|one| one.operations.contains_key(DESCRIBE_OBJECT)) {
            let mut requests = RequestOutlines::new();
            if &*connector.name == whole {
                add_all(connector, &mut requests);
            } else if self.unreachable.contains_key(&connector.name) {
                continue;
            }
            for (whole, call) in self.requests.iter().filter(|(_, call)| call.connector == connector.name) {
                add_operation(&connector.name, &call.operation, &call.input, whole, &mut requests);
            }
            if !requests.is_empty() {
                reports.push(self.compare_requests(connector, requests).await);
            }
        }
        reports
    }

    async fn compare_requests(
        &mut self,
        connector: &ConnectorDef,
        requests: RequestOutlines,
    ) -> DescriptionReport {
        let mut report =
            DescriptionReport { connector: connector.name.to_string(), ..DescriptionReport::default() };
        let (mut open, mut objects, mut comparison) =
            (Vec::new(), BTreeMap::new(), FieldComparison::default());
        for (request, operation) in requests.into_values().filter(|(_, whole)| &**whole != DESCRIBE_OBJECT) {
            match self.ask::<RequestedFields>(connector, DESCRIBE_REQUEST, &request).await {
                Ok(requested) => open.extend(requested.into_uses(&operation)),
                Err(why) => {
                    report.not_compared.entry(why).or_default().insert(operation.to_string());
                }
            }
        }
        while let Some(used) = open.pop() {
            if !objects.contains_key(&used.object) {
                let input = Value::map([("object", Value::from(used.object.as_str()))]);
                let described = self.ask::<DescribedObject>(connector, DESCRIBE_OBJECT, &input).await;
                let note = |why| report.not_compared.entry(why).or_default().insert(used.object.clone());
                objects.insert(used.object.clone(), described.map_err(note).ok());
            }
            if let Some(described) = &objects[&used.object] {
                comparison.add_use(&used, described, &mut open);
            }
        }
        for (object, (given, operations)) in comparison.created {
            let fields = objects[&object].iter().flat_map(|described| &described.fields);
            for field in
                fields.filter(|field| field.is_required == Some(true) && !given.contains(&field.name))
            {
                let problem = "is required, and is not written".to_owned();
                comparison.problems.insert((object.clone(), field.name.clone(), problem), operations.clone());
            }
        }
        let to_mismatch =
            |((object, field, problem), operations)| FieldMisuse { object, field, problem, operations };
        report.mismatches = comparison.problems.into_iter().map(to_mismatch).collect();
        (report.objects, report.fields) = (objects.values().flatten().count(), comparison.compared.len());
        report
    }

    async fn ask<T: DeserializeOwned>(
        &mut self,
        connector: &ConnectorDef,
        operation: &str,
        input: &Value,
    ) -> Result<T, String> {
        let name = &*connector.name;
        if !connector.operations.contains_key(operation) {
            return Err(format!("connector `{name}` lacks the operation `{operation}`: add it"));
        }
        let result = self.call((name, operation), input, None).await.map_err(|stop| match stop {
            CallStop::Refused(failure) => self.reword(&failure.reason, AdviceSubject::Connector(name)),
            other => other.describe(),
        })?;
        serde_json::from_value(result.to_serde_json())
            .map_err(|error| format!("correct the result of `{name}.{operation}`: {error}"))
    }
}

impl RequestedFields {
    fn into_uses(self, operation: &Arc<str>) -> Vec<FieldUse> {
        let Some(object) = self.object else { return Vec::new() };
        let selected = self.graphql.map_or_default(|text| graphql::read_document(&text, &object));
        let reads =
            self.reads.into_iter().flatten().map(|path| (object.clone(), path)).chain(selected.fields);
        let nest = |path: &str| {
            path.rsplit('.').fold(serde_json::Value::Null, |inner, name| serde_json::json!({name: inner}))
        };
        let mut uses: Vec<_> = reads.map(|(object, path)| (object, FieldAccess::Read, nest(&path))).collect();
        let variables = self.variables.unwrap_or_default();
        uses.extend(
            selected
                .variables
                .into_iter()
                .map(|(name, kind)| (kind, FieldAccess::Update, variables[&name].clone())),
        );
        uses.extend(self.creates.map(|fields| (object.clone(), FieldAccess::Create, fields)));
        uses.extend(self.updates.map(|fields| (object, FieldAccess::Update, fields)));
        let uses = uses.into_iter().filter(|(.., fields)| !list_members(fields).is_empty());
        uses.map(|(object, access, fields)| FieldUse { object, access, fields, operation: operation.clone() })
            .collect()
    }
}

impl FieldComparison {
    /// Compares the fields of one object, and adds those of related objects to `open`.
    fn add_use(&mut self, used: &FieldUse, described: &DescribedObject, open: &mut Vec<FieldUse>) {
        let FieldUse { object, access, operation, .. } = used;
        for (name, inner) in list_members(&used.fields) {
            self.compared.insert((object.clone(), name.clone()));
            if *access == FieldAccess::Create {
                let (given, operations) = self.created.entry(object.clone()).or_default();
                given.insert(name.clone());
                operations.insert(operation.to_string());
            }
            let field = described.fields.iter().find(|field| field.name == *name);
            let problem = match (field, access) {
                (None, _) => {
                    let near = suggest(name, described.fields.iter().map(|field| &*field.name));
                    let near = near.map_or_default(|near| format!(" (there is `{near}`)"));
                    Some(format!("does not exist, or is hidden from this user{near}"))
                }
                (Some(field), FieldAccess::Create) if field.can_create == Some(false) => {
                    Some("cannot be set".to_owned())
                }
                (Some(field), FieldAccess::Update) if field.can_update == Some(false) => {
                    Some("cannot be changed".to_owned())
                }
                (Some(field), _) => (field.is_deprecated == Some(true)).then(|| "is deprecated".to_owned()),
            };
            if let Some(problem) = problem {
                self.problems
                    .entry((object.clone(), name.clone(), problem))
                    .or_default()
                    .insert(operation.to_string());
            }
            if let Some(object) =
                field.and_then(|field| field.object.clone()).filter(|_| !list_members(inner).is_empty())
            {
                open.push(FieldUse {
                    object,
                    access: *access,
                    fields: inner.clone(),
                    operation: operation.clone(),
                });
            }
        }
    }
}

/// Returns the members of a map, or of all maps within lists, such as the lines of a new document.
fn list_members(value: &serde_json::Value) -> Vec<(&String, &serde_json::Value)> {
    match value {
        serde_json::Value::Object(members) => members.iter().collect(),
        serde_json::Value::Array(items) => items.iter().flat_map(list_members).collect(),
        _ => Vec::new(),
    }
}

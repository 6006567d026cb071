//! Holds the operations of a subscription to the type of its record. All findings are warnings, because such connectors are older than
//! these checks.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use syncline_actors::process::{Catalog, Dependency, Process};
use syncline_connector::contract::{ConnectorDef, FormulaTree, OperationDef};
use syncline_expr::mapping::Mapping;
use syncline_expr::subscription::{CHANGED, Subscription};
use syncline_model::definitions::{DataType, Misfit, ValueOutline};
use syncline_model::document::{Place, Problem, YamlNode, suggest, suggest_among};

use super::Loader;
use super::data_flow::DataLocation;
use crate::suite::subscribers::{build_copy_type, build_fields_type, make_optional};

const COPY_FIX: &str =
    "return the fields of the process and `id`, see docs/guides/master-data.md#a-systems-copy";

impl Loader<'_> {
    /// Finds the operations that read `input.changed` only in a function or a step, and warns of those that never do.
    pub(super) fn follow_changed(&self, node: &YamlNode, connector: &mut ConnectorDef) {
        for (kind, subscription) in &mut connector.subscribes {
            let Some(operation) = connector.operations.get(&subscription.operation) else { continue };
            let texts = self.collect_texts(node, &subscription.operation);
            let at = (find_place(node, &["subscribes", kind, "with"]), &*format!("subscribes.{kind}.with"));
            self.check_changed_fields(&texts, subscription, at);
            let mentions = |word: &str| {
                let mut ends = texts.iter().flat_map(|text| text.split(word).skip(1));
                ends.any(|end| !end.starts_with(|c: char| c.is_alphanumeric() || c == '_'))
            };
            let is_given = subscription.input.keys().is_some_and(|given| given.contains_key(CHANGED));
            if !is_given
                && operation.input.is_none()
                && operation.list_inputs().is_none()
                && mentions("input.changed")
            {
                Arc::make_mut(subscription).takes_changed = true;
            }
            let is_used = subscription.takes_changed && (mentions(".changed") || mentions("'changed'"));
            if subscription.read.is_some() && !is_used {
                let name = &subscription.operation;
                let message = format!(
                    "`{name}` ignores `input.changed`, so each change also overwrites the other fields in {}",
                    connector.title
                );
                let fix = "write only the members that it lists, see docs/guides/master-data.md#subscribing";
                let place = find_place(node, &["subscribes", kind, "operation"]).clone();
                self.reader
                    .note(Problem::warning(place, format!("subscribes.{kind}.operation"), message).fix(fix));
            }
        }
    }

    /// Warns of a member that `changed_fields` is to write, and that no input has. Its field would never be written.
    fn check_changed_fields(&self, texts: &[String], subscription: &Subscription, at: DataLocation<'_>) {
        let Some(given) = subscription.input.keys() else { return };
        let (mut members, mut rest) = (BTreeSet::new(), String::new());
        for text in texts {
            let mut parts = text.split("changed_fields(input, {");
            rest.extend(parts.next());
            for (map, after) in parts.filter_map(|part| part.split_once('}')) {
                let values = map.split(',').filter_map(|entry| entry.rsplit_once(':'));
                members.extend(
                    values.filter_map(|(_, value)| value.trim().strip_prefix('\'')?.strip_suffix('\'')),
                );
                rest.push_str(after);
            }
        }
        // A step may pass on an input with further members.
        let is_added =
            |member: &str| ["\":", "?\":", "':"].iter().any(|end| rest.contains(&format!("{member}{end}")));
        for member in members.into_iter().filter(|member| !given.contains_key(member) && !is_added(member)) {
            let message = format!("`changed_fields` writes `{member}`, but `with` has no such member");
            let fix = suggest_among(member, given.keys().copied());
            self.reader.note(Problem::warning(at.0.clone(), at.1, message).fix(fix));
        }
    }

    /// Returns the texts of an operation, of those that its steps call, and of the functions that any of them calls.
    fn collect_texts(&self, connector: &YamlNode, operation: &str) -> Vec<String> {
        let definitions = self.reader.tables().definitions();
        let (mut open, mut seen, mut texts) = (vec![operation], BTreeSet::new(), Vec::new());
        while let Some(name) = open.pop() {
            let node = connector.get("operations").and_then(|all| all.get(name));
            let Some(node) = node.filter(|_| seen.insert(name)) else { continue };
            let steps = node.get("steps").and_then(YamlNode::as_map).unwrap_or_default();
            open.extend(steps.iter().filter_map(|(_, step)| step.get("call")?.as_text()));
            texts.push(node.to_json());
            for called in Dependency::list_called(node, definitions) {
                let Dependency::Function(name) = called else { continue };
                texts.extend(
                    definitions.functions.get(&name).map(|function| function.written.value.to_json()),
                );
                texts.extend(definitions.expressions.get(&name).map(|named| named.source.value.clone()));
            }
        }
        texts
    }

    /// Checks the roles of subscribers, and what each subscription sends and returns.
    pub(super) fn check_subscribers(&self, catalog: &Catalog, connectors: &BTreeMap<Arc<str>, ConnectorDef>) {
        self.check_subscriber_roles(catalog);
        for connector in connectors.values() {
            for (kind, subscription) in &connector.subscribes {
                let Some(process) = catalog.newest(kind) else { continue };
                self.check_sent(process, subscription, connector);
                self.check_copies(process, subscription, connector);
            }
        }
    }

    fn check_subscriber_roles(&self, catalog: &Catalog) {
        for role in &self.subscriber_roles {
            let name = &role.process;
            let Some(process) = catalog.newest(&name.value).filter(|process| process.is_master_data) else {
                let known = catalog.iter().filter(|process| process.is_master_data);
                let known: Vec<&str> = known.map(|process| &*process.name).collect();
                self.report_unknown(&name.place, &name.path, "process", &name.value, &known);
                continue;
            };
            let fields = build_fields_type(process, &self.subscriber_roles);
            let named = role.kit.iter().flat_map(|kit| kit.emptied.iter().chain(&kit.may_fail));
            let named = named.chain(role.fields.iter().map(|(name, _)| name));
            let named = named.map(|name| (&name.place, &name.path, fields.find_part(&[&name.value]).err()));
            let samples = role.kit.iter().flat_map(|kit| [&kit.created, &kit.changed]);
            let samples =
                samples.map(|sample| (&sample.place, &sample.path, fields.fit(&sample.value).err()));
            for (place, path, misfit) in named.chain(samples) {
                let Some(misfit) = misfit else { continue };
                let problem = Problem::warning(place.clone(), path, misfit.to_string());
                self.reader.note(problem.fix(format!("use the fields of process `{}`", process.name)));
            }
        }
    }

    /// Checks the members that `with` reads within fields, and those that it gives to an operation with a typed input.
    fn check_sent(&self, process: &Process, subscription: &Subscription, connector: &ConnectorDef) {
        let path = format!("subscribes.{}.with", process.name);
        let place = self
            .documents
            .connectors
            .get(&*connector.name)
            .map_or(&subscription.place, |node| find_place(node, &["subscribes", &process.name, "with"]));
        let warn = |message: String, fix: &str| {
            self.reader.note(Problem::warning(place.clone(), &path, message).fix(fix));
        };
        let fields = build_fields_type(process, &self.subscriber_roles);
        for sent in &subscription.sends {
            let parts: Vec<&str> = sent.split('.').collect();
            // An unknown field is an error already.
            if let Some(misfit) =
                fields.find_part(&parts).err().filter(|_| process.fields.contains_key(parts[0]))
            {
                warn(misfit.below(&process.name).to_string(), "read what the record has");
            }
        }
        let given = subscription.input.keys().unwrap_or_default();
        for operation in subscription.operations().filter_map(|name| connector.operations.get(name)) {
            let Some(input) = &operation.input else { continue };
            for misfit in given.keys().filter_map(|name| input.find_part(&[name]).err()) {
                warn(
                    format!("the input of `{}` does not fit its type: {misfit}", operation.name),
                    "correct `with`",
                );
            }
        }
    }

    fn check_copies(&self, process: &Process, subscription: &Subscription, connector: &ConnectorDef) {
        let copy = build_copy_type(process, &self.subscriber_roles);
        let single =
            subscription.operations().chain(&subscription.read).map(|name| (name, "record", copy.clone()));
        let listed =
            subscription.list.iter().map(|name| (name, "records", DataType::List(Arc::new(copy.clone()))));
        for (name, member, kind) in single.chain(listed) {
            // Without `read`, the result of a write is not looked at.
            let is_used = subscription.read.is_some() || member == "records";
            let Some(operation) = connector.operations.get(name).filter(|_| is_used) else { continue };
            let wanted = wrap(member, kind);
            let misfits = list_results(operation).flat_map(|result| compare(&wanted, result));
            for Misfit { path, reason } in keep_within(member, misfits) {
                let place =
                    self.documents.connectors.get(&*connector.name).map_or(&subscription.place, |node| {
                        let keys = ["operations", name, "result"].into_iter().chain(path.split(['.', '[']));
                        find_place(node, &keys.collect::<Vec<_>>())
                    });
                let message =
                    format!("this is no copy of a record of `{}`: `{path}`: {reason}", process.name);
                self.reader.note(
                    Problem::warning(place.clone(), format!("operations.{name}"), message).fix(COPY_FIX),
                );
            }
        }
    }

    /// Checks the copy that a source reports with `record.seen`.
    pub(super) fn check_seen(&self, (place, path): DataLocation<'_>, map: &Mapping, process: &Process) {
        let copy = build_copy_type(process, &self.subscriber_roles);
        let keys = map.keys().filter(|keys| !keys.contains_key("record")).unwrap_or_default();
        if let Some(near) = suggest("record", keys.into_keys()) {
            let problem =
                Problem::warning(place.clone(), path, format!("`record.seen` has no member `{near}`"));
            self.reader.note(problem.fix("did you mean `record`?"));
        }
        let whole = map.leaves("").into_iter().filter(|(name, _)| *name == "record");
        let computed: Vec<_> = whole.flat_map(|(_, expr)| expr.list_misfits(&copy)).collect();
        let computed = computed.into_iter().map(|misfit| misfit.below("record"));
        let written = wrap("record", copy).find_misfits(&map.outline());
        for misfit in keep_within("record", computed.chain(written)) {
            let message = format!("this is no copy of a record of `{}`: {misfit}", process.name);
            self.reader.note(Problem::warning(place.clone(), path, message).fix(COPY_FIX));
        }
    }
}

/// Returns the type of a map with this one optional member.
fn wrap(member: &str, kind: DataType) -> DataType {
    DataType::Shape(Arc::new([(member.into(), make_optional(kind))].into()))
}

/// Keeps the misfits within one member, each once.
fn keep_within(member: &str, misfits: impl Iterator<Item = Misfit>) -> Vec<Misfit> {
    let mut kept = Vec::new();
    for misfit in misfits.filter(|misfit| misfit.path.split(['.', '[']).next() == Some(member)) {
        if !kept.contains(&misfit) {
            kept.push(misfit);
        }
    }
    kept
}

fn list_results(operation: &OperationDef) -> impl Iterator<Item = &FormulaTree> {
    let answered = operation.outcomes.iter().filter_map(|rule| rule.result.as_ref());
    let found = operation.probe.iter().filter_map(|probe| probe.result.as_ref());
    answered.chain(found).chain(operation.steps.iter().filter_map(|steps| steps.result.as_ref()))
}

/// Returns the parts of a result that can never fit a type.
fn compare(wanted: &DataType, given: &FormulaTree) -> Vec<Misfit> {
    match (wanted, given) {
        (_, FormulaTree::Leaf(formula)) => formula.expr().list_misfits(wanted),
        (_, FormulaTree::Optional(part)) => compare(wanted, part),
        (DataType::Shape(members), FormulaTree::Map(parts)) => {
            let names = parts.iter().map(|(name, _)| (name.clone(), false, ValueOutline::Of(DataType::Any)));
            let mut all = wanted.find_misfits(&ValueOutline::Map(names.collect()));
            for (name, part) in parts {
                let within = members.get(name.as_str()).map(|member| compare(&member.kind, part));
                all.extend(within.into_iter().flatten().map(|misfit| misfit.below(name)));
            }
            all
        }
        _ => Vec::new(),
    }
}

/// Returns the place of the last of these keys that the document has, each within the one before.
fn find_place<'n>(mut node: &'n YamlNode, keys: &[&str]) -> &'n Place {
    let mut place = &node.place;
    for wanted in keys {
        let is_it = |text: &str| text.trim_end_matches('?') == *wanted;
        let found = node.as_map().unwrap_or_default().iter().find(|(key, _)| is_it(&key.text));
        let Some((key, value)) = found else { break };
        (place, node) = (&key.place, value);
    }
    place
}

#[cfg(test)]
mod tests;

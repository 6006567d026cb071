//! Follows data through processes and views. Each process is visited twice: first to learn what its fields are set to and what it sends,
//! and then with that knowledge.

use std::collections::BTreeMap;

use syncline_actors::process::Process;
use syncline_actors::view::ENTITY_MEMBERS;
use syncline_expr::{Inferred, InferredScope};
use syncline_model::document::{Item, YamlNode};
use syncline_model::envelope::OutcomeClass;

use super::{NameFlow, get_text};

/// The findings of one visit of a process.
#[derive(Default)]
struct ProcessFacts {
    /// The data of each message.
    data: BTreeMap<String, Inferred>,
    /// The input and the result of each effect.
    calls: BTreeMap<String, (Inferred, Inferred)>,
    /// The declared type of each field.
    declared: BTreeMap<String, Inferred>,
    /// The maps of assignments to fields.
    assigned: Vec<Inferred>,
}

impl NameFlow<'_> {
    pub(super) fn visit_processes(&mut self) {
        let (documents, catalog, reader) = (self.documents, self.catalog, self.reader);
        let newest = catalog.names().into_iter().filter_map(|name| catalog.newest(name));
        let newest: Vec<_> = newest
            .filter_map(|process| {
                Some((process, documents.processes.get(&(process.name.to_string(), process.version))?))
            })
            .map(|(process, node)| (process, Item::root(node, reader)))
            .collect();
        let mut known: Vec<_> = newest.iter().map(|_| ProcessFacts::default()).collect();
        for _ in 0..2 {
            for ((process, root), facts) in newest.iter().zip(&mut known) {
                self.checker.use_tables(&process.tables);
                self.visit_process(process, root, facts);
            }
        }
        self.checker.use_tables(reader.tables());
    }

    fn visit_process(&mut self, process: &Process, root: &Item<'_>, facts: &mut ProcessFacts) {
        let name = process.name.to_string();
        for (field, item) in root.list_entries_of("fields") {
            let declared = self.checker.declare(item.node().get("type").or_else(|| Some(item.node())));
            facts.declared.insert(field.value, declared);
        }
        let declared =
            self.checker.types.build_shape(facts.declared.iter().map(|(name, kind)| (&**name, *kind)));
        self.fields.entry(name.clone()).or_insert(declared);
        let scope = self.build_process_scope(process, root, facts);
        for (message, item) in root.list_entries_of("messages") {
            let declared = self.checker.declare(item.node().get("data"));
            // People and programs send messages too.
            let sent = self.sent.get(&(name.clone(), message.value.clone())).copied();
            let sent = self.checker.types.unite(sent.into_iter().chain([Inferred::UNKNOWN]));
            let data = self.checker.types.refine(declared, sent);
            self.scan(&item, &["data"], &scope.with("data", data));
            facts.data.insert(message.value, data);
        }
        for (effect, item) in root.list_entries_of("effects") {
            let call = self.visit_effect(process, (&effect.value, &item), &scope, facts);
            facts.calls.insert(effect.value, call);
        }
        for (_, state) in root.list_entries_of("states") {
            self.visit_transitions(&state, &scope, facts);
            self.visit_triggers(&state, "on", &scope, facts);
        }
        self.visit_triggers(root, "anywhere", &scope, facts);
        if let Some(page) = root.find("page") {
            self.scan(&page, &["history", "systems", "undo"], &scope);
            self.visit_triggers(&page, "history", &scope, facts);
            self.visit_triggers(&page, "systems", &scope, facts);
        }
        for key in ["record", "head", "actions", "close", "rules"] {
            self.visit_key(root, key, &scope);
        }
        if let Some(personal) = root.find("personal") {
            self.visit_key(&personal, "of", &scope);
        }
        // Rules, migrations and people set fields too.
        let assigned = self.checker.types.unite(facts.assigned.drain(..).chain([Inferred::UNKNOWN]));
        self.fields.insert(name, self.checker.types.refine(declared, assigned));
    }

    fn build_process_scope(
        &mut self,
        process: &Process,
        root: &Item<'_>,
        facts: &ProcessFacts,
    ) -> InferredScope {
        let scope = self.build_record_scope(&process.name);
        let mut choices = vec!["retry"];
        collect_choices(root.node(), &mut choices);
        let (types, text) = (&mut self.checker.types, Inferred::SCALAR);
        let classes = [OutcomeClass::Ok, OutcomeClass::Failed, OutcomeClass::Dead, OutcomeClass::Cancelled];
        let class = types.build_words(classes.map(OutcomeClass::word));
        let error =
            types.build_shape([("class", class), ("detail", text), ("status", text), ("attempts", text)]);
        // Outcomes, timers and decisions have types too.
        let named = types.build_words(process.messages.keys().map(|name| &**name));
        let (kind, choice) = (types.unite([named, text]), types.build_words(choices));
        let plain =
            ["id", "reference", "source", "correlation_id", "sender", "person"].map(|name| (name, text));
        let message = types.build_shape(plain.into_iter().chain([("type", kind), ("choice", choice)]));
        let steps = types.build_map(facts.calls.iter().map(|(name, (_, result))| (name.into(), *result)));
        let steps = types.unite([steps, Inferred::UNKNOWN]);
        let scope = scope.with("error", error).with("message", message).with("steps", steps);
        // The fields hide a variable of their name.
        scope.with(&process.name, self.fields[&*process.name])
    }

    /// Returns `entity` and the fields of a process, under its name and its alias.
    pub(super) fn build_record_scope(&mut self, name: &str) -> InferredScope {
        self.build_entity_scope(name, &["kind", "key", "began_at", "reason"])
    }

    fn build_entity_scope(&mut self, name: &str, members: &[&str]) -> InferredScope {
        let catalog = self.catalog;
        let versions = catalog.iter().filter(|process| *process.name == *name);
        let (Some(process), Some(fields)) = (catalog.newest(name), self.fields.get(name).copied()) else {
            return InferredScope::default();
        };
        let status = self
            .checker
            .types
            .build_words(versions.flat_map(|process| process.states.keys()).map(|state| &**state));
        let members = members.iter().map(|name| (*name, Inferred::SCALAR));
        let entity = self.checker.types.build_shape(members.chain([("status", status)]));
        let scope = InferredScope::default().with("entity", entity);
        process.alias.iter().fold(scope, |scope, alias| scope.with(alias, fields)).with(name, fields)
    }

    /// Returns the types of an effect's input and result.
    fn visit_effect(
        &mut self,
        process: &Process,
        (name, effect): (&str, &Item<'_>),
        scope: &InferredScope,
        facts: &mut ProcessFacts,
    ) -> (Inferred, Inferred) {
        let undone = process.effects.iter().filter(|(_, other)| other.undo.as_deref() == Some(name));
        let undone = undone.map(|(other, _)| {
            facts.calls.get(&**other).copied().unwrap_or((Inferred::UNKNOWN, Inferred::UNKNOWN))
        });
        let types = &mut self.checker.types;
        let steps: Vec<_> =
            undone.map(|(input, result)| types.build_shape([("input", input), ("result", result)])).collect();
        let mut scope = scope.with("step", types.unite(steps));
        if let Some(list) = self.checker.infer_key(effect, "each", &scope) {
            scope = scope.with("item", self.checker.types.find_item(list));
        }
        self.scan(effect, &["each", "with", "keep", "undo"], &scope);
        let with = effect.find("with");
        let given = with.as_ref().map_or(Inferred::UNKNOWN, |with| self.checker.infer(with, &scope));
        if let Some(send) = effect.node().get("send") {
            self.note_sent(send, given);
        }
        // Any connector may be meant that has an operation of the name which is written out.
        let operation = effect.node().get("call").and_then(|call| get_text(call, "operation"));
        if let Some(operation) = operation.and_then(|text| text.strip_prefix('\'')?.strip_suffix('\'')) {
            let (documents, input) = (self.documents, self.checker.types.unite([given, Inferred::UNKNOWN]));
            for connector in documents.connectors.keys() {
                self.call_operation(connector, operation, input, None);
            }
        }
        let call = self.call(get_text(effect.node(), "call").unwrap_or_default(), given, with.as_ref());
        self.visit_assignments(effect, "keep", &scope.with("result", call.1), facts);
        call
    }

    /// Visits what stands under the names of messages and outcomes, with their data or result.
    fn visit_triggers(
        &mut self,
        holder: &Item<'_>,
        key: &str,
        scope: &InferredScope,
        facts: &mut ProcessFacts,
    ) {
        for (trigger, item) in holder.list_entries_of(key) {
            let effect = trigger.value.strip_suffix(".ok").unwrap_or(&trigger.value);
            let scope = match (facts.data.get(&trigger.value), facts.calls.get(effect)) {
                (Some(data), _) => scope.with("data", *data),
                (None, Some((input, result))) => scope.with("input", *input).with("result", *result),
                (None, None) => scope.clone(),
            };
            self.visit_transitions(&item, &scope, facts);
        }
    }

    /// Visits a state or a transition, or a list of them, without the transitions under `on`.
    fn visit_transitions(&mut self, item: &Item<'_>, scope: &InferredScope, facts: &mut ProcessFacts) {
        const NESTED: [&str; 4] = ["always", "after", "every", "at"];
        if item.node().as_list().is_some() {
            return item.list().iter().flatten().for_each(|one| self.visit_transitions(one, scope, facts));
        }
        self.scan(item, &[&NESTED[..], &["set", "on"]].concat(), scope);
        self.visit_assignments(item, "set", scope, facts);
        for inner in NESTED.into_iter().filter_map(|key| item.find(key)) {
            self.visit_transitions(&inner, scope, facts);
        }
    }

    fn visit_assignments(
        &mut self,
        holder: &Item<'_>,
        key: &str,
        scope: &InferredScope,
        facts: &mut ProcessFacts,
    ) {
        for (target, item) in holder.list_entries_of(key) {
            let (target, mut value) = (target.value.trim_end_matches('?'), self.checker.infer(&item, scope));
            if let Some(declared) = facts.declared.get(target) {
                self.conform(*declared, value, Some(&item));
            }
            for name in target.rsplit('.').filter(|name| *name != "*") {
                value = self.checker.types.build_map([(name.into(), value)]);
            }
            facts.assigned.push(value);
        }
    }

    pub(super) fn visit_view(&mut self, view: &Item<'_>) {
        let scope =
            self.build_entity_scope(get_text(view.node(), "process").unwrap_or_default(), &ENTITY_MEMBERS);
        for (_, field) in view.list_entries_of("fields") {
            self.checker.infer_key(&field, "value", &scope);
        }
    }
}

/// Collects the names of the choices of holds and of actions, at any depth.
fn collect_choices<'n>(node: &'n YamlNode, names: &mut Vec<&'n str>) {
    for (key, part) in node.as_map().unwrap_or_default() {
        if matches!(key.text.as_str(), "choices" | "actions") {
            names.extend(part.as_map().unwrap_or_default().iter().map(|(name, _)| name.text.as_str()));
        }
        collect_choices(part, names);
    }
}

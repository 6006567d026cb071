//! Follows data through the operations of connectors. An operation is visited for each kind of input, because a general one, such as a
//! search, answers each caller with other objects.

use std::collections::BTreeSet;

use syncline_expr::{Inferred, InferredScope};
use syncline_model::definitions::RECEIVES;
use syncline_model::document::{Item, YamlNode};

use super::{NameFlow, get_text};

/// The keys of a request, beside `body`, that have expressions over its input.
const REQUEST_KEYS: [&str; 7] = ["query", "headers", "follow", "form", "parameters", "publish", "base64"];

impl NameFlow<'_> {
    /// Visits what no source or process has led to: checks, subscriptions, test kits, and operations that the program itself calls.
    pub(super) fn visit_connectors(&mut self) {
        let (documents, reader) = (self.documents, self.reader);
        for role in reader.tables().definitions().roles.values().filter(|role| role.filler.is_some()) {
            if let Some(kit) = &role.kit {
                let sample =
                    kit.get("sample").map_or(Inferred::UNKNOWN, |sample| self.describe_sample(sample));
                let added = self.build_members(&["run", "today"]);
                let sample = self.checker.types.unite([sample, added, Inferred::UNKNOWN]);
                self.visit_steps(&role.name, &Item::at(kit, "verify", reader), "steps", sample);
            }
        }
        for (name, node) in &documents.connectors {
            let root = Item::root(node, reader);
            let body = self.checker.declare_received(node, Inferred::UNKNOWN).unwrap_or(Inferred::UNKNOWN);
            self.visit_key(&root, "outcomes", &InferredScope::default().with("body", body));
            self.visit_steps(name, &root, "checks", Inferred::UNKNOWN);
            self.visit_subscriptions(name, &root);
            let operations = node.get("operations").and_then(YamlNode::as_map).unwrap_or_default();
            let steps =
                operations.iter().filter_map(|(_, operation)| operation.get("steps")?.as_map()).flatten();
            let called: BTreeSet<&str> = steps.filter_map(|(_, step)| get_text(step, "call")).collect();
            let mut names: Vec<&str> = operations.iter().map(|(key, _)| key.text.as_str()).collect();
            names.sort_by_key(|operation| called.contains(operation));
            for operation in names {
                if !self.results.contains_key(&(name.clone(), operation.to_owned())) {
                    self.visit_pages(name, operation);
                }
            }
        }
    }

    /// Visits an operation that the program calls, and again with its `next` as the `cursor`, as for a further page.
    fn visit_pages(&mut self, connector: &str, operation: &str) {
        let result = self.call_operation(connector, operation, Inferred::UNKNOWN, None);
        let next = self.checker.types.find_member(result, "next");
        if ![Inferred::NOTHING, Inferred::SCALAR, Inferred::UNKNOWN].contains(&next) {
            let input = self.checker.types.build_map([("cursor".into(), next)]);
            let input = self.checker.types.unite([input, Inferred::UNKNOWN]);
            self.call_operation(connector, operation, input, None);
        }
    }

    /// Returns the type of the data in a test kit's `sample`.
    fn describe_sample(&mut self, sample: &YamlNode) -> Inferred {
        let Some(entries) = sample.as_map() else { return Inferred::UNKNOWN };
        let members: Vec<_> = entries
            .iter()
            .map(|(key, part)| (key.text.as_str().into(), self.describe_sample(part)))
            .collect();
        self.checker.types.build_map(members)
    }

    fn visit_subscriptions(&mut self, connector: &str, root: &Item<'_>) {
        for (kind, item) in root.list_entries_of("subscribes") {
            let scope = self.build_record_scope(&kind.value);
            self.visit_key(&item, "when", &scope);
            let given = self.checker.infer_key(&item, "with", &scope).unwrap_or(Inferred::NOTHING);
            let added = self.build_members(&["id", "changed", "revision"]);
            let input = self.checker.types.unite([given, added, Inferred::UNKNOWN]);
            let called = ["operation", "create"].into_iter().filter_map(|key| get_text(item.node(), key));
            let results: Vec<_> =
                called.map(|name| self.call_operation(connector, name, input, None)).collect();
            let result = self.checker.types.unite(results);
            self.visit_key(&item, "id", &scope.with("result", result));
            let input = self.build_members(&["id", "into", "revision"]);
            for name in ["read", "delete", "merge"].into_iter().filter_map(|key| get_text(item.node(), key)) {
                self.call_operation(connector, name, input, None);
            }
        }
        for (kind, item) in root.list_entries_of("reconcile") {
            let scope = self.build_record_scope(&kind.value);
            let read = get_text(item.node(), "read").unwrap_or_default();
            let result = self.call_operation(connector, read, Inferred::UNKNOWN, None);
            self.scan(&item, &["list"], &scope.with("result", result));
        }
    }

    /// Returns the type of a map that the program builds with these members.
    pub(super) fn build_members(&mut self, names: &[&str]) -> Inferred {
        self.checker.types.build_map(names.iter().map(|name| ((*name).into(), Inferred::UNKNOWN)))
    }

    pub(super) fn visit_key(&mut self, holder: &Item<'_>, key: &str, scope: &InferredScope) {
        if let Some(item) = holder.find(key) {
            self.scan(&item, &[], scope);
        }
    }

    /// Returns the types of the input and the result of `role.operation` or `connector.operation`. `with` is where `given` is written.
    pub(super) fn call(
        &mut self,
        call: &str,
        given: Inferred,
        with: Option<&Item<'_>>,
    ) -> (Inferred, Inferred) {
        let Some((system, operation)) = call.split_once('.') else { return (given, Inferred::UNKNOWN) };
        let reader = self.reader;
        let Some(role) = reader.tables().definitions().roles.get(system) else {
            return (given, self.call_operation(system, operation, given, with));
        };
        let contract = role.written.get(operation);
        let [input, returns] =
            ["input", "returns"].map(|key| self.checker.declare(contract.and_then(|node| node.get(key))));
        let input = self.conform(input, given, with);
        let result = role
            .filler
            .as_ref()
            .map_or(Inferred::UNKNOWN, |filler| self.call_operation(&filler.value, operation, input, None));
        // Another connector may fill the role tomorrow.
        let result = self.checker.types.unite([result, Inferred::UNKNOWN]);
        (input, self.checker.types.refine(returns, result))
    }

    pub(super) fn conform(&mut self, declared: Inferred, given: Inferred, at: Option<&Item<'_>>) -> Inferred {
        match at {
            Some(at) => self.checker.conform(declared, given, (at.place(), at.path())),
            None => self.checker.types.refine(declared, given),
        }
    }

    /// Returns the type that an operation, or else its role, declares under `key`.
    fn declare_contract(
        &mut self,
        (connector, name): (&str, &str),
        operation: &YamlNode,
        key: &str,
    ) -> Inferred {
        let roles = self.reader.tables().definitions().roles.values();
        let mut filled =
            roles.filter(|role| role.filler.as_ref().is_some_and(|filler| *filler.value == *connector));
        self.checker
            .declare(operation.get(key).or_else(|| filled.find_map(|role| role.written.get(name)?.get(key))))
    }

    pub(super) fn call_operation(
        &mut self,
        connector: &str,
        name: &str,
        given: Inferred,
        with: Option<&Item<'_>>,
    ) -> Inferred {
        let (documents, reader) = (self.documents, self.reader);
        let Some(document) = documents.connectors.get(connector).filter(|_| !self.checker.is_spent()) else {
            return Inferred::UNKNOWN;
        };
        let Some(operation) = Item::root(document, reader).find("operations").and_then(|all| all.find(name))
        else {
            return Inferred::UNKNOWN;
        };
        let declared = self.declare_contract((connector, name), operation.node(), "input");
        let (input, key) = (self.conform(declared, given, with), (connector.to_owned(), name.to_owned()));
        if let Some(known) = self.results.get(&key).and_then(|results| results.get(&input)) {
            return *known;
        }
        let declared = self.declare_contract((connector, name), operation.node(), "returns");
        let result = if operation.node().get("steps").is_some() {
            let scope = self.visit_steps(connector, &operation, "steps", input);
            self.checker.infer_key(&operation, "result", &scope).unwrap_or(Inferred::NOTHING)
        } else {
            self.visit_request(document, &operation, input)
        };
        let result = self.conform(declared, result, operation.find("result").as_ref());
        self.results.entry(key).or_default().insert(input, result);
        result
    }

    /// Visits an operation without steps, or its probe, and returns the type of its result.
    fn visit_request(&mut self, connector: &YamlNode, request: &Item<'_>, input: Inferred) -> Inferred {
        let scope = InferredScope::default().with("input", input);
        let sent = self.checker.infer_key(request, "body", &scope);
        for key in REQUEST_KEYS {
            self.checker.infer_key(request, key, &scope);
        }
        if let Some(mail) = request.find("mail") {
            self.scan(&mail, &["subject", "text", "html"], &scope);
        }
        self.visit_path(request, &scope);
        let own = self.checker.declare_received(request.node(), input).unwrap_or(Inferred::UNKNOWN);
        let shared = self.checker.declare_received(connector, input);
        let body = self.checker.types.unite(shared.into_iter().chain([own]));
        let scope = scope.with("body", body);
        let mut results: Vec<_> = self.checker.infer_key(request, "result", &scope).into_iter().collect();
        for outcome in request.find("outcomes").and_then(|all| all.list()).unwrap_or_default() {
            self.scan(&outcome, &["result"], &scope);
            results.extend(self.checker.infer_key(&outcome, "result", &scope));
        }
        for key in ["found", "absent", "pending"] {
            self.visit_key(request, key, &scope);
        }
        if results.is_empty() {
            results.push(Inferred::UNKNOWN);
        }
        results.extend(request.find("probe").map(|probe| self.visit_request(connector, &probe, input)));
        let result = self.checker.types.unite(results);
        self.visit_key(request, "expect", &scope.with("result", result));
        if let Some(batch) = request.find("batch") {
            let item =
                [("input", input), ("key", Inferred::SCALAR), ("body", sent.unwrap_or(Inferred::UNKNOWN))];
            let item = self.checker.types.build_shape(item);
            self.visit_batch(&batch, item, &scope, body);
        }
        result
    }

    /// `item` is the type of one call. The answer to a batch is often like that to such a call, but need not be.
    fn visit_batch(&mut self, batch: &Item<'_>, item: Inferred, scope: &InferredScope, body: Inferred) {
        let (body, items) =
            (self.checker.types.unite([body, Inferred::UNKNOWN]), self.checker.types.build_list(item));
        let scope = scope.with("items", items).with("body", body);
        let parts = self.checker.infer_key(batch, "parts", &scope).unwrap_or(Inferred::UNKNOWN);
        let scope = scope.with("part", self.checker.types.find_item(parts));
        self.visit_path(batch, &scope);
        self.scan(batch, &["path", "parts"], &scope);
    }

    fn visit_path(&mut self, request: &Item<'_>, scope: &InferredScope) {
        for path in ["path", "put"].into_iter().filter_map(|key| request.find(key)) {
            for piece in list_pieces(path.node().as_text().unwrap_or_default()) {
                self.checker.infer_text(piece, (path.place(), path.path()), scope);
            }
        }
    }

    /// Visits the steps under `key`, and returns the scope after them. `system` is the connector, or the role of a test kit.
    fn visit_steps(&mut self, system: &str, holder: &Item<'_>, key: &str, input: Inferred) -> InferredScope {
        let (mut values, start) = (Vec::new(), InferredScope::default().with("input", input));
        let mut scope = start.clone();
        for (name, step) in holder.list_entries_of(key) {
            values.push((name.value.into(), self.visit_step(system, &step, scope)));
            scope = start.with("steps", self.checker.types.build_map(values.clone()));
        }
        scope
    }

    fn visit_step(&mut self, system: &str, step: &Item<'_>, mut scope: InferredScope) -> Inferred {
        let each = self.checker.infer_key(step, "each", &scope);
        if let Some(list) = each {
            scope = scope.with("item", self.checker.types.find_item(list));
        }
        let with = step.find("with");
        let given = with.as_ref().map_or(Inferred::NOTHING, |with| self.checker.infer(with, &scope));
        let called = get_text(step.node(), "call").map(|name| {
            if self.documents.connectors.contains_key(system) && !name.contains('.') {
                return self.call_operation(system, name, given, with.as_ref());
            }
            let call = if name.contains('.') { name.to_owned() } else { format!("{system}.{name}") };
            self.call(&call, given, with.as_ref()).1
        });
        let answer = self.checker.declare_received(step.node(), given).or(called);
        let known = self.checker.infer_key(step, "known", &scope);
        let result = self.checker.types.unite(answer.into_iter().chain(known));
        let scope = scope.with("result", result);
        self.scan(step, &["each", "with", "known", "result", "cache", RECEIVES], &scope);
        let value = self.checker.infer_key(step, "result", &scope).unwrap_or(result);
        if each.is_some() { self.checker.types.build_list(value) } else { value }
    }
}

/// Returns the expressions in the braces of a path.
fn list_pieces(path: &str) -> Vec<&str> {
    let (mut pieces, mut starts) = (Vec::new(), Vec::new());
    for (at, letter) in path.char_indices() {
        if letter == '{' {
            starts.push(at + 1);
        } else if letter == '}' {
            pieces.extend(starts.pop().filter(|_| starts.is_empty()).map(|start| &path[start..at]));
        }
    }
    pieces
}

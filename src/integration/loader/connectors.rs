//! Loads the connectors, and checks their subscriptions and reconciliations.

use std::collections::BTreeMap;
use std::sync::Arc;

use syncline_actors::process::{Catalog, Process, check};
use syncline_connector::contract::{self, ConnectorDef, OperationDef, ReconcileRule, SharingRole};
use syncline_expr::Expr;
use syncline_expr::mapping::Mapping;
use syncline_model::document::{Item, Place, Problem, Spanned};

use super::Loader;
use super::definitions::read_sharing_roles;

impl Loader<'_> {
    pub(super) fn load_connectors(&mut self) -> BTreeMap<Arc<str>, ConnectorDef> {
        let mut connectors = BTreeMap::new();
        let mut documents = Vec::new();
        for (file, text) in self.files_in("connectors/") {
            match self.reader.read(&file, text) {
                Some(node) => documents.push((node, text)),
                None => self.unread.extend(["connector"]),
            }
        }
        let roles = read_sharing_roles(self.files, self.named, self.reader);
        for (node, text) in contract::merge_extensions(documents, self.reader) {
            let mut node = self.overlay.apply(node);
            SharingRole::fill(&roles, &mut node, self.reader);
            let Some(mut connector) = contract::parse_with(&Item::root(&node, self.reader), self.protocols)
            else {
                self.unread.insert("connector");
                continue;
            };
            let owner = &connector.owner;
            self.check_owner(&node, &format!("connector `{}`", connector.name), &owner.team, &owner.escalate);
            self.check_client(&connector, &node);
            self.check_statements(&connector, &node, text);
            if connectors.contains_key(&connector.name) {
                let message = format!("connector `{}` is defined twice", connector.name);
                self.report_error(&node, "connector", message, "give one of them another name, or delete it");
                continue;
            }
            if !connector.subscribes.is_empty() {
                self.follow_changed(&node, &mut connector);
            }
            self.documents.connectors.insert(connector.name.to_string(), node);
            connectors.insert(connector.name.clone(), connector);
        }
        connectors
    }

    /// Adds the subscriptions of connectors to the master data that they follow.
    pub(super) fn add_subscriptions(
        &self,
        catalog: &mut Catalog,
        connectors: &BTreeMap<Arc<str>, ConnectorDef>,
    ) {
        let all = connectors.values().flat_map(|connector| &connector.subscribes);
        for (kind, subscription) in all {
            let Some(process) = catalog.newest(kind).cloned() else {
                let path = format!("subscribes.{kind}");
                let names: Vec<_> =
                    catalog.iter().filter(|p| p.is_master_data).map(|p| p.name.clone()).collect();
                let names: Vec<&str> = names.iter().map(|name| &**name).collect();
                self.report_unknown(&subscription.place, &path, "process", kind, &names);
                continue;
            };
            for problem in check::check_subscription(&process, subscription) {
                self.reader.note(problem);
            }
            if let Some(connector) = connectors.get(&subscription.system) {
                self.check_subscription_calls(kind, subscription, connector);
            }
            catalog.subscribe(kind, subscription);
        }
    }

    /// Checks the references of a reconciliation: process, fields, operations and event.
    pub(super) fn check_reconcile(&self, connector: &ConnectorDef, catalog: &Catalog) {
        for how in &connector.reconcile {
            let calls = [
                Some(&how.read),
                how.repair.as_ref().map(|repair| &repair.call),
                how.list.as_ref().map(|list| &list.call),
            ];
            for call in
                calls.into_iter().flatten().filter(|call| !connector.operations.contains_key(&*call.value))
            {
                let names: Vec<_> = connector.operations.keys().map(|name| &**name).collect();
                self.report_unknown(
                    &call.place,
                    &call.path,
                    "operation of the connector",
                    &call.value,
                    &names,
                );
            }
            let Some(process) = catalog.newest(&how.kind.value) else {
                let names: Vec<_> = catalog.iter().map(|process| &*process.name).collect();
                self.report_unknown(&how.kind.place, &how.kind.path, "process", &how.kind.value, &names);
                continue;
            };
            self.check_masks(process, how);
            self.check_entity_reads(process, how);
            self.check_reconcile_calls(process, how, connector);
            let Some(take) = &how.take else { continue };
            if process.messages.get(&*take.event.value).is_none_or(|message| message.is_command) {
                let what = format!("event of process `{}`", process.name);
                let names: Vec<_> = process.messages.keys().map(|name| &**name).collect();
                self.report_unknown(&take.event.place, &take.event.path, &what, &take.event.value, &names);
            }
        }
    }

    /// Reports masked fields that a reconciliation would show unmasked.
    fn check_masks(&self, process: &Process, how: &ReconcileRule) {
        let part = |part: &str, at: &Spanned<String>, mapping: &Mapping| {
            for (key, expr) in mapping.leaves(part) {
                self.report_unmasked(
                    process,
                    &at.place,
                    &format!("{}.{part}.{key}", how.kind.path),
                    key,
                    expr,
                );
            }
        };
        part("with", &how.read, &how.with);
        if let Some(repair) = &how.repair {
            part("repair.with", &repair.call, &repair.with);
        }
        if let Some(take) = &how.take {
            part("take.map", &take.event, &take.map);
        }
        for field in &how.fields {
            for (side, expr) in [("ours", &field.ours), ("theirs", &field.theirs)] {
                let name = &field.name;
                self.report_unmasked(
                    process,
                    &name.place,
                    &format!("{}.{side}", name.path),
                    &name.value,
                    expr,
                );
            }
        }
    }

    fn report_unmasked(&self, process: &Process, place: &Place, path: &str, key: &str, expr: &Expr) {
        for (message, fix) in check::find_unmasked_copies(process, key, expr) {
            self.reader.note(Problem::error(place.clone(), path, message).fix(fix));
        }
    }

    /// Returns the operation that a definition calls. If it does not exist, reports the unknown name.
    pub(super) fn find_operation<'c>(
        &self,
        (place, path): (&Place, &str),
        (connector, operation): (&str, &str),
        connectors: &'c BTreeMap<Arc<str>, ConnectorDef>,
    ) -> Option<&'c OperationDef> {
        let Some(found) = connectors.get(connector) else {
            let names: Vec<&str> = connectors.keys().map(|name| &**name).collect();
            self.report_unknown(place, path, "connector", connector, &names);
            return None;
        };
        let called = found.operations.get(operation);
        if called.is_none() {
            let what = format!("operation of connector `{connector}`");
            let names: Vec<&str> = found.operations.keys().map(|name| &**name).collect();
            self.report_unknown(place, path, &what, operation, &names);
        }
        called.map(|called| &**called)
    }
}

//! Checks the data exchanged between processes and systems: the input of calls, and what is read from their results.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use syncline_actors::process::{Process, check};
use syncline_connector::contract::{ConnectorDef, ReconcileRule};
use syncline_expr::Expr;
use syncline_expr::mapping::Mapping;
use syncline_expr::subscription::{CHANGED, REVISION, Subscription};
use syncline_model::document::Spanned;

use super::Loader;

impl Loader<'_> {
    /// Checks the input of a process's calls, and what the process reads from their results.
    pub(super) fn check_exchanges(&self, process: &Process, connectors: &BTreeMap<Arc<str>, ConnectorDef>) {
        for (name, def) in &process.effects {
            if let Some(role) = &def.role {
                let (path, what) = (
                    format!("effects.{name}.with"),
                    format!("the input of `{}.{}`", role.name, def.operation),
                );
                self.check_days((&def.place, &path), &def.input, &role.contract.input, &what);
            }
        }
        for (name, def) in process.effects.iter().filter(|(_, def)| def.send.is_none() && def.role.is_none())
        {
            let called =
                connectors.get(&def.connector).and_then(|found| found.operations.get(&def.operation));
            let Some(called) = called else { continue }; // reported by `check_calls`
            let called = (&*def.connector, &**called);
            self.check_call_input((&def.place, &format!("effects.{name}.with")), &def.input, called, &[]);
            let read = check::list_result_reads(process, name).unwrap_or_default();
            let read = read.keys().map(String::as_str);
            self.check_result_reads((&def.place, &format!("effects.{name}")), read, called);
        }
    }

    /// Checks the calls that a connector makes when master data changes.
    pub(super) fn check_subscription_calls(
        &self,
        kind: &str,
        subscription: &Subscription,
        connector: &ConnectorDef,
    ) {
        for (key, name, (input, result)) in subscription.list_other_operations() {
            let Some(operation) = connector.operations.get(name) else { continue };
            let (called, path) = ((&*connector.name, &**operation), format!("subscribes.{kind}.{key}"));
            self.check_call_input((&subscription.place, &path), &Mapping::map(Vec::new()), called, input);
            self.check_result_reads((&subscription.place, &path), result.iter().copied(), called);
        }
        let added =
            [("id", true), (CHANGED, subscription.takes_changed), (REVISION, subscription.takes_revision)];
        let added: Vec<&str> =
            added.into_iter().filter(|(_, is_added)| *is_added).map(|(name, _)| name).collect();
        for operation in subscription.operations().filter_map(|name| connector.operations.get(name)) {
            let called = (&*connector.name, &**operation);
            self.check_call_input(
                (&subscription.place, &format!("subscribes.{kind}.with")),
                &subscription.input,
                called,
                &added,
            );
            let read: Vec<_> = subscription
                .id
                .iter()
                .flat_map(Expr::references)
                .filter_map(|path| path.get(1).cloned())
                .collect();
            let read = read.iter().map(String::as_str);
            self.check_result_reads((&subscription.place, &format!("subscribes.{kind}.id")), read, called);
        }
    }

    /// Checks that the fields which a reconciliation reads from the entity exist.
    pub(super) fn check_entity_reads(&self, process: &Process, how: &ReconcileRule) {
        let known = |at: &Spanned<String>, part: &str, paths: Vec<Vec<String>>| {
            let of_process = paths.iter().filter(|path| path[0] == *process.name);
            let names: BTreeSet<&str> = of_process.filter_map(|path| Some(path.get(1)?.as_str())).collect();
            let path = format!("{}.{part}", how.kind.path);
            for problem in check::report_unknown_fields(process, (&at.place, &path), names) {
                self.reader.note(problem);
            }
        };
        known(&how.kind, "when", how.when.iter().flat_map(Expr::references).collect());
        known(&how.read, "with", how.with.references());
        how.repair.iter().for_each(|repair| known(&repair.call, "repair.with", repair.with.references()));
        for field in &how.fields {
            known(&field.name, &format!("fields.{}.ours", field.name.value), field.ours.references());
        }
    }

    /// Checks the input of a reconciliation's calls, and what it reads from their results.
    pub(super) fn check_reconcile_calls(
        &self,
        process: &Process,
        how: &ReconcileRule,
        connector: &ConnectorDef,
    ) {
        let operation = |call: &Spanned<String>| {
            let found = connector.operations.get(&*call.value)?; // reported by `check_reconcile`
            Some((&*connector.name, &**found))
        };
        let looks = |at: &Spanned<String>, path: &str, called, exprs: &[&Expr]| {
            let read: Vec<_> =
                exprs.iter().flat_map(|expr| expr.references()).filter(|path| path[0] == "result").collect();
            let read = read.iter().filter_map(|path| path.get(1).map(String::as_str));
            self.check_result_reads((&at.place, &format!("{}.{path}", how.kind.path)), read, called);
        };
        let path = |part: &str| format!("{}.{part}", how.kind.path);
        if let Some(called) = operation(&how.read) {
            self.check_call_input((&how.read.place, &path("with")), &how.with, called, &[]);
            looks(&how.read, "absent", called, &how.absent.iter().collect::<Vec<_>>());
            for field in &how.fields {
                looks(&field.name, &format!("fields.{}.theirs", field.name.value), called, &[&field.theirs]);
            }
        }
        if let Some((repair, called)) =
            how.repair.as_ref().and_then(|repair| Some((repair, operation(&repair.call)?)))
        {
            self.check_call_input((&repair.call.place, &path("repair.with")), &repair.with, called, &[]);
        }
        if let Some((list, called)) = how.list.as_ref().and_then(|list| Some((list, operation(&list.call)?)))
        {
            let exprs: Vec<_> = [&list.items].into_iter().chain(&list.cursor).collect();
            looks(&list.call, "list", called, &exprs);
        }
        if let Some(take) = &how.take {
            self.check_message_data(
                (&take.event.place, &path("take.map")),
                &take.map,
                process,
                &take.event.value,
            );
        }
    }
}

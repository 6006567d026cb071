//! Gives an operation the types of its input and result, its own or its role's, and checks its expressions against them.

use std::collections::BTreeSet;

use syncline_model::definitions::DataType;
use syncline_model::document::{Fields, Item};

use crate::contract::{FormulaTree, OperationDef};

/// Accepts `receives`. The loader reads it with the objects, and a call does not depend on it.
pub(super) fn pass_over_received(fields: &mut Fields<'_>) {
    fields.optional("receives");
}

/// Accepts the `objects` and the `receives` of a connector, likewise.
pub(super) fn pass_over_objects(fields: &mut Fields<'_>) {
    fields.optional_entries("objects");
    pass_over_received(fields);
}

/// Parses `input:` and `returns:`. An operation by which the connector fills a role has that role's.
pub(super) fn apply(fields: &mut Fields<'_>, connector: &str, operation: &mut OperationDef) {
    let item = fields.item();
    let definitions = item.reader().tables().definitions();
    operation.input = fields.optional("input").map(|item| definitions.parse_type(&item));
    operation.returns = fields.optional("returns").map(|item| definitions.parse_type(&item));
    let filled = definitions
        .roles
        .values()
        .filter(|role| role.filler.as_ref().is_some_and(|filler| *filler.value == *connector));
    for (role, contract) in
        filled.filter_map(|role| Some((&role.name, role.operations.get(&operation.name)?)))
    {
        let pairs = [(&mut operation.input, &contract.input), (&mut operation.returns, &contract.returns)];
        for (own, wanted) in pairs {
            if own.replace(wanted.clone()).is_some_and(|own| own != *wanted) {
                item.refuse(
                    format!("its types are not those of role `{role}`"),
                    "delete `input` and `returns`, or rename the operation",
                );
            }
        }
    }
    if let Some(probe) = &mut operation.probe {
        probe.returns.clone_from(&operation.returns);
    }
    check_reads(&item, operation);
    let Some(returns) = &operation.returns else { return };
    for misfit in operation.list_results().flat_map(|result| returns.find_misfits(&result.outline())) {
        item.refuse(format!("its result does not fit its type: {misfit}"), "correct `result`");
    }
}

fn check_reads(item: &Item<'_>, operation: &OperationDef) {
    let Some(input) = &operation.input else { return };
    let (mut misfits, mut lints) = (BTreeSet::new(), Vec::new());
    operation.visit_formulas(&mut |formula, _| {
        for lint in formula.expr().check_calls("input", input) {
            if !lints.contains(&lint) {
                item.reader().note(lint.to_problem(item.place(), item.path()));
                lints.push(lint);
            }
        }
        let paths = formula.expr().references();
        let wrong = paths
            .iter()
            .filter(|path| path[0] == "input")
            .filter_map(|path| input.find_part(&path[1..]).err());
        misfits.extend(wrong.map(|misfit| misfit.below("input").to_string()));
    });
    for misfit in misfits {
        item.refuse(misfit, "read what the input's type has");
    }
}

/// Checks what a step gives to an operation: against the type of its input, or else against what it reads.
pub(super) fn check_given(item: &Item<'_>, given: &FormulaTree, called: &OperationDef) {
    let name = &called.name;
    if let Some(input) = called.input.as_ref().filter(|input| **input != DataType::Any) {
        for misfit in input.find_misfits(&given.outline()) {
            item.refuse(format!("the input of `{name}` does not fit its type: {misfit}"), "correct `with`");
        }
    } else if let (Some(given), Some(read)) = (given.names(), called.list_inputs()) {
        let given: BTreeSet<&str> = given.collect();
        for (missing, _) in
            read.iter().filter(|(read, is_needed)| **is_needed && !given.contains(read.as_str()))
        {
            item.warn(
                format!("`{name}` cannot do without `{missing}`, and it is not given"),
                format!("add `{missing}: …` to `with`"),
            );
        }
    }
}

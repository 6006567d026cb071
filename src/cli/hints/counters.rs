//! The hints of `lint` about references that are made from a counter. A restore turns the counter back, and the other system then takes a
//! new document for one that it has.

use std::collections::BTreeSet;
use std::sync::Arc;

use syncline_actors::expr::Expr;
use syncline_actors::mapping::Mapping;
use syncline_actors::process::{EffectDef, Process};

use super::LintHint;

pub(super) fn find_hint(process: &Process) -> Option<LintHint> {
    let calls = list_calls(process).join(", ");
    let finding = format!(
        "`{}` makes a text for another system from a counter, which a restore turns back: {calls}",
        process.name
    );
    (!calls.is_empty()).then_some((finding, "if it identifies a document, use `message.reference` instead"))
}

/// Returns the calls whose input has a counter as a text, each with that field.
fn list_calls(process: &Process) -> Vec<String> {
    let assignments = list_assignments(process);
    let is_counter = |(field, mapping): &&(Arc<str>, Mapping)| {
        has_expr(mapping, |expr| {
            reads(process, expr, field) && remove_spaces(expr).trim_end_matches(')').ends_with("+1")
        })
    };
    let counters: BTreeSet<_> =
        assignments.iter().copied().filter(is_counter).map(|(field, _)| &**field).collect();
    let is_spelled =
        |expr: &Expr, counter: &str| reads(process, expr, counter) && expr.source().contains("string(");
    let texts = assignments
        .iter()
        .filter(|(_, mapping)| has_expr(mapping, |expr| counters.iter().any(|one| is_spelled(expr, one))));
    let texts: BTreeSet<_> = texts.map(|(field, _)| &**field).collect();
    let find_field = |effect: &EffectDef| {
        let counter = counters.iter().find(|field| has_expr(&effect.input, |expr| is_spelled(expr, field)));
        counter.or_else(|| {
            texts.iter().find(|field| has_expr(&effect.input, |expr| reads(process, expr, field)))
        })
    };
    let calls = process.effects.iter().filter(|(_, effect)| effect.send.is_none());
    calls
        .filter_map(|(name, effect)| {
            Some(format!("`{name}` (from `{}`) at {}", find_field(effect)?, effect.place))
        })
        .collect()
}

fn list_assignments(process: &Process) -> Vec<&(Arc<str>, Mapping)> {
    let states = || process.states.values();
    let transitions = states().flat_map(|state| state.always.iter().chain(state.on.values().flatten()));
    let transitions = transitions.chain(process.anywhere.values().flatten());
    let kept = process.effects.values().flat_map(|effect| &effect.keep);
    states().flat_map(|state| &state.set).chain(transitions.flat_map(|one| &one.set)).chain(kept).collect()
}

fn has_expr(mapping: &Mapping, is_wanted: impl Fn(&Expr) -> bool) -> bool {
    let mut is_found = false;
    mapping.visit_exprs(&mut |expr, _| is_found |= is_wanted(expr));
    is_found
}

fn reads(process: &Process, expr: &Expr, field: &str) -> bool {
    let is_own = |name: &str| name == &*process.name || Some(name) == process.alias.as_deref();
    expr.references().iter().any(|path| is_own(&path[0]) && path.get(1).is_some_and(|name| name == field))
}

fn remove_spaces(expr: &Expr) -> String {
    expr.source().replace(' ', "")
}

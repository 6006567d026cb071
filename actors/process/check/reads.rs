//! Finds the members of a message or a result that a process reads.

use std::collections::BTreeMap;

use syncline_expr::Expr;
use syncline_expr::reads::MemberReads;
use syncline_model::definitions::DataType;
use syncline_model::envelope::OutcomeClass;

use crate::process::{Process, Transition, Trigger};

/// Returns the members of `data` that a process reads from `message`, as [`MemberReads::members`] does.
pub fn list_data_reads(process: &Process, message: &str) -> Option<BTreeMap<String, bool>> {
    if process.rules.is_some() {
        let Some(DataType::Shape(shape)) = &process.messages.get(message)?.data else { return None };
        return Some(shape.iter().map(|(name, member)| (name.to_string(), !member.is_optional)).collect());
    }
    collect_data_reads(process, message).members()
}

/// Returns the expressions of a process that may read the `data` of `message`.
#[doc(hidden)]
pub fn collect_data_reads(process: &Process, message: &str) -> MemberReads {
    let mut reads = MemberReads::of("data");
    add_transitions(&mut reads, list_triggered(process, &Trigger::Message(message.into())));
    if let Some(def) = process.messages.get(message) {
        def.business_key.iter().chain(&def.revision).for_each(|expr| reads.add_expression(expr, true));
    }
    reads
}

/// Returns the members of `result` that a process reads after `effect` succeeds, as [`MemberReads::members`] does.
pub fn list_result_reads(process: &Process, effect: &str) -> Option<BTreeMap<String, bool>> {
    collect_result_reads(process, effect).members()
}

/// Returns the expressions of a process that may read the `result` of `effect`.
#[doc(hidden)]
pub fn collect_result_reads(process: &Process, effect: &str) -> MemberReads {
    let mut reads = MemberReads::of("result");
    add_transitions(&mut reads, list_triggered(process, &Trigger::Effect(effect.into(), OutcomeClass::Ok)));
    if let Some(def) = process.effects.get(effect) {
        let mut see = |expr: &Expr, is_optional: bool| reads.add_expression(expr, is_optional);
        def.keep.iter().for_each(|(_, mapping)| mapping.visit_exprs(&mut see));
    }
    reads
}

fn add_transitions<'t>(reads: &mut MemberReads, transitions: impl Iterator<Item = &'t Transition>) {
    for transition in transitions {
        let said = [&transition.when, &transition.second_person, &transition.undo];
        said.into_iter().flatten().for_each(|expr| reads.add_expression(expr, false));
        // A guard can ensure that a value exists, so what follows it does not require the value.
        let is_guarded = transition.when.is_some();
        transition.set.iter().for_each(|(_, mapping)| {
            mapping.visit_exprs(&mut |expr, is_optional| {
                reads.add_expression(expr, is_optional || is_guarded);
            });
        });
    }
}

pub(super) fn list_triggered<'p>(
    process: &'p Process,
    trigger: &Trigger,
) -> impl Iterator<Item = &'p Transition> + use<'p> {
    let here: Vec<_> = process.states.values().filter_map(|state| state.on.get(trigger)).collect();
    here.into_iter().flatten().chain(process.anywhere.get(trigger).into_iter().flatten())
}

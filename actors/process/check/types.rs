//! Checks a process against the declared types: of its fields, its messages' data, and the operations of the roles that it calls.

use std::collections::BTreeSet;

use syncline_expr::Expr;
use syncline_expr::mapping::Mapping;
use syncline_model::definitions::DataType;
use syncline_model::document::Place;
use syncline_model::envelope::OutcomeClass;

use super::ProcessChecker;
use super::reads::list_triggered;
use crate::process::{Process, Trigger};

impl ProcessChecker<'_> {
    pub(super) fn check_types(&mut self) {
        let process = self.process;
        for (name, def) in &process.messages {
            if let Some(data) = &def.data {
                self.check_transition_reads(&Trigger::Message(name.clone()), "data", data);
            }
        }
        for (name, def) in &process.effects {
            let path = format!("effects.{name}");
            if def.when.is_some() && process.effects.values().any(|other| other.undo.as_ref() == Some(name)) {
                self.error(
                    &def.place,
                    &path,
                    "an effect that undoes another is always made".to_owned(),
                    "delete its `when`",
                );
            }
            let Some(role) = &def.role else { continue };
            if !role.contract.is_offered && !asks_for(process, &role.name) {
                let message = format!(
                    "nobody fills `{}.{}`, and the process does not ask whether somebody does",
                    role.name, def.operation
                );
                let fix = format!(
                    "name a connector in company.yaml, or write `when: \"has_role('{}')\"`",
                    role.name
                );
                self.error(&def.place, &path, message, fix);
            }
            self.check_given(&def.place, &format!("{path}.with"), &def.input, &role.contract.input);
            let kept = def.keep.iter().flat_map(|(_, mapping)| mapping.references());
            self.check_reads(&def.place, &format!("{path}.keep"), kept, "result", &role.contract.returns);
            for (_, mapping) in &def.keep {
                mapping.visit_exprs(&mut |expr, _| {
                    self.check_calls(
                        &def.place,
                        &format!("{path}.keep"),
                        expr,
                        "result",
                        &role.contract.returns,
                    );
                });
            }
            self.check_transition_reads(
                &Trigger::Effect(name.clone(), OutcomeClass::Ok),
                "result",
                &role.contract.returns,
            );
        }
    }

    /// Reports the parts of a mapping that can never fit a type.
    pub(super) fn check_given(&mut self, place: &Place, path: &str, mapping: &Mapping, wanted: &DataType) {
        for misfit in wanted.find_misfits(&mapping.outline()) {
            self.error(place, path, misfit.to_string(), "give it what its type describes");
        }
    }

    fn check_transition_reads(&mut self, trigger: &Trigger, root: &str, kind: &DataType) {
        for transition in list_triggered(self.process, trigger) {
            let said = [&transition.when, &transition.second_person, &transition.undo].into_iter().flatten();
            let mut check =
                |expr: &Expr, _| self.check_calls(&transition.place, &trigger.word(), expr, root, kind);
            for expr in said.clone() {
                check(expr, false);
            }
            for (_, mapping) in &transition.set {
                mapping.visit_exprs(&mut check);
            }
            let said = said.flat_map(Expr::references);
            let assigned = transition.set.iter().flat_map(|(_, mapping)| mapping.references());
            self.check_reads(&transition.place, &trigger.word(), said.chain(assigned), root, kind);
        }
    }

    /// Reports the parts of `root` that do not fit the functions to which they are passed.
    fn check_calls(&mut self, place: &Place, path: &str, expr: &Expr, root: &str, kind: &DataType) {
        for lint in expr.check_calls(root, kind) {
            self.problems.push(lint.to_problem(place, path));
        }
    }

    /// Reports the references to `root` whose members its type does not have.
    fn check_reads(
        &mut self,
        place: &Place,
        path: &str,
        references: impl Iterator<Item = Vec<String>>,
        root: &str,
        kind: &DataType,
    ) {
        for reference in references.filter(|reference| reference[0] == root).collect::<BTreeSet<_>>() {
            if let Err(misfit) = kind.find_part(&reference[1..]) {
                self.error(place, path, misfit.below(root).to_string(), "read what its type has");
            }
        }
    }
}

/// Returns true if an expression of the process calls `has_role()` for this role or one of its operations.
fn asks_for(process: &Process, role: &str) -> bool {
    let mut arguments =
        process.text.split("has_role(").skip(1).map(|rest| rest.trim_start_matches([' ', '\'', '"', '\\']));
    arguments.any(|argument| {
        argument.strip_prefix(role).is_some_and(|rest| rest.starts_with(['\'', '"', '\\', '.']))
    })
}

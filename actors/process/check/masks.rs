//! Checks that masked fields are not copied to unmasked names or into texts, where they would be shown in full.

use syncline_expr::Expr;
use syncline_model::document::Place;

use super::ProcessChecker;
use crate::process::{Hold, Process};

impl ProcessChecker<'_> {
    pub(super) fn check_masks(&mut self) {
        let process = self.process;
        if process.mask.is_empty() {
            return;
        }
        for (name, def) in &process.effects {
            for (key, expr) in def.input.leaves("with") {
                self.check_masked(&def.place, &format!("effects.{name}.with.{key}"), key, expr);
            }
            for (field, mapping) in &def.keep {
                for (key, expr) in mapping.leaves(field) {
                    self.check_masked(&def.place, &format!("effects.{name}.keep.{field}"), key, expr);
                }
            }
        }
        for (name, state) in &process.states {
            for expr in state.hold.iter().flat_map(Hold::exprs) {
                self.check_masked(&state.place, &format!("states.{name}.hold"), "", expr);
            }
            for (field, mapping) in &state.set {
                for (key, expr) in mapping.leaves(field) {
                    self.check_masked(&state.place, &format!("states.{name}.set.{field}"), key, expr);
                }
            }
        }
        for (_, _, path, transition) in self.list_transitions() {
            if let Some(expr) = &transition.undo {
                self.check_masked(&transition.place, &path, "", expr);
            }
            for (field, mapping) in &transition.set {
                for (key, expr) in mapping.leaves(field) {
                    self.check_masked(&transition.place, &format!("{path}.{field}"), key, expr);
                }
            }
        }
    }

    /// Checks an expression whose value is stored under `key`.
    fn check_masked(&mut self, place: &Place, path: &str, key: &str, expr: &Expr) {
        for (message, fix) in find_unmasked_copies(self.process, key, expr) {
            self.error(place, path, message, fix);
        }
    }
}

/// Finds masked fields of `process` that `expr` would reveal when its value is stored under `key`. Returns message and fix for each.
pub fn find_unmasked_copies(process: &Process, key: &str, expr: &Expr) -> Vec<(String, String)> {
    let mask = &process.mask;
    if mask.covers(key) {
        return Vec::new();
    }
    let plain: String = expr.source().split_whitespace().collect();
    let shown = |reference: &Vec<String>| {
        let [root, field, ..] = &reference[..] else { return None };
        let is_masked = *root == *process.name && mask.declares(field);
        let mut words =
            process.alias.as_deref().into_iter().chain([&**root]).map(|name| format!("{name}.{field}"));
        let word =
            words.find(|word| is_masked && plain.replace(&format!("masked({word})"), "").contains(word))?;
        let message = format!("`{word}` is masked, but would be shown in full here");
        let fix = format!("write `masked({word})`, or pass it on under a masked name, e.g. `{field}`");
        Some((message, fix))
    };
    expr.references().iter().filter_map(shown).collect()
}

#[cfg(test)]
mod tests {
    use crate::testing::problems;

    const PROCESS: &str = r##"
process: payee
version: 1
owner: {team: treasury, escalate: "#treasury"}
initial: received
fields: {iban: {type: text, mask: true}, name: text, text: text}
messages:
  payee.seen: {is: event, starts: true}
effects:
  pay:
    call: bank.pay
    with: {to: {iban: "payee.iban"}, name: "payee.name"}
    failure: ignore
states:
  received:
    on:
      payee.seen: {set: {iban: "data.iban", name: "data.name"}, to: held}
  held:
    hold: {reason: "'is ' + masked(payee.iban) + ' right?'"}
    call: [pay]
    on:
      retry: {to: done}
      pay.ok: {to: done}
  done: {end: completed}
"##;

    #[test]
    fn what_is_masked_is_handed_on_only_masked() {
        assert_eq!(problems(PROCESS), "");
        for (from, to, path) in [
            ("iban: \"payee.iban\"", "account: \"payee.iban\"", "effects.pay.with.account"),
            ("\"payee.name\"", "\"payee.name + payee.iban\"", "effects.pay.with.name"),
            ("masked(payee.iban)", "payee.iban", "states.held.hold"),
            ("masked(payee.iban)", "masked(payee.iban) + payee.iban", "states.held.hold"),
            ("pay.ok: {to", "pay.ok: {set: {text: \"payee.iban\"}, to", "states.held.on[\"pay.ok\"].text"),
            ("pay.ok: {to", "pay.ok: {when: \"payee.iban != ''\", set: {iban: \"payee.iban\"}, to", ""),
        ] {
            assert!(PROCESS.contains(from), "{from}");
            let found = problems(&PROCESS.replacen(from, to, 1));
            let told = format!(
                "{path}: `payee.iban` is masked, but would be shown in full here\n    fix: write `masked(payee.iban)`"
            );
            assert_eq!(found.contains(&told), !path.is_empty(), "{to}: {found}");
        }
    }
}

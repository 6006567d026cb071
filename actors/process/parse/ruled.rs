//! Parses the keys that a process has only with `rules`, and refuses those that it has only without.

use syncline_model::document::Fields;

use super::ProcessParser;
use crate::process::Transition;
use crate::process::rules::BoundRules;

impl ProcessParser {
    /// Refuses keys that would decide something, if the process has rules.
    pub(super) fn refuse_flow(&self, fields: &mut Fields<'_>, keys: &[&'static str]) {
        for key in keys.iter().filter(|_| self.rules.is_some()) {
            if let Some(item) = fields.optional(key) {
                let fix = "delete it: adapt the settings, hooks, texts, holds and deadlines instead";
                item.refuse(format!("`{key}` has no effect, because `rules` decide in this process"), fix);
            }
        }
    }

    /// Parses `{due: WORD}`. The timer has no transitions.
    pub(super) fn parse_due(&self, mut fields: Fields<'_>, timer: &str) -> Vec<Transition> {
        let due = fields.text("due");
        self.edit_rules(|rules| rules.dues.extend(due.map(|due| (timer.into(), due))));
        fields.finish();
        Vec::new()
    }

    pub(super) fn parse_interrupts(&self, fields: &mut Fields<'_>, state: &str) {
        let step = self.rules.as_ref().and_then(|_| fields.optional_text("interrupts"));
        self.edit_rules(|rules| rules.interrupts.extend(step.map(|step| (state.into(), step))));
    }

    fn edit_rules(&self, edit: impl FnOnce(&mut BoundRules)) {
        if let Some(rules) = &self.rules {
            rules.borrow_mut().as_mut().map(edit);
        }
    }
}

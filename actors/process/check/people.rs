//! Checks steps that need two people: reports comparisons that one person could bypass.

use super::ProcessChecker;
use crate::process::protected::{compares_sender, has_sender};
use crate::process::{Transition, Trigger};

impl ProcessChecker<'_> {
    pub(super) fn check_people(&mut self) {
        for (path, trigger, transitions) in self.transition_lists() {
            for transition in transitions {
                self.check_second_person(&path, trigger, transition);
                self.check_name_comparison(&path, transition);
                self.check_typed_data(&path, trigger, transition);
            }
        }
        let process = self.process;
        let released = process.fields.iter().filter(|(_, field)| field.by_hand == Some(true));
        for (name, field) in released.filter(|(name, _)| process.protected.names_requester(name)) {
            let message = format!("`{name}` says who asked, so nobody may change it by hand");
            self.error(&field.place, format!("fields.{name}.by_hand"), message, "delete `by_hand: true`");
        }
    }

    /// Checks that the requester is stored in the entity, and that a person sends the message of the second person.
    fn check_second_person(&mut self, path: &str, trigger: Option<&Trigger>, transition: &Transition) {
        let Some(asked) = &transition.second_person else { return };
        let path = format!("{path}.second_person");
        if !has_sender(trigger) {
            let message = "no person sends what triggers this, so there is no second person".to_owned();
            let fix = "write it at the transition of a command, e.g. `order.approve`";
            self.error(&transition.place, &path, message, fix);
        }
        let references = asked.references();
        let is_own = |path: &Vec<String>| *path[0] == *self.process.name && path.len() > 1;
        if references.is_empty() || !references.iter().all(is_own) {
            let message = format!("`{}` does not say who asked", asked.source());
            let fix = format!("name the field that holds who asked, e.g. `{}.asked_by`", self.process.name);
            self.error(&transition.place, &path, message, fix);
        }
    }

    /// Reports guards that compare names. One person can have several, so different names do not prove different people.
    fn check_name_comparison(&mut self, path: &str, transition: &Transition) {
        let process = self.process;
        let Some(guard) = transition.when.as_ref().filter(|guard| compares_sender(process, guard)) else {
            return;
        };
        let references = guard.references();
        let asked = references.iter().find(|path| *path[0] == *process.name);
        let asked = asked.map_or_else(String::new, |path| path.join("."));
        let names_person = references.iter().any(|path| path.get(1).is_some_and(|member| member == "person"));
        let message = format!(
            "`{}` compares names, but one person has a different name in each system",
            guard.source()
        );
        let fix = format!("write `second_person: {asked}` beside `when`");
        if names_person {
            self.error(&transition.place, path, message, fix);
        } else if guard.source().contains("api:") {
            // Released integrations compare `message.source`, and must keep loading.
            self.warn(
                &transition.place,
                path,
                format!("{message}, and could approve their own request"),
                fix,
            );
        } else {
            self.warn(&transition.place, path, message, format!("if it is about people, {fix}"));
        }
    }

    /// Warns if a command's sender would write a field that a second person approves without being recorded as the requester.
    fn check_typed_data(&mut self, path: &str, trigger: Option<&Trigger>, transition: &Transition) {
        let process = self.process;
        let Some(Trigger::Message(name)) = trigger else { return };
        if process.messages.get(name).is_none_or(|def| !def.is_command) {
            return;
        }
        if let Some(field) = process.protected.find_protected_write(&transition.set, "data") {
            let message =
                format!("a person who sends `{name}` is refused: `{field}` cannot be changed by hand");
            let fix = "store who asks in the same `set`, e.g. `asked_by: message.person`, or give the field `by_hand: true`";
            self.warn(&transition.place, format!("{path}.{field}"), message, fix);
        }
    }
}

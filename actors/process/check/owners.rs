//! Checks field ownership: reports writes that can only cause conflicts.

use std::collections::BTreeMap;
use std::sync::Arc;

use syncline_expr::mapping::Mapping;
use syncline_expr::subscription::{EFFECT, IDS, Subscription};
use syncline_model::document::{Place, Problem};
use syncline_model::ownership::{ConflictPolicy, PROCESS};

use super::ProcessChecker;
use crate::process::{FieldKind, Process, Transition, Trigger};

impl ProcessChecker<'_> {
    pub(super) fn check_owners(&mut self) {
        self.check_ids();
        self.check_large();
        if !self.process.has_owners {
            return;
        }
        self.check_results();
        self.check_timers();
    }

    /// Reports `large` on a field whose values are always recorded whole.
    fn check_large(&mut self) {
        for (name, field) in &self.process.fields {
            if field.is_large && (field.kind != FieldKind::List || field.ownership.is_some()) {
                let message = "only a list without an `owner` can be `large`";
                self.error(
                    &field.place,
                    format!("fields.{name}.large"),
                    message.to_owned(),
                    "delete `large: true`",
                );
            }
        }
    }

    /// Checks that master data has a field for its ids in other systems, and no effect with a name reserved for subscribers.
    fn check_ids(&mut self) {
        let process = self.process;
        if !process.is_master_data {
            return;
        }
        if process.fields.get(IDS).is_none_or(|field| field.kind != FieldKind::Map) {
            let message = format!("a record keeps its ids in other systems in the field `{IDS}`");
            self.error(&process.place, format!("fields.{IDS}"), message, format!("add `{IDS}: map`"));
        }
        for (name, def) in process.effects.iter().filter(|(name, _)| name.starts_with(EFFECT)) {
            let message = format!("`{name}` has the name of a call that updates a subscriber of the record");
            let fix = format!("give it a name that does not begin with `{EFFECT}`");
            self.error(&def.place, format!("effects.{name}"), message, fix);
        }
    }

    /// Reports results kept in a field that only another system may write.
    fn check_results(&mut self) {
        let process = self.process;
        for (name, def) in &process.effects {
            for (field, _) in &def.keep {
                let Some(ownership) = process.ownership(field) else { continue };
                if ownership.owner != def.connector && ownership.policy == ConflictPolicy::Reject {
                    let message = format!(
                        "`{field}` is never set: `{}` owns it, but the answer comes from `{}`",
                        ownership.owner, def.connector
                    );
                    let fix = "keep it in another field, or give it `conflict: hold` or `accept`";
                    self.error(&def.place, format!("effects.{name}.keep.{field}"), message, fix);
                }
            }
        }
    }

    /// Checks writes without a sender: after timers and when no effect is pending, the process itself is the writer.
    fn check_timers(&mut self) {
        let process = self.process;
        let by_itself = |trigger: &Trigger| {
            use Trigger::{Compensated, InSync, OutOfSync, Settled};
            matches!(trigger, Settled | Compensated | InSync | OutOfSync)
        };
        for (name, state) in &process.states {
            let after = state.timers.iter().flat_map(|timer| &timer.then);
            let on = state.on.iter().filter(|(trigger, _)| by_itself(trigger)).flat_map(|(_, all)| all);
            for transition in after.chain(on) {
                self.check_unattended_write(&format!("states.{name}"), transition);
            }
        }
    }

    fn check_unattended_write(&mut self, path: &str, transition: &Transition) {
        let process = self.process;
        for (field, ownership) in list_owned(process, &transition.set) {
            if **ownership != *PROCESS {
                let message = format!(
                    "the process sets `{field}` here, but `{ownership}` owns it: this is always a conflict"
                );
                let fix = "write another field, or `owner: process` if it is the process's own";
                self.error(&transition.place, format!("{path}.{field}"), message, fix);
            }
        }
    }
}

/// Returns the assigned fields that have an owner, with the owner.
fn list_owned<'p>(
    process: &'p Process,
    set: &'p [(Arc<str>, Mapping)],
) -> impl Iterator<Item = (&'p Arc<str>, &'p Arc<str>)> {
    set.iter().filter_map(|(field, _)| Some((field, &process.ownership(field)?.owner)))
}

/// Checks a subscription to the master data of `process`.
pub fn check_subscription(process: &Process, subscription: &Subscription) -> Vec<Problem> {
    let mut checker = ProcessChecker { process, problems: Vec::new() };
    let path = format!("subscribes.{}", process.name);
    if !process.is_master_data {
        let message = format!("`{}` has no subscribers: it is not a record", process.name);
        checker.error(&subscription.place, &path, message, "add `record: true` to the process");
    }
    let fields = subscription.looks_at.iter().filter(|field| *field != "entity");
    checker.problems.extend(report_unknown_fields(
        process,
        (&subscription.place, &path),
        fields.map(String::as_str),
    ));
    checker.problems
}

/// Reports those of `names` that are not fields of `process`; `place` and `path` say where they are used.
pub fn report_unknown_fields<'n>(
    process: &Process,
    (place, path): (&Place, &str),
    names: impl IntoIterator<Item = &'n str>,
) -> Vec<Problem> {
    let mut checker = ProcessChecker { process, problems: Vec::new() };
    names.into_iter().for_each(|name| checker.require_field(place, path, name));
    checker.problems
}

/// Returns the owners named by a process, each with the place and path of one mention. For checks across files.
pub fn list_owners(process: &Process) -> BTreeMap<Arc<str>, (Place, String)> {
    let owner = |(name, field): (&String, &crate::process::Field)| {
        let owner = field.ownership.as_ref()?.owner.clone();
        Some((owner, (field.place.clone(), format!("fields.{name}.owner"))))
    };
    process.fields.iter().filter_map(owner).collect()
}

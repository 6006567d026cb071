//! Finds out how much of a process somebody may see, without reading any of its records.

use std::sync::atomic::{AtomicBool, Ordering};

use syncline_expr::{Expr, LazyValue, Scope};
use syncline_model::document::Fields;
use syncline_model::value::Value;

use super::{ActionKind, Caller, Rights, RightsRule, RuleRequirement, describe_caller, is_amount};

/// The records of a process that somebody may see.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Sight {
    /// None of them.
    Nothing,
    /// Each record must be checked.
    PerRecord,
    /// All of them.
    Everything,
}

/// A placeholder for the data of a record, which notes whether an expression has read it.
#[derive(Default)]
struct UnknownRecord {
    was_read: AtomicBool,
}

impl LazyValue for UnknownRecord {
    fn get(&self) -> &Value {
        self.was_read.store(true, Ordering::Relaxed);
        &Value::Null
    }
}

impl Rights {
    /// Returns true if any rule limits reading.
    pub fn limits_sight(&self) -> bool {
        self.rules.iter().any(|rule| rule.actions.contains(&ActionKind::See))
    }

    /// Returns how much of a process `caller` may see. O(rules).
    pub fn find_sight(&self, caller: &Caller<'_>, process: &str) -> Sight {
        let (who, name, action) =
            (describe_caller(caller), Value::from(process), Value::from(ActionKind::See.word()));
        // A result that needed nothing of a record holds for all of them.
        let evaluate = |expr: &Expr| {
            let unknown = UnknownRecord::default();
            let mut scope = Scope::new().with("who", &who).with("process", &name).with("action", &action);
            for name in ["record", "region", "state", "exception"] {
                scope = scope.with(name, &unknown);
            }
            expr.eval_bool(&scope).ok().filter(|_| !unknown.was_read.load(Ordering::Relaxed))
        };
        let rules = self.rules.iter().filter(|rule| rule.covers(ActionKind::See, process));
        let sights = rules.map(|rule| {
            let RuleRequirement::Only(only) = &rule.demand else { return Sight::Everything };
            match (rule.when.as_ref().map_or(Some(true), evaluate), evaluate(only)) {
                (Some(false), _) | (_, Some(true)) => Sight::Everything,
                (Some(true), Some(false)) => Sight::Nothing,
                _ => Sight::PerRecord,
            }
        });
        sights.min().unwrap_or(Sight::Everything)
    }
}

impl RightsRule {
    /// Reports a rule about `see` that reads variables which exist only for other actions.
    pub(super) fn check_sight(&self, fields: &Fields<'_>) {
        let RuleRequirement::Only(only) = &self.demand else { return };
        let is_of_action =
            |path: &Vec<String>| path[0] == "what" || (path[0] == "exception" && !is_amount(path));
        if self.actions.contains(&ActionKind::See)
            && let Some(path) = self.when.iter().chain([only]).flat_map(Expr::references).find(is_of_action)
        {
            let message =
                format!("a record is seen as a whole, so `see` cannot depend on `{}`", path.join("."));
            fields
                .item()
                .refuse(message, "use `who`, `process`, `region`, `state`, `record` or `exception.amount`");
        }
    }
}

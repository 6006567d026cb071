//! Summary of a what-if analysis over many entities, grouped by cause. Its size is bounded.

use std::collections::BTreeMap;

use serde::Serialize;

use super::{ReplayDifference, SkipReason};

/// Maximum number of distinct groups.
const GROUPS_MAX: usize = 200;

/// Maximum number of entities listed in a group.
const IDS_MAX: usize = 5;

/// The summary for many entities.
#[derive(Debug, Default, Serialize)]
pub struct WhatIfSummary {
    /// Number of entities replayed.
    pub run: u64,
    /// Entities that end as before.
    pub same: u64,
    /// Entities that end differently.
    pub different: u64,
    /// Entities that could not be replayed, by reason.
    pub skipped: BTreeMap<String, u64>,
    /// Groups of entities that end differently; the largest first after a call of [`WhatIfSummary::sort`].
    pub groups: Vec<DifferenceGroup>,
    /// Entities that end differently but did not fit into the groups.
    pub ungrouped: u64,
}

/// Entities with the same differences and the same cause.
#[derive(Debug, Serialize)]
pub struct DifferenceGroup {
    /// Their number.
    pub count: u64,
    /// Some of them.
    pub entities: Vec<String>,
    /// The first divergence.
    pub cause: String,
    /// The differences, in words.
    pub effect: Vec<String>,
    /// The complete differences of the first entity.
    pub example: ReplayDifference,
}

impl WhatIfSummary {
    /// Adds the result of one entity.
    pub fn add(&mut self, entity: &str, result: Result<Option<ReplayDifference>, SkipReason>) {
        let difference = match result {
            Err(why) => return self.skip(&why.to_string()),
            Ok(None) => {
                self.run += 1;
                self.same += 1;
                return;
            }
            Ok(Some(difference)) => difference,
        };
        self.run += 1;
        self.different += 1;
        let effect = difference.describe();
        let known = |group: &&mut DifferenceGroup| group.cause == difference.cause && group.effect == effect;
        if let Some(group) = self.groups.iter_mut().find(known) {
            group.count += 1;
            if group.entities.len() < IDS_MAX {
                group.entities.push(entity.to_owned());
            }
        } else if self.groups.len() < GROUPS_MAX {
            let (entities, cause) = (vec![entity.to_owned()], difference.cause.clone());
            self.groups.push(DifferenceGroup { count: 1, entities, cause, effect, example: difference });
        } else {
            self.ungrouped += 1;
        }
    }

    /// Counts an entity that could not be replayed.
    pub fn skip(&mut self, why: &str) {
        *self.skipped.entry(why.to_owned()).or_default() += 1;
    }

    /// Sorts the groups, the largest first.
    pub fn sort(&mut self) {
        let key =
            |group: &DifferenceGroup| (u64::MAX - group.count, group.cause.clone(), group.effect.clone());
        self.groups.sort_by_key(key);
    }
}

impl ReplayDifference {
    /// Describes the differences, without details that vary between entities.
    pub fn describe(&self) -> Vec<String> {
        let mut words = Vec::new();
        if let Some((old, new)) = &self.status {
            words.push(format!("ends in `{new}` instead of `{old}`"));
        }
        for (name, (old, new)) in &self.effects {
            words.push(match (old, new) {
                (0, _) => format!("sends {name}, which was not sent"),
                (_, 0) => format!("does not send {name}"),
                _ => format!("sends {name} {new} times instead of {old}"),
            });
        }
        let list = |names: Vec<&String>| names.into_iter().map(String::as_str).collect::<Vec<_>>().join(", ");
        if !self.inputs.is_empty() {
            words.push(format!("sends other content with {}", list(self.inputs.iter().collect())));
        }
        if !self.fields.is_empty() {
            words.push(format!("has other fields: {}", list(self.fields.keys().collect())));
        }
        for (message, old, new) in &self.verdicts {
            let word = format!("answers `{message}` with {new} instead of {old}");
            if !words.contains(&word) {
                words.push(word);
            }
        }
        for (class, (old, new)) in &self.exceptions {
            words.push(format!("has {new} open exceptions of class {class} instead of {old}"));
        }
        if !self.unanswered.is_empty() {
            let names = list(self.unanswered.iter().collect());
            words.push(format!("waits for an answer that is not recorded: {names}"));
        }
        words
    }
}

//! Rules that demand a second person.
//!
//! ```yaml
//! - name: large orders need two people
//!   processes: [order]
//!   when: record.amount >= 50000
//!   second_person: {who: "'order-desk-leads' in who.groups", within: 2d, owner: order-desk}    # or `true` for anybody who may do it
//! ```

use std::sync::Arc;
use std::time::Duration;

use syncline_expr::{Expr, Names};
use syncline_model::builtin::BUILTIN;
use syncline_model::document::{Fields, Item, Spanned, YamlKind};

use super::{
    ActionKind, ActionRequest, Caller, Denial, Rights, RuleRequirement, describe_caller, read_condition,
};
use crate::process::Process;

/// The time for which a proposed change waits, unless its rule says otherwise.
pub(super) const WITHIN: Duration = Duration::from_hours(7 * 24);

/// The longest time that a rule can give.
const WITHIN_MAX: Duration = Duration::from_hours(90 * 24);

/// The actions that a second person can approve.
const PROPOSED: [ActionKind; 8] = [
    ActionKind::Correct,
    ActionKind::Decide,
    ActionKind::Retry,
    ActionKind::Resolve,
    ActionKind::Send,
    ActionKind::Pause,
    ActionKind::Reconcile,
    ActionKind::Migrate,
];

/// The demand of a rule that a second person approves an action.
#[derive(Debug, Clone)]
pub struct SecondPerson {
    /// The name of the rule.
    pub rule: Arc<str>,
    /// The time for which a proposed change waits for the second person.
    pub within: Duration,
    /// The team to notify; empty for the owner of the process.
    pub owner: Arc<str>,
    /// The condition that the second person must meet, besides having the right to the action; anybody if absent.
    who: Option<Expr>,
}

impl SecondPerson {
    /// Parses `second_person`. `actions` and `processes` are those of its rule.
    pub(super) fn parse(
        item: &Item<'_>,
        rule: Arc<str>,
        (actions, processes): (&[Spanned<ActionKind>], &[&Process]),
        names: &Names,
    ) -> Option<Self> {
        if let Some(action) = actions.iter().find(|action| !PROPOSED.contains(&action.value)) {
            let words = PROPOSED.map(ActionKind::word).join(", ");
            let message = format!("`{}` cannot wait for a second person", action.value.word());
            item.refuse(message, format!("write `only:` to limit it; a second person can approve {words}"));
        }
        // Only pausing a connector concerns no record.
        let is_about_pauses =
            !actions.is_empty() && actions.iter().all(|action| action.value == ActionKind::Pause);
        if processes.is_empty() && !is_about_pauses {
            item.refuse(
                "a second person approves changes of records, and the rule names no process",
                "say of which: `processes: [order]`",
            );
        }
        if let Some(process) = processes.iter().find(|process| BUILTIN.contains(&&*process.name)) {
            let message = format!("`{}` is part of the program, and nothing in it is proposed", process.name);
            item.refuse(message, "leave it out of `processes`");
        }
        if processes.first().is_some_and(|process| process.people.is_empty()) {
            item.warn(
                "nobody can be the second person, because no people are listed",
                "list who is who in people/people.yaml: `people: {anna: [anna@acme.example], boris: []}`",
            );
        }
        Self::read(item, rule, processes, names)
    }

    /// Returns the demand of `second_person: true`.
    pub fn anybody(rule: Arc<str>) -> Self {
        Self { rule, within: WITHIN, owner: Arc::default(), who: None }
    }

    /// Reads `true` or the map, for any kind of rule.
    pub(super) fn read(
        item: &Item<'_>,
        rule: Arc<str>,
        processes: &[&Process],
        names: &Names,
    ) -> Option<Self> {
        let mut asked = Self::anybody(rule);
        match item.node().kind {
            YamlKind::Bool(true) => Some(asked),
            YamlKind::Map(_) => {
                let mut fields = item.fields()?;
                asked.who = fields.optional("who").and_then(|who| read_condition(&who, names, processes));
                asked.within = read_within(&mut fields);
                asked.owner = fields.optional_text("owner").map_or_default(|team| team.value.into());
                fields.finish();
                Some(asked)
            }
            _ => {
                item.refuse(
                    "it is neither `true` nor a map",
                    "write `second_person: true`, or `second_person: {who: \"'leads' in who.groups\"}`",
                );
                None
            }
        }
    }

    /// Returns the condition for the second person, if there is one.
    pub(super) fn condition(&self) -> Option<&Expr> {
        self.who.as_ref()
    }
}

fn read_within(fields: &mut Fields<'_>) -> Duration {
    let Some(within) = fields.optional_duration("within") else { return WITHIN };
    if within.value.is_zero() || within.value > WITHIN_MAX {
        within.refuse(
            fields.item().reader(),
            "a proposed change can wait for 90 days at most",
            "write e.g. `2d`",
        );
    }
    within.value
}

impl Rights {
    /// Returns the teams that are notified when a change waits for a second person.
    pub fn owners(&self) -> impl Iterator<Item = &Arc<str>> {
        let asked = self.rules.iter().filter_map(|rule| match &rule.demand {
            RuleRequirement::SecondPerson(asked) => Some(&**asked),
            RuleRequirement::Only(_) => None,
        });
        let all = asked.chain(self.deployments.iter().filter_map(|rule| rule.second_person.as_ref()));
        all.map(|asked| &asked.owner).filter(|team| !team.is_empty())
    }

    /// Returns true if any rule asks for a second person.
    pub fn asks_second_person(&self) -> bool {
        self.rules.iter().any(|rule| matches!(rule.demand, RuleRequirement::SecondPerson(_)))
    }

    /// Returns the rules by which a second person must approve an action. O(rules).
    pub fn find_second_person(
        &self,
        caller: &Caller<'_>,
        request: &ActionRequest<'_>,
    ) -> Vec<Arc<SecondPerson>> {
        let mut found: Vec<Arc<SecondPerson>> = Vec::new();
        self.find(caller, request, |_, rule, _| {
            if let RuleRequirement::SecondPerson(asked) = &rule.demand
                && !found.iter().any(|known| Arc::ptr_eq(known, asked))
            {
                found.push(asked.clone());
            }
            None::<()>
        });
        found
    }

    /// Checks that `second` can be the second person for what `proposer` wants to do. O(rules).
    ///
    /// # Errors
    /// The first rule that wants somebody else.
    pub fn check_second_person(
        &self,
        proposer: &Caller<'_>,
        second: &Caller<'_>,
        request: &ActionRequest<'_>,
    ) -> Result<(), Denial> {
        let second = describe_caller(second);
        let denied = self.find(proposer, request, |number, rule, scope| {
            let RuleRequirement::SecondPerson(asked) = &rule.demand else { return None };
            let who = asked.condition()?;
            let is_meant = who.eval_bool(&scope.clone().with("who", &second)) == Ok(true);
            let denial = || Denial { number, rule: rule.name.clone(), only: who.source().to_owned() };
            (!is_meant).then(denial)
        });
        denied.map_or(Ok(()), Err)
    }
}

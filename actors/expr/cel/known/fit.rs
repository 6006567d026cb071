//! Compares what is known of an argument or a result with the type that a function declares.

use syncline_model::definitions::Misfit;
use syncline_model::document::suggest;
use syncline_model::value::SmolStr;

use super::{KnownShape, KnownType};
use crate::cel::types::ValueType;

/// How strictly a value is compared.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::cel) enum FitRule {
    /// It may have more members, and one of its alternatives is enough, since a condition may exclude the others.
    Argument,
    /// Every alternative must fit, and every member that the expression writes must be declared.
    Result,
}

/// A part of a value that can never fit.
#[derive(Debug)]
pub(in crate::cel) struct TypeFinding {
    pub(in crate::cel) misfit: Misfit,
    pub(in crate::cel) fix: String,
}

impl TypeFinding {
    pub(in crate::cel) fn new(reason: impl Into<String>, fix: impl Into<String>) -> Self {
        Self { misfit: Misfit { path: String::new(), reason: reason.into() }, fix: fix.into() }
    }

    fn put_below(self, part: &str) -> Self {
        Self { misfit: self.misfit.below(part), ..self }
    }
}

impl KnownType {
    /// Returns the first part of `given` that can never fit this type.
    pub(in crate::cel) fn find_misfit(&self, given: &Self, rule: FitRule) -> Option<TypeFinding> {
        match (self, given) {
            (Self::Plain(ValueType::Money), Self::Zero) => None,
            (Self::Declared(wanted, _), Self::Declared(given, _)) if wanted == given => None,
            (_, Self::Either(all)) => {
                let found: Vec<_> = all.iter().filter_map(|one| self.find_misfit(one, rule)).collect();
                // `default(lines, [])` is no reason to accept any list.
                let telling =
                    all.iter().filter(|one| !matches!(one, Self::List(item) if **item == Self::Nothing));
                let is_certain = rule == FitRule::Result || found.len() >= telling.count();
                found.into_iter().next().filter(|_| is_certain)
            }
            (Self::List(wanted), Self::List(item)) => Some(wanted.find_misfit(item, rule)?.put_below("[]")),
            _ => match self.to_shape().zip(given.to_shape()) {
                Some((wanted, given)) => self.compare_shapes(&wanted, &given, rule),
                None => compare_kinds(self.to_plain(), given.to_plain()),
            },
        }
    }

    fn compare_shapes(&self, wanted: &KnownShape, given: &KnownShape, rule: FitRule) -> Option<TypeFinding> {
        let absent =
            wanted.members.keys().filter(|name| !given.members.contains_key(*name)).map(SmolStr::as_str);
        for (name, member) in &given.members {
            if member.is_written
                && !wanted.members.contains_key(name)
                && (rule == FitRule::Result || suggest(name, absent.clone()).is_some())
            {
                return Some(
                    TypeFinding::new("its type has no such member", self.suggest_member(name).0)
                        .put_below(name),
                );
            }
        }
        wanted.members.iter().find_map(|(name, member)| {
            let is_required = !member.is_optional;
            let report =
                |reason| TypeFinding::new(reason, format!("give it a value, or declare it as `{name}?`"));
            let found = match given.members.get(name) {
                None => (is_required && !given.is_open).then(|| report("it is required, and not given")),
                Some(given) if is_required && given.is_written && given.is_optional => {
                    Some(report("it is required, and may be left out here"))
                }
                Some(given) if is_required && given.kind == Self::Nothing && member.kind != Self::ANY => {
                    Some(report("it is required, and null"))
                }
                Some(given) => member.kind.find_misfit(&given.kind, rule),
            };
            Some(found?.put_below(name))
        })
    }
}

/// A call converts nothing, so a number is no text here. Only a time or duration is, which becomes text when the expression ends.
fn compare_kinds(wanted: ValueType, given: ValueType) -> Option<TypeFinding> {
    use ValueType::{Any, Bool, Duration, Map, Money, Number, Text, Time};
    let fix = match (wanted, given) {
        _ if wanted == given => return None,
        (Any, _) | (_, Any) | (Text, Time | Duration) | (Money, Map) | (Map, Money) => return None,
        (Money, Number | Text) => "write `money(amount, currency)`",
        (Number, Money) => "take its `.amount`",
        (Number, Text) => "write `dec(…)` around it",
        (Text, Number | Money) => "write `string(…)` around it",
        (Text, Bool) => "choose a text by it: `… ? 'a text' : …`",
        (Time, Text | Number) => "write `timestamp(…)` around it",
        (Duration, Text) => "write `duration(…)` around it",
        (Bool, _) => "compare it with something",
        _ => "give it what its type describes",
    };
    Some(TypeFinding::new(format!("it must be {}, and is {}", wanted.describe(), given.describe()), fix))
}

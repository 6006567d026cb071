//! Splits a message that contains a list into one message per item, also for nested lists.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::sync::Arc;

use syncline_expr::{ITEMS_MAX, Scope};
use syncline_model::envelope::Envelope;
use syncline_model::value::Value;

use super::{GateError, ReceivedMessage, build_envelope, evaluate, mapping_error};
use crate::identify::ID_MAX;
use crate::source::{EachRule, SendRule, SourceDef};

/// Maximum number of failed items that an error names.
const NAMED_MAX: usize = 5;

/// Counts of the items of one message, and the problems of those that failed.
#[derive(Debug, Default)]
pub(super) struct ItemTally {
    pub(super) all: usize,
    failed: usize,
    problems: Vec<String>,
    /// The items by [`Position::item`], with their list for as long as every `where` has left them out.
    dropped: BTreeMap<u64, Option<Arc<EachRule>>>,
}

/// A `send` that is expanded over its lists.
pub(super) struct ItemExpansion<'s> {
    pub(super) source: &'s SourceDef,
    pub(super) send: &'s SendRule,
    /// The index in the `send` list of the message.
    pub(super) index: usize,
    pub(super) received: &'s ReceivedMessage<'s>,
}

/// The current position: the message itself, or an item of a list.
struct Position<'i> {
    /// The base of the ids of messages made here, the same at every delivery.
    id: String,
    /// The path for error messages, e.g. `order[2].line[0]`.
    place: String,
    /// A hash of the lists and indexes that lead here, the same in every `send`.
    item: u64,
    scope: Scope<'i>,
}

impl ItemTally {
    /// Adds a message for each item. A failed item does not affect the others.
    ///
    /// # Errors
    /// The outermost list cannot be read, or there are too many items.
    pub(super) fn expand(
        &mut self,
        expansion: &ItemExpansion<'_>,
        about: &Scope<'_>,
        envelopes: &mut Vec<Envelope>,
    ) -> Result<(), GateError> {
        let id = format!("{}#{}", expansion.received.dedupe, expansion.index);
        let message = Position { id, place: String::new(), item: 0, scope: about.clone() };
        self.expand_level(expansion, 0, &message, envelopes)
    }

    fn expand_level(
        &mut self,
        expansion: &ItemExpansion<'_>,
        level: usize,
        at: &Position<'_>,
        envelopes: &mut Vec<Envelope>,
    ) -> Result<(), GateError> {
        let ItemExpansion { source, send, received, .. } = expansion;
        let Some(each) = send.each.get(level) else {
            self.all += 1;
            if self.all > ITEMS_MAX {
                return Err(expansion.mapping_problem(format!("its lists have more than {ITEMS_MAX} items")));
            }
            envelopes.extend(build_envelope(source, send, || at.id.as_str().into(), received, &at.scope)?);
            return Ok(());
        };
        let list = evaluate(&each.list, &at.scope, received.event_type)?;
        let Some(items) = list.as_list() else {
            return Err(expansion.mapping_problem(format!(
                "`{}` is {}, not a list",
                each.list.source(),
                list.kind_name()
            )));
        };
        for (number, item) in items.iter().enumerate() {
            let place = format!("{}{}[{number}]", at.place, each.name);
            let entered = expansion.enter(each, at, (number, item));
            let item = self.note_item(each, (at.item, number), matches!(entered, Ok(None)));
            let done = entered.and_then(|inner| match inner {
                Some((id, scope)) => {
                    let inner = Position { id, place: format!("{place}."), item, scope };
                    self.expand_level(expansion, level + 1, &inner, envelopes)
                }
                None => Ok(()),
            });
            if let Err(why) = done {
                self.failed += 1;
                if self.problems.len() < NAMED_MAX {
                    self.problems.push(format!("{place}: {}", why.problem()));
                }
            }
        }
        Ok(())
    }

    /// Notes whether a `send` has left an item out, and returns its [`Position::item`].
    fn note_item(&mut self, each: &Arc<EachRule>, place: (u64, usize), is_dropped: bool) -> u64 {
        let mut hasher = DefaultHasher::new();
        (place, each.list.source()).hash(&mut hasher);
        let item = hasher.finish();
        if is_dropped {
            self.dropped.entry(item).or_insert_with(|| Some(each.clone()));
        } else {
            self.dropped.insert(item, None);
        }
        item
    }

    /// Returns the number of items that no `send` has taken, by their name in expressions.
    pub(super) fn count_dropped(&self) -> BTreeMap<String, u64> {
        let mut counts = BTreeMap::new();
        for each in self.dropped.values().flatten() {
            *counts.entry(each.name.clone()).or_default() += 1;
        }
        counts
    }

    /// Returns the reason to keep the message if some of its items failed.
    pub(super) fn to_error(&self, event_type: &str) -> Option<GateError> {
        (self.failed > 0).then(|| GateError::Items {
            event_type: event_type.to_owned(),
            failed: self.failed,
            problems: self.problems.join("; "),
        })
    }
}

impl ItemExpansion<'_> {
    /// Returns the id and scope of an item, or `None` if `where` excludes it.
    fn enter<'i>(
        &self,
        each: &'i EachRule,
        at: &Position<'i>,
        (number, item): (usize, &'i Value),
    ) -> Result<Option<(String, Scope<'i>)>, GateError> {
        let event_type = self.received.event_type;
        let scope = at.scope.clone().with(&each.name, item);
        if let Some(filter) = &each.filter
            && !filter.eval_bool(&scope).map_err(|error| mapping_error(event_type, &error))?
        {
            return Ok(None);
        }
        let Some(own) = &each.id else { return Ok(Some((format!("{}.{number}", at.id), scope))) };
        let own_id = evaluate(own, &scope, event_type)?.to_plain_text();
        if own_id.is_empty() || own_id.len() > ID_MAX || own_id.chars().any(char::is_control) {
            return Err(self.mapping_problem(format!(
                "`{}` gives no id: it is empty, longer than {ID_MAX} bytes, or has control characters",
                own.source()
            )));
        }
        Ok(Some((format!("{event_type}:{own_id}#{}", self.index), scope)))
    }

    fn mapping_problem(&self, problem: String) -> GateError {
        GateError::Mapping { event_type: self.received.event_type.to_owned(), problem }
    }
}

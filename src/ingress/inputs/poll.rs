//! Polled sources: the processing of a page.
//!
//! The call itself is an effect of the entity `poll/<source>` and is sent like any other, under the connector's contract. Its answer is
//! processed here: each item becomes a message of the source, with an id that stays the same whenever the item is read again.

pub mod changes;
pub(crate) mod copies;
pub mod cursor;
mod rewind;

use sha2::{Digest as _, Sha256};
use syncline_expr::{Expr, Scope};
use syncline_model::class::{Latency, ServiceClass};
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use crate::Ingress;
use crate::pipeline::fate::FateCounts;
use crate::pipeline::feed::{FeedItem, FeedSender};
use crate::source::PollRule;
use changes::{ChangeOrder, ChangePage, ChangeRule};

/// Maximum number of items in one page. A connector limits the size of an answer; this limits its number of items.
const ITEMS_MAX: usize = 10_000;

/// The reason why a page was not processed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PollError {
    /// The page does not match the source's configuration, or the cursor does not advance: a person must investigate.
    Unusable(String),
    /// Some items could not be stored now: read the page again.
    Later(String),
}

impl Ingress {
    /// Stores every item in a page of `source`. `result` is the result of the operation, `cursor` the start of the page. Returns the data
    /// for the polling entity: the next cursor, whether there is more, and the number of items by fate.
    ///
    /// # Errors
    /// See [`PollError`].
    pub async fn store_page(&self, source: &str, cursor: &Value, result: &Value) -> Result<Value, PollError> {
        self.store_page_asked_at(source, self.clock.now(), cursor, result).await
    }

    /// Stores the `items` that a person has had read from a polled source. The poll's cursor stays as it is.
    ///
    /// # Errors
    /// See [`PollError`].
    pub async fn store_fetched(&self, source: &str, page: &Value) -> Result<FateCounts, PollError> {
        let polled =
            self.receivers.get(source).and_then(|receiver| Some((receiver, receiver.source.poll.as_ref()?)));
        let (receiver, poll) =
            polled.ok_or_else(|| PollError::Unusable(format!("source `{source}` is not polled")))?;
        let items = page.get("items").and_then(Value::as_list).unwrap_or_default();
        let pieces = items
            .iter()
            .map(|item| poll.to_piece(item))
            .collect::<Result<Vec<_>, _>>()
            .map_err(PollError::Unusable)?;
        let sender = FeedSender { name: &receiver.source.name, by: None };
        let fates = Box::pin(self.feed(receiver, sender, &pieces, receiver.source.class)).await;
        let mut counts = FateCounts::default();
        fates.map_err(PollError::Later)?.into_iter().for_each(|(fate, _)| counts.add(fate));
        Ok(counts)
    }

    /// Does the same as [`Ingress::store_page`] for a call that left no earlier than `asked_at`, from which a poll with `by:` counts its overlap.
    ///
    /// # Errors
    /// See [`PollError`].
    pub async fn store_page_asked_at(
        &self,
        source: &str,
        asked_at: Timestamp,
        cursor: &Value,
        result: &Value,
    ) -> Result<Value, PollError> {
        let unusable = |what: String| PollError::Unusable(what);
        let receiver = self
            .receivers
            .get(source)
            .ok_or_else(|| unusable(format!("there is no source `{source}` any more")))?;
        if receiver.source.watch.is_some() {
            return Box::pin(self.store_part(receiver, cursor, result)).await;
        }
        let poll = receiver
            .source
            .poll
            .as_ref()
            .ok_or_else(|| unusable(format!("source `{source}` is not polled any more")))?;
        let ReadPage { mut pieces, next, more } =
            poll.read_page(cursor, result, asked_at, self.clock.now()).map_err(unusable)?;
        if poll.id.is_none() {
            let renewed = Box::pin(self.renew_ids(&receiver.source, &mut pieces)).await;
            renewed.map_err(|error| PollError::Later(error.to_string()))?;
        }
        let class = ServiceClass {
            latency: receiver.source.class.latency.max(Latency::Minutes),
            ..receiver.source.class
        };
        let sender = FeedSender { name: &receiver.source.name, by: None };
        let fates = Box::pin(self.feed(receiver, sender, &pieces, class)).await;
        let fates = fates.map_err(PollError::Later)?;
        let mut counts = FateCounts::default();
        for (fate, _) in &fates {
            counts.add(*fate);
        }
        if !more {
            self.trails.end(source);
        } else if next == *cursor || self.trails.detect_loop(source, cursor, &next) {
            self.trails.end(source);
            let fix = if poll.by.is_some() {
                "The call must continue after `input.cursor.after`, in the order of `by`"
            } else {
                "Where more records than a page holds may have one time, the cursor needs an id beside it: \
                 `by: {time: item.updated, id: item.id}`, or `cursor: {since: last.updated, after: last.id}`"
            };
            return Err(unusable(format!(
                "`{}` says that there is more, but the next page is one that was read already. {fix}, see docs/reference/sources.md",
                poll.call.value
            )));
        }
        Ok(page_report(&next, more, pieces.len(), &counts))
    }

    /// Completes the data of a `poll.rewind` command: without a cursor, the source starts again at its first one.
    ///
    /// # Errors
    /// The cursor does not fit the source.
    pub(crate) fn resolve_rewind(&self, source: &str, data: &Value) -> Result<Value, String> {
        let receiver = self.receivers.get(source);
        if let Some(consume) = receiver.and_then(|receiver| receiver.source.consume.as_ref()) {
            return rewind::resolve_position(source, consume, data);
        }
        if data.get("to").is_some() {
            return Err(format!(
                "source `{source}` reads no topic or stream: give a cursor instead of a position"
            ));
        }
        if receiver.is_some_and(|receiver| receiver.source.watch.is_some()) && data.get("cursor").is_some() {
            return Err(format!(
                "source `{source}` reads files, which have no cursor: to read one again, put it into the folder again"
            ));
        }
        let poll = receiver.and_then(|receiver| receiver.source.poll.as_ref());
        let Some(poll) = poll else { return Ok(data.clone()) };
        let given = data.get("cursor").cloned().unwrap_or_default();
        let cursor = cursor::resolve_requested(&poll.start, &given)
            .map_err(|why| format!("source `{source}`: {why}"))?;
        Ok(Value::map([("cursor", cursor)]))
    }
}

pub(crate) fn page_report(cursor: &Value, more: bool, read: usize, counts: &FateCounts) -> Value {
    let number = |count: usize| Value::Int(i64::try_from(count).unwrap_or(i64::MAX));
    Value::map([
        ("cursor", cursor.clone()),
        ("more", Value::Bool(more)),
        ("read", number(read)),
        ("accepted", number(counts.accepted)),
        ("duplicate", number(counts.duplicate)),
        ("ignored", number(counts.ignored)),
        ("quarantined", number(counts.quarantined)),
        ("rejected", number(counts.rejected)),
    ])
}

/// The answer to one call of a poll.
struct PolledPage<'p> {
    scope: &'p Scope<'p>,
    cursor: &'p Value,
    items: &'p [Value],
    /// `None` if the answer does not say.
    more: Option<bool>,
}

/// The items of a page that are stored now, and the place at which the poll continues.
struct PageProgress<'p> {
    due: Vec<&'p Value>,
    next: Value,
    more: bool,
}

/// The messages of a page, and the place at which the poll continues.
pub(crate) struct ReadPage {
    pub(crate) pieces: Vec<FeedItem>,
    pub(crate) next: Value,
    pub(crate) more: bool,
}

impl PollRule {
    /// Reads the `result` of a call that began at `cursor`. The error says how the page does not match the source.
    pub(crate) fn read_page(
        &self,
        cursor: &Value,
        result: &Value,
        asked_at: Timestamp,
        now: Timestamp,
    ) -> Result<ReadPage, String> {
        let scope = Scope::new().with("result", result).with("cursor", cursor);
        let eval =
            |what: &str, expr: &Expr| expr.eval(&scope).map_err(|error| format!("`poll.{what}`: {error}"));
        let items = eval("items", &self.items)?;
        let items = match items.as_list() {
            Some(items) if items.len() <= ITEMS_MAX => items,
            Some(items) => {
                return Err(format!("a page has {} items, at most {ITEMS_MAX} are read", items.len()));
            }
            None => return Err(format!("`poll.items` gives {}, not a list", items.kind_name())),
        };
        let more = match &self.more {
            Some(expr) => eval("more", expr)?.as_bool(),
            None => result.get("more").and_then(Value::as_bool),
        };
        let page = PolledPage { scope: &scope, cursor, items, more };
        let PageProgress { due, next, more } = match &self.by {
            Some(by) => self.follow_changes(by, &page, asked_at, now),
            None => self.follow_cursor(&page),
        }?;
        let pieces = due.iter().map(|item| self.to_piece(item)).collect::<Result<_, _>>()?;
        Ok(ReadPage { pieces, next, more })
    }

    fn follow_changes<'p>(
        &self,
        by: &ChangeRule,
        page: &PolledPage<'p>,
        asked_at: Timestamp,
        now: Timestamp,
    ) -> Result<PageProgress<'p>, String> {
        if !changes::is_own(page.cursor) {
            // The call was made before the stored cursor was converted.
            return Ok(PageProgress {
                due: Vec::new(),
                next: cursor::fit(&self.start, page.cursor),
                more: true,
            });
        }
        let more = page.more.ok_or("`poll.more` gives neither true nor false, so the list may go on")?;
        let stamps = page.items.iter().map(|item| by.read_stamp(item)).collect::<Result<Vec<_>, _>>()?;
        let token = match &by.order {
            ChangeOrder::Token(next) if more => {
                next.eval(page.scope).map_err(|error| format!("`poll.by.next`: {error}"))?
            }
            _ => Value::Null,
        };
        let (next, more) = by
            .advance(page.cursor, &ChangePage { stamps: &stamps, more, token, asked_at, now })
            .map_err(|why| format!("a page of `{}`: {why}", self.call.value))?;
        let due = page.items.iter().zip(&stamps).filter(|(_, stamp)| by.is_due(stamp, asked_at));
        Ok(PageProgress { due: due.map(|(item, _)| item).collect(), next, more })
    }

    fn follow_cursor<'p>(&self, page: &PolledPage<'p>) -> Result<PageProgress<'p>, String> {
        let (cursor, more) = (page.cursor, page.more.unwrap_or(false));
        let next = match self.compute_cursor(page)? {
            given if more || given.is_null() => cursor::advance(cursor, given),
            given => cursor::end_list(&self.start, cursor, given),
        };
        Ok(PageProgress { due: page.items.iter().collect(), next, more })
    }

    /// Returns the value of `cursor:` for a page; null if it has none.
    fn compute_cursor(&self, page: &PolledPage<'_>) -> Result<Value, String> {
        let Some(next) = &self.cursor else { return Ok(Value::Null) };
        let last = page.items.last();
        // An empty page has no last item to continue after.
        if last.is_none()
            && next.references().iter().any(|path| path.first().is_some_and(|name| name == "last"))
        {
            return Ok(Value::Null);
        }
        let last = last.cloned().unwrap_or_default();
        next.eval(&page.scope.clone().with("last", &last)).map_err(|error| format!("`poll.cursor`: {error}"))
    }

    fn to_piece(&self, item: &Value) -> Result<FeedItem, String> {
        let raw = item.to_json();
        let eval = |what: &str, expr: &Expr| {
            expr.eval(&Scope::new().with("item", item)).map_err(|error| format!("`poll.{what}`: {error}"))
        };
        let id = match &self.id {
            Some(expr) => eval("id", expr)?.to_plain_text(),
            None => hex::encode(&Sha256::digest(&raw)[..16]),
        };
        let own_type = self.message_of.as_ref().map(|expr| eval("message_of", expr)).transpose()?;
        let own_type = own_type.filter(|name| !name.is_null()).map(|name| name.to_plain_text());
        Ok(FeedItem {
            columns: None,
            id: if self.shares_ids { id } else { format!("poll:{id}") },
            event_type: own_type.unwrap_or_else(|| self.message.value.clone()),
            raw: raw.into(),
            body: item.clone(),
            for_ever: true,
            is_untyped: false,
        })
    }
}

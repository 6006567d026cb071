//! The cursor of a poll with `by:`, which reads a list of changed records while that list moves.
//!
//! A *pass* reads all records that have changed since a time, page by page. That time only advances to one up to which every change was
//! read, provided that the system shows a change at most `overlap` after the time that it stamps on it. It is computed from the system's
//! own stamps and from durations on our clock, so the two clocks need not agree.
//!
//! The engine computes the cursor, because equal stamps, moving pages and late commits are easy to get wrong in an integration's files.

use std::time::Duration;

use syncline_expr::{Expr, Scope};
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

/// The part of the cursor that holds [`PassNotes`]. It also tells such a cursor from one that a file computes.
const NOTES: &str = "_pass";

/// Many systems stamp and filter by whole seconds.
const SECOND: Duration = Duration::from_secs(1);

/// How often in a row a page may repeat the one before, although items are skipped. Late commits can move the list by just one page.
const REPEATS_MAX: i64 = 3;

/// `by:` of a poll.
#[derive(Debug)]
pub struct ChangeRule {
    /// The time at which an item last changed. Without it, which [`ChangeOrder::Token`] allows, the overlap counts by our clock.
    pub time: Option<Expr>,
    /// The item's id; `None` only with [`ChangeOrder::Token`].
    pub id: Option<Expr>,
    /// The order of the list.
    pub order: ChangeOrder,
    /// The longest time between a change's stamp and its appearance in the list.
    pub overlap: Duration,
    /// Younger changes are left to a later run.
    pub lag: Option<Duration>,
}

/// The order of a list, and with it the way to its next page.
#[derive(Debug, Clone)]
pub enum ChangeOrder {
    /// The next page begins after the time `since` and the id `after`.
    TimeAndId,
    /// `since` stays, and the next page begins after the id `after`.
    Id,
    /// The next page begins at `since`, without the first `skip` items.
    Time,
    /// `since` stays, and `after` is the value of this expression for the page before.
    Token(Expr),
}

/// The values of an item that move the cursor.
#[derive(Debug)]
pub(super) struct ChangeStamp {
    time: Option<Timestamp>,
    /// The same in RFC 3339, with all digits.
    text: String,
    id: Value,
}

/// A page as the cursor sees it.
#[derive(Debug)]
pub(super) struct ChangePage<'p> {
    pub(super) stamps: &'p [ChangeStamp],
    pub(super) more: bool,
    /// The value of [`ChangeOrder::Token`].
    pub(super) token: Value,
    /// A time before the call left.
    pub(super) asked_at: Timestamp,
    /// A time after its answer came.
    pub(super) now: Timestamp,
}

/// The state of a pass, beside the parts that the operation reads.
#[derive(Debug, Default)]
struct PassNotes {
    /// The `since` of its first page.
    from: Option<Timestamp>,
    began: Option<Timestamp>,
    /// The latest stamp so far.
    newest: Option<Timestamp>,
    /// The number of items at `since` in the previous reading, if they fill a page.
    counted: Option<i64>,
    /// The id of the first item of the previous page, while items are skipped.
    first: Value,
    /// How often in a row that page has repeated the one before.
    repeats: Option<i64>,
    /// A stamp of an earlier pass, and the time by which we had seen it.
    seen: Option<(Timestamp, Timestamp)>,
}

impl PassNotes {
    fn read(notes: &Value) -> Self {
        let time = |name| notes.get(name).and_then(parse_stamp);
        Self {
            from: time("from"),
            began: time("began"),
            newest: time("newest"),
            counted: notes.get("counted").and_then(to_count),
            first: notes.get("first").cloned().unwrap_or_default(),
            repeats: notes.get("repeats").and_then(to_count),
            seen: time("seen").zip(time("seen_at")),
        }
    }

    fn to_cursor(&self, since: Value, after: Value, skip: i64) -> Value {
        let time = |time: Option<Timestamp>| time.map_or_default(write_time);
        let notes = [
            ("from", time(self.from)),
            ("began", time(self.began)),
            ("newest", time(self.newest)),
            ("counted", self.counted.map_or_default(Value::Int)),
            ("first", self.first.clone()),
            ("repeats", self.repeats.map_or_default(Value::Int)),
            ("seen", time(self.seen.map(|seen| seen.0))),
            ("seen_at", time(self.seen.map(|seen| seen.1))),
        ];
        let notes = Value::map(notes.into_iter().filter(|(_, note)| !note.is_null()));
        Value::map([("since", since), ("after", after), ("skip", Value::Int(skip)), (NOTES, notes)])
    }
}

/// Returns the cursor that begins a pass at `since`.
pub(crate) fn begin_at(since: Timestamp) -> Value {
    PassNotes::default().to_cursor(write_time(since), Value::Null, 0)
}

/// Returns true for the cursor of a poll with `by:`.
pub(super) fn is_own(cursor: &Value) -> bool {
    cursor.get(NOTES).is_some()
}

/// Returns the time that any cursor has reached: itself, its part `since`, or else its earliest time.
pub(crate) fn find_time(cursor: &Value) -> Option<Timestamp> {
    let earliest = || cursor.as_map()?.values().filter_map(parse_stamp).min();
    parse_stamp(cursor.get("since").unwrap_or(cursor)).or_else(earliest)
}

/// Returns the cursor that continues one which a file has computed. Items with that very time may not all have been read.
pub(super) fn convert(kept: &Value) -> Option<Value> {
    find_time(kept).map(|since| begin_at(truncate(since).minus(SECOND)))
}

impl ChangeRule {
    /// Returns the time and id of an item.
    ///
    /// # Errors
    /// One of them is missing or has no such value.
    pub(super) fn read_stamp(&self, item: &Value) -> Result<ChangeStamp, String> {
        let scope = Scope::new().with("item", item);
        let eval = |key, expr: &Expr| expr.eval(&scope).map_err(|error| format!("`poll.by.{key}`: {error}"));
        let id = self.id.as_ref().map(|id| eval("id", id)).transpose()?.unwrap_or_default();
        let given = self.time.as_ref().map(|time| eval("time", time)).transpose()?.unwrap_or_default();
        let time = parse_stamp(&given);
        let is_sorted_by_time = matches!(self.order, ChangeOrder::TimeAndId | ChangeOrder::Time);
        if time.is_none() && (is_sorted_by_time || !given.is_null()) {
            return Err(format!("`poll.by.time` gives {}, not a time: use `parse_time`", given.to_json()));
        }
        let text = given.to_plain_text().replace(' ', "T");
        let text = [format!("{text}Z"), text].into_iter().find(|text| Timestamp::parse(text).is_some());
        Ok(ChangeStamp {
            time,
            text: text.or_else(|| time.map(|time| time.to_string())).unwrap_or_default(),
            id,
        })
    }

    /// Returns false for an item that `lag` leaves to a later run.
    pub(super) fn is_due(&self, stamp: &ChangeStamp, asked_at: Timestamp) -> bool {
        self.lag.zip(stamp.time).is_none_or(|(lag, time)| time <= asked_at.minus(lag))
    }

    /// Returns the cursor after a page, and true if its pass is not over.
    ///
    /// # Errors
    /// The page is not what `order` says.
    pub(super) fn advance(&self, cursor: &Value, page: &ChangePage<'_>) -> Result<(Value, bool), String> {
        let since = cursor.get("since").cloned().unwrap_or_default();
        let at = parse_stamp(&since).ok_or("the cursor has no time in `since`: rewind the source")?;
        let mut notes = cursor.get(NOTES).map_or_default(PassNotes::read);
        notes.from.get_or_insert(at);
        notes.began.get_or_insert(page.asked_at);
        // A stamp in the future proves nothing about the system's clock.
        let due = page.stamps.iter().filter(|stamp| self.is_due(stamp, page.asked_at));
        let newest = due.filter_map(|stamp| stamp.time).filter(|time| *time <= page.now).max();
        notes.newest = notes.newest.max(if self.time.is_some() { newest } else { Some(page.now) });
        let is_sorted_by_time = matches!(self.order, ChangeOrder::TimeAndId | ChangeOrder::Time);
        if page.more && is_sorted_by_time && !page.stamps.is_sorted_by_key(|stamp| stamp.time.map(truncate)) {
            return Err(
                "its items are not sorted by `by.time`, the oldest first: correct the call or `by.order`"
                    .to_owned(),
            );
        }
        if matches!(self.order, ChangeOrder::Time)
            && let Some(next) = page_through_ties(cursor, at, &mut notes, page)?
        {
            return Ok((next, true));
        }
        if !page.more {
            return Ok((self.end_pass(&notes, at, page.now), false));
        }
        let (since, after) = match (&self.order, page.stamps.last()) {
            (ChangeOrder::Token(_), _) if page.token.is_null() => {
                return Err("it says that there is more, but `by.next` gives nothing".to_owned());
            }
            (ChangeOrder::Token(_), _) => (since, page.token.clone()),
            (_, None) => {
                return Err("it says that there is more, but has no item to continue after".to_owned());
            }
            (ChangeOrder::Id, Some(last)) => (since, last.id.clone()),
            (ChangeOrder::TimeAndId, Some(last)) => (Value::from(&*last.text), last.id.clone()),
            // A second early, so that the system may filter with `>` as well as with `>=`.
            (ChangeOrder::Time, Some(last)) => {
                (write_time(truncate(last.time.unwrap_or(at)).minus(SECOND)), Value::Null)
            }
        };
        Ok((notes.to_cursor(since, after, 0), true))
    }

    /// Returns the first cursor of the next pass.
    fn end_pass(&self, notes: &PassNotes, at: Timestamp, now: Timestamp) -> Value {
        let began = notes.began.unwrap_or(now);
        let margin = self.overlap + 2 * SECOND;
        // When the pass began, the system's clock was at least at the newest stamp less the pass's duration.
        let by_stamp = notes.newest.map(|newest| truncate(newest.minus(now.since(began) + margin)));
        // Without this, the last changes before a quiet time would be read again and again.
        let settled = notes.seen.filter(|(_, seen_at)| began >= seen_at.plus(margin));
        let by_waiting = settled.map(|(seen, _)| truncate(seen).plus(SECOND));
        let since = by_stamp.into_iter().chain(by_waiting).fold(notes.from.unwrap_or(at), Timestamp::max);
        let mut marks = notes.seen.into_iter().chain(notes.newest.map(|newest| (newest, now)));
        let seen = marks.find(|(seen, _)| *seen >= since);
        PassNotes { seen, ..PassNotes::default() }.to_cursor(write_time(since), Value::Null, 0)
    }
}

/// Returns the next cursor while items that are too close to `since` for a time filter fill pages; `None` once all of them are read.
///
/// They are read by position. One that is edited meanwhile leaves them and moves the others up, so that one is missed. They only become
/// fewer, so a reading that counts as many as the one before has missed none.
fn page_through_ties(
    cursor: &Value,
    since: Timestamp,
    notes: &mut PassNotes,
    page: &ChangePage<'_>,
) -> Result<Option<Value>, String> {
    let is_tie = |stamp: &&ChangeStamp| stamp.time.is_some_and(|time| truncate(time) <= since.plus(SECOND));
    let ties = page.stamps.iter().filter(is_tie).count();
    let skip = cursor.get("skip").and_then(to_count).unwrap_or(0);
    let count = skip.saturating_add(i64::try_from(ties).unwrap_or(i64::MAX));
    let (previous, since) = (std::mem::take(&mut notes.first), write_time(since));
    let repeats = notes.repeats.take().unwrap_or(0);
    if let (Some(first), Some(last)) = (page.stamps.first(), page.stamps.last())
        && page.more
        && ties == page.stamps.len()
    {
        let is_repeated = skip > 0 && first.id == previous && cursor.get("after") == Some(&last.id);
        if is_repeated && repeats >= REPEATS_MAX {
            return Err(
                "a whole page has one time, and the call does not leave out `input.cursor.skip` items"
                    .to_owned(),
            );
        }
        notes.first = first.id.clone();
        notes.repeats = is_repeated.then(|| repeats + 1);
        return Ok(Some(notes.to_cursor(since, last.id.clone(), count)));
    }
    if notes.counted.take() != Some(count) && skip > 0 {
        notes.counted = Some(count);
        return Ok(Some(notes.to_cursor(since, Value::Null, 0)));
    }
    Ok(None)
}

/// Parses a time. One without an offset is in UTC.
fn parse_stamp(value: &Value) -> Option<Timestamp> {
    Timestamp::parse_date(value.as_text()?)
}

fn to_count(value: &Value) -> Option<i64> {
    if let Value::Int(count) = value { Some(*count) } else { None }
}

fn truncate(time: Timestamp) -> Timestamp {
    Timestamp(time.0 - time.0.rem_euclid(1000))
}

/// Writes RFC 3339, without a fraction if it has none: some systems refuse one.
fn write_time(time: Timestamp) -> Value {
    Value::from(time.to_string().replace(".000Z", "Z"))
}

#[cfg(test)]
mod tests;

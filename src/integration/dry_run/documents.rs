//! Reads the documents of a polled source: all since its start, or the most recent ones.

use std::collections::BTreeSet;
use std::time::Duration;

use syncline_expr::Scope;
use syncline_expr::trace::ReadLog;
use syncline_ingress::cursor;
use syncline_ingress::rehearse::{PolledItem, rehearse_item, rehearse_page};
use syncline_ingress::source::{PollRule, SourceDef};
use syncline_model::envelope::Envelope;
use syncline_model::hash::Hash;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::DryRun;
use super::unread::{MemberUse, UnreadMember};
use crate::packages::AdviceSubject;

/// The number of recent documents that are read of a source.
pub const DOCUMENTS_MAX: usize = 100;

/// A trial looks no further back once it has this many.
const FEW: usize = 5;

/// The search for them ends after this many, and after this many pages.
const SCANNED_MAX: usize = 2_000;
const PAGES_MAX: i64 = 200;

/// The search goes back this far at first, and at last.
const AGE_MIN: Duration = Duration::from_hours(1);
const AGE_MAX: Duration = Duration::from_hours(24 * 365 * 20);

/// The last documents of a source.
#[derive(Debug, Default)]
pub struct RecentDocuments {
    /// The documents, the oldest first.
    pub items: Vec<PolledItem>,
    /// True if the list was too long to reach its end, so that newer ones may be missing.
    pub is_cut: bool,
    /// The members of the system's answers that have values and were not read; `None` if no document could be mapped.
    pub unread: Option<Vec<UnreadMember>>,
}

/// One pass through a source's list.
#[derive(Default)]
struct PolledPass {
    items: Vec<PolledItem>,
    is_cut: bool,
    log: ReadLog,
}

impl<L: Fn(&str) -> Option<String>> DryRun<'_, L> {
    /// Returns all documents that a node would read from the source's start.
    ///
    /// # Errors
    /// The reason why the list cannot be read.
    pub async fn read_all(&mut self, source: &SourceDef) -> Result<Vec<PolledItem>, String> {
        let Some(poll) = &source.poll else { return Ok(Vec::new()) };
        Ok(self.read_pages(source, poll, poll.start.clone(), false).await?.items)
    }

    /// Returns the source's last [`DOCUMENTS_MAX`] documents. A poll only reads forward, so it begins further back until it has enough.
    ///
    /// # Errors
    /// The reason why the list cannot be read.
    pub async fn read_recent(&mut self, source: &SourceDef) -> Result<RecentDocuments, String> {
        let Some(poll) = &source.poll else { return Ok(RecentDocuments::default()) };
        let (mut age, mut newer) = (AGE_MIN, Vec::new());
        let mut pass = loop {
            let start = move_start(&poll.start, self.now.minus(age));
            let is_last = age == AGE_MAX || start == poll.start;
            let pass = self.read_pages(source, poll, start, true).await?;
            if is_last || pass.is_cut || pass.items.len() >= DOCUMENTS_MAX {
                break pass;
            }
            age = (age * if pass.items.is_empty() { 16 } else { 4 }).min(AGE_MAX);
            newer = pass.items;
        };
        let (mut used, mut is_mapped) = (MemberUse::default(), false);
        for item in &pass.items {
            let (messages, refusal) = pass.log.trace(None, || self.map_item(source, item));
            is_mapped |= refusal.is_none();
            used.add_messages(&messages);
        }
        used.add_reads(&pass.log);
        // A list that is not sorted by time has the newest documents anywhere.
        let newer_ids: BTreeSet<_> = newer.iter().map(|item| item.id.clone()).collect();
        let mut items = pass.items;
        items.retain(|item| !newer_ids.contains(&item.id));
        items.extend(newer);
        if let Some(time) = poll.by.as_ref().and_then(|by| by.time.as_ref()) {
            items.sort_by_cached_key(|item| {
                let stamp = time.eval(&Scope::new().with("item", &item.body)).ok()?;
                Timestamp::parse_date(&stamp.to_plain_text())
            });
        }
        items.drain(..items.len().saturating_sub(DOCUMENTS_MAX));
        Ok(RecentDocuments {
            items,
            is_cut: pass.is_cut,
            unread: is_mapped.then(|| used.list_unread(&pass.log)),
        })
    }

    /// Returns some recent documents of a source with few requests, for a person who waits.
    pub(super) async fn read_few(&mut self, source: &SourceDef) -> Result<Vec<PolledItem>, String> {
        let (Some(poll), mut items) = (&source.poll, Vec::new()) else { return Ok(Vec::new()) };
        for age in [AGE_MIN, Duration::from_hours(24), Duration::from_hours(24 * 30)] {
            if items.len() < FEW {
                items = self
                    .read_pages(source, poll, move_start(&poll.start, self.now.minus(age)), true)
                    .await?
                    .items;
            }
        }
        items.drain(..items.len().saturating_sub(DOCUMENTS_MAX));
        Ok(items)
    }

    /// Returns the messages of a document, and the reason if it would wait in quarantine.
    pub fn map_item(&self, source: &SourceDef, item: &PolledItem) -> (Vec<Envelope>, Option<String>) {
        let (messages, refusal) = rehearse_item(source, &self.integration.schemas, item, self.now);
        (messages, refusal.map(|why| self.reword(&why, AdviceSubject::Source(&source.name))))
    }

    /// Reads a list from `cursor` to its end. A sample may end earlier, and notes what is read.
    async fn read_pages(
        &mut self,
        source: &SourceDef,
        poll: &PollRule,
        mut cursor: Value,
        is_sample: bool,
    ) -> Result<PolledPass, String> {
        let called = poll.call.value.split_once('.').unwrap_or_default();
        let (mut pass, mut cursors, mut ids) = (PolledPass::default(), BTreeSet::new(), BTreeSet::new());
        for number in 0.. {
            if !is_sample {
                (pass.log, self.requests) = (ReadLog::default(), Vec::new());
            }
            let input = Value::map([("cursor", cursor.clone()), ("page", Value::Int(number))]);
            let result = self.call(called, &input, Some(&mut pass.log)).await;
            let result =
                result.map_err(|stop| self.reword(&stop.describe(), AdviceSubject::Connector(called.0)))?;
            let page = pass.log.trace(None, || rehearse_page(poll, &cursor, &result, self.now));
            let page = page.map_err(|why| self.reword(&why, AdviceSubject::Source(&source.name)))?;
            pass.items.extend(page.items.into_iter().filter(|item| ids.insert(item.id.clone())));
            pass.is_cut = page.more && is_sample && (pass.items.len() >= SCANNED_MAX || number >= PAGES_MAX);
            if !page.more || pass.is_cut {
                break;
            }
            if !cursors.insert(Hash::of(page.next.to_json().as_bytes()).0) {
                return Err(format!("`{}` leads to a page that was read before", poll.call.value));
            }
            cursor = page.next;
        }
        Ok(pass)
    }
}

/// Returns a first cursor with `since` in place of its times. One without a time stays as it is.
fn move_start(start: &Value, since: Timestamp) -> Value {
    let since = Timestamp(since.0 - since.0.rem_euclid(1000)).to_string().replace(".000Z", "Z");
    match start {
        Value::Map(_) => cursor::fit(start, &Value::from(since)),
        Value::Text(text) if Timestamp::parse(text).is_some() => Value::from(since),
        _ => start.clone(),
    }
}

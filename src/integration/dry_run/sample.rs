//! Writes planned documents as a test file, and replays such a file.
//!
//! A sample has the documents and the results of the reads that planned them, never a request, a header or a setting. A vendor's
//! document can have personal data under any name, so three rules apply: members that no mapping uses are left out, personal values are
//! made up as in `entity case`, and so is every other word that the integration's files do not have.

use std::collections::BTreeSet;
use std::pin::pin;
use std::task::{Context, Poll, Waker};

use syncline_actors::cases::history::yaml::{write_item, write_map};
use syncline_actors::cases::made_up::{MadeUpData, is_figure};
use syncline_actors::cases::{CaseFailure, CaseResult, Coverage};
use syncline_actors::process::Process;
use syncline_actors::reading::to_value;
use syncline_expr::trace::ReadLog;
use syncline_ingress::rehearse::PolledItem;
use syncline_ingress::source::SourceDef;
use syncline_model::document::{Item, Place, Reader, SIZE_MAX, YamlNode};
use syncline_model::time::Timestamp;
use syncline_model::value::Value;
use syncline_model::value::mask::Mask;

use super::unread::MemberUse;
use super::{DocumentEnd, DocumentPlan, DryRun, SampledAnswer, backdate};
use crate::Integration;

mod keys;

pub use keys::SAMPLE;

/// The first line of a sample.
pub const SAMPLE_HEAD: &str = "# Saved by `syncline connectors check --save`, with made-up personal data.\n";

/// Further names whose numbers and dates are personal or secret.
const PRIVATE: &str = "latitude longitude lat lng lon dob born ssn salary wage pin secret";

/// A number within a text counts as somebody's from this many digits on. Shorter ones are mostly ids that are numbers elsewhere.
const DIGITS_MIN: usize = 7;

/// A test file with the documents of a sample.
#[derive(Debug)]
pub struct SavedSample {
    /// The file's text.
    pub text: String,
    /// The number of its documents.
    pub count: usize,
    /// The documents that end otherwise with made-up data.
    pub differing: Vec<String>,
    /// The number of documents for which the file has no room. Those that would stop come first.
    pub left_out: usize,
}

/// A case of a sample.
struct SampledDocument {
    name: String,
    place: Place,
    item: PolledItem,
    answers: Vec<SampledAnswer>,
    then: Value,
}

impl<L: Fn(&str) -> Option<String>> DryRun<'_, L> {
    /// Writes the test file of a source's plans. Each case expects what its own replay does, so it holds no real data either.
    ///
    /// # Errors
    /// The file would not replay.
    pub fn write_sample(&self, source: &SourceDef, plans: &[DocumentPlan]) -> Result<SavedSample, String> {
        let integration = self.integration;
        let mut plans: Vec<_> = plans.to_vec();
        plans.sort_by_key(|plan| !matches!(plan.end, DocumentEnd::Stops(_)));
        self.drop_unused(source, &mut plans);
        let process = integration.catalog.iter().next().ok_or("the integration has no process")?;
        let mask = integration.catalog.iter().fold(source.mask.clone(), |all, one| all.union(&one.mask));
        let mask = mask.and(PRIVATE.split(' '));
        let own = OwnWords::new(integration);
        let head = [("source", Value::from(&*source.name)), ("saved_at", Value::from(self.now.to_string()))];
        let text = format!("{SAMPLE_HEAD}\n{}cases:\n", write_map(&head));
        let mut saved = SavedSample { text, count: 0, differing: Vec::new(), left_out: 0 };
        let mut replay = DryRun::without_systems(integration, self.now);
        for plan in plans {
            let name = format!("document {}", saved.count + 1);
            let (body, answers) = own.make_up(&plan, process, &mask);
            let item = PolledItem { id: name.clone(), body, ..plan.item };
            let end = replay.replay(source, item.clone(), &answers);
            let case = write_case(&name, &item, &answers, &end);
            if saved.text.len() + case.len() > SIZE_MAX {
                saved.left_out += 1;
                continue;
            }
            saved.differing.extend((!is_alike(&plan.end, &end)).then_some(plan.name));
            saved.text.push_str(&case);
            saved.count += 1;
        }
        let reader = Reader::default();
        let results =
            reader.read("the sample", &saved.text).map(|file| replay_file(&file, &reader, integration));
        let failure = results.into_iter().flatten().find_map(|result| result.failure);
        let problem = reader.into_problems().iter().next().map(|problem| problem.message.clone());
        problem.or_else(|| Some(failure?.differences.join("; "))).map_or(Ok(saved), Err)
    }

    /// Takes the members that no mapping uses out of the documents, unless one is then mapped otherwise.
    fn drop_unused(&self, source: &SourceDef, plans: &mut [DocumentPlan]) {
        let (mut log, mut used) = (ReadLog::default(), MemberUse::default());
        for DocumentPlan { item, .. } in &*plans {
            used.add_messages(
                &log.trace(Some(item.event_type.as_str().into()), || self.map_item(source, item)).0,
            );
        }
        used.add_reads(&log);
        let map = |item: &PolledItem| {
            let (messages, refusal) = self.map_item(source, item);
            (
                messages.into_iter().map(|message| (message.subject, message.body)).collect::<Vec<_>>(),
                refusal.is_some(),
            )
        };
        for DocumentPlan { item, .. } in plans {
            let short = PolledItem {
                body: used.keep_used(&item.event_type, "", &item.body, &mut drop),
                ..item.clone()
            };
            if map(&short) == map(item) {
                *item = short;
            }
        }
    }
}

impl DryRun<'_> {
    fn replay(&mut self, source: &SourceDef, item: PolledItem, answers: &[SampledAnswer]) -> DocumentEnd {
        self.script = answers.iter().cloned().collect();
        match pin!(self.plan(source, item)).poll(&mut Context::from_waker(Waker::noop())) {
            Poll::Ready(plan) => plan.end,
            Poll::Pending => unreachable!("a replay waits for no system"),
        }
    }
}

/// The texts on which an integration's expressions can depend.
#[derive(Default)]
struct OwnWords<'i> {
    /// The words of its files, without those of comments, tests and people.
    words: BTreeSet<&'i str>,
    /// The cells of its tables, in lower case.
    cells: BTreeSet<String>,
}

impl<'i> OwnWords<'i> {
    fn new(integration: &'i Integration) -> Self {
        let (mut own, files) = (Self::default(), integration.expanded.iter());
        for (name, text) in files.filter(|(name, _)| !name.contains(".test.") && !name.starts_with("people/"))
        {
            for line in text.lines().filter(|line| !line.trim_start().starts_with('#')) {
                own.words.extend(split_words(line));
                let cells = line.split([',', ';', '"']).filter(|_| name.starts_with("tables/"));
                own.cells.extend(cells.map(|cell| cell.trim().to_lowercase()));
            }
        }
        own
    }

    /// Returns a plan's document and answers with made-up data. Each is made up by itself, so that one's id is not another's amount.
    fn make_up(&self, plan: &DocumentPlan, process: &Process, mask: &Mask) -> (Value, Vec<SampledAnswer>) {
        let results = plan.answers.iter().map(|answer| answer.result.clone().unwrap_or_else(Value::from));
        let (values, mut texts) = (Value::list(results.chain([plan.item.body.clone()])), BTreeSet::new());
        add_texts(&values, &mut texts);
        let (own, others): (Vec<_>, Vec<_>) = texts.into_iter().partition(|text| self.has(text));
        let files = [("tables/".to_owned(), own.join("\n"))].into();
        let mut made_up = MadeUpData::new(process, mask, &files);
        made_up.learn_data("", &values);
        others.into_iter().flat_map(|text| self.list_foreign(text)).for_each(|word| made_up.add_text(word));
        let answers = plan.answers.iter().map(|SampledAnswer { call, result }| {
            let result = match result {
                Ok(value) => Ok(made_up.replace(value)),
                Err(why) => Err(made_up.replace(&why.as_str().into()).to_plain_text()),
            };
            SampledAnswer { call: call.clone(), result }
        });
        let answers = answers.collect();
        (made_up.replace(&plan.item.body), answers)
    }

    /// True for a table's key in any letter case, a name in the files, and a time zone.
    fn has(&self, text: &str) -> bool {
        let is_name = text.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_');
        self.cells.contains(&text.to_lowercase())
            || (is_name && split_words(text).all(|word| self.words.contains(word)))
            || (text.contains('/') && jiff::tz::TimeZone::get(text).is_ok())
    }

    /// Returns the other words of a text. Amounts, times, short numbers and codes such as `EUR` have none.
    fn list_foreign<'t>(&self, text: &'t str) -> Vec<&'t str> {
        let is_digits = |word: &str| word.bytes().all(|byte| byte.is_ascii_digit());
        let is_code = text.len() <= 3 && !text.contains(char::is_lowercase);
        if is_code || (is_figure(text) && !is_digits(text.trim_start_matches('+'))) {
            return Vec::new();
        }
        let words = split_words(text).filter(|word| !is_digits(word) || word.len() >= DIGITS_MIN);
        // A table may have a word in lower case that the system begins with a capital.
        words
            .filter(|word| !self.words.contains(word) && !self.cells.contains(&word.to_lowercase()))
            .collect()
    }
}

fn split_words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_alphanumeric()).filter(|word| !word.is_empty())
}

fn add_texts<'v>(value: &'v Value, texts: &mut BTreeSet<&'v str>) {
    match value {
        Value::Map(members) => members.values().for_each(|member| add_texts(member, texts)),
        Value::List(items) => items.iter().for_each(|item| add_texts(item, texts)),
        _ => texts.extend(value.as_text()),
    }
}

/// True if two ends are the same, but for a few made-up words in a cause.
fn is_alike(real: &DocumentEnd, replayed: &DocumentEnd) -> bool {
    match (real, replayed) {
        (DocumentEnd::Stops(real), DocumentEnd::Stops(replayed)) => {
            let words: BTreeSet<_> = split_words(&real.cause).collect();
            let differing = split_words(&replayed.cause).filter(|word| !words.contains(word));
            real.fix == replayed.fix && differing.count() * 3 <= words.len()
        }
        _ => describe_end(real) == describe_end(replayed),
    }
}

/// Returns an end in the form of `then`.
fn describe_end(end: &DocumentEnd) -> Value {
    match end {
        DocumentEnd::Stops(stop) => Value::map([("stops", Value::from(&*stop.cause))]),
        DocumentEnd::Writes(calls) => {
            Value::map([("writes", Value::list(calls.iter().map(|call| Value::from(&**call))))])
        }
        DocumentEnd::Unfinished(_) => Value::from("unfinished"),
        DocumentEnd::NeedsHistory => Value::from("needs_history"),
        DocumentEnd::Rests => Value::from("rests"),
    }
}

fn write_case(name: &str, item: &PolledItem, answers: &[SampledAnswer], end: &DocumentEnd) -> String {
    let answers = answers.iter().map(|SampledAnswer { call, result }| {
        let answer =
            result.clone().map_or_else(|why| ("refused", Value::from(why)), |result| ("result", result));
        Value::map([("call", Value::from(&**call)), answer])
    });
    let keys = [
        ("name", Value::from(name)),
        ("then", describe_end(end)),
        ("type", Value::from(&*item.event_type)),
        ("body", item.body.clone()),
        ("answers", Value::list(answers)),
    ];
    let mut text = String::new();
    write_item(keys.iter().map(|(key, value)| (*key, value)), 2, &mut text);
    text
}

/// Reports the mistakes of a sample to `reader`.
pub(crate) fn check_cases(file: &YamlNode, reader: &Reader, integration: &Integration) {
    read_file(file, reader, integration);
}

/// Replays a sample without mistakes.
pub(crate) fn run_cases(file: &YamlNode, integration: &Integration) -> Vec<CaseResult> {
    replay_file(file, &Reader::default(), backdate(integration).as_ref().unwrap_or(integration))
}

fn replay_file(file: &YamlNode, reader: &Reader, integration: &Integration) -> Vec<CaseResult> {
    let Some((source, now, cases)) = read_file(file, reader, integration) else { return Vec::new() };
    let mut run = DryRun::without_systems(integration, now);
    let replay = |SampledDocument { name, place, item, answers, then }| {
        let end = run.replay(source, item, &answers);
        let found = describe_end(&end);
        let failure = (found != then).then(|| {
            let mut differences =
                vec![format!("- then: {}", then.to_json()), format!("+ then: {}", found.to_json())];
            differences.extend(match end {
                DocumentEnd::Stops(stop) => Some(stop.reason),
                DocumentEnd::Unfinished(why) => Some(why),
                _ => None,
            });
            differences.push("fix: if that is intended, save it again or delete the file".to_owned());
            let step = format!("a saved document of {}", source.name);
            CaseFailure { place: place.clone(), step, differences, exceptions: Vec::new() }
        });
        CaseResult { name, place, steps: 1, failure, seen: Coverage::default() }
    };
    cases.into_iter().map(replay).collect()
}

fn read_file<'i>(
    file: &YamlNode,
    reader: &Reader,
    integration: &'i Integration,
) -> Option<(&'i SourceDef, Timestamp, Vec<SampledDocument>)> {
    let mut top = Item::root(file, reader).fields()?;
    let (name, time, cases) = (top.text("source"), top.text("saved_at"), top.list("cases"));
    top.finish();
    let (name, time) = (name?, time?);
    let (source, now) = (integration.sources.get(&*name.value), Timestamp::parse(&time.value));
    if source.is_none() {
        name.refuse(
            reader,
            format!("there is no source `{}`", name.value),
            "correct it, or delete the sample",
        );
    }
    if now.is_none() {
        time.refuse(reader, "this is not a time", "write e.g. 2027-01-31T12:00:00Z");
    }
    Some((source?, now?, cases?.iter().filter_map(read_case).collect()))
}

fn read_case(case: &Item<'_>) -> Option<SampledDocument> {
    let mut fields = case.fields()?;
    let (name, event_type) = (fields.text("name"), fields.text("type"));
    let [body, then] = ["body", "then"].map(|key| fields.require(key).and_then(|item| to_value(item.node())));
    let answers = fields.optional_list("answers").iter().filter_map(read_answer).collect();
    fields.finish();
    let name = name?.value;
    let item = PolledItem { id: name.clone(), event_type: event_type?.value, body: body? };
    Some(SampledDocument { name, place: case.place().clone(), item, answers, then: then? })
}

fn read_answer(answer: &Item<'_>) -> Option<SampledAnswer> {
    let mut fields = answer.fields()?;
    let (call, refusal) = (fields.text("call"), fields.optional_text("refused"));
    let result = fields.optional("result").and_then(|item| to_value(item.node())).unwrap_or_default();
    fields.finish();
    Some(SampledAnswer { call: call?.value, result: refusal.map_or(Ok(result), |why| Err(why.value)) })
}

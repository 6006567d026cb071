//! Finds the numbers in a text: those to ask an ERP for, and the places at which a given invoice is named.

use std::ops::Range;

use super::text::{RunGap, RunLabel, TextRun};

/// Maximum number of runs in one number as a payer writes it.
const RUNS_MAX: usize = 8;

/// Maximum number of guesses, and of endings, for which an ERP is asked.
const GUESSES_MAX: usize = 24;

/// The digits at the end of a number by which an ERP is searched.
const ENDING_DIGITS: usize = 3;

/// How clearly a text names an invoice.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum MentionStrength {
    /// It has the digits, and does not say of what.
    Bare,
    /// It has a part of the number, after a word for invoice.
    Part,
    /// It has the number with its letters, or after a word for invoice.
    Whole,
}

/// A place at which an invoice is named.
#[derive(Debug, Clone)]
pub(super) struct InvoiceMention {
    pub(super) strength: MentionStrength,
    pub(super) runs: Range<usize>,
}

/// The words of a text that may be numbers of invoices.
#[derive(Debug, Default)]
pub struct NumberGuesses {
    /// Those with letters in front, or after a word for invoice.
    pub named: Vec<String>,
    /// The others, and other spellings.
    pub others: Vec<String>,
    /// The last digits of each.
    pub endings: Vec<String>,
}

fn add_new(list: &mut Vec<String>, text: String, most: usize) {
    if list.len() < most && !list.contains(&text) {
        list.push(text);
    }
}

pub(super) fn guess(text: &str, runs: &[TextRun<'_>]) -> NumberGuesses {
    let (mut guesses, mut word_before) = (NumberGuesses::default(), None);
    let write = |runs: &[TextRun<'_>]| {
        runs.last().map_or("", |last| &text[runs[0].at..last.at + last.text.len()]).to_owned()
    };
    for word in runs.chunk_by(|_, next| next.gap <= RunGap::Joined) {
        let before = std::mem::replace(&mut word_before, word.last().filter(|last| !last.is_digits()));
        let Some(first) = word.iter().position(TextRun::is_digits) else { continue };
        let (digits, label) = (write(&word[first..]), word[first].label);
        // "Re-Nr.1042" has no prefix, and "Nr.RE-1042" has one.
        let prefix = first.checked_sub(1).filter(|at| {
            word[*at].text.len() <= 8 && !text[word[*at].at..word[first].at].contains(['.', ':', '#'])
        });
        if let Some(at) = prefix {
            add_new(&mut guesses.named, write(&word[at..]), usize::MAX);
        }
        if label == RunLabel::Invoice && prefix.is_none() {
            add_new(&mut guesses.named, digits.clone(), usize::MAX);
        }
        if label == RunLabel::Foreign {
            continue;
        }
        let letters = prefix.map(|at| &word[at]).or(before).filter(|letters| letters.text.len() <= 4);
        let respelled = letters
            .into_iter()
            .flat_map(|letters| ["", "-", "/"].map(|sign| format!("{}{sign}{digits}", letters.text)));
        for other in [write(word), digits.clone(), digits.trim_start_matches('0').to_owned()]
            .into_iter()
            .chain(respelled)
        {
            add_new(&mut guesses.others, other, GUESSES_MAX);
        }
        for run in word.iter().filter(|run| run.is_digits() && !run.value().is_empty()) {
            let ending =
                format!("{:0>ENDING_DIGITS$}", &run.text[run.text.len().saturating_sub(ENDING_DIGITS)..]);
            add_new(&mut guesses.endings, ending, GUESSES_MAX);
        }
    }
    guesses.others.retain(|other| !other.is_empty() && !guesses.named.contains(other));
    guesses
}

/// Returns true if `written` has the `groups` of a number: with other signs or zeros between them, or broken at other places.
fn spells(written: &[TextRun<'_>], groups: &[TextRun<'_>]) -> bool {
    let is_same = |one: &TextRun<'_>, group: &TextRun<'_>| one.value() == group.value();
    let join = |runs: &[TextRun<'_>]| runs.iter().map(|run| run.text).collect::<String>();
    // "10 42" are two numbers, but "INV10 42" is one that a line's end has broken.
    let may_be_broken = written.len() <= groups.len() || !groups[0].is_digits();
    (written.len() == groups.len() && written.iter().zip(groups).all(|(one, group)| is_same(one, group)))
        || (may_be_broken
            && written[0].text.as_bytes()[0] == groups[0].text.as_bytes()[0]
            && join(written) == join(groups))
}

/// Returns true if the runs around a place belong to another number.
fn is_within_other(runs: &[TextRun<'_>], place: &Range<usize>) -> bool {
    let (first, before) = (&runs[place.start], place.start.checked_sub(1).map(|at| &runs[at]));
    let goes_on = runs.get(place.end).is_some_and(|next| {
        if next.is_digits() {
            next.gap <= RunGap::Joined
        } else {
            next.gap == RunGap::Glued && next.text.len() <= 2
        }
    });
    let has_begun =
        before.is_some_and(|before| first.is_digits() && first.gap <= RunGap::Joined && !before.announces());
    goes_on || has_begun
}

/// Returns the clearest place at which `runs` name the invoice whose number has these `groups`. O(runs).
pub(super) fn find_mention(runs: &[TextRun<'_>], groups: &[TextRun<'_>]) -> Option<InvoiceMention> {
    let digits: Vec<TextRun<'_>> = groups.iter().copied().filter(TextRun::is_digits).collect();
    let counter =
        digits.iter().rfind(|group| !group.is_year()).or_else(|| digits.last()).map(std::slice::from_ref)?;
    let places = (0..runs.len())
        .flat_map(|start| (start + 1..=runs.len().min(start + RUNS_MAX)).map(move |end| start..end));
    let places =
        places.filter(|place| runs[place.start + 1..place.end].iter().all(|run| run.gap < RunGap::Break));
    let mentions = places.filter_map(|place| {
        let (written, label) = (&runs[place.clone()], runs[place.start].label);
        // "INV 2025 5" is not the fifth invoice of 2026.
        let follows_year = || {
            place.start.checked_sub(1).is_some_and(|at| runs[at].is_year() && written[0].gap < RunGap::Break)
        };
        let is_whole = spells(written, groups);
        let strength = match label {
            _ if is_whole && digits.len() < groups.len() => MentionStrength::Whole,
            RunLabel::Foreign => return None,
            _ if !(is_whole || spells(written, &digits) || (spells(written, counter) && !follows_year())) => {
                return None;
            }
            RunLabel::Invoice if is_whole => MentionStrength::Whole,
            RunLabel::Invoice => MentionStrength::Part,
            RunLabel::Unlabelled => MentionStrength::Bare,
        };
        (!is_within_other(runs, &place)).then_some(InvoiceMention { strength, runs: place })
    });
    mentions.max_by_key(|one| (one.strength, one.runs.len(), std::cmp::Reverse(one.runs.start)))
}

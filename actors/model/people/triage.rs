//! Triage of exceptions: who works on a problem, until when it can wait, its tags and comments.
//!
//! Assignments and snoozes are records of the exception's entity. So they are durable, appear in its history, and survive a failed retry.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::time::Timestamp;

/// Maximum length of a name or a tag, in characters.
const NAME_MAX: usize = 80;

/// Maximum number of tags of one problem.
const TAGS_MAX: usize = 20;

/// Maximum length of a comment, in characters.
const COMMENT_MAX: usize = 2_000;

/// Number of comments that are kept at hand; the journal has them all.
const COMMENTS_MAX: usize = 20;

/// Longest snooze.
const SNOOZE_MAX: Duration = Duration::from_hours(366 * 24);

/// The triage of a problem: assignee, snooze, tags and comments. It lasts as long as the problem, also over retries that fail.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Triage {
    /// The person who works on it; empty if nobody does.
    pub assignee: Arc<str>,
    /// Its tags.
    pub tags: BTreeSet<Arc<str>>,
    /// The inbox leaves it out until then.
    pub snoozed_until: Option<Timestamp>,
    /// The newest comments, the oldest first.
    pub comments: Vec<Comment>,
}

/// A comment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Comment {
    /// The author.
    pub by: Arc<str>,
    /// The time at which it was written.
    pub at: Timestamp,
    /// The text.
    pub text: Arc<str>,
}

/// A change of the triage of one exception. Each part that is absent stays as it is.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct TriageChange {
    /// The new assignee; empty for nobody.
    pub assignee: Option<Arc<str>>,
    /// The new snooze.
    pub snooze: Option<Snooze>,
    /// Tags to add.
    pub tagged: Vec<Arc<str>>,
    /// Tags to remove.
    pub untagged: Vec<Arc<str>>,
    /// A comment to add.
    pub comment: Option<Arc<str>>,
}

/// A change of a snooze.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Snooze {
    /// The exception can wait until then.
    Until(Timestamp),
    /// Ends the snooze.
    End,
}

impl Triage {
    /// Returns true if the inbox leaves the exception out at `now`.
    pub fn is_snoozed(&self, now: Timestamp) -> bool {
        self.snoozed_until.is_some_and(|until| until > now)
    }

    /// Applies a change that `by` made at `at`.
    pub fn apply(&mut self, change: &TriageChange, by: &Arc<str>, at: Timestamp) {
        if let Some(assignee) = &change.assignee {
            self.assignee = assignee.clone();
        }
        match change.snooze {
            Some(Snooze::Until(until)) => self.snoozed_until = Some(until),
            Some(Snooze::End) => self.snoozed_until = None,
            None => {}
        }
        self.tags.extend(change.tagged.iter().cloned());
        self.tags.retain(|tag| !change.untagged.contains(tag));
        if let Some(text) = &change.comment {
            self.comments.push(Comment { by: by.clone(), at, text: text.clone() });
            let surplus = self.comments.len().saturating_sub(COMMENTS_MAX);
            self.comments.drain(..surplus);
        }
    }

    /// Checks that `change` can be applied at `now`.
    ///
    /// # Errors
    /// A sentence for the person who wants the change: what is wrong, and what is possible.
    pub fn check(&self, change: &TriageChange, now: Timestamp) -> Result<(), String> {
        if *change == TriageChange::default() {
            return Err("nothing is to be changed: name an assignee, a date, a tag or a comment".to_owned());
        }
        let names = change.assignee.iter().filter(|name| !name.is_empty());
        for name in names.chain(&change.tagged) {
            check_name(name)?;
        }
        match change.snooze {
            Some(Snooze::Until(until)) if until <= now => {
                return Err(format!("{until} has passed: name a later time"));
            }
            Some(Snooze::Until(until)) if until.since(now) > SNOOZE_MAX => {
                return Err("an exception can wait for a year at most".to_owned());
            }
            _ => {}
        }
        let added = change.tagged.iter().filter(|tag| !self.tags.contains(*tag)).count();
        if self.tags.len() + added > TAGS_MAX {
            return Err(format!("an exception can have {TAGS_MAX} tags: remove one first"));
        }
        match &change.comment {
            Some(text) if text.trim().is_empty() => Err("the comment is empty".to_owned()),
            Some(text) if text.chars().count() > COMMENT_MAX => {
                Err(format!("a comment can have {COMMENT_MAX} characters"))
            }
            _ => Ok(()),
        }
    }
}

impl TriageChange {
    /// Describes the change in words, e.g. `assigned to anna, tagged urgent`.
    pub fn describe(&self) -> String {
        let assigned = self.assignee.as_ref().map(|name| match &**name {
            "" => "assigned to nobody".to_owned(),
            name => format!("assigned to {name}"),
        });
        let snoozed = self.snooze.map(|snooze| match snooze {
            Snooze::Until(until) => format!("snoozed until {until}"),
            Snooze::End => "no longer snoozed".to_owned(),
        });
        let list =
            |what: &str, tags: &[Arc<str>]| (!tags.is_empty()).then(|| format!("{what} {}", tags.join(", ")));
        let tags = [list("tagged", &self.tagged), list("no longer tagged", &self.untagged)];
        let comment = self.comment.as_ref().map(|text| format!("commented: {text}"));
        let parts = [assigned, snoozed].into_iter().chain(tags).chain([comment]);
        parts.flatten().collect::<Vec<_>>().join(", ")
    }
}

fn check_name(name: &str) -> Result<(), String> {
    if name.trim().is_empty() || name.chars().count() > NAME_MAX || name.contains([',', '\n', '\r', '\t']) {
        return Err(format!(
            "a name or a tag has 1 to {NAME_MAX} characters, without commas and line breaks"
        ));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Timestamp = Timestamp(1_795_000_000_000);

    fn tags(names: &[&str]) -> Vec<Arc<str>> {
        names.iter().map(|name| Arc::from(*name)).collect()
    }

    #[test]
    fn a_change_leaves_what_it_does_not_name() {
        let (anna, later) = (Arc::from("anna"), NOW.plus(Duration::from_hours(2)));
        let mut triage = Triage::default();
        let first = TriageChange {
            assignee: Some("boris".into()),
            snooze: Some(Snooze::Until(later)),
            tagged: tags(&["vat", "urgent"]),
            ..TriageChange::default()
        };
        triage.apply(&first, &anna, NOW);
        assert!(triage.is_snoozed(NOW) && !triage.is_snoozed(later));
        let second = TriageChange {
            untagged: tags(&["urgent"]),
            comment: Some("asked the customer".into()),
            ..TriageChange::default()
        };
        triage.apply(&second, &anna, NOW);
        let comment = Comment { by: anna, at: NOW, text: "asked the customer".into() };
        let left = Triage {
            assignee: "boris".into(),
            tags: tags(&["vat"]).into_iter().collect(),
            snoozed_until: Some(later),
            comments: vec![comment],
        };
        assert_eq!(triage, left);
        assert_eq!(second.describe(), "no longer tagged urgent, commented: asked the customer");
    }

    #[test]
    fn only_the_newest_comments_are_at_hand() {
        let mut triage = Triage::default();
        for number in 0..30 {
            let comment = Some(number.to_string().into());
            triage.apply(&TriageChange { comment, ..TriageChange::default() }, &"anna".into(), NOW);
        }
        assert_eq!((triage.comments.len(), &*triage.comments[0].text), (COMMENTS_MAX, "10"));
    }

    #[test]
    fn what_makes_no_sense_is_refused_with_what_would() {
        let full = (0..TAGS_MAX).map(|number| Arc::from(number.to_string())).collect();
        let triage = Triage { tags: full, ..Triage::default() };
        let none = TriageChange::default;
        for (change, why) in [
            (none(), "nothing is to be changed"),
            (TriageChange { assignee: Some("a,b".into()), ..none() }, "without commas"),
            (TriageChange { tagged: tags(&[" "]), ..none() }, "1 to 80 characters"),
            (TriageChange { tagged: tags(&["one more"]), ..none() }, "remove one first"),
            (TriageChange { snooze: Some(Snooze::Until(NOW)), ..none() }, "has passed"),
            (TriageChange { snooze: Some(Snooze::Until(Timestamp(i64::MAX))), ..none() }, "a year at most"),
            (TriageChange { comment: Some(" ".into()), ..none() }, "is empty"),
            (TriageChange { comment: Some("x".repeat(COMMENT_MAX + 1).into()), ..none() }, "2000 characters"),
        ] {
            assert!(triage.check(&change, NOW).unwrap_err().contains(why), "{why}");
        }
        let known = TriageChange { tagged: tags(&["1"]), ..none() };
        assert_eq!(triage.check(&known, NOW), Ok(()));
    }
}

//! Notifications about open exceptions: decides their recipients, timing and text.
//!
//! Decisions compare the currently open exceptions with the last notice; they do not depend on events. So a restart misses nothing, and an
//! exception that is solved within a minute causes no notice.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use syncline_expr::mapping::{Mapping, MappingError};
use syncline_expr::{Expr, Names, Scope, reading};
use syncline_model::builtin::approval::APPROVAL;
use syncline_model::document::{Fields, Item, Place, Spanned};
use syncline_model::entity::amount::Amount;
use syncline_model::people::Owner;
use syncline_model::time::Timestamp;
use syncline_model::time::schedule::Schedule;
use syncline_model::value::Value;

pub use decide::{
    AnswerCall, ButtonClick, ButtonRules, DecisionRules, NoticeChoice, NoticeDecision, NoticeDecisions,
};

mod decide;
pub mod keys;

/// Exceptions younger than this are left for the next message, because the store may not list all of them yet.
const SETTLE: Duration = Duration::from_secs(5);

/// Maximum number of lines about exceptions in one message.
const LINES: usize = 5;

/// Maximum length of the description of an exception, in characters.
const SUMMARY: usize = 200;

/// The notices of an integration: which call sends them, and each team's rules.
#[derive(Debug, Clone)]
pub struct Notices {
    /// The operation that sends a message, as `connector.operation`.
    pub call: Spanned<String>,
    /// The input of the operation. Its expressions can use `notice`.
    pub input: Mapping,
    /// The rules for deciding from the message; `None` if people cannot.
    pub decide: Option<DecisionRules>,
    /// The address of the console, for links.
    page: String,
    general: NoticeRules,
    /// The rules of single teams, with their places in the file.
    teams: BTreeMap<String, (Place, NoticeRules)>,
}

/// The rules for when and where a team is notified.
#[derive(Debug, Clone)]
struct NoticeRules {
    /// The destination of messages, instead of the team's `escalate`. In the rules for all: where they go if a team has none.
    to: Option<Arc<str>>,
    /// The exceptions that are worth a message; all without it.
    when: Option<Expr>,
    /// The times at which nothing is sent.
    quiet: Option<Expr>,
    /// The time for which an exception must be open before anybody is notified. Exceptions that open meanwhile are included in the same message.
    wait: Duration,
    /// Time between two reminders.
    remind: Duration,
    raise: Option<Escalation>,
    /// If set, messages are sent only then.
    digest: Option<Schedule>,
}

/// A rule that notifies somebody else about exceptions that stay open.
#[derive(Debug, Clone)]
struct Escalation {
    after: Duration,
    to: Arc<str>,
}

impl Default for NoticeRules {
    fn default() -> Self {
        Self {
            to: None,
            when: None,
            quiet: None,
            wait: Duration::from_mins(1),
            remind: Duration::from_hours(24),
            raise: None,
            digest: None,
        }
    }
}

/// An open exception, with nothing in it that its readers may not see.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OpenException {
    /// The process.
    pub process: String,
    /// The key of the instance.
    pub key: String,
    /// Its number within the instance.
    pub number: u64,
    /// The class, e.g. `hold`.
    pub class: String,
    /// The sentence about it.
    pub summary: String,
    /// The amount of the instance, if its process names one.
    pub amount: Option<Amount>,
    /// True if somebody has decided that it can wait.
    pub is_snoozed: bool,
    /// The time at which it was opened.
    pub opened_at: Timestamp,
    /// The time at which the first exception about the same problem was opened: each failed retry opens another.
    pub since: Timestamp,
}

/// The last message to a team, as far as later ones depend on it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct LastNotice {
    /// The number of open exceptions in that notice; 0 if it said that all are solved, or if there was no notice yet.
    pub open: u64,
    /// The time of the last notice about all of them. The next reminder counts from here.
    pub at: Timestamp,
    /// Exceptions since then are new.
    pub until: Timestamp,
    /// Exceptions opened since this time have not been escalated.
    pub raised_until: Timestamp,
}

/// The reasons for a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NoticeKind {
    /// Exceptions were opened.
    Opened,
    /// The exceptions are still open.
    Reminder,
    /// The exceptions have been open for so long that they are escalated.
    Raised,
    /// None that is worth a message is open any more.
    Solved,
}

impl NoticeKind {
    /// Returns its name.
    pub fn word(self) -> &'static str {
        match self {
            Self::Opened => "opened",
            Self::Reminder => "reminder",
            Self::Raised => "raised",
            Self::Solved => "solved",
        }
    }
}

/// A message to send.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Notice {
    /// The reason why it is sent.
    pub kind: NoticeKind,
    /// The destination, e.g. a channel.
    pub to: Arc<str>,
    /// Its lines. The first says what it is about.
    pub lines: Vec<NoticeLine>,
    /// The last message to the team, once this one is sent.
    pub last: LastNotice,
}

/// A line of a message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NoticeLine {
    /// Its text.
    pub text: String,
    /// The exception that it is about, if that is a single one: `kind/key#number`.
    pub exception: Option<String>,
}

impl NoticeLine {
    fn new(text: String) -> Self {
        Self { text, exception: None }
    }
}

impl Notice {
    /// Returns its whole text, with the links of `decisions`.
    pub fn to_text(&self, decisions: &NoticeDecisions) -> String {
        let link = |line: &NoticeLine| Some(decisions.get(line.exception.as_ref()?)?.url.clone());
        let lines = self.lines.iter().flat_map(|line| {
            [Some(line.text.clone()), link(line).map(|url| format!("  {url}"))].into_iter().flatten()
        });
        lines.collect::<Vec<_>>().join("\n")
    }
}

impl Notices {
    /// Parses a file of notices. Mistakes go to the reader of `item`.
    pub fn parse(item: &Item<'_>) -> Option<Self> {
        let mut top = item.fields()?;
        let notices = top.map("notices");
        top.finish();
        let mut fields = notices?;
        let call = fields.text("call");
        let input =
            fields.require("with").and_then(|with| reading::compile_mapping(&with, &Names::new(["notice"])));
        let page = fields.optional_text("page").map_or_default(|page| page.value);
        let decide = fields.optional("decide").and_then(|item| {
            if page.is_empty() {
                let fix = "add `page`, the address of the console: `page: \"https://syncline.example\"`";
                item.refuse("links need an address to lead to", fix);
            }
            DecisionRules::parse(item.fields()?)
        });
        let general = NoticeRules::parse(&mut fields, &NoticeRules::default());
        let teams = fields.optional_entries("teams").into_iter().filter_map(|(team, item)| {
            let mut own = item.fields()?;
            let rules = NoticeRules::parse(&mut own, &general);
            own.finish();
            Some((team.value, (team.place, rules)))
        });
        let teams = teams.collect();
        fields.finish();
        Some(Self { call: call?, input: input?, decide, page, general, teams })
    }

    /// Returns the teams that have rules of their own, with their places in the file.
    pub fn teams(&self) -> impl Iterator<Item = (&str, &Place)> {
        self.teams.iter().map(|(team, (place, _))| (team.as_str(), place))
    }

    /// Returns the address of the console, without a slash at its end; empty if the file names none.
    pub fn console_url(&self) -> &str {
        self.page.trim_end_matches('/')
    }

    /// Returns the shortest time in which something can become due.
    pub fn shortest_wait(&self) -> Duration {
        let all = self.teams.values().map(|(_, rules)| rules).chain([&self.general]);
        all.map(|rules| rules.wait.min(rules.remind)).min().unwrap_or_default()
    }

    /// Returns true if none of the open exceptions of a team is worth a message.
    pub fn is_clear(&self, team: &str, open: &[OpenException]) -> bool {
        let rules = self.teams.get(team).map_or(&self.general, |(_, rules)| rules);
        !open.iter().any(|exception| rules.covers(exception))
    }

    /// Returns the notice that is due for `owner` now, if any. `open` are the exceptions of that team, `clear_for` is how long it has been
    /// [clear](Self::is_clear). O(n log n).
    pub fn find_due_notice(
        &self,
        owner: &Owner,
        open: &[OpenException],
        clear_for: Duration,
        last: &LastNotice,
        now: Timestamp,
    ) -> Option<Notice> {
        let own = self.teams.get(&*owner.team).map(|(_, rules)| rules);
        let rules = own.unwrap_or(&self.general);
        if rules.is_quiet(now) {
            return None;
        }
        let open_count = open.len();
        let open: Vec<&OpenException> = open.iter().filter(|exception| rules.covers(exception)).collect();
        let (kind, about) = rules.choose(&open, clear_for, last, now)?;
        let is_raised = kind == NoticeKind::Raised;
        let raised_to = rules.raise.as_ref().filter(|_| is_raised).map(|raise| &raise.to);
        let escalate = Some(&owner.escalate).filter(|to| !to.is_empty());
        let to = raised_to.or_else(|| own?.to.as_ref()).or(escalate).or(self.general.to.as_ref())?.clone();
        let last = if is_raised {
            let after = rules.raise.as_ref().map_or(Duration::ZERO, |raise| raise.after);
            LastNotice { raised_until: now.minus(after), ..*last }
        } else {
            let omits_older = kind == NoticeKind::Opened
                && last.open > 0
                && open.iter().any(|exception| exception.since <= last.until);
            let at = if omits_older { last.at } else { now };
            LastNotice { open: open.len() as u64, at, until: now.minus(rules.minimum_age()), ..*last }
        };
        let team = &*owner.team;
        let lines = if kind == NoticeKind::Solved && open_count > 0 {
            vec![NoticeLine::new(format!(
                "Nothing urgent waits for {team} any more; still open: {open_count}"
            ))]
        } else {
            self.compose(kind, team, &about, now)
        };
        Some(Notice { kind, to, lines, last })
    }

    /// Returns the input of the call that sends `notice`, with what people can decide from it.
    ///
    /// # Errors
    /// If an expression of the mapping fails.
    pub fn build_input(
        &self,
        team: &str,
        notice: &Notice,
        decisions: &NoticeDecisions,
    ) -> Result<Value, MappingError> {
        let decision = |line: &NoticeLine| {
            let exception = line.exception.as_ref()?;
            Some(decisions.get(exception)?.to_part(exception))
        };
        let parts = notice.lines.iter().flat_map(|line| {
            let text = Value::map([("text", Value::from(line.text.as_str()))]);
            [Some(text), decision(line)].into_iter().flatten()
        });
        let title = notice.lines.first().map_or("", |line| &*line.text);
        let value = Value::map([
            ("team", Value::from(team)),
            ("kind", Value::from(notice.kind.word())),
            ("to", Value::from(&*notice.to)),
            ("title", Value::from(title)),
            ("text", Value::from(notice.to_text(decisions))),
            ("parts", Value::list(parts)),
            ("open", Value::Int(i64::try_from(notice.last.open).unwrap_or(i64::MAX))),
        ]);
        self.input.eval(&Scope::new().with("notice", &value))
    }

    fn compose(
        &self,
        kind: NoticeKind,
        team: &str,
        about: &[&OpenException],
        now: Timestamp,
    ) -> Vec<NoticeLine> {
        let count = match about.len() {
            1 => "1 exception".to_owned(),
            count => format!("{count} exceptions"),
        };
        let oldest = about.iter().map(|exception| now.since(exception.since)).max().unwrap_or_default();
        let (waits, has) = if about.len() == 1 { ("waits", "has") } else { ("wait", "have") };
        let title = match kind {
            NoticeKind::Opened => format!("New for {team}: {count}"),
            NoticeKind::Reminder => {
                format!("{count} still {waits} for {team}, the oldest for {}", describe_time(oldest))
            }
            NoticeKind::Raised => {
                format!("{count} {has} waited for {team} for up to {}", describe_time(oldest))
            }
            NoticeKind::Solved => format!("Solved: nothing waits for {team} any more"),
        };
        let mut lines = vec![NoticeLine::new(title)];
        lines.extend(describe_groups(about));
        if !self.page.is_empty() && kind != NoticeKind::Solved {
            lines.push(NoticeLine::new(format!("{}/exceptions", self.console_url())));
        }
        lines
    }
}

impl NoticeRules {
    /// Parses the rules of one team, or the general ones. Omitted keys are taken from `general`, except `to`.
    fn parse(fields: &mut Fields<'_>, general: &Self) -> Self {
        let guard = |item: Option<Item<'_>>, names: &[&str], general: &Option<Expr>| match item {
            Some(item) => reading::compile_guard(&item, &Names::new(names.iter().copied())),
            None => general.clone(),
        };
        let time = |found: Option<Spanned<Duration>>, general| found.map_or(general, |time| time.value);
        let raise = fields.optional_map("raise").and_then(|mut raise| {
            let (after, to) = (raise.duration("after"), raise.text("to"));
            raise.finish();
            Some(Escalation { after: after?.value, to: to?.value.into() })
        });
        let digest = fields.optional_map("digest").and_then(|mut digest| {
            let schedule = Schedule::read(&mut digest);
            digest.finish();
            schedule
        });
        Self {
            to: fields.optional_text("to").map(|to| to.value.into()),
            when: guard(fields.optional("when"), &["exception"], &general.when),
            quiet: guard(fields.optional("quiet"), &["now"], &general.quiet),
            wait: time(fields.optional_duration("wait"), general.wait),
            remind: time(fields.optional_duration("remind"), general.remind),
            raise: raise.or_else(|| general.raise.clone()),
            digest: digest.or_else(|| general.digest.clone()),
        }
    }

    /// Returns how old an exception must be to be in a message.
    fn minimum_age(&self) -> Duration {
        SETTLE.min(self.wait / 2)
    }

    /// Returns true if nothing is sent now. An expression that fails silences nobody.
    fn is_quiet(&self, now: Timestamp) -> bool {
        let now = Value::from(now.to_string());
        let holds = |quiet: &Expr| quiet.eval_bool(&Scope::new().with("now", &now)) == Ok(true);
        self.quiet.as_ref().is_some_and(holds)
    }

    /// Returns true if the exception is worth a message. An expression that fails hides nothing.
    fn covers(&self, exception: &OpenException) -> bool {
        if exception.is_snoozed {
            return false;
        }
        let Some(when) = &self.when else { return true };
        let money = exception.amount.iter().flat_map(|amount| {
            [("amount", Value::Decimal(amount.value.0)), ("currency", Value::from(&*amount.currency))]
        });
        let texts = [
            ("process", Value::from(exception.process.as_str())),
            ("key", Value::from(exception.key.as_str())),
            ("class", Value::from(exception.class.as_str())),
            ("summary", Value::from(exception.summary.as_str())),
        ];
        let value = Value::map(texts.into_iter().chain(money));
        when.eval_bool(&Scope::new().with("exception", &value)) != Ok(false)
    }

    /// Chooses the reason for a message, and the exceptions that it is about.
    fn choose<'e>(
        &self,
        open: &[&'e OpenException],
        clear_for: Duration,
        last: &LastNotice,
        now: Timestamp,
    ) -> Option<(NoticeKind, Vec<&'e OpenException>)> {
        if open.is_empty() {
            // A retry closes an exception, and may open another within seconds.
            return (last.open > 0 && clear_for >= self.wait).then(|| (NoticeKind::Solved, Vec::new()));
        }
        if let Some(raise) = &self.raise {
            let is_late = |exception: &&&OpenException| {
                exception.since > last.raised_until && now.since(exception.since) >= raise.after
            };
            let late: Vec<_> = open.iter().filter(is_late).copied().collect();
            if !late.is_empty() {
                return Some((NoticeKind::Raised, late));
            }
        }
        if let Some(digest) = &self.digest {
            let turn = digest.last(now);
            let is_due = turn > last.at && open.iter().any(|exception| exception.opened_at <= turn);
            return is_due.then(|| (NoticeKind::Reminder, open.to_vec()));
        }
        let settled = now.minus(self.minimum_age());
        let is_new = |exception: &&&OpenException| {
            exception.opened_at <= settled && (last.open == 0 || exception.since > last.until)
        };
        let new: Vec<_> = open.iter().filter(is_new).copied().collect();
        // A reminder that is due gives way to new exceptions once, not for ever.
        let is_overdue = last.open > 0 && last.until >= last.at.plus(self.remind);
        if !is_overdue && new.iter().any(|exception| now.since(exception.opened_at) >= self.wait) {
            return Some((NoticeKind::Opened, new));
        }
        let is_due = last.open > 0 && now.since(last.at) >= self.remind;
        is_due.then(|| (NoticeKind::Reminder, open.to_vec()))
    }
}

/// Describes exceptions in a few lines. Those that differ only in the key of their instance share a line.
fn describe_groups(exceptions: &[&OpenException]) -> Vec<NoticeLine> {
    let mut groups: BTreeMap<(&str, String), Vec<&OpenException>> = BTreeMap::new();
    for exception in exceptions {
        groups.entry((&exception.process, find_cause(exception))).or_default().push(exception);
    }
    let mut groups: Vec<_> = groups.into_iter().collect();
    groups.sort_by_key(|(_, exceptions)| Reverse(exceptions.len()));
    let rest: usize = groups.iter().skip(LINES).map(|(_, exceptions)| exceptions.len()).sum();
    let line = |((process, cause), exceptions): &((&str, String), Vec<&OpenException>)| match &exceptions[..]
    {
        [one] => {
            let summary = shorten(&one.summary);
            // The key of a proposed change says nothing to people.
            let text = match *process {
                APPROVAL => format!("• needs approval: {summary}"),
                _ => format!("• {process} {}: {summary}", one.key),
            };
            NoticeLine { text, exception: Some(format!("{process}/{}#{}", one.key, one.number)) }
        }
        all => NoticeLine::new(format!("• {} × {process}: {}", all.len(), shorten(cause))),
    };
    let mut lines: Vec<NoticeLine> = groups.iter().take(LINES).map(line).collect();
    if rest > 0 {
        lines.push(NoticeLine::new(format!("• and {rest} more")));
    }
    lines
}

/// Returns the sentence about an exception without the key of its instance, so that equal problems have equal causes.
fn find_cause(exception: &OpenException) -> String {
    exception.summary.replace(&exception.key, "…")
}

fn shorten(text: &str) -> String {
    let line: String = text.chars().map(|letter| if letter.is_control() { ' ' } else { letter }).collect();
    match line.char_indices().nth(SUMMARY) {
        Some((end, _)) => format!("{}…", &line[..end]),
        None => line,
    }
}

/// Describes a time in its largest unit, e.g. `3 hours`.
fn describe_time(time: Duration) -> String {
    let seconds = time.as_secs();
    let (count, unit) = match seconds {
        0..60 => (seconds, "second"),
        60..3600 => (seconds / 60, "minute"),
        3600..172_800 => (seconds / 3600, "hour"),
        _ => (seconds / 86_400, "day"),
    };
    format!("{count} {unit}{}", if count == 1 { "" } else { "s" })
}

#[cfg(test)]
mod tests;

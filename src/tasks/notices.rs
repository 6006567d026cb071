//! Notifies teams of open exceptions. The entity `notice/<team>` sends each message and remembers it, so a restart repeats nothing, and only the node that
//! holds its shard decides. What to say and when is decided by [`syncline_actors::notice`].

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use syncline_actors::approval::APPROVAL;
use syncline_actors::entity::State;
use syncline_actors::envelope::{Body, Envelope, Event};
use syncline_actors::id::EntityId;
use syncline_actors::inbox::{Amount, ExactDecimal};
use syncline_actors::notice::{LastNotice, Notice, NoticeDecision, NoticeDecisions, Notices, OpenException};
use syncline_actors::people::Owner;
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;
use syncline_api::{self as api, ExceptionQuery, Operate};
use syncline_base::clock::SharedClock;
use syncline_base::deliver::{DeliverError, Priority};
use syncline_host::{Host, NOTICE};
use syncline_integration::Integration;
use syncline_journal::SharedJournal;
use tokio::time::Instant;

use super::links::{DecisionLinks, NoticeRecipient};

/// Shortest and longest time between two polls of the exceptions.
const LOOK_MIN: Duration = Duration::from_millis(250);
const LOOK_MAX: Duration = Duration::from_secs(15);

/// The pause after a poll is at least this many times as long as the poll took, so that polling uses a fiftieth of a core.
const REST: u32 = 49;

/// Maximum time between two polls, however long the last one took.
const REST_MAX: Duration = Duration::from_secs(20);

/// Number of exceptions in one answer.
const PAGE: usize = 1000;

/// Maximum number of teams that are notified.
const TEAMS_MAX: usize = 10_000;

/// The retention time of the message ids of notices.
const REMEMBER_MS: u64 = 24 * 60 * 60 * 1000;

/// The rules of an integration, and the owners that it names.
#[derive(Debug)]
pub struct NoticePlan {
    notices: Notices,
    owners: BTreeMap<Arc<str>, Owner>,
}

impl NoticePlan {
    /// Extracts the notification rules; `None` if the integration has none.
    pub fn of(integration: &Integration) -> Option<Self> {
        let notices = integration.notices.clone()?;
        Some(Self { notices, owners: integration.owners() })
    }
}

/// The task that notifies teams of open exceptions.
#[derive(Debug)]
pub struct Notifier {
    pub host: Host,
    pub operate: Arc<dyn Operate>,
    pub journal: SharedJournal,
    pub clock: SharedClock,
    pub plan: NoticePlan,
    pub links: DecisionLinks,
    /// Since when teams have had no exceptions that are worth a message.
    pub clear_since: BTreeMap<String, Timestamp>,
}

impl Notifier {
    /// Checks the open exceptions periodically and sends notices.
    pub async fn run(mut self) {
        let pause = (self.plan.notices.shortest_wait() / 4).clamp(LOOK_MIN, LOOK_MAX);
        loop {
            let began = Instant::now();
            if let Err(error) = self.notify_teams().await {
                tracing::debug!(%error, "open exceptions not looked at; trying again");
            }
            tokio::time::sleep((began.elapsed() * REST).clamp(pause, pause.max(REST_MAX))).await;
        }
    }

    async fn notify_teams(&mut self) -> Result<(), api::Refusal> {
        let now = self.clock.now();
        // An incomplete list would report as solved what is not, so nothing is told without all of it.
        let open = self.list_open(now).await?;
        let told = self.journal.heads(NOTICE, None, TEAMS_MAX).await.unwrap_or_default();
        let told = told.iter().map(|head| head.entity.key().to_owned());
        let teams: BTreeSet<String> = told.chain(open.keys().cloned()).collect();
        for team in teams {
            let Ok(entity) = EntityId::new(NOTICE, &team) else { continue };
            if self.host.epoch(entity.shard()).is_none() {
                self.clear_since.remove(&team);
                continue;
            }
            let exceptions = open.get(&team).map_or_default(Vec::as_slice);
            let is_clear = self.plan.notices.is_clear(&team, exceptions);
            let clear_for = self.measure_clear(&team, is_clear, now);
            if let Err(error) = self.notify_team(&entity, exceptions, clear_for, now).await {
                tracing::debug!(%entity, %error, "notice not sent; trying again");
            }
        }
        Ok(())
    }

    /// Returns the open exceptions of each team, as everybody may see them. Those about notices are left out.
    async fn list_open(&self, now: Timestamp) -> Result<BTreeMap<String, Vec<OpenException>>, api::Refusal> {
        let mut open: BTreeMap<String, Vec<OpenException>> = BTreeMap::new();
        let snoozed = Some("all".to_owned());
        let mut query = ExceptionQuery { snoozed, limit: Some(PAGE), ..ExceptionQuery::default() };
        loop {
            let page = self.operate.exceptions(&query).await?;
            for exception in page.items {
                let team = exception.owner.clone();
                let shown =
                    to_open(exception, now).filter(|shown| !team.is_empty() && shown.process != NOTICE);
                open.entry(team).or_default().extend(shown);
            }
            let Some(next) = page.next else { break };
            query.after = Some(next);
        }
        open.retain(|_, exceptions| !exceptions.is_empty());
        Ok(open)
    }

    /// Returns how long a team has had no exceptions that are worth a message.
    fn measure_clear(&mut self, team: &str, is_clear: bool, now: Timestamp) -> Duration {
        if is_clear {
            now.since(*self.clear_since.entry(team.to_owned()).or_insert(now))
        } else {
            self.clear_since.remove(team);
            Duration::ZERO
        }
    }

    async fn notify_team(
        &self,
        entity: &EntityId,
        open: &[OpenException],
        clear_for: Duration,
        now: Timestamp,
    ) -> Result<(), DeliverError> {
        let state = self.host.state(entity).await?;
        if state.as_ref().is_some_and(|state| matches!(&*state.status, "telling" | "retired")) {
            return Ok(());
        }
        let (last, seq) = state.as_ref().map_or_else(Default::default, |state| (read_last(state), state.seq));
        let NoticePlan { notices, owners } = &self.plan;
        let unknown = || Owner { team: entity.key().into(), escalate: Arc::default() };
        let owner = owners.get(entity.key()).cloned().unwrap_or_else(unknown);
        let Some(notice) = notices.find_due_notice(&owner, open, clear_for, &last, now) else {
            return Ok(());
        };
        let decisions = self.list_decisions(&notice, &owner.team, now).await;
        match notices.build_input(&owner.team, &notice, &decisions) {
            Ok(input) => self.send(entity, seq, &notice, input, now).await,
            Err(error) => {
                tracing::warn!(%entity, "nobody was told: `notices.with`: {error}");
                Ok(())
            }
        }
    }

    /// Lists the decisions that a notice can offer. Exceptions that cannot be read now are left out.
    async fn list_decisions(&self, notice: &Notice, team: &str, now: Timestamp) -> NoticeDecisions {
        let mut decisions = NoticeDecisions::new();
        let people = self.host.catalog().people();
        let person = if people.find(&notice.to).is_some() { &*notice.to } else { "" };
        let exceptions = notice.lines.iter().filter_map(|line| line.exception.as_ref());
        for exception in exceptions.filter(|_| self.links.is_enabled()) {
            let Some((entity, _)) = exception.rsplit_once('#') else { continue };
            let Ok(entity) = EntityId::parse(entity) else { continue };
            let decision = if entity.kind() == APPROVAL {
                // An approver must see the old and the new values, and must always be signed in.
                let url = self.links.page_url(&format!("/approvals#{}", entity.key()));
                Some(NoticeDecision { url, choices: Vec::new() })
            } else {
                let Ok(found) = self.operate.entity(&entity).await else { continue };
                let open = found.exceptions.iter().find(|open| open.id == *exception);
                open.and_then(|open| self.links.offer(open, found.seq, NoticeRecipient { team, person }, now))
            };
            decisions.extend(decision.map(|decision| (exception.clone(), decision)));
        }
        decisions
    }

    async fn send(
        &self,
        entity: &EntityId,
        seq: u64,
        notice: &Notice,
        input: Value,
        now: Timestamp,
    ) -> Result<(), DeliverError> {
        let (connector, operation) = self.plan.notices.call.value.split_once('.').unwrap_or_default();
        let time = |at: Timestamp| Value::from(at.to_string());
        let data = Value::map([
            ("connector", Value::from(connector)),
            ("operation", Value::from(operation)),
            ("input", input),
            ("to", Value::from(&*notice.to)),
            ("kind", Value::from(notice.kind.word())),
            ("open", Value::Int(i64::try_from(notice.last.open).unwrap_or(i64::MAX))),
            ("at", time(notice.last.at)),
            ("until", time(notice.last.until)),
            ("raised_until", time(notice.last.raised_until)),
        ]);
        let body = Body::Event(Event { name: "notice.due".into(), data });
        // Two nodes that decide from the same state send the same message, which counts once.
        let envelope = Envelope::from_schedule(entity.clone(), format!("due:{seq}"), body, now);
        let envelope = Envelope { remember_ms: Some(REMEMBER_MS), ..envelope };
        self.host.deliver(envelope, Priority::INSIDE).await.map(drop)
    }
}

/// Converts an exception; `None` if an older version opened it and its time is not known.
fn to_open(exception: api::ExceptionInfo, now: Timestamp) -> Option<OpenException> {
    let entity = EntityId::parse(&exception.entity).ok()?;
    let opened_at = Timestamp::parse(exception.opened_at.as_deref()?)?;
    let since = exception.first_opened_at.as_deref().and_then(Timestamp::parse).unwrap_or(opened_at);
    let amount = exception.amount.and_then(|money| {
        let value = ExactDecimal(Value::parse_decimal(&money.value)?);
        Some(Amount { value, currency: money.currency.into() })
    });
    // A notice shows only the start of a summary.
    let summary = match exception.summary.strip_suffix(crate::rollbacks::RESTORE_WARNING) {
        Some(problem) => format!("after a restore, first check whether this is settled: {problem}"),
        None => exception.summary.clone(),
    };
    let snoozed_until = exception.triage.and_then(|triage| Timestamp::parse(&triage.snoozed_until?));
    Some(OpenException {
        process: entity.kind().to_owned(),
        key: entity.key().to_owned(),
        number: exception.id.rsplit_once('#')?.1.parse().ok()?,
        class: exception.class,
        summary,
        amount,
        is_snoozed: snoozed_until.is_some_and(|until| until > now),
        opened_at,
        since,
    })
}

/// Reads a team's last notice from the fields of its entity.
fn read_last(state: &State) -> LastNotice {
    let text = |field: &str| state.field(&format!("last.{field}")).and_then(Value::as_text);
    let time = |field: &str| text(field).and_then(Timestamp::parse).unwrap_or_default();
    let open = match state.field("last.open") {
        Some(Value::Int(open)) => u64::try_from(*open).unwrap_or_default(),
        _ => 0,
    };
    LastNotice { open, at: time("at"), until: time("until"), raised_until: time("raised_until") }
}

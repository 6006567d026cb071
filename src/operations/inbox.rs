//! The inbox of the operations API: exceptions grouped by cause, and their triage.
//!
//! Amounts come from the rules of the month-end close, so that the inbox and the close cannot disagree.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use syncline_actors::document::parse_duration;
use syncline_actors::envelope::Action;
use syncline_actors::id::EntityId;
use syncline_actors::inbox::{Amounts, CauseTotals, InboxOverview, OverviewQuery, RowSortKey};
use syncline_actors::outbox::ExceptionFilter;
use syncline_actors::time::Timestamp;
use syncline_actors::triage::{Snooze, TriageChange};
use syncline_api::{
    self as api, ExceptionQuery, MessageOutcome, NOBODY, Operate as _, OperateInbox, Principal, Refusal,
    TriageRequest,
};
use syncline_routing::inbox::{collect_rows, read_overview};
use tokio::time::timeout;

use super::{OperationsService, parse_exception_id, query_checks, store_refusal, view};

/// Maximum number of causes in an answer.
const GROUPS: usize = 50;

/// The longest time for which the status of its frame delays a page.
const STATUS_WITHIN: Duration = Duration::from_secs(1);

/// Ends a snooze.
const NOW: &str = "now";

#[syncline_macros::async_impl]
impl OperateInbox for OperationsService {
    async fn inbox(
        &self,
        who: &Principal,
        query: &ExceptionQuery,
        rows: usize,
    ) -> Result<api::Inbox, Refusal> {
        let (now, query) = (self.clock.now(), query.clone().resolve_me(who));
        let after = query.after.as_deref().map(parse_place).transpose()?;
        let query = ExceptionQuery { after: None, ..query };
        let asked = OverviewQuery {
            filter: self.to_filter(&query, now)?,
            person: self.to_person(&who.0),
            now,
            rows,
            after,
        };
        let _turn = self.readers.acquire().await;
        let overview = self.count_visible(asked).await?;
        if overview.matched == 0 {
            query_checks::check_names(&query, self.host().catalog(), self.ingress.sources())?;
        }
        Ok(api::Inbox { as_of: now.to_string(), ..self.show_groups(overview, rows).await })
    }

    async fn triage(&self, who: &Principal, ask: TriageRequest) -> Result<MessageOutcome, Refusal> {
        let (entity, exception) = parse_exception_id(&ask.id)?;
        let mut change = read_change(ask, who, self.clock.now())?;
        let state = self.load_state(&entity).await?;
        change.assignee = change.assignee.map(|name| self.to_person(&name).into());
        if matches!(change.snooze, Some(Snooze::Until(_))) {
            self.check_snooze(who, &entity, &state, exception)?;
        }
        self.intervene(who, &entity, &state, "", Action::Triage { exception, change }).await
    }

    fn suggest_assignees(&self, name: &str) -> Option<Vec<String>> {
        let people = self.host().catalog().people();
        let is_known = people.find(name).is_some() || self.guard.find_owner(|owner| owner == name).is_some();
        let knows_nobody = people.is_empty() && (self.guard.is_open() || self.guard.sign_on().is_some());
        (!is_known && !knows_nobody).then(|| people.list_names().into_iter().map(str::to_owned).collect())
    }

    async fn load_columns(&self, ids: &[String]) -> Result<Vec<api::RecordColumns>, Refusal> {
        self.collect_columns(ids).await
    }

    async fn read_status(&self, with_counts: bool) -> api::ConsoleStatus {
        let count = async { if with_counts { self.count_by_process().await } else { BTreeMap::new() } };
        let (exceptions, connectors, backlogs) = futures::future::join3(
            timeout(STATUS_WITHIN, count),
            timeout(STATUS_WITHIN, self.connectors()),
            timeout(STATUS_WITHIN, self.list_backlogs()),
        )
        .await;
        let mut stopped = connectors.ok().and_then(Result::ok).map_or_default(|page| page.items);
        stopped.retain(|connector| {
            let needs_person = connector.sign_in.as_ref().is_some_and(api::SignInStatus::needs_person);
            connector.paused || connector.breaker != "closed" || needs_person
        });
        let mut backlogs = backlogs.ok().and_then(Result::ok).unwrap_or_default();
        backlogs.retain(api::BacklogInfo::needs_attention);
        let faults = self.deployments.faults.get().cloned().unwrap_or_default();
        api::ConsoleStatus { exceptions: exceptions.unwrap_or_default(), stopped, backlogs, faults }
    }
}

impl OperationsService {
    /// Counts the exceptions that are not snoozed. For a limited viewer that would load records, so none are counted.
    async fn count_by_process(&self) -> BTreeMap<String, u64> {
        if self.viewer.is_some() {
            return BTreeMap::new();
        }
        // No process has this name, so nothing is grouped.
        let filter = ExceptionFilter { kind: Some(String::new()), ..ExceptionFilter::default() };
        let counted = self
            .count_visible(OverviewQuery { filter, now: self.clock.now(), ..OverviewQuery::default() })
            .await;
        counted.unwrap_or_default().kinds.into_iter().map(|(name, count)| (name.to_string(), count)).collect()
    }

    /// Counts and groups the exceptions that the caller may see.
    async fn count_visible(&self, query: OverviewQuery) -> Result<InboxOverview, Refusal> {
        if self.viewer.is_none() && query.filter.tag.is_none() {
            let overview = read_overview(&self.router, &self.exceptions, &self.journal, &query).await;
            return overview.map_err(|error| store_refusal(&error));
        }
        let parts = collect_rows(self.host(), &self.exceptions, &self.journal).await;
        let parts = parts.map_err(|error| store_refusal(&error))?;
        let ids = parts.iter().flat_map(|rows| rows.values()).map(|row| &row.entity).collect();
        let hidden = self.find_hidden(ids).await?;
        let count = move || {
            let rows = parts.iter().flat_map(|rows| rows.values());
            InboxOverview::of(rows.filter(|row| !hidden.contains(&row.entity)), &query)
        };
        tokio::task::spawn_blocking(count).await.map_err(|error| Refusal::Broken(error.to_string()))
    }

    async fn show_groups(&self, overview: InboxOverview, rows: usize) -> api::Inbox {
        let mut groups = Vec::with_capacity(overview.groups.len());
        let more_groups = overview.more_groups + overview.groups.len().saturating_sub(GROUPS) as u64;
        for group in overview.groups.into_iter().take(GROUPS) {
            groups.push(self.show_group(group, rows).await);
        }
        let by_name = |counts: BTreeMap<Arc<str>, u64>| {
            counts.into_iter().map(|(name, count)| (name.to_string(), count)).collect()
        };
        api::Inbox {
            matched: overview.matched,
            amounts: show_amounts(&overview.amounts),
            oldest: overview.oldest.map(|oldest| oldest.to_string()),
            views: api::InboxViews {
                all: overview.counts.all,
                mine: overview.counts.mine,
                unassigned: overview.counts.unassigned,
                snoozed: overview.counts.snoozed,
            },
            owners: by_name(overview.owners),
            processes: by_name(overview.kinds),
            groups,
            more_groups,
            as_of: String::new(),
        }
    }

    async fn show_group(&self, group: CauseTotals, rows: usize) -> api::CauseGroup {
        let next = group.rows.last().filter(|_| group.rows.len() == rows && group.count > rows as u64);
        let next = next.map(|row| format!("{}:{}", row.since().0, row.id()));
        let items = self.show_exceptions(&group.rows).await;
        api::CauseGroup {
            key: group.of.key(),
            cause: items.first().map_or_else(|| group.of.cause.to_string(), |first| first.cause.clone()),
            title: group.rows.first().map_or_default(|row| self.title_cause(row)),
            process: group.of.kind.to_string(),
            class: group.of.class.word().to_owned(),
            owners: group.owners.iter().map(ToString::to_string).collect(),
            count: group.count,
            amounts: show_amounts(&group.amounts),
            oldest: group.oldest.to_string(),
            items,
            next,
        }
    }
}

fn show_amounts(amounts: &Amounts) -> Vec<api::Money> {
    amounts.iter().map(|(currency, value)| view::to_api_money(currency, *value)).collect()
}

/// Parses the place after which a page of a group begins, as [`api::CauseGroup::next`] writes it.
fn parse_place(text: &str) -> Result<RowSortKey, Refusal> {
    let wrong =
        || Refusal::Malformed(format!("`after` is `{}`: send the `next` of a group", text.escape_debug()));
    let (since, id) = text.split_once(':').ok_or_else(wrong)?;
    let (entity, number): (EntityId, u64) = parse_exception_id(id).map_err(|_odd| wrong())?;
    Ok((Timestamp(since.parse().map_err(|_odd| wrong())?), entity, number))
}

fn read_change(ask: TriageRequest, who: &Principal, now: Timestamp) -> Result<TriageChange, Refusal> {
    let snooze = ask.snooze.as_deref().map(|text| read_snooze(text.trim(), now)).transpose()?;
    let assignee = ask.assignee.map(|name| match name.trim() {
        NOBODY => Arc::default(),
        api::ME => Arc::from(&*who.0),
        name => Arc::from(name),
    });
    let tags = |tags: Vec<String>| tags.iter().map(|tag| Arc::from(tag.trim())).collect();
    Ok(TriageChange {
        assignee,
        snooze,
        tagged: tags(ask.tag),
        untagged: tags(ask.untag),
        comment: ask.comment.map(|text| Arc::from(text.trim())),
    })
}

fn read_snooze(text: &str, now: Timestamp) -> Result<Snooze, Refusal> {
    if text == NOW {
        return Ok(Snooze::End);
    }
    let until = Timestamp::parse_date(text).or_else(|| Some(now.plus(parse_duration(text).ok()?)));
    until.map(Snooze::Until).ok_or_else(|| {
        let given = text.escape_debug();
        Refusal::Malformed(format!(
            "`snooze` is `{given}`: write a date, a time, a duration such as `2d`, or `now`"
        ))
    })
}

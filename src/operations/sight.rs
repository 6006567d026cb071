//! Hides the records that a caller may not see. Such a record does not exist for them: it is in no list and in no sum.

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;

use futures::future::try_join_all;
use syncline_actors::activity::OPERATION;
use syncline_actors::approval::APPROVAL;
use syncline_actors::entity::State;
use syncline_actors::id::EntityId;
use syncline_actors::letter::XREF;
use syncline_actors::matching::{RECORD_LIST, RECORD_SYNC};
use syncline_actors::outbox::ExceptionRow;
use syncline_actors::process::BUILTIN;
use syncline_actors::process::record::RECORD_BRAKE;
use syncline_actors::rights::{ActionKind, Sight};
use syncline_actors::value::Value;
use syncline_api::{Principal, Refusal};
use syncline_host::{BALANCE, DEPLOYMENT, POLL, QUARANTINE, RECONCILE, UPKEEP};
use syncline_journal::{ExceptionFilter, JournalHead, next_page_start};
use syncline_model::builtin::{SYSTEM_CHANGE, TIE_OUT_CAUSE};

use super::rights::Intent;
use super::{OperationsService, not_found, store_refusal, to_refusal};

/// Number of records that are loaded at the same time.
pub(super) const AT_ONCE: usize = 32;

/// Minimum number of rows read from the store at once, since many of them may be hidden.
const PAGE_MIN: usize = 200;

/// A caller who may not see all records.
#[derive(Debug, Default)]
pub struct LimitedViewer {
    /// `None` if the caller is not known.
    who: Option<Principal>,
    /// How much the caller sees of each process. Processes that are not listed are hidden.
    sights: BTreeMap<String, Sight>,
}

/// Returns the most that a limited viewer sees of a process. Built-in processes repeat the data of others, unless they are known not to.
fn find_widest_sight(process: &str) -> Sight {
    match process {
        BALANCE | DEPLOYMENT | UPKEEP | SYSTEM_CHANGE | "connection" | "statement_chain" => Sight::Everything,
        APPROVAL | OPERATION | POLL | QUARANTINE | RECONCILE | RECORD_BRAKE | RECORD_LIST | RECORD_SYNC
        | TIE_OUT_CAUSE | XREF => Sight::PerRecord,
        _ if BUILTIN.contains(&process) => Sight::Nothing,
        _ => Sight::Everything,
    }
}

impl OperationsService {
    /// Returns a copy of the service that shows only the records that `who` may see; `None` if `who` may see everything.
    pub(super) fn limit_to(&self, who: Option<&Principal>) -> Option<Self> {
        if !self.rights.limits_sight() {
            return None;
        }
        let Some(who) = who else { return Some(Self { viewer: Some(Arc::default()), ..self.clone() }) };
        let names = self.host().catalog().names().into_iter();
        let mut sights: BTreeMap<_, _> =
            names.map(|name| (name.to_owned(), self.rights.find_sight(who, name))).collect();
        if sights.values().all(|sight| *sight == Sight::Everything) {
            return None;
        }
        for (process, sight) in &mut sights {
            *sight = find_widest_sight(process).min(*sight);
        }
        Some(Self {
            viewer: Some(Arc::new(LimitedViewer { who: Some(who.clone()), sights })),
            ..self.clone()
        })
    }

    /// Returns how much of a process the caller sees.
    pub(super) fn find_sight(&self, process: &str) -> Sight {
        let Some(viewer) = &self.viewer else { return Sight::Everything };
        viewer.sights.get(process).copied().unwrap_or(Sight::Nothing)
    }

    /// Returns true if the caller sees every record of a process, and so its sums.
    pub(super) fn sees_process(&self, process: &str) -> bool {
        self.find_sight(process) == Sight::Everything
    }

    /// Refuses a caller who does not see every record of a process.
    pub(super) fn check_sees_process(&self, process: &str) -> Result<(), Refusal> {
        if self.sees_process(process) {
            return Ok(());
        }
        Err(Refusal::Forbidden(format!(
            "this covers all records of the process `{process}`, and the rights hide some or all of them"
        )))
    }

    /// Returns true if the caller sees every record that a source sends to. A message that was not understood may be about any of them.
    pub(super) fn sees_source(&self, name: &str) -> bool {
        self.viewer.is_none()
            || self.ingress.sources().find(|source| *source.name == *name).is_some_and(|source| {
                let mut sends = source.messages.values().flat_map(|rule| &rule.send);
                sends.all(|send| self.sees_process(&send.process.value))
            })
    }

    /// Returns true if the caller may see an entity. Loads it only if the answer depends on it.
    pub(super) async fn sees(&self, id: &EntityId) -> Result<bool, Refusal> {
        match self.find_sight(id.kind()) {
            Sight::PerRecord => Ok(self.load_visible(id).await?.is_some()),
            sight => Ok(sight == Sight::Everything),
        }
    }

    /// Refuses a hidden entity like one that does not exist.
    pub(super) async fn check_sees(&self, id: &EntityId) -> Result<(), Refusal> {
        if self.sees(id).await? { Ok(()) } else { Err(not_found(id)) }
    }

    /// Refuses a message to a built-in entity that is hidden from `who`. For other entities, the rules themselves do that.
    pub(crate) async fn check_sees_builtin(
        &self,
        who: &Principal,
        id: &EntityId,
        state: &State,
    ) -> Result<(), Refusal> {
        if find_widest_sight(id.kind()) == Sight::Everything {
            return Ok(());
        }
        let Some(limited) = self.limit_to(Some(who)) else { return Ok(()) };
        if limited.sees_state(id, state).await? {
            return Ok(());
        }
        Err(Refusal::Forbidden(format!("the rights hide {id} from `{}`", who.0)))
    }

    /// Returns the state of an entity; `None` if it does not exist or is hidden.
    pub(super) async fn load_visible(&self, id: &EntityId) -> Result<Option<State>, Refusal> {
        let Some(state) = self.router.state(id).await.map_err(|error| to_refusal(&error))? else {
            return Ok(None);
        };
        Ok(self.sees_state(id, &state).await?.then_some(state))
    }

    /// Returns true if the caller may see an entity in this state.
    pub(super) async fn sees_state(&self, id: &EntityId, state: &State) -> Result<bool, Refusal> {
        if !self.is_visible_itself(id, state) {
            return Ok(false);
        }
        let about = match id.kind() {
            _ if self.viewer.is_none() => None,
            APPROVAL => state.field("to"),
            OPERATION => state.field("about"),
            QUARANTINE => state.field("subject"),
            _ => None,
        };
        // It may also be about a connector, or about the node.
        let about = about.and_then(|about| EntityId::parse(about.as_text()?).ok());
        let Some(about) = about.filter(|about| self.host().catalog().newest(about.kind()).is_some()) else {
            return Ok(true);
        };
        if self.sees_process(about.kind()) {
            return Ok(true);
        }
        let state = self.router.state(&about).await.map_err(|error| to_refusal(&error))?;
        Ok(self.is_visible_itself(&about, &state.unwrap_or_default()))
    }

    /// Checks an entity without loading the record that it is about.
    fn is_visible_itself(&self, id: &EntityId, state: &State) -> bool {
        let sight = self.find_sight(id.kind());
        let who = self.viewer.as_ref().and_then(|viewer| viewer.who.as_ref());
        let (Sight::PerRecord, Some(who)) = (sight, who) else { return sight == Sight::Everything };
        let text = |name: &str| state.field(name).and_then(Value::as_text).unwrap_or_default();
        let sees_origin = match id.kind() {
            QUARANTINE => self.sees_source(text("source")),
            POLL => self.sees_source(id.local_key()),
            TIE_OUT_CAUSE => self.sees_process(text("process")),
            RECONCILE => self.sees_process(text("kind")),
            RECORD_BRAKE | RECORD_LIST | RECORD_SYNC => {
                self.sees_process(id.key().split(':').next().unwrap_or_default())
            }
            XREF => {
                // Its key is `[@region:]system:process:id`.
                let process = id.key().split(':').nth(1 + usize::from(id.region().is_some()));
                self.sees_process(process.unwrap_or_default())
            }
            _ => true,
        };
        sees_origin
            && self.rights.check_rules(who, id, state, &Intent::new(ActionKind::See, "", None)).is_ok()
    }

    /// Returns those of `ids` that the caller may not see.
    pub(super) async fn find_hidden(&self, mut ids: Vec<&EntityId>) -> Result<HashSet<EntityId>, Refusal> {
        ids.retain(|id| !self.sees_process(id.kind()));
        ids.dedup();
        let mut hidden = HashSet::new();
        for some in ids.chunks(AT_ONCE) {
            let checks: Vec<_> = some.iter().map(|id| self.sees(id)).collect();
            let answers = try_join_all(checks).await?;
            hidden.extend(
                some.iter().zip(answers).filter(|(_, sees)| !sees).map(|(id, _)| EntityId::clone(id)),
            );
        }
        Ok(hidden)
    }

    /// Returns a page of the visible exceptions, and where the next begins. That place never names a hidden record.
    pub(super) async fn read_visible_exceptions(
        &self,
        filter: &ExceptionFilter,
    ) -> Result<(Vec<ExceptionRow>, Option<String>), Refusal> {
        let mut part = ExceptionFilter { limit: self.widen_page(filter.limit), ..filter.clone() };
        let mut visible = Vec::new();
        loop {
            let rows = self.journal.exceptions(&part).await.map_err(|error| store_refusal(&error))?;
            part.after = next_page_start(&part, &rows);
            let ids = rows.iter().map(|row| &row.entity).collect();
            let hidden = self.find_hidden(ids).await?;
            visible.extend(rows.into_iter().filter(|row| !hidden.contains(&row.entity)));
            visible.truncate(filter.limit);
            let next = next_page_start(filter, &visible);
            if next.is_some() || part.after.is_none() {
                return Ok((visible, next));
            }
        }
    }

    /// Returns the first `limit` visible entities of a process after a key.
    pub(super) async fn read_visible_heads(
        &self,
        kind: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<JournalHead>, Refusal> {
        let (mut visible, mut after, page) = (Vec::new(), after.map(str::to_owned), self.widen_page(limit));
        while visible.len() < limit && self.find_sight(kind) != Sight::Nothing {
            let heads = self
                .journal
                .heads(kind, after.as_deref(), page)
                .await
                .map_err(|error| store_refusal(&error))?;
            after = heads.last().filter(|_| heads.len() == page).map(|last| last.entity.key().to_owned());
            let ids = heads.iter().map(|head| &head.entity).collect();
            let hidden = self.find_hidden(ids).await?;
            visible.extend(heads.into_iter().filter(|head| !hidden.contains(&head.entity)));
            if after.is_none() {
                break;
            }
        }
        visible.truncate(limit);
        Ok(visible)
    }

    fn widen_page(&self, limit: usize) -> usize {
        if self.viewer.is_some() { limit.max(PAGE_MIN) } else { limit }
    }
}

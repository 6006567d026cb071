//! Takes back what a source or a period has overwritten in master data. The records then send the earlier values to all their systems.

use std::ops::Range;

use syncline_actors::approval::ProposedChange;
use syncline_actors::decide::{ReplacedValue, UndoSearch};
use syncline_actors::decision::Verdict;
use syncline_actors::entity::State;
use syncline_actors::envelope::{Body, Command};
use syncline_actors::id::EntityId;
use syncline_actors::process::Process;
use syncline_actors::process::record::RESTORE;
use syncline_actors::sender;
use syncline_actors::time::Timestamp;
use syncline_actors::value::{SmolStr, Value};
use syncline_api::{Page, Principal, Refusal, UndoRequest, UndoneValue};
use syncline_base::codec;
use syncline_base::deliver::{Deliver as _, Priority};

use super::activity::read_time;
use super::{ChangeRequest, OperationsService, paging, store_refusal, to_refusal};

/// Number of records, and of journal entries, that are read at a time.
const PAGE: usize = 200;

type Replaced = (SmolStr, ReplacedValue, bool);

impl OperationsService {
    /// Lists the overwritten values in the next records of a process, and restores them if the request has a reason.
    pub(super) async fn undo_page(
        &self,
        who: &Principal,
        kind: &str,
        ask: &UndoRequest,
    ) -> Result<Page<UndoneValue>, Refusal> {
        let period = self.check_undo(kind, ask)?;
        let entities = if let Some(key) = &ask.key {
            vec![EntityId::new(kind, key).map_err(|error| Refusal::Malformed(error.to_string()))?]
        } else {
            let heads = self.journal.heads(kind, ask.after.as_deref(), PAGE).await;
            heads.map_err(|error| store_refusal(&error))?.into_iter().map(|head| head.entity).collect()
        };
        let (mut items, mask) = (Vec::new(), self.mask());
        for entity in &entities {
            let state = self.load_state(entity).await?;
            if !state.has_begun() || state.ending.is_some() {
                continue;
            }
            let process = self.require_process(entity, &state)?;
            let replaced =
                self.search_journal(process, entity, ask.source.as_deref(), period.clone()).await?;
            let (done, problem) = match &ask.reason {
                Some(reason) => match self.restore_values(who, reason, (entity, &state), &replaced).await {
                    Ok(done) => (done, String::new()),
                    Err(Refusal::Conflict(why) | Refusal::Forbidden(why)) => ("refused", why),
                    Err(other) => return Err(other),
                },
                None => ("restorable", String::new()),
            };
            for (field, ReplacedValue { before, written }, is_untouched) in replaced {
                let show = |value: &Value| {
                    if value.is_null() {
                        String::new()
                    } else {
                        mask.redact_at(&field, value).to_plain_text()
                    }
                };
                let status = match before {
                    None => "history_gone",
                    Some(_) if is_untouched => done,
                    Some(_) => "edited_since",
                };
                items.push(UndoneValue {
                    entity: entity.to_string(),
                    field: field.to_string(),
                    before: before.as_ref().map_or_default(show),
                    written: show(&written),
                    status: status.to_owned(),
                    problem: if status == done { problem.clone() } else { String::new() },
                });
            }
        }
        let next = entities.last().filter(|_| entities.len() == PAGE).map(|last| last.key().to_owned());
        Ok(Page { items, next })
    }

    /// Checks the process and the source of a request, and returns its period.
    fn check_undo(&self, kind: &str, ask: &UndoRequest) -> Result<Range<Timestamp>, Refusal> {
        self.check_sees_process(kind)?;
        let process = self.host().catalog().newest(kind).filter(|process| process.is_master_data);
        let process = process.ok_or_else(|| {
            Refusal::NotFound(format!("`{}` is no process with `record`", kind.escape_debug()))
        })?;
        let systems = process
            .subscribers
            .iter()
            .filter(|known| !known.system.contains(':'))
            .map(|known| &*known.system);
        let known: std::collections::BTreeSet<&str> =
            systems.chain(self.ingress.sources().map(|source| &*source.name)).collect();
        if let Some(source) = ask.source.as_deref().filter(|source| !known.contains(source)) {
            let known = Vec::from_iter(known).join(", ");
            return Err(Refusal::Malformed(format!(
                "`source` is `{}`: write one of {known}",
                source.escape_debug()
            )));
        }
        if ask.reason.as_deref().is_some_and(|reason| reason.trim().is_empty()) {
            return Err(Refusal::Malformed(
                "`reason` is empty: say why the values are taken back".to_owned(),
            ));
        }
        let now = self.clock.now();
        let (since, until) =
            (read_time("since", Some(&ask.since), now)?, read_time("until", ask.until.as_deref(), now)?);
        let period = since.unwrap_or(now)..until.unwrap_or(now);
        if period.is_empty() {
            return Err(Refusal::Malformed(format!(
                "the period from {} to {} is empty",
                period.start, period.end
            )));
        }
        Ok(period)
    }

    async fn search_journal(
        &self,
        process: &Process,
        entity: &EntityId,
        source: Option<&str>,
        period: Range<Timestamp>,
    ) -> Result<Vec<Replaced>, Refusal> {
        let (mut search, mut next) = (UndoSearch::new(process, source, period), Some(1));
        while let Some(from) = next {
            let part = paging::read_frames(&*self.journal, entity, from, PAGE)
                .await
                .map_err(|error| store_refusal(&error))?;
            for frame in &part.frames {
                search.add(
                    &codec::decode_record(frame)
                        .map_err(|error| Refusal::Broken(format!("{entity}: {error}")))?,
                );
            }
            next = part.next.filter(|_| !part.frames.is_empty());
        }
        Ok(search.finish().collect())
    }

    /// Sends a record its earlier values in the name of `who`. Returns the status of those values.
    async fn restore_values(
        &self,
        who: &Principal,
        reason: &str,
        (entity, state): (&EntityId, &State),
        replaced: &[Replaced],
    ) -> Result<&'static str, Refusal> {
        let known = replaced.iter().filter(|(.., is_untouched)| *is_untouched);
        let known: Vec<_> = known
            .filter_map(|(path, value, _)| Some((path.clone(), value.before.clone()?, value.written.clone())))
            .collect();
        if known.is_empty() {
            return Ok("restored");
        }
        let data = Value::map([
            ("values", Value::map(known.iter().map(|(path, before, _)| (path.clone(), before.clone())))),
            ("expect", Value::map(known.into_iter().map(|(path, _, written)| (path, written)))),
            ("reason", Value::from(reason)),
        ]);
        let request = ChangeRequest { who, reason, key: None, shown: None };
        let change = ProposedChange::Command { name: RESTORE.into(), data: data.clone() };
        if self.approvals.admit_change(request, (entity, state), &change).await?.is_some() {
            return Ok("proposed");
        }
        let (source, id) = (sender::name(sender::API, &who.0), format!("undo@{}", state.seq));
        let envelope = self.build_envelope(
            (entity, state),
            (&source, &id),
            Body::Command(Command { name: RESTORE.into(), data }),
        );
        match self
            .router
            .deliver(envelope, Priority::INSIDE)
            .await
            .map_err(|error| to_refusal(&error))?
            .answer
            .verdict
        {
            Verdict::Rejected(why) => Err(Refusal::Conflict(why.to_string())),
            _ => Ok("restored"),
        }
    }
}

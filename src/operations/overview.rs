//! Shows a record at a glance: its way through the process, and its counterparts in other systems.

use std::sync::Arc;

use syncline_actors::decide::list_head;
use syncline_actors::decision::Change;
use syncline_actors::entity::State;
use syncline_actors::id::EntityId;
use syncline_actors::mask::Redactor;
use syncline_actors::process::route::list_steps;
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;
use syncline_api::{HeadInfo, Operate as _, RecordOverview, Refusal, RouteStepInfo, to_raw_json};
use syncline_base::codec;

use super::{OperationsService, masking, paging, store_refusal};

/// Number of records read from the start and from the end of a history to learn when steps were reached.
const READ: u64 = 150;

impl OperationsService {
    /// Returns the overview of an entity.
    pub(super) async fn show_overview(&self, id: &EntityId) -> Result<RecordOverview, Refusal> {
        let entity = self.entity(id).await?;
        let state = self.load_state(id).await?;
        let Some(process) = self.host().catalog().find_governing(id.kind(), state.version) else {
            let title = id.kind().to_owned();
            return Ok(RecordOverview {
                title,
                route: Vec::new(),
                head: Vec::new(),
                records: Vec::new(),
                copies: Vec::new(),
                entity,
            });
        };
        let visited = self.list_visited(id, &state).await?;
        let route = list_steps(process, &state, &visited).into_iter().map(|step| RouteStepInfo {
            state: step.state.to_string(),
            progress: step.progress.word().to_owned(),
            at: step.entered_at.map(|at| at.to_string()),
        });
        let route = route.collect();
        let mask = self.mask();
        let hide = Redactor::new(&mask, &self.find_masked(&mask, id, &state).await);
        let state = masking::mask_state(&hide, state);
        let copies = self.list_copies(process, &state, &|value| hide.redact_value(&mask.redact(value)));
        let head = list_head(process, id, &state, self.clock.now()).into_iter().map(|(label, value)| {
            HeadInfo { label, links: self.list_links(&value), value: to_raw_json(&value) }
        });
        let records = self.systems.list_records(process, &state);
        Ok(RecordOverview {
            title: process.title.clone(),
            route,
            head: head.collect(),
            records,
            copies,
            entity,
        })
    }

    /// Returns the ids in a value that is the id of an entity or a list of such ids; else none.
    pub(super) fn list_links(&self, value: &Value) -> Vec<String> {
        let read = |value: &Value| {
            let id = EntityId::parse(value.as_text()?).ok()?;
            let catalog = self.host().catalog();
            catalog.newest(id.kind()).and_then(|_| Some(catalog.locate(id)?.to_string()))
        };
        let values = value.as_list().unwrap_or_else(|| std::slice::from_ref(value));
        values.iter().map(read).collect::<Option<_>>().unwrap_or_default()
    }

    /// Returns the states that an entity has entered, in order. Of a long history only its beginning and its end are read.
    async fn list_visited(
        &self,
        id: &EntityId,
        state: &State,
    ) -> Result<Vec<(Arc<str>, Timestamp)>, Refusal> {
        let _turn = self.readers.acquire().await;
        let mut visited = Vec::new();
        let mut next = 1;
        for from in [1, state.seq.saturating_sub(READ - 1)] {
            if next > state.seq {
                break;
            }
            let limit = usize::try_from(READ).unwrap_or(usize::MAX);
            let part = paging::read_frames(&*self.journal, id, from.max(next), limit).await;
            for frame in part.map_err(|error| store_refusal(&error))?.frames {
                let record = codec::decode_record(&frame)
                    .map_err(|error| Refusal::Broken(format!("{id}: {error}")))?;
                next = record.seq + 1;
                let entered = record.changes.iter().filter_map(|change| match change {
                    Change::Entered { state } => Some((state.clone(), record.envelope.at)),
                    _ => None,
                });
                visited.extend(entered);
            }
        }
        Ok(visited)
    }
}

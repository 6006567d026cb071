//! Shows a record of master data as each of its systems has it.

use std::collections::BTreeMap;

use syncline_actors::decide::recall_copy;
use syncline_actors::decision::ExceptionClass;
use syncline_actors::entity::State;
use syncline_actors::matching::list_ids;
use syncline_actors::matching::plan::flatten;
use syncline_actors::process::Process;
use syncline_actors::value::Value;
use syncline_api::RecordCopy;

use crate::OperationsService;

impl OperationsService {
    /// Returns the record's own values, and then those of each system that is remembered. `state` is masked, except for that memory.
    pub(crate) fn list_copies(
        &self,
        process: &Process,
        state: &State,
        hide: &dyn Fn(&Value) -> Value,
    ) -> Vec<RecordCopy> {
        let to_texts = |fields: &Value| -> BTreeMap<String, String> {
            let filled = flatten(process, fields).into_iter().filter(|(_, value)| !value.is_null());
            filled.map(|(path, value)| (path, value.to_plain_text())).collect()
        };
        let mut own = to_texts(&state.fields);
        let to_copy = |(system, id): (&str, String)| {
            let (subscription, copy) = (process.find_subscription(system)?, recall_copy(state, system)?);
            let mut values = to_texts(&hide(&copy.fields));
            for path in own.keys().filter(|path| subscription.is_sent(path)) {
                values.entry(path.clone()).or_default();
            }
            let mut conflicts =
                state.exceptions.values().filter(|open| open.class == ExceptionClass::Conflict);
            let status = match state.origins.as_ref().and_then(|origins| origins.systems.get(system)) {
                _ if copy.is_gone => "deleted",
                _ if conflicts.any(|open| open.detail.get("by").and_then(Value::as_text) == Some(system)) => {
                    "conflict"
                }
                known => known.map_or("pending", |known| known.stand.word()),
            };
            let system = self.systems.find_title(system).unwrap_or_else(|| system.to_owned());
            Some(RecordCopy { system, id, status: status.to_owned(), values })
        };
        let mut copies: Vec<_> = list_ids(&state.fields).filter_map(to_copy).collect();
        if !copies.is_empty() {
            own.retain(|path, _| copies.iter().any(|copy| copy.values.contains_key(path)));
            copies.insert(
                0,
                RecordCopy { system: "Syncline".to_owned(), values: own, ..RecordCopy::default() },
            );
        }
        copies
    }
}

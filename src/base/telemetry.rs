//! All metrics with their units, labels and help texts, and the format of logs.
//!
//! Names follow the conventions of Prometheus: prefix `syncline_`, base units, the unit at the end, `_total` for counters. Labels contain
//! only names from the integration (sources, processes, connectors, …), never ids of entities or messages: those are in the logs and in
//! the journal.

mod archive;
mod catalog;
mod count;
mod disk;
pub mod exemplars;
mod gauges;
pub mod log;
mod metric;
mod process;
mod recorder;
pub mod sample;
pub mod scrape;
mod series;
#[cfg(test)]
mod tests;
pub mod trace;
pub mod zero;

pub use archive::{count_archive_failures, count_archived};
pub use catalog::find_labels;
#[doc(hidden)]
pub use count::record_key_refusal;
pub use count::{
    count_actor_panic, count_batch, count_drift, count_fenced, count_forwarded, count_ingress_event,
    count_intake, count_journaled, count_limit_reached, count_milestone, count_outdated,
    count_ownership_conflict, count_process_start, count_reconciled, count_renewal, count_replays,
    count_shard_moves, count_spans, count_wrong_token, record_answer_time, record_effect_attempt,
    record_effect_end, record_http_request, record_journal_call, record_process_end, record_step_duration,
    register_access,
};
#[doc(hidden)]
pub use disk::record_spool;
pub use disk::{measure_disk, record_flush};
pub use gauges::{BalanceGauges, ClusterGauges, ConnectorGauges, GaugeSnapshot, IntakeGauges, SloGauges};
#[doc(hidden)]
pub use process::{measure_process, render_process_metrics};
pub use recorder::Metrics;

//! Calls other systems: sends the effects that wait in the outbox and returns the outcomes to their entities.
//!
//! Each connector has its own task, so that a slow or dead system never slows another, and keeps to its contract: concurrency, rate,
//! circuit breaker, pauses. Effects wait in the store; memory holds a bounded part of them. An effect is sent at least once, always with
//! the same idempotency key, and never twice at a time; if a call may have been applied, the system is asked before it is repeated. The
//! outcome reaches the entity the same way as every message, and the effect stays in the store until the entity has recorded
//! it, so a crash in between loses nothing.

pub mod limits;
pub mod results;

mod attempt;
mod batch;
mod call_sink;
mod context;
mod control;
mod daily;
mod deps;
mod direct_read;
mod dispatcher;
mod key_health;
mod look_ahead;
mod lost_time;
mod party;
mod ready;
mod refill;
mod scheduler;
mod settle;
mod shards;
mod status;
mod turns;
mod watch;
mod work;
mod worker;

#[doc(hidden)]
pub use attempt::shapes::is_held_for_change;
#[doc(hidden)]
pub use call_sink::{CallSink, EndedCall};
pub use daily::ledger::CallLedger;
pub use deps::{DispatcherDeps, EpochLookup, NoopOutboxObserver, OutboxObserver};
pub use direct_read::DirectReadError;
pub use dispatcher::Dispatcher;
#[doc(hidden)]
pub use key_health::KeyState;
pub use lost_time::LOST_TIME;
pub use status::{BreakerState, ConnectorStatus, DailyStatus};
#[doc(hidden)]
pub use syncline_connector::fuzz;
pub use syncline_connector::http::{blobs, wire};
pub use syncline_connector::{
    Error, NoStates, OpenIdProvider, SignInAddress, SignInError, contract, queue, read_reference, registry,
    trial,
};
pub use syncline_journal::rollback::RollbackLog;
pub use watch::{WatchFinding, WatchSink, WatchVerdict};

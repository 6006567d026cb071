//! The intake: keeps verified requests in the store while their entities cannot take them, and delivers them later in order.
//!
//! ```text
//! request ─► gate ─┬─ nothing of its source waits ─► its entities; if they are busy ─┐
//!                  └─ else ─► writer: one write for a batch of requests ◄────────────┘
//!                                ├─► the source's queue in the store ─► drain ─► entities
//!                                └─ the store is away ─► spool on the disk ─► later, the queue
//! ```
//! A source has one queue in the whole cluster, so its backlog has one order. Every node adds to it, and the holder of one shard drains
//! it. That takes no lock: a batch is removed only after its messages are durable in their entities, which recognize duplicates.
//!
//! Requests are opaque bytes here. An [`IntakeReader`] turns them into messages.

mod deps;
mod drain;
mod gate;
mod payload;
mod pressure;
mod round;
mod sight;
mod source;
mod spool;
mod survey;
mod watch;
mod writer;

pub use deps::{IntakeDeps, IntakeReader, IntakeSite, IntakeStep, find_drain_shard, list_homes};
pub use source::{IntakeRefusal, SourceIntake};
pub use watch::{Intake, IntakeSource};

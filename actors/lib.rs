//! The pure domain of Syncline: decisions computed from values. No I/O, no clock, no async code.
//!
//! Start with [`decide::decide`]: it takes an entity's [`entity::State`], an [`envelope::Envelope`] and a [`process::Process`], and returns
//! a [`decision::Decision`]. Once the host has written that to the journal as a [`record::Record`], [`entity::State::fold`] applies it to
//! the state. The ractor actors are in `src/host`.
//!
//! Data, expressions and formats are the crates `syncline-model`, `syncline-expr` and `syncline-formats`, whose modules are re-exported
//! here. A crate that needs nothing else depends on them instead, so that an edit of a decision does not rebuild it.

mod commerce;
pub mod decide;
mod invoice;
mod order;
mod payment;
mod payout;
pub mod people;
pub mod process;
pub mod rehearse;
pub mod reports;
mod rules;
mod settlement;
pub mod stream;
#[cfg(test)]
mod testing;
pub mod view;

pub use people::{activity, inbox, notice, rights};
pub use process::{field_path, matching, migration};
pub use rehearse::{cases, whatif};
pub use reports::{close, figures, slo};
pub use syncline_expr::{self as expr, mapping, reading, subscription, text_template};
pub use syncline_formats::{self as format, schema};
#[doc(hidden)]
pub use syncline_model::builtin::calls;
pub use syncline_model::builtin::{approval, blob, letter, quarantine};
pub use syncline_model::document::table;
pub use syncline_model::entity::search;
pub use syncline_model::people::{sender, triage};
pub use syncline_model::placement::lease;
pub use syncline_model::time::{clocks, retry, schedule};
pub use syncline_model::value::mask;
pub use syncline_model::{
    budget, class, decision, document, entity, envelope, hash, id, money, outbox, ownership, placement,
    record, time, value,
};

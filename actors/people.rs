//! People at work: their rights, their inbox, the notices that they get, and the audit trail of their actions.

pub mod activity;
pub mod inbox;
pub mod notice;
pub mod rights;

pub use syncline_model::people::{Owner, People};

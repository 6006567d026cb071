//! The ways in which messages arrive, one module for each. `admission` and `body` limit those that arrive by HTTP.

pub(crate) mod admission;
pub mod batch;
pub(crate) mod body;
pub(crate) mod command;
pub mod poll;
mod queue;
pub(crate) mod watch;
pub(crate) mod webhook;

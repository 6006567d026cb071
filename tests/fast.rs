//! Tests of one part or one command each.
//!
//! `cargo test --test fast delivery::` runs one module.
#![expect(clippy::unwrap_used, reason = "a test that cannot go on ends there")]

mod cli;
mod deploy;
mod docs;
mod fuzz;
mod governance;
mod new_system;
mod operator;
mod tidy;
mod tutorial;
mod vendor_calls;

//! Tests that take long or have the machine to themselves: stores, real nodes and clusters that are killed, cut off and loaded.
//!
//! `cargo test --test slow partition::` runs one module.
#![expect(clippy::unwrap_used, reason = "a test that cannot go on ends there")]

#[path = "../src/cluster/tests/authority.rs"]
mod authority;
mod processes;
#[path = "../src/journal/tests/server.rs"]
mod server;

mod broken_config;
mod browser;
mod business;
mod cluster;
mod instructions;
mod kill;
mod load_node;
mod node;
mod partition;
mod sign_in;
mod sign_on;

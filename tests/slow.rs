//! Tests that take long or have the machine to themselves: stores, real nodes and clusters that are killed, cut off and loaded.
//!
//! `cargo test --test slow partition::` runs one module.
#![expect(clippy::unwrap_used, reason = "a test that cannot go on ends there")]

#[path = "transport/authority.rs"]
mod authority;
#[path = "journal/kit.rs"]
mod kit;
mod processes;
#[path = "redis/server.rs"]
mod server;

mod broken_config;
mod browser;
mod business;
mod cluster;
mod cluster_simulation;
mod instructions;
mod journal;
mod kill;
mod load;
mod load_node;
mod node;
mod partition;
mod redis;
mod sign_in;
mod sign_on;
mod transport;

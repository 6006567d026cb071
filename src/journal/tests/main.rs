//! Tests of every store: one suite, damage, power cuts, and real Redis servers.
#![expect(clippy::unwrap_used, reason = "a test that cannot go on ends there")]

mod journal;
mod kit;
mod redis;
mod server;

//! Tests the archive on both stores.
#![expect(clippy::unwrap_used, reason = "a test that cannot go on ends there")]

mod failures;
#[path = "../../journal/tests/kit.rs"]
mod kit;
mod laws;
mod model;
mod requests;
mod resting;
#[expect(dead_code, reason = "the journal's tests use the rest")]
#[path = "../../journal/tests/server.rs"]
mod server;
mod site;

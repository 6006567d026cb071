//! Tests of calls to other systems.
#![expect(clippy::unwrap_used, reason = "a test that cannot go on ends there")]

mod delivery;
mod delivery_http;

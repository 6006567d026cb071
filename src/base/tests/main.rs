//! Tests of the HTTP server.
#![expect(clippy::unwrap_used, reason = "a test that cannot go on ends there")]

mod serve;

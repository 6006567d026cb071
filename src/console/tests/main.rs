//! Tests of the pages and the API, against a fake node.
#![expect(clippy::unwrap_used, reason = "a test that cannot go on ends there")]

mod console;

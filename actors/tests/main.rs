//! Tests of the comparison of schemas, judged by a validator.
#![expect(clippy::unwrap_used, reason = "a test that cannot go on ends there")]

mod schema;

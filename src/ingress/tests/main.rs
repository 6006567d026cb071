//! Tests of incoming messages and their signatures.
#![expect(clippy::unwrap_used, reason = "a test that cannot go on ends there")]

mod ingress;
mod webhook_vectors;

//! Tests of a whole cluster in a simulated world.
#![expect(clippy::unwrap_used, reason = "a test that cannot go on ends there")]

mod cluster_simulation;

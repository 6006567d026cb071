//! Tests of gossip and of the transport between nodes, on simulated networks.
#![expect(clippy::unwrap_used, reason = "a test that cannot go on ends there")]

mod authority;
mod gossip;
mod transport;

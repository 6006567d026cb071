//! Failures specific to a remote store: it disappears, returns, is replaced by another server, or misreports
//! its durability.

mod cluster;
mod failover;
mod lease;
mod preflight;
mod restart;
mod share;
mod upgrade;

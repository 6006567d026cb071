//! Requests between two and three nodes, over an in-memory network and over TCP with mutual TLS.

mod calls;
mod net;
mod strangers;
mod trust;
mod world;

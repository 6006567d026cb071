//! HTTP: the requests and answers of calls, the client, and the addresses that it may call.

pub mod address;
pub mod blobs;
pub mod encode;
pub mod wire;

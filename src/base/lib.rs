//! The shared foundation of all other parts: clock, codec, settings, secrets, telemetry, the HTTP server with its guards, and the types that pages,
//! command line and node share. Knows nothing of entities at work.

pub mod api;
pub mod blobs;
pub mod clock;
pub mod codec;
pub mod config;
pub mod csv;
pub mod decision_link;
pub mod deliver;
pub mod folder;
pub mod guard;
pub mod opaque;
pub mod problem;
pub mod secret;
pub mod serve;
pub mod telemetry;
pub mod terminal;
pub mod unpack;
pub mod wildcard;

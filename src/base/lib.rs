//! The shared foundation of all other parts: clock, codec, settings, secrets, telemetry, and the HTTP server with its guards.
//! Knows nothing of entities at work.

pub mod blobs;
#[doc(hidden)]
pub mod braces;
pub mod clock;
pub mod codec;
pub mod config;
pub mod decision_link;
pub mod deliver;
pub mod file_lock;
pub mod folder;
pub mod guard;
pub mod intake;
pub mod jose;
pub mod opaque;
pub mod outcome;
pub mod problem;
pub mod secret;
pub mod serve;
pub mod telemetry;
pub mod terminal;
pub mod trust;
pub mod unpack;
pub mod variables;
pub mod wildcard;

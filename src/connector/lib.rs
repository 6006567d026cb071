//! Connectors: the contract of each system that Syncline calls, its credentials, and the client that makes one call.
//!
//! When a call is made, and how often, is the matter of `syncline-outbox`.

pub mod auth;
pub mod broker;
pub mod classify;
pub mod client;
pub mod contract;
pub mod database;
#[doc(hidden)]
pub mod fuzz;
pub mod http;
pub mod place;
pub mod queue;
pub mod registry;
pub mod trial;

mod cloud;
mod connectors;
mod error;
mod json;
mod openid;
mod resolve;
mod sign_in;

pub use auth::connection::NoStates;
pub use connectors::{ConnectorDeps, Connectors};
pub use error::Error;
pub use openid::OpenIdProvider;
pub use resolve::read_reference;
pub use sign_in::{SignInAddress, SignInError};

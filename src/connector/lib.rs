//! Connectors: the contract of each system that Syncline calls, its credentials, and the client that makes one call.
//!
//! When a call is made, and how often, is the matter of `syncline-outbox`.

#[doc(hidden)]
pub mod api_end;
pub mod auth;
pub mod batch;
pub mod classify;
pub mod client;
pub mod contract;
#[doc(hidden)]
pub mod fuzz;
pub mod http;
#[doc(hidden)]
pub mod key_sign;
pub mod protocol;
pub mod queue;
pub mod registry;
pub mod rehearse;
#[doc(hidden)]
pub mod shown;
pub mod step_cache;
pub mod step_run;
pub mod trial;

mod connectors;
mod error;
mod json;
mod openid;
mod resolve;

pub use auth::connection::NoStates;
pub use connectors::sign_in::{SignInAddress, SignInError};
pub use connectors::{ConnectorClients, ConnectorDeps};
pub use error::Error;
pub use openid::OpenIdProvider;
pub use openid::key_set::OpenIdKeySet;
#[doc(hidden)]
pub use resolve::check_settings;
pub use resolve::{find_address, read_reference};

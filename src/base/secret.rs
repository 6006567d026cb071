//! References to secrets. Settings, sources and connectors name the place of a secret, never the secret itself.
//!
//! `env:NAME` is an environment variable, `file:/path` a file (as mounted by an orchestrator). A replaced file or `.env`
//! takes effect within seconds, without a restart: see [`renew`].

pub mod private;
pub mod renew;

pub use crate::config::reference::{Error, SecretLookup, SecretRef, TOKEN_LENGTH_MIN, files, is_guessable};

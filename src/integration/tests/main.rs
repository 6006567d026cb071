//! Tests of reading integrations: broken files, damaged input for every parser, and the calls of the shipped connectors.
#![expect(clippy::unwrap_used, reason = "a test that cannot go on ends there")]

mod broken_config;
mod connector_cases;
mod functions;
mod fuzz;
mod roles;
mod vendor_calls;
mod versions;

/// This crate with all protocols, as the program uses it.
mod integration {
    pub(crate) use syncline_integration::*;

    pub(crate) fn read(files: &Files, prefix: &str) -> LoadOutcome {
        syncline_integration::read_with(files, prefix, syncline_protocols::PROTOCOLS)
    }
}

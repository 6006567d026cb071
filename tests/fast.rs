//! Tests of the command line, and of the shipped files and documents.

#[expect(dead_code, reason = "each program of tests uses a part of the kit")]
mod support;

mod cli;
mod deploy;
mod described;
mod docs;
mod governance;
mod new_system;
mod operator;
#[path = "releases/paths.rs"]
mod paths;
#[path = "releases/sample.rs"]
mod sample;
mod tidy;
#[path = "releases/traits.rs"]
mod traits;
mod tutorial;

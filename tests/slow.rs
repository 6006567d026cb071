//! Tests of whole nodes and clusters, which are also killed, cut off and loaded.

#[path = "../src/cluster/tests/authority.rs"]
#[expect(dead_code, reason = "shared with the tests of the transport")]
mod authority;
mod processes;
#[path = "../src/journal/tests/server.rs"]
#[expect(dead_code, reason = "shared with the tests of the journal")]
mod server;
#[expect(dead_code, reason = "each program of tests uses a part of the kit")]
mod support;

mod browser;
mod business;
mod cluster;
mod first_sync;
mod instructions;
mod kill;
mod load_node;
mod node;
mod package;
mod partition;
mod privacy;
mod sign_in;
mod sign_on;
mod spike;

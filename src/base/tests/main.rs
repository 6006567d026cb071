//! Tests of the HTTP server.

mod serve;

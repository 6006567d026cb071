//! Tests of the pages and the API, against a fake node.

mod console;

//! Tests of the comparison of schemas, judged by a validator.

mod schema;

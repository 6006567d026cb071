//! Tests of the comparison, through the pages that connectors return.

mod cases;
mod company;
mod histories;
mod rules;

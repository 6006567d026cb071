//! Reports computed from records and states: key figures, service levels and the month-end close.

pub mod close;
pub mod figures;
pub mod slo;

//! The records that a provider's settlement file begins, besides its payouts. Their files are in `config/packages/order-to-cash/processes`.
#![warn(clippy::wildcard_enum_match_arm)]

mod fees;
mod line;
mod meeting;

pub(crate) use self::fees::ProviderFees;
pub(crate) use self::line::SettlementLine;
pub(crate) use self::meeting::PayoutMeeting;

//! Expressions in CEL ([`Expr`]), and what is built from them: mappings, subscriptions and text templates. No I/O, no clock, no async code.

mod cel;
pub mod function;
pub mod keys;
pub mod mapping;
pub mod reading;
pub mod reads;
pub mod rule;
pub mod subscription;
pub mod text_template;
#[doc(hidden)]
pub mod trace;

pub use self::cel::*;

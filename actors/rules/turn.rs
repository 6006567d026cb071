//! One input to a record's rules: what they may ask, and the calls that they make.

use std::ops::Deref;

use syncline_model::money::MoneyError;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::data::{Data, EncodedCall, Misfit, Outgoing, Text, Word};

/// The reason why rules cannot decide. The input then waits in an exception, or its sender gets this text, so it has no business data.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(crate) struct RuleError(pub(crate) String);

pub(crate) type RuleResult<T> = Result<T, RuleError>;

/// Returns the value of a field that the record's state needs.
pub(crate) fn require<T>(value: Option<T>, field: &str) -> RuleResult<T> {
    value.ok_or_else(|| RuleError(format!("the field `{field}` has no value")))
}

impl From<Misfit> for RuleError {
    fn from(misfit: Misfit) -> Self {
        Self(misfit.to_string())
    }
}

impl From<MoneyError> for RuleError {
    fn from(error: MoneyError) -> Self {
        Self(error.to_string())
    }
}

/// The facts about a record and its input that are not in its fields.
pub(crate) trait Surroundings {
    /// Returns the edition of the rules that the record's process names.
    fn edition(&self) -> u32;

    /// Returns the time of the input.
    fn now(&self) -> Timestamp;

    /// Returns the record's key, without a region.
    fn key(&self) -> &str;

    /// Returns the record's id as other records write it: `order/shop-1001`.
    fn id(&self) -> Text;

    /// Returns the time at which the record began.
    fn began_at(&self) -> Timestamp;

    /// Returns the id of the record that has sent the message, if one has.
    fn sender(&self) -> Option<Text>;

    /// Returns the id of the input.
    fn message_id(&self) -> Text;

    /// Returns a short text that stands for the input, and is the same when a sender repeats it after a restore.
    fn message_reference(&self) -> Text;

    /// Returns the newest result of an effect, in the type of its role.
    fn find_result(&self, effect: &str) -> Option<Value>;

    /// Evaluates one of the file's `given`.
    fn evaluate(&self, name: &str, arguments: &[(&str, Value)]) -> RuleResult<Value>;
}

/// The handling of one input. It has the methods of [`Surroundings`] too.
pub(crate) struct Turn<'t> {
    surroundings: &'t dyn Surroundings,
    /// The input, if it is the result of a call that has succeeded.
    pub(crate) result: Option<Value>,
    /// True if the input is the refusal of a booking that may have written before. Only a call with the same reference completes that.
    pub(crate) has_leftover: bool,
    pub(super) calls: Vec<EncodedCall>,
    pub(super) passed: Vec<&'static str>,
}

impl<'t> Turn<'t> {
    pub(super) fn new(surroundings: &'t dyn Surroundings) -> Self {
        Self { surroundings, result: None, has_leftover: false, calls: Vec::new(), passed: Vec::new() }
    }

    /// Makes a call, or sends a letter.
    pub(crate) fn call(&mut self, call: &impl Outgoing) {
        self.calls.push(call.encode());
    }

    /// Passes through a state on the way to the next one, and so reaches its milestones.
    pub(crate) fn pass(&mut self, status: impl Word) {
        self.passed.push(status.word());
    }

    /// Reads one of the file's `given`, for [`given!`].
    pub(crate) fn ask<T: Data>(&self, name: &str, arguments: &[(&str, Value)]) -> RuleResult<T> {
        Ok(T::decode(&self.evaluate(name, arguments)?).map_err(|misfit| misfit.below(name).below("given"))?)
    }
}

impl<'t> Deref for Turn<'t> {
    type Target = dyn Surroundings + 't;

    fn deref(&self) -> &Self::Target {
        self.surroundings
    }
}

/// The name of a given value, and those of its arguments.
pub(crate) type GivenSignature = (&'static str, &'static [&'static str]);

/// Declares the values that rules take from `given` in their file: a function for each, and the constant `SIGNATURES` for `Rules::GIVEN`.
/// The file's expression knows the arguments by their names, and also `entity` and `now`.
macro_rules! given {
    ($($(#[$doc:meta])* fn $name:ident($($argument:ident: $kind:ty),*) -> $result:ty;)*) => {
        pub(super) const SIGNATURES: &[$crate::rules::GivenSignature] =
            &[$((stringify!($name), &[$(stringify!($argument)),*])),*];
        $(
            $(#[$doc])*
            pub(super) fn $name(turn: &$crate::rules::Turn<'_>, $($argument: $kind),*) -> $crate::rules::RuleResult<$result> {
                turn.ask(stringify!($name), &[$((stringify!($argument), {
                    use $crate::rules::data::Data as _;
                    $argument.encode()
                })),*])
            }
        )*
    };
}

pub(crate) use given;

//! The planner of order to cash.

use syncline_model::value::Value;

use super::super::fault::spend;
use super::super::types::ParameterType::{Anything, List};
use super::super::types::ValueType;
use super::super::val::{EvalResult, Val};
use super::{Args, Function};

pub(super) static FUNCTIONS: &[Function] = &[
    Function::new("plan_sale", &[Anything, List, Anything], ValueType::Map, plan_sale),
    Function::new("summarize_sale", &[Anything, List, List], ValueType::List, summarize_sale),
];

/// A function of a sale's facts, its postings, and a third value.
type SaleFunction = fn(&Value, &Value, &Value) -> Result<Value, String>;

fn plan_sale<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    call(args, syncline_books::plan_sale)
}

fn summarize_sale<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    call(args, syncline_books::summarize_sale)
}

fn call<'a>(args: &Args<'_, 'a>, function: SaleFunction) -> EvalResult<'a> {
    let values = args.given.iter().map(|given| given.clone().into_value()).collect::<Result<Vec<_>, _>>()?;
    let [facts, books, third] = &values[..] else {
        return Err(args.fault("it takes three arguments"));
    };
    let count = |list: Option<&Value>| list.and_then(Value::as_list).map_or(0, <[Value]>::len);
    let events = count(Some(books)) + count(facts.get("payments")) + count(facts.get("refunds"));
    spend(count(facts.path("order.lines")) + events.saturating_mul(events) / 16)?;
    function(facts, books, third).map(Val::Made).map_err(|why| args.fault(&why))
}

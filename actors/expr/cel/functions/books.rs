//! The planner and the bookkeeper of order to cash, and the matching of transfers.

use syncline_model::value::Value;

use super::super::fault::{EvalFault, spend};
use super::super::types::ParameterType::{Anything, List, Text};
use super::super::types::ValueType;
use super::super::val::{EvalResult, Val};
use super::{Args, Function};

pub(super) static FUNCTIONS: &[Function] = &[
    Function::new("plan_sale", &[Anything, List, Anything], ValueType::Map, plan_sale),
    Function::new("summarize_sale", &[Anything, List, List], ValueType::List, summarize_sale),
    Function::new(
        "choose_customer",
        &[Anything, Anything, Anything, Anything],
        ValueType::Map,
        choose_customer,
    ),
    Function::new(
        "judge_booking",
        &[Anything, Text, Anything, Anything, Anything],
        ValueType::Map,
        judge_booking,
    ),
    Function::new("read_remittance", &[Text], ValueType::Map, read_remittance),
    Function::new("match_transfer", &[Anything, List], ValueType::Map, match_transfer),
    Function::new("compare_names", &[Text, Text], ValueType::Text, compare_names),
];

fn list_values(args: &Args<'_, '_>) -> Result<Vec<Value>, EvalFault> {
    args.given.iter().map(|given| given.clone().into_value()).collect()
}

fn get_text(value: Option<&Value>) -> &str {
    value.and_then(Value::as_text).unwrap_or_default()
}

fn choose_customer<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let values = list_values(args)?;
    let [edition, ledger, buyer, found] = &values[..] else {
        return Err(args.fault("it takes four arguments"));
    };
    spend(found.get("customers").and_then(Value::as_list).map_or(0, <[Value]>::len))?;
    syncline_books::choose_customer(edition, ledger, buyer, found)
        .map(Val::Made)
        .map_err(|why| args.fault(&why))
}

fn judge_booking<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let values = list_values(args)?;
    let [edition, stage, ledger, wanted, answer] = &values[..] else {
        return Err(args.fault("it takes five arguments"));
    };
    spend(wanted.path("order.lines").and_then(Value::as_list).map_or(0, <[Value]>::len))?;
    let judged = syncline_books::judge_booking(edition, get_text(Some(stage)), ledger, wanted, answer);
    judged.map(Val::Made).map_err(|why| args.fault(&why))
}

fn read_remittance<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let values = list_values(args)?;
    spend(get_text(values.first()).len())?;
    Ok(Val::Made(syncline_books::read_remittance(get_text(values.first()))))
}

fn compare_names<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let values = list_values(args)?;
    let (payer, customer) = (get_text(values.first()), get_text(values.get(1)));
    spend(payer.len().saturating_mul(customer.len()) / 16)?;
    Ok(Val::Made(Value::from(syncline_books::compare_names(payer, customer))))
}

fn match_transfer<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let values = list_values(args)?;
    let [transfer, invoices] = &values[..] else { return Err(args.fault("it takes two arguments")) };
    let invoices = invoices.as_list().unwrap_or_default();
    spend(invoices.len().saturating_mul(invoices.len() + get_text(transfer.get("text")).len()) / 16)?;
    syncline_books::match_transfer(transfer, invoices).map(Val::Made).map_err(|why| args.fault(&why))
}

/// A function of a sale's facts, its postings, and a third value.
type SaleFunction = fn(&Value, &Value, &Value) -> Result<Value, String>;

fn plan_sale<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    call(args, syncline_books::plan_sale)
}

fn summarize_sale<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    call(args, syncline_books::summarize_sale)
}

fn call<'a>(args: &Args<'_, 'a>, function: SaleFunction) -> EvalResult<'a> {
    let values = list_values(args)?;
    let [facts, books, third] = &values[..] else {
        return Err(args.fault("it takes three arguments"));
    };
    let count = |list: Option<&Value>| list.and_then(Value::as_list).map_or(0, <[Value]>::len);
    let events = count(Some(books)) + count(facts.get("payments")) + count(facts.get("refunds"));
    spend(count(facts.path("order.lines")) + events.saturating_mul(events) / 16)?;
    function(facts, books, third).map(Val::Made).map_err(|why| args.fault(&why))
}

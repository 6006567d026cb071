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
    Function::new("split_credit", &[Anything, Anything, Anything], ValueType::Map, split_credit),
    Function::new("plan_deferral", &[Anything, Anything, Anything, Anything], ValueType::Map, plan_deferral),
    Function::new("find_deferred_part", &[Anything, Anything, Text], ValueType::Any, find_deferred_part),
    Function::new("read_remittance", &[Text], ValueType::Map, read_remittance),
    Function::new("match_transfer", &[Anything, List], ValueType::Map, match_transfer),
    Function::new("compare_names", &[Text, Text], ValueType::Text, compare_names),
];

fn list_values(args: &Args<'_, '_>) -> Result<Vec<Value>, EvalFault> {
    args.given.iter().map(|given| given.clone().into_value()).collect()
}

fn count(list: Option<&Value>) -> usize {
    list.and_then(Value::as_list).map_or(0, <[Value]>::len)
}

fn get_text(value: Option<&Value>) -> &str {
    value.and_then(Value::as_text).unwrap_or_default()
}

fn choose_customer<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let values = list_values(args)?;
    let [edition, ledger, buyer, found] = &values[..] else {
        return Err(args.fault("it takes four arguments"));
    };
    spend(count(found.get("customers")))?;
    syncline_books::choose_customer(edition, ledger, buyer, found)
        .map(Val::Made)
        .map_err(|why| args.fault(&why))
}

fn judge_booking<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let values = list_values(args)?;
    let [edition, stage, ledger, wanted, answer] = &values[..] else {
        return Err(args.fault("it takes five arguments"));
    };
    spend(count(wanted.path("order.lines")))?;
    let judged = syncline_books::judge_booking(edition, get_text(Some(stage)), ledger, wanted, answer);
    judged.map(Val::Made).map_err(|why| args.fault(&why))
}

fn split_credit<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let values = list_values(args)?;
    let [edition, part, invoice] = &values[..] else { return Err(args.fault("it takes three arguments")) };
    let lines = count(part.get("goods")) + count(invoice.get("credited")) + 1;
    spend(lines.saturating_mul(count(invoice.get("accounts"))))?;
    syncline_books::split_credit(edition, part, invoice).map(Val::Made).map_err(|why| args.fault(&why))
}

fn plan_deferral<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let values = list_values(args)?;
    let [edition, wanted, posted, books] = &values[..] else {
        return Err(args.fault("it takes four arguments"));
    };
    let documents = wanted.get("documents").and_then(Value::as_list).unwrap_or_default();
    let lines: usize = documents.iter().map(|document| count(document.get("lines"))).sum();
    spend(lines.saturating_mul(count(posted.path("invoice.lines"))) / 64)?;
    let plan =
        syncline_books::plan_deferral(edition, wanted, posted, books).map_err(|why| args.fault(&why))?;
    spend(count(plan.get("entries")))?;
    Ok(Val::Made(plan))
}

fn find_deferred_part<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let values = list_values(args)?;
    let [edition, line, day] = &values[..] else { return Err(args.fault("it takes three arguments")) };
    let part = syncline_books::find_deferred_part(edition, line, get_text(Some(day)));
    part.map(Val::Made).map_err(|why| args.fault(&why))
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
    let events = count(Some(books)) + count(facts.get("payments")) + count(facts.get("refunds"));
    spend(count(facts.path("order.lines")) + events.saturating_mul(events) / 16)?;
    function(facts, books, third).map(Val::Made).map_err(|why| args.fault(&why))
}

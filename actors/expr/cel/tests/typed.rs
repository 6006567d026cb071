//! Typed functions: their results, and the mistakes that their types show.

use std::fmt::Write as _;

use syncline_model::definitions::SharedDefinitions;
use syncline_model::document::{Item, Reader};

use super::*;
use crate::function::check_definitions;

const TYPES: &str = "types:
  line: {sku?: text, quantity: number, net: money, tax?: money}
  extra: {cost_centre?: text}
  order: {number: text, lines: [line], total: money, ship_to?: {country?: text}, extra?: extra, raw?: map}
";

const NAMED: &str = r#"expressions:
  same(value): value
  country(order): "default(order.shipto.country, coalesce(order.region, order.number2, ''))"
"#;

const FUNCTIONS: &str = r#"
  first: {takes: {lines: [line]}, returns: line, is: "lines[0]"}
  label: {takes: {of: {number: text, note?: text}}, returns: text, is: of.number}
  shop__name: {returns: text, is: "'shop'", versioned: false}
  currency: {returns?: text, is: null, versioned: false}
  waits: {returns: [duration], is: "[duration('7d')]", versioned: false}
  values: {takes: {order: order}, returns: map, is: "{}", versioned: false}
"#;

/// Reads and checks the definitions above, with these functions from line 2 on.
fn define(more: &str) -> (Tables, String) {
    let (reader, mut all) = (Reader::default(), SharedDefinitions::default());
    let functions = format!("functions:\n  {more}{FUNCTIONS}");
    let nodes = [TYPES, NAMED, &functions].map(|text| reader.read("f.yaml", text).expect(text));
    all.read_types(&[Item::root(&nodes[0], &reader)]);
    all.read_expressions(&Item::root(&nodes[1], &reader));
    all.read_functions(&Item::root(&nodes[2], &reader));
    let checker = Reader::with_tables(Tables::default().with_definitions(all));
    check_definitions(&checker);
    (checker.tables().clone(), format!("{}{}", reader.problems(), checker.problems()))
}

fn lint(returns: &str, body: &str) -> String {
    define(&format!(
        "f: {{takes: {{order: order}}, returns: {returns}, let: {{all: order.lines}}, is: \"{body}\"}}"
    ))
    .1
}

fn call(source: &str, tables: &Tables) -> Expr {
    let names = Names::new(["order"]).with_declared("order", &tables.definitions().types["order"]);
    Expr::compile_with(source, &names, tables).expect(source)
}

fn run(more: &str, source: &str) -> String {
    let (tables, problems) = define(more);
    assert_eq!(problems, "");
    let order = br#"{"number": "7", "extra": null, "raw": {"tags": []}, "lines": [{"quantity": 2}, {"quantity": 3}]}"#;
    let order = Value::from_json(order, 4096).unwrap();
    let found = call(source, &tables).eval(&Scope::new().with("order", &order));
    found.map_or_else(|error| error.to_string(), |value| value.to_json())
}

#[test]
fn a_misspelt_member_is_found_wherever_its_value_came_from() {
    for body in [
        "order.total~",
        "default(order.ship_to~.country, '')",
        "coalesce(order.ship_to.country~, order.number)",
        "has(order.extra.cost_centre~)",
        "has(all[0].sku~)",
        "'sku~' in all[0]",
        "order['number~']",
        "order.?ship_to.?country~.orValue('')",
        "order.?ship_to.optMap(to, to.country~)",
        "default(order.ship_to, {}).country~",
        "cel.bind(one, all[0], one.net.amount~)",
        "all.transformList(i, one, one.net~)",
        "all.filter(one, true).exists(one, has(one.tax~))",
        "all.map(one, {'gross': one.net})[0].gross~",
        "merge(all[0], {'gross': 1}).net~",
        "merge(all[0], {'gross': 1}).gross~",
        "index_by(all, 'sku~')",
        "index_by(all, 'sku').transformMap(sku, same, same[0])[order.number].net~",
        "last(distinct(flatten([all, []])).reverse() + all).net~",
        "(size(all) > 0 ? all[0] : null).net~",
        "round(sum(all.map(one, one.net + default(one.tax, 0))) * 2).currency~",
        "math.least(allocate(order.total, [1, 2])[0], -order.total).amount~",
        "first(all).quantity~",
        "same(order).number~",
    ] {
        assert_eq!(lint("any", &body.replace('~', "")), "", "{body}");
        let meant = body.split('~').next().unwrap().rsplit(['.', '\'', '?']).next().unwrap();
        let found = lint("any", &body.replace('~', "x"));
        assert!(found.starts_with("f.yaml:2:73  functions.f.is: "), "{body}: {found}");
        assert!(found.ends_with(&format!("did you mean `{meant}`?")), "{body}: {found}");
    }
}

#[test]
fn operands_arguments_and_results_must_fit() {
    for (returns, body, expected) in [
        ("bool", "order.total > 10000", "money meets a number"),
        ("any", "order.lines.sku", "it is a list, which has no members"),
        ("any", "first(order)", "`lines`: it must be a list, and is a map"),
        ("any", "first(null)", "`lines`: it must be a list, and may be null"),
        ("any", "first([order])", "`lines[].net`: it is required, and not given"),
        ("any", "label({'number': 7})", "`of.number`: it must be text, and is a number"),
        ("any", "label({'number': '7', 'notes': ''})", "did you mean `note`?"),
        ("any", "first()", "write `first(lines)`"),
        ("any", "name()", "only its own files can call"),
        ("any", "f(order)", "f() calls itself"),
        ("bool", "size(all) > 0 ? true : 'no'", "it must be true or false, and is text"),
        ("text", "size(all) > 0 ? 'yes' : null", "it must be text, and may be null"),
        ("money", "order.total.amount", "write `money(amount, currency)`"),
        ("[duration]", "['7d']", "write `duration(…)` around it"),
        ("extra", "{'cost_center': ''}", "did you mean `cost_centre`?"),
        ("[line]", "all.map(one, merge(one, {'taxx': one.net}))", "`[].taxx`: its type has no such member"),
    ] {
        assert!(lint(returns, body).contains(expected), "{body}: {}", lint(returns, body));
    }
}

#[test]
fn what_may_fit_is_accepted() {
    for (returns, body) in [
        ("text", "label(order)"),
        ("text", "label({'number': '7', 'other': 1})"),
        ("line", "order.raw.any.depth"),
        ("any", "merge(order, order.raw).other"),
        ("any", "dyn(order).other"),
        ("number", "['kg', 3][1]"),
        ("money", "default(all[0].tax, 0)"),
        ("money", "{'amount': 1, 'currency': 'EUR'}"),
        ("money", "currency() == null ? order.total : money(1, currency())"),
        ("time", "timestamp(order.number) + waits()[0]"),
    ] {
        assert_eq!(lint(returns, body), "", "{body}");
    }
}

#[test]
fn a_mistake_in_a_definition_has_its_place() {
    for (function, expected) in [
        (
            "f: {returns: extra, is: {cost_center?: '1'}}",
            "f.yaml:2:28  functions.f.is[\"cost_center?\"]: the result of f()",
        ),
        ("f: {returns: any, let: {a: b, b: 1}, is: a}", "functions.f.let.a: there is no `b` here"),
        ("f: {takes: {a: text}, returns: any, let: {a: 1}, is: a}", "`a` is a parameter already"),
        ("f: {takes: {a: ordr}, returns: any, is: a}", "did you mean `order`?"),
        ("f: {is: 1}", "the key `returns` is missing"),
        ("f(a): {returns: any, is: a}", "the parameters go into `takes`"),
        ("same: {returns: any, is: 1}", "function `same` is defined twice"),
        (
            "f: {takes: {a: line}, returns: any, is: 1, examples: [{a: {net: 5}, is: 1}]}",
            "examples[0].a.net: it must be money",
        ),
        (
            "f: {takes: {a: line}, returns: any, is: 1, examples: [{a: {skus: a}, is: 1}]}",
            "did you mean `sku`?",
        ),
        ("f: {takes: {a: time}, returns: any, is: 1, examples: [{a: noon, is: 1}]}", "`noon` is not a time"),
        ("f: {takes: {a: text}, returns: any, is: 1, examples: [{is: 1}]}", "the key `a` is missing"),
    ] {
        assert!(define(function).1.contains(expected), "{function}: {}", define(function).1);
    }
}

#[test]
fn a_broken_hook_is_reported_once_and_a_circle_through_it_at_all() {
    let check = |hook| {
        define(&format!(
            "hook: {{returns: any, is: {hook}, versioned: false}}\n  f: {{returns: any, is: hook()}}"
        ))
        .1
    };
    assert_eq!(check("1 +").matches("f.yaml:").count(), 1);
    assert!(check("f()").contains("functions.f.is: in hook(): f() calls itself"));
}

#[test]
fn a_caller_gets_errors_from_functions_and_warnings_from_named_expressions() {
    let tables = define("").0;
    for (source, expected, is_fatal) in [
        ("first(order.lines).nett", "`nett` is read from a value that has no such member", true),
        (
            "label(order.total)",
            "an argument of label() does not fit its type: `of.number`: it is required, and not given",
            true,
        ),
        ("country(order)", "in country(): `order` has no member `shipto`", false),
        ("order.lines.map(one, one.nett)", "`one` has no member `nett`", false),
    ] {
        let found: Vec<_> = call(source, &tables)
            .slips()
            .iter()
            .map(|lint| (lint.error.to_string(), lint.is_fatal))
            .collect();
        assert_eq!(found, [(expected.to_owned(), is_fatal)]);
    }
}

#[test]
fn steps_see_the_parameters_and_earlier_steps() {
    let function =
        "f: {takes: {a: number, b: number}, returns: number, let: {c: a * 1.10, d: c + b}, is: d - a}";
    assert_eq!(run(function, "order.lines.map(c, f(c.quantity, f(10, c.quantity)))"), "[3.20,4.30]");
}

#[test]
fn an_optional_key_leaves_out_what_is_absent_and_hides_no_other_error() {
    for (value, expected) in [
        ("order.number", r#"{"key":"7"}"#),
        ("order.extra", "{}"),
        ("'CC-' + order.extra.cost_centre", "{}"),
        ("order.raw.tags[0].name", "{}"),
        ("default(order.ship_to.country, 'DE')", r#"{"key":"DE"}"#),
        ("dec(default(order.ship_to.country, 'DE'))", "dec() wants a number"),
        ("has(order.ship_to) ? 1 : dec(order.number + 'x')", "dec() wants a number"),
    ] {
        let found = run(
            &format!("f: {{takes: {{order: order}}, returns: map, is: {{key?: \"{value}\"}}}}"),
            "f(order)",
        );
        assert!(found.contains(expected), "{value}: {found}");
    }
}

#[test]
fn a_hook_that_fails_is_named_with_its_line() {
    let hook = "hook: {takes: {order: order}, returns: text, is: order.ship_to.country, versioned: false}";
    let found = run(hook, "'to ' + hook(order)");
    assert!(found.contains("in hook() at f.yaml:2: there is no `ship_to`; if it may be absent"), "{found}");
}

#[test]
fn a_call_compiles_to_what_one_would_write_by_hand() {
    let tables = define("").0;
    let compile = |source| format!("{:?}", call(source, &tables).0.node);
    assert_eq!(compile("label(order)"), compile("cel.bind(of, order, of.number)"));
    assert_eq!(compile("shop__name() + '-' + order.number"), compile("'shop-' + order.number"));
    assert_eq!(compile("merge({'a': order.number}, values(order))"), compile("{'a': order.number}"));
    assert!(compile("waits()").starts_with("Constant("));
}

#[test]
fn calls_go_sixteen_deep() {
    let mut chain = "f1: {returns: number, is: 1}".to_owned();
    for level in 2..=16 {
        write!(chain, "\n  f{level}: {{returns: number, is: f{}() + 1}}", level - 1).unwrap();
    }
    assert_eq!(run(&chain, "f16()"), "16");
    assert!(define(&chain.replace(" + 1", &" + 1".repeat(150))).1.contains("nested too deeply"));
    assert!(define(&(chain + "\n  f: {returns: number, is: f16()}")).1.contains("more than 16 deep"));
}

#[test]
fn steps_that_double_a_type_are_checked_in_bounded_time() {
    let steps: Vec<String> = (0..60).map(|at| format!("s{}: {{a: s{at}, b: s{at}}}", at + 1)).collect();
    let function = format!("f: {{returns: list, let: {{s0: 1, {}}}, is: [s60, s59]}}", steps.join(", "));
    assert_eq!(define(&function).1, "");
}

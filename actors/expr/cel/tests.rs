use proptest::prelude::*;

use super::*;

mod cel;
mod codes;
mod documented;
mod money;
mod slips;
mod tables;
mod texts;
mod times;
mod typed;

fn order() -> Value {
    let json = br#"{"id":"SO-1","amount":0.10,"qty":2,"big":12345678901234567890123,"none":null,"open":true,"rest":2.842170943040401e-14,
        "lines":[{"sku":"A","qty":2,"price":"1.50","tax":"P1"},{"sku":"B","qty":1,"price":"0.35"}],"customer":{"name":"ACME"}}"#;
    Value::from_json(json, 4096).expect("JSON")
}

fn eval(source: &str) -> Result<Value, ExprError> {
    let value = order();
    Expr::compile(source, &Names::new(["order"]))?.eval(&Scope::new().with("order", &value))
}

fn shown(source: &str) -> String {
    match eval(source) {
        Ok(value) => value.to_json(),
        Err(error) => format!("error: {error}"),
    }
}

#[test]
fn numbers_are_exact_from_either_side() {
    for (source, expected) in [
        ("order.amount + 0.2 == 0.3", "true"),
        ("0.1 + 0.2 == 0.3", "true"),
        ("1.23456789012345678 + 0", "1.23456789012345678"),
        ("'ü' == 'ü' ? -1.50 : 0.0", "-1.50"),
        ("1 + order.amount", "1.10"),
        ("order.amount * 3", "0.30"),
        ("100 * order.amount", "10.00"),
        ("order.qty * dec('1.50')", "3.00"),
        ("order.qty + 1", "3"),
        ("1 + 2", "3"),
        ("7 / 2", "3.5"),
        ("6 / 2", "3"),
        ("order.big + 1", "12345678901234567890124"),
        ("-order.amount", "-0.10"),
        ("(dec('2.5')).round(0)", "3"),
        ("dec('1.005').round(2)", "1.01"),
        ("dec(1).round(2)", "1.00"),
        ("sum(order.lines.map(l, dec(l.price) * l.qty)).round(2)", "3.35"),
        ("int('7')", "7"),
        ("order.qty % 2 == 0", "true"),
    ] {
        assert_eq!(shown(source), expected, "{source}");
    }
}

#[test]
fn a_number_of_too_many_digits_is_compared_and_rounded_and_not_computed_with() {
    for (source, expected) in [
        ("order.rest", "2.842170943040401e-14"),
        ("order.rest > 0", "true"),
        ("0 < order.rest && order.rest < 0.01", "true"),
        ("order.rest == 0", "false"),
        ("order.rest == order.rest && order.rest in [order.rest]", "true"),
        ("order.rest != 1", "true"),
        ("round(order.rest, 2)", "0.00"),
        ("round(order.rest, 2) + 1", "1"),
        ("round('2.842170943040401e-14', 2) == 0", "true"),
        ("string(order.rest)", "\"2.842170943040401e-14\""),
        ("[order.rest].map(rest, rest)[0]", "2.842170943040401e-14"),
        ("default(order.rest, 0)", "2.842170943040401e-14"),
    ] {
        assert_eq!(shown(source), expected, "{source}");
    }
    for source in [
        "order.rest + 1",
        "1 - order.rest",
        "order.amount * order.rest",
        "order.rest / 2",
        "order.rest % 2",
        "-order.rest",
        "dec(order.rest)",
        "int(order.rest)",
        "abs(order.rest)",
        "sum([order.rest])",
    ] {
        let told = shown(source);
        assert!(
            told.contains("more digits than can be computed with exactly (28): round it"),
            "{source}: {told}"
        );
    }
}

#[test]
fn who_looks_for_a_member_where_there_is_none_is_told_what_is_there() {
    for (source, told) in [
        ("order.id.name", "`order.id` is text, so it has no `name`"),
        ("order.none.name.first == 'x'", "`order.none` is null, so it has no `name`"),
        ("size(order.qty.of)", "`order.qty` is int, so it has no `of`"),
    ] {
        assert!(shown(source).contains(told), "{source}: {}", shown(source));
    }
}

#[test]
fn numbers_compare_from_either_side() {
    for source in [
        "order.qty > 1",
        "1 < order.qty",
        "2 == order.qty",
        "order.qty == 2",
        "order.amount < 1",
        "0 < order.amount",
        "0.1 == order.amount",
        "order.amount == 0.1",
        "order.qty in [1, 2]",
        "2 in [order.qty]",
        "size(order.lines) == 2",
        "2 == size(order.lines)",
        "order.lines[0].qty == order.qty",
        "order.qty != 3",
        "3 != order.qty",
        "size(order.lines) > 1",
        "order.lines.map(l, l.qty) == [2, 1]",
        "[2, 1] == order.lines.map(l, l.qty)",
        "order.none == null",
        "order.open && !false",
        "order.id == 'SO-1'",
        "'SO-1' == order.id",
        "'customer' in order",
        "order.lines[order.qty - 1].sku == 'B'",
    ] {
        assert_eq!(shown(source), "true", "{source}");
    }
}

#[test]
fn text_and_lists_are_worked_with() {
    for (source, expected) in [
        ("'order ' + order.id", "\"order SO-1\""),
        ("'n = ' + string(order.qty)", "\"n = 2\""),
        ("join(order.lines.map(l, l.sku), ', ')", "\"A, B\""),
        ("order.lines.filter(l, !has(l.tax)).map(l, l.sku)", "[\"B\"]"),
        ("order.lines.all(l, l.qty > 0)", "true"),
        ("order.lines.exists(l, l.sku == 'B')", "true"),
        ("order.id.startsWith('SO') && order.id.contains('-')", "true"),
        ("order.id.substring(3, 4)", "\"1\""),
        ("upper(order.customer.name) + lower('X').trim()", "\"ACMEx\""),
        ("order.id.split('-').last()", "\"1\""),
        ("order.id.replace('-', '/')", "\"SO/1\""),
        ("keys(order.customer)", "[\"name\"]"),
        ("{'a': order.qty, 'b': [order.id]}", "{\"a\":2,\"b\":[\"SO-1\"]}"),
        ("urlencode('a b/ü')", "\"a%20b%2F%C3%BC\""),
        ("order.open ? 'yes' : 'no'", "\"yes\""),
        ("order.customer", "{\"name\":\"ACME\"}"),
        ("order.id.matches('^SO-[0-9]+$')", "true"),
        ("sha256('')", "\"e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855\""),
    ] {
        assert_eq!(shown(source), expected, "{source}");
    }
}

#[test]
fn what_may_be_absent_has_a_default() {
    for (source, expected) in [
        ("default(order.missing, 'x')", "\"x\""),
        ("default(order.customer.vat.id, 'x')", "\"x\""),
        ("default(order.none, 'x')", "\"x\""),
        ("default(order.qty, 9)", "2"),
        ("default(order.qty, 9) + 1", "3"),
        ("coalesce(order.a, order.b, order.id)", "\"SO-1\""),
        ("has(order.customer.name) && !has(order.customer.vat)", "true"),
        ("order.lines.map(l, default(l.tax, '-'))", "[\"P1\",\"-\"]"),
    ] {
        assert_eq!(shown(source), expected, "{source}");
    }
}

#[test]
fn errors_say_what_was_missing_and_what_was_seen() {
    for (source, expected) in [
        ("order.customer.vat == 'x'", "there is no `order.customer.vat`"),
        ("order.id + 1", "the two sides of `+` do not fit together, where order.id is text"),
        ("order.qty / 0", "`/`: division by zero"),
        ("orde.id", "there is no `orde` here"),
        ("uper(order.id)", "there is no function uper()"),
        ("dec('x')", "dec() wants a number of at most 28 digits, or text that is one, and was given text"),
        ("dec('12,50')", "name the column in `comma_numbers`"),
        ("order.id > 1", "`>` does not work on (text, int)"),
        ("upper()", "upper() takes 1 argument(s), 0 given"),
        ("order.id ==", "is not a valid expression"),
        ("order.lines.map(a, order.lines.map(b, order.lines.map(c, c)))", "loops within loops"),
        ("order.big * order.big", "too large to be exact"),
        ("1.23456789012345678901234567890123 + 1", "more digits than can be computed with exactly"),
    ] {
        let said = shown(source);
        assert!(said.starts_with("error: ") && said.contains(expected), "{source}: {said}");
    }
}

#[test]
fn hints_say_what_to_do() {
    let hint = |source: &str| eval(source).expect_err(source).hint().unwrap_or_default();
    assert_eq!(hint("orde.id"), "did you mean `order`?");
    assert_eq!(hint("uper(order.id)"), "did you mean upper()?");
    assert!(hint("order.vat").contains("default(order.vat, …)"));
    assert!(hint("order.id = 1").contains("`==`"));
}

#[test]
fn a_guard_is_true_or_false() {
    let value = order();
    let guard = Expr::compile("order.id", &Names::new(["order"])).expect("compiles");
    let error = guard.eval_bool(&Scope::new().with("order", &value)).expect_err("text is no guard");
    assert_eq!(error.to_string(), "`order.id` is text, not true or false");
}

#[test]
fn references_name_what_is_looked_at() {
    let expr = Expr::compile(
        "order.lines.filter(l, l.qty > order.min.qty).size() > 0 && has(order.id)",
        &Names::new(["order"]),
    );
    let references: Vec<String> =
        expr.expect("compiles").references().iter().map(|path| path.join(".")).collect();
    assert_eq!(references, ["order.lines", "order.min.qty", "order.id"]);
}

#[test]
fn a_fault_within_a_loop_names_the_member() {
    let order = Value::from_json(br#"{"lines": [{"count": "2", "is_gift": "false"}]}"#, usize::MAX).unwrap();
    for (test, name) in [
        ("0 < line.count", "count"),
        ("line.count * 2 > 0", "count"),
        ("!default(line.is_gift, false)", "is_gift"),
    ] {
        let expr =
            Expr::compile(&format!("order.lines.filter(line, {test})"), &Names::new(["order"])).unwrap();
        let said = expr.eval(&Scope::new().with("order", &order)).unwrap_err().to_string();
        assert!(said.contains(&format!("(from `{name}`)")), "{said}");
    }
}

#[test]
fn sources_are_bounded() {
    let names = Names::new(["order"]);
    assert!(Expr::compile(&"1+".repeat(3000), &names).is_err());
    assert!(Expr::compile(&format!("{}1{}", "(".repeat(200), ")".repeat(200)), &names).is_err());
    assert!(Expr::compile(&format!("{}1{}", "[".repeat(500), "]".repeat(500)), &names).is_err());
    let within = |depth: usize, inner: &str| format!("{}{inner}{}", "(".repeat(depth), ")".repeat(depth));
    assert!(
        Expr::compile(&within(48, "1"), &names).is_ok() && Expr::compile(&within(49, "1"), &names).is_err()
    );
    let choices = |count: usize| format!("{}1", "false?1:".repeat(count));
    assert!(Expr::compile(&format!("{}{}", choices(47), "+1".repeat(200)), &names).is_ok());
    assert!(Expr::compile(&within(48, &choices(199)), &names).is_ok());
    assert!(Expr::compile(&within(48, &choices(490)), &names).is_err());
    assert!(Expr::compile(&format!("1{}", "+1".repeat(2000)), &names).is_err(), "each sum is within another");
    let long = Value::list((0..=ITEMS_MAX).map(|n| Value::Int(i64::try_from(n).expect("small"))));
    let order = Value::map([("lines", long)]);
    let all = Expr::compile("order.lines.all(l, l >= 0)", &names).expect("compiles");
    assert!(all.eval(&Scope::new().with("order", &order)).is_err());
}

proptest! {
    #[test]
    fn no_text_makes_it_panic(source in "[a-z0-9.'()\\[\\]{}+*/%<>=!&|?:, \"-]{0,60}") {
        let value = order();
        if let Ok(expr) = Expr::compile(&source, &Names::new(["order", "a"])) {
            let _ = expr.eval(&Scope::new().with("order", &value).with("a", &value));
        }
    }

    #[test]
    fn no_combination_of_values_makes_it_panic(
        left in prop::sample::select(vec!["order.id", "order.qty", "order.amount", "order.none", "order.lines", "order.open", "1", "'a'", "[1]", "{}", "order.big"]),
        operator in prop::sample::select(vec!["+", "-", "*", "/", "%", "<", ">=", "==", "!=", "in", "&&"]),
        right in prop::sample::select(vec!["order.id", "order.qty", "order.amount", "order.none", "order.lines", "order.open", "0", "'a'", "[1]", "{}", "order.big"]),
    ) {
        let _ = eval(&format!("{left} {operator} {right}"));
    }
}

#[test]
fn an_error_names_places_and_types_and_never_a_value() {
    let data = Value::from_json(
        br#"{"text": "canary", "number": 271828, "list": ["canary"], "map": {"canary": 271828}, "by": {"a": 1}}"#,
        1000,
    );
    let data = data.expect("it is JSON");
    for source in [
        "order.text + 1",
        "order.text - 1",
        "order.text < 1",
        "order.text.gone",
        "-order.text",
        "!order.text",
        "order.text ? 1 : 2",
        "order.text && true",
        "order.text in order.text",
        "order.number + order.text",
        "order.number + order",
        "order.number / 0",
        "order.number % 0",
        "order.number * 9223372036854775807 * 9223372036854775807 * 9223372036854775807",
        "order.number.gone",
        "order.number in order.number",
        "order.list[order.number]",
        "order.list[order.text]",
        "order.list + order.text",
        "order.list.map(a, a + 1)",
        "order.list.map(a, a.gone)",
        "order.by[order.text]",
        "order.by[order.number]",
        "order.map.canary.gone",
        "{order.text: 1, order.text: 2}",
        "{order.list: 1}",
        "[1, 2][order.number]",
        "dec(order.text)",
        "int(order.text)",
        "round(order.number, order.text)",
        "sum(order.list)",
        "join(order.text, '')",
        "split(order.number, '')",
        "upper(order.number)",
        "keys(order.text)",
        "substring(order.text, order.text, 1)",
        "sha256(order.map)",
        "bool(order.text)",
        "size(order.number)",
        "'a'.matches(order.text + '(')",
        "order.number.startsWith('a')",
        "order.text.startsWith(order.number)",
        "order.text.orValue(1)",
        "order.text.hasValue()",
    ] {
        let expr = match Expr::compile(source, &Names::new(["order"])) {
            Ok(expr) => expr,
            Err(error) => panic!("{source}: {error}"),
        };
        let scope = Scope::new().with("order", &data);
        let errors = [expr.eval(&scope).err(), expr.eval_bool(&scope).err()];
        assert!(errors[1].is_some(), "{source} gives something");
        for error in errors.into_iter().flatten() {
            let told = format!("{error} {:?}", error.hint()).replace(source, "");
            assert!(
                !told.contains("271828") && !told.replace("order.map.canary", "").contains("canary"),
                "{told}"
            );
        }
    }
    assert_eq!(
        eval("order.id + 1").expect_err("it is text").to_string(),
        "`order.id + 1`: the two sides of `+` do not fit together, where order.id is text"
    );
}

#[test]
fn a_member_in_brackets_is_one_like_any_other() {
    for (source, expected) in [
        ("order['id']", "\"SO-1\""),
        ("default(order['tax-id'], 'none')", "\"none\""),
        ("default(order['ship-to'].city, '')", "\"\""),
        ("default(order['customer'].name, '')", "\"ACME\""),
        ("order['lines'][1]['sku']", "\"B\""),
    ] {
        assert_eq!(shown(source), expected, "{source}");
    }
    assert!(shown("order['tax-id']").contains("there is no `order.tax-id`"), "{}", shown("order['tax-id']"));
    let references =
        Expr::compile("order['tax-id'] + order.id", &Names::new(["order"])).unwrap().references();
    assert_eq!(references, [["order", "tax-id"], ["order", "id"]]);
}

/// `body` with two lists of `items` numbers, none of them equal, and a text of `bytes`.
fn large(items: i64, bytes: usize) -> Value {
    let numbers = |from: i64| Value::list((from..from + items).map(Value::Int));
    let texts = Value::list((0..items).map(|n| Value::from(format!("item {n}"))));
    let long = Value::from("x".repeat(bytes));
    Value::map([
        ("items", numbers(0)),
        ("gone", numbers(1_000_000)),
        ("texts", texts),
        ("text", long),
        ("from", Value::from("x")),
    ])
}

fn eval_on(source: &str, body: &Value) -> Result<Value, ExprError> {
    let expr = Expr::compile(source, &Names::new(["body"])).expect(source);
    let result = expr.eval(&Scope::new().with("body", body));
    let lenient = expr.eval_optional(&Scope::new().with("body", body));
    assert_eq!(lenient.is_err(), result.is_err(), "{source}: a budget that is used up is no absent value");
    result
}

#[test]
#[ignore = "full: long"]
fn an_expression_that_takes_too_many_steps_is_stopped() {
    let body = large(7_000, 100_000);
    for source in [
        "size(body.items.filter(a, !body.gone.exists(b, b == a)))",
        "body.items.exists(a, body.gone.exists(b, b == a)) || true",
        "body.items.filter(a, !(a in body.gone))",
        "body.items.map(a, a).exists(a, body.gone.map(b, b).exists(b, b == a))",
        "[body.gone.map(b, b)].exists(gone, body.items.exists(a, a in gone))",
        "body.items.all(a, body.texts == body.texts.map(t, t))",
        "body.items.all(a, sum(body.gone) > a)",
        "body.items.exists(a, dec(body.text) > 1)",
        "body.items.map(a, size(body.text))",
        "body.items.map(a, sha256(body.text))",
        "body.items.map(a, workdays_between('1990-01-01', string(2010 + a % 10) + '-01-01'))",
        "body.items.map(a, is_workday('2026-01-01', body.items.map(b, '2026-01-01')))",
        "body.items.exists(a, body.text.matches(body.text))",
        "body.items.all(a, size(body.texts.filter(t, t.matches('^item [0-9]+$'))) > 0)",
    ] {
        let error = eval_on(source, &body).expect_err(source);
        assert!(error.to_string().contains("on this data"), "{error}");
        assert!(!error.to_string().contains("1000000"), "no values: {error}");
    }
}

#[test]
fn an_expression_that_makes_too_much_is_stopped_before_it_is_made() {
    let body = large(9_000, 30_000);
    let nested =
        (0..8).fold("'ab'".to_owned(), |text, _| format!("replace({text}, 'a', '{}')", "a".repeat(60)));
    for source in [
        "replace(body.text, body.from, body.text)",
        "join(body.items.map(a, body.text), ', ')",
        "body.items.map(a, body.text)",
        "body.items.map(a, {'text': body.text, 'at': a})",
        "[body.text].map(text, body.items.map(a, text + string(a)))",
        "[body.text].map(text, body.items.map(a, [text]))",
        "body.items.map(a, string(body))",
        "body.items.map(a, body.texts + body.texts)",
        "body.items.map(a, body.text.split('x'))",
        "body.items.map(a, upper(body.text))",
        "body.items.map(a, urlencode(body.text))",
        "body.items.map(a, body)",
        "body.items.map(a, [body])",
        "body.items.transformMap(i, a, body.texts)",
        "body.items.map(a, base64_encode(body.text))",
        "body.items.map(a, body.text.split('').join(' '))",
        "pad('', 2000000000, '0')",
        "body.items.map(a, json('[' + body.text.replace('x', '[],') + '0]'))",
        "'%s%s%s%s'.format([body, body, body, body]).split('').size()",
        &nested,
    ] {
        let error = eval_on(source, &body).expect_err(source);
        assert!(error.to_string().contains("too much memory"), "{error}");
        assert!(error.to_string().len() < 1_000, "no values: {error}");
    }
}

#[test]
fn what_a_long_message_needs_is_within_the_budget() {
    let body = large(9_999, 900_000);
    for source in [
        "size(body.items.filter(a, a % 2 == 0 && a > 10).map(a, a * 2))",
        "sum(body.items.map(a, dec(a) * dec('1.19'))).round(2)",
        "join(body.texts.map(text, upper(text) + ', ' + text), '; ')",
        "body.texts.map(text, {'name': text, 'is_first': text == 'item 0', 'short': text.substring(0, 4)})",
        "size(string(body))",
        "replace(body.text, 'x', 'yy')",
        "body.text.matches('^x+$')",
        "body.texts.all(text, text.matches('^item [0-9]+$'))",
    ] {
        eval_on(source, &body).expect(source);
    }
    let lines = large(300, 10);
    assert_eq!(
        eval_on("size(body.items.filter(a, !body.gone.exists(b, b == a)))", &lines),
        Ok(Value::Int(300)),
        "a few hundred times a few hundred"
    );
}

#[test]
fn many_expressions_of_one_message_have_one_budget() {
    let body = large(300, 0);
    let each = "size(body.items.filter(a, !body.gone.exists(b, b == a)))";
    let expr = Expr::compile(each, &Names::new(["body"])).expect("compiles");
    let is_done = || expr.eval(&Scope::new().with("body", &body)).is_ok();
    let done = syncline_model::budget::Budget::MESSAGE.enforce(|| (0..100).filter(|_| is_done()).count());
    assert!((1..20).contains(&done), "a hundred, each just within its own budget, are a bomb too: {done}");
    assert!(is_done(), "the next message has its own");
}

#[test]
#[ignore = "full: long"]
fn the_same_input_is_stopped_at_the_same_step() {
    // The largest list that passes, found by bisection, does not depend on what ran before on the thread.
    let passes = |items: i64| {
        eval_on("body.texts.all(a, body.texts.exists(b, b.matches('^item') && a == b))", &large(items, 0))
            .is_ok()
    };
    let largest = move |mut low: i64, mut high: i64| {
        while high - low > 1 {
            let middle = i64::midpoint(low, high);
            if passes(middle) { low = middle } else { high = middle }
        }
        low
    };
    let first = largest(1, 9_999);
    assert!(first > 100, "{first}");
    assert_eq!(std::thread::spawn(move || largest(1, 9_999)).join().expect("it ends"), first);
}

#[test]
fn a_loop_over_data_in_a_loop_over_other_data_is_known() {
    let is_quadratic =
        |source: &str| Expr::compile(source, &Names::new(["body"])).expect(source).is_quadratic();
    for source in [
        "body.items.filter(a, !body.gone.exists(b, b == a))",
        "body.items.map(a, body.gone.map(b, b.id).size())",
        "body.orders.map(o, body.rates.filter(r, r.currency == o.currency))",
    ] {
        assert!(is_quadratic(source), "{source}");
    }
    for source in [
        "body.orders.map(o, o.lines.map(l, l.sku))",
        "body.items.filter(a, !(a in body.gone))",
        "['a', 'b'].all(name, body.items.exists(i, i.name == name))",
        "body.items.filter(a, a.open).map(a, a.id)",
        "body.orders.map(o, o.lines.filter(l, l.sku == body.sku).map(l, l.no))",
        "body.items.exists(i, ['a', 'b'].exists(name, i.name == name))",
    ] {
        assert!(!is_quadratic(source), "{source}");
    }
}

#[test]
fn a_pattern_is_checked_when_it_is_written() {
    let refused = |source: &str| Expr::compile(source, &Names::new(["body"])).expect_err(source).to_string();
    assert!(refused("body.id.matches('(a')").contains("is not a regular expression: unclosed group"));
    assert!(refused("body.id.matches('(\\\\pL{1,500}){1,500}')").contains("too large"));
}

//! What `lint` knows before any data is there.

use super::*;

fn slips(source: &str) -> Vec<String> {
    let types =
        [("order.amount", ValueType::Number), ("order.id", ValueType::Text), ("order.open", ValueType::Bool)];
    let names = Names::new(["order", "now"]).with_types(types.map(|(path, found)| (path.to_owned(), found)));
    let expr = Expr::compile(source, &names).expect(source);
    let told = |slip: &ExprLint| format!("{}; {}", slip.error, slip.error.hint().unwrap_or_default());
    expr.slips().iter().map(told).collect()
}

#[test]
fn what_can_never_work_is_known_when_it_is_written() {
    for (source, expected) in [
        (
            "order.amount < now",
            "a number and a time have no order; write `timestamp(x)` for seconds since 1970",
        ),
        ("'31.12.2026' < now", "`31.12.2026` stands beside a time and is none; write it as '2026-12-31'"),
        ("now + '24h'", "`+` is given a time and a text; write `duration('…')` around the text"),
        ("now + 1", "`+` does not work on a time and a number"),
        (
            "'total: ' + order.amount",
            "`+` does not work on text and a number; convert one of them: `string(x)`",
        ),
        ("order.amount > 'a'", "a number and text have no order"),
        ("order.id == 5", "text and a number are never equal"),
        ("order.id && true", "`&&` wants true or false, and is given text"),
        ("upper(order.amount)", "upper() wants text, and is given a number"),
        ("timestamp('2026-02-30')", "timestamp() wants a time"),
        ("duration('1 day')", "duration() wants a duration, like '90m', '24h' or '2d'"),
        ("now.getHours('Europe/Berln')", "getHours(): `Europe/Berln` is not a time zone"),
        ("format_time(now, 'dd.MM.yyyy')", "format_time(): `dd.MM.yyyy` is not a format: write 'epoch'"),
        ("format_time(now, '%d.%!')", "format_time(): `%d.%!` is not a format"),
        ("table('countries', 'DE')", "there is no table `countries`; add the file tables/countries.csv"),
    ] {
        let told = slips(source);
        assert!(told.len() == 1 && told[0].starts_with(expected), "{source}: {told:?}");
    }
}

#[test]
fn what_may_work_is_no_slip() {
    for source in [
        "order.id < now",
        "order.gone < now && order.gone == 5",
        "default(order.gone, '') > now",
        "'since ' + now + order.gone",
        "order.amount > 1 && order.open == true && order.id != ''",
        "order.id == null && order.amount != null",
        "now - duration('24h') > order.id",
        "substring(now, 0, 10) == order.id",
        "add_months(order.id, 1) > now",
        "order.lines.map(now, now + 1)",
        "round(order.amount, 2) * 3 > dec(order.id)",
    ] {
        assert_eq!(slips(source), Vec::<String>::new(), "{source}");
    }
}

#[test]
fn a_mistake_that_an_older_definition_has_leaves_the_rest_of_it_working() {
    let names = Names::new(["order", "now"]);
    let expr = Expr::compile("order.late ? table('gone', 'x') : now + '24h' > now || true", &names)
        .expect("it compiles");
    let order = Value::map([("late", Value::Bool(false))]);
    let now = Value::from("2026-12-16T10:00:00.250Z");
    assert_eq!(expr.eval(&Scope::new().with("order", &order).with("now", &now)), Ok(Value::Bool(true)));
    assert!(!expr.slips().is_empty());
}

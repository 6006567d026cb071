//! Times: right values, edges of the calendar, wrong input.

use super::*;

/// Evaluates `source` at 10:00:00.250 on a Wednesday, with an order whose texts are dates and times.
fn at(source: &str) -> String {
    let order = br#"{"due":"2026-12-31","sent":"2026-12-17T23:30:00+09:00","local":"2026-07-01T08:00:00","empty":"","odd":"31.12.2026",
        "epoch":1700000000,"none":null,"wait":"36h"}"#;
    let order = Value::from_json(order, 4096).expect("it is JSON");
    let now = Value::from("2026-12-16T10:00:00.250Z");
    let expr = Expr::compile(source, &Names::new(["order", "now"]));
    match expr.and_then(|expr| expr.eval(&Scope::new().with("order", &order).with("now", &now))) {
        Ok(value) => value.to_plain_text(),
        Err(error) => format!("error: {error}"),
    }
}

fn check(cases: &[(&str, &str)]) {
    for (source, expected) in cases {
        assert_eq!(at(source), *expected, "{source}");
    }
}

fn check_errors(cases: &[(&str, &str)]) {
    for (source, expected) in cases {
        let told = at(source);
        assert!(told.starts_with("error: ") && told.contains(expected), "{source}: {told}");
    }
}

#[test]
fn a_text_beside_a_time_is_read_as_one() {
    check(&[
        ("'2026-12-17T23:30:00+09:00' < timestamp('2026-12-17T15:00:00Z')", "true"),
        ("'2026-12-17T23:30:00+09:00' < '2026-12-17T15:00:00Z'", "false"), // two texts are compared as texts
        ("order.sent > now && now < order.sent", "true"),
        ("order.due <= now", "false"),
        ("order.due == timestamp('2026-12-31T01:00:00+01:00')", "true"),
        ("order.due != now", "true"),
        ("now in ['2026-12-16T10:00:00.250Z']", "true"),
        ("[now, timestamp(order.due)].exists(time, time == order.due)", "true"),
        ("[now] == ['2026-12-16T11:00:00.250+01:00']", "true"),
        ("order.wait > duration('1d')", "true"),
        ("order.none == now", "false"),
    ]);
    check_errors(&[
        (
            "order.odd < now",
            "a text that is not a time stands beside a time: write `parse_time(x, '%d.%m.%Y')`",
        ),
        ("order.odd == now", "is not a time"),
        ("[now].exists(time, time == order.odd)", "is not a time"),
        ("now in [order.odd]", "is not a time"),
        (
            "order.empty < now",
            "an empty text stands beside a time: check it first, as in `x != '' && x < now`",
        ),
        ("order.epoch < now", "does not work on (int, time): write `timestamp(x)` for seconds since 1970"),
        ("order.none < now", "does not work on (null, time)"),
        ("order.odd > duration('1h')", "is not a duration"),
    ]);
    assert!(at("order.odd < now").contains("where order.odd is text"), "{}", at("order.odd < now"));
}

#[test]
fn an_empty_text_that_an_expression_writes_for_no_time_is_earlier_than_any() {
    check(&[
        ("default(order.gone, '') > now", "false"),
        ("default(order.due, '') > now", "true"),
        ("(has(order.gone) ? order.gone : '') <= now", "true"),
        ("default(order.gone, '') == ''", "true"),
    ]);
}

#[test]
fn now_is_a_time_and_stays_the_text_that_it_was_where_one_is_wanted() {
    check(&[
        ("now", "2026-12-16T10:00:00.250Z"),
        ("{'at': now}", r#"{"at":"2026-12-16T10:00:00.250Z"}"#),
        ("substring(now, 0, 10)", "2026-12-16"),
        ("'since ' + now", "since 2026-12-16T10:00:00.250Z"),
        ("now + ' UTC'", "2026-12-16T10:00:00.250Z UTC"),
        ("string(now)", "2026-12-16T10:00:00.250Z"),
        ("type(now) == google.protobuf.Timestamp", "true"),
        ("[1].map(now, now + 1)", "[2]"),
    ]);
}

#[test]
fn times_and_durations_are_computed_with() {
    check(&[
        ("now + duration('24h')", "2026-12-17T10:00:00.250Z"),
        ("duration('1h30m') + now", "2026-12-16T11:30:00.250Z"),
        ("now - duration('-1.5s')", "2026-12-16T10:00:01.750Z"),
        ("order.due - duration('1d')", "2026-12-30T00:00:00.000Z"),
        ("timestamp(order.due) - now", "1259999.75s"),
        ("timestamp(order.due) - now > duration('14d')", "true"),
        ("duration('2d') + duration('-36h')", "43200s"),
        ("-duration('90m')", "-5400s"),
        ("duration('100ms') < duration('1s') && duration('60s') == duration('1m')", "true"),
        ("duration('0.000000001s')", "0.000000001s"),
        ("duration('-10000s').getHours()", "-2"),
        ("timestamp('9999-12-31T23:59:59Z') > now", "true"),
        ("timestamp('9999-12-31') - now > duration('87600h')", "true"),
        ("timestamp('2024-02-28T23:30:00Z') + duration('1h')", "2024-02-29T00:30:00.000Z"),
        ("timestamp('2026-01-01T00:00:00.123456789Z')", "2026-01-01T00:00:00.123456789Z"),
        ("timestamp(1700000000)", "2023-11-14T22:13:20.000Z"),
        ("int(timestamp('1969-12-31T23:59:59.5Z'))", "-1"),
        ("timestamp(order.local, 'Europe/Berlin')", "2026-07-01T06:00:00.000Z"),
        ("timestamp(order.local)", "2026-07-01T08:00:00.000Z"),
    ]);
    check_errors(&[
        ("now + 1", "`+` does not work on (time, int): write a duration as `duration('24h')`"),
        ("now + '24h'", "`+` does not work on (time, text)"),
        ("now * 2", "`*` does not work on (time, int)"),
        ("now + now", "`+` does not work on (time, time)"),
        ("duration('1 day')", "duration() wants a duration, like '90m', '24h' or '2d', and was given text"),
        ("duration('')", "duration() wants"),
        ("duration('1h30')", "duration() wants"),
        ("duration('99999999999h')", "duration() wants"),
        ("duration(5)", "and was given int"),
        (
            "timestamp(order.odd)",
            "timestamp() wants a time, like 2026-12-31 or 2026-12-31T10:00:00Z, and was given text in another form: use parse_time()",
        ),
        ("timestamp('2026-02-29')", "timestamp() wants a time"),
        ("timestamp(1.5)", "timestamp() wants a whole number"),
        ("timestamp('9999-12-31T23:59:59Z') + duration('1s')", "out of range"),
        ("timestamp('0001-01-01T00:00:00Z') - duration('1ns')", "out of range"),
        ("duration('3000000000000h')", "duration() wants"),
        ("duration('80000000h') + duration('80000000h')", "the duration is out of range"),
    ]);
}

#[test]
fn parts_of_a_time_are_those_that_clocks_show_in_its_zone() {
    check(&[
        ("now.getFullYear()", "2026"),
        ("now.getMonth()", "11"),
        ("now.getDate()", "16"),
        ("now.getDayOfMonth()", "15"),
        ("now.getDayOfWeek()", "3"),
        ("now.getDayOfYear()", "349"),
        ("now.getHours('Europe/Berlin')", "11"),
        ("now.getHours('+05:30') == 15 && now.getMinutes('+05:30') == 30", "true"),
        ("now.getHours('-02:00')", "8"),
        ("now.getSeconds()", "0"),
        ("now.getMilliseconds()", "250"),
        ("order.due.getFullYear('Pacific/Auckland')", "2026"),
        ("date(order.due, 'America/New_York')", "2026-12-31"), // without an offset it is that day there
        ("date('2026-12-31T00:00:00Z', 'America/New_York')", "2026-12-30"),
        ("date(now)", "2026-12-16"),
        ("date('2026-12-31T23:30:00Z', 'Europe/Berlin')", "2027-01-01"),
        ("timestamp('2024-12-31').getDayOfYear()", "365"),
        ("timestamp('9999-12-31T22:00:00Z').getDate('-05:00')", "31"),
    ]);
    check_errors(&[
        (
            "now.getHours('Europe/Berln')",
            "getHours() wants a time zone, like 'Europe/Berlin' or '+05:30', and was given text",
        ),
        ("now.getHours('+25:00')", "wants a time zone"),
        ("now.getHours(2)", "and was given int"),
        (
            "order.epoch.getHours()",
            "getHours() wants a time, like 2026-12-31 or 2026-12-31T10:00:00Z, and was given int",
        ),
        ("duration('1h').getFullYear()", "and was given duration"),
        ("date('9999-12-31T23:30:00Z', 'Europe/Berlin')", "out of range"),
    ]);
}

#[test]
fn months_end_where_they_end() {
    check(&[
        ("date(add_months('2026-01-31', 1))", "2026-02-28"),
        ("date(add_months('2024-01-31', 1))", "2024-02-29"),
        ("date(add_months('2024-02-29', 12))", "2025-02-28"),
        ("date(add_months('2026-03-31', -1))", "2026-02-28"),
        ("date(add_months('2026-12-15', 1))", "2027-01-15"),
        ("date(add_months(add_months('2026-01-31', 1), -1))", "2026-01-28"),
        ("add_months(now, 0) == now", "true"),
        ("date(add_days('2024-02-28', 2))", "2024-03-01"),
        ("date(add_days('2026-01-01', -1))", "2025-12-31"),
    ]);
    check_errors(&[
        ("add_months(now, 1.5)", "add_months() wants a whole number, and was given decimal"),
        ("add_months(now, 9999999)", "out of range"),
        ("add_months(order.odd, 1)", "use parse_time()"),
        ("add_days('9999-12-31', 1)", "out of range"),
    ]);
}

#[test]
fn a_day_on_the_calendar_is_a_day_when_clocks_change() {
    // Berlin skips 02:00 to 03:00 on 29 March 2026, and shows it twice on 25 October.
    check(&[
        ("add_days('2026-03-28T11:00:00+01:00', 1, 'Europe/Berlin')", "2026-03-29T09:00:00.000Z"),
        ("timestamp('2026-03-28T11:00:00+01:00') + duration('1d')", "2026-03-29T10:00:00.000Z"),
        ("add_days('2026-10-24T11:00:00+02:00', 1, 'Europe/Berlin')", "2026-10-25T10:00:00.000Z"),
        ("timestamp('2026-03-29T02:30:00', 'Europe/Berlin')", "2026-03-29T01:30:00.000Z"),
        ("timestamp('2026-10-25T02:30:00', 'Europe/Berlin')", "2026-10-25T00:30:00.000Z"),
        ("add_days('2026-03-28T02:30:00+01:00', 1, 'Europe/Berlin').getHours('Europe/Berlin')", "3"),
        ("parse_time('29.03.2026 02:30', '%d.%m.%Y %H:%M', 'Europe/Berlin')", "2026-03-29T01:30:00.000Z"),
    ]);
}

#[test]
fn working_days_leave_out_weekends_and_holidays() {
    const HOLIDAYS: &str = "['2026-12-25', '2027-01-01']";
    for (source, expected) in [
        ("date(add_workdays('2026-12-16', 1))", "2026-12-17"),
        ("date(add_workdays('2026-12-18', 1))", "2026-12-21"),
        ("date(add_workdays('2026-12-24', 1, HOLIDAYS))", "2026-12-28"),
        ("date(add_workdays('2026-12-24', 5, HOLIDAYS))", "2027-01-04"),
        ("date(add_workdays('2026-12-28', -1, HOLIDAYS))", "2026-12-24"),
        ("date(add_workdays('2026-12-19', 0))", "2026-12-21"),
        ("date(add_workdays('2026-12-18', 0))", "2026-12-18"),
        ("add_workdays('2026-12-18T23:30:00Z', 1, [], 'Europe/Berlin')", "2026-12-20T23:30:00.000Z"), // half past midnight there, Saturday to Monday
        ("is_workday('2026-12-25', HOLIDAYS)", "false"),
        ("is_workday('2026-12-25')", "true"),
        ("is_workday('2026-12-19')", "false"),
        ("workdays_between('2026-12-24', '2027-01-04', HOLIDAYS)", "5"),
        ("workdays_between('2027-01-04', '2026-12-24', HOLIDAYS)", "-5"),
        ("workdays_between('2026-12-24', '2026-12-24', HOLIDAYS)", "0"),
        ("workdays_between(now, add_workdays(now, 250))", "250"),
    ] {
        assert_eq!(at(&source.replace("HOLIDAYS", HOLIDAYS)), expected, "{source}");
    }
    check_errors(&[
        (
            "is_workday(now, ['25.12.2026'])",
            "the holidays are a list of dates, like ['2026-12-25', '2026-12-26']",
        ),
        ("is_workday(now, '2026-12-25')", "is_workday() wants a list, and was given text"),
        ("add_workdays(now, 99999999)", "it takes too many steps"),
        ("add_workdays('9999-12-30', 5)", "out of range"),
    ]);
}

#[test]
fn times_are_read_and_written_as_other_systems_write_them() {
    check(&[
        ("parse_time('31.12.2026', '%d.%m.%Y')", "2026-12-31T00:00:00.000Z"),
        ("parse_time('20261231', '%Y%m%d')", "2026-12-31T00:00:00.000Z"),
        ("parse_time(20261231, '%Y%m%d')", "2026-12-31T00:00:00.000Z"),
        (
            "parse_time('12/31/2026 11:05 PM', '%m/%d/%Y %I:%M %p', 'America/New_York')",
            "2027-01-01T04:05:00.000Z",
        ),
        (
            "parse_time('2026-12-31 10:00 +0100', '%Y-%m-%d %H:%M %z', 'Asia/Tokyo')",
            "2026-12-31T09:00:00.000Z",
        ),
        ("parse_time(1700000000, 'epoch')", "2023-11-14T22:13:20.000Z"),
        ("parse_time('1700000000.25', 'epoch')", "2023-11-14T22:13:20.250Z"),
        ("parse_time(1700000000123, 'epoch_ms')", "2023-11-14T22:13:20.123Z"),
        ("parse_time(-1500, 'epoch_ms')", "1969-12-31T23:59:58.500Z"),
        ("parse_time('/Date(1700000000000)/', 'odata')", "2023-11-14T22:13:20.000Z"),
        ("parse_time('/Date(1700000000000+0060)/', 'odata')", "2023-11-14T22:13:20.000Z"),
        ("parse_time('/Date(-1000)/', 'odata')", "1969-12-31T23:59:59.000Z"),
        ("parse_time('Tue, 14 Nov 2023 22:13:20 +0100', 'rfc2822')", "2023-11-14T21:13:20.000Z"),
        ("format_time(now, '%d.%m.%Y')", "16.12.2026"),
        ("format_time(now, '%d.%m.%Y %H:%M', 'Asia/Tokyo')", "16.12.2026 19:00"),
        ("format_time(now, '%Y-%m-%dT%H:%M:%SZ')", "2026-12-16T10:00:00Z"),
        ("format_time(now, '%Y-%m-%dT%H:%M:%S%:z', 'Europe/Berlin')", "2026-12-16T11:00:00+01:00"),
        ("format_time(now, '%G-W%V')", "2026-W51"),
        ("format_time(now, 'epoch')", "1797415200"),
        ("format_time(now, 'epoch_ms')", "1797415200250"),
        ("format_time(now, 'odata')", "/Date(1797415200250)/"),
        ("format_time(now, 'rfc2822')", "Wed, 16 Dec 2026 10:00:00 +0000"),
        ("format_time('9999-12-31', '%d.%m.%Y')", "31.12.9999"),
    ]);
    check_errors(&[
        ("parse_time('31.12.2026', '%Y-%m-%d')", "parse_time(): the value does not have this format"),
        ("parse_time('31.02.2026', '%d.%m.%Y')", "the value does not have this format"),
        ("parse_time('/Date()/', 'odata')", "the value does not have this format"),
        ("parse_time('x', 'epoch')", "the value does not have this format"),
        (
            "parse_time('2026', 'yyyy')",
            "parse_time() wants 'epoch', 'epoch_ms', 'odata', 'rfc2822' or a pattern like '%d.%m.%Y %H:%M'",
        ),
        ("format_time(now, '%d.%m.%!')", "format_time(): the time cannot be written in this format"),
        ("parse_time(order.none, '%Y')", "parse_time() wants text, and was given null"),
    ]);
}

proptest! {
    #[test]
    fn no_text_makes_reading_a_time_panic(text in "[-+0-9:TZ./() a-zA-Z%é]{0,40}", format in "epoch|epoch_ms|odata|rfc2822|%[a-zA-Z:.0-9^_#-]{1,6}") {
        let order = Value::map([("text", Value::from(text)), ("format", Value::from(format))]);
        for source in [
            "timestamp(order.text)", "duration(order.text)", "parse_time(order.text, order.format)", "format_time('2026-12-31', order.format)",
            "timestamp('2026-12-31').getHours(order.text)", "order.text < timestamp(0)",
        ] {
            let expr = Expr::compile(source, &Names::new(["order"])).expect("it compiles");
            let _ = expr.eval(&Scope::new().with("order", &order));
        }
    }

    #[test]
    fn a_time_reads_as_it_was_written(seconds in -62_135_596_800_i64..=253_402_300_799, nanos in 0_i64..1_000_000_000) {
        let source = format!("timestamp({seconds}) + duration('{nanos}ns')");
        let text = at(&source);
        assert_eq!(at(&format!("timestamp('{text}') == {source}")), "true", "{text}");
        assert_eq!(at(&format!("int(timestamp('{text}'))")), seconds.to_string());
    }
}

use proptest::prelude::*;

use super::*;

fn json(text: &str) -> Result<Value, JsonError> {
    Value::from_json(text.as_bytes(), 1 << 20)
}

#[test]
fn numbers_are_kept_exactly() {
    assert_eq!(json("1.10").expect("fits").to_json(), "1.10");
    assert_eq!(json("12345678901234567890123").expect("fits").to_json(), "12345678901234567890123");
    assert_eq!(json("-0.001").expect("fits").to_json(), "-0.001");
    assert_eq!(json("1.5e3").expect("fits").to_json(), "1500");
    assert_eq!(json("25e-4").expect("fits").to_json(), "0.0025");
    // Results of subtracting doubles, and trailing zeros written by databases.
    assert_eq!(json("249.98000000000002").expect("fits").as_decimal().map(|d| d.scale()), Some(14));
    assert_eq!(
        json("249.980000000000000000000000000000").expect("fits").as_decimal(),
        Some(Decimal::new(24998, 2))
    );
}

#[test]
fn a_number_of_too_many_digits_keeps_them_and_is_a_number() {
    for text in [
        "2.842170943040401e-14",
        "1e29",
        "-1e400",
        "1E-400",
        "1e99999999999999999999",
        "1e-99999999999999999999",
        "79228162514264337593543950336",
        "123456789012345678901234567890e1",
        "0.12345678901234567890123456789012",
    ] {
        let value = json(text).expect("it is JSON");
        assert!(matches!(value, Value::Digits(_)) && value.is_number(), "{text}");
        assert_eq!((value.to_json(), value.as_decimal(), value.as_int()), (text.to_owned(), None, None));
        assert!(value.to_serde_json().is_number(), "{text}");
    }
    assert_eq!(Value::from(&serde_json::json!([1.5e-30])).to_json(), "[1.5e-30]");
    assert_eq!(json("1e-30"), json("0.10e-29"));
    assert_ne!(json("1e-30"), json("0"));
}

#[test]
fn numbers_have_an_order_whatever_their_digits() {
    let ascending = [
        "-1e400",
        "-79228162514264337593543950336",
        "-5",
        "-1e-30",
        "0",
        "1e-31",
        "1.5e-30",
        "2e-30",
        "0.1",
        "7",
        "1e29",
        "1e400",
    ];
    for (at, one) in ascending.iter().enumerate() {
        for (other_at, other) in ascending.iter().enumerate() {
            let order = json(one).expect("JSON").compare_numbers(&json(other).expect("JSON"));
            assert_eq!(order, Some(at.cmp(&other_at)), "{one} and {other}");
        }
    }
    assert_eq!(json("1e400").expect("JSON").compare_numbers(&Value::from("1")), None);
}

#[test]
fn any_number_can_be_rounded() {
    for (text, scale, rounded) in [
        ("2.842170943040401e-14", 2, Some("0.00")),
        ("2.842170943040401e-14", 14, Some("0.00000000000003")),
        ("249.98000000000002", 2, Some("249.98")),
        ("0.50000000000000000000000000000000001", 0, Some("1")),
        ("-0.49999999999999999999999999999999999", 0, Some("0")),
        ("-1.005000000000000000000000000000000", 2, Some("-1.01")),
        ("99.99999999999999999999999999999999", 2, Some("100.00")),
        ("1e-400", 28, Some("0.0000000000000000000000000000")),
        ("1e400", 0, None),
    ] {
        for value in [json(text).expect("JSON"), Value::from(text)] {
            assert_eq!(value.round_to(scale), rounded.and_then(Value::parse_decimal), "{text}");
            assert!(value.round_to(scale).is_none_or(|rounded| rounded.scale() == scale), "{text}");
        }
    }
    assert_eq!(Value::from("ten").round_to(2), None);
}

#[test]
fn a_short_text_takes_no_room_but_its_own() {
    assert_eq!(size_of::<Value>(), 24);
    assert_eq!(Value::from("ORD-2026-0000123456789").weight(), 24);
    assert!(Value::from("a text of twenty-five bytes").weight() > 24);
}

#[test]
fn what_is_not_json_says_where() {
    assert!(
        matches!(json("{\"a\":1,\"b\":2,\"a\":3}"), Err(JsonError::DuplicateKey { key, .. }) if key == "a")
    );
    assert!(matches!(json("[1,2"), Err(JsonError::Malformed { at: 4, .. })));
    assert!(matches!(json("{} x"), Err(JsonError::Malformed { at: 3, .. })));
    assert!(matches!(json(&"[".repeat(5000)), Err(JsonError::TooDeep { .. })));
    assert!(matches!(Value::from_json(b"\"\xff\"", 10), Err(JsonError::Malformed { .. })));
    assert!(matches!(Value::from_json(b"[1,2,3]", 6), Err(JsonError::TooLong { bytes: 7, max: 6 })));
    assert!(matches!(json(""), Err(JsonError::Malformed { .. })));
    assert!(matches!(json("NaN"), Err(JsonError::Malformed { .. })));
}

#[test]
fn numbers_are_equal_by_what_they_are() {
    assert_eq!(json("1"), json("1.00"));
    assert_ne!(json("1"), json("\"1\""));
}

#[test]
fn a_path_is_set_and_found() {
    let mut value = Value::Null;
    value.set_path("a.b", Value::Int(1));
    value.set_path("a.c", Value::from("x"));
    assert_eq!(value.to_json(), "{\"a\":{\"b\":1,\"c\":\"x\"}}");
    assert_eq!(value.path("a.b"), Some(&Value::Int(1)));
    assert_eq!(json("[[5]]").expect("JSON").path("0.0"), Some(&Value::Int(5)));
    assert_eq!(value.path("a.b.c"), None);
}

#[test]
fn text_that_is_no_text_is_refused() {
    for bytes in [
        &b"\"\xc0\xaf\""[..],    // a slash, overlong
        b"\"\xed\xa0\x80\"",     // half a surrogate pair as UTF-8
        b"\"\xf4\x90\x80\x80\"", // past the last character
        b"\"\xe2\x82\"",         // cut short
        b"{\"\xff\":1}",         // in a key
        b"\xef\xbb\xbf{}",       // a byte order mark
        br#""\ud83d""#,          // half a pair, escaped
        br#""\ude00""#,          // the other half
        br#""\ud83d\u0041""#,    // half a pair and a letter
        br#""\ude00\ud83d""#,    // the wrong way round
        br#"{"\ud83d":1}"#,      // in a key
        br#""\u12""#,            // cut short
        br#""\x41""#,            // no escape of JSON
        b"\"a\nb\"",             // a line break as it is
        b"\"a\0b\"",             // a zero as it is
        b"\"a",                  // not closed
    ] {
        let refused = Value::from_json(bytes, 1 << 10);
        assert!(matches!(refused, Err(JsonError::Malformed { .. })), "{}: {refused:?}", bytes.escape_ascii());
    }
    assert_eq!(json(r#""\ud83d\ude00""#).expect("a whole pair").as_text(), Some("\u{1f600}"));
}

#[test]
fn a_key_stands_twice_however_it_is_written_and_wherever() {
    for text in
        [r#"{"a":1,"a":1}"#, r#"{"a":1,"\u0061":2}"#, r#"[{"b":{"a":1,"c":[],"a":null}}]"#, r#"{"":1,"":2}"#]
    {
        assert!(matches!(json(text), Err(JsonError::DuplicateKey { .. })), "{text}");
    }
    assert!(json(r#"{"a":{"a":1},"A":{"a":2}}"#).is_ok(), "the same key on two levels is two keys");
}

#[test]
fn limits_hold_to_the_byte_and_to_the_level() {
    assert!(Value::from_json(b"[1,2,3]", 7).is_ok());
    assert!(Value::from_json(b"", 0).is_err());
    for (open, close) in [("[", "]"), ("{\"a\":", "}")] {
        let nested = |levels: usize| format!("{}1{}", open.repeat(levels), close.repeat(levels));
        assert!(json(&nested(DEPTH_MAX)).is_ok());
        assert!(matches!(json(&nested(DEPTH_MAX + 1)), Err(JsonError::TooDeep { .. })));
        assert!(matches!(json(&open.repeat(100_000)), Err(JsonError::TooDeep { .. })));
    }
}

#[test]
fn what_json_calls_no_number_is_none() {
    for text in [
        "NaN",
        "[NaN]",
        "-NaN",
        "Infinity",
        "-Infinity",
        "[1,Infinity]",
        "nan",
        "inf",
        "+1",
        "01",
        "-",
        "1.",
        ".5",
        "-.5",
        "1e",
        "1e+",
        "0x1F",
        "1_000",
        "1,5",
        "--1",
    ] {
        assert!(matches!(json(text), Err(JsonError::Malformed { .. })), "{text}: {:?}", json(text));
    }
}

#[test]
fn a_number_that_fits_is_exact() {
    for (text, kept) in [
        ("9223372036854775807", "9223372036854775807"),
        ("9223372036854775808", "9223372036854775808"),
        ("-9223372036854775808", "-9223372036854775808"),
        ("79228162514264337593543950335", "79228162514264337593543950335"),
        ("0e400", "0"),
        ("1E+2", "100"),
        ("1e-28", "0.0000000000000000000000000001"),
    ] {
        assert_eq!(json(text).map(|value| value.to_json()), Ok(kept.to_owned()), "{text}");
    }
}

fn read(bytes: &[u8], content_type: Option<&str>) -> (String, String) {
    match Value::read_json(bytes, 1 << 20, content_type) {
        Ok(ParsedBody { value, oddities }) => {
            (value.to_json(), oddities.iter().map(Oddity::describe).collect::<Vec<_>>().join("; "))
        }
        Err(error) => (format!("error: {error}"), String::new()),
    }
}

#[test]
fn one_odd_detail_does_not_make_a_document_unreadable() {
    for (bytes, kept, told) in [
        (
            &br#"{"total":249.98000000000002,"remaining":2.842170943040401e-14}"#[..],
            r#"{"remaining":2.842170943040401e-14,"total":249.98000000000002}"#,
            "",
        ),
        (
            br#"{"a":"thanks \ud83d"}"#,
            "{\"a\":\"thanks \u{fffd}\"}",
            "/a has half a character; it was read as U+FFFD",
        ),
        (
            br#"["\ude00\ud83d\ude00","\ud83d\u0041"]"#,
            "[\"\u{fffd}\u{1f600}\",\"\u{fffd}A\"]",
            "/* has half a character; it was read as U+FFFD",
        ),
        (br#"{"\ud83d":1}"#, "{\"\u{fffd}\":1}", "the text has half a character; it was read as U+FFFD"),
        (
            br#"{"a":1,"b":{"c":1,"\u0063":2},"a":3}"#,
            r#"{"a":3,"b":{"c":2}}"#,
            "/b/c is there more than once; the last one counts; /a is there more than once; the last one counts",
        ),
        (b"\xef\xbb\xbf{}", "{}", "the text begins with a byte order mark"),
        (b"\xff\xfe{\0}\0", "{}", "the text is UTF-16, not UTF-8"),
        (b"\xfe\xff\0{\0}", "{}", "the text is UTF-16, not UTF-8"),
        (b"{\0}\0", "{}", "the text is UTF-16, not UTF-8"),
        (b"\0{\0}", "{}", "the text is UTF-16, not UTF-8"),
        (
            b"[\"M\xfcller\"]",
            "[\"M\u{fffd}ller\"]",
            "the text has bytes that are not UTF-8; they were read as U+FFFD",
        ),
        (
            b"[\"\xed\xa0\x80\"]",
            "[\"\u{fffd}\u{fffd}\u{fffd}\"]",
            "the text has bytes that are not UTF-8; they were read as U+FFFD",
        ),
        (b"[\"a\nb\0\"]", r#"["a\nb\u0000"]"#, "/* has a control character that is not escaped"),
        (
            br#"["C:\data","it\'s","\u12"]"#,
            r#"["C:\\data","it's","\\u12"]"#,
            "/* has an escape that JSON does not know; its backslash was kept; /* has a single quote that is escaped",
        ),
        (b" \t\r\n{} \0\0\n", "{}", ""),
        (b")]}',\n{}", "{}", "the text begins with the guard )]}'"),
        (
            b"{\"a\":NaN,\"b\":[-Infinity,inf]}",
            r#"{"a":null,"b":[null,null]}"#,
            "/a is not a number (NaN or infinite); it was read as null; /b/* is not a number (NaN or infinite); it was read as null",
        ),
        (b"[.5,-.5,5.,+5]", "[0.5,-0.5,5,5]", "/* is a number that is not written as in JSON"),
        (
            b"{\"zip\":01234}",
            r#"{"zip":"01234"}"#,
            "/zip is a number that begins with 0; it was read as text",
        ),
        (
            b"{\"a\":[1,2,],}",
            r#"{"a":[1,2]}"#,
            "/a ends with a comma too many; the text ends with a comma too many",
        ),
    ] {
        assert_eq!(read(bytes, None), (kept.to_owned(), told.to_owned()), "{}", bytes.escape_ascii());
    }
}

#[test]
fn a_declared_charset_counts_where_the_text_is_not_utf_8() {
    let declared = "the text is not UTF-8; it was read in its declared charset".to_owned();
    let of = |bytes: &[u8], charset: &str| {
        read(bytes, Some(&format!("application/json; boundary=x; Charset=\"{charset}\"")))
    };
    assert_eq!(of(b"[\"M\xfcller \x80\"]", "ISO-8859-1"), ("[\"Müller €\"]".to_owned(), declared.clone()));
    assert_eq!(of(b"[\"\x83\x65\"]", "shift_jis"), ("[\"テ\"]".to_owned(), declared));
    // Many servers declare a charset other than the one they use.
    assert_eq!(of("[\"Müller\"]".as_bytes(), "ISO-8859-1"), ("[\"Müller\"]".to_owned(), String::new()));
}

#[test]
fn what_is_nested_too_deep_is_read_as_text() {
    for levels in [DEPTH_MAX + 1, 100_000] {
        let text = format!("{{\"a\":1,\"b\":{}\"]\"{}}}", "[".repeat(levels), "]".repeat(levels));
        let ParsedBody { value, oddities } =
            Value::read_json(text.as_bytes(), 1 << 20, None).expect("it is JSON");
        assert_eq!(value.get("a"), Some(&Value::Int(1)));
        assert!(oddities[0].said.starts_with("is nested deeper"), "{oddities:?}");
        let mut inner = value.get("b").expect("it is there");
        while let Some([next]) = inner.as_list() {
            inner = next;
        }
        let rest = levels + 1 - DEPTH_MAX;
        assert_eq!(inner.as_text(), Some(&*format!("{}\"]\"{}", "[".repeat(rest), "]".repeat(rest))));
    }
}

#[test]
fn what_cannot_be_meant_as_json_says_what_is_wrong_and_where() {
    for (bytes, told) in [
        (&b""[..], "it is empty, line 1 column 1"),
        (b" \n ", "it is empty, line 2 column 2"),
        (b"<!DOCTYPE html><p>Sign in</p>", "it is HTML or XML, line 1 column 1"),
        (b"\x1f\x8b\x08\x08", "it is compressed, line 1 column 1"),
        (b"OK", "a value should be here, line 1 column 1"),
        (b"a=1&b=2", "a value should be here, line 1 column 1"),
        (b"{'a':1}", "a key in double quotes should be here, line 1 column 2"),
        (b"{\"a\" 1}", "a `:` should be here, line 1 column 6"),
        (b"{\"a\":}", "a value should be here, line 1 column 6"),
        (b"{\n  \"\xc3\xa9\": 1 \"b\": 2}", "a comma or a closing bracket should be here, line 2 column 10"),
        (b"{\"a\":1}{}", "more follows where it should end, line 1 column 8"),
        (b"{\"a\":1", "it ends within a list or an object, line 1 column 7"),
        (b"{\"a\":\"b", "it ends within a text, line 1 column 8"),
        (b"[1,,2]", "a value should be here, line 1 column 4"),
    ] {
        assert_eq!(read(bytes, None).0, format!("error: {told}"), "{}", bytes.escape_ascii());
    }
}

fn values() -> impl Strategy<Value = Value> {
    let leaf = prop_oneof![
        Just(Value::Null),
        any::<bool>().prop_map(Value::Bool),
        any::<i64>().prop_map(Value::Int),
        (any::<i64>(), 0_u32..20).prop_map(|(n, scale)| Value::Decimal(Decimal::new(n, scale))),
        ".*".prop_map(Value::from),
    ];
    leaf.prop_recursive(4, 32, 5, |inner| {
        prop_oneof![
            prop::collection::vec(inner.clone(), 0..5).prop_map(Value::from),
            prop::collection::btree_map(".*", inner, 0..5).prop_map(Value::map),
        ]
    })
}

proptest! {
    #[test]
    fn what_is_written_reads_back(value in values()) {
        prop_assert_eq!(Value::from_json(value.to_json().as_bytes(), usize::MAX), Ok(value));
    }

    /// Accepted input is valid JSON for other parsers too, and numbers keep their value.
    #[test]
    fn what_is_taken_is_json(text in r#"[\[\]{}:,"\\a0-9eE.+\- nulNtrfsIfiy]{0,40}"#) {
        if json(&text).is_ok() {
            prop_assert!(serde_json::from_str::<Box<serde_json::value::RawValue>>(&text).is_ok(), "{}", text);
        }
    }

    /// Digits are preserved, except for redundant zeros and the exponent.
    #[test]
    fn digits_are_never_rounded(whole in "[1-9][0-9]{0,40}", fraction in "[0-9]{0,40}", negative: bool) {
        let dot = if fraction.is_empty() { "" } else { "." };
        let text = format!("{}{whole}{dot}{fraction}", if negative { "-" } else { "" });
        let value = json(&text).expect("it is a number");
        prop_assert!(whole.len() + fraction.len() > 28 || value.to_json() == text, "the digits fit");
        let bare = |text: &str| {
            if text.contains('.') { text.trim_end_matches('0').trim_end_matches('.').to_owned() } else { text.to_owned() }
        };
        prop_assert_eq!(bare(&value.to_json()), bare(&text));
    }

    /// Every truncation of a valid document is rejected with a position inside it, or is a shorter number.
    #[test]
    fn what_is_cut_off_is_refused_where_it_ends(value in values(), cut: prop::sample::Index) {
        let text = value.to_json();
        let cut = &text.as_bytes()[..cut.index(text.len())];
        match Value::from_json(cut, usize::MAX) {
            Ok(shorter) => prop_assert!(shorter.as_decimal().is_some()),
            Err(JsonError::Malformed { at, .. }) => prop_assert!(at <= cut.len()),
            Err(error) => prop_assert!(false, "{}", error),
        }
    }

    #[test]
    fn no_bytes_make_it_panic(bytes: Vec<u8>) {
        let _ = Value::from_json(&bytes, 1 << 16);
        let _ = Value::read_json(&bytes, 1 << 16, Some("text/json; charset=utf-7"));
    }

    /// Whatever the strict parser accepts, the tolerant one parses to the same value without oddities.
    #[test]
    fn both_readers_agree(value in values(), space in "[ \n\t]{0,3}") {
        let text = format!("{space}{}{space}", value.to_json());
        let strict = json(&text).expect("it was written as JSON");
        let read = super::tolerant::read(text.as_bytes(), None).expect("likewise");
        prop_assert_eq!(read, ParsedBody { value: strict, oddities: Vec::new() });
    }

    /// Every mutation of a document is parsed or rejected with a position, and never causes a panic.
    #[test]
    fn a_damaged_document_is_read_or_refused(value in values(), at: prop::sample::Index, byte: u8) {
        let mut text = value.to_json().into_bytes();
        let at = at.index(text.len());
        text[at] = byte;
        if let Err(error) = Value::read_json(&text, 1 << 20, None) {
            prop_assert!(matches!(error, JsonError::Unreadable { .. }), "{}", error);
        }
    }
}

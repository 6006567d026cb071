use std::fmt::Write as _;

use prost_reflect::prost::encoding::encode_varint;

use super::COMMON_FILES;
use crate::{BinarySchema, Error, SchemaLanguage, SchemaText};

const MAX: usize = 1 << 20;

const ORDER: &str = r#"syntax = "proto3";
    package shop;
    import "confluent/meta.proto";
    import "confluent/type/decimal.proto";
    import "google/protobuf/duration.proto";
    import "google/protobuf/struct.proto";
    import "google/protobuf/timestamp.proto";
    import "google/protobuf/wrappers.proto";
    message Order {
        string order_number = 1;
        uint64 big = 2;
        State state = 3;
        repeated Line lines = 4;
        map<int32, string> names = 5;
        optional bool rush = 6;
        oneof payment { string card = 7; string iban = 8; }
        google.protobuf.Timestamp at = 9;
        google.protobuf.Duration wait = 10;
        google.protobuf.Int64Value count = 11;
        google.protobuf.Struct more = 12;
        Order parent = 13;
        enum State { NEW = 0; PAID = 1; }
        message Line { confluent.type.Decimal price = 1 [(confluent.field_meta) = {params: [{key: "a"}]}]; }
    }
    message Other { message First {} message Second { sint32 n = 1; } }"#;

fn try_compile(text: &str, references: &[SchemaText]) -> Result<BinarySchema, Error> {
    let schema = SchemaText { name: "order.proto".to_owned(), text: text.to_owned() };
    BinarySchema::compile(SchemaLanguage::Protobuf, &schema, references)
}

fn decode(text: &str, bytes: &[u8]) -> Result<String, String> {
    let decoded = try_compile(text, &[]).unwrap().decode(None, bytes, MAX);
    Ok(String::from_utf8(decoded.map_err(|error| error.to_string())?.json).unwrap())
}

fn convert(text: &str, json: &str) -> Result<String, String> {
    let bytes = try_compile(text, &[]).unwrap().encode(None, json.as_bytes());
    decode(text, &bytes.map_err(|error| error.to_string())?)
}

#[test]
fn a_message_keeps_its_names_and_all_its_digits() {
    let json = concat!(
        r#"{"order_number":"1","big":18446744073709551615,"state":"PAID","#,
        r#""lines":[{"price":-12345678901234567890123456789.10}],"names":{"-1":"a","2":"b"},"rush":false,"iban":"","#,
        r#""at":"2026-03-01T12:00:00.500Z","wait":"-0.500s","count":0,"more":{"a":[null,true,"b",1.5,{}]}}"#
    );
    assert_eq!(convert(ORDER, json).as_deref(), Ok(json));
}

#[test]
fn fields_without_presence_get_their_defaults_and_unknown_fields_are_skipped() {
    let json = r#"{"order_number":"","big":0,"state":7,"lines":[],"names":{}}"#;
    assert_eq!(decode(ORDER, &[0x18, 7, 0xf8, 1, 1]).as_deref(), Ok(json));
    assert_eq!(convert(ORDER, r#"{"orderNumber":"","state":7,"at":null}"#).as_deref(), Ok(json));
    let old = "message M { required int32 a = 1; optional int32 b = 2 [default = 5]; optional int32 c = 3; }";
    assert_eq!(convert(old, r#"{"a":0}"#).as_deref(), Ok(r#"{"a":0,"b":5}"#));
    assert_eq!(decode(old, &[]), Err("field `a`: it is required, but missing".to_owned()));
}

#[test]
fn a_body_that_does_not_fit_is_refused_with_the_field_and_without_the_value() {
    for (json, error) in [
        (r#"{"big":-4711}"#, "field `big`: it must be a whole number from 0 that fits 64 bits"),
        (r#"{"state":"X4711"}"#, "field `state`: it must be a symbol of its enum"),
        (r#"{"lines":[{"cost":4711}]}"#, "field `lines[0].cost`: the schema has no such field"),
        (r#"{"names":{"4711":4711}}"#, "field `names.*`: it must be a text"),
        (r#"{"card":"4711","iban":"4711"}"#, "field `iban`: only one of it and `card` may be set"),
    ] {
        assert_eq!(convert(ORDER, json), Err(error.to_owned()));
    }
}

#[test]
fn the_header_has_the_way_to_the_message() {
    let schema = try_compile(ORDER, &[]).unwrap();
    assert_eq!(schema.encode_framed(7, None, b"{}"), Ok(vec![0, 0, 0, 0, 7, 0]));
    let bytes = schema.encode_framed(7, Some("shop.Other.Second"), br#"{"n":-1}"#).unwrap();
    assert_eq!(bytes, [0, 0, 0, 0, 7, 4, 2, 2, 8, 1]);
    assert_eq!(schema.decode_framed(&bytes[5..], MAX).unwrap().name.as_deref(), Some("shop.Other.Second"));
    for indexes in [&[][..], &[2, 4], &[1], &[0xfe, 0xff, 0xff, 0xff, 0x0f, 2, 0, 0]] {
        assert!(schema.decode_framed(indexes, MAX).is_err());
    }
    assert!(schema.check_name(Some("google.protobuf.Duration")).is_err());
}

#[test]
fn a_schema_imports_its_references_and_the_common_types() {
    let mut text = r#"syntax = "proto3"; import "a/line.proto";"#.to_owned();
    for name in COMMON_FILES.lines().filter_map(|line| line.strip_prefix("//// ")) {
        write!(text, "import \"{name}\";").unwrap();
    }
    text.push_str("message M { Line line = 1; google.type.Money total = 2; }");
    let line = SchemaText { name: "a/line.proto".to_owned(), text: "message Line {}".to_owned() };
    try_compile(&text, &[line]).unwrap();
    assert!(try_compile(&text, &[]).unwrap_err().to_string().contains("a/line.proto"));
}

#[test]
fn a_map_may_be_written_as_a_registry_prints_it() {
    let text = r#"syntax = "proto3"; message M { repeated .M.TagsEntry tags = 1;
        message TagsEntry { option map_entry = true; string key = 1; int32 value = 2; } }"#;
    assert_eq!(convert(text, r#"{"tags":{"a":1}}"#).as_deref(), Ok(r#"{"tags":{"a":1}}"#));
}

#[test]
fn hostile_bytes_are_refused() {
    let nest = |depth| {
        (0..depth).fold(Vec::new(), |inner: Vec<u8>, _| {
            let mut outer = vec![(13 << 3) | 2];
            encode_varint(inner.len() as u64, &mut outer);
            [outer, inner].concat()
        })
    };
    assert!(decode(ORDER, &nest(50)).is_ok());
    for bytes in [
        nest(70),
        nest(2000),
        [0xfb, 1].repeat(100_000),
        vec![0x0a, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x7f],
        vec![0x0a, 1, 0xff],
        vec![0; 3 << 20],
    ] {
        assert!(decode(ORDER, &bytes).is_err());
    }
}

#[test]
fn hostile_schemas_do_not_exhaust_the_stack() {
    let deep = |open: &str| format!("{}{}", open.repeat(20_000), "}".repeat(20_000));
    assert!(try_compile(&deep("message M {"), &[]).is_err());
    try_compile(&format!("message M {{ option (a) = {{{}}}; }}", deep("a:{")), &[]).unwrap();
    let endless = r#"syntax = "proto3"; package google.protobuf; message Struct { Struct inner = 1; }"#;
    assert_eq!(decode(endless, &[]).as_deref(), Ok("{}"));
    assert!(convert(endless, "{}").is_err());
}

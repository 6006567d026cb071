use apache_avro::types::Value;
use apache_avro::writer::datum::GenericDatumWriter;

use crate::codecs::varint::write_long;
use crate::{BinarySchema, SchemaLanguage, SchemaText, split_schema_id};

const MAX: usize = 1 << 20;

fn to_source(text: &str) -> SchemaText {
    SchemaText { name: "schema".to_owned(), text: text.to_owned() }
}

fn compile(text: &str) -> BinarySchema {
    BinarySchema::compile(SchemaLanguage::Avro, &to_source(text), &[]).unwrap()
}

fn decode(schema: &BinarySchema, bytes: &[u8]) -> Result<String, String> {
    let decoded = schema.decode(None, bytes, MAX).map_err(|error| error.to_string())?;
    Ok(String::from_utf8(decoded.json).unwrap())
}

fn convert(schema: &BinarySchema, json: &str) -> Result<String, String> {
    decode(schema, &schema.encode(None, json.as_bytes()).map_err(|error| error.to_string())?)
}

fn to_longs(numbers: &[i64]) -> Vec<u8> {
    let mut bytes = Vec::new();
    for number in numbers {
        write_long(*number, &mut bytes);
    }
    bytes
}

#[test]
fn each_type_has_the_bytes_that_the_library_writes() {
    let decimal = |bytes: &[u8]| Value::Decimal(apache_avro::Decimal::new(bytes).unwrap());
    let uuid = "550e8400-e29b-41d4-a716-446655440000";
    for (schema, value, json) in [
        (r#""boolean""#, Value::Boolean(true), "true"),
        (r#""int""#, Value::Int(i32::MIN), "-2147483648"),
        (r#""long""#, Value::Long(i64::MAX), "9223372036854775807"),
        (r#""float""#, Value::Float(0.1), "0.1"),
        (r#""double""#, Value::Double(f64::NEG_INFINITY), r#""-Infinity""#),
        (r#""string""#, Value::String("\"ä[".into()), r#""\"ä[""#),
        (r#""bytes""#, Value::Bytes(vec![0, 255]), r#""AP8=""#),
        (r#"["null","string"]"#, Value::Union(0, Box::new(Value::Null)), "null"),
        (r#"["double","long"]"#, Value::Union(1, Box::new(Value::Long(1 << 60))), "1152921504606846976"),
        (r#"{"type":"enum","name":"E","symbols":["A","B"]}"#, Value::Enum(1, "B".into()), r#""B""#),
        (r#"{"type":"array","items":"int"}"#, Value::Array(vec![Value::Int(1), Value::Int(2)]), "[1,2]"),
        (r#"{"type":"map","values":"int"}"#, Value::Map([("a".into(), Value::Int(1))].into()), r#"{"a":1}"#),
        (r#"{"type":"int","logicalType":"date"}"#, Value::Date(1), r#""1970-01-02""#),
        (
            r#"{"type":"long","logicalType":"timestamp-millis"}"#,
            Value::TimestampMillis(i64::MAX),
            "9223372036854775807",
        ),
        (
            r#"{"type":"bytes","logicalType":"decimal","precision":9,"scale":2}"#,
            decimal(&[0x13, 0x7e]),
            "49.90",
        ),
        (
            r#"{"type":"fixed","name":"F","size":4,"logicalType":"decimal","precision":9,"scale":2}"#,
            decimal(&[0xff; 4]),
            "-0.01",
        ),
        (
            r#"{"type":"bytes","logicalType":"big-decimal"}"#,
            Value::BigDecimal("-1.250".parse().unwrap()),
            "-1.250",
        ),
        (
            r#"{"type":"fixed","name":"U","size":16,"logicalType":"uuid"}"#,
            Value::Uuid(uuid.parse().unwrap()),
            &format!("\"{uuid}\""),
        ),
    ] {
        let theirs = apache_avro::Schema::parse_str(schema).unwrap();
        let bytes = GenericDatumWriter::builder(&theirs).build().unwrap().write_value_to_vec(value).unwrap();
        assert_eq!(decode(&compile(schema), &bytes).as_deref(), Ok(json), "{schema}");
        assert_eq!(compile(schema).encode(None, json.as_bytes()), Ok(bytes), "{schema}");
    }
}

const ORDER: &str = r#"{"type":"record","name":"Order","namespace":"shop","fields":[
    {"name":"number","type":"string","default":null},
    {"name":"note","type":["null","string"]},
    {"name":"fee","type":{"type":"bytes","logicalType":"decimal","precision":4,"scale":2},"default":"\u00ff"},
    {"name":"lines","default":[],"type":{"type":"array","items":{"type":"record","name":"Line","fields":[
        {"name":"price","type":["null",{"type":"bytes","logicalType":"decimal","precision":38,"scale":9}]}]}}}]}"#;

#[test]
fn a_decimal_keeps_all_its_digits_and_a_missing_field_gets_its_default() {
    let lines = r#""lines":[{"price":12345678901234567890123456789.123456789}]"#;
    assert_eq!(
        convert(&compile(ORDER), &format!(r#"{{"number":"1",{lines}}}"#)),
        Ok(format!(r#"{{"number":"1","note":null,"fee":-0.01,{lines}}}"#))
    );
}

#[test]
fn a_body_that_does_not_fit_is_refused_with_the_field_and_without_the_value() {
    for (json, error) in [
        ("{}", "field `number`: it is missing, and the schema has no default that fits"),
        (r#"{"number":4711}"#, "field `number`: it must be a text"),
        (r#"{"number":"1","nummer":"4711"}"#, "field `nummer`: the schema has no such field"),
        (r#"{"number":"1","fee":4711}"#, "field `fee`: it has more than 4 digits"),
        (
            r#"{"number":"1","fee":0.4711}"#,
            "field `fee`: it has more than 2 digits after the point; round it",
        ),
        (r#"{"number":"1","lines":[{},{"price":"x4711"}]}"#, "field `lines[1].price`: it must be a number"),
    ] {
        assert_eq!(convert(&compile(ORDER), json), Err(error.to_owned()));
    }
}

#[test]
fn a_union_of_references_names_the_type_of_each_message() {
    let (schema, references) = (to_source(r#"["shop.Line","shop.Order"]"#), [to_source(ORDER)]);
    let schema = BinarySchema::compile(SchemaLanguage::Avro, &schema, &references).unwrap();
    let bytes = schema.encode_framed(258, None, br#"{"number":"1"}"#).unwrap();
    assert_eq!(bytes[..6], [0, 0, 0, 1, 2, 2]);
    let (id, rest) = split_schema_id(&bytes).unwrap();
    assert_eq!((id, schema.decode_framed(rest, MAX).unwrap().name.as_deref()), (258, Some("shop.Order")));
    for bytes in [&b"{\"a\":1}"[..], &[0, 0, 0], &[0, 0x80, 0, 0, 0]] {
        assert!(split_schema_id(bytes).is_err());
    }
}

#[test]
fn a_block_may_have_its_size_before_it() {
    let schema = compile(r#"{"type":"array","items":"int"}"#);
    assert_eq!(decode(&schema, &to_longs(&[-2, 2, 7, 8, 1, 9, 0])).as_deref(), Ok("[7,8,9]"));
}

#[test]
fn hostile_bytes_are_refused() {
    let nulls = r#"{"type":"array","items":"null"}"#;
    let chain = r#"{"type":"record","name":"R","fields":[{"name":"r","type":["null","R"]}]}"#;
    for (schema, bytes, why) in [
        (r#""string""#, to_longs(&[1 << 60]), "ends too early"),
        (r#""bytes""#, to_longs(&[-1]), "negative"),
        (r#""long""#, vec![0xff; 11], "too long"),
        (r#""long""#, vec![0, 0], "left after"),
        (r#"["null"]"#, vec![2], "no such member"),
        (r#"{"type":"fixed","name":"F","size":999999999999}"#, vec![0], "ends too early"),
        (nulls, to_longs(&[1 << 60, 0]), "body_max"),
        (nulls, to_longs(&[i64::MIN, 0, 0]), "body_max"),
        (nulls, to_longs(&vec![1000; 100_000]), "body_max"),
        (chain, vec![2; 100_000], "nested deeper"),
        (r#"{"type":"record","name":"R","fields":[{"name":"r","type":"R"}]}"#, vec![], "nested deeper"),
        (
            r#"{"type":"bytes","logicalType":"big-decimal"}"#,
            to_longs(&[7, 1, 1, i64::from(i32::MIN)]),
            "digits",
        ),
    ] {
        let error = decode(&compile(schema), &bytes).unwrap_err();
        assert!(error.contains(why), "{schema}: {error}");
    }
}

#[test]
fn no_change_of_a_byte_causes_a_panic() {
    let schema = compile(ORDER);
    let bytes = schema.encode(None, br#"{"number":"1","note":"n","lines":[{"price":1.5}]}"#).unwrap();
    for (place, byte) in (0..bytes.len()).flat_map(|place| (0..=255).map(move |byte| (place, byte))) {
        let mut changed = bytes.clone();
        changed[place] = byte;
        if let Ok(json) = decode(&schema, &changed) {
            assert!(serde_json::from_str::<serde_json::Value>(&json).is_ok(), "{json}");
        }
    }
}

#[test]
fn hostile_schemas_exhaust_neither_stack_nor_time() {
    let nest = |depth| format!("{}\"int\"{}", r#"{"type":"array","items":"#.repeat(depth), "}".repeat(depth));
    for (depth, is_accepted) in [(100, true), (101, false), (100_000, false)] {
        let compiled = BinarySchema::compile(SchemaLanguage::Avro, &to_source(&nest(depth)), &[]);
        assert_eq!(compiled.is_ok(), is_accepted);
    }
    let twins = r#"{"type":"record","name":"A","fields":[{"name":"x","type":["A",
        {"type":"record","name":"B","fields":[{"name":"x","type":["A","B"]}]}]}]}"#;
    assert!(convert(&compile(twins), &format!("{}1{}", r#"{"x":"#.repeat(60), "}".repeat(60))).is_err());
}

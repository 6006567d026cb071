use proptest::prelude::*;
use syncline_model::document::{Item, Reader};

use super::*;
use crate::schema;

fn format(text: &str) -> BodyFormat {
    let reader = Reader::default();
    let node = reader.read("s.yaml", &format!("format: {text}")).unwrap();
    let format = Item::at(node.get("format").unwrap(), "format", &reader).deserialize();
    format.unwrap_or_else(|| panic!("{}", reader.problems()))
}

fn problem(text: &str) -> String {
    let reader = Reader::default();
    let node = reader.read("s.yaml", &format!("format: {text}")).unwrap();
    assert!(
        Item::at(node.get("format").unwrap(), "format", &reader).deserialize::<BodyFormat>().is_none(),
        "{text}"
    );
    reader.problems().to_string()
}

fn read(kind: &str, text: &str) -> String {
    match format(kind).read(text.as_bytes(), 1 << 20, None) {
        Ok(read) => read.value.to_json(),
        Err(error) => error.to_string(),
    }
}

fn json(text: &str) -> Value {
    Value::from_json(text.as_bytes(), text.len()).unwrap()
}

fn write(kind: &str, value: &str) -> String {
    let written = format(kind).write(&json(value), &MemberOrder::default());
    written.map_or_else(|why| why, |bytes| String::from_utf8(bytes).unwrap())
}

#[test]
fn a_format_is_a_word_or_a_map_and_its_mistakes_have_a_place() {
    assert_eq!(format("xml"), BodyFormat::of(FormatKind::Xml));
    assert_eq!(format("{kind: json}"), BodyFormat::JSON);
    assert_eq!(format("{kind: csv, delimiter: tab}").dialect().delimiter, Some(b'\t'));
    for (text, told) in [
        ("xmll", "s.yaml:1:9  format: unknown variant `xmll`"),
        ("{kind: xml, list: [a]}", "s.yaml:1:21  format.list: unknown field `list`"),
        ("{kind: csv, lists: [a]}", "`lists` has no meaning for this kind of format"),
        ("{kind: xml, encoding: latin-9x}", "there is no encoding `latin-9x`"),
        ("{kind: csv, delimiter: ab}", "`ab` cannot separate cells"),
        ("{kind: soap, version: \"2\"}", "unknown variant `2`"),
    ] {
        let problems = problem(text);
        assert!(problems.contains(told) && problems.contains("fix: "), "{told}\n{problems}");
    }
}

#[test]
fn xml_becomes_data() {
    for (text, value) in [
        ("<a/>", r#"{"a":""}"#),
        (
            "<?xml version='1.0'?><!-- x --><o:Order xmlns:o='urn:o' id='7'>\n <o:Line>a</o:Line>\n <o:Line> b </o:Line></o:Order>\n",
            r#"{"Order":{"@id":"7","Line":["a"," b "]}}"#,
        ),
        ("<p>1 &lt; 2 &#x20AC;<![CDATA[ <b> ]]></p>", r#"{"p":"1 < 2 € <b> "}"#),
        ("<p currency='EUR'>10.50</p>", r##"{"p":{"#text":"10.50","@currency":"EUR"}}"##),
        (
            "<r xmlns:i='x'><a i:nil='true'/><b i:type='sf:Account' i:schemaLocation='x y'/></r>",
            r#"{"r":{"a":null,"b":{"@type":"Account"}}}"#,
        ),
        ("<!DOCTYPE cXML SYSTEM 'http://x/cXML.dtd'><cXML/>", r#"{"cXML":""}"#),
    ] {
        assert_eq!(read("xml", text), value, "{text}");
    }
    let lists = "{kind: xml, lists: [Line, Taxes/Tax]}";
    assert_eq!(
        read(lists, "<Order><Line>a</Line><Taxes/><Tax>b</Tax></Order>"),
        r#"{"Order":{"Line":["a"],"Tax":"b","Taxes":{"Tax":[]}}}"#
    );
    let named = "{kind: xml, namespaces: {cbc: \"urn:basic\"}}";
    assert_eq!(
        read(
            named,
            "<I xmlns='urn:i' xmlns:x='urn:basic'><x:ID>1</x:ID><ID>2</ID><y xmlns='urn:basic'/><y/></I>"
        ),
        r#"{"I":{"ID":"2","cbc:ID":"1","cbc:y":"","y":""}}"#
    );
}

#[test]
fn a_mistake_in_xml_has_a_place_and_no_value() {
    for (text, told) in [
        ("", "it has no element, line 1 column 1"),
        ("secret", "there is text outside the root element, line 1 column 1"),
        ("<a>\n <b>secret</a>", "`b` is not closed; `a` is closed instead, line 2"),
        ("<a><b>é</b>", "it ends, but `a` is not closed, line 1 column 12"),
        ("<a/><b/>", "a second document begins, line 1 column 5"),
        ("<a x='1' x='2'/>", "attribute `x` is given twice"),
        ("<a x=secret/>", "an attribute has no value in quotes"),
        ("<a>&secret;</a>", "is not defined: only XML's own are read"),
        (
            "<!DOCTYPE a [<!ENTITY e SYSTEM 'file:///etc/passwd'>]><a>&e;</a>",
            "the entity `&e;` is not defined",
        ),
    ] {
        let error = read("xml", text);
        assert!(error.contains(told), "{told}\n{error}");
        assert!(told.contains("entity") || text.contains("&secret") || !error.contains("secret"), "{error}");
    }
    let deep = format!("{}{}", "<a>".repeat(100_000), "</a>".repeat(100_000));
    assert!(read("xml", &deep).contains("nested deeper than 64 elements"));
}

/// The inputs are so long that work which grows with the square of their length would stall the test.
#[test]
fn hostile_xml_is_read_or_refused() {
    let attributes = (0..80_000).map(|n| format!(" a{n}=''")).collect::<Vec<_>>().concat();
    let namespaces = (0..50_000).map(|n| format!(" xmlns:a{n}='x'")).collect::<Vec<_>>().concat();
    let named = "{kind: xml, namespaces: {a: \"urn:a\"}}";
    assert!(read("xml", &format!("<a{attributes}/>")).len() > 80_000);
    assert!(read(named, &format!("<a{namespaces}/>")).contains("more than 128 namespaces"));
    assert!(read("xml", &"<a>".repeat(300_000)).contains("nested deeper"));
    assert!(read("xml", &format!("<r>{}</r>", "<a/>".repeat(200_000))).len() > 200_000);
}

#[test]
fn data_become_xml_in_the_order_of_the_schema() {
    let head = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>";
    let value = r##"{"Order":{"@id":7,"Note":null,"Line":[{"Sku":"a<b","Qty":1.50},{"Sku":"\r","Qty":2}],"Price":{"#text":10,"@cur":"\"€"}}}"##;
    assert_eq!(
        write("{kind: xml, order: {Line: [Sku, Qty], Order: [Price]}, namespaces: {o: \"urn:o\"}}", value),
        format!(
            "{head}<Order xmlns:o=\"urn:o\" id=\"7\"><Price cur=\"&quot;€\">10</Price><Line><Sku>a&lt;b</Sku><Qty>1.50</Qty></Line><Line><Sku>&#13;</Sku><Qty>2</Qty></Line></Order>"
        )
    );
    let order =
        |name: &str, members: Vec<(SmolStr, MemberOrder)>| (SmolStr::from(name), MemberOrder(members));
    let written = MemberOrder(vec![order("a", vec![order("z", vec![]), order("b", vec![])])]);
    let bytes = format("xml").write(&json(r#"{"a":{"b":1,"c":2,"z":3}}"#), &written).unwrap();
    assert_eq!(String::from_utf8(bytes).unwrap(), format!("{head}<a><z>3</z><b>1</b><c>2</c></a>"));
    for (value, told) in [
        ("[1]", "the body must have one member, the root element"),
        (r#"{"a":1,"b":2}"#, "the body must have one member"),
        (r#"{"a b":1}"#, "`a b` is not a name for an element"),
        (r#"{"a":{"b":[[1]]}}"#, "`b` is a list of lists"),
        (r#"{"a":{"b":"\u0001"}}"#, "the text of `b` has a control character"),
    ] {
        assert!(write("xml", value).contains(told), "{told}\n{}", write("xml", value));
    }
}

#[test]
fn an_envelope_is_added_and_removed_and_a_fault_says_code_and_text() {
    let value = r#"{"create":{"@xmlns":"urn:erp","id":"7"}}"#;
    let text = write("soap", value);
    assert!(text.contains("<soapenv:Envelope xmlns:soapenv=\"http://schemas.xmlsoap.org/soap/envelope/\"><soapenv:Body><create xmlns=\"urn:erp\"><id>7</id></create></soapenv:Body></soapenv:Envelope>"), "{text}");
    assert_eq!(read("soap", &text), r#"{"create":{"id":"7"}}"#);
    let parts = write("{kind: soap, version: \"1.2\"}", r#"{"Header":{"session":"s"},"Body":{"ping":null}}"#);
    assert!(parts.contains("/2003/05/soap-envelope\"><soapenv:Header><session>s</session></soapenv:Header><soapenv:Body></soapenv:Body>"), "{parts}");
    for fault in [
        "<S:Fault><faultcode>S:Client</faultcode><faultstring>No such order</faultstring></S:Fault>",
        "<S:Fault><S:Code><S:Value>S:Client</S:Value></S:Code><S:Reason><S:Text xml:lang='en'>No such order</S:Text></S:Reason></S:Fault>",
    ] {
        let text = format!("<S:Envelope xmlns:S='x'><S:Header/><S:Body>{fault}</S:Body></S:Envelope>");
        let read = format("soap").read(text.as_bytes(), 9_999, None).unwrap().value;
        let part = |path: &str| read.path(path).and_then(Value::as_text).map(str::to_owned);
        assert_eq!(part("Fault.code").as_deref(), Some("Client"));
        assert_eq!(part("Fault.text").as_deref(), Some("No such order"));
    }
    assert_eq!(read("soap", "<a/>"), "it is XML without a SOAP envelope and body");
}

#[test]
fn a_form_becomes_data() {
    for (text, value) in [
        ("", "{}"),
        (
            "id=7&name=M%C3%BCller+%26+S%f6hne&empty=&flag",
            r#"{"empty":"","flag":"","id":"7","name":"Müller & S�hne"}"#,
        ),
        ("tag=a&tag=b&tag=c&one[]=x", r#"{"one":["x"],"tag":["a","b","c"]}"#),
        ("o[id]=1&o[ship][to]=x&o%5Bship%5D%5Bby%5D=y", r#"{"o":{"id":"1","ship":{"by":"y","to":"x"}}}"#),
        ("l[0][sku]=a&l[1][sku]=b&l[0][n]=1", r#"{"l":[{"n":"1","sku":"a"},{"sku":"b"}]}"#),
        ("l[][sku]=a&l[][n]=1&l[][sku]=b", r#"{"l":[{"n":"1","sku":"a"},{"sku":"b"}]}"#),
        ("stock[1234]=5&stock[77]=1", r#"{"stock":{"1234":"5","77":"1"}}"#),
        ("a[=1&[b]=2&c]=3&100%=4", r#"{"100%":"4","[b]":"2","a[":"1","c]":"3"}"#),
        ("a=1&a[b]=2", "field `a[b]` is both a value and a group of fields"),
    ] {
        assert_eq!(read("form", text), value, "{text}");
    }
    assert_eq!(
        read("{kind: form, lists: [tag, o/line]}", "tag=a&o[line]=1"),
        r#"{"o":{"line":["1"]},"tag":["a"]}"#
    );
    assert!(read("form", &format!("a{}=1", "[b]".repeat(100_000))).contains("is nested deeper than 64"));
    let latin =
        format("form").read(b"n=M%FCller", 99, Some("application/x-www-form-urlencoded; charset=ISO-8859-1"));
    assert_eq!(latin.unwrap().value.to_json(), r#"{"n":"Müller"}"#);
    assert_eq!(
        write("form", r#"{"o":{"id":1.50,"none":null},"tags":["a","b c"],"l":[{"sku":"ä"}]}"#),
        "l%5B0%5D%5Bsku%5D=%C3%A4&o%5Bid%5D=1.50&tags=a&tags=b+c"
    );
}

#[test]
fn a_table_becomes_a_list_whatever_its_dialect() {
    let rows = r#"[{"amount":"1234.50","name":"Müller"},{"amount":"-7"}]"#;
    let excel = "{kind: csv, comma_numbers: [amount]}";
    assert_eq!(read(excel, "sep=;\r\nname;amount\r\nMüller;1.234,50\r\n;7-\r\n"), rows);
    assert_eq!(read(excel, "name|amount\nMüller|1 234,50\n|-7"), rows);
    let report = "{kind: csv, skip: 2, encoding: windows-1252, comma_numbers: [amount]}";
    let bytes = b"Report of today\n\"a, b\"\n\nname,amount\nM\xfcller,\"1234,50\"\n,-7\n";
    assert_eq!(format(report).read(bytes, 999, None).unwrap().value.to_json(), rows);
    assert_eq!(read("csv", "id\n1\n"), r#"[{"id":"1"}]"#);
    assert_eq!(read("csv", ""), "[]");
    for (text, told) in [
        ("a,b\n1,2\n3", "line 3: it has 1 cells, but there are 2 columns"),
        ("a,a\n", "the column `a` is given twice"),
        ("a,b\n1,\"secret", "line 2: cell 2 is quoted"),
    ] {
        assert!(read("csv", text).contains(told), "{}", read("csv", text));
    }
    assert!(read(excel, "a,b\n1,2").contains("the file has no column `amount`"));
    assert_eq!(
        write(
            "{kind: csv, delimiter: \";\", columns: [id, n], comma_numbers: [n]}",
            r#"[{"id":"a;b","n":1.50},{"id":""}]"#
        ),
        "id;n\r\n\"a;b\";1,50\r\n\"\";\r\n"
    );
    assert!(
        write("{kind: csv, columns: [id]}", r#"[{"x":1}]"#)
            .contains("row 1 has `x`, which is not in `columns`")
    );
}

#[test]
fn text_is_read_in_the_encoding_that_fits() {
    let xml = |declared: &str| format!("<?xml version=\"1.0\" encoding=\"{declared}\"?><a>Müller</a>");
    let expected = r#"{"a":"Müller"}"#;
    let value = |format: &BodyFormat, bytes: &[u8], content_type: Option<&str>| {
        let read = format.read(bytes, 9_999, content_type).unwrap();
        (read.value.to_json(), read.oddities.len())
    };
    let any = format("xml");
    let utf_16: Vec<u8> = xml("UTF-16").encode_utf16().flat_map(u16::to_le_bytes).collect();
    let marked = [b"\xff\xfe", &utf_16[..]].concat();
    let latin = encoding_rs::WINDOWS_1252.encode(&xml("ISO-8859-1")).0.into_owned();
    for (bytes, content_type) in [
        (xml("UTF-8").into_bytes(), None),
        (latin.clone(), None),
        (latin.clone(), Some("text/xml; charset=iso-8859-1")),
        // Frameworks add a charset that is not true.
        (latin, Some("text/xml; charset=utf-8")),
        (utf_16, None),
        (marked, Some("text/xml; charset=utf-8")),
        ([b"\xef\xbb\xbf", xml("UTF-8").as_bytes()].concat(), None),
    ] {
        assert_eq!(value(&any, &bytes, content_type), (expected.to_owned(), 0));
    }
    assert_eq!(value(&any, b"<a>M\xfcller</a>", None), (r#"{"a":"M�ller"}"#.to_owned(), 1));
    let declared = format("{kind: xml, encoding: windows-1252}");
    assert_eq!(value(&declared, b"<a>M\xfcller</a>", None), (expected.to_owned(), 0));
    let written = declared.write(&json(expected), &MemberOrder::default()).unwrap();
    assert!(written.ends_with(b"encoding=\"windows-1252\"?><a>M\xfcller</a>"));
    assert_eq!(declared.content_type(), "application/xml; charset=windows-1252");
    let error = declared.write(&json(r#"{"a":"漢"}"#), &MemberOrder::default()).unwrap_err();
    assert!(error.contains("a character that windows-1252 lacks"), "{error}");
}

#[test]
fn text_gets_the_types_of_its_schema() {
    let schema = r#"{"properties": {"line": {"type": "array", "items": {"type": "object", "properties": {"n": {"type": ["number", "null"]}}}},
        "to": {"type": "object"}, "paid": {"type": "boolean"}, "id": {"type": "string"}, "tags": {"type": "array"}}}"#;
    let (schema, _) = schema::parse(&serde_json::from_str(schema).unwrap());
    let fitted = |text: &str| fit(&json(text), &[&schema]).map(|value| value.to_json());
    assert_eq!(
        fitted(r#"{"id":"007","line":{"n":"1.50"},"paid":"true","tags":"","to":"\n"}"#).as_deref(),
        Some(r#"{"id":"007","line":[{"n":1.50}],"paid":true,"tags":[],"to":{}}"#)
    );
    assert_eq!(fitted(r#"{"id":"7","line":[{"n":"007"},{"n":"x"}],"paid":"yes"}"#), None);
    assert_eq!(fit(&json("{}"), &[]), None);
}

#[test]
fn a_short_body_cannot_become_huge() {
    let table = |name: usize, rows: usize| format!("{}\n{}", "a".repeat(name), "1\n".repeat(rows));
    assert!(read("csv", &table(513, 1)).contains("the column names: they are too long"));
    assert!(read("csv", &table(512, 20_000)).contains("64 times as large"));
    let fields: Vec<_> = (0..1_000).map(|n| format!("a{n}{}", "[b]".repeat(60))).collect();
    assert!(read("form", &fields.join("&")).contains("64 times as large"));
}

#[test]
fn a_number_in_another_notation_is_refused() {
    let format = "{kind: csv, delimiter: \";\", comma_numbers: [n]}";
    for cell in ["0.335", "1234.567", "12.50", "1,234.50", "x"] {
        let error = read(format, &format!("n\n{cell}"));
        assert!(error.starts_with("line 2: `n` is not a number with a decimal comma"), "{error}");
    }
    assert_eq!(read(format, "n\n0,335\n+1.234.567"), r#"[{"n":"0.335"},{"n":"1234567"}]"#);
    assert_eq!(write(format, r#"[{"n":"1.335"}]"#), "n\r\n1,335\r\n");
}

#[test]
fn empty_columns_at_the_end_are_skipped() {
    assert_eq!(read("csv", "a;b;;\n1;2;;\n3;4"), r#"[{"a":"1","b":"2"},{"a":"3","b":"4"}]"#);
    assert!(
        read("csv", "a;;\n1;;2").starts_with("line 2: it has a value in a column without a name; correct")
    );
}

#[test]
fn empty_rows_of_a_spreadsheet_are_skipped() {
    assert_eq!(read("csv", "a;b\n;\n1;2\r\n;\r\n;"), r#"[{"a":"1","b":"2"}]"#);
}

#[test]
fn attributes_of_one_name_keep_their_prefixes() {
    assert_eq!(read("xml", "<a xsi:type='y' type='x'/>"), r#"{"a":{"@type":"x","@xsi:type":"y"}}"#);
    let named = "{kind: xml, namespaces: {n: u}}";
    assert_eq!(read(named, "<a p:i='1' q:i='2' xmlns:p='u'/>"), r#"{"a":{"@n:i":"1","@q:i":"2"}}"#);
}

#[test]
fn a_soap_header_is_read_without_its_credentials() {
    let text = "<Envelope><Header><w:MessageID>7</w:MessageID><Security>x</Security></Header><Body><a/></Body></Envelope>";
    assert_eq!(read("soap", text), r#"{"Header":{"MessageID":"7"},"a":""}"#);
}

#[test]
fn a_body_is_written_in_the_declared_encoding() {
    assert_eq!(write("{kind: text, encoding: utf-16le}", r#""a""#), "a\0");
    assert_eq!(write("{kind: text, encoding: utf-16be}", r#""a""#), "\0a");
    assert_eq!(write("{kind: form, encoding: windows-1252}", r#"{"ü":"ü"}"#), "%FC=%FC");
    let value = json(r#"{"a":"ü"}"#);
    for kind in ["xml", "soap", "form", "multipart"] {
        for encoding in ["utf-16le", "windows-1252"] {
            let declared = format(&format!("{{kind: {kind}, encoding: {encoding}}}"));
            assert_eq!(again(&declared, &value), value, "{kind} {encoding}");
            let bytes = declared.write(&value, &MemberOrder::default()).unwrap();
            let read = format(kind).read(&bytes, 999, Some(&declared.content_type_of(&bytes)));
            assert_eq!(read.unwrap().value, value, "the label of {kind} in {encoding}");
        }
    }
}

#[test]
fn a_part_is_decoded_and_loses_no_byte() {
    let cases: [(&[u8], &str); 3] = [
        (b"Quoted-Printable\r\n\r\nM=C3=\r\n=BC =x=", r#"{"text":"Mü =x"}"#),
        (b"base64\r\n\r\nTc\r\nO8", r#"{"text":"Mü"}"#),
        (b"8bit\r\n\r\nM\xfc", r#"{"base64":"Tfw="}"#),
    ];
    for (part, expected) in cases {
        let body = [b"--x\r\nContent-Transfer-Encoding: ", part, b"\r\n--x--"].concat();
        let value = format("multipart").read(&body, 999, None).unwrap().value;
        assert_eq!(value.get("parts"), Some(&Value::list([json(expected)])));
    }
}

fn texts() -> impl Strategy<Value = Value> {
    "[ -~äé€\n\t]{0,12}".prop_map(Value::from)
}

/// Data that a format without types can hold: texts, maps, and lists of at least two.
fn trees() -> impl Strategy<Value = Value> {
    texts().prop_recursive(4, 40, 4, |inner| {
        prop_oneof![
            prop::collection::btree_map("[a-z]{1,3}", inner.clone(), 1..4).prop_map(Value::map),
            prop::collection::vec(
                prop_oneof![
                    texts(),
                    prop::collection::btree_map("[a-z]{1,3}", inner, 1..3).prop_map(Value::map)
                ],
                2..4
            )
            .prop_map(Value::list),
        ]
    })
}

fn again(format: &BodyFormat, value: &Value) -> Value {
    let written = format.write(value, &MemberOrder::default()).unwrap();
    format.read(&written, written.len(), None).unwrap().value
}

proptest! {
    #[test]
    fn what_is_written_is_read_back(members in prop::collection::btree_map("[a-z]{1,3}", trees(), 1..4)) {
        let value = Value::map(members);
        prop_assert_eq!(&again(&BodyFormat::of(FormatKind::Soap), &value), &value);
        let root = Value::map([("root", value.clone())]);
        prop_assert_eq!(&again(&BodyFormat::of(FormatKind::Xml), &root), &root);
        prop_assert_eq!(&again(&BodyFormat::JSON, &value), &value);
    }

    #[test]
    fn a_written_form_is_read_back(members in prop::collection::btree_map("[a-z]{1,3}", prop_oneof![
        texts(),
        prop::collection::vec(texts(), 2..4).prop_map(Value::list),
        prop::collection::btree_map("[a-z]{1,3}", texts(), 1..4).prop_map(Value::map),
    ], 0..4)) {
        let value = Value::map(members);
        prop_assert_eq!(&again(&BodyFormat::of(FormatKind::Form), &value), &value);
    }

    #[test]
    fn a_written_table_is_read_back(rows in prop::collection::vec((texts(), texts(), texts()), 1..6), delimiter in "[,;|\t]") {
        let row = |(a, b, c): &(Value, Value, Value)| Value::map([("a", a.clone()), ("b", b.clone()), ("c", c.clone())]);
        let value = Value::list(rows.iter().map(row).collect::<Vec<_>>());
        let format = BodyFormat::csv(Some(delimiter), None, 0).unwrap();
        prop_assert_eq!(&again(&format, &value), &value);
    }

    /// Whatever arrives is read or refused.
    #[test]
    fn garbage_harms_nothing(bytes in prop_oneof![
        prop::collection::vec(any::<u8>(), 0..200),
        "(<[/!?]?[a-c:]{0,3}( [a-b:]{0,3}=['\"][&a;]{0,3}['\"]?)?[/]?>|&[#a-z0-9]{0,4};|x|\\]\\]>|<!\\[CDATA\\[|<!--|-->){0,30}".prop_map(String::into_bytes),
        "([a-c\\[\\]]{0,6}[=&%+0-9]){0,40}".prop_map(String::into_bytes),
    ]) {
        for kind in [FormatKind::Json, FormatKind::Form, FormatKind::Xml, FormatKind::Soap, FormatKind::Text, FormatKind::Csv] {
            let _ = BodyFormat::of(kind).read(&bytes, 1 << 16, Some("text/xml; charset=utf-16"));
        }
    }

    /// The rows of a file do not depend on how it arrives.
    #[test]
    fn parts_of_a_file_do_not_matter(text in "(sep=;\r?\n)?[ab;,\"ä\n\r]{0,40}", cut in 0_usize..80, is_wide in any::<bool>()) {
        let bytes = if is_wide { text.encode_utf16().flat_map(u16::to_le_bytes).collect() } else { text.into_bytes() };
        let format = BodyFormat::csv(None, is_wide.then(|| "utf-16le".to_owned()), 0).unwrap();
        let read = |parts: &[&[u8]]| {
            let (mut rows, mut found) = (FileRows::new(Some(&format)), Vec::new());
            for part in parts {
                rows.push(part);
                while let Some(row) = rows.next_row().unwrap() {
                    found.push(row);
                }
            }
            rows.end();
            // Whoever reads a file notices its end by an empty part.
            rows.push(&[]);
            rows.end();
            while let Some(row) = rows.next_row().unwrap() {
                found.push(row);
            }
            found
        };
        let (left, right) = bytes.split_at(cut.min(bytes.len()));
        prop_assert_eq!(read(&[left, right]), read(&[&bytes]));
    }
}

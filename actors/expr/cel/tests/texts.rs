//! Text, lists and numbers: CEL's string functions and ours.

use super::*;

fn check(cases: &[(&str, &str)]) {
    for (source, expected) in cases {
        assert_eq!(shown(source), *expected, "{source}");
    }
}

fn check_errors(cases: &[(&str, &str)]) {
    for (source, expected) in cases {
        let told = shown(source);
        assert!(told.starts_with("error: ") && told.contains(expected), "{source}: {told}");
    }
}

#[test]
fn parts_of_a_text_are_found_and_cut_by_characters() {
    check(&[
        ("'Größe'.charAt(2)", "\"ö\""),
        ("'abc'.charAt(3)", "\"\""),
        ("'Größe M'.indexOf('ß')", "3"),
        ("'a-b-c'.indexOf('-', 2)", "3"),
        ("'abc'.indexOf('x')", "-1"),
        ("'a-b-c'.lastIndexOf('-')", "3"),
        ("'bananananana'.lastIndexOf('nana', 7)", "6"),
        ("'Größe'.substring(2)", "\"öße\""),
        ("'Größe'.substring(1, 3)", "\"rö\""),
        ("'short'.substring(0, 40)", "\"short\""),
        ("'short'.substring(9)", "\"\""),
        ("'short'.substring(3, 1)", "\"\""),
        ("'Größe'.reverse()", "\"eßörG\""),
        ("size('Größe')", "5"),
    ]);
    check_errors(&[
        ("'abc'.charAt(4)", "charAt(): the text has no such character"),
        ("'abc'.indexOf('a', 30)", "indexOf(): the text has no such character"),
        ("'abc'.substring(-1)", "substring() wants a whole number from 0, and was given int"),
        ("order.qty.charAt(1)", "charAt() wants text, and was given int"),
        ("'abc'.charAt('1')", "and was given text"),
    ]);
}

#[test]
fn texts_are_changed_split_and_joined() {
    check(&[
        ("'TacoCÆt'.lowerAscii() + 'é'.upperAscii()", "\"tacocÆté\""),
        ("upper('é')", "\"É\""),
        ("'a.b.c'.replace('.', '-', 1)", "\"a-b.c\""),
        ("'a.b.c'.replace('.', '-', -1)", "\"a-b-c\""),
        ("'a,b,c'.split(',', 2)", r#"["a","b,c"]"#),
        ("'abc'.split('')", r#"["a","b","c"]"#),
        ("'abc'.split('', 2)", r#"["a","bc"]"#),
        ("''.split(',')", r#"[""]"#),
        ("'a,b'.split(',', 0)", "[]"),
        ("['a', 1, null].join()", "\"a1null\""),
        ("[].join('-')", "\"\""),
        ("'say \"hi\"\\n'.quote()", r#""\"say \\\"hi\\\"\\n\"""#),
        ("pad('4711', 10, '0')", "\"0000004711\""),
        ("pad(order.qty, 3, ' ')", "\"  2\""),
        ("pad('4711', 2, '0')", "\"4711\""),
        ("[3, 1].reverse()", "[1,3]"),
    ]);
    check_errors(&[
        ("pad('1', 3, '00')", "pad(): it fills with one character, like '0'"),
        ("'a'.split(1)", "split() wants text, and was given int"),
        ("join('a')", "join() wants a list, and was given text"),
    ]);
}

#[test]
fn a_template_is_filled() {
    check(&[
        ("'%s: %d%%'.format([order.id, order.qty])", "\"SO-1: 2%\""),
        ("'%.2f'.format([order.amount])", "\"0.10\""),
        ("'%f'.format([2])", "\"2.000000\""),
        ("'%.1f %.1f'.format([0.25, 0.35])", "\"0.2 0.4\""),
        ("'%.3e'.format([1052.03])", "\"1.052e+03\""),
        ("'%x %X %o %b'.format([30, -30, 8, 5])", "\"1e -1E 10 101\""),
        ("'%x'.format(['Hi'])", "\"4869\""),
        ("'%s'.format([{'b': [1, 'x'], 'a': null}])", "\"{a: null, b: [1, x]}\""),
        ("'%s'.format([duration('90m')])", "\"5400s\""),
    ]);
    check_errors(&[
        ("'%d'.format(['a'])", "`%d` wants a whole number, and was given text"),
        ("'%d %d'.format([1])", "the text has more `%` than the list has values"),
        ("'%q'.format([1])", "a `%` is followed by s, d, f, e, x, X, o, b or another `%`"),
        ("'100%'.format([])", "the text ends after a `%`: write `%%` for one"),
        ("'%.99f'.format([1])", "a precision is a number from 0 to 28"),
    ]);
}

#[test]
fn loops_go_over_maps_by_key_and_over_anything_with_two_variables() {
    check(&[
        ("order.customer.all(key, key == 'name')", "true"),
        ("order.customer.map(key, order.customer[key])", r#"["ACME"]"#),
        ("{'b': 1, 'a': 2}.filter(key, key > 'a')", r#"["b"]"#),
        ("{1: 'one', 2: 'two'}.exists(key, key == 2)", "true"),
        ("order.lines.exists_one(line, line.qty == 2)", "true"),
        ("order.lines.map(line, line.qty > 1, line.sku)", r#"["A"]"#),
        ("order.lines.transformList(index, line, string(index) + line.sku)", r#"["0A","1B"]"#),
        ("order.lines.exists(index, line, index == 1 && line.sku == 'B')", "true"),
        ("{'a': 1, 'b': 2}.transformMap(key, value, value * 10)", r#"{"a":10,"b":20}"#),
        ("{'a': 1, 'b': 2}.transformMap(key, value, value > 1, key + '!')", r#"{"b":"b!"}"#),
        ("order.customer.all(key, value, value == 'ACME')", "true"),
        ("cel.bind(total, sum(order.lines.map(l, dec(l.price) * l.qty)), total > 3 ? total : 0)", "3.35"),
    ]);
    check_errors(&[
        ("order.id.exists(c, c == 'S')", "a loop goes over a list or a map, and was given text"),
        ("order.lines.map(1, 2)", "map() begins with a name for each item"),
    ]);
}

#[test]
fn what_may_be_absent_is_asked_for() {
    check(&[
        ("order.?customer.?vat.orValue('none')", "\"none\""),
        ("order.?customer.name.orValue('none')", "\"ACME\""),
        ("order.lines[?7].hasValue()", "false"),
        ("{?'vat': order.customer.?vat, 'id': order.id}", r#"{"id":"SO-1"}"#),
        ("[?order.?gone, 1]", "[1]"),
        ("order.?customer.optMap(c, c.name + '!').orValue('')", "\"ACME!\""),
        ("default(order.lines[7].sku, 'none')", "\"none\""),
        ("default(order.lines[1].sku, 'none')", "\"B\""),
        ("default({'a': 1}[order.id], 0)", "0"),
        ("order.`customer`.name", "\"ACME\""),
    ]);
    check_errors(&[("default({'a': 1}[order.gone], 0)", "there is no `order.gone`")]);
}

#[test]
fn values_are_converted() {
    check(&[
        ("int('42') + uint(1u)", "43"),
        ("double('1.50')", "1.50"),
        ("bool('true') && !bool('0')", "true"),
        ("type(order.qty) == int && type(order.amount) == double && type(order.id) == string", "true"),
        ("type([]) == list && type({}) == map && type(null) == null_type", "true"),
        ("type(order.qty)", "\"int\""),
        ("math.greatest(1, order.qty, 1.5)", "2"),
        ("math.least([3, 1.5])", "1.5"),
        ("math.ceil(1.2) + math.floor(-1.2)", "0"),
        ("math.round(-2.5)", "-3"),
        ("math.sign(-0.1)", "-1"),
        ("dyn(order.qty) == 2", "true"),
    ]);
    check_errors(&[
        ("uint(-1)", "uint() wants a number from 0"),
        ("bool('yes')", "bool() wants 'true' or 'false', and was given text"),
        ("math.least([])", "math.least(): the list is empty"),
        ("math.least(1, 'a')", "it wants values of one type"),
        ("int", "there is no `int` here"),
    ]);
}

//! Headers that name odd separators.

use super::*;

const SIGNS: &str = ":+.? '";

#[test]
fn only_the_terminator_can_be_a_line_break() {
    let cases = [
        (edifact(), ORDERS.replacen(SIGNS, ":+\n? '", 1)),
        (edifact(), ORDERS.replacen(SIGNS, ":+.\r '", 1)),
        (edifact(), ORDERS.replacen(SIGNS, ":+.?\n'", 1)),
        (x12(), ORDER.replacen("*>~", "*\n~", 1)),
    ];
    for (format, text) in cases {
        let error = format.split_documents(text.as_bytes(), 1 << 20).expect_err(&text).to_string();
        assert!(error.contains("a line break in place of a separator"), "{error}");
    }
    for end in ["\n", "\r\n", "\r"] {
        for (format, text, terminator) in [(x12(), *ORDER, "~\n"), (edifact(), *ORDERS, "'\n")] {
            let in_lines = divide(&format, &text.replace(terminator, end));
            assert_eq!(in_lines[0].value, divide(&format, text)[0].value, "{end:?}");
        }
    }
}

/// A retry reads the bytes that were kept, not those that arrived.
#[test]
fn an_order_that_is_accepted_with_any_separators_is_the_same_when_read_again() {
    let odd = "\n\r\t\0 '?+|";
    let swaps = || SIGNS.chars().flat_map(|usual| odd.chars().map(move |sign| (usual, sign)));
    let (format, mut accepted) = (edifact(), 0);
    for pair in swaps().flat_map(|one| swaps().filter(move |two| one <= *two).map(move |two| [one, two])) {
        let swap = |char| pair.iter().find(|(usual, _)| *usual == char).map_or(char, |(_, sign)| *sign);
        for text in [(*ORDERS).to_owned(), ORDERS.replace('\n', "")] {
            let text: String = text.replace("12.50", "12").chars().map(swap).collect();
            let messages = format.split_documents(text.as_bytes(), 1 << 20).unwrap_or_default();
            for order in messages.iter().filter(|message| !message.is_receipt && message.fault.is_none()) {
                let again = format.read(&order.bytes, 1 << 20, None).map(|body| body.value);
                assert_eq!(again.ok().as_ref(), Some(&order.value), "{text:?}");
                accepted += 1;
            }
        }
    }
    assert!(accepted > 100, "{accepted}");
}

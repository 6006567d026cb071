//! Reads field `:86:` of MT940, whose structure each bank chooses: numbered subfields (`166?20…?32…`), codes (`/NAME/…/REMI/…`) or free text.

use super::{TaggedField, is_digits};

/// The width at which banks break a text, also within a word.
const LINE_WIDTH: usize = 65;

/// The characters that begin a subfield. German banks use the first.
const SEPARATORS: [char; 5] = ['?', '>', '<', '~', '^'];

/// The widths at which banks break a text into subfields, also within a word.
const SUBFIELD_WIDTHS: [usize; 2] = [27, 35];

/// Joins the lines of texts. In free text, a line that is not full ends a word.
pub(super) fn join_lines<'t>(fields: impl Iterator<Item = &'t TaggedField<'t>>) -> String {
    let (mut text, mut is_free) = (String::new(), true);
    for field in fields {
        // A further field may continue the structure of the one before.
        is_free &= find_separator(field.first).is_none() && !field.first.starts_with('/');
        for (place, line) in std::iter::once(&field.first).chain(&field.more).enumerate() {
            text.push_str(line);
            let width = line.chars().count();
            let is_full = width == LINE_WIDTH || (place == 0 && width + ":86:".len() == LINE_WIDTH);
            if is_free && !is_full {
                text.push(' ');
            }
        }
    }
    text
}

/// Joins the lines of `:NS:` fields, without the two digits that number each.
pub(super) fn join_notes<'t>(fields: impl Iterator<Item = &'t TaggedField<'t>>) -> String {
    let lines = fields.flat_map(|field| std::iter::once(&field.first).chain(&field.more));
    let texts = lines.map(|line| split_number(line).map_or(*line, |(_, text)| text).trim());
    texts.collect::<Vec<_>>().join(" ")
}

/// Returns the other party's name and the remittance text. Free text has no name, and is all remittance.
pub(super) fn read_information(text: &str) -> (String, String) {
    if let Some(separator) = find_separator(text) {
        let subfields = split_subfields(text, separator);
        let join = |wanted: fn(u8) -> bool| join_subfields(&subfields, wanted);
        return (join(|number| matches!(number, 32 | 33)), join(is_remittance));
    }
    let codes = split_codes(text);
    let find = |wanted: &str| codes.iter().find(|parts| parts[0] == wanted).map(|parts| &parts[1..]);
    // `/CNTP/account/bank/name/city/`
    let name = find("NAME").map(|parts| parts.join("/"));
    let name = name.or_else(|| Some((*find("CNTP")?.get(2)?).to_owned())).unwrap_or_default();
    let purposes = codes.iter().filter(|parts| matches!(parts[0], "REMI" | "CDTRREF"));
    let purposes: Vec<String> = purposes
        .map(|parts| parts[1..].join("/").trim_start_matches("USTD/").trim_matches('/').to_owned())
        .collect();
    let purpose = if purposes.is_empty() { text.trim_matches('/').to_owned() } else { purposes.join(" ") };
    (name.trim_matches('/').to_owned(), purpose)
}

/// Returns all of a text for people, without the numbers of its subfields, and the reference after `/EREF/`.
pub(super) fn read_whole(text: &str) -> (String, String) {
    let Some(separator) = find_separator(text) else {
        let reference =
            split_codes(text).iter().find(|parts| parts[0] == "EREF").map(|parts| parts[1..].join("/"));
        return (text.to_owned(), reference.unwrap_or_default().trim_matches('/').to_owned());
    };
    let subfields = split_subfields(text, separator);
    let others = subfields.iter().filter(|(number, _)| !is_remittance(*number) && !matches!(number, 32 | 33));
    let (name, purpose) = read_information(text);
    let parts = [purpose.trim(), name.trim()].into_iter().chain(others.map(|(_, content)| content.trim()));
    (parts.filter(|part| !part.is_empty()).collect::<Vec<_>>().join(" "), String::new())
}

/// Returns the other party's account: subfield 31, or what follows `/IBAN/` or `/CNTP/`.
pub(super) fn read_party_account(text: &str) -> String {
    if let Some(separator) = find_separator(text) {
        return join_subfields(&split_subfields(text, separator), |number| number == 31).trim().to_owned();
    }
    let codes = split_codes(text);
    let account =
        codes.iter().find(|parts| matches!(parts[0], "IBAN" | "CNTP")).and_then(|parts| parts.get(1));
    account.copied().unwrap_or_default().to_owned()
}

fn is_remittance(number: u8) -> bool {
    matches!(number, 20..=29 | 60..=63)
}

fn split_number(text: &str) -> Option<(u8, &str)> {
    let (number, rest) = text.split_at_checked(2).filter(|(number, _)| is_digits(number))?;
    Some((number.parse().ok()?, rest))
}

/// Returns the character that begins the subfields of a text. They follow a code of three digits, which some banks repeat or leave out.
fn find_separator(text: &str) -> Option<char> {
    let (code, rest) = text.split_at(text.find(SEPARATORS)?);
    let is_code = code.split_whitespace().all(|code| code.len() == 3 && is_digits(code));
    rest.chars().next().filter(|_| is_code && split_number(&rest[1..]).is_some())
}

/// Returns the number and content of each subfield. A separator that no number follows is text.
fn split_subfields(text: &str, separator: char) -> Vec<(u8, String)> {
    let mut subfields: Vec<(u8, String)> = Vec::new();
    for part in text.split(separator).skip(1) {
        if let Some((number, content)) = split_number(part) {
            subfields.push((number, content.to_owned()));
        } else if let Some((_, content)) = subfields.last_mut() {
            content.push(separator);
            content.push_str(part);
        }
    }
    subfields
}

fn join_subfields(subfields: &[(u8, String)], wanted: fn(u8) -> bool) -> String {
    let contents = subfields.iter().filter(|(number, _)| wanted(*number)).map(|(_, content)| content);
    // One subfield that is too long for the narrow width does not make the bank's width the wide one.
    let [narrow, wide] = SUBFIELD_WIDTHS;
    let is_wide = contents.clone().any(|content| content.chars().count() == wide);
    let mut text = String::new();
    for content in contents {
        // A keyword of SEPA, such as `SVWZ+`, begins a new word also after a full subfield.
        if content.get(4..5) == Some("+") && !text.ends_with(' ') {
            text.push(' ');
        }
        text.push_str(content);
        let width = content.chars().count();
        if width < wide && (is_wide || width != narrow) {
            text.push(' ');
        }
    }
    text
}

/// Splits a text at its slashes, into groups that each begin with a code. The first group has what comes before any code.
fn split_codes(text: &str) -> Vec<Vec<&str>> {
    const CODES: [&str; 20] = [
        "ADDR",
        "BENM",
        "BIC",
        "CDTRREF",
        "CDTRREFTP",
        "CNTP",
        "CSID",
        "EREF",
        "IBAN",
        "ISDT",
        "MARF",
        "NAME",
        "ORDP",
        "PREF",
        "PURP",
        "REMI",
        "RTRN",
        "TRTP",
        "ULTC",
        "ULTD",
    ];
    let parts: Vec<&str> = text.split('/').collect();
    parts.chunk_by(|_, next| !CODES.contains(next)).map(<[&str]>::to_vec).collect()
}

//! The values of a person, and how they are recognized in other data.

use std::collections::BTreeSet;

use syncline_actors::mask::Mask;
use syncline_actors::process::personal::ERASED;
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;

/// Words in the names of values that many people share.
const COMMON: [&str; 10] =
    ["city", "region", "state", "province", "country", "postal", "zip", "type", "street2", "line2"];

/// The values of a person's personal fields, as [`to_words`] gives them.
#[derive(Debug, Default)]
pub(super) struct PersonValues {
    /// Those that identify the person, wherever they are: a full name, a street, an email address, a long number.
    sought: BTreeSet<String>,
    /// All values, and their single words.
    parts: BTreeSet<String>,
}

impl PersonValues {
    /// Adds the text or number at a path.
    pub(super) fn add(&mut self, path: &str, value: &Value) {
        let text = value.to_plain_text();
        let words = to_words(&text);
        if text == ERASED || words.len() < 5 {
            return;
        }
        let is_long_number = words.bytes().filter(u8::is_ascii_digit).count() >= 7;
        let has_words = words.len() >= 7 && words.trim().contains(' ') && words.contains(char::is_alphabetic);
        // Chinese, Japanese and Korean names have no spaces.
        let is_specific =
            has_words || is_long_number || words.chars().filter(|c| is_unspaced(*c)).count() >= 2;
        let is_date =
            text.get(..10).is_some_and(|day| day.contains('-') && Timestamp::parse_date(day).is_some());
        let name = path.rsplit('.').next().unwrap_or(path);
        if value.as_text().is_some() && is_specific && !is_date && !Mask::new(COMMON).covers(name) {
            self.sought.insert(if words.contains(is_unspaced) {
                words.trim().to_owned()
            } else {
                words.clone()
            });
            if let Some((first, last)) = words.trim().rsplit_once(' ') {
                self.sought.extend([format!(" {last} {first} "), format!(" {} ", words.replace(' ', ""))]);
            }
        }
        let single = words.split(' ').filter(|word| word.len() > 2 && word.contains(char::is_alphabetic));
        self.parts.extend(single.map(|word| format!(" {word} ")));
        self.parts.insert(words);
    }

    /// Returns the words of each value that identifies the person. A text that names them has all words of one; see [`split_words`].
    pub(super) fn list_sought_words(&self) -> impl Iterator<Item = Vec<&str>> {
        self.sought.iter().map(|value| {
            let mut words: Vec<_> = split_words(value).collect();
            // The others may be parts of longer words.
            if value.contains(is_unspaced) {
                words.retain(|word| word.contains(is_unspaced));
            }
            words
        })
    }

    /// Returns true if a text contains a value that identifies the person.
    pub(super) fn is_named_in(&self, text: &str) -> bool {
        let words = to_words(text);
        self.sought.iter().any(|value| words.contains(value))
    }

    /// Like [`Self::is_named_in`], but also within longer words. For the person's own records, where it cannot be somebody else.
    pub(super) fn is_embedded_in(&self, text: &str) -> bool {
        let words = to_words(text);
        self.sought.iter().any(|value| words.contains(value.trim()))
    }

    /// Like [`Self::is_named_in`], for UTF-8, Latin-1, and the Latin letters of UTF-16.
    pub(super) fn is_named_in_bytes(&self, bytes: &[u8]) -> bool {
        self.is_named_in(&to_text(bytes))
    }

    /// Returns true if a text is one of the values, or a word of one.
    pub(super) fn has_part(&self, text: &str) -> bool {
        self.parts.contains(&to_words(text))
    }
}

/// Reads UTF-8, Latin-1, and the Latin letters of UTF-16.
pub(super) fn to_text(bytes: &[u8]) -> String {
    let text = bytes
        .utf8_chunks()
        .flat_map(|chunk| chunk.valid().chars().chain(chunk.invalid().iter().copied().map(char::from)));
    text.filter(|c| *c != '\0').collect()
}

/// Splits the result of [`to_words`]. In scripts without spaces, each letter counts as a word.
pub(super) fn split_words(words: &str) -> impl Iterator<Item = &str> {
    words
        .split(|c| c == ' ' || is_unspaced(c))
        .filter(|word| !word.is_empty())
        .chain(words.matches(is_unspaced))
}

fn is_unspaced(c: char) -> bool {
    c >= '\u{2e80}'
}

/// Returns the words of a text in lower case, with a space before and after each. Umlauts are spelled as banks do.
pub(super) fn to_words(text: &str) -> String {
    let (mut words, mut rest) = (String::from(" "), text);
    while let Some(first) = rest.chars().next() {
        let (c, length) = read_escape(rest).unwrap_or_else(|| (first, first.len_utf8()));
        rest = &rest[length..];
        for c in c.to_lowercase() {
            match c {
                'ä' => words.push_str("ae"),
                'ö' => words.push_str("oe"),
                'ü' => words.push_str("ue"),
                'ß' => words.push_str("ss"),
                '\u{308}' => words.push('e'),
                c if c.is_alphanumeric() => words.push(c),
                _ if words.ends_with(' ') => {}
                _ => words.push(' '),
            }
        }
    }
    if words.ends_with(' ') { words } else { words + " " }
}

/// Reads an escape of JSON, XML or a URL at the start of a text. Returns its character and its length.
fn read_escape(text: &str) -> Option<(char, usize)> {
    let read = |digits: &str, radix| char::from_u32(u32::from_str_radix(digits, radix).ok()?);
    match text.as_bytes() {
        [b'\\', b'u', ..] => Some((read(text.get(2..6)?, 16)?, 6)),
        [b'\\', b'n' | b'r' | b't', ..] => Some((' ', 2)),
        [b'&', rest @ ..] => {
            let name = &text[1..=rest.iter().take(9).position(|byte| *byte == b';')?];
            let c = match name.strip_prefix("#x") {
                Some(digits) => read(digits, 16)?,
                None if ["amp", "lt", "gt", "quot", "apos", "nbsp"].contains(&name) => ' ',
                None => read(name.strip_prefix('#')?, 10)?,
            };
            Some((c, name.len() + 2))
        }
        [b'%', ..] => {
            let read_byte =
                |at: usize| u8::from_str_radix(text.get(3 * at..3 * at + 3)?.strip_prefix('%')?, 16).ok();
            let bytes: Vec<u8> = (0..4).map_while(read_byte).collect();
            let c = bytes.utf8_chunks().next()?.valid().chars().next()?;
            Some((c, 3 * c.len_utf8()))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_person_is_recognized_in_any_spelling_and_their_neighbours_are_not() {
        let mut person = PersonValues::default();
        for (path, text) in [
            ("name", "Jörg Berg"),
            ("name", "山田太郎"),
            ("phone", "+49 30 5550123"),
            ("billing.city", "New York"),
            ("born", "1980-02-03"),
        ] {
            person.add(path, &Value::from(text));
        }
        for text in [
            r"to\nJ\u00f6rg Berg",
            "n=J%C3%B6rg+Berg",
            "<n>J&#246;rg Berg</n>",
            "BERG, JOERG",
            "49305550123",
            "山田太郎様",
        ] {
            assert!(person.is_named_in(text), "{text}");
        }
        assert!(
            person.is_named_in_bytes(b"J\xf6rg Berg")
                && person.is_named_in_bytes(b"J\0\xf6\0r\0g\0 \0B\0e\0r\0g\0")
        );
        for text in ["Jörg Berger", "New York", "1980-02-03", "", "&;", "%ä", r"\uää", ERASED] {
            assert!(!person.is_named_in(text), "{text}");
        }
        assert!(person.has_part("JÖRG") && person.has_part("new york") && !person.has_part("30"));
    }
}

//! Replaces the personal data of a history with made-up data, word by word. Equal values stay equal, and so do texts that are joined from
//! them. A made-up word depends on its position in the history and on the shape of the original, never on its letters.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use syncline_model::hash::Hash;
use syncline_model::money::MoneyAmount;
use syncline_model::people::People;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;
use syncline_model::value::mask::Mask;

use crate::process::Process;

/// Words in the names of members that usually hold personal data.
const PERSONAL: &str = "name firstname lastname surname username email mail phone telephone mobile fax street address city \
    zip zipcode postcode postal iban bic birth birthday vat_id vat_number tax_id tax_number account_number ip token password";

/// Names of members that usually hold the name of a person or a company, if they hold a text.
const PARTIES: &str = "customer buyer payer payee holder recipient company contact person user login author owner by \
    subject title text note comment message";

/// Minimum length of a value that is replaced without being masked, and that is looked for within other texts.
const LENGTH_MIN: usize = 3;

/// The personal values of one history, and their replacements.
#[derive(Debug)]
pub struct MadeUpData<'a> {
    process: &'a Process,
    mask: &'a Mask,
    personal_names: Mask,
    party_names: Mask,
    /// The texts of the integration's own files, such as the keys of tables. The process may depend on them.
    known: BTreeSet<&'a str>,
    /// The personal texts in lower case, by their first word.
    texts: BTreeMap<String, BTreeSet<String>>,
    numbers: BTreeSet<String>,
    /// All words of those texts.
    personal_words: BTreeSet<String>,
    words: BTreeMap<String, String>,
    used: BTreeSet<String>,
    people: BTreeMap<String, String>,
}

impl<'a> MadeUpData<'a> {
    /// Begins without personal values. The texts of `files` are nobody's data.
    pub fn new(process: &'a Process, mask: &'a Mask, files: &'a BTreeMap<String, String>) -> Self {
        let files = files.iter().filter(|(name, _)| !name.contains(".test.") && !name.starts_with("people/"));
        let known = files.flat_map(|(name, text)| {
            // Other files have examples, whose names may be those of real people.
            let is_data = name.contains("tables/") || name == "company.yaml";
            let pieces = text.split(['\'', '"', '\n', ',', ';', ':', '|', '[', ']', '{', '}']).map(str::trim);
            pieces.filter(move |piece| {
                is_data || piece.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_')
            })
        });
        Self {
            process,
            mask,
            personal_names: Mask::new(PERSONAL.split_whitespace()),
            party_names: Mask::default().and(PARTIES.split_whitespace()),
            known: known.chain(process.text.split('\'')).collect(),
            texts: BTreeMap::new(),
            numbers: BTreeSet::new(),
            personal_words: BTreeSet::new(),
            words: BTreeMap::new(),
            used: BTreeSet::new(),
            people: BTreeMap::new(),
        }
    }

    /// Notes the personal values in the data of a message or choice, or in the result of a call.
    pub fn learn_data(&mut self, message: &str, data: &Value) {
        let shown = self.mask.for_message(message).redact(data);
        self.learn("", data, &shown, false);
    }

    /// Notes the personal values that were written to a field.
    pub(super) fn learn_field(&mut self, field: &str, value: &Value) {
        self.learn(field, value, &self.mask.redact_at(field, value), true);
    }

    /// Notes the e-mail addresses in a text, and the numbers that are as long as a bank account's.
    pub(super) fn learn_within(&mut self, text: &str) {
        let pieces = text.split(|letter: char| !letter.is_alphanumeric() && !"@.+_-".contains(letter));
        for piece in
            pieces.map(|piece| piece.trim_matches('.')).filter(|piece| is_email(piece) || is_iban(piece))
        {
            self.add_text(piece);
        }
    }

    /// `shown` is `value` with its masks.
    fn learn(&mut self, path: &str, value: &Value, shown: &Value, is_field: bool) {
        match value {
            Value::Map(members) => {
                // A masked amount gets other digits, but must stay money.
                let is_money = MoneyAmount::from_value(value).is_some();
                for (name, member) in members.iter().filter(|(name, _)| !is_money || *name != "currency") {
                    self.learn_within(name);
                    let path = if path.is_empty() { name.to_string() } else { format!("{path}.{name}") };
                    self.learn(&path, member, shown.get(name).unwrap_or(member), is_field);
                }
            }
            Value::List(items) => {
                for (item, shown) in items.iter().zip(shown.as_list().unwrap_or_default()) {
                    self.learn(path, item, shown, is_field);
                }
            }
            Value::Null | Value::Bool(_) => {}
            _ => {
                let text = value.to_plain_text();
                self.learn_within(&text);
                if value == shown && !self.is_personal(path, &text, is_field) {
                    return;
                }
                if value.is_number() {
                    self.numbers.insert(text);
                } else {
                    self.add_text(&text);
                }
            }
        }
    }

    fn is_personal(&self, path: &str, text: &str, is_field: bool) -> bool {
        let leaf = path.rsplit('.').next().unwrap_or_default();
        if is_date(text) {
            return path.to_lowercase().contains("birth");
        }
        let is_code =
            text.len() <= 3 && !text.bytes().any(|byte| byte.is_ascii_lowercase()) && text.is_ascii();
        let is_amount = MoneyAmount::parse(text).is_some()
            || (text.contains('.') && Value::parse_decimal(text).is_some());
        if is_code || is_amount || self.known.contains(text) {
            return false;
        }
        let is_declared =
            is_field && self.process.personal.as_ref().is_some_and(|rules| rules.is_identifying(path));
        // The further fields that an erasure clears may be whole documents, with their quantities and amounts.
        let is_erased = is_field
            && self.process.personal.as_ref().is_some_and(|rules| rules.is_erased(path))
            && Value::parse_decimal(text).is_none();
        is_declared
            || is_erased
            || self.personal_names.covers(path)
            || self.party_names.covers(leaf)
            || text.trim().contains(char::is_whitespace)
    }

    /// Notes a text as personal, wherever it occurs.
    pub fn add_text(&mut self, text: &str) {
        let text = text.to_ascii_lowercase();
        let words = list_words(&text);
        let Some((first, last)) = words.first().zip(words.last()) else { return };
        self.personal_words.extend(words.iter().map(|word| text[word.clone()].to_owned()));
        self.texts
            .entry(text[first.clone()].to_owned())
            .or_default()
            .insert(text[first.start..last.end].to_owned());
    }

    /// Returns a value with made-up data in place of all personal values that were noted.
    pub fn replace(&mut self, value: &Value) -> Value {
        match value {
            Value::Map(members) => {
                let replace = |(name, member): (&syncline_model::value::SmolStr, &Value)| {
                    let is_data = !name.chars().all(|letter| letter.is_ascii_alphabetic() || letter == '_');
                    (if is_data { self.replace_text(name) } else { name.to_string() }, self.replace(member))
                };
                Value::map(members.iter().map(replace).collect::<Vec<_>>())
            }
            Value::List(items) => {
                Value::from(items.iter().map(|item| self.replace(item)).collect::<Vec<_>>())
            }
            Value::Text(text) => Value::from(self.replace_text(text)),
            _ if self.numbers.contains(&value.to_plain_text()) => {
                Value::parse_number(&self.replace_words(&value.to_plain_text(), |_| true)).unwrap_or_default()
            }
            _ => value.clone(),
        }
    }

    pub(super) fn replace_text(&mut self, text: &str) -> String {
        if self.process.people.find(text).is_some() {
            return self.name_person(text);
        }
        // A first name may stand alone under a key that says nothing.
        if text.len() > LENGTH_MIN
            && text.starts_with(char::is_uppercase)
            && text.ends_with(char::is_lowercase)
            && self.personal_words.contains(&text.to_ascii_lowercase())
            && !self.known.contains(text)
        {
            return self.make_up(text);
        }
        let (lower, mut replaced, mut done) = (text.to_ascii_lowercase(), String::new(), 0);
        let words = list_words(text);
        for word in &words {
            let is_here = |value: &&String| {
                let end = word.start + value.len();
                let is_whole =
                    Some(word) == words.first() && words.last().is_some_and(|last| last.end == end);
                lower[word.start..].starts_with(*value)
                    && !lower[end..].starts_with(char::is_alphanumeric)
                    && (is_whole
                        || (value.len() >= LENGTH_MIN && !self.known.contains(text) && !is_figure(text)))
            };
            let candidates = self.texts.get(&lower[word.clone()]).into_iter().flatten();
            let Some(length) =
                candidates.filter(is_here).map(String::len).max().filter(|_| word.start >= done)
            else {
                continue;
            };
            replaced.push_str(&text[done..word.start]);
            done = word.start + length;
            replaced.push_str(&self.make_up(&text[word.start..done]));
        }
        replaced + &text[done..]
    }

    /// Keeps the wording of a system's refusal, which guards may test, and replaces the names and numbers in it that are personal.
    pub(super) fn replace_sentence(&mut self, text: &str) -> String {
        let (text, personal) = (self.replace_text(text), std::mem::take(&mut self.personal_words));
        let is_name = |word: &str| {
            word.len() >= LENGTH_MIN
                && !word.starts_with(char::is_lowercase)
                && personal.contains(&word.to_ascii_lowercase())
        };
        let replaced = self.replace_words(&text, is_name);
        self.personal_words = personal;
        replaced
    }

    /// Returns the made-up name of a member of staff. All names of one person get the same.
    pub(super) fn name_person(&mut self, name: &str) -> String {
        let listed = self.process.people.find(name);
        let made = format!("{}-{}", if listed.is_some() { "person" } else { "user" }, self.people.len() + 1);
        self.people.entry(listed.map_or(name, |person| person).to_owned()).or_insert(made).clone()
    }

    /// Returns the made-up names of those who are among `people`.
    pub(super) fn list_people(&self, people: &People) -> Vec<&str> {
        self.people
            .iter()
            .filter(|(name, _)| people.find(name).is_some())
            .map(|(_, made)| made.as_str())
            .collect()
    }

    fn make_up(&mut self, text: &str) -> String {
        if is_date(text) {
            let number = self.words.len();
            let made = format!("{}-{:02}-{:02}", 1950 + number % 50, 1 + number % 12, 1 + number % 28);
            return self.words.entry(text.to_owned()).or_insert(made).clone();
        }
        let is_money = MoneyAmount::parse(text).is_some();
        let made = self.replace_words(text, |word| {
            !is_money || word.starts_with(|letter: char| letter.is_ascii_digit())
        });
        if is_email(text) { made + ".example" } else { made }
    }

    fn replace_words(&mut self, text: &str, is_replaced: impl Fn(&str) -> bool) -> String {
        let (mut replaced, mut done) = (String::with_capacity(text.len()), 0);
        for range in list_words(text).into_iter().filter(|range| is_replaced(&text[range.clone()])) {
            replaced.push_str(&text[done..range.start]);
            done = range.end;
            let word = &text[range];
            let capitals = word.chars().map(char::is_uppercase).chain(std::iter::repeat(false));
            let made = self.find_word(&word.to_lowercase());
            let letters = made.chars().zip(capitals);
            replaced.extend(
                letters.map(
                    |(letter, is_capital)| if is_capital { letter.to_ascii_uppercase() } else { letter },
                ),
            );
        }
        replaced + &text[done..]
    }

    /// Returns the replacement of a word in lower case. No two words get the same.
    fn find_word(&mut self, word: &str) -> String {
        if let Some(made) = self.words.get(word) {
            return made.clone();
        }
        if word.bytes().all(|byte| byte == b'0') {
            return word.to_owned();
        }
        let (mut attempt, number) = (0, self.words.len());
        let made = loop {
            // There are few words of one or two letters, so later attempts are longer.
            let shape = word.chars().chain(word.chars().last().into_iter().cycle().take(attempt / 16));
            let made = build_word(&shape.collect::<String>(), &format!("{number} {attempt}"));
            if made != word && self.used.insert(made.clone()) {
                break made;
            }
            attempt += 1;
        };
        self.words.insert(word.to_owned(), made.clone());
        made
    }
}

/// Builds a word with letters and digits where `shape` has them. A number with a country, such as a VAT id, keeps the country.
fn build_word(shape: &str, seed: &str) -> String {
    let has_country = shape.len() > 8 && has_country(shape);
    let pick = |(place, letter): (usize, char)| {
        let choices: &[u8] = match place {
            0 | 1 if has_country => return letter,
            0 if letter == '0' => return letter,
            0 if letter.is_numeric() => b"123456789",
            _ if letter.is_numeric() => b"0123456789",
            _ if place % 2 == 0 => b"bdfgklmnprstvz",
            _ => b"aeiou",
        };
        char::from(choices[usize::from(Hash::of(format!("{seed} {place}").as_bytes()).0[0]) % choices.len()])
    };
    let made: String = shape.chars().enumerate().map(pick).collect();
    if !is_iban(shape) {
        return made;
    }
    format!(
        "{}{:02}{}",
        &made[..2],
        98 - compute_remainder(&format!("{}00{}", &made[..2], &made[4..])),
        &made[4..]
    )
}

fn has_country(word: &str) -> bool {
    matches!(word.as_bytes(), [first, second, third, ..]
        if first.is_ascii_alphabetic() && second.is_ascii_alphabetic() && third.is_ascii_digit())
}

fn is_iban(word: &str) -> bool {
    let is_plain = word.bytes().all(|byte| byte.is_ascii_alphanumeric());
    (15..=34).contains(&word.len()) && is_plain && has_country(word) && compute_remainder(word) == 1
}

/// Returns the check of ISO 13616, which is 1 for a valid IBAN.
fn compute_remainder(iban: &str) -> u32 {
    let digits = iban[4..].chars().chain(iban[..4].chars()).filter_map(|letter| letter.to_digit(36));
    digits.fold(0, |rest, digit| (rest * if digit > 9 { 100 } else { 10 } + digit) % 97)
}

fn is_email(text: &str) -> bool {
    let parts = text.split_once('@').filter(|_| !text.contains(char::is_whitespace));
    parts.is_some_and(|(name, domain)| !name.is_empty() && domain.contains('.'))
}

/// Eight digits can be read as a date too, but are more often a telephone number.
fn is_date(text: &str) -> bool {
    text.as_bytes().get(4) == Some(&b'-') && Timestamp::parse_date(text).is_some()
}

/// Returns true for an amount or a time, whose digits are no part of a personal value even if they look like one.
pub fn is_figure(text: &str) -> bool {
    Value::parse_decimal(text).is_some() || MoneyAmount::parse(text).is_some() || is_date(text)
}

/// Returns the positions of the runs of letters and digits.
fn list_words(text: &str) -> Vec<Range<usize>> {
    let mut words: Vec<Range<usize>> = Vec::new();
    for (at, letter) in text.char_indices().filter(|(_, letter)| letter.is_alphanumeric()) {
        match words.last_mut() {
            Some(word) if word.end == at => word.end += letter.len_utf8(),
            _ => words.push(at..at + letter.len_utf8()),
        }
    }
    words
}

//! Masking of sensitive values such as bank accounts and salaries, which are stored and used but not shown. A process marks a field with
//! `mask: true`. Every value under that name is then shown by its last characters only: in fields, in received and sent data, and in
//! texts that repeat it.
//!
//! Masks are applied when something is shown, and to the content of messages that go to quarantine; other messages pay nothing for them.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use aho_corasick::{AhoCorasick, MatchKind};

use crate::entity::State;
use crate::value::{Entries, SmolStr, Value};

/// Number of characters of a masked text that are shown.
const SHOWN: usize = 4;

/// Minimum length of a value that is searched for in texts, in letters and digits. Shorter ones occur in too many words.
const SOUGHT_MIN: usize = 5;

/// Maximum length of such a value. Longer ones are texts themselves.
const SOUGHT_MAX: usize = 256;

/// Maximum number of such values of one entity.
const VALUES_MAX: usize = 20_000;

/// Maximum length of a text that names a field, in bytes.
const NAME_MAX: usize = 64;

/// Replaces the hidden part of a text.
pub const MASKED: &str = "••••";

/// The source of the revision in which an entity remembers replaced values. Like all memory, it is never shown.
pub const REPLACED: &str = "masked values (memory)";

/// Keys under which data name a field, as in `{name: "iban", value: "DE89…"}`.
const NAMING: [&str; 8] = ["name", "key", "field", "label", "attribute", "property", "parameter", "column"];

/// Further keys that hold no value of such a field.
const DESCRIBING: [&str; 6] = ["type", "kind", "class", "status", "by", "owner"];

/// The masked names. Systems write the same name differently, and put words before and after it. So a name is masked if it has all the words
/// of a masked one, in any spelling: `iban` covers `IBAN`, `newIban` and `IBAN_NUMBER`, and `bank_account` covers `BankAccountNo`.
#[derive(Debug, Clone, Default)]
pub struct Mask {
    /// The declared names, as [`normalize_name`].
    words: BTreeSet<String>,
    /// Names that are masked only as a whole, because their words are common ones.
    names: BTreeSet<String>,
    /// Names that are shown although they have the words of a masked one.
    shown: BTreeSet<String>,
    /// Names that are masked only in the data of one message or choice, by its name.
    inputs: BTreeMap<String, BTreeSet<String>>,
}

/// Returns the letters and digits of a name, in lower case.
fn normalize_name(name: &str) -> impl Iterator<Item = char> {
    name.chars().filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase)
}

fn normalize_names<'n>(names: impl IntoIterator<Item = &'n str>) -> BTreeSet<String> {
    names.into_iter().map(|name| normalize_name(name).collect()).collect()
}

/// Returns the letters and digits of a name, in lower case, and whether each begins a word: `bankIBAN_no` has three.
fn split_words(name: &str) -> Vec<(char, bool)> {
    let (mut found, mut before) = (Vec::with_capacity(name.len()), None::<char>);
    let mut rest = name.chars().peekable();
    while let Some(c) = rest.next() {
        if !c.is_alphanumeric() {
            before = None;
            continue;
        }
        // The last capital before a small letter belongs to the next word: `IBANNumber`.
        let is_last_capital = rest.peek().is_some_and(|next| next.is_lowercase());
        let begins = before.is_none_or(|before| {
            before.is_numeric() != c.is_numeric()
                || (c.is_uppercase() && (!before.is_uppercase() || is_last_capital))
        });
        found.extend(c.to_lowercase().enumerate().map(|(place, letter)| (letter, begins && place == 0)));
        before = Some(c);
    }
    found
}

/// Returns true if `name` has all words of `own`, one after the other. The last one may be a plural.
fn has_words(name: &[(char, bool)], own: &str) -> bool {
    let ends = |at: usize| name.get(at).is_none_or(|(_, begins)| *begins);
    let length = own.chars().count();
    (0..name.len()).any(|start| {
        let end = start + length;
        name[start].1
            && end <= name.len()
            && name[start..end].iter().map(|(letter, _)| *letter).eq(own.chars())
            && (ends(end) || (name[end].0 == 's' && ends(end + 1)))
    })
}

fn has_any_word(name: &str, words: &[&str]) -> bool {
    let name = split_words(name);
    words.iter().any(|word| has_words(&name, word))
}

impl Mask {
    /// Masks these names, and all that contain their words.
    pub fn new<'n>(names: impl IntoIterator<Item = &'n str>) -> Self {
        Self { words: normalize_names(names), ..Self::default() }
    }

    /// Combines two masks.
    #[must_use]
    pub fn union(mut self, other: &Self) -> Self {
        let Self { words, names, shown, inputs } = other;
        for (message, members) in inputs {
            self.inputs.entry(message.clone()).or_default().extend(members.iter().cloned());
        }
        self.words.extend(words.iter().cloned());
        self.names.extend(names.iter().cloned());
        self.shown.extend(shown.iter().cloned());
        self
    }

    /// Returns the mask extended by these names, which are only masked as a whole.
    #[must_use]
    pub fn and<'n>(mut self, names: impl IntoIterator<Item = &'n str>) -> Self {
        self.names.extend(normalize_names(names));
        self
    }

    /// Returns the mask with these names exempt, even if they contain a masked word.
    #[must_use]
    pub fn without<'n>(mut self, names: impl IntoIterator<Item = &'n str>) -> Self {
        self.shown.extend(normalize_names(names));
        self
    }

    /// Returns true if nothing is masked.
    pub fn is_empty(&self) -> bool {
        self.words.is_empty() && self.names.is_empty()
    }

    /// Masks `member` in the data of `message`.
    pub fn add_input(&mut self, message: &str, member: &str) {
        if !self.has(member) {
            self.inputs.entry(message.to_owned()).or_default().insert(member.to_owned());
        }
    }

    /// Returns the mask for the data of a message or choice.
    pub fn for_message(&self, name: &str) -> Cow<'_, Self> {
        match self.inputs.get(name) {
            Some(members) => Cow::Owned(self.clone().and(members.iter().map(String::as_str))),
            None => Cow::Borrowed(self),
        }
    }

    /// Returns the mask for a map, which may hold a message, as letters and proposed changes do.
    fn for_map(&self, map: &Entries) -> Cow<'_, Self> {
        let message = ["command", "event", "choice"].into_iter().find_map(|key| map.get(key)?.as_text());
        message.map_or(Cow::Borrowed(self), |name| self.for_message(name))
    }

    /// Returns true if a masked part of the value under `path` is already shortened, as it is shown.
    pub fn is_shortened(&self, path: &str, value: &Value) -> bool {
        match value {
            _ if self.covers(path) => value.to_json().contains(MASKED),
            Value::Map(map) => map.iter().any(|(name, inner)| self.is_shortened(name, inner)),
            Value::List(list) => list.iter().any(|inner| self.is_shortened("", inner)),
            _ => false,
        }
    }

    /// Returns true if a field with exactly this name is declared as masked, in any spelling.
    pub fn declares(&self, name: &str) -> bool {
        self.words.iter().any(|own| own.chars().eq(normalize_name(name)))
    }

    fn has(&self, name: &str) -> bool {
        let is_name = |own: &String| own.chars().eq(normalize_name(name));
        if self.declares(name) || self.names.iter().any(is_name) {
            return true;
        }
        let split = split_words(name);
        self.words.iter().any(|own| has_words(&split, own)) && !self.shown.iter().any(is_name)
    }

    /// Returns true if this name, or any part of this dotted path, is masked.
    pub fn covers(&self, path: &str) -> bool {
        path.split('.').any(|name| self.has(name))
    }

    /// Returns true if an entry of a map or list names a masked field. Under a key for names, the words of a masked one are enough.
    fn is_field_name(&self, key: &str, text: &str) -> bool {
        let fits = |c: char| c.is_alphanumeric() || matches!(c, '_' | '-' | '.' | ' ');
        if text.len() > NAME_MAX || !text.chars().all(fits) {
            return false;
        }
        let is_whole = |own: &String| own.chars().eq(normalize_name(text));
        self.words.iter().chain(&self.names).any(is_whole)
            || (!text.contains(' ') && has_any_word(key, &NAMING) && self.covers(text))
    }

    /// Returns the entries of a map, and whether each is masked: by its own name, or because another entry names a masked field.
    fn entries<'v>(&self, map: &'v Entries) -> impl Iterator<Item = (&'v SmolStr, &'v Value, bool)> {
        let names_field = move |(key, value): (&SmolStr, &Value)| {
            value.as_text().is_some_and(|text| self.is_field_name(key, text))
        };
        let is_pair = map.len() > 1 && map.iter().any(names_field);
        let describes = |name: &str| has_any_word(name, &NAMING) || has_any_word(name, &DESCRIBING);
        map.iter().map(move |(name, inner)| {
            let is_value = is_pair && !names_field((name, inner)) && !describes(name);
            (name, inner, is_value || self.has(name))
        })
    }

    /// Returns true if a list is a pair of name and value, and the name is masked.
    fn is_pair(&self, list: &[Value]) -> bool {
        matches!(list, [name, _] if name.as_text().is_some_and(|text| self.is_field_name("", text)))
    }

    /// Returns the value with everything under a masked name masked, at any depth. O(size of the value).
    #[must_use]
    pub fn redact(&self, value: &Value) -> Value {
        self.redact_with(value, &|_| None)
    }

    /// Masks everything under a masked name, and replaces every other text for which `hide` returns a replacement.
    fn redact_with(&self, value: &Value, hide: &dyn Fn(&str) -> Option<String>) -> Value {
        if self.is_empty() {
            return value.clone();
        }
        match value {
            Value::Map(map) => {
                let mask = self.for_map(map);
                let part = |(name, inner, is_masked): (&SmolStr, &Value, bool)| {
                    (name.clone(), if is_masked { mask_value(inner) } else { mask.redact_with(inner, hide) })
                };
                Value::Map(Arc::new(self.entries(map).map(part).collect()))
            }
            Value::List(list) if self.is_pair(list) => Value::list([list[0].clone(), mask_value(&list[1])]),
            Value::List(list) => Value::list(list.iter().map(|inner| self.redact_with(inner, hide))),
            other => other.as_text().and_then(hide).map_or_else(|| other.clone(), Value::from),
        }
    }

    /// Returns the value under `path`, masked where necessary.
    #[must_use]
    pub fn redact_at(&self, path: &str, value: &Value) -> Value {
        if self.covers(path) { mask_value(value) } else { self.redact(value) }
    }

    /// Adds the masked texts and numbers in `value` to `found`.
    pub fn collect_masked(&self, value: &Value, found: &mut MaskedValues) {
        if !self.is_empty() {
            self.collect_masked_in(value, false, found);
        }
    }

    fn collect_masked_in(&self, value: &Value, is_masked: bool, found: &mut MaskedValues) {
        match value {
            Value::Map(map) => {
                let mask = self.for_map(map);
                for (_, inner, own) in self.entries(map) {
                    mask.collect_masked_in(inner, is_masked || own, found);
                }
            }
            Value::List(list) if self.is_pair(list) => self.collect_masked_in(&list[1], true, found),
            Value::List(list) => {
                list.iter().for_each(|inner| self.collect_masked_in(inner, is_masked, found));
            }
            Value::Null | Value::Bool(_) => {}
            other if is_masked => found.add(&other.to_plain_text()),
            _ => {}
        }
    }

    /// Masks the values that follow masked names in `text`.
    fn mask_after_names(&self, text: &str) -> String {
        let is_part = |c: char| c.is_alphanumeric() || matches!(c, '_' | '-');
        let (mut shown, mut rest) = (String::with_capacity(text.len()), text);
        while let Some(start) = rest.find(is_part) {
            let length = rest[start..].find(|c: char| !is_part(c)).unwrap_or(rest.len() - start);
            let (before, after) = rest.split_at(start + length);
            shown.push_str(before);
            rest = after;
            if let Some((between, value)) = split_assignment(after)
                && self.has(&before[start..])
            {
                shown.push_str(between);
                shown.push_str(&mask_text(value));
                rest = &after[between.len() + value.len()..];
            }
        }
        shown.push_str(rest);
        shown
    }
}

/// Masked values of an entity, as letters and digits. Texts may repeat them in groups: `DE89 3704 …`.
#[derive(Debug, Clone, Default)]
pub struct MaskedValues(BTreeSet<String>);

impl MaskedValues {
    /// Collects the masked values in an entity's state.
    pub fn of_state(mask: &Mask, state: &State) -> Self {
        let mut found = Self::of_replaced(state);
        let effects = state.pending.values().chain(state.parked.values()).map(|effect| &effect.input);
        let steps = state.steps.iter().flat_map(|step| [&step.input, &step.result]);
        let waiting = state.deferred.iter().filter_map(|waiting| waiting.body.data());
        let exceptions = state.exceptions.values().map(|exception| &exception.detail);
        let all = effects.chain(steps).chain(waiting).chain(exceptions).chain([&state.fields]);
        all.for_each(|value| mask.collect_masked(value, &mut found));
        found
    }

    /// Returns the former values of an entity that its texts repeated when they were replaced.
    pub fn of_replaced(state: &State) -> Self {
        let stored =
            state.origins.as_ref().and_then(|origins| origins.revisions.get(REPLACED)?.revision.as_list());
        // An erasure leaves a mark in place of each value.
        let values = stored.into_iter().flatten().map(Value::to_plain_text);
        Self(values.filter(|value| !value.is_empty() && value.chars().all(char::is_alphanumeric)).collect())
    }

    /// Returns true if there are none.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Removes those that `other` has too.
    pub fn remove_all(&mut self, other: &Self) {
        self.0.retain(|value| !other.0.contains(value));
    }

    /// Converts them to the form in which they are stored.
    pub fn into_texts(self) -> impl Iterator<Item = Value> {
        self.0.into_iter().map(Value::from)
    }

    fn add(&mut self, text: &str) {
        let value: String = normalize_name(text).take(SOUGHT_MAX + 1).collect();
        if (SOUGHT_MIN..=SOUGHT_MAX).contains(&value.chars().count()) && self.0.len() < VALUES_MAX {
            self.0.insert(value);
        }
    }
}

/// Masks what is shown of an entity: values under masked names, and texts that repeat them. O(size of what is shown).
#[derive(Debug)]
pub struct Redactor<'m> {
    mask: &'m Mask,
    /// Searches for the masked values; none if there are none.
    finder: Option<AhoCorasick>,
}

impl<'m> Redactor<'m> {
    /// Masks by name, and hides the values in `found` wherever a text repeats them.
    pub fn new(mask: &'m Mask, found: &MaskedValues) -> Self {
        let finder = (!found.0.is_empty()).then(|| {
            let finder = AhoCorasick::builder().match_kind(MatchKind::LeftmostLongest).build(&found.0);
            finder.expect("a few thousand short values fit into an automaton")
        });
        Self { mask, finder }
    }

    /// Returns true if nothing is masked.
    pub fn is_empty(&self) -> bool {
        self.mask.is_empty()
    }

    /// Returns the value as it may be shown.
    #[must_use]
    pub fn redact_value(&self, value: &Value) -> Value {
        self.mask.redact_with(value, &|text| match self.redact_text(text) {
            Cow::Owned(shown) => Some(shown),
            Cow::Borrowed(_) => None,
        })
    }

    /// Returns the data of a message or choice as it may be shown.
    #[must_use]
    pub fn redact_data(&self, message: &str, data: &Value) -> Value {
        Redactor { mask: &self.mask.for_message(message), finder: self.finder.clone() }.redact_value(data)
    }

    /// Returns the value under `path` as it may be shown.
    #[must_use]
    pub fn redact_value_at(&self, path: &str, value: &Value) -> Value {
        if self.mask.covers(path) { mask_value(value) } else { self.redact_value(value) }
    }

    /// Masks a text: the values that it repeats, and whatever follows a masked name (`"iban": "DE89…"`, `iban=DE89…`).
    #[must_use]
    pub fn redact_text<'t>(&self, text: &'t str) -> Cow<'t, str> {
        if self.mask.is_empty() || text.is_empty() {
            return Cow::Borrowed(text);
        }
        let shown = self.hide_values(self.mask.mask_after_names(text));
        if shown == text { Cow::Borrowed(text) } else { Cow::Owned(shown) }
    }

    /// Masks the known values in a text, whatever is between their letters and digits.
    fn hide_values(&self, text: String) -> String {
        let Some(finder) = &self.finder else { return text };
        let (mut plain, mut places) = (String::with_capacity(text.len()), Vec::with_capacity(text.len()));
        for (place, c) in text.char_indices().filter(|(_, c)| c.is_alphanumeric()) {
            plain.extend(c.to_lowercase());
            places.resize(plain.len(), place..place + c.len_utf8());
        }
        let (mut shown, mut done) = (String::new(), 0);
        for found in finder.find_iter(&plain) {
            let (start, end) = (places[found.start()].start, places[found.end() - 1].end);
            let value: String = text[start..end].chars().filter(|c| c.is_alphanumeric()).collect();
            shown.push_str(&text[done..start]);
            shown.push_str(&mask_text(&value));
            done = end;
        }
        if done == 0 { text } else { shown + &text[done..] }
    }
}

/// Splits the text after a name into separator and value: `": "x", …` into `": "` and `x`. `None` if no value follows.
fn split_assignment(after: &str) -> Option<(&str, &str)> {
    let quotes = ['"', '\'', '\\'];
    let mark = after.trim_start_matches(quotes).trim_start();
    let value = mark.strip_prefix([':', '='])?.trim_start_matches([' ', '=']);
    // Text in backquotes is an expression, not a value.
    if value.starts_with('`') {
        return None;
    }
    let end = if value.starts_with(['{', '[']) {
        value.rfind(['}', ']']).map_or(value.len(), |last| last + 1)
    } else if value.starts_with(quotes) {
        let inner = value.trim_start_matches(quotes);
        let begin = after.len() - inner.len();
        return Some((&after[..begin], &inner[..inner.find(quotes).unwrap_or(inner.len())]));
    } else {
        value.find([',', ';', ')', '}', ']', ' ', '\n']).unwrap_or(value.len())
    };
    Some((&after[..after.len() - value.len()], &value[..end]))
}

/// Masks every text and number in a value.
fn mask_value(value: &Value) -> Value {
    match value {
        Value::Null | Value::Bool(_) => value.clone(),
        Value::Map(map) => {
            let all: BTreeMap<_, _> =
                map.iter().map(|(name, inner)| (name.clone(), mask_value(inner))).collect();
            Value::Map(Arc::new(all))
        }
        Value::List(list) => Value::list(list.iter().map(mask_value)),
        other => Value::from(mask_text(&other.to_plain_text())),
    }
}

/// Masks a text except for its last four characters; completely if it has fewer than eight.
pub fn mask_text(text: &str) -> String {
    let length = text.chars().count();
    if length == 0 {
        return String::new();
    }
    let end: String = text.chars().skip(if length < 2 * SHOWN { length } else { length - SHOWN }).collect();
    if end.is_empty() { MASKED.to_owned() } else { format!("{MASKED} {end}") }
}

#[cfg(test)]
mod tests {
    use super::*;

    const IBAN: &str = "DE89370400440532013000";

    fn mask() -> Mask {
        Mask::new(["iban"])
    }

    fn read(json: &str) -> Value {
        Value::from_json(json.as_bytes(), 1000).unwrap()
    }

    fn shown(json: &str) -> String {
        mask().redact(&read(json)).to_json()
    }

    #[test]
    fn what_stands_under_a_masked_name_is_shown_by_its_end() {
        assert_eq!(
            shown(r#"{"iban":"DE89370400440532013000","name":"A"}"#),
            r#"{"iban":"•••• 3000","name":"A"}"#
        );
        assert_eq!(shown(r#"[{"to":{"iban":"1234567"}}]"#), r#"[{"to":{"iban":"••••"}}]"#);
        assert_eq!(
            shown(r#"{"iban":{"old":"DE89370400440532013000","new":null}}"#),
            r#"{"iban":{"new":null,"old":"•••• 3000"}}"#
        );
        assert_eq!(shown(r#"{"iban":["12345678",123456789]}"#), r#"{"iban":["•••• 5678","•••• 6789"]}"#);
        assert_eq!(shown(r#"{"iban":""}"#), r#"{"iban":""}"#);
    }

    #[test]
    fn a_path_that_passes_a_masked_name_is_covered() {
        assert!(mask().covers("iban") && mask().covers("bank.iban") && mask().covers("iban.old"));
        assert!(!mask().covers("name"));
        assert_eq!(mask().redact_at("bank.iban", &Value::from("12345678")), Value::from("•••• 5678"));
    }

    #[test]
    fn a_name_is_masked_if_it_has_the_words_of_a_masked_one_in_any_spelling() {
        let mask = Mask::new(["iban", "bank_account"]);
        for name in [
            "IBAN",
            "ibanNumber",
            "IBANNumber",
            "IBAN_NUMBER",
            "iban-no",
            "bank_iban",
            "bankIBAN",
            "newIban",
            "ibans",
            "IBANs",
            "iban2",
            "Iban__c",
            "bankAccount",
            "BANK-ACCOUNT",
            "bankaccount",
            "VendorBankAccountNo",
            "bank_accounts",
        ] {
            let value = Value::map([(name, Value::from(IBAN))]);
            assert_eq!(mask.redact(&value).to_json(), format!(r#"{{"{name}":"•••• 3000"}}"#));
        }
        for name in ["bank", "account", "account_bank", "vibant", "Liban", "ibanez", "bank_x_account"] {
            assert!(!mask.covers(name), "{name}");
        }
        let mask = mask.without(["iban_country"]).and(["id"]);
        assert!(
            !mask.covers("ibanCountry")
                && mask.covers("iban")
                && mask.covers("ID")
                && !mask.covers("order_id")
        );
    }

    #[test]
    fn a_value_is_masked_if_a_name_beside_it_is() {
        let value = format!(r#""{IBAN}""#);
        for (json, expected) in [
            (r#"{"name":"iban","value":V}"#, r#"{"name":"iban","value":"•••• 3000"}"#),
            (
                r#"{"key":"IBAN_NUMBER","data":{"text":V}}"#,
                r#"{"data":{"text":"•••• 3000"},"key":"IBAN_NUMBER"}"#,
            ),
            (
                r#"{"fieldName":"bank.iban","new":V,"by":"anna"}"#,
                r#"{"by":"anna","fieldName":"bank.iban","new":"•••• 3000"}"#,
            ),
            (r#"{"scheme":"IBAN","id":V}"#, r#"{"id":"•••• 3000","scheme":"IBAN"}"#),
            (r#"[["iban",V],["city","Bonn"]]"#, r#"[["iban","•••• 3000"],["city","Bonn"]]"#),
            (
                r#"{"type":"iban.changed","data":{"city":"Bonn"}}"#,
                r#"{"data":{"city":"Bonn"},"type":"iban.changed"}"#,
            ),
            (r#"{"name":"Iban Ruiz","city":"Bonn"}"#, r#"{"city":"Bonn","name":"Iban Ruiz"}"#),
            (r#"{"path":"/iban","said":"it is text"}"#, r#"{"path":"/iban","said":"it is text"}"#),
        ] {
            assert_eq!(shown(&json.replace('V', &value)), expected);
        }
    }

    #[test]
    fn a_text_shows_masked_values_by_their_end() {
        let (mask, mut found) = (mask(), MaskedValues::default());
        mask.collect_masked(
            &read(&format!(r#"{{"to":{{"iban":"{IBAN}"}},"limits":{{"name":"iban","value":4711}}}}"#)),
            &mut found,
        );
        let redactor = Redactor::new(&mask, &found);
        for (text, expected) in [
            ("DE89370400440532013000 is closed", "•••• 3000 is closed"),
            ("pay to DE89 3704 0044 0532 0130 00, please", "pay to •••• 3000, please"),
            ("Größe, de89-3704-0044-0532-0130-00.", "Größe, •••• 3000."),
            (
                r#"answered 422: {"iban":"GB33BUKB20201555555555","at":"x"}"#,
                r#"answered 422: {"iban":"•••• 5555","at":"x"}"#,
            ),
            ("IBAN=GB33BUKB20201555555555; again", "IBAN=•••• 5555; again"),
            ("where body.iban = \"GB33BUKB20201555555555\", x = 1", "where body.iban = \"•••• 5555\", x = 1"),
            (r#"{"iban":{"old":"GB33BUKB20201555555555"}}"#, r#"{"iban":•••• 5"}}"#),
            ("iban = `dec(body.iban)`: it is text", "iban = `dec(body.iban)`: it is text"),
            ("the iban is wrong", "the iban is wrong"),
            ("iban:", "iban:"),
            ("4711 is too short to be sought", "4711 is too short to be sought"),
        ] {
            assert_eq!(redactor.redact_text(text), expected);
        }
        let note = read(&format!(r#"{{"note":["to {IBAN}"],"iban":"{IBAN}"}}"#));
        assert_eq!(redactor.redact_value(&note).to_json(), r#"{"iban":"•••• 3000","note":["to •••• 3000"]}"#);
    }
}

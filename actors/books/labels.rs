//! The texts by which a record is recognized.

use syncline_model::hash::Hash;
use syncline_model::value::SmolStr;
use unicode_normalization::UnicodeNormalization as _;
use unicode_normalization::char::is_combining_mark;

/// How letters are written out, and what is left of them without their accents.
const SPELLINGS: [(&str, &str); 4] = [("ae", "a"), ("oe", "o"), ("ue", "u"), ("ß", "ss")];

/// The bit that marks the hash of a part of a name.
const PART: i64 = 1;

/// Maximum number of a name's words that are compared.
const WORDS_MAX: usize = 10;

#[derive(Debug, Clone, Default)]
pub(crate) struct EntryLabels {
    pub(crate) references: Vec<SmolStr>,
    pub(crate) journal: SmolStr,
    pub(crate) customer: CustomerKeys,
}

/// Hashes of a customer's name and email address. Stored pages have only these, so that erasing a person leaves no name in them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct CustomerKeys(pub(crate) Box<[i64]>);

impl CustomerKeys {
    /// Letter case, accents, signs and the order of the name's words do not matter, and `ü` is `ue`.
    pub(crate) fn new(name: &str, email: &str) -> Self {
        let plain: String = name.to_lowercase().nfkd().filter(|c| !is_combining_mark(*c)).collect();
        let plain = SPELLINGS.iter().fold(plain, |text, (long, short)| text.replace(long, short));
        let words: Vec<&str> = plain
            .split(|c: char| !c.is_alphanumeric())
            .filter(|word| !word.is_empty())
            .take(WORDS_MAX)
            .collect();
        let hash = |text: &str| {
            Hash::of(text.as_bytes()).0[..6].iter().fold(0, |sum, byte| sum << 8 | i64::from(*byte)) & !PART
        };
        let join = |mut words: Vec<&str>| {
            words.sort_unstable();
            words.join(" ")
        };
        let whole =
            [join(words.clone()), email.trim().to_lowercase()].into_iter().filter(|text| !text.is_empty());
        let without_one =
            (0..words.len().saturating_sub(1)).map(|at| [&words[..at], &words[at + 1..]].concat());
        let parts = (2..words.len())
            .map(|end| words[..end].to_vec())
            .chain(without_one)
            .filter(|part| part.len() > 1);
        let parts = parts.map(|part| hash(&join(part)) | PART);
        Self(whole.map(|text| hash(&text)).chain(parts).collect())
    }

    pub(crate) fn is_same(&self, other: &Self) -> bool {
        self.0.iter().any(|key| key & PART == 0 && other.0.contains(key))
    }

    /// A name does not contradict a longer one that adds a word, or any ending such as a legal form.
    pub(crate) fn contradicts(&self, other: &Self) -> bool {
        let includes = |long: &Self, short: &Self| long.0.iter().any(|key| short.0.contains(&(key & !PART)));
        !(self.0.is_empty() || other.0.is_empty() || includes(self, other) || includes(other, self))
    }
}

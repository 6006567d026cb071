//! Compares and remembers the names of members.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};

use syncline_expr::trace::{hash_text, list_letters, list_words};
use syncline_model::value::SmolStr;

/// Maximum length of a name or value that is shown.
const TOKEN_MAX: usize = 48;

/// Returns true if a text looks like a name in a program, and so is unlikely to be somebody's data.
pub(crate) fn is_token(text: &str) -> bool {
    text.len() <= TOKEN_MAX
        && text.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_')
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-".contains(&byte))
}

/// Returns true if one name is likely the other's successor: `phone` and `phoneNumber`, but not `street2` and `street3`.
pub(crate) fn is_similar(one: &str, other: &str) -> bool {
    if one.len().max(other.len()) > 2 * TOKEN_MAX {
        return false;
    }
    let (mut short, mut long): (Vec<u8>, Vec<u8>) =
        (list_letters(one).collect(), list_letters(other).collect());
    if short.len() > long.len() {
        std::mem::swap(&mut short, &mut long);
    }
    let is_numbered =
        || long.strip_prefix(&short[..]).is_some_and(|rest| rest.iter().all(u8::is_ascii_digit));
    let is_part = || match short.len() {
        0 | 1 => false,
        2 | 3 => long.starts_with(&short) || long.ends_with(&short),
        length => long.windows(length).any(|part| part == short),
    };
    short == long || (is_part() && !is_numbered())
}

/// Returns true for the path of a file that may have expressions.
pub(crate) fn is_definition(path: &str) -> bool {
    path.ends_with("yaml") && !path.ends_with(".test.yaml")
}

/// The words of an integration's files. A computed name is watched only if it is made of them, since any other comes from a sender.
#[derive(Debug, Default)]
pub struct FileWords {
    files: Arc<BTreeMap<String, String>>,
    words: OnceLock<BTreeSet<SmolStr>>,
}

impl FileWords {
    /// Takes the texts of the files, by their paths.
    pub fn new(files: Arc<BTreeMap<String, String>>) -> Arc<Self> {
        Arc::new(Self { files, words: OnceLock::new() })
    }

    /// Returns true if the files have each word of a name, or the two parts of which it is made, as in `name + '_set'`.
    pub(crate) fn has(&self, name: &str) -> bool {
        let words = self.words.get_or_init(|| {
            let texts = self.files.iter().filter(|(path, _)| is_definition(path));
            texts.flat_map(|(_, text)| list_words(text)).map(SmolStr::from).collect()
        });
        let is_known = |word: &str| {
            let is_joined = |(at, _)| words.contains(&word[at..]) && words.contains(&word[..at]);
            words.contains(word) || word.match_indices('_').any(is_joined)
        };
        name.len() <= 2 * TOKEN_MAX && name.contains(char::is_alphabetic) && list_words(name).all(is_known)
    }
}

/// A Bloom filter of the names that a map has had. Its size is fixed whatever a sender puts into its keys, and it keeps none of them.
/// When it is full, no name is new.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct NameFilter(pub(crate) [u64; 32]);

impl NameFilter {
    fn list_bits(name: &str) -> [(usize, u64); 2] {
        let hash = hash_text(name);
        [hash, hash >> 32].map(|part| (((part >> 6) % 32) as usize, 1 << (part % 64)))
    }

    pub(crate) fn has(&self, name: &str) -> bool {
        Self::list_bits(name).iter().all(|(word, bit)| self.0[*word] & bit != 0)
    }

    pub(crate) fn add(&mut self, name: &str) {
        for (word, bit) in Self::list_bits(name) {
            self.0[word] |= bit;
        }
    }

    pub(crate) fn merge(&mut self, other: &Self) {
        self.0.iter_mut().zip(other.0).for_each(|(own, other)| *own |= other);
    }
}

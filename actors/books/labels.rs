//! The texts by which a record is recognized.

use syncline_model::hash::Hash;
use syncline_model::value::SmolStr;

#[derive(Debug, Default)]
pub(crate) struct EntryLabels {
    pub(crate) references: Vec<SmolStr>,
    pub(crate) journal: SmolStr,
    pub(crate) customer: CustomerKeys,
}

/// Hashes of a customer's name and email address. Stored pages have only these, so that erasing a person leaves no name in them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct CustomerKeys(pub(crate) Vec<SmolStr>);

impl CustomerKeys {
    /// Letter case, signs and the order of the name's words do not matter.
    pub(crate) fn new(name: &str, email: &str) -> Self {
        let name = name.to_lowercase();
        let mut words: Vec<&str> =
            name.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty()).collect();
        words.sort_unstable();
        let texts =
            [words.join(" "), email.trim().to_lowercase()].into_iter().filter(|text| !text.is_empty());
        Self(texts.map(|text| Hash::of(text.as_bytes()).to_string()[..16].into()).collect())
    }

    pub(crate) fn is_same(&self, other: &Self) -> bool {
        self.0.iter().any(|key| other.0.contains(key))
    }

    pub(crate) fn contradicts(&self, other: &Self) -> bool {
        !self.0.is_empty() && !other.0.is_empty() && !self.is_same(other)
    }
}

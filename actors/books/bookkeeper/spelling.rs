//! Compares the names of customers, however they are spelt.

use unicode_normalization::UnicodeNormalization as _;

use crate::remittance::names::list_words;

/// The characters, beside blanks, that tell no two names apart.
const PUNCTUATION: &str = ".,-‐–'‘’ʼ`\"“”„";

/// The relation between two names, the weakest first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum NameLikeness {
    Other,
    /// One has all words of the other, and more.
    Contained,
    /// They end with different legal forms.
    OtherForm,
    /// One lacks the legal form of the other.
    Shortened,
    Same,
}

pub(super) fn compare_names(one: &str, other: &str) -> NameLikeness {
    if list_spellings(one)
        .iter()
        .zip(list_spellings(other))
        .any(|(one, other)| !one.is_empty() && *one == other)
    {
        return NameLikeness::Same;
    }
    let has_form =
        |name: &str| name.split_whitespace().next_back().is_some_and(|word| list_words(word).is_empty());
    let has_both_forms = has_form(one) && has_form(other);
    let (one, other) = (list_words(one), list_words(other));
    let has_all = |whole: &[String], part: &[String]| part.iter().all(|word| whole.contains(word));
    if one.is_empty() || other.is_empty() {
        NameLikeness::Other
    } else if one == other {
        if has_both_forms { NameLikeness::OtherForm } else { NameLikeness::Shortened }
    } else if has_all(&one, &other) || has_all(&other, &one) {
        NameLikeness::Contained
    } else {
        NameLikeness::Other
    }
}

/// Returns a name in capitals, without accents, blanks and punctuation: first with `Ü` as `U`, then as `UE`.
///
/// Two spellings keep Bauer and Baur apart. Only the accents of European letters are dropped, since other scripts write vowels as marks.
fn list_spellings(name: &str) -> [String; 2] {
    let capitals = name.to_lowercase().to_uppercase();
    ["", "E"].map(|umlaut| {
        let (mut spelling, mut is_after_gap) = (String::new(), false);
        for letter in capitals.nfkd() {
            let is_gap = letter.is_whitespace() || PUNCTUATION.contains(letter);
            match letter {
                '\u{308}' if spelling.ends_with(['A', 'O', 'U']) => spelling.push_str(umlaut),
                '\u{300}'..='\u{36f}' => {}
                _ if is_gap => {}
                // Store 1-2 is not Store 12.
                _ if is_after_gap && letter.is_numeric() && spelling.ends_with(char::is_numeric) => {
                    spelling.extend([' ', letter]);
                }
                _ => spelling.push(letter),
            }
            is_after_gap = is_gap;
        }
        spelling
    })
}

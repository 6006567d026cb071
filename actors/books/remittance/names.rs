//! Compares the name on a transfer with a customer's.

use unicode_normalization::UnicodeNormalization as _;
use unicode_normalization::char::is_combining_mark;

/// Legal forms, titles and conjunctions, which tell no two names apart.
const FILLERS: [&str; 44] = [
    "AB",
    "AG",
    "AND",
    "AS",
    "BV",
    "CO",
    "COMPANY",
    "CORP",
    "CORPORATION",
    "DR",
    "EG",
    "EK",
    "ET",
    "EURL",
    "EV",
    "FIRMA",
    "FRAU",
    "GBR",
    "GMBH",
    "HAFTUNGSBESCHRANKT",
    "HERR",
    "INC",
    "KG",
    "LIMITED",
    "LLC",
    "LLP",
    "LTD",
    "MBH",
    "MME",
    "MR",
    "MRS",
    "MS",
    "NV",
    "OHG",
    "OY",
    "PLC",
    "SA",
    "SARL",
    "SAS",
    "SE",
    "SRL",
    "THE",
    "UG",
    "UND",
];

/// The letters from which the last word of a name may have been cut off by a bank.
const CUT_FROM: usize = 20;

/// What two names say of each other.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum NameRelation {
    Same,
    /// One of them is missing.
    Unknown,
    Other,
}

/// Returns a text in capitals and without accents.
pub(super) fn fold(text: &str) -> String {
    text.to_uppercase().nfkd().filter(|letter| !is_combining_mark(*letter)).collect()
}

/// Returns the words that tell a name from others. Banks write `Ü` as `UE` or as `U`.
pub(crate) fn list_words(name: &str) -> Vec<String> {
    let spellings = [
        ("Ø", "O"),
        ("Æ", "A"),
        ("Œ", "O"),
        ("Ł", "L"),
        ("AE", "A"),
        ("OE", "O"),
        ("UE", "U"),
        ("'", ""),
        ("’", ""),
    ];
    let name = spellings.iter().fold(fold(name), |name, (written, plain)| name.replace(written, plain));
    let is_filler = |word: &str| FILLERS.contains(&&*word.replace('.', ""));
    let parts = name.split([' ', ',']).filter(|part| !is_filler(part));
    let words = parts.flat_map(|part| part.split(|letter: char| !letter.is_alphanumeric()));
    words.filter(|word| !word.is_empty() && !is_filler(word)).map(str::to_owned).collect()
}

/// Returns true if `whole` has each word of `part`. An initial must fit if `whole` has a further word, and the last word may be cut.
fn has_all(whole: &[String], part: &[String], is_cut: bool) -> bool {
    let is_initial = |word: &String| word.chars().count() == 1;
    let has = |word: &String| {
        whole
            .iter()
            .any(|own| own == word || (is_cut && part.last() == Some(word) && own.starts_with(&**word)))
    };
    let mut others = whole.iter().filter(|own| !part.contains(own)).peekable();
    let initials_fit = others.peek().is_none()
        || part
            .iter()
            .filter(|word| is_initial(word) && !has(word))
            .all(|initial| others.clone().any(|own| own.starts_with(&**initial)));
    let mut words = part.iter().filter(|word| !is_initial(word)).peekable();
    words.peek().is_some() && words.all(has) && initials_fit
}

/// Two names are the same if one has all words of the other. One word in common is not enough: there are many hotels.
pub(super) fn compare(payer: &str, customer: &str) -> NameRelation {
    let (one, other) = (list_words(payer), list_words(customer));
    if one.is_empty() || other.is_empty() {
        NameRelation::Unknown
    } else if has_all(&other, &one, payer.len() >= CUT_FROM)
        || has_all(&one, &other, false)
        || one.concat() == other.concat()
    {
        NameRelation::Same
    } else {
        NameRelation::Other
    }
}

//! Divides the text of a transfer into runs of letters and digits. Dates, amounts and IBANs are taken out first, so none is ever a number.

use std::sync::LazyLock;

use regex::{Captures, Regex};

use super::names::fold;

/// The bytes of a text that are read. SEPA allows 140 characters, and camt a few times as many.
const TEXT_MAX: usize = 8_000;

const MONTH: &str = "(?:JAN(?:UARY?|VIER)?|FEB(?:RUARY?)?|FEV(?:RIER)?|MAR(?:CH|S|Z)?|MAERZ|APR(?:IL)?|AVR(?:IL)?|MA[IY]|JUN[EI]?|JUIN|JUL[IY]?\
    |JUIL(?:LET)?|AUG(?:UST)?|AOUT|SEPT?(?:EMBER|EMBRE)?|O[CK]T(?:OBER|OBRE)?|NOV(?:EMBER|EMBRE)?|DE[CZ](?:EMBER|EMBRE)?)";

/// The beginnings of words after which an invoice's number comes, and the abbreviations.
const INVOICE_WORDS: [&str; 7] = ["INVOICE", "RECHNUNG", "RECHN", "FACTUR", "FACTUUR", "FATTUR", "FAKTUR"];
const INVOICE_SHORT: [&str; 14] =
    ["INV", "INVNO", "BILL", "RE", "RG", "RGN", "RECH", "RENR", "RGNR", "RNR", "FACT", "FAC", "FA", "BELEG"];

/// The same for numbers of something else.
const OTHER_WORDS: [&str; 16] = [
    "KUNDE",
    "CUSTOMER",
    "CLIENT",
    "DEBITOR",
    "ORDER",
    "BESTELL",
    "AUFTRAG",
    "COMMANDE",
    "VERTRAG",
    "CONTRA",
    "MANDAT",
    "KONTO",
    "ACCOUNT",
    "COMPTE",
    "LIEFERSCHEIN",
    "MITGLIED",
];
const OTHER_SHORT: [&str; 12] =
    ["KD", "KDNR", "KNR", "CUST", "PO", "BEST", "CDE", "TEL", "KTO", "CN", "AVOIR", "EREF"];

/// Words between such a word and its number, or between two numbers.
const FILLER_WORDS: [&str; 14] =
    ["NR", "NO", "NOS", "N", "NUM", "NUMBER", "NUMBERS", "NUMMER", "NUMERO", "ID", "AND", "UND", "U", "ET"];

/// Words that come before a date, and do not end what a word has announced.
const DATE_WORDS: [&str; 6] = ["VOM", "V", "OF", "DATED", "FROM", "DU"];

/// Stands for what was taken out.
const BLANK: &str = " | ";

/// What lies between a run and the one before it, from the closest to the widest.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum RunGap {
    Glued,
    /// A sign such as `-` or `/`, and no space.
    Joined,
    Space,
    /// A comma or the like, a blank, or the beginning.
    Break,
}

/// What the words before a run say that it is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum RunLabel {
    Unlabelled,
    Invoice,
    Foreign,
}

/// Letters or digits that follow one another.
#[derive(Debug, Clone, Copy)]
pub(super) struct TextRun<'t> {
    pub(super) text: &'t str,
    /// The byte at which it begins.
    pub(super) at: usize,
    pub(super) gap: RunGap,
    pub(super) label: RunLabel,
}

impl TextRun<'_> {
    pub(super) fn is_digits(&self) -> bool {
        self.text.as_bytes()[0].is_ascii_digit()
    }

    /// Returns it without the zeros in front.
    pub(super) fn value(&self) -> &str {
        self.text.trim_start_matches('0')
    }

    pub(super) fn is_year(&self) -> bool {
        self.text.len() == 4 && self.text.starts_with("20")
    }

    /// Returns true for a word that announces an invoice's number, or stands before any.
    pub(super) fn announces(&self) -> bool {
        read_label(self.text) == Some(RunLabel::Invoice) || FILLER_WORDS.contains(&self.text)
    }
}

/// Returns a text in capitals, with a blank for each date, amount, time and IBAN.
pub(super) fn clean(text: &str) -> String {
    static OTHERS: LazyLock<Regex> = LazyLock::new(|| {
        let (day, month, year) = ("(?:[012]?[0-9]|3[01])", "(?:0?[1-9]|1[012])", "(?:20)?[0-9]{2}");
        let currency = r"(?:EURO?S?\b|USD\b|GBP\b|CHF\b|[€$£%])";
        let patterns = [
            r"\b[A-Z]{2}[0-9]{2}(?: ?[0-9A-Z]{4}){1}(?: ?[0-9]{4}){2,6}(?: ?[0-9]{1,3})?\b".to_owned(),
            format!(
                r"\b{day}(?:ST|ND|RD|TH|ER)?[. -]*(?:OF )?{MONTH}(?:\b\.?(?:,? ?20[0-9]{{2}}\b|-[0-9]{{2}}\b)?|{year}\b)"
            ),
            format!(r"\b{MONTH}\.? ?(?:20[0-9]{{2}}|{day}(?:ST|ND|RD|TH)?(?:,? 20[0-9]{{2}})?)\b"),
            format!(r"(?:\b|(?<word>[A-Z])){day}\. ?{month}\.(?: ?20[0-9]{{2}}\b|[0-9]{{2}}\b|\B|$)"),
            format!(
                r"(?<before>^|[^A-Z0-9/-])(?:{day}[-/]{day}[-/]{year}|20[0-9]{{2}}[-/.]{month}[-/.]{day})(?:T[0-9:]+)?\b"
            ),
            format!(r"(?:{currency} ?)?\b[0-9]+(?:[.,'][0-9]{{3}})*[.,](?:[0-9]{{2}}\b|-)(?: ?{currency})?"),
            format!(r"[€$£][0-9][0-9.,]*|\b[0-9]+(?:[.,][0-9]+)?(?:{currency}| %)"),
            r"\b[0-9]{1,2}:[0-9]{2}(?::[0-9]{2})?\b|SVWZ\+".to_owned(),
        ];
        Regex::new(&patterns.join("|")).expect("the patterns are valid")
    });
    let text = fold(&text[..text.floor_char_boundary(TEXT_MAX)]);
    let blank = |found: &Captures<'_>| {
        let kept = found.name("word").or_else(|| found.name("before"));
        format!("{}{BLANK}", kept.map_or("", |kept| kept.as_str()))
    };
    OTHERS.replace_all(&text, blank).into_owned()
}

fn read_label(word: &str) -> Option<RunLabel> {
    let is_one = |stems: &[&str], short: &[&str]| {
        short.contains(&word) || stems.iter().any(|stem| word.starts_with(stem))
    };
    let invoice = is_one(&INVOICE_WORDS, &INVOICE_SHORT).then_some(RunLabel::Invoice);
    invoice.or_else(|| is_one(&OTHER_WORDS, &OTHER_SHORT).then_some(RunLabel::Foreign))
}

fn measure_gap(signs: &str) -> RunGap {
    match signs {
        "" => RunGap::Glued,
        _ if signs.contains([',', ';', '+', '&', '|', '(', ')']) => RunGap::Break,
        _ if signs.contains(char::is_whitespace) => RunGap::Space,
        _ => RunGap::Joined,
    }
}

/// Divides a text in capitals, or the number of an invoice. O(bytes).
pub(super) fn split_runs(text: &str) -> Vec<TextRun<'_>> {
    static RUN: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"[0-9]+|\p{L}+").expect("the pattern is valid"));
    let (mut runs, mut end, mut label) = (Vec::<TextRun<'_>>::new(), 0, RunLabel::Unlabelled);
    for found in RUN.find_iter(text) {
        let gap = if runs.is_empty() { RunGap::Break } else { measure_gap(&text[end..found.start()]) };
        let run = TextRun { text: found.as_str(), at: found.start(), gap, label };
        let is_unlike = |last: &TextRun<'_>| {
            last.is_digits() && !last.is_year() && last.text.len().abs_diff(run.text.len()) > 1
        };
        if !run.is_digits() {
            let is_filler = FILLER_WORDS.contains(&run.text) || DATE_WORDS.contains(&run.text);
            label = read_label(run.text).unwrap_or(if is_filler { label } else { RunLabel::Unlabelled });
        } else if gap >= RunGap::Space && label == RunLabel::Invoice && runs.last().is_some_and(is_unlike) {
            // The numbers of one list are about equally long.
            label = RunLabel::Unlabelled;
        }
        runs.push(TextRun { label, ..run });
        end = found.end();
    }
    runs
}

//! Numbers, money and days as a visitor writes them, by the language of their browser. The conventions are those of the GNU C Library.
//!
//! The tables come from `pure-rust-locales`, which needs no other crate. Amounts are read by code of our own, because `ICU4X` formats
//! numbers, but neither reads them nor refuses ambiguous ones.

mod reading;

use axum::extract::Request;
use axum::http::header;
use axum::middleware::Next;
use axum::response::Response;
use pure_rust_locales::{Locale as KnownLocale, locale_match};
use syncline_model::money::find_decimals;

use super::spreadsheet;

tokio::task_local! {
    /// The locale of the request that is being answered.
    static CURRENT: Locale;
}

/// The regions of languages whose usual region has another code than they have.
const USUAL_REGIONS: &str =
    "en_US ca_ES cs_CZ da_DK el_GR et_EE he_IL hi_IN ja_JP ko_KR nb_NO sl_SI sv_SE uk_UA vi_VN zh_CN";

/// Currencies that are written with a sign.
const SIGNS: [(&str, &str); 3] = [("EUR", "€"), ("USD", "$"), ("GBP", "£")];

/// The conventions of a language and region.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Locale {
    decimal: &'static str,
    group: &'static str,
    /// The sizes of the groups of digits, from the right. The last repeats.
    grouping: &'static [i64],
    is_sign_first: bool,
    /// The form of a day, with `%Y` or `%y`, `%m` and `%d`.
    day: &'static str,
}

/// The conventions for requests that name no language.
const NEUTRAL: Locale =
    Locale { decimal: ".", group: ",", grouping: &[3], is_sign_first: true, day: "%Y-%m-%d" };

/// Middleware that answers a request in the locale of its `Accept-Language`.
pub(super) async fn apply(request: Request, next: Next) -> Response {
    let languages = request.headers().get(header::ACCEPT_LANGUAGE).and_then(|value| value.to_str().ok());
    let Some(locale) = languages.and_then(Locale::negotiate) else { return next.run(request).await };
    let response = CURRENT.scope(locale, next.run(request)).await;
    if locale.decimal == "," { spreadsheet::use_decimal_comma(response) } else { response }
}

impl Locale {
    /// Returns the locale of the current request.
    pub(super) fn current() -> Self {
        Self::find_requested().unwrap_or(NEUTRAL)
    }

    /// Returns the locale of the current request, if that is for a page and names a language.
    pub(crate) fn find_requested() -> Option<Self> {
        CURRENT.try_with(|locale| *locale).ok()
    }

    /// Returns the first known locale in an `Accept-Language`. Browsers list the preferred one first.
    fn negotiate(languages: &str) -> Option<Self> {
        languages.split(',').find_map(|language| {
            let mut parts = language.split(';').next()?.trim().split('-');
            let language = parts.next()?.to_ascii_lowercase();
            let region = parts.find(|part| part.len() == 2).unwrap_or_default().to_ascii_uppercase();
            let usual = USUAL_REGIONS.split(' ').find(|name| name.starts_with(&format!("{language}_")));
            let usual =
                usual.map_or_else(|| format!("{language}_{}", language.to_ascii_uppercase()), str::to_owned);
            [format!("{language}_{region}"), usual]
                .iter()
                .find_map(|name| name.parse().ok())
                .map(Self::look_up)
        })
    }

    fn look_up(known: KnownLocale) -> Self {
        let day = locale_match!(known => LC_TIME::D_FMT);
        let letters =
            day.split('%').skip(1).map(|part| part.chars().next().unwrap_or_default().to_ascii_lowercase());
        let mut letters: Vec<char> = letters.collect();
        letters.sort_unstable();
        Self {
            decimal: if locale_match!(known => LC_MONETARY::MON_DECIMAL_POINT) == "," { "," } else { "." },
            group: locale_match!(known => LC_MONETARY::MON_THOUSANDS_SEP),
            grouping: locale_match!(known => LC_MONETARY::MON_GROUPING),
            is_sign_first: locale_match!(known => LC_MONETARY::P_CS_PRECEDES) == 1,
            day: if letters == ['d', 'm', 'y'] && !day.contains(['M', 'D']) { day } else { NEUTRAL.day },
        }
    }

    /// Returns the form of a day, for the pages' script.
    pub(super) fn day_pattern(self) -> String {
        self.day.replace("%y", "%Y")
    }

    /// Formats `2026-11-23`. Any other text stays as it is.
    pub(super) fn format_day(self, text: &str) -> String {
        match text.split('-').collect::<Vec<_>>()[..] {
            [year, month, day]
                if [year.len(), month.len(), day.len()] == [4, 2, 2] && is_digits(&text.replace('-', "")) =>
            {
                self.day_pattern().replace("%Y", year).replace("%m", month).replace("%d", day)
            }
            _ => text.to_owned(),
        }
    }

    /// Formats an exact number for an input: with the locale's decimal sign, and without groups.
    pub(super) fn format_input(self, number: &str) -> String {
        number.replace('.', self.decimal)
    }

    /// Formats an exact amount with at least the decimals of its currency, and without that currency.
    pub(super) fn format_amount(self, value: &str, currency: &str) -> String {
        let (sign, digits) = value.strip_prefix('-').map_or(("", value), |digits| ("−", digits));
        let (whole, fraction) = digits.split_once('.').unwrap_or((digits, ""));
        if !is_digits(whole) {
            return value.to_owned();
        }
        let fraction = match find_decimals(currency) {
            Some(decimals) => format!("{:0<1$}", fraction.trim_end_matches('0'), decimals as usize),
            None if fraction.len() == 1 => format!("{fraction}0"),
            None => fraction.to_owned(),
        };
        let decimal = if fraction.is_empty() { "" } else { self.decimal };
        format!("{sign}{}{decimal}{fraction}", self.group_digits(whole))
    }

    /// Formats an exact amount: `€2,892.00`, `CHF 1,200.00` or `2.892,00 €`.
    pub(super) fn format_money(self, value: &str, currency: &str) -> String {
        let amount = self.format_amount(value, currency);
        let sign = SIGNS.iter().find(|(code, _)| *code == currency).map(|(_, sign)| *sign);
        match sign {
            _ if currency.is_empty() => amount,
            _ if !self.is_sign_first => format!("{amount}\u{a0}{}", sign.unwrap_or(currency)),
            Some(sign) => amount
                .strip_prefix('−')
                .map_or_else(|| format!("{sign}{amount}"), |rest| format!("−{sign}{rest}")),
            None => format!("{currency} {amount}"),
        }
    }

    fn group_digits(self, mut digits: &str) -> String {
        let mut groups = Vec::new();
        let sizes = self.grouping.iter().chain(self.grouping.last().into_iter().cycle());
        for size in sizes.map_while(|size| usize::try_from(*size).ok().filter(|size| *size > 0)) {
            if digits.len() <= size {
                break;
            }
            let (rest, group) = digits.split_at(digits.len() - size);
            groups.push(group);
            digits = rest;
        }
        groups.push(digits);
        groups.reverse();
        groups.join(self.group)
    }

    /// Formats the money in a sentence of a process, such as `1190.00 EUR`. Only an amount with exactly the decimals of its currency counts:
    /// any other is somebody's own text.
    fn format_sentence(self, sentence: &str) -> String {
        let mut words: Vec<String> = Vec::new();
        for word in sentence.split(' ') {
            let (code, rest) = word.split_at_checked(3).unwrap_or_default();
            let decimals = find_decimals(code).filter(|_| !rest.starts_with(char::is_alphanumeric));
            let amount = words.last().map(|last| last.trim_start_matches('('));
            match amount.zip(decimals).filter(|(amount, decimals)| has_decimals(amount, *decimals)) {
                Some((amount, _)) => {
                    let money = format!("{}{rest}", self.format_money(amount, code));
                    let length = amount.len();
                    if let Some(last) = words.last_mut() {
                        last.replace_range(last.len() - length.., &money);
                    }
                }
                None => words.push(word.to_owned()),
            }
        }
        words.join(" ")
    }
}

/// Returns a sentence with its money as the visitor writes it.
pub(super) fn localize(sentence: &str) -> String {
    Locale::find_requested().map_or_else(|| sentence.to_owned(), |locale| locale.format_sentence(sentence))
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

fn has_decimals(amount: &str, decimals: u32) -> bool {
    let digits = amount.strip_prefix('-').unwrap_or(amount);
    match digits.split_once('.') {
        Some((whole, fraction)) => {
            is_digits(whole) && is_digits(fraction) && fraction.len() == decimals as usize
        }
        None => decimals == 0 && is_digits(digits),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    pub(super) fn locale(languages: &str) -> Locale {
        Locale::negotiate(languages).unwrap()
    }

    #[test]
    fn money_and_days_are_shown_as_the_browser_asks() {
        for (languages, money, day) in [
            ("en-US,en;q=0.9", "€1,234,567.50", "11/23/2026"),
            ("de-DE,de;q=0.9,en;q=0.8", "1.234.567,50\u{a0}€", "23.11.2026"),
            ("xx, de;q=0.5", "1.234.567,50\u{a0}€", "23.11.2026"),
            ("de-CH", "€1’234’567.50", "23.11.2026"),
            ("fr", "1\u{202f}234\u{202f}567,50\u{a0}€", "23/11/2026"),
            ("en-IN", "€12,34,567.50", "23/11/2026"),
            ("en-ZZ", "€1,234,567.50", "11/23/2026"),
        ] {
            let locale = locale(languages);
            assert_eq!(locale.format_money("1234567.5", "EUR"), money, "{languages}");
            assert_eq!(locale.format_day("2026-11-23"), day, "{languages}");
        }
        assert_eq!([Locale::negotiate("*"), Locale::negotiate("")], [None, None]);
    }

    #[test]
    fn an_amount_has_the_decimals_of_its_currency_and_loses_no_digit() {
        for (value, currency, shown) in [
            ("2973.800", "EUR", "€2,973.80"),
            ("0", "USD", "$0.00"),
            ("-0.1648", "EUR", "−€0.1648"),
            ("15000", "JPY", "JPY 15,000"),
            ("1.2", "KWD", "KWD 1.200"),
            ("-1000000000000000.10", "CHF", "CHF −1,000,000,000,000,000.10"),
            ("999", "", "999"),
        ] {
            assert_eq!(NEUTRAL.format_money(value, currency), shown);
        }
    }

    #[test]
    fn only_the_money_of_a_sentence_is_formatted() {
        let german = locale("de");
        let sentence = "Refund 4900.00 EUR, not 15000 JPY (-1.50 USD).";
        assert_eq!(
            german.format_sentence(sentence),
            "Refund 4.900,00\u{a0}€, not 15.000\u{a0}JPY (−1,50\u{a0}$)."
        );
        for text in ["paid 1.200 EUR", "1,200.00 EUR", "INV12.50 EUR", "12.50 EURO", "Müller  12.50 äö", ""]
        {
            assert_eq!(german.format_sentence(text), text);
        }
    }
}

//! Numbers with more digits than a [`Decimal`] can hold: stored as written, compared and rounded exactly.

use std::cmp::Ordering;

use rust_decimal::Decimal;

/// Number of digits of the largest decimal.
const DECIMAL_DIGITS_MAX: i64 = 29;

/// A number in normalised form: `0.digits × 10^exponent`. The digits neither start nor end with a zero; the number zero has none.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Digits {
    is_negative: bool,
    significant: String,
    exponent: i64,
}

impl Digits {
    /// Parses a JSON number; `None` if `text` is anything else. O(bytes).
    pub(super) fn parse(text: &str) -> Option<Self> {
        let (is_negative, rest) = text.strip_prefix('-').map_or((false, text), |rest| (true, rest));
        let (mantissa, exponent) = rest.split_once(['e', 'E']).map_or((rest, None), |(m, e)| (m, Some(e)));
        let (whole, fraction) = mantissa.split_once('.').map_or((mantissa, None), |(w, f)| (w, Some(f)));
        let are_digits = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
        let is_whole = are_digits(whole) && (whole == "0" || !whole.starts_with('0'));
        if !is_whole || !fraction.is_none_or(are_digits) {
            return None;
        }
        let exponent = exponent.map_or(Some(0), |text| {
            let digits = text.strip_prefix(['+', '-']).unwrap_or(text);
            // Beyond 64 bits only the sign of the exponent matters.
            let far = if text.starts_with('-') { i64::MIN / 2 } else { i64::MAX / 2 };
            are_digits(digits)
                .then(|| text.parse::<i64>().map_or(far, |it| it.clamp(i64::MIN / 2, i64::MAX / 2)))
        })?;
        let all = format!("{whole}{}", fraction.unwrap_or_default());
        let digits = all.trim_start_matches('0');
        let before_point = i64::try_from(whole.len()).ok()? - i64::try_from(all.len() - digits.len()).ok()?;
        let digits = digits.trim_end_matches('0');
        if digits.is_empty() {
            return Some(Self { is_negative: false, significant: String::new(), exponent: i64::MIN });
        }
        Some(Self { is_negative, significant: digits.to_owned(), exponent: exponent + before_point })
    }

    /// Converts the number to a decimal; `None` if it does not fit.
    pub(super) fn to_decimal(&self) -> Option<Decimal> {
        let scale = i64::try_from(self.significant.len()).ok()?.checked_sub(self.exponent)?;
        if self.significant.is_empty() {
            return Some(Decimal::ZERO);
        }
        self.at_scale(u32::try_from(scale.max(0)).ok()?, false)
    }

    /// Returns the number with `scale` digits after the decimal point, rounded half away from zero or truncated. `None` if it is too large.
    pub(super) fn at_scale(&self, scale: u32, is_rounded: bool) -> Option<Decimal> {
        if self.significant.is_empty() || scale > Decimal::MAX_SCALE {
            return (scale <= Decimal::MAX_SCALE).then(|| Decimal::new(0, scale));
        }
        let kept = self.exponent.checked_add(i64::from(scale))?;
        if kept > DECIMAL_DIGITS_MAX {
            return None;
        }
        let kept = usize::try_from(kept).ok();
        let whole = kept.map_or(Ok(0), |kept| {
            let digits = &self.significant[..kept.min(self.significant.len())];
            if kept == 0 { Ok(0) } else { format!("{digits:0<kept$}").parse::<i128>() }
        });
        let next = kept.and_then(|kept| self.significant.as_bytes().get(kept)).copied().unwrap_or(b'0');
        let whole = whole.ok()? + i128::from(is_rounded && next >= b'5');
        Decimal::try_from_i128_with_scale(if self.is_negative { -whole } else { whole }, scale).ok()
    }
}

impl Ord for Digits {
    fn cmp(&self, other: &Self) -> Ordering {
        let sign = |of: &Self| if of.significant.is_empty() { 0 } else { 1 - 2 * i8::from(of.is_negative) };
        sign(self).cmp(&sign(other)).then_with(|| {
            let order = (self.exponent, &self.significant).cmp(&(other.exponent, &other.significant));
            if self.is_negative { order.reverse() } else { order }
        })
    }
}

impl PartialOrd for Digits {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

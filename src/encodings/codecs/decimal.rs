//! Decimals of any precision, between their text and an integer in two's complement with a scale.

use crate::Error;

/// Maximum bytes of the integer: about 300 digits. Converting takes quadratic time.
const BYTES_MAX: usize = 128;

/// Maximum number of digits, and of zeros that a scale or an exponent stands for.
const DIGITS_MAX: usize = 300;

/// A decimal number: `digits` × 10^-`scale`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ExactNumber {
    is_negative: bool,
    /// ASCII digits without leading zeros; none for zero.
    digits: String,
    scale: i32,
}

fn report_length() -> Error {
    Error::new(format!("the number has more than {DIGITS_MAX} digits"))
}

fn check_scale(scale: i64) -> Result<i32, Error> {
    i32::try_from(scale)
        .ok()
        .filter(|scale| scale.unsigned_abs() as usize <= DIGITS_MAX)
        .ok_or_else(report_length)
}

/// Negates a big-endian integer in two's complement.
fn negate(bytes: &mut [u8]) {
    let mut carry = true;
    for byte in bytes.iter_mut().rev() {
        (*byte, carry) = (!*byte).overflowing_add(u8::from(carry));
    }
}

impl ExactNumber {
    /// Parses a number as JSON writes it.
    pub(crate) fn parse(text: &str) -> Result<Self, Error> {
        let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
        let unsigned = mantissa.strip_prefix('-').unwrap_or(mantissa);
        let (whole, fraction) = unsigned.split_once('.').unwrap_or((unsigned, ""));
        let digits = [whole, fraction].concat();
        let is_number = !whole.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit());
        let exponent = exponent.parse::<i32>().ok().filter(|_| is_number);
        let exponent = exponent.ok_or_else(|| Error::mismatch("a number"))?;
        let places = u16::try_from(fraction.len()).ok().filter(|_| digits.len() <= DIGITS_MAX);
        let scale = check_scale(i64::from(places.ok_or_else(report_length)?) - i64::from(exponent))?;
        let digits = digits.trim_start_matches('0').to_owned();
        Ok(Self { is_negative: mantissa.starts_with('-') && !digits.is_empty(), digits, scale })
    }

    /// Reads a big-endian integer in two's complement.
    pub(crate) fn from_bytes(bytes: &[u8], scale: i64) -> Result<Self, Error> {
        if bytes.len() > BYTES_MAX {
            return Err(report_length());
        }
        let mut magnitude = bytes.to_vec();
        let is_negative = bytes.first().is_some_and(|first| *first >= 0x80);
        if is_negative {
            negate(&mut magnitude);
        }
        let mut reversed = String::new();
        while magnitude.iter().any(|byte| *byte != 0) {
            let mut rest = 0;
            for byte in &mut magnitude {
                let value = u16::from_be_bytes([rest, *byte]);
                (*byte, rest) = ((value / 10).to_le_bytes()[0], (value % 10).to_le_bytes()[0]);
            }
            reversed.push(char::from(b'0' + rest));
        }
        Ok(Self { is_negative, digits: reversed.chars().rev().collect(), scale: check_scale(scale)? })
    }

    /// Returns the number of digits after the point.
    pub(crate) fn scale(&self) -> i32 {
        self.scale
    }

    /// Returns the number of digits without leading zeros.
    pub(crate) fn count_digits(&self) -> usize {
        self.digits.len()
    }

    /// Returns the same number with another scale. Nothing is rounded.
    pub(crate) fn rescale(mut self, scale: i64) -> Result<Self, Error> {
        let scale = check_scale(scale)?;
        let shift = scale.abs_diff(self.scale) as usize;
        if scale < self.scale {
            let dropped = self.digits.split_off(self.digits.len().saturating_sub(shift));
            if dropped.bytes().any(|digit| digit != b'0') {
                return Err(Error::new(format!("it has more than {scale} digits after the point; round it")));
            }
        } else if !self.digits.is_empty() {
            self.digits.push_str(&"0".repeat(shift));
        }
        Ok(Self { scale, ..self })
    }

    /// Returns the digits as the shortest big-endian integer in two's complement.
    pub(crate) fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = vec![0_u8; self.digits.len() / 2 + 2];
        for digit in self.digits.bytes() {
            let mut carry = digit - b'0';
            for byte in bytes.iter_mut().rev() {
                [carry, *byte] = (u16::from(*byte) * 10 + u16::from(carry)).to_be_bytes();
            }
        }
        if self.is_negative {
            negate(&mut bytes);
        }
        let is_padding = |pair: &&[u8]| matches!(pair, [0, 0..=0x7f] | [0xff, 0x80..=0xff]);
        let padding = bytes.windows(2).take_while(is_padding).count();
        bytes.split_off(padding)
    }

    /// Returns the number for JSON, without an exponent.
    pub(crate) fn to_text(&self) -> String {
        let (sign, places) = (if self.is_negative { "-" } else { "" }, self.scale.unsigned_abs() as usize);
        if self.scale > 0 {
            let digits = format!("{:0>width$}", self.digits, width = places + 1);
            let (whole, fraction) = digits.split_at(digits.len() - places);
            format!("{sign}{whole}.{fraction}")
        } else if self.digits.is_empty() {
            "0".to_owned()
        } else {
            format!("{sign}{}{}", self.digits, "0".repeat(places))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn integers_have_the_bytes_of_twos_complement() {
        let near = |base: i128| base - 300..base + 300;
        for number in near(0).chain(near(-32_768)).chain(near(1 << 63)).chain([i128::MIN, i128::MAX]) {
            let bytes = ExactNumber::parse(&number.to_string()).unwrap().to_bytes();
            let bits = 129 - number.leading_zeros().max(number.leading_ones()) as usize;
            assert_eq!(bytes, number.to_be_bytes()[16 - bits.div_ceil(8)..], "{number}");
            assert_eq!(ExactNumber::from_bytes(&bytes, 0).unwrap().to_text(), number.to_string());
        }
    }

    #[test]
    fn another_scale_never_rounds() {
        let rescale = |text| Some(ExactNumber::parse(text).ok()?.rescale(2).ok()?.to_text());
        for (text, scaled) in
            [("49.9", "49.90"), ("-0.0500", "-0.05"), ("1e3", "1000.00"), ("-0.000", "0.00")]
        {
            assert_eq!(rescale(text).as_deref(), Some(scaled));
        }
        for text in ["0.001", "1e-9", "1e999999999", "", "-", ".5", "1,5", "1e"] {
            assert_eq!(rescale(text), None, "{text}");
        }
    }
}

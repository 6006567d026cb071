//! Writes the values of rows as JSON text. `serde_json::Value` would turn their numbers into floats.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use super::Error;

pub(crate) const NULL: &str = "null";

/// Returns a JSON string.
pub(crate) fn quote(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

/// Returns the text of a JSON string; any other JSON is returned as it is.
pub(crate) fn unquote(json: &str) -> String {
    serde_json::from_str(json).unwrap_or_else(|_| json.to_owned())
}

pub(crate) fn quote_utf8(bytes: &[u8]) -> String {
    quote(&String::from_utf8_lossy(bytes))
}

pub(crate) fn quote_base64(bytes: &[u8]) -> String {
    quote(&STANDARD.encode(bytes))
}

/// Returns a number with all its digits, or a string for `NaN` and the like.
pub(crate) fn to_number(text: &str) -> String {
    let (sign, digits) = text.strip_prefix('-').map_or(("", text), |digits| ("-", digits));
    if !digits.starts_with(|first: char| first.is_ascii_digit()) {
        return quote(&text.replace("inf", "Infinity"));
    }
    // JSON allows no leading zeros, which `ZEROFILL` columns have.
    let digits = digits.trim_start_matches('0');
    let zero = if digits.starts_with(|first: char| first.is_ascii_digit()) { "" } else { "0" };
    format!("{sign}{zero}{digits}")
}

/// Returns a JSON object. The values are JSON already.
pub(crate) fn to_object<'n>(members: impl IntoIterator<Item = (&'n str, String)>) -> String {
    let members: Vec<_> =
        members.into_iter().map(|(name, value)| format!("{}:{value}", quote(name))).collect();
    format!("{{{}}}", members.join(","))
}

/// Returns a JSON list. The items are JSON already.
pub(crate) fn to_list(items: &[String]) -> String {
    format!("[{}]", items.join(","))
}

/// The result of one statement, while it is read.
#[derive(Debug, Default)]
pub(crate) struct StatementResult {
    /// The rows, as JSON objects.
    pub(crate) rows: Vec<String>,
    pub(crate) affected: u64,
    /// The value that MySQL has given an `AUTO_INCREMENT` column.
    pub(crate) inserted_id: Option<u64>,
    /// The bytes that further rows may have.
    pub(crate) room: usize,
}

impl StatementResult {
    pub(crate) fn new(room: usize) -> Self {
        Self { room, ..Self::default() }
    }

    /// Adds a row, given as the names and values of its columns.
    pub(crate) fn add_row(&mut self, columns: Vec<(&str, String)>) -> Result<(), Error> {
        if self.rows.is_empty() {
            for (place, (name, _)) in columns.iter().enumerate() {
                if columns[..place].iter().any(|(other, _)| other == name) {
                    return Err(Error::refuse(format!(
                        "two columns are named `{name}`: rename one with `AS`"
                    )));
                }
            }
        }
        let row = to_object(columns);
        self.room = self.room.checked_sub(row.len() + 1).ok_or_else(refuse_size)?;
        self.rows.push(row);
        Ok(())
    }

    /// Returns the members of its JSON object.
    pub(crate) fn to_members(&self) -> Vec<(&'static str, String)> {
        // MySQL counts no rows as affected if it returns them.
        let affected = self.affected.max(self.rows.len() as u64);
        let mut members = vec![("rows", to_list(&self.rows)), ("affected", affected.to_string())];
        members.extend(self.inserted_id.map(|id| ("inserted_id", id.to_string())));
        members
    }
}

pub(crate) fn refuse_size() -> Error {
    Error::refuse("the rows are longer than `response_max` of the connector: ask for fewer with `LIMIT`")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_keep_their_digits_and_are_valid_json() {
        let numbers = ["0", "-0.50", "00012.30", "100", "1e+30", "NaN", "-inf", "Infinity"].map(to_number);
        assert_eq!(numbers.join(" "), r#"0 -0.50 12.30 100 1e+30 "NaN" "-Infinity" "Infinity""#);
    }
}

//! The first rows of a table, among which are its titles and its column names.

use syncline_model::document::rows::Row;

/// The first rows of a file, as one delimiter divides them.
pub(in crate::statement) struct TableBeginning {
    pub(in crate::statement) delimiter: u8,
    pub(in crate::statement) rows: Vec<Row>,
}

/// Returns the first IBAN in the rows above the column names.
pub(in crate::statement) fn find_title_account(titles: &[Row]) -> Option<String> {
    let cells = titles.iter().flat_map(|row| row.cells.iter().flatten());
    let mut words = cells.flat_map(|cell| cell.split(['/', ':'])).map(|part| part.replace(' ', ""));
    words.find(|word| {
        let (letters, digits) = (|byte: &u8| byte.is_ascii_uppercase(), |byte: &u8| byte.is_ascii_digit());
        let bytes = word.as_bytes();
        (15..=34).contains(&bytes.len())
            && bytes[..2].iter().all(letters)
            && bytes[2..4].iter().all(digits)
            && bytes.iter().all(|byte| letters(byte) || digits(byte))
    })
}

//! The names by which people know processes and records.

use async_trait::async_trait;
use syncline_model::money::MoneyAmount;

use super::{RecordList, RecordQuery, Refusal};

/// Minimum number of hexadecimal digits that count as a hash.
const HASH_MIN: usize = 12;

/// The operations that name things for people.
#[async_trait]
pub trait OperateNames: Send + Sync {
    /// Lists all processes, the program's own too.
    fn list_process_names(&self) -> Vec<ProcessName>;
    /// Returns the name and the title of each connector.
    fn list_system_titles(&self) -> Vec<(String, String)>;
    /// Names each of these records; `None` if it does not exist, or the caller may not see it.
    async fn name_records(&self, ids: &[String]) -> Result<Vec<Option<RecordName>>, Refusal>;
    /// Lists records as [`crate::Operate::list`] does, but those of a helper only if the query names it.
    async fn list_business_records(&self, query: &RecordQuery) -> Result<RecordList, Refusal>;
}

/// A process as people know it.
#[derive(Debug, Clone, Default)]
pub struct ProcessName {
    /// Its name in files and ids.
    pub name: String,
    /// Its title.
    pub title: String,
    /// True if it is the program's own, or only does work for other processes.
    pub is_helper: bool,
}

/// The parts of a record's name.
#[derive(Debug, Clone, Default)]
pub struct RecordName {
    /// The kind of record, such as `Invoice` or `Transfer`.
    pub noun: String,
    /// Its number; empty if it has none that people know.
    pub number: String,
    /// Its customer, payer or other name; empty if it has none.
    pub party: String,
    /// Its money.
    pub total: Option<MoneyAmount>,
    /// The day of its money; empty if there is none.
    pub day: String,
    /// Its status in words.
    pub status: String,
}

/// Returns true if a word has a hash or a UUID in it, which tells a person nothing.
pub fn has_hash(word: &str) -> bool {
    let is_hex = |part: &str| part.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'));
    let parts: Vec<&str> = word.split(|c: char| !c.is_ascii_alphanumeric()).collect();
    // A long number, such as that of an account, is no hash.
    let is_hash = |part: &&str| part.len() >= HASH_MIN && is_hex(part) && part.contains(char::is_alphabetic);
    let is_uuid = |five: &[&str]| {
        five.iter().map(|part| part.len()).eq([8, 4, 4, 4, 12]) && five.iter().all(|part| is_hex(part))
    };
    parts.iter().any(is_hash) || parts.windows(5).any(is_uuid)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_that_people_know_are_no_hashes() {
        for hash in
            ["57a1b515f49231628bac9707", "us-51a221d6f490e91a.", "123e4567-e89b-12d3-a456-426614174000"]
        {
            assert!(has_hash(hash), "{hash}");
        }
        for number in
            ["INV-000039", "DE89370400440532013000", "4006381333931123", "6TQ2A9BD7EF3C4D1", "decade", ""]
        {
            assert!(!has_hash(number), "{number}");
        }
    }
}

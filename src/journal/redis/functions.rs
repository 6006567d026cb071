//! The library of functions that runs inside Redis, and calls of its functions.
//!
//! Its name contains a version, so that nodes of two releases can use one store during a rolling upgrade: a release that changes what a
//! function does increases it. The loaded text must be exactly the one built into this program.

use std::fmt;
use std::sync::{Arc, LazyLock};

use redis::Cmd;
use sha2::{Digest as _, Sha256};

/// The name of the library, with its version.
const NAME: &str = "syncline_v5";

const TEXT: &str = concat!(
    include_str!("lua/base.lua"),
    include_str!("lua/leases.lua"),
    include_str!("lua/shared.lua"),
    include_str!("lua/backup.lua"),
    include_str!("lua/writes.lua"),
    include_str!("lua/reads.lua"),
    include_str!("lua/archive.lua"),
    include_str!("lua/import.lua"),
    include_str!("lua/intake.lua"),
);

/// A library of functions for Redis.
#[derive(Clone)]
pub struct Library {
    name: Arc<str>,
    text: Arc<str>,
    hash: Arc<str>,
}

impl Default for Library {
    fn default() -> Self {
        static OWN: LazyLock<Library> = LazyLock::new(|| Library::new(NAME, TEXT));
        OWN.clone()
    }
}

impl fmt::Debug for Library {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Library").field("name", &self.name).field("hash", &self.hash).finish_non_exhaustive()
    }
}

impl Library {
    /// Creates a library. `text` registers functions named `<name>_<what>`, and contains `@HASH@` where it returns its own hash. This
    /// program's library is [`Self::default`]; others are for tests of future releases.
    pub fn new(name: &str, text: &str) -> Self {
        let hash = hex::encode(Sha256::digest(text));
        Self { name: name.into(), text: text.replace("@HASH@", &hash).into(), hash: hash.into() }
    }

    /// Returns its name, with its version.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the text for `FUNCTION LOAD`.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Returns the hash of its text, in hexadecimal.
    pub fn hash(&self) -> &str {
        &self.hash
    }

    /// Returns the full name of a function in Redis.
    pub(super) fn function(&self, what: &str) -> String {
        format!("{}_{what}", self.name)
    }
}

/// A call of a function for one shard, stored as bytes so that it can be sent again.
#[derive(Debug, Clone)]
pub struct FunctionCall {
    name: &'static str,
    read_only: bool,
    key: String,
    further_keys: Vec<String>,
    epoch: Option<u64>,
    /// True if the function has an argument that says whether the call is a repetition.
    tells_again: bool,
    bytes: Vec<u8>,
    ends: Vec<usize>,
}

impl FunctionCall {
    /// Creates a call of a function that only reads.
    pub(super) fn reading(name: &'static str, key: String) -> Self {
        Self {
            name,
            read_only: true,
            key,
            further_keys: Vec::new(),
            epoch: None,
            tells_again: false,
            bytes: Vec::new(),
            ends: Vec::new(),
        }
    }

    /// Creates a call of a function that writes.
    pub(super) fn writing(name: &'static str, key: String) -> Self {
        Self { read_only: false, ..Self::reading(name, key) }
    }

    /// Creates a call of a function that writes under an epoch, its first argument.
    pub(super) fn writing_fenced(name: &'static str, key: String, epoch: u64) -> Self {
        Self { epoch: Some(epoch), ..Self::writing(name, key) }
    }

    /// Adds a second argument that says whether the call is a repetition.
    pub(super) fn with_retry_flag(mut self) -> Self {
        self.tells_again = true;
        self
    }

    /// Returns the same call under another epoch.
    pub(super) fn with_epoch(mut self, epoch: u64) -> Self {
        self.epoch = Some(epoch);
        self
    }

    /// Adds the keys of further shards.
    pub(super) fn with_keys(self, further_keys: Vec<String>) -> Self {
        Self { further_keys, ..self }
    }

    /// Adds the number of the arguments that were pushed to `other`, and then those arguments.
    pub(super) fn push_arguments_of(&mut self, other: &Self) {
        self.push_number(other.ends.len());
        self.ends.extend(other.ends.iter().map(|end| self.bytes.len() + end));
        self.bytes.extend_from_slice(&other.bytes);
    }

    pub(super) fn push(&mut self, argument: impl AsRef<[u8]>) -> &mut Self {
        self.bytes.extend_from_slice(argument.as_ref());
        self.ends.push(self.bytes.len());
        self
    }

    pub(super) fn arg(mut self, argument: impl AsRef<[u8]>) -> Self {
        self.push(argument);
        self
    }

    pub(super) fn push_number(&mut self, number: impl ToString + Copy) -> &mut Self {
        self.push(number.to_string())
    }

    /// Returns the name of its function.
    pub(super) fn name(&self) -> &str {
        self.name
    }

    /// Returns the argument that was pushed at `place`, from 0.
    pub(super) fn read_argument(&self, place: usize) -> &[u8] {
        &self.bytes[place.checked_sub(1).map_or(0, |before| self.ends[before])..self.ends[place]]
    }

    /// Returns its approximate size in bytes.
    pub(super) fn weight(&self) -> usize {
        128 + self.bytes.len() + 16 * self.ends.len()
    }

    /// Returns the command to send. `again`: the call is a repetition.
    pub(super) fn to_command(&self, library: &Library, again: bool) -> Cmd {
        let mut command = Cmd::with_capacity(self.ends.len() + 6, self.bytes.len() + 128);
        command.arg(if self.read_only { "FCALL_RO" } else { "FCALL" });
        command.arg(library.function(self.name)).arg(1 + self.further_keys.len());
        command.arg(&self.key).arg(&self.further_keys);
        if let Some(epoch) = self.epoch {
            command.arg(epoch);
        }
        if self.tells_again {
            command.arg(u8::from(again));
        }
        let mut begin = 0;
        for end in &self.ends {
            command.arg(&self.bytes[begin..*end]);
            begin = *end;
        }
        command
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_library_knows_its_own_hash_and_version() {
        let own = Library::default();
        assert!(own.text().contains(own.hash()) && !own.text().contains("@HASH@"));
        assert!(TEXT.starts_with(&format!("#!lua name={NAME}\n")));
    }

    #[test]
    fn a_call_can_be_sent_again_and_under_another_epoch() {
        let call = FunctionCall::writing_fenced("append", "{c.s1}:l".to_owned(), 7)
            .with_retry_flag()
            .arg("a")
            .arg("");
        let own = Library::default();
        let words =
            |command: &Cmd| String::from_utf8_lossy(&command.get_packed_command()).replace("\r\n", " ");
        assert!(
            words(&call.to_command(&own, false)).ends_with("$8 {c.s1}:l $1 7 $1 0 $1 a $0  "),
            "{}",
            words(&call.to_command(&own, false))
        );
        assert!(
            words(&call.with_epoch(9).to_command(&own, true)).ends_with("$8 {c.s1}:l $1 9 $1 1 $1 a $0  ")
        );
    }
}

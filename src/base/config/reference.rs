//! A reference to a secret, as a value in the settings, and the rules for tokens.

use std::fmt;
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::str::FromStr;

use secrecy::{ExposeSecret as _, SecretString};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::variables::{list_files_of, read_variable};

/// Maximum size of a secret file in bytes. Longer files are refused, since no secret is that long.
const LENGTH_MAX: u64 = 64 * 1024;

/// Minimum length of an access token in characters. Shorter ones can be guessed.
pub const TOKEN_LENGTH_MIN: usize = 16;

/// Minimum length of the part that a token may repeat, in characters. `passwordpassword` is no better than `password`.
const TOKEN_PERIOD_MIN: usize = 12;

/// A reference to a secret, e.g. `env:SYNCLINE_CRM_SECRET` or `file:/run/secrets/crm`. The reference may be shown, the secret may not.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum SecretRef {
    /// An environment variable, by name.
    Env(String),
    /// A file, by path. A byte order mark and one line break at its end do not belong to the secret.
    File(PathBuf),
}

/// An error in reading a secret. No variant contains any part of one.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The text is not a reference. It is not shown, since it may be the secret itself.
    #[error(
        "it must be a reference, not the secret itself: write `env:NAME` for an environment variable, or `file:/path` for a file"
    )]
    NotAReference,
    /// The variable is not set.
    #[error("`env:{0}`: the environment variable is not set; set it, or change the reference")]
    Unset(String),
    /// The variable or the file is empty.
    #[error("`{0}`: the secret is empty; put the secret there")]
    Empty(SecretRef),
    /// The variable or the file does not contain text.
    #[error("`{0}`: the secret is not UTF-8 text; write it as text, e.g. in base64")]
    NotText(SecretRef),
    /// The token is too weak.
    #[error(
        "`{0}`: the token can be guessed: it has fewer than {TOKEN_LENGTH_MIN} characters, repeats itself, or counts up; make one with `openssl rand -hex 32`"
    )]
    Guessable(SecretRef),
    /// The file is too long to be a secret.
    #[error("`{0}`: the file is longer than {LENGTH_MAX} bytes; name the file that holds only the secret")]
    TooLong(SecretRef),
    /// The file cannot be created.
    #[error("`{}` cannot be written: {source}; set `node.data_dir` to a directory that this user may write", path.display())]
    Unwritable {
        /// The file.
        path: PathBuf,
        /// The system's error.
        source: std::io::Error,
    },
    /// The file cannot be read.
    #[error("`file:{}`: the file cannot be read: {source}; check the path and who may read it", path.display())]
    Unreadable {
        /// The file.
        path: PathBuf,
        /// The system's error.
        source: std::io::Error,
    },
}

impl SecretRef {
    /// Reads the secret now.
    ///
    /// # Errors
    /// If the secret is missing, empty, or not text.
    pub fn resolve(&self) -> Result<SecretString, Error> {
        self.resolve_in(|name| read_variable(name).map(|value| value.into_string().ok()))
    }

    /// Reads an access token now, without the white space around it, which no request can carry. Every token is read here: at the start,
    /// when its file is replaced, and by the command line.
    ///
    /// # Errors
    /// As [`Self::resolve`], and if the token can be guessed.
    pub fn resolve_token(&self) -> Result<SecretString, Error> {
        let secret = self.resolve()?;
        let token = secret.expose_secret().trim();
        if is_guessable(token) { Err(Error::Guessable(self.clone())) } else { Ok(token.into()) }
    }

    /// Returns the path if this is a reference to a file, which may be replaced while the program runs.
    pub fn file(&self) -> Option<&Path> {
        if let Self::File(path) = self { Some(path) } else { None }
    }

    /// Reads the secret now. `variable` looks up an environment variable: `None` if it is not set, `Some(None)` if it is not text.
    fn resolve_in(
        &self,
        variable: impl FnOnce(&str) -> Option<Option<String>>,
    ) -> Result<SecretString, Error> {
        let text = match self {
            Self::Env(name) => variable(name).ok_or_else(|| Error::Unset(name.clone()))?,
            Self::File(path) => self.read(path)?,
        };
        match text.ok_or_else(|| Error::NotText(self.clone()))? {
            text if text.is_empty() => Err(Error::Empty(self.clone())),
            text => Ok(text.into()),
        }
    }

    fn read(&self, path: &Path) -> Result<Option<String>, Error> {
        let unreadable = |source| Error::Unreadable { path: path.to_owned(), source };
        let mut bytes = Vec::new();
        let file = std::fs::File::open(path).map_err(unreadable)?;
        file.take(LENGTH_MAX + 1).read_to_end(&mut bytes).map_err(unreadable)?;
        if bytes.len() as u64 > LENGTH_MAX {
            return Err(Error::TooLong(self.clone()));
        }
        let Some(mut text) = decode_text(bytes) else { return Ok(None) };
        if text.ends_with('\n') {
            text.pop();
            if text.ends_with('\r') {
                text.pop();
            }
        }
        Ok(Some(text))
    }
}

/// Decodes UTF-8, or the encoding that a byte order mark names: Notepad writes one, and PowerShell's `>` writes UTF-16.
fn decode_text(bytes: Vec<u8>) -> Option<String> {
    let (units, read): (_, fn([u8; 2]) -> u16) = match &bytes[..] {
        [0xff, 0xfe, units @ ..] => (units, u16::from_le_bytes),
        [0xfe, 0xff, units @ ..] => (units, u16::from_be_bytes),
        [0xef, 0xbb, 0xbf, text @ ..] => return String::from_utf8(text.to_vec()).ok(),
        _ => return String::from_utf8(bytes).ok(),
    };
    let (units, []) = units.as_chunks() else { return None };
    char::decode_utf16(units.iter().copied().map(read)).collect::<Result<_, _>>().ok()
}

impl FromStr for SecretRef {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        match text.split_once(':') {
            Some(("env", name)) if is_variable(name) => Ok(Self::Env(name.to_owned())),
            Some(("file", path)) if !path.is_empty() => Ok(Self::File(PathBuf::from(path))),
            _ => Err(Error::NotAReference),
        }
    }
}

/// Returns the files behind `references`, which may be replaced while the program runs: that of `file:/path`, and `.env` for `env:NAME`.
pub fn files<'r>(references: impl IntoIterator<Item = &'r str>) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for reference in references.into_iter().filter_map(|reference| reference.parse().ok()) {
        let own = match reference {
            SecretRef::File(path) => vec![path],
            SecretRef::Env(name) => list_files_of(&name).to_vec(),
        };
        for file in own {
            if !files.contains(&file) {
                files.push(file);
            }
        }
    }
    files
}

/// Looks up the value of a reference such as `env:NAME` or `file:/path`; returns none if there is no value.
pub type SecretLookup = std::sync::Arc<dyn Fn(&str) -> Option<String> + Send + Sync>;

/// Returns true if a token or a key is short, repeats a short part, or mostly counts up or down (`0123456789…`, `aaaa…`). Chance produces such
/// a token less than once in a million.
pub fn is_guessable(token: &str) -> bool {
    let letters: Vec<char> = token.chars().collect();
    let repeats = |period: usize| letters[period..].iter().eq(&letters[..letters.len() - period]);
    let steps =
        letters.windows(2).filter(|pair| u32::from(pair[0]).abs_diff(u32::from(pair[1])) <= 1).count();
    letters.len() < TOKEN_LENGTH_MIN
        || (1..TOKEN_PERIOD_MIN).any(repeats)
        || steps * 8 >= (letters.len() - 1) * 7
}

/// Returns true if `name` has only letters, digits and `_`, which every shell and orchestrator can set.
fn is_variable(name: &str) -> bool {
    !name.is_empty() && name.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'_')
}

impl fmt::Display for SecretRef {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Env(name) => write!(f, "env:{name}"),
            Self::File(path) => write!(f, "file:{}", path.display()),
        }
    }
}

impl<'de> Deserialize<'de> for SecretRef {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        // The format's own message would show the value, which may be the secret.
        let text = String::deserialize(deserializer)
            .map_err(|_shows_it| serde::de::Error::custom(Error::NotAReference))?;
        text.parse().map_err(serde::de::Error::custom)
    }
}

impl Serialize for SecretRef {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reference(text: &str) -> SecretRef {
        text.parse().unwrap()
    }

    #[test]
    fn a_secret_is_read_from_the_environment() {
        let secret = reference("env:TOKEN").resolve_in(|name| {
            assert_eq!(name, "TOKEN");
            Some(Some("s3cret".to_owned()))
        });
        assert_eq!(secret.unwrap().expose_secret(), "s3cret");
    }

    #[test]
    fn a_secret_is_read_from_a_file_without_its_last_line_break() {
        let dir = tempfile::tempdir().unwrap();
        for (stored, read) in [("s3cret\n", "s3cret"), ("s3cret\r\n", "s3cret"), ("a\nb\n\n", "a\nb\n")] {
            let path = dir.path().join("token");
            std::fs::write(&path, stored).unwrap();
            assert_eq!(SecretRef::File(path).resolve().unwrap().expose_secret(), read);
        }
    }

    #[test]
    fn a_byte_order_mark_is_no_part_of_a_secret() {
        let dir = tempfile::tempdir().unwrap();
        for stored in [&b"\xef\xbb\xbfs3\r\n"[..], b"\xff\xfes\x003\0\r\0\n\0", b"\xfe\xff\0s\x003"] {
            let path = dir.path().join("token");
            std::fs::write(&path, stored).unwrap();
            assert_eq!(SecretRef::File(path).resolve().unwrap().expose_secret(), "s3");
        }
    }

    #[test]
    fn a_secret_is_never_shown() {
        let secret = reference("env:TOKEN").resolve_in(|_| Some(Some("s3cret".to_owned()))).unwrap();
        assert!(!format!("{secret:?}").contains("s3cret"));
        let error = "whsec_plainly".parse::<SecretRef>().unwrap_err();
        assert!(!format!("{error} {error:?}").contains("plainly"), "{error}");
        for pasted in ["\"whsec_plainly\"", "12345678"] {
            let error = serde_json::from_str::<SecretRef>(pasted).unwrap_err().to_string();
            assert!(!error.contains("plainly") && !error.contains("1234"), "{error}");
            assert!(error.contains("write `env:NAME`"), "{error}");
        }
    }

    #[test]
    fn what_is_missing_is_named_with_the_fix() {
        let said = |result: Result<SecretString, Error>| result.unwrap_err().to_string();
        assert_eq!(
            said(reference("env:TOKEN").resolve_in(|_| None)),
            "`env:TOKEN`: the environment variable is not set; set it, or change the reference"
        );
        assert!(said(reference("env:TOKEN").resolve_in(|_| Some(Some(String::new())))).contains("is empty"));
        assert!(said(reference("env:TOKEN").resolve_in(|_| Some(None))).contains("not UTF-8"));
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("token");
        assert!(said(SecretRef::File(path.clone()).resolve()).contains("check the path"));
        std::fs::write(&path, "\n").unwrap();
        assert!(said(SecretRef::File(path.clone()).resolve()).contains("is empty"));
        std::fs::write(&path, [0xff, 0x41]).unwrap();
        assert!(said(SecretRef::File(path.clone()).resolve()).contains("not UTF-8"));
        std::fs::write(&path, vec![b'x'; 64 * 1024 + 1]).unwrap();
        assert!(said(SecretRef::File(path).resolve()).contains("longer than"));
    }

    #[test]
    fn a_token_that_can_be_guessed_is_refused_with_the_command_that_makes_a_good_one() {
        let dir = tempfile::tempdir().unwrap();
        let token = SecretRef::File(dir.path().join("token"));
        for (text, is_good) in [
            ("x", false),
            ("fifteen-letters", false),
            ("sixteen--letters", true),
            (" sixteen--letters\t\n", true),
            ("                    ", false),
            ("   fifteen-letters   ", false),
            ("aaaaaaaaaaaaaaaaaaaaaaaa", false),
            ("passwordpassword", false),
            ("0123456789abcdef", false),
            ("12345678901234567890", false),
            ("eyes-0123456789abcdef0123456789abcdef", true),
            ("91d1c5b5b1e09b1c", true),
        ] {
            std::fs::write(token.file().unwrap(), text).unwrap();
            let read = token.resolve_token().ok().map(|read| read.expose_secret().to_owned());
            assert_eq!(read.as_deref(), is_good.then(|| text.trim()), "{text:?}");
        }
        std::fs::write(token.file().unwrap(), "hunter2").unwrap();
        let said = token.resolve_token().unwrap_err().to_string();
        assert!(said.contains("openssl rand -hex 32") && !said.contains("hunter2"), "{said}");
    }

    #[test]
    fn a_reference_reads_as_it_is_written() {
        for text in ["env:SYNCLINE_TOKEN", "file:/run/secrets/token"] {
            assert_eq!(reference(text).to_string(), text);
        }
        for text in ["", "env:", "file:", "env:A-B", "vault:x", "TOKEN"] {
            assert!(text.parse::<SecretRef>().is_err(), "{text}");
        }
    }
}

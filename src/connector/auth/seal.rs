//! Encrypts the tokens of connections, so that the store, its backups and its readers never see one.
//!
//! ```text
//! base64url( key id 4 bytes | nonce 12 bytes | ChaCha20-Poly1305 of the content, with its tag )
//! ```
//! The purpose and the connector are authenticated with the content: what was sealed for one cannot be used for another.

use std::fmt;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use ring::digest::{SHA256, digest};
use ring::rand::{SecureRandom as _, SystemRandom};

/// Minimum length of a key's text. `openssl rand -hex 32` makes 64 characters.
const KEY_LENGTH_MIN: usize = 32;

/// Bytes that identify a key.
const ID: usize = 4;

/// The keys that seal tokens. The first seals, all open, so that a key can be replaced while tokens are sealed with the one before.
#[derive(Clone)]
pub struct SealingKeys(Vec<SealingKey>);

#[derive(Clone)]
struct SealingKey {
    id: [u8; ID],
    key: LessSafeKey,
}

impl fmt::Debug for SealingKeys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("SealingKeys").field(&self.0.len()).finish()
    }
}

impl SealingKeys {
    /// Reads keys from a secret: one in each line, the newest first. The error completes a sentence that begins with the setting's name.
    pub fn parse(text: &str) -> Result<Self, String> {
        let lines: Vec<&str> = text.lines().map(str::trim).filter(|line| !line.is_empty()).collect();
        if lines.is_empty() || lines.iter().any(|line| line.len() < KEY_LENGTH_MIN) {
            return Err(format!(
                "needs at least {KEY_LENGTH_MIN} characters in each line: make a key with `openssl rand -hex 32`"
            ));
        }
        Ok(Self(lines.into_iter().map(SealingKey::new).collect()))
    }

    /// Seals `content` for one purpose.
    pub fn seal(&self, purpose: &str, content: &[u8]) -> String {
        let sealing = self.0.first().expect("there is at least one key");
        let nonce: [u8; NONCE_LEN] = random();
        let mut sealed = content.to_vec();
        sealing
            .key
            .seal_in_place_append_tag(Nonce::assume_unique_for_key(nonce), Aad::from(purpose), &mut sealed)
            .expect("the content is far below the cipher's limit");
        URL_SAFE_NO_PAD.encode([&sealing.id[..], &nonce[..], &sealed[..]].concat())
    }

    /// Returns the content that was sealed for this purpose. `None` if no key opens it, or if it was changed.
    pub fn open(&self, purpose: &str, sealed: &str) -> Option<Vec<u8>> {
        let bytes = URL_SAFE_NO_PAD.decode(sealed).ok()?;
        let (id, rest) = bytes.split_at_checked(ID)?;
        let (nonce, sealed) = rest.split_at_checked(NONCE_LEN)?;
        let opening = self.0.iter().find(|key| key.id == id)?;
        let nonce = Nonce::try_assume_unique_for_key(nonce).ok()?;
        let mut content = sealed.to_vec();
        let length = opening.key.open_in_place(nonce, Aad::from(purpose), &mut content).ok()?.len();
        content.truncate(length);
        Some(content)
    }
}

impl SealingKey {
    fn new(text: &str) -> Self {
        let derive = |part: &str| digest(&SHA256, format!("syncline {part}\n{text}").as_bytes());
        let secret = UnboundKey::new(&CHACHA20_POLY1305, derive("sealing key").as_ref());
        let id = derive("sealing key id").as_ref()[..ID].try_into().expect("a digest is longer");
        Self { id, key: LessSafeKey::new(secret.expect("a digest is as long as a key")) }
    }
}

/// Returns random bytes that nobody can guess.
pub fn random<const N: usize>() -> [u8; N] {
    let mut bytes = [0; N];
    SystemRandom::new().fill(&mut bytes).expect("the system has random numbers");
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;

    const OLD: &str = "0f9d1c5b5b1e09b1c7c2d3e4f5a6b7c8d9";
    const NEW: &str = "a2c4e6f8091b3d5f7a9bc1d3e5f70819ab";

    #[test]
    fn what_is_sealed_opens_for_its_purpose_only_and_only_unchanged() {
        let keys = SealingKeys::parse(OLD).unwrap();
        let sealed = keys.seal("tokens of erp", b"r-1");
        assert_eq!(keys.open("tokens of erp", &sealed).as_deref(), Some(&b"r-1"[..]));
        assert_eq!(keys.open("tokens of crm", &sealed), None);
        assert_ne!(keys.seal("tokens of erp", b"r-1"), sealed, "equal tokens do not look equal");
        let mut forged = sealed.into_bytes();
        let last = forged.len() - 2;
        forged[last] = if forged[last] == b'A' { b'B' } else { b'A' };
        assert_eq!(keys.open("tokens of erp", std::str::from_utf8(&forged).unwrap()), None);
        for nonsense in ["", "AAAA", "not base64!", &"A".repeat(500)] {
            assert_eq!(keys.open("tokens of erp", nonsense), None, "{nonsense}");
        }
    }

    #[test]
    fn a_key_is_replaced_by_a_line_above_it() {
        let sealed = SealingKeys::parse(OLD).unwrap().seal("x", b"r-1");
        let both = SealingKeys::parse(&format!("{NEW}\n{OLD}\n")).unwrap();
        assert_eq!(both.open("x", &sealed).as_deref(), Some(&b"r-1"[..]));
        let again = both.seal("x", b"r-2");
        let new = SealingKeys::parse(NEW).unwrap();
        assert_eq!((new.open("x", &again).as_deref(), new.open("x", &sealed)), (Some(&b"r-2"[..]), None));
    }

    #[test]
    fn a_short_key_is_refused_with_the_command_that_makes_a_good_one() {
        for text in ["", "\n", "secret", &format!("{OLD}\nsecret")] {
            let why = SealingKeys::parse(text).unwrap_err();
            assert!(why.contains("openssl rand -hex 32") && !why.contains("secret"), "{why}");
        }
    }
}

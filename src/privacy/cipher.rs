//! Keys, and authenticated encryption with ChaCha20-Poly1305.

use std::fmt;

use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use ring::hmac;
use ring::rand::{SecureRandom as _, SystemRandom};
use serde::{Deserialize, Serialize};
use syncline_actors::hash::Hash;
use syncline_journal::Error;

/// The bytes that encryption adds: the nonce and the tag.
pub(crate) const OVERHEAD: usize = NONCE_LEN + 16;

/// A secret key of 256 bits.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct CipherKey(pub(crate) [u8; 32]);

impl fmt::Debug for CipherKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("CipherKey")
    }
}

impl CipherKey {
    pub(crate) fn generate() -> Result<Self, Error> {
        let mut bytes = [0; 32];
        let filled = SystemRandom::new().fill(&mut bytes);
        filled.map_err(|_none| Error::Open("the system has no source of randomness".to_owned()))?;
        Ok(Self(bytes))
    }

    /// Returns the HMAC-SHA-256 of `label`, as a key.
    pub(crate) fn derive(&self, label: impl AsRef<[u8]>) -> Self {
        let tag = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, &self.0), label.as_ref());
        Self(tag.as_ref().try_into().expect("SHA-256 has 32 bytes"))
    }

    /// Returns the first bytes of a keyed hash.
    pub(crate) fn blind<const N: usize>(&self, text: impl AsRef<[u8]>) -> [u8; N] {
        *self.derive(text).0.first_chunk().expect("at most 32 bytes are asked for")
    }

    /// Returns one of the two keys below this one in a tree.
    pub(crate) fn descend(&self, is_right: bool) -> Self {
        let mut input = [u8::from(is_right); 33];
        input[..32].copy_from_slice(&self.0);
        Self(Hash::of(&input).0)
    }

    /// Encrypts. The nonce is a keyed hash of the content: a restored store may use a key again, and an index needs equal results.
    pub(crate) fn encrypt(&self, plain: &[u8]) -> Vec<u8> {
        let nonce: [u8; NONCE_LEN] = self.derive("nonce").blind(plain);
        let mut sealed = Vec::with_capacity(plain.len() + OVERHEAD);
        sealed.extend_from_slice(&nonce);
        sealed.extend_from_slice(plain);
        let nonce = Nonce::assume_unique_for_key(nonce);
        let tag = self.to_cipher().seal_in_place_separate_tag(nonce, Aad::empty(), &mut sealed[NONCE_LEN..]);
        sealed.extend_from_slice(tag.expect("the content is far below 256 GiB").as_ref());
        sealed
    }

    /// Decrypts; `None` if the bytes were changed, or encrypted with another key.
    pub(crate) fn decrypt(&self, sealed: &[u8]) -> Option<Vec<u8>> {
        let (nonce, rest) = sealed.split_first_chunk()?;
        let (nonce, mut plain) = (Nonce::assume_unique_for_key(*nonce), rest.to_vec());
        let length = self.to_cipher().open_in_place(nonce, Aad::empty(), &mut plain).ok()?.len();
        plain.truncate(length);
        Some(plain)
    }

    fn to_cipher(&self) -> LessSafeKey {
        LessSafeKey::new(
            UnboundKey::new(&CHACHA20_POLY1305, &self.derive("cipher").0).expect("it has 32 bytes"),
        )
    }
}

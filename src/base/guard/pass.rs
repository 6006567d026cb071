//! Session passes: short-lived proof that a browser's user had a token, without containing it. Browser sessions and sign-in links are passes.
//! Every node that knows a token accepts its passes; they end when the token is replaced.

use std::time::Duration;

use hmac::{Hmac, KeyInit as _, Mac as _};
use sha2::Sha256;
use syncline_model::time::Timestamp;

/// The purpose of a pass. A pass is valid for one purpose only.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum PassPurpose {
    /// Signs a browser in once.
    Link,
    /// Keeps a browser signed in.
    Session,
}

impl PassPurpose {
    /// Returns how long a pass is valid.
    pub(super) const fn lifetime(self) -> Duration {
        match self {
            Self::Link => Duration::from_hours(1),
            Self::Session => super::SIGNED_IN_FOR,
        }
    }
}

/// Creates a pass from the hash of a token: `<expiry>-<random number>-<HMAC>`.
pub(super) fn issue(purpose: PassPurpose, token: &[u8; 32], now: Timestamp, chance: u64) -> String {
    let head = format!("{}-{chance:016x}", now.plus(purpose.lifetime()).0);
    let code = hex::encode(compute_mac(purpose, token, &head).finalize().into_bytes());
    format!("{head}-{code}")
}

/// Returns the expiry time of `pass` if it was issued for `purpose` from this token and has not expired.
pub(super) fn check(purpose: PassPurpose, token: &[u8; 32], now: Timestamp, pass: &str) -> Option<Timestamp> {
    let (head, shown) = pass.rsplit_once('-')?;
    compute_mac(purpose, token, head).verify_slice(&hex::decode(shown).ok()?).ok()?;
    let until = Timestamp(head.split_once('-')?.0.parse().ok()?);
    (now < until).then_some(until)
}

fn compute_mac(purpose: PassPurpose, token: &[u8; 32], head: &str) -> Hmac<Sha256> {
    let mut code = Hmac::<Sha256>::new_from_slice(token).expect("an HMAC takes a key of any length");
    code.update(format!("syncline {purpose:?} {head}").as_bytes());
    code
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pass_is_valid_for_its_token_its_purpose_and_its_time() {
        let (token, now) = ([7; 32], Timestamp(1_000));
        let pass = issue(PassPurpose::Link, &token, now, 42);
        let until = now.plus(PassPurpose::Link.lifetime());
        assert_eq!(check(PassPurpose::Link, &token, now, &pass), Some(until));
        assert_eq!(check(PassPurpose::Link, &token, until, &pass), None, "it has ended");
        assert_eq!(check(PassPurpose::Session, &token, now, &pass), None);
        assert_eq!(check(PassPurpose::Link, &[8; 32], now, &pass), None);
        let longer =
            pass.replacen(&until.0.to_string(), &until.plus(Duration::from_secs(1)).0.to_string(), 1);
        for forged in [&*longer, "", "-", "--", "9999999999999-0-", &pass[..pass.len() - 1]] {
            assert_eq!(check(PassPurpose::Link, &token, now, forged), None, "{forged}");
        }
    }
}

//! The signed content of links and buttons in notices: the exception that may be decided, and the expiry time. An HMAC keeps anybody from changing it, and one
//! that was made for a link is no button. Nothing is stored: once the exception is closed, they lead nowhere.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hmac::{Hmac, KeyInit as _, Mac as _};
use secrecy::{ExposeSecret as _, SecretString};
use serde::{Deserialize, Serialize};
use sha2::Sha256;
use syncline_model::time::Timestamp;

/// The use of a signed decision. A signature for one use is not valid for the other.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LinkPurpose {
    /// A link to a page that asks once more.
    Link,
    /// A button that decides at once. The chat says who has clicked it.
    Button,
}

/// A decision that a notice offers.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkedDecision {
    /// The exception: `kind/key#number`.
    #[serde(rename = "e")]
    pub exception: String,
    /// The only choice that is allowed; empty for any.
    #[serde(rename = "c", default, skip_serializing_if = "String::is_empty")]
    pub choice: String,
    /// The newest record of the entity when the notice was written.
    #[serde(rename = "s")]
    pub seen: u64,
    /// The team that the notice was for.
    #[serde(rename = "t")]
    pub team: String,
    /// The person, if the notice went to a single one.
    #[serde(rename = "p", default, skip_serializing_if = "String::is_empty")]
    pub person: String,
    /// The expiry time, in milliseconds since 1970.
    #[serde(rename = "u")]
    pub until: i64,
}

impl LinkedDecision {
    /// Encodes the decision for use in a URL, signed for one purpose.
    pub fn sign(&self, purpose: LinkPurpose, key: &SecretString) -> String {
        let content = URL_SAFE_NO_PAD.encode(serde_json::to_vec(self).expect("it is text and numbers"));
        let code = compute_mac(purpose, key, &content).finalize().into_bytes();
        format!("{content}.{}", URL_SAFE_NO_PAD.encode(code))
    }

    /// Verifies and decodes the output of [`sign`](Self::sign). `None` if it was not signed for this purpose with this key. It may have expired:
    /// check [`is_expired`](Self::is_expired).
    pub fn read(purpose: LinkPurpose, key: &SecretString, text: &str) -> Option<Self> {
        let (content, code) = text.split_once('.')?;
        compute_mac(purpose, key, content).verify_slice(&URL_SAFE_NO_PAD.decode(code).ok()?).ok()?;
        serde_json::from_slice(&URL_SAFE_NO_PAD.decode(content).ok()?).ok()
    }

    /// Returns true if the decision has expired.
    pub fn is_expired(&self, now: Timestamp) -> bool {
        now >= Timestamp(self.until)
    }
}

fn compute_mac(purpose: LinkPurpose, key: &SecretString, content: &str) -> Hmac<Sha256> {
    let key = key.expose_secret().trim();
    let mut code = Hmac::<Sha256>::new_from_slice(key.as_bytes()).expect("an HMAC takes a key of any length");
    code.update(format!("syncline decision {purpose:?} {content}").as_bytes());
    code
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_signed_decision_counts_for_its_purpose_its_key_and_its_time() {
        let decision = LinkedDecision {
            exception: "order/SO-1#3".to_owned(),
            choice: "Approve".to_owned(),
            seen: 7,
            team: "desk".to_owned(),
            person: String::new(),
            until: 1_000,
        };
        let key = SecretString::from("a key that nobody guesses");
        let signed = decision.sign(LinkPurpose::Link, &key);
        assert!(signed.bytes().all(|b| b.is_ascii_alphanumeric() || b"-_.".contains(&b)), "{signed}");
        assert_eq!(LinkedDecision::read(LinkPurpose::Link, &key, &signed).as_ref(), Some(&decision));
        assert_eq!(LinkedDecision::read(LinkPurpose::Button, &key, &signed), None);
        assert_eq!(LinkedDecision::read(LinkPurpose::Link, &"another key".into(), &signed), None);
        assert!(!decision.is_expired(Timestamp(999)) && decision.is_expired(Timestamp(1_000)));

        let (content, code) = signed.split_once('.').unwrap();
        let other = LinkedDecision { until: 2_000, ..decision }.sign(LinkPurpose::Link, &"x".into());
        let other = other.split_once('.').unwrap().0;
        for forged in [&*format!("{other}.{code}"), content, "", ".", &*format!("{content}.")] {
            assert_eq!(LinkedDecision::read(LinkPurpose::Link, &key, forged), None, "{forged}");
        }
    }
}

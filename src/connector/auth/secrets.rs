//! The secrets of a connector, so that no stored text repeats them.

use secrecy::{ExposeSecret as _, SecretString};
use syncline_model::value::mask::MASKED;

use super::{AuthScheme, ConnectorCredentials, NO_TOKEN};
use crate::http::encode::encode;
use crate::http::wire::WireError;

/// A shorter secret cannot be told from other text.
const SECRET_MIN: usize = 4;

/// A setting from this length on may be a key, whatever its name is. Some vendors take their keys as user names.
const KEY_MIN: usize = 12;

/// The ends of the names of settings that are secret at any length.
const SECRET_NAMES: [&str; 5] = ["password", "secret", "token", "value", "key"];

/// A setting that was read from the environment or a file.
#[derive(Debug, Clone)]
pub(crate) struct FoundSetting {
    /// Its key in the connector's file, such as `auth.token`.
    pub(crate) name: String,
    pub(crate) reference: String,
    pub(crate) value: SecretString,
}

impl FoundSetting {
    fn is_secret(&self) -> bool {
        let (name, value) = (self.name.to_ascii_lowercase(), self.value.expose_secret());
        if SECRET_NAMES.iter().any(|end| name.ends_with(end)) {
            return value.len() >= SECRET_MIN;
        }
        value.len() >= KEY_MIN && !name.ends_with("url") && !value.contains('@')
    }
}

impl PartialEq for FoundSetting {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name && self.value.expose_secret() == other.value.expose_secret()
    }
}

impl ConnectorCredentials {
    /// Returns the references of the secrets, such as `env:SHOP_KEY`.
    #[doc(hidden)]
    pub fn list_references(&self) -> Vec<String> {
        let extras = self.extras();
        let mut references: Vec<_> = extras
            .found
            .iter()
            .filter(|found| found.is_secret())
            .map(|found| found.reference.clone())
            .collect();
        references.sort();
        references.dedup();
        references
    }

    /// Returns the names of the headers that it adds to each request.
    pub(crate) fn list_headers(&self) -> Vec<String> {
        let (scheme, extras) = (self.scheme.share(), self.extras());
        let own = match &*scheme {
            AuthScheme::None => None,
            AuthScheme::Fixed(name, _) => Some(name.as_str()),
            other => Some(other.token_header().map_or("authorization", http::HeaderName::as_str)),
        };
        own.into_iter()
            .chain(extras.headers.keys().map(http::HeaderName::as_str))
            .map(str::to_owned)
            .collect()
    }

    /// Replaces each secret and each recent token in a text. Systems repeat them in their errors.
    #[doc(hidden)]
    pub fn hide_secrets(&self, text: &str) -> String {
        let (extras, scheme, tokens) =
            (self.extras(), self.scheme.share(), self.recent_tokens.lock().clone());
        let found = extras.found.iter().filter(|found| found.is_secret()).map(|found| &found.value);
        let fixed = if let AuthScheme::Fixed(_, header) = &*scheme { Some(header) } else { None };
        let headers = fixed.into_iter().chain(extras.operations.iter().map(|(_, header)| header));
        let mut secrets: Vec<&str> = (found.chain(tokens.iter().flatten()))
            .map(|secret| -> &str { secret.expose_secret() })
            .chain(headers.filter_map(|header| header.to_str().ok()?.rsplit(' ').next()))
            .filter(|secret| secret.len() >= SECRET_MIN)
            .collect();
        // One may be a part of another.
        secrets.sort_by_key(|secret| std::cmp::Reverse(secret.len()));
        secrets.into_iter().fold(text.to_owned(), |text, secret| {
            let quoted = serde_json::to_string(secret).expect("a text is written as JSON");
            let forms = [secret, &encode(secret), &quoted[1..quoted.len() - 1], &secret.replace('/', "\\/")];
            forms.into_iter().fold(text, |text, form| text.replace(form, MASKED))
        })
    }
}

/// Returns the refusal of the credentials for which a call was not sent, if that is the reason. It quotes only a status and a code.
#[doc(hidden)]
pub fn find_sign_in_refusal(error: &WireError) -> Option<&str> {
    let WireError::Unsent(why) = error else { return None };
    let why = why.strip_prefix(NO_TOKEN).or_else(|| why.strip_prefix("no session"))?.strip_prefix(": ")?;
    let status = ["the token endpoint answered ", "STS answered ", "answered "];
    let status = status.into_iter().find_map(|start| why.strip_prefix(start)?.get(..3)?.parse::<u16>().ok());
    let is_refusal = matches!(status, Some(200..=403)) && !why.contains("Throttling");
    (is_refusal || why == "the credentials were refused").then_some(why)
}

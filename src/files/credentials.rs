//! The credentials of a connector, which reach this crate as the header `Authorization`.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde::Deserialize;

use super::PlaceCall;

/// The credentials of a call.
pub(crate) enum PlaceCredentials {
    None,
    /// Of the scheme `basic`.
    Password {
        user: String,
        password: String,
    },
    /// Of `bearer` and the schemes of OAuth.
    Token(String),
    /// Of `aws_sigv4`.
    Aws(AwsKeys),
}

/// The keys with which requests to S3 are signed.
#[derive(Deserialize)]
pub(crate) struct AwsKeys {
    pub(crate) access_key: String,
    pub(crate) secret_key: String,
    #[serde(default)]
    pub(crate) session_token: Option<String>,
    pub(crate) region: String,
}

impl PlaceCredentials {
    /// Returns the credentials of a call. Anything unknown counts as no credentials.
    pub(crate) fn of(call: &PlaceCall<'_>) -> Self {
        if let Some((user, password)) = call.login.cloned() {
            return Self::Password { user, password };
        }
        let parse = |(scheme, rest): (&str, &str)| match scheme {
            "Bearer" => Some(Self::Token(rest.to_owned())),
            "Aws" => serde_json::from_slice(&STANDARD.decode(rest).ok()?).ok().map(Self::Aws),
            _ => None,
        };
        call.authorization.and_then(|header| header.split_once(' ')).and_then(parse).unwrap_or(Self::None)
    }
}

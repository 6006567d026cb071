//! Asks a system for the next tokens of a connection, and explains its refusal.

use std::time::Duration;

use http::HeaderMap;
use secrecy::ExposeSecret as _;
use syncline_model::time::Timestamp;

use super::ConnectorCredentials;
use super::connection::{PersonGrant, VendorConnection, explain_lost_key, explain_sign_in};
use super::token::{TokenAnswer, TokenError};
use crate::http::wire::Wire;

/// The shortest wait for the answer to a renewal, which may have the only valid refresh token.
const ANSWER_WITHIN_MIN: Duration = Duration::from_secs(90);

/// The error codes after which asking again cannot help (RFC 6749, 5.2).
const FINAL_CODES: [&str; 6] = [
    "invalid_request",
    "invalid_client",
    "invalid_grant",
    "unauthorized_client",
    "unsupported_grant_type",
    "invalid_scope",
];

/// The reason why an attempt brought no tokens.
#[derive(Debug)]
pub enum RenewalError {
    /// Only a person can help; the text says how.
    NeedsPerson(String),
    /// The token endpoint gave none.
    Token(TokenError),
}

/// Exchanges the refresh token of a connection for new tokens.
pub async fn ask_for_tokens(
    signer: &ConnectorCredentials,
    grant: &PersonGrant,
    connection: &VendorConnection,
    wire: &dyn Wire,
    now: Timestamp,
) -> Result<TokenAnswer, RenewalError> {
    let name = signer.connector();
    let tokens = grant.unseal_tokens(name, connection);
    let tokens = tokens.ok_or_else(|| RenewalError::NeedsPerson(explain_lost_key(name)))?;
    let Some(refresh) = tokens.refresh else {
        let why = format!("it no longer accepts the sign-in: {}", explain_sign_in(name));
        return Err(RenewalError::NeedsPerson(why));
    };
    let form = [("grant_type", "refresh_token"), ("refresh_token", refresh.expose_secret())];
    let mut request = signer.base_request(HeaderMap::new());
    request.timeout = request.timeout.max(ANSWER_WITHIN_MIN);
    grant.client.request_tokens(&form, request, wire, now).await.map_err(RenewalError::Token)
}

/// Returns true if asking again cannot help.
pub fn is_final(error: &TokenError) -> bool {
    matches!(error, TokenError::Refused { code: Some(code), .. } if FINAL_CODES.contains(&code.as_str()))
}

/// Explains to a person why there is no new token, and what to do. `was_lost` is true if the answer to an earlier attempt never arrived.
pub fn explain(connector: &str, why: &RenewalError, was_lost: bool) -> String {
    let error = match why {
        RenewalError::NeedsPerson(why) => return why.clone(),
        RenewalError::Token(error) => error,
    };
    let code = if let TokenError::Refused { code, .. } = error { code.as_deref() } else { None };
    if let Some("invalid_client" | "unauthorized_client") = code {
        return format!(
            "{error}: correct `auth.client_id` and `auth.client_secret` of the connector, then retry"
        );
    }
    if !is_final(error) {
        return format!("the sign-in cannot be renewed ({error}): retry, or {}", explain_sign_in(connector));
    }
    let lost = if was_lost { "; the answer to the renewal before was lost" } else { "" };
    format!("it no longer accepts the sign-in ({error}{lost}): {}", explain_sign_in(connector))
}

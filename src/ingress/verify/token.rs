//! Verifies JSON Web Tokens (RFC 7519) that a sender puts into a header, with claims that cover the body.

use serde_json::Value as Json;
use subtle::ConstantTimeEq as _;
use syncline_base::jose::Jwt;

use super::explain::Trace;
use super::published::KeyAddress;
use super::secrets::SourceKey;
use super::template::Inserts;
use super::timestamp::TimestampPlace;
use super::{RawRequest, Verification, Verifier, VerifyError, shorten};

/// Maximum length of a token, in bytes.
const TOKEN_MAX: usize = 8_192;

/// A sender's token in its parts. Nothing of it is authentic yet.
pub(crate) struct SenderJwt<'t> {
    jwt: Jwt<'t>,
    key_id: String,
    claims: Json,
}

impl<'t> SenderJwt<'t> {
    pub(crate) fn parse(text: &'t str) -> Option<Self> {
        if text.len() > TOKEN_MAX {
            return None;
        }
        // The token must not choose how it is verified.
        let jwt = Jwt::parse(text).filter(|jwt| jwt.algorithm == "ES256")?;
        Some(Self { key_id: jwt.key_id.clone()?, claims: serde_json::from_slice(&jwt.claims).ok()?, jwt })
    }
}

/// Verifies the token of a request: first its time and its claims, which cost nothing, then its signature.
pub(super) fn check(
    verifier: &Verifier,
    request: &RawRequest<'_>,
    now: i64,
    trace: &mut Trace<'_>,
) -> Result<Verification, VerifyError> {
    let plan = &verifier.plan;
    plan.check_headers(request)?;
    let mut text = String::new();
    plan.place.for_each_value(request, &mut |value| {
        value.clone_into(&mut text);
        Ok(())
    })?;
    let wrong = || {
        VerifyError::MalformedSignature("it is not a token signed with ES256 that names its key".to_owned())
    };
    let token = SenderJwt::parse(&text).ok_or_else(wrong)?;
    trace.record("signature", || "it is a token".to_owned());
    let signed_at = match &plan.when {
        Some(when) => {
            let TimestampPlace::Claim(name) = &when.from else { return Err(wrong()) };
            let text = match &token.claims[name.as_str()] {
                Json::String(text) => text.clone(),
                other => other.to_string(),
            };
            let at = when.read(&text)?;
            when.check(at, now)?;
            trace.record("freshness", || "near enough to now".to_owned());
            Some(at)
        }
        None => None,
    };
    for (name, template) in &plan.claims {
        let expected = template.build_content(request, Inserts::default());
        let given = token.claims[name.as_str()].as_str().unwrap_or_default();
        if !bool::from(given.as_bytes().ct_eq(&expected)) {
            return Err(VerifyError::MalformedSignature(format!(
                "the claim {name} does not fit the request"
            )));
        }
    }
    let secret = verifier.current_key(now)?;
    let address = plan.published.as_ref().ok_or_else(wrong)?.find_address(request)?;
    let key =
        verifier.published.find(KeyAddress { url: address, key_id: Some(token.key_id.clone()) }, now)?;
    trace.record("key", || format!("{:?} is known", shorten(&token.key_id)));
    if !token.jwt.is_signed_by(&key.0) {
        return Err(VerifyError::NoMatch);
    }
    trace.record("match", || "with the sender's key".to_owned());
    Ok(Verification { key_id: Some(SourceKey::id(secret)), timestamp: signed_at })
}

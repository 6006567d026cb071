//! Short-lived credentials of AWS for a web identity token in a file, such as the one that Kubernetes gives a pod.
//!
//! Source: AWS Security Token Service, API reference 2011-06-15, `AssumeRoleWithWebIdentity`. The request is not signed.

use std::path::PathBuf;
use std::time::Duration;

use http::header::CONTENT_TYPE;
use http::{HeaderValue, Method};
use secrecy::SecretString;
use syncline_formats::{BodyFormat, FormatKind};
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::aws::AwsSigner;
use crate::contract::formula::read_body;
use crate::http::encode::encode_form;
use crate::http::wire::{Wire, WireRequest, WireResponse};

/// The longest time before their end at which credentials are renewed. AWS gives them for an hour.
const EARLY_MAX: Duration = Duration::from_mins(5);

const CREDENTIALS: &str = "AssumeRoleWithWebIdentityResponse.AssumeRoleWithWebIdentityResult.Credentials";

/// A role that is assumed with a token, and the service that its credentials sign for.
#[derive(Debug, Clone)]
pub(crate) struct RoleClient {
    /// The ARN of the role.
    pub(crate) role: String,
    pub(crate) token_file: PathBuf,
    pub(crate) sts_url: String,
    pub(crate) region: String,
    pub(crate) service: String,
}

/// The credentials of a role.
#[derive(Debug, Clone)]
pub(crate) struct RoleSession {
    pub(crate) signer: AwsSigner,
    pub(crate) expires_at: Timestamp,
}

impl RoleSession {
    /// Returns when to replace credentials that were received at `now`.
    pub(crate) fn choose_renewal(&self, now: Timestamp) -> Timestamp {
        let life = self.expires_at.since(now);
        now.plus(life.saturating_sub((life / 5).min(EARLY_MAX)))
    }
}

/// Returns the address of STS in a region.
pub(crate) fn locate_sts(region: &str) -> String {
    let country = if region.starts_with("cn-") { ".cn" } else { "" };
    format!("https://sts.{region}.amazonaws.com{country}/")
}

/// Returns true if a service of AWS refuses the credentials of a role, which it does not say with 401.
pub(crate) fn is_session_refused(answer: &WireResponse) -> bool {
    let body = || String::from_utf8_lossy(&answer.body);
    matches!(answer.status, 400 | 403)
        && ["ExpiredToken", "InvalidClientTokenId"].iter().any(|code| body().contains(code))
}

impl RoleClient {
    /// Exchanges the token that is in the file now for credentials. `request` has the connector's settings.
    pub(crate) async fn assume_role(
        &self,
        request: WireRequest,
        wire: &dyn Wire,
    ) -> Result<RoleSession, String> {
        let token = self.read_token().await?;
        let form = encode_form([
            ("Action", "AssumeRoleWithWebIdentity"),
            ("Version", "2011-06-15"),
            ("RoleArn", self.role.as_str()),
            ("RoleSessionName", "syncline"),
            ("WebIdentityToken", token.trim()),
        ]);
        let (url, body) = (self.sts_url.clone(), form.into());
        let mut request =
            WireRequest { operation: "token".into(), method: Method::POST, url, body, ..request };
        request.headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/x-www-form-urlencoded"));
        // Others may wait for this request, so it must end even if the wire exceeds its timeout.
        let most = request.timeout + Duration::from_millis(500);
        let answer = tokio::time::timeout(most, wire.send(request)).await;
        let answer = answer.map_err(|_elapsed| "STS did not answer in time".to_owned())?;
        self.read_answer(&answer.map_err(|error| format!("STS: {error}"))?)
    }

    async fn read_token(&self) -> Result<String, String> {
        let why = match tokio::fs::read_to_string(&self.token_file).await {
            Ok(token) if token.trim().is_empty() => "it is empty".to_owned(),
            Ok(token) => return Ok(token),
            Err(error) => error.kind().to_string(),
        };
        // The path is left out: by mistake, it may be the token itself.
        Err(format!(
            "`auth.web_identity.token_file` cannot be read ({why}): write the path of the token's file"
        ))
    }

    fn read_answer(&self, answer: &WireResponse) -> Result<RoleSession, String> {
        let body = read_body(&BodyFormat::of(FormatKind::Xml), &answer.body, &answer.headers);
        let body = body.map_or_default(|read| read.value);
        if answer.status != 200 {
            return Err(explain_refusal(answer.status, &body));
        }
        let read = || {
            let text = |name: &str| body.path(CREDENTIALS)?.get(name)?.as_text();
            let signer = AwsSigner {
                access_key: text("AccessKeyId")?.into(),
                secret_key: text("SecretAccessKey")?.into(),
                session_token: Some(SecretString::from(text("SessionToken")?)),
                region: self.region.clone(),
                service: self.service.clone(),
            };
            Some(RoleSession { signer, expires_at: Timestamp::parse(text("Expiration")?)? })
        };
        read().ok_or_else(|| {
            "the answer of STS has no credentials: check `auth.web_identity.sts_url`".to_owned()
        })
    }
}

/// Explains a refusal by its code. Its message may quote the token.
fn explain_refusal(status: u16, body: &Value) -> String {
    let is_code = |code: &&str| code.len() <= 60 && code.bytes().all(|byte| byte.is_ascii_alphabetic());
    let Some(code) = body.path("ErrorResponse.Error.Code").and_then(Value::as_text).filter(is_code) else {
        return format!("STS answered {status}");
    };
    let fix = match code {
        "AccessDenied" => {
            ": check `auth.web_identity.role`, and that its trust policy names the token's subject"
        }
        "ExpiredToken" | "ExpiredTokenException" => ": the token's file is no longer renewed",
        "InvalidIdentityToken" => ": check the token's audience, and that IAM knows its issuer",
        _ => "",
    };
    format!("STS answered {status} ({code}){fix}")
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use parking_lot::Mutex;
    use syncline_base::clock::{SharedClock, TokioClock};

    use super::*;
    use crate::auth::connection::{ConnectionStore, NoStates};
    use crate::auth::login::Login;
    use crate::auth::{AuthScheme, CallExtras, ConnectorCredentials};
    use crate::http::wire::WireError;
    use crate::trial::NoEntities;

    /// Gives credentials until one o'clock once, and is down from then on. Counts its requests.
    #[derive(Debug, Default)]
    struct FailingSts(Mutex<u32>);

    #[async_trait::async_trait]
    impl Wire for FailingSts {
        async fn send(&self, _request: WireRequest) -> Result<WireResponse, WireError> {
            let body = "<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>A</AccessKeyId>\
                <SecretAccessKey>S</SecretAccessKey><SessionToken>T</SessionToken><Expiration>1970-01-01T01:00:00Z</Expiration>\
                </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>";
            let mut count = self.0.lock();
            *count += 1;
            let status = if *count == 1 { 200 } else { 503 };
            Ok(WireResponse { status, headers: http::HeaderMap::new(), body: body.into(), cut: false })
        }
    }

    #[tokio::test(start_paused = true)]
    async fn credentials_are_renewed_early_and_used_until_their_end_while_that_fails() {
        let clock: SharedClock = Arc::new(TokioClock::starting_at(Timestamp(0)));
        let client = RoleClient {
            role: "arn:aws:iam::123456789012:role/syncline".to_owned(),
            // Any text serves as a token here.
            token_file: concat!(env!("CARGO_MANIFEST_DIR"), "/Cargo.toml").into(),
            sts_url: "http://127.0.0.1/".to_owned(),
            region: "eu-central-1".to_owned(),
            service: "s3".to_owned(),
        };
        let store = ConnectionStore {
            entities: Arc::new(NoEntities),
            states: Arc::new(NoStates),
            clock: clock.clone(),
        };
        let settings = (AuthScheme::AwsRole(Box::new(client)), CallExtras::default());
        let credentials =
            ConnectorCredentials::new("lake".into(), settings, Duration::from_secs(10), false, store);
        let (sts, start) = (FailingSts::default(), tokio::time::Instant::now());
        for (second, requests, has_keys) in [
            (0, 1, true),
            (3299, 1, true),
            (3300, 2, true),
            (3310, 2, true),
            (3330, 3, true),
            (3600, 4, false),
        ] {
            tokio::time::sleep_until(start + Duration::from_secs(second)).await;
            let is_signed_in = matches!(credentials.log_in(&sts, &clock).await, Ok((Login::Aws(_), _)));
            assert_eq!((*sts.0.lock(), is_signed_in), (requests, has_keys), "at {second} s");
        }
    }
}

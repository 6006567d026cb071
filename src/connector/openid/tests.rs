use std::fmt::Write as _;

use ring::rand::SystemRandom;
use ring::signature::{Ed25519KeyPair, KeyPair as _};
use syncline_base::clock::TokioClock;
use syncline_base::config::Settings;
use syncline_base::guard::sign_on::SignOn;

use super::*;
use crate::auth::jwt::{AssertionSigner, JwtAlgorithm};
use crate::http::wire::{WireError, WireResponse};

const ISSUER: &str = "https://id.example/acme";

const CONFIGURATION: &str = r#"{
    "issuer": "https://id.example/acme", "authorization_endpoint": "https://id.example/authorize?tenant=1",
    "token_endpoint": "https://id.example/token", "jwks_uri": "https://id.example/keys",
    "userinfo_endpoint": "https://id.example/me", "end_session_endpoint": "https://id.example/bye"
}"#;

/// A provider that answers from memory, and signs what it is told to.
#[derive(Debug)]
struct FakeProvider {
    configuration: String,
    /// The key that it signs with, and its name.
    key: Mutex<(Vec<u8>, String)>,
    /// What it publishes as its keys.
    published: Mutex<String>,
    /// Claims of the id token, besides those that an honest provider sets.
    claims: Mutex<Vec<(String, Value)>>,
    user_info: String,
    is_down: bool,
    nonce: Mutex<String>,
    requests: Mutex<String>,
}

impl FakeProvider {
    fn new() -> Self {
        let provider = Self {
            configuration: CONFIGURATION.into(),
            key: Mutex::default(),
            published: Mutex::default(),
            claims: Mutex::default(),
            user_info: r#"{"sub": "u-1", "email": "anna@acme.example", "groups": ["it"]}"#.into(),
            is_down: false,
            nonce: Mutex::default(),
            requests: Mutex::default(),
        };
        provider.make_key("first");
        provider.publish();
        provider
    }

    /// Signs with a new key from now on, which is not published yet.
    fn make_key(&self, name: &str) {
        let key = Ed25519KeyPair::generate_pkcs8(&SystemRandom::new()).unwrap();
        *self.key.lock() = (key.as_ref().to_vec(), name.to_owned());
    }

    fn publish(&self) {
        let (key, name) = self.key.lock().clone();
        let x = URL_SAFE_NO_PAD.encode(Ed25519KeyPair::from_pkcs8(&key).unwrap().public_key());
        *self.published.lock() = format!(
            r#"{{"keys": [{{"kty": "RSA", "kid": "{name}", "use": "enc"}}, {{"kty": "OKP", "crv": "Ed25519", "kid": "{name}", "x": "{x}"}}]}}"#
        );
    }

    fn sign(&self) -> String {
        let (key, name) = self.key.lock().clone();
        let pem = base64::engine::general_purpose::STANDARD.encode(key);
        let pem = format!("-----BEGIN PRIVATE KEY-----\n{pem}\n-----END PRIVATE KEY-----\n");
        let mut signer = AssertionSigner::new(JwtAlgorithm::EdDsa, &pem).unwrap();
        signer.key_id = Some(name);
        signer.issuer = ISSUER.into();
        signer.subject = "u-1".into();
        signer.audience = "syncline".into();
        signer.claims = vec![("nonce".into(), Value::from(&**self.nonce.lock()))];
        for (name, value) in self.claims.lock().clone() {
            signer.claims.retain(|(known, _)| *known != name);
            signer.claims.push((name, value));
        }
        signer.sign(Timestamp(1_000_000))
    }
}

#[async_trait]
impl Wire for FakeProvider {
    async fn send(&self, request: WireRequest) -> Result<WireResponse, WireError> {
        if self.is_down {
            return Err(WireError::Unsent("connection refused".into()));
        }
        let path = request.url.strip_prefix("https://id.example").unwrap();
        writeln!(self.requests.lock(), "{path} {}", String::from_utf8_lossy(&request.body)).unwrap();
        let body = match path {
            "/acme/.well-known/openid-configuration" => self.configuration.clone(),
            "/keys" => self.published.lock().clone(),
            "/token" => format!(r#"{{"access_token": "a-1", "id_token": "{}"}}"#, self.sign()),
            "/me" if request.headers[AUTHORIZATION] == "Bearer a-1" => self.user_info.clone(),
            _ => panic!("nothing is at {path}"),
        };
        Ok(WireResponse { status: 200, headers: HeaderMap::new(), body: body.into(), cut: false })
    }
}

fn sign_on(provider: &Arc<FakeProvider>) -> SignOn {
    let clock: SharedClock = Arc::new(TokioClock::starting_at(Timestamp(1_000_000)));
    let settings = OidcSettings {
        issuer: Some(ISSUER.into()),
        client_id: Some("syncline".into()),
        url: Some("https://syncline.example/".into()),
        admins: vec!["it".into()],
        ..Settings::default().auth.oidc
    };
    let secret = Arc::new(Renewable::new(SecretString::from("the client secret")));
    let client = OpenIdProvider::new(settings.clone(), secret.clone(), provider.clone(), clock.clone());
    SignOn::new(settings, Arc::new(client), secret, clock)
}

/// Signs a person in; the reason if they are refused.
async fn sign_in(sign_on: &SignOn, provider: &FakeProvider) -> Result<String, String> {
    let (address, attempt) = sign_on.begin("/").await.map_err(|error| error.to_string())?;
    let value = |name: &str| {
        let at = address.find(&format!("&{name}=")).unwrap() + name.len() + 2;
        address[at..].split('&').next().unwrap().to_owned()
    };
    *provider.nonce.lock() = value("nonce");
    let answer = [("state".to_owned(), value("state")), ("code".to_owned(), "c-1".to_owned())].into();
    sign_on
        .finish(&answer, Some(&attempt))
        .await
        .map(|(session, _)| session)
        .map_err(|error| error.to_string())
}

#[tokio::test(start_paused = true)]
async fn a_person_is_signed_in_with_pkce_and_what_the_token_lacks_is_asked_for() {
    let provider = Arc::new(FakeProvider::new());
    let sign_on = sign_on(&provider);
    let (address, _) = sign_on.begin("/").await.unwrap();
    let begins = "https://id.example/authorize?tenant=1&response_type=code&client_id=syncline\
                  &redirect_uri=https%3A%2F%2Fsyncline.example%2Flogin%2Fcallback&scope=openid%20profile%20email&state=";
    assert!(address.starts_with(begins) && address.ends_with("&code_challenge_method=S256"), "{address}");
    sign_in(&sign_on, &provider).await.unwrap();
    let requests = provider.requests.lock().clone();
    let lines: Vec<&str> = requests.lines().map(|line| line.split(['&', ' ']).next().unwrap()).collect();
    assert_eq!(lines, ["/acme/.well-known/openid-configuration", "/token", "/keys", "/me"]);
    assert!(
        requests.contains("grant_type=authorization_code&code=c-1&") && requests.contains("&code_verifier=")
    );
    assert!(!requests.contains("client%20secret"), "it is in a header");
}

#[tokio::test(start_paused = true)]
async fn an_id_token_of_another_sign_in_time_application_or_provider_is_refused() {
    let provider = Arc::new(FakeProvider::new());
    let sign_on = sign_on(&provider);
    let (text, seconds) = (|text: &'static str| -> Value { text.into() }, Value::Int);
    for (claim, value, told) in [
        ("nonce", text("of another"), "for another sign-in"),
        ("nonce", Value::Null, "for another sign-in"),
        ("exp", seconds(900), "has expired"),
        ("exp", text("9999"), "has expired"),
        ("iat", seconds(1_100), "from the future"),
        ("iss", text("https://id.example/other"), "from another provider"),
        ("aud", text("payroll"), "for another application"),
        ("aud", Value::list([text("syncline"), text("payroll")]), "for another application"),
        ("azp", text("payroll"), "for another application"),
        ("sub", Value::Null, "names nobody"),
    ] {
        *provider.claims.lock() = vec![(claim.to_owned(), value)];
        let why = sign_in(&sign_on, &provider).await.unwrap_err();
        assert!(why.contains(told), "{claim}: {why}");
    }
    *provider.claims.lock() = vec![("azp".to_owned(), text("syncline"))];
    sign_in(&sign_on, &provider).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_replaced_key_is_trusted_at_once_and_a_withdrawn_one_no_more() {
    let provider = Arc::new(FakeProvider::new());
    let sign_on = sign_on(&provider);
    sign_in(&sign_on, &provider).await.unwrap();
    let old = provider.key.lock().clone();
    provider.make_key("second");
    let why = sign_in(&sign_on, &provider).await.unwrap_err();
    assert!(why.contains("not signed with one of its keys"), "{why}");
    provider.publish();
    sign_in(&sign_on, &provider).await.unwrap();
    // The same key under the new name, and under its own.
    for name in ["second", "first"] {
        *provider.key.lock() = (old.0.clone(), name.to_owned());
        assert!(sign_in(&sign_on, &provider).await.is_err(), "{name}");
    }
}

#[test]
fn a_token_without_a_signature_or_signed_with_the_client_secret_is_refused() {
    let expected =
        ExpectedClaims { issuer: ISSUER, client_id: "syncline", nonce: "n", now: Timestamp(1_000_000) };
    let claims =
        r#"{"iss":"https://id.example/acme","aud":"syncline","sub":"u","nonce":"n","iat":1000,"exp":1100}"#;
    for algorithm in ["none", "HS256", ""] {
        let header = format!(r#"{{"alg":"{algorithm}"}}"#);
        let token = format!("{}.{}.", URL_SAFE_NO_PAD.encode(header), URL_SAFE_NO_PAD.encode(claims));
        let keys = Value::from_json(br#"{"keys": [{"kty": "oct", "k": ""}]}"#, 100).unwrap();
        let why = IdToken::parse(&token).unwrap().verify(&keys, &expected).unwrap_err();
        assert!(why.contains("not safe"), "{algorithm}: {why}");
    }
    for nonsense in ["", ".", "..", "a.b.c", "bnVsbA.bnVsbA.bnVsbA"] {
        assert!(IdToken::parse(nonsense).is_none(), "{nonsense}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_provider_that_is_down_or_wrongly_set_up_says_so() {
    let down = FakeProvider { is_down: true, ..FakeProvider::new() };
    let other = CONFIGURATION.replace("/acme", "/emca");
    let unsafe_one = CONFIGURATION.replace("https://id.example/token", "http://id.example/token");
    for (provider, told) in [
        (down, "connection refused"),
        (
            FakeProvider { configuration: other, ..FakeProvider::new() },
            "it calls itself `https://id.example/emca`",
        ),
        (FakeProvider { configuration: unsafe_one, ..FakeProvider::new() }, "no usable `token_endpoint`"),
        (FakeProvider { configuration: "<html>".into(), ..FakeProvider::new() }, "not JSON"),
        (FakeProvider { user_info: r#"{"sub": "u-2"}"#.into(), ..FakeProvider::new() }, "of somebody else"),
    ] {
        let provider = Arc::new(provider);
        let why = sign_in(&sign_on(&provider), &provider).await.unwrap_err();
        assert!(why.contains(told), "{why}");
    }
}

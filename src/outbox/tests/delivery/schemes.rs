//! Authentication schemes, as the called system sees them.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::signature::{
    KeyPair as _, RSA_PKCS1_2048_8192_SHA256, RSA_PSS_2048_8192_SHA256, RsaKeyPair, UnparsedPublicKey,
};
use rustls::pki_types::PrivateKeyDer;
use rustls::pki_types::pem::PemObject as _;
use serde_json::{Value as Json, json};
use syncline_model::envelope::OutcomeClass;

use super::world::{World, answer, answer_with, ms};

const PUT: &[(&str, &str)] = &[("erp", "put")];

/// Returns a connector with this `auth`. Each secret's value is its name, except for the private key.
fn connector(auth: &str) -> String {
    let key = include_str!("../../../../tests/keys/rsa.pem").trim_end().replace('\n', "\\n");
    let auth = auth.replace("PEM", &format!("{{ref: env:K, default: \"{key}\"}}"));
    format!(
        "connector: erp\nowner: {{team: erp-team}}\nbase_url: https://api.example/v1\nsandbox: true\nauth:\n{auth}\n\
         operations:\n  put: {{method: PUT, path: /orders, idempotency: natural}}\n"
    )
}

/// Checks the signature of an assertion, and returns its header and claims.
fn read_assertion(text: &str, is_pss: bool) -> (Json, Json) {
    let parts: Vec<&str> = text.split('.').collect();
    let decode = |part: &str| URL_SAFE_NO_PAD.decode(part).unwrap();
    let PrivateKeyDer::Pkcs8(key) =
        PrivateKeyDer::from_pem_slice(include_bytes!("../../../../tests/keys/rsa.pem")).unwrap()
    else {
        panic!("it is PKCS#8")
    };
    let pair = RsaKeyPair::from_pkcs8(key.secret_pkcs8_der()).unwrap();
    let algorithm = if is_pss { &RSA_PSS_2048_8192_SHA256 } else { &RSA_PKCS1_2048_8192_SHA256 };
    let key = UnparsedPublicKey::new(algorithm, pair.public_key().as_ref());
    key.verify(format!("{}.{}", parts[0], parts[1]).as_bytes(), &decode(parts[2])).expect("it is signed");
    let json = |part: &str| serde_json::from_slice(&decode(part)).unwrap();
    (json(parts[0]), json(parts[1]))
}

fn form(body: &str) -> Json {
    let url = reqwest::Url::parse(&format!("http://x/?{body}")).unwrap();
    url.query_pairs()
        .map(|(name, value)| (name.into_owned(), Json::from(&*value)))
        .collect::<serde_json::Map<_, _>>()
        .into()
}

/// Makes one call, for which the token endpoint answers with `token`. Returns the body of the token request, and the call's headers.
async fn call(auth: &str, token: &'static str) -> (String, std::collections::BTreeMap<String, String>) {
    let world = World::running(&[&connector(auth)]).await;
    world
        .vendor
        .behave(move |call| (ms(10), answer(200, if call.operation == "token" { token } else { "{}" })));
    world.emit("SO-1", PUT).await;
    assert_eq!(world.outcome().await.class, OutcomeClass::Ok);
    let calls = world.vendor.calls();
    let asked = calls.iter().find(|call| call.operation == "token").map(|call| call.body.clone());
    (asked.unwrap_or_default(), calls.last().unwrap().headers.clone())
}

#[tokio::test(start_paused = true)]
async fn a_client_proves_who_it_is_with_a_signed_assertion() {
    // The form that NetSuite requires.
    let auth = "  scheme: oauth2_client_credentials\n  token_url: https://login.example/token\n  client_id: me\n  \
                assertion: {key: PEM, algorithm: PS256, key_id: k-1, claims: {scope: [rest_webservices], sub: ~}}";
    let (asked, headers) = call(auth, r#"{"access_token":"t"}"#).await;
    let form = form(&asked);
    assert_eq!(form["client_assertion_type"], "urn:ietf:params:oauth:client-assertion-type:jwt-bearer");
    assert_eq!(form["grant_type"], "client_credentials");
    let (header, claims) = read_assertion(form["client_assertion"].as_str().unwrap(), true);
    assert_eq!(header, json!({"alg": "PS256", "kid": "k-1", "typ": "JWT"}));
    assert_eq!((&claims["iss"], &claims["aud"]), (&json!("me"), &json!("https://login.example/token")));
    assert_eq!((&claims["scope"], claims.get("sub")), (&json!(["rest_webservices"]), None));
    assert_eq!(claims["exp"].as_i64().unwrap() - claims["iat"].as_i64().unwrap(), 180);
    assert_eq!(headers["authorization"], "Bearer t");
}

#[tokio::test(start_paused = true)]
async fn an_assertion_names_the_user_that_syncline_acts_for() {
    // The form that Salesforce requires.
    let auth = "  scheme: oauth2_jwt_bearer\n  token_url: /oauth2/token\n  client_id: me\n  subject: sync@acme.example\n  \
                assertion: {key: PEM, algorithm: RS256, audience: https://login.salesforce.com}";
    let (asked, _) = call(auth, r#"{"access_token":"t"}"#).await;
    let form = form(&asked);
    assert_eq!(form.as_object().unwrap().len(), 2, "{form}");
    assert_eq!(form["grant_type"], "urn:ietf:params:oauth:grant-type:jwt-bearer");
    let (_, claims) = read_assertion(form["assertion"].as_str().unwrap(), false);
    assert_eq!(claims["sub"], "sync@acme.example");
    assert_eq!(claims["aud"], "https://login.salesforce.com");
}

#[tokio::test(start_paused = true)]
async fn a_token_request_has_the_form_that_the_vendor_wants() {
    let auth = "  scheme: oauth2_client_credentials\n  token_url: /login\n  client_id: me\n  \
                client_secret: {ref: env:S, default: s3cret}\n  token_request: json\n  token_at: data.token\n  \
                parameters: {grant_type: password, username: sync, password: {ref: env:P, default: pw}}\n  \
                headers: {X-Tenant-Id: acme, X-Auth: [\"app \", {ref: env:A, default: a1}, \"; user \", {ref: env:U, default: u1}]}";
    let (asked, headers) = call(auth, r#"{"data":{"token":"t"}}"#).await;
    let asked: Json = serde_json::from_str(&asked).unwrap();
    let wanted = json!({"client_id": "me", "client_secret": "s3cret", "grant_type": "password", "username": "sync", "password": "pw"});
    assert_eq!(asked, wanted);
    assert_eq!((&*headers["x-tenant-id"], &*headers["x-auth"]), ("acme", "app a1; user u1"));
    let only = "  scheme: headers\n  headers: {Authorization: [\"Key \", {ref: env:A, default: a1}]}";
    assert_eq!(call(only, "").await.1["authorization"], "Key a1");
}

#[tokio::test(start_paused = true)]
async fn requests_are_signed() {
    let secret = |name: &str| format!("{name}: {{ref: env:{name}, default: {name}}}");
    let secrets = ["consumer_key", "consumer_secret", "token", "token_secret"].map(secret).join("\n  ");
    let (_, headers) = call(&format!("  scheme: oauth1\n  realm: '1234567'\n  {secrets}"), "").await;
    let header = &headers["authorization"];
    assert!(header.starts_with("OAuth realm=\"1234567\", oauth_consumer_key=\"consumer_key\""), "{header}");
    assert!(header.contains("oauth_signature_method=\"HMAC-SHA256\"") && !header.contains("consumer_secret"));
    let keys = ["access_key", "secret_key", "session_token"].map(secret).join("\n  ");
    let auth = format!("  scheme: aws_sigv4\n  region: eu-central-1\n  service: execute-api\n  {keys}");
    let (_, headers) = call(&auth, "").await;
    let header = &headers["authorization"];
    let signed = "/eu-central-1/execute-api/aws4_request, SignedHeaders=content-type;host;x-amz-date;x-amz-security-token, ";
    assert!(header.contains(signed) && !header.contains("secret_key"), "{header}");
}

#[tokio::test(start_paused = true)]
async fn an_authentication_challenge_is_answered_and_again_when_it_changes() {
    let auth = "  scheme: digest\n  username: sync\n  password: {ref: env:P, default: pw}";
    let world = World::running(&[&connector(auth)]).await;
    let mut nonce = 1;
    world.vendor.behave(move |call| {
        let given = call.authorization.clone().unwrap_or_default();
        if given.contains(&format!("nonce=\"n{nonce}\"")) && !given.contains("nc=00000003") {
            return (ms(10), answer(200, "{}"));
        }
        nonce += 1;
        let question = format!("Digest realm=\"erp\", qop=\"auth\", nonce=\"n{nonce}\"");
        (ms(10), answer_with(401, &[("www-authenticate", &question)], ""))
    });
    for (number, calls) in [(1, 2), (2, 3), (3, 5)] {
        world.emit(&format!("SO-{number}"), PUT).await;
        assert_eq!(world.outcomes(number).await.last().unwrap().1.class, OutcomeClass::Ok);
        assert_eq!(world.vendor.calls().len(), calls);
    }
}

//! Parses `auth:`: how a connector signs in.

mod hmac;

use std::time::Duration;

use http::header::HeaderName;
use syncline_model::document::{Fields, Item, Spanned, YamlKind};
use syncline_model::value::Value;

use super::{Secrecy, Switches, check_address, parse_header_name, parse_positive_duration, parse_setting};
use crate::contract::{
    Assertion, ClientCertificate, ConnectorAuth, CredentialStyle, JwtAlgorithm, OauthClient, OauthHash,
    PersonSignIn, Setting, SshSignIn, WebIdentity,
};

/// Parts of the names of parameters whose values are secret.
const SECRET_NAMES: [&str; 4] = ["password", "secret", "token", "key"];

/// Parts of the names of headers whose values are secret.
const SECRET_HEADERS: [&str; 5] = ["authorization", "secret", "token", "key", "password"];

#[derive(Debug, Clone, Copy)]
enum SchemeWord {
    None,
    Basic,
    ApiKey,
    Bearer,
    ClientCredentials,
    AuthorizationCode,
    JwtBearer,
    Headers,
    Oauth1,
    Aws,
    Digest,
    Hmac,
    Login,
    Ssh,
}

const SCHEMES: [(&str, SchemeWord); 14] = [
    ("none", SchemeWord::None),
    ("basic", SchemeWord::Basic),
    ("api_key", SchemeWord::ApiKey),
    ("bearer", SchemeWord::Bearer),
    ("oauth2_client_credentials", SchemeWord::ClientCredentials),
    ("oauth2_authorization_code", SchemeWord::AuthorizationCode),
    ("oauth2_jwt_bearer", SchemeWord::JwtBearer),
    ("headers", SchemeWord::Headers),
    ("oauth1", SchemeWord::Oauth1),
    ("aws_sigv4", SchemeWord::Aws),
    ("digest", SchemeWord::Digest),
    ("hmac", SchemeWord::Hmac),
    ("login", SchemeWord::Login),
    ("ssh", SchemeWord::Ssh),
];

/// Kafka's SASL mechanisms, by name.
const MECHANISMS: [(&str, &str); 3] =
    [("plain", "PLAIN"), ("scram-sha-256", "SCRAM-SHA-256"), ("scram-sha-512", "SCRAM-SHA-512")];

/// The signature algorithms of assertions, by name.
const ALGORITHMS: [(&str, JwtAlgorithm); 4] = [
    ("RS256", JwtAlgorithm::Rs256),
    ("PS256", JwtAlgorithm::Ps256),
    ("ES256", JwtAlgorithm::Es256),
    ("EdDSA", JwtAlgorithm::EdDsa),
];

/// The parsed `auth:` section.
#[derive(Debug, Default)]
pub(super) struct ParsedAuth {
    /// `None` if it has mistakes.
    pub(super) auth: Option<ConnectorAuth>,
    pub(super) mechanism: Option<&'static str>,
    pub(super) headers: Vec<(HeaderName, Vec<Setting>)>,
    pub(super) query_secrets: Vec<(String, Setting)>,
    pub(super) body_secrets: Vec<(String, Setting)>,
    pub(super) certificate: Option<ClientCertificate>,
}

impl ParsedAuth {
    /// Returns true if each request is signed, so that nothing can be added to it.
    pub(super) fn signs_requests(&self) -> bool {
        matches!(
            self.auth,
            Some(
                ConnectorAuth::Oauth1 { .. }
                    | ConnectorAuth::Aws { .. }
                    | ConnectorAuth::AwsRole(_)
                    | ConnectorAuth::Digest { .. }
                    | ConnectorAuth::Hmac(_)
            )
        )
    }
}

/// Parses the scheme and its settings.
pub(super) fn parse_auth(item: &Item<'_>, switches: Switches) -> ParsedAuth {
    let Some(mut fields) = item.fields() else { return ParsedAuth::default() };
    let Some(scheme) = fields.choice("scheme", &SCHEMES) else { return ParsedAuth::default() };
    let mut parser = AuthParser { fields, switches, is_person: false };
    let headers = parser.parse_headers(matches!(scheme.value, SchemeWord::Headers));
    let is_basic = matches!(scheme.value, SchemeWord::Basic);
    let mechanism = if is_basic { parser.fields.optional_choice("mechanism", &MECHANISMS) } else { None };
    let mechanism = mechanism.map(|mechanism| mechanism.value);
    let certificate = parser.fields.optional_map("client_certificate").and_then(|fields| {
        let mut own = AuthParser { fields, switches, is_person: false };
        let pair = own.parse_public("certificate").zip(own.parse_secret("key"));
        own.fields.finish();
        pair.map(|(certificate, key)| ClientCertificate { certificate, key })
    });
    let (query_secrets, body_secrets) = (parser.parse_secrets("query"), parser.parse_secrets("body"));
    let auth = parser.parse_scheme(scheme.value);
    parser.fields.finish();
    ParsedAuth { auth, mechanism, headers, query_secrets, body_secrets, certificate }
}

/// Parses the `auth` of one operation, which replaces the connector's `Authorization` header.
pub(super) fn parse_own(item: &Item<'_>, switches: Switches) -> Option<ConnectorAuth> {
    let mut fields = item.fields()?;
    let scheme = fields.choice("scheme", &[("basic", SchemeWord::Basic), ("bearer", SchemeWord::Bearer)])?;
    let mut parser = AuthParser { fields, switches, is_person: false };
    let auth = parser.parse_scheme(scheme.value);
    parser.fields.finish();
    auth
}

struct AuthParser<'n> {
    fields: Fields<'n>,
    switches: Switches,
    /// True where a person signs in.
    is_person: bool,
}

impl AuthParser<'_> {
    fn parse_scheme(&mut self, scheme: SchemeWord) -> Option<ConnectorAuth> {
        match scheme {
            SchemeWord::None | SchemeWord::Headers => Some(ConnectorAuth::None),
            SchemeWord::Basic => {
                let (username, password) = (self.parse_public("username"), self.parse_secret("password"));
                username.zip(password).map(|(username, password)| ConnectorAuth::Basic { username, password })
            }
            SchemeWord::ApiKey => {
                let (header, value) = (self.parse_header("header"), self.parse_secret("value"));
                header.zip(value).map(|(header, value)| ConnectorAuth::ApiKey { header, value })
            }
            SchemeWord::Bearer => self.parse_secret("token").map(|token| ConnectorAuth::Bearer { token }),
            SchemeWord::ClientCredentials => {
                let scope = self.fields.optional_text("scope").map(|text| text.value);
                self.parse_client(true).map(|client| ConnectorAuth::ClientCredentials { client, scope })
            }
            SchemeWord::AuthorizationCode => {
                self.parse_person().map(|person| ConnectorAuth::AuthorizationCode(Box::new(person)))
            }
            SchemeWord::JwtBearer => self.parse_bearer(),
            SchemeWord::Oauth1 => {
                let names = ["consumer_key", "consumer_secret", "token", "token_secret"];
                let secrets: Vec<_> = names.into_iter().map(|name| self.parse_secret(name)).collect();
                let secrets: Option<Vec<_>> = secrets.into_iter().collect();
                let hashes = [("sha256", OauthHash::Sha256), ("sha1", OauthHash::Sha1)];
                let hash = self.fields.optional_choice("hash", &hashes).map_or_default(|hash| hash.value);
                let realm = self.fields.optional_text("realm").map(|text| text.value);
                let secrets = secrets.and_then(|secrets| <[Setting; 4]>::try_from(secrets).ok());
                secrets.map(|secrets| ConnectorAuth::Oauth1 { secrets: Box::new(secrets), hash, realm })
            }
            SchemeWord::Aws => {
                if let Some(item) = self.fields.optional("web_identity") {
                    return self.parse_web_identity(&item);
                }
                let keys = self.parse_secret("access_key").zip(self.parse_secret("secret_key"));
                let secrecy = self.secrecy();
                let session_token = self.fields.optional("session_token");
                let session_token = session_token.and_then(|item| parse_setting(&item, secrecy));
                let place = self.fields.text("region").zip(self.fields.text("service"));
                keys.zip(place).map(|((access_key, secret_key), (region, service))| ConnectorAuth::Aws {
                    keys: Box::new([access_key, secret_key]),
                    session_token,
                    region: region.value,
                    service: service.value,
                })
            }
            SchemeWord::Digest => {
                let (username, password) = (self.parse_public("username"), self.parse_secret("password"));
                username
                    .zip(password)
                    .map(|(username, password)| ConnectorAuth::Digest { username, password })
            }
            SchemeWord::Hmac => self.parse_hmac().map(|rule| ConnectorAuth::Hmac(Box::new(rule))),
            SchemeWord::Login => self.parse_login(),
            SchemeWord::Ssh => self.parse_ssh(),
        }
    }

    fn parse_web_identity(&mut self, item: &Item<'_>) -> Option<ConnectorAuth> {
        for name in ["access_key", "secret_key", "session_token"] {
            if let Some(key) = self.fields.optional(name) {
                key.refuse(format!("both `{name}` and `web_identity`"), "keep the keys or the role");
            }
        }
        let (region, service) = (self.fields.text("region"), self.fields.text("service"));
        let mut own = AuthParser { fields: item.fields()?, switches: self.switches, is_person: false };
        let (role, token_file) = (own.parse_public("role"), own.parse_public("token_file"));
        let sts_url = own.fields.optional("sts_url").map(|_| own.parse_url("sts_url"));
        own.fields.finish();
        Some(ConnectorAuth::AwsRole(Box::new(WebIdentity {
            role: role?,
            token_file: token_file?,
            sts_url: if let Some(url) = sts_url { Some(url?) } else { None },
            region: region?.value,
            service: service?.value,
        })))
    }

    fn parse_ssh(&mut self) -> Option<ConnectorAuth> {
        let secrecy = self.secrecy();
        let (username, host_key) = (self.parse_public("username"), self.parse_public("host_key"));
        let password = self.fields.optional("password");
        let key = self.fields.optional("key");
        if password.is_none() && key.is_none() {
            self.fields.item().refuse(
                "there is neither `password` nor `key`",
                "add one of them, e.g. `key: {ref: \"file:/run/secrets/sftp_key\"}`",
            );
        }
        let password = password.map(|item| parse_setting(&item, secrecy));
        let key = key.map(|item| parse_setting(&item, secrecy));
        if password == Some(None) || key == Some(None) {
            return None;
        }
        let (password, key) = (password.flatten(), key.flatten());
        Some(ConnectorAuth::Ssh(Box::new(SshSignIn {
            username: username?,
            password,
            key,
            host_key: host_key?,
        })))
    }

    /// Parses the settings of a JWT bearer grant. The client needs no secret besides the assertion's key.
    fn parse_bearer(&mut self) -> Option<ConnectorAuth> {
        let item = self.fields.require("assertion");
        let assertion = item.and_then(|item| self.parse_assertion(&item));
        let subject = self.parse_public("subject");
        let scope = self.fields.optional_text("scope").map(|text| text.value);
        let client = self.parse_client(false)?;
        Some(ConnectorAuth::JwtBearer { client, subject: subject?, assertion: Box::new(assertion?), scope })
    }

    fn parse_assertion(&self, item: &Item<'_>) -> Option<Assertion> {
        let mut own = AuthParser { fields: item.fields()?, switches: self.switches, is_person: false };
        let key = own.parse_secret("key");
        let algorithm = own.fields.choice("algorithm", &ALGORITHMS);
        let key_id = own.fields.optional("key_id").and_then(|item| parse_setting(&item, Secrecy::Open));
        let audience = own.fields.optional("audience").and_then(|item| parse_setting(&item, Secrecy::Open));
        let claims = own.fields.optional_entries("claims").into_iter();
        let claims = claims.filter_map(|(name, item)| Some((name.value, parse_claim(&item)?))).collect();
        own.fields.finish();
        Some(Assertion { key: key?, algorithm: algorithm?.value, key_id, audience, claims })
    }

    /// Parses the headers of every call: text, a secret, or a list of parts that are joined.
    fn parse_headers(&mut self, is_needed: bool) -> Vec<(HeaderName, Vec<Setting>)> {
        let entries = if is_needed {
            self.fields.entries("headers").unwrap_or_default()
        } else {
            self.fields.optional_entries("headers")
        };
        let secrecy = self.secrecy();
        let header = |(name, item): (Spanned<String>, Item<'_>)| {
            let parts =
                if matches!(item.node().kind, YamlKind::List(_)) { item.list()? } else { vec![item.clone()] };
            let is_secret = SECRET_HEADERS.iter().any(|part| name.value.to_ascii_lowercase().contains(part));
            let has_reference = parts.iter().any(|part| part.node().as_map().is_some());
            let secrecy = if is_secret && !has_reference { secrecy } else { Secrecy::Open };
            let parts: Vec<_> = parts.iter().map(|part| parse_setting(part, secrecy)).collect();
            Some((parse_header_name(&item, &name.value)?, parts.into_iter().collect::<Option<_>>()?))
        };
        entries.into_iter().filter_map(header).collect()
    }

    /// Parses a map of secrets by name.
    fn parse_secrets(&mut self, key: &str) -> Vec<(String, Setting)> {
        let secrecy = self.secrecy();
        let entries = self.fields.optional_entries(key).into_iter();
        entries.filter_map(|(name, item)| Some((name.value, parse_setting(&item, secrecy)?))).collect()
    }

    fn secrecy(&self) -> Secrecy {
        Secrecy::Secret { sandbox: self.switches.sandbox }
    }

    fn parse_public(&mut self, key: &str) -> Option<Setting> {
        self.fields.require(key).and_then(|item| parse_setting(&item, Secrecy::Open))
    }

    fn parse_secret(&mut self, key: &str) -> Option<Setting> {
        let secrecy = self.secrecy();
        self.fields.require(key).and_then(|item| parse_setting(&item, secrecy))
    }

    fn parse_header(&mut self, key: &str) -> Option<HeaderName> {
        let item = self.fields.item();
        self.fields.text(key).and_then(|text| parse_header_name(&item, &text.value))
    }

    /// Parses a URL: absolute, a path after the base URL, or a reference to one.
    fn parse_url(&mut self, key: &str) -> Option<Setting> {
        let item = self.fields.require(key)?;
        let setting = parse_setting(&item, Secrecy::Open)?;
        let (Setting::Plain(text) | Setting::Ref { default: Some(text), .. }) = &setting else {
            return Some(setting);
        };
        if text.starts_with('/') {
            return Some(setting);
        }
        match check_address(text, self.switches.insecure, self.switches.allow_private) {
            Ok(_) => Some(setting),
            Err(why) => {
                let name = if key == "token_url" { "token URL" } else { "URL" };
                let fix = "write an absolute URL, or a path after the base URL";
                item.refuse(format!("the {name} {why}"), fix);
                None
            }
        }
    }

    /// Parses how tokens are requested. A client without a secret is public, which only makes sense where a person signs in.
    fn parse_client(&mut self, needs_secret: bool) -> Option<OauthClient> {
        let client_id = self.parse_public("client_id");
        let secrecy = self.secrecy();
        let assertion = if needs_secret || self.is_person { self.fields.optional("assertion") } else { None };
        let assertion = assertion.map(|item| self.parse_assertion(&item));
        let needs_secret = needs_secret && assertion.is_none();
        let client_secret = if needs_secret {
            self.fields.require("client_secret")
        } else {
            self.fields.optional("client_secret")
        };
        let is_given = client_secret.is_some();
        let client_secret = client_secret.and_then(|item| parse_setting(&item, secrecy));
        let styles = [("body", CredentialStyle::Body), ("basic", CredentialStyle::Basic)];
        let style = self.fields.optional_choice("style", &styles).map_or_default(|style| style.value);
        let request = self.parse_token_request(false);
        if (is_given && client_secret.is_none()) || assertion == Some(None) {
            return None;
        }
        Some(OauthClient {
            client_id: client_id?,
            client_secret: if needs_secret { Some(client_secret?) } else { client_secret },
            assertion: assertion.flatten(),
            style,
            ..request?
        })
    }

    /// Parses a sign-in that is no OAuth: a request with only its `parameters`, such as an email address and a password.
    fn parse_login(&mut self) -> Option<ConnectorAuth> {
        self.fields.require("parameters");
        self.parse_token_request(true).map(|client| ConnectorAuth::ClientCredentials { client, scope: None })
    }

    /// Parses the address, the parameters and the answer of a request for a token. Its client has an empty id.
    fn parse_token_request(&mut self, is_json_usual: bool) -> Option<OauthClient> {
        let (token_url, secrecy) = (self.parse_url("token_url"), self.secrecy());
        let formats = [("form", false), ("json", true)];
        let sends_json =
            self.fields.optional_choice("token_request", &formats).map_or(is_json_usual, |json| json.value);
        let token_at = self.fields.optional_text("token_at").map(|text| text.value);
        let token_header = self
            .fields
            .optional("token_header")
            .and_then(|item| parse_header_name(&item, &item.text()?.value));
        let parameters = self.fields.optional_entries("parameters").into_iter().filter_map(|(name, item)| {
            let is_secret = SECRET_NAMES.iter().any(|part| name.value.to_ascii_lowercase().contains(part));
            let secrecy = if is_secret { secrecy } else { Secrecy::Open };
            Some((name.value, parse_setting(&item, secrecy)?))
        });
        let parameters = parameters.collect();
        Some(OauthClient {
            token_url: token_url?,
            client_id: Setting::Plain(String::new()),
            client_secret: None,
            assertion: None,
            style: CredentialStyle::default(),
            sends_json,
            token_at,
            token_header,
            parameters,
        })
    }

    fn parse_person(&mut self) -> Option<PersonSignIn> {
        self.is_person = true;
        let client = self.parse_client(false);
        let authorize_url = self.parse_url("authorize_url");
        let more = self.fields.optional_entries("authorize_parameters").into_iter();
        let mut authorize_parameters: Vec<_> =
            more.filter_map(|(name, item)| Some((name.value, item.text()?.value))).collect();
        if let Some(scope) = self.fields.optional_text("scope") {
            authorize_parameters.push(("scope".to_owned(), scope.value));
        }
        let redirect_url = self.parse_public("redirect_url");
        let sealing_key = self.parse_secret("sealing_key");
        let refresh_lasts = self.fields.optional("refresh_lasts").and_then(|item| {
            let lasts = parse_positive_duration(&item)?;
            if lasts < Duration::from_mins(1) {
                item.refuse(
                    "no refresh token ends so soon",
                    "write how long the vendor keeps an unused one, e.g. `60d`",
                );
            }
            Some(lasts)
        });
        Some(PersonSignIn {
            client: client?,
            authorize_url: authorize_url?,
            authorize_parameters,
            redirect_url: redirect_url?,
            sealing_key: sealing_key?,
            refresh_lasts,
        })
    }
}

/// Parses the value of a claim: text, a list of texts, or null.
fn parse_claim(item: &Item<'_>) -> Option<Value> {
    if item.is_null() {
        return Some(Value::Null);
    }
    if matches!(item.node().kind, YamlKind::List(_)) {
        let texts: Vec<_> = item.list()?.iter().map(|item| Some(item.text()?.value.into())).collect();
        return Some(Value::list(texts.into_iter().collect::<Option<Vec<_>>>()?));
    }
    item.text().map(|text| text.value.into())
}

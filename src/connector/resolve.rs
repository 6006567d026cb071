//! Resolves a contract's settings: looks up references, checks addresses and loads secrets.

use std::sync::Arc;

use reqwest::Url;
use secrecy::{ExposeSecret as _, SecretString};
use syncline_model::value::Value;

use crate::auth::aws::AwsSigner;
use crate::auth::connection::PersonGrant;
use crate::auth::hmac::HmacSigner;
use crate::auth::jwt::AssertionSigner;
use crate::auth::login::{Login, SshCredentials};
use crate::auth::oauth1::OauthSigner;
use crate::auth::seal::SealingKeys;
use crate::auth::secrets::FoundSetting;
use crate::auth::token::{ClientProof, TokenClient};
use crate::auth::web_identity::{RoleClient, locate_sts};
use crate::auth::{AuthScheme, CallExtras, to_sensitive_header};
use crate::contract::HmacRule;
use crate::contract::{
    Assertion, ConnectorAuth, ConnectorDef, OauthClient, OauthHash, PersonSignIn, Setting, SshSignIn,
    WebIdentity,
};
use crate::http::address::check_address;
use crate::http::wire::ClientIdentity;

/// The resolved settings of a connector.
#[derive(Debug)]
pub(crate) struct ResolvedSettings {
    /// The base URL, without a trailing slash.
    pub(crate) base: String,
    pub(crate) scheme: AuthScheme,
    pub(crate) extras: CallExtras,
}

impl ResolvedSettings {
    /// Returns settings for a connector that sends nothing: a built-in one, or one whose calls are only shown.
    pub(crate) fn without_credentials(base: String) -> Self {
        Self { base, scheme: AuthScheme::None, extras: CallExtras::default() }
    }
}

/// Returns the value of a reference: `env:NAME` from the environment, `file:/path` from a file, without trailing white space. Returns
/// `None` if it is missing or empty.
pub fn read_reference(reference: &str) -> Option<String> {
    let text = match reference.split_once(':')? {
        ("env", name) => syncline_base::variables::read_variable(name)?.into_string().ok()?,
        ("file", path) => std::fs::read_to_string(path).ok()?,
        _ => return None,
    };
    let text = text.trim_end();
    (!text.is_empty()).then(|| text.to_owned())
}

/// Looks up every setting of `connector` and checks its addresses. Reports every problem, but never a secret.
pub(crate) fn resolve(
    connector: &ConnectorDef,
    lookup: &dyn Fn(&str) -> Option<String>,
) -> Result<ResolvedSettings, Vec<String>> {
    let mut resolution =
        Resolution { connector, lookup, login: Login::None, found: Vec::new(), problems: Vec::new() };
    let base = resolution.resolve_base();
    let scheme = resolution.resolve_scheme(&connector.auth, base.as_deref());
    let extras = resolution.resolve_extras();
    match (base, scheme, resolution.problems.is_empty()) {
        (Some(base), Some(scheme), true) => Ok(ResolvedSettings { base, scheme, extras }),
        _ => Err(resolution.problems),
    }
}

/// Checks that a node could open `connector` with these settings. The error has every problem, but never a secret.
#[doc(hidden)]
pub fn check_settings(
    connector: &ConnectorDef,
    lookup: &dyn Fn(&str) -> Option<String>,
) -> Result<(), Vec<String>> {
    resolve(connector, lookup).map(drop)
}

/// Looks up and checks only the base URL, and returns it without a trailing slash.
pub(crate) fn resolve_address(
    connector: &ConnectorDef,
    lookup: &dyn Fn(&str) -> Option<String>,
) -> Result<String, Vec<String>> {
    let mut resolution =
        Resolution { connector, lookup, login: Login::None, found: Vec::new(), problems: Vec::new() };
    resolution.resolve_base().ok_or(resolution.problems)
}

/// Returns a connector's base URL; `None` if it is not set or not valid.
pub fn find_address(connector: &ConnectorDef, lookup: &dyn Fn(&str) -> Option<String>) -> Option<String> {
    resolve_address(connector, lookup).ok()
}

struct Resolution<'a> {
    connector: &'a ConnectorDef,
    lookup: &'a dyn Fn(&str) -> Option<String>,
    /// The credentials that were found, as a protocol other than HTTP takes them.
    login: Login,
    found: Vec<FoundSetting>,
    problems: Vec<String>,
}

impl Resolution<'_> {
    fn add_problem(&mut self, text: &str) {
        self.problems.push(format!("connector {}: {text}", self.connector.name));
    }

    fn look_up(&mut self, what: &str, setting: &Setting) -> Option<SecretString> {
        let (reference, default) = match setting {
            Setting::Plain(text) => return Some(text.clone().into()),
            Setting::Ref { reference, default } => (reference, default),
        };
        let found = (self.lookup)(reference).or_else(|| default.clone());
        if found.is_none() {
            self.add_problem(&format!("{what} refers to {reference}, which is not set: set it"));
        }
        let value = SecretString::from(found?);
        self.found.push(FoundSetting {
            name: what.to_owned(),
            reference: reference.clone(),
            value: value.clone(),
        });
        Some(value)
    }

    fn resolve_base(&mut self) -> Option<String> {
        let text = self.look_up("base_url", &self.connector.base_url)?;
        let checked =
            self.connector.protocols.check_address(text.expose_secret(), self.connector.address_policy());
        let base = checked.map_err(|why| self.add_problem(&format!("base_url {why}"))).ok()?;
        let is_used = self.connector.check_use(&base);
        is_used.map_err(|why| self.add_problem(&format!("base_url does not fit: {why}"))).ok()?;
        Some(base.trim_end_matches('/').to_owned())
    }

    /// Parses a URL that may be called: HTTPS, or HTTP on this machine; private addresses only if the contract allows them.
    fn parse_address(&mut self, what: &str, text: &str) -> Option<Url> {
        match check_address(text, self.connector.insecure, self.connector.allow_private) {
            Ok(url) => Some(url),
            Err(why) => {
                self.add_problem(&format!("{what} {why}"));
                None
            }
        }
    }

    fn resolve_scheme(&mut self, auth: &ConnectorAuth, base: Option<&str>) -> Option<AuthScheme> {
        match auth {
            ConnectorAuth::None => Some(AuthScheme::None),
            ConnectorAuth::Basic { username, password } => {
                let username = self.look_up("auth.username", username);
                let password = self.look_up("auth.password", password);
                let (username, password) = username.zip(password)?;
                self.login = Login::Password {
                    username: expose(&username),
                    password: expose(&password),
                    mechanism: self.connector.mechanism,
                };
                Some(AuthScheme::basic(&username, &password))
            }
            ConnectorAuth::ApiKey { header, value } => {
                let value = self.look_up("auth.value", value)?;
                let value = self.parse_header("auth.value", value.expose_secret())?;
                Some(AuthScheme::Fixed(header.clone(), value))
            }
            ConnectorAuth::Bearer { token } => {
                let token = self.look_up("auth.token", token)?;
                let value = self.parse_header("auth.token", &format!("Bearer {}", token.expose_secret()))?;
                self.login = Login::Token(expose(&token));
                Some(AuthScheme::Fixed(http::header::AUTHORIZATION, value))
            }
            ConnectorAuth::ClientCredentials { client, scope } => {
                let mut client = self.resolve_client(client, base)?;
                client
                    .parameters
                    .extend(scope.as_ref().map(|scope| ("scope".to_owned(), scope.clone().into())));
                Some(AuthScheme::ClientCredentials(client))
            }
            ConnectorAuth::AuthorizationCode(person) => self.resolve_person(person, base),
            ConnectorAuth::JwtBearer { client, subject, assertion, scope } => {
                let subject = self.look_up("auth.subject", subject);
                let mut client = self.resolve_client(client, base)?;
                let mut signer = self.resolve_assertion(assertion, &client.client_id, &client.url)?;
                subject?.expose_secret().clone_into(&mut signer.subject);
                let scope = scope.as_ref().map(|scope| ("scope".to_owned(), Value::from(scope.as_str())));
                signer.claims.splice(0..0, scope);
                client.bearer = Some(Box::new(signer));
                Some(AuthScheme::ClientCredentials(client))
            }
            ConnectorAuth::Oauth1 { secrets, hash, realm } => {
                self.resolve_oauth1(secrets, *hash, realm.as_ref())
            }
            ConnectorAuth::Aws { keys, session_token, region, service } => {
                let access_key = self.look_up("auth.access_key", &keys[0]);
                let secret_key = self.look_up("auth.secret_key", &keys[1]);
                let token = session_token.as_ref().map(|token| self.look_up("auth.session_token", token));
                let (region, service) = (region.clone(), service.clone());
                let session_token = if let Some(token) = token { Some(token?) } else { None };
                let (access_key, secret_key) = access_key.zip(secret_key)?;
                let signer = AwsSigner { access_key, secret_key, session_token, region, service };
                self.login = signer.to_login();
                Some(AuthScheme::Aws(Box::new(signer)))
            }
            ConnectorAuth::AwsRole(identity) => self.resolve_role(identity, base),
            ConnectorAuth::Digest { username, password } => {
                let username = self.look_up("auth.username", username);
                Some(AuthScheme::Digest(username?, self.look_up("auth.password", password)?))
            }
            ConnectorAuth::Ssh(sign_in) => self.resolve_ssh(sign_in),
            ConnectorAuth::Hmac(rule) => self.resolve_hmac(rule),
        }
    }

    fn resolve_hmac(&mut self, rule: &HmacRule) -> Option<AuthScheme> {
        let secret = self.look_up("auth.secret", &rule.secret);
        let key_id =
            rule.key_id.as_ref().map_or_else(|| Some("".into()), |id| self.look_up("auth.key_id", id));
        let signer = HmacSigner::new(rule, &secret?, key_id?);
        let signer = signer.map_err(|why| self.add_problem(&format!("auth.secret {why}"))).ok()?;
        Some(AuthScheme::Hmac(Box::new(signer)))
    }

    fn resolve_role(&mut self, identity: &WebIdentity, base: Option<&str>) -> Option<AuthScheme> {
        let role = self.look_up("auth.web_identity.role", &identity.role);
        let token_file = self.look_up("auth.web_identity.token_file", &identity.token_file);
        let sts_url =
            identity.sts_url.clone().unwrap_or_else(|| Setting::Plain(locate_sts(&identity.region)));
        let sts_url = self.resolve_url("auth.web_identity.sts_url", &sts_url, base);
        Some(AuthScheme::AwsRole(Box::new(RoleClient {
            role: expose(&role?),
            token_file: expose(&token_file?).into(),
            sts_url: sts_url?,
            region: identity.region.clone(),
            service: identity.service.clone(),
        })))
    }

    /// Looks up the credentials for SSH. They are never sent over HTTP.
    fn resolve_ssh(&mut self, sign_in: &SshSignIn) -> Option<AuthScheme> {
        let mut find = |what, setting| self.look_up(what, setting).as_ref().map(expose);
        let (username, host_key) =
            (find("auth.username", &sign_in.username), find("auth.host_key", &sign_in.host_key));
        let password = sign_in.password.as_ref().and_then(|password| find("auth.password", password));
        let key = sign_in.key.as_ref().and_then(|key| find("auth.key", key));
        self.login = Login::Ssh(SshCredentials { username: username?, password, key, host_key: host_key? });
        Some(AuthScheme::None)
    }

    fn resolve_oauth1(
        &mut self,
        secrets: &[Setting; 4],
        hash: OauthHash,
        realm: Option<&String>,
    ) -> Option<AuthScheme> {
        let names = ["consumer_key", "consumer_secret", "token", "token_secret"];
        let found = names.into_iter().zip(secrets);
        let found: Vec<_> =
            found.map(|(name, secret)| self.look_up(&format!("auth.{name}"), secret)).collect();
        let found: Vec<_> = found.into_iter().collect::<Option<_>>()?;
        let [consumer_key, consumer_secret, token, token_secret] = <[_; 4]>::try_from(found).ok()?;
        let realm = realm.cloned();
        let signer = OauthSigner { consumer_key, consumer_secret, token, token_secret, hash, realm };
        Some(AuthScheme::Oauth1(Box::new(signer)))
    }

    fn resolve_assertion(
        &mut self,
        assertion: &Assertion,
        client_id: &SecretString,
        token_url: &str,
    ) -> Option<AssertionSigner> {
        let key = self.look_up("auth.assertion.key", &assertion.key);
        let key_id = assertion.key_id.as_ref().map(|id| self.look_up("auth.assertion.key_id", id));
        let signer = AssertionSigner::new(assertion.algorithm, key?.expose_secret());
        let mut signer = signer.map_err(|why| self.add_problem(&format!("auth.assertion.key {why}"))).ok()?;
        let audience = assertion.audience.as_ref().map(|whom| self.look_up("auth.assertion.audience", whom));
        signer.audience = match audience {
            Some(audience) => audience?.expose_secret().to_owned(),
            None => token_url.to_owned(),
        };
        if let Some(key_id) = key_id {
            signer.key_id = Some(key_id?.expose_secret().to_owned());
        }
        client_id.expose_secret().clone_into(&mut signer.issuer);
        client_id.expose_secret().clone_into(&mut signer.subject);
        signer.claims.clone_from(&assertion.claims);
        Some(signer)
    }

    fn resolve_extras(&mut self) -> CallExtras {
        let mut headers = http::HeaderMap::new();
        for (name, parts) in &self.connector.headers {
            let what = format!("auth.headers.{name}");
            let parts: Vec<_> = parts.iter().map(|part| self.look_up(&what, part)).collect();
            let text: String = parts.iter().flatten().map(secrecy::ExposeSecret::expose_secret).collect();
            if let Some(value) = self.parse_header(&what, &text) {
                headers.insert(name.clone(), value);
            }
        }
        let identity = self.connector.certificate.as_ref().and_then(|own| {
            let certificate = self.look_up("auth.client_certificate.certificate", &own.certificate);
            let key = self.look_up("auth.client_certificate.key", &own.key);
            let identity = ClientIdentity::new(certificate?.expose_secret(), key?.expose_secret());
            identity.map_err(|why| self.add_problem(&format!("auth.client_certificate {why}"))).ok()
        });
        let query = self.look_up_all("auth.query", &self.connector.query_secrets);
        let body = self.look_up_all("auth.body", &self.connector.body_secrets);
        let (login, mut operations) = (self.login.clone(), Vec::new());
        for (name, operation) in &self.connector.operations {
            if let Some(AuthScheme::Fixed(_, value)) =
                operation.auth.as_ref().and_then(|auth| self.resolve_scheme(auth, None))
            {
                operations.push((name.clone(), value));
            }
        }
        self.problems.dedup();
        CallExtras {
            headers,
            operations,
            query,
            body,
            identity: identity.map(Arc::new),
            login,
            found: std::mem::take(&mut self.found),
        }
    }

    fn look_up_all(&mut self, what: &str, settings: &[(String, Setting)]) -> Vec<(String, SecretString)> {
        let found = settings.iter().filter_map(|(name, setting)| {
            Some((name.clone(), self.look_up(&format!("{what}.{name}"), setting)?))
        });
        found.collect()
    }

    /// Returns an absolute URL. `what` names its setting.
    fn resolve_url(&mut self, what: &str, address: &Setting, base: Option<&str>) -> Option<String> {
        let found = self.look_up(what, address)?;
        let text = found.expose_secret();
        if text.starts_with('/') {
            return Some(format!("{}{text}", base?));
        }
        self.parse_address(what, text).map(Into::into)
    }

    fn resolve_client(&mut self, client: &OauthClient, base: Option<&str>) -> Option<TokenClient> {
        let client_id = self.look_up("auth.client_id", &client.client_id);
        let secret = client.client_secret.as_ref().map(|secret| self.look_up("auth.client_secret", secret));
        let url = self.resolve_url("auth.token_url", &client.token_url, base);
        let proof = match (secret, &client.assertion) {
            (_, Some(assertion)) => {
                let signer = self.resolve_assertion(assertion, client_id.as_ref()?, url.as_ref()?);
                signer.map(|signer| ClientProof::Assertion(Box::new(signer)))
            }
            (None, None) => Some(ClientProof::Public),
            (Some(secret), None) => secret.map(|secret| ClientProof::Secret(secret, client.style)),
        };
        let parameters: Vec<_> = client
            .parameters
            .iter()
            .map(|(name, value)| {
                Some((name.clone(), self.look_up(&format!("auth.parameters.{name}"), value)?))
            })
            .collect();
        Some(TokenClient {
            url: url?,
            client_id: client_id?,
            proof: proof?,
            bearer: None,
            parameters: parameters.into_iter().collect::<Option<_>>()?,
            sends_json: client.sends_json,
            token_at: client.token_at.clone(),
            token_header: client.token_header.clone(),
        })
    }

    fn resolve_person(&mut self, person: &PersonSignIn, base: Option<&str>) -> Option<AuthScheme> {
        let client = self.resolve_client(&person.client, base);
        let authorize_url = self.resolve_url("auth.authorize_url", &person.authorize_url, base);
        let redirect_url = self.look_up("auth.redirect_url", &person.redirect_url);
        let keys = self.look_up("auth.sealing_key", &person.sealing_key).and_then(|text| {
            let keys = SealingKeys::parse(text.expose_secret());
            keys.map_err(|why| self.add_problem(&format!("auth.sealing_key {why}"))).ok()
        });
        Some(AuthScheme::Person(Box::new(PersonGrant {
            authorize_url: authorize_url?,
            authorize_parameters: person.authorize_parameters.clone(),
            client: client?,
            redirect_url: redirect_url?.expose_secret().to_owned(),
            keys: keys?,
            refresh_lasts: person.refresh_lasts,
        })))
    }

    fn parse_header(&mut self, what: &str, text: &str) -> Option<http::HeaderValue> {
        let value = to_sensitive_header(text);
        if value.is_none() {
            self.add_problem(&format!(
                "{what} has a character that headers may not have: check it for a line break"
            ));
        }
        value
    }
}

fn expose(secret: &SecretString) -> String {
    secret.expose_secret().to_owned()
}

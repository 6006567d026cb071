//! A source that is ready to receive: its secrets are loaded and its configuration is compiled.

use std::sync::{Arc, OnceLock};

use axum::http::{HeaderMap, HeaderName};
use sha2::{Digest as _, Sha256};
use syncline_base::secret::renew::Renewable;
use syncline_intake::SourceIntake;
use syncline_model::value::Value;

use super::turns::MappingLimiter;
use crate::identify::{ARRIVAL, Identifier};
use crate::source::SourceDef;
use crate::source::handshake::{HandshakeReply, HandshakeRequest, Handshakes};
use crate::verify::{Secret, Verifier, VerifyScheme};

/// A source with its verifier and identifier.
#[derive(Debug)]
pub(crate) struct SourceReceiver {
    pub(crate) source: SourceDef,
    /// Replaced when a file with secrets changes.
    pub(crate) verifier: Renewable<Verifier>,
    pub(crate) identifier: Identifier,
    pub(crate) turns: MappingLimiter,
    /// Held while a key of the sender is loaded.
    pub(crate) asking: tokio::sync::Mutex<()>,
    /// Held while a packed request is stored, since unpacked it takes more memory than it was admitted with.
    pub(crate) unpacking: tokio::sync::Mutex<()>,
    /// Set at the start if its webhooks may wait in the store.
    pub(crate) intake: OnceLock<ReceiverIntake>,
    /// Set instead if its intake was turned off while requests waited in it.
    pub(crate) former_intake: OnceLock<Arc<SourceIntake>>,
    handshakes: Handshakes,
    /// The hashes of the secrets that only answer handshakes.
    handshake_tokens: Renewable<Vec<[u8; 32]>>,
    /// Headers with credentials. They are neither mapped nor stored.
    hidden: Vec<HeaderName>,
}

/// The intake of a source on this node.
#[derive(Debug)]
pub(crate) struct ReceiverIntake {
    pub(crate) queue: Arc<SourceIntake>,
    /// True if a request may be bound to a region, so that it must be mapped before it is stored.
    pub(crate) checks_regions: bool,
}

impl SourceReceiver {
    /// Loads a source's secrets with `lookup` and compiles its configuration.
    ///
    /// # Errors
    /// Every mistake, with the name of the source.
    pub(crate) fn open(
        source: SourceDef,
        lookup: &dyn Fn(&str) -> Option<String>,
    ) -> Result<Self, Vec<String>> {
        let verifier = build_verifier(&source, lookup);
        let identifier = Identifier::compile(&source.preset.identify);
        match (verifier, identifier) {
            (Ok(verifier), Ok(identifier)) => {
                Ok(Self {
                    verifier: Renewable::new(verifier),
                    identifier,
                    turns: MappingLimiter::default(),
                    asking: tokio::sync::Mutex::default(),
                    unpacking: tokio::sync::Mutex::default(),
                    intake: OnceLock::new(),
                    former_intake: OnceLock::new(),
                    // Mistakes were reported when the source was read.
                    handshakes: Handshakes::compile(&source.preset.handshake, &mut Vec::new()),
                    handshake_tokens: Renewable::new(hash_handshake_secrets(&source, lookup)),
                    hidden: credential_headers(&source),
                    source,
                })
            }
            (verifier, identifier) => {
                let problems = [verifier.err(), identifier.err()].into_iter().flatten().flatten();
                Err(problems.map(|problem| format!("source `{}`: {problem}", source.name)).collect())
            }
        }
    }

    /// Reloads the secrets. If they cannot be used, the current ones stay in use.
    pub(crate) fn renew(&self, lookup: &dyn Fn(&str) -> Option<String>) -> Result<(), String> {
        self.verifier.replace(build_verifier(&self.source, lookup).map_err(|problems| problems.join("; "))?);
        self.handshake_tokens.replace(hash_handshake_secrets(&self.source, lookup));
        Ok(())
    }

    /// Returns the answer if the request is a handshake.
    pub(crate) fn answer_handshake(&self, asked: HandshakeRequest<'_>) -> Option<HandshakeReply> {
        if self.source.preset.handshake.is_empty() {
            return None;
        }
        self.handshakes.answer(asked, &self.verifier.get(), &self.handshake_tokens.get())
    }

    /// Returns true if an optional source is not available because none of its secrets is set.
    pub(crate) fn is_unavailable(source: &SourceDef, lookup: &dyn Fn(&str) -> Option<String>) -> bool {
        let is_there = |reference: &str| lookup(reference).is_some_and(|value| !value.is_empty());
        let mut secrets = source.secrets.iter().filter(|def| !def.is_for_handshake);
        source.optional && !secrets.any(|def| is_there(&def.reference.value))
    }

    /// Returns true if a header is read after the verification.
    pub(crate) fn needs_header(&self, name: &HeaderName) -> bool {
        !self.hidden.contains(name) || self.identifier.reads_header(name)
    }

    /// Returns the headers as a map, without credentials. The value of a repeated header is a list.
    pub(crate) fn headers(&self, headers: &HeaderMap) -> Value {
        let visible = headers.keys().filter(|name| !self.hidden.contains(name));
        Value::map(visible.map(|name| {
            let mut values = headers
                .get_all(name)
                .iter()
                .map(|value| Value::from(&*value.as_bytes().escape_ascii().to_string()));
            let first = values.next().unwrap_or_default();
            let rest: Vec<Value> = values.collect();
            let value = if rest.is_empty() { first } else { Value::list(std::iter::once(first).chain(rest)) };
            (name.as_str(), value)
        }))
    }
}

fn credential_headers(source: &SourceDef) -> Vec<HeaderName> {
    let always =
        ["authorization", "proxy-authorization", "cookie", ARRIVAL].into_iter().map(HeaderName::from_static);
    // Nobody needs a signature later, and a token must not be stored.
    let signature = source.preset.verify.signature.headers.iter().filter_map(|name| name.parse().ok());
    // Proxies repeat the address in these headers, with its token.
    let addresses = ["x-original-uri", "x-original-url", "x-forwarded-uri", "x-envoy-original-path"];
    let addresses = addresses.into_iter().filter(|_| source.preset.verify.scheme == VerifyScheme::QueryToken);
    always.chain(signature).chain(addresses.map(HeaderName::from_static)).collect()
}

/// Returns the hashes of the secrets that are there and only answer handshakes. Without them, such a question is refused.
fn hash_handshake_secrets(source: &SourceDef, lookup: &dyn Fn(&str) -> Option<String>) -> Vec<[u8; 32]> {
    let defs = source.secrets.iter().filter(|def| def.is_for_handshake);
    let values = defs.filter_map(|def| lookup(&def.reference.value).filter(|value| !value.is_empty()));
    values.map(|value| Sha256::digest(value).into()).collect()
}

fn build_verifier(
    source: &SourceDef,
    lookup: &dyn Fn(&str) -> Option<String>,
) -> Result<Verifier, Vec<String>> {
    let (secrets, problems) = load_secrets(source, lookup);
    if problems.is_empty() { Verifier::compile(&source.preset.verify, secrets) } else { Err(problems) }
}

fn load_secrets(source: &SourceDef, lookup: &dyn Fn(&str) -> Option<String>) -> (Vec<Secret>, Vec<String>) {
    let (mut secrets, mut problems) = (Vec::new(), Vec::new());
    for def in source.secrets.iter().filter(|def| !def.is_for_handshake) {
        match lookup(&def.reference.value).filter(|value| !value.is_empty()) {
            Some(value) => {
                let secret = Secret::new(&*def.id, value);
                secrets.push(match def.not_after {
                    Some(at) => secret.until(at.0),
                    None => secret,
                });
            }
            None if def.optional => {}
            None => problems.push(format!(
                "secret `{}` is not there: set {}, or mark it `optional: true` ({})",
                def.id, def.reference.value, def.reference.place
            )),
        }
    }
    if secrets.is_empty() && problems.is_empty() && source.preset.verify.scheme != VerifyScheme::None {
        problems.push("none of its secrets is set: set one of them".to_owned());
    }
    (secrets, problems)
}

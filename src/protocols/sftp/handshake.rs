//! Opens a connection by SSH: agrees on algorithms, compares the server's key with the pinned ones, and signs in.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use russh::client::{self, AuthResult, GexParams, Handle, KeyboardInteractiveAuthResponse};
use russh::keys::{
    Algorithm, EcdsaCurve, HashAlg, PrivateKeyWithHashAlg, PublicKey, PublicKeyOrCertificate,
    decode_secret_key, parse_public_key_base64,
};
use russh::{MethodKind, kex};
use syncline_connector::protocol::SshCredentials;
use tokio::net::TcpStream;

use crate::shared::files::store::FileError;

/// The time for which an idle connection is kept.
const IDLE_MAX: Duration = Duration::from_mins(1);

/// The key exchanges, the preferred first, and then the extensions that are announced with them. None uses SHA-1.
const KEY_EXCHANGES: &[kex::Name] = &[
    kex::CURVE25519,
    kex::CURVE25519_PRE_RFC_8731,
    kex::ECDH_SHA2_NISTP256,
    kex::ECDH_SHA2_NISTP384,
    kex::ECDH_SHA2_NISTP521,
    kex::DH_GEX_SHA256,
    kex::DH_G16_SHA512,
    kex::DH_G18_SHA512,
    kex::DH_G14_SHA256,
    kex::EXTENSION_SUPPORT_AS_CLIENT,
    kex::EXTENSION_OPENSSH_STRICT_KEX_AS_CLIENT,
];

/// The signatures of servers, the preferred first. None uses SHA-1.
const HOST_SIGNATURES: [Algorithm; 6] = [
    Algorithm::Ed25519,
    Algorithm::Ecdsa { curve: EcdsaCurve::NistP256 },
    Algorithm::Ecdsa { curve: EcdsaCurve::NistP384 },
    Algorithm::Ecdsa { curve: EcdsaCurve::NistP521 },
    Algorithm::Rsa { hash: Some(HashAlg::Sha512) },
    Algorithm::Rsa { hash: Some(HashAlg::Sha256) },
];

/// Compares the key of the server with the pinned ones.
pub(super) struct PinnedKey {
    expected: Vec<String>,
    /// The key that was shown, if it is another one.
    stranger: Arc<Mutex<Option<PublicKey>>>,
}

impl client::Handler for PinnedKey {
    type Error = russh::Error;

    async fn check_server_key(&mut self, shown: &PublicKeyOrCertificate) -> Result<bool, russh::Error> {
        let PublicKeyOrCertificate::PublicKey { key, .. } = shown else { return Ok(false) };
        if self.expected.contains(&to_fingerprint(key)) {
            return Ok(true);
        }
        *self.stranger.lock() = Some(key.clone());
        Ok(false)
    }
}

fn to_fingerprint(key: &PublicKey) -> String {
    key.fingerprint(HashAlg::Sha256).to_string()
}

fn can_sign(key: &PublicKey, signature: &Algorithm) -> bool {
    match signature {
        Algorithm::Rsa { .. } => key.algorithm().is_rsa(),
        other => key.algorithm() == *other,
    }
}

fn to_unsent(error: russh::Error) -> FileError {
    FileError::Unsent(match error {
        russh::Error::NoCommonAlgo { kind, theirs, .. } => format!(
            "Syncline has none of the server's algorithms ({kind:?}: {}): ask its owner for a newer one",
            theirs.join(", ").chars().take(300).collect::<String>()
        ),
        other => other.to_string(),
    })
}

/// Connects to a server that has a pinned key, and signs in.
pub(super) async fn open(
    addresses: &[SocketAddr],
    credentials: &SshCredentials,
) -> Result<Handle<PinnedKey>, FileError> {
    let mut handle = connect(addresses, &credentials.host_key).await?;
    sign_in(&mut handle, credentials).await?;
    Ok(handle)
}

/// Connects. A server shows only one of its keys, and a fingerprint does not tell which kind to ask for, so each kind is tried.
async fn connect(addresses: &[SocketAddr], host_key: &str) -> Result<Handle<PinnedKey>, FileError> {
    let parts = || host_key.split([' ', ',', '\n', '\t']);
    let keys: Vec<_> = parts().filter_map(|part| parse_public_key_base64(part).ok()).collect();
    let mut expected: Vec<_> =
        parts().filter(|part| part.starts_with("SHA256:")).map(str::to_owned).collect();
    let has_fingerprints = !expected.is_empty();
    expected.extend(keys.iter().map(to_fingerprint));
    let mut signatures = HOST_SIGNATURES.to_vec();
    signatures.sort_by_key(|signature| !keys.iter().any(|key| can_sign(key, signature)));
    let mut shown = Vec::new();
    loop {
        let stream = TcpStream::connect(addresses).await.map_err(|error| to_unsent(error.into()))?;
        let stranger = Arc::new(Mutex::new(None));
        let pinned = PinnedKey { expected: expected.clone(), stranger: stranger.clone() };
        let error = match client::connect_stream(build_config(&signatures)?, stream, pinned).await {
            Ok(handle) => return Ok(handle),
            Err(error) => error,
        };
        let count = signatures.len();
        if let Some(key) = stranger.lock().take() {
            signatures.retain(|signature| !can_sign(&key, signature));
            shown.push(to_fingerprint(&key));
        }
        if shown.is_empty() {
            return Err(to_unsent(error));
        }
        if !has_fingerprints || signatures.is_empty() || signatures.len() == count {
            return Err(FileError::Unsent(format!(
                "the server shows the key {}, which is not in `auth.host_key`: ask its owner whether the key is right, then write it there",
                shown.join(" or ")
            )));
        }
    }
}

fn build_config(signatures: &[Algorithm]) -> Result<Arc<client::Config>, FileError> {
    let mut config = client::Config::default();
    config.inactivity_timeout = Some(IDLE_MAX);
    config.nodelay = true;
    config.preferred.kex = KEY_EXCHANGES.into();
    config.preferred.key = signatures.to_vec().into();
    // The least size is that of RFC 8270. The library's own would refuse many servers.
    config.gex = GexParams::new(2048, 3072, 8192).map_err(to_unsent)?;
    Ok(Arc::new(config))
}

async fn sign_in(handle: &mut Handle<PinnedKey>, credentials: &SshCredentials) -> Result<(), FileError> {
    let SshCredentials { username, password, key, .. } = credentials;
    if let Some(key) = key {
        // Signing with RSA would leak the key by its timing (RUSTSEC-2023-0071).
        let key = decode_secret_key(key, None).ok().filter(|key| !key.algorithm().is_rsa()).ok_or_else(|| {
            FileError::Unauthorized("`auth.key` cannot be used: it takes an Ed25519 or ECDSA key in OpenSSH's format, without a passphrase".to_owned())
        })?;
        let key = PrivateKeyWithHashAlg::new(Arc::new(key), None);
        if handle.authenticate_publickey(username, key).await.map_err(to_unsent)?.success() {
            return Ok(());
        }
    }
    let Some(password) = password else {
        return Err(FileError::Unauthorized("the server refuses the user or the key".to_owned()));
    };
    let is_accepted = match handle.authenticate_password(username, password).await.map_err(to_unsent)? {
        AuthResult::Success => true,
        AuthResult::Failure { remaining_methods, .. } => {
            remaining_methods.contains(&MethodKind::KeyboardInteractive)
                && answer_prompts(handle, username, password).await?
        }
    };
    if is_accepted {
        return Ok(());
    }
    let secrets = if key.is_some() { "the key and the password" } else { "the password" };
    Err(FileError::Unauthorized(format!("the server refuses the user or {secrets}")))
}

/// Signs in by keyboard-interactive (RFC 4256), and returns true if the server accepts. Only one hidden prompt gets the password.
async fn answer_prompts(
    handle: &mut Handle<PinnedKey>,
    username: &str,
    password: &str,
) -> Result<bool, FileError> {
    let mut password = Some(password.to_owned());
    let mut reply = handle.authenticate_keyboard_interactive_start(username, None).await;
    loop {
        let answers = match reply.map_err(to_unsent)? {
            KeyboardInteractiveAuthResponse::Success => return Ok(true),
            KeyboardInteractiveAuthResponse::Failure { .. } => return Ok(false),
            KeyboardInteractiveAuthResponse::InfoRequest { prompts, .. } => match &prompts[..] {
                [] => Vec::new(),
                [prompt] if !prompt.echo && password.is_some() => password.take().into_iter().collect(),
                _ => {
                    return Err(FileError::Unauthorized(
                        "the server refuses the password, or asks for more, such as a one-time code: check `auth.password`, or sign in with `auth.key`".to_owned(),
                    ));
                }
            },
        };
        reply = handle.authenticate_keyboard_interactive_respond(answers).await;
    }
}

//! The cryptography of TLS, and the certificate authorities that its clients trust.
//!
//! With `SSL_CERT_FILE` set, the TLS libraries load that file instead of the machine's authorities (rustls-native-certs 0.8). Every client adds
//! those again from here, so that an own authority does not cut off all public servers. `SSL_CERT_DIR` replaces them, as it does in OpenSSL.

use std::path::Path;
use std::sync::LazyLock;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use rustls::RootCertStore;
use rustls::pki_types::CertificateDer;
use rustls_native_certs::load_certs_from_paths;

/// Returns the cryptography of all TLS connections.
#[doc(hidden)]
#[expect(
    deprecated,
    reason = "ring has no post-quantum key exchange, but the provider that has one needs more than a C compiler"
)]
pub fn build_provider() -> rustls::crypto::CryptoProvider {
    rustls::crypto::ring::default_provider()
}

/// Makes that cryptography the one of libraries that take none from us, unless the process has chosen another.
#[doc(hidden)]
pub fn install_provider() {
    let _ = build_provider().install_default();
}

/// The folders in which Debian, Alpine and SUSE, and Red Hat keep their authorities.
const MACHINE_FOLDERS: [&str; 2] = ["/etc/ssl/certs", "/etc/pki/tls/certs"];

/// Returns the machine's authorities if `SSL_CERT_FILE` hides them from the TLS libraries, and otherwise none. They are read once.
pub fn list_hidden_roots() -> &'static [CertificateDer<'static>] {
    static ROOTS: LazyLock<Vec<CertificateDer<'static>>> = LazyLock::new(load_hidden_roots);
    &ROOTS
}

/// Returns [`list_hidden_roots`] in PEM.
pub fn encode_hidden_roots() -> Vec<u8> {
    let encode =
        |root| format!("-----BEGIN CERTIFICATE-----\n{}\n-----END CERTIFICATE-----\n", STANDARD.encode(root));
    list_hidden_roots().iter().flat_map(|root| encode(root).into_bytes()).collect()
}

fn load_hidden_roots() -> Vec<CertificateDer<'static>> {
    let read = |name| std::env::var_os(name).filter(|path| !path.is_empty());
    let (Some(own), None) = (read("SSL_CERT_FILE"), read("SSL_CERT_DIR")) else { return Vec::new() };
    // A file without a certificate is a mistake, which the clients report only while they have no authority at all.
    if load_certs_from_paths(Some(Path::new(&own)), None).certs.is_empty() {
        return Vec::new();
    }
    let load = |folder| load_certs_from_paths(None, Some(Path::new(folder))).certs;
    // The libraries skip an unusable certificate of the machine, but fail at one that they are given.
    let is_usable = |root: &CertificateDer<'_>| RootCertStore::empty().add(root.clone()).is_ok();
    let mut roots: Vec<_> = MACHINE_FOLDERS.into_iter().flat_map(load).filter(is_usable).collect();
    roots.sort_unstable_by(|one, other| one.as_ref().cmp(other.as_ref()));
    roots.dedup();
    roots
}

//! Mutual TLS 1.3 between nodes, with the cluster's own authority. The certificate files may be replaced at any time.
//!
//! Node `n1` of cluster `prod` presents a certificate with the DNS name `n1.prod`, signed by an authority in the `ca` file, for
//! both client and server use (or with no extended key usage). The caller checks the certificate against the name of the node it
//! wants to reach; the other side checks it against the name in the caller's hello. Names must match exactly: one label for the
//! node, no wildcards. DNS names are used because every authority issues them and the TLS library itself compares them.
//!
//! Sessions are not resumed: each connection presents its certificate again, so replaced and expired ones are refused.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use rustls::client::{Resumption, verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::{self, PemObject};
use rustls::pki_types::{CertificateDer, DnsName, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::{NoServerSessionStorage, ParsedCertificate, WebPkiClientVerifier};
use rustls::time_provider::TimeProvider;
use rustls::{CertificateError, ClientConfig, RootCertStore, ServerConfig};
use syncline_base::clock::SharedClock;
use syncline_model::id::NodeId;
use tokio_rustls::{TlsAcceptor, TlsConnector};

/// The paths of a node's certificate, its key and the cluster's authorities, all in PEM.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TlsFiles {
    /// Trusted authorities. List both while one replaces the other.
    pub ca: PathBuf,
    /// The node's certificate, followed by the intermediate ones.
    pub cert: PathBuf,
    /// The certificate's private key, not encrypted.
    pub key: PathBuf,
}

/// The reasons why certificate files cannot be used. The former ones stay in use.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TlsError {
    /// A file is missing or has the wrong content.
    #[error("the transport's {what} in {}: {problem}", path.display())]
    File {
        /// The expected content.
        what: &'static str,
        /// The file.
        path: PathBuf,
        /// The problem and the fix.
        problem: String,
    },
    /// A certificate cannot contain the name.
    #[error(
        "the {what} `{name}` cannot be in a certificate: use lower-case letters, digits and hyphens{}",
        if *what == "cluster" { ", in labels separated by dots" } else { "" }
    )]
    Name {
        /// `node` or `cluster`.
        what: &'static str,
        /// The name.
        name: String,
    },
}

/// Returns the DNS name in the certificate of `node`.
///
/// # Errors
/// If the name of the node or the cluster cannot be part of a DNS name.
pub fn certificate_name(node: &NodeId, cluster: &str) -> Result<String, TlsError> {
    let is_label = |label: &str| {
        let plain = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
        label.bytes().all(plain) && !label.is_empty() && !label.starts_with('-') && !label.ends_with('-')
    };
    let name_error = |what, name: &str| TlsError::Name { what, name: name.to_owned() };
    if !is_label(&node.0) {
        return Err(name_error("node", &node.0));
    }
    let name = format!("{node}.{cluster}");
    let fits = cluster.split('.').all(is_label) && DnsName::try_from(name.as_str()).is_ok();
    if fits { Ok(name) } else { Err(name_error("cluster", cluster)) }
}

/// The node's certificate and authorities, as last read.
#[derive(Debug)]
pub(super) struct NodeTlsIdentity {
    files: TlsFiles,
    /// The name that the node's own certificate must contain.
    name: String,
    clock: SharedClock,
    loaded: Mutex<LoadedTls>,
}

/// The TLS configuration made from one reading of the files.
#[derive(Clone)]
struct LoadedTls {
    /// The contents of the three files, to detect changes.
    bytes: [Vec<u8>; 3],
    client: Arc<ClientConfig>,
    server: Arc<ServerConfig>,
}

impl std::fmt::Debug for LoadedTls {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Loaded") // it holds a private key
    }
}

impl NodeTlsIdentity {
    /// Reads the files. Checks the node's own certificate as its peers will.
    pub(super) fn load(
        files: TlsFiles,
        node: &NodeId,
        cluster: &str,
        clock: SharedClock,
    ) -> Result<Self, TlsError> {
        let name = certificate_name(node, cluster)?;
        let loaded = Mutex::new(build_configs(&files, &name, &clock, read_files(&files)?)?);
        Ok(Self { files, name, clock, loaded })
    }

    /// Reads the files again. Returns true if they have changed. On an error the former ones stay in use.
    pub(super) fn reload(&self) -> Result<bool, TlsError> {
        let bytes = read_files(&self.files)?;
        if self.current().bytes == bytes {
            return Ok(false);
        }
        let fresh = build_configs(&self.files, &self.name, &self.clock, bytes)?;
        *self.loaded.lock() = fresh;
        Ok(true)
    }

    pub(super) fn acceptor(&self) -> TlsAcceptor {
        TlsAcceptor::from(self.current().server)
    }

    pub(super) fn connector(&self) -> TlsConnector {
        TlsConnector::from(self.current().client)
    }

    fn current(&self) -> LoadedTls {
        self.loaded.lock().clone()
    }
}

/// Checks that `certificate` was issued to `name` alone.
pub(super) fn check_name(certificate: &CertificateDer<'_>, name: &str) -> Result<(), String> {
    let parsed = ParsedCertificate::try_from(certificate).map_err(|error| error.to_string())?;
    let is_for = |name: String| {
        let name = ServerName::try_from(name).map_err(|error| error.to_string())?;
        verify_server_name(&parsed, &name).map_err(|error| describe_tls_error(&error))
    };
    is_for(name.to_owned())?;
    // No node can be called `_`, so a certificate valid for that name has a wildcard: its holder could pretend to be any node.
    let cluster = name.split_once('.').map_or("", |(_node, cluster)| cluster);
    match is_for(format!("_.{cluster}")) {
        Err(_) => Ok(()),
        Ok(()) => Err(format!("its certificate is for any node, `*.{cluster}`; issue one to `{name}` alone")),
    }
}

/// Explains a TLS error in plain words.
pub(super) fn describe_tls_error(error: &rustls::Error) -> String {
    match error {
        rustls::Error::InvalidCertificate(CertificateError::NotValidForNameContext {
            expected,
            presented,
        }) => {
            // The library shows each as `DnsName("n1.prod")`.
            let bare = |name: &String| {
                name.trim_start_matches("DnsName(").trim_end_matches(')').trim_matches('"').to_owned()
            };
            let presented = presented.iter().map(bare).collect::<Vec<_>>().join(", ");
            format!("the certificate names [{presented}], not `{}`", expected.to_str())
        }
        rustls::Error::InvalidCertificate(CertificateError::UnknownIssuer) => {
            "the certificate is signed by an authority that is not in the ca file".to_owned()
        }
        rustls::Error::InvalidCertificate(
            CertificateError::ExpiredContext { .. } | CertificateError::Expired,
        ) => "the certificate has expired".to_owned(),
        rustls::Error::InvalidCertificate(
            CertificateError::NotValidYetContext { .. } | CertificateError::NotValidYet,
        ) => "the certificate is not valid yet; compare the clocks".to_owned(),
        rustls::Error::NoCertificatesPresented => "it shows no certificate".to_owned(),
        rustls::Error::AlertReceived(alert) => {
            format!("it does not take this node's certificate, or speaks another TLS: alert {alert:?}")
        }
        other => other.to_string(),
    }
}

fn read_files(files: &TlsFiles) -> Result<[Vec<u8>; 3], TlsError> {
    let read = |what, path: &Path| {
        std::fs::read(path).map_err(|error: io::Error| {
            file_error(what, path, format!("cannot be read: {error}; check the path and who may read it"))
        })
    };
    Ok([read("authorities", &files.ca)?, read("certificate", &files.cert)?, read("key", &files.key)?])
}

fn file_error(what: &'static str, path: &Path, problem: String) -> TlsError {
    TlsError::File { what, path: path.to_owned(), problem }
}

fn build_configs(
    files: &TlsFiles,
    name: &str,
    clock: &SharedClock,
    bytes: [Vec<u8>; 3],
) -> Result<LoadedTls, TlsError> {
    let of_ca = |problem: String| file_error("authorities", &files.ca, problem);
    let of_cert = |problem: String| file_error("certificate", &files.cert, problem);
    let of_key = |problem: String| file_error("key", &files.key, problem);

    let mut roots = RootCertStore::empty();
    for certificate in parse_certificates(&bytes[0]).map_err(of_ca)? {
        roots.add(certificate).map_err(|error| of_ca(format!("{error}; have a new one issued")))?;
    }
    let chain = parse_certificates(&bytes[1]).map_err(of_cert)?;
    let key = PrivateKeyDer::from_pem_slice(&bytes[2])
        .map_err(|error| of_key(describe_pem_error(&error, "PRIVATE KEY")))?;
    let provider = Arc::new(syncline_base::trust::build_provider());
    check_own(&chain, &roots, name, &provider, clock).map_err(of_cert)?;

    let roots = Arc::new(roots);
    let time = Arc::new(NodeTime(clock.clone()));
    let verifier = WebPkiClientVerifier::builder_with_provider(roots.clone(), provider.clone())
        .build()
        .map_err(|error| of_ca(error.to_string()))?;
    let unusable = |error: rustls::Error| match error {
        rustls::Error::InconsistentKeys(_) => of_key(format!(
            "does not belong to the certificate in {}; replace both, and the new pair is used",
            files.cert.display()
        )),
        other => of_key(format!("cannot be used: {other}; use an RSA, ECDSA or Ed25519 key")),
    };
    let mut server = ServerConfig::builder_with_details(provider.clone(), time.clone())
        .with_protocol_versions(&[&rustls::version::TLS13])
        .expect("ring has the suites of TLS 1.3")
        .with_client_cert_verifier(verifier)
        .with_single_cert(chain.clone(), key.clone_key())
        .map_err(unusable)?;
    server.session_storage = Arc::new(NoServerSessionStorage {});
    server.send_tls13_tickets = 0;
    let mut client = ClientConfig::builder_with_details(provider, time)
        .with_protocol_versions(&[&rustls::version::TLS13])
        .expect("ring has the suites of TLS 1.3")
        .with_root_certificates(roots)
        .with_client_auth_cert(chain, key)
        .map_err(unusable)?;
    client.resumption = Resumption::disabled();
    Ok(LoadedTls { bytes, client: Arc::new(client), server: Arc::new(server) })
}

/// Checks the node's own certificate as its peers will, so that a mistake shows up here, where it can be fixed.
fn check_own(
    chain: &[CertificateDer<'_>],
    roots: &RootCertStore,
    name: &str,
    provider: &CryptoProvider,
    clock: &SharedClock,
) -> Result<(), String> {
    let (own, between) = chain.split_first().expect("a chain that was read is not empty");
    let parsed =
        ParsedCertificate::try_from(own).map_err(|error| format!("{error}; have a new one issued"))?;
    let algorithms = provider.signature_verification_algorithms.all;
    verify_server_cert_signed_by_trust_anchor(&parsed, roots, between, unix_time(clock), algorithms)
        .map_err(|error| {
            format!("peers would refuse it: {}; have a new one issued", describe_tls_error(&error))
        })?;
    check_name(own, name).map_err(|why| format!("{why}; have it issued to `{name}`"))
}

fn parse_certificates(pem: &[u8]) -> Result<Vec<CertificateDer<'static>>, String> {
    let read: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem).collect();
    match read {
        Ok(chain) if chain.is_empty() => Err(describe_pem_error(&pem::Error::NoItemsFound, "CERTIFICATE")),
        Ok(chain) => Ok(chain),
        Err(error) => Err(describe_pem_error(&error, "CERTIFICATE")),
    }
}

fn describe_pem_error(error: &pem::Error, wanted: &str) -> String {
    match error {
        pem::Error::NoItemsFound => {
            format!("holds no plain PEM block `BEGIN {wanted}`; name a file that has one")
        }
        other => format!("is not valid PEM: {other}; write the file again"),
    }
}

/// The node's clock, for the validity of certificates.
#[derive(Debug)]
struct NodeTime(SharedClock);

impl TimeProvider for NodeTime {
    fn current_time(&self) -> Option<UnixTime> {
        Some(unix_time(&self.0))
    }
}

fn unix_time(clock: &SharedClock) -> UnixTime {
    UnixTime::since_unix_epoch(Duration::from_millis(u64::try_from(clock.now().0).unwrap_or(0)))
}

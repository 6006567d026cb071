//! TLS 1.2 and 1.3 with PEM files; ALPN selects HTTP/2 or HTTP/1.1.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use rustls::ServerConfig;
use rustls::pki_types::pem::{self, PemObject as _};
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio_rustls::TlsAcceptor;

use super::Error;
use crate::secret::renew::{Renewable, Renewal};

const CERT: &str = "http.tls.cert";
const KEY: &str = "http.tls.key";

/// The server's certificate and private key.
#[derive(Debug)]
pub(super) struct HttpCertificate {
    cert: PathBuf,
    key: PathBuf,
    config: Renewable<ServerConfig>,
}

impl HttpCertificate {
    /// Reads the certificate chain and the private key.
    ///
    /// # Errors
    /// If a file cannot be read or is invalid, or if the key does not belong to the certificate.
    pub(super) fn load(cert: &Path, key: &Path) -> Result<Self, Error> {
        let config = Renewable::new(build_config(cert, key)?);
        Ok(Self { cert: cert.to_owned(), key: key.to_owned(), config })
    }

    /// Returns the acceptor for the next connection, with the current certificate.
    pub(super) fn acceptor(&self) -> TlsAcceptor {
        TlsAcceptor::from(self.config.share())
    }

    /// Returns a renewal that uses replaced files for new connections. Open connections are not affected.
    pub(super) fn renewal(self: &Arc<Self>) -> Renewal {
        Renewal::new("http.tls", vec![self.cert.clone(), self.key.clone()], self, |own| {
            own.config.replace(build_config(&own.cert, &own.key).map_err(|error| error.to_string())?);
            Ok(())
        })
    }
}

fn build_config(cert: &Path, key: &Path) -> Result<ServerConfig, Error> {
    let chain = read_chain(cert)?;
    let private = read_key(key)?;
    let mut config = ServerConfig::builder_with_provider(Arc::new(crate::trust::build_provider()))
        .with_safe_default_protocol_versions()
        .expect("ring has the suites of TLS 1.2 and 1.3")
        .with_no_client_auth()
        .with_single_cert(chain, private)
        .map_err(|error| certificate_error(cert, key, &error))?;
    config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
    Ok(config)
}

fn read_chain(path: &Path) -> Result<Vec<CertificateDer<'static>>, Error> {
    let wrong = |error| pem_error(CERT, path, &error, "CERTIFICATE");
    let read = CertificateDer::pem_file_iter(path).map_err(wrong)?;
    let chain = read.collect::<Result<Vec<_>, _>>().map_err(wrong)?;
    if chain.is_empty() { Err(wrong(pem::Error::NoItemsFound)) } else { Ok(chain) }
}

fn read_key(path: &Path) -> Result<PrivateKeyDer<'static>, Error> {
    PrivateKeyDer::from_pem_file(path).map_err(|error| {
        let is_encrypted = std::fs::read_to_string(path).is_ok_and(|text| text.contains("ENCRYPTED"));
        if is_encrypted {
            let problem =
                "the private key is encrypted; decrypt it, e.g. with `openssl pkey -in FILE -out FILE`";
            return Error::Pem { key: KEY, path: path.to_owned(), problem: problem.to_owned() };
        }
        pem_error(KEY, path, &error, "PRIVATE KEY")
    })
}

fn pem_error(key: &'static str, path: &Path, error: &pem::Error, wanted: &str) -> Error {
    let problem = match error {
        pem::Error::Io(error) => {
            format!("the file cannot be read: {error}; check the path and who may read it")
        }
        pem::Error::NoItemsFound => {
            format!("the file holds no PEM block `BEGIN {wanted}`; name a PEM file that has one")
        }
        other => format!("the file is not valid PEM: {other}; write the file again"),
    };
    Error::Pem { key, path: path.to_owned(), problem }
}

fn certificate_error(cert: &Path, key: &Path, error: &rustls::Error) -> Error {
    match error {
        rustls::Error::InconsistentKeys(_) => Error::Pem {
            key: KEY,
            path: key.to_owned(),
            problem: format!(
                "the key does not belong to the certificate in {}; set both to the same pair, with the server's certificate first in the chain",
                cert.display()
            ),
        },
        rustls::Error::InvalidCertificate(problem) => Error::Pem {
            key: CERT,
            path: cert.to_owned(),
            problem: format!("the certificate cannot be used: {problem}; have a new one issued"),
        },
        other => Error::Pem {
            key: KEY,
            path: key.to_owned(),
            problem: format!("the key cannot be used: {other}; use an RSA, ECDSA or Ed25519 key"),
        },
    }
}

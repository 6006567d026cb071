//! The secrets of a cluster, and the authority that issues its certificates.

use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair,
    KeyUsagePurpose,
};
use ring::rand::{SecureRandom as _, SystemRandom};
use rustls::RootCertStore;
use rustls::client::verify_server_cert_signed_by_trust_anchor;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, UnixTime};
use rustls::server::ParsedCertificate;
use syncline_base::clock::{Clock as _, SystemClock};

use super::nodes::PlannedNode;
use crate::cli::CliError;

/// The certificates end on 1 January, this many years from now.
const YEARS_VALID: i32 = 10;

/// A certificate and its key in PEM, each with the name of its file.
pub(super) type CertificateFiles = [(&'static str, String); 2];

pub(super) fn to_internal(error: impl std::fmt::Display) -> CliError {
    CliError::internal(format!("cannot make the keys: {error}"))
}

pub(super) fn make_secret() -> Result<[u8; 32], CliError> {
    let mut bytes = [0; 32];
    SystemRandom::new().fill(&mut bytes).map(|()| bytes).map_err(to_internal)
}

fn draft_certificate(subject: &str, names: Vec<String>) -> Result<CertificateParams, CliError> {
    let year: i32 = format!("{:.4}", SystemClock.now().to_string()).parse().map_err(to_internal)?;
    let mut params = CertificateParams::new(names).map_err(to_internal)?;
    params.distinguished_name.push(DnType::CommonName, subject);
    params.not_after = rcgen::date_time_ymd(year + YEARS_VALID, 1, 1);
    Ok(params)
}

/// The certificate authority of a cluster. Its subject follows from the cluster's name, so that its key is enough to issue further
/// certificates. The subject must therefore stay as released.
pub(super) struct ClusterAuthority {
    cluster: String,
    issuer: Issuer<'static, KeyPair>,
    /// The authority's certificate in PEM, possibly among others.
    pub(super) certificate: String,
}

impl ClusterAuthority {
    fn draft(cluster: &str) -> Result<CertificateParams, CliError> {
        let mut params = draft_certificate(&format!("{cluster} authority"), Vec::new())?;
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign];
        Ok(params)
    }

    /// Returns a new authority, and its key in PEM.
    pub(super) fn create(cluster: &str) -> Result<(Self, String), CliError> {
        let (params, key) = (Self::draft(cluster)?, KeyPair::generate().map_err(to_internal)?);
        let (certificate, pem) = (params.self_signed(&key).map_err(to_internal)?.pem(), key.serialize_pem());
        Ok((Self { cluster: cluster.to_owned(), issuer: Issuer::new(params, key), certificate }, pem))
    }

    /// Returns the authority with this key, or `None` if nodes that trust `certificate` would refuse what it issues.
    pub(super) fn open(cluster: &str, certificate: String, key: &str) -> Option<Self> {
        let issuer = Issuer::new(Self::draft(cluster).ok()?, KeyPair::from_pem(key).ok()?);
        let authority = Self { cluster: cluster.to_owned(), issuer, certificate };
        let [(_, sample), _] = authority.issue("sample", Vec::new()).ok()?;
        let sample = CertificateDer::from_pem_slice(sample.as_bytes()).ok()?;
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(
            CertificateDer::pem_slice_iter(authority.certificate.as_bytes()).flatten(),
        );
        let algorithms = syncline_base::trust::build_provider().signature_verification_algorithms.all;
        let parsed = ParsedCertificate::try_from(&sample).ok()?;
        verify_server_cert_signed_by_trust_anchor(&parsed, &roots, &[], UnixTime::now(), algorithms).ok()?;
        Some(authority)
    }

    /// Issues a node's certificate: with its name for other nodes, its address for Prometheus, and its host name for people.
    pub(super) fn issue_for_node(&self, node: &PlannedNode) -> Result<CertificateFiles, CliError> {
        let name = format!("{}.{}", node.name, self.cluster);
        let names = [name.clone(), node.http.ip().to_string()].into_iter().chain(node.host.clone());
        self.issue(&name, names.collect())
    }

    /// Issues a certificate for a server and client with these DNS names and IP addresses.
    pub(super) fn issue(&self, subject: &str, names: Vec<String>) -> Result<CertificateFiles, CliError> {
        let mut params = draft_certificate(subject, names)?;
        params.extended_key_usages =
            vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
        params.use_authority_key_identifier_extension = true;
        let key = KeyPair::generate().map_err(to_internal)?;
        let certificate = params.signed_by(&key, &self.issuer).map_err(to_internal)?;
        Ok([("cert.pem", certificate.pem()), ("key.pem", key.serialize_pem())])
    }
}

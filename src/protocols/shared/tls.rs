//! The settings of TLS for the clients that take them from us.

use std::sync::Arc;

use rustls::ClientConfig;
use rustls_platform_verifier::Verifier;
use syncline_base::trust::{build_provider, list_hidden_roots};

/// Returns settings that trust the machine's authorities and those of `SSL_CERT_FILE`.
pub(crate) fn build_tls_config() -> Result<ClientConfig, rustls::Error> {
    let builder = ClientConfig::builder_with_provider(Arc::new(build_provider()))
        .with_safe_default_protocol_versions()?;
    let roots = list_hidden_roots().iter().cloned();
    let verifier = Verifier::new_with_extra_roots(roots, builder.crypto_provider().clone())?;
    Ok(builder.dangerous().with_custom_certificate_verifier(Arc::new(verifier)).with_no_client_auth())
}

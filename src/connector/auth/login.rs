//! The credentials with which a protocol other than HTTP signs in.

use std::fmt;

/// The credentials for a connection. One that was opened with an equal login can be used again.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Login {
    /// No credentials.
    #[default]
    None,
    /// Of the scheme `basic`.
    Password {
        /// The user name.
        username: String,
        /// The password.
        password: String,
        /// The SASL mechanism, e.g. `SCRAM-SHA-512`, if the connector names one.
        mechanism: Option<&'static str>,
    },
    /// Of `bearer` and the schemes of OAuth 2.0.
    Token(String),
    /// Of `aws_sigv4`.
    Aws(AwsKeys),
    /// Of `ssh`.
    Ssh(SshCredentials),
}

/// The keys with which requests to AWS are signed.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct AwsKeys {
    /// The id of the key.
    pub access_key: String,
    /// The key.
    pub secret_key: String,
    /// The session token of temporary credentials.
    pub session_token: Option<String>,
    /// The region, e.g. `eu-central-1`.
    pub region: String,
}

/// The credentials for a server that speaks SSH.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct SshCredentials {
    /// The user name.
    pub username: String,
    /// The password.
    pub password: Option<String>,
    /// The private key, in OpenSSH's format.
    pub key: Option<String>,
    /// Fingerprints or whole keys of the server, separated by spaces.
    pub host_key: String,
}

/// Omits the credentials.
impl fmt::Debug for Login {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Login")
    }
}

/// Omits the credentials.
impl fmt::Debug for AwsKeys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("AwsKeys")
    }
}

/// Omits the credentials.
impl fmt::Debug for SshCredentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SshCredentials")
    }
}

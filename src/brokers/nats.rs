//! NATS JetStream.

mod position;
mod publisher;
mod subscription;

pub use publisher::StreamPublisher;
pub use subscription::StreamSubscription;

use std::fmt::Display;
use std::net::SocketAddr;
use std::time::Duration;

use async_nats::{Client, ConnectErrorKind, ConnectOptions};
use rustls::ClientConfig;
use rustls_platform_verifier::BuilderVerifierExt as _;
use secrecy::ExposeSecret as _;

use crate::Error;
use crate::log::{ClusterAddress, ClusterLogin};

/// Time in which a connection must be ready.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// Time between two signs of life.
const PING: Duration = Duration::from_secs(5);

/// The header by which a stream recognises a repeated message.
const NATS_MESSAGE_ID: &str = "Nats-Msg-Id";

/// Signs in to the first server that answers.
async fn connect(address: &ClusterAddress, purpose: &str) -> Result<Client, Error> {
    let mut failure = Error::Unreachable("the server has no address".to_owned());
    for server in &address.servers {
        for socket in &server.sockets {
            match connect_to(address, &server.host, *socket, purpose).await {
                Err(error @ Error::Unreachable(_)) => failure = error,
                other => return other,
            }
        }
    }
    Err(failure)
}

async fn connect_to(
    address: &ClusterAddress,
    host: &str,
    socket: SocketAddr,
    purpose: &str,
) -> Result<Client, Error> {
    // Only the address that was checked is called, and none that the server names.
    let mut options = ConnectOptions::new()
        .name(format!("syncline: {purpose}"))
        .ignore_discovered_servers()
        .max_reconnects(1)
        .connection_timeout(CONNECT_TIMEOUT)
        .ping_interval(PING);
    if address.is_encrypted {
        let config = ClientConfig::builder().with_platform_verifier().map_err(to_unreachable)?;
        options =
            options.require_tls(true).tls_server_name(host).tls_client_config(config.with_no_client_auth());
    }
    options = match &address.login {
        ClusterLogin::Anonymous => options,
        ClusterLogin::Password { username, password, .. } => {
            options.user_and_password(username.clone(), password.expose_secret().to_owned())
        }
        ClusterLogin::Token(token) => options.token(token.expose_secret().to_owned()),
    };
    Box::pin(options.connect(format!("nats://{socket}"))).await.map_err(|error| match error.kind() {
        ConnectErrorKind::Authentication | ConnectErrorKind::AuthorizationViolation => {
            Error::Credentials(error.to_string())
        }
        _ => to_unreachable(error),
    })
}

fn to_unreachable(error: impl Display) -> Error {
    Error::Unreachable(error.to_string())
}

fn to_lost(error: impl Display) -> Error {
    Error::Lost(error.to_string())
}

//! Ports and HTTP clients.

use std::net::{Ipv4Addr, SocketAddr, UdpSocket};
use std::ops::Range;
use std::sync::{LazyLock, Mutex};

use tokio::net::TcpSocket;

use super::PATIENCE;

/// Ports below those that the system hands out by itself, and below those of the tests' Redis servers.
const PORTS: Range<u16> = 2_600..3_000;

/// A port is reserved by holding the UDP port that is this much higher. Unlike a lock file, that leaves nothing behind.
const LOCK_OFFSET: u16 = 1_000;

/// Returns a loopback address that is free for TCP and UDP. No other test, in any process, gets it while this process lives,
/// so a server can bind it later, and again after a kill.
pub(crate) fn reserve_address() -> SocketAddr {
    static LOCKS: Mutex<Vec<UdpSocket>> = Mutex::new(Vec::new());
    let reserve = |port: u16| -> std::io::Result<SocketAddr> {
        let lock = UdpSocket::bind((Ipv4Addr::LOCALHOST, port + LOCK_OFFSET))?;
        let address = SocketAddr::from((Ipv4Addr::LOCALHOST, port));
        // The probe does not listen: a child of another thread may hold a copy of it for a moment.
        let probe = TcpSocket::new_v4()?;
        probe.set_reuseaddr(true)?;
        probe.bind(address)?;
        UdpSocket::bind(address)?;
        LOCKS.lock().unwrap().push(lock);
        Ok(address)
    };
    PORTS.into_iter().find_map(|port| reserve(port).ok()).expect("a port is free")
}

/// Returns a URL at which nothing listens.
pub(crate) fn nowhere() -> String {
    static ADDRESS: LazyLock<SocketAddr> = LazyLock::new(reserve_address);
    format!("http://{}", *ADDRESS)
}

/// Returns a client with connections of its own.
pub(crate) fn client() -> reqwest::Client {
    client_builder().build().unwrap()
}

/// Returns a builder that ignores the machine's proxy and certificates. Loading those costs more than most requests.
pub(crate) fn client_builder() -> reqwest::ClientBuilder {
    // Installing a provider twice fails harmlessly: the first one stays.
    syncline_base::trust::install_provider();
    reqwest::Client::builder().no_proxy().tls_certs_only([]).timeout(PATIENCE)
}

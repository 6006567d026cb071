//! Mutual TLS over TCP: which peers are accepted, the errors for those that are not, and certificate rotation
//! while nodes run.

use std::sync::Arc;

use rustls::pki_types::ServerName;
use syncline_base::clock::Clock;
use syncline_cluster::transport::{Error, HandshakeRefusal, Network, Peer, StartError, Tcp};
use syncline_model::id::NodeId;
use syncline_model::time::Timestamp;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

use super::strangers::{hello, read_refusal};
use super::world::{Node, Plan, SECOND, plan, refusal, until};
use crate::authority::{Authority, CertificateDirectory, client};

fn with(name: &str, place: &CertificateDirectory) -> Plan {
    Plan { tls: Some(place.files()), ..plan(name) }
}

async fn start(name: &str, place: &CertificateDirectory) -> Node {
    with(name, place).start(Arc::new(Tcp)).await
}

async fn fails(name: &str, place: &CertificateDirectory) -> String {
    with(name, place).try_start(Arc::new(Tcp)).await.map(|_| ()).unwrap_err().to_string()
}

/// A clock fixed at one instant.
#[derive(Debug)]
struct FrozenClock(&'static str);

impl Clock for FrozenClock {
    fn now(&self) -> Timestamp {
        Timestamp::parse(self.0).unwrap()
    }
}

#[tokio::test]
async fn three_nodes_of_one_authority_answer_each_other() {
    let ca = Authority::new("prod");
    let places = ["n1", "n2", "n3"].map(|name| ca.files(name));
    let nodes = [start("n1", &places[0]).await, start("n2", &places[1]).await, start("n3", &places[2]).await];
    for from in &nodes {
        for to in nodes.iter().filter(|to| to.peer != from.peer) {
            let answer = from.ask(to, "hello").await.unwrap();
            assert_eq!(answer, format!("{} < {}: hello", to.peer.node, from.peer.node));
        }
    }
}

#[tokio::test]
async fn a_node_of_another_authority_is_refused_on_both_sides() {
    let (ca, other) = (Authority::new("prod"), Authority::new("other"));
    let (place, foreign) = (ca.files("n1"), other.files("n2"));
    let (one, two) = (start("n1", &place).await, start("n2", &foreign).await);
    let (kind, why) = refusal(one.ask(&two, "x").await);
    assert_eq!(kind, HandshakeRefusal::Certificate);
    assert!(why.contains("authority that is not in the ca file"), "{why}");

    // The foreign node now trusts us, but we do not trust it, so it gets our refusal.
    foreign.write("ca.pem", &(other.pem() + &ca.pem()));
    assert!(two.transport.reload().unwrap());
    let (kind, why) = refusal(two.ask(&one, "x").await);
    assert_eq!(kind, HandshakeRefusal::Certificate);
    assert!(why.contains("UnknownCA"), "{why}");
    until(|| one.transport.stats().refused == 1).await;
}

#[tokio::test]
async fn a_node_of_another_cluster_is_refused_by_name() {
    let ca = Authority::new("both");
    let (place, test) = (ca.files("n1"), CertificateDirectory::new(&ca.pem(), &ca.issue("n2.test")));
    let one = start("n1", &place).await;
    let two = with("n2", &test).with(|config| config.cluster = "test".to_owned()).start(Arc::new(Tcp)).await;
    let (kind, why) = refusal(one.ask(&two, "x").await);
    assert_eq!(kind, HandshakeRefusal::Certificate);
    assert!(why.contains("n2.test") && why.contains("`n2.prod`"), "{why}");
}

#[tokio::test]
async fn an_expired_certificate_is_refused_on_both_sides() {
    let ca = Authority::new("prod");
    let old = CertificateDirectory::new(&ca.pem(), &ca.issue_until("n1.prod", 2030));
    let good = ca.files("n2");
    let in_2029 = Plan { clock: Arc::new(FrozenClock("2029-12-31T23:59:00Z")), ..with("n1", &old) };
    let in_2030 = Plan { clock: Arc::new(FrozenClock("2030-01-01T00:01:00Z")), ..with("n2", &good) };
    let (one, two) = (in_2029.start(Arc::new(Tcp)).await, in_2030.start(Arc::new(Tcp)).await);
    let (kind, why) = refusal(two.ask(&one, "x").await);
    assert_eq!((kind, why.as_str()), (HandshakeRefusal::Certificate, "the certificate has expired"));
    let (kind, why) = refusal(one.ask(&two, "x").await);
    assert_eq!(kind, HandshakeRefusal::Certificate);
    assert!(why.contains("CertificateExpired"), "{why}");
}

#[tokio::test]
async fn the_server_must_be_the_node_that_was_called() {
    let ca = Authority::new("prod");
    let places = ["n1", "n3"].map(|name| ca.files(name));
    let (one, three) = (start("n1", &places[0]).await, start("n3", &places[1]).await);
    let old_address = Peer { node: NodeId("n2".into()), address: three.peer.address };
    let (kind, why) = refusal(one.ask_within(&old_address, "x", 30 * SECOND).await);
    assert_eq!(kind, HandshakeRefusal::Certificate);
    assert!(why.contains("n3.prod") && why.contains("`n2.prod`"), "{why}");
}

#[tokio::test]
async fn the_caller_must_be_the_node_that_it_claims_to_be() {
    let ca = Authority::new("prod");
    let place = ca.files("n1");
    let one = start("n1", &place).await;
    for (pair, said, expected) in [
        (ca.issue("n3.prod"), "n2", "names [n3.prod"),
        (ca.issue("n2.test"), "n2", "names [n2.test"),
        (ca.issue("*.prod"), "n2", ""),
        (ca.issue("*.eu.prod"), "n2.eu", "cannot be in a certificate"),
    ] {
        let stream = Tcp.connect(one.peer.address).await.unwrap();
        let name = ServerName::try_from("n1.prod").unwrap();
        let mut stream = client(&ca.pem(), Some(&pair)).connect(name, stream).await.unwrap();
        stream.write_all(&hello("prod", said, (1, 1), 1)).await.unwrap();
        let (kind, why) = read_refusal(&mut stream).await;
        assert_eq!(kind, 4, "{why}");
        assert!(why.contains(expected), "{why}");
    }
}

#[tokio::test]
async fn a_wildcard_certificate_identifies_no_node() {
    let ca = Authority::new("prod");
    let in_eu =
        |config: &mut syncline_cluster::transport::TransportConfig| config.cluster = "prod.eu".to_owned();
    let wild = CertificateDirectory::new(&ca.pem(), &ca.issue("*.prod.eu"));
    let why =
        with("n1", &wild).with(in_eu).try_start(Arc::new(Tcp)).await.map(|_| ()).unwrap_err().to_string();
    assert!(why.contains("any node") && why.contains("`n1.prod.eu`"), "{why}");
}

#[tokio::test]
async fn a_client_without_a_certificate_is_refused() {
    let ca = Authority::new("prod");
    let place = ca.files("n1");
    let one = start("n1", &place).await;
    let stream = Tcp.connect(one.peer.address).await.unwrap();
    let name = ServerName::try_from("n1.prod").unwrap();
    let mut stream = client(&ca.pem(), None).connect(name, stream).await.unwrap();
    stream.write_all(&hello("prod", "n2", (1, 1), 1)).await.unwrap();
    let error = stream.read_u8().await.unwrap_err();
    assert!(error.to_string().contains("CertificateRequired"), "{error}");

    let mut plain = Tcp.connect(one.peer.address).await.unwrap();
    plain.write_all(&hello("prod", "n2", (1, 1), 1)).await.unwrap();
    let mut said = Vec::new();
    plain.read_to_end(&mut said).await.unwrap();
    assert!(said.len() < 16, "an alert at most: {said:?}");
}

#[tokio::test]
async fn a_node_without_tls_and_one_with_it_do_not_connect() {
    let ca = Authority::new("prod");
    let place = ca.files("n1");
    let (one, plain) = (start("n1", &place).await, plan("n2").start(Arc::new(Tcp)).await);
    let brief = |node: &Node| Peer { ..node.peer.clone() };
    let ended = one.ask_within(&brief(&plain), "x", 10 * SECOND).await;
    assert!(matches!(&ended, Err(Error::NotSent { .. } | Error::Refused { .. })), "{ended:?}");
    let ended = plain.ask_within(&brief(&one), "x", 10 * SECOND).await;
    assert!(matches!(&ended, Err(Error::NotSent { .. })), "{ended:?}");
}

#[tokio::test]
async fn plain_bytes_never_leave_the_machine() {
    let open = |config: &mut syncline_cluster::transport::TransportConfig| {
        config.listen = "0.0.0.0:0".parse().unwrap();
    };
    let refused = plan("n1").with(open).try_start(Arc::new(Tcp)).await.map(|_| ());
    assert!(matches!(&refused, Err(StartError::Plain(_))), "{refused:?}");
    let one = plan("n1").start(Arc::new(Tcp)).await;
    // This is no loopback address, but without the guard it would only lead to the test's own socket.
    let own = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let address = format!("0.0.0.0:{}", own.local_addr().unwrap().port());
    let far = Peer { node: NodeId("n2".into()), address: address.parse().unwrap() };
    let (kind, why) = refusal(one.ask_within(&far, "x", 30 * SECOND).await);
    assert_eq!(kind, HandshakeRefusal::Plain);
    assert!(why.contains(&address), "{why}");
}

#[tokio::test]
async fn files_that_peers_would_refuse_are_refused_at_the_start() {
    let (ca, other) = (Authority::new("prod"), Authority::new("other"));
    let good = ca.issue("n1.prod");
    let place = CertificateDirectory::new(&ca.pem(), &ca.issue("n2.prod"));
    let why = fails("n1", &place).await;
    assert!(why.contains("cert.pem") && why.contains("n2.prod") && why.contains("`n1.prod`"), "{why}");
    place.replace(&other.issue("n1.prod"));
    assert!(fails("n1", &place).await.contains("authority that is not in the ca file"));
    place.replace(&ca.issue_until("n1.prod", 2021));
    assert!(fails("n1", &place).await.contains("has expired"));
    place.replace(&good);
    place.write("key.pem", &ca.issue("n1.prod").key);
    assert!(fails("n1", &place).await.contains("does not belong to the certificate"));
    place.write("key.pem", "nothing");
    assert!(fails("n1", &place).await.contains("PRIVATE KEY"));
    std::fs::remove_file(place.path().join("ca.pem")).unwrap();
    assert!(fails("n1", &place).await.contains("ca.pem"));
    place.write("ca.pem", &ca.pem());
    place.replace(&good);
    assert!(fails("N1", &place).await.contains("`N1` cannot be in a certificate"));
    start("n1", &place).await;
}

#[tokio::test]
async fn certificates_that_are_replaced_are_used_for_new_connections() {
    let (old, new) = (Authority::new("old"), Authority::new("new"));
    let places = ["n1", "n2"].map(|name| old.files(name));
    let (one, two) = (start("n1", &places[0]).await, start("n2", &places[1]).await);
    one.ask(&two, "x").await.unwrap();
    assert!(!two.transport.reload().unwrap(), "nothing has changed");

    // Half of a pair, as when the files are being written: the former pair stays in use.
    let pair = new.issue("n2.prod");
    places[1].write("ca.pem", &(old.pem() + &new.pem()));
    places[1].write("cert.pem", &pair.cert);
    let why = two.transport.reload().unwrap_err().to_string();
    assert!(why.contains("does not belong"), "{why}");
    let third = old.files("n3");
    start("n3", &third).await.ask(&two, "x").await.expect("the former pair is in use");

    places[1].replace(&pair);
    assert!(two.transport.reload().unwrap());
    let fourth = new.files("n4");
    start("n4", &fourth).await.ask(&two, "x").await.expect("the new pair is in use");
    one.ask(&two, "x").await.expect("the old connection stays");
    assert_eq!(one.transport.stats().connections_out, 1);
}

#[tokio::test]
async fn a_thousand_calls_at_once_over_tls_are_all_answered() {
    let ca = Authority::new("prod");
    let places = ["n1", "n2"].map(|name| ca.files(name));
    let (one, two) = (Arc::new(start("n1", &places[0]).await), start("n2", &places[1]).await);
    let calls = (0..1_000).map(|n| {
        let (one, peer) = (one.clone(), two.peer.clone());
        let payload = format!("{n} {}", "x".repeat(n));
        tokio::spawn(async move {
            let answer = one.transport.call(&peer, payload.clone().into(), 30 * SECOND).await.unwrap();
            assert_eq!(answer, format!("n2 < n1: {payload}"));
        })
    });
    for call in calls.collect::<Vec<_>>() {
        call.await.unwrap();
    }
    let stats = one.transport.stats();
    assert_eq!((stats.calls.answered, stats.connections_out), (1_000, 1));
}

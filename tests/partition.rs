//! Network partitions between three nodes and their store. Nothing acknowledged is lost, nothing is applied
//! twice, and all shards are served again after the partition heals.
//!
//! Uses real processes and a real network: namespaces, a bridge, nftables. The nodes use mutual TLS with each
//! other and HTTPS with clients, as they must beyond loopback. The test needs root.
//!
//! ```text
//! PARTITION_SEED=n      repeats one
//! PARTITION_ROUNDS=n    more cuts
//! ```

use std::net::SocketAddr;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use rand::rngs::StdRng;
use rand::seq::SliceRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use tempfile::TempDir;
use tokio::time::Instant;

use super::authority::{self, Authority};
use super::processes::balancer::Balancer;
use super::processes::company::Company;
use super::processes::history::{Client, Load};
use super::processes::network::Network;
use super::processes::store::Store;
use super::processes::world::{ANSWER_MAX, GOSSIP, LEASE, World, assert_consistent_end};
use super::server::{SOUND, Server};
use crate::support::net::client_builder;
use crate::support::process::{NodeLocation, NodeProcess};
use crate::support::{PATIENCE, read_env_number, require_tool};

const NODES: [&str; 3] = ["a", "b", "c"];
const TOKEN: &str = "only-the-test-knows-this-token";
const REDIS: &str = "redis";

/// Orders between two cuts, and during one.
const ORDERS_EACH: u64 = 8;
const ORDERS_DURING: u64 = 3;

/// A kind of partition. Clients can always reach every node.
#[derive(Debug, Clone, Copy)]
enum Cut {
    /// One node from the others and from the store.
    Alone,
    /// One node receives nothing, but can send.
    Deaf,
    /// One node can receive, but nothing that it sends arrives.
    Mute,
    /// One node from the others; all reach the store.
    FromPeers,
    /// One node from the store; the nodes reach each other.
    FromStore,
    /// Each node from the others; all reach the store.
    EachFromEach,
}

const ALL: [Cut; 6] = [Cut::Alone, Cut::Deaf, Cut::Mute, Cut::FromPeers, Cut::FromStore, Cut::EachFromEach];

impl Cut {
    /// Returns the directed links that are cut when this happens to `node`.
    fn ways(self, node: &'static str) -> Vec<(&'static str, &'static str)> {
        let peers: Vec<_> = NODES.into_iter().filter(|name| *name != node).collect();
        let all: Vec<_> = peers.iter().copied().chain([REDIS]).collect();
        let to = |others: &[&'static str]| others.iter().map(|other| (node, *other)).collect::<Vec<_>>();
        let from = |others: &[&'static str]| others.iter().map(|other| (*other, node)).collect::<Vec<_>>();
        match self {
            Self::Alone => [to(&all), from(&all)].concat(),
            Self::Deaf => from(&all),
            Self::Mute => to(&all),
            Self::FromPeers => [to(&peers), from(&peers)].concat(),
            Self::FromStore => [to(&[REDIS]), from(&[REDIS])].concat(),
            Self::EachFromEach => NODES.iter().flat_map(|node| Self::FromPeers.ways(node)).collect(),
        }
    }

    /// Whether the node cannot renew its leases, so that others take its shards.
    fn costs_the_leases(self) -> bool {
        !matches!(self, Self::FromPeers | Self::EachFromEach)
    }
}

/// Prints a line that helps to repeat or inspect a run.
fn say(text: &str) {
    eprintln!("{text}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full: partitions"]
async fn three_nodes_lose_nothing_and_recover_from_any_partition() {
    let members = [&NODES[..], &[REDIS]].concat();
    for (program, package) in [("openssl", "openssl"), ("ip", "iproute2"), ("nft", "nftables")] {
        require_tool(program, package);
    }
    let network = Network::start(&members).expect("cutting a network needs root and network namespaces");
    let seed = crate::support::choose_seed("PARTITION_SEED");
    let rounds = read_env_number("PARTITION_ROUNDS", ALL.len() as u64);
    let company = Company::start_at(SocketAddr::new(network.here(), 0), seed).await;
    let (world, _files) = start(&network, &company).await;
    let client = Client::new(&world.balancer.url());
    let load = Load::new();
    let cutting = cut_again_and_again(seed, rounds, &network, &world, &load);
    let all = async { tokio::join!(client.send_orders(&load), cutting) };
    let all = tokio::time::timeout(PATIENCE * 2, all).await;
    let (orders, ()) = all.unwrap_or_else(|_elapsed| {
        panic!("PARTITION_SEED={seed}: {} are acknowledged\n{}", load.count_acked(), world.log_tails())
    });
    assert_consistent_end(seed, &company, &world, &orders, &client.history()).await;
}

async fn cut_again_and_again(seed: u64, rounds: u64, network: &Network, world: &World, load: &Load) {
    let mut rng = StdRng::seed_from_u64(seed);
    let mut cuts = Vec::new();
    for _ in 0..rounds {
        if cuts.is_empty() {
            cuts = ALL.to_vec();
            cuts.shuffle(&mut rng);
        }
        let (cut, node) = (cuts.pop().unwrap(), NODES[rng.random_range(0..NODES.len())]);
        load.more(rng.random_range(1..=ORDERS_EACH)).await;
        world.until_all_hold_some().await;
        say(&format!("{cut:?} {node}"));
        network.cut(&cut.ways(node));
        let began = Instant::now();
        if cut.costs_the_leases() {
            let others: Vec<_> = NODES.into_iter().filter(|name| *name != node).collect();
            world.until_served_by(&others).await;
            let took = began.elapsed();
            say(&format!("  taken over after {} ms", took.as_millis()));
        } else {
            until_unseen(world, cut, node).await;
            say(&format!("  unseen after {} ms", began.elapsed().as_millis()));
        }
        load.more(ORDERS_DURING).await;
        network.heal();
        let healed = Instant::now();
        world.balancer.until(|ready| ready.len() == NODES.len()).await;
        world.until_served_by_each().await;
        let took = healed.elapsed();
        say(&format!("  served again after {} ms", took.as_millis()));
    }
    load.end();
}

/// Waits until the partitioned nodes have noticed the partition.
async fn until_unseen(world: &World, cut: Cut, alone: &str) {
    for node in &world.nodes {
        let seen = match cut {
            Cut::EachFromEach => 1,
            _ if node.name == alone => 1,
            _ => NODES.len() - 1,
        };
        let members = async || {
            let status = node.ask("/v1/cluster").await.unwrap_or_default();
            status["members"].as_array().map(Vec::len)
        };
        while members().await != Some(seen) {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }
}

/// Starts the nodes and their Redis, each in its own namespace, behind this test's load balancer.
async fn start(network: &Network, company: &Company) -> (World, TempDir) {
    let host = network.address(REDIS);
    let store = Store::of(Server::at(network.inside(REDIS), host, 6379, SOUND).expect("redis starts"));
    let (authority, files) = (Authority::new("a test"), tempfile::tempdir().unwrap());
    allow_private_systems(company);
    make_certificates(files.path());
    let root = reqwest::Certificate::from_pem(authority.pem().as_bytes()).unwrap();
    let token = [(http::header::AUTHORIZATION, format!("Bearer {TOKEN}").parse().unwrap())];
    let http = client_builder()
        .timeout(ANSWER_MAX)
        .tls_certs_only([root])
        .default_headers(token.into_iter().collect())
        .build()
        .unwrap();
    let seeds: Vec<_> = NODES.iter().map(|name| format!("{}:7946", network.address(name))).collect();
    let nodes: Vec<_> = NODES
        .iter()
        .map(|&name| {
            let address = network.address(name);
            let certificates = certificates(&authority, files.path(), name, &address.to_string());
            let mut settings = store.settings();
            settings.extend(LEASE.map(str::to_owned));
            settings.extend(certificates);
            settings.extend([
                format!("cluster.listen={address}:7946"),
                format!("cluster.seeds={seeds:?}"),
                "cluster.keys=env:GOSSIP_KEYS".to_owned(),
                r#"auth.tokens=[{name="test",role="admin",token="env:SYNCLINE_TOKEN"}]"#.to_owned(),
            ]);
            let listen = SocketAddr::new(address, 7171);
            let place =
                NodeLocation { before: network.inside(name), listen, scheme: "https", http: http.clone() };
            company
                .employ(NodeProcess::at(name, place))
                .set(settings)
                .envs([("GOSSIP_KEYS", GOSSIP), ("SYNCLINE_TOKEN", TOKEN)])
        })
        .collect();
    let addresses = nodes.iter().map(|node| node.listen).collect();
    let tls = authority::client(&authority.pem(), None);
    let balancer = Balancer::start(addresses, http, Some(tls)).await;
    let world = World { store: store.into(), nodes, balancer };
    world.begin(NODES.len()).await;
    (world, files)
}

/// Makes the nodes' cluster certificates as the documentation describes: `ca.pem`, `a.pem`, `a-key.pem` and
/// so on.
fn make_certificates(directory: &Path) {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/deploy/certificates.sh");
    let made = Command::new("sh").arg(script).arg(directory).arg("syncline").args(NODES).output().unwrap();
    assert!(made.status.success(), "{}", String::from_utf8_lossy(&made.stderr));
}

/// Returns the settings for a node's cluster and HTTPS certificates.
fn certificates(authority: &Authority, directory: &Path, node: &str, address: &str) -> Vec<String> {
    let client_side = authority.issue(address);
    for (end, text) in [("http", client_side.cert), ("http-key", client_side.key)] {
        std::fs::write(directory.join(format!("{node}-{end}.pem")), text).unwrap();
    }
    let files = [
        ("cluster.tls.ca", "ca".to_owned()),
        ("cluster.tls.cert", node.to_owned()),
        ("cluster.tls.key", format!("{node}-key")),
        ("http.tls.cert", format!("{node}-http")),
        ("http.tls.key", format!("{node}-http-key")),
    ];
    files.map(|(key, file)| format!("{key}={}", directory.join(file + ".pem").display())).into()
}

/// Lets the connectors call the simulated systems, although these are not on loopback.
fn allow_private_systems(company: &Company) {
    const MARK: &str = "\nsandbox: true\n";
    let files = company.read_files();
    let connectors: Vec<_> = files.iter().filter(|(_, text)| text.contains(MARK)).collect();
    assert!(!connectors.is_empty(), "the connectors are not as this test knows them");
    for (file, _) in connectors {
        company.edit(file, MARK, &format!("{MARK}insecure: true\nallow_private: true\n"));
    }
}

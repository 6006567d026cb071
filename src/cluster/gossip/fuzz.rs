//! Feeds datagrams to the protocol of one node, for the fuzzer. An input is a list of contents, each after a byte with its length.

use std::net::SocketAddr;
use std::time::Duration;

use syncline_model::id::{Epoch, NodeId, ShardId};
use tokio::time::Instant;

use super::piggyback::SharedNews;
use super::seal::Seal;
use super::swarm::Swarm;
use super::window::SenderProcess;
use super::{GossipConfig, GossipKey, KeyRing, NodeCard, Seed};

const CLUSTER: &str = "fuzz";

/// The time between two datagrams, so that probes and suspicions run out.
const STEP: Duration = Duration::from_millis(300);

fn build_address(port: u16) -> SocketAddr {
    ([127, 0, 0, 1], port).into()
}

fn build_keys() -> KeyRing {
    KeyRing::new(vec![GossipKey::new([7; 32])]).expect("one key is a ring")
}

fn build_seal(name: &str) -> Seal {
    Seal::new(NodeId(name.into()), CLUSTER.to_owned(), build_keys(), SenderProcess { boot: 1, salt: 1 })
}

fn start_node(name: &str, port: u16, now: Instant) -> Swarm {
    let advertise = build_address(port);
    let card = NodeCard {
        node: NodeId(name.into()),
        transport: advertise,
        http: advertise,
        weight: 1,
        region: Some("eu".to_owned()),
        zone: None,
        protocol: 1,
        draining: false,
    };
    let seeds = vec![Seed::Addr(build_address(1))];
    let config =
        GossipConfig { card, cluster: CLUSTER.to_owned(), advertise, seeds, keys: build_keys(), boot: 1 };
    Swarm::new(config, SharedNews::default(), 1, now)
}

/// Returns an input with what one node says to another in its first seconds.
pub fn record_datagrams() -> Vec<u8> {
    let mut now = Instant::now();
    let (mut first, mut second) = (start_node("a", 1, now), start_node("b", 2, now));
    let (mut seal, mut input) = (build_seal("a"), Vec::new());
    second.broadcast_epochs(&[(ShardId(3), Epoch(4))]);
    for _ in 0..4 {
        second.wake(now);
        for sent in second.take_outgoing() {
            let content = seal.open(&sent.datagram).expect("the nodes share their key");
            input.push(u8::try_from(content.len()).expect("two nodes have little to say"));
            input.extend(content);
            first.receive(&sent.datagram, build_address(2), now);
        }
        for sent in first.take_outgoing() {
            second.receive(&sent.datagram, build_address(1), now);
        }
        now += STEP;
    }
    input
}

/// Sends each content as it is, and sealed by a holder of the key. Returns true if the node has found a member.
pub fn read_datagrams(mut input: &[u8]) -> bool {
    let mut now = Instant::now();
    let (mut node, mut seal, mut has_member) = (start_node("a", 1, now), build_seal("b"), false);
    while let Some((content, rest)) =
        input.split_first().and_then(|(length, rest)| rest.split_at_checked(usize::from(*length)))
    {
        node.receive(content, build_address(2), now);
        node.receive(&seal.seal(content), build_address(2), now);
        has_member |= node.take_members().is_some_and(|members| members.count() > 1);
        now += STEP;
        node.wake(now);
        node.take_outgoing();
        input = rest;
    }
    node.wake(now + Duration::from_secs(10));
    node.leave(now + Duration::from_secs(10));
    has_member
}

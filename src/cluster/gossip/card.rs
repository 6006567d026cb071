//! The data that each node publishes about itself, and the list of members.

use std::net::SocketAddr;

use bytes::BufMut as _;
use syncline_model::id::NodeId;

use super::Error;
use super::seal::NAME_MAX;
use super::wire::{DatagramError, DatagramReader, put_addr, put_text};

/// A node's card: its addresses, and what the placement of shards needs to know.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeCard {
    /// The node's name: 1 to 63 bytes, unique in the cluster, the same after a restart.
    pub node: NodeId,
    /// The address for requests from other nodes.
    pub transport: SocketAddr,
    /// The address of its API and pages.
    pub http: SocketAddr,
    /// Its share of the shards, relative to other nodes.
    pub weight: u16,
    /// The legal region, e.g. `eu`: 1 to 63 bytes.
    pub region: Option<String>,
    /// The failure domain, e.g. a rack or a data centre: 1 to 63 bytes.
    pub zone: Option<String>,
    /// The newest protocol version between nodes that it supports.
    pub protocol: u32,
    /// True if it gives its shards away and takes no new ones.
    pub draining: bool,
}

impl NodeCard {
    /// Checks that every text fits a datagram.
    pub(super) fn check(&self) -> Result<(), Error> {
        let texts = [("name", Some(&*self.node.0)), ("region", self.region()), ("zone", self.zone())];
        for (what, text) in texts {
            text.map_or(Ok(()), |text| check_text(what, text))?;
        }
        Ok(())
    }

    fn region(&self) -> Option<&str> {
        self.region.as_deref()
    }

    fn zone(&self) -> Option<&str> {
        self.zone.as_deref()
    }

    pub(super) fn encode(&self, to: &mut Vec<u8>) {
        put_text(to, &self.node.0);
        put_addr(to, self.transport);
        put_addr(to, self.http);
        to.put_u16(self.weight);
        put_text(to, self.region().unwrap_or_default());
        put_text(to, self.zone().unwrap_or_default());
        to.put_u32(self.protocol);
        to.put_u8(self.draining.into());
    }

    /// Decodes a card. Ignores bytes after the known fields: a newer version may append some.
    pub(super) fn read(from: &mut DatagramReader<'_>) -> Result<Self, DatagramError> {
        let label = |text: &str| Some(text.to_owned()).filter(|text| !text.is_empty());
        let card = Self {
            node: NodeId(from.read_text()?.into()),
            transport: from.read_addr()?,
            http: from.read_addr()?,
            weight: from.read_u16()?,
            region: label(from.read_text()?),
            zone: label(from.read_text()?),
            protocol: from.read_u32()?,
            draining: from.read_u8()? != 0,
        };
        card.check().map_err(|_never_shown| DatagramError("a card's text is empty or too long"))?;
        Ok(card)
    }
}

/// Checks that `text` has 1 to 63 bytes and no control characters.
pub(super) fn check_text(what: &'static str, text: &str) -> Result<(), Error> {
    if text.is_empty() || text.len() > NAME_MAX || text.chars().any(char::is_control) {
        return Err(Error::Text { what, text: text.chars().take(80).collect() });
    }
    Ok(())
}

/// A node in the cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GossipMember {
    /// The node's card.
    pub card: NodeCard,
    /// Its boot number; it changes when the process restarts.
    pub boot: u64,
}

/// The nodes that are up as far as this one knows, itself included, by name. A hint: the journal's epochs decide.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct GossipMembers(Vec<GossipMember>);

impl GossipMembers {
    /// Returns the members, sorted by name.
    pub(super) fn new(mut members: Vec<GossipMember>) -> Self {
        members.sort_by(|a, b| a.card.node.cmp(&b.card.node));
        Self(members)
    }

    /// Iterates over all members, by name.
    pub fn iter(&self) -> std::slice::Iter<'_, GossipMember> {
        self.0.iter()
    }

    /// Returns the node with this name, if it is up.
    pub fn get(&self, node: &NodeId) -> Option<&GossipMember> {
        self.0.binary_search_by(|member| member.card.node.cmp(node)).ok().map(|at| &self.0[at])
    }

    /// Returns how many nodes are up; at least one.
    pub fn count(&self) -> usize {
        self.0.len()
    }
}

impl<'a> IntoIterator for &'a GossipMembers {
    type Item = &'a GossipMember;
    type IntoIter = std::slice::Iter<'a, GossipMember>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    pub(in super::super) fn card(node: &str) -> NodeCard {
        NodeCard {
            node: NodeId(node.into()),
            transport: "10.0.0.1:7001".parse().unwrap(),
            http: "[2001:db8::1]:8080".parse().unwrap(),
            weight: 100,
            region: Some("eu".to_owned()),
            zone: None,
            protocol: 1,
            draining: false,
        }
    }

    #[test]
    fn a_card_reads_as_it_was_written_and_may_say_more_one_day() {
        let mut bytes = Vec::new();
        card("n1").encode(&mut bytes);
        bytes.extend_from_slice(b"more");
        let mut from = DatagramReader(&bytes);
        assert_eq!(NodeCard::read(&mut from), Ok(card("n1")));
        assert_eq!(from.0, b"more");
        assert!(NodeCard::read(&mut DatagramReader(&bytes[..bytes.len() - 5])).is_err());
    }

    #[test]
    fn a_card_that_would_not_fit_is_refused() {
        let long = "x".repeat(64);
        assert!(card("n1").check().is_ok());
        for wrong in [
            card(""),
            card(&long),
            card("a\nb"),
            NodeCard { region: Some(String::new()), ..card("n1") },
            NodeCard { zone: Some(long.clone()), ..card("n1") },
        ] {
            assert!(matches!(wrong.check(), Err(Error::Text { .. })), "{wrong:?}");
        }
    }

    #[test]
    fn members_are_found_by_name() {
        let member = |node: &str| GossipMember { card: card(node), boot: 1 };
        let members = GossipMembers::new(vec![member("n3"), member("n1"), member("n2")]);
        let names: Vec<String> = members.iter().map(|member| member.card.node.to_string()).collect();
        assert_eq!(names, ["n1", "n2", "n3"]);
        assert_eq!(members.get(&NodeId("n2".into())), Some(&member("n2")));
        assert_eq!(members.get(&NodeId("n4".into())), None);
    }
}

//! A process of a node, which SWIM treats as a member.

use std::net::SocketAddr;

use syncline_model::id::NodeId;

/// Identifies a process of a node: first by boot number, then by how often it rejoined. The greatest is the current one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub(super) struct Incarnation {
    /// The boot number.
    pub(super) boot: u64,
    /// The number of times this process was declared down and came back.
    pub(super) rejoin: u32,
}

/// A node with its address and current life.
///
/// The name identifies it, not the address: when containers move, other nodes get their addresses, and a dead node with many starts
/// would keep its successor out.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct SwimPeer {
    pub(super) node: NodeId,
    pub(super) addr: SocketAddr,
    pub(super) life: Incarnation,
}

impl SwimPeer {
    /// Returns the peer at `addr`, whatever its name: a seed is known only by its address.
    pub(super) fn anyone_at(addr: SocketAddr) -> Self {
        Self { node: NodeId("".into()), addr, life: Incarnation::default() }
    }

    /// Returns true if only the address is known.
    pub(super) fn is_anyone(&self) -> bool {
        self.node.0.is_empty()
    }
}

impl foca::Identity for SwimPeer {
    type Addr = NodeId;

    fn renew(&self) -> Option<Self> {
        let rejoin = self.life.rejoin.checked_add(1)?;
        Some(Self { life: Incarnation { rejoin, ..self.life }, ..self.clone() })
    }

    fn addr(&self) -> NodeId {
        self.node.clone()
    }

    /// The address breaks a tie, so that all nodes choose the same one of two processes with one name.
    fn win_addr_conflict(&self, adversary: &Self) -> bool {
        (self.life, self.addr) > (adversary.life, adversary.addr)
    }
}

#[cfg(test)]
mod tests {
    use foca::Identity as _;

    use super::*;

    #[test]
    fn a_later_life_wins() {
        let life = |boot, rejoin| SwimPeer {
            node: NodeId("n1".into()),
            addr: "127.0.0.1:1".parse().unwrap(),
            life: Incarnation { boot, rejoin },
        };
        let first = life(1, 0);
        let again = first.renew().unwrap();
        assert_eq!(again, life(1, 1));
        assert!(again.win_addr_conflict(&first) && !first.win_addr_conflict(&again));
        assert!(life(2, 0).win_addr_conflict(&again), "a start counts more than a return");
        assert_eq!(life(1, u32::MAX).renew(), None);
    }
}

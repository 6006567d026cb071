//! The binary format of gossip: messages of foca (the SWIM library), cards and epochs. Written by hand, because each byte of a datagram counts.
//!
//! Numbers are big endian. A text is one length byte and UTF-8. An address is 4 or 6, the octets, and the port.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use bytes::{Buf, BufMut};
use foca::{Header, Member, Message, State};
use syncline_model::id::NodeId;

use super::peer::{Incarnation, SwimPeer};
use super::seal::NAME_MAX;

/// The bytes are malformed. The text says where reading stopped.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("malformed gossip: {0}")]
pub(super) struct DatagramError(pub(super) &'static str);

/// Reads from the front of a byte slice, never beyond its end.
#[derive(Debug)]
pub(super) struct DatagramReader<'a>(pub(super) &'a [u8]);

impl<'a> DatagramReader<'a> {
    fn read_array<const N: usize>(&mut self) -> Result<[u8; N], DatagramError> {
        let (read, rest) = self.0.split_first_chunk().ok_or(DatagramError("it ends too early"))?;
        self.0 = rest;
        Ok(*read)
    }

    pub(super) fn read_u8(&mut self) -> Result<u8, DatagramError> {
        self.read_array().map(u8::from_be_bytes)
    }

    pub(super) fn read_u16(&mut self) -> Result<u16, DatagramError> {
        self.read_array().map(u16::from_be_bytes)
    }

    pub(super) fn read_u32(&mut self) -> Result<u32, DatagramError> {
        self.read_array().map(u32::from_be_bytes)
    }

    pub(super) fn read_u64(&mut self) -> Result<u64, DatagramError> {
        self.read_array().map(u64::from_be_bytes)
    }

    pub(super) fn read_text(&mut self) -> Result<&'a str, DatagramError> {
        let length = usize::from(self.read_u8()?);
        let (text, rest) = self.0.split_at_checked(length).ok_or(DatagramError("a text ends too early"))?;
        self.0 = rest;
        str::from_utf8(text).map_err(|_says_where| DatagramError("a text is not UTF-8"))
    }

    pub(super) fn read_addr(&mut self) -> Result<SocketAddr, DatagramError> {
        let ip = match self.read_u8()? {
            4 => IpAddr::from(Ipv4Addr::from(self.read_array::<4>()?)),
            6 => IpAddr::from(Ipv6Addr::from(self.read_array::<16>()?)),
            _ => return Err(DatagramError("an address is neither IPv4 nor IPv6")),
        };
        Ok(SocketAddr::new(ip, self.read_u16()?))
    }

    fn read_peer(&mut self) -> Result<SwimPeer, DatagramError> {
        let peer = self.read_peer_or_anyone()?;
        if peer.is_anyone() { Err(DatagramError("a node without a name")) } else { Ok(peer) }
    }

    fn read_peer_or_anyone(&mut self) -> Result<SwimPeer, DatagramError> {
        let node = self.read_text()?;
        if node.len() > NAME_MAX {
            return Err(DatagramError("a name is too long"));
        }
        let (node, addr) = (NodeId(node.into()), self.read_addr()?);
        Ok(SwimPeer { node, addr, life: Incarnation { boot: self.read_u64()?, rejoin: self.read_u32()? } })
    }

    fn read_message(&mut self) -> Result<Message<SwimPeer>, DatagramError> {
        Ok(match self.read_u8()? {
            0 => Message::Ping(self.read_u8()?),
            1 => Message::Ack(self.read_u8()?),
            2 => Message::PingReq { target: self.read_peer()?, probe_number: self.read_u8()? },
            3 => Message::IndirectPing { origin: self.read_peer()?, probe_number: self.read_u8()? },
            4 => Message::IndirectAck { target: self.read_peer()?, probe_number: self.read_u8()? },
            5 => Message::ForwardedAck { origin: self.read_peer()?, probe_number: self.read_u8()? },
            6 => Message::Announce,
            7 => Message::Feed,
            8 => Message::Gossip,
            9 => Message::Broadcast,
            10 => Message::TurnUndead,
            _ => return Err(DatagramError("an unknown message")),
        })
    }
}

pub(super) fn put_text(to: &mut Vec<u8>, text: &str) {
    to.put_u8(u8::try_from(text.len()).expect("texts were checked to be short"));
    to.put_slice(text.as_bytes());
}

pub(super) fn put_addr(to: &mut Vec<u8>, addr: SocketAddr) {
    match addr.ip() {
        IpAddr::V4(ip) => {
            to.put_u8(4);
            to.put_slice(&ip.octets());
        }
        IpAddr::V6(ip) => {
            to.put_u8(6);
            to.put_slice(&ip.octets());
        }
    }
    to.put_u16(addr.port());
}

fn put_peer(to: &mut Vec<u8>, peer: &SwimPeer) {
    put_text(to, &peer.node.0);
    put_addr(to, peer.addr);
    to.put_u64(peer.life.boot);
    to.put_u32(peer.life.rejoin);
}

fn put_message(to: &mut Vec<u8>, message: &Message<SwimPeer>) {
    let (number, peer, probe) = match message {
        Message::Ping(probe) => (0, None, Some(probe)),
        Message::Ack(probe) => (1, None, Some(probe)),
        Message::PingReq { target, probe_number } => (2, Some(target), Some(probe_number)),
        Message::IndirectPing { origin, probe_number } => (3, Some(origin), Some(probe_number)),
        Message::IndirectAck { target, probe_number } => (4, Some(target), Some(probe_number)),
        Message::ForwardedAck { origin, probe_number } => (5, Some(origin), Some(probe_number)),
        Message::Announce => (6, None, None),
        Message::Feed => (7, None, None),
        Message::Gossip => (8, None, None),
        Message::Broadcast => (9, None, None),
        Message::TurnUndead => (10, None, None),
    };
    to.put_u8(number);
    if let Some(peer) = peer {
        put_peer(to, peer);
    }
    if let Some(probe) = probe {
        to.put_u8(*probe);
    }
}

/// Encodes and decodes foca's messages for the node `own`.
#[derive(Debug)]
pub(super) struct Codec {
    pub(super) own: NodeId,
}

impl foca::Codec<SwimPeer> for Codec {
    type Error = DatagramError;

    fn encode_header(&mut self, header: &Header<SwimPeer>, buf: impl BufMut) -> Result<(), DatagramError> {
        let mut bytes = Vec::with_capacity(256);
        put_peer(&mut bytes, &header.src);
        bytes.put_u16(header.src_incarnation);
        put_peer(&mut bytes, &header.dst);
        put_message(&mut bytes, &header.message);
        put_all(&bytes, buf)
    }

    fn decode_header(&mut self, buf: impl Buf) -> Result<Header<SwimPeer>, DatagramError> {
        let mut header = decode_with(buf, |from| {
            let (src, src_incarnation) = (from.read_peer()?, from.read_u16()?);
            Ok(Header {
                src,
                src_incarnation,
                dst: from.read_peer_or_anyone()?,
                message: from.read_message()?,
            })
        })?;
        if header.dst.is_anyone() {
            header.dst.node = self.own.clone();
        }
        Ok(header)
    }

    fn encode_member(&mut self, member: &Member<SwimPeer>, buf: impl BufMut) -> Result<(), DatagramError> {
        let mut bytes = Vec::with_capacity(128);
        put_peer(&mut bytes, member.id());
        bytes.put_u16(member.incarnation());
        bytes.put_u8(match member.state() {
            State::Alive => 0,
            State::Suspect => 1,
            State::Down => 2,
        });
        put_all(&bytes, buf)
    }

    fn decode_member(&mut self, buf: impl Buf) -> Result<Member<SwimPeer>, DatagramError> {
        decode_with(buf, |from| {
            let (peer, incarnation) = (from.read_peer()?, from.read_u16()?);
            let state = match from.read_u8()? {
                0 => State::Alive,
                1 => State::Suspect,
                2 => State::Down,
                _ => return Err(DatagramError("an unknown state")),
            };
            Ok(Member::new(peer, incarnation, state))
        })
    }
}

/// Writes all of `bytes`, or nothing if they do not fit.
fn put_all(bytes: &[u8], mut buf: impl BufMut) -> Result<(), DatagramError> {
    if buf.remaining_mut() < bytes.len() {
        return Err(DatagramError("it does not fit the datagram"));
    }
    buf.put_slice(bytes);
    Ok(())
}

/// Reads a value from the front of `buf`, which foca passes in one piece.
fn decode_with<T>(
    mut buf: impl Buf,
    parse: impl FnOnce(&mut DatagramReader<'_>) -> Result<T, DatagramError>,
) -> Result<T, DatagramError> {
    let mut from = DatagramReader(buf.chunk());
    let value = parse(&mut from)?;
    let left = from.0.len();
    buf.advance(buf.chunk().len() - left);
    Ok(value)
}

#[cfg(test)]
mod tests {
    use foca::Codec as _;
    use proptest::prelude::*;

    use super::*;

    fn peer() -> impl Strategy<Value = SwimPeer> {
        ("[a-z]{1,63}", any::<SocketAddr>(), any::<u64>(), any::<u32>()).prop_map(
            |(node, addr, boot, rejoin)| SwimPeer {
                node: NodeId(node.into()),
                addr: SocketAddr::new(addr.ip(), addr.port()),
                life: Incarnation { boot, rejoin },
            },
        )
    }

    fn message() -> impl Strategy<Value = Message<SwimPeer>> {
        (0..11, peer(), any::<u8>()).prop_map(|(kind, peer, probe_number)| match kind {
            0 => Message::Ping(probe_number),
            1 => Message::Ack(probe_number),
            2 => Message::PingReq { target: peer, probe_number },
            3 => Message::IndirectPing { origin: peer, probe_number },
            4 => Message::IndirectAck { target: peer, probe_number },
            5 => Message::ForwardedAck { origin: peer, probe_number },
            6 => Message::Announce,
            7 => Message::Feed,
            8 => Message::Gossip,
            9 => Message::Broadcast,
            _ => Message::TurnUndead,
        })
    }

    fn codec() -> Codec {
        Codec { own: NodeId("n1".into()) }
    }

    proptest! {
        #[test]
        fn headers_and_members_read_as_they_were_written(src in peer(), dst in peer(), message in message(), n: u16) {
            let header = Header { src: src.clone(), src_incarnation: n, dst, message };
            let member = Member::new(src, n, State::Suspect);
            let mut bytes = Vec::new();
            codec().encode_header(&header, &mut bytes).unwrap();
            codec().encode_member(&member, &mut bytes).unwrap();
            let mut from = &bytes[..];
            prop_assert_eq!(codec().decode_header(&mut from).unwrap(), header);
            prop_assert_eq!(codec().decode_member(&mut from).unwrap(), member);
            prop_assert!(from.is_empty());
        }

        #[test]
        fn a_header_cut_anywhere_is_malformed(src in peer(), message in message(), cut: prop::sample::Index) {
            let header = Header { dst: src.clone(), src, src_incarnation: 3, message };
            let mut bytes = Vec::new();
            codec().encode_header(&header, &mut bytes).unwrap();
            prop_assert!(codec().decode_header(&bytes[..cut.index(bytes.len())]).is_err());
        }

        #[test]
        fn any_bytes_are_read_without_a_panic(bytes in prop::collection::vec(any::<u8>(), 0..400)) {
            let _ = codec().decode_header(&bytes[..]);
            let _ = codec().decode_member(&bytes[..]);
        }
    }

    #[test]
    fn a_member_without_a_name_or_with_an_endless_one_is_malformed() {
        for name in [String::new(), "x".repeat(64)] {
            let addr = "127.0.0.1:1".parse().unwrap();
            let member =
                Member::alive(SwimPeer { node: NodeId(name.into()), addr, life: Incarnation::default() });
            let mut bytes = Vec::new();
            codec().encode_member(&member, &mut bytes).unwrap();
            assert!(codec().decode_member(&bytes[..]).is_err());
        }
    }

    #[test]
    fn what_does_not_fit_leaves_the_buffer_clean() {
        let member = Member::alive(SwimPeer::anyone_at("127.0.0.1:1".parse().unwrap()));
        let mut bytes = Vec::new().limit(10);
        assert!(codec().encode_member(&member, &mut bytes).is_err());
        assert!(bytes.get_ref().is_empty());
    }

    #[test]
    fn who_announces_to_an_address_means_whoever_is_there() {
        let addr = "127.0.0.1:1".parse().unwrap();
        let src = SwimPeer { node: NodeId("n2".into()), addr, life: Incarnation::default() };
        let header =
            Header { src, src_incarnation: 0, dst: SwimPeer::anyone_at(addr), message: Message::Announce };
        let mut bytes = Vec::new();
        codec().encode_header(&header, &mut bytes).unwrap();
        assert_eq!(codec().decode_header(&bytes[..]).unwrap().dst.node, codec().own);
    }
}

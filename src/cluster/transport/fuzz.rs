//! Reads the bytes of a connection, for the fuzzer. Checksums are set anew, so that damage gets past them.

use bytes::{Bytes, BytesMut};
use futures::FutureExt as _;
use syncline_model::id::NodeId;

use super::frame::{Frame, FrameKind};
use super::hello::{HandshakeMessage, Hello, ProtocolVersions};

fn build_hello() -> Hello {
    let versions = ProtocolVersions { min: 1, max: 2 };
    Hello { versions, boot: 1, payload_max: 4096, cluster: "fuzz".to_owned(), node: NodeId("a".into()) }
}

/// Returns a hello and a request, each without its checksum.
pub fn record_frames() -> [Vec<u8>; 2] {
    let (mut hello, mut request) = (Vec::new(), BytesMut::new());
    HandshakeMessage::Hello(build_hello()).write(&mut hello).now_or_never();
    Frame { kind: FrameKind::Request, id: 1, millis: 500, payload: Bytes::from_static(b"call") }
        .encode(&mut request);
    [hello, request.to_vec()].map(|bytes| bytes[..bytes.len() - size_of::<u32>()].to_vec())
}

/// Reads `input` as a handshake, and as frames. Returns true if it is one of them. A frame must encode to the bytes that it came from.
pub fn read_frames(input: &[u8]) -> bool {
    let bytes = [input, &crc32c::crc32c(input).to_be_bytes()].concat();
    let handshake = HandshakeMessage::read(&mut &bytes[..]).now_or_never().and_then(Result::ok);
    if let Some(HandshakeMessage::Hello(other)) = &handshake {
        return build_hello().agree(other).is_ok();
    }
    let (mut buffer, mut again) = (BytesMut::from(&bytes[..]), BytesMut::new());
    while let Ok(Some(frame)) = Frame::decode(&mut buffer, build_hello().payload_max) {
        frame.encode(&mut again);
    }
    assert!(bytes.starts_with(&again));
    handshake.is_some() || !again.is_empty()
}

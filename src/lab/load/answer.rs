//! Parses as much of an HTTP/1.1 answer as the generator needs: its status, whether it asks for a retry, and where it ends.
//!
//! The generator writes requests and parses answers itself, because it shares the cores with the node that it measures. The client of hyper
//! needs a second task and a channel for each connection.

use super::tally::{SendFailure, SendOutcome};

/// Maximum number of headers of an answer.
const HEADERS_MAX: usize = 100;

/// A complete answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct LoadAnswer {
    pub(super) outcome: SendOutcome,
    /// True if the connection can take another request.
    pub(super) is_reusable: bool,
}

/// Parses the bytes that have arrived since a request was sent. Returns `None` if more are needed.
///
/// # Errors
/// [`SendFailure::Protocol`] if they are not a final answer of HTTP/1.1.
pub(super) fn parse_answer(bytes: &[u8]) -> Result<Option<LoadAnswer>, SendFailure> {
    let mut headers = [httparse::EMPTY_HEADER; HEADERS_MAX];
    let mut head = httparse::Response::new(&mut headers);
    let progress = head.parse(bytes).map_err(|_error| SendFailure::Protocol)?;
    let Some(status) = head.code else { return Ok(None) };
    if head.version != Some(1) || status < 200 {
        return Err(SendFailure::Protocol);
    }
    let mut length = matches!(status, 204 | 304).then_some(0);
    let (mut is_chunked, mut is_last, mut has_retry_after) = (false, false, false);
    for httparse::Header { name, value } in &*head.headers {
        if name.eq_ignore_ascii_case("content-length") {
            length = Some(parse_number(value, 10).ok_or(SendFailure::Protocol)?);
        }
        is_chunked |= name.eq_ignore_ascii_case("transfer-encoding");
        is_last |= name.eq_ignore_ascii_case("connection") && value.eq_ignore_ascii_case(b"close");
        has_retry_after |= name.eq_ignore_ascii_case("retry-after");
    }
    let httparse::Status::Complete(head_bytes) = progress else { return Ok(None) };
    let rest = &bytes[head_bytes..];
    // Without a length, the body lasts until the connection closes. It is not awaited.
    is_last |= !is_chunked && length.is_none();
    let beyond = if is_chunked { skip_chunks(rest)? } else { rest.get(length.unwrap_or(0)..) };
    let outcome = if has_retry_after && status >= 300 {
        SendOutcome::Deferred(status)
    } else {
        SendOutcome::Answered(status)
    };
    Ok(beyond.map(|beyond| LoadAnswer { outcome, is_reusable: !is_last && beyond.is_empty() }))
}

/// Returns the bytes after a chunked body, or `None` if it is incomplete.
fn skip_chunks(mut rest: &[u8]) -> Result<Option<&[u8]>, SendFailure> {
    loop {
        let Some((line, after)) = split_line(rest) else { return Ok(None) };
        let size = parse_number(line, 16).ok_or(SendFailure::Protocol)?;
        let Some((end, after)) = after.get(size..).and_then(split_line) else { return Ok(None) };
        if !end.is_empty() {
            return Err(SendFailure::Protocol);
        }
        if size == 0 {
            return Ok(Some(after));
        }
        rest = after;
    }
}

/// Returns the first line without its end, and the bytes after it; `None` if the line is incomplete.
fn split_line(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let end = bytes.iter().position(|byte| *byte == b'\n')?;
    Some((bytes[..end].trim_ascii_end(), &bytes[end + 1..]))
}

fn parse_number(digits: &[u8], radix: u32) -> Option<usize> {
    usize::from_str_radix(std::str::from_utf8(digits).ok()?, radix).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_answer_counts_only_when_its_last_byte_has_arrived() {
        use SendOutcome::{Answered, Deferred};
        for (text, outcome, is_reusable) in [
            ("200 OK\r\ncontent-length: 0\r\nretry-after: 1\r\n\r\n", Answered(200), true),
            ("204 No Content\r\n\r\n", Answered(204), true),
            ("429 Too Many Requests\r\nRetry-After: 1\r\nContent-Length: 2\r\n\r\n{}", Deferred(429), true),
            ("503 Busy\r\nconnection: close\r\ncontent-length: 1\r\n\r\n\n", Answered(503), false),
            (
                "200 OK\r\ntransfer-encoding: chunked\r\n\r\nA\r\n01234\r\n789\r\n0\r\n\r\n",
                Answered(200),
                true,
            ),
            ("200 OK\r\n\r\n", Answered(200), false),
        ] {
            let bytes = format!("HTTP/1.1 {text}").into_bytes();
            assert_eq!(parse_answer(&bytes), Ok(Some(LoadAnswer { outcome, is_reusable })), "{text}");
            for end in 0..bytes.len() {
                assert_eq!(parse_answer(&bytes[..end]), Ok(None), "{end} bytes of {text}");
            }
        }
    }

    #[test]
    fn another_protocol_is_a_failure() {
        for text in ["SSH-2.0\r\n", "HTTP/1.1 ok\r\n", "HTTP/1.1 200 OK\r\ncontent-length: many\r\n"] {
            assert_eq!(parse_answer(text.as_bytes()), Err(SendFailure::Protocol), "{text}");
        }
    }
}

//! Publishes messages, and waits until a stream has them.

use std::time::Duration;

use async_nats::connection::State;
use async_nats::{Client, HeaderName, HeaderValue, Request, RequestErrorKind};
use bytes::Bytes;
use http::HeaderMap;

use super::{NATS_MESSAGE_ID, connect, to_lost};
use crate::shared::MESSAGE_ID;
use crate::shared::broker::Error;
use crate::shared::broker::cluster::ClusterAddress;
use crate::shared::broker::headers::list_public;

/// The code of a request that is wrong.
const BAD_REQUEST: u16 = 400;

/// A connection that publishes messages.
#[derive(Debug)]
pub(crate) struct StreamPublisher(Client);

impl StreamPublisher {
    /// Signs in to a server.
    ///
    /// # Errors
    /// If none can be reached, or it refuses the credentials.
    pub(crate) async fn open(address: &ClusterAddress) -> Result<Self, Error> {
        connect(address, "publishes").await.map(Self)
    }

    /// Returns false once the connection is lost.
    pub(crate) fn is_open(&self) -> bool {
        self.0.connection_state() == State::Connected
    }

    /// Publishes a message, and returns once a stream has stored it or knows its id already.
    ///
    /// # Errors
    /// If no stream takes the message, or none has confirmed it within `timeout`.
    pub(crate) async fn publish(
        &self,
        subject: &str,
        headers: &HeaderMap,
        body: Bytes,
        timeout: Duration,
    ) -> Result<(), Error> {
        check_subject(subject)?;
        let request = Request::new().headers(write_headers(headers)?).payload(body).timeout(Some(timeout));
        let answer = self.0.send_request(subject.to_owned(), request).await;
        let answer = answer.map_err(|error| match error.kind() {
            // Also while a server starts or a stream elects its leader, so the call is repeated.
            RequestErrorKind::NoResponders => Error::Unreachable(
                "no stream takes the subject: create one, or correct `publish.subject`".to_owned(),
            ),
            RequestErrorKind::InvalidSubject | RequestErrorKind::MaxPayloadExceeded => {
                refuse(&error.to_string())
            }
            RequestErrorKind::TimedOut | RequestErrorKind::Other => to_lost(error),
        })?;
        read_confirmation(&answer.payload)
    }
}

fn refuse(text: &str) -> Error {
    Error::Refused { code: BAD_REQUEST, text: text.to_owned() }
}

/// Refuses wildcards and the subjects of the server's API. A subject may come from the data of a message.
fn check_subject(subject: &str) -> Result<(), Error> {
    let is_plain = |token: &str| !matches!(token, "" | "*" | ">") && !token.contains(char::is_whitespace);
    if subject.starts_with('$') || subject.len() > 1024 || !subject.split('.').all(is_plain) {
        return Err(refuse(
            "a subject has words with dots between them, without spaces, wildcards or a leading `$`",
        ));
    }
    Ok(())
}

fn write_headers(headers: &HeaderMap) -> Result<async_nats::HeaderMap, Error> {
    let mut written = async_nats::HeaderMap::new();
    for (name, value) in list_public(headers) {
        let wrong = || refuse(&format!("the header {name} has a character that NATS does not allow"));
        let value: HeaderValue =
            String::from_utf8_lossy(value.as_bytes()).parse().map_err(|_error| wrong())?;
        let own_name = if name == MESSAGE_ID { NATS_MESSAGE_ID } else { name.as_str() };
        written.append(own_name.parse::<HeaderName>().map_err(|_error| wrong())?, value);
    }
    Ok(written)
}

fn read_confirmation(answer: &[u8]) -> Result<(), Error> {
    let answer: serde_json::Value = serde_json::from_slice(answer).unwrap_or_default();
    let Some(error) = answer.get("error") else {
        return if answer["seq"].is_u64() {
            Ok(())
        } else {
            Err(to_lost("the answer is not that of a stream"))
        };
    };
    let text = error["description"].as_str().unwrap_or_default().to_owned();
    Err(match error["code"].as_u64().and_then(|code| u16::try_from(code).ok()) {
        Some(code @ 400..500) => Error::Refused { code, text },
        // E.g. a stream that is full.
        _ => Error::Lost(text),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn data_cannot_choose_a_subject_of_the_api() {
        assert_eq!(check_subject("orders.WEB-1"), Ok(()));
        for subject in
            ["$JS.API.STREAM.DELETE.orders", "orders.*", "orders.>", "a b", "a\r\nPUB b", "a..b", ""]
        {
            assert!(check_subject(subject).is_err(), "{subject}");
        }
    }

    #[test]
    fn only_a_stream_confirms_a_message() {
        assert_eq!(read_confirmation(br#"{"stream":"A","seq":7,"duplicate":true}"#), Ok(()));
        assert!(matches!(read_confirmation(b"thanks"), Err(Error::Lost(_))));
        assert!(matches!(read_confirmation(br#"{"error":{"code":503},"seq":0}"#), Err(Error::Lost(_))));
        assert!(matches!(read_confirmation(br#"{"error":{"code":400}}"#), Err(Error::Refused { .. })));
    }
}

//! The HTTP client for the collector: adds its headers, and retries as OTLP says.

use std::time::Duration;

use bytes::Bytes;
use http::header::RETRY_AFTER;
use http::{HeaderMap, HeaderName, HeaderValue, Request, Response};
use opentelemetry_http::{HttpClient, HttpError};
use parking_lot::Mutex;
use percent_encoding::percent_decode_str;
use secrecy::ExposeSecret as _;
use syncline_base::sampled;
use syncline_base::secret::SecretRef;
use syncline_connector::http::wire::{HttpWire, Wire as _, WireError, WireRequest, WireResponse};

use crate::Error;

/// Timeout for one request.
const TIMEOUT: Duration = Duration::from_secs(10);

/// The pauses before the retries of a batch, unless the collector names one.
const PAUSES: [Duration; 3] = [Duration::from_millis(250), Duration::from_secs(1), Duration::from_secs(4)];

/// The longest pause that a collector can ask for.
const PAUSE_MAX: Duration = Duration::from_secs(30);

/// Maximum bytes read of an answer.
const RESPONSE_MAX: usize = 64 * 1024;

/// The HTTP client for the collector.
#[derive(Debug)]
pub(super) struct CollectorClient {
    wire: HttpWire,
    reference: Option<SecretRef>,
    /// The headers that were read last. They are marked sensitive.
    headers: Mutex<HeaderMap>,
}

impl CollectorClient {
    /// Creates the client and reads the headers that `reference` names.
    pub(super) fn new(reference: Option<SecretRef>) -> Result<Self, Error> {
        let headers = reference.as_ref().map(read_headers).transpose();
        let headers = headers.map_err(|why| Error::Setting { key: "traces.headers", why })?;
        Ok(Self { wire: HttpWire::new()?, reference, headers: Mutex::new(headers.unwrap_or_default()) })
    }

    /// Returns the headers as they are now, or the previous ones if their file cannot be used.
    fn reload_headers(&self) -> HeaderMap {
        let mut headers = self.headers.lock();
        match self.reference.as_ref().map(read_headers) {
            Some(Ok(read)) => *headers = read,
            Some(Err(why)) => sampled!(warn, "", why, "cannot reload the collector's headers"),
            None => {}
        }
        headers.clone()
    }

    async fn send_with_retries(&self, request: WireRequest) -> Result<WireResponse, WireError> {
        for pause in PAUSES {
            let pause = match self.wire.send(request.clone()).await {
                Ok(answer) if !matches!(answer.status, 429 | 502..=504) => return Ok(answer),
                Ok(answer) => read_retry_after(&answer).map_or(pause, |asked| asked.clamp(pause, PAUSE_MAX)),
                Err(_) => pause,
            };
            tokio::time::sleep(pause).await;
        }
        self.wire.send(request).await
    }
}

#[syncline_macros::async_impl]
impl HttpClient for CollectorClient {
    async fn send_bytes(&self, request: Request<Bytes>) -> Result<Response<Bytes>, HttpError> {
        let (mut parts, body) = request.into_parts();
        parts.headers.extend(self.reload_headers());
        let request = WireRequest {
            connector: "traces".into(),
            operation: "export".into(),
            method: parts.method,
            url: parts.uri.to_string(),
            headers: parts.headers,
            body,
            blobs: None,
            timeout: TIMEOUT,
            response_max: RESPONSE_MAX,
            // Like the store, the collector is named by the node's settings, not by the integration.
            allow_private: true,
            identity: None,
        };
        let answer = self.send_with_retries(request).await.inspect_err(|error| {
            sampled!(warn, "", %error, "spans lost; check that `traces.endpoint` takes OTLP over HTTP");
        })?;
        let status = answer.status;
        if !(200..300).contains(&status) {
            sampled!(warn, "", status, "spans refused; check `traces.endpoint` and `traces.headers`");
        }
        Ok(Response::builder().status(status).body(answer.body)?)
    }
}

fn read_retry_after(answer: &WireResponse) -> Option<Duration> {
    answer.headers.get(RETRY_AFTER)?.to_str().ok()?.parse().ok().map(Duration::from_secs)
}

fn read_headers(reference: &SecretRef) -> Result<HeaderMap, String> {
    let secret = reference.resolve().map_err(|error| error.to_string())?;
    parse_headers(secret.expose_secret()).ok_or_else(|| {
        format!("`{reference}` holds no headers; write `name=value`, and a comma or a line break between two")
    })
}

/// Parses headers as they are written in `OTEL_EXPORTER_OTLP_HEADERS`, or one on each line.
fn parse_headers(text: &str) -> Option<HeaderMap> {
    let parse = |pair: &str| {
        let (name, value) = pair.split_once('=')?;
        let mut value =
            HeaderValue::from_bytes(&percent_decode_str(value.trim()).collect::<Vec<_>>()).ok()?;
        value.set_sensitive(true);
        Some((name.trim().parse::<HeaderName>().ok()?, value))
    };
    text.split([',', '\n']).filter(|pair| !pair.trim().is_empty()).map(parse).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn headers_are_read_in_the_standard_form_and_never_shown() {
        let headers = parse_headers("authorization=Basic%20aGk=, x-team = a\r\nx-key=k\n").unwrap();
        assert_eq!(headers["authorization"], "Basic aGk=");
        assert_eq!(headers["x-team"], "a");
        assert_eq!(headers["x-key"], "k");
        assert!(!format!("{headers:?}").contains("aGk"));
        assert_eq!(parse_headers("Bearer abc"), None);
    }
}

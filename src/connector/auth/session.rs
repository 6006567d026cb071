//! Sessions for systems that require one for changes: a token and cookies, fetched once for all calls, sent with each call that changes
//! something, and fetched again when they are refused or expire. SAP's CSRF token is an example.

use std::fmt;
use std::time::Duration;

use bytes::Bytes;
use http::header::{COOKIE, SET_COOKIE};
use http::{HeaderMap, HeaderName, HeaderValue, Method};
use syncline_base::clock::SharedClock;
use syncline_model::time::Timestamp;

use super::to_sensitive_header;
use crate::http::wire::{Wire, WireError, WireRequest, WireResponse};

/// The default lifetime of a session.
pub const LASTS_DEFAULT: Duration = Duration::from_mins(20);

/// Maximum bytes read of the answer's body. Only its headers matter.
const ANSWER_MAX: usize = 64 * 1024;

/// The contract's rule for starting a session.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SessionRule {
    /// The path after the base URL that starts a session.
    pub path: String,
    /// Headers of the request that starts it.
    pub headers: Vec<(HeaderName, HeaderValue)>,
    /// The header of the answer that is sent back with every call that changes something.
    pub take: HeaderName,
    /// The lifetime of a session.
    pub lasts: Duration,
}

/// The session of one connector.
pub(crate) struct Sessions {
    rule: SessionRule,
    url: String,
    /// Locked while a session is fetched, so that all others who need one wait for the same answer.
    cache: tokio::sync::Mutex<SessionCache>,
}

impl fmt::Debug for Sessions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Sessions").field("url", &self.url).finish_non_exhaustive()
    }
}

#[derive(Default)]
struct SessionCache {
    number: u64,
    open: Option<OpenSession>,
    /// The last failure, and its time.
    failure: Option<(Timestamp, WireError)>,
}

struct OpenSession {
    token: HeaderValue,
    cookies: Option<HeaderValue>,
    until: Timestamp,
}

/// The parts that the request for a session shares with the call that needs it.
pub(crate) struct SessionRequest<'a> {
    /// A request with the connector's settings, to be completed.
    pub(crate) request: WireRequest,
    pub(crate) wire: &'a dyn Wire,
    pub(crate) clock: &'a SharedClock,
}

/// The reason why no session could be started.
pub(crate) enum SessionError {
    /// The credentials were refused.
    Refused,
    /// Anything else. The call was not made.
    Failed(WireError),
}

impl Sessions {
    pub(crate) fn new(base: &str, rule: SessionRule) -> Self {
        let url = format!("{base}{}", rule.path);
        Self { rule, url, cache: tokio::sync::Mutex::default() }
    }

    /// Returns true if a call with this method needs a session. Calls that only read do not.
    pub(crate) fn is_needed(method: &Method) -> bool {
        !matches!(*method, Method::GET | Method::HEAD)
    }

    /// Adds the session to `headers`, and starts one first if necessary. Returns the session's number.
    pub(crate) async fn join(
        &self,
        headers: &mut HeaderMap,
        asking: SessionRequest<'_>,
    ) -> Result<u64, SessionError> {
        let asked = asking.clock.now();
        let mut cache = self.cache.lock().await;
        let over = |open: &OpenSession| asking.clock.now() >= open.until;
        if cache.open.as_ref().is_none_or(over) {
            // A caller that waited while another's request failed shares that failure.
            if let Some((at, failure)) = &cache.failure
                && *at >= asked
            {
                return Err(SessionError::Failed(failure.clone()));
            }
            let now = asking.clock.clone();
            match self.start(asking).await {
                Ok(open) => {
                    cache.number += 1;
                    cache.failure = None;
                    cache.open = Some(open);
                }
                Err(SessionError::Failed(failure)) => {
                    cache.failure = Some((now.now(), failure.clone()));
                    return Err(SessionError::Failed(failure));
                }
                Err(refused) => return Err(refused),
            }
        }
        let open = cache.open.as_ref().expect("it was there or was just begun");
        headers.insert(self.rule.take.clone(), open.token.clone());
        if let Some(cookies) = &open.cookies {
            headers.insert(COOKIE, cookies.clone());
        }
        Ok(cache.number)
    }

    /// Discards the session that the system refused, unless it has been replaced since.
    pub(crate) async fn forget(&self, number: u64) {
        let mut cache = self.cache.lock().await;
        if cache.number == number {
            cache.open = None;
        }
    }

    async fn start(&self, asking: SessionRequest<'_>) -> Result<OpenSession, SessionError> {
        let failed = |text: String| SessionError::Failed(WireError::Unsent(format!("no session: {text}")));
        let mut request = WireRequest {
            operation: "session".into(),
            method: Method::GET,
            url: self.url.clone(),
            body: Bytes::new(),
            response_max: ANSWER_MAX,
            ..asking.request
        };
        request.headers.extend(self.rule.headers.iter().cloned());
        // Everybody waits for this request, so it must end even if the wire exceeds its timeout.
        let most = request.timeout + Duration::from_millis(500);
        let answer = tokio::time::timeout(most, asking.wire.send(request)).await;
        let answer = answer.map_err(|_over| failed("it was not answered in time".to_owned()))?;
        let answer = answer.map_err(|error| failed(error.to_string()))?;
        match answer.status {
            200..=299 => self.read(&answer, asking.clock.now()).map_err(failed),
            401 => Err(SessionError::Refused),
            status => Err(failed(format!("answered {status}"))),
        }
    }

    fn read(&self, answer: &WireResponse, now: Timestamp) -> Result<OpenSession, String> {
        let take = &self.rule.take;
        let token = answer.headers.get(take).ok_or_else(|| format!("the answer has no header {take}"))?;
        let mut token = token.clone();
        token.set_sensitive(true);
        let cookies = answer.headers.get_all(SET_COOKIE).iter();
        let cookies = cookies.filter_map(|set| set.to_str().ok()?.split(';').next().map(str::trim));
        let cookies = cookies.collect::<Vec<_>>().join("; ");
        let cookies = if cookies.is_empty() { None } else { to_sensitive_header(&cookies) };
        Ok(OpenSession { token, cookies, until: now.plus(self.rule.lasts) })
    }
}

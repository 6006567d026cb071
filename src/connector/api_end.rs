//! The end of an API's version: as a connector's file states it, and as the headers of answers announce it. Pure.

use std::time::Duration;

use http::HeaderMap;
use http::header::LINK;
use serde::{Deserialize, Serialize};
use syncline_model::document::Place;
use syncline_model::time::Timestamp;
use syncline_model::time::retry::parse_retry_time;

/// The time before an end from which people are warned.
pub const WARN_AHEAD: Duration = Duration::from_hours(90 * 24);

/// Maximum length of a link that is kept, in bytes.
const LINK_MAX: usize = 300;

/// The headers that say that a call is deprecated: RFC 9745 and its drafts, and those of Shopify and of Zapier's guide.
const DEPRECATIONS: [&str; 3] = ["deprecation", "x-shopify-api-deprecated-reason", "x-api-deprecation-date"];

/// The version of its system's API to which a connector is pinned.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApiVersion {
    /// The vendor's name for it.
    pub name: String,
    /// The end of its support.
    pub ends: Timestamp,
    /// The place of `ends` in the file.
    pub place: Place,
}

impl ApiVersion {
    /// Returns a sentence about its end, if that is near or past. `system` is the connector's title.
    pub fn describe_end(&self, system: &str, now: Timestamp) -> Option<String> {
        let verb = if self.ends > now { "ends" } else { "ended" };
        (self.ends.since(now) <= WARN_AHEAD).then(|| {
            format!("{system}'s support for version {} of its API {verb} on {}", self.name, to_day(self.ends))
        })
    }
}

/// A system's announcement that a call will stop working.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApiNotice {
    /// The time at which the call stops working (RFC 8594).
    pub sunset: Option<Timestamp>,
    /// The time from which it is deprecated (RFC 9745); `None` if the system gives no date.
    pub deprecation: Option<Timestamp>,
    /// The system's page about it.
    pub link: Option<String>,
}

impl ApiNotice {
    /// Reads the headers of an answer. Returns `None` if they announce nothing.
    pub fn read(headers: &HeaderMap) -> Option<Self> {
        let mut notice = None::<Self>;
        for (name, value) in headers {
            let is_sunset = name.as_str() == "sunset";
            if !is_sunset && !DEPRECATIONS.contains(&name.as_str()) {
                continue;
            }
            let text = value.to_str().unwrap_or_default().trim();
            if text.is_empty() || text.eq_ignore_ascii_case("false") || text == "?0" {
                continue;
            }
            let notice = notice.get_or_insert_default();
            let date = if is_sunset { &mut notice.sunset } else { &mut notice.deprecation };
            *date = date.take().into_iter().chain(parse_date(text)).min();
        }
        Some(Self { link: find_link(headers), ..notice? })
    }

    /// Returns the time by which somebody should have acted; `None` if there is no date, so that they should act now.
    pub fn find_deadline(&self) -> Option<Timestamp> {
        self.sunset.or(self.deprecation)
    }

    /// Returns a sentence about it, if its deadline is near or past.
    pub fn describe(&self, system: &str, operation: &str, now: Timestamp) -> Option<String> {
        if self.find_deadline().is_some_and(|deadline| deadline.since(now) > WARN_AHEAD) {
            return None;
        }
        let what = match (self.sunset, self.deprecation) {
            (Some(at), _) if at > now => format!("stops working on {}", to_day(at)),
            (Some(at), _) => format!("was due to stop working on {}", to_day(at)),
            (None, Some(at)) if at > now => format!("will be deprecated on {}", to_day(at)),
            (None, _) => "is deprecated".to_owned(),
        };
        Some(format!("{system} says that the call `{operation}` {what}"))
    }
}

fn to_day(at: Timestamp) -> String {
    format!("{:.10}", at.to_string())
}

/// Parses `@` and Unix seconds, an HTTP date, RFC 3339 or a day; also within the first draft's `version="v1", date="…"`.
fn parse_date(text: &str) -> Option<Timestamp> {
    let text = text.split_once("date=\"").map_or(text, |(_, rest)| rest.split('"').next().unwrap_or(rest));
    let text = text.trim_matches('"');
    if let Ok(seconds) = text.trim_start_matches('@').parse::<u32>() {
        return Some(Timestamp(i64::from(seconds) * 1_000));
    }
    // Without the day of the week, which vendors get wrong.
    let date = text.split_once(", ").map_or(text, |(_, date)| date).replace(" UTC", " GMT");
    let parse = |text: &str| parse_retry_time(text, Timestamp(0)).filter(|_| text.contains(':'));
    Timestamp::parse_date(text).or_else(|| parse(&date)).or_else(|| parse(text))
}

/// Returns the link with the relation `sunset` or `deprecation`.
fn find_link(headers: &HeaderMap) -> Option<String> {
    let values = headers.get_all(LINK).into_iter().filter_map(|value| value.to_str().ok());
    values.flat_map(|value| value.split('<').skip(1)).find_map(|link| {
        let (address, parameters) = link.split_once('>')?;
        let is_meant = parameters.contains("sunset") || parameters.contains("deprecation");
        (is_meant && address.starts_with("https://") && address.len() <= LINK_MAX).then(|| address.to_owned())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn describe(headers: &[(&'static str, &'static str)]) -> Option<String> {
        let headers = headers.iter().map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap()));
        let said =
            ApiNotice::read(&headers.collect())?.describe("It", "x", Timestamp::parse_date("2030-01-01")?)?;
        Some(said.strip_prefix("It says that the call `x` ")?.to_owned())
    }

    #[test]
    fn every_form_of_a_date_is_read() {
        for date in [
            "@1898553600",
            "Fri, 01 Mar 2030 00:00:00 GMT",
            "Mon, 1 Mar 2030 12:00:00 UTC",
            "Friday, 01-Mar-30 00:00:00 GMT",
            "2030-03-01T10:00:00Z",
            "2030-03-01",
            r#"version="v1", date="Fri, 01 Mar 2030 00:00:00 GMT""#,
        ] {
            assert_eq!(describe(&[("sunset", date)]).unwrap(), "stops working on 2030-03-01", "{date}");
            assert_eq!(describe(&[("deprecation", date)]).unwrap(), "will be deprecated on 2030-03-01");
        }
    }

    #[test]
    fn a_notice_warns_from_ninety_days_before_its_deadline() {
        assert!(describe(&[("sunset", "2030-04-01")]).is_some());
        assert_eq!(describe(&[("sunset", "2030-04-02"), ("deprecation", "@1")]), None);
        assert_eq!(describe(&[("deprecation", "false"), ("date", "2030-01-01")]), None);
        for header in
            [("deprecation", "true"), ("sunset", "soon"), ("x-shopify-api-deprecated-reason", "why")]
        {
            assert_eq!(describe(&[header]).unwrap(), "is deprecated");
        }
    }

    #[test]
    fn only_a_web_page_about_the_end_is_linked() {
        let find = |link: &str| find_link(&HeaderMap::from_iter([(LINK, link.parse().unwrap())]));
        let found = find(r#"<https://a.test/2>; rel="next", <https://a.test/end>; rel="sunset""#);
        assert_eq!(found.as_deref(), Some("https://a.test/end"));
        assert_eq!(find(r#"<javascript:alert(1)>; rel="sunset""#), None);
    }
}

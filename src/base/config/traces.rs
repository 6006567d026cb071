//! The settings of traces, and the standard variables of OpenTelemetry that stand for them.

use std::collections::BTreeMap;
use std::num::NonZeroUsize;

use serde::{Deserialize, Serialize};

use super::reference::SecretRef;

/// The path at which a collector takes traces.
const PATH: &str = "/v1/traces";

/// Maximum of `traces.queue_max`: about a gigabyte.
const QUEUE_MAX: usize = 1_000_000;

/// `[traces]`: traces for OpenTelemetry.
#[derive(Debug, Clone, PartialEq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct TraceSettings {
    /// The collector's address for OTLP over HTTP; empty if tracing is off. See [`TraceSettings::url`].
    pub endpoint: String,
    /// True to allow `http://` to another machine.
    pub insecure: bool,
    /// A reference to the headers for the collector.
    #[serde(default)]
    pub headers: Option<SecretRef>,
    /// The share of messages that are traced, from 0 to 1.
    pub ratio: f64,
    /// True if the `traceparent` of an authenticated sender decides instead of `ratio`.
    pub follow_senders: bool,
    /// Maximum number of spans that wait for the collector.
    pub queue_max: NonZeroUsize,
}

impl TraceSettings {
    /// Returns the URL to which spans are sent; `None` if tracing is off. An endpoint without a path gets the standard one.
    pub fn url(&self) -> Option<String> {
        let base = self.endpoint.trim_end_matches('/');
        let has_path = base.split_once("://")?.1.contains('/');
        Some(if has_path { self.endpoint.clone() } else { format!("{base}{PATH}") })
    }

    /// Returns the wrong keys, each with the problem and the fix. The endpoint is never shown: it may hold a password.
    pub(super) fn check(&self) -> Vec<(&'static str, &'static str)> {
        let mut found = Vec::new();
        if !(0.0..=1.0).contains(&self.ratio) {
            found.push(("traces.ratio", "it must be from 0 to 1; write e.g. `0.1` for every tenth message"));
        }
        if self.queue_max.get() > QUEUE_MAX {
            found.push(("traces.queue_max", "it would take too much memory; write 1000000 or less"));
        }
        if !self.endpoint.is_empty() {
            found.extend(self.check_endpoint().map(|text| ("traces.endpoint", text)));
        }
        found
    }

    fn check_endpoint(&self) -> Option<&'static str> {
        let uri = self.endpoint.parse::<http::Uri>().unwrap_or_default();
        let (Some(scheme @ ("http" | "https")), Some(host)) = (uri.scheme_str(), uri.authority()) else {
            return Some("this is not the address of a collector; write e.g. `https://otel.example:4318`");
        };
        if host.as_str().contains('@') || uri.query().is_some() || self.endpoint.contains('#') {
            return Some(
                "the address has a user, a query or a fragment; put credentials into `traces.headers`",
            );
        }
        (scheme == "http" && !self.insecure && !super::is_loopback(host.as_str())).then_some(
            "spans would cross the network unencrypted; write `https://`, or set `traces.insecure = true` (or OTEL_EXPORTER_OTLP_INSECURE=true)",
        )
    }
}

/// Translates the variables of OpenTelemetry. Returns each variable with a key of `[traces]` and its value; later ones override earlier
/// ones. Empty variables and samplers that do not exist here are ignored, as the specification says.
pub(super) fn translate_variables(
    variables: &BTreeMap<String, String>,
) -> Vec<(&'static str, &'static str, String)> {
    let read = |name: &str| variables.get(name).map(|value| value.trim()).filter(|value| !value.is_empty());
    let sampler = read("OTEL_TRACES_SAMPLER").unwrap_or_default().to_lowercase();
    let rule = sampler.trim_start_matches("parentbased_");
    let ratio = match rule {
        "always_on" | "traceidratio" => Some("1"),
        "always_off" => Some("0"),
        _ => None,
    };
    let mut found = Vec::new();
    let mut add = |name: &'static str, key: &'static str, convert: &dyn Fn(&str) -> Option<String>| {
        found.extend(read(name).and_then(convert).map(|value| (name, key, value)));
    };
    add("OTEL_EXPORTER_OTLP_ENDPOINT", "endpoint", &|base| {
        Some(format!("{}{PATH}", base.trim_end_matches('/')))
    });
    add("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", "endpoint", &|url| Some(url.to_owned()));
    add("OTEL_EXPORTER_OTLP_INSECURE", "insecure", &|value| {
        Some(value.eq_ignore_ascii_case("true").to_string())
    });
    add("OTEL_TRACES_SAMPLER", "ratio", &|_| ratio.map(str::to_owned));
    add("OTEL_TRACES_SAMPLER", "follow_senders", &|_| ratio.map(|_| (rule != sampler).to_string()));
    add("OTEL_TRACES_SAMPLER_ARG", "ratio", &|value| (rule == "traceidratio").then(|| value.to_owned()));
    add("OTEL_TRACES_EXPORTER", "endpoint", &|value| value.eq_ignore_ascii_case("none").then(String::new));
    add("OTEL_SDK_DISABLED", "endpoint", &|value| value.eq_ignore_ascii_case("true").then(String::new));
    found
}

#[cfg(test)]
mod tests {
    use super::super::{Error, Settings};
    use super::*;

    fn load(environment: &[(&str, &str)]) -> Result<TraceSettings, Error> {
        let environment = environment.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
        Settings::load(None, environment, &[]).map(|settings| settings.traces)
    }

    #[test]
    fn the_standard_variables_name_the_collector_and_ours_override_them() {
        let base = ("OTEL_EXPORTER_OTLP_ENDPOINT", "https://a.example/otlp/");
        for (other, url) in [
            (("OTEL_SDK_DISABLED", "false"), Some("https://a.example/otlp/v1/traces")),
            (("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", "https://b.example/in"), Some("https://b.example/in")),
            (("SYNCLINE_TRACES__ENDPOINT", "http://localhost:4318"), Some("http://localhost:4318/v1/traces")),
            (("OTEL_SDK_DISABLED", "TRUE"), None),
        ] {
            assert_eq!(load(&[base, other]).unwrap().url().as_deref(), url);
        }
        assert_eq!(load(&[]).unwrap().url(), None);
    }

    #[test]
    fn the_standard_samplers_set_the_ratio_and_whether_senders_are_followed() {
        for (sampler, expected) in [
            ("parentbased_traceidratio", "0.25 true"),
            ("traceidratio", "0.25 false"),
            ("always_off", "0 false"),
            ("xray", "1 true"),
        ] {
            let traces =
                load(&[("OTEL_TRACES_SAMPLER", sampler), ("OTEL_TRACES_SAMPLER_ARG", "0.25")]).unwrap();
            assert_eq!(format!("{} {}", traces.ratio, traces.follow_senders), expected);
        }
    }

    #[test]
    fn a_wrong_collector_is_reported_with_its_variable_and_without_its_password() {
        let name = "OTEL_EXPORTER_OTLP_ENDPOINT";
        for (endpoint, fix) in [
            ("http://otel:4318", "traces.insecure"),
            ("https://me:hunter2@otel", "traces.headers"),
            ("otel:4318", "https://otel.example:4318"),
        ] {
            let error = load(&[(name, endpoint)]).unwrap_err().to_string();
            assert!(error.contains(name) && error.contains(fix) && !error.contains("hunter2"), "{error}");
        }
        load(&[(name, "http://otel:4318"), ("OTEL_EXPORTER_OTLP_INSECURE", "true")]).unwrap();
        load(&[("SYNCLINE_TRACES__RATIO", "1.5")]).unwrap_err();
    }
}

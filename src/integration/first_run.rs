//! An integration that is not live yet: `live: false` in its `company.yaml`.

use std::sync::OnceLock;

use jiff::tz::TimeZone;
use syncline_api::{SystemChoice, SystemOffer};
use syncline_connector::contract::{WATCH_WITHIN_DEFAULT, WatchMode};
use syncline_model::document::{YamlNode, parse};
use syncline_model::time::Timestamp;

use crate::files::{COMPANY, is_packaged};
use crate::{Files, Integration};

/// The line of `company.yaml` that a go-live removes.
pub const NOT_LIVE: &str = "live: false             # no order is read, and nothing is written\n";

/// The regions of the zones that people choose from. The other names are aliases and offsets.
const REGIONS: [&str; 8] =
    ["Africa/", "America/", "Asia/", "Atlantic/", "Australia/", "Europe/", "Indian/", "Pacific/"];

/// The program's packages, which no crate below it has.
#[derive(Debug, Clone, Copy)]
pub struct ShippedPackages {
    /// Lists the systems that can be chosen.
    pub list_offers: fn() -> Vec<SystemOffer>,
    /// Returns the files for a choice, which are not live.
    pub write_files: fn(&SystemChoice) -> Result<Files, String>,
}

/// Set by the program before it starts a node.
pub static SHIPPED: OnceLock<ShippedPackages> = OnceLock::new();

/// Returns the files of a node whose systems are not chosen yet.
pub fn write_blank() -> Files {
    Files::from([(COMPANY.to_owned(), format!("{NOT_LIVE}systems:\nuses:\n"))])
}

fn read_company(files: &Files) -> Option<YamlNode> {
    parse(COMPANY, files.get(COMPANY).filter(|_| is_packaged(files))?).ok()
}

fn read_key(files: &Files, key: &str) -> Option<String> {
    read_company(files)?.get(key)?.to_plain_text()
}

/// Returns false if the files have `live: false`.
pub fn is_live(files: &Files) -> bool {
    read_key(files, "live").is_none_or(|word| !word.eq_ignore_ascii_case("false"))
}

/// Returns the choice that has led to an integration.
pub fn read_choice(integration: &Integration) -> SystemChoice {
    SystemChoice {
        packages: integration.packages.iter().map(|one| one.name.clone()).collect(),
        zone: read_key(&integration.files, "zone").unwrap_or_default(),
        is_private: read_company(&integration.files).is_some_and(|top| top.get("connectors").is_some()),
    }
}

/// Lists the time zones that people choose from.
pub fn list_zones() -> Vec<String> {
    let names = jiff::tz::db().available().map(|name| name.to_string());
    let mut zones: Vec<_> = names.filter(|name| REGIONS.iter().any(|one| name.starts_with(one))).collect();
    zones.sort();
    zones.push("UTC".to_owned());
    zones
}

/// Returns the day of `now` in a zone, or in UTC if the zone is unknown.
pub fn format_day_in(zone: &str, now: Timestamp) -> String {
    let zone = TimeZone::get(zone).unwrap_or(TimeZone::UTC);
    jiff::Timestamp::from_millisecond(now.0).map_or_default(|now| zone.to_datetime(now).date().to_string())
}

/// Returns the files as they are once orders are booked from the day `since` on.
///
/// # Errors
/// A text if that is no day, or `company.yaml` has a form that cannot be edited safely.
pub fn go_live(files: &Files, since: &str) -> Result<Files, String> {
    if since.len() != "2027-01-31".len() || since.parse::<jiff::civil::Date>().is_err() {
        return Err("Choose the first day whose orders are booked.".to_owned());
    }
    let lines = files.get(COMPANY).into_iter().flat_map(|text| text.split_inclusive('\n'));
    let edit = |line: &str| match line.split_once(':') {
        Some(("live", _)) => String::new(),
        Some(("since", _)) => format!("since: {since}       # systems are read from this day on\n"),
        _ => line.to_owned(),
    };
    let mut live = files.clone();
    live.insert(COMPANY.to_owned(), lines.map(edit).collect());
    if is_live(&live) && read_key(&live, "since").as_deref() == Some(since) {
        return Ok(live);
    }
    Err(format!("{COMPANY} cannot be edited safely. Remove its `live`, set its `since`, and apply it."))
}

/// Leaves only the connectors that `is_usable` picks, and lets them only read. Without processes and sources, no record can begin, and
/// the store remembers nothing that would bind the choice of systems or of the first day.
pub fn hold_back(integration: &mut Integration, is_usable: impl Fn(&str) -> bool) {
    let blank = crate::read(&Files::new(), "").integration.expect("no files have no mistakes");
    (integration.catalog, integration.streams, integration.views) =
        (blank.catalog, blank.streams, blank.views);
    integration.sources.clear();
    integration.migrations.clear();
    integration.slos.clear();
    integration.senders.clear();
    integration.starts.clear();
    integration.tie_outs.clear();
    integration.notices = None;
    integration.connectors.retain(|name, _| is_usable(name));
    for connector in integration.connectors.values_mut() {
        connector.watch = Some(WatchMode { within: WATCH_WITHIN_DEFAULT, write: Vec::new() });
        connector.subscribes.clear();
        connector.reconcile.clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn to_files(company: &str) -> Files {
        Files::from([(COMPANY.to_owned(), company.to_owned())])
    }

    #[test]
    fn the_blank_integration_loads_and_is_not_live() {
        let read = crate::read(&write_blank(), "");
        assert_eq!(read.problems.to_string(), "");
        let mut integration = read.integration.unwrap();
        assert!(!is_live(&integration.files));
        hold_back(&mut integration, |_| true);
    }

    #[test]
    fn the_key_counts_only_in_a_file_that_names_packages() {
        assert!(!is_live(&to_files("live: false\nuses:\n")));
        assert!(is_live(&to_files("live: true\nuses:\n")) && is_live(&to_files("uses:\n")));
        assert!(is_live(&to_files("live: false\n")), "it may be another program's");
    }

    #[test]
    fn a_go_live_sets_the_first_day_and_keeps_the_rest() {
        let files =
            to_files("# Ours.\nsince: 2027-01-01\nlive: false\nsystems:\n  shop:\n    since: 2026-01-01\n");
        let live = go_live(&files, "2027-02-01").unwrap();
        assert!(is_live(&live) && live[COMPANY].starts_with("# Ours.\nsince: 2027-02-01 "));
        assert!(live[COMPANY].ends_with("on\nsystems:\n  shop:\n    since: 2026-01-01\n"));
        for day in ["", "2027-02-30", "20270201", "2027-02-01\nzone: UTC"] {
            assert!(go_live(&files, day).is_err(), "{day}");
        }
        let one_line = to_files("{uses: {}, since: 2027-01-01, live: false}");
        assert!(go_live(&one_line, "2027-02-01").unwrap_err().contains("cannot be edited safely"));
    }

    #[test]
    fn the_day_is_that_of_the_zone() {
        let late = Timestamp::parse("2027-01-31T23:30:00Z").unwrap();
        assert_eq!(format_day_in("Europe/Berlin", late), "2027-02-01");
        assert_eq!(format_day_in("", late), "2027-01-31");
        assert!(list_zones().contains(&"Europe/Berlin".to_owned()));
    }
}

//! Writes the configuration reference, `docs/reference/configuration.md`, from the declarations of the keys.

use std::fmt::Write as _;

use syncline_actors::people::{notice, rights};
use syncline_actors::process::{keys as process, migration};
use syncline_actors::rehearse::cases::keys as cases;
use syncline_actors::reports::slo::keys as slo;
use syncline_connector::contract::keys as connector;
use syncline_expr::keys as expr;
use syncline_formats::edi::guide_keys as guide;
use syncline_ingress::keys as source;
use syncline_integration::dry_run::SAMPLE;
use syncline_integration::packages::keys as package;
use syncline_integration::stream_keys as stream;
use syncline_model::definitions::keys as definitions;
use syncline_model::document::{InnerKeys, Key, KeyPresence, KeyTable};
use syncline_model::{class, people, time};

use crate::integration::suite::keys as test;

const INTRO: &str = "\
# Configuration reference

Every key that an integration file can contain; `syncline lint` refuses any other. `syncline schema --reference` writes this page from the `keys.rs`
beside each parser.

| folder | one file for each |
| --- | --- |
| `processes/` | [process](#processes), and its [tests](#test-files) |
| `sources/` | [system that sends messages](#sources), and [presets](#presets) |
| `connectors/` | [system that Syncline calls](#connectors) |
| `roles/` | [role](#roles); [`company.yaml`](#company) says who fills it |
| `packages/` | [package of your own](#package-manifests), as a folder |
| `types/`, `functions/`, `expressions/` | group of [types](#types), [functions](#functions) or [named expressions](#named-expressions) |
| `schemas/` | [version of a message](../guides/changes.md#schema-versions), or [Avro or Protobuf schema](formats.md#schema-files) |
| `migrations/` | [step between process versions](#migrations) |
| `slos/` | [objective](#objectives) |
| `people/` | [group of people](#people) |
| `rights/` | [group of rules](#rights) |
| `notices/` | integration: [who is notified](#notices) |
| `databases/` | [database](../systems/databases.md#checking-statements): its tables, in SQL |
| `streams/` | [topic for business events](#streams) |
| `views/` | [version of a view](#views) |
| `edi/` | [kind of X12 or EDIFACT document](#guides) |

**Bold** keys are required. Durations are written `30s`, `4h` or `2d`. [Packages](#packages) and [nodes](#settings) have settings.

## In several files

### Expressions

An *expression* is [CEL](expressions.md), with exact decimals. The names that it can use depend on the place:

| where | names |
| --- | --- |
| processes | the process's own name (its fields), `data`, `result`, `error`, `step`, `steps`, `entity`, `message`, `now` |
| sources | `body`, `headers`, `message`, `now`, `outer` |
| `poll` | `result`, `cursor`, and `last` in `cursor`; `item` in `id` |
| calls of a connector | `input`, `key`, `correlation_id` |
| answers of a connector | `status`, `headers`, `body`, `input`, `key`, `attempts` |
| `subscribes` | the process's name (its fields), `entity`; `result` in `id` |
| `reconcile` | the process's name (its fields), `entity`, and `result` once the document has been read |
| migrations | the process's name (its old fields), `entity`, `now` |
";

const SETTINGS_INTRO: &str = "
## Settings

[`config/syncline.toml`](../../config/syncline.toml) and `syncline run --print-defaults` explain each.

| section | keys |
| --- | --- |
";

/// The tables that several kinds of file use.
static SHARED: &[&KeyTable] = &[
    &expr::MAPPING,
    &expr::OWNER,
    &class::keys::CLASS,
    &time::keys::SCHEDULE,
    &syncline_formats::keys::FORMAT,
];

/// The chapters of the page, each with the tables of its kinds of file. The tables within those follow them.
static CHAPTERS: &[&[&KeyTable]] = &[
    &[&package::COMPANY, &package::MANIFEST, &package::LOCK],
    &[&process::PROCESS],
    &[&source::SOURCE, &source::PRESET],
    &[&connector::CONNECTOR, &connector::SECRET, &connector::EXTENSION],
    &[
        &definitions::ROLE,
        &connector::KIT,
        &test::SUBSCRIBER_ROLE,
        &definitions::TYPES,
        &definitions::FUNCTIONS,
        &definitions::EXPRESSIONS,
    ],
    &[&cases::TEST_FILE, &test::SOURCE_TESTS, &SAMPLE, &test::CONNECTOR_TESTS],
    &[&migration::keys::MIGRATION],
    &[&slo::OBJECTIVE],
    &[&people::keys::PEOPLE],
    &[&rights::keys::RIGHTS, &rights::keys::TEST_FILE],
    &[&notice::keys::NOTICES],
    &[&stream::STREAM, &test::STREAM_TESTS],
    &[&syncline_integration::view_keys::VIEW, &test::VIEW_TESTS],
    &[&guide::GUIDE],
    &[&syncline_formats::keys::BANK, &syncline_formats::keys::SETTLEMENT],
    &[&syncline_integration::environment_keys::ENVIRONMENT],
];

/// Returns the page, in Markdown.
pub(super) fn render_page() -> String {
    let mut page = INTRO.to_owned();
    let mut written = Vec::new();
    for table in SHARED {
        write_section(&mut page, "###", table, &mut written);
    }
    for chapter in CHAPTERS {
        for (nth, table) in chapter.iter().enumerate() {
            write_section(&mut page, if nth == 0 { "##" } else { "###" }, table, &mut written);
        }
    }
    page.push_str(&super::packages::render_chapter());
    page.push_str(SETTINGS_INTRO);
    for (section, keys) in list_settings(syncline_base::config::DEFAULT) {
        let _ = writeln!(page, "| `{section}` | `{}` |", keys.join("`, `"));
    }
    page
}

/// Writes a table and then the tables within it, except those whose titles are in `written`.
fn write_section(page: &mut String, level: &str, table: &KeyTable, written: &mut Vec<&str>) {
    if written.contains(&table.title) {
        return;
    }
    written.push(table.title);
    let _ = writeln!(page, "\n{level} {}\n\n{}\n\n| key | meaning |\n|-|-|", table.title, table.intro);
    for alike in table.keys.chunk_by(mean_the_same) {
        let _ =
            writeln!(page, "| {} | {} |", render_names(alike), render_meaning(&alike[0]).replace('|', "\\|"));
    }
    for inner in list_tables(table.keys) {
        write_section(page, "###", inner, written);
    }
}

fn list_tables(keys: &[Key]) -> Vec<&'static KeyTable> {
    let list_within = |key: &Key| match key.inner {
        InnerKeys::Any => Vec::new(),
        InnerKeys::Members(members) => list_tables(members),
        InnerKeys::Table(table) => vec![table],
    };
    keys.iter().flat_map(list_within).collect()
}

fn mean_the_same(one: &Key, other: &Key) -> bool {
    render_meaning(one) == render_meaning(other)
}

fn render_names(keys: &[Key]) -> String {
    let render = |key: &Key| match key.presence {
        KeyPresence::Required => format!("**`{}`**", key.name),
        KeyPresence::Optional => format!("`{}`", key.name),
        KeyPresence::Group => key.name.to_owned(),
    };
    keys.iter().map(render).collect::<Vec<_>>().join(", ")
}

/// Returns the help of a key, followed by its members, each with its own meaning in brackets.
fn render_meaning(key: &Key) -> String {
    let InnerKeys::Members(members) = key.inner else { return key.help.to_owned() };
    let render = |alike: &[Key]| match render_meaning(&alike[0]) {
        meaning if meaning.is_empty() => render_names(alike),
        meaning => format!("{} ({meaning})", render_names(alike)),
    };
    let members = members.chunk_by(mean_the_same).map(render).collect::<Vec<_>>().join("; ");
    if key.help.is_empty() { members } else { format!("{}: {members}", key.help) }
}

/// Returns the sections of the default settings, each with its keys, also those that are commented out.
fn list_settings(defaults: &str) -> Vec<(&str, Vec<&str>)> {
    let mut sections: Vec<(&str, Vec<&str>)> = Vec::new();
    for line in defaults.lines() {
        if let Some(name) = line.strip_prefix('[').and_then(|line| line.strip_suffix(']')) {
            sections.push((name, Vec::new()));
        } else if let Some((key, _)) = line.trim_start_matches("# ").split_once(" = ")
            && key.chars().all(|c| c.is_ascii_lowercase() || c == '_')
            && let Some((_, keys)) = sections.last_mut().filter(|(_, keys)| !keys.contains(&key))
        {
            keys.push(key);
        }
    }
    sections
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_reference_is_generated_from_the_keys() {
        let page = render_page();
        assert!(
            page == include_str!("../../../docs/reference/configuration.md"),
            "docs/reference/configuration.md is stale. Edit the `keys.rs` beside the parser, then: cargo run -q -- schema --reference > docs/reference/configuration.md"
        );
    }

    #[test]
    fn every_table_has_keys_and_a_title_of_its_own() {
        let mut tables: Vec<&KeyTable> = [SHARED, &CHAPTERS.concat()].concat();
        let mut seen: Vec<&KeyTable> = Vec::new();
        while let Some(table) = tables.pop() {
            if let Some(other) = seen.iter().find(|other| other.title == table.title) {
                assert!(std::ptr::eq(*other, table), "two tables are called {}", table.title);
                continue;
            }
            assert!(!table.keys.is_empty(), "{}", table.title);
            tables.extend(list_tables(table.keys));
            seen.push(table);
        }
    }
}

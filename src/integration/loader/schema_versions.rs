//! Compares the versions of a message's schema. Reports what the declared compatibility forbids, with file, JSON pointer, the side
//! that breaks, and the fix.

use std::collections::BTreeSet;

use syncline_formats::schema::{Finding, Schema, check_compatibility, compare_versions, sort_versions};
use syncline_ingress::gate::Schemas;
use syncline_ingress::source::{MessageRule, SourceDef};
use syncline_model::document::{Place, Problem, Reader, YamlNode};

use super::Loader;
use crate::files::Files;

impl Loader<'_> {
    /// Reports misspelt schema keywords. A validator ignores them, so nobody would notice.
    pub(super) fn check_keywords(&self, schemas: &Schemas) {
        for key in schemas.names() {
            let outside = schemas.model(key).into_iter().flat_map(|(_, outside)| outside);
            for outside in outside.filter(|outside| outside.is_slip) {
                let place = self.find_schema_place(key, &outside.at);
                let problem = Problem::error(place, outside.at.as_str(), outside.message.as_str());
                self.reader.note(problem.fix(outside.fix.as_str()));
            }
        }
    }

    /// Checks the up-casters and the declared compatibility of a source's messages.
    pub(super) fn check_versions(&self, source: &SourceDef, schemas: &Schemas) {
        for (event_type, meaning) in &source.messages {
            self.check_upcasts(meaning);
            let mode = meaning.versions.compatibility;
            if meaning.schemas.len() < 2 || !(mode.backward || mode.forward) {
                continue;
            }
            self.check_comparable(meaning, schemas);
            for finding in find_incompatibilities(meaning, schemas) {
                self.report_finding(&finding, event_type, meaning);
            }
        }
    }

    fn check_upcasts(&self, meaning: &MessageRule) {
        let newest = meaning.schemas.keys().max_by(|a, b| compare_versions(a, b));
        for version in sort_versions(meaning.versions.upcasts.keys()) {
            let upcast = &meaning.versions.upcasts[version];
            let known = sort_versions(meaning.schemas.keys()).join(", ");
            let (message, fix) = if !meaning.schemas.contains_key(version) {
                let message = format!("there is no schema version {version} to lift");
                (message, format!("name one that has a schema: {known}"))
            } else if newest.is_some_and(|newest| newest == version) {
                let message = format!("version {version} is the newest: there is nothing to lift it to");
                (message, "delete it, or name an older version".to_owned())
            } else {
                continue;
            };
            self.reader.note(Problem::error(upcast.place.clone(), upcast.path.as_str(), message).fix(fix));
        }
    }

    fn check_comparable(&self, meaning: &MessageRule, schemas: &Schemas) {
        for file in meaning.schemas.values() {
            let outside = schemas.model(&file.value).into_iter().flat_map(|(_, outside)| outside);
            for outside in outside.filter(|outside| !outside.is_slip) {
                let place = self.find_schema_place(&file.value, &outside.at);
                let problem = Problem::error(place, outside.at.as_str(), outside.message.as_str());
                self.reader.note(problem.fix(outside.fix.as_str()));
            }
        }
    }

    fn report_finding(&self, finding: &Finding, event_type: &str, meaning: &MessageRule) {
        let found = &finding.found;
        let pointer = if finding.is_backward { &found.reader_at } else { &found.writer_at };
        let Some(newer) = meaning.schemas.get(&finding.newer) else { return };
        let message = format!("{event_type}: {}: {}", finding.describe_affected(), found.message);
        let fix = if finding.is_backward {
            format!("{}; or lift version {} by an `upcast`", found.fix, finding.older)
        } else {
            found.fix.clone()
        };
        let place = self.find_schema_place(&newer.value, &format!("{pointer}/{}", found.keyword));
        self.reader.note(Problem::error(place, format!("{pointer}/{}", found.keyword), message).fix(fix));
    }

    /// Returns the place of a JSON pointer in a schema's file, or of its nearest existing parent.
    fn find_schema_place(&self, key: &str, pointer: &str) -> Place {
        let name = format!("schemas/{key}");
        find_place(self.files, &name, &(self.named)(&name), pointer)
    }
}

/// Returns the place of a JSON pointer in a file. Reads JSON as YAML, because the YAML reader records places.
fn find_place(files: &Files, name: &str, shown: &str, pointer: &str) -> Place {
    let start = Place::start_of(shown);
    let Some(node) = files.get(name).and_then(|text| Reader::default().read(shown, text)) else {
        return start;
    };
    let mut at: &YamlNode = &node;
    for part in pointer.split('/').skip(1) {
        let part = part.replace("~1", "/").replace("~0", "~");
        let item = || at.as_list()?.get(part.parse::<usize>().ok()?);
        match at.get(&part).or_else(item) {
            Some(inner) => at = inner,
            None => break,
        }
    }
    at.place.clone()
}

/// Returns the differences between a message's versions that its declared compatibility forbids.
pub fn find_incompatibilities(meaning: &MessageRule, schemas: &Schemas) -> Vec<Finding> {
    let mut versions: Vec<(String, Schema)> = meaning
        .schemas
        .iter()
        .filter_map(|(version, file)| Some((version.clone(), schemas.model(&file.value)?.0.clone())))
        .collect();
    versions.sort_by(|(a, _), (b, _)| compare_versions(a, b));
    let lifted: BTreeSet<String> = meaning.versions.upcasts.keys().cloned().collect();
    check_compatibility(&versions, meaning.versions.compatibility, &version_pointers(meaning), &lifted)
}

/// Returns the JSON pointers to a message's version number, which differs between versions by design.
pub(crate) fn version_pointers(meaning: &MessageRule) -> Vec<String> {
    let references = meaning.version.as_ref().map_or_default(syncline_expr::Expr::references);
    let of_body = references.iter().filter(|path| path.first().is_some_and(|root| root == "body"));
    of_body.map(|path| path[1..].iter().flat_map(|part| ["/", part]).collect()).collect()
}

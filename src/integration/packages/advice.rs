//! Rewords the engine's advice for users of packages, who cannot edit the files that it names.
//!
//! The engine sees only plain files, so it advises on the keys of a connector or source and on the expressions of a process. For a part
//! of a package, that becomes the key in `company.yaml` that overrides it, its environment variable, its table, or the commands that
//! update or eject the package. Texts are reworded when they are shown, so that they fit the files in force.

use std::collections::{BTreeMap, BTreeSet};

use syncline_api::{ExceptionInfo, FailedCall};
use syncline_model::document::{Reader, YamlNode};
use syncline_model::id::EntityId;

use super::tree::get_text;
use crate::Integration;
use crate::environment::{Overlay, has_key};
use crate::files::COMPANY;

const CONNECTORS: &str = "connectors";
const SOURCES: &str = "sources";

/// The keys that `company.yaml` can override and that messages name, by its section for them.
const KEYS: [(&str, &str); 2] = [
    (CONNECTORS, "allow_private auth base_url breaker insecure limits may_change response_max retry timeout"),
    (SOURCES, "batch body_max format identify may_change secrets verify watch"),
];

/// The words after which a quoted key is meant as one. Elsewhere it may be a step, or a member of somebody's data.
const BEFORE_KEY: &str = "and at check correct connector's in its of or set than under write";

/// The words with which messages say whose key it is.
const OWNERS: [&str; 5] =
    [" on the connector", " of the connector", " of its connector", " of the source", " of its source"];

/// Parts of the messages about an expression that failed outside a process.
const EXPRESSION_FAULTS: [&str; 6] =
    ["cannot be mapped: `", "cannot be assigned to", CHANGE_MAPPING, "`poll.", "`by.", "`by: "];

/// The words with which the engine begins to advise on a file.
const ADVICE_STARTS: [&str; 6] =
    [": add it", "; change the", "; if it may", "; ask the sender", ": write ", ": correct it"];

const CHANGE_MAPPING: &str = "change the source's mapping, or ";
const MISSING_ROW: &str = "` has no row or cell for this key: add it";

/// The thing that a message is about.
#[derive(Debug, Clone, Copy)]
pub enum AdviceSubject<'s> {
    /// A record, or an entity of the program such as a poll.
    Entity(&'s EntityId),
    /// A source, by its name.
    Source(&'s str),
    /// A connector, by its name.
    Connector(&'s str),
}

/// Knows which parts of an integration come from packages. It changes no message about the user's own files.
#[derive(Debug, Default)]
pub struct PackageAdvice {
    /// The beginnings of the private names of functions, the longest first.
    scopes: Vec<String>,
    /// The connectors, sources and processes of packages, by their folder and name.
    parts: BTreeMap<(&'static str, String), PackagedPart>,
    /// The connectors that each process or source calls, by its folder and name.
    calls: BTreeMap<(&'static str, String), BTreeSet<String>>,
}

#[derive(Debug)]
struct PackagedPart {
    package: String,
    /// True if the package is in `packages/`, where the user may edit it.
    is_own: bool,
    /// The file of a connector or source, with the overrides of `company.yaml`.
    document: Option<YamlNode>,
    /// The overrides of the node's environment, which come after those.
    overrides: Option<YamlNode>,
}

/// The parts that one message may be about.
#[derive(Default)]
struct Concerned<'a> {
    source: Option<&'a str>,
    process: Option<&'a str>,
    connectors: Vec<&'a str>,
}

impl PackageAdvice {
    /// Reads it from the expanded files, whose names are like `sources/@shopify.order-to-cash.shopify_poll.yaml`.
    pub fn new(integration: &Integration) -> Self {
        let (reader, mut advice, mut scopes) = (Reader::default(), Self::default(), BTreeSet::new());
        if integration.packages.is_empty() {
            return advice;
        }
        let overlay = integration
            .environment
            .as_ref()
            .and_then(|name| Overlay::read_all(&integration.expanded, &str::to_owned, &reader).remove(name));
        let overlay = overlay.unwrap_or_default();
        for (path, text) in integration.expanded.iter() {
            let Some((folder, rest)) = path.split_once("/@") else { continue };
            let instance = rest.trim_start_matches('@').split('.').next().unwrap_or_default();
            let packages = || integration.packages.iter();
            let is_of_company =
                |name: &str| instance.strip_prefix(name).is_some_and(|end| end.starts_with('_'));
            let used = (packages().find(|one| one.systems.iter().any(|system| system == instance)))
                .or_else(|| packages().find(|one| one.name == instance || is_of_company(&one.name)));
            let Some(used) = used else { continue };
            scopes.insert(format!("{}__", instance.replace('-', "_")));
            let (folder, key, overrides) = match folder {
                CONNECTORS => (CONNECTORS, "connector", &overlay.connectors[..]),
                SOURCES => (SOURCES, "source", &overlay.sources[..]),
                "processes" => ("processes", "process", &[][..]),
                _ => continue,
            };
            // Of a process, which is long, only the line with the name is parsed.
            let head = text.lines().find(|line| !line.starts_with(' ') && has_key(line, key));
            let read = head.and_then(|head| reader.read(path, if key == "process" { head } else { text }));
            let Some(name) = read.as_ref().and_then(|node| get_text(node, key)).map(str::to_owned) else {
                continue;
            };
            let overrides = overrides.iter().find(|(of, _)| of.value == name).map(|(_, node)| node.clone());
            let part =
                PackagedPart { package: used.name.clone(), is_own: used.is_own, document: read, overrides };
            advice.parts.insert((folder, name), part);
        }
        for process in integration.catalog.iter() {
            let called = process.effects.values().map(|effect| effect.connector.to_string());
            let called = called.filter(|name| integration.connectors.contains_key(name.as_str()));
            advice.calls.entry(("processes", process.name.to_string())).or_default().extend(called);
        }
        for (name, source) in &integration.sources {
            let called =
                source.poll.as_ref().and_then(|poll| Some(poll.call.value.split_once('.')?.0.to_owned()));
            advice.calls.insert((SOURCES, name.to_string()), called.into_iter().collect());
        }
        advice.scopes = scopes.into_iter().collect();
        advice.scopes.sort_by_key(|scope| std::cmp::Reverse(scope.len()));
        advice
    }

    /// Rewords the summary and the cause of an exception.
    pub fn reword_exception(&self, exception: &mut ExceptionInfo) {
        let Some(entity) = EntityId::parse(&exception.entity).ok().filter(|_| !self.parts.is_empty()) else {
            return;
        };
        let detail: serde_json::Value = serde_json::from_str(exception.detail.get()).unwrap_or_default();
        let source = detail["missing"]["source"].as_str().filter(|_| exception.class == "quarantine");
        let subject = source.map_or(AdviceSubject::Entity(&entity), AdviceSubject::Source);
        let summary = self.reword_fault(&exception.summary, subject, exception.class == "mapping");
        exception.cause = self.to_plain_names(&exception.cause);
        // A cause has lost the names that new advice would need, so it ends where the old advice begins.
        if summary != self.to_plain_names(&exception.summary) {
            let end = ADVICE_STARTS.iter().filter_map(|start| exception.cause.find(start)).min();
            exception.cause.truncate(end.unwrap_or(usize::MAX));
        }
        exception.summary = summary;
    }

    /// Rewords a message about `subject`.
    pub fn reword(&self, text: &str, subject: AdviceSubject<'_>) -> String {
        self.reword_fault(text, subject, text.contains("` waits: "))
    }

    /// Rewords the reasons why a node cannot start, each of which is a line like `connector odoo: base_url …`.
    pub fn reword_lines(&self, text: &str) -> String {
        let reword = |line: &str| {
            let (head, problem) = line.split_once(": ")?;
            let (kind, name) = head.split_once(' ')?;
            let (name, path) = (name.trim_matches('`'), problem.split(' ').next()?);
            let (folder, subject) = match kind {
                "connector" => (CONNECTORS, AdviceSubject::Connector(name)),
                "source" => (SOURCES, AdviceSubject::Source(name)),
                _ => return None,
            };
            let variable =
                self.find_part(folder, name)?.find_variable(path).filter(|one| !line.contains(one));
            let line = variable.map_or_else(
                || line.to_owned(),
                |variable| format!("{head}: {variable} ({path}){}", &problem[path.len()..]),
            );
            Some(self.reword(&line, subject))
        };
        text.lines()
            .map(|line| reword(line).unwrap_or_else(|| line.to_owned()))
            .collect::<Vec<_>>()
            .join("\n")
    }

    /// Returns a text with the names of functions as packages write them. Other words stay, such as Salesforce's `odoo__c`.
    pub fn to_plain_names(&self, text: &str) -> String {
        let is_name = |one: char| one.is_ascii_alphanumeric() || one == '_';
        let words = text.split_inclusive(|one: char| !is_name(one)).map(|word| {
            let plain = self.scopes.iter().find_map(|scope| word.strip_prefix(scope));
            plain.filter(|_| word.ends_with('(')).unwrap_or(word)
        });
        words.collect()
    }

    /// Returns true if a process comes from a package that the user does not write.
    #[doc(hidden)]
    pub fn is_packaged(&self, process: &str) -> bool {
        self.find_part("processes", process).is_some_and(|part| !part.is_own)
    }

    fn find_part(&self, folder: &'static str, name: &str) -> Option<&PackagedPart> {
        self.parts.get(&(folder, name.to_owned()))
    }

    fn find_concerned<'a>(&'a self, text: &'a str, subject: AdviceSubject<'a>) -> Concerned<'a> {
        let (folder, name) = match subject {
            AdviceSubject::Connector(name) => {
                return Concerned { connectors: vec![name], ..Concerned::default() };
            }
            AdviceSubject::Source(name) => (SOURCES, name),
            AdviceSubject::Entity(id) if id.kind() == "poll" => (SOURCES, id.key()),
            AdviceSubject::Entity(id) => ("processes", id.kind()),
        };
        let called = self.calls.get(&(folder, name.to_owned())).into_iter().flatten().map(String::as_str);
        let named =
            text.split_once("config/sources/").and_then(|(_, rest)| Some(rest.split_once(".yaml")?.0));
        Concerned {
            source: (folder == SOURCES).then_some(name).or(named),
            process: (folder != SOURCES).then_some(name),
            connectors: FailedCall::parse(text).map_or_else(|| called.collect(), |call| vec![call.connector]),
        }
    }

    fn reword_fault(&self, text: &str, subject: AdviceSubject<'_>, is_expression: bool) -> String {
        if self.parts.is_empty() {
            return text.to_owned();
        }
        let concerned = self.find_concerned(text, subject);
        let source = concerned.source.and_then(|name| Some((name, self.find_part(SOURCES, name)?)));
        let text = self.to_plain_names(text);
        if let Some(advice) = source.and_then(|(name, part)| part.advise_on_type(name, &text)) {
            return advice;
        }
        // The place of a hook is in the user's own file, where the engine's advice holds.
        let is_expression = !text.contains(COMPANY)
            && (is_expression || EXPRESSION_FAULTS.iter().any(|fault| text.contains(fault)));
        let process = concerned.process.and_then(|name| self.find_part("processes", name));
        match source.map(|(_, part)| part).or(process).filter(|_| is_expression) {
            Some(part) => part.advise_on_expression(&text),
            None => self.rename_keys(&text, &concerned),
        }
    }

    /// Replaces the first mention of each key of a packaged connector or source, and the words that say whose it is.
    fn rename_keys(&self, text: &str, concerned: &Concerned<'_>) -> String {
        let file = concerned.source.map(|name| format!(" in config/sources/{name}.yaml"));
        let (mut done, mut rest) = (String::new(), text);
        while let Some((before, after)) = rest.split_once('`') {
            done.push_str(before);
            let word = before.split_whitespace().next_back().unwrap_or_default();
            let word = word.trim_start_matches('(').to_ascii_lowercase();
            let quoted = after.split_once('`').filter(|_| BEFORE_KEY.split(' ').any(|one| one == word));
            let located = quoted.and_then(|(key, after)| Some((self.locate(key, concerned)?, after)));
            if let Some((place, after)) = located.filter(|(place, _)| !done.contains(place)) {
                let kept = ["the connector's ", "its "].iter().find_map(|owner| done.strip_suffix(owner));
                done.truncate(kept.map_or(done.len(), str::len));
                done.push_str(&place);
                let mut owners = OWNERS.into_iter().chain(file.as_deref());
                rest = owners.find_map(|owner| after.strip_prefix(owner)).unwrap_or(after);
            } else {
                done.push('`');
                rest = after;
            }
        }
        done + rest
    }

    /// Returns the place at which the user sets `path` or `path: value`; `None` if it is no key of a part of a package.
    fn locate(&self, quoted: &str, concerned: &Concerned<'_>) -> Option<String> {
        let (path, value) = quoted.split_once(": ").unwrap_or((quoted, "…"));
        let top = path.split('.').next()?;
        let (section, _) = KEYS.into_iter().find(|(_, keys)| keys.split(' ').any(|key| key == top))?;
        let names = if section == SOURCES { concerned.source.as_slice() } else { &concerned.connectors[..] };
        let packaged: Vec<_> =
            names.iter().filter_map(|name| Some((*name, self.find_part(section, name)?))).collect();
        let (name, part) = packaged.first()?;
        if names.len() > 1 {
            let names: Vec<_> = packaged.iter().map(|(name, _)| *name).collect();
            let line = write_override(section, "NAME", path, value);
            return Some(format!(
                "{line} in {COMPANY} (NAME is the system that was called: {})",
                names.join(" or ")
            ));
        }
        Some(match part.find_variable(path) {
            Some(variable) => format!("the variable {variable}"),
            None => format!("{} in {}", write_override(section, name, path, value), part.find_file(path)),
        })
    }
}

impl PackagedPart {
    /// Returns the environment variable that holds the value of a key.
    fn find_variable(&self, path: &str) -> Option<&str> {
        let value =
            [&self.overrides, &self.document].into_iter().find_map(|node| find_key(node.as_ref()?, path));
        get_text(value?, "ref")?.strip_prefix("env:")
    }

    /// Returns the user's file that has the last word on a key.
    fn find_file(&self, path: &str) -> &str {
        self.overrides
            .as_ref()
            .and_then(|node| find_key(node, path))
            .map_or(COMPANY, |node| &*node.place.file)
    }

    fn describe_change(&self) -> String {
        let package = &self.package;
        if self.is_own {
            format!("edit your package in packages/{package}/")
        } else {
            format!("run `syncline update`, or `syncline eject {package}` and edit the package yourself")
        }
    }

    /// Rewords the message about a type that a source does not know; `None` for any other.
    fn advise_on_type(&self, source: &str, text: &str) -> Option<String> {
        let (fault, _) = text.split_once(": add it to config/sources/")?;
        let (_, unknown) = fault.strip_suffix('`')?.split_once("has no message type `")?;
        // A list replaces that of the package, so the advice repeats it.
        let list =
            [&self.overrides, &self.document].into_iter().find_map(|node| node.as_ref()?.get("ignore"));
        let ignored =
            list.and_then(YamlNode::as_list).unwrap_or_default().iter().filter_map(YamlNode::as_text);
        let ignored: Vec<_> = ignored
            .filter(|one| *one != unknown)
            .chain([unknown])
            .map(|one| serde_json::json!(one).to_string())
            .collect();
        let line = write_override(SOURCES, source, "ignore", &format!("[{}]", ignored.join(", ")));
        let (file, change) = (self.find_file("ignore"), self.describe_change());
        Some(format!(
            "{fault}. If nobody needs it, write {line} in {file}, and resolve this exception. Otherwise {change}"
        ))
    }

    /// Rewords the message about an expression of the package that has failed.
    fn advise_on_expression(&self, text: &str) -> String {
        let text = if self.is_own { text.to_owned() } else { drop_hints(&text.replace(CHANGE_MAPPING, "")) };
        let table = text.split_once(MISSING_ROW).and_then(|(before, _)| Some(before.rsplit_once('`')?.1));
        match table {
            Some(table) => text.replace(MISSING_ROW, &format!("{MISSING_ROW} to tables/{table}.csv")),
            None => format!("{text}. If the data is right, {}", self.describe_change()),
        }
    }
}

fn find_key<'n>(node: &'n YamlNode, path: &str) -> Option<&'n YamlNode> {
    path.split('.').try_fold(node, |node, key| node.get(key))
}

/// Returns a quoted line of YAML that sets a key of a connector or source.
fn write_override(section: &str, name: &str, path: &str, value: &str) -> String {
    let inner =
        path.rsplit('.').chain([name]).fold(value.to_owned(), |value, key| format!("{{{key}: {value}}}"));
    format!("`{section}: {inner}`")
}

/// Removes the clauses that say how to write an expression otherwise.
fn drop_hints(text: &str) -> String {
    let Some((before, after)) = text.split_once("write `") else { return text.to_owned() };
    let starts = ["; if it may be absent, ", ", or ", ": ", "; "];
    let Some(kept) = starts.iter().find_map(|start| before.strip_suffix(start)) else {
        return text.to_owned();
    };
    let end = [", where ", "; ", " (."].iter().filter_map(|end| after.find(end)).min().unwrap_or(after.len());
    format!("{kept}{}", drop_hints(&after[end..]))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the advice for a package `shop` with a connector and a source, beside the user's own `desk`.
    fn build_advice(overrides: Option<&str>) -> PackageAdvice {
        let read = |file, text| Reader::default().read(file, text);
        let part = |document| PackagedPart {
            package: "shop".to_owned(),
            is_own: false,
            document: read("package", document),
            overrides: overrides.and_then(|text| read("environments/live.yaml", text)),
        };
        let parts = [
            (CONNECTORS, "outlet", "auth: {client_id: {ref: 'env:OUTLET_ID'}}"),
            (SOURCES, "outlet", "ignore: [ping]"),
            ("processes", "order", "process: order"),
        ];
        PackageAdvice {
            scopes: vec!["outlet__".to_owned()],
            parts: parts.map(|(folder, name, text)| ((folder, name.to_owned()), part(text))).into(),
            calls: [(("processes", "order".to_owned()), ["desk", "outlet"].map(str::to_owned).into())].into(),
        }
    }

    const PRIVATE: &str = "it is private; set `allow_private: true` on the connector if it is yours";

    #[test]
    fn a_key_of_a_package_is_named_in_the_users_own_file() {
        let (advice, order) = (build_advice(None), EntityId::new("order", "1").unwrap());
        let [connector, source, order] = [
            AdviceSubject::Connector("outlet"),
            AdviceSubject::Source("outlet"),
            AdviceSubject::Entity(&order),
        ];
        for (subject, text, wanted) in [
            (
                connector,
                PRIVATE,
                "set `connectors: {outlet: {allow_private: true}}` in company.yaml if it is yours",
            ),
            (
                connector,
                "correct `auth.client_id` of the connector, then retry",
                "correct the variable OUTLET_ID, then retry",
            ),
            (
                connector,
                "no answer within the connector's `timeout`",
                "within `connectors: {outlet: {timeout: …}}` in company.yaml",
            ),
            (
                source,
                "write `format: xml` in config/sources/outlet.yaml, then retry it",
                "write `sources: {outlet: {format: xml}}` in company.yaml, then retry it",
            ),
            (
                order,
                "outlet.book (book): longer than `response_max`",
                "than `connectors: {outlet: {response_max: …}}` in company.yaml",
            ),
            (order, "is refused: longer than `response_max`", "(NAME is the system that was called: outlet)"),
            (
                order,
                "`a` waits: `outlet__map(x)`: table `skus` has no row or cell for this key: add it, or write `default(…, …)` around it, where x is map",
                "`map(x)`: table `skus` has no row or cell for this key: add it to tables/skus.csv, where x is map",
            ),
            (
                order,
                "`a` waits: there is no `b`; if it may be absent, write `default(…, null)` around it",
                "no `b`. If the data is right, run `syncline update`, or `syncline eject shop` and edit the package yourself",
            ),
        ] {
            let reworded = advice.reword(text, subject);
            assert!(reworded.ends_with(wanted), "{reworded}");
        }
    }

    #[test]
    fn a_key_that_the_environment_overrides_is_named_there() {
        let advice = build_advice(Some("allow_private: false"));
        let reworded = advice.reword(PRIVATE, AdviceSubject::Connector("outlet"));
        assert!(reworded.ends_with("in environments/live.yaml if it is yours"), "{reworded}");
    }

    #[test]
    fn the_users_own_files_and_other_peoples_words_stay() {
        let advice = build_advice(None);
        for (subject, text) in [
            (AdviceSubject::Connector("desk"), PRIVATE),
            (AdviceSubject::Source("desk"), "or correct `format` in config/sources/desk.yaml and retry it"),
            (
                AdviceSubject::Connector("outlet"),
                "step `auth`: there is no `timeout`, and no field outlet__c (",
            ),
        ] {
            assert_eq!(advice.reword(text, subject), text);
        }
    }
}

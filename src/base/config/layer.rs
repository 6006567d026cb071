//! Merges the settings from all places, key by key.
//!
//! Each key that was set is first tried alone on top of the defaults, which are valid. So every mistake is found, belongs to one key, and
//! is reported with the place of that key. Only valid keys are merged into the defaults.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use serde::Deserialize as _;
use syncline_model::document::suggest;
use toml::de::{DeTable, DeValue};
use toml::{Table, Value};

use super::{DEFAULT, Mistake, Settings, traces};

/// The prefix of environment variables that are settings. Two underscores separate the parts of a key.
const PREFIX: &str = "SYNCLINE_";

/// A valid token, to check the keys of another token one by one.
const TOKEN: &str = r#"{ name = "x", role = "viewer", token = "env:X" }"#;

/// The place of a setting. The order is that in which mistakes are reported.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum SettingOrigin {
    /// The default settings.
    Default,
    /// A file; line and column begin at 1.
    File {
        /// The file.
        path: PathBuf,
        /// The line.
        line: usize,
        /// The column, in characters.
        column: usize,
    },
    /// An environment variable.
    Variable(String),
    /// `--set` on the command line, with its argument.
    Flag(String),
}

impl fmt::Display for SettingOrigin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Default => f.write_str("default settings"),
            Self::File { path, line, column } => write!(f, "{}:{line}:{column}", path.display()),
            Self::Variable(name) => f.write_str(name),
            Self::Flag(text) => write!(f, "--set {text}"),
        }
    }
}

/// The places of all keys that were set, by dotted key.
pub(super) type SettingOrigins = BTreeMap<String, SettingOrigin>;

/// The settings read so far, later ones overriding earlier ones, and the syntax errors in them.
#[derive(Debug, Default)]
pub(super) struct SettingLayers {
    given: Vec<Assignment>,
    mistakes: Vec<Mistake>,
}

/// A key that was set.
#[derive(Debug)]
struct Assignment {
    key: Vec<String>,
    value: Input,
    place: SettingOrigin,
    /// The places within a list: by index, and by index and key.
    inside: BTreeMap<(usize, String), SettingOrigin>,
}

/// The value of a key that was set.
#[derive(Debug)]
enum Input {
    /// A TOML value.
    Value(Value),
    /// Text, which the key reads as a string or as another TOML value.
    Text(String),
}

impl SettingLayers {
    /// Adds a file. Every syntax error is reported with its place.
    pub(super) fn add_file(&mut self, path: &Path, text: &str) {
        let (table, errors) = DeTable::parse_recoverable(text);
        let place = |span: Range<usize>| to_place(path, text, span.start);
        if errors.is_empty() {
            match toml::from_str::<Table>(text) {
                Ok(values) => self.add_table(&[], &values, table.get_ref(), &place),
                // Syntax and values are read separately: a number with forty digits is valid TOML, but too large for us.
                Err(error) => self.mistakes.push(Mistake {
                    place: place(error.span().unwrap_or(0..0)),
                    key: String::new(),
                    text: format!(
                        "this value cannot be read: {}; write one that TOML allows, e.g. a smaller number",
                        error.message().trim()
                    ),
                }),
            }
        }
        for error in errors {
            let text = format!("this is not TOML: {}", error.message());
            self.mistakes.push(Mistake {
                place: place(error.span().unwrap_or(0..0)),
                key: String::new(),
                text,
            });
        }
    }

    fn add_table(
        &mut self,
        above: &[String],
        values: &Table,
        spans: &DeTable<'_>,
        place: &dyn Fn(Range<usize>) -> SettingOrigin,
    ) {
        for (name, span) in spans {
            let Some(value) = values.get(name.get_ref().as_ref()) else { continue };
            let key = [above, &[name.get_ref().to_string()]].concat();
            if let (Some(KnownKey::Section(_)), Value::Table(values), DeValue::Table(spans)) =
                (find_key(&key), value, span.get_ref())
            {
                self.add_table(&key, values, spans, place);
                continue;
            }
            self.given.push(Assignment {
                key,
                value: Input::Value(value.clone()),
                place: place(name.span()),
                inside: find_places(span.get_ref(), place),
            });
        }
    }

    /// Adds the environment variables that are settings.
    pub(super) fn add_environment(&mut self, variables: impl IntoIterator<Item = (String, String)>) {
        // Sorted by name, so that mistakes are always reported in the same order.
        let variables: BTreeMap<_, _> = variables.into_iter().collect();
        for (variable, key, value) in traces::translate_variables(&variables) {
            self.given.push(Assignment {
                key: vec!["traces".to_owned(), key.to_owned()],
                value: Input::Text(value),
                place: SettingOrigin::Variable(variable.to_owned()),
                inside: BTreeMap::new(),
            });
        }
        for (variable, value) in variables {
            let Some(rest) = variable.strip_prefix(PREFIX) else { continue };
            let key: Vec<_> = rest.split("__").map(str::to_lowercase).collect();
            let place = SettingOrigin::Variable(variable.clone());
            if key.len() > 1 {
                self.given.push(Assignment {
                    key,
                    value: Input::Text(value),
                    place,
                    inside: BTreeMap::new(),
                });
            } else if let Some(meant) = suggest_variable(rest) {
                let text = format!("this variable is ignored; did you mean `{meant}` (two underscores)?");
                self.mistakes.push(Mistake { place, key: String::new(), text });
            }
        }
    }

    /// Adds the arguments of `--set`.
    pub(super) fn add_arguments(&mut self, set: &[String]) {
        for text in set {
            let Some((key, value)) = text.split_once('=') else {
                self.mistakes.push(Mistake {
                    place: SettingOrigin::Flag(text.clone()),
                    key: String::new(),
                    text: "there is no value; write `--set section.key=value`".to_owned(),
                });
                continue;
            };
            self.given.push(Assignment {
                key: key.trim().split('.').map(str::to_owned).collect(),
                value: Input::Text(value.trim().to_owned()),
                place: SettingOrigin::Flag(key.trim().to_owned()),
                inside: BTreeMap::new(),
            });
        }
    }

    /// Merges everything. Returns the settings, the places of all keys that were set (wrong ones too), and all mistakes.
    pub(super) fn merge(self) -> (Settings, SettingOrigins, Vec<Mistake>) {
        let Self { given, mut mistakes } = self;
        let mut merged = defaults();
        let mut origins = SettingOrigins::new();
        for given in given {
            match given.validate() {
                Ok(value) => insert(&mut merged, &given.key, value),
                Err(found) => mistakes.extend(found),
            }
            origins.insert(given.key.join("."), given.place);
        }
        let settings = Settings::deserialize(merged).expect("each key was tried over the defaults");
        (settings, origins, mistakes)
    }
}

impl Assignment {
    /// Returns the value if it is valid for the key.
    fn validate(&self) -> Result<Value, Vec<Mistake>> {
        match find_key(&self.key) {
            None => Err(vec![self.mistake(describe_unknown(&self.key))]),
            Some(KnownKey::Section(keys)) => {
                let text = format!("this is a section, not a key; its keys are {}", quote_names(&keys));
                Err(vec![self.mistake(text)])
            }
            Some(KnownKey::Key) if self.key.join(".") == "auth.tokens" => self.validate_tokens(),
            Some(KnownKey::Key) => self.validate_plain(),
        }
    }

    fn validate_plain(&self) -> Result<Value, Vec<Mistake>> {
        let (value, tried) = match &self.value {
            Input::Value(value) => (value.clone(), try_value(&self.key, value)),
            Input::Text(text) => {
                let plain = Value::String(text.clone());
                let as_text = try_value(&self.key, &plain);
                let other = parse_value(text).filter(|_| as_text.is_err());
                match other.map(|value| (try_value(&self.key, &value), value)) {
                    Some((tried, value)) if tried.is_ok() || !self.is_text() => (value, tried),
                    _ => (plain, as_text),
                }
            }
        };
        tried.map(|()| value).map_err(|error| vec![self.mistake(self.with_fix(&error))])
    }

    /// Returns true if the key is a string: its default is one, or it has no default.
    fn is_text(&self) -> bool {
        get(&defaults(), &self.key).is_none_or(Value::is_str)
    }

    /// Adds the default to an error message that does not say how to fix the value.
    fn with_fix(&self, error: &str) -> String {
        let error = ["usize", "u64"].iter().fold(error.to_owned(), |error, kind| {
            error.replace(&format!("a nonzero {kind}"), "a whole number above zero")
        });
        match get(&defaults(), &self.key) {
            _ if error.contains("write ") || error.contains("expected one of") => error,
            Some(default) => format!("{error}; the default is `{default}`"),
            None => error,
        }
    }

    /// Checks `auth.tokens`: each key of each token, then whether any is missing.
    fn validate_tokens(&self) -> Result<Value, Vec<Mistake>> {
        let value = match &self.value {
            Input::Value(value) => Some(value.clone()),
            Input::Text(text) => parse_value(text),
        };
        let Some(Value::Array(tokens)) = value else {
            // The value is not shown, since it may be the token itself.
            return Err(vec![self.mistake(format!("this must be a list of tokens; write `[{TOKEN}]`"))]);
        };
        let mut mistakes = Vec::new();
        for (index, token) in tokens.iter().enumerate() {
            mistakes.extend(self.check_token(index, token));
        }
        if mistakes.is_empty() { Ok(Value::Array(tokens)) } else { Err(mistakes) }
    }

    fn check_token(&self, index: usize, token: &Value) -> Vec<Mistake> {
        let here = |key: &str, text: String| Mistake {
            place: self.inside.get(&(index, key.to_owned())).unwrap_or(&self.place).clone(),
            key: format!("auth.tokens[{index}]{}{key}", if key.is_empty() { "" } else { "." }),
            text,
        };
        let Value::Table(token) = token else {
            return vec![here("", format!("this must be a table; write `{TOKEN}`"))];
        };
        let example = parse_value(TOKEN).expect("it is TOML");
        let mut mistakes = Vec::new();
        for (key, value) in token {
            let mut tried = example.as_table().cloned().expect("it is a table");
            tried.insert(key.clone(), value.clone());
            if let Err(error) = try_value(&self.key, &Value::Array(vec![Value::Table(tried)])) {
                mistakes.push(here(key, error));
            }
        }
        for key in
            example.as_table().into_iter().flat_map(Table::keys).filter(|key| !token.contains_key(*key))
        {
            mistakes.push(here("", format!("`{key}` is missing; write `{TOKEN}`")));
        }
        mistakes
    }

    fn mistake(&self, text: String) -> Mistake {
        Mistake { place: self.place.clone(), key: self.key.join("."), text }
    }
}

/// A known key or section.
enum KnownKey {
    Section(Vec<String>),
    Key,
}

/// Returns all keys as a tree: sections are objects, keys are other values.
fn build_key_tree() -> serde_json::Value {
    serde_json::to_value(Settings::default()).expect("settings are plain values")
}

fn find_key(key: &[String]) -> Option<KnownKey> {
    let found = key
        .iter()
        .try_fold(build_key_tree(), |mut below, name| below.get_mut(name).map(serde_json::Value::take))?;
    match found {
        serde_json::Value::Object(keys) => {
            Some(KnownKey::Section(keys.into_iter().map(|(key, _)| key).collect()))
        }
        _ => Some(KnownKey::Key),
    }
}

/// Returns all keys, in order.
pub(super) fn list_keys() -> Vec<Vec<String>> {
    fn walk(above: &[String], value: &serde_json::Value, keys: &mut Vec<Vec<String>>) {
        let serde_json::Value::Object(members) = value else { return keys.push(above.to_vec()) };
        for (name, value) in members {
            walk(&[above, std::slice::from_ref(name)].concat(), value, keys);
        }
    }
    let mut keys = Vec::new();
    walk(&[], &build_key_tree(), &mut keys);
    keys
}

/// Describes an unknown key, with a suggestion.
fn describe_unknown(key: &[String]) -> String {
    let depth = (1..=key.len()).find(|depth| find_key(&key[..*depth]).is_none()).unwrap_or(key.len());
    let (above, name) = (&key[..depth - 1], &key[depth - 1]);
    let Some(KnownKey::Section(siblings)) = find_key(above) else {
        return format!("`{}` is a key, not a section", above.join("."));
    };
    let what = if above.is_empty() { "section" } else { "key" };
    let all = list_keys().into_iter().map(|key| key.join("."));
    let dotted = |name: &str| [above, &[name.to_owned()]].concat().join(".");
    if let Some(near) = suggest(name, siblings.iter().map(String::as_str)) {
        format!("there is no such {what}; did you mean `{}`?", dotted(near))
    } else if let Some(elsewhere) = all.into_iter().find(|key| key.rsplit('.').next() == Some(name)) {
        format!("there is no such {what} here; did you mean `{elsewhere}`?")
    } else {
        format!("there is no such {what}; there are {}", quote_names(&siblings))
    }
}

fn quote_names(names: &[String]) -> String {
    names.iter().map(|name| format!("`{name}`")).collect::<Vec<_>>().join(", ")
}

/// Returns the intended variable if `SYNCLINE_<rest>` only lacks underscores.
fn suggest_variable(rest: &str) -> Option<String> {
    let written = |key: &[String], between: &str| key.join(between).to_uppercase();
    let key = list_keys().into_iter().find(|key| written(key, "_") == rest)?;
    Some(format!("{PREFIX}{}", written(&key, "__")))
}

pub(super) fn defaults() -> Table {
    static PARSED: LazyLock<Table> =
        LazyLock::new(|| toml::from_str(DEFAULT).expect("a test reads config/syncline.toml"));
    PARSED.clone()
}

/// Checks a value: sets only this key in the defaults, and returns the error if the result is invalid.
fn try_value(key: &[String], value: &Value) -> Result<(), String> {
    let mut table = defaults();
    insert(&mut table, key, value.clone());
    Settings::deserialize(table).map(|_| ()).map_err(|error| error.message().to_owned())
}

fn insert(table: &mut Table, key: &[String], value: Value) {
    let (last, sections) = key.split_last().expect("a key has a name");
    let mut table = table;
    for section in sections {
        let below = table.entry(section.clone()).or_insert_with(|| Value::Table(Table::new()));
        table = below.as_table_mut().expect("a known key stands in sections");
    }
    table.insert(last.clone(), value);
}

fn get<'t>(table: &'t Table, key: &[String]) -> Option<&'t Value> {
    let (last, sections) = key.split_last()?;
    sections.iter().try_fold(table, |table, section| table.get(section)?.as_table())?.get(last)
}

/// Parses `text` as a TOML value, or else as JSON, which is what tools such as Helm can write.
fn parse_value(text: &str) -> Option<Value> {
    let toml =
        toml::from_str::<Table>(&format!("value = {text}")).ok().and_then(|mut table| table.remove("value"));
    toml.or_else(|| to_plain(serde_json::from_str(text).ok()?))
}

/// Converts JSON by its values: the numbers of `serde_json` may serialize as tables.
fn to_plain(json: serde_json::Value) -> Option<Value> {
    use serde_json::Value as Json;
    Some(match json {
        Json::Null => return None,
        Json::Bool(value) => value.into(),
        Json::Number(number) => {
            number.as_i64().map(Value::from).or_else(|| number.as_f64().map(Value::from))?
        }
        Json::String(text) => text.into(),
        Json::Array(items) => Value::Array(items.into_iter().map(to_plain).collect::<Option<_>>()?),
        Json::Object(members) => {
            Value::Table(members.into_iter().filter_map(|(key, one)| Some((key, to_plain(one)?))).collect())
        }
    })
}

/// Returns a JSON Schema with the sections, keys and types of all settings. Their values are checked by the node.
pub fn describe_settings() -> serde_json::Value {
    fn describe(default: &serde_json::Value) -> serde_json::Value {
        use serde_json::{Map, Value as Json, json};
        match default {
            Json::Object(keys) => {
                let keys: Map<_, _> =
                    keys.iter().map(|(key, below)| (key.clone(), describe(below))).collect();
                json!({"type": "object", "additionalProperties": false, "properties": keys})
            }
            Json::Array(_) => json!({"type": ["array", "string", "null"]}),
            _ => json!({"type": ["string", "number", "boolean", "null"]}),
        }
    }
    describe(&build_key_tree())
}

/// Returns the places of the elements of a list, and of the keys in them.
fn find_places(
    value: &DeValue<'_>,
    place: &dyn Fn(Range<usize>) -> SettingOrigin,
) -> BTreeMap<(usize, String), SettingOrigin> {
    let mut places = BTreeMap::new();
    let DeValue::Array(elements) = value else { return places };
    for (index, element) in elements.iter().enumerate() {
        places.insert((index, String::new()), place(element.span()));
        let DeValue::Table(keys) = element.get_ref() else { continue };
        for (key, _) in keys {
            places.insert((index, key.get_ref().to_string()), place(key.span()));
        }
    }
    places
}

fn to_place(path: &Path, text: &str, offset: usize) -> SettingOrigin {
    let before = text.get(..offset).unwrap_or(text);
    let line_start = before.rfind('\n').map_or(0, |at| at + 1);
    SettingOrigin::File {
        path: path.to_owned(),
        line: before.matches('\n').count() + 1,
        column: before[line_start..].chars().count() + 1,
    }
}

//! Compares the copy of a shipped file with its original, and says which edits an overlay in `company.yaml` can take.

use serde::Serialize;
use serde_json::{Map, Value};
use syncline_integration::review::compare_texts;

use super::yaml_edit::read_value;
use crate::shipped::{INTAKE_LINE, split_head};

/// The keys of a connector or a source that no overlay may change.
const FIXED: [&str; 7] = ["connector", "source", "owner", "operations", "outcomes", "subscribes", "messages"];

/// The fate of an edit when its file becomes part of a package.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum EditKind {
    /// Only comments, layout or test cases differ.
    Harmless,
    /// `company.yaml` takes it.
    Carried,
    /// The package behaves differently from the copy.
    NotCarried,
}

/// A copy that differs from its original.
#[derive(Debug, Serialize)]
pub(super) struct EditedCopy {
    pub(super) file: String,
    pub(super) kind: EditKind,
    /// From the original to the copy; empty if the copy was deleted.
    pub(super) diff: String,
    /// The section of `company.yaml`, the connector or source, and its keys.
    #[serde(skip)]
    pub(super) overlay: Option<(&'static str, String, Map<String, Value>)>,
}

/// Returns the edits of a copy, if it has any. An overlay cannot call the named expressions in `private`.
pub(super) fn compare_copy(
    file: &str,
    original: &str,
    own: Option<&str>,
    private: &[&str],
) -> Option<EditedCopy> {
    let is_test = file.ends_with(".test.yaml");
    let mut edit =
        EditedCopy { file: file.to_owned(), kind: EditKind::NotCarried, diff: String::new(), overlay: None };
    let Some((_, own)) = own.map(split_head) else { return (!is_test).then_some(edit) };
    let original =
        if own.contains("\nintake:") { original.to_owned() } else { original.replace(INTAKE_LINE, "") };
    if own == original {
        return None;
    }
    edit.diff = compare_texts(&original, &own);
    let (old, new) = (read_value(&original).unwrap_or_default(), read_value(&own).unwrap_or_default());
    if is_test || read_in_order(&original) == read_in_order(&own) {
        edit.kind = EditKind::Harmless;
    }
    for (section, key) in [("connectors", "connector"), ("sources", "source")] {
        if let (false, Some(name), Value::Object(mut keys)) =
            (is_test, old[key].as_str(), subtract(&new, &old))
        {
            let count = keys.len();
            keys.retain(|key, value| {
                !FIXED.contains(&key.as_str())
                    && !private.iter().any(|name| has_call(&value.to_string(), name))
            });
            if count > 0 && keys.len() == count {
                edit.kind = EditKind::Carried;
            }
            edit.overlay = Some((section, name.to_owned(), keys));
        }
    }
    Some(edit)
}

/// Returns a document without its comments and layout. The order of its keys stays, since that of steps matters.
fn read_in_order(text: &str) -> Option<String> {
    syncline_actors::document::parse("", text).ok().map(|node| node.to_json())
}

/// Returns the overlay that turns `old` into `new`. A reference or a scheme is replaced whole, and null removes a key.
fn subtract(new: &Value, old: &Value) -> Value {
    let is_whole = new.get("ref").or_else(|| new.get("scheme")).is_some();
    let (Some(after), Some(before), false) = (new.as_object(), old.as_object(), is_whole) else {
        return new.clone();
    };
    let changed = after.keys().chain(before.keys()).filter(|key| after.get(*key) != before.get(*key));
    changed.map(|key| (key.clone(), subtract(&new[key], &old[key]))).collect()
}

/// Returns true if `text` calls the function `name`.
pub(super) fn has_call(text: &str, name: &str) -> bool {
    let is_start =
        |at: usize| !text[..at].ends_with(|letter: char| letter.is_alphanumeric() || letter == '_');
    text.match_indices(name)
        .any(|(at, _)| is_start(at) && text[at + name.len()..].trim_start().starts_with('('))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::packages::yaml_edit::render_value;

    #[test]
    fn an_overlay_takes_settings_but_no_logic() {
        let original =
            "source: a\nurl: {ref: A, default: x}\npoll: {every: 5m, items: own(x)}\nmessages: {}\n";
        for (old, new, kind, overlay) in [
            ("5m", "1m", EditKind::Carried, "{poll: {every: 1m}}"),
            ("every: 5m, ", "", EditKind::Carried, "{poll: {every: null}}"),
            (", default: x", "", EditKind::Carried, "{url: {ref: A}}"),
            ("{}", "{} # none", EditKind::Harmless, "{}"),
            ("own(x)", "own(y)", EditKind::NotCarried, "{}"),
            ("{}", "{b: 1}\nmode: watch", EditKind::NotCarried, "{mode: watch}"),
        ] {
            let edit = compare_copy("sources/a.yaml", original, Some(&original.replace(old, new)), &["own"])
                .unwrap();
            assert_eq!((edit.kind, &*render_value(&edit.overlay.unwrap().2.into())), (kind, overlay));
        }
        assert_eq!(compare_copy("rights/a.yaml", original, None, &[]).unwrap().kind, EditKind::NotCarried);
    }
}

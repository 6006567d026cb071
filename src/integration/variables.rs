//! Finds the environment variables that files refer to, and what their opening comments say of them.

use serde::Serialize;

use crate::Files;
use crate::packages::Expansion;

/// An environment variable that a user sets.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct EnvSetting {
    /// The name of the variable.
    pub name: String,
    /// Its description in the opening comment of the file; empty if it has none.
    pub about: String,
    /// False if it has a default, or the node starts without it.
    pub required: bool,
    /// The path of the file that describes it, or else of the first that refers to it.
    pub file: String,
}

/// Returns the variables of `files` in the order of their first use. One that has a default is listed only if a comment describes it.
pub fn list_settings(files: &Files) -> Vec<EnvSetting> {
    let mut settings: Vec<EnvSetting> = Vec::new();
    for (path, text) in files {
        let is_optional = text.lines().any(|line| line.starts_with("optional: true"));
        for (name, rest) in list_references(text) {
            let describe =
                |(file, text): (&String, &String)| Some((file.clone(), find_description(text, name)?));
            let description = describe((path, text)).or_else(|| files.iter().find_map(describe));
            let has_fallback = rest.contains("default:") || rest.contains("optional: true");
            let required = !has_fallback && !is_optional;
            if let Some(known) = settings.iter_mut().find(|known| known.name == name) {
                known.required |= required;
            } else if !has_fallback || description.is_some() {
                let (file, about) = description.unwrap_or_else(|| (path.clone(), String::new()));
                settings.push(EnvSetting { name: name.to_owned(), about, required, file });
            }
        }
    }
    settings
}

/// Returns the variables of all systems and packages, each with the name of the one that reads it.
pub fn list_package_variables(files: &Files, expansion: &Expansion) -> Vec<(String, EnvSetting)> {
    let mut all = Vec::new();
    for variables in expansion.variables.chunk_by(|one, next| one.instance == next.instance) {
        let texts =
            variables.iter().filter_map(|one| Some((one.file.clone(), files.get(&one.file)?.clone())));
        for setting in list_settings(&texts.collect()) {
            let Some(variable) = variables.iter().find(|one| one.written == setting.name) else { continue };
            // An overlay may have replaced it.
            if expansion.files.values().any(|text| text.contains(&variable.name)) {
                let package = variable.file.split('/').nth(1).unwrap_or_default();
                let about = setting
                    .about
                    .replace(&format!("/hooks/{package}"), &format!("/hooks/{}", variable.instance));
                all.push((
                    variable.instance.clone(),
                    EnvSetting { name: variable.name.clone(), about, ..setting },
                ));
            }
        }
    }
    all
}

/// Returns the name in each `{ref: "env:NAME", …}`, with the rest of that map; for a map without braces, with its next line.
fn list_references(text: &str) -> impl Iterator<Item = (&str, &str)> {
    let lines =
        text.lines().filter(|line| line.trim_start().chars().next().is_some_and(|first| first != '#'));
    let with_next = lines.clone().zip(lines.skip(1).chain([""]));
    with_next.flat_map(|(line, next)| {
        line.split("ref: ").skip(1).filter_map(move |rest| {
            let rest = rest.trim_start_matches(['"', '\'']).strip_prefix("env:")?;
            let name = rest.split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_').next()?;
            Some((name, rest.split_once('}').map_or(next, |(rest, _)| rest)))
        })
    })
}

/// Reads a line such as `#   NAME, OTHER   description` of the opening comment. Lines that are indented further continue it.
fn find_description(text: &str, name: &str) -> Option<String> {
    let is_variable = |word: &str| {
        word.contains('_')
            && word.chars().all(|c| c.is_ascii_uppercase() || c.is_ascii_digit() || "_,".contains(c))
    };
    let has_name = |line: &str| {
        let mut names = line.split_whitespace().take_while(|word| is_variable(word));
        line.starts_with("  ") && names.any(|word| word.trim_end_matches(',') == name)
    };
    let mut lines = text.lines().map_while(|line| line.strip_prefix('#')).skip_while(|line| !has_name(line));
    let first = lines.next()?;
    let indent = " ".repeat(first.len() - first.trim_start().len() + 1);
    let more = lines.take_while(|line| line.starts_with(&indent)).flat_map(str::split_whitespace);
    let words = first.split_whitespace().skip_while(|word| is_variable(word)).chain(more);
    Some(words.collect::<Vec<_>>().join(" "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_variable_has_the_words_of_the_opening_comment() {
        let connector = r#"# A shop.
#
#   SHOP_ID, SHOP_KEY   of an app,
#                       which may read orders
#   SHOP_URL            for a test shop
#
#   auth: {ref: "env:SHOP_OTHER"}

base_url: {ref: "env:SHOP_URL", default: "https://shop.example"}
auth: {id: {ref: "env:SHOP_ID"}, key: {ref: 'env:SHOP_KEY'}, region: {ref: "env:SHOP_REGION", default: eu}}
"#;
        let source = "optional: true\nsecrets:\n  - {id: current, ref: \"env:SHOP_SECRET\"}\n";
        let files = [("connectors/shop.yaml", connector), ("sources/shop.yaml", source)];
        let settings = list_settings(
            &files.into_iter().map(|(path, text)| (path.to_owned(), text.to_owned())).collect(),
        );
        let found: Vec<_> =
            settings.iter().map(|one| (one.name.as_str(), one.about.as_str(), one.required)).collect();
        let app = "of an app, which may read orders";
        assert_eq!(
            found,
            [
                ("SHOP_URL", "for a test shop", false),
                ("SHOP_ID", app, true),
                ("SHOP_KEY", app, true),
                ("SHOP_SECRET", "", false)
            ]
        );
    }
}

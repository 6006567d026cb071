//! The environment variables of an integration's packages, and its `.env.example`.

use std::fmt::Write as _;

use syncline_formats::content::decode_text;
use syncline_integration::Files;
use syncline_integration::packages::Expansion;
use syncline_integration::variables::list_package_variables;

use super::draft::FolderDraft;
use crate::cli::CliError;
use crate::cli::output::wrap;
use crate::shipped::EnvSetting;

const EXAMPLE: &str = ".env.example";
const EXAMPLE_HEAD: &str = "# Copy this file to .env, and fill it in there. Never commit .env.\n";
const IGNORED: &str = ".gitignore";

/// Returns the variables of all systems and packages, the required ones first.
fn list_variables(files: &Files, expansion: &Expansion) -> Vec<EnvSetting> {
    let mut all: Vec<EnvSetting> = Vec::new();
    for (_, setting) in list_package_variables(files, expansion) {
        if all.iter().all(|known| known.name != setting.name) {
            all.push(setting);
        }
    }
    all.sort_by_key(|setting| !setting.required);
    all
}

/// Adds the variables that `.env.example` lacks, and returns them. With the first one, Git is told to ignore `.env`.
pub(in crate::cli) fn extend_example(
    draft: &mut FolderDraft,
    expansion: &Expansion,
) -> Result<Vec<EnvSetting>, CliError> {
    let old = decode_text(&draft.read_bytes(EXAMPLE)?.unwrap_or_default());
    let named: Vec<&str> =
        old.lines().filter_map(|line| line.split_once('=')?.0.trim().rsplit([' ', '#']).next()).collect();
    let mut settings = list_variables(&draft.files, expansion);
    settings.retain(|setting| !named.contains(&setting.name.as_str()));
    if settings.is_empty() {
        return Ok(settings);
    }
    let mut lines = String::new();
    if old.is_empty() {
        lines.push_str(EXAMPLE_HEAD);
        let ignored = decode_text(&draft.read_bytes(IGNORED)?.unwrap_or_default());
        if !ignored.lines().any(|line| line.trim().trim_start_matches('/') == ".env") {
            append_lines(draft, IGNORED, ".env\n")?;
        }
    }
    for group in settings.chunk_by(is_alike) {
        let prefix = if group[0].required { "" } else { "Optional: " };
        lines.push('\n');
        for line in wrap(&format!("{prefix}{}", describe(&group[0])), 2).lines() {
            let _ = writeln!(lines, "# {}", line.trim_start());
        }
        lines.extend(group.iter().flat_map(|setting| [setting.name.as_str(), "=\n"]));
    }
    append_lines(draft, EXAMPLE, &lines)?;
    Ok(settings)
}

/// Appends to a file with its own line ends.
fn append_lines(draft: &mut FolderDraft, name: &str, lines: &str) -> Result<(), CliError> {
    let mut content = draft.read_bytes(name)?.unwrap_or_default();
    // UTF-16 cannot be continued in UTF-8.
    if content.contains(&0) {
        content = decode_text(&content).into_bytes();
    }
    let end = if content.contains(&b'\r') { "\r\n" } else { "\n" };
    if content.last().is_some_and(|last| *last != b'\n') {
        content.extend(end.bytes());
    }
    content.extend(lines.replace('\n', end).bytes());
    draft.others.insert(name.to_owned(), Some(content));
    Ok(())
}

fn is_alike(one: &EnvSetting, next: &EnvSetting) -> bool {
    (&one.about, &one.file, one.required) == (&next.about, &next.file, next.required)
}

fn describe(setting: &EnvSetting) -> String {
    if setting.about.is_empty() { format!("see {}", setting.file) } else { setting.about.clone() }
}

/// Renders the required or the optional variables: a line for each name, and below those that share a description, that.
pub(in crate::cli) fn render_variables(settings: &[EnvSetting], required: bool) -> Vec<String> {
    let render = |group: &[EnvSetting]| {
        let names: Vec<&str> = group.iter().map(|one| one.name.as_str()).collect();
        format!("{}\n{}", names.join("\n  "), wrap(&describe(&group[0]), 6))
    };
    settings.chunk_by(is_alike).filter(|group| group[0].required == required).map(render).collect()
}

//! Renders an assessment as Markdown, with pictures in Mermaid.

use super::{AssessedPart, Assessment, NameGroups, ProcessAssessment};
use crate::shipped::PROOF_LEVELS;

const PERSONAL_DATA: &str = "Personal data are the declared and the masked fields, and those whose name or type suggests it. Only direct uses are traced: check free text, \
    copies in other fields, and data that a message passes straight to a call.";

pub(super) fn render(all: &Assessment) -> String {
    let processes: Vec<_> = all.processes.iter().map(|process| &process.part).collect();
    let kinds = [
        ("process", processes),
        ("source", all.sources.iter().collect()),
        ("connector", all.connectors.iter().collect()),
    ];
    let gaps = kinds.iter().flat_map(|(kind, parts)| {
        parts
            .iter()
            .flat_map(move |part| part.gaps.iter().map(move |gap| (gap, format!("{kind} {}", part.name))))
    });
    let gaps = super::group(gaps);
    let levels = PROOF_LEVELS.map(|(level, meaning)| format!("*{level}*: {meaning}")).join("; ");
    let mut blocks = vec![format!("# Integration {}", all.hash)];
    blocks.extend(kinds.iter().map(|(kind, parts)| render_parts(kind, parts)));
    blocks.extend([
        format!("Proof is known for shipped connectors and their copies. {levels}."),
        render_groups(["connector", "offered in the views"], &all.connector_views),
        PERSONAL_DATA.to_owned(),
        "## Gaps".to_owned(),
        if gaps.is_empty() { "None.".to_owned() } else { render_groups(["gap", "where"], &gaps) },
    ]);
    blocks.extend(all.processes.iter().flat_map(render_process));
    blocks.retain(|block| !block.is_empty());
    blocks.join("\n\n")
}

fn render_parts(kind: &str, parts: &[&AssessedPart]) -> String {
    let mut head = vec![kind, "title", "owner", "latency", "criticality", "failure tolerance"];
    head.extend((kind == "connector").then_some("proof"));
    let rows = parts.iter().map(|part| {
        let cells = [
            part.name.as_str(),
            &part.title,
            &part.owner,
            part.latency,
            part.criticality,
            &part.failure_tolerance,
        ];
        cells.into_iter().chain(part.proof.as_deref()).map(escape).collect()
    });
    render_table(&head, rows)
}

fn render_process(process: &ProcessAssessment) -> [String; 11] {
    let ProcessAssessment { part, version, .. } = process;
    let (objectives, compared, masked) =
        (join(&process.objectives), join(&process.reconciled_with), join(&process.masked));
    [
        format!("## Process {}", escape(&part.name)),
        format!(
            "Version {version}. Objectives: {objectives}. Reconciled with: {compared}. Masked: {masked}."
        ),
        format!("Commands: {}. Views: {}.", join(&process.commands), join(&process.views)),
        draw(process),
        render_groups(["source", "sends"], &process.sources),
        render_groups(["connector", "calls"], &process.calls),
        render_groups(["process", "sends"], &process.receives_from),
        render_groups(["process", "receives"], &process.sends_to),
        render_groups(["system of record", "fields"], &process.field_owners),
        render_groups(["team", "exception paths"], &process.exceptions),
        render_groups(["personal data", "goes directly to"], &process.personal_data),
    ]
}

fn draw(process: &ProcessAssessment) -> String {
    let sources = process.sources.keys().enumerate().map(|(at, name)| format!("  s{at}[\"{name}\"] --> p"));
    let calls = process.calls.keys().enumerate().map(|(at, name)| format!("  p --> c{at}[\"{name}\"]"));
    let senders =
        process.receives_from.keys().enumerate().map(|(at, name)| format!("  f{at}([\"{name}\"]) -.-> p"));
    let receivers =
        process.sends_to.keys().enumerate().map(|(at, name)| format!("  p -.-> t{at}([\"{name}\"])"));
    let arrows = sources.chain(senders).chain(calls).chain(receivers);
    let head = format!("```mermaid\nflowchart LR\n  p([\"{}\"])", process.part.name);
    [head].into_iter().chain(arrows).chain(["```".to_owned()]).collect::<Vec<_>>().join("\n")
}

fn render_groups(head: [&str; 2], groups: &NameGroups) -> String {
    render_table(&head, groups.iter().map(|(key, names)| vec![escape(key), join(names)]))
}

/// Returns an empty text if there are no rows.
fn render_table(head: &[&str], rows: impl Iterator<Item = Vec<String>>) -> String {
    let rows: Vec<_> = rows.map(|cells| format!("| {} |", cells.join(" | "))).collect();
    if rows.is_empty() {
        return String::new();
    }
    format!("| {} |\n|{}\n{}", head.join(" | "), " --- |".repeat(head.len()), rows.join("\n"))
}

fn join<'n>(names: impl IntoIterator<Item = &'n String>) -> String {
    let names: Vec<_> = names.into_iter().map(|name| escape(name)).collect();
    if names.is_empty() { "none".to_owned() } else { names.join(", ") }
}

/// Keeps a user's text from becoming markup, or from leaving its cell.
fn escape(text: &str) -> String {
    let letters = text.chars().map(|letter| if letter.is_whitespace() { ' ' } else { letter });
    letters
        .flat_map(|letter| "\\`*[]<>|&~".contains(letter).then_some('\\').into_iter().chain([letter]))
        .collect()
}

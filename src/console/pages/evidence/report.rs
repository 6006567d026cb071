//! The readable report within signed evidence: one HTML file, without scripts or links to a server.

use maud::{DOCTYPE, Html, html};
use syncline_api::{EvidenceEntry, EvidenceManifest, EvidenceRecord, PersonActivity, TieOutReport};

use crate::pages::changes::{render_action, render_amount};
use crate::pages::close::report::{STYLES, render_for_file};
use crate::pages::words::{render_second, render_value, to_words};

/// Renders the report of some records. `next` is the name of the file in which it continues.
pub fn render_evidence_report(
    manifest: &EvidenceManifest,
    records: &[EvidenceRecord],
    next: Option<&str>,
) -> String {
    render_evidence_part(manifest, &[], records, next)
}

/// Renders the same with tie-outs at its beginning.
pub fn render_evidence_part(
    manifest: &EvidenceManifest,
    tie_outs: &[TieOutReport],
    records: &[EvidenceRecord],
    next: Option<&str>,
) -> String {
    let entries = records.iter().flat_map(|record| &record.entries);
    let mut actions: Vec<&PersonActivity> = entries.filter_map(|entry| entry.action.as_ref()).collect();
    actions.sort_by(|one, other| one.at.cmp(&other.at));
    let page = html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'";
                title { (manifest.title) }
                style { (Html::from_already_escaped_const(STYLES)) }
            }
            body { main {
                h1 { (manifest.title) }
                p {
                    "Exported by " strong { (manifest.by) } " from " (manifest.node) ", " (render_second(&manifest.at)) ". Sensitive values are masked."
                    @if manifest.limited { strong { " Records that this person may not see are left out." } }
                }
                p.quiet {
                    "Verify the ZIP file before you rely on this page: on Syncline's Evidence page, or offline with "
                    code { "syncline audit verify FILE --key KEY" } ". Use a public key that you have received separately."
                }
                @if let Some(next) = next { p { "This is one part of the report. It continues in " a href=(next) { (next) } "." } }
                p.quiet { "Each entry has the time at which it arrived, which can be later than the date on its document." }
                @for report in tie_outs { (render_for_file(report)) }
                @if !actions.is_empty() { (render_actions(&actions)) }
                @for record in records { (render_record(record)) }
            } }
        }
    };
    page.into_string()
}

fn render_actions(actions: &[&PersonActivity]) -> Html {
    html! {
        h2 { "What people did" }
        table {
            thead { tr { th { "Who and when" } th.main { "What" } th { "On" } th { "Why" } } }
            tbody { @for act in actions {
                tr {
                    td { strong { (act.by) } div.quiet { (render_second(&act.at)) } }
                    td { (render_action(act)) }
                    td { (act.on) div { strong { (render_amount(act)) } } }
                    td { (act.reason) }
                }
            } }
        }
    }
}

fn render_record(record: &EvidenceRecord) -> Html {
    html! {
        h2 { (record.id) }
        dl {
            dt { "State at export" } dd { (to_words(&record.status)) }
            @for line in &record.head { dt { (line.label) } dd { (render_value(&line.value)) } }
        }
        @if record.deleted > 0 { p.bad { "The store no longer has its entries up to number " (record.deleted) "." } }
        @if !record.story.is_empty() {
            table { tbody { @for (at, text) in &record.story { tr { td.quiet.when { (render_second(at)) } td { (text) } } } } }
        }
        details.journal open[record.story.is_empty()] {
            summary { "Journal entries (" (record.entries.len()) ")" }
            table {
                thead { tr { th { "Entry" } th.main { "What" } th { "From" } th { "State after" } } }
                tbody { @for entry in &record.entries { (render_entry(entry)) } }
            }
        }
    }
}

fn render_entry(EvidenceEntry { entry, .. }: &EvidenceEntry) -> Html {
    html! {
        tr {
            td { "#" (entry.seq) div.quiet { (render_second(&entry.at)) } }
            td {
                strong { (entry.name) }
                @if entry.verdict != "applied" { " (" (entry.verdict) ")" }
                @if let Some(problem) = &entry.problem { div.bad { (problem) } }
                @if !entry.changes.is_empty() {
                    details { summary.quiet { "Changes" } @for change in &entry.changes { div { (change.replace('`', "")) } } }
                }
            }
            td { (entry.source) }
            td { (to_words(&entry.status)) }
        }
    }
}

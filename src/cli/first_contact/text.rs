//! Renders the findings of a first contact for a terminal.

use std::collections::BTreeMap;

use syncline_integration::Integration;
use syncline_integration::dry_run::{DescriptionReport, UnreadMember};

use super::{ContactReport, SampleFile, SourceFindings, StopGroup};
use crate::cli::lint::plural;
use crate::cli::output::{Printer, wrap};
use crate::cli::paint::Style;
use crate::cli::trial::cut_web_page;

/// Returns the paragraphs of a report about a connector.
pub(in crate::cli) fn render(
    report: &ContactReport,
    integration: &Integration,
    connector: &str,
    out: Printer,
) -> Vec<String> {
    let find_title = |name: &str| &*integration.connectors[name].title;
    let mut parts: Vec<_> = report.sources.iter().flat_map(|source| render_source(source, out)).collect();
    if report.sources.is_empty() {
        parts
            .push(wrap(&format!("No source polls {}, so no documents were read.", find_title(connector)), 0));
    }
    parts.extend(
        report.descriptions.iter().map(|one| render_description(one, find_title(&one.connector), out)),
    );
    parts
}

fn render_source(found: &SourceFindings, out: Printer) -> Vec<String> {
    let head =
        |rest: &str| out.paint(Style::Bold, &wrap(&format!("{} ({}): {rest}", found.title, found.source), 0));
    if let Some(why) = &found.not_read {
        return vec![format!("{}\n{}", head("not read"), wrap(why, 2))];
    }
    let mut lines = vec![head(&plural(found.documents, "document"))];
    if found.is_cut {
        lines.push(wrap("The list is too long to reach its end, so the newest may be missing.", 2));
    }
    let writes = join(found.writes.iter().map(|(call, count)| format!("{call} ({count})")));
    let counts = [
        (found.stops.iter().map(|group| group.documents.len()).sum(), "would stop".to_owned()),
        (found.passing, format!("would come to a write: {writes}")),
        (found.resting, "would write nothing now".to_owned()),
        (found.needing_history, "cannot be planned without records that only a node has".to_owned()),
    ];
    let unfinished =
        found.unfinished.iter().map(|(why, count)| (*count, format!("could only be planned in part: {why}")));
    for (count, what) in counts.into_iter().chain(unfinished).filter(|(count, _)| *count > 0) {
        lines.push(format!("{count:>5} {}", wrap(&what, 6).trim_start()));
    }
    let mut parts = vec![lines.join("\n")];
    parts.extend(found.stops.iter().map(|group| render_stops(group, out)));
    match &found.unread {
        Some(unread) if !unread.is_empty() => parts.push(render_unread(unread)),
        None if found.documents > 0 => {
            parts.push(wrap("No document was mapped, so unread members are not listed.", 2));
        }
        _ => {}
    }
    parts.extend(found.sample.as_ref().map(render_sample));
    parts
}

fn render_stops(group: &StopGroup, out: Printer) -> String {
    let mut reasons = BTreeMap::<_, Vec<_>>::new();
    for document in &group.documents {
        reasons.entry(&*document.reason).or_default().push(&*document.name);
    }
    // The only reason says more than its cause.
    let only = reasons.keys().next().filter(|_| reasons.len() == 1);
    let title = format!("{} would stop: {}", group.documents.len(), only.copied().unwrap_or(&group.cause));
    let mut lines = vec![out.paint(Style::Bad, &wrap(&title, 2))];
    for (reason, names) in &reasons {
        lines.push(wrap(&join(names), 4));
        lines.extend(only.is_none().then(|| wrap(reason, 6)));
    }
    lines.push(wrap(&format!("fix: {}", group.fix), 4));
    lines.join("\n")
}

fn render_unread(unread: &[UnreadMember]) -> String {
    let mut places = BTreeMap::<_, Vec<_>>::new();
    for UnreadMember { answer, member, count } in unread {
        let (place, name) = member.rsplit_once('.').map_or_else(
            || (answer.clone(), &**member),
            |(outer, name)| (format!("{answer}, in {outer}"), name),
        );
        places.entry(place).or_default().push(format!("{name}\u{0}({count})"));
    }
    // A name stays on one line with its count.
    let render = |(place, names): (String, Vec<String>)| {
        format!("\n{}\n{}", wrap(&format!("{place}:"), 4), wrap(&join(names), 6).replace('\0', " "))
    };
    let title = "  These members have values that nothing reads (and how often):".to_owned();
    std::iter::once(title).chain(places.into_iter().map(render)).collect()
}

fn render_sample(saved: &SampleFile) -> String {
    let mut lines = vec![format!("Saved {} in {}", plural(saved.documents, "document"), saved.file)];
    lines.push("Personal data in it is made up. Read it before you send or commit it.".to_owned());
    if saved.left_out > 0 {
        lines.push(format!("The file has no room for the other {}.", saved.left_out));
    }
    if !saved.differing.is_empty() {
        lines.push(format!("With made-up data, these end otherwise: {}.", join(&saved.differing)));
    }
    lines.iter().map(|line| wrap(line, 2)).collect::<Vec<_>>().join("\n")
}

fn render_description(found: &DescriptionReport, title: &str, out: Printer) -> String {
    let (fields, objects) = (plural(found.fields, "field"), plural(found.objects, "object"));
    let head = format!("{title}'s own description: {fields} of {objects} compared");
    let mut lines = vec![out.paint(Style::Bold, &wrap(&head, 0))];
    for one in &found.mismatches {
        lines.push(
            out.paint(Style::Bad, &wrap(&format!("`{}` of {} {}", one.field, one.object, one.problem), 2)),
        );
        lines.push(wrap(&format!("in {}", join(&one.operations)), 4));
    }
    if !found.mismatches.is_empty() {
        let fix = format!(
            "fix: If you use that operation, add the field in {title} or let this user see and edit it, or correct the hook that names it."
        );
        lines.push(wrap(&fix, 2));
    } else if found.fields > 0 {
        lines.push("  All of them fit.".to_owned());
    }
    for (why, names) in &found.not_compared {
        lines.push(wrap(&format!("Not compared: {}", join(names)), 2));
        lines.push(wrap(&cut_web_page(why), 4));
    }
    lines.join("\n")
}

fn join(names: impl IntoIterator<Item = impl ToString>) -> String {
    names.into_iter().map(|name| name.to_string()).collect::<Vec<_>>().join(", ")
}

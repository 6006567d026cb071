//! The hints of `lint`. They are no warnings, so that older files still pass `--deny-warnings`.

mod counters;
mod late_events;

use syncline_actors::process::Process;
use syncline_integration::Integration;

use super::output::wrap;

/// Something that may be wrong in a process, and its fix.
type LintHint = (String, &'static str);

/// Returns a paragraph for each hint.
pub(super) fn render_hints(integration: &Integration) -> String {
    let newest = integration.catalog.names().into_iter().filter_map(|name| integration.catalog.newest(name));
    let hints = newest.flat_map(|process| {
        late_events::find_hints(process).chain(counters::find_hint(process)).chain(find_blind_writes(process))
    });
    hints
        .map(|(finding, fix)| format!("{}\n    {fix}\n\n", wrap(&format!("hint: {finding}"), 4).trim()))
        .collect::<Vec<_>>()
        .concat()
}

/// Finds the subscribers that report edits, and are written without being read first.
fn find_blind_writes(process: &Process) -> Option<LintHint> {
    let blind = process.subscribers.iter().filter(|one| one.read.is_none() && !one.sources.is_empty());
    let systems = blind.map(|one| format!("`{}`", one.system)).collect::<Vec<_>>().join(", ");
    let finding = format!(
        "`{}` is written to these systems without being read first, so an edit there may be lost: {systems}",
        process.name
    );
    (!systems.is_empty()).then_some((finding, "add `read:` to their `subscribes`"))
}

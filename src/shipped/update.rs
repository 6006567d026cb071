//! Brings the copy of a shipped file up to date, by a three-way merge of lines.

use similar::TextMerge;
use syncline_actors::time::Timestamp;

use super::copies::{FIRST_CURSOR, set_first_cursor};

/// The time for which shipped files are as they are built in, without the day on which their polls begin.
pub const UNDATED: Timestamp = Timestamp(946_598_400_000);

/// The folder that keeps the copied files of each system as they were shipped, by which edits are told from updates.
pub(crate) const ORIGINALS: &str = ".shipped";

/// The start of the line that `syncline init` puts before a copy.
const EDITOR_LINE: &str = "# yaml-language-server:";

/// A copy with the changes of the shipped file.
#[derive(Debug, PartialEq, Eq)]
pub struct MergedCopy {
    /// The new text.
    pub text: String,
    /// The number of places that both have changed. The text has both versions there, between Git's markers.
    pub conflicts: usize,
}

/// Applies to `own` what has changed from `original` to `shipped`, which is for [`UNDATED`]. The copy keeps its line ends, and the day on
/// which its polls begin; new polls begin on the day of `now`.
pub fn merge_copy(original: &str, own: &str, shipped: &str, now: Timestamp) -> MergedCopy {
    let ((head, body), shipped) = (split_head(own), split_head(shipped).1);
    let original = remove_dates(&split_head(original).1, &shipped);
    let mut merge = TextMerge::from_lines(original.as_str(), body.as_str(), shipped.as_str());
    let merged = merge.labels("original", "yours", "shipped").to_string();
    if merged == body {
        return MergedCopy { text: own.to_owned(), conflicts: 0 };
    }
    let merged = if own.contains(FIRST_CURSOR) { merged } else { set_first_cursor(&merged, now) };
    let merged = if own.contains("\r\n") { merged.replace('\n', "\r\n") } else { merged };
    MergedCopy { text: format!("{head}{merged}"), conflicts: merge.conflict_count() }
}

/// Returns the byte order mark and the editors' line, and the rest with plain line ends.
pub(crate) fn split_head(text: &str) -> (&str, String) {
    let mut rest = text.trim_start_matches('\u{feff}');
    if rest.starts_with(EDITOR_LINE) {
        rest = rest.split_once('\n').map_or("", |(_, rest)| rest);
    }
    (&text[..text.len() - rest.len()], rest.lines().flat_map(|line| [line, "\n"]).collect())
}

/// Gives an original that was written on some day the undated lines of `shipped`.
fn remove_dates(original: &str, shipped: &str) -> String {
    let undated: Vec<_> =
        shipped.lines().filter_map(|line| Some((line, line.split_once(FIRST_CURSOR)?))).collect();
    let lines = original.lines().map(|line| {
        let same = undated.iter().find(|(whole, (before, after))| {
            line.len() == whole.len() && line.starts_with(before) && line.ends_with(after)
        });
        same.map_or(line, |(whole, _)| whole)
    });
    lines.flat_map(|line| [line, "\n"]).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_keeps_its_head_its_line_ends_and_the_first_day_of_its_poll() {
        assert_eq!(Timestamp::parse(FIRST_CURSOR), Some(UNDATED));
        let own = "\u{feff}# yaml-language-server: x\r\na: 1\r\nb: 1\r\nstart: 2026-01-05T00:00:00Z\r\n";
        let shipped = format!("a: 2\nb: 1\nstart: {FIRST_CURSOR}\n");
        for original in [own, &shipped.replace("a: 2", "a: 1")] {
            let merged = merge_copy(original, own, &shipped, Timestamp(0));
            assert_eq!(merged, MergedCopy { text: own.replace("a: 1", "a: 2"), conflicts: 0 });
        }
        assert!(merge_copy("", "", &shipped, Timestamp(0)).text.ends_with("start: 1970-01-01T00:00:00Z\n"));
    }
}

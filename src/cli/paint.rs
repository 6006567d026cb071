//! Colours: a word has the same colour everywhere.

use std::io::IsTerminal;

use comfy_table::{Attribute, Cell, Color};

/// A highlighting style for text.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Style {
    /// Names.
    Bold,
    /// Secondary text.
    Dim,
    /// A good state.
    Good,
    /// A warning.
    Odd,
    /// A failure.
    Bad,
}

impl Style {
    fn code(self) -> &'static str {
        match self {
            Self::Bold => "1",
            Self::Dim => "2",
            Self::Good => "32",
            Self::Odd => "33",
            Self::Bad => "31",
        }
    }

    /// Applies the style to a table cell.
    pub(super) fn cell(self, cell: Cell) -> Cell {
        match self {
            Self::Bold => cell.add_attribute(Attribute::Bold),
            Self::Dim => cell.add_attribute(Attribute::Dim),
            Self::Good => cell.fg(Color::DarkGreen),
            Self::Odd => cell.fg(Color::DarkYellow),
            Self::Bad => cell.fg(Color::DarkRed),
        }
    }
}

/// Wraps `text` in the terminal codes of a style.
pub(super) fn add_colour(style: Style, text: &str) -> String {
    format!("\u{1b}[{}m{text}\u{1b}[0m", style.code())
}

/// Returns true if `stream` is a terminal with colours and the user has not disabled them (<https://no-color.org>).
pub(super) fn is_colourful(stream: &impl IsTerminal) -> bool {
    let variable = |name| std::env::var_os(name).unwrap_or_default();
    stream.is_terminal() && variable("NO_COLOR").is_empty() && variable("TERM") != "dumb"
}

/// Returns the style of a status word; none for other words.
pub(super) fn status_style(word: &str) -> Option<Style> {
    Some(match word {
        "ok" | "applied" | "completed" | "running" | "holds" => Style::Good,
        "paused" | "throttled" | "reconnecting" | "cancelled" | "deferred" | "ignored" | "undone"
        | "hold" | "late" | "nearly full" | "source missing" => Style::Odd,
        "not responding" | "failed" | "rejected" | "dead_letter" | "failure" | "mapping" | "compensation"
        | "quarantine" | "poison" | "FAIL" | "FAILED" | "BROKEN" => Style::Bad,
        // An error budget that is overspent.
        _ if word.starts_with('-') && word.ends_with(" %") => Style::Bad,
        _ => return None,
    })
}

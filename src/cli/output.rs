//! The one place that prints: results to standard output, everything else to standard error.

use std::borrow::Cow;
use std::fmt::Display;
use std::io::{ErrorKind, Write as _};

use comfy_table::presets::NOTHING;
use comfy_table::{Cell, ColumnConstraint, ContentArrangement, LineStyle, Table, TableStyle, Width};
use serde::Serialize;
use serde::de::DeserializeOwned;
use syncline_api::csv;

use super::failure::{CliError, Explanation};
use super::json;
use super::paint::{Style, add_colour, is_colourful, status_style};

/// Prints a command's results as text, JSON or CSV.
#[derive(Debug, Clone, Copy)]
pub(super) struct Printer {
    json: bool,
    csv: bool,
    colour: bool,
    channel: OutputChannel,
    /// Columns of the terminal; none if results go elsewhere, and then no line is wrapped.
    width: Option<u16>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum OutputChannel {
    Results,
    Notes,
}

impl Printer {
    pub(super) fn new(json: bool) -> Self {
        // Some terminals do not know their width and report 0.
        let width = Table::new().width().filter(|width| *width > 0);
        Self {
            json,
            csv: false,
            colour: !json && is_colourful(&std::io::stdout()),
            channel: OutputChannel::Results,
            width,
        }
    }

    /// Returns an output for the steps of a command, as text. Beside a result in JSON, they go to standard error.
    pub(super) fn to_commentary(self) -> Self {
        if self.json { Self { json: false, channel: OutputChannel::Notes, ..self } } else { self }
    }

    /// Returns the same output, with tables written as CSV if `csv` is set.
    pub(super) fn with_csv(self, csv: bool) -> Self {
        Self { csv, colour: self.colour && !csv, ..self }
    }

    /// Returns true if tables are written as CSV.
    pub(super) fn is_csv(self) -> bool {
        self.csv
    }

    /// Returns true if results are printed as JSON.
    pub(super) fn is_json(self) -> bool {
        self.json
    }

    /// Prints text, with a line break at its end.
    pub(super) fn print_text(self, text: &str) -> Result<(), CliError> {
        let text = text.trim_end_matches('\n');
        if self.channel == OutputChannel::Notes {
            note(text);
            return Ok(());
        }
        let text = if self.json { Cow::Borrowed(text) } else { escape_controls(text, self.colour) };
        write_out(format_args!("{text}\n"))
    }

    /// Replaces the contents of the terminal with `text`. Changes no mode of the terminal, so nothing needs restoring at the end.
    pub(super) fn redraw(self, text: &str) -> Result<(), CliError> {
        // Goes to the top, erases each line just before writing it, and then the rest: erasing all at once would flicker.
        let lines = escape_controls(text, self.colour).replace('\n', "\n\u{1b}[K");
        write_out(format_args!("\u{1b}[H\u{1b}[K{lines}\n\u{1b}[J"))
    }

    /// Prints a node's answer as JSON, or as the text that `table` returns. Senders control parts of an answer, so for people line breaks
    /// and other control characters are escaped: no sender can forge a line of output.
    pub(super) fn print_value<T: Serialize + DeserializeOwned>(
        self,
        value: &T,
        table: impl FnOnce(&T) -> String,
    ) -> Result<(), CliError> {
        if self.json {
            return self.print_report(value, |_| String::new());
        }
        let broken = |error: serde_json::Error| CliError::internal(error.to_string());
        let text = serde_json::to_string(value).map_err(broken)?;
        self.print_text(&table(&serde_json::from_str(&json::escape_strings(&text)).map_err(broken)?))
    }

    /// Prints this program's own findings as JSON, or as the text that `table` returns.
    pub(super) fn print_report<T: Serialize>(
        self,
        value: &T,
        table: impl FnOnce(&T) -> String,
    ) -> Result<(), CliError> {
        if self.json {
            let text = serde_json::to_string(value).map_err(|error| CliError::internal(error.to_string()))?;
            return self.print_text(&json::indent(&text));
        }
        self.print_text(&table(value))
    }

    /// Returns `text` in a style, or unchanged if there are no colours.
    pub(super) fn paint(self, style: Style, text: &str) -> String {
        if self.colour { add_colour(style, text) } else { text.to_owned() }
    }

    /// Renders a table with a header row. Status words are coloured.
    pub(super) fn render_table<R: IntoIterator<Item = String>>(
        self,
        head: &[&str],
        rows: impl IntoIterator<Item = R>,
    ) -> String {
        if self.csv {
            let mut text = String::new();
            csv::write_row(&mut text, head);
            rows.into_iter().for_each(|row| csv::write_row(&mut text, row));
            return text;
        }
        let mut table = Table::new();
        table.load_style(LINED);
        table.set_header(head.iter().map(|name| self.cell(*name, Some(Style::Bold))));
        for row in rows {
            table.add_row(row.into_iter().map(|text| {
                let style = status_style(&text);
                self.cell(text, style)
            }));
        }
        self.render(table)
    }

    /// Renders names and values, one pair a line. Leaves out empty values.
    pub(super) fn render_facts<N: Into<String>>(
        self,
        facts: impl IntoIterator<Item = (N, String)>,
    ) -> String {
        let mut table = Table::new();
        table.load_style(NOTHING);
        for (name, value) in facts {
            if !value.is_empty() {
                let style = status_style(&value);
                table.add_row([self.cell(name.into(), Some(Style::Dim)), self.cell(value, style)]);
            }
        }
        self.render(table)
    }

    /// Renders a table as wide as the terminal, or wider where a word would not fit: ids are never cut. Leaves out white space at the
    /// ends of lines, so that a row can be copied.
    fn render(self, mut table: Table) -> String {
        if let Some(width) = self.width {
            let whole = table.column_max_content_widths();
            let mut words = measure_words(&table);
            // Names and ids are in the first column, and an id may contain spaces.
            words.iter_mut().zip(&whole).take(1).for_each(|(word, whole)| *word = *whole);
            let room = usize::from(width).saturating_sub(usize::from(PADDING) * whole.len());
            table.set_content_arrangement(ContentArrangement::Dynamic).set_width(width);
            for (column, width) in table.column_iter_mut().zip(fit_columns(&whole, &words, room)) {
                column.set_constraint(ColumnConstraint::Absolute(Width::Fixed(width + PADDING)));
            }
        }
        table.to_string().lines().map(str::trim_end).collect::<Vec<_>>().join("\n")
    }

    fn cell(self, text: impl Into<String>, style: Option<Style>) -> Cell {
        let cell = Cell::new(text.into());
        match style.filter(|_| self.colour) {
            Some(style) => style.cell(cell),
            None => cell,
        }
    }
}

fn write_out(text: impl Display) -> Result<(), CliError> {
    let mut out = std::io::stdout().lock();
    match write!(out, "{text}").and_then(|()| out.flush()) {
        // The reader has closed the pipe, as `head` does.
        Err(error) if error.kind() == ErrorKind::BrokenPipe => Ok(()),
        done => done.map_err(|error| CliError::internal(format!("cannot print: {error}"))),
    }
}

/// Returns the width of the longest word of each column.
fn measure_words(table: &Table) -> Vec<u16> {
    let split = |row: &comfy_table::Row| {
        row.cell_iter().map(|cell| cell.content().replace(' ', "\n")).collect::<Vec<_>>()
    };
    let mut words = Table::new();
    words.set_header(table.header().map_or_default(split));
    words.add_rows(table.row_iter().map(split));
    words.column_max_content_widths()
}

/// Divides `room` between columns. Columns are as wide as their content (`whole`); if that is too much, the widest ones are narrowed to a
/// common width, but none below its longest word.
fn fit_columns(whole: &[u16], words: &[u16], room: usize) -> Vec<u16> {
    let narrow = |limit: u16| {
        let narrowed = whole.iter().zip(words).map(|(whole, word)| *whole.min(&limit.max(*word)));
        narrowed.collect::<Vec<_>>()
    };
    let fits = |widths: &Vec<u16>| widths.iter().map(|width| usize::from(*width)).sum::<usize>() <= room;
    let widest = whole.iter().copied().max().unwrap_or_default();
    (0..=widest).rev().map(narrow).find(fits).unwrap_or_else(|| words.to_vec())
}

/// White space beside each column, on both sides together.
const PADDING: u16 = 2;

/// A line below the header and no other borders, so that a row can be copied.
const LINED: TableStyle = TableStyle::new().header_separator(LineStyle::none().fill('─'));

/// Prints an error to standard error: as text, or as one line of JSON.
pub(super) fn print_error(why: &Explanation, as_json: bool) {
    if as_json {
        note(why.to_json());
    } else if is_colourful(&std::io::stderr()) {
        note(format_args!("{} {why}", add_colour(Style::Bad, "error:")));
    } else {
        note(format_args!("error: {why}"));
    }
}

/// Prints a line to standard error.
pub(super) fn note(text: impl Display) {
    let (text, colour) = (text.to_string(), is_colourful(&std::io::stderr()));
    // If standard error is closed, there is nowhere left to report it.
    let _ = writeln!(std::io::stderr().lock(), "{}", escape_controls(&text, colour));
}

/// Escapes control characters, so that no text can control the terminal. Keeps line breaks, tabs and, if `colour` is set, colour codes.
fn escape_controls(text: &str, colour: bool) -> Cow<'_, str> {
    let is_harmless = |c: char| matches!(c, '\n' | '\t') || !json::is_invisible(c);
    if text.chars().all(is_harmless) {
        return Cow::Borrowed(text);
    }
    let mut rendered = String::with_capacity(text.len() + 16);
    let mut rest = text;
    while let Some(c) = rest.chars().next() {
        let style = rest.strip_prefix("\u{1b}[").filter(|_| colour);
        let style = style
            .and_then(|codes| codes.find(|c: char| !c.is_ascii_digit() && c != ';').map(|end| (codes, end)));
        let length = match style {
            Some((codes, end)) if codes[end..].starts_with('m') => "\u{1b}[".len() + end + 1,
            _ if is_harmless(c) => c.len_utf8(),
            _ => {
                rendered.extend(c.escape_default());
                rest = &rest[c.len_utf8()..];
                continue;
            }
        };
        rendered.push_str(&rest[..length]);
        rest = &rest[length..];
    }
    Cow::Owned(rendered)
}

/// The width of wrapped texts, in characters.
const COLUMNS: usize = 80;

/// Breaks `text` into lines of at most [`COLUMNS`] that begin with `indent` spaces. A longer word has a line of its own.
pub(super) fn wrap(text: &str, indent: usize) -> String {
    let mut lines: Vec<String> = Vec::new();
    for word in text.split_whitespace() {
        match lines.last_mut() {
            Some(line) if line.chars().count() + word.chars().count() < COLUMNS => {
                line.push(' ');
                line.push_str(word);
            }
            _ => lines.push(format!("{}{word}", " ".repeat(indent))),
        }
    }
    lines.join("\n")
}

/// Renders each list that is not empty below its title.
pub(super) fn render_sections<'t>(sections: impl IntoIterator<Item = (&'t str, Vec<String>)>) -> Vec<String> {
    let filled = sections.into_iter().filter(|(_, lines)| !lines.is_empty());
    filled.map(|(title, lines)| format!("{title}\n  {}", lines.join("\n  "))).collect()
}

pub(super) fn quote_for_shell(word: &str) -> String {
    let is_plain = word.chars().all(|letter| letter.is_alphanumeric() || "/._-".contains(letter));
    if is_plain { word.to_owned() } else { format!("'{}'", word.replace('\'', r"'\''")) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_word_of_a_table_is_ever_cut() {
        let id = "order/a-rather-long-business-key-0000017";
        let row = [id, "a sentence that may be wrapped at its spaces", "order/SO-1 order/SO-2 order/SO-3"];
        for width in (1..=200).map(Some).chain([None]) {
            let out =
                Printer { json: false, csv: false, colour: false, channel: OutputChannel::Results, width };
            let tables = [
                out.render_table(&["id", "reason", "e.g."], [row.map(str::to_owned)]),
                out.render_facts([(id, row[1].to_owned()), ("others", row[2].to_owned())]),
            ];
            for table in tables {
                for word in row.iter().flat_map(|cell| cell.split(' ')) {
                    assert!(table.contains(word), "{width:?} cuts {word}:\n{table}");
                }
                let longest = table.lines().map(|line| line.chars().count()).max().unwrap_or_default();
                assert!(
                    width.is_none_or(|width| width < 70 || longest <= usize::from(width)),
                    "{width:?}\n{table}"
                );
            }
        }
    }

    #[test]
    fn an_id_with_spaces_is_whole_in_the_first_column() {
        let out = Printer {
            json: false,
            csv: false,
            colour: false,
            channel: OutputChannel::Results,
            width: Some(20),
        };
        assert!(
            out.render_table(&["id", "state"], [["order/a b c d e f g h i", "open"].map(str::to_owned)])
                .contains("order/a b c d e f g h i")
        );
    }

    #[test]
    fn a_table_without_rows_has_only_its_header() {
        let out = Printer {
            json: false,
            csv: false,
            colour: false,
            channel: OutputChannel::Results,
            width: Some(80),
        };
        assert!(out.render_table(&["id"], Vec::<[String; 1]>::new()).starts_with(" id"));
        assert_eq!(out.render_facts([("a", String::new())]), "");
    }

    #[test]
    fn a_terminal_is_shown_text_and_colours_and_told_nothing_else() {
        for (text, plain, coloured) in [
            ("Größe\n\t1 €", "Größe\n\t1 €", "Größe\n\t1 €"),
            ("\u{1b}[32mok\u{1b}[0m", "\\u{1b}[32mok\\u{1b}[0m", "\u{1b}[32mok\u{1b}[0m"),
            ("\u{1b}]0;owned\u{7}", "\\u{1b}]0;owned\\u{7}", "\\u{1b}]0;owned\\u{7}"),
            ("a\u{1b}[2J\rb", "a\\u{1b}[2J\\rb", "a\\u{1b}[2J\\rb"),
            ("a\u{9b}2J\u{202e}b", "a\\u{9b}2J\\u{202e}b", "a\\u{9b}2J\\u{202e}b"),
            ("\u{1b}[", "\\u{1b}[", "\\u{1b}["),
        ] {
            assert_eq!((&*escape_controls(text, false), &*escape_controls(text, true)), (plain, coloured));
        }
    }
}

//! `syncline batch`: imports a file of rows into a node, in parts.

use std::fmt::Write as _;
use std::fs::File;
use std::io::{Read as _, Seek as _, SeekFrom};
use std::path::PathBuf;
use std::time::Duration;

use sha2::{Digest as _, Sha256};
use syncline_actors::format::rows::{Header, Row, RowFormat, UnclosedQuote};
use syncline_actors::format::{BodyFormat, FileRows};
use syncline_api::{BatchReport, FileFormat, Page, SourceDetails};

use super::client::{Client, NodeOptions};
use super::output::Printer;
use super::progress::ProgressLine;
use super::{CliError, show};

/// Maximum size of a part in bytes, unless a single row is longer.
const PART: usize = 128 * 1024;

/// Bytes read at once.
const READ: usize = 64 * 1024;

const EXAMPLES: &str = "\
Examples:
  syncline batch orders.csv --source shop
  syncline batch orders.ndjson --source crm --message opportunity.confirmed
  syncline batch orders.csv --source shop --delimiter ';' --from-line 120001   resume after an interruption
Importing a file twice is harmless: known rows are counted as duplicates.";

#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Args {
    /// The file: CSV with column names in the first row, or NDJSON (one JSON value per line).
    file: PathBuf,
    /// The source that the rows belong to, as named in `config/sources/`.
    #[arg(long)]
    source: String,
    /// The file format. Default: by the file's extension.
    #[arg(long, value_enum)]
    format: Option<BatchFormat>,
    /// The message type of the rows, if the source's file does not define it.
    #[arg(long, value_name = "TYPE")]
    message: Option<String>,
    /// The delimiter of a CSV file: one character, or `tab`. Default: as the source's file says, or as the first row shows.
    #[arg(long)]
    delimiter: Option<String>,
    /// Start at this line.
    #[arg(long, default_value_t = 1)]
    from_line: u64,
    /// How long to retry while the node does not answer.
    #[arg(long, value_name = "TIME", default_value = "5m", value_parser = humantime::parse_duration)]
    patience: Duration,
    #[command(flatten)]
    to: NodeOptions,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
enum BatchFormat {
    Csv,
    Ndjson,
}

impl Args {
    fn format(&self) -> Result<BatchFormat, CliError> {
        let by_name = || match self.file.extension().and_then(|ending| ending.to_str()) {
            Some("csv" | "CSV") => Some(BatchFormat::Csv),
            Some("ndjson" | "jsonl") => Some(BatchFormat::Ndjson),
            _ => None,
        };
        self.format
            .or_else(by_name)
            .ok_or_else(|| CliError::input("unknown file format").fix("add --format csv or --format ndjson"))
    }

    /// Creates the reader for a CSV file, in the format that the source's file declares.
    async fn open_csv(&self, client: &Client) -> Result<FileRows, CliError> {
        let sources: Page<SourceDetails> = client.get_with_retries(&["v1", "sources"], self.patience).await?;
        let source = sources.items.into_iter().find(|source| source.name == self.source);
        let FileFormat { delimiter, encoding, skip } =
            source.and_then(|source| source.files).unwrap_or_default();
        let given = self.delimiter.as_deref().map(|text| if text == "\\t" { "\t" } else { text });
        let delimiter = given.map(str::to_owned).or_else(|| delimiter.map(String::from));
        let format = BodyFormat::csv(delimiter, encoding, skip);
        let format = format.map_err(|_why| {
            CliError::input("--delimiter must be a single character that no cell contains, or `tab`")
        })?;
        Ok(FileRows::new(Some(&format)))
    }

    /// Returns the command that resumes the import at a line.
    fn resume_command(&self, line: u64) -> String {
        let mut again = format!("syncline batch {} --source {}", self.file.display(), self.source);
        match self.format {
            Some(BatchFormat::Csv) => again.push_str(" --format csv"),
            Some(BatchFormat::Ndjson) => again.push_str(" --format ndjson"),
            None => {}
        }
        if let Some(message) = &self.message {
            let _ = write!(again, " --message {message}");
        }
        if let Some(delimiter) = &self.delimiter {
            let _ = write!(again, " --delimiter '{delimiter}'");
        }
        format!("{again} --from-line {line}")
    }

    fn open(&self) -> Result<File, CliError> {
        File::open(&self.file).map_err(|error| self.to_failure(&error))
    }

    fn to_failure(&self, error: &std::io::Error) -> CliError {
        CliError::input(format!("cannot read {}: {error}", self.file.display()))
    }

    /// Returns the hash that identifies the file, so that its rows keep their ids if it is renamed.
    fn hash(&self) -> Result<String, CliError> {
        let (mut file, mut hash, mut buffer) = (self.open()?, Sha256::new(), vec![0; READ]);
        loop {
            match file.read(&mut buffer).map_err(|error| self.to_failure(&error))? {
                0 => return Ok(hex::encode(&hash.finalize()[..16])),
                read => hash.update(&buffer[..read]),
            }
        }
    }
}

/// Splits a file into parts, each the body of one request.
struct FileParts<'a> {
    args: &'a Args,
    file: File,
    /// Bytes read from the file.
    read: u64,
    rows: FileRows,
    ended: bool,
    /// The column names, repeated at the beginning of every part.
    header: Option<Row>,
    /// A row that did not fit into the previous part.
    left: Option<Row>,
}

/// Rows that are sent in one request.
struct FilePart {
    /// The line of the first row in the body.
    line: u64,
    body: Vec<u8>,
    /// Rows in the body.
    rows: u64,
    /// Unreadable rows, which are not sent: line and reason.
    rejected: Vec<(u64, String)>,
}

impl FileParts<'_> {
    fn next_row(&mut self) -> Result<Option<Row>, CliError> {
        loop {
            match self.rows.next_row() {
                Ok(Some(row)) => return Ok(Some(row)),
                Ok(None) if self.ended => return Ok(None),
                Ok(None) => {}
                Err(unclosed) => return self.skip_unclosed_quote(unclosed).map(Some),
            }
            let mut buffer = vec![0; READ];
            let read = self.file.read(&mut buffer).map_err(|error| self.args.to_failure(&error))?;
            if read == 0 {
                self.ended = true;
                self.rows.end();
            }
            self.read += read as u64;
            self.rows.push(&buffer[..read]);
        }
    }

    /// Rejects the line of a quote that is never closed, and continues at the next line.
    fn skip_unclosed_quote(&mut self, UnclosedQuote { line, next }: UnclosedQuote) -> Result<Row, CliError> {
        let start = if self.rows.is_decoded() { 0 } else { next.offset };
        self.file.seek(SeekFrom::Start(start)).map_err(|error| self.args.to_failure(&error))?;
        self.rows.resume_at(next);
        (self.read, self.ended) = (start, false);
        let Self { rows, file, args, read, .. } = self;
        rows.restart(next.offset, || {
            let mut buffer = vec![0; READ];
            let count = file.read(&mut buffer).map_err(|error| args.to_failure(&error))?;
            buffer.truncate(count);
            *read += count as u64;
            Ok::<_, CliError>(buffer)
        })?;
        let fault = Some(format!("a quote is not closed; reading continued at line {}", next.line));
        Ok(Row { line, raw: bytes::Bytes::new(), cells: Vec::new(), fault })
    }

    /// Returns the next part. Empty lines between rows are kept, so that the node's line numbers match the file's.
    fn next_part(&mut self) -> Result<Option<FilePart>, CliError> {
        let body = self.header.as_ref().map(|header| end_line(&header.raw)).unwrap_or_default();
        let mut part = FilePart { line: 0, body, rows: 0, rejected: Vec::new() };
        let mut next = 0;
        while part.rejected.len() < BatchReport::LINES_MAX {
            let row = match self.left.take() {
                Some(row) => Some(row),
                None => self.next_row()?,
            };
            let Some(row) = row else { break };
            if row.line < self.args.from_line {
                continue;
            }
            if let Some(fault) = row.fault {
                part.rejected.push((row.line, fault));
                continue;
            }
            if part.rows == 0 {
                (part.line, next) = (row.line, row.line);
            }
            let skipped = usize::try_from(row.line.saturating_sub(next)).unwrap_or(PART);
            if part.rows > 0 && part.body.len() + row.raw.len() + skipped > PART {
                self.left = Some(row);
                break;
            }
            part.rows += 1;
            next = row.line + row.raw.split(|byte| *byte == b'\n').count() as u64;
            part.body.resize(part.body.len() + skipped, b'\n');
            part.body.extend(end_line(&row.raw));
        }
        Ok((part.rows > 0 || !part.rejected.is_empty()).then_some(part))
    }
}

fn end_line(raw: &[u8]) -> Vec<u8> {
    [raw, b"\n"].concat()
}

pub(super) async fn run(args: Args, out: Printer) -> Result<(), CliError> {
    let format = args.format()?;
    let word = if format == BatchFormat::Csv { "csv" } else { "ndjson" };
    let client = Client::new(&args.to)?;
    let opened = args.open()?;
    let size = opened.metadata().map(|file| file.len()).unwrap_or_default();
    let progress = ProgressLine::start_bar(format!("importing {}", args.file.display()), size);
    let file = args.hash()?;
    let rows = match format {
        BatchFormat::Csv => args.open_csv(&client).await?,
        BatchFormat::Ndjson => FileRows::plain(RowFormat::Ndjson, 1),
    };
    let mut parts =
        FileParts { args: &args, file: opened, read: 0, rows, ended: false, header: None, left: None };
    if word == "csv" {
        let header = parts.next_row()?;
        // Checked here, so that the node does not report a wrong header for every part.
        header.as_ref().map(Header::read).transpose().map_err(CliError::input)?;
        parts.header = header;
    }
    let mut report = BatchReport { read_as: parts.rows.read_as().to_owned(), ..BatchReport::default() };
    let delimiter = char::from(parts.rows.delimiter()).to_string();
    while let Some(part) = parts.next_part()? {
        let at = part.line.to_string();
        let mut query = vec![("format", word), ("file", &*file), ("line", &*at)];
        if word == "csv" {
            query.push(("delimiter", &*delimiter));
        }
        if let Some(message) = &args.message {
            query.push(("message", message));
        }
        let path = ["v1", "batches", &args.source];
        let sent = match part.rows {
            0 => Ok(BatchReport::default()),
            _ => client.post_with_retries::<BatchReport>(&path, &query, part.body, args.patience).await,
        };
        match sent {
            Ok(answer) if answer.rows != part.rows => {
                return Err(CliError::internal(format!(
                    "of {} rows from line {} on, the node reports {}: does it run another version?",
                    part.rows, part.line, answer.rows
                )));
            }
            Ok(mut answer) => {
                part.rejected.into_iter().for_each(|(line, why)| answer.reject(line, why));
                answer.lines.sort_by_key(|row| row.line);
                report.add(answer);
                progress.set_position(parts.read);
                progress.set_message(format!("{} rows imported", report.rows));
            }
            // Nothing was imported, so there are no counts to show and no line to resume from.
            Err(failure) if report.rows == 0 => return Err(failure),
            Err(failure) => {
                drop(progress);
                out.print_value(&report, |report| show::render_batch(report, out))?;
                let first = part.rejected.first().map_or(part.line, |(line, _)| part.line.min(*line));
                return Err(failure.fix(format!("to resume: {}", args.resume_command(first))));
            }
        }
    }
    drop(progress);
    out.print_value(&report, |report| show::render_batch(report, out))?;
    if report.quarantined + report.rejected > 0 { Err(CliError::Reported) } else { Ok(()) }
}

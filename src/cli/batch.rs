//! `syncline batch`: imports a file of rows into a node, in parts.

use std::fmt::Write as _;
use std::fs::File;
use std::io::{Cursor, Read, Seek, SeekFrom};
use std::path::PathBuf;
use std::time::Duration;

use sha2::{Digest as _, Sha256};
use syncline_actors::format::rows::{Header, Row, RowFormat, UnclosedQuote};
use syncline_actors::format::{BodyFormat, Dialect, FileRows, FormatKind, content};
use syncline_api::{BatchReport, FileFormat, Page, SourceDetails};
use syncline_ingress::unpack::{self, NamedFile, UNPACKED_MAX, Unpacker, WantedData};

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

  syncline batch orders.xlsx --source shop

  syncline batch orders.ndjson --source crm --message opportunity.confirmed

  # resume after an interruption
  syncline batch orders.csv --source shop --delimiter ';' --from-line 120001

Importing a file twice is harmless: known rows are counted as duplicates.";

#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Args {
    /// The file: CSV or .xlsx with column names in the first row, or NDJSON (one JSON value per line); also in gzip, ZIP or PGP.
    file: PathBuf,
    /// The source that the rows belong to, as named in `config/sources/`.
    #[arg(long)]
    source: String,
    /// The file format. Default: by the file's extension and content.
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

/// Text that can be read again from any place.
trait SeekableText: Read + Seek + Send {}

impl<T: Read + Seek + Send> SeekableText for T {}

/// A file of rows: the one that was named, or one within it.
struct RowFile {
    name: String,
    text: Box<dyn SeekableText>,
    size: u64,
    /// The hash that identifies the file, so that its rows keep their ids if it is renamed or packed.
    id: String,
    format: BatchFormat,
}

impl Args {
    /// Returns the format of a file with this name and beginning.
    fn choose_format(&self, name: &str, beginning: &[u8]) -> Result<BatchFormat, CliError> {
        let is_csv = name.rsplit('.').next().is_some_and(|ending| ending.eq_ignore_ascii_case("csv"));
        match (self.format, content::trim_start(beginning)) {
            (Some(format), _) => Ok(format),
            _ if content::is_ndjson(name, beginning) => Ok(BatchFormat::Ndjson),
            (None, [b'<' | b'[', ..]) if !is_csv => Err(CliError::input(format!(
                "unknown file format: {name} looks like XML or one JSON list"
            ))
            .fix(
                "send it with `syncline webhook send`; if it has rows, add --format csv or --format ndjson",
            )),
            _ => Ok(BatchFormat::Csv),
        }
    }

    /// Returns the format of CSV files that the source's file declares, and its columns with a decimal comma.
    async fn ask_format(&self, client: &Client) -> Result<(BodyFormat, Vec<String>), CliError> {
        let sources: Page<SourceDetails> = client.get_with_retries(&["v1", "sources"], self.patience).await?;
        let source = sources.items.into_iter().find(|source| source.name == self.source);
        let FileFormat { delimiter, encoding, skip, comma_numbers } =
            source.and_then(|source| source.files).unwrap_or_default();
        let given = self.delimiter.as_deref().map(|text| if text == "\\t" { "\t" } else { text });
        let delimiter = given.map(str::to_owned).or_else(|| delimiter.map(String::from));
        let format = BodyFormat::csv(delimiter, encoding, skip);
        let format = format.map_err(|_why| {
            CliError::input("--delimiter must be a single character that no cell contains, or `tab`")
        })?;
        Ok((format, comma_numbers))
    }

    /// Returns the files of rows, and what is not read beside them. Plain text is streamed; anything else is opened in memory.
    async fn open_files(&self, client: &Client) -> Result<(Vec<RowFile>, Vec<String>), CliError> {
        let name = self.file.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let beginning = self.read_up_to(READ)?;
        if !unpack::must_open(FormatKind::Csv, &beginning) {
            if beginning.len() < READ && content::is_empty(&beginning) {
                return Err(self.to_failure(&"it is empty").fix("ask whether its transfer has failed"));
            }
            let (format, text) = (self.choose_format(&name, &beginning)?, self.open()?);
            let size = text.metadata().map_or_default(|file| file.len());
            return Ok((
                vec![RowFile { name, text: Box::new(text), size, id: self.hash()?, format }],
                Vec::new(),
            ));
        }
        let packed = self.read_up_to(UNPACKED_MAX + 1)?;
        if packed.len() > UNPACKED_MAX {
            return Err(self
                .to_failure(&format!("it is no text, and longer than {UNPACKED_MAX} bytes"))
                .fix("unpack it"));
        }
        let (format, comma_numbers) = self.ask_format(client).await?;
        let wanted = WantedData {
            kind: FormatKind::Csv,
            dialect: Dialect { comma_numbers, ..format.dialect().clone() },
        };
        let opened = Unpacker::new(UNPACKED_MAX).open(NamedFile { name, content: packed.into() }, &wanted);
        let opened = opened.map_err(|why| self.to_failure(&why))?;
        if opened.files.len() > 1 && self.from_line > 1 {
            return Err(CliError::input("--from-line needs a single file")
                .fix("leave it out: known rows are duplicates"));
        }
        let mut files = Vec::new();
        for file in opened.files {
            let (format, size) = (self.choose_format(&file.name, &file.content)?, file.content.len() as u64);
            files.push(RowFile {
                name: file.name,
                text: Box::new(Cursor::new(file.content)),
                size,
                id: file.id,
                format,
            });
        }
        Ok((files, opened.unread.iter().map(ToString::to_string).collect()))
    }

    fn read_up_to(&self, bytes_max: usize) -> Result<Vec<u8>, CliError> {
        let mut bytes = Vec::new();
        self.open()?
            .take(bytes_max as u64)
            .read_to_end(&mut bytes)
            .map_err(|error| self.to_failure(&error))?;
        Ok(bytes)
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

    fn to_failure(&self, error: &dyn std::fmt::Display) -> CliError {
        CliError::input(format!("cannot read {}: {error}", self.file.display()))
    }

    /// Returns the hash of the file.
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
    file: Box<dyn SeekableText>,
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
        let body = self.header.as_ref().map_or_default(|header| end_line(&header.raw));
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
    let client = Client::new(&args.to)?;
    let sources: Page<SourceDetails> = client.get_with_retries(&["v1", "sources"], args.patience).await?;
    if sources.items.iter().any(|source| source.name == args.source && source.takes_statements) {
        // Its rows are recognized by those around them, so the file is not divided.
        let (path, content) = (["v1", "batches", &args.source], super::statement::read_file(&args.file)?);
        let report: BatchReport = client.post_file(&path, &[], content, args.patience).await?;
        out.print_value(&report, |report| show::render_batch(report, out))?;
        return if report.quarantined + report.rejected > 0 { Err(CliError::Reported) } else { Ok(()) };
    }
    let (files, unread) = args.open_files(&client).await?;
    let (mut report, is_single) = (BatchReport { unread, ..BatchReport::default() }, files.len() == 1);
    for file in files {
        let (name, mut own) = (file.name.clone(), BatchReport::default());
        let mut next_line = 1;
        let imported = import(&args, &client, file, &mut own, &mut next_line).await;
        if is_single {
            report.read_as = std::mem::take(&mut own.read_as);
        } else {
            own.lines.iter_mut().for_each(|row| row.why = format!("{name}: {}", row.why));
        }
        report.add(own);
        match imported {
            Ok(()) => {}
            // Nothing was imported, so there are no counts to show and no line to resume from.
            Err(failure) if report.rows == 0 && is_single => return Err(failure),
            Err(failure) => {
                out.print_value(&report, |report| show::render_batch(report, out))?;
                return Err(failure.fix(if is_single {
                    format!("to resume: {}", args.resume_command(next_line))
                } else {
                    format!("{name} and the files after it are not complete; import the archive again")
                }));
            }
        }
    }
    out.print_value(&report, |report| show::render_batch(report, out))?;
    if report.quarantined + report.rejected > 0 { Err(CliError::Reported) } else { Ok(()) }
}

/// Sends the rows of one file, and counts them in `report`. After a failure, `next_line` is the first line that may not be stored.
async fn import(
    args: &Args,
    client: &Client,
    RowFile { name, text, size, id, format }: RowFile,
    report: &mut BatchReport,
    next_line: &mut u64,
) -> Result<(), CliError> {
    let word = if format == BatchFormat::Csv { "csv" } else { "ndjson" };
    let progress = ProgressLine::start_bar(format!("importing {name}"), size);
    let rows = match format {
        BatchFormat::Csv => FileRows::new(Some(&args.ask_format(client).await?.0)),
        BatchFormat::Ndjson => FileRows::plain(RowFormat::Ndjson, 1),
    };
    let mut parts = FileParts { args, file: text, read: 0, rows, ended: false, header: None, left: None };
    if format == BatchFormat::Csv {
        let header = parts.next_row()?.ok_or_else(|| args.to_failure(&"it has no column names"))?;
        // Checked here, so that the node does not report a wrong header for every part.
        Header::read(&header).map_err(CliError::input)?;
        parts.header = Some(header);
    }
    report.read_as = parts.rows.describe_reading();
    let delimiter = char::from(parts.rows.delimiter()).to_string();
    while let Some(part) = parts.next_part()? {
        let at = part.line.to_string();
        let mut query = vec![("format", word), ("file", &*id), ("line", &*at)];
        if format == BatchFormat::Csv {
            query.push(("delimiter", &*delimiter));
        }
        if let Some(message) = &args.message {
            query.push(("message", message));
        }
        *next_line = part.rejected.first().map_or(part.line, |(line, _)| part.line.min(*line)).max(1);
        let path = ["v1", "batches", &args.source];
        let mut answer = match part.rows {
            0 => BatchReport::default(),
            _ => client.post_with_retries::<BatchReport>(&path, &query, part.body, args.patience).await?,
        };
        if answer.rows != part.rows {
            return Err(CliError::internal(format!(
                "of {} rows from line {} on, the node reports {}: does it run another version?",
                part.rows, part.line, answer.rows
            )));
        }
        part.rejected.into_iter().for_each(|(line, why)| answer.reject(line, why));
        answer.lines.sort_by_key(|row| row.line);
        report.add(answer);
        report.read_as = parts.rows.describe_reading();
        progress.set_position(parts.read);
        progress.set_message(format!("{} rows imported", report.rows));
    }
    Ok(())
}

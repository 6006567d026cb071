//! `POST /v1/batches/{source}`: imports a file in which each row is a message of the source. It is authentic because an operator uploads
//! it, and its data are that person's words.
//!
//! The file is streamed, so it may be of any size. A row always has the same id: uploaded again from the beginning or from the middle, by
//! anyone and after any crash, it is a duplicate.

mod table;

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use axum::Json;
use axum::body::Body;
use axum::extract::rejection::PathRejection;
use axum::extract::{Path, Query, State};
use axum::http::{HeaderValue, Request, StatusCode};
use axum::response::{IntoResponse as _, Response};
use bytes::Bytes;
use futures::StreamExt as _;
use syncline_base::guard::Principal;
use syncline_base::outcome::BatchReport;
use syncline_base::problem::HttpProblem;
use syncline_expr::Scope;
use syncline_formats::FileRows;
use syncline_formats::content::ContentKind;
use syncline_formats::rows::is_totals;
use syncline_model::class::{Latency, ServiceClass};
use syncline_model::people::{ActionKind, sender};
use syncline_model::value::Value;

use crate::pipeline::fate::Fate;
use crate::pipeline::feed::{FeedItem, FeedSender};
use crate::pipeline::receiver::SourceReceiver;
use crate::pipeline::statements::upload::{StatementUpload, to_batch_report};
use crate::rows::{Header, Row, RowFormat};
use crate::source::SourceDef;
use crate::source::columns::ReadColumns;
use crate::{Ingress, IngressState};

/// The longest pause allowed in an upload.
const IDLE: Duration = Duration::from_secs(30);

/// Rows stored before more of the file is read.
const PART: usize = 256;

/// The query parameters of an upload: the type of its rows, and where they begin.
#[derive(Debug)]
pub(crate) struct BatchParameters {
    /// The format if the body is UTF-8 and begins with its first row; `None` for CSV as its sender writes it.
    pub(crate) format: Option<RowFormat>,
    /// The name or hash that identifies the file.
    pub(crate) file: String,
    /// The line of the first row in this request.
    pub(crate) line: u64,
    pub(crate) message: Option<String>,
}

pub(crate) async fn receive(
    State(ingress): IngressState,
    source: Result<Path<String>, PathRejection>,
    Query(parameters): Query<BTreeMap<String, String>>,
    request: Request<Body>,
) -> Response {
    let source = match source {
        Ok(Path(source)) => source,
        Err(rejection) => return HttpProblem::bad_request(rejection.body_text()).into_response(),
    };
    match Box::pin(serve(&ingress, &source, parameters, request)).await {
        Ok(report) => Json(report).into_response(),
        Err(problem) => problem.into_response(),
    }
}

/// Authenticates an upload and imports its rows.
async fn serve(
    ingress: &Ingress,
    source: &str,
    parameters: BTreeMap<String, String>,
    request: Request<Body>,
) -> Result<BatchReport, HttpProblem> {
    let (parts, body) = request.into_parts();
    let who = (ingress.admit)(&parts.headers)?;
    let receiver = ingress.receivers.get(source).ok_or_else(|| {
        HttpProblem::not_found(match ingress.unserved.get(source) {
            Some(secrets) => format!(
                "source `{source}` is not served without its secret: set {secrets}, and restart the node"
            ),
            None => format!("there is no source `{source}`"),
        })
    })?;
    ingress.rights.check(&who, ActionKind::Send, source, None).await?;
    if receiver.source.takes_only_statements() {
        let content = axum::body::to_bytes(body, ingress.body_max(receiver)).await;
        let content =
            content.map_err(|error| HttpProblem::bad_request(format!("the file cannot be read: {error}")))?;
        let upload =
            StatementUpload { source: Some(source.to_owned()), content, ..StatementUpload::default() };
        return Ok(to_batch_report(&ingress.import_statements(&who, upload).await?));
    }
    let sender = sender::name(&receiver.source.name, &who.0).into();
    let reader = RowReader::new(&receiver.source, BatchParameters::parse(parameters)?)?;
    let mut import = Import::new(ingress, receiver, sender, reader);
    import.by = Some(who.clone());
    let stopped = import.read(body).await?;
    // Rows read before the upload broke off are stored all the same.
    import.flush().await?;
    import.report.read_as = import.reader.rows.describe_reading();
    let counted = import.report.rows;
    assert!(
        counted == import.found && import.report.adds_up(),
        "{counted} of {} rows are accounted for",
        import.found
    );
    tracing::info!(
        source,
        who = who.0,
        file = import.reader.parameters.file,
        rows = counted,
        "batch imported"
    );
    if counted > 0 {
        ingress.rights.audit_upload(&who, source, counted).await;
    }
    match stopped {
        None => Ok(import.report),
        Some(Interruption { why, line }) => Err(import.unreadable_problem(&why).with("line", line)),
    }
}

impl BatchParameters {
    fn parse(mut parameters: BTreeMap<String, String>) -> Result<Self, HttpProblem> {
        // As on the other routes, an empty parameter counts as missing.
        parameters.retain(|_, value| !value.is_empty());
        let delimiter = parameters.remove("delimiter");
        let format = match parameters.remove("format").as_deref() {
            Some("csv") => delimiter
                .map(|delimiter| {
                    RowFormat::csv(&delimiter).ok_or_else(|| {
                        HttpProblem::bad_request("`delimiter` is one character, e.g. `delimiter=;`")
                    })
                })
                .transpose()?,
            Some("ndjson") => Some(RowFormat::Ndjson),
            _ => {
                return Err(HttpProblem::bad_request(
                    "the format is missing: send `format=csv` or `format=ndjson`",
                ));
            }
        };
        let file = parameters.remove("file").filter(|file| (1..=128).contains(&file.len())).ok_or_else(|| {
            HttpProblem::bad_request("`file` is missing or longer than 128 characters: send `file=<hash or name>`; the ids of the rows depend on it")
        })?;
        let line = match parameters.remove("line").map(|line| line.parse::<u64>()) {
            None => 1,
            Some(Ok(line)) if line > 0 => line,
            Some(_) => return Err(HttpProblem::bad_request("`line` is the number of a line, from 1")),
        };
        let message = parameters.remove("message");
        if let Some(other) = parameters.keys().next() {
            let known = "format, file, message, delimiter, line";
            return Err(HttpProblem::bad_request(format!(
                "there is no parameter `{other}` here; known: {known}"
            )));
        }
        Ok(Self { format, file, line, message })
    }
}

/// Refuses an upload that is no text. The command opens such files, since it has all of them.
fn check_is_text(beginning: &[u8]) -> Result<(), HttpProblem> {
    let Some(why) = ContentKind::detect(beginning).describe_obstacle() else { return Ok(()) };
    Err(HttpProblem::bad_request(format!("{why}; `syncline batch` reads gzip, ZIP, PGP and .xlsx")))
}

/// The reason why a file was not read to its end, and the line to continue at.
pub(crate) struct Interruption {
    pub(crate) why: String,
    pub(crate) line: u64,
}

/// A row that cannot be read: its line, its bytes and the reason.
pub(crate) type UnreadableRow = (u64, Bytes, String);

/// The state of an import between two parts of its file.
#[derive(Debug)]
pub(crate) struct RowReader {
    parameters: BatchParameters,
    message: String,
    pub(crate) rows: FileRows,
    header: Option<Header>,
    /// See [`FeedItem::columns`].
    columns: Option<HeaderValue>,
    /// The time of its first row, which is `now` for the ids of all.
    began_at: OnceLock<Value>,
}

impl RowReader {
    /// Creates the reader for a file of the source.
    ///
    /// # Errors
    /// The type of the rows is unknown.
    pub(crate) fn new(source: &SourceDef, parameters: BatchParameters) -> Result<Self, HttpProblem> {
        let only = || (source.messages.len() == 1).then(|| source.messages.keys().next().cloned()).flatten();
        let declared = || source.batch.as_ref().map(|batch| batch.message.value.clone());
        let names = || source.messages.keys().cloned().collect::<Vec<_>>().join(", ");
        let message = parameters.message.clone().or_else(declared).or_else(only).ok_or_else(|| {
            HttpProblem::bad_request(format!("the message type of the rows is missing: add --message TYPE (in the API, `message=TYPE`); there are: {}", names()))
        })?;
        if !source.messages.contains_key(&message) {
            let detail = format!("source `{}` has no message `{message}`, only {}", source.name, names());
            return Err(HttpProblem::bad_request(detail));
        }
        let first = if parameters.format == Some(RowFormat::Ndjson) { parameters.line } else { 1 };
        let declared = source.batch.as_ref().and_then(|batch| batch.format.as_ref());
        Ok(Self {
            rows: match parameters.format {
                Some(format) => FileRows::plain(format, first),
                None => FileRows::new(declared),
            },
            parameters,
            message,
            header: None,
            columns: None,
            began_at: OnceLock::new(),
        })
    }

    /// Returns the type of the rows.
    pub(crate) fn message(&self) -> &str {
        &self.message
    }
}

/// The import of one file, or of a part of it.
pub(crate) struct Import<'i> {
    ingress: &'i Ingress,
    receiver: &'i SourceReceiver,
    /// The source, or the person who uploads the file.
    sender: Arc<str>,
    /// The person who uploads the file. Their rights are checked for each row.
    by: Option<Principal>,
    pub(crate) reader: RowReader,
    /// The rows that begin before this line are stored already.
    pub(crate) from_line: u64,
    /// Unreadable rows that the caller keeps; `None` if they are rejected, because their sender gets the report.
    pub(crate) unreadable: Option<Vec<UnreadableRow>>,
    /// Rows read, without the header.
    found: u64,
    /// Rows that are not stored yet, by line. An error is the reason to reject the row.
    pending: Vec<(u64, Result<FeedItem, String>)>,
    pub(crate) report: BatchReport,
    /// Rows that were read, but are stored nowhere.
    pub(crate) refused: usize,
}

impl<'i> Import<'i> {
    pub(crate) fn new(
        ingress: &'i Ingress,
        receiver: &'i SourceReceiver,
        sender: Arc<str>,
        reader: RowReader,
    ) -> Self {
        Self {
            ingress,
            receiver,
            sender,
            by: None,
            reader,
            from_line: 0,
            unreadable: None,
            found: 0,
            pending: Vec::new(),
            report: BatchReport::default(),
            refused: 0,
        }
    }

    /// Reads and stores the file. Returns the reason if it stopped before the end.
    async fn read(&mut self, body: Body) -> Result<Option<Interruption>, HttpProblem> {
        let (mut stream, mut has_begun) = (body.into_data_stream(), false);
        loop {
            let why = match tokio::time::timeout(IDLE, stream.next()).await {
                Ok(Some(Ok(part))) => {
                    if !std::mem::replace(&mut has_begun, true) {
                        check_is_text(&part)?;
                    }
                    self.reader.rows.push(&part);
                    match self.take_rows().await? {
                        None => continue,
                        stopped => return Ok(stopped),
                    }
                }
                Ok(None) => {
                    self.reader.rows.end();
                    return self.take_rows().await;
                }
                Ok(Some(Err(error))) => format!("the file could not be read to its end: {error}"),
                Err(_elapsed) => "no data arrived for a while".to_owned(),
            };
            return Ok(Some(Interruption { why, line: self.reader.rows.line() }));
        }
    }

    /// Processes the complete rows in the buffer.
    pub(crate) async fn take_rows(&mut self) -> Result<Option<Interruption>, HttpProblem> {
        let mut totals: Option<Row> = None;
        loop {
            let next = self.reader.rows.next_row();
            if let Some(mut row) = totals.take() {
                if matches!(next, Ok(None)) {
                    let why = "it looks like a row of totals: remove it, or if it is data, put it before another row";
                    row.fault = Some(why.to_owned());
                }
                self.push_row(row)?;
            }
            match next {
                Ok(Some(row)) if self.reader.header.is_some() && is_totals(&row) => totals = Some(row),
                Ok(Some(row)) => self.push_row(row)?,
                Ok(None) => return Ok(None),
                Err(unclosed) => {
                    return Ok(Some(Interruption { why: unclosed.to_string(), line: unclosed.next.line }));
                }
            }
            if self.pending.len() >= PART {
                self.flush().await?;
            }
        }
    }

    fn push_row(&mut self, row: Row) -> Result<(), HttpProblem> {
        if self.reader.header.is_none() && self.reader.parameters.format != Some(RowFormat::Ndjson) {
            self.reader.header = Some(self.read_header(&row).map_err(HttpProblem::bad_request)?);
            self.report.read_as = self.reader.rows.read_as().to_owned();
            if self.reader.parameters.line > 1 {
                // The header comes first, whatever line the rows begin at.
                self.reader.rows.set_line(self.reader.parameters.line);
            }
            return Ok(());
        }
        if row.line < self.from_line {
            return Ok(());
        }
        self.found += 1;
        let (line, raw) = (row.line, row.raw.clone());
        let parsed = self.parse_row(row);
        match (&mut self.unreadable, parsed) {
            (Some(unreadable), Err(why)) => unreadable.push((line, raw, why)),
            (_, parsed) => self.pending.push((line, parsed)),
        }
        Ok(())
    }

    /// Reads the names of the columns as the source spells them, and reports those that it does not read.
    fn read_header(&mut self, row: &Row) -> Result<Header, String> {
        let source = &self.receiver.source;
        let (mut header, read) = (Header::read(row)?, ReadColumns::find(source, &self.reader.message));
        header.adopt_names(&read.names);
        if !read.may_read_any {
            header.limit_to(&read.names);
        }
        if read.needs_names {
            let names = header.names().join(",").replace(char::is_control, " ");
            self.reader.columns = HeaderValue::from_bytes(names.as_bytes()).ok();
        }
        for name in
            header.names().iter().filter(|name| !read.may_read_any && !read.names.contains(name.as_str()))
        {
            let said = format!("column `{name}`");
            let place = (&*source.name, &*self.reader.message);
            self.ingress.schemas.drift().record_unread(
                place,
                &format!("/{name}"),
                &said,
                self.ingress.clock.now(),
            );
            self.report.unread.push(said);
        }
        match source.batch.as_ref().and_then(|batch| batch.format.as_ref()) {
            Some(format) => header.with_comma_numbers(format.dialect()),
            None => Ok(header),
        }
    }

    fn parse_row(&self, row: Row) -> Result<FeedItem, String> {
        if let Some(fault) = &row.fault {
            return Err(fault.clone());
        }
        let line = row.line;
        let raw = match &self.reader.header {
            Some(header) => header.row_to_json(&row)?,
            None => row.raw,
        };
        let body = Value::read_json(&raw, raw.len(), None);
        let body = body.map_err(|error| format!("it is not JSON: {error}"))?.value;
        let rule = self.receiver.source.batch.as_ref();
        let id = match rule.and_then(|batch| batch.id.as_ref()) {
            None => format!("batch:{}:{line}", self.reader.parameters.file),
            Some(expr) => {
                let now = self.reader.began_at.get_or_init(|| self.ingress.clock.now().to_string().into());
                let file = Value::from(self.reader.parameters.file.as_str());
                let id = expr.eval(&Scope::new().with("body", &body).with("now", now).with("file", &file));
                id.map_err(|error| format!("`batch.id`: {error}"))?.to_plain_text()
            }
        };
        Ok(FeedItem {
            id,
            event_type: self.reader.message.clone(),
            raw,
            body,
            for_ever: !rule.is_some_and(|batch| batch.is_timed),
            is_untyped: self.reader.header.is_some(),
            columns: self.reader.columns.clone(),
        })
    }

    /// Stores the pending rows and records the fate of each.
    pub(crate) async fn flush(&mut self) -> Result<(), HttpProblem> {
        let (mut rows, mut pieces) = (Vec::new(), Vec::new());
        for (line, piece) in std::mem::take(&mut self.pending) {
            rows.push((line, piece.map(|piece| pieces.push(piece))));
        }
        let class = ServiceClass { latency: Latency::Batch, ..self.receiver.source.class };
        let sender = FeedSender { name: &self.sender, by: self.by.as_ref() };
        let fed = Box::pin(self.ingress.feed(self.receiver, sender, &pieces, class)).await;
        let fates = fed.map_err(|why| self.busy_problem(rows.first().map(|(line, _)| *line), &why))?;
        let mut fates = fates.into_iter();
        for (line, piece) in rows {
            match piece {
                Ok(()) => self.count(line, fates.next().expect("each piece has a fate")),
                Err(why) => self.report.reject(line, why),
            }
        }
        Ok(())
    }

    fn count(&mut self, line: u64, (fate, why): (Fate, Option<String>)) {
        self.refused += usize::from(fate == Fate::Refused);
        let report = &mut self.report;
        let count = match fate {
            Fate::Accepted => &mut report.accepted,
            Fate::Duplicate => &mut report.duplicate,
            Fate::Ignored => &mut report.ignored,
            Fate::Quarantined => &mut report.quarantined,
            Fate::Rejected | Fate::Refused => return report.reject(line, why.unwrap_or_default()),
        };
        *count += 1;
        report.rows += 1;
        if fate == Fate::Quarantined {
            report.note_row(line, fate.word(), why.unwrap_or_default());
        }
    }

    /// Returns the error for a file that cannot be read further. Earlier rows stay stored.
    fn unreadable_problem(&self, why: &str) -> HttpProblem {
        HttpProblem::unprocessable(why.to_owned()).with("report", self.report_json())
    }

    /// Returns the error for a node that is busy. It is safe to upload the file again from `line` on, or from its beginning.
    fn busy_problem(&self, line: Option<u64>, why: &str) -> HttpProblem {
        let problem = HttpProblem::busy(StatusCode::SERVICE_UNAVAILABLE, 1, why.to_owned())
            .with("report", self.report_json());
        match line {
            Some(line) => problem.with("line", line),
            None => problem,
        }
    }

    fn report_json(&self) -> serde_json::Value {
        serde_json::to_value(&self.report).unwrap_or_default()
    }
}

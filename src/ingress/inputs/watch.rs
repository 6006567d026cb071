//! Watched folders: stores the parts of their files.
//!
//! The folder is read by a call of the entity `poll/<source>`, whose result is handled here. The entity gets the cursor for the next part only when
//! all rows of a part are stored. The state needed to continue in the middle of a file is kept in memory; after a restart, the file is read again
//! from its beginning, up to the first row that is not stored.

mod attachments;
mod mail;
pub(crate) mod mime;
mod packed;
mod repeated;

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::http::{HeaderMap, HeaderValue, StatusCode};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use parking_lot::Mutex;
use sha2::{Digest as _, Sha256};
use syncline_base::folder::{FileProgress, FileVersion, FolderCursor, FolderPart};
use syncline_expr::LazyVariable;
use syncline_formats::{BodyFormat, FormatKind, content};
use syncline_model::builtin::blob::Blob;
use syncline_model::builtin::quarantine::QuarantinedMessage;
use syncline_model::class::{Latency, ServiceClass};
use syncline_model::value::Value;

use super::batch::{BatchParameters, Import, RowReader};
use super::poll::{PollError, page_report};
use crate::Ingress;
use crate::identify::{MessageIdentity, RawMessage};
use crate::pipeline::fate::{Fate, FateCounts};
use crate::pipeline::feed::FeedSender;
use crate::pipeline::receiver::SourceReceiver;
use crate::pipeline::{IngressStep, VerifiedRequest, WebhookContext};
use crate::rows::RowFormat;
use crate::unpack::{self, UnreadFile, WantedData};

/// Maximum number of unreadable bytes kept in quarantine.
const KEPT_MAX: usize = 64 * 1024;

/// Messages of a file that are stored at a time.
const STEPS: usize = 64;

/// The state of the folders that this node watches, by source.
#[derive(Debug, Default)]
pub(crate) struct WatchedFolders(Mutex<BTreeMap<Arc<str>, FolderState>>);

#[derive(Debug, Default)]
struct FolderState {
    waiting: Option<u64>,
    /// The files whose names did not match when the folder was last listed.
    others: Vec<String>,
    /// The id of the last file whose rows this node has begun to store.
    last_id: Option<String>,
    /// The file that is being read, the offset at which reading continues, and the reader's state.
    open: Option<(FileVersion, u64, OpenFile)>,
}

/// A file that is only partly read.
#[derive(Debug)]
enum OpenFile {
    Rows(Box<RowReader>),
    /// One message, as far as it has been read.
    Whole(Vec<u8>),
    /// A file that must be opened, as far as it has been read.
    Packed(Vec<u8>),
}

impl WatchedFolders {
    fn change<T>(&self, source: &Arc<str>, change: impl FnOnce(&mut FolderState) -> T) -> T {
        let mut folders = self.0.lock();
        change(folders.entry(source.clone()).or_default())
    }

    /// Returns the number of files that wait in the folder of a source.
    pub(crate) fn count_waiting(&self, source: &str) -> Option<u64> {
        self.0.lock().get(source)?.waiting
    }
}

/// Something in a file that cannot be read, and is kept for a person.
struct UnreadablePart<'u> {
    file: &'u FileVersion,
    line: u64,
    raw: &'u [u8],
    why: String,
    event_type: &'u str,
}

/// A file that is read like the body of a webhook.
struct WholeFile<'w> {
    name: &'w str,
    body: Bytes,
    /// Headers besides its name and its id.
    headers: &'w [(&'static str, &'w str)],
    /// The files that the body has references to.
    files: &'w [Blob],
}

/// The headers of a whole file, and the steps for its messages, each with its type.
type PlannedFile = (HeaderMap, Vec<(Arc<str>, IngressStep)>);

/// The result of storing a part of a file.
struct StoredPart {
    counts: FateCounts,
    progress: FileProgress,
    /// The line of the next row.
    line: u64,
    open: Option<OpenFile>,
}

impl Ingress {
    /// Stores a part of a file. Returns the data for the polling entity, like [`Ingress::store_page`].
    ///
    /// # Errors
    /// See [`PollError`].
    pub(crate) async fn store_part(
        &self,
        receiver: &SourceReceiver,
        cursor: &Value,
        result: &Value,
    ) -> Result<Value, PollError> {
        let wrong = "the connector does not answer like a folder or a mailbox: check its `base_url`";
        let part: FolderPart = serde_json::from_str(&result.to_json())
            .map_err(|_error| PollError::Unusable(wrong.to_owned()))?;
        let source = &receiver.source.name;
        if let Some(waiting) = part.waiting {
            self.folders.change(source, |folder| folder.waiting = Some(waiting));
        }
        let Some(file) = part.file else {
            self.record_other_files(receiver, &part.others);
            return Ok(page_report(&Value::Null, false, 0, &FateCounts::default()));
        };
        let content = STANDARD.decode(part.data).map_err(|_error| PollError::Unusable(wrong.to_owned()))?;
        let before = cursor.as_text().and_then(FolderCursor::parse).filter(|before| before.file == file);
        let from_line = before.map_or(1, |before| before.line);
        let open = self.folders.change(source, |folder| folder.open.take());
        let open =
            open.filter(|(known, offset, _)| *known == file && *offset == part.offset).map(|open| open.2);
        if open.is_none() && part.offset > 0 {
            let cursor = FolderCursor { file, progress: FileProgress::Reading, offset: 0, line: from_line };
            return Ok(page_report(&Value::from(cursor.to_text()), true, 0, &FateCounts::default()));
        }
        let offset = part.offset + content.len() as u64;
        let mut stored_before = Vec::new();
        let stored = if let Some(why) = &part.denied {
            let why =
                format!("{why}. Later files are read meanwhile, so check that it overwrites nothing newer");
            self.leave_file(receiver, &file, &[], &why).await?
        } else if let Some(rule) = receiver.source.watch.as_ref().and_then(|watch| watch.mail.as_ref()) {
            let mut mails =
                mail::parse_earlier(result).ok_or_else(|| PollError::Unusable(wrong.to_owned()))?;
            mails.push((file.clone(), (open, content, part.is_last)));
            Box::pin(self.store_mails(receiver, rule, mails, &mut stored_before)).await?
        } else {
            let is_packed = match &open {
                None => unpack::must_open(WantedData::from_source(&receiver.source).kind, &content),
                Some(open) => matches!(open, OpenFile::Packed(_)),
            };
            // The rows of a packed file are stored after its last part.
            let previous = if is_packed && !part.is_last { None } else { self.note_file(receiver, &file) };
            let mut stored = if is_packed {
                Box::pin(self.store_packed(receiver, &file, (open, content, part.is_last))).await?
            } else if receiver.source.reads_documents() {
                self.store_whole(receiver, &file, (open, content, part.is_last)).await?
            } else {
                self.store_rows(receiver, &file, (open, content, part.is_last), from_line).await?
            };
            self.leave_if_refused(receiver, &file, &mut stored).await?;
            if let Some(previous) = previous {
                Box::pin(self.report_if_repeated(receiver, &file, previous, &mut stored)).await?;
            }
            stored
        };
        let StoredPart { counts, progress, line, open } = stored;
        let read = counts.accepted + counts.duplicate + counts.ignored + counts.quarantined + counts.rejected;
        let next = FolderCursor { file: file.clone(), progress, offset, line };
        self.folders.change(source, |folder| folder.open = open.map(|open| (file, offset, open)));
        Ok(page_report(&Value::from(mail::write_cursor(&next, stored_before)), true, read, &counts))
    }

    /// Records the files of a folder whose names do not match, each once for as long as it lies there.
    fn record_other_files(&self, receiver: &SourceReceiver, names: &[String]) {
        let known = self
            .folders
            .change(&receiver.source.name, |folder| std::mem::replace(&mut folder.others, names.to_vec()));
        let new = names.iter().filter(|name| !known.contains(name));
        let unread = |name: &String| UnreadFile::new(name.clone(), "its name does not match `files`");
        self.record_unread_files(receiver, &new.map(unread).collect::<Vec<_>>());
    }

    /// Records files that are not read as drift, by their endings.
    pub(crate) fn record_unread_files(&self, receiver: &SourceReceiver, files: &[UnreadFile]) {
        let source = &receiver.source;
        let only = source.messages.keys().next().filter(|_| source.messages.len() == 1);
        let event_type = source.batch.as_ref().map(|batch| &batch.message.value).or(only);
        for file in files {
            let ending = file.name.rsplit_once('.').map(|(_, ending)| format!(".{}", ending.to_lowercase()));
            let place = (&*source.name, event_type.map_or("unknown", String::as_str));
            let path = format!("*{}", ending.unwrap_or_default());
            self.schemas.drift().record_unread(place, &path, &file.to_string(), self.clock.now());
        }
    }

    /// Leaves a file that cannot be read in its folder, and shows it to a person.
    async fn leave_file(
        &self,
        receiver: &SourceReceiver,
        file: &FileVersion,
        raw: &[u8],
        why: &str,
    ) -> Result<StoredPart, PollError> {
        let why = format!("{why}. The file was left in its folder");
        let part = UnreadablePart { file, line: 0, raw, why, event_type: crate::pipeline::UNTYPED };
        self.leave(receiver, part, None).await
    }

    async fn leave_empty(
        &self,
        receiver: &SourceReceiver,
        file: &FileVersion,
    ) -> Result<StoredPart, PollError> {
        // All empty files have the same hash, and each needs an exception of its own.
        let id = format!(
            "empty-{}",
            hex::encode(&Sha256::digest(format!("{} {}", file.name, file.modified))[..8])
        );
        let why = "it is empty: ask whether its transfer has failed, then delete it";
        self.leave_file(receiver, &FileVersion { id, ..file.clone() }, &[], why).await
    }

    /// Quarantines a whole file or `mail`, which stays where it is.
    async fn leave(
        &self,
        receiver: &SourceReceiver,
        part: UnreadablePart<'_>,
        mail: Option<Value>,
    ) -> Result<StoredPart, PollError> {
        self.quarantine_with(receiver, part, mail).await?;
        let counts = FateCounts { quarantined: 1, ..FateCounts::default() };
        Ok(StoredPart { counts, progress: FileProgress::Left, line: 1, open: None })
    }

    fn describe_length(&self, receiver: &SourceReceiver) -> String {
        format!(
            "it is longer than {} bytes, the limit for one message (`http.body_max`, or `body_max` of the source)",
            self.body_max(receiver)
        )
    }

    /// Leaves a file or a mail where it is if one of its messages is stored nowhere, because it is the only copy, and tells a person.
    async fn leave_if_refused(
        &self,
        receiver: &SourceReceiver,
        file: &FileVersion,
        stored: &mut StoredPart,
    ) -> Result<(), PollError> {
        if stored.counts.refused == 0 {
            return Ok(());
        }
        let why = "a message in it was not stored, because its region is not served here or it cannot be kept. It was left where it is: \
                   correct it, or add the region to `cluster.regions`";
        // Its content may belong to another region, so none is kept.
        let part = UnreadablePart {
            file,
            line: 0,
            raw: &[],
            why: why.to_owned(),
            event_type: crate::pipeline::UNTYPED,
        };
        self.quarantine_unreadable(receiver, part).await?;
        *stored = StoredPart { counts: stored.counts, progress: FileProgress::Left, line: 1, open: None };
        Ok(())
    }

    async fn store_rows(
        &self,
        receiver: &SourceReceiver,
        file: &FileVersion,
        (open, content, is_last): (Option<OpenFile>, Vec<u8>, bool),
        from_line: u64,
    ) -> Result<StoredPart, PollError> {
        let reader = match open {
            Some(OpenFile::Rows(reader)) => *reader,
            _ if is_last && content::is_empty(&content) => return self.leave_empty(receiver, file).await,
            _ => open_rows(receiver, file, &content).map_err(PollError::Unusable)?,
        };
        let mut import = Import::new(self, receiver, receiver.source.name.clone(), reader);
        (import.from_line, import.unreadable) = (from_line, Some(Vec::new()));
        import.reader.rows.push(&content);
        if is_last {
            import.reader.rows.end();
        }
        let stopped = match import.take_rows().await {
            Ok(stopped) => stopped.map(|stopped| (stopped.line, stopped.why)),
            Err(problem) if problem.status() == StatusCode::SERVICE_UNAVAILABLE => {
                return Err(PollError::Later(problem.detail().to_owned()));
            }
            Err(problem) => Some((1, problem.detail().to_owned())),
        };
        import.flush().await.map_err(|problem| PollError::Later(problem.detail().to_owned()))?;
        let event_type = import.reader.message().to_owned();
        let mut counts = count_rows(&import);
        for (line, raw, why) in import.unreadable.take().unwrap_or_default() {
            let part = UnreadablePart { file, line, raw: &raw, why, event_type: &event_type };
            self.quarantine_unreadable(receiver, part).await?;
            counts.quarantined += 1;
        }
        let line = import.reader.rows.line();
        if let Some((line, why)) = stopped {
            let why = format!(
                "{why}. The file was left in its folder: correct it, or `batch` in config/sources/{}.yaml",
                receiver.source.name
            );
            let part = UnreadablePart { file, line: 0, raw: &content, why, event_type: &event_type };
            self.quarantine_unreadable(receiver, part).await?;
            counts.quarantined += 1;
            return Ok(StoredPart { counts, progress: FileProgress::Left, line, open: None });
        }
        let open = (!is_last).then(|| OpenFile::Rows(Box::new(import.reader)));
        let progress = if is_last { FileProgress::Stored } else { FileProgress::Reading };
        Ok(StoredPart { counts, progress, line, open })
    }

    /// Stores the messages of a file that is read like the body of a webhook.
    async fn store_whole(
        &self,
        receiver: &SourceReceiver,
        file: &FileVersion,
        (open, content, is_last): (Option<OpenFile>, Vec<u8>, bool),
    ) -> Result<StoredPart, PollError> {
        let mut body = if let Some(OpenFile::Whole(begun)) = open { begun } else { Vec::new() };
        body.extend(content);
        let mut counts = FateCounts::default();
        if body.len() > self.body_max(receiver) {
            return self.leave_file(receiver, file, &body, &self.describe_length(receiver)).await;
        }
        if !is_last {
            let open = Some(OpenFile::Whole(body));
            return Ok(StoredPart { counts, progress: FileProgress::Reading, line: 1, open });
        }
        // In these formats, an empty file may be a signal, of which only the name counts.
        let may_be_empty = matches!(
            receiver.source.preset.format.kind,
            FormatKind::Json | FormatKind::Text | FormatKind::Blob
        );
        if !may_be_empty && content::is_empty(&body) {
            return self.leave_empty(receiver, file).await;
        }
        let whole = WholeFile { name: &file.name, body: body.into(), headers: &[], files: &[] };
        self.store_document(receiver, whole, &mut counts).await.map_err(PollError::Later)?;
        Ok(StoredPart { counts, progress: FileProgress::Stored, line: 1, open: None })
    }

    async fn store_document(
        &self,
        receiver: &SourceReceiver,
        file: WholeFile<'_>,
        counts: &mut FateCounts,
    ) -> Result<(), String> {
        let (headers, mut steps) = Box::pin(self.plan_file(receiver, file)).await?;
        let request = self.build_file_request(receiver, &headers);
        while !steps.is_empty() {
            let some = steps.drain(..steps.len().min(STEPS)).enumerate();
            let some: Vec<_> = some.map(|(place, (event_type, step))| (place, event_type, step)).collect();
            let stored = Box::pin(request.store_steps(some.len(), some, &[])).await?;
            for (fate, _) in stored {
                counts.add(fate);
            }
        }
        Ok(())
    }

    fn build_file_request<'d>(
        &'d self,
        receiver: &'d SourceReceiver,
        headers: &'d HeaderMap,
    ) -> VerifiedRequest<'d> {
        let sender = FeedSender { name: &receiver.source.name, by: None };
        self.build_request(receiver, sender, (headers, &receiver.source.preset.format), batch_class(receiver))
    }

    /// Plans the steps for the messages of a whole file. The files that they refer to are durable when this returns.
    async fn plan_file(&self, receiver: &SourceReceiver, file: WholeFile<'_>) -> Result<PlannedFile, String> {
        let id = hex::encode(&Sha256::digest(&file.body)[..16]);
        let mut headers = HeaderMap::new();
        for (name, value) in
            [("x-file-name", file.name), ("x-file-id", &*id)].into_iter().chain(file.headers.iter().copied())
        {
            if let Ok(value) = HeaderValue::from_bytes(value.as_bytes()) {
                headers.insert(name, value);
            }
        }
        let request = self.build_file_request(receiver, &headers);
        let steps = if file.files.is_empty() {
            request.prepare(&file.body).await
        } else {
            Box::pin(request.prepare_with_files(&file.body, file.files)).await
        };
        let steps = steps.map_err(|error| error.to_string())?;
        let steps: Vec<_> = steps
            .into_iter()
            .map(|(event_type, mut step)| {
                match &mut step {
                    // The file may come again at any time.
                    IngressStep::Deliver(envelope, _) => envelope.remember_ms = None,
                    IngressStep::Keep(kept) => kept.reason = format!("{}: {}", file.name, kept.reason).into(),
                    IngressStep::Ignore => {}
                }
                (event_type, step)
            })
            .collect();
        Ok((headers, steps))
    }

    /// Stores unreadable content in quarantine, once, however often it is read.
    async fn quarantine_unreadable(
        &self,
        receiver: &SourceReceiver,
        part: UnreadablePart<'_>,
    ) -> Result<(), PollError> {
        self.quarantine_with(receiver, part, None).await
    }

    /// Stores unreadable content in quarantine, with the headers of the `mail` that it is.
    async fn quarantine_with(
        &self,
        receiver: &SourceReceiver,
        part: UnreadablePart<'_>,
        mail: Option<Value>,
    ) -> Result<(), PollError> {
        let UnreadablePart { file, line, raw, why, event_type } = part;
        let no_headers = HeaderMap::new();
        let sender = &receiver.source.name;
        let request = self.build_request(
            receiver,
            FeedSender { name: sender, by: None },
            (&no_headers, BodyFormat::json()),
            batch_class(receiver),
        );
        let headers = (receiver, &no_headers);
        let context = WebhookContext {
            headers: LazyVariable::new(&headers, |(receiver, headers)| receiver.headers(headers)),
            traceparent: None,
            content_type: Some("text/plain".into()),
        };
        let id = format!("batch:{}:{line}", file.id);
        let identity =
            MessageIdentity { id: id.clone(), event_type: Some(event_type.to_owned()), dedupe: id.clone() };
        let message = RawMessage::whole(&raw[..raw.len().min(KEPT_MAX)], Ok(identity));
        let place = if line == 0 { file.name.clone() } else { format!("{}, line {line}", file.name) };
        let reason = format!("{place}: {why}");
        let kept = request.build_quarantined(&id, event_type, "schema", &reason, &message, &context);
        let detail = match mail {
            Some(mail) => ("mail", receiver.source.mask.redact(&mail)),
            None => ("line", Value::Int(i64::try_from(line).unwrap_or(0))),
        };
        let content = Value::map([("file", Value::from(&*file.name)), detail]);
        let step = IngressStep::Keep(QuarantinedMessage { content, remember_ms: None, ..kept });
        let stored = Box::pin(request.store_with_retry(event_type.into(), step, Some(&id))).await;
        match stored.map_err(PollError::Later)? {
            (Fate::Refused, why) => Err(PollError::Later(why.unwrap_or_default())),
            _ => Ok(()),
        }
    }
}

fn batch_class(receiver: &SourceReceiver) -> ServiceClass {
    ServiceClass { latency: Latency::Batch, ..receiver.source.class }
}

fn open_rows(receiver: &SourceReceiver, file: &FileVersion, beginning: &[u8]) -> Result<RowReader, String> {
    let format = content::is_ndjson(&file.name, beginning).then_some(RowFormat::Ndjson);
    let parameters = BatchParameters { format, file: file.id.clone(), line: 1, message: None };
    RowReader::new(&receiver.source, parameters).map_err(|problem| problem.detail().to_owned())
}

fn count_rows(import: &Import<'_>) -> FateCounts {
    let report = &import.report;
    let count = |rows: u64| usize::try_from(rows).unwrap_or(usize::MAX);
    FateCounts {
        accepted: count(report.accepted),
        duplicate: count(report.duplicate),
        ignored: count(report.ignored),
        quarantined: count(report.quarantined),
        rejected: count(report.rejected),
        refused: import.refused,
    }
}

//! Watched mailboxes: stores a mail as one message, or its attachments like the files of a folder.
//!
//! A mailbox is watched like a folder, so the cursor, pauses and crash recovery are shared. A mail is identified by its content, because
//! its UID changes when the server renumbers its mails, and its `Message-ID` is whatever the sender chose.

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use futures::future::join_all;
use syncline_base::folder::{FileProgress, FileVersion, FolderCursor, FolderPart};
use syncline_base::wildcard::is_match;
use syncline_model::value::Value;

use super::mime::{ReceivedMail, summarize};
use super::{OpenFile, PlannedFile, StoredPart, UnreadablePart, WholeFile};
use crate::Ingress;
use crate::inputs::poll::PollError;
use crate::pipeline::fate::{Fate, FateCounts};
use crate::pipeline::feed::PlannedStep;
use crate::pipeline::receiver::SourceReceiver;
use crate::pipeline::{IngressStep, UNTYPED, VerifiedRequest};
use crate::source::MailRule;
use crate::unpack::{self, OpenedFile, Unpacker, WantedData};

/// Maximum bytes of a mail, unless the source has a `body_max`. Gmail and Microsoft 365 take about as much.
const MAIL_MAX: usize = 36 << 20;

/// Maximum bytes of a mail that is parsed without a change of threads.
const INLINE_MAX: usize = 16 << 10;

/// Maximum number of attachments that an error names.
const NAMED_MAX: usize = 5;

/// A part of a mail: what was read of the mail before, the content, and true if the mail ends with it.
type MailPart = (Option<OpenFile>, Vec<u8>, bool);

/// Returns the whole mails that the answer of a mailbox has before its last; `None` if they cannot be read.
pub(super) fn parse_earlier(result: &Value) -> Option<Vec<(FileVersion, MailPart)>> {
    let Some(before) = result.get("before") else { return Some(Vec::new()) };
    let before: Vec<FolderPart> = serde_json::from_str(&before.to_json()).ok()?;
    let mut mails = Vec::with_capacity(before.len() + 1);
    for part in before {
        mails.push((part.file?, (None, STANDARD.decode(part.data).ok()?, true)));
    }
    Some(mails)
}

/// Writes a cursor as one text, with the names of the mails that were stored before its own.
pub(super) fn write_cursor(cursor: &FolderCursor, stored_before: Vec<String>) -> String {
    if stored_before.is_empty() {
        return cursor.to_text();
    }
    let mut members = serde_json::to_value(cursor).expect("it has text and numbers only");
    members["stored_before"] = stored_before.into();
    members.to_string()
}

/// Parses a whole mail. The error says why it cannot be read, also if the parser panics.
async fn parse_mail(raw: &Bytes) -> Result<ReceivedMail, String> {
    let parsed = if raw.len() <= INLINE_MAX {
        let content: &[u8] = raw;
        std::panic::catch_unwind(|| ReceivedMail::parse(content)).ok()
    } else {
        // Decoding and hashing many megabytes would hold up other requests.
        let shared = raw.clone();
        tokio::task::spawn_blocking(move || ReceivedMail::parse(&shared)).await.ok()
    };
    parsed.unwrap_or_else(|| Err("it cannot be read".to_owned()))
}

/// Stores the messages for one entity, one after the other. Returns the place of each one's mail, and its fate.
async fn store_in_order(
    requests: &[VerifiedRequest<'_>],
    steps: Vec<PlannedStep>,
) -> Result<Vec<(usize, Fate)>, String> {
    let mut fates = Vec::with_capacity(steps.len());
    for (place, event_type, step) in steps {
        let (fate, _) = requests[place].store_with_retry(event_type, step, None).await?;
        fates.push((place, fate));
    }
    Ok(fates)
}

impl Ingress {
    /// Stores the mails of one answer. Returns the result for the last with the counts of all, and names the others that are stored in
    /// `stored_before`.
    pub(super) async fn store_mails(
        &self,
        receiver: &SourceReceiver,
        rule: &MailRule,
        mails: Vec<(FileVersion, MailPart)>,
        stored_before: &mut Vec<String>,
    ) -> Result<StoredPart, PollError> {
        let (mut results, mut plans) = (Vec::<(FileVersion, StoredPart)>::new(), Vec::new());
        for (file, part) in mails {
            let mut plan = None;
            let stored = Box::pin(self.take_mail(receiver, (rule, &file), part, &mut plan)).await?;
            if let Some(plan) = plan {
                plans.push((results.len(), plan));
            }
            results.push((file, stored));
        }
        let (owners, plans): (Vec<usize>, Vec<PlannedFile>) = plans.into_iter().unzip();
        for (place, fate) in Box::pin(self.store_plans(receiver, plans)).await.map_err(PollError::Later)? {
            results[owners[place]].1.counts.add(fate);
        }
        let mut counts = FateCounts::default();
        for (file, stored) in &mut results {
            self.leave_if_refused(receiver, file, stored).await?;
            counts.merge(stored.counts);
        }
        let (_, last) = results.pop().expect("an answer has a mail");
        let stored = results.into_iter().filter(|(_, stored)| stored.progress == FileProgress::Stored);
        stored_before.extend(stored.map(|(file, _)| file.name));
        Ok(StoredPart { counts, ..last })
    }

    /// Stores the messages of several mails together, so that they share a flush of the store. Those for one entity keep their order.
    async fn store_plans(
        &self,
        receiver: &SourceReceiver,
        plans: Vec<PlannedFile>,
    ) -> Result<Vec<(usize, Fate)>, String> {
        let mut heads = Vec::with_capacity(plans.len());
        let mut queues = BTreeMap::<String, Vec<PlannedStep>>::new();
        for (place, (headers, steps)) in plans.into_iter().enumerate() {
            heads.push(headers);
            for (event_type, step) in steps {
                let queue = match &step {
                    IngressStep::Deliver(envelope, _) => envelope.subject.to_string(),
                    IngressStep::Keep(_) | IngressStep::Ignore => place.to_string(),
                };
                queues.entry(queue).or_default().push((place, event_type, step));
            }
        }
        let requests: Vec<_> =
            heads.iter().map(|headers| self.build_file_request(receiver, headers)).collect();
        let stored = join_all(queues.into_values().map(|steps| store_in_order(&requests, steps))).await;
        let mut fates = Vec::new();
        for queue in stored {
            fates.extend(queue?);
        }
        Ok(fates)
    }

    /// Collects the parts of a mail. After the last, stores its attachments as data, or sets the `plan` for the mail as a message.
    async fn take_mail(
        &self,
        receiver: &SourceReceiver,
        (rule, file): (&MailRule, &FileVersion),
        (open, content, is_last): MailPart,
        plan: &mut Option<PlannedFile>,
    ) -> Result<StoredPart, PollError> {
        let mut raw = if let Some(OpenFile::Whole(begun)) = open { begun } else { Vec::new() };
        raw.extend(content);
        let bytes_max = receiver.source.body_max.unwrap_or(MAIL_MAX);
        if file.size.max(raw.len() as u64) > bytes_max as u64 {
            let why = format!("it is longer than {bytes_max} bytes (`body_max` of the source)");
            return self.leave_mail(receiver, file, &raw, &why).await;
        }
        let stored =
            StoredPart { counts: FateCounts::default(), progress: FileProgress::Stored, line: 1, open: None };
        if !is_last {
            return Ok(StoredPart {
                progress: FileProgress::Reading,
                open: Some(OpenFile::Whole(raw)),
                ..stored
            });
        }
        let raw = Bytes::from(raw);
        let wanted = WantedData::from_source(&receiver.source);
        let (mail, opened) = match Box::pin(rule.open(&raw, wanted, bytes_max)).await {
            Ok(opened) => opened,
            Err(why) => return self.leave_mail(receiver, file, &raw, &why).await,
        };
        let authenticated = if mail.is_authenticated { "true" } else { "false" };
        let headers =
            [("x-mail-id", &*mail.id), ("x-mail-from", &*mail.from), ("x-mail-authenticated", authenticated)];
        if rule.attachments.is_none() {
            let body = mail.data.to_json().into();
            let whole = WholeFile { name: &file.name, body, headers: &headers, files: &mail.attachments };
            *plan = Some(self.plan_file(receiver, whole).await.map_err(PollError::Later)?);
        }
        Box::pin(self.store_opened(receiver, &opened, &headers)).await
    }

    /// Leaves a mail in its mailbox, and shows it to a person.
    async fn leave_mail(
        &self,
        receiver: &SourceReceiver,
        file: &FileVersion,
        raw: &[u8],
        why: &str,
    ) -> Result<StoredPart, PollError> {
        let why = format!("{why}. The mail was left in its mailbox: handle it there, and move or delete it");
        let part = UnreadablePart { file, line: 0, raw, why, event_type: UNTYPED };
        self.leave(receiver, part, Some(summarize(raw))).await
    }
}

impl MailRule {
    /// Reads a mail, and opens its attachments to at most `bytes_max` bytes. Returns the mail and the files that are read as data.
    async fn open(
        &self,
        raw: &Bytes,
        wanted: WantedData,
        bytes_max: usize,
    ) -> Result<(ReceivedMail, OpenedFile), String> {
        let mut mail = parse_mail(raw).await?;
        self.check(&mail)?;
        if self.attachments.is_none() && !mail.has_packed_files() {
            return Ok((mail, OpenedFile::default()));
        }
        let (names, mut unpacker) = (self.attachments.clone(), Unpacker::new(bytes_max));
        unpack::run_aside(move || {
            let Some(names) = names else {
                let unread = mail.open_attachments(&mut unpacker);
                return Ok((mail, OpenedFile { files: Vec::new(), unread }));
            };
            let opened = unpacker.open_matching(mail.list_files(), &wanted, &names);
            let opened = opened.map_err(|file| file.to_string())?;
            if opened.files.is_empty() {
                let others = opened.unread.iter().take(NAMED_MAX).map(|file| format!("; {file}"));
                return Err(
                    others.fold(format!("it has no attachment named {names}"), |why, other| why + &other)
                );
            }
            Ok((mail, opened))
        })
        .await
    }

    /// Checks that the source reads mails of this sender. The error says why not.
    fn check(&self, mail: &ReceivedMail) -> Result<(), String> {
        if !self.senders.is_empty() {
            if !self.senders.iter().any(|pattern| is_match(pattern, &mail.from)) {
                return Err("its sender is not one of `watch.senders`".to_owned());
            }
            if !mail.is_authenticated {
                return Err(
                    "its sender may be forged: the mail server does not say that it has passed DMARC"
                        .to_owned(),
                );
            }
        }
        Ok(())
    }
}

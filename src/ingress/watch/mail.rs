//! Watched mailboxes: stores a mail as one message, or its attachments like the files of a folder.

use bytes::Bytes;
use syncline_actors::blob::Blob;
use syncline_base::folder::{FileProgress, FileVersion, PART_MAX};
use syncline_base::wildcard::is_match;

use super::mime::{ReceivedMail, summarize};
use super::{OpenFile, StoredPart, UnreadablePart, WholeFile};
use crate::Ingress;
use crate::fate::FateCounts;
use crate::hooks::UNTYPED;
use crate::poll::PollError;
use crate::receiver::SourceReceiver;
use crate::source::MailRule;

/// Maximum bytes of a mail, unless the source has a `body_max`. Gmail and Microsoft 365 take about as much.
const MAIL_MAX: usize = 36 << 20;

impl Ingress {
    /// Collects the parts of a mail, and stores it after the last.
    pub(super) async fn store_mail(
        &self,
        receiver: &SourceReceiver,
        (rule, file): (&MailRule, &FileVersion),
        (open, content, is_last): (Option<OpenFile>, Vec<u8>, bool),
    ) -> Result<StoredPart, PollError> {
        let mut raw = if let Some(OpenFile::Whole(begun)) = open { begun } else { Vec::new() };
        raw.extend(content);
        let bytes_max = receiver.source.body_max.unwrap_or(MAIL_MAX);
        if file.size.max(raw.len() as u64) > bytes_max as u64 {
            let why = format!("it is longer than {bytes_max} bytes (`body_max` of the source)");
            return self.leave_mail(receiver, file, &raw, &why).await;
        }
        let mut stored =
            StoredPart { counts: FateCounts::default(), progress: FileProgress::Stored, line: 1, open: None };
        if !is_last {
            return Ok(StoredPart {
                progress: FileProgress::Reading,
                open: Some(OpenFile::Whole(raw)),
                ..stored
            });
        }
        let raw = Bytes::from(raw);
        let shared = raw.clone();
        // Decoding and hashing many megabytes would hold up other requests.
        let mail = tokio::task::spawn_blocking(move || ReceivedMail::parse(&shared)).await;
        let mail = mail.unwrap_or_else(|_panic| Err("it cannot be read".to_owned()));
        let mail = match mail.and_then(|mail| rule.check(&mail).map(|()| mail)) {
            Ok(mail) => mail,
            Err(why) => return self.leave_mail(receiver, file, &raw, &why).await,
        };
        let authenticated = if mail.is_authenticated { "true" } else { "false" };
        let headers =
            [("x-mail-id", &*mail.id), ("x-mail-from", &*mail.from), ("x-mail-authenticated", authenticated)];
        if rule.attachments.is_none() {
            let body = mail.data.to_json().into();
            let whole = WholeFile { name: &file.name, body, headers: &headers, files: &mail.attachments };
            self.store_document(receiver, whole, &mut stored.counts).await.map_err(PollError::Later)?;
        }
        for attachment in mail.attachments.iter().filter(|attachment| rule.reads(attachment)) {
            if receiver.source.reads_documents() {
                let name = attachment.reference.filename.as_deref().unwrap_or_default();
                let whole =
                    WholeFile { name, body: attachment.content.clone(), headers: &headers, files: &[] };
                self.store_document(receiver, whole, &mut stored.counts).await.map_err(PollError::Later)?;
            } else if !Box::pin(self.store_table(receiver, attachment, &mut stored.counts)).await? {
                stored.progress = FileProgress::Left;
            }
        }
        Ok(stored)
    }

    /// Stores the rows of an attachment. Returns false if it cannot be read as a whole.
    async fn store_table(
        &self,
        receiver: &SourceReceiver,
        attachment: &Blob,
        counts: &mut FateCounts,
    ) -> Result<bool, PollError> {
        let name = attachment.reference.filename.clone().unwrap_or_default();
        // The same id as the file would have in a folder.
        let file =
            FileVersion { name, id: attachment.reference.hash[..32].to_owned(), ..FileVersion::default() };
        let (mut rest, mut open, mut line) = (&attachment.content[..], None, 1);
        loop {
            let (part, later) = rest.split_at(rest.len().min(PART_MAX));
            let stored =
                self.store_rows(receiver, &file, (open, part.to_vec(), later.is_empty()), line).await?;
            counts.accepted += stored.counts.accepted;
            counts.duplicate += stored.counts.duplicate;
            counts.ignored += stored.counts.ignored;
            counts.quarantined += stored.counts.quarantined;
            counts.rejected += stored.counts.rejected;
            if stored.progress != FileProgress::Reading {
                return Ok(stored.progress == FileProgress::Stored);
            }
            (rest, open, line) = (later, stored.open, stored.line);
        }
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
        self.quarantine_with(receiver, part, Some(summarize(raw))).await?;
        let counts = FateCounts { quarantined: 1, ..FateCounts::default() };
        Ok(StoredPart { counts, progress: FileProgress::Left, line: 1, open: None })
    }
}

impl MailRule {
    /// Checks that a mail is one that the source reads. The error says why not.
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
        match &self.attachments {
            Some(names) if !mail.attachments.iter().any(|attachment| self.reads(attachment)) => {
                Err(format!("it has no attachment named {names}"))
            }
            _ => Ok(()),
        }
    }

    /// Returns true if an attachment is read as data.
    fn reads(&self, attachment: &Blob) -> bool {
        let name = attachment.reference.filename.as_deref().unwrap_or_default();
        self.attachments.as_ref().is_some_and(|names| is_match(names, &name.to_lowercase()))
    }
}

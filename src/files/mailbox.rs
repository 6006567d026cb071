//! Takes the mails of a mailbox one after the other, in parts, like the files of a folder.
//!
//! A mail is named by its UID, which means something only together with the mailbox's `UIDVALIDITY`. Both are in the cursor. If the server has
//! numbered its mails anew, nothing is moved, and reading begins again: the mails that are stored already are duplicates.

mod session;

use std::collections::BTreeMap;
use std::time::Duration;

use async_imap::imap_proto::{AttributeValue, MailboxDatum, Response, ResponseCode};
use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, STANDARD_NO_PAD};
use parking_lot::Mutex;
use sha2::{Digest as _, Sha256};
use syncline_base::folder::{
    FileProgress, FileVersion, FolderCursor, FolderPart, FolderRules, MailboxRules, PART_MAX,
};
use tokio::time::Instant;

use super::PlaceCall;
use super::location::MailSecurity;
use super::store::FileError;
use super::watch::TakeRequest;
use session::ImapSession;

/// The time for which an idle connection is kept.
const IDLE_MAX: Duration = Duration::from_mins(5);

/// Mails that are searched at once, so that no answer grows with the mailbox.
const SEARCH_MAX: u32 = 5000;

/// The idle connections, by server and credentials. A call takes its connection out, so one that is cancelled leaves none in the middle of an answer.
#[derive(Debug, Default)]
pub(crate) struct ImapSessions(Mutex<BTreeMap<[u8; 32], (ImapSession, Instant)>>);

impl ImapSessions {
    /// Returns the next part of the mails that the body of `call` asks for, a [`FolderPart`] in JSON.
    pub(crate) async fn take(
        &self,
        call: &PlaceCall<'_>,
        security: MailSecurity,
    ) -> Result<String, FileError> {
        let request = TakeRequest::parse(call.body)?;
        let Some(mailbox) = &request.rules.mailbox else {
            return Err(FileError::Invalid(
                "a mail server has no folders: write `mailbox: INBOX` in `watch`".to_owned(),
            ));
        };
        let place = format!("{} {:?} {}", call.location.address, mailbox.user, mailbox.name);
        let key = Sha256::new().chain_update(&place).chain_update(call.authorization.unwrap_or_default());
        let key: [u8; 32] = key.finalize().into();
        let mut kept = {
            let mut sessions = self.0.lock();
            sessions.retain(|_, (_, since)| since.elapsed() < IDLE_MAX);
            sessions.remove(&key).map(|(session, _)| session)
        };
        loop {
            let is_kept = kept.is_some();
            let mut session = match kept.take() {
                Some(session) => session,
                None => Box::pin(ImapSession::connect(call, security, mailbox.user.as_deref())).await?,
            };
            let taken = async {
                let mut open = OpenMailbox::select(&mut session, &request.rules, mailbox).await?;
                open.take(request.parse_cursor()).await
            };
            match Box::pin(taken).await {
                Ok(part) => {
                    self.0.lock().insert(key, (session, Instant::now()));
                    return serde_json::to_string(&part)
                        .map_err(|error| FileError::Failed(error.to_string()));
                }
                // A connection that was kept may have ended meanwhile.
                Err(FileError::Lost(_)) if is_kept => {}
                Err(error) => return Err(error),
            }
        }
    }
}

/// A mailbox that is selected in a session.
struct OpenMailbox<'m> {
    session: &'m mut ImapSession,
    rules: &'m FolderRules,
    mailbox: &'m MailboxRules,
    /// Identifies the mailbox and its numbering.
    tag: String,
    /// The number of its mails.
    mails: u32,
}

/// The answer to a request for a part of a mail.
enum FetchedMail {
    Part {
        size: u32,
        content: Vec<u8>,
    },
    /// Somebody else has removed the mail.
    Gone,
}

impl<'m> OpenMailbox<'m> {
    async fn select(
        session: &'m mut ImapSession,
        rules: &'m FolderRules,
        mailbox: &'m MailboxRules,
    ) -> Result<Self, FileError> {
        let (mut validity, mut mails, mut is_writable) = (None, 0, true);
        let flag = mailbox.flag.as_deref().unwrap_or("\\Deleted");
        let keeps =
            |known: &str| known.eq_ignore_ascii_case(flag) || (known == "\\*" && !flag.starts_with('\\'));
        let command = format!("SELECT {}", quote_name(&mailbox.name));
        let selected = session.run(&command, |response| match response {
            Response::MailboxData(MailboxDatum::Exists(count)) => mails = *count,
            Response::Data { outcome, .. } | Response::Done { outcome, .. } => match &outcome.code {
                Some(ResponseCode::UidValidity(number)) => validity = Some(*number),
                Some(ResponseCode::ReadOnly) => is_writable = false,
                Some(ResponseCode::PermanentFlags(all)) => {
                    is_writable &= all.iter().any(|known| keeps(known));
                }
                _ => {}
            },
            _ => {}
        });
        if let Err(why) = selected.await? {
            let name = &mailbox.name;
            return Err(FileError::Missing(format!(
                "the mailbox {name} cannot be opened ({why}): check `watch.mailbox`"
            )));
        }
        if !is_writable {
            return Err(FileError::Denied(format!(
                "the mailbox does not keep the flag {flag}, so its mails would be read for ever: ask for the right to change it, or choose another `flag`"
            )));
        }
        let validity =
            validity.ok_or_else(|| FileError::Invalid("the server does not number its mails".to_owned()))?;
        let tag = to_short_hash(&format!("{} {} {validity}", session.account(), mailbox.name));
        Ok(Self { session, rules, mailbox, tag, mails })
    }

    async fn take(&mut self, cursor: Option<FolderCursor>) -> Result<FolderPart, FileError> {
        let cursor = cursor.filter(|cursor| cursor.file.tag == self.tag);
        let mut after = 0;
        if let Some(cursor) = cursor
            && let Some(uid) = parse_uid(&cursor.file.name)
        {
            after = uid;
            match cursor.progress {
                FileProgress::Reading => {
                    if let Some(part) = self.read_part(uid, cursor.offset).await? {
                        return Ok(part);
                    }
                }
                FileProgress::Stored => self.put_away(uid).await?,
                FileProgress::Left => {}
            }
        }
        loop {
            let (next, waiting) = self.choose(after).await?;
            let Some(uid) = next else {
                return Ok(FolderPart { waiting: Some(waiting), ..FolderPart::default() });
            };
            if let Some(part) = self.read_part(uid, 0).await? {
                return Ok(FolderPart { waiting: Some(waiting), ..part });
            }
            after = uid;
        }
    }

    /// Returns the lowest UID above `after` of a mail without the flag for stored mails. Also returns how many mails without that flag
    /// the search has met, whatever their UID.
    async fn choose(&mut self, after: u32) -> Result<(Option<u32>, u64), FileError> {
        let unflagged = match self.mailbox.flag.as_deref() {
            None => String::new(),
            Some("\\Seen") => " UNSEEN".to_owned(),
            Some("\\Flagged") => " UNFLAGGED".to_owned(),
            Some(keyword) => format!(" UNKEYWORD {keyword}"),
        };
        let (mut first, mut next, mut waiting) = (1_u32, None::<u32>, 0_u64);
        while next.is_none() && first <= self.mails {
            let last = self.mails.min(first.saturating_add(SEARCH_MAX - 1));
            // Mails may have been removed since they were counted, and some servers refuse a number that no mail has.
            let end = if last == self.mails { "*".to_owned() } else { last.to_string() };
            let command = format!("UID SEARCH {first}:{end} UNDELETED{unflagged}");
            let searched = self.session.run(&command, |response| {
                if let Response::MailboxData(MailboxDatum::Search(uids)) = response {
                    waiting += uids.len() as u64;
                    next = uids.iter().copied().filter(|uid| *uid > after).chain(next).min();
                }
            });
            searched
                .await?
                .map_err(|why| FileError::Failed(format!("the mailbox cannot be searched: {why}")))?;
            let Some(following) = last.checked_add(1) else { break };
            first = following;
        }
        Ok((next, waiting))
    }

    /// Reads a part of a mail; `None` if the mail is gone.
    async fn read_part(&mut self, uid: u32, offset: u64) -> Result<Option<FolderPart>, FileError> {
        let (size, mut content, offset) = match self.fetch(uid, offset).await? {
            Some(FetchedMail::Gone) => return Ok(None),
            Some(FetchedMail::Part { size, content }) if !content.is_empty() => (size, content, offset),
            // The server does not hand it out. As an empty mail, it is shown to a person and stops no other.
            _ => (0, Vec::new(), 0),
        };
        // Exchange only estimates the size. So one more byte is asked for, which tells whether the mail ends here.
        let is_last = content.len() <= PART_MAX;
        content.truncate(PART_MAX);
        let (name, tag) = (format!("mail {uid}"), self.tag.clone());
        let id = to_short_hash(&format!("{tag} {uid}"));
        let file = FileVersion { name, size: size.into(), modified: 0, id, tag };
        Ok(Some(FolderPart {
            file: Some(file),
            offset,
            data: STANDARD.encode(content),
            is_last,
            waiting: None,
        }))
    }

    /// Fetches a part of a mail without marking it as read; `None` if the server refuses.
    async fn fetch(&mut self, uid: u32, offset: u64) -> Result<Option<FetchedMail>, FileError> {
        let mut found = FetchedMail::Gone;
        let command = format!("UID FETCH {uid} (UID RFC822.SIZE BODY.PEEK[]<{offset}.{}>)", PART_MAX + 1);
        let fetched = self.session.run(&command, |response| {
            let Response::Fetch(_, attributes) = response else { return };
            let (mut is_it, mut size, mut content) = (false, 0, None);
            for attribute in attributes {
                match attribute {
                    AttributeValue::Uid(number) => is_it = *number == uid,
                    AttributeValue::Rfc822Size(bytes) => size = *bytes,
                    AttributeValue::BodySection { data, .. } => {
                        content = Some(data.as_deref().unwrap_or_default());
                    }
                    _ => {}
                }
            }
            if let Some(content) = content.filter(|_| is_it) {
                found = FetchedMail::Part { size, content: content.to_vec() };
            }
        });
        Ok(fetched.await?.ok().map(|()| found))
    }

    /// Flags, moves or deletes a mail that is stored. Each step does nothing if the mail is gone.
    async fn put_away(&mut self, uid: u32) -> Result<(), FileError> {
        if let Some(flag) = &self.mailbox.flag {
            return self.change(&format!("UID STORE {uid} +FLAGS.SILENT ({flag})")).await;
        }
        if let Some(archive) = &self.rules.archive {
            let (archive, moves) = (quote_name(archive), self.session.offers("MOVE"));
            let command = format!("UID {} {uid} {archive}", if moves { "MOVE" } else { "COPY" });
            if self.session.run(&command, |_| {}).await?.is_err() {
                // If this is refused too, the next command says why.
                let _refused = self.session.run(&format!("CREATE {archive}"), |_| {}).await?;
                self.change(&command).await?;
            }
            if moves {
                return Ok(());
            }
        }
        self.change(&format!("UID STORE {uid} +FLAGS.SILENT (\\Deleted)")).await?;
        // A plain EXPUNGE would also remove the mails that a person has marked as deleted.
        if self.session.offers("UIDPLUS") {
            self.change(&format!("UID EXPUNGE {uid}")).await?;
        }
        Ok(())
    }

    async fn change(&mut self, command: &str) -> Result<(), FileError> {
        let mails = &mut self.mails;
        let changed = self.session.run(command, |response| match response {
            Response::Expunge(_) => *mails = mails.saturating_sub(1),
            Response::MailboxData(MailboxDatum::Exists(count)) => *mails = *count,
            _ => {}
        });
        changed.await?.map_err(|why| {
            FileError::Failed(format!("a stored mail cannot be moved, flagged or deleted: {why}"))
        })
    }
}

fn parse_uid(name: &str) -> Option<u32> {
    name.strip_prefix("mail ")?.parse().ok()
}

fn to_short_hash(text: &str) -> String {
    hex::encode(&Sha256::digest(text)[..16])
}

/// Quotes the name of a mailbox, in modified UTF-7 (RFC 3501, 5.1.3).
fn quote_name(name: &str) -> String {
    let is_plain = |letter: &char| matches!(letter, ' '..='~');
    let letters: Vec<char> = name.chars().collect();
    let encode = |run: &[char]| {
        let text: String = run.iter().collect();
        if run.iter().all(is_plain) {
            return text.replace('\\', "\\\\").replace('"', "\\\"").replace('&', "&-");
        }
        let bytes: Vec<u8> = text.encode_utf16().flat_map(u16::to_be_bytes).collect();
        format!("&{}-", STANDARD_NO_PAD.encode(bytes).replace('/', ","))
    };
    let encoded: String =
        letters.chunk_by(|one, other| is_plain(one) == is_plain(other)).map(encode).collect();
    format!("\"{encoded}\"")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_name_of_a_mailbox_is_encoded_and_cannot_add_a_command() {
        assert_eq!(quote_name("~peter/mail/台北/日本語"), "\"~peter/mail/&U,BTFw-/&ZeVnLIqe-\"");
        assert_eq!(quote_name("A&B \"x\"\r\n"), r#""A&-B \"x\"&AA0ACg-""#);
    }
}

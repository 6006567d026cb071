//! `watch:` of a source: a folder or a mailbox whose files or mails are its messages.

use std::time::Duration;

use syncline_base::folder::{FolderRules, MailboxRules};
use syncline_formats::BodyFormat;
use syncline_model::document::{Fields, Spanned};
use syncline_model::time::schedule::Schedule;

use super::preset::Preset;
use crate::identify::{IdPlaces, IdentifyRule};

/// The default time for which a file must be unchanged before it is read.
const SETTLED: Duration = Duration::from_secs(5);

/// The folder to which files go by default.
const ARCHIVE: &str = "archive";

/// The mailbox to which mails go by default.
const MAIL_ARCHIVE: &str = "Archive";

/// The `watch:` section of a source.
#[derive(Debug)]
pub struct WatchRule {
    /// The connector whose folder it is.
    pub connector: Spanned<String>,
    /// The path of the folder after the connector's address; empty for that itself.
    pub folder: String,
    /// The rules for which files are read, when, and where they go afterwards.
    pub rules: FolderRules,
    /// The schedule for scanning the folder.
    pub schedule: Schedule,
    /// Set if a mailbox is watched.
    pub mail: Option<MailRule>,
}

/// The rules for which mails of a mailbox are read, and how.
#[derive(Debug)]
pub struct MailRule {
    /// The names of the attachments that are read as data, in lower case; `None` if the mail itself is the message.
    pub attachments: Option<String>,
    /// The only senders whose mails are read, in lower case; `*` stands for any text. Empty for everyone.
    pub senders: Vec<String>,
}

impl WatchRule {
    /// Parses `watch:`. Mistakes are reported to the reader.
    pub(super) fn read(mut fields: Fields<'_>) -> Option<Self> {
        if let Some(mailbox) = fields.optional_text("mailbox") {
            return Self::read_mailbox(fields, mailbox.value);
        }
        let item = fields.item();
        let connector = fields.text("connector");
        let folder = fields.optional_text("folder");
        let files = fields.optional_text("files").map_or_else(|| "*".to_owned(), |files| files.value);
        let schedule = Schedule::read(&mut fields);
        let settled = fields.optional_duration("settled");
        let marker = fields.optional_text("marker");
        let order = fields.optional("order").and_then(|item| item.deserialize());
        let archive = fields.optional_text("archive");
        let deletes = fields.boolean("delete", false);
        fields.finish();
        let folder = match folder {
            Some(folder) if !folder.value.starts_with('/') || folder.value.contains(['?', '#', '{']) => {
                let message = format!("`{}` is not the path of a folder", folder.value);
                folder.refuse(item.reader(), message, "write e.g. `folder: /prices`");
                return None;
            }
            folder => folder.map_or_default(|folder| folder.value.trim_end_matches('/').to_owned()),
        };
        if let Some(archive) = &archive
            && (deletes
                || archive.value.is_empty()
                || archive.value.contains('/')
                || archive.value.starts_with('.'))
        {
            let message = "files go to one folder below this one, or are deleted";
            archive.refuse(item.reader(), message, "write e.g. `archive: done`, or only `delete: true`");
        }
        if let (Some(marker), Some(_)) = (&marker, &settled) {
            let message = "`marker` says when a file is complete, so `settled` has no meaning";
            marker.refuse(item.reader(), message, "delete one of them");
        }
        let archive = archive.map_or_else(|| ARCHIVE.to_owned(), |archive| archive.value);
        let settled = settled.map_or(SETTLED, |settled| settled.value);
        let rules = FolderRules {
            files,
            marker: marker.map(|marker| marker.value),
            settled_ms: u64::try_from(settled.as_millis()).unwrap_or(u64::MAX),
            archive: (!deletes).then_some(archive),
            is_hashed: false,
            order,
            mailbox: None,
        };
        Some(Self { connector: connector?, folder, rules, schedule: schedule?, mail: None })
    }

    fn read_mailbox(mut fields: Fields<'_>, name: String) -> Option<Self> {
        let item = fields.item();
        let connector = fields.text("connector");
        let user = fields.optional_text("user").map(|user| user.value);
        let attachments = fields.optional_text("files").map(|files| files.value.to_lowercase());
        let senders =
            fields.texts("senders").iter().map(|sender| sender.value.to_ascii_lowercase()).collect();
        let schedule = Schedule::read(&mut fields);
        let archive = fields.optional_text("archive").map(|archive| archive.value);
        let deletes = fields.boolean("delete", false);
        let flag = fields.optional_text("flag");
        fields.finish();
        if usize::from(archive.is_some()) + usize::from(deletes) + usize::from(flag.is_some()) > 1 {
            item.refuse(
                "a stored mail is moved, deleted or flagged",
                "keep one of `archive`, `delete` and `flag`",
            );
        }
        let archive =
            (!deletes && flag.is_none()).then(|| archive.unwrap_or_else(|| MAIL_ARCHIVE.to_owned()));
        if archive.as_ref().is_some_and(|archive| archive.is_empty() || archive.eq_ignore_ascii_case(&name)) {
            item.refuse("stored mails would stay in the mailbox", "name another one, e.g. `archive: Done`");
        }
        let flag = flag.map(|flag| match &*flag.value {
            "seen" => "\\Seen".to_owned(),
            "flagged" => "\\Flagged".to_owned(),
            keyword => {
                if keyword.is_empty()
                    || !keyword.chars().all(|letter| letter.is_ascii_alphanumeric() || "$_-".contains(letter))
                {
                    let fix = "write `seen`, `flagged`, or one word such as `Imported`";
                    flag.refuse(item.reader(), format!("`{keyword}` is not a flag"), fix);
                }
                keyword.to_owned()
            }
        });
        let mailbox = Some(MailboxRules { name, user, flag });
        let rules = FolderRules { archive, mailbox, ..FolderRules::default() };
        let mail = Some(MailRule { attachments, senders });
        Some(Self { connector: connector?, folder: String::new(), rules, schedule: schedule?, mail })
    }

    /// Returns true if each mail of a mailbox is one message.
    pub(super) fn reads_whole_mails(&self) -> bool {
        self.mail.as_ref().is_some_and(|mail| mail.attachments.is_none())
    }

    /// Returns the name of the operation that reads the folder. No file can define one of this name.
    pub fn operation(source: &str) -> String {
        format!("watch.{source}")
    }

    /// Describes which files are read, for people.
    pub fn describe(&self) -> String {
        match &self.rules.mailbox {
            Some(mailbox) => format!("{}:{}", self.connector.value, mailbox.name),
            None => format!("{}:{}/{}", self.connector.value, self.folder, self.rules.files),
        }
    }
}

/// Returns how files are read that are whole messages, like the body of a webhook.
pub(super) fn read_documents(top: &mut Fields<'_>, watch: Option<&WatchRule>) -> Option<Preset> {
    let mut preset = Preset::without_webhook();
    let is_mail = watch.is_some_and(WatchRule::reads_whole_mails);
    if let Some(item) = top.optional("format") {
        if is_mail {
            let fix = "say which attachments have it, e.g. `files: \"*.xml\"` in `watch`, or delete `format`";
            item.refuse("a mail has no `format`", fix);
        }
        preset.format = item.deserialize::<BodyFormat>()?.resolve_guides(&item)?;
    }
    match top.optional("identify") {
        Some(item) => preset.identify = item.deserialize()?,
        None if is_mail => preset.identify.id = IdPlaces::One("json:/id".to_owned()),
        None if preset.format.has_documents() => preset.identify = IdentifyRule::for_documents(),
        None => {}
    }
    preset.add_lists();
    Some(preset)
}

//! Sends mails by SMTP.
//!
//! A mail server cannot be asked whether it has a mail. So a repeated mail has the same `Message-ID` as the first, by which most mailboxes
//! recognise it, and an answer before the text is sent means that nothing was sent.

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use lettre::Message;
use lettre::message::header::{ContentTransferEncoding, ContentType};
use lettre::message::{Attachment, Body, Mailbox, MessageBuilder, MultiPart, SinglePart};
use lettre::transport::smtp::Error as SmtpError;
use lettre::transport::smtp::authentication::{Credentials, DEFAULT_MECHANISMS};
use lettre::transport::smtp::client::{AsyncSmtpConnection, TlsParameters};
use lettre::transport::smtp::commands::{Data, Mail, Rcpt};
use lettre::transport::smtp::extension::{ClientId, Extension, MailBodyParameter, MailParameter};
use serde::Deserialize;
use sha2::{Digest as _, Sha256};

use super::PlaceCall;
use super::credentials::PlaceCredentials;
use super::location::MailSecurity;
use super::store::FileError;

/// The timeout for connecting and for each answer.
const TIMEOUT: Duration = Duration::from_secs(30);

/// A mail, as the operation of a connector describes it.
#[derive(Debug, Deserialize)]
struct MailRequest {
    /// Equal for every attempt to send the same mail.
    key: String,
    from: String,
    #[serde(default)]
    to: MailAddresses,
    #[serde(default)]
    cc: MailAddresses,
    #[serde(default)]
    bcc: MailAddresses,
    #[serde(default)]
    reply_to: MailAddresses,
    #[serde(default)]
    subject: String,
    #[serde(default)]
    text: Option<String>,
    #[serde(default)]
    html: Option<String>,
    #[serde(default)]
    attachments: Vec<AttachedFile>,
}

/// One address, or a list.
#[derive(Debug, Default, Deserialize)]
#[serde(untagged)]
enum MailAddresses {
    #[default]
    None,
    One(String),
    Several(Vec<String>),
}

/// Adds an address to a mail.
type AddAddress = fn(MessageBuilder, Mailbox) -> MessageBuilder;

#[derive(Debug, Deserialize)]
struct AttachedFile {
    name: String,
    #[serde(rename = "type")]
    media_type: String,
    base64: String,
}

impl MailAddresses {
    fn parse(&self, what: &str) -> Result<Vec<Mailbox>, FileError> {
        let all = match self {
            Self::None => &[],
            Self::One(one) => std::slice::from_ref(one),
            Self::Several(all) => all.as_slice(),
        };
        all.iter().map(|text| parse_address(what, text)).collect()
    }
}

fn parse_address(what: &str, text: &str) -> Result<Mailbox, FileError> {
    // The address itself is data, which no error may contain.
    let wrong = |_error| {
        FileError::Invalid(format!("`{what}` has no address like `Anna Berger <anna@acme.example>`"))
    };
    text.trim().parse().map_err(wrong)
}

impl MailRequest {
    fn build(self) -> Result<Message, FileError> {
        let from = parse_address("from", &self.from)?;
        let hash = hex::encode(&Sha256::digest(&self.key)[..16]);
        let id = format!("<{hash}@{}>", from.email.domain());
        let mut builder = Message::builder().from(from).subject(self.subject).message_id(Some(id));
        let lists: [(&str, &MailAddresses, AddAddress); 4] = [
            ("to", &self.to, MessageBuilder::to),
            ("cc", &self.cc, MessageBuilder::cc),
            ("bcc", &self.bcc, MessageBuilder::bcc),
            ("reply_to", &self.reply_to, MessageBuilder::reply_to),
        ];
        for (what, addresses, add) in lists {
            builder = addresses.parse(what)?.into_iter().fold(builder, add);
        }
        let wrong =
            |error: lettre::error::Error| FileError::Invalid(format!("the mail is not complete: {error}"));
        let content = match (self.text, self.html) {
            (text, None) => PartOfMail::Single(SinglePart::plain(text.unwrap_or_default())),
            (None, Some(html)) => PartOfMail::Single(SinglePart::html(html)),
            (Some(text), Some(html)) => PartOfMail::Several(MultiPart::alternative_plain_html(text, html)),
        };
        if self.attachments.is_empty() {
            return match content {
                PartOfMail::Single(part) => builder.singlepart(part),
                PartOfMail::Several(parts) => builder.multipart(parts),
            }
            .map_err(wrong);
        }
        let mut mixed = match content {
            PartOfMail::Single(part) => MultiPart::mixed().singlepart(part),
            PartOfMail::Several(parts) => MultiPart::mixed().multipart(parts),
        };
        for file in self.attachments {
            mixed = mixed.singlepart(file.build()?);
        }
        builder.multipart(mixed).map_err(wrong)
    }
}

enum PartOfMail {
    Single(SinglePart),
    Several(MultiPart),
}

impl AttachedFile {
    fn build(self) -> Result<SinglePart, FileError> {
        let text: Vec<u8> = self.base64.bytes().filter(|byte| !byte.is_ascii_whitespace()).collect();
        let content = STANDARD.decode(text);
        let content =
            content.map_err(|_error| FileError::Invalid("an attachment is not Base64".to_owned()))?;
        let media_type = ContentType::parse(&self.media_type);
        let media_type = media_type.map_err(|_error| {
            FileError::Invalid(
                "the `type` of an attachment is no media type, e.g. `application/pdf`".to_owned(),
            )
        })?;
        // The library would send a file of plain letters as text, whose line breaks servers change or refuse.
        let body =
            Body::new_with_encoding(content, ContentTransferEncoding::Base64).unwrap_or_else(Body::new);
        Ok(Attachment::new(self.name).body(body, media_type))
    }
}

/// Sends the mail that the body of `call` describes. Returns its `Message-ID`.
pub(crate) async fn send(call: &PlaceCall<'_>, security: MailSecurity) -> Result<String, FileError> {
    let request: MailRequest = serde_json::from_slice(call.body).map_err(|error| {
        FileError::Invalid(format!("a mail server takes only mails, see `mail`: {error}"))
    })?;
    let mail = request.build()?;
    let id = mail.headers().get_raw("Message-ID").unwrap_or_default().to_owned();
    let mut connection = connect(call, security, &mail).await?;
    let sent = transmit(&mut connection, &mail).await;
    // The mail is with the server, or refused; a farewell that fails changes nothing.
    let _ = tokio::time::timeout(TIMEOUT, connection.quit()).await;
    sent.map(|()| serde_json::json!({"id": id}).to_string())
}

async fn connect(
    call: &PlaceCall<'_>,
    security: MailSecurity,
    mail: &Message,
) -> Result<AsyncSmtpConnection, FileError> {
    let (host, _) = call.location.server.clone().unwrap_or_default();
    let unsent = |error: SmtpError| FileError::Unsent(error.to_string());
    let tls = || TlsParameters::new_rustls(host.clone()).map_err(unsent);
    let domain = mail.envelope().from().map_or("localhost", |address| address.domain());
    let hello = ClientId::Domain(domain.to_owned());
    let at_once = if security == MailSecurity::Tls { Some(tls()?) } else { None };
    let connecting =
        AsyncSmtpConnection::connect_tokio1(call.addresses, Some(TIMEOUT), &hello, at_once, None);
    let mut connection = with_timeout(connecting).await?.map_err(unsent)?;
    if connection.can_starttls() {
        with_timeout(connection.starttls(tls()?, &hello)).await?.map_err(unsent)?;
    }
    let is_here = call.addresses.iter().all(|address| address.ip().is_loopback());
    if !connection.is_encrypted() && !is_here && security != MailSecurity::Optional {
        return Err(FileError::Unsent(
            "the server offers no encryption: use another port, e.g. `smtps://`, or set `insecure: true` knowing that others can read the mails".to_owned(),
        ));
    }
    if let PlaceCredentials::Password { user, password } = PlaceCredentials::of(call) {
        if !connection.is_encrypted() && !is_here {
            return Err(FileError::Unsent("a password is not sent without encryption".to_owned()));
        }
        let signed_in =
            with_timeout(connection.auth(DEFAULT_MECHANISMS, &Credentials::new(user, password))).await?;
        signed_in.map_err(|error| {
            if error.is_permanent() { FileError::Unauthorized(error.to_string()) } else { unsent(error) }
        })?;
    }
    Ok(connection)
}

/// Applies the timeout to a step that comes before the mail is sent.
async fn with_timeout<T>(work: impl Future<Output = T>) -> Result<T, FileError> {
    let result = tokio::time::timeout(TIMEOUT, work).await;
    result.map_err(|_elapsed| FileError::Unsent("the server does not answer".to_owned()))
}

async fn transmit(connection: &mut AsyncSmtpConnection, mail: &Message) -> Result<(), FileError> {
    let content = mail.formatted();
    let mut parameters = Vec::new();
    let mut addresses = mail.envelope().from().into_iter().chain(mail.envelope().to());
    if addresses.any(|address| !AsRef::<str>::as_ref(address).is_ascii()) {
        if !connection.server_info().supports_feature(Extension::SmtpUtfEight) {
            return Err(FileError::Invalid("the server takes only addresses of plain letters".to_owned()));
        }
        parameters.push(MailParameter::SmtpUtfEight);
    }
    if !content.is_ascii() {
        parameters.push(MailParameter::Body(MailBodyParameter::EightBitMime));
    }
    with_timeout(connection.command(Mail::new(mail.envelope().from().cloned(), parameters)))
        .await?
        .map_err(|error| to_file_error(&error))?;
    for address in mail.envelope().to() {
        with_timeout(connection.command(Rcpt::new(address.clone(), Vec::new())))
            .await?
            .map_err(|error| to_file_error(&error))?;
    }
    with_timeout(connection.command(Data)).await?.map_err(|error| to_file_error(&error))?;
    // From here on, the server may have the mail although no answer comes.
    let lost = |why: String| FileError::Lost(why);
    match tokio::time::timeout(TIMEOUT * 4, connection.message(&content)).await {
        Ok(Ok(_)) => Ok(()),
        Ok(Err(error)) if error.status().is_some() => Err(to_file_error(&error)),
        Ok(Err(error)) => Err(lost(error.to_string())),
        Err(_elapsed) => Err(lost("timed out".to_owned())),
    }
}

/// Explains why the server did not take the mail.
fn to_file_error(error: &SmtpError) -> FileError {
    let why = error.to_string();
    match error.status() {
        Some(_) if error.is_permanent() => FileError::Invalid(format!("the mail server refuses it: {why}")),
        Some(_) => FileError::Busy(format!("the mail server wants it later: {why}")),
        None => FileError::Unsent(why),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn build(request: serde_json::Value) -> Result<String, FileError> {
        let request: MailRequest = serde_json::from_value(request).unwrap();
        request.build().map(|mail| String::from_utf8(mail.formatted()).unwrap())
    }

    #[test]
    fn a_mail_has_the_same_id_at_every_attempt_and_all_its_parts() {
        let request = serde_json::json!({
            "key": "invoice:R-1:3.0", "from": "Acme <billing@acme.example>", "to": ["a@b.example", "Börje <c@d.example>"],
            "subject": "Rechnung für März", "text": "Hello", "html": "<p>Hello</p>",
            "attachments": [{"name": "R-1.csv", "type": "text/csv; charset=utf-8", "base64": "YSxi\n"}],
        });
        let mail = build(request.clone()).unwrap();
        for part in ["To: a@b.example, ", "text/plain", "text/html", "filename=\"R-1.csv\"", "YSxi"] {
            assert!(mail.contains(part), "{part}\n---\n{mail}");
        }
        let id = |mail: &str| mail.lines().find(|line| line.starts_with("Message-ID: ")).unwrap().to_owned();
        assert!(id(&mail).ends_with("@acme.example>"), "{}", id(&mail));
        assert_eq!(id(&mail), id(&build(request).unwrap()));
    }

    #[test]
    fn a_wrong_address_is_named_by_its_place_and_not_shown() {
        let error =
            build(serde_json::json!({"key": "k", "from": "a@b.example", "to": "canary"})).unwrap_err();
        assert!(matches!(&error, FileError::Invalid(why) if why.contains("`to`") && !why.contains("canary")));
        let nobody = build(serde_json::json!({"key": "k", "from": "a@b.example"})).unwrap_err();
        assert!(matches!(nobody, FileError::Invalid(_)), "{nobody:?}");
    }
}

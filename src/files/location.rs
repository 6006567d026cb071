//! The destination of a file or a mail: the address of a connector with the path of its operation.

use percent_encoding::percent_decode_str;
use url::Url;

use super::bucket::BucketService;

/// The schemes of all places. Each may be followed by a `+` and more.
const SCHEMES: [&str; 9] = ["file", "sftp", "smtp", "smtps", "imap", "imaps", "s3", "gs", "azure"];

/// The protocol of a folder or a server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Protocol {
    /// A folder of this machine.
    Folder,
    /// SFTP.
    Sftp,
    /// SMTP.
    Mail(MailSecurity),
    /// IMAP.
    Mailbox(MailSecurity),
    /// A bucket, over HTTP.
    Bucket(BucketService),
}

/// The encryption of the connection to a mail server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MailSecurity {
    /// TLS from the beginning.
    Tls,
    /// TLS after `STARTTLS`. Only this machine may do without.
    StartTls,
    /// TLS if the server offers it.
    Optional,
}

/// A folder, a file or a mail server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PlaceAddress {
    /// The protocol.
    pub protocol: Protocol,
    /// The whole address.
    pub address: String,
    /// Host and port; `None` for a folder of this machine, and for a bucket, whose server the HTTP client finds.
    pub server: Option<(String, u16)>,
    /// The path, decoded. That of SFTP begins in the home folder if it began with `/~/`.
    pub path: String,
}

impl PlaceAddress {
    /// Returns true for the address of a folder, an SFTP server, a bucket or a mail server.
    pub fn is_place(address: &str) -> bool {
        address.split_once([':', '+']).is_some_and(|(scheme, _)| SCHEMES.contains(&scheme))
    }

    /// Parses an address such as `sftp://files.example/in/a.csv`.
    ///
    /// # Errors
    /// The text explains the mistake. A part of the path that would lead out of its folder is refused, because it may come from a message.
    pub fn parse(address: &str) -> Result<Self, String> {
        let url = Url::parse(address).map_err(|error| format!("the address is not a URL: {error}"))?;
        let (protocol, port) = match url.scheme() {
            "file" => (Protocol::Folder, 0),
            "sftp" => (Protocol::Sftp, 22),
            "smtps" => (Protocol::Mail(MailSecurity::Tls), 465),
            "smtp" => (Protocol::Mail(MailSecurity::StartTls), 587),
            "smtp+optional" => (Protocol::Mail(MailSecurity::Optional), 25),
            "imaps" => (Protocol::Mailbox(MailSecurity::Tls), 993),
            "imap" => (Protocol::Mailbox(MailSecurity::StartTls), 143),
            "s3" | "s3+https" | "s3+http" => (Protocol::Bucket(BucketService::S3), 0),
            "gs" | "gs+https" | "gs+http" => (Protocol::Bucket(BucketService::Google), 0),
            "azure" | "azure+https" | "azure+http" => (Protocol::Bucket(BucketService::Azure), 0),
            other => return Err(format!("nothing is reached by `{other}`")),
        };
        let host = url.host_str().map(|host| host.trim_matches(['[', ']']).to_owned());
        let has_server = !matches!(protocol, Protocol::Folder | Protocol::Bucket(_));
        let server = has_server.then(|| host.unwrap_or_default());
        let server = server.map(|host| (host, url.port().unwrap_or(port)));
        // `Url` has resolved `..` already, so the text itself is read.
        let rest = address.split_once("://").map_or("", |(_, rest)| rest);
        let path = read_path(rest.find('/').map_or("", |place| &rest[place..]))?;
        Ok(Self { protocol, address: address.to_owned(), server, path })
    }
}

fn read_path(path: &str) -> Result<String, String> {
    let mut parts = Vec::new();
    for part in path.split('/').filter(|part| !part.is_empty()) {
        let part = percent_decode_str(part).decode_utf8().map_err(|_error| "the path is not UTF-8")?;
        if matches!(&*part, "." | "..") || part.contains(['/', '\\']) || part.chars().any(char::is_control) {
            return Err(
                "a part of the path is no name of a file or folder: it has a slash, or is `.` or `..`"
                    .to_owned(),
            );
        }
        parts.push(part.into_owned());
    }
    let is_home = parts.first().is_some_and(|part| part == "~");
    let joined = parts.get(usize::from(is_home)..).unwrap_or_default().join("/");
    Ok(if is_home && joined.is_empty() {
        ".".to_owned()
    } else if is_home {
        joined
    } else {
        format!("/{joined}")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn path(address: &str) -> Result<String, String> {
        PlaceAddress::parse(address).map(|location| location.path)
    }

    #[test]
    fn only_folders_and_servers_for_files_and_mails_are_places() {
        for place in
            ["file:///in/a.csv", "sftp://files.example/a", "smtps://mail.example", "smtp+optional://a"]
        {
            assert!(PlaceAddress::is_place(place), "{place}");
        }
        for other in ["https://a.example", "http://a.example", "amqp://broker/orders/new", "amqps://broker"] {
            assert!(!PlaceAddress::is_place(other), "{other}");
        }
    }

    #[test]
    fn an_address_names_server_and_path() {
        let location = PlaceAddress::parse("sftp://files.example:2222/out/R%C3%A9%201.csv").unwrap();
        assert_eq!(location.server, Some(("files.example".to_owned(), 2222)));
        assert_eq!(location.path, "/out/Ré 1.csv");
        assert_eq!(path("file:///var/spool/in").as_deref(), Ok("/var/spool/in"));
        assert_eq!(path("sftp://h/~/in").as_deref(), Ok("in"));
        assert_eq!(path("sftp://h/~").as_deref(), Ok("."));
        assert_eq!(path("sftp://h").as_deref(), Ok("/"));
        assert_eq!(PlaceAddress::parse("smtps://[::1]").unwrap().server, Some(("::1".to_owned(), 465)));
    }

    #[test]
    fn no_value_leads_out_of_its_folder() {
        for part in ["..", ".", "%2e%2e", "..%2Fetc", "a%2Fb", "a%5Cb", "a%00"] {
            assert!(path(&format!("file:///out/{part}/x.csv")).is_err(), "{part}");
        }
    }
}

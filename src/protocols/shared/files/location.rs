//! The destination of a file or a mail: the address of a connector with the path of its operation.

use percent_encoding::percent_decode_str;
use url::Url;

/// The encryption of the connection to a mail server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum MailSecurity {
    /// TLS from the beginning.
    Tls,
    /// TLS after `STARTTLS`. Only this machine may do without.
    StartTls,
    /// TLS if the server offers it.
    Optional,
}

/// A folder, a file or a mail server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct PlaceAddress {
    /// The whole address.
    pub(crate) address: String,
    /// The address, parsed.
    pub(crate) url: Url,
    /// The path, decoded. That of SFTP begins in the home folder if it began with `/~/`.
    pub(crate) path: String,
}

impl PlaceAddress {
    /// Parses an address such as `sftp://files.example/in/a.csv`.
    ///
    /// # Errors
    /// The text explains the mistake. A part of the path that would lead out of its folder is refused, because it may come from a message.
    pub(crate) fn parse(address: &str) -> Result<Self, String> {
        let url = Url::parse(address).map_err(|error| format!("the address is not a URL: {error}"))?;
        // `Url` has resolved `..` already, so the text itself is read.
        let rest = address.split_once("://").map_or("", |(_, rest)| rest);
        let path = read_path(rest.find('/').map_or("", |place| &rest[place..]))?;
        Ok(Self { address: address.to_owned(), url, path })
    }

    /// Returns the host and the port.
    pub(crate) fn name_server(&self, default_port: u16) -> (String, u16) {
        let host = self.url.host_str().unwrap_or_default().trim_matches(['[', ']']);
        (host.to_owned(), self.url.port().unwrap_or(default_port))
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
    fn an_address_names_server_and_path() {
        let location = PlaceAddress::parse("sftp://files.example:2222/out/R%C3%A9%201.csv").unwrap();
        assert_eq!(location.name_server(22), ("files.example".to_owned(), 2222));
        assert_eq!(location.path, "/out/Ré 1.csv");
        assert_eq!(path("file:///var/spool/in").as_deref(), Ok("/var/spool/in"));
        assert_eq!(path("sftp://h/~/in").as_deref(), Ok("in"));
        assert_eq!(path("sftp://h/~").as_deref(), Ok("."));
        assert_eq!(path("sftp://h").as_deref(), Ok("/"));
        assert_eq!(PlaceAddress::parse("smtps://[::1]").unwrap().name_server(465), ("::1".to_owned(), 465));
    }

    #[test]
    fn no_value_leads_out_of_its_folder() {
        for part in ["..", ".", "%2e%2e", "..%2Fetc", "a%2Fb", "a%5Cb", "a%00"] {
            assert!(path(&format!("file:///out/{part}/x.csv")).is_err(), "{part}");
        }
    }
}

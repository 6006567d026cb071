//! HTTP Digest authentication (RFC 7616): answers the server's challenge without sending the password.

use http::HeaderMap;
use http::header::{AUTHORIZATION, WWW_AUTHENTICATE};
use md5::{Digest as _, Md5};
use ring::digest::{SHA256, digest};
use secrecy::{ExposeSecret as _, SecretString};

use super::to_sensitive_header;
use crate::http::wire::WireRequest;

/// A server's Digest challenge.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct DigestChallenge {
    realm: String,
    nonce: String,
    opaque: Option<String>,
    uses_sha256: bool,
    /// True for the algorithms that end in `-sess`, which IIS asks for.
    uses_session: bool,
    has_quality: bool,
    /// Number of requests that it was answered for.
    count: u32,
}

impl DigestChallenge {
    /// Reads the challenge from the headers of a refusal. `None` if there is none that we can answer.
    pub(crate) fn read(headers: &HeaderMap) -> Option<Self> {
        let given = headers.get_all(WWW_AUTHENTICATE).iter().filter_map(|value| value.to_str().ok());
        let found: Vec<Self> = given.filter_map(Self::parse).collect();
        found.iter().find(|challenge| challenge.uses_sha256).or_else(|| found.first()).cloned()
    }

    fn parse(text: &str) -> Option<Self> {
        let (scheme, rest) = text.trim().split_once(' ')?;
        if !scheme.eq_ignore_ascii_case("digest") {
            return None;
        }
        let mut found = Self {
            realm: String::new(),
            nonce: String::new(),
            opaque: None,
            uses_sha256: false,
            uses_session: false,
            has_quality: false,
            count: 0,
        };
        for (name, value) in split_parameters(rest) {
            match name.to_ascii_lowercase().as_str() {
                "realm" => found.realm = value,
                "nonce" => found.nonce = value,
                "opaque" => found.opaque = Some(value),
                "algorithm" => {
                    (found.uses_sha256, found.uses_session) = match value.to_ascii_lowercase().as_str() {
                        "md5" => (false, false),
                        "md5-sess" => (false, true),
                        "sha-256" => (true, false),
                        "sha-256-sess" => (true, true),
                        _ => return None,
                    };
                }
                "qop" => found.has_quality = value.split(',').any(|word| word.trim() == "auth"),
                _ => {}
            }
        }
        // A session needs the client's nonce, which is sent only with `qop`.
        let is_usable = !found.nonce.is_empty() && (found.has_quality || !found.uses_session);
        is_usable.then_some(found)
    }

    fn hash(&self, text: &str) -> String {
        if self.uses_sha256 {
            hex::encode(digest(&SHA256, text.as_bytes()))
        } else {
            hex::encode(Md5::digest(text))
        }
    }

    /// Answers the challenge for one request. `cnonce` is a random text.
    pub(crate) fn sign(
        &mut self,
        (username, password): (&SecretString, &SecretString),
        request: &mut WireRequest,
        cnonce: &str,
    ) -> Result<(), String> {
        self.count += 1;
        let target =
            request.url.splitn(4, '/').nth(3).map_or_else(|| "/".to_owned(), |path| format!("/{path}"));
        let (username, count) = (username.expose_secret(), format!("{:08x}", self.count));
        let who = self.hash(&format!("{username}:{}:{}", self.realm, password.expose_secret()));
        let who = if self.uses_session { self.hash(&format!("{who}:{}:{cnonce}", self.nonce)) } else { who };
        let what = self.hash(&format!("{}:{target}", request.method));
        let response = if self.has_quality {
            self.hash(&format!("{who}:{}:{count}:{cnonce}:auth:{what}", self.nonce))
        } else {
            self.hash(&format!("{who}:{}:{what}", self.nonce))
        };
        let algorithm = if self.uses_sha256 { "SHA-256" } else { "MD5" };
        let suffix = if self.uses_session { "-sess" } else { "" };
        let quote = |text: &str| text.replace('\\', "\\\\").replace('"', "\\\"");
        let header = format!(
            "Digest username=\"{}\", realm=\"{}\", nonce=\"{}\", uri=\"{target}\", response=\"{response}\", algorithm={algorithm}{suffix}",
            quote(username),
            quote(&self.realm),
            quote(&self.nonce),
        );
        let quality = if self.has_quality {
            format!(", qop=auth, nc={count}, cnonce=\"{cnonce}\"")
        } else {
            String::new()
        };
        let opaque = self.opaque.as_ref().map(|opaque| format!(", opaque=\"{}\"", quote(opaque)));
        let header = [header, quality, opaque.unwrap_or_default()].concat();
        request
            .headers
            .insert(AUTHORIZATION, to_sensitive_header(&header).ok_or("the user name fits no header")?);
        Ok(())
    }
}

/// Splits `a="x, y", b=z` at the commas outside quotes.
fn split_parameters(text: &str) -> Vec<(String, String)> {
    let (mut parts, mut is_quoted, mut is_escaped) = (vec![String::new()], false, false);
    for letter in text.chars() {
        let last = parts.last_mut().expect("there is always one");
        match letter {
            _ if is_escaped => {
                last.push(letter);
                is_escaped = false;
            }
            '\\' if is_quoted => is_escaped = true,
            '"' => is_quoted = !is_quoted,
            ',' if !is_quoted => parts.push(String::new()),
            _ => last.push(letter),
        }
    }
    let pair = |part: &String| {
        let (name, value) = part.split_once('=')?;
        Some((name.trim().to_owned(), value.trim().to_owned()))
    };
    parts.iter().filter_map(pair).collect()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use http::{HeaderValue, Method};

    use super::*;

    #[test]
    fn questions_are_answered_as_in_the_standard() {
        // RFC 7616, 3.9.1.
        let ask = |algorithm: &str| {
            let text = format!(
                "Digest realm=\"http-auth@example.org\", qop=\"auth, auth-int\", algorithm={algorithm}, \
                 nonce=\"7ypf/xlj9XXwfDPEoM4URrv/xwf94BcCAzFZH4GiTo0v\", opaque=\"FQhe/qaU925kfnzjCev0ciny7QMkPqMAFRtzCUYo5tdS\""
            );
            (WWW_AUTHENTICATE, HeaderValue::from_str(&text).unwrap())
        };
        let answer = |headers: HeaderMap| {
            let mut request = WireRequest {
                connector: "x".into(),
                operation: "x".into(),
                method: Method::GET,
                url: "http://www.example.org/dir/index.html".to_owned(),
                headers: HeaderMap::new(),
                body: "".into(),
                timeout: Duration::ZERO,
                response_max: 0,
                allow_private: false,
                identity: None,
                blobs: None,
            };
            let mut challenge = DigestChallenge::read(&headers).unwrap();
            let secrets = (&"Mufasa".into(), &"Circle of Life".into());
            let cnonce = "f2/wE4q74E6zIJEtWaHKaf5wv/H5QzzpXusqGemxURZJ";
            challenge.sign(secrets, &mut request, cnonce).unwrap();
            request.headers[AUTHORIZATION].to_str().unwrap().to_owned()
        };
        let md5 = answer(HeaderMap::from_iter([ask("MD5")]));
        assert!(md5.contains("response=\"8ca523f5e9506fed4657c9700eebdbec\""), "{md5}");
        let session = answer(HeaderMap::from_iter([ask("MD5-sess")]));
        assert!(session.contains("\"e783283f46242139c486a698fec7211d\", algorithm=MD5-sess"), "{session}");
        let both: HeaderMap =
            [ask("MD5"), ask("SHA-256")].into_iter().fold(HeaderMap::new(), |mut all, (name, value)| {
                all.append(name, value);
                all
            });
        let sha256 = answer(both);
        let response = "response=\"753927fa0e85d155564e2e272a28d1802ca10daf4496794697cf8db5856cb6c1\"";
        assert!(sha256.contains(response) && sha256.contains("uri=\"/dir/index.html\""), "{sha256}");
        assert!(sha256.contains("nc=00000001") && sha256.contains("opaque=\"FQhe/"), "{sha256}");
    }

    #[test]
    fn a_question_that_we_cannot_answer_is_none() {
        let read = |text: &'static str| {
            DigestChallenge::read(&HeaderMap::from_iter([(WWW_AUTHENTICATE, HeaderValue::from_static(text))]))
        };
        for text in
            ["Basic realm=\"x\"", "Digest", "Digest realm=\"x\"", "Digest nonce=\"x\", algorithm=SHA-512-256"]
        {
            assert_eq!(read(text), None, "{text}");
        }
        assert!(
            read("digest nonce=\"a, b\", realm=\"\\\"x\\\"\"").is_some_and(|found| found.realm == "\"x\"")
        );
    }
}

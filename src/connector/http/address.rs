//! Checks whether an address may be called.

use reqwest::Url;

use super::wire::{Reach, classify_ip, is_local_name};

/// Parses a URL and applies the checks common to all addresses. Returns it, and true if it is on this machine. The error completes a sentence that
/// begins with the setting's name.
pub fn check_url(text: &str, allow_private: bool) -> Result<(Url, bool), String> {
    let url = Url::parse(text).map_err(|error| format!("is not a URL: {error}"))?;
    let shown = format!("{}://{}", url.scheme(), url.host_str().unwrap_or_default());
    if !url.username().is_empty() || url.password().is_some() {
        return Err("holds a user name or password: put them under `auth`".to_owned());
    }
    if url.query().is_some() || url.fragment().is_some() {
        return Err(format!("`{shown}` has a query or fragment: put them into operations"));
    }
    let host = url.host_str().unwrap_or_default();
    let reach = host.trim_matches(['[', ']']).parse().ok().map(classify_ip);
    if reach == Some(Reach::Private) && !allow_private {
        return Err(format!("`{shown}` is a private address: set `allow_private: true` if it is yours"));
    }
    let here = reach == Some(Reach::Loopback) || is_local_name(host);
    Ok((url, here))
}

/// Parses a URL and checks whether it may be called over HTTP. See [`check_url`].
pub fn check_address(text: &str, insecure: bool, allow_private: bool) -> Result<Url, String> {
    let (url, here) = check_url(text, allow_private)?;
    let shown = format!("{}://{}", url.scheme(), url.host_str().unwrap_or_default());
    match url.scheme() {
        "https" => Ok(url),
        "http" if here || insecure => Ok(url),
        "http" => Err(format!(
            "`{shown}` is plain HTTP: use https, or set `insecure: true` knowing that others can read it"
        )),
        _ => Err(format!("`{shown}` is neither https nor http")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_https_or_this_machine_and_nothing_private_unless_said() {
        let may = |text| check_address(text, false, false).is_ok();
        assert!(
            may("https://erp.example/api/") && may("http://127.0.0.1:7700/erp") && may("http://[::1]:80")
        );
        assert!(may("http://localhost:1"));
        for refused in [
            "http://erp.example",
            "https://10.0.0.8/api",
            "https://169.254.169.254/latest",
            "https://[::ffff:169.254.169.254]/",
            "https://2852039166/",
            "https://0x7f.1.evil.example@10.0.0.1/",
            "ftp://erp.example",
            "https://user:pw@erp.example",
            "https://erp.example?key=1",
            "erp.example",
        ] {
            assert!(!may(refused), "{refused}");
        }
        assert!(check_address("http://10.0.0.8", true, true).is_ok());
        assert!(check_address("http://10.0.0.8", false, true).is_err(), "private is not yet insecure");
    }
}

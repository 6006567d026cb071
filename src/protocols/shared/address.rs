//! The checks of addresses that several protocols share. Each error completes a sentence that begins with the setting's name.

use syncline_connector::http::address::check_url;
use syncline_connector::protocol::AddressPolicy;
use url::Url;

/// Returns true if an address has one of `schemes`, with or without an addition such as `+https`.
pub(crate) fn has_scheme(address: &str, schemes: &[&str]) -> bool {
    address.split_once([':', '+']).is_some_and(|(scheme, _)| schemes.contains(&scheme))
}

/// Checks an address that may name several servers with commas between them. `plain` is the scheme without encryption.
pub(crate) fn check_servers(text: &str, plain: &str, policy: AddressPolicy) -> Result<String, String> {
    let (scheme, servers) = text.trim_end_matches('/').split_once("://").unwrap_or_default();
    let servers: Vec<&str> = servers.split(',').map(str::trim).collect();
    for server in &servers {
        let (url, is_here) = check_url(&format!("{scheme}://{server}"), policy.allow_private)?;
        if server.contains('/') || url.host_str().is_none_or(str::is_empty) {
            return Err(format!("may only name servers: write `{scheme}://HOST:PORT,HOST:PORT`"));
        }
        if scheme == plain && !is_here && !policy.insecure {
            return Err(format!(
                "`{scheme}://{server}` is not encrypted: use {scheme}s, or set `insecure: true` knowing that others can read it"
            ));
        }
    }
    Ok(format!("{scheme}://{}", servers.join(",")))
}

/// Checks the address of a database.
pub(crate) fn check_database(text: &str, policy: AddressPolicy) -> Result<String, String> {
    let scheme = text.split([':', '+']).next().unwrap_or_default();
    let (url, _) = check_url(text, policy.allow_private)?;
    let database = url.path().trim_matches('/');
    if url.scheme() != scheme || !has_host(&url) || database.is_empty() || database.contains('/') {
        return Err(format!("does not have the form `{scheme}://HOST/DATABASE`"));
    }
    Ok(url.into())
}

/// Parses the address of a folder or of a server for files or mails.
pub(crate) fn check_place(text: &str, policy: AddressPolicy) -> Result<Url, String> {
    let scheme = text.split(':').next().unwrap_or_default();
    if !text[scheme.len()..].starts_with("://") {
        return Err(format!("needs `//` after `{scheme}:`"));
    }
    Ok(check_url(text, policy.allow_private)?.0)
}

/// Parses the address of a server for files or mails.
pub(crate) fn check_server(text: &str, policy: AddressPolicy) -> Result<Url, String> {
    Some(check_place(text, policy)?).filter(has_host).ok_or_else(|| "names no server".to_owned())
}

pub(crate) fn has_host(url: &Url) -> bool {
    url.host_str().is_some_and(|host| !host.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_server_of_an_address_is_checked() {
        let check = |text| check_servers(text, "kafka", AddressPolicy::default());
        assert_eq!(check("kafkas://a.example:1, [::1]:2/").unwrap(), "kafkas://a.example:1,[::1]:2");
        for refused in [
            "kafka://127.0.0.1:1,b.example:2",
            "kafkas://a.example,10.0.0.8",
            "natss://a.example/b.example",
            "natss://a.example,user:secret@b.example",
            "nats://",
        ] {
            assert!(check(refused).is_err(), "{refused}");
        }
    }
}

//! Writes `auth:` from an API's security schemes: `securitySchemes` of `OpenAPI` 3, `securityDefinitions` of Swagger 2.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use syncline_model::document::{YamlKey, YamlNode};

use super::schema::ApiSchemas;
use super::writer::{quote, to_name, write_comment, write_scalar};

/// Writes `auth:` for the first way to sign in that the description names and that a program can use. The first of `operations` says which
/// ways are accepted; the scopes are those of all.
pub(super) fn write_auth(
    root: &YamlNode,
    schemas: &ApiSchemas<'_>,
    connector: &str,
    operations: &[&YamlNode],
) -> String {
    let known = root.get("components").and_then(|parts| parts.get("securitySchemes"));
    let known =
        known.or_else(|| root.get("securityDefinitions")).and_then(YamlNode::as_map).unwrap_or_default();
    let accepted = operations.first().and_then(|one| one.get("security")).or_else(|| root.get("security"));
    let accepted: Vec<_> = accepted.and_then(YamlNode::as_list).unwrap_or_default().iter().collect();
    let is_accepted = |name: &str| accepted.is_empty() || accepted.iter().any(|one| one.get(name).is_some());
    let scopes = |name: &str| {
        let lists = operations
            .iter()
            .filter_map(|one| one.get("security").or_else(|| root.get("security"))?.as_list());
        let found = lists.filter_map(|ways| ways.iter().find_map(|one| one.get(name)?.as_list()));
        let scopes: BTreeSet<_> = found.flatten().filter_map(YamlNode::as_text).collect();
        Vec::from_iter(scopes).join(" ")
    };
    let prefix = connector.to_uppercase();
    let first = accepted.first().and_then(|one| one.as_map()).unwrap_or_default();
    if let Some(written) = write_keys(first, known, schemas, &prefix, &scopes) {
        return written;
    }
    let mut usable: Vec<_> = known.iter().filter(|(name, _)| is_accepted(&name.text)).collect();
    // A key in the address ends up in logs, so it comes last. An API that offers Basic beside another way often has no password to go with it.
    usable.sort_by_key(|(_, scheme)| {
        let text = |key: &str| schemas.resolve(scheme).get(key).and_then(YamlNode::as_text);
        (text("in") == Some("query"), text("scheme") == Some("basic"))
    });
    let written = usable
        .into_iter()
        .find_map(|(name, scheme)| write_scheme(schemas.resolve(scheme), &prefix, &scopes(&name.text)));
    match (written, known.is_empty()) {
        (Some(written), _) => format!("auth:\n{written}"),
        (None, true) => "auth: {scheme: none}   # the description names no way to sign in\n".to_owned(),
        (None, false) => {
            let names: Vec<_> = known.iter().map(|(name, _)| name.text.as_str()).collect();
            let why = format!("The description names {}: write how to sign in.", names.join(", "));
            format!("{}auth: {{scheme: none}}\n", write_comment("", &why))
        }
    }
}

/// Writes `auth:` for an API that wants several keys at once, or keys beside another scheme. `None` if it wants only one thing, or
/// something that a connector cannot send.
fn write_keys(
    wanted: &[(YamlKey, YamlNode)],
    known: &[(YamlKey, YamlNode)],
    schemas: &ApiSchemas<'_>,
    prefix: &str,
    scopes: &dyn Fn(&str) -> String,
) -> Option<String> {
    if wanted.len() < 2 {
        return None;
    }
    let (mut other, mut headers, mut query) = (None, String::new(), String::new());
    for (name, _) in wanted {
        let scheme = schemas.resolve(&known.iter().find(|(known, _)| known.text == name.text)?.1);
        let text = |key: &str| scheme.get(key).and_then(YamlNode::as_text);
        let lines = match (text("type"), text("in")) {
            (Some("apiKey"), Some("header")) => &mut headers,
            (Some("apiKey"), Some("query")) => &mut query,
            _ if other.is_some() => return None,
            _ => {
                other = Some(write_scheme(scheme, prefix, &scopes(&name.text))?);
                continue;
            }
        };
        let key = text("name")?;
        let variable = to_name(key).to_uppercase();
        let _ = writeln!(lines, "    {}: {{ref: \"env:{prefix}_{variable}\"}}", write_scalar(key));
    }
    let alone = if headers.is_empty() { "  scheme: none\n" } else { "  scheme: headers\n" };
    let mut written = format!("auth:\n{}", other.as_deref().unwrap_or(alone));
    for (key, lines) in [("headers", headers), ("query", query)] {
        if !lines.is_empty() {
            let _ = write!(written, "  {key}:\n{lines}");
        }
    }
    Some(written)
}

fn write_scheme(scheme: &YamlNode, prefix: &str, scopes: &str) -> Option<String> {
    let text = |key: &str| scheme.get(key).and_then(YamlNode::as_text);
    let secret = |name: &str| format!("{{ref: \"env:{prefix}_{name}\"}}");
    let kind = (text("type")?, text("scheme").map(str::to_lowercase));
    Some(match (kind.0, kind.1.as_deref()) {
        (word @ "basic", _) | ("http", Some(word @ ("basic" | "digest"))) => {
            let (username, password) = (secret("USERNAME"), secret("PASSWORD"));
            format!("  scheme: {word}\n  username: {username}\n  password: {password}\n")
        }
        ("http", Some("bearer")) => format!("  scheme: bearer\n  token: {}\n", secret("TOKEN")),
        ("apiKey", _) if text("x-amazon-apigateway-authtype") == Some("awsSigv4") => {
            let (access, own) = (secret("ACCESS_KEY"), secret("SECRET_KEY"));
            let place = "  # Write the region and the service of `base_url`, e.g. `dynamodb`.\n  region: us-east-1\n  service: execute-api\n";
            format!("  scheme: aws_sigv4\n  access_key: {access}\n  secret_key: {own}\n{place}")
        }
        ("apiKey", _) if text("in") == Some("header") => {
            let header = text("name")?;
            if header.eq_ignore_ascii_case("authorization") {
                let hint = "   # with what belongs before the key, e.g. `Bearer `";
                return Some(format!(
                    "  scheme: api_key\n  header: {header}\n  value: {}{hint}\n",
                    secret("KEY")
                ));
            }
            format!("  scheme: api_key\n  header: {}\n  value: {}\n", write_scalar(header), secret("KEY"))
        }
        ("apiKey", _) if text("in") == Some("query") => {
            format!("  scheme: none\n  query:\n    {}: {}\n", write_scalar(text("name")?), secret("KEY"))
        }
        ("oauth2", _) => return write_oauth(scheme, &secret, scopes),
        _ => return None,
    })
}

fn write_oauth(scheme: &YamlNode, secret: &dyn Fn(&str) -> String, scopes: &str) -> Option<String> {
    let flow = |name: &str, old: &str| {
        let is_old = scheme.get("flow").and_then(YamlNode::as_text) == Some(old);
        scheme.get("flows").and_then(|flows| flows.get(name)).or_else(|| is_old.then_some(scheme))
    };
    let url = |flow: &YamlNode, key: &str| flow.get(key).and_then(YamlNode::as_text).map(quote);
    let mut written = String::new();
    if let Some(flow) = flow("clientCredentials", "application") {
        let _ =
            write!(written, "  scheme: oauth2_client_credentials\n  token_url: {}\n", url(flow, "tokenUrl")?);
    } else {
        let flow = flow("authorizationCode", "accessCode")?;
        let (authorize, token) = (url(flow, "authorizationUrl")?, url(flow, "tokenUrl")?);
        written.push_str(&write_comment(
            "  ",
            "Many systems renew a sign-in only if `scope` also has `offline_access`: see the vendor's guide.",
        ));
        let redirect = "https://syncline.example.com/connect/callback";
        let _ = write!(
            written,
            "  scheme: oauth2_authorization_code\n  authorize_url: {authorize}\n  token_url: {token}\n  redirect_url: {redirect}   # where people reach a node\n  sealing_key: {{ref: \"env:SYNCLINE_SEALING_KEY\"}}\n"
        );
    }
    let (id, own) = (secret("CLIENT_ID"), secret("CLIENT_SECRET"));
    let _ = write!(written, "  client_id: {id}\n  client_secret: {own}\n");
    if !scopes.is_empty() {
        let _ = writeln!(written, "  scope: {}", quote(scopes));
    }
    Some(written)
}

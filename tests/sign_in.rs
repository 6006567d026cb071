//! Signing in to systems with the built program: `syncline connect`, a node that is killed at any moment, and
//! a third-party provider.
//!
//! `SIGN_IN_SEED=n` repeats the moments of the kills, and `SIGN_IN_KILLS=n` kills more often.

use std::net::SocketAddr;
use std::path::Path;
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::WebPkiClientVerifier;
use rustls::{RootCertStore, ServerConfig};
use serde_json::{Value, json};
use syncline::clock::SystemClock;
use syncline_lab::sandbox::{Sandbox, SandboxConfig};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::process::Command;

use super::authority::Authority;
use crate::support::net::{client, client_builder};
use crate::support::process::NodeProcess;
use crate::support::{PATIENCE, read_env_number, require_tool};

/// Kills of the node, for each kind of vendor.
const KILLS: u64 = 1;

const KEY: &str = "5d0f1c5b5b1e09b1c7c2d3e4f5a6b7c8d9e0f1a2b3c4d5e6f7a8b9c0d1e2f3a4";

/// A browser that follows redirects and keeps the cookies that the pages set.
#[derive(Debug, Default)]
pub(crate) struct Browser {
    pub(crate) cookies: Vec<String>,
}

impl Browser {
    /// Opens a page and returns the final URL, the status and the text.
    pub(crate) async fn open(&mut self, url: &str) -> (reqwest::Url, u16, String) {
        let browser = client_builder().redirect(reqwest::redirect::Policy::none()).build().unwrap();
        let mut url = reqwest::Url::parse(url).unwrap();
        loop {
            let request = browser.get(url.clone()).header("cookie", self.cookies.join("; "));
            let response = request.send().await.unwrap();
            for cookie in response.headers().get_all("set-cookie") {
                let pair = cookie.to_str().unwrap().split(';').next().unwrap().to_owned();
                let name = pair.split('=').next().unwrap().to_owned();
                self.cookies.retain(|known| known.split('=').next() != Some(&name));
                if !pair.ends_with('=') {
                    self.cookies.push(pair);
                }
            }
            let next = response.headers().get("location").filter(|_| response.status().is_redirection());
            if let Some(next) = next {
                url = url.join(next.to_str().unwrap()).unwrap();
                continue;
            }
            return (url, response.status().as_u16(), response.text().await.unwrap());
        }
    }
}

/// Follows the vendor's pages until the vendor sends the browser back to the node, and opens that too. Returns the last page.
async fn browse(url: &str, node: SocketAddr) -> (u16, String) {
    let (url, status, page) = Browser::default().open(url).await;
    assert_eq!(url.port(), Some(node.port()), "the vendor sent nobody back: {page}");
    (status, page)
}

/// Runs `syncline connect books` and opens the URL that it prints, as a person would.
async fn connect(node: &NodeProcess) {
    let mut command = node
        .command(&["connect", "books"])
        .into_async()
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(command.stdout.take().unwrap()).lines();
    let url = tokio::time::timeout(PATIENCE, lines.next_line()).await.unwrap().unwrap().expect("an address");
    let (status, page) = browse(&url, node.listen).await;
    assert!(status == 200 && page.contains("is connected. You can close this page."), "{status} {page}");
    let told = tokio::time::timeout(PATIENCE, lines.next_line()).await.unwrap().unwrap().unwrap();
    assert!(told.starts_with("books is connected."), "{told}");
    assert!(command.wait().await.unwrap().success());
    // The URL cannot be used a second time.
    let (status, page) = browse(&url, node.listen).await;
    assert!(status == 400 && page.contains("is not valid"), "{status} {page}");
}

async fn state(node: &NodeProcess, entity: &str) -> Option<(String, Value)> {
    let entity = node.ask(&format!("/v1/entities/{entity}")).await?;
    Some((entity["status"].as_str()?.to_owned(), entity["fields"].clone()))
}

/// Issues a bill until the node acknowledges it.
async fn issue(node: &NodeProcess, bill: &str) {
    let event = json!({"specversion": "1.0", "id": bill, "source": "/shop", "type": "bill.issued", "subject": format!("bill/{bill}"),
        "data": {"amount": "12.50"}});
    let http = client();
    loop {
        let request = http.post(format!("http://{}/v1/events", node.listen));
        let sent = request
            .header("content-type", "application/cloudevents+json")
            .body(event.to_string())
            .send()
            .await;
        if sent.is_ok_and(|answer| answer.status().is_success()) {
            return;
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

/// Writes the documentation's example, with another scope and shorter timeouts.
fn write_example(directory: &Path, scope: &str) {
    let from = Path::new(env!("CARGO_MANIFEST_DIR")).join("config/examples/books");
    for (part, more) in [
        ("connectors/books.yaml", "timeout: 2s\nretry: {base: 100ms, cap: 1s, within: 1h}\n"),
        ("processes/bill.yaml", ""),
    ] {
        let text = std::fs::read_to_string(from.join(part)).unwrap();
        let text = text.replace("scope: accounting", &format!("scope: {scope}")) + more;
        std::fs::create_dir_all(directory.join(part).parent().unwrap()).unwrap();
        std::fs::write(directory.join(part), text).unwrap();
    }
}

/// Describes a node with the integration in `directory` and its own address as the redirect URL.
fn build_node(directory: &Path) -> NodeProcess {
    let node = NodeProcess::new().config(directory).set(["auth.open=true"]);
    let back = node.url("/connect/callback");
    node.env("BOOKS_REDIRECT_URL", &back).env("SYNCLINE_SEALING_KEY", KEY)
}

async fn start_sandbox() -> Sandbox {
    Sandbox::start(SandboxConfig::local(Arc::new(SystemClock))).await.unwrap()
}

/// Waits until a bill is booked. If the connection was lost, a person signs in again; returns whether that was necessary.
async fn book(node: &NodeProcess, bill: &str) -> bool {
    let mut signed_in_again = false;
    let booked = async {
        loop {
            if state(node, &format!("bill/{bill}")).await.is_some_and(|(status, _)| status == "booked") {
                return;
            }
            if let Some((status, fields)) = state(node, "connection/books").await
                && status == "refused"
            {
                assert!(fields["trouble"].as_str().unwrap().contains("`syncline connect books`"), "{fields}");
                connect(node).await;
                signed_in_again = true;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    tokio::time::timeout(PATIENCE, booked)
        .await
        .unwrap_or_else(|_| panic!("{bill} is not booked: {}", node.log()));
    signed_in_again
}

#[tokio::test(flavor = "multi_thread")]
async fn a_connection_survives_a_node_that_is_killed_at_any_moment() {
    let seed = crate::support::choose_seed("SIGN_IN_SEED");
    let kills = read_env_number("SIGN_IN_KILLS", KILLS);
    let mut rng = StdRng::seed_from_u64(seed);
    // The second vendor revokes the old token at once, so a kill between its response and our write requires
    // a new sign-in.
    for scope in ["brief forgiving", "brief"] {
        let (sandbox, directory) = (start_sandbox().await, tempfile::tempdir().unwrap());
        write_example(directory.path(), scope);
        let node = build_node(directory.path()).env("BOOKS_URL", &sandbox.url("books")).start();
        issue(&node, "B-0").await;
        connect(&node).await;
        assert!(!book(&node, "B-0").await);
        for kill in 1..=kills {
            // The token has expired or will soon, so that each kill hits a renewal or comes close.
            tokio::time::sleep(Duration::from_millis(1_600)).await;
            issue(&node, &format!("B-{kill}")).await;
            tokio::time::sleep(Duration::from_micros(rng.random_range(0..40_000))).await;
            node.kill();
            node.spawn();
            node.until_ready().await;
            let again = book(&node, &format!("B-{kill}")).await;
            assert!(!again || scope == "brief", "SIGN_IN_SEED={seed}: kill {kill} lost the connection");
        }
        let booked = sandbox.list_records("books")["invoice"].len();
        assert_eq!(booked as u64, kills + 1, "SIGN_IN_SEED={seed}");
        assert!(sandbox.ledger().violations.is_empty());
        let log = node.log();
        for secret in ["refresh-", "access-", "sandbox-secret", KEY] {
            assert!(!log.contains(secret), "the log holds `{secret}`");
        }
        assert_eq!(node.terminate().await, Some(0));
    }
}

/// Installs the provider into `target`, once.
pub(crate) async fn install_provider() -> std::path::PathBuf {
    install_scripts("oidc", "oidc-provider").await
}

/// Copies the scripts in `tests/FOLDER` to `target`, and installs there once the packages that they use, one of which is `package`.
pub(crate) async fn install_scripts(folder: &str, package: &str) -> std::path::PathBuf {
    require_tool("node", "nodejs");
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let place = root.join("target").join(folder);
    std::fs::create_dir_all(&place).unwrap();
    // Several tests install into this folder, and one may already run its scripts.
    let turn = std::fs::File::create(place.join("install.lock")).unwrap();
    turn.lock().unwrap();
    for file in std::fs::read_dir(root.join("tests").join(folder)).unwrap() {
        let file = file.unwrap();
        if file.file_type().unwrap().is_file() {
            std::fs::copy(file.path(), place.join("copy")).unwrap();
            std::fs::rename(place.join("copy"), place.join(file.file_name())).unwrap();
        }
    }
    if place.join("node_modules").join(package).join("package.json").exists() {
        return place;
    }
    require_tool("npm", "npm");
    let mut npm = Command::new("npm");
    npm.args(["ci", "--ignore-scripts", "--no-audit", "--no-fund"]).current_dir(&place).stdout(Stdio::null());
    assert!(npm.status().await.unwrap().success(), "`npm ci` failed in {}", place.display());
    place
}

/// The example's connector, adapted to the provider, with an operation that returns the signed-in user.
const PROVIDER: &str = r#"
connector: books
title: The provider
owner: {team: finance-systems, escalate: "finance"}
base_url: {ref: "env:PROVIDER_URL"}
auth:
  scheme: oauth2_authorization_code
  authorize_url: /auth
  token_url: /token
  style: basic
  client_id: syncline
  client_secret: {ref: "env:PROVIDER_SECRET"}
  scope: openid offline_access
  authorize_parameters: {prompt: consent}
  redirect_url: {ref: "env:BOOKS_REDIRECT_URL"}
  sealing_key: {ref: "env:SYNCLINE_SEALING_KEY"}
retry: {base: 100ms, cap: 1s, within: 1h}
operations:
  save_invoice: {method: GET, path: /me, query: {number: input.number, amount: "string(input.amount)"}, idempotency: natural, outcomes: [{when: "status == 200", is: ok, result: {id: body.sub}}]}
"#;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full: tools"]
async fn a_sign_in_to_a_certified_provider_survives_the_rotation_of_refresh_tokens() {
    let place = install_provider().await;
    let directory = tempfile::tempdir().unwrap();
    write_example(directory.path(), "none");
    std::fs::write(directory.path().join("connectors/books.yaml"), PROVIDER).unwrap();
    // The provider has to know the node's address, and the node the provider's.
    let node = build_node(directory.path());
    let mut provider = Command::new("node")
        .arg("server.mjs")
        .arg(node.url("/connect/callback"))
        .current_dir(place)
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .kill_on_drop(true)
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(provider.stdout.take().unwrap()).lines();
    let url = lines.next_line().await.unwrap().expect("its address");
    let node = node.env("PROVIDER_URL", &url).env("PROVIDER_SECRET", "a secret with spaces & signs").start();
    connect(&node).await;
    for bill in ["B-1", "B-2", "B-3", "B-4"] {
        issue(&node, bill).await;
        assert!(!book(&node, bill).await, "one sign-in is enough");
        let (_, fields) = state(&node, &format!("bill/{bill}")).await.unwrap();
        assert_eq!(fields["id"], "anna", "the call was made as the person who signed in");
        // Its access tokens last three seconds.
        tokio::time::sleep(Duration::from_secs(3)).await;
        if bill == "B-2" {
            node.kill();
            node.spawn();
            node.until_ready().await;
        }
    }
    assert_eq!(node.terminate().await, Some(0));
    provider.start_kill().unwrap();
    let mut requests = Vec::new();
    while let Some(line) = lines.next_line().await.unwrap() {
        requests.push(line);
    }
    assert_eq!(requests[0], "issued authorization_code");
    assert!(
        requests.len() >= 4 && requests[1..].iter().all(|line| line == "issued refresh_token"),
        "{requests:?}"
    );
}

/// Starts a system that answers only to clients with a certificate of `authority`. Returns its port.
async fn serve_to_known(authority: &Authority) -> u16 {
    let own = authority.issue("localhost");
    let provider = Arc::new(syncline_base::trust::build_provider());
    let certificate = |pem: &str| CertificateDer::from_pem_slice(pem.as_bytes()).unwrap();
    let mut roots = RootCertStore::empty();
    roots.add(certificate(&authority.pem())).unwrap();
    let known =
        WebPkiClientVerifier::builder_with_provider(Arc::new(roots), provider.clone()).build().unwrap();
    let config = ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_client_cert_verifier(known)
        .with_single_cert(
            vec![certificate(&own.cert)],
            PrivateKeyDer::from_pem_slice(own.key.as_bytes()).unwrap(),
        )
        .unwrap();
    let acceptor = tokio_rustls::TlsAcceptor::from(Arc::new(config));
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    tokio::spawn(async move {
        loop {
            let (stream, _) = listener.accept().await.unwrap();
            let Ok(mut stream) = acceptor.accept(stream).await else { continue };
            let mut request = vec![0; 8_192];
            let mut read = 0;
            while !request[..read].ends_with(b"}") {
                match stream.read(&mut request[read..]).await {
                    Ok(0) | Err(_) => break,
                    Ok(more) => read += more,
                }
            }
            let body = r#"{"id":"77"}"#;
            let head =
                "HTTP/1.1 200 OK\r\ncontent-type: application/json\r\nconnection: close\r\ncontent-length";
            let _ = stream.write_all(format!("{head}: {}\r\n\r\n{body}", body.len()).as_bytes()).await;
            let _ = stream.shutdown().await;
        }
    });
    port
}

#[tokio::test(flavor = "multi_thread")]
async fn a_system_that_asks_for_a_certificate_gets_it() {
    let directory = tempfile::tempdir().unwrap();
    let authority = Authority::new("The bank");
    let files = authority.files("syncline");
    let port = serve_to_known(&authority).await;
    write_example(directory.path(), "none");
    let at = files.path().display();
    let connector = format!(
        "connector: books\nowner: {{team: finance-systems, escalate: finance}}\nbase_url: https://localhost:{port}\n\
         auth: {{scheme: none, client_certificate: {{certificate: {{ref: 'file:{at}/cert.pem'}}, key: {{ref: 'file:{at}/key.pem'}}}}}}\n\
         retry: {{base: 100ms, cap: 1s, within: 1h}}\n\
         operations:\n  save_invoice: {{method: PUT, path: /invoices, idempotency: natural, outcomes: [{{when: 'status == 200', is: ok, result: {{id: body.id}}}}]}}\n"
    );
    std::fs::write(directory.path().join("connectors/books.yaml"), connector).unwrap();
    let trusted = files.path().join("ca.pem").display().to_string();
    let node = build_node(directory.path()).env("SSL_CERT_FILE", &trusted).start();
    issue(&node, "B-1").await;
    assert!(!book(&node, "B-1").await);
    assert_eq!(state(&node, "bill/B-1").await.unwrap().1["id"], "77");
    assert_eq!(node.terminate().await, Some(0));
}

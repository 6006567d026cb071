//! Signed evidence: other programs confirm it, it obeys the rights, and it shows that a store's history was rewritten.

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use bytes::Bytes;
use syncline::api::{EvidenceManifest, EvidenceScope, Principal};
use syncline::clock::{Clock as _, SystemClock};
use syncline::node::Node;
use syncline_audit::{AuditKey, EvidenceWriter};

use super::{build_node, files, scan_event, send, start};
use crate::support::require_tool;

fn run(folder: &Path, script: &str) -> String {
    let ran = Command::new("sh").args(["-ec", script]).current_dir(folder).output().unwrap();
    assert!(ran.status.success(), "{script}: {ran:?}");
    String::from_utf8(ran.stdout).unwrap()
}

async fn scan(node: &Node, parcel: &str, places: &[&str]) {
    for place in places {
        assert_eq!(send(node, &format!("{parcel}-{place}"), &scan_event(parcel, place)).await, 200);
    }
}

async fn export(node: &Node, scope: EvidenceScope) -> Bytes {
    node.operate().export_evidence(&Principal::from("anna"), &scope).await.unwrap().content
}

async fn check(node: &Node, file: Option<&Bytes>) -> Vec<String> {
    node.operate().check_evidence(file.cloned()).await.unwrap().findings
}

fn select_since(since: &str) -> EvidenceScope {
    EvidenceScope::Period { since: since.to_owned(), until: None, process: None }
}

#[tokio::test]
#[ignore = "full: tools"]
async fn openssl_and_unzip_confirm_the_evidence_of_a_period() {
    require_tool("openssl", "openssl");
    require_tool("unzip", "unzip");
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    run(folder, "openssl genpkey -algorithm ed25519 -out key; openssl pkey -in key -pubout -out public");
    let node = build_node(folder, &files())
        .set(&[&format!("audit.key=file:{}/key", folder.display())])
        .start()
        .await;
    scan(&node, "P1", &["depot"]).await;
    scan(&node, "P2", &["depot"]).await;
    let before = SystemClock.now();
    while SystemClock.now() <= before {
        tokio::task::yield_now().await;
    }
    let since = SystemClock.now().to_string();
    scan(&node, "P1", &["<script>", "door"]).await;
    std::fs::write(folder.join("e.zip"), export(&node, select_since(&since)).await).unwrap();

    run(folder, "unzip e.zip; sha256sum --strict -c SHA256SUMS; cmp public public-key.pem");
    run(folder, "openssl pkeyutl -verify -pubin -inkey public -rawin -in SHA256SUMS -sigfile SHA256SUMS.sig");
    let fingerprint = node.operate().read_audit_status().await.unwrap().fingerprint;
    assert!(run(folder, "openssl pkey -pubin -in public -outform DER | sha256sum").starts_with(&fingerprint));
    assert_eq!(run(folder, "grep -o 'parcel/.*' entries.index"), "parcel/P1#2\nparcel/P1#3\n");
    let report = run(folder, "cat report.html");
    assert!(report.contains("&lt;script&gt;") && !report.contains("<script>"), "{report}");
    assert!(node.stop().await);
}

/// Returns the public half of the key that a node has made in `folder`, as PEM.
fn read_public_key(folder: &Path) -> String {
    AuditKey::from_pem(&run(folder, "cat audit-key.pem")).unwrap().to_public().to_pem()
}

#[tokio::test]
#[ignore = "full: tools"]
async fn openssl_reads_the_key_that_a_node_makes() {
    require_tool("openssl", "openssl");
    let folder = tempfile::tempdir().unwrap();
    let node = start(folder.path(), files()).await;
    export(&node, EvidenceScope::Heads).await;
    assert!(node.stop().await);
    assert_eq!(run(folder.path(), "openssl pkey -in audit-key.pem -pubout"), read_public_key(folder.path()));
}

#[tokio::test]
async fn evidence_has_no_record_that_the_rights_hide() {
    let (folder, mut files) = (tempfile::tempdir().unwrap(), files());
    let rule =
        r#"rights: [{name: vault, processes: [parcel], actions: [see], only: "!('vault' in record.seen)"}]"#;
    files.insert("rights/rights.yaml".to_owned(), rule.to_owned());
    let (node, anna) = (start(folder.path(), files).await, Principal::from("anna"));
    scan(&node, "P1", &["depot"]).await;
    scan(&node, "P2", &["vault"]).await;
    let limited = node.operate().as_seen_by(Some(&anna)).unwrap();
    for scope in [select_since("1h"), EvidenceScope::Heads] {
        std::fs::write(
            folder.path().join("e.zip"),
            limited.export_evidence(&anna, &scope).await.unwrap().content,
        )
        .unwrap();
        let text = run(
            folder.path(),
            "python3 -m zipfile -e e.zip e; find e -type f ! -name '*.sig' -exec cat {} +; rm -r e",
        );
        assert!(
            text.contains("parcel/P1") && !text.contains("parcel/P2") && text.contains("\"limited\": true")
        );
    }
    let hidden = limited.export_evidence(&anna, &EvidenceScope::Record("parcel/P2".to_owned())).await;
    assert_eq!(hidden.unwrap_err().to_string(), "there is no parcel/P2");
    assert!(limited.check_evidence(None).await.unwrap_err().to_string().contains("the rights hide"));
    assert!(node.stop().await);
}

#[tokio::test]
async fn a_history_that_was_rewritten_with_valid_hashes_is_found() {
    let (honest, forged) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let node = start(honest.path(), files()).await;
    scan(&node, "P1", &["depot", "van"]).await;
    scan(&node, "P2", &["depot"]).await;
    let heads = export(&node, EvidenceScope::Heads).await;
    scan(&node, "P1", &["door"]).await;
    assert_eq!(check(&node, Some(&heads)).await, [""; 0], "a history may grow");
    assert!(node.stop().await);

    std::fs::write(honest.path().join("public"), read_public_key(honest.path())).unwrap();
    let trust = format!("audit.trusted_keys=[\"{}/public\"]", honest.path().display());
    let node = build_node(forged.path(), &files()).set(&[&trust]).start().await;
    scan(&node, "P1", &["harbour", "van", "door"]).await;
    let mut findings = check(&node, Some(&heads)).await;
    findings.retain(|finding| finding.contains("parcel/"));
    let rewritten = "The history of parcel/P1 was rewritten in the store, at entry 2 or before";
    assert_eq!(findings, [rewritten, "Entry parcel/P2#1 is missing from the store"]);

    // Heads of an hour later that lack a record: it was added afterwards, with an earlier date.
    let at = SystemClock.now().plus(Duration::from_hours(1)).to_string();
    let key = AuditKey::from_pem(&run(forged.path(), "mkdir -p heads/node-1; cat audit-key.pem")).unwrap();
    let path = forged.path().join(format!("heads/node-1/{at}.zip"));
    let manifest = EvidenceManifest { at, ..EvidenceManifest::default() };
    std::fs::write(path, EvidenceWriter::default().sign(&manifest, &key).unwrap()).unwrap();
    assert!(check(&node, None).await.concat().contains("Entry parcel/P1#3 is dated"));
    assert!(node.stop().await);
}

#[tokio::test]
async fn only_the_retention_may_delete_signed_entries() {
    let folder = tempfile::tempdir().unwrap();
    let short = ["retention.records=2", "passivation.snapshot_after=2"];
    let node = build_node(folder.path(), &files()).set(&short).start().await;
    scan(&node, "P1", &["depot"]).await;
    let record = || EvidenceScope::Record("parcel/P1".to_owned());
    let early = export(&node, record()).await;
    scan(&node, "P1", &["a", "b", "c", "d", "e", "f", "g"]).await;
    let found = node.operate().check_evidence(Some(early.clone())).await.unwrap();
    assert_eq!((found.findings, found.skipped), (Vec::new(), 1));
    let late = export(&node, record()).await;
    assert_eq!(check(&node, Some(&late)).await, [""; 0]);
    std::fs::write(folder.path().join("e.zip"), late).unwrap();
    run(folder.path(), "python3 -m zipfile -e e.zip e; grep -c 'no longer has its entries' e/report.html");
    assert!(node.stop().await);

    let node = start(folder.path(), files()).await;
    assert_eq!(check(&node, Some(&early)).await, ["Entry parcel/P1#1 is missing from the store"]);
    assert!(node.stop().await);
}

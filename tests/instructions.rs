//! Counts the instructions per message. Unlike time, the count is the same on a busy machine, so a change
//! that makes the hot path a tenth longer fails here and not later in a load test.
//!
//! Signed webhooks of about 700 bytes pass through the whole node (HTTP, verification, schema, mapping, the
//! entity's actor, the embedded journal), one at a time, under callgrind. This uses the test build, so the
//! numbers show growth, not speed. The node's clock stands still (`tests/instructions/clock.c`), because its periodic tasks would add
//! instructions for every second that the machine takes.
//! A whole order of the packages is counted likewise, by `tests/instructions/order.py`.
//!
//! ```text
//! INSTRUCTIONS=write scripts/test full instructions   a new baseline, to be explained in the commit
//! ```

use std::io::Write as _;
use std::path::Path;
use std::process::Command;

use http::HeaderMap;
use syncline::clock::{Clock as _, SystemClock};
use syncline::ingress::preset::Presets;
use syncline::ingress::sign::Signer;
use syncline::ingress::verify;
use syncline::integration;
use syncline::node::Node;

use crate::support::node::NodeBuilder;

/// The variable that tells the process under callgrind how many messages to send.
const MESSAGES: &str = "SYNCLINE_COUNTED_MESSAGES";
/// The variable that tells it to watch no shapes.
const UNWATCHED: &str = "SYNCLINE_COUNTED_UNWATCHED";
const SECRET: &str = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";
/// The maximum growth over the baseline, as a fraction of it.
const GROWTH_MAX: f64 = 0.10;
/// The message counts of the two runs. Only the difference is used, because starting a node costs as much as
/// 300 messages, and varies.
const FEW: u64 = 40;
const MANY: u64 = 840;

fn count_for_message(is_watched: bool) -> u64 {
    (count_instructions(MANY, is_watched) - count_instructions(FEW, is_watched)) / (MANY - FEW)
}

/// Counts the instructions of a process that starts a node and sends it `messages`.
fn count_instructions(messages: u64, is_watched: bool) -> u64 {
    let program = std::env::current_exe().expect("a running program has a file");
    let directory = tempfile::tempdir().expect("a directory");
    let clock = directory.path().join("clock.so");
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/instructions/clock.c");
    let built = Command::new("cc").args(["-shared", "-fPIC", "-o"]).args([&clock, &source]).status();
    assert!(built.expect("the C compiler starts").success());
    let output = Command::new("valgrind")
        .env("LD_PRELOAD", clock)
        .args([
            "--tool=callgrind",
            &format!("--callgrind-out-file={}", directory.path().join("out").display()),
        ])
        .arg(program)
        .args(["--exact", "instructions::a_node_takes_messages_and_ends", "--ignored", "--nocapture"])
        .env(MESSAGES, messages.to_string())
        .envs((!is_watched).then_some((UNWATCHED, "1")))
        .output()
        .expect("valgrind starts");
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{said}\n{}", String::from_utf8_lossy(&output.stdout));
    let collected = said.lines().find_map(|line| line.split_once("Collected : "));
    collected
        .and_then(|(_, count)| count.trim().parse().ok())
        .unwrap_or_else(|| panic!("no count in:\n{said}"))
}

fn rustc() -> String {
    let output = Command::new("rustc").arg("--version").output().expect("rustc is there, it built this");
    String::from_utf8_lossy(&output.stdout).trim().to_owned()
}

#[test]
#[ignore = "full: instructions"]
fn a_message_takes_no_more_instructions_than_the_baseline() {
    compare_with_baseline("a message", "instructions.baseline", || count_for_message(true));
}

#[test]
#[ignore = "full: instructions"]
fn watching_shapes_takes_at_most_3_percent_of_a_message() {
    let (watched, unwatched) = (count_for_message(true), count_for_message(false));
    writeln!(
        std::io::stderr(),
        "{watched} instructions for a message, and {unwatched} with `may_change: all`"
    )
    .unwrap();
    assert!(unwatched < watched && (watched - unwatched) * 100 <= watched * 3, "{watched} and {unwatched}");
}

#[test]
#[ignore = "full: instructions"]
fn an_order_takes_no_more_instructions_than_the_baseline() {
    compare_with_baseline("an order", "instructions-order.baseline", || {
        let output = Command::new("python3")
            .args(["-B", "-m", "tests.instructions.order", env!("CARGO_BIN_EXE_syncline")])
            .current_dir(env!("CARGO_MANIFEST_DIR"))
            .output()
            .expect("Python starts");
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8_lossy(&output.stdout).trim().parse().expect("it prints a number")
    });
}

fn compare_with_baseline(what: &str, file: &str, count: fn() -> u64) {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests").join(file);
    Command::new("valgrind").arg("--version").output().expect("valgrind must be installed");
    let each = count();
    if std::env::var("INSTRUCTIONS").is_ok_and(|wish| wish == "write") {
        std::fs::write(&file, format!("{each} {}\n", rustc())).expect("it can be written");
    }
    let kept = std::fs::read_to_string(&file).expect("there is a baseline");
    let (baseline, compiler) = kept.trim().split_once(' ').expect("a number and a compiler");
    assert_eq!(compiler, rustc(), "the baseline is of another compiler: INSTRUCTIONS=write makes a new one");
    let baseline: u64 = baseline.parse().expect("a number");
    #[expect(clippy::cast_precision_loss, reason = "instructions of a message are far below 2^52")]
    let growth = each as f64 / baseline as f64 - 1.0;
    eprintln!("{each} instructions for {what}, {:+.1} % of the baseline {baseline}", growth * 100.0);
    assert!(
        growth <= GROWTH_MAX,
        "{what} takes {each} instructions, {:.1} % more than the {baseline} of {}: find out why, or say why in a new baseline",
        growth * 100.0,
        file.display()
    );
}

/// The workload that runs under callgrind.
#[test]
#[ignore = "it is started by the test above"]
fn a_node_takes_messages_and_ends() {
    let messages: u64 =
        std::env::var(MESSAGES).expect("the test above says how many").parse().expect("a number");
    let directory = tempfile::tempdir().expect("a directory");
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    runtime.block_on(async {
        let node = start(directory.path()).await;
        let address = node.address();
        tokio::task::spawn_blocking(move || send(address, messages)).await.expect("all are taken");
        // A graceful stop needs timers.
        std::mem::forget(node);
    });
    std::mem::forget(runtime);
}

async fn start(directory: &Path) -> Node {
    let mut files =
        integration::read_files(&Path::new(env!("CARGO_MANIFEST_DIR")).join("benches/load")).unwrap();
    if std::env::var_os(UNWATCHED).is_some() {
        files.get_mut("sources/load.yaml").expect("it has that source").push_str("\nmay_change: all\n");
    }
    // Callgrind is slow: keep leases from expiring and entities from being put to rest.
    let patience = ["journal.lease.ttl=10m", "journal.lease.give_up=9m", "passivation.rest=5m"];
    NodeBuilder::new(directory, &files).set(&patience).env("SYNCLINE_LOAD_SECRET", SECRET).start().await
}

/// Sends messages one after the other on one connection, to twenty entities in turn.
fn send(address: std::net::SocketAddr, messages: u64) {
    use std::io::Read as _;
    let mut stream = std::net::TcpStream::connect(address).expect("the node listens");
    stream.set_nodelay(true).expect("it can be set");
    let mut answer = [0; 4096];
    let presets = Presets::builtin();
    let description = &presets.get("standard-webhooks").expect("it is part of the program").verify;
    let signer = Signer::compile(description, vec![verify::Secret::new("current", SECRET)]).expect("it fits");
    for number in 0..messages {
        stream.write_all(&request(&signer, number)).expect("the node reads");
        let length = stream.read(&mut answer).expect("the node answers");
        let answer = String::from_utf8_lossy(&answer[..length]);
        assert!(answer.starts_with("HTTP/1.1 200"), "message {number}: {answer}");
    }
}

/// Returns a request signed as the source's preset requires.
fn request(signer: &Signer, number: u64) -> Vec<u8> {
    let body = format!(
        r#"{{"type":"opportunity.confirmed","timestamp":"2026-01-01T00:00:00Z","schema_version":1,"data":{{"Id":"006{number:012}",
"OrderNumber__c":"LOAD-{:07}","AccountId":"001000000000042","CurrencyIsoCode":"EUR","Amount":"129.90","ContactEmail__c":"a@b.example",
"RequestedDate__c":"2026-01-31","BillingAddress":{{"street":"Main Street 1","city":"Town","postalCode":"12345","countryCode":"DE"}},
"ShippingAddress":{{"street":"Main Street 1","city":"Town","postalCode":"12345","countryCode":"DE"}},
"OpportunityLineItems":[{{"ProductCode":"SKU-1","Quantity":1,"UnitPrice":"129.90","TaxClass__c":"P0000000"}}]}}}}"#,
        number % 20
    );
    let mut headers = HeaderMap::new();
    headers.insert("webhook-id", format!("count-{number}").parse().expect("it is a header"));
    let unsigned = verify::RawRequest {
        method: "POST",
        url: "/hooks/load",
        host: "",
        headers: &headers,
        body: body.as_bytes(),
    };
    let signed = signer.sign(&unsigned, SystemClock.now().0).expect("it can be signed");
    headers.extend(signed.headers);
    let mut request = format!(
        "POST /hooks/load HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json\r\ncontent-length: {}\r\n",
        body.len()
    );
    for (name, value) in &headers {
        request.extend([name.as_str(), ": ", value.to_str().expect("it is text"), "\r\n"]);
    }
    format!("{request}\r\n{body}").into_bytes()
}

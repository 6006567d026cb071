//! An operator at the command line, with a node and the simulated systems: an order is sent, inspected, held
//! and released.

use std::io::{BufRead as _, BufReader};
use std::path::Path;
use std::process::{Child, Command, Output, Stdio};
use std::sync::Arc;
use std::time::Duration;

use serde_json::Value;
use syncline::clock::{Clock as _, SystemClock};
use syncline::sandbox::opportunity::{Opportunity, OpportunityVariant};
use syncline::sandbox::{FaultPlan, RetryAfter, Sandbox, SandboxConfig, VendorFault, supplier};

const SECRET: &str = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// Builds a command that runs in the project's directory, without `SYNCLINE_*` variables.
fn syncline(words: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_syncline"));
    command.current_dir(root()).args(words).stdin(Stdio::null());
    for (name, _) in std::env::vars().filter(|(name, _)| name.starts_with("SYNCLINE_")) {
        command.env_remove(name);
    }
    command
}

/// A command's exit code and output.
struct CommandOutput {
    code: i32,
    out: String,
    err: String,
}

impl CommandOutput {
    fn json(&self) -> Value {
        serde_json::from_str(&self.out).unwrap_or_else(|error| panic!("{error}: {}", self.out))
    }
}

fn say(command: &mut Command) -> CommandOutput {
    let Output { status, stdout, stderr } = command.output().unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    CommandOutput { code: status.code().unwrap(), out: text(stdout), err: text(stderr) }
}

/// Tokens of two people, by the names of their variables.
const PEOPLE: [(&str, &str); 2] = [("ANNA", "the-token-of-anna-1"), ("BORIS", "the-token-of-boris-2")];

const PATIENCE: Duration = Duration::from_mins(1);

struct Runner {
    child: Child,
    node: String,
    _directory: tempfile::TempDir,
}

impl Drop for Runner {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

impl Runner {
    /// Starts a node over a sandbox and waits until it logs its address or exits.
    fn start(sandbox: &Sandbox, more: &[&str]) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let data = format!("node.data_dir={}", directory.path().display());
        let mut command = syncline(&[
            "run",
            "--set",
            "http.listen=127.0.0.1:0",
            "--set",
            "log.format=json",
            "--set",
            &data,
        ]);
        command.args(more).env("SYNCLINE_CRM_SECRET", SECRET).env("SYNCLINE_WAREHOUSE_SECRET", SECRET);
        command.env("SYNCLINE_SOURCING_SECRET", SECRET).envs(PEOPLE);
        for system in Sandbox::systems() {
            command.env(format!("SYNCLINE_{}_URL", system.to_uppercase()), sandbox.url(system));
        }
        let mut child = command
            .env("OPS", "t0ken-of-sixteen-letters")
            .stdout(Stdio::null())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        let mut lines = BufReader::new(child.stderr.take().unwrap()).lines();
        let address = lines.find_map(|line| {
            let line: Value = serde_json::from_str(&line.unwrap()).ok()?;
            Some(line["address"].as_str()?.to_owned())
        });
        // Keep draining the log, or the node would block on it.
        std::thread::spawn(move || lines.for_each(drop));
        Self { child, node: format!("http://{}", address.unwrap()), _directory: directory }
    }

    fn ask(&self, words: &[&str]) -> CommandOutput {
        say(syncline(words)
            .env("SYNCLINE_NODE", &self.node)
            .env("SYNCLINE_CRM_SECRET", SECRET)
            .envs(PEOPLE)
            .env("OPS", "t0ken-of-sixteen-letters"))
    }

    fn json(&self, words: &[&str]) -> Value {
        let said = self.ask(&[words, &["-o", "json"]].concat());
        assert_eq!(said.code, 0, "{words:?}: {}", said.err);
        said.json()
    }

    /// Polls until the order is in `state`.
    fn until(&self, order: &str, state: &str) -> Value {
        let began = tokio::time::Instant::now();
        loop {
            let said = self.ask(&["entity", "get", order, "-o", "json"]);
            if said.code == 0 && said.json()["status"] == state {
                return said.json();
            }
            assert!(began.elapsed() < PATIENCE, "{order} does not come to {state}: {}{}", said.out, said.err);
            std::thread::sleep(Duration::from_millis(20));
        }
    }

    fn signal(&self, name: &str) {
        let id = self.child.id().to_string();
        assert!(
            std::process::Command::new("sh")
                .args(["-c", &format!("kill {name} {id}")])
                .status()
                .unwrap()
                .success()
        );
    }
}

async fn sandbox() -> Sandbox {
    let mut config = SandboxConfig::local(Arc::new(SystemClock));
    config.secrets = ["warehouse", "sourcing"].map(|source| (source.to_owned(), SECRET.into())).into();
    Sandbox::start(config).await.unwrap()
}

fn body(number: u64, variant: OpportunityVariant) -> tempfile::NamedTempFile {
    let file = tempfile::NamedTempFile::new().unwrap();
    let body = Opportunity::new(number, variant).confirmation_body(SystemClock.now());
    std::fs::write(file.path(), body.to_string()).unwrap();
    file
}

#[tokio::test(flavor = "multi_thread")]
async fn an_order_is_sent_inspected_held_and_released() {
    let sandbox = sandbox().await;
    let node = Runner::start(&sandbox, &[]);
    sandbox.set_target(&node.node).unwrap();
    let file = body(1, OpportunityVariant::Normal);
    let send = [
        "webhook",
        "send",
        "--source",
        "crm",
        "--body",
        file.path().to_str().unwrap(),
        "--id",
        "m1",
        "--count",
        "2",
    ];
    let sent = node.ask(&send);
    assert_eq!((sent.code, sent.out.matches("200 OK").count()), (0, 2), "{}{}", sent.out, sent.err);
    let order = node.until("order/SO-000001", "invoiced");
    assert_eq!(order["fields"]["invoice_number"], "INV70001");
    let timeline = node.json(&["entity", "timeline", "order/SO-000001"]);
    let confirmed = |entry: &&Value| entry["name"] == "order.confirmed";
    assert_eq!(
        timeline["items"].as_array().unwrap().iter().filter(confirmed).count(),
        1,
        "the second is a duplicate"
    );
    let shown = node.ask(&["entity", "timeline", "order/SO-000001"]).out;
    assert!(
        shown.contains("create_sales_order: erp.create_sales_order") && shown.contains("invoice.issued"),
        "{shown}"
    );
    assert_eq!(node.json(&["entity", "list", "order"])["items"][0]["id"], "order/SO-000001");
    // The order is found by its key and by its opportunity. Its flow also finds its customer and its invoice.
    let all = "customer/ACC-0001\ninvoice/INV70001\norder/SO-000001";
    for (words, told) in [
        (&["SO-000001"][..], "order/SO-000001"),
        (&["006SO000000001"], "order/SO-000001"),
        (&["order/SO-000001"], all),
        (&["--correlation", "order/SO-000001"], all),
    ] {
        let found = node.ask(&[&["search"], words].concat());
        let ids: Vec<_> = found.out.split_whitespace().filter(|word| word.contains('/')).collect();
        assert_eq!((found.code, ids.join("\n").as_str()), (0, told), "{words:?}: {}", found.err);
    }
    let unknown = node.ask(&["entity", "get", "order/none"]);
    assert!(unknown.code == 1 && unknown.err.contains("there is no order/none"), "{}", unknown.err);

    let example = root().join("config/examples/opportunity.confirmed.json");
    let send = ["webhook", "send", "--source", "crm", "--body", example.to_str().unwrap()];
    assert_eq!(node.ask(&send).code, 0);
    node.until("order/SO-EXAMPLE-1", "invoiced"); // as the README says

    let file = body(2, OpportunityVariant::MissingTaxClass);
    assert_eq!(
        node.ask(&["webhook", "send", "--source", "crm", "--body", file.path().to_str().unwrap()]).code,
        0
    );
    node.until("order/SO-000002", "tax_class_missing");
    let open = node.json(&["exceptions", "list", "--class", "hold"]);
    let id = open["items"][0]["id"].as_str().unwrap().to_owned();
    assert!(node.ask(&["exceptions", "list"]).out.contains(&id));
    let again = node.ask(&["exceptions", "retry", &id, "--reason", "look again"]);
    assert!(
        again.code == 1 && again.out.contains("retried, and on hold again: "),
        "{}{}",
        again.out,
        again.err
    );
    let id = node.json(&["exceptions", "list"])["items"][0]["id"].as_str().unwrap().to_owned();
    let wrong = node.ask(&["exceptions", "retry", &id, "--reason", "typo", "--set", "linse=[]"]);
    assert!(wrong.code == 1 && wrong.err.contains("no field `linse`"), "{}{}", wrong.out, wrong.err);
    let shown = node.ask(&["exceptions", "show", &id]).out;
    let command = format!("syncline exceptions decide '{id}' 'Save and continue' --seen ");
    assert!(shown.contains("P0000000 (Goods)") && shown.contains(&command), "{shown}");
    let decide = |set: &str| node.ask(&["exceptions", "decide", &id, "Save and continue", "--set", set]);
    let wrong = decide("lines[].tax_class=Goods");
    assert!(wrong.code == 1 && wrong.err.contains("that its form offers"), "{}{}", wrong.out, wrong.err);
    assert_eq!(decide("lines[].tax_class=P0000000").code, 0);
    node.until("order/SO-000002", "invoiced");
    assert!(node.ask(&["exceptions", "list"]).out.contains("No open exceptions"));
    let gone = node.ask(&["exceptions", "resolve", &id, "--reason", "late"]);
    assert!(gone.code == 1 && gone.err.contains("no open exception"), "{}", gone.err);

    let paused = node.json(&["connectors", "pause", "erp", "--reason", "maintenance"]);
    assert_eq!(paused["paused"], true);
    assert!(node.ask(&["connectors", "list"]).out.contains("paused"));
    assert_eq!(node.json(&["connectors", "resume", "erp", "--reason", "done"])["paused"], false);
    assert_eq!(node.ask(&["connectors", "pause", "epr", "--reason", "x"]).code, 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_token_is_needed_where_tokens_are_set() {
    let sandbox = sandbox().await;
    let tokens = r#"auth.tokens=[{name="ops", role="operator", token="env:OPS"}, {name="eyes", role="viewer", token="env:OPS_VIEW"}]"#;
    let settings = ["--set", tokens];
    // Both tokens must be there when the node starts.
    let missing = {
        let mut command = syncline(&["run", "--set", "http.listen=127.0.0.1:0"]);
        say(command
            .args(settings)
            .env("SYNCLINE_CRM_SECRET", SECRET)
            .env("SYNCLINE_WAREHOUSE_SECRET", SECRET))
    };
    assert!(missing.code == 2 && missing.err.contains("env:OPS"), "{}: {}", missing.code, missing.err);
    let only = r#"auth.tokens=[{name="ops", role="operator", token="env:OPS"}]"#;
    let node = Runner::start(&sandbox, &["--set", only]);
    let without = node.ask(&["exceptions", "list"]);
    assert!(
        without.code == 3 && without.err.contains("--token env:NAME"),
        "{}: {}",
        without.code,
        without.err
    );
    assert_eq!(node.ask(&["exceptions", "list", "--token", "env:OPS"]).code, 0);
    assert_eq!(node.ask(&["exceptions", "list", "--token", "env:HOME"]).code, 3);
}

/// A supplier as one of two people sees and changes it.
struct SupplierView<'n> {
    node: &'n Runner,
    key: String,
}

impl SupplierView<'_> {
    fn ask(&self, who: &str, words: &[&str]) -> CommandOutput {
        self.node.ask(&[words, &["-o", "json", "--token", &format!("env:{who}")]].concat())
    }

    fn until(&self, state: &str) -> Value {
        let (began, id) = (tokio::time::Instant::now(), format!("supplier/{}", self.key));
        loop {
            let said = self.ask("ANNA", &["entity", "get", &id]);
            if said.code == 0 && said.json()["status"] == state {
                return said.json();
            }
            assert!(began.elapsed() < PATIENCE, "not {state}: {}{}", said.out, said.err);
            std::thread::sleep(Duration::from_millis(20));
        }
    }

    /// Retries the exception of this class with a field set. Expects a refusal and returns its text.
    fn retry(&self, who: &str, class: &str, set: &str) -> String {
        let open = self.ask(who, &["exceptions", "list", "--kind", "supplier", "--class", class]).json();
        let id = open["items"][0]["id"].as_str().unwrap_or_else(|| panic!("no {class}: {open}"));
        let said = self.ask(who, &["exceptions", "retry", id, "--reason", "a typo", "--set", set]);
        assert_eq!(said.code, 1, "{who} sets {set}: {}", said.out);
        said.err
    }

    /// Approves the new bank account, as docs/exceptions.md says.
    fn approve(&self, who: &str) -> CommandOutput {
        let open = self.ask(who, &["exceptions", "list", "--kind", "supplier", "--class", "hold"]).json();
        let id = open["items"][0]["id"].as_str().unwrap_or_else(|| panic!("no hold: {open}"));
        self.ask(who, &["exceptions", "decide", id, "Approve"])
    }

    /// Approves the new bank account by sending the command directly.
    fn send(&self, who: &str) -> CommandOutput {
        self.ask(who, &["entity", "send", &format!("supplier/{}", self.key), "supplier.approve_bank_change"])
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn one_operator_alone_cannot_redirect_payments() {
    let sandbox = sandbox().await;
    let tokens = r#"auth.tokens=[{name="anna", role="operator", token="env:ANNA"}, {name="boris", role="operator", token="env:BORIS"}]"#;
    let node = Runner::start(&sandbox, &["--set", tokens]);
    sandbox.set_target(&node.node).unwrap();
    let no = VendorFault::Status { code: 422, retry_after: RetryAfter::Absent };
    sandbox.set_faults("sourcing", vec![FaultPlan::always(no).on(&["report_status"])]).unwrap();
    let supplier = supplier::Supplier { number: 9, variant: supplier::SupplierVariant::Normal };
    let desk = SupplierView { node: &node, key: supplier.key() };
    let types = |what: &Value| {
        let mut what = what.clone();
        what["updated-by"] = serde_json::json!({"login": "Anna@acme.example"});
        let (status, said) = sandbox.act("sourcing", http::Method::PUT, &supplier.screen(), &what);
        assert!(status < 300, "{status} {said}");
    };
    types(&supplier.approval_input());
    desk.until("active");
    types(&supplier.bank_change_input());
    desk.until("approval");

    // Try through another exception of the supplier, from a refused call.
    for (who, set) in [("ANNA", "asked_by=boris"), ("BORIS", "new_iban=GB33BUKB20201555555555")] {
        let said = desk.retry(who, "failure", set);
        assert!(said.contains("cannot be changed by hand"), "{said}");
    }
    // Try under another name for the same person.
    for said in [desk.approve("ANNA"), desk.send("ANNA")] {
        let why = "the person who asked for a change cannot approve it";
        assert!(said.code == 1 && said.err.contains(why), "{} {}", said.code, said.err);
    }
    desk.until("approval");
    let said = desk.approve("BORIS");
    assert_eq!(said.code, 0, "{}", said.err);
    assert_eq!(desk.until("active")["fields"]["approved_by"], "boris");

    // Try while the new account is not accepted.
    types(&supplier.wrong_bank_change_input());
    desk.until("change_hold");
    for (who, set) in [("ANNA", "asked_by=boris"), ("BORIS", "new_iban=GB33BUKB20201555555555")] {
        let said = desk.retry(who, "hold", set);
        assert!(said.contains("cannot be changed by hand"), "{said}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_stops_when_it_is_asked_to() {
    let sandbox = sandbox().await;
    for signal in ["-TERM", "-INT"] {
        let mut node = Runner::start(&sandbox, &[]);
        node.signal(signal);
        assert_eq!(node.child.wait().unwrap().code(), Some(0), "{signal}");
    }
}

#[test]
fn the_demo_balances_and_says_so() {
    let said = say(&mut syncline(&["demo", "--once", "--orders", "20", "-o", "json"]));
    assert_eq!(said.code, 0, "{}{}", said.out, said.err);
    let books = said.json();
    let orders = books["standing"]["order"].as_object().unwrap().values().filter_map(Value::as_u64);
    // Eight more orders are placed under contracts.
    assert!(books["balance"] == true && orders.sum::<u64>() == 28, "{books}");
    assert_eq!(books["standing"].as_object().unwrap().len(), 13, "every kind: {books}");
    assert!(books["checks"].as_array().unwrap().iter().all(|check| check["holds"] == true));
}

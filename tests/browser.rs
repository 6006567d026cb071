//! Drives the console in a real browser: the tasks of finance on the packages, and every page at every width,
//! light and dark, and without JavaScript. [axe](https://github.com/dequelabs/axe-core) checks accessibility.
//! The scripts are in `tests/browser/`. To add one, name it `*.task.mjs`: see `office.mjs`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use http::Method;
use secrecy::SecretString;
use serde_json::{Value, json};
use syncline::clock::{Clock as _, SystemClock};
use syncline::sandbox::opportunity::{Opportunity, OpportunityVariant};
use syncline::sandbox::supplier::{self, Supplier};
use syncline::sandbox::{Emitter, Sandbox, SandboxConfig};
use tokio::process::Command;

use super::sign_in::install_scripts;
use crate::support::net::client;
use crate::support::process::{NodeLocation, NodeProcess};
use crate::support::{PATIENCE, SECRET};

/// The users and their tokens. They are also listed in `people/`; anna edits the suppliers.
const PEOPLE: [(&str, &str); 2] =
    [("anna", "anna-0123456789abcdef0123456789ab"), ("boris", "boris-0123456789abcdef0123456789a")];

/// A script's timeout on a busy machine. On an idle one, each takes less than a minute.
const SCRIPT_MAX: Duration = Duration::from_mins(5);

/// Orders that lack the tax class of the same item.
const LACKING: std::ops::RangeInclusive<u64> = 11..=34;

/// Returns Debian's `chromium`, or the browser that `CHROMIUM` names.
fn find_browser() -> Option<PathBuf> {
    let named = std::env::var_os("CHROMIUM").map(PathBuf::from);
    let places = std::env::var_os("PATH").unwrap_or_default();
    named.or_else(|| {
        std::env::split_paths(&places).map(|place| place.join("chromium")).find(|file| file.exists())
    })
}

/// A node with the simulated systems, as a finance team finds it in the morning.
struct Office {
    node: NodeProcess,
    sandbox: Sandbox,
    emitter: Emitter,
}

impl Office {
    async fn open() -> Self {
        let mut config = SandboxConfig::local(Arc::new(SystemClock));
        config.secrets = [("warehouse", SECRET), ("sourcing", SECRET)]
            .map(|(name, secret)| (name.to_owned(), secret.into()))
            .into();
        let sandbox = Sandbox::start(config).await.unwrap();
        let tokens = PEOPLE
            .map(|(name, _)| format!(r#"{{name="{name}", role="operator", token="env:TOKEN_OF_{name}"}}"#));
        let settings = [format!("auth.tokens=[{}]", tokens.join(", "))];
        let node = NodeProcess::at("office", NodeLocation::here())
            .sandbox(&sandbox)
            .set(settings)
            .envs(PEOPLE.map(|(name, token)| (format!("TOKEN_OF_{name}"), token)))
            .env("SYNCLINE_SOURCING_SECRET", SECRET);
        let address = node.url("");
        sandbox.set_target(&address).unwrap();
        node.spawn();
        node.until_ready().await;
        let secrets = BTreeMap::from([("crm".to_owned(), SecretString::from(SECRET))]);
        let emitter = Emitter::new(&address, &secrets, Arc::new(SystemClock)).unwrap();
        Self { node, sandbox, emitter }
    }

    /// Confirms an order with one line.
    async fn confirm(&self, number: u64, sku: &str, tax_class: Option<&str>) -> String {
        let order = Opportunity::new(number, OpportunityVariant::Normal);
        let mut body = order.confirmation_body(SystemClock.now());
        let line = json!({"ProductCode": sku, "Quantity": 2, "UnitPrice": "60.25", "TaxClass__c": tax_class});
        body["data"]["OpportunityLineItems"] = json!([line]);
        body["data"]["Amount"] = json!("120.50");
        assert_eq!(self.emitter.send("crm", &body, &order.message_id("confirmed")).await.unwrap(), 200);
        order.order_number()
    }

    /// Edits a supplier in the sourcing tool.
    fn edit(&self, supplier: &Supplier, what: &Value) {
        let (status, body) = self.sandbox.act("sourcing", Method::PUT, &supplier.screen(), what);
        assert_eq!(status, 200, "{body}");
    }

    async fn wait_for(&self, entity: &str, state: &str) {
        let http = client();
        let url = format!("http://{}/v1/entities/{entity}", self.node.listen);
        let reached = async {
            loop {
                let answer = http.get(&url).bearer_auth(PEOPLE[0].1).send().await.unwrap();
                if answer.json::<Value>().await.unwrap()["status"] == state {
                    return;
                }
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        };
        let reached = tokio::time::timeout(PATIENCE, reached).await;
        reached.unwrap_or_else(|_| panic!("{entity} is never {state}: {}", self.node.log()));
    }

    /// Sets up the data that the pages show.
    async fn prepare(&self) {
        let supplier = Supplier { number: 11, variant: supplier::SupplierVariant::Normal };
        self.edit(&supplier, &supplier.approval_input());
        let order = self.confirm(1, "SKU-7", Some("P0000000")).await;
        let backorder = self.confirm(2, "BACK-SKU-7", Some("P0000000")).await;
        let mut lacking = Vec::new();
        for number in LACKING {
            lacking.push(self.confirm(number, "SKU-120", None).await);
        }
        let broken = json!({"type": "opportunity.confirmed", "data": {"Id": 7}});
        assert_eq!(self.emitter.send("crm", &broken, "msg_broken").await.unwrap(), 200);
        let id = format!("supplier/{}", supplier.key());
        self.wait_for(&id, "active").await;
        self.edit(&supplier, &supplier.bank_change_input());
        self.wait_for(&id, "approval").await;
        self.wait_for(&format!("order/{order}"), "invoiced").await;
        for key in &lacking {
            self.wait_for(&format!("order/{key}"), "tax_class_missing").await;
        }
        self.wait_for(&format!("order/{backorder}"), "backorder").await;
    }
}

/// Runs a script and returns its output, which is also the panic message if it fails.
async fn run(script: &str, place: &Path, browser: &Path, arguments: &[&str]) -> String {
    let mut command = Command::new("node");
    command.arg(script).args(arguments).current_dir(place).env("CHROMIUM", browser).stdin(Stdio::null());
    command.env("SYNCLINE", env!("CARGO_BIN_EXE_syncline"));
    let ran = tokio::time::timeout(SCRIPT_MAX, command.kill_on_drop(true).output())
        .await
        .expect("it ends")
        .unwrap();
    let told = String::from_utf8_lossy(&ran.stdout).into_owned();
    assert!(ran.status.success(), "{script}: {told}{}", String::from_utf8_lossy(&ran.stderr));
    told
}

/// Returns the browser and the folder of the installed scripts.
async fn find_tools() -> (PathBuf, PathBuf) {
    let browser =
        find_browser().expect("this test needs a browser: install the package chromium, or set CHROMIUM");
    (browser, install_scripts("browser", "playwright-core").await)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full: browser"]
async fn every_page_is_accessible() {
    let (browser, place) = find_tools().await;
    let office = Office::open().await;
    office.prepare().await;
    let address = format!("http://{}", office.node.listen);
    eprintln!("{}", run("pages.mjs", &place, &browser, &[&address, PEOPLE[0].1]).await);
    assert_eq!(office.node.terminate().await, Some(0));
}

#[tokio::test]
#[ignore = "full: browser"]
async fn every_task_is_done_in_english_and_in_german() {
    let (browser, place) = find_tools().await;
    let files = std::fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/browser")).unwrap();
    let names = files.map(|file| file.unwrap().file_name().into_string().unwrap());
    let tasks: Vec<String> = names.filter(|name| name.ends_with(".task.mjs")).collect();
    assert!(!tasks.is_empty());
    for task in tasks {
        eprintln!("{}", run(&task, &place, &browser, &[]).await);
    }
}

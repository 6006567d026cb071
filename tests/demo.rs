//! Plays the demo as users start it, lets its polls run on, and follows the links of its console.
//!
//! `SYNCLINE` names another program to test.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt::Debug;
use std::io::{BufRead as _, BufReader};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use serde_json::Value as Json;

/// The time after which anything that must happen is taken for a hang.
const PATIENCE: Duration = Duration::from_mins(2);

/// The rounds of every poll after each step. A poll lists recent changes again, so the later rounds meet known ones.
const ROUNDS: usize = 3;

/// The number of addresses with parameters that are read of each kind, since filters combine freely. All others are read.
const PAGES_PER_KIND: usize = 6;

/// Words of the engine, which the demo must not say.
const ENGINE_WORDS: [&str; 7] = ["instance", "entit", "effect", "flow", "quarantin", "dead letter", "_"];

/// The marks of a page that shows an error, and of one that has nothing to show.
const ERROR_MARKS: [&str; 2] = ["role=\"alert\"", "class=\"said\""];
const EMPTY_MARKS: [&str; 3] = ["class=\"empty\"", "No system has checks", "no results yet"];

/// The lists whose filters may rightly find nothing, such as the exceptions that are assigned to the visitor.
const FILTERED: [&str; 5] = ["/exceptions?", "/records?", "/records.csv?", "/activity?", "/undo?"];

/// The running demo, which is killed when this is dropped.
struct Demo {
    child: Child,
    folder: tempfile::TempDir,
    home: String,
    client: reqwest::Client,
    /// All that it has printed.
    told: Vec<String>,
}

fn syncline(words: &[&str]) -> Command {
    let mut command =
        Command::new(std::env::var_os("SYNCLINE").unwrap_or_else(|| env!("CARGO_BIN_EXE_syncline").into()));
    command.args(words).env_clear().stdin(Stdio::null());
    command
}

/// Returns each text that stands between `before` and `after`.
fn find_between<'t>(text: &'t str, before: &'t str, after: &'t str) -> impl Iterator<Item = &'t str> {
    text.split(before).skip(1).filter_map(move |rest| Some(rest.split_once(after)?.0))
}

/// Returns the text of a page, without its frame and its tags.
fn read_text(html: &str) -> String {
    let main = find_between(html, "<main", "</main>").next().unwrap_or_default();
    main.split('<').filter_map(|part| Some(part.split_once('>')?.1)).collect()
}

/// Returns the items that one list has more often than the other.
fn list_changes<T: Ord + Debug>(
    before: impl Iterator<Item = T>,
    after: impl Iterator<Item = T>,
) -> Vec<String> {
    let mut counts = BTreeMap::<T, i64>::new();
    for (item, sign) in before.map(|item| (item, -1)).chain(after.map(|item| (item, 1))) {
        *counts.entry(item).or_default() += sign;
    }
    counts
        .iter()
        .filter(|(_, count)| **count != 0)
        .map(|(item, count)| format!("{count:+} {item:?}"))
        .collect()
}

impl Demo {
    /// Plays the smallest day, and returns once the console is open.
    fn play() -> Self {
        let (folder, (reader, writer)) = (tempfile::tempdir().unwrap(), std::io::pipe().unwrap());
        let child = syncline(&["demo", "--orders", "20", "--listen", "127.0.0.1:0", "--data", "store"])
            .current_dir(&folder)
            .stdout(writer.try_clone().unwrap())
            .stderr(writer)
            .spawn()
            .unwrap();
        syncline_base::trust::install_provider();
        let client =
            reqwest::Client::builder().no_proxy().tls_certs_only([]).timeout(PATIENCE).build().unwrap();
        let mut demo = Self { child, folder, home: String::new(), client, told: Vec::new() };
        // The demo gives up by itself if it makes no progress.
        for line in BufReader::new(reader).lines().map(Result::unwrap) {
            line.split_once("exceptions list --node ").unwrap_or_default().1.clone_into(&mut demo.home);
            demo.told.push(line);
            if !demo.home.is_empty() {
                return demo;
            }
        }
        panic!("the demo has ended:\n{}", demo.told.join("\n"));
    }

    /// Runs a command of the program against the demo. The error is what it has printed.
    fn try_run(&self, words: &[&str]) -> Result<(), String> {
        let ran = syncline(words).args(["--node", &self.home]).current_dir(&self.folder).output().unwrap();
        let said = String::from_utf8_lossy(&[ran.stdout, ran.stderr].concat()).into_owned();
        if ran.status.success() { Ok(()) } else { Err(said) }
    }

    fn run(&self, words: &[&str]) {
        assert_eq!(self.try_run(words), Ok(()), "{words:?}");
    }

    async fn get(&self, path: &str) -> (u16, String) {
        let answer = self.client.get(format!("{}{path}", self.home)).send().await.unwrap();
        (answer.status().as_u16(), answer.text().await.unwrap())
    }

    async fn ask(&self, path: &str) -> Json {
        let (status, body) = self.get(&format!("/v1/{path}")).await;
        assert_eq!(status, 200, "{path}: {body}");
        serde_json::from_str(&body).unwrap()
    }

    async fn list(&self, path: &str) -> Vec<Json> {
        self.ask(path).await["items"].as_array().unwrap().clone()
    }

    async fn wait_for(&self, path: &str, holds: impl Fn(&Json) -> bool) -> Json {
        let began = tokio::time::Instant::now();
        loop {
            let answer = self.ask(path).await;
            if holds(&answer) {
                return answer;
            }
            assert!(began.elapsed() < PATIENCE, "{path} stays {answer}");
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }

    async fn wait_until_quiet(&self) {
        let is_quiet = |all: &Json| all["items"].as_array().unwrap().iter().all(|one| one["waiting"] == 0);
        self.wait_for("connectors", is_quiet).await;
    }

    /// Returns the open exceptions by their ids, each as its record and its summary.
    async fn read_inbox(&self) -> BTreeMap<String, String> {
        let open = self.list("exceptions?limit=1000").await;
        open.iter()
            .map(|one| (one["id"].to_string(), format!("{} {}", one["entity"], one["summary"])))
            .collect()
    }

    /// Runs every poll once, and waits for all that follows from it.
    async fn poll_all(&self) {
        let sources = self.list("sources").await;
        let polled: Vec<_> = sources
            .iter()
            .filter(|one| one["poll"].is_object())
            .filter_map(|one| one["name"].as_str())
            .collect();
        assert!(polled.contains(&"erp"), "{polled:?}");
        for name in polled {
            let path = format!("entities/poll/{name}");
            let seq = self.wait_for(&path, |poll| poll["status"] == "idle").await["seq"].as_u64();
            self.try_run(&["source", "poll", name]).unwrap();
            self.wait_for(&path, |poll| poll["status"] == "idle" && poll["seq"].as_u64() > seq).await;
        }
        self.wait_until_quiet().await;
    }

    /// Lets the polls run some rounds, and returns how the inbox has changed by that.
    async fn let_polls_run(&self) -> Vec<String> {
        let before = self.read_inbox().await;
        self.poll_all().await;
        // The first round has news: an invoice that is read again asks its question again, under a new id.
        let first = self.read_inbox().await;
        let mut changes = list_changes(before.values(), first.values());
        for _ in 1..ROUNDS {
            self.poll_all().await;
        }
        changes.extend(list_changes(first.iter(), self.read_inbox().await.iter()));
        changes.iter().map(|item| format!("the inbox has changed by itself: {item}")).collect()
    }

    /// Follows the links that the demo has printed, and those on every page that it reaches. Returns the pages, and their faults.
    async fn crawl(&self) -> (BTreeMap<String, String>, Vec<String>) {
        let printed = self.told.iter().filter_map(|line| line.split_once(&self.home)).map(|(_, path)| path);
        let mut links: VecDeque<(String, String)> = printed
            .filter(|path| !path.is_empty())
            .map(|path| (path.to_owned(), "the terminal".to_owned()))
            .collect();
        let (mut pages, mut kinds, mut faults) =
            (BTreeMap::new(), BTreeMap::<String, usize>::new(), Vec::new());
        while let Some((path, from)) = links.pop_front() {
            let read = kinds.entry(name_kind(&path)).or_default();
            if pages.contains_key(&path) || (path.contains('?') && *read >= PAGES_PER_KIND) {
                continue;
            }
            *read += 1;
            let (status, body) = self.get(&path).await;
            faults.extend(
                find_fault(&path, status, &body).map(|fault| format!("{path}, linked from {from}: {fault}")),
            );
            let own = path.split('?').next().unwrap_or_default();
            for link in find_between(&body, " href=\"", "\"").filter(|_| body.starts_with("<!DOCTYPE")) {
                let link = link.split('#').next().unwrap_or_default().replace("&amp;", "&");
                match link.chars().next() {
                    Some('/') => links.push_back((link, path.clone())),
                    Some('?') => links.push_back((format!("{own}{link}"), path.clone())),
                    _ => {}
                }
            }
            pages.insert(path, body);
        }
        (pages, faults)
    }

    /// Presses every button *Check* of the systems' pages, and returns the systems that fail.
    async fn check_systems(&self, pages: &BTreeMap<String, String>) -> Vec<String> {
        let systems = pages.values().flat_map(|page| find_between(page, "name=\"check\" value=\"", "\""));
        let (systems, mut faults) = (systems.collect::<BTreeSet<_>>(), Vec::new());
        assert!(systems.contains("accounts"), "{systems:?}");
        for system in systems {
            let ask = self.client.post(format!("{}/setup", self.home)).header("origin", &self.home);
            let said = read_text(&ask.form(&[("check", system)]).send().await.unwrap().text().await.unwrap());
            if !said.contains("It has all that Syncline checks for.") {
                faults.push(format!("the check of {system} fails: {said}"));
            }
        }
        faults
    }

    /// Tries and saves a row on the ERP's page, and waits until the node runs it.
    async fn edit_table(&self) {
        let draft = r#"[["accounts_taxes",{"country":"FR","rate":"20","supply":""}],"Removed"]"#;
        for (verb, words) in [("try", "would stop"), ("save", "It holds within")] {
            let ask =
                self.client.post(format!("{}/systems/accounts", self.home)).header("origin", &self.home);
            let page =
                ask.form(&[("draft", draft), ("do", verb)]).send().await.unwrap().text().await.unwrap();
            assert!(page.contains(words), "{}", read_text(&page));
        }
        // It divides by zero while the row is there.
        let probe = "1 / (1 - size(table('accounts_taxes').filter(row, row.country == 'FR')))";
        let began = tokio::time::Instant::now();
        while let Err(said) = self.try_run(&["eval", probe, "--on", "order/webshop-100001"]) {
            assert!(began.elapsed() < PATIENCE, "{said}");
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
    }

    /// Returns the number of an order's invoice.
    async fn find_invoice(&self, order: u32) -> String {
        self.ask(&format!("entities/order/webshop-{order}")).await["fields"]["invoice"]
            .as_str()
            .unwrap()
            .to_owned()
    }
}

impl Drop for Demo {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Returns what pages of one kind have in common: their path without its keys, and the names of their parameters.
fn name_kind(path: &str) -> String {
    let (path, query) = path.split_once('?').unwrap_or((path, ""));
    let steps = path.split('/').take(3).filter(|step| !step.contains(|letter: char| letter.is_ascii_digit()));
    steps.chain(query.split('&').filter_map(|pair| pair.split('=').next())).collect::<Vec<_>>().join(" ")
}

fn find_fault(path: &str, status: u16, body: &str) -> Option<String> {
    let is_page = body.starts_with("<!DOCTYPE");
    let text = if is_page { read_text(body) } else { body.to_owned() };
    let has = |marks: &[&str]| is_page && marks.iter().any(|mark| body.contains(mark));
    // A poll's history has the commands that came while its schedule had begun a round.
    let is_expected = |said: &str| path.starts_with("/entities/poll/") && said.contains("out of turn");
    let shows_error = |mark: &&str| {
        body.split(mark).skip(1).any(|rest| !is_expected(rest.split("</p>").next().unwrap_or_default()))
    };
    if status != 200 || is_page && ERROR_MARKS.iter().any(shows_error) {
        Some(format!("an error ({status}): {text:.300}"))
    } else if FILTERED.iter().any(|list| path.starts_with(list)) {
        None
    } else {
        (has(&EMPTY_MARKS) || text.trim().len() < if is_page { 40 } else { 10 })
            .then(|| format!("it is empty: {text:.300}"))
    }
}

/// Returns the lines that are too long, or speak the engine's words.
fn check_words(told: &[String]) -> Vec<String> {
    let is_odd = |line: &&String| {
        let words = line.split("http://").next().unwrap_or_default();
        line.chars().count() > 80 || ENGINE_WORDS.iter().any(|word| words.contains(word))
    };
    told.iter().filter(is_odd).map(|line| format!("not plain, or too long: {line}")).collect()
}

#[tokio::test]
async fn every_page_of_the_demo_has_true_content_and_its_inbox_holds_still() {
    let demo = Demo::play();
    let mut faults = check_words(&demo.told);
    if !demo.told.iter().any(|line| line.starts_with("All ") && line.ends_with(" checks have passed")) {
        faults.push(format!("not all checks have passed:\n{}", demo.told.join("\n")));
    }
    faults.extend(demo.let_polls_run().await);

    let (pages, found) = demo.crawl().await;
    faults.extend(found);
    faults.extend(demo.check_systems(&pages).await);
    let menu = find_between(&pages["/"], "<nav", "</nav>").next().unwrap();
    let unread: Vec<_> =
        find_between(menu, "href=\"", "\"").filter(|path| !pages.contains_key(*path)).collect();
    assert!(menu.contains("/receivables") && unread.is_empty(), "{unread:?} of {menu}");

    let (paid, open) = (demo.find_invoice(100_001).await, demo.find_invoice(100_017).await);
    for (path, words) in [
        ("/entities/order/webshop-100001", format!("booked a payment of 170.50 EUR for invoice {paid}")),
        ("/receivables", format!("Birch Workshop{open}")),
        ("/entities/order/sales-50010", "booked credit note".to_owned()),
        ("/entities/customer/accounts-70003", "Bremen".to_owned()),
        ("/sync/customer", "Juniper Café GmbH".to_owned()),
        ("/reconciliations", "Marble Metals (old)".to_owned()),
        ("/drift", "grand_total".to_owned()),
        ("/slo", "Orders are booked in time".to_owned()),
    ] {
        let text = pages.get(path).map_or_default(|page| read_text(page));
        if !text.contains(&words) {
            faults.push(format!("{path} lacks “{words}”: {text:.2000}"));
        }
    }

    if pages.get("/approvals").is_some_and(|page| page.contains("&quot;:")) {
        faults.push("/approvals shows JSON".to_owned());
    }

    // The ERP's poll has listed both invoices already. A credit note makes the one unpaid, and a transfer the other paid.
    let before = demo.read_inbox().await;
    let credit = r#"{"amount": 10, "reason": "A scratch on the lamp"}"#;
    demo.run(&["command", &format!("invoice/{paid}"), "invoice.credit", "--data", credit]);
    let today = demo.ask("entities/order/webshop-100017").await["fields"]["sale"]["date"].clone();
    let line = format!("1,{},185.36,EUR,Birch Workshop,Order 100017", today.as_str().unwrap());
    std::fs::write(
        demo.folder.path().join("bank.csv"),
        format!("id,date,amount,currency,name,text\n{line}\n"),
    )
    .unwrap();
    demo.run(&["statement", "import", "bank.csv"]);
    demo.wait_for("entities/order/webshop-100017", |order| order["status"] == "paid").await;
    demo.wait_for(&format!("entities/invoice/{paid}"), |invoice| invoice["exceptions"][0].is_object()).await;
    demo.wait_until_quiet().await;
    let after = demo.read_inbox().await;
    let new = list_changes(before.values(), after.values());
    assert!(matches!(&new[..], [item] if item.contains("must be paid back")), "{new:#?}");
    faults.extend(demo.let_polls_run().await);
    demo.edit_table().await;
    assert!(faults.is_empty(), "{} faults in {} pages:\n{}", faults.len(), pages.len(), faults.join("\n"));
}

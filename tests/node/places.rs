//! The example in config/examples/files, with a real SFTP server and a real mail server.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;

use serde_json::json;
use syncline::clock::SystemClock;
use syncline::integration::{self, Files};
use syncline::node::wires::SystemWire;
use syncline::outbox::trial::{TrialDeps, try_operation};
use syncline_actors::value::Value;

use super::polls::until;
use super::{build_node, fields};
use crate::support::net::{client, reserve_address};
use crate::support::process::Running;
use crate::support::require_tool;

/// An SFTP server and a mail server that live as long as one test.
struct Servers {
    _running: [Running; 2],
    folder: tempfile::TempDir,
    sftp_port: u16,
    mail_port: u16,
}

fn run(program: &str, arguments: &[&str]) -> String {
    let ended = Command::new(program).args(arguments).output().unwrap();
    assert!(ended.status.success(), "{program}: {}", String::from_utf8_lossy(&ended.stderr));
    String::from_utf8(ended.stdout).unwrap().trim().to_owned()
}

impl Servers {
    fn start() -> Self {
        const SSHD: &str = "/usr/sbin/sshd";
        let has_mail =
            Command::new("/usr/bin/python3").args(["-c", "import aiosmtpd"]).stderr(Stdio::null()).status();
        require_tool(SSHD, "openssh-server");
        assert!(has_mail.is_ok_and(|ended| ended.success()), "install the package python3-aiosmtpd");
        let folder = tempfile::tempdir().unwrap();
        let (sftp_port, mail_port) = (reserve_address().port(), reserve_address().port());
        let path = |name: &str| folder.path().join(name).display().to_string();
        for name in ["sftp/prices", "sftp/invoices"] {
            fs::create_dir_all(path(name)).unwrap();
        }
        for key in ["host", "user"] {
            run("ssh-keygen", &["-q", "-t", "ed25519", "-N", "", "-f", &path(key)]);
        }
        let settings = format!(
            "ListenAddress 127.0.0.1:{sftp_port}\nHostKey {}\nAuthorizedKeysFile {}\nPidFile none\nStrictModes no\nUsePAM no\nSubsystem sftp internal-sftp -d {}\n",
            path("host"),
            path("user.pub"),
            path("sftp")
        );
        fs::write(path("sshd"), settings).unwrap();
        // When run as root, sshd needs this directory for privilege separation.
        let _ = fs::create_dir_all("/run/sshd");
        let sshd = Running(Command::new(SSHD).args(["-D", "-f", &path("sshd")]).spawn().unwrap());
        let listen = format!("127.0.0.1:{mail_port}");
        let keep = ["-m", "aiosmtpd", "-n", "-l", &listen, "-c", "aiosmtpd.handlers.Mailbox"];
        let mail = Running(Command::new("/usr/bin/python3").args(keep).arg(path("mails")).spawn().unwrap());
        Self { _running: [sshd, mail], folder, sftp_port, mail_port }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// The example, with these servers.
    fn example(&self) -> Files {
        let mut files =
            integration::read_files(&Path::new(env!("CARGO_MANIFEST_DIR")).join("config/examples/files"))
                .unwrap();
        let text = |name: &str| fs::read_to_string(self.path(name)).unwrap();
        let host = text("host.pub");
        let host = host.split(' ').take(2).collect::<Vec<_>>().join(" ");
        let changes = [
            ("127.0.0.1:2222".to_owned(), format!("127.0.0.1:{}", self.sftp_port)),
            ("127.0.0.1:2525".to_owned(), format!("127.0.0.1:{}", self.mail_port)),
            ("default: syncline".to_owned(), format!("default: {}", run("id", &["-un"]))),
            ("_KEY\", default: sandbox".to_owned(), format!("_KEY\", default: {}", json!(text("user")))),
            ("HOST_KEY\", default: sandbox".to_owned(), format!("HOST_KEY\", default: {}", json!(host))),
            ("every: 10s".to_owned(), "every: 1s, settled: 100ms".to_owned()),
            ("entity.key + 'T18:00:00Z'".to_owned(), "'2020-01-01'".to_owned()),
        ];
        for file in files.values_mut() {
            for (from, to) in &changes {
                *file = file.replacen(from.as_str(), to, 1);
            }
        }
        files
    }
}

#[test]
fn the_example_lints() {
    let files = integration::read_files(&Path::new(env!("CARGO_MANIFEST_DIR")).join("config/examples/files"))
        .unwrap();
    assert_eq!(integration::read(&files, "").problems.to_string(), "");
}

#[tokio::test]
#[ignore = "full: tools"]
async fn prices_come_by_sftp_and_invoices_leave_as_a_file_and_by_mail() {
    let servers = Servers::start();
    let wire = Arc::new(SystemWire::new().unwrap());
    let node = build_node(&servers.path("node"), &servers.example()).wire(wire).start().await;
    let example = Path::new(env!("CARGO_MANIFEST_DIR")).join("config/examples/files");
    fs::copy(example.join("prices.csv"), servers.path("sftp/prices/1.csv")).unwrap();
    until("the price list", async || servers.path("sftp/prices/archive/1.csv").exists().then_some(())).await;
    let price = fields(&node, "price/CHAIR-1").await.unwrap();
    assert!(price.contains("1249.50"), "{price}");

    let url = format!("http://{}/v1/batches/billing?format=csv&file=f1", node.address());
    let invoices = fs::read(example.join("invoices.csv")).unwrap();
    let answer = client().post(url).body(invoices).send().await.unwrap();
    assert_eq!(answer.status(), 200);
    let mails = until("two mails", async || {
        let mails = fs::read_dir(servers.path("mails/new")).ok()?;
        let mails: Vec<_> = mails.map(|mail| fs::read_to_string(mail.unwrap().path()).unwrap()).collect();
        (mails.len() == 2).then_some(mails)
    });
    let mails = mails.await;
    let first = mails.iter().find(|mail| mail.contains("Invoice R-1001")).unwrap();
    for part in ["To: ap@globex.example", "over 120.50 EUR", "<b>R-1001</b>", "R-1001.csv", "Message-ID: <"] {
        assert!(first.contains(part), "{part}\n---\n{first}");
    }
    let written = until("the file of the day", async || {
        let mut files = fs::read_dir(servers.path("sftp/invoices")).unwrap().map(|file| file.unwrap().path());
        let file = files.find(|file| file.extension().is_some_and(|ending| ending == "csv"))?;
        fs::read_to_string(file).ok().filter(|text| text.lines().count() == 3)
    });
    let written = written.await.replace("\r\n", "\n");
    assert!(
        written.starts_with("number;customer;total;currency\n") && written.contains("R-1002;Hooli;80.00;EUR"),
        "{written}"
    );
    assert!(node.stop().await);
}

#[tokio::test]
#[ignore = "full: tools"]
async fn nothing_is_sent_to_a_server_with_another_key() {
    let servers = Servers::start();
    let mut files = servers.example();
    let connector = files.get_mut("connectors/initech.yaml").unwrap();
    // The user's key instead of the server's.
    let user = fs::read_to_string(servers.path("user.pub")).unwrap();
    let host = fs::read_to_string(servers.path("host.pub")).unwrap();
    let key = |text: &str| text.split(' ').nth(1).unwrap().to_owned();
    *connector = connector.replace(&key(&host), &key(&user));
    let integration = integration::read(&files, "").integration.unwrap();
    let wire = SystemWire::new().unwrap();
    let input = Value::from(&json!({"day": "2026-12-16", "rows": []}));
    let error = until("the server", async || {
        let deps =
            TrialDeps { lookup: |_: &str| None, wire: &wire, clock: Arc::new(SystemClock), is_dry: false };
        let tried = try_operation(&integration.connectors["initech"], "write_invoices", &input, deps).await;
        let error = tried.unwrap_err().to_string();
        (!error.contains("refused")).then_some(error)
    });
    let error = error.await;
    assert!(error.contains("which is not in `auth.host_key`"), "{error}");
    assert_eq!(fs::read_dir(servers.path("sftp/invoices")).unwrap().count(), 0);
}

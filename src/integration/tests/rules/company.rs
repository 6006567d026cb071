//! Loads order to cash for a company whose systems are stand-ins, with the released packages or with today's.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;

use syncline_actors::process::Process;
use syncline_integration::packages::{EARLIER, Package, PackageLock, expand, switches};
use syncline_integration::{Files, Integration, read};
use syncline_model::document::{self, Reader, YamlNode};

const ROLES: [&str; 7] = ["receivables", "sales_orders", "payments", "tax", "warehouse", "support", "mail"];

/// With this operation an order takes a way that the release does not have. The cases of the process go that way.
const UNRELEASED: &str = "warehouse.read_deliveries";

/// The choices of one company.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Company {
    pub(crate) name: &'static str,
    /// The roles that nobody fills, and the optional operations that are left out: `tax`, `receivables.book_payout`.
    pub(crate) lacks: &'static [&'static str],
    /// The value of `uses.order-to-cash` in `company.yaml`, on one line. Empty for the defaults.
    pub(crate) uses: &'static str,
    /// Further lines of that file.
    pub(crate) more: &'static str,
    /// Further files by their paths, such as `tables/skus.csv`.
    pub(crate) files: &'static [(&'static str, &'static str)],
    /// The times at which switches were turned on, as JSON. Empty if they have always been.
    pub(crate) switches: &'static str,
    /// True if it meets a fault that was corrected after the release. Only its recording holds it then.
    pub(crate) is_corrected: bool,
}

fn find_root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")
}

fn read_folder(folder: &Path, prefix: &str, files: &mut Files) {
    for entry in std::fs::read_dir(folder).unwrap().map(Result::unwrap) {
        let name = format!("{prefix}{}", entry.file_name().to_string_lossy());
        if entry.path().is_dir() {
            read_folder(&entry.path(), &format!("{name}/"), files);
        } else {
            files.insert(name, std::fs::read_to_string(entry.path()).unwrap());
        }
    }
}

/// Returns the pinned packages of order to cash, with their lock file.
fn pin(packages: &Path) -> Files {
    let (mut files, mut lock) = (Files::new(), PackageLock::default());
    for name in ["order-to-cash", "commerce", "texts"] {
        let mut own = Files::new();
        read_folder(&packages.join(name), "", &mut own);
        // Only the first edition can book as the release did. The planner's own histories go through the later ones.
        if let Some(order) = own.get_mut("processes/order.yaml") {
            *order = order.replace("\n  edition: 2\n", "\n  edition: 1\n");
        }
        files.extend(own.iter().map(|(path, text)| (format!(".packages/{name}/{path}"), text.clone())));
        lock.pin(&Package::read(name, own, &Reader::default()).unwrap());
    }
    files.insert("syncline.lock".to_owned(), lock.render());
    files
}

static TODAY: LazyLock<Files> = LazyLock::new(|| {
    pin(&std::env::var_os("PACKAGES").map_or_else(|| find_root().join("config/packages"), PathBuf::from))
});

static RELEASED: LazyLock<Files> = LazyLock::new(|| {
    if let Some(folder) = std::env::var_os("RELEASED") {
        return pin(Path::new(&folder));
    }
    let (archive, folder) =
        (find_root().join("tests/releases/fd0b1c2e/config.tar.xz"), tempfile::tempdir().unwrap());
    let mut unpack = Command::new("python3");
    assert!(unpack.args(["-m", "tarfile", "-e"]).arg(archive).arg(folder.path()).status().unwrap().success());
    pin(&folder.path().join("config/packages"))
});

impl Company {
    /// Loads today's packages, and the released process beside them as `update` keeps it.
    pub(crate) fn load_today(&self, released: Option<&Process>) -> Integration {
        let mut files = TODAY.clone();
        files.extend(
            released
                .map(|one| (format!("{EARLIER}/{}.{}.yaml", one.name, one.version), one.to_sealed_text())),
        );
        self.load(files)
    }

    pub(crate) fn load_released(&self) -> Integration {
        self.load(RELEASED.clone())
    }

    fn load(&self, mut files: Files) -> Integration {
        let mut roles = String::new();
        for role in ROLES {
            if self.lacks.contains(&role) {
                write!(roles, "{role}: none, ").unwrap();
            } else {
                write!(roles, "{role}: our_{role}, ").unwrap();
                let connector =
                    self.write_connector(role, &files[&format!(".packages/order-to-cash/roles/{role}.yaml")]);
                files.insert(format!("connectors/our_{role}.yaml"), connector);
            }
        }
        let company = format!(
            "since: 2026-01-01\nroles: {{{roles}}}\nuses:\n  order-to-cash: {}\n{}",
            self.uses, self.more
        );
        files.insert("company.yaml".to_owned(), company);
        files.extend(self.files.iter().map(|(path, text)| ((*path).to_owned(), (*text).to_owned())));
        for (path, sample) in expand(&files, "").samples {
            files.entry(path).or_insert(sample);
        }
        if !self.switches.is_empty() {
            files.insert(switches::NOTE.to_owned(), self.switches.to_owned());
        }
        let read = read(&files, "");
        read.integration.unwrap_or_else(|| panic!("{}: {}", self.name, read.problems.render(&read.texts)))
    }

    fn write_connector(&self, role: &str, contract: &str) -> String {
        let mut text = format!(
            "connector: our_{role}\nowner: {{team: it, escalate: \"#it\"}}\nbase_url: http://127.0.0.1:9\nauth: {{scheme: none}}\noperations:\n"
        );
        let contract = document::parse(role, contract).unwrap();
        for (name, _) in contract.get("operations").and_then(YamlNode::as_map).unwrap() {
            let operation = format!("{role}.{}", name.text);
            if !self.lacks.contains(&operation.as_str()) && operation != UNRELEASED {
                writeln!(text, "  {}: {{method: GET, path: /, result: body}}", name.text).unwrap();
            }
        }
        text
    }
}

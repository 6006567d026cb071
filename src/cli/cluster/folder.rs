//! The folder of a cluster: its files, a node's settings in it, and the steps that start what it holds.

use std::collections::BTreeMap;
use std::io::Write as _;
use std::path::{Path, PathBuf};

use serde_json::json;
use syncline_base::secret::private;
use toml::{Table, Value};

use super::nodes::PlannedNode;
use crate::cli::CliError;
use crate::cli::output::wrap;

/// The folders of the Debian package.
pub(super) const INSTALLED_SETTINGS: &str = "/etc/syncline";
const INSTALLED_DATA: &str = "/var/lib/syncline";

pub(super) const SETTINGS_FILE: &str = "syncline.toml";
pub(super) const AUTHORITY_KEY_FILE: &str = "ca-key.pem";

/// The number of nodes that other nodes, and Prometheus, ask for the rest.
pub(super) const SEEDS_MAX: usize = 3;

pub(super) fn to_file_error(path: &Path) -> impl Fn(std::io::Error) -> CliError {
    move |error| CliError::input(format!("{}: {error}", path.display()))
}

/// The content of each new file, by its path in the cluster's folder.
#[derive(Default)]
pub(super) struct PlannedFiles(BTreeMap<PathBuf, Vec<u8>>);

impl PlannedFiles {
    pub(super) fn add<N: AsRef<Path>, C: Into<Vec<u8>>>(
        &mut self,
        folder: &str,
        files: impl IntoIterator<Item = (N, C)>,
    ) {
        self.0
            .extend(files.into_iter().map(|(name, content)| (Path::new(folder).join(name), content.into())));
    }

    /// Writes the files below `root`, so that only their owner can read them.
    pub(super) fn write(&self, root: &Path) -> Result<(), CliError> {
        for (path, content) in &self.0 {
            let path = root.join(path);
            private::create_directory(path.parent().unwrap_or(root))
                .and_then(|()| private::create(&path)?.write_all(content))
                .map_err(to_file_error(&path))?;
        }
        Ok(())
    }
}

/// A node's settings by dotted key.
#[derive(Default, Clone)]
pub(super) struct FlatSettings(pub(super) BTreeMap<String, Value>);

impl FlatSettings {
    pub(super) fn from_table(table: Table) -> Self {
        let mut settings = Self::default();
        settings.add_table("", table);
        settings
    }

    fn add_table(&mut self, prefix: &str, table: Table) {
        for (key, value) in table {
            let is_bare = key.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '_' | '-'));
            let key = format!("{prefix}{}", if is_bare { key } else { Value::from(key).to_string() });
            match value {
                Value::Table(below) => self.add_table(&format!("{key}."), below),
                value => self.set(&key, value),
            }
        }
    }

    pub(super) fn set(&mut self, key: &str, value: impl Into<Value>) {
        self.0.insert(key.to_owned(), value.into());
    }

    pub(super) fn set_path(&mut self, key: &str, path: &Path) {
        self.set(key, path.display().to_string());
    }

    /// Sets the name and the addresses of `node`, and its data directory if it runs below `root`.
    pub(super) fn set_node(&mut self, node: &PlannedNode, root: &Path) {
        self.set("node.name", node.name.as_str());
        self.set("http.listen", node.http.to_string());
        self.set("cluster.listen", node.gossip.to_string());
        if node.is_local() {
            self.set_path("node.data_dir", &root.join(&node.name).join("data"));
        } else {
            self.0.entry("node.data_dir".to_owned()).or_insert_with(|| INSTALLED_DATA.into());
        }
    }

    pub(super) fn render(&self) -> String {
        let render = |(key, value): (&String, &Value)| match value.as_array() {
            Some(items) if items.iter().any(Value::is_table) => {
                let lines: Vec<_> = items.iter().map(|item| format!("  {item},\n")).collect();
                format!("{key} = [\n{}]\n", lines.concat())
            }
            _ => format!("{key} = {value}\n"),
        };
        let lines: Vec<_> = self.0.iter().map(render).collect();
        format!("# `syncline run --print-defaults` explains all settings.\n{}", lines.concat())
    }
}

/// Returns the folder in which `node` finds its files when it runs.
pub(super) fn locate_home(node: &PlannedNode, root: &Path) -> PathBuf {
    if node.is_local() { root.join(&node.name) } else { INSTALLED_SETTINGS.into() }
}

/// Returns the answer for `--json`.
pub(super) fn describe_nodes(root: &Path, nodes: &[PlannedNode]) -> serde_json::Value {
    let describe =
        |node: &PlannedNode| json!({"name": node.name, "url": format!("https://{}", node.format_http())});
    json!({"directory": root.to_string_lossy(), "nodes": nodes.iter().map(describe).collect::<Vec<_>>()})
}

/// Returns `path` as one word of a shell.
pub(super) fn quote_path(path: &Path) -> String {
    let text = path.to_string_lossy();
    shlex::try_quote(&text).map_or_else(|_has_nul| text.to_string(), std::borrow::Cow::into_owned)
}

/// Returns a paragraph, and below it the commands to run.
pub(super) fn render_step(text: &str, commands: impl IntoIterator<Item = String>) -> String {
    let commands = commands.into_iter().map(|command| format!("  {command}"));
    std::iter::once(wrap(text, 0)).chain(commands).collect::<Vec<_>>().join("\n")
}

/// Returns the step that starts `nodes`, whose folders are in `directory`.
pub(super) fn render_start(directory: &Path, nodes: &[PlannedNode]) -> String {
    if nodes.iter().all(PlannedNode::is_local) {
        let start = |node: &PlannedNode| {
            format!("syncline run --config {}", quote_path(&directory.join(&node.name).join(SETTINGS_FILE)))
        };
        let text =
            if nodes.len() == 1 { "Start the node:" } else { "Start each node in a terminal of its own:" };
        return render_step(text, nodes.iter().map(start));
    }
    let which = match nodes {
        [node] => directory.join(&node.name).display().to_string(),
        _ => "each node's folder".to_owned(),
    };
    let text = format!(
        "Copy the files in {which} to {INSTALLED_SETTINGS} on its machine, so that only the user `syncline` can read them, and the integration to \
         {INSTALLED_SETTINGS}/integration. Open TCP port {} there, and for other nodes port {} for UDP and TCP. Then run there:",
        nodes[0].http.port(),
        nodes[0].gossip.port()
    );
    render_step(&text, ["systemctl enable --now syncline".to_owned()])
}

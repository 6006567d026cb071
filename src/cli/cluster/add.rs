//! `syncline cluster add`: writes the folder of one more node, after the model of a node that is in the cluster's folder.

use std::collections::BTreeSet;
use std::fs;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use syncline_base::config::Settings;
use toml::Value;

use super::folder::{
    AUTHORITY_KEY_FILE, FlatSettings, PlannedFiles, SETTINGS_FILE, describe_nodes, locate_home, render_start,
    render_step, to_file_error,
};
use super::keys::ClusterAuthority;
use super::nodes::{FirstPorts, PlannedNode, plan_node};
use super::{prometheus, redis};
use crate::cli::CliError;
use crate::cli::output::Printer;

/// The settings that describe one node's machine, and that a new node cannot take from another.
const NOT_COPIED: [&str; 4] = ["cluster.advertise", "cluster.region", "cluster.weight", "cluster.zone"];

#[derive(Debug, clap::Args)]
#[command(after_help = "\
Examples:
  # one more node on this machine
  syncline cluster add cluster d

  syncline cluster add cluster d=n4.example")]
pub(in crate::cli) struct AddNodeArgs {
    /// The folder that `syncline cluster init` wrote.
    directory: PathBuf,
    /// The node as NAME=HOST, or only its NAME if all nodes are on this machine.
    node: String,
    /// The port for webhooks, the API and the console. Default: that of the other nodes, or the next on the same machine.
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..))]
    port: Option<u16>,
    /// The port between nodes, with the same default.
    #[arg(long, value_name = "PORT", value_parser = clap::value_parser!(u16).range(1..))]
    cluster_port: Option<u16>,
}

/// A node that has a folder already.
struct WrittenNode {
    folder: PathBuf,
    node: PlannedNode,
    settings: Settings,
}

fn read_text(path: &Path) -> Result<String, CliError> {
    fs::read_to_string(path).map_err(to_file_error(path))
}

/// Reads the nodes in `directory`, in the order of their folders' names.
fn read_nodes(directory: &Path) -> Result<Vec<WrittenNode>, CliError> {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    let folders: BTreeSet<_> =
        entries.map(|entry| entry.path()).filter(|path| path.join(SETTINGS_FILE).is_file()).collect();
    let read = |folder: PathBuf| {
        let file = folder.join(SETTINGS_FILE);
        let settings = Settings::load(Some(&file), Vec::new(), &[])
            .map_err(|error| CliError::input(error.to_string()))?;
        let gossip = settings.cluster.address_to_advertise().ok_or_else(|| {
            CliError::input(format!("{}: this is not a node of a cluster", file.display()))
                .fix("set `cluster.listen` there, or move its folder away")
        })?;
        let http = SocketAddr::new(gossip.ip(), settings.http.listen.port());
        let node = PlannedNode { name: settings.node.name.clone(), host: None, http, gossip };
        Ok(WrittenNode { folder, node, settings })
    };
    folders.into_iter().map(read).collect()
}

/// Points the paths and `file:` references in `value` from the folder `from` to `to`, if `is_moved` says so of their file's name.
fn move_paths(value: &mut Value, (from, to): (&Path, &Path), is_moved: &mut impl FnMut(&Path) -> bool) {
    match value {
        Value::String(text) => {
            let scheme = if text.starts_with("file:") { "file:" } else { "" };
            let name = Path::new(&text[scheme.len()..]).strip_prefix(from).ok().filter(|name| is_moved(name));
            if let Some(path) = name.map(|name| to.join(name)) {
                *text = format!("{scheme}{}", path.display());
            }
        }
        Value::Array(items) => {
            for item in items {
                move_paths(item, (from, to), is_moved);
            }
        }
        Value::Table(table) => {
            for (_, item) in table {
                move_paths(item, (from, to), is_moved);
            }
        }
        _ => {}
    }
}

impl WrittenNode {
    /// Returns the settings of `node`, which are these with its own name, addresses and paths. Adds copies of the files that they name.
    fn copy_for(
        &self,
        node: &PlannedNode,
        root: &Path,
        files: &mut PlannedFiles,
    ) -> Result<FlatSettings, CliError> {
        let file = self.folder.join(SETTINGS_FILE);
        let table = toml::from_str(&read_text(&file)?)
            .map_err(|error| CliError::input(format!("{}: {error}", file.display())))?;
        let mut settings = FlatSettings::from_table(table);
        // The cluster's folder may have moved since its paths were written.
        let written = self.settings.cluster.tls.cert.as_deref().and_then(Path::parent);
        let (from, to) = (written.unwrap_or(&self.folder), locate_home(node, root));
        let mut names = BTreeSet::new();
        for value in settings.0.values_mut() {
            move_paths(value, (from, &to), &mut |name| {
                let is_file = self.folder.join(name).is_file();
                names.extend(is_file.then(|| name.to_owned()));
                is_file
            });
        }
        for name in names {
            let path = self.folder.join(&name);
            files.add(&node.name, [(name, fs::read(&path).map_err(to_file_error(&path))?)]);
        }
        settings.set_node(node, root);
        settings.set_path("cluster.tls.cert", &to.join("cert.pem"));
        settings.set_path("cluster.tls.key", &to.join("key.pem"));
        Ok(settings)
    }
}

impl AddNodeArgs {
    pub(super) fn run(&self, out: Printer) -> Result<(), CliError> {
        let root = std::path::absolute(&self.directory).map_err(to_file_error(&self.directory))?;
        let written = read_nodes(&self.directory)?;
        let model = written.first().ok_or_else(|| {
            CliError::input(format!("{} has no folder of a node", self.directory.display()))
                .fix("name the folder that `syncline cluster init` wrote")
        })?;
        let node = self.plan(&written)?;
        let mut files = PlannedFiles::default();
        let mut settings = model.copy_for(&node, &root, &mut files)?;
        let left_out: Vec<_> =
            NOT_COPIED.into_iter().filter(|key| settings.0.remove(*key).is_some()).collect();
        files.add(&node.name, self.open_authority(model)?.issue_for_node(&node)?);
        files.add(&node.name, [(SETTINGS_FILE, settings.render())]);
        let watch = self.plan_discovery(&node, &mut files);
        files.write(&root)?;

        let mut wrote = vec![format!(
            "Wrote node {} to {}. It has the settings in {}; repeat any change that the running nodes have beyond those.",
            node.name,
            self.directory.join(&node.name).display(),
            model.folder.join(SETTINGS_FILE).display()
        )];
        if !left_out.is_empty() {
            wrote.push(format!("Set these for the new node, if it needs them: `{}`.", left_out.join("`, `")));
        }
        let shared = [&model.settings.archive.folder, &model.settings.privacy.keys_dir].into_iter().flatten();
        let shared: Vec<_> = shared.map(|folder| folder.display().to_string()).collect();
        if !node.is_local() && !shared.is_empty() {
            wrote.push(format!("Its machine must mount the shared {}.", shared.join(" and ")));
        }
        let nodes = [node];
        let steps = [
            render_step(&wrote.join(" "), []),
            render_start(&self.directory, &nodes),
            render_step(&format!("It takes over its share of the shards by itself. {watch}"), []),
        ];
        out.print_report(&describe_nodes(&root, &nodes), |_| steps.join("\n\n"))
    }

    fn plan(&self, written: &[WrittenNode]) -> Result<PlannedNode, CliError> {
        let others: Vec<_> = written.iter().map(|other| other.node.clone()).collect();
        let ports = FirstPorts {
            http: self.port.unwrap_or_else(|| others[0].http.port()),
            gossip: self.cluster_port.unwrap_or_else(|| others[0].gossip.port()),
        };
        let node = plan_node(&self.node, ports, &others)?;
        for (flag, asked, given) in
            [("--port", self.port, node.http), ("--cluster-port", self.cluster_port, node.gossip)]
        {
            if let Some(asked) = asked.filter(|asked| *asked != given.port()) {
                return Err(CliError::input(format!(
                    "{flag}: a node on that machine has the port {asked} already"
                ))
                .fix(format!("choose another, such as {}", given.port())));
            }
        }
        redis::check_ports(&written[0].settings.journal.redis.urls, &node)?;
        let folder = self.directory.join(&node.name);
        if folder.exists() {
            return Err(CliError::input(format!("{} exists", folder.display()))
                .fix("choose another name for the node"));
        }
        Ok(node)
    }

    fn open_authority(&self, model: &WrittenNode) -> Result<ClusterAuthority, CliError> {
        let (key_file, trusted) = (self.directory.join(AUTHORITY_KEY_FILE), model.folder.join("ca.pem"));
        let fix = "put the key that `syncline cluster init` wrote there; it signs the new node's certificate";
        let key = read_text(&key_file).map_err(|error| error.fix(fix))?;
        ClusterAuthority::open(&model.settings.cluster.name, read_text(&trusted)?, &key).ok_or_else(|| {
            CliError::input(format!(
                "{} is not the key of the authority in {}",
                key_file.display(),
                trusted.display()
            ))
            .fix(fix)
        })
    }

    /// Lets Prometheus find `node` if its settings are those of release 0.4. Returns what is left to do.
    fn plan_discovery(&self, node: &PlannedNode, files: &mut PlannedFiles) -> String {
        let file = self.directory.join(prometheus::FOLDER).join(prometheus::SETTINGS_FILE);
        let settings = fs::read_to_string(&file).unwrap_or_default();
        if prometheus::has_discovery(&settings) {
            return "Prometheus finds it too.".to_owned();
        }
        let Some(switched) = prometheus::switch_to_discovery(&settings, node) else {
            return format!(
                "Add {} to the targets of Prometheus, or let it find all nodes: see docs/operating/cluster.md#prometheus.",
                node.http
            );
        };
        files.add(prometheus::FOLDER, [(prometheus::SETTINGS_FILE, switched)]);
        format!(
            "{} now finds the nodes by service discovery, which nodes answer from release 0.5 on. Once the new node runs, give \
             Prometheus that file and reload it.",
            file.display()
        )
    }
}

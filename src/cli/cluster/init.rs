//! `syncline cluster init`: writes a folder for each node of a new cluster with its keys and settings, and the settings of Redis and
//! Prometheus.

use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use secrecy::ExposeSecret as _;
use syncline_audit::AuditKey;
use syncline_base::config::{self, Settings};
use syncline_base::secret::{SecretRef, private};
use toml::{Table, Value};

use super::folder::{
    AUTHORITY_KEY_FILE, FlatSettings, INSTALLED_SETTINGS, PlannedFiles, SEEDS_MAX, SETTINGS_FILE,
    describe_nodes, locate_home, quote_path, render_start, render_step, to_file_error,
};
use super::keys::{ClusterAuthority, make_secret, to_internal};
use super::nodes::{FirstPorts, PlannedNode, plan_node};
use super::prometheus;
use super::redis::{PASSWORD_FILE, PlannedRedis, RedisArgs, check_ports};
use crate::cli::output::Printer;
use crate::cli::{CliError, config_dir};

/// The archive's folder, in the shared folder or in that of a cluster on one machine.
const ARCHIVE_FOLDER: &str = "archive";

/// The value of `archive.rest`.
const REST: &str = "1d";

#[derive(Debug, clap::Args)]
#[command(after_help = "\
Examples:
  # three nodes on this machine, to try it
  syncline cluster init cluster --nodes 3 --redis redis://127.0.0.1:6379

  syncline cluster init cluster --nodes a=n1.example,b=n2.example,c=10.0.0.3 \\
    --redis rediss://redis.example:6379 --redis-certificates \\
    --redis-password env:REDIS_PASSWORD --shared /mnt/syncline")]
pub(in crate::cli) struct InitArgs {
    /// The folder to create.
    directory: PathBuf,
    /// Each node as NAME=HOST, with a host name or an IP address; or a number of nodes on this machine.
    #[arg(long, value_name = "NODES")]
    nodes: String,
    /// The port for webhooks, the API and the console. Further nodes on a machine take the next ones.
    #[arg(long, default_value_t = 7171, value_parser = clap::value_parser!(u16).range(1..))]
    port: u16,
    /// The port between nodes, for UDP and TCP.
    #[arg(long, value_name = "PORT", default_value_t = 7946, value_parser = clap::value_parser!(u16).range(1..))]
    cluster_port: u16,
    /// The cluster's name, with which all its keys in Redis begin.
    #[arg(long, default_value = "syncline")]
    name: String,
    /// A folder that all nodes share. It turns encryption and the archive on.
    #[arg(long, value_name = "FOLDER")]
    shared: Option<PathBuf>,
    /// A folder that all nodes share, for the archive alone. Records that rest for a day move there from Redis.
    #[arg(long, value_name = "FOLDER")]
    archive: Option<PathBuf>,
    /// The connector of a bucket for the archive, instead of a folder.
    #[arg(long, value_name = "NAME", conflicts_with = "archive")]
    archive_connector: Option<String>,
    #[command(flatten)]
    redis: RedisArgs,
}

/// A cluster to be, with absolute paths.
struct PlannedCluster<'a> {
    args: &'a InitArgs,
    root: PathBuf,
    nodes: Vec<PlannedNode>,
    redis: PlannedRedis<'a>,
    integration: PathBuf,
    shared: Option<PathBuf>,
    archive: Option<PathBuf>,
}

impl InitArgs {
    pub(super) fn run(&self, out: Printer) -> Result<(), CliError> {
        let cluster = self.plan()?;
        cluster.make_files()?.write(&cluster.root)?;
        if let Some(archive) = cluster.find_own_archive() {
            private::create_directory(archive).map_err(to_file_error(archive))?;
        }
        let mut report = describe_nodes(&cluster.root, &cluster.nodes);
        report["rest"] = cluster.has_archive().then_some(REST).into();
        out.print_report(&report, |_| cluster.render_steps())
    }

    fn plan_nodes(&self) -> Result<Vec<PlannedNode>, CliError> {
        let texts: Vec<String> = match self.nodes.parse() {
            Ok(count @ 1..=26) => ('a'..='z').take(count).map(String::from).collect(),
            _ if self.nodes.split(',').all(|node| node.contains('=')) => {
                self.nodes.split(',').map(String::from).collect()
            }
            _ => {
                return Err(CliError::input(format!(
                    "--nodes: `{}` does not give each node a name and a host",
                    self.nodes
                ))
                .fix("write `a=10.0.0.1,b=node-2.example`, or a number from 1 to 26"));
            }
        };
        let (ports, mut nodes) = (FirstPorts { http: self.port, gossip: self.cluster_port }, Vec::new());
        for text in &texts {
            nodes.push(plan_node(text, ports, &nodes)?);
        }
        Ok(nodes)
    }

    fn plan(&self) -> Result<PlannedCluster<'_>, CliError> {
        let absolute = |path: &Path| std::path::absolute(path).map_err(to_file_error(path));
        let (nodes, redis, root) = (self.plan_nodes()?, self.redis.plan()?, absolute(&self.directory)?);
        if root.exists() {
            return Err(CliError::input(format!("{} exists", root.display())).fix(
                "name a new folder: new keys would lock the nodes out. `syncline cluster add` adds a node",
            ));
        }
        nodes.iter().try_for_each(|node| check_ports(&self.redis.redis, node))?;
        let mut folders = redis.list_folders().chain([prometheus::FOLDER]).collect::<Vec<_>>();
        let is_local = nodes.iter().all(PlannedNode::is_local);
        let shared = self.shared.as_deref().map(absolute).transpose()?;
        let archive = match (&self.archive, &shared) {
            _ if self.archive_connector.is_some() => None,
            (Some(folder), _) if !is_local && folder.is_relative() => {
                return Err(CliError::input(format!(
                    "--archive: `{}` is a folder of this machine",
                    folder.display()
                ))
                .fix("write the absolute path at which all nodes' machines mount the shared folder"));
            }
            (Some(folder), _) => Some(absolute(folder)?),
            (None, Some(shared)) => Some(shared.join(ARCHIVE_FOLDER)),
            // On several machines, each node would have an archive of its own, and miss the records in the others.
            (None, None) => is_local.then(|| {
                folders.push(ARCHIVE_FOLDER);
                root.join(ARCHIVE_FOLDER)
            }),
        };
        if let Some(node) = nodes.iter().find(|node| folders.contains(&&*node.name)) {
            return Err(CliError::input(format!("--nodes: `{}` is the name of another folder", node.name))
                .fix("choose another name for the node"));
        }
        let integration = if is_local {
            absolute(&config_dir())?
        } else {
            Path::new(INSTALLED_SETTINGS).join("integration")
        };
        Ok(PlannedCluster { args: self, root, nodes, redis, integration, shared, archive })
    }
}

/// Checks `settings` as a node would, and names the flag behind a mistake.
fn check_settings(settings: &FlatSettings) -> Result<(), CliError> {
    let assign = |(key, value): (&String, &Value)| match value {
        Value::String(text) => format!("{key}={text}"),
        other => format!("{key}={other}"),
    };
    let explain = |mistake: &config::Mistake| match &*mistake.key {
        "cluster.name" => format!("--name: {}", mistake.text),
        key => format!("`{key}`: {}", mistake.text),
    };
    match Settings::load(None, Vec::new(), &settings.0.iter().map(assign).collect::<Vec<_>>()) {
        Ok(_) => Ok(()),
        Err(config::Error::Mistakes(all)) => {
            Err(CliError::input(all.iter().map(explain).collect::<Vec<_>>().join("\n")))
        }
        Err(error) => Err(CliError::input(error.to_string())),
    }
}

impl PlannedCluster<'_> {
    fn has_archive(&self) -> bool {
        self.archive.is_some() || self.args.archive_connector.is_some()
    }

    /// Returns the archive's folder if it is in the new one. Any other may be a mount point, which is not ours to create.
    fn find_own_archive(&self) -> Option<&Path> {
        self.archive.as_deref().filter(|archive| archive.starts_with(&self.root))
    }

    fn make_files(&self) -> Result<PlannedFiles, CliError> {
        let mut files = PlannedFiles::default();
        for node in &self.nodes {
            let settings = self.list_settings(node);
            check_settings(&settings)?;
            files.add(&node.name, [(SETTINGS_FILE, settings.render())]);
        }
        let (authority, key) = ClusterAuthority::create(&self.args.name)?;
        let viewer = hex::encode(make_secret()?);
        files.add("", [(AUTHORITY_KEY_FILE, key)]);
        let for_prometheus = [
            (prometheus::SETTINGS_FILE, prometheus::render_settings(&self.nodes)),
            ("rules.yml", include_str!("../../../deploy/prometheus/rules.yml").to_owned()),
            ("ca.pem", authority.certificate.clone()),
            ("token", viewer.clone()),
        ];
        files.add(prometheus::FOLDER, for_prometheus);
        self.redis.add_files(&mut files, &authority, &self.root)?;
        let mut common = vec![
            ("ca.pem", authority.certificate.clone()),
            ("gossip.key", STANDARD.encode(make_secret()?)),
            ("audit-key.pem", AuditKey::generate_pem().map_err(to_internal)?),
            ("admin-token", hex::encode(make_secret()?)),
            ("prometheus-token", viewer),
        ];
        if self.shared.is_some() {
            common.push(("privacy.key", STANDARD.encode(make_secret()?)));
        }
        if let Some(password) = &self.redis.password {
            common.push((PASSWORD_FILE, format!("{}\n", password.expose_secret())));
        }
        for node in &self.nodes {
            files.add(&node.name, common.iter().cloned().chain(authority.issue_for_node(node)?));
        }
        Ok(files)
    }

    fn list_settings(&self, node: &PlannedNode) -> FlatSettings {
        let (home, mut settings) = (locate_home(node, &self.root), FlatSettings::default());
        let secret = |file: &str| SecretRef::File(home.join(file)).to_string();
        let token = |(name, role): (&str, &str)| {
            let fields = [
                ("name", name.to_owned()),
                ("role", role.to_owned()),
                ("token", secret(&format!("{name}-token"))),
            ];
            fields.into_iter().map(|(key, text)| (key.to_owned(), Value::from(text))).collect::<Table>()
        };
        settings.set_node(node, &self.root);
        settings.set_path("node.config_dir", &self.integration);
        settings.set("cluster.name", self.args.name.as_str());
        settings.set(
            "cluster.seeds",
            self.nodes.iter().take(SEEDS_MAX).map(PlannedNode::format_gossip).collect::<Vec<_>>(),
        );
        settings.set("cluster.keys", secret("gossip.key"));
        settings.set("cluster.linger", prometheus::LINGER);
        settings.set_path("cluster.tls.ca", &home.join("ca.pem"));
        for section in ["http.tls", "cluster.tls"] {
            settings.set_path(&format!("{section}.cert"), &home.join("cert.pem"));
            settings.set_path(&format!("{section}.key"), &home.join("key.pem"));
        }
        settings.set("audit.key", secret("audit-key.pem"));
        settings.set("auth.tokens", [("admin", "admin"), ("prometheus", "viewer")].map(token).to_vec());
        self.redis.configure_node(&mut settings, &home);
        if let Some(shared) = &self.shared {
            settings.set("privacy.key", secret("privacy.key"));
            settings.set_path("privacy.keys_dir", &shared.join("keys"));
        }
        if let Some(folder) = &self.archive {
            settings.set_path("archive.folder", folder);
        }
        if let Some(connector) = &self.args.archive_connector {
            settings.set("archive.connector", connector.as_str());
        }
        if self.has_archive() {
            settings.set("archive.rest", REST);
        }
        settings
    }

    fn render_archive(&self) -> String {
        let rests = |place: &str| {
            format!(
                "Records that rest for a day move from Redis to {place}. Keep it as safe as Redis: it holds open work."
            )
        };
        match (&self.archive, &self.args.archive_connector) {
            (_, Some(connector)) => {
                render_step(&rests(&format!("the bucket of the connector `{connector}`")), [])
            }
            (Some(folder), None) => match folder.strip_prefix(&self.root) {
                Ok(below) => render_step(&rests(&self.args.directory.join(below).display().to_string()), []),
                Err(_outside) => render_step(
                    &format!("{} All nodes must see the same folder. Create it first:", rests("the archive")),
                    [format!("mkdir -p {}", quote_path(folder))],
                ),
            },
            (None, None) => render_step(
                "Resting is off, so every record stays in Redis' memory. It needs an archive that all machines share. To have \
                 one, delete the unused folder, and run this command again with --archive FOLDER or --archive-connector NAME.",
                [],
            ),
        }
    }

    fn render_steps(&self) -> String {
        let (directory, first) = (&self.args.directory, &self.nodes[0]);
        let count =
            if self.nodes.len() == 1 { "1 node".to_owned() } else { format!("{} nodes", self.nodes.len()) };
        let keep = if self.shared.is_some() { " Keep a copy of privacy.key in another place." } else { "" };
        let wrote = format!(
            "Wrote the keys and settings of {count} to {}. Keep that folder for `syncline cluster add`.{keep}",
            directory.display()
        );
        let mut steps = vec![render_step(&wrote, []), self.render_archive()];
        steps.extend(self.redis.render_steps(directory, &first.name));
        steps.push(render_start(directory, &self.nodes));
        let file = |folder: &str, name: &str| quote_path(&directory.join(folder).join(name));
        let here = if directory.is_relative() { "$PWD/" } else { "" };
        let ask = [
            format!("export SYNCLINE_NODE=https://{}", first.format_http()),
            format!("export SYNCLINE_CA={here}{}", file(&first.name, "ca.pem")),
            format!("export SYNCLINE_TOKEN_REF=file:{here}{}", file(&first.name, "admin-token")),
            "syncline cluster status".to_owned(),
        ];
        let watch = [
            format!("prometheus --config.file={} \\", file(prometheus::FOLDER, prometheus::SETTINGS_FILE)),
            format!("  --storage.tsdb.path={} \\", file(prometheus::FOLDER, "data")),
            "  --web.listen-address=127.0.0.1:9090".to_owned(),
        ];
        steps.extend([render_step("Ask the cluster:", ask), render_step("Watch it:", watch)]);
        steps.join("\n\n")
    }
}

//! `syncline cluster init`: writes a folder for each node of a new cluster, with its keys and settings, and the settings of Prometheus.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write as _;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair,
    KeyUsagePurpose,
};
use ring::rand::{SecureRandom as _, SystemRandom};
use serde_json::json;
use syncline_audit::AuditKey;
use syncline_base::clock::{Clock as _, SystemClock};
use syncline_base::config::Settings;
use syncline_base::secret::private;

use crate::cli::output::Printer;
use crate::cli::{CliError, config_dir};

/// The ports of the first node on a machine. Each further one takes the next.
const HTTP_PORT: u16 = 7171;
const GOSSIP_PORT: u16 = 7946;

/// The folders of the Debian package.
const INSTALLED_SETTINGS: &str = "/etc/syncline";
const INSTALLED_DATA: &str = "/var/lib/syncline";

/// The certificates end on 1 January, this many years from now.
const YEARS_VALID: i32 = 10;

#[derive(Debug, clap::Args)]
#[command(after_help = "\
Examples:
  # three nodes on this machine, to try it
  syncline cluster init cluster --nodes 3 --redis redis://127.0.0.1:6379

  syncline cluster init cluster --nodes a=10.0.0.1,b=10.0.0.2,c=10.0.0.3 \\
    --redis rediss://redis.example:6379 --shared /mnt/syncline")]
pub(in crate::cli) struct InitArgs {
    /// The folder to create.
    directory: PathBuf,
    /// Each node as NAME=IP, or a number of nodes on this machine.
    #[arg(long, value_name = "NODES")]
    nodes: String,
    /// The address of Redis. May be repeated.
    #[arg(long, value_name = "URL", required = true)]
    redis: Vec<String>,
    /// The cluster's name, with which all its keys in Redis begin.
    #[arg(long, default_value = "syncline")]
    name: String,
    /// A folder that all nodes share. It turns encryption and the archive on.
    #[arg(long, value_name = "FOLDER")]
    shared: Option<PathBuf>,
}

/// A node to be.
struct PlannedNode {
    name: String,
    http: SocketAddr,
    gossip: SocketAddr,
}

/// The text of each file, by its path in the new folder.
type PlannedFiles = BTreeMap<PathBuf, String>;

fn parse_nodes(text: &str) -> Result<Vec<PlannedNode>, CliError> {
    let refuse = |why: String| {
        CliError::input(format!("--nodes: {why}"))
            .fix("write `a=10.0.0.1,b=10.0.0.2`, or a number from 1 to 26")
    };
    let parse = |node: &str| {
        let parsed = node
            .split_once('=')
            .and_then(|(name, ip)| Some((name.trim().to_owned(), ip.trim().parse().ok()?)));
        parsed.ok_or_else(|| refuse(format!("`{node}` is not a name with an IP address")))
    };
    let named: Vec<(String, IpAddr)> = match text.parse() {
        Ok(count @ 1..=26) => {
            ('a'..='z').take(count).map(|name| (name.into(), Ipv4Addr::LOCALHOST.into())).collect()
        }
        _ => text.split(',').map(parse).collect::<Result<_, _>>()?,
    };
    let (mut names, mut on_machine, mut nodes) =
        (BTreeSet::new(), BTreeMap::<IpAddr, u16>::new(), Vec::new());
    for (name, ip) in named {
        let is_plain = !name.is_empty() && name.chars().all(|c| matches!(c, 'a'..='z' | '0'..='9' | '-'));
        if !is_plain || !names.insert(name.clone()) {
            return Err(refuse(format!("`{name}` is used twice, or has more than a-z, 0-9 and -")));
        }
        let place = on_machine.entry(ip).or_default();
        nodes.push(PlannedNode {
            name,
            http: (ip, HTTP_PORT + *place).into(),
            gossip: (ip, GOSSIP_PORT + *place).into(),
        });
        *place += 1;
    }
    let is_local = |ip: &IpAddr| ip.is_loopback();
    if !on_machine.keys().all(is_local) && on_machine.iter().any(|(ip, count)| is_local(ip) || *count > 1) {
        return Err(refuse("each node needs an address of its own, unless all are on 127.0.0.1".to_owned()));
    }
    Ok(nodes)
}

fn to_internal(error: impl std::fmt::Display) -> CliError {
    CliError::internal(format!("cannot make the keys: {error}"))
}

fn make_secret() -> Result<[u8; 32], CliError> {
    let mut bytes = [0; 32];
    SystemRandom::new().fill(&mut bytes).map(|()| bytes).map_err(to_internal)
}

fn draft_certificate(subject: &str, names: Vec<String>) -> Result<CertificateParams, CliError> {
    let year: i32 = format!("{:.4}", SystemClock.now().to_string()).parse().map_err(to_internal)?;
    let mut params = CertificateParams::new(names).map_err(to_internal)?;
    params.distinguished_name.push(DnType::CommonName, subject);
    params.not_after = rcgen::date_time_ymd(year + YEARS_VALID, 1, 1);
    Ok(params)
}

impl InitArgs {
    pub(super) fn run(&self, out: Printer) -> Result<(), CliError> {
        let nodes = parse_nodes(&self.nodes)?;
        let refuse =
            |error: std::io::Error| CliError::input(format!("{}: {error}", self.directory.display()));
        let root = std::path::absolute(&self.directory).map_err(refuse)?;
        if root.exists() {
            return Err(CliError::input(format!("{} exists", root.display()))
                .fix("name a new folder: new keys would lock the nodes out"));
        }
        let mut files = self.make_keys(&nodes)?;
        for node in &nodes {
            let settings = self.list_settings(node, &nodes, &root).map_err(refuse)?;
            let lines: Vec<_> = settings.iter().map(|(key, value)| format!("{key} = {value}")).collect();
            let unquoted: Vec<_> =
                settings.iter().map(|(key, value)| format!("{key}={}", value.trim_matches('"'))).collect();
            Settings::load(None, Vec::new(), &unquoted)
                .map_err(|error| CliError::input(error.to_string()))?;
            let text =
                format!("# `syncline run --print-defaults` explains all settings.\n{}\n", lines.join("\n"));
            files.insert(Path::new(&node.name).join("syncline.toml"), text);
        }
        files.insert(
            "prometheus/rules.yml".into(),
            include_str!("../../../deploy/prometheus/rules.yml").to_owned(),
        );
        files.insert("prometheus/prometheus.yml".into(), render_scrape(&nodes));
        for (path, text) in &files {
            let path = root.join(path);
            private::create_directory(path.parent().unwrap_or(&root)).map_err(refuse)?;
            private::create(&path).and_then(|mut file| file.write_all(text.as_bytes())).map_err(refuse)?;
        }
        let listed: Vec<_> = nodes
            .iter()
            .map(|node| json!({"name": node.name, "url": format!("https://{}", node.http)}))
            .collect();
        out.print_report(&json!({"directory": root, "nodes": listed}), |_| self.render_steps(&nodes))
    }

    fn make_keys(&self, nodes: &[PlannedNode]) -> Result<PlannedFiles, CliError> {
        let mut params = draft_certificate(&format!("{} authority", self.name), Vec::new())?;
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign];
        let key = KeyPair::generate().map_err(to_internal)?;
        let (authority, viewer) =
            (params.self_signed(&key).map_err(to_internal)?.pem(), hex::encode(make_secret()?));
        let mut files = PlannedFiles::from([
            ("ca-key.pem".into(), key.serialize_pem()),
            ("prometheus/ca.pem".into(), authority.clone()),
            ("prometheus/token".into(), viewer.clone()),
        ]);
        let mut common = vec![
            ("ca.pem", authority),
            ("gossip.key", STANDARD.encode(make_secret()?)),
            ("audit-key.pem", AuditKey::generate_pem().map_err(to_internal)?),
            ("admin-token", hex::encode(make_secret()?)),
            ("prometheus-token", viewer),
        ];
        if self.shared.is_some() {
            common.push(("privacy.key", STANDARD.encode(make_secret()?)));
        }
        let issuer = Issuer::new(params, key);
        for node in nodes {
            let name = format!("{}.{}", node.name, self.name);
            let mut params = draft_certificate(&name, vec![name.clone(), node.http.ip().to_string()])?;
            params.extended_key_usages =
                vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
            params.use_authority_key_identifier_extension = true;
            let key = KeyPair::generate().map_err(to_internal)?;
            let own = [
                ("cert.pem", params.signed_by(&key, &issuer).map_err(to_internal)?.pem()),
                ("key.pem", key.serialize_pem()),
            ];
            files.extend(
                common
                    .iter()
                    .cloned()
                    .chain(own)
                    .map(|(file, text)| (Path::new(&node.name).join(file), text)),
            );
        }
        Ok(files)
    }

    /// Returns a node's settings by dotted key, as TOML. Nodes on this machine run where they are written.
    fn list_settings(
        &self,
        node: &PlannedNode,
        nodes: &[PlannedNode],
        root: &Path,
    ) -> std::io::Result<Vec<(&'static str, String)>> {
        let (folder, data, integration) = if node.http.ip().is_loopback() {
            let folder = root.join(&node.name);
            (folder.clone(), folder.join("data"), std::path::absolute(config_dir())?)
        } else {
            (
                INSTALLED_SETTINGS.into(),
                INSTALLED_DATA.into(),
                Path::new(INSTALLED_SETTINGS).join("integration"),
            )
        };
        let path = |file: &str| json!(folder.join(file).to_string_lossy());
        let secret = |file: &str| json!(format!("file:{}", folder.join(file).display()));
        let mut settings = vec![
            ("node.name", json!(node.name)),
            ("node.data_dir", json!(data.to_string_lossy())),
            ("node.config_dir", json!(integration.to_string_lossy())),
            ("http.listen", json!(node.http)),
            ("http.tls.cert", path("cert.pem")),
            ("http.tls.key", path("key.pem")),
            ("journal.store", json!("redis")),
            ("journal.redis.urls", json!(self.redis)),
            ("cluster.name", json!(self.name)),
            ("cluster.listen", json!(node.gossip)),
            ("cluster.seeds", json!(nodes.iter().take(3).map(|seed| seed.gossip).collect::<Vec<_>>())),
            ("cluster.keys", secret("gossip.key")),
            ("cluster.tls.ca", path("ca.pem")),
            ("cluster.tls.cert", path("cert.pem")),
            ("cluster.tls.key", path("key.pem")),
            ("audit.key", secret("audit-key.pem")),
        ];
        if let Some(shared) = self.shared.as_ref().map(std::path::absolute).transpose()? {
            let below = |name: &str| json!(shared.join(name).to_string_lossy());
            settings.extend([
                ("privacy.key", secret("privacy.key")),
                ("privacy.keys_dir", below("keys")),
                ("archive.folder", below("archive")),
            ]);
        }
        let token = |(name, role): (&str, &str)| {
            format!(
                "  {{ name = \"{name}\", role = \"{role}\", token = {} }},\n",
                secret(&format!("{name}-token"))
            )
        };
        let tokens = [("admin", "admin"), ("prometheus", "viewer")].map(token).concat();
        Ok(settings
            .into_iter()
            .map(|(key, value)| (key, value.to_string()))
            .chain([("auth.tokens", format!("[\n{tokens}]"))])
            .collect())
    }

    fn render_steps(&self, nodes: &[PlannedNode]) -> String {
        let (folder, PlannedNode { name, http, .. }) = (self.directory.display(), &nodes[0]);
        let start = if http.ip().is_loopback() {
            let commands: Vec<_> = nodes
                .iter()
                .map(|node| format!("  syncline run --config {folder}/{}/syncline.toml", node.name))
                .collect();
            format!("Start each node in a terminal of its own:\n{}", commands.join("\n"))
        } else {
            format!(
                "Copy the files in each node's folder to {INSTALLED_SETTINGS} on its machine, so that\nthe user `syncline` can read them, and the integration to\n{INSTALLED_SETTINGS}/integration. Then start the nodes:\n  systemctl enable --now syncline"
            )
        };
        let shared = self.shared.as_ref().map(|shared| {
            format!(
                "Create the archive's folder first, and keep a copy of privacy.key:\n  mkdir -p {}\n\n",
                shared.join("archive").display()
            )
        });
        format!(
            "Wrote the keys and settings of {} nodes to {folder}.\n\n{}{start}\n\nAsk the cluster:\n  export SYNCLINE_NODE=https://{http} SYNCLINE_CA={folder}/{name}/ca.pem\n  export SYNCLINE_TOKEN_REF=file:$PWD/{folder}/{name}/admin-token\n  syncline cluster status\n\nWatch it:\n  prometheus --config.file={folder}/prometheus/prometheus.yml",
            nodes.len(),
            shared.unwrap_or_default()
        )
        .replace("$PWD//", "/")
    }
}

fn render_scrape(nodes: &[PlannedNode]) -> String {
    let targets = json!(nodes.iter().map(|node| node.http).collect::<Vec<_>>());
    format!(
        "global: {{scrape_interval: 15s}}\nrule_files: [rules.yml]\nscrape_configs:\n  - job_name: syncline\n    scheme: https\n    tls_config: {{ca_file: ca.pem}}\n    authorization: {{credentials_file: token}}\n    static_configs: [{{targets: {targets}}}]\n"
    )
}

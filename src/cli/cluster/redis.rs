//! The `redis.conf` of each Redis server of a new cluster.

use std::fmt::Write as _;
use std::net::IpAddr;
use std::path::{Path, PathBuf};

use reqwest::Url;
use secrecy::{ExposeSecret as _, SecretString};
use syncline_base::config::ByteSize;
use syncline_base::secret::SecretRef;

use super::folder::{FlatSettings, PlannedFiles, quote_path, render_step};
use super::keys::ClusterAuthority;
use super::nodes::PlannedNode;
use crate::cli::CliError;

/// The settings that every server gets.
const RECOMMENDED: &str = include_str!("redis.conf");

/// The file with the password, in each node's folder.
pub(super) const PASSWORD_FILE: &str = "redis-password";

/// The folders of Debian's package of Redis.
const INSTALLED_SETTINGS: &str = "/etc/redis";
const INSTALLED_DATA: &str = "/var/lib/redis";

/// The members of a Redis Cluster also listen this far above their port.
const BUS_OFFSET: u16 = 10_000;
const PRIMARIES_MIN: usize = 3;

/// An empty store takes a few MiB, and Redis reads `maxmemory 0` as no limit.
const MEMORY_MIN: ByteSize = ByteSize(16 << 20);

#[derive(Debug, clap::Args)]
#[command(next_help_heading = "Redis")]
pub(super) struct RedisArgs {
    /// The address of Redis. Repeat it for each replica, or for each primary of a Redis Cluster.
    #[arg(long, value_name = "URL", required = true)]
    pub(super) redis: Vec<String>,
    /// The addresses belong to a Redis Cluster.
    #[arg(long)]
    redis_cluster: bool,
    /// Where to read the password of Redis: `env:NAME` or `file:PATH`.
    // Not a `SecretRef`: clap's error would show a password that is given in its place.
    #[arg(long, value_name = "REFERENCE")]
    redis_password: Option<String>,
    /// The `maxmemory` of each server; at most half of its machine's memory.
    #[arg(long, value_name = "SIZE", default_value = "2GiB")]
    redis_memory: ByteSize,
    /// For `rediss://`: issue the servers' certificates from the cluster's authority, and trust no other.
    #[arg(long)]
    redis_certificates: bool,
}

/// A Redis server to be.
struct PlannedServer {
    /// Its folder in the cluster's.
    folder: String,
    /// Its name or its IP address, without brackets.
    host: String,
    port: u16,
    has_tls: bool,
}

impl PlannedServer {
    fn parse(folder: String, url: &str) -> Option<Self> {
        let url = Url::parse(url).ok().filter(|url| matches!(url.scheme(), "redis" | "rediss"))?;
        let host = url.host_str()?.trim_matches(['[', ']']).to_ascii_lowercase();
        let port = Some(url.port().unwrap_or(6379)).filter(|port| *port > 0)?;
        Some(Self { folder, host, port, has_tls: url.scheme() == "rediss" })
    }

    fn is_local(&self) -> bool {
        self.host == "localhost" || self.host.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback())
    }

    /// Returns the folder in which the server finds its files when it runs.
    fn locate_home(&self, root: &Path) -> PathBuf {
        if self.is_local() { root.join(&self.folder) } else { INSTALLED_SETTINGS.into() }
    }
}

/// The Redis servers of a new cluster.
pub(super) struct PlannedRedis<'a> {
    args: &'a RedisArgs,
    servers: Vec<PlannedServer>,
    pub(super) password: Option<SecretString>,
}

impl RedisArgs {
    /// Checks the flags, and reads the password.
    pub(super) fn plan(&self) -> Result<PlannedRedis<'_>, CliError> {
        let mut servers: Vec<PlannedServer> = Vec::new();
        for (number, url) in (1..).zip(&self.redis) {
            // An address is never shown: it may hold a password.
            let refuse = |why: &str| CliError::input(format!("--redis: address {number} {why}"));
            if url.contains('@') {
                return Err(refuse("holds a user or password").fix("use `--redis-password env:NAME` instead"));
            }
            let folder = if self.redis.len() == 1 { "redis".to_owned() } else { format!("redis-{number}") };
            let server = PlannedServer::parse(folder, url).ok_or_else(|| {
                refuse("cannot be read").fix("write `redis://HOST:PORT`, or `rediss://HOST:PORT` for TLS")
            })?;
            if servers.iter().any(|other| (&other.host, other.port) == (&server.host, server.port)) {
                return Err(refuse("is given twice").fix("name each server once"));
            }
            if self.redis_certificates && !server.has_tls {
                return Err(refuse("has no TLS").fix("write `rediss://`, or leave --redis-certificates out"));
            }
            servers.push(server);
        }
        if self.redis_memory < MEMORY_MIN {
            return Err(CliError::input(format!("--redis-memory: {} is too little", self.redis_memory))
                .fix(format!("give it at least {MEMORY_MIN}")));
        }
        let password =
            self.redis_password.as_ref().map(|reference| reference.parse::<SecretRef>()?.resolve());
        let password =
            password.transpose().map_err(|error| CliError::input(format!("--redis-password: {error}")))?;
        Ok(PlannedRedis { args: self, servers, password })
    }
}

/// Checks that `node` would listen on no port of the servers at `urls`.
pub(super) fn check_ports(urls: &[String], node: &PlannedNode) -> Result<(), CliError> {
    let ip = node.gossip.ip();
    let is_there = |server: &PlannedServer| {
        node.host.as_ref() == Some(&server.host)
            || server.host.parse() == Ok(ip)
            || (server.host == "localhost" && ip.is_loopback())
    };
    let servers = urls.iter().filter_map(|url| PlannedServer::parse(String::new(), url));
    let mut ports = servers.filter(is_there).map(|server| server.port);
    let Some(port) = ports.find(|port| [node.http.port(), node.gossip.port()].contains(port)) else {
        return Ok(());
    };
    Err(CliError::input(format!("node `{}` would get port {port}, which is Redis'", node.name))
        .fix("choose another --port or --cluster-port"))
}

/// Returns `text` as one argument in `redis.conf`.
fn quote(text: &str) -> String {
    let mut quoted = String::from('"');
    for byte in text.bytes() {
        if matches!(byte, b' '..=b'~') && !matches!(byte, b'"' | b'\\') {
            quoted.push(byte.into());
        } else {
            let _ = write!(quoted, "\\x{byte:02x}");
        }
    }
    quoted + "\""
}

impl PlannedRedis<'_> {
    /// Returns the names of the servers' folders.
    pub(super) fn list_folders(&self) -> impl Iterator<Item = &str> {
        self.servers.iter().map(|server| &*server.folder)
    }

    /// Sets `[journal]` for a node whose files are in `home`.
    pub(super) fn configure_node(&self, settings: &mut FlatSettings, home: &Path) {
        settings.set("journal.store", "redis");
        settings.set("journal.redis.urls", self.args.redis.clone());
        if self.args.redis_cluster {
            settings.set("journal.redis.cluster_mode", true);
        }
        if self.password.is_some() {
            settings.set("journal.redis.password", SecretRef::File(home.join(PASSWORD_FILE)).to_string());
        }
        if self.args.redis_certificates {
            settings.set_path("journal.redis.ca", &home.join("ca.pem"));
        }
    }

    pub(super) fn add_files(
        &self,
        files: &mut PlannedFiles,
        authority: &ClusterAuthority,
        root: &Path,
    ) -> Result<(), CliError> {
        for server in &self.servers {
            files.add(&server.folder, [("redis.conf", self.render_conf(server, root))]);
            if self.args.redis_certificates {
                files.add(&server.folder, authority.issue(&server.folder, vec![server.host.clone()])?);
                files.add(&server.folder, [("ca.pem", authority.certificate.clone())]);
            }
        }
        Ok(())
    }

    fn render_conf(&self, server: &PlannedServer, root: &Path) -> String {
        let (PlannedServer { host, port, .. }, home) = (server, server.locate_home(root));
        let is_named = host.parse::<IpAddr>().is_err();
        let path = |path: &Path| quote(&path.to_string_lossy());
        let bind = match (is_named, server.is_local()) {
            (false, _) => host.as_str(),
            (true, true) => "127.0.0.1 -::1",
            (true, false) => "* -::*",
        };
        let mut lines = vec![
            "# Redis 7.0 or later, as the store of a Syncline cluster.".to_owned(),
            format!("bind {bind}"),
        ];
        if server.has_tls {
            lines.push(format!(
                "port 0\ntls-port {port}\ntls-auth-clients no\ntls-replication yes\ntls-cluster yes"
            ));
            let files = [("cert", "cert.pem"), ("key", "key.pem"), ("ca-cert", "ca.pem")];
            lines.extend(files.map(|(kind, file)| format!("tls-{kind}-file {}", path(&home.join(file)))));
        } else {
            lines.push(format!("port {port}"));
        }
        lines.push("protected-mode yes".to_owned());
        if let Some(password) = self.password.as_ref().map(|password| quote(password.expose_secret())) {
            lines.push(format!("requirepass {password}\nmasterauth {password}"));
        }
        let data = if server.is_local() {
            home
        } else if self.servers.iter().filter(|other| other.host == *host).count() > 1 {
            lines.push("# Create this folder: each server on a machine needs its own.".to_owned());
            Path::new(INSTALLED_DATA).join(port.to_string())
        } else {
            INSTALLED_DATA.into()
        };
        lines.push(format!(
            "dir {}\n\n{RECOMMENDED}maxmemory {}mb",
            path(&data),
            self.args.redis_memory.0 >> 20
        ));
        let first = &self.servers[0];
        if self.args.redis_cluster {
            lines.push("\ncluster-enabled yes\ncluster-node-timeout 5000".to_owned());
            lines.push(
                "# While one primary is away, the others keep working.\ncluster-require-full-coverage no"
                    .to_owned(),
            );
            if port.checked_add(BUS_OFFSET).is_none() {
                lines.push(format!("cluster-port {}", port - BUS_OFFSET));
            }
            if is_named {
                lines.push(format!(
                    "cluster-announce-hostname {host}\ncluster-preferred-endpoint-type hostname"
                ));
            }
        } else if server.folder != first.folder {
            lines.push(format!("\nreplicaof {} {}", first.host, first.port));
        }
        lines.join("\n") + "\n"
    }

    /// Returns the steps that start the servers, whose folders are in `directory`. `node` is the name of any node.
    pub(super) fn render_steps(&self, directory: &Path, node: &str) -> Vec<String> {
        let conf = |server: &PlannedServer| quote_path(&directory.join(&server.folder).join("redis.conf"));
        let (local, remote): (Vec<_>, Vec<_>) = self.servers.iter().partition(|server| server.is_local());
        let memory = self.args.redis_memory;
        let mut steps = Vec::new();
        if !local.is_empty() {
            let each = if local.len() == 1 { "" } else { "each " };
            let text =
                format!("Start {each}Redis in a terminal of its own. It may use {memory} (`maxmemory`):");
            steps.push(render_step(
                &text,
                local.iter().map(|server| format!("redis-server {}", conf(server))),
            ));
        }
        if !remote.is_empty() {
            let text = format!(
                "Copy the files for Redis to {INSTALLED_SETTINGS} on its machine, so that only the user `redis` can read them, and \
                 restart it. It may use {memory} (`maxmemory`). A hosted Redis needs the same settings."
            );
            steps.push(render_step(
                &text,
                remote.iter().map(|server| format!("{}: {}", server.host, conf(server))),
            ));
            if self.password.is_none() {
                let text = "Without a password, this redis.conf refuses other machines. To set one, delete the unused folder, and run this \
                            command again with `--redis-password env:NAME`.";
                steps.push(render_step(text, []));
            }
        }
        if !self.args.redis_certificates && self.servers.iter().any(|server| server.has_tls) {
            let text = "Redis needs cert.pem, key.pem and ca.pem beside its redis.conf, from an authority that the nodes' machines \
                        trust. With --redis-certificates, this command issues them.";
            steps.push(render_step(text, []));
        }
        if self.args.redis_cluster {
            steps.push(self.render_join(&directory.join(node)));
        }
        steps
    }

    /// Returns the step that makes one Redis Cluster of the servers. `node` is the folder of any node.
    fn render_join(&self, node: &Path) -> String {
        if self.servers.len() < PRIMARIES_MIN {
            let text = "These addresses must belong to a Redis Cluster that exists. For a new one, give --redis for each of at \
                        least three primaries.";
            return render_step(text, []);
        }
        let mut lines = Vec::new();
        if self.password.is_some() {
            lines.push(format!("REDISCLI_AUTH=$(cat {}) \\", quote_path(&node.join(PASSWORD_FILE))));
        }
        let tls = match (self.args.redis_certificates, self.servers[0].has_tls) {
            (true, _) => format!(" --tls --cacert {}", quote_path(&node.join("ca.pem"))),
            (false, true) => " --tls".to_owned(),
            (false, false) => String::new(),
        };
        lines.push(format!("redis-cli{tls} --cluster-yes --cluster create \\"));
        let addresses: Vec<_> =
            self.servers.iter().map(|server| format!("{}:{}", server.host, server.port)).collect();
        lines.push(format!("  {}", addresses.join(" \\\n    ")));
        render_step("Join them to a Redis Cluster, once:", lines)
    }
}

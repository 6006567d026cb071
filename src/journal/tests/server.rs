//! A Redis server of one test: its own process, port and directory.

use std::io::Write as _;
use std::net::{IpAddr, Ipv4Addr, TcpListener, TcpStream};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::LazyLock;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use syncline_journal::redis::{DurabilityTier, RedisOptions};
use tokio::net::TcpSocket;
use tokio::time::Instant;

/// The timeout for anything that must happen eventually.
const PATIENCE: Duration = Duration::from_mins(1);

/// The pause between two looks at a server, which leaves the processor to it.
const PAUSE: Duration = Duration::from_millis(10);

/// A running server. It ends with the test.
#[derive(Debug)]
pub(crate) struct Server {
    child: Child,
    /// The prefix of the server's command line.
    before: Vec<String>,
    pub(crate) host: IpAddr,
    pub(crate) port: u16,
    directory: tempfile::TempDir,
    settings: Vec<String>,
}

const HERE: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);

/// The settings of a Redis Cluster master.
const MASTER: &[&str] = &[
    "--appendonly",
    "yes",
    "--appendfsync",
    "always",
    "--cluster-enabled",
    "yes",
    "--cluster-node-timeout",
    "2000",
];

/// The settings that a journal requires of a server.
pub(crate) const SOUND: &[&str] =
    &["--appendonly", "yes", "--appendfsync", "always", "--aof-load-truncated", "no"];

impl Server {
    /// Starts a server whose acknowledged writes are durable.
    pub(crate) fn start() -> Self {
        Self::with(SOUND)
    }

    /// Starts a server with these settings.
    pub(crate) fn with(settings: &[&str]) -> Self {
        Self::behind(&[], settings)
    }

    /// Starts a server with these settings, and with `before` as its command prefix.
    pub(crate) fn behind(before: &[String], settings: &[&str]) -> Self {
        // A free port may be taken by someone else before the server has it.
        let started = free_ports().take(20).find_map(|port| Self::at(before.to_vec(), HERE, port, settings));
        started.unwrap_or_else(|| panic!("redis-server does not start with {settings:?}"))
    }

    /// Starts a server at this address, with `before` as its command prefix. Returns `None` if it fails to
    /// start.
    pub(crate) fn at(before: Vec<String>, host: IpAddr, port: u16, settings: &[&str]) -> Option<Self> {
        let directory = tempfile::tempdir().unwrap();
        let settings: Vec<String> = settings.iter().map(|&setting| setting.to_owned()).collect();
        let child = spawn(&before, (host, port), directory.path(), &settings);
        let mut server = Self { child, before, host, port, directory, settings };
        server.is_up().then_some(server)
    }

    pub(crate) fn url(&self) -> String {
        format!("redis://{}:{}", self.host, self.port)
    }

    /// Returns journal options for this server, under which any node may take any shard.
    pub(crate) fn options(&self) -> RedisOptions {
        RedisOptions {
            urls: vec![self.url()],
            lease: Duration::ZERO,
            cluster: "test".to_owned(),
            ..RedisOptions::default()
        }
    }

    /// Like `options`, but with deadlines that a busy machine does not reach.
    pub(crate) fn options_patient(&self) -> RedisOptions {
        RedisOptions { response_timeout: PATIENCE / 2, patience: PATIENCE, ..self.options() }
    }

    /// Like `options`, but a write is acknowledged only when `replicas` replicas have it.
    pub(crate) fn options_replicated(&self, replicas: u8) -> RedisOptions {
        let wait = Duration::from_secs(2);
        RedisOptions { tier: DurabilityTier::Replicated { replicas, wait, flushed: false }, ..self.options() }
    }

    /// Kills the server, as `kill -9` does.
    pub(crate) fn kill(&mut self) {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
    }

    /// Restarts the server on its stored data.
    pub(crate) fn restart(&mut self) {
        self.restart_with(&[]);
    }

    /// Restarts the server directly as a replica of `primary`.
    pub(crate) fn restart_behind(&mut self, primary: &Self) {
        self.restart_with(&["--replicaof", &primary.host.to_string(), &primary.port.to_string()]);
        self.until_in_step(primary);
    }

    /// Waits until this replica gets the commands of `primary`.
    fn until_in_step(&self, primary: &Self) {
        self.until("INFO", |info| info.contains("master_link_status:up"));
        // The link is up before the primary lists the replica as online, and that is up to a second before it
        // sends it any command.
        primary.say(&["PUBLISH", "tests", "first"]);
        primary.until_replicated(self);
    }

    /// Disconnects this replica from its primary, by pointing it to a socket that does not listen.
    pub(crate) fn cut_off(&self) {
        static NOBODY: LazyLock<TcpSocket> = LazyLock::new(|| {
            let socket = TcpSocket::new_v4().unwrap();
            socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
            socket
        });
        self.say(&["REPLICAOF", "127.0.0.1", &NOBODY.local_addr().unwrap().port().to_string()]);
    }

    fn restart_with(&mut self, more: &[&str]) {
        let settings: Vec<_> =
            self.settings.iter().cloned().chain(more.iter().map(|&s| s.to_owned())).collect();
        for _ in 0..3 {
            self.child = spawn(&self.before, (self.host, self.port), self.directory.path(), &settings);
            if self.is_up() {
                return;
            }
            self.repair();
        }
        panic!("it does not start again with what it has kept: look at {}", self.directory.path().display());
    }

    /// Truncates a partly written end of the log after a kill, as an operator would. That end was never
    /// acknowledged.
    fn repair(&self) {
        let manifest = self.directory.path().join("appendonlydir/appendonly.aof.manifest");
        let mut check = Command::new("redis-check-aof");
        let checked = check.arg("--fix").arg(manifest).stdin(Stdio::piped()).stdout(Stdio::null()).spawn();
        let mut checked = checked.expect("redis-check-aof comes with redis-cli");
        let _ = checked.stdin.take().expect("it is piped").write_all(b"y\n");
        let _ = checked.wait();
    }

    /// Sends a Redis command and returns the reply as text.
    pub(crate) fn say(&self, words: &[&str]) -> String {
        say_to(self.host, self.port, words)
    }

    /// Repeats a command until its reply satisfies `is`.
    pub(crate) fn until(&self, words: &str, is: impl Fn(&str) -> bool) {
        let words: Vec<&str> = words.split(' ').collect();
        let began = Instant::now();
        while !is(&self.say(&words)) {
            assert!(began.elapsed() < PATIENCE, "{words:?}: {}", self.say(&words));
            std::thread::sleep(PAUSE);
        }
    }

    /// Makes this server a replica of `primary`.
    pub(crate) fn follow(&self, primary: &Self) {
        self.say(&["REPLICAOF", &primary.host.to_string(), &primary.port.to_string()]);
        self.until_in_step(primary);
    }

    /// Waits until `replica` has caught up with this server.
    pub(crate) fn until_replicated(&self, replica: &Self) {
        let offset = |info: &str| {
            let line = info.lines().find_map(|line| line.strip_prefix("master_repl_offset:"));
            line.map(|offset| offset.trim().to_owned())
        };
        let there = offset(&self.say(&["INFO"]));
        let behind = |info: &str| offset(info).unwrap().parse::<u64>().unwrap();
        let there: u64 = there.unwrap().parse().unwrap();
        replica.until("INFO", |info| behind(info) >= there);
    }

    /// Suspends the process.
    pub(crate) fn stop(&self) {
        self.signal("-STOP");
    }

    /// Resumes the process.
    pub(crate) fn resume(&self) {
        self.signal("-CONT");
    }

    /// Waits until the server answers. Returns false if it exits or times out.
    fn is_up(&mut self) -> bool {
        let began = Instant::now();
        while began.elapsed() < PATIENCE {
            if self.child.try_wait().unwrap().is_some() {
                return false;
            }
            let answers = TcpStream::connect((self.host, self.port)).is_ok_and(|mut stream| {
                use std::io::Read as _;
                let mut answer = [0; 5];
                stream.write_all(b"PING\r\n").is_ok()
                    && stream.read_exact(&mut answer).is_ok()
                    && &answer == b"+PONG"
            });
            if answers {
                return true;
            }
            std::thread::sleep(PAUSE);
        }
        false
    }

    fn signal(&self, signal: &str) {
        let id = self.child.id().to_string();
        assert!(Command::new("sh").args(["-c", &format!("kill {signal} {id}")]).status().unwrap().success());
    }
}

/// Sends a Redis command to the local server at `port`.
pub(crate) fn say(port: u16, words: &[&str]) -> String {
    say_to(HERE, port, words)
}

fn say_to(host: IpAddr, port: u16, words: &[&str]) -> String {
    let (host, port) = (host.to_string(), port.to_string());
    let output = Command::new("redis-cli").args(["-h", &host, "-p", &port]).args(words).output();
    let output = output.expect("redis-cli cannot be started: install it, e.g. `apt-get install redis-tools`");
    String::from_utf8(output.stdout).unwrap().trim_end().to_owned()
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Returns free ports outside the ephemeral range, so that a killed server can bind its port again. The
/// cluster bus port, 10000 higher, is free as well.
fn free_ports() -> impl Iterator<Item = u16> {
    static ASKED: AtomicU32 = AtomicU32::new(0);
    let is_free = |port: u16| TcpListener::bind((HERE, port)).is_ok();
    let any = || {
        // Each process counts up from a port of its own, so no test gets the port of another test's killed server.
        let first = u64::from(std::process::id()).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 32;
        let next = first + u64::from(ASKED.fetch_add(1, Ordering::Relaxed));
        10_000 + u16::try_from(next % 10_000).expect("a remainder of 10000 fits")
    };
    std::iter::repeat_with(any).filter(move |port| is_free(*port) && is_free(*port + 10_000))
}

/// Starts the program that `REDIS_SERVER` names, or else `redis-server`. Some tests cover more on a newer
/// release.
fn spawn(before: &[String], address: (IpAddr, u16), directory: &Path, settings: &[String]) -> Child {
    let (host, port) = (address.0.to_string(), address.1.to_string());
    let own = std::env::var("REDIS_SERVER").unwrap_or_else(|_unset| "redis-server".to_owned());
    let words: Vec<_> = before.iter().chain([&own]).collect();
    let started = Command::new(words[0])
        .args(&words[1..])
        .args(["--port", &port, "--bind", &host, "--protected-mode", "no", "--save", "", "--dir"])
        .arg(directory)
        // By default, a primary waits five seconds for further replicas before it serves the first.
        .args(["--repl-diskless-sync-delay", "0"])
        .args(settings)
        .stdout(Stdio::null())
        .spawn();
    started.expect("redis-server cannot be started: install it, e.g. `apt-get install redis-server`")
}

/// Starts a primary and a synchronized replica.
pub(crate) fn pair() -> (Server, Server) {
    let (primary, replica) = (Server::start(), Server::start());
    replica.follow(&primary);
    (primary, replica)
}

/// Starts a Redis Cluster of three masters that hold all slots.
pub(crate) fn three_masters() -> Vec<Server> {
    redis_cluster(0)
}

/// Starts three masters, each with a synchronized replica. The masters come first in the result.
pub(crate) fn three_masters_with_replicas() -> Vec<Server> {
    let servers = redis_cluster(1);
    for master in &servers[..3] {
        master.until("INFO", |info| info.contains("state=online"));
    }
    servers
}

fn redis_cluster(replicas: usize) -> Vec<Server> {
    let servers: Vec<_> = (0..3 * (1 + replicas)).map(|_| Server::with(MASTER)).collect();
    let mut create = Command::new("redis-cli");
    create.args(["--cluster", "create"]);
    create.args(servers.iter().map(|server| format!("{}:{}", server.host, server.port)));
    let made = create.args(["--cluster-replicas", &replicas.to_string(), "--cluster-yes"]).output().unwrap();
    assert!(made.status.success(), "{}", String::from_utf8_lossy(&made.stdout));
    for server in &servers {
        server.until("CLUSTER INFO", |info| info.contains("cluster_state:ok"));
    }
    servers
}

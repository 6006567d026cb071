//! `syncline cluster`: shows and manages the nodes that share a store.

mod add;
mod folder;
mod init;
mod keys;
mod nodes;
mod prometheus;
mod redis;

use std::time::Duration;

use syncline_api::{self as api, AcceptLossRequest, OverrideRequest};

use super::client::{Client, NodeOptions};
use super::output::Printer;
use super::progress::ProgressLine;
use super::{CliError, show};

/// Interval between two checks of a draining node.
const LOOK_EVERY: Duration = Duration::from_millis(200);

const EXAMPLES: &str = "\
Examples:
  syncline cluster init cluster --nodes a=10.0.0.1,b=10.0.0.2,c=10.0.0.3 \\
    --redis rediss://redis.example:6379
  syncline cluster add cluster d=10.0.0.4
  syncline cluster status
  syncline cluster drain b --wait 60s --reason 'kernel upgrade'
  syncline cluster move 17 a --reason 'debugging'
  syncline cluster pause --reason 'rollout in progress'
  syncline cluster accept 17 --reason 'only the 06:00 backup is left'";

#[derive(Debug, clap::Subcommand)]
#[command(after_help = EXAMPLES)]
pub(super) enum ClusterCommand {
    /// Write the keys, certificates and settings for the nodes of a new cluster, its Redis and its Prometheus.
    Init(init::InitArgs),
    /// Write the certificate and settings for one more node. To remove a node, stop it.
    Add(add::AddNodeArgs),
    /// Show which node holds which shards. Exit code 1 if a node is down, or a shard is suspect or unknown.
    Status {
        /// Exit with code 1 unless the node is ready to accept messages, as its /readyz says.
        #[arg(long)]
        ready: bool,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Move all shards away from a node. It gets none until it is restarted, or until `undrain`.
    Drain {
        /// The node's name.
        name: String,
        /// How long to wait until the node holds no shard, e.g. `60s`; exit code 1 if it takes longer.
        #[arg(long, value_parser = humantime::parse_duration)]
        wait: Option<Duration>,
        /// The reason; saved in the log and shown in the status.
        #[arg(long)]
        reason: String,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Let a drained node hold shards again.
    Undrain {
        /// The node's name.
        name: String,
        /// The reason; saved in the log.
        #[arg(long)]
        reason: String,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Stop listing a node that is down and will not come back.
    Forget {
        /// The node's name.
        name: String,
        /// The reason; saved in the log.
        #[arg(long)]
        reason: String,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Move a shard to a node, and keep it there.
    Move {
        /// The shard, 0 to 255.
        shard: u16,
        /// The node's name.
        name: String,
        /// The reason; saved in the log and shown in the status.
        #[arg(long)]
        reason: String,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Undo `move`: let any node hold the shard again.
    Unpin {
        /// The shard, 0 to 255.
        shard: u16,
        /// The reason; saved in the log.
        #[arg(long)]
        reason: String,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Stop rebalancing; shards that no node holds are still taken over.
    Pause {
        /// The reason; saved in the log and shown in the status.
        #[arg(long)]
        reason: String,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Resume rebalancing.
    Resume {
        /// The reason; saved in the log.
        #[arg(long)]
        reason: String,
        #[command(flatten)]
        to: NodeOptions,
    },
    /// Accept the data loss of a suspect shard, so that it accepts messages again.
    Accept {
        /// The shard, as `status` shows it.
        #[arg(required_unless_present = "all")]
        shard: Option<u16>,
        /// Accept the losses of all suspect shards.
        #[arg(long, conflicts_with = "shard")]
        all: bool,
        /// The reason; saved in the log.
        #[arg(long)]
        reason: String,
        #[command(flatten)]
        to: NodeOptions,
    },
}

impl ClusterCommand {
    pub(super) async fn run(self, out: Printer) -> Result<(), CliError> {
        let (order, wait, to) = match self {
            Self::Init(args) => return args.run(out),
            Self::Add(args) => return args.run(out),
            Self::Forget { name: node, reason, to } => (OverrideRequest::Forget { node, reason }, None, to),
            Self::Status { ready: false, to } => {
                let cluster = fetch_status(&Client::new(&to)?).await?;
                print_and_check(&cluster, out)?;
                return if cluster.down.is_empty() && cluster.unknown == 0 {
                    Ok(())
                } else {
                    Err(CliError::Reported)
                };
            }
            Self::Status { ready: true, to } => {
                let cluster = fetch_status(&Client::new(&to)?).await?;
                print_cluster(&cluster, out)?;
                return if cluster.not_ready.is_none() { Ok(()) } else { Err(CliError::Reported) };
            }
            Self::Accept { shard, reason, to, .. } => {
                return print_and_check(&accept_losses(&Client::new(&to)?, shard, reason).await?, out);
            }
            Self::Drain { name: node, wait, reason, to } => {
                (OverrideRequest::Drain { node, reason }, wait, to)
            }
            Self::Undrain { name: node, reason, to } => (OverrideRequest::Undrain { node, reason }, None, to),
            Self::Move { shard, name: node, reason, to } => {
                (OverrideRequest::Move { shard, node, reason }, None, to)
            }
            Self::Unpin { shard, reason, to } => (OverrideRequest::Unpin { shard, reason }, None, to),
            Self::Pause { reason, to } => (OverrideRequest::Pause { reason }, None, to),
            Self::Resume { reason, to } => (OverrideRequest::Resume { reason }, None, to),
        };
        let client = Client::new(&to)?;
        let mut cluster: api::ClusterInfo = client.post(&["v1", "cluster", "orders"], &order).await?;
        if let (OverrideRequest::Drain { node, .. }, Some(wait)) = (&order, wait) {
            cluster = wait_until_drained(&client, node, wait).await?;
        }
        print_and_check(&cluster, out)
    }
}

/// Accepts the loss of `shard`, or of all suspect shards.
async fn accept_losses(
    client: &Client,
    shard: Option<u16>,
    reason: String,
) -> Result<api::ClusterInfo, CliError> {
    let path = ["v1", "cluster", "accept"];
    if let Some(shard) = shard {
        return client.post(&path, &AcceptLossRequest { shard, reason }).await;
    }
    let mut cluster = fetch_status(client).await?;
    for shard in cluster.suspect.iter().map(|suspect| suspect.shard).collect::<Vec<_>>() {
        cluster = client.post(&path, &AcceptLossRequest { shard, reason: reason.clone() }).await?;
    }
    Ok(cluster)
}

async fn fetch_status(client: &Client) -> Result<api::ClusterInfo, CliError> {
    client.get(&["v1", "cluster"], &[]).await
}

fn print_cluster(cluster: &api::ClusterInfo, out: Printer) -> Result<(), CliError> {
    out.print_value(cluster, |cluster| show::render_cluster(cluster, out))
}

fn print_and_check(cluster: &api::ClusterInfo, out: Printer) -> Result<(), CliError> {
    print_cluster(cluster, out)?;
    if cluster.suspect.is_empty() { Ok(()) } else { Err(CliError::Reported) }
}

/// Waits until `node` holds no shard.
async fn wait_until_drained(
    client: &Client,
    node: &str,
    wait: Duration,
) -> Result<api::ClusterInfo, CliError> {
    let _waiting = ProgressLine::start(format!("waiting until {node} holds no shard"));
    let waited = async {
        loop {
            let cluster = fetch_status(client).await?;
            if cluster.unknown == 0 && !cluster.holders.iter().any(|holder| holder.node == *node) {
                return Ok(cluster);
            }
            tokio::time::sleep(LOOK_EVERY).await;
        }
    };
    tokio::time::timeout(wait, waited).await.unwrap_or_else(|_elapsed| {
        Err(CliError::general(format!("{node} still holds shards after {wait:?}"))
            .fix("check with `syncline cluster status` that another node can take them"))
    })
}

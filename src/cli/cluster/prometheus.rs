//! The settings with which Prometheus finds the nodes of a cluster.

use super::folder::SEEDS_MAX;
use super::nodes::PlannedNode;

pub(super) const FOLDER: &str = "prometheus";
pub(super) const SETTINGS_FILE: &str = "prometheus.yml";

/// The value of `cluster.linger`. It is longer than `refresh_interval` below, so that Prometheus asks a stopping node once more: it
/// keeps a node's last answer for ever, and only that one leaves the node out.
pub(super) const LINGER: &str = "6s";

/// The beginning of the line in which release 0.4 listed the nodes, and its end.
const FIXED_TARGETS: (&str, &str) = ("    static_configs: [{targets: ", "}]");

pub(super) fn render_settings(nodes: &[PlannedNode]) -> String {
    format!(
        "\
global: {{scrape_interval: 15s}}
rule_files: [rules.yml]
scrape_configs:
  - job_name: syncline
    scheme: https
    tls_config: {{ca_file: ca.pem}}
    authorization: {{credentials_file: token}}
{}
",
        render_discovery(nodes.iter().take(SEEDS_MAX).map(PlannedNode::format_http))
    )
}

fn render_discovery(addresses: impl Iterator<Item = String>) -> String {
    // Prometheus 2.42 has no default for `type` here, unlike in a scrape.
    let render = |address| {
        format!(
            "
      - url: https://{address}/v1/cluster/targets
        refresh_interval: 5s
        tls_config: {{ca_file: ca.pem}}
        authorization: {{type: Bearer, credentials_file: token}}"
        )
    };
    format!(
        "    # Each of these nodes lists all nodes. Replace one that leaves for good.\n    http_sd_configs:{}",
        addresses.map(render).collect::<Vec<_>>().concat()
    )
}

/// Returns true if these settings find new nodes by themselves.
pub(super) fn has_discovery(settings: &str) -> bool {
    settings.contains("/v1/cluster/targets")
}

/// Replaces the fixed targets of release 0.4 by service discovery, and keeps all other lines. Returns `None` without such a line.
///
/// Prometheus also asks `added`, because the other nodes cannot answer until they are upgraded.
pub(super) fn switch_to_discovery(settings: &str, added: &PlannedNode) -> Option<String> {
    let (line, targets) = settings.lines().find_map(|line| {
        let list = line.strip_prefix(FIXED_TARGETS.0)?.strip_suffix(FIXED_TARGETS.1)?;
        Some((line, serde_json::from_str::<Vec<String>>(list).ok()?))
    })?;
    let is_only_job = settings.matches("job_name").count() == 1;
    let asked = targets.into_iter().take(SEEDS_MAX).chain([added.format_http()]);
    is_only_job.then(|| settings.replacen(line, &render_discovery(asked), 1))
}

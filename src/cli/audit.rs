//! `syncline audit`: exports signed evidence, verifies it offline, and compares the store with it.

use std::fs::File;
use std::io::{Read as _, Write as _};
use std::path::{Path, PathBuf};

use syncline_api::{AuditStatus, EVIDENCE_BYTES_MAX, EvidenceCheck};
use syncline_audit::{AuditPublicKey, hash_bytes, verify};

use super::CliError;
use super::client::{Client, NodeOptions};
use super::output::Printer;

#[derive(Debug, clap::Subcommand)]
pub(super) enum AuditCommand {
    /// Export a record, a period or all heads as a signed ZIP file.
    #[command(after_help = "\
Examples:
  syncline audit export order/SO-1001 --to order.zip
  syncline audit export --since 2026-12-01 --until 2027-01-01 --to december.zip
  syncline audit export --heads --to heads.zip")]
    #[command(
        override_usage = "syncline audit export [OPTIONS] --to <FILE>\n       <RECORD|--since <TIME>|--heads>"
    )]
    Export(AuditExportArgs),
    /// Print the public key that verifies a node's evidence.
    #[command(after_help = "Examples:\n  syncline audit key > syncline-audit.pem")]
    Key(NodeOptions),
    /// Verify a signed file offline; exit with 1 if anything in it has changed.
    #[command(after_help = "Examples:\n  syncline audit verify order.zip --key syncline-audit.pem")]
    Verify {
        /// The signed ZIP file.
        file: PathBuf,
        /// The public key, received apart from the file. Repeat it for several keys.
        #[arg(long, value_name = "FILE", required = true)]
        key: Vec<PathBuf>,
    },
    /// Compare the store with signed heads; exit with 1 if history has changed.
    #[command(after_help = "Examples:\n  syncline audit check\n  syncline audit check heads.zip")]
    Check {
        /// A signed file. Without it, all heads that the node has written.
        file: Option<PathBuf>,
        #[command(flatten)]
        node: NodeOptions,
    },
}

#[derive(Debug, clap::Args)]
#[command(group = clap::ArgGroup::new("content").required(true))]
pub(super) struct AuditExportArgs {
    /// A record (`kind/key`), with those that it links to.
    #[arg(group = "content")]
    record: Option<String>,
    /// The first day of a period, in UTC.
    #[arg(long, value_name = "TIME", group = "content")]
    since: Option<String>,
    /// The first day after the period; now by default.
    #[arg(long, value_name = "TIME", conflicts_with_all = ["record", "heads"])]
    until: Option<String>,
    /// Only the period's records of this process.
    #[arg(long, conflicts_with_all = ["record", "heads"])]
    process: Option<String>,
    /// The hash of every record's history, without business data.
    #[arg(long, group = "content")]
    heads: bool,
    /// The file to create.
    #[arg(long, value_name = "FILE")]
    to: PathBuf,
    #[command(flatten)]
    node: NodeOptions,
}

impl AuditCommand {
    pub(super) async fn run(self, out: Printer) -> Result<(), CliError> {
        match self {
            Self::Export(args) => export(args, out).await,
            Self::Key(node) => {
                let status: AuditStatus = Client::new(&node)?.get(&["v1", "audit", "key"], &[]).await?;
                out.print_report(&status, |status| status.public_key.clone())
            }
            Self::Verify { file, key } => {
                let read_key = |path: &PathBuf| {
                    AuditPublicKey::from_pem(&read_file(path)?).map_err(|error| refuse_file(path, error))
                };
                let keys = key.iter().map(read_key).collect::<Result<Vec<_>, _>>()?;
                print_check(&verify(&read_file(&file)?, &keys).0, "The file is genuine and unchanged", out)
            }
            Self::Check { file, node } => {
                let answer = match file {
                    Some(path) => post(&node, "check", &[], read_file(&path)?).await?,
                    None => post(&node, "check", &[("heads", "yes")], Vec::new()).await?,
                };
                let check = serde_json::from_slice(&answer);
                let check = check
                    .map_err(|error| CliError::refusal(format!("cannot read the node's answer: {error}")))?;
                print_check(&check, "The store agrees with the signed heads", out)
            }
        }
    }
}

async fn export(args: AuditExportArgs, out: Printer) -> Result<(), CliError> {
    let AuditExportArgs { record, since, until, process, heads, to, node } = args;
    if to.exists() {
        return Err(refuse_file(&to, "the file exists").fix("choose another name"));
    }
    let heads = heads.then(|| "yes".to_owned());
    let given =
        [("record", record), ("since", since), ("until", until), ("process", process), ("heads", heads)];
    let query: Vec<_> = given.iter().filter_map(|(name, value)| Some((*name, value.as_deref()?))).collect();
    let content = post(&node, "export", &query, Vec::new()).await?;
    File::create_new(&to)
        .and_then(|mut file| file.write_all(&content))
        .map_err(|error| refuse_file(&to, error))?;
    let written = serde_json::json!({"file": to.to_string_lossy(), "bytes": content.len(), "sha256": hash_bytes(&content)});
    out.print_report(&written, |_| format!("Wrote {} ({} bytes)", to.display(), content.len()))
}

/// Sends a request that may take long, and returns the whole answer.
async fn post(
    node: &NodeOptions,
    route: &str,
    query: &[(&str, &str)],
    body: Vec<u8>,
) -> Result<Vec<u8>, CliError> {
    let (mut stream, mut answer) =
        (Client::new(node)?.stream_with(&["v1", "audit", route], query, body).await?, Vec::new());
    while let Some(part) = stream.next().await? {
        answer.extend_from_slice(&part);
    }
    Ok(answer)
}

fn read_file(path: &Path) -> Result<Vec<u8>, CliError> {
    let mut content = Vec::new();
    let read =
        File::open(path).and_then(|file| file.take(EVIDENCE_BYTES_MAX as u64 + 1).read_to_end(&mut content));
    if read.map_err(|error| refuse_file(path, error))? > EVIDENCE_BYTES_MAX {
        return Err(refuse_file(path, "a signed file has at most 256 MiB"));
    }
    Ok(content)
}

fn refuse_file(path: &Path, why: impl std::fmt::Display) -> CliError {
    CliError::input(format!("{}: {why}", path.display()))
}

fn print_check(check: &EvidenceCheck, passed: &str, out: Printer) -> Result<(), CliError> {
    out.print_report(check, |check| {
        let mut lines =
            vec![if check.findings.is_empty() { passed } else { "The check has FAILED" }.to_owned()];
        lines.extend(check.findings.iter().map(|finding| format!("  {finding}")));
        lines.extend((check.more > 0).then(|| format!("  and {} more", check.more)));
        if let Some(manifest) = &check.manifest {
            let limited = if manifest.limited { ", who may not see all records" } else { "" };
            let signed = format!("{} for {}{limited}", manifest.at, manifest.by);
            let facts = [("content", manifest.title.clone()), ("signed", signed), ("key", check.key.clone())];
            let counts =
                [("entries", check.entries), ("compared", check.compared), ("skipped", check.skipped)];
            let counts = counts
                .into_iter()
                .filter(|(_, count)| *count > 0)
                .map(|(name, count)| (name, count.to_string()));
            lines.extend([String::new(), out.render_facts(facts.into_iter().chain(counts))]);
        }
        lines.join("\n")
    })?;
    if check.findings.is_empty() { Ok(()) } else { Err(CliError::Reported) }
}

//! Carries out the tools of the MCP server: requests to a node, and checks of a folder.

use std::path::PathBuf;
use std::process::{Command, Stdio};

use futures::future::BoxFuture;
use serde_json::{Value, json};
use syncline_mcp::{FolderBackend, FolderCheck, ToolBackend, ToolRequest};

use crate::cli::CliError;
use crate::cli::client::Client;

impl ToolBackend for Client {
    fn send(&self, request: ToolRequest) -> BoxFuture<'_, Result<String, String>> {
        Box::pin(async move {
            let path: Vec<_> = request.path.iter().map(String::as_str).collect();
            let query: Vec<_> = request.query.iter().map(|(name, value)| (&**name, &**value)).collect();
            let answer: Result<Box<serde_json::value::RawValue>, _> = match &request.body {
                Some(body) => self.post(&path, body).await,
                None => self.get(&path, &query).await,
            };
            // Without the fix, which tells people where to find the node's own token.
            let explain = |error: CliError| error.explanation().map_or_default(|why| why.message.clone());
            answer.map(|json| json.get().to_owned()).map_err(explain)
        })
    }
}

/// The directory of an integration.
pub(super) struct CheckedFolder(pub(super) PathBuf);

impl FolderBackend for CheckedFolder {
    /// Runs the command in a process of its own, so that the agent gets what a person would, and standard output stays the protocol's.
    fn check(&self, check: FolderCheck) -> BoxFuture<'_, Result<String, String>> {
        let folder = self.0.clone();
        let run = move || {
            let mut command = Command::new(std::env::current_exe()?);
            match &check {
                FolderCheck::Lint => command.arg("lint"),
                FolderCheck::Test(filter) => {
                    command.arg("test").args(filter.iter().map(|text| format!("--filter={text}")))
                }
            };
            command.args(crate::integration::ENVIRONMENT.get().map(|name| format!("--environment={name}")));
            let output = command.args(["--json", "--"]).arg(folder).stdin(Stdio::null()).output()?;
            std::io::Result::Ok(summarize(&check, &output.stdout, &output.stderr))
        };
        Box::pin(async move {
            let done = tokio::task::spawn_blocking(run).await.map_err(|error| error.to_string())?;
            done.map_err(|error| format!("the check cannot be started: {error}"))?
        })
    }
}

/// Returns the problems, or the cases that failed. Hundreds of cases that passed would only fill a model's context.
fn summarize(check: &FolderCheck, out: &[u8], err: &[u8]) -> Result<String, String> {
    let Ok(items) = serde_json::from_slice::<Vec<Value>>(out) else {
        let err = String::from_utf8_lossy(err);
        let last = err.lines().last().unwrap_or("the check has ended without a result");
        let error: Value = serde_json::from_str(last).unwrap_or_default();
        return Err(error["error"]["message"].as_str().unwrap_or(last).to_owned());
    };
    if *check == FolderCheck::Lint {
        return Ok(json!({"problems": items}).to_string());
    }
    let cases = items.iter().filter_map(|file| file["cases"].as_array()).flatten();
    let (passed, failed): (Vec<_>, Vec<_>) = cases.partition(|case| case["failure"].is_null());
    Ok(json!({"passed": passed.len(), "failed": failed}).to_string())
}

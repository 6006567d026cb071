//! The calls to the simulated ERP.

use std::sync::LazyLock;

use reqwest::Client;
use restate_sdk::prelude::HandlerResult;
use serde_json::Value;
use tokio::sync::Semaphore;

use crate::read_variable;

/// The sandbox's fixed password.
const SECRET: &str = "sandbox-secret";

static URL: LazyLock<String> = LazyLock::new(|| format!("{}/accounts/v1", read_variable("SANDBOX_URL")));
static CLIENT: LazyLock<Client> =
    LazyLock::new(|| Client::builder().no_proxy().build().expect("a client without TLS needs no setup"));

/// As many as `limits.concurrency` of the node's connector.
static PERMITS: Semaphore = Semaphore::const_new(16);

/// Returns the result of an operation. Restate retries after an error, and the ERP knows each reference.
pub async fn call(operation: &str, input: &Value) -> HandlerResult<Value> {
    let _permit = PERMITS.acquire().await?;
    let request = CLIENT.post(format!("{}/{operation}", *URL)).bearer_auth(SECRET).json(input);
    let mut answer: Value = request.send().await?.error_for_status()?.json().await?;
    Ok(answer["result"].take())
}

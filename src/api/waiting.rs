//! API types for the reasons why a record waits.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{ConnectorInfo, ExceptionInfo, PendingEffectInfo, SignInStatus};

/// The reasons why a record waits, and the ways to move it on.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub struct WaitExplanation {
    /// `kind/key`.
    pub id: String,
    /// Its state in the process.
    pub status: String,
    /// The time at which it entered this state.
    pub since: String,
    /// The number of entries in its journal. A proposal sends it as `seen`.
    pub seq: u64,
    /// One sentence for each person, system, message and timer that it waits for.
    pub reasons: Vec<String>,
    /// Its open exceptions, with the choices that the rights leave to the caller.
    pub exceptions: Vec<ExceptionInfo>,
    /// The commands that its state handles and that the rights leave to the caller.
    pub commands: Vec<String>,
}

impl ConnectorInfo {
    /// Explains why `call` has no answer yet: the words that follow the system's name, and the time that ends them, if any.
    pub fn explain_wait<'c>(&'c self, call: &'c PendingEffectInfo) -> (&'static str, Option<&'c str>) {
        if self.paused {
            let until = self.paused_until.as_deref();
            (if until.is_some() { "is paused until " } else { "is paused" }, until)
        } else if self.sign_in.as_ref().is_some_and(SignInStatus::needs_person) {
            ("needs somebody to sign in", None)
        } else if self.is_key_refused() {
            ("refuses our key", None)
        } else if let Some(until) = self.throttled_until.as_deref() {
            ("has asked for a break until ", Some(until))
        } else if self.breaker != "closed" {
            ("is not responding", None)
        } else if let Some(at) = self.daily.as_ref().and_then(|daily| daily.resumes_at.as_deref()) {
            ("is at its daily limit of requests until ", Some(at))
        } else if call.due.is_some() && call.attempts > 0 && self.in_flight == 0 {
            ("has not confirmed yet; the next attempt is at ", call.due.as_deref())
        } else if self.is_watching {
            ("is in watch mode", None)
        } else {
            ("has not answered yet", None)
        }
    }
}

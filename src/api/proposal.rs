//! API types for the changes that agents propose. Each waits as an [`Approval`] until a person decides.

use std::collections::BTreeMap;

use async_trait::async_trait;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use syncline_model::id::EntityId;

use super::{Approval, Principal, Refusal, WaitExplanation};

/// The [`Approval::rule`] of a change that an agent has proposed.
pub const AGENT_RULE: &str = "agents only propose";

/// A proposal to correct the data behind an exception, and to retry it.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CorrectionProposal {
    /// The exception's id: `kind/key#number`.
    pub exception: String,
    /// The `seq` of the record when you read it.
    pub seen: u64,
    /// The reason, for the person who decides.
    pub reason: String,
    /// Corrected values by path, such as `lines[0].tax_class`. Without any, it is only retried.
    #[serde(default)]
    pub set: BTreeMap<String, Box<RawValue>>,
}

/// A proposal to take one of the choices in an exception's `form`.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DecisionProposal {
    /// The exception's id: `kind/key#number`.
    pub exception: String,
    /// The `seq` of the record when you read it.
    pub seen: u64,
    /// The reason, for the person who decides.
    pub reason: String,
    /// The name of the choice.
    pub choice: String,
    /// Corrected values by path, if the choice `corrects`.
    #[serde(default)]
    pub set: BTreeMap<String, Box<RawValue>>,
    /// The values that the choice `asks` for, by name.
    #[serde(default)]
    pub data: BTreeMap<String, Box<RawValue>>,
}

/// A proposal to close an exception without a retry. It has at most one of `result`, `to` and `cancel`.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ResolutionProposal {
    /// The exception's id: `kind/key#number`.
    pub exception: String,
    /// The `seq` of the record when you read it.
    pub seen: u64,
    /// The reason, for the person who decides.
    pub reason: String,
    /// The result of a failed call that was done by hand, as in the exception's `result_form`.
    pub result: Option<BTreeMap<String, Box<RawValue>>>,
    /// The state in which the record continues.
    pub to: Option<String>,
    /// True to cancel the record.
    #[serde(default)]
    pub cancel: bool,
}

/// A proposal to send a command to a record.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CommandProposal {
    /// The record's id: `kind/key`.
    pub entity: String,
    /// The `seq` of the record when you read it; 0 if the command starts it.
    pub seen: u64,
    /// The reason, for the person who decides.
    pub reason: String,
    /// The name of the command.
    pub command: String,
    /// The data of the command.
    #[serde(default)]
    pub data: BTreeMap<String, Box<RawValue>>,
}

/// Any change that an agent can propose.
#[derive(Debug)]
pub enum AgentProposal {
    /// A retry with corrected data.
    Correction(CorrectionProposal),
    /// A choice of a hold.
    Decision(DecisionProposal),
    /// The end of an exception without a retry.
    Resolution(ResolutionProposal),
    /// A command.
    Command(CommandProposal),
}

/// The operations for agents. The node implements them; `console` serves them.
#[async_trait]
pub trait OperateAgents: Send + Sync {
    /// Explains what a record waits for, and what `who` could do about it.
    async fn explain_wait(&self, who: &Principal, id: &EntityId) -> Result<WaitExplanation, Refusal>;
    /// Stores an agent's proposal. If the same one waits already, returns that.
    async fn propose_change(&self, who: &Principal, proposal: AgentProposal) -> Result<Approval, Refusal>;
}

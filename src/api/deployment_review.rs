//! API types for deployments that the node checks, and that may wait for approvals.

use async_trait::async_trait;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{ApprovalRequest, ApprovalVerdict, DeployRequest, Principal, Refusal};

/// The stage of a deployment.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum DeploymentStatus {
    /// The node is still checking. Nothing was done: send the same request again.
    #[default]
    Checking,
    /// It was only checked.
    Checked,
    /// It waits for approvals, or for its time window.
    Waiting,
    /// It is being applied.
    Deploying,
    /// It was applied to all nodes.
    Deployed,
    /// Somebody has rejected it.
    Rejected,
    /// Its proposer took it back.
    Withdrawn,
    /// Other files were deployed meanwhile.
    Outdated,
    /// Nobody has decided in time.
    Expired,
}

impl DeploymentStatus {
    /// Returns the word, as in JSON.
    pub fn word(self) -> &'static str {
        match self {
            Self::Checking => "checking",
            Self::Checked => "checked",
            Self::Waiting => "waiting",
            Self::Deploying => "deploying",
            Self::Deployed => "deployed",
            Self::Rejected => "rejected",
            Self::Withdrawn => "withdrawn",
            Self::Outdated => "outdated",
            Self::Expired => "expired",
        }
    }
}

/// A deployment with the node's findings and the demands of the policy.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DeploymentReview {
    /// Its id; empty if it never waited.
    pub id: String,
    /// The hash of its files.
    pub hash: String,
    /// The hash of the files that it replaces.
    pub instead_of: String,
    /// Its stage.
    pub status: DeploymentStatus,
    /// The person who proposed it.
    pub proposed: DeploymentAct,
    /// The approvals so far.
    pub approvals: Vec<DeploymentAct>,
    /// The person who rejected or withdrew it.
    pub ended: Option<DeploymentAct>,
    /// The time at which it expires; empty if it never waited.
    pub until: String,
    /// The results of the node's checks.
    pub findings: DeploymentFindings,
    /// The reasons why the policy refuses it.
    pub refusals: Vec<String>,
    /// The approvals that it still needs.
    pub needs: Vec<String>,
    /// The time windows that are closed now.
    pub closed_windows: Vec<String>,
    /// The caller's choices: `approve`, `deploy` (approve, when no approval is missing), `reject` and `withdraw`.
    pub choices: Vec<String>,
    /// The changed files. Only for a single deployment, and a caller who may deploy or approve it.
    pub files: Vec<ChangedFile>,
}

/// A person's part in a deployment.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DeploymentAct {
    /// The name.
    pub by: String,
    /// The time.
    pub at: String,
    /// The reason; may be empty.
    pub reason: String,
}

/// The results of checking a deployment.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DeploymentFindings {
    /// The time of the check.
    pub at: String,
    /// The number of warnings of `lint`.
    pub warnings: usize,
    /// The number of test cases that passed; none without a policy, because the node then runs none.
    pub tests_passed: Option<usize>,
    /// Failed cases, and changed processes without any.
    pub test_problems: Vec<String>,
    /// True if rights or people change.
    pub changes_access: bool,
    /// The changes that break a sender, a receiver or running records.
    pub breaking: Vec<String>,
    /// The other changes.
    pub changes: Vec<String>,
    /// The effect on each affected process that has records.
    pub effects: Vec<BusinessEffect>,
    /// The number of further processes, whose records the rights hide from the caller.
    pub effects_hidden: usize,
}

/// The effect of a deployment on the records of one process.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct BusinessEffect {
    /// The process.
    pub process: String,
    /// The number of records that were replayed under the new definition.
    pub replayed: u64,
    /// The number of those that would have ended differently.
    pub different: u64,
    /// The most frequent differences.
    pub differences: Vec<AffectedRecords>,
    /// The number of records that were not replayed: beyond the limits, or without their whole history.
    pub not_replayed: u64,
    /// The number of running records that were held against the new connectors.
    pub running: u64,
    /// The number of those with a call, waiting or ahead, that could no longer be made.
    pub stranded: u64,
    /// The most frequent reasons.
    pub obstacles: Vec<AffectedRecords>,
    /// True if time ran out before all records were read.
    pub is_partial: bool,
}

impl BusinessEffect {
    /// Describes the effect in sentences. `count` writes a number.
    pub fn describe(&self, count: impl Fn(u64) -> String) -> String {
        let share = |part: u64, all: u64, kind: &str| {
            format!("{} of {} {kind}record{}", count(part), count(all), if all == 1 { "" } else { "s" })
        };
        let (different, stranded) =
            (share(self.different, self.replayed, ""), share(self.stranded, self.running, "running "));
        let sentences = [
            (self.replayed > 0).then(|| format!("{different} would have ended differently.")),
            (self.running > 0 && self.stranded == 0).then(|| {
                format!("Running records can still make their calls ({} checked).", count(self.running))
            }),
            (self.stranded > 0).then(|| format!("{stranded} could no longer make a call.")),
            (self.not_replayed > 0).then(|| format!("Not replayed: {}.", count(self.not_replayed))),
            self.is_partial.then(|| "Time ran out before all records were read.".to_owned()),
        ];
        sentences.into_iter().flatten().collect::<Vec<_>>().join(" ")
    }
}

/// Records that a deployment affects in the same way.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct AffectedRecords {
    /// Their number.
    pub count: u64,
    /// The effect, in words.
    pub what: String,
    /// The ids of some.
    pub examples: Vec<String>,
}

/// A file that a deployment adds, removes or changes.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ChangedFile {
    /// Its path in the integration.
    pub name: String,
    /// A unified diff, without file names.
    pub diff: String,
}

/// The operations behind `/v1/deployments`.
#[async_trait]
pub trait OperateDeployments: Send + Sync {
    /// Checks a deployment, and changes nothing.
    async fn check_deployment(
        &self,
        who: &Principal,
        ask: DeployRequest,
    ) -> Result<DeploymentReview, Refusal>;
    /// Checks a deployment, and applies it, or lets it wait if the policy says so.
    async fn submit_deployment(
        &self,
        who: &Principal,
        ask: DeployRequest,
    ) -> Result<DeploymentReview, Refusal>;
    /// Lists the deployments that wait, and then the last ones that have waited.
    async fn list_deployments(&self, who: &Principal) -> Result<Vec<DeploymentReview>, Refusal>;
    /// Returns one deployment that waits or has waited.
    async fn show_deployment(&self, who: &Principal, id: &str) -> Result<DeploymentReview, Refusal>;
    /// Decides about a deployment. The last approval applies it, unless a time window is closed.
    async fn decide_deployment(
        &self,
        who: &Principal,
        verdict: ApprovalVerdict,
        ask: ApprovalRequest,
    ) -> Result<DeploymentReview, Refusal>;
}

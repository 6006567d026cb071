//! API types for signed evidence.
//!
//! ```text
//! POST /v1/audit/export   ?record= | ?since= &until= &process= | ?heads=yes  → a ZIP file
//! GET  /v1/audit/key                                                        → AuditStatus
//! POST /v1/audit/check    a signed file, or ?heads=yes for the node's own   → EvidenceCheck
//! ```

use bytes::Bytes;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{HeadInfo, PersonActivity, TimelineEntry};

/// Maximum size of a signed file, in bytes.
pub const EVIDENCE_BYTES_MAX: usize = 256 << 20;

/// Maximum number of findings that a check lists.
const FINDINGS_MAX: usize = 200;

/// The content of an export.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum EvidenceScope {
    /// A record (`kind/key`) with those that it links to, and their approvals.
    Record(String),
    /// The journal entries of a period.
    Period {
        /// Its first moment: a date or a time.
        since: String,
        /// The first moment after it; now by default.
        until: Option<String>,
        /// Only of this process.
        process: Option<String>,
    },
    /// The hash of every record's newest entry, without business data.
    Heads,
}

/// A signed ZIP file.
#[derive(Debug, Clone)]
pub struct EvidenceFile {
    /// A file name of ASCII letters, digits, `-` and `.`.
    pub name: String,
    /// Its content.
    pub content: Bytes,
}

/// The origin of a signed file: its `manifest.json`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct EvidenceManifest {
    /// The version of the format.
    pub format: u32,
    /// Its content, in words.
    pub title: String,
    /// The time at which the node began to read the store.
    pub at: String,
    /// The person who exported it, or the node.
    pub by: String,
    /// The node that signed it.
    pub node: String,
    /// True if the rights hide some records from that person.
    pub limited: bool,
    /// For regular heads, the name and SHA-256 of the file before.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub previous: Option<(String, String)>,
}

/// A record in an export.
#[derive(Debug, Default)]
pub struct EvidenceRecord {
    /// `kind/key`.
    pub id: String,
    /// Its state at the time of the export.
    pub status: String,
    /// Its main values at that time.
    pub head: Vec<HeadInfo>,
    /// Number of its oldest entries that the store no longer has.
    pub deleted: u64,
    /// The times and sentences of its history, if its process tells one.
    pub story: Vec<(String, String)>,
    /// Its entries, in order.
    pub entries: Vec<EvidenceEntry>,
}

/// A journal entry in an export.
#[derive(Debug, Serialize)]
pub struct EvidenceEntry {
    /// `kind/key#seq`.
    pub id: String,
    /// The hash of the stored entry, which is the `prev` of the next one.
    pub hash: String,
    /// The entry, masked.
    pub entry: TimelineEntry,
    /// The action of a person, if it is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub action: Option<PersonActivity>,
}

/// The result of checking signed files.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct EvidenceCheck {
    /// The origin of the (newest) file, if its signature is valid.
    pub manifest: Option<EvidenceManifest>,
    /// The fingerprint of the key that signed it.
    pub key: String,
    /// Number of signed journal entries in it.
    pub entries: u64,
    /// Number of signed heads that were compared with the store.
    pub compared: u64,
    /// Number of signed heads that could not be: the retention has deleted their entries, the rights hide them, or only another node has signed them.
    pub skipped: u64,
    /// Everything that is wrong, one sentence each; empty if the check has passed.
    pub findings: Vec<String>,
    /// Number of findings beyond those listed.
    pub more: u64,
}

impl EvidenceCheck {
    /// Adds a finding.
    pub fn report(&mut self, finding: String) {
        if self.findings.len() == FINDINGS_MAX {
            self.more += 1;
        } else if !self.findings.contains(&finding) {
            self.findings.push(finding);
        }
    }
}

/// A node's public key, and the state of its regular heads.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct AuditStatus {
    /// The Ed25519 key, in PEM.
    pub public_key: String,
    /// SHA-256 of the key in DER.
    pub fingerprint: String,
    /// The time of the newest file with heads.
    pub heads_at: Option<String>,
}

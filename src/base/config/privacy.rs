//! The settings of encryption and erasure.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use super::SecretRef;

/// `[privacy]`: encryption at rest, and the erasure of people.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct PrivacySettings {
    /// A reference to the key that encrypts the key folder; without it, the store is not encrypted.
    #[serde(default)]
    pub key: Option<SecretRef>,
    /// References to further keys that may open the key folder, during a rotation.
    pub other_keys: Vec<SecretRef>,
    /// The key folder, which all nodes share.
    #[serde(default)]
    pub keys_dir: Option<PathBuf>,
    /// True if a second admin must approve each erasure.
    pub second_person: bool,
}

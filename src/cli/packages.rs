//! The commands that change the packages of an integration. Each edits a [`draft::FolderDraft`] in memory, and writes it as one step.

pub(super) mod add;
pub(super) mod company;
pub(super) mod convert;
pub(super) mod draft;
mod edits;
pub(super) mod eject;
pub(super) mod plan;
pub(super) mod update;
pub(super) mod variables;
mod yaml_edit;

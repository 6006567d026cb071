//! The identity of an authenticated caller.

use std::sync::Arc;

use crate::config::Role;

/// An authenticated caller: the name, which is journaled with every decision, and the role and groups.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Principal(pub String, pub Privileges);

/// A caller's role and groups, which decide about their rights.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Privileges {
    /// The role.
    pub role: Role,
    /// The groups: those of `auth.tokens`, or those that the identity provider names.
    pub groups: Arc<[String]>,
}

/// A role without groups.
impl From<Role> for Privileges {
    fn from(role: Role) -> Self {
        Self { role, groups: Arc::default() }
    }
}

/// A caller inside the program, or in a test, who may do everything.
impl From<&str> for Principal {
    fn from(name: &str) -> Self {
        Self(name.to_owned(), Role::Admin.into())
    }
}

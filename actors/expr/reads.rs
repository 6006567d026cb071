//! Finds the members of a variable that expressions read.

use std::collections::BTreeMap;

use crate::Expr;

/// Operators and functions that tolerate a missing value.
const FORGIVING: [&str; 6] = ["default(", "coalesce(", "has(", "?", "&&", "||"];

/// The members of one variable that expressions read.
#[derive(Debug)]
pub struct MemberReads {
    root: &'static str,
    members: BTreeMap<String, bool>,
    is_whole: bool,
    readers: Vec<Expr>,
}

impl MemberReads {
    /// Starts with no members of the variable `root`: `data`, `result` or `input`.
    pub fn of(root: &'static str) -> Self {
        Self { root, members: BTreeMap::new(), is_whole: false, readers: Vec::new() }
    }

    /// Adds the members that an expression reads. `is_optional`: the expression is skipped if they are missing.
    pub fn add_expression(&mut self, expr: &Expr, is_optional: bool) {
        self.readers.push(expr.clone());
        let is_forgiving = is_optional || FORGIVING.iter().any(|word| expr.source().contains(word));
        for path in expr.references().into_iter().filter(|path| path[0] == self.root) {
            match path.get(1) {
                Some(member) => *self.members.entry(member.clone()).or_default() |= !is_forgiving,
                None => self.is_whole = true,
            }
        }
    }

    /// Returns the expressions that were added.
    #[doc(hidden)]
    pub fn into_readers(self) -> Vec<Expr> {
        self.readers
    }

    /// Returns each member with true if it is required. `None` if an expression uses the variable as a whole, so that its members are
    /// unknown.
    pub fn members(self) -> Option<BTreeMap<String, bool>> {
        (!self.is_whole).then_some(self.members)
    }
}

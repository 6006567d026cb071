//! Maps whose members make sense only together, such as an address. A new street here and a new town there are two edits of one value.

use std::sync::Arc;

use syncline_model::decision::Rejection;
use syncline_model::value::{SmolStr, Value};

use super::super::Draft;
use super::conflict::ConflictKind;
use super::likeness::{is_alike, is_same};
use super::merge::SystemReport;
use super::paths::{Paths, look_up};
use super::replica::ValueMeaning;

impl<'a> Draft<'a> {
    /// Returns true if merging these members one by one would give a value that neither the system nor the record has.
    pub(super) fn is_torn(&self, report: &SystemReport<'a>, seen: &Paths) -> bool {
        let standing = |path: &str| look_up(&self.state.fields, path);
        let lacks_ours = |path: &str| {
            report.subscription.is_some_and(|known| known.is_sent(path))
                && !is_same(&report.replica.find_agreed(path), &standing(path))
        };
        let differing = || seen.iter().filter(|(path, value)| !is_alike(value, &standing(path)));
        if !differing().any(|(path, _)| lacks_ours(path))
            || seen.keys().any(|path| report.settled.contains_key(path))
        {
            return false;
        }
        let is_edit = |(path, value): (&SmolStr, &Value)| {
            let meaning = report.replica.clone().judge(path, value, report.origin, report.find_cut(path));
            matches!(meaning, ValueMeaning::Edit | ValueMeaning::Overwritten)
        };
        // When they are linked, one may only be less complete than the other.
        let is_first = seen.keys().all(|path| report.replica.find_agreed(path).is_blank());
        let is_part = is_first && differing().all(|(_, value)| value.is_blank());
        !is_part && seen.iter().any(is_edit)
    }

    /// Lets the field's policy or a person choose between the system's value and the record's. Returns true if it wrote the field.
    pub(super) fn merge_whole(
        &mut self,
        report: &mut SystemReport<'a>,
        field: &Arc<str>,
        seen: &Paths,
    ) -> Result<bool, Rejection> {
        let mut theirs = self.state.fields.clone();
        for (path, value) in seen {
            report.edits.insert(path.clone(), report.replica.find_agreed(path));
            report.replica.replaced.remove(path);
            report.replica.agree(path, value, value);
            theirs.set_path(path, value.clone());
            self.close_edit_conflict(&report.system, path, "it has another value now");
        }
        let theirs = look_up(&theirs, field);
        self.sync.edited.insert(report.system.clone());
        self.close_edit_conflict(&report.system, field, "it has another value now");
        match self.apply_policy(report, field, &theirs) {
            Some(true) => return self.write(field, theirs).map(|()| true),
            Some(false) => {}
            None => self.open_edit_conflict(report, field, &theirs, ConflictKind::Edits),
        }
        Ok(false)
    }
}

//! Protects masked values when they are written: from their own shortened form, and from being shown once they are replaced.

use syncline_model::builtin::BUILTIN;
use syncline_model::decision::{Change, Rejection};
use syncline_model::entity::State;
use syncline_model::hash::Hash;
use syncline_model::value::Value;
use syncline_model::value::mask::{Mask, MaskedValues, REPLACED, Redactor};

use super::Draft;
use super::by_hand::reject;

/// Rejects a masked value that comes back as it was shown, as from a prefilled form.
pub(super) fn check_whole(mask: &Mask, entered: &Value) -> Result<(), Rejection> {
    let mut members = entered.as_map().into_iter().flatten();
    match members.find(|(name, value)| mask.is_shortened(name, value)) {
        Some((name, _)) => Err(reject(format!("`{name}` is masked: send the whole value, or leave it out"))),
        None => Ok(()),
    }
}

impl Draft<'_> {
    /// Remembers the masked values that this decision replaces, if a text of the entity repeats one.
    pub(super) fn remember_replaced(&mut self, before: &State) {
        let mask = &self.process.mask;
        if mask.is_empty() || BUILTIN.contains(&&*self.process.name) || before.fields == self.state.fields {
            return;
        }
        let (mut replaced, mut known) = (MaskedValues::default(), MaskedValues::of_replaced(before));
        mask.collect_masked(&before.fields, &mut replaced);
        mask.collect_masked(&self.state.fields, &mut known);
        replaced.remove_all(&known);
        if !replaced.is_empty() && is_repeated(mask, &replaced, &self.state) {
            let revision =
                Value::list(MaskedValues::of_replaced(before).into_texts().chain(replaced.into_texts()));
            self.change(Change::Revised { source: REPLACED.into(), revision, digest: Hash::default() });
        }
    }
}

/// Returns true if `state` would show one of `values`, were they forgotten.
fn is_repeated(mask: &Mask, values: &MaskedValues, state: &State) -> bool {
    let (with, without) = (Redactor::new(mask, values), Redactor::new(mask, &MaskedValues::default()));
    let steps = state.steps.iter().flat_map(|step| [&step.input, &step.result]);
    let mut data = steps.chain(state.exceptions.values().map(|open| &open.detail)).chain([&state.fields]);
    let comments = state.triage.values().flat_map(|triage| &triage.comments).map(|comment| &comment.text);
    let mut texts = comments.chain(state.exceptions.values().map(|open| &open.summary));
    data.any(|value| with.redact_value(value) != without.redact_value(value))
        || texts.any(|text| with.redact_text(text) != without.redact_text(text))
}

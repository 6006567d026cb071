//! Decides what becomes of a call's answers.

use syncline_expr::trace::ReadLog;
use syncline_model::id::EntityId;

use crate::clearing::Absences;
use crate::fields::{FieldLoss, LostValue};
use crate::stream::Visit;
use crate::system::{HeldDocument, SystemShapes};

/// A sync's record in the result of a call.
#[derive(Debug)]
pub struct AnsweredRecord<'r> {
    /// Its id.
    pub id: &'r EntityId,
    /// True if the call has only read it.
    pub is_read: bool,
    /// The members that its mapping has read in vain, and the fields that would lose their values.
    pub losses: Option<(Absences, Vec<LostValue>)>,
}

/// The verdict on a call's answers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum AnswerVerdict {
    /// The call goes on.
    Fits,
    /// The call waits.
    Held(HeldDocument),
    /// The result counts, but without its record. A sync's write is not repeated for its answer: the sync reads the record instead, and
    /// that reading may wait.
    WithoutRecord,
}

impl SystemShapes {
    /// Judges what was read of a call's answers. `problem` is the reason why the call has failed, if it has.
    pub fn judge_answers(
        &self,
        log: &mut ReadLog,
        problem: Option<&str>,
        record: Option<&AnsweredRecord<'_>>,
        visit: Visit,
    ) -> AnswerVerdict {
        let mut held = self.judge(log, visit).or_else(|| self.judge_failure(log, problem?, visit));
        match record {
            Some(AnsweredRecord { is_read: false, losses, .. }) => {
                let mut losses = losses.iter().flat_map(|(_, losses)| losses);
                if held.is_some() || losses.any(|lost| lost.loss != FieldLoss::Replaced) {
                    return AnswerVerdict::WithoutRecord;
                }
            }
            // The field is empty already, perhaps by the sync's own write, and no witness could be asked about it.
            Some(AnsweredRecord { losses: Some((absences, losses)), .. }) if losses.is_empty() => {
                held = held.filter(|_| !self.excuse(absences, log, visit));
            }
            // Witnesses are asked also about a record that is held already, since they settle the doubt within seconds.
            Some(AnsweredRecord { id, losses: Some((absences, losses)), .. }) => {
                let clearing = self.judge_clearing(absences, losses, Some(id), visit);
                held = held.or(clearing);
            }
            _ => {}
        }
        held.map_or(AnswerVerdict::Fits, AnswerVerdict::Held)
    }
}

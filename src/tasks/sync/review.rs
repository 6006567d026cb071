//! The rows of a plan that need review, and people's decisions about them.

use std::collections::BTreeMap;
use std::sync::Arc;

use syncline_actors::entity::State;
use syncline_actors::matching::plan::{MemberChoice, PlanRow};
use syncline_actors::value::Value;

use super::{SyncError, Syncer, read_text};

/// The rows of a plan that need review.
#[derive(Debug, Default)]
pub struct ReviewRows {
    /// The file that has them.
    file: String,
    /// By id.
    pub rows: BTreeMap<String, PlanRow>,
}

/// Reads the rows of a file, after the first `skipped`.
pub fn read_rows(file: &[u8], skipped: usize) -> impl Iterator<Item = PlanRow> {
    let lines = file.split(|byte| *byte == b'\n').filter(|line| !line.is_empty()).skip(skipped);
    lines.map(|line| {
        PlanRow::read_line(line).expect("a row reads as it was written, and the file has its hash")
    })
}

/// Returns a decision as the sync's entity keeps it.
pub fn write_decision(row: &str, choices: &[MemberChoice]) -> Value {
    let choices: Vec<_> = choices.iter().map(ToString::to_string).collect();
    Value::from(format!("{row}={}", choices.join(",")))
}

/// Returns by row the newest decision, of those after the first `skipped`.
pub fn read_decisions(state: &State, skipped: usize) -> BTreeMap<String, Vec<MemberChoice>> {
    let read = |decision: &Value| {
        let (row, choices) = decision.as_text()?.split_once('=')?;
        Some((row.to_owned(), choices.split(',').filter_map(MemberChoice::parse).collect()))
    };
    state
        .field("decisions")
        .and_then(Value::as_list)
        .unwrap_or_default()
        .iter()
        .skip(skipped)
        .filter_map(read)
        .collect()
}

impl Syncer {
    /// Returns the rows of the newest plan that need review; none before the first plan.
    pub async fn load_review(&self, kind: &str, state: &State) -> Result<Arc<ReviewRows>, SyncError> {
        let file = read_text(state, "review");
        let known = self.reviews.lock().get(kind).cloned().unwrap_or_default();
        if known.file == file {
            return Ok(known);
        }
        let rows = read_rows(&self.read_file(&file).await?, 0).map(|row| (row.compute_id(), row)).collect();
        let review = Arc::new(ReviewRows { file, rows });
        self.reviews.lock().insert(kind.to_owned(), review.clone());
        Ok(review)
    }

    /// Stores the file of the review again. Files expire, and undecided rows must be known for as long as they are.
    pub(super) async fn renew_review(&self, state: &State) -> Result<(), SyncError> {
        let file = read_text(state, "review");
        if !file.is_empty() {
            self.write_file(self.read_file(&file).await?).await?;
        }
        Ok(())
    }
}

//! The demo, with the shipped integration handed to it.

pub use syncline_lab::demo::*;

/// Plays the whole demo. Node and sandbox keep running until the stage is stopped or dropped.
pub async fn play(plan: &DemoPlan, tell: ProgressCallback) -> Result<(DemoStage, Books), Error> {
    play_with(crate::shipped::default_files(), plan, tell).await
}

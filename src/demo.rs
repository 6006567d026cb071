//! The demo, with its integration handed to it.

pub use syncline_lab::demo::*;

/// Plays the whole demo. Node and sandbox keep running until the stage is stopped or dropped.
pub async fn play(plan: &DemoPlan, tell: ProgressCallback) -> Result<(DemoStage, Books), Error> {
    play_with(crate::shipped::demo_files(), plan, tell).await
}

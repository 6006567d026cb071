//! The demo, with its integration handed to it.

pub use syncline_lab::demo::*;

/// Plays the whole demo. Node and sandbox keep running until the stage is stopped or dropped.
pub async fn play(plan: &DemoPlan, tell: ProgressCallback) -> Result<(DemoStage, Books), Error> {
    let mut files = crate::shipped::demo_files();
    // The demo has no tokens, and its visitor must be able to approve.
    files
        .entry("people/people.yaml".to_owned())
        .and_modify(|people| *people = people.replace("boris: [", "boris: [local, "));
    play_with(files, plan, tell).await
}

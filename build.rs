//! Finds the commit that `syncline --version` names, and watches the shipped files.

use std::path::Path;
use std::process::Command;

fn main() {
    // `include_dir` notices neither a new file nor a deleted one.
    println!("cargo::rerun-if-changed=config");
    println!("cargo::rerun-if-env-changed=SYNCLINE_COMMIT");
    let named = std::env::var("SYNCLINE_COMMIT").ok().filter(|commit| !commit.is_empty());
    let commit = named.or_else(read_from_package).or_else(read_from_git);
    let short = commit.as_deref().map_or("unknown", |commit| commit.get(..8).unwrap_or(commit));
    println!("cargo::rustc-env=SYNCLINE_BUILT_FROM={short}");
}

/// Reads the commit that `cargo package` has noted.
fn read_from_package() -> Option<String> {
    let note = std::fs::read_to_string(".cargo_vcs_info.json").ok()?;
    Some(note.split_once("\"sha1\"")?.1.split('"').nth(1)?.to_owned())
}

fn read_from_git() -> Option<String> {
    // Otherwise git would name the commit of any repository in which these sources were unpacked.
    Path::new(".git").exists().then_some(())?;
    let branch = run_git(&["symbolic-ref", "--quiet", "HEAD"]);
    for name in ["HEAD", "logs/HEAD"].into_iter().chain(branch.as_deref()) {
        // Cargo takes a missing file for a changed one, and would build the program each time.
        if let Some(path) =
            run_git(&["rev-parse", "--git-path", name]).filter(|path| Path::new(path).exists())
        {
            println!("cargo::rerun-if-changed={path}");
        }
    }
    run_git(&["rev-parse", "HEAD"])
}

fn run_git(arguments: &[&str]) -> Option<String> {
    let output =
        Command::new("git").args(arguments).output().ok().filter(|output| output.status.success())?;
    Some(String::from_utf8(output.stdout).ok()?.trim().to_owned())
}

//! Drives the console in a real browser: the tasks of finance on the packages, and every page at every width,
//! light and dark, and without JavaScript. [axe](https://github.com/dequelabs/axe-core) checks accessibility.
//! The scripts are in `tests/browser/`. To add one, name it `*.task.mjs`: see `office.mjs`.

use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use tokio::process::Command;

use super::sign_in::install_scripts;

/// A script's timeout on a busy machine.
const SCRIPT_MAX: Duration = Duration::from_mins(10);

/// Returns Debian's `chromium`, or the browser that `CHROMIUM` names.
fn find_browser() -> Option<PathBuf> {
    let named = std::env::var_os("CHROMIUM").map(PathBuf::from);
    let places = std::env::var_os("PATH").unwrap_or_default();
    named.or_else(|| {
        std::env::split_paths(&places).map(|place| place.join("chromium")).find(|file| file.exists())
    })
}

/// Runs a script and returns its output, which is also the panic message if it fails.
async fn run(script: &str, place: &Path, browser: &Path) -> String {
    let mut command = Command::new("node");
    command.arg(script).current_dir(place).env("CHROMIUM", browser).stdin(Stdio::null());
    command.env("SYNCLINE", env!("CARGO_BIN_EXE_syncline"));
    let ran = tokio::time::timeout(SCRIPT_MAX, command.kill_on_drop(true).output())
        .await
        .expect("it ends")
        .unwrap();
    let told = String::from_utf8_lossy(&ran.stdout).into_owned();
    assert!(ran.status.success(), "{script}: {told}{}", String::from_utf8_lossy(&ran.stderr));
    told
}

#[tokio::test]
#[ignore = "full: browser"]
async fn every_task_is_done_in_english_and_in_german() {
    let browser =
        find_browser().expect("this test needs a browser: install the package chromium, or set CHROMIUM");
    let place = install_scripts("browser", "playwright-core").await;
    let files = std::fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/browser")).unwrap();
    let names = files.map(|file| file.unwrap().file_name().into_string().unwrap());
    let tasks: Vec<String> = names.filter(|name| name.ends_with(".task.mjs")).collect();
    assert!(!tasks.is_empty());
    for task in tasks {
        eprintln!("{}", run(&task, &place, &browser).await);
    }
}

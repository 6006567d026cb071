//! Finds and reads the `.env` files of a command: the one beside the settings, then the one in the integration's folder.
//!
//! Their mistakes are warnings, because such a file may belong to another program.

mod parse;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, OnceLock, PoisonError};
use std::time::SystemTime;

use clap::ArgMatches;
use syncline_base::config::{Settings, environment};
use syncline_base::variables::{register_files, set_file_variables};
use syncline_formats::content::decode_text;

use super::output::note;

/// The commands that need no variables. The demo must not find the addresses of real systems.
const SELF_CONTAINED: [&str; 6] = ["demo", "sandbox", "init", "schema", "completions", "man"];

/// The variables that count only in the real environment. A file in a checkout must not decide where a token is sent, or who is trusted.
const ENVIRONMENT_ONLY: [&str; 6] = [
    "SYNCLINE_CONFIG",
    "SYNCLINE_NODE",
    "SYNCLINE_TOKEN_REF",
    "SYNCLINE_CA",
    "SSL_CERT_FILE",
    "SSL_CERT_DIR",
];

/// The folders in which the command looks for a file, the winning one first.
static FOLDERS: OnceLock<Vec<PathBuf>> = OnceLock::new();

/// Makes the variables of the command's files available. `default_folder` is the integration of a command that names none.
pub(super) fn load_for_command(matches: &ArgMatches, default_folder: PathBuf) {
    let Some((command, mut args)) = matches.subcommand().filter(|(name, _)| !SELF_CONTAINED.contains(name))
    else {
        return;
    };
    while let Some((_, inner)) = args.subcommand() {
        args = inner;
    }
    let get_path = |id: &str| args.try_get_one::<PathBuf>(id).ok().flatten().cloned();
    let has_settings = matches!(command, "run" | "start" | "store");
    let settings = get_path("config").filter(|_| has_settings);
    let settings = settings.or_else(|| std::env::var_os("SYNCLINE_CONFIG").map(PathBuf::from));
    let mut files = EnvFiles::default();
    if let Some(folder) = settings.as_deref().and_then(Path::parent) {
        files.add_folder(folder);
        set_file_variables(files.variables.clone());
    }
    let folder = if has_settings {
        let set: Vec<String> =
            args.try_get_many("set").ok().flatten().into_iter().flatten().cloned().collect();
        Settings::find_config_dir(settings.as_deref(), environment(), &set)
    } else {
        ["config_dir", "directory", "config", "new", "definitions"]
            .into_iter()
            .find_map(get_path)
            .unwrap_or(default_folder)
    };
    files.add_folder(&folder);
    set_file_variables(files.variables);
    register_files(files.folders.iter().map(|folder| folder.join(".env")).collect(), reload);
    FOLDERS.get_or_init(|| files.folders);
}

/// Reads the files again, for a new secret or another integration. The settings stay as they were loaded.
pub(super) fn reload() {
    let mut files = EnvFiles::default();
    for folder in FOLDERS.get().into_iter().flatten() {
        files.add_folder(folder);
    }
    set_file_variables(files.variables);
}

/// Returns the times at which the files were last changed.
pub(super) fn list_change_times() -> Vec<SystemTime> {
    let folders = FOLDERS.get().into_iter().flatten();
    folders.filter_map(|folder| folder.join(".env").metadata().ok()?.modified().ok()).collect()
}

/// The files that were read, and their variables.
#[derive(Default)]
struct EnvFiles {
    folders: Vec<PathBuf>,
    paths: Vec<PathBuf>,
    variables: BTreeMap<String, String>,
}

impl EnvFiles {
    /// Adds the variables of a folder's file, except those that an earlier file has.
    fn add_folder(&mut self, folder: &Path) {
        self.folders.push(folder.to_owned());
        let path = folder.join(".env");
        // Python's virtual environments are folders of this name.
        let Some(real) = path.canonicalize().ok().filter(|real| real.is_file() && !self.paths.contains(real))
        else {
            return;
        };
        self.paths.push(real);
        for (name, value) in read_file(&path) {
            self.variables.entry(name).or_insert(value);
        }
    }
}

/// Prints a warning, unless an earlier reading has printed it.
fn warn_once(warning: String) {
    static PRINTED: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());
    let mut printed = PRINTED.lock().unwrap_or_else(PoisonError::into_inner);
    if !printed.contains(&warning) {
        note(&warning);
        printed.insert(warning);
    }
}

/// Returns the variables that have a value; of two, the later one.
fn read_file(path: &Path) -> BTreeMap<String, String> {
    let bytes = std::fs::read(path).unwrap_or_else(|error| {
        warn_once(format!("warning: {} is ignored: {error}", path.display()));
        Vec::new()
    });
    let mut variables = BTreeMap::new();
    for (number, line) in parse::parse_lines(&decode_text(&bytes)) {
        let warn = |why: &str| warn_once(format!("warning: {}:{number} is ignored: {why}", path.display()));
        match line {
            Ok((name, value)) if value.is_empty() || std::env::var_os(&name).is_some() => {}
            Ok((name, _)) if ENVIRONMENT_ONLY.contains(&name.as_str()) => {
                warn(&format!("{name} counts only in the real environment; set it there"));
            }
            Ok((name, value)) => {
                variables.insert(name, value);
            }
            Err(why) => warn(why),
        }
    }
    variables
}

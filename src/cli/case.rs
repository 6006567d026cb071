//! `syncline entity case`: writes the history of a record as a test case.

use std::io::Write as _;
use std::path::PathBuf;

use syncline_api::RecordedCase;

use super::client::{Client, NodeOptions, split_id};
use super::output::{Printer, wrap};
use super::{CliError, config_dir};

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// `kind/key`, e.g. `order/SO-1001`.
    id: String,
    /// The name of the case, after which its file is named too.
    #[arg(long, value_name = "TEXT")]
    name: Option<String>,
    /// The integration, into whose `processes/` the file is written.
    #[arg(long, value_name = "DIR", default_value_os_t = config_dir())]
    config_dir: PathBuf,
    #[command(flatten)]
    to: NodeOptions,
}

pub(super) async fn run(args: Args, out: Printer) -> Result<(), CliError> {
    let (kind, key) = split_id(&args.id)?;
    if !args.config_dir.is_dir() {
        let why = format!("there is no directory {}", args.config_dir.display());
        return Err(CliError::input(why).fix("name your integration with --config-dir"));
    }
    let query: Vec<_> = args.name.iter().map(|name| ("name", name.as_str())).collect();
    let case: RecordedCase =
        Client::new(&args.to)?.get(&["v1", "entities", kind, key, "case"], &query).await?;
    if case.file.contains(['/', '\\']) || !case.file.ends_with(".test.yaml") {
        return Err(CliError::refusal(format!(
            "the node calls the file `{}`, which is no test's name",
            case.file
        )));
    }
    let folder = args.config_dir.join("processes");
    let path = folder.join(&case.file);
    let file = std::fs::create_dir_all(folder).and_then(|()| std::fs::File::create_new(&path));
    file.and_then(|mut file| file.write_all(case.text.as_bytes())).map_err(|error| {
        let failure = CliError::input(format!("cannot write {}: {error}", path.display()));
        if path.exists() { failure.fix("give the case another --name, or delete that file") } else { failure }
    })?;
    out.print_value(&RecordedCase { file: path.display().to_string(), ..case }, |case| {
        let verdict = match (case.fails_on, case.passes_on) {
            (Some(old), Some(new)) => format!("It fails on version {old}, and passes on version {new}."),
            (Some(old), None) => {
                format!("It fails on version {old}, and will pass once the process is fixed.")
            }
            (None, new) => format!("It passes on version {}.", new.unwrap_or_default()),
        };
        let advice = "Personal data in it is made up. Read it before you commit it.".to_owned();
        let lines = [&verdict].into_iter().chain(&case.notes).chain([&advice]).map(|line| wrap(line, 0));
        format!("Wrote {}\n{}", case.file, lines.collect::<Vec<_>>().join("\n"))
    })
}

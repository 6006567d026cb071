//! `syncline completions`: prints completions for a shell.

use clap::CommandFactory as _;
use clap_complete::Shell;

use super::output::Printer;
use super::{Cli, CliError};

const EXAMPLES: &str = "\
Examples:
  syncline completions bash \\
      > ~/.local/share/bash-completion/completions/syncline
  syncline completions zsh > \"${fpath[1]}/_syncline\"
  syncline completions fish > ~/.config/fish/completions/syncline.fish
Then open a new shell.";

#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Args {
    /// Your shell.
    shell: Shell,
}

pub(super) fn run(args: &Args, out: Printer) -> Result<(), CliError> {
    let mut script = Vec::new();
    clap_complete::generate(args.shell, &mut Cli::command(), "syncline", &mut script);
    out.print_text(&String::from_utf8_lossy(&script))
}

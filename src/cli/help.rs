//! The first page of `--help`: the commands in groups, and examples.

use std::fmt::Write as _;

use clap::Command;

const GROUPS: [(&str, &[&str]); 7] = [
    ("Start", &["demo", "start", "init", "run", "sign-in"]),
    (
        "Build an integration",
        &[
            "add",
            "lint",
            "test",
            "eval",
            "connectors",
            "connect",
            "webhook",
            "sandbox",
            "schema",
            "describe",
            "contracts",
        ],
    ),
    ("Change an integration", &["update", "eject", "diff", "whatif", "config", "migrate"]),
    (
        "Work with records",
        &[
            "search",
            "entity",
            "command",
            "exceptions",
            "approvals",
            "import",
            "statement",
            "batch",
            "sync",
            "reconcile",
            "mcp",
        ],
    ),
    ("Report and audit", &["processes", "close", "tie-out", "activity", "audit", "may", "person", "erase"]),
    ("Operate", &["top", "slo", "source", "drift", "cluster", "store", "load"]),
    ("Set up your shell", &["completions", "man"]),
];

pub(super) const EXAMPLES: &str = "\
Examples:
  syncline demo
  syncline start
  syncline init --template order-to-cash --use shopify,odoo,stripe
  syncline lint config
  syncline test config
  syncline run
  syncline exceptions list
  syncline entity timeline order/SO-1

`syncline help COMMAND` explains one command.";

/// Lists the commands of `root` under the headings of their groups. Clap has only one heading for all.
pub(super) fn group_commands(root: Command) -> Command {
    let (header, literal) = (root.get_styles().get_header(), root.get_styles().get_literal());
    let mut page = "{about-with-newline}\n{usage-heading} {usage}\n".to_owned();
    for (heading, names) in GROUPS {
        let _ = writeln!(page, "\n{header}{heading}:{header:#}");
        for name in names {
            let about = root.find_subcommand(name).and_then(Command::get_about).cloned().unwrap_or_default();
            let _ = writeln!(page, "  {literal}{name:11}{literal:#}  {about}");
        }
    }
    let _ = write!(page, "\n{header}Options:{header:#}\n{{options}}{{after-help}}");
    root.help_template(page)
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    use super::*;
    use crate::cli::Cli;

    #[test]
    fn every_command_is_in_one_group() {
        let root = Cli::command();
        let mut commands: Vec<_> = root.get_subcommands().map(Command::get_name).collect();
        let mut grouped = GROUPS.map(|(_, names)| names).concat();
        commands.sort_unstable();
        grouped.sort_unstable();
        assert_eq!(grouped, commands);
    }

    #[test]
    fn every_page_fits_80_columns() {
        let mut root = group_commands(Cli::command());
        root.build();
        let (mut commands, mut wide) = (vec![root], Vec::new());
        while let Some(mut command) = commands.pop() {
            let pages = format!("{}{}", command.render_help(), command.render_long_help());
            wide.extend(pages.lines().filter(|line| line.chars().count() > 80).map(str::to_owned));
            commands.extend(command.get_subcommands().cloned());
        }
        assert!(wide.is_empty(), "{wide:#?}");
    }
}

//! Output generated from the command definitions: completions and man pages.

use clap::{Command, CommandFactory as _};
use syncline::cli::Cli;

use crate::support::program::syncline;

/// Returns all commands with their paths, e.g. `["store", "verify"]`.
fn commands() -> Vec<(Vec<String>, Command)> {
    let mut root = Cli::command();
    root.build();
    let (mut all, mut open) = (Vec::new(), vec![(Vec::new(), root)]);
    while let Some((path, command)) = open.pop() {
        for below in command.get_subcommands().filter(|below| below.get_name() != "help") {
            open.push(([&path[..], &[below.get_name().to_owned()]].concat(), below.clone()));
        }
        all.push((path, command));
    }
    assert!(all.len() > 50, "the commands were not found");
    all
}

fn options(command: &Command) -> impl Iterator<Item = &str> {
    command.get_arguments().filter_map(|argument| argument.get_long())
}

#[test]
fn completions_know_every_command_and_option_in_every_shell() {
    let commands = commands();
    for shell in ["bash", "elvish", "fish", "powershell", "zsh"] {
        let script = syncline(["completions", shell]).run().assert_exit_code(0).out;
        for (path, command) in &commands {
            let name = path.last().map_or("syncline", String::as_str);
            let namesakes = commands.iter().filter(|(other, _)| other.last() == path.last()).count();
            assert!(script.matches(name).count() >= namesakes, "{shell} lacks {path:?}");
            for option in options(command) {
                // Fish writes them without dashes: `-l reason`.
                let is_there =
                    script.contains(&format!("--{option}")) || script.contains(&format!("-l {option}"));
                assert!(is_there, "{shell} lacks --{option} of {path:?}");
            }
        }
    }
}

#[test]
fn every_command_has_a_man_page_with_its_options() {
    let directory = tempfile::tempdir().unwrap();
    let pages = directory.path().join("share/man1");
    let ran = syncline(["man", pages.to_str().unwrap()]).run().assert_exit_code(0);
    assert!(ran.out.contains("syncline.1"), "{}", ran.out);
    for (path, command) in commands() {
        let name = [&["syncline".to_owned()], &path[..]].concat().join("-");
        let page = std::fs::read_to_string(pages.join(format!("{name}.1")))
            .unwrap_or_else(|error| panic!("{name}: {error}"));
        for option in options(&command) {
            let escaped = format!("--{option}").replace('-', r"\-");
            assert!(page.contains(&escaped), "{name} lacks --{option}");
        }
    }
}

#[test]
fn every_command_and_option_has_help_text() {
    for (path, command) in commands() {
        assert!(command.get_about().is_some(), "{path:?} has no description");
        for argument in command.get_arguments() {
            assert!(argument.get_help().is_some(), "{path:?}: {} has no description", argument.get_id());
        }
    }
}

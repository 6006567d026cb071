//! Checks the documentation: its examples parse, and its list of problems is complete.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use syncline::ingress::preset::Presets;
use syncline::ingress::source;
use syncline_actors::document::{Item, Reader};
use syncline_actors::process::{check, parse};
use syncline_connector::rehearse::STOP_WORDS;

fn root() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR"))
}

fn text(path: &str) -> String {
    fs::read_to_string(root().join(path)).expect("it is there")
}

/// The first YAML block of a page.
fn example(page: &str) -> String {
    let page = text(page);
    let begin = page.find("```yaml\n").expect("there is an example") + "```yaml\n".len();
    let length = page[begin..].find("```").expect("it ends");
    page[begin..begin + length].to_owned()
}

#[test]
fn the_example_of_a_process_parses_and_passes_the_checks() {
    let (reader, text) = (Reader::default(), example("docs/reference/processes.md"));
    let node = reader.read("docs/reference/processes.md", &text).expect("it is YAML");
    let process = parse::parse(&node, &text, &reader);
    assert!(reader.problems().is_empty(), "{}", reader.problems());
    let found = check::check(&process.expect("without problems it compiles"));
    assert!(found.is_empty(), "{found:?}");
}

#[test]
fn the_example_of_a_source_parses() {
    let (reader, text) = (Reader::default(), example("docs/reference/sources.md"));
    let node = reader.read("docs/reference/sources.md", &text).expect("it is YAML");
    let source = source::parse(&Item::root(&node, &reader), &Presets::builtin());
    assert!(reader.problems().is_empty() && source.is_some(), "{}", reader.problems());
}

#[test]
fn the_example_of_a_polled_source_parses() {
    let messages =
        "messages: {account.changed: {send: [{event: a, to: {process: b, key: body.Id}, map: {}}]}}";
    let example =
        blocks("docs/reference/sources.md").into_iter().find(|block| block.starts_with("source: accounts"));
    let (reader, text) =
        (Reader::default(), format!("{}{messages}", example.expect("there is a polled source")));
    let node = reader.read("docs/reference/sources.md", &text).expect("it is YAML");
    let source = source::parse(&Item::root(&node, &reader), &Presets::builtin());
    assert!(reader.problems().is_empty() && source.is_some(), "{}", reader.problems());
}

/// Every YAML block of a page.
fn blocks(page: &str) -> Vec<String> {
    let page = text(page);
    let blocks = page.split("```yaml\n").skip(1);
    blocks.filter_map(|block| Some(block.split_once("```")?.0.to_owned())).collect()
}

#[test]
fn the_examples_of_governance_parse() {
    let blocks = blocks("docs/guides/changes.md");
    let [messages, policy, environment, migration] = &blocks[..] else { panic!("{blocks:?}") };
    let mut files = syncline::integration::read_files(&root().join(crate::cli::SALES)).expect("it is there");
    files.insert("tables/company.csv".to_owned(), "name,value\ncountry,DE\n".to_owned());
    files.insert("rights/policy.yaml".to_owned(), policy.clone());
    files.insert("environments/production.yaml".to_owned(), environment.clone());
    files.insert("tables/production/company.csv".to_owned(), files["tables/company.csv"].clone());
    let read = syncline::integration::read_in(&files, "", syncline_protocols::PROTOCOLS, Some("production"));
    assert_eq!(read.problems.to_string(), "");
    let head = "source: shop\nowner: {team: commerce, escalate: commerce-desk}\npreset: standard-webhooks\nsecrets: [{id: a, ref: \"env:A\"}]\n";
    let send = "    send: [{event: order.cancel, to: {process: order, key: \"body.id\"}, map: {}}]\n";
    let reader = Reader::default();
    let node = reader.read("changes.md", &format!("{head}{messages}{send}")).expect("it is YAML");
    let source = source::parse(&Item::root(&node, &reader), &Presets::builtin());
    assert!(reader.problems().is_empty(), "{}", reader.problems());
    let meaning = &source.expect("without problems it is read").messages["opportunity.cancelled"];
    assert!(meaning.versions.compatibility.backward && meaning.versions.upcasts.contains_key("1"));
    let node = reader.read("changes.md", migration).expect("it is YAML");
    assert!(syncline_actors::migration::parse(&Item::root(&node, &reader)).is_some());
    assert!(reader.problems().is_empty(), "{}", reader.problems());
}

/// All Rust files below `directory`.
fn sources(directory: &Path, found: &mut Vec<String>) {
    for entry in fs::read_dir(directory).expect("it can be read") {
        let path = entry.expect("it can be read").path();
        if path.is_dir() {
            sources(&path, found);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            found.push(fs::read_to_string(&path).expect("it is text"));
        }
    }
}

/// The type of each `Problem::new(STATUS, "type", …)`.
fn kinds(text: &str) -> impl Iterator<Item = &str> {
    let calls = text.split("Problem::new(").chain(text.split("Self::new(")).skip(1);
    calls.filter(|call| call.trim_start().starts_with("StatusCode::")).filter_map(|call| {
        let rest = call.split_once('"')?.1;
        Some(rest.split_once('"')?.0)
    })
}

#[test]
fn every_type_of_problem_is_documented() {
    let (mut files, api) = (Vec::new(), text("docs/reference/api.md"));
    sources(&root().join("src"), &mut files);
    let missing: Vec<&str> = files
        .iter()
        .flat_map(|file| kinds(file))
        .filter(|kind| !api.contains(&format!("`{kind}`")))
        .collect();
    assert!(files.iter().flat_map(|file| kinds(file)).count() > 8, "the problems were not found");
    assert_eq!(missing, Vec::<&str>::new(), "add them to docs/reference/api.md");
}

/// The text of `file` up to its unit tests, without comments.
fn code(file: &Path) -> String {
    let text = fs::read_to_string(file).expect("it is text");
    let end = text.find("#[cfg(test)]\nmod tests").unwrap_or(text.len());
    text[..end].lines().filter(|line| !line.trim_start().starts_with("//")).collect::<Vec<_>>().join("\n")
}

/// The keys that a parser reads with the methods of `document::Fields`, e.g. `fields.text("title")`.
fn find_parser_keys(code: &str) -> BTreeSet<String> {
    const READERS: [&str; 22] = [
        "node",
        "optional",
        "require",
        "text",
        "optional_text",
        "boolean",
        "number",
        "optional_number",
        "optional_number_within",
        "duration",
        "optional_duration",
        "choice",
        "optional_choice",
        "list",
        "optional_list",
        "texts",
        "map",
        "optional_map",
        "entries",
        "optional_entries",
        "deserialize",
        "optional_typed",
    ];
    let calls = code.match_indices("(\"").chain(code.match_indices("(\n"));
    let read = calls.filter_map(|(at, _)| {
        let method = code[..at].rsplit_once('.')?.1.split("::").next()?;
        let key = code[at + 1..].trim_start().strip_prefix('"')?.split_once('"')?.0;
        let is_key = !key.is_empty() && key.chars().all(|c| c.is_ascii_alphabetic() || c == '_');
        (READERS.contains(&method) && is_key).then(|| key.to_owned())
    });
    read.collect()
}

/// The keys of the structs that serde reads from a file: their fields, or what these are renamed to.
fn find_serde_keys(code: &str) -> BTreeSet<String> {
    let structs = code.split("Deserialize").skip(1).filter_map(|rest| {
        let (head, body) = rest.split_once('{')?;
        (head.contains("struct") && !head.contains(';')).then(|| body.split("\n}").next().unwrap_or_default())
    });
    let mut keys = BTreeSet::new();
    for body in structs {
        let mut renamed = None;
        for line in body.lines().map(str::trim) {
            if let Some((_, rest)) = line.split_once("rename = \"") {
                renamed = rest.split('"').next().map(str::to_owned);
            } else if let Some((field, _)) = line.strip_prefix("pub ").and_then(|field| field.split_once(':'))
            {
                keys.insert(renamed.take().unwrap_or_else(|| field.to_owned()));
            }
        }
    }
    keys
}

/// Lists the Rust files below `directory`, without tests.
fn list_product_files(directory: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path());
    let is_product = |path: &PathBuf| path.file_stem().is_some_and(|stem| stem != "tests");
    let list = |path: PathBuf| if path.is_dir() { list_product_files(&path) } else { vec![path] };
    let files = paths.filter(is_product).flat_map(list);
    files.filter(|path| path.extension().is_some_and(|extension| extension == "rs")).collect()
}

/// Returns the `keys.rs` that declares the keys of a parser: the one in its own folder, or the nearest above it.
fn find_declarations(parser: &Path) -> Option<PathBuf> {
    // The examples of a function and the shared operations of a role are read in crates above their other keys.
    if parser.ends_with("actors/expr/function.rs") || parser.ends_with("contract/sharing/role.rs") {
        return Some(root().join("actors/model/definitions/keys.rs"));
    }
    let declares = |file: &PathBuf| file.exists() && code(file).contains(": KeyTable = ");
    parser.with_extension("").ancestors().map(|folder| folder.join("keys.rs")).find(declares)
}

/// The keys that a `keys.rs` declares.
fn find_declared_keys(code: &str) -> BTreeSet<String> {
    let calls = code.split("Key::mandatory(").skip(1).chain(code.split("Key::optional(").skip(1));
    calls.filter_map(|call| call.split('"').nth(1)).map(str::to_owned).collect()
}

#[test]
fn parsers_read_the_keys_that_are_declared_beside_them() {
    let files = ["actors", "src"].map(|folder| list_product_files(&root().join(folder))).concat();
    let mut beside: std::collections::BTreeMap<PathBuf, String> = std::collections::BTreeMap::new();
    let (mut all, mut wrong) = (BTreeSet::new(), Vec::new());
    for file in files.iter().filter(|file| !file.ends_with("keys.rs")) {
        let (code, declarations) = (code(file), find_declarations(file));
        let reads_fields = code.contains("Fields<") || code.contains(".fields()");
        let mut read = if reads_fields { find_parser_keys(&code) } else { BTreeSet::new() };
        if declarations.is_some() && code.contains("deny_unknown_fields") {
            read.extend(find_serde_keys(&code));
        }
        let declared = declarations.iter().flat_map(|file| find_declared_keys(&self::code(file))).collect();
        let undeclared = read.difference(&declared);
        wrong.extend(undeclared.map(|key| format!("{}: `{key}` is not declared", file.display())));
        all.extend(read);
        if let Some(declarations) = declarations {
            let parsers = beside.entry(declarations).or_default();
            parsers.push_str(&code);
            // Each word with which a call can stop is a key of a connector's case.
            if code.contains("STOP_WORDS") {
                parsers.extend(STOP_WORDS.map(|word| format!("{word:?}")));
            }
        }
    }
    assert!(all.len() > 150, "the keys were not found: {all:?}");
    assert!(all.contains("strip_prefix") && all.contains("dedupe"), "the presets were not found: {all:?}");
    for (declarations, parsers) in &beside {
        // Parsers also read keys from lists of names, and through serde.
        let is_read = |key: &String| {
            [format!("\"{key}\""), format!("pub {key}: "), format!("        {key}: ")]
                .iter()
                .any(|form| parsers.contains(form))
        };
        let unread = find_declared_keys(&code(declarations)).into_iter().filter(|key| !is_read(key));
        wrong.extend(unread.map(|key| format!("{}: no parser reads `{key}`", declarations.display())));
    }
    assert!(wrong.is_empty(), "a parser and the `keys.rs` beside it must agree: {wrong:#?}");
}

#[test]
fn every_setting_is_in_the_reference_under_its_section() {
    let (reference, mut section, mut count) = (text("docs/reference/configuration.md"), String::new(), 0);
    for line in syncline::config::DEFAULT.lines() {
        if let Some(name) = line.strip_prefix('[').and_then(|line| line.strip_suffix(']')) {
            name.clone_into(&mut section);
        }
        let Some((key, _)) = line.trim_start_matches("# ").split_once(" = ") else { continue };
        if section.is_empty() || !key.chars().all(|c| c.is_ascii_lowercase() || c == '_') {
            continue;
        }
        count += 1;
        let mut rows = reference.lines().filter(|row| row.starts_with(&format!("| `{section}` | ")));
        assert!(
            rows.any(|row| row.contains(&format!("`{key}`"))),
            "docs/reference/configuration.md lacks `{key}` of `{section}`"
        );
    }
    assert!(count > 50, "the settings were not found");
}

/// Lists the pages below a folder of the repository.
fn list_pages(folder: &str) -> Vec<String> {
    let entries = fs::read_dir(root().join(folder)).expect("it can be read");
    let paths = entries.map(|entry| format!("{folder}/{}", entry.expect("it reads").file_name().display()));
    let list = |path: String| if root().join(&path).is_dir() { list_pages(&path) } else { vec![path] };
    paths.flat_map(list).filter(|path| Path::new(path).extension().is_some_and(|kind| kind == "md")).collect()
}

/// The commands of a page that begin with `syncline`: lines of its shell examples, and texts between backticks.
fn commands(page: &str) -> Vec<String> {
    let (mut found, mut is_shell) = (Vec::new(), false);
    let page = text(page).replace("\\\n", " ");
    for line in page.lines() {
        if let Some(language) = line.trim_start().strip_prefix("```") {
            is_shell = language == "sh";
        } else if is_shell {
            let line = line.trim_start().strip_prefix("$ ").unwrap_or_else(|| line.trim_start());
            found.extend(line.strip_prefix("syncline ").map(str::to_owned));
        } else {
            let quoted = line.split('`').skip(1).step_by(2);
            found.extend(quoted.filter_map(|code| code.strip_prefix("syncline ")).map(str::to_owned));
        }
    }
    found
}

/// The words of a command up to a comment, a pipe or a redirection.
fn words(command: &str) -> Option<Vec<String>> {
    let words = shlex::split(command)?;
    let ends = |word: &String| {
        matches!(&**word, "|" | "||" | "&&" | "&" | ";" | ">" | "<" | ">>") || word.starts_with('#')
    };
    Some(
        words
            .into_iter()
            .take_while(|word| !ends(word))
            .map(|word| word.trim_end_matches(';').to_owned())
            .collect(),
    )
}

#[test]
fn every_command_in_the_documentation_exists_with_its_options() {
    use clap::CommandFactory as _;
    use clap::error::ErrorKind;

    let pages = list_pages("docs").into_iter().chain(["README.md".to_owned()]);
    let (mut seen, mut wrong) = (0, Vec::new());
    for page in pages {
        for command in commands(&page) {
            let Some(words) = words(&command) else { continue };
            seen += 1;
            let words = std::iter::once("syncline".to_owned()).chain(words);
            let tried = syncline::cli::Cli::command().try_get_matches_from(words);
            // An inline command may be abbreviated: required arguments can be missing, and values can be
            // placeholders.
            let kinds =
                [ErrorKind::UnknownArgument, ErrorKind::InvalidSubcommand, ErrorKind::ArgumentConflict];
            if let Err(error) = tried
                && kinds.contains(&error.kind())
            {
                let why = error.to_string().lines().next().unwrap_or_default().to_owned();
                wrong.push(format!("{page}: syncline {command}: {why}"));
            }
        }
    }
    assert!(seen > 100, "{seen}");
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

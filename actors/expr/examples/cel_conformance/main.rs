//! Runs the conformance tests of CEL (`tests/simple/testdata` of google/cel-spec) on our expressions, and prints a table by file.
//! `scripts/vectors cel` starts it.
//!
//! Intended differences are listed in `on_purpose.txt`, with the reason. The program fails if anything else differs, or if a line of the list is no
//! longer needed.

use std::collections::BTreeSet;
use std::io::{self, Write as _};
use std::path::Path;
use std::process::ExitCode;

use base64::Engine as _;
use syncline_expr::{Expr, Names, Scope};
use syncline_model::value::Value;

mod textproto;

use textproto::Proto;

/// The intended differences: `file/section/test: reason`, where `*` ends a prefix.
const ON_PURPOSE: &str = include_str!("on_purpose.txt");

/// The result of one test.
enum Verdict {
    Passed,
    /// The test needs a feature that expressions lack, e.g. messages of protocol buffers.
    Unsupported,
    Failed(String),
}

#[derive(Default)]
struct Counts {
    tests: usize,
    passed: usize,
    unsupported: usize,
    on_purpose: usize,
    failed: usize,
}

fn main() -> io::Result<ExitCode> {
    let mut out = io::stdout().lock();
    let Some(folder) = std::env::args().nth(1) else {
        writeln!(out, "name the folder that has the *.textproto files of google/cel-spec")?;
        return Ok(ExitCode::FAILURE);
    };
    let shows_all = std::env::args().any(|arg| arg == "--all");
    let mut files: Vec<_> = std::fs::read_dir(&folder)?.collect::<Result<Vec<_>, _>>()?;
    files.sort_by_key(std::fs::DirEntry::file_name);
    let allowed: Vec<(&str, &str)> = ON_PURPOSE.lines().filter_map(|line| line.split_once(": ")).collect();
    let (mut used, mut told, mut total) = (BTreeSet::new(), Vec::new(), Counts::default());
    writeln!(
        out,
        "{:<16} {:>6} {:>7} {:>11} {:>11} {:>7}",
        "file", "tests", "passed", "on purpose", "protobuf", "failed"
    )?;
    for file in files.iter().map(std::fs::DirEntry::path) {
        if file.extension().is_none_or(|ending| ending != "textproto") {
            continue;
        }
        let counts = run_file(&file, &allowed, &mut used, &mut told)?;
        write_row(&mut out, &file.file_stem().unwrap_or_default().to_string_lossy(), &counts)?;
        total.tests += counts.tests;
        total.passed += counts.passed;
        total.unsupported += counts.unsupported;
        total.on_purpose += counts.on_purpose;
        total.failed += counts.failed;
    }
    write_row(&mut out, "all", &total)?;
    for (name, _) in allowed.iter().filter(|(name, _)| !used.contains(*name)) {
        told.push(format!("{name}: on_purpose.txt says that it differs, and it does not"));
    }
    let is_fine = total.tests > 0 && total.failed == 0 && told.iter().all(|line| line.starts_with("  "));
    for line in told.iter().filter(|line| shows_all || !line.starts_with("  ")) {
        writeln!(out, "{line}")?;
    }
    Ok(if is_fine { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn write_row(out: &mut impl io::Write, name: &str, counts: &Counts) -> io::Result<()> {
    let Counts { tests, passed, unsupported, on_purpose, failed } = counts;
    writeln!(out, "{name:<16} {tests:>6} {passed:>7} {on_purpose:>11} {unsupported:>11} {failed:>7}")
}

fn run_file<'l>(
    file: &Path,
    allowed: &[(&'l str, &str)],
    used: &mut BTreeSet<&'l str>,
    told: &mut Vec<String>,
) -> io::Result<Counts> {
    let parsed = textproto::parse(&std::fs::read_to_string(file)?);
    let mut counts = Counts::default();
    for section in parsed.all("section") {
        for test in section.all("test") {
            let name = |of: &Proto| of.get("name").map_or_default(Proto::text);
            let stem = file.file_stem().unwrap_or_default().to_string_lossy();
            let name = format!("{stem}/{}/{}", name(section), name(test));
            counts.tests += 1;
            match run(test) {
                Verdict::Passed => counts.passed += 1,
                Verdict::Unsupported => counts.unsupported += 1,
                Verdict::Failed(problem) => {
                    let covers = |pattern: &str| match pattern.strip_suffix('*') {
                        Some(prefix) => name.starts_with(prefix),
                        None => name == pattern,
                    };
                    let expr = test.get("expr").map_or_default(Proto::text);
                    if let Some((pattern, reason)) = allowed.iter().find(|(pattern, _)| covers(pattern)) {
                        used.insert(*pattern);
                        counts.on_purpose += 1;
                        told.push(format!("  {name}: {expr}: {problem} ({reason})"));
                    } else {
                        counts.failed += 1;
                        told.push(format!("{name}: {expr}: {problem}"));
                    }
                }
            }
        }
    }
    Ok(counts)
}

fn run(test: &Proto) -> Verdict {
    let source = test.get("expr").map_or_default(Proto::text);
    let is_of_protobuf = |text: &str| {
        [
            "TestAllTypes",
            "NestedTestAllTypes",
            "google.protobuf.",
            "GlobalEnum",
            "proto.",
            "cel.expr.",
            "cel.@",
            "cel.index",
            "cel.iterVar",
        ]
        .iter()
        .any(|word| {
            text.replace("google.protobuf.Timestamp", "")
                .replace("google.protobuf.Duration", "")
                .contains(word)
        })
    };
    // A container is a namespace of messages; only tests of messages have one that matters.
    let needs_messages = test.get("container").is_some() || test.get("check_only").is_some();
    let expected =
        test.get("value").or_else(|| test.get("typed_result").and_then(|result| result.get("result")));
    if is_of_protobuf(&source) || needs_messages || test.get("unknown").is_some() {
        return Verdict::Unsupported;
    }
    let mut bindings = Vec::new();
    for binding in test.all("bindings") {
        let (Some(key), Some(value)) =
            (binding.get("key"), binding.get("value").and_then(|value| value.get("value")))
        else {
            return Verdict::Unsupported;
        };
        let Some(value) = convert(value).filter(|_| value.get("bytes_value").is_none()) else {
            return Verdict::Unsupported;
        };
        bindings.push((key.text(), value));
    }
    // Bytes and types are no results of ours, so they are converted first.
    let source = match expected
        .map(|expected| (expected.get("bytes_value").is_some(), expected.get("type_value").is_some()))
    {
        Some((true, _)) => format!("base64_encode({source}\n)"),
        Some((_, true)) => format!("string({source}\n)"),
        _ => source,
    };
    let names = Names::new(bindings.iter().map(|(name, _)| name.as_str()));
    let scope = bindings.iter().fold(Scope::new(), |scope, (name, value)| scope.with(name, value));
    let found = Expr::compile(&source, &names).and_then(|expr| expr.eval(&scope));
    let wants_error = test.get("eval_error").is_some() || test.get("any_eval_errors").is_some();
    let wanted = match expected {
        Some(expected) => convert(expected),
        None => Some(Value::Bool(true)),
    };
    match (found, wanted) {
        (Err(_), _) if wants_error => Verdict::Passed,
        (Ok(value), _) if wants_error => Verdict::Failed(format!("it is {value} and should be an error")),
        (_, None) => Verdict::Unsupported,
        (Ok(value), Some(wanted)) if value == wanted => Verdict::Passed,
        (Ok(value), Some(wanted)) => Verdict::Failed(format!("it is {value} and should be {wanted}")),
        (Err(error), Some(wanted)) => Verdict::Failed(format!("it should be {wanted}, and: {error}")),
    }
}

/// Converts an expected value; `None` for a message.
fn convert(value: &Proto) -> Option<Value> {
    let Proto::Message(fields) = value else { return None };
    let (kind, value) = fields.first()?;
    Some(match kind.as_str() {
        "null_value" => Value::Null,
        "bool_value" => Value::Bool(value.text() == "true"),
        "int64_value" | "uint64_value" | "double_value" => {
            Value::parse_decimal(&value.text()).map_or_else(|| Value::from(value.text()), Value::Decimal)
        }
        "string_value" | "type_value" => Value::from(value.text()),
        "bytes_value" => match value {
            Proto::Text(bytes) => Value::from(base64::engine::general_purpose::STANDARD.encode(bytes)),
            _ => return None,
        },
        "list_value" => Value::from(value.all("values").map(convert).collect::<Option<Vec<_>>>()?),
        "map_value" => {
            let entry = |entry: &Proto| {
                Some((convert(entry.get("key")?)?.to_plain_text(), convert(entry.get("value")?)?))
            };
            Value::map(value.all("entries").map(entry).collect::<Option<Vec<_>>>()?)
        }
        _ => return None,
    })
}

//! Breaks `config/syncline.toml` key by key and loads it as a node's settings file.

use std::path::{Path, PathBuf};

use syncline_base::config::{DEFAULT, Error, Mistake, SettingOrigin, Settings};

use super::{Corpus, on_each_corpus};

/// Returns the mistakes reported for a settings file containing `text`; empty if it is accepted.
fn find_mistakes(directory: &Path, text: &str) -> Vec<Mistake> {
    let file = directory.join("syncline.toml");
    std::fs::write(&file, text).expect("it can be written");
    match Settings::load(Some(&file), [], &[]) {
        Ok(_) => Vec::new(),
        Err(Error::Mistakes(mistakes)) => {
            let lines = text.lines().count() + 1;
            for mistake in &mistakes {
                let SettingOrigin::File { path, line, .. } = &mistake.place else { panic!("{mistake}") };
                assert!(*path == file && (1..=lines).contains(line), "{mistake}");
            }
            mistakes
        }
        Err(error) => panic!("{error}"),
    }
}

fn lines(mistakes: &[Mistake]) -> Vec<usize> {
    let line =
        |mistake: &Mistake| if let SettingOrigin::File { line, .. } = mistake.place { line } else { 0 };
    mistakes.iter().map(line).collect()
}

/// Returns every `key = value` of the file as line (from 1), key and value.
fn keys() -> impl Iterator<Item = (usize, &'static str, &'static str)> {
    let lines = DEFAULT.lines().enumerate().filter(|(_, line)| !line.starts_with('#'));
    lines.filter_map(|(index, line)| line.split_once(" = ").map(|(key, value)| (index + 1, key, value)))
}

/// Returns the settings with one line replaced. The fixture keeps only the headings of sections, and the first
/// key of a broken one, because loading takes time for each key.
fn with_line(corpus: Corpus, line: usize, with: &str) -> String {
    let is_section = DEFAULT.lines().nth(line - 1).is_some_and(|old| old.starts_with('['));
    let next = keys().map(|(at, ..)| at).find(|at| is_section && *at > line);
    let is_kept = |at, old: &str| corpus == Corpus::Shipped || old.starts_with('[') || Some(at) == next;
    let mut lines: Vec<_> =
        (1..).zip(DEFAULT.lines()).map(|(at, old)| if is_kept(at, old) { old } else { "" }).collect();
    lines[line - 1] = with;
    lines.join("\n")
}

#[test]
fn the_shipped_settings_are_valid() {
    let directory = tempfile::tempdir().expect("there is room");
    assert_eq!(find_mistakes(directory.path(), DEFAULT), Vec::new());
    assert_eq!(find_mistakes(directory.path(), ""), Vec::new(), "every key has a default");
    assert!(keys().count() >= 20);
}

fn every_mistake_in_the_settings_is_reported_at_its_line(corpus: Corpus) {
    let directory = tempfile::tempdir().expect("there is room");
    let mut unreported = Vec::new();
    for (line, key, value) in keys() {
        let meant =
            |with: &str| with == DEFAULT.lines().nth(line - 1).unwrap_or_default() || MEANT.contains(&with);
        for with in break_line(key, value).into_iter().filter(|with| !meant(with)) {
            let mistakes = find_mistakes(directory.path(), &with_line(corpus, line, &with));
            if !lines(&mistakes).iter().any(|told| told.abs_diff(line) <= 1) {
                unreported.push(format!("{line}: {with}: reported in {:?}", lines(&mistakes)));
            }
            for mistake in &mistakes {
                let said = &mistake.text;
                let helps = [
                    "write",
                    "default",
                    "expected",
                    "did you mean",
                    "set ",
                    "this is not TOML",
                    "give",
                    "lower",
                    "at most",
                ];
                assert!(helps.iter().any(|word| said.contains(word)), "no fix for {with}: {mistake}");
            }
        }
    }
    assert!(unreported.is_empty(), "{} are not reported:\n{}", unreported.len(), unreported.join("\n"));
}

/// Values that may be intentional: no retention of ended instances, an immediate stop, another kind of Redis,
/// a node without shards, no wait for a load balancer, no warm-up, no tokens, no minimum body rate, a collector without TLS,
/// traces only at a sender's request, no signed heads, those directly in the data directory, or a second admin for erasures.
const MEANT: [&str; 15] = [
    "work_reserve = \"0 B\"",
    "second_person = true",
    "heads_every = \"0s\"",
    "heads_dir = \"\"",
    "insecure = true",
    "ratio = 0",
    "open = true",
    "body_rate_min = \"0 B\"",
    "ended = \"0s\"",
    "drain_for = \"0s\"",
    "cluster_mode = true",
    "trust_store_durability = true",
    "weight = 0",
    "linger = \"0s\"",
    "warm_up_step = \"0s\"",
];

/// Returns the broken versions of a line that are mistakes for any key.
fn break_line(key: &str, value: &str) -> Vec<String> {
    let mut all = vec![
        format!("{}x = {value}", &key[..key.len() - 1]),
        format!("{key} = "),
        // Without the space, two empty texts would begin one of several lines.
        format!("{key} ={value} {value}x"),
        format!("{key} = {{ oops = 1 }}"),
        format!("{key} = 1.5"),
        format!("{key} = true"),
        format!("{key} = -1"),
        format!("{key} = \"\""),
        format!("{key} = [17]"),
        format!("{key} = {value}\n{key} = {value}"),
        format!("{key} {value}"),
    ];
    if value.starts_with('"') {
        all.extend([
            format!("{key} = {}", value.trim_end_matches('"')),
            format!("{key} = {}", value.trim_matches('"')),
        ]);
    } else if value != "[]" {
        all.extend([
            format!("{key} = \"many\""),
            format!("{key} = 0"),
            format!("{key} = {}", "9".repeat(40)),
        ]);
    }
    let text = value.trim_matches('"');
    if syncline_actors::document::parse_duration(text).is_ok() {
        all.extend(["-5s", "5 parsecs", "5", "1.5h", "soon", "0s"].map(|time| format!("{key} = \"{time}\"")));
    }
    if text.ends_with("iB") {
        all.extend(["-1 MiB", "1 MB", "12", "big", "0 B"].map(|size| format!("{key} = \"{size}\"")));
    }
    all
}

fn a_misspelled_or_truncated_section_is_reported(corpus: Corpus) {
    let directory = tempfile::tempdir().expect("there is room");
    for (index, line) in DEFAULT.lines().enumerate().filter(|(_, line)| line.starts_with('[')) {
        for with in
            [line.replacen('[', "[x", 1), line.trim_end_matches(']').to_owned(), format!("{line}\n{line}")]
        {
            let mistakes = find_mistakes(directory.path(), &with_line(corpus, index + 1, &with));
            let near = lines(&mistakes).iter().any(|told| (index..index + 20).contains(told));
            // A section without keys of its own may have any name: nothing is lost.
            let keys = keys().any(|(at, ..)| at > index + 1 && at < index + 8);
            assert!(near || !keys, "{with}: {mistakes:?}");
        }
    }
    let (whole, mut from) = (DEFAULT, 0);
    for line in whole.split_inclusive('\n').filter(|line| !line.starts_with('#')) {
        from = whole[from..].find(line).expect("it is there") + from;
        let cut = from + line.find('=').map_or(0, |at| at + 1);
        if cut > from {
            assert!(!find_mistakes(directory.path(), &whole[..cut]).is_empty(), "cut in {line}");
        }
    }
}

#[test]
fn a_missing_settings_file_is_reported_by_name() {
    let gone = PathBuf::from("/nowhere/syncline.toml");
    let error = Settings::load(Some(&gone), [], &[]).expect_err("it is not there").to_string();
    assert!(error.contains("/nowhere/syncline.toml") && error.contains("--config"), "{error}");
}

on_each_corpus! {
    every_mistake_in_the_settings_is_reported_at_its_line
    a_misspelled_or_truncated_section_is_reported
}

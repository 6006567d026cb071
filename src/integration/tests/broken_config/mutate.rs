//! Generates every kind of typical mistake at every part of a tree.

use super::tree::{Tree, TreePath};

/// One broken copy.
#[derive(Debug)]
pub(crate) struct Mutant {
    /// The mutation that was applied.
    pub(crate) how: Mutation,
    /// The keys that lead to the broken part; `#` for a list item.
    pub(crate) path: Vec<String>,
    /// The original key or value, if it is a word.
    pub(crate) was: Vec<String>,
    /// The broken text.
    pub(crate) text: String,
    /// The line of the broken part, or of its parent if it was deleted.
    pub(crate) line: u32,
    /// The first lines of the two enclosing maps or lists.
    pub(crate) around: Vec<u32>,
}

/// A mutation of one part of a tree.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Mutation {
    /// The part is deleted.
    Deleted,
    /// The key loses a letter.
    KeyMisspelled,
    /// The key appears twice.
    KeyTwice,
    /// The value is left out.
    Null,
    /// The value becomes a map with an unknown key.
    Map,
    /// The value becomes a list.
    List,
    /// The value becomes a string of several words.
    Words,
    /// The value becomes a number.
    Number,
    /// A string becomes empty.
    Empty,
    /// A string loses a letter.
    Misspelled,
    /// An expression ends with an operator.
    Syntax,
    /// An expression uses an unknown name.
    UnknownName,
    /// An expression calls an unknown function.
    UnknownFunction,
    /// An expression passes too many arguments to a function.
    WrongArguments,
    /// A duration becomes negative.
    Negative,
    /// A duration loses its unit.
    NoUnit,
    /// A number becomes negative.
    BelowZero,
    /// A number has too many digits.
    Huge,
    /// A boolean becomes `yes`.
    Yes,
}

/// Returns the copies of `tree` with the part `at` broken. Only mutations that pass `is_wanted` are made,
/// because writing a copy takes longer than checking it.
pub(crate) fn at_part(tree: &Tree, at: &TreePath, is_wanted: &dyn Fn(Mutation) -> bool) -> Vec<Mutant> {
    let value = tree.get(at);
    let mut all = Vec::new();
    if is_wanted(Mutation::Deleted) {
        all.push(make_mutant(tree, at, Mutation::Deleted, &delete(tree, at)));
    }
    let mut put = |how, value: Tree| {
        if is_wanted(how) && *tree.get(at) != value {
            all.push(make_mutant(tree, at, how, &tree.with(at, value)));
        }
    };
    put(Mutation::Null, Tree::Plain("null".into()));
    put(Mutation::Map, Tree::Map(vec![("oops".into(), Tree::Plain("1".into()))]));
    put(Mutation::List, Tree::List(vec![Tree::Plain("17".into())]));
    put(Mutation::Words, Tree::Text("no such thing".into()));
    put(Mutation::Number, Tree::Plain("17".into()));
    match value {
        Tree::Text(text) => texts(text, &mut put),
        Tree::Plain(text) => plains(text, &mut put),
        Tree::List(_) | Tree::Map(_) => {}
    }
    let Some(key) = tree.key(at) else { return all };
    if is_wanted(Mutation::KeyMisspelled) {
        let renamed = tree.copy_with_change(at, |holder, index| rename(holder, index, misspell(key)));
        all.push(make_mutant(tree, at, Mutation::KeyMisspelled, &renamed));
    }
    if is_wanted(Mutation::KeyTwice) {
        all.push(make_mutant(tree, at, Mutation::KeyTwice, &twice(tree, at)));
    }
    all
}

fn texts(text: &str, put: &mut impl FnMut(Mutation, Tree)) {
    put(Mutation::Empty, Tree::Text(String::new()));
    if !text.starts_with(|c: char| c.is_ascii_digit()) {
        put(Mutation::Misspelled, Tree::Text(misspell(text)));
    }
    if is_expression(text) {
        put(Mutation::Syntax, Tree::Text(format!("{text} +")));
        put(Mutation::UnknownName, Tree::Text(format!("[{text}, nobody_knows_this][0]")));
        put(Mutation::UnknownFunction, Tree::Text(format!("no_such_function({text})")));
        put(Mutation::WrongArguments, Tree::Text(format!("dec({text}, 1, 2)")));
    }
    if syncline_actors::document::parse_duration(text).is_ok() {
        put(Mutation::Negative, Tree::Text(format!("-{text}")));
        put(Mutation::NoUnit, Tree::Text(text.trim_end_matches(char::is_alphabetic).to_owned()));
    }
}

fn plains(text: &str, put: &mut impl FnMut(Mutation, Tree)) {
    if matches!(text, "true" | "false") {
        put(Mutation::Yes, Tree::Plain("yes".into()));
    } else if text != "null" {
        put(Mutation::BelowZero, Tree::Plain(format!("-{text}")));
        put(Mutation::Huge, Tree::Plain("9".repeat(40)));
    }
}

/// True if `text` can only be an expression: it accesses a field, compares, or contains quotes.
fn is_expression(text: &str) -> bool {
    let roots =
        ["order.", "data.", "result.", "step.", "entity.", "body.", "input.", "item.", "line.", "status "];
    roots.iter().any(|root| text.contains(root)) || text.contains("' +") || text.starts_with('\'')
}

/// Returns `word` with a letter removed from its middle.
pub(crate) fn misspell(word: &str) -> String {
    let letters: Vec<char> = word.chars().collect();
    let middle = (0..letters.len())
        .min_by_key(|index| (!letters[*index].is_alphanumeric(), index.abs_diff(letters.len() / 2)));
    let kept = letters.iter().enumerate().filter(|(index, _)| Some(*index) != middle).map(|(_, c)| *c);
    let left: String = kept.collect();
    if left.trim().is_empty() { format!("{word}{word}") } else { left }
}

fn delete(tree: &Tree, at: &TreePath) -> Tree {
    tree.copy_with_change(at, |holder, index| match holder {
        Tree::List(items) => drop(items.remove(index)),
        Tree::Map(entries) => drop(entries.remove(index)),
        Tree::Plain(_) | Tree::Text(_) => {}
    })
}

fn rename(holder: &mut Tree, index: usize, key: String) {
    if let Tree::Map(entries) = holder {
        entries[index].0 = key;
    }
}

fn twice(tree: &Tree, at: &TreePath) -> Tree {
    tree.copy_with_change(at, |holder, index| {
        if let Tree::Map(entries) = holder {
            entries.insert(index, entries[index].clone());
        }
    })
}

fn make_mutant(tree: &Tree, at: &TreePath, how: Mutation, changed: &Tree) -> Mutant {
    let written = changed.render();
    let line = |at: &[usize]| written.lines.get(at).copied();
    let above: Vec<&[usize]> = (0..at.len()).rev().take(2).map(|depth| &at[..depth]).collect();
    let around: Vec<u32> = above.iter().filter_map(|at| line(at)).collect();
    let words = [tree.key(at), tree.get(at).text()];
    Mutant {
        how,
        path: tree.path(at).into_iter().map(str::to_owned).collect(),
        was: words.into_iter().flatten().map(str::to_owned).collect(),
        line: line(at).unwrap_or(around[0]),
        around,
        text: written.text,
    }
}

#[test]
fn a_misspelled_word_is_another_word() {
    assert_eq!(misspell("messages"), "messges");
    assert_eq!(misspell("id"), "i");
    assert_eq!(misspell("x"), "xx");
}

/// Returns the path with every user-chosen key replaced by `*`, so that places of one kind compare equal.
pub(crate) fn place(path: &[String]) -> String {
    let known = |key: &str| KEYS.split_whitespace().any(|known| known == key);
    path.iter().map(|key| if known(key) { key } else { "*" }).collect::<Vec<_>>().join("/")
}

/// The keys that the file formats define.
const KEYS: &str = "# process version title owner team escalate initial fields messages is starts business_key out_of_turn \
    effects call with keep undo failure states on after always commit hold reason missing end anywhere milestones reached_in within \
    set to when except each as where map source preset secrets id ref optional not_after schemas send event command key time \
    correlation connector base_url auth scheme limits concurrency rate burst timeout retry base cap attempts_max breaker \
    failures open_for ordered sandbox operations method path query headers body form outcomes result detail wait idempotency \
    uncertain key_kept ask_first probe found absent default verify identify ack handshake retry_span retention docs signature parse \
    signed timestamp url algorithm encoding dedupe type tolerance from unit kind status conflict revision record subscribes \
    create required session take lasts fix choices label ask answer signed confirm address allowed published claims json each prehashed \
    strip_prefix private_prefix";

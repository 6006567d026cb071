//! Finds the expression that an exception's sentence is about in a file. Compiled expressions keep no positions, but their errors quote them.

use syncline_model::document::{YamlKind, YamlNode};

/// An expression in a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FailedExpression {
    /// Its text.
    pub text: String,
    /// Its line, from 1.
    pub line: u32,
    /// The loops around it, the outermost first: the name of the item, and the expression of the list.
    pub loops: Vec<(String, String)>,
}

/// Returns the expression of `file` that `problem` quotes, or else the one that sets the field that it names. Of several with one text, it
/// takes the one below the most keys that are in `problem` or in `hints`.
pub fn find_failed(file: &YamlNode, problem: &str, hints: &[&str]) -> Option<FailedExpression> {
    let mut search = ExpressionSearch { problem, hints, keys: Vec::new(), loops: Vec::new(), best: None };
    search.visit(file);
    search.best.map(|(_, found)| found)
}

struct ExpressionSearch<'a> {
    problem: &'a str,
    hints: &'a [&'a str],
    /// The keys above the current node.
    keys: Vec<&'a str>,
    loops: Vec<(String, String)>,
    best: Option<((usize, usize), FailedExpression)>,
}

impl<'a> ExpressionSearch<'a> {
    fn visit(&mut self, node: &'a YamlNode) {
        match &node.kind {
            YamlKind::Text(text) => self.consider(text, node.place.line),
            YamlKind::List(items) => items.iter().for_each(|item| self.visit(item)),
            YamlKind::Map(entries) => {
                let (list, outer) = (node.get("each").and_then(YamlNode::as_text), self.loops.len());
                let name = node.get("as").and_then(YamlNode::as_text).unwrap_or("item");
                for (key, value) in entries {
                    self.loops.extend(
                        list.filter(|_| key.text != "each").map(|list| (name.to_owned(), list.to_owned())),
                    );
                    self.keys.push(&key.text);
                    self.visit(value);
                    self.keys.pop();
                    self.loops.truncate(outer);
                }
            }
            _ => {}
        }
    }

    fn consider(&mut self, text: &str, line: u32) {
        let (problem, quoted) = (self.problem, format!("`{text}`"));
        let is_quoted = problem.match_indices(&quoted).any(|(at, _)| {
            let (before, after) = (&problem[..at], &problem[at + quoted.len()..]);
            let is_name = ["field ", "effect "].iter().any(|word| before.ends_with(word));
            !is_name && (after.starts_with(": ") || after.starts_with(" is "))
        });
        let is_assigned = matches!(self.keys[..], [.., "set" | "keep", field]
            if problem.contains(&format!("field `{}`", field.trim_end_matches('?'))));
        if !is_quoted && !is_assigned {
            return;
        }
        let is_named = |key: &&&str| self.hints.contains(*key) || problem.contains(key.trim_end_matches('?'));
        let rank = (if is_quoted { text.len() } else { 0 }, self.keys.iter().filter(is_named).count());
        if self.best.as_ref().is_none_or(|(best, _)| rank > *best) {
            self.best =
                Some((rank, FailedExpression { text: text.to_owned(), line, loops: self.loops.clone() }));
        }
    }
}

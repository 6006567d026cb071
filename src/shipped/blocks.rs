//! Removes parts of a built-in YAML file by their indentation, so that the rest keeps its comments and its layout.

/// A line of a YAML file, with the lines below it that are indented further.
pub(super) struct YamlBlock<'t> {
    /// The key at the top level that contains the block, or is the block.
    pub(super) section: &'t str,
    /// The number of spaces before the first line.
    pub(super) indent: usize,
    /// The lines; at least one.
    pub(super) lines: &'t [&'t str],
}

impl YamlBlock<'_> {
    /// Returns the first line up to its colon: `order`, or `- event` for an item of a list.
    pub(super) fn key(&self) -> &str {
        read_key(self.lines[0])
    }

    /// Returns the names that follow `label` in the block.
    pub(super) fn find_names(&self, label: &str) -> Vec<&str> {
        self.lines.iter().flat_map(|line| find_names(line, label)).collect()
    }
}

/// Returns the names that follow `label` outside comment lines: `erp` for the label `call: ` in `call: erp.read_item`.
pub(super) fn find_names<'t>(text: &'t str, label: &str) -> Vec<&'t str> {
    let lines = text.lines().filter(|line| has_content(line));
    let rests = lines.flat_map(|line| line.split(label).skip(1));
    rests.map(read_name).filter(|name| !name.is_empty()).collect()
}

/// Returns the letters, digits and underscores with which `text` begins.
pub(super) fn read_name(text: &str) -> &str {
    text.split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_').next().unwrap_or_default()
}

/// Returns `text` without the blocks that `is_dropped` chooses, and without the comments directly above them.
pub(super) fn drop_blocks(text: &str, is_dropped: impl Fn(&YamlBlock<'_>) -> bool) -> String {
    let lines: Vec<&str> = text.lines().collect();
    let mut kept: Vec<&str> = Vec::new();
    let (mut section, mut at) = ("", 0);
    while let Some(&line) = lines.get(at) {
        let indent = measure_indent(line);
        if has_content(line) {
            if indent == 0 {
                section = read_key(line);
            }
            let length = measure_block(&lines[at..]);
            if is_dropped(&YamlBlock { section, indent, lines: &lines[at..at + length] }) {
                while kept.last().is_some_and(|last| is_comment(last) && measure_indent(last) == indent) {
                    kept.pop();
                }
                at += length;
                let is_gap = kept.last().is_none_or(|last| last.is_empty() || last.ends_with(':'));
                if is_gap && lines.get(at).is_some_and(|next| next.is_empty()) {
                    at += 1;
                }
                continue;
            }
        }
        kept.push(line);
        at += 1;
    }
    format!("{}\n", kept.join("\n").trim_end())
}

/// Returns the number of lines of the block that begins with the first of `lines`.
fn measure_block(lines: &[&str]) -> usize {
    let indent = measure_indent(lines[0]);
    let below = lines.iter().enumerate().skip(1).filter(|(_, line)| has_content(line));
    below.take_while(|(_, line)| measure_indent(line) > indent).last().map_or(1, |(at, _)| at + 1)
}

fn measure_indent(line: &str) -> usize {
    line.len() - line.trim_start().len()
}

fn read_key(line: &str) -> &str {
    line.split(':').next().unwrap_or_default().trim()
}

fn is_comment(line: &str) -> bool {
    line.trim_start().starts_with('#')
}

/// Returns true if a line is neither blank nor a comment.
pub(super) fn has_content(line: &str) -> bool {
    !line.trim().is_empty() && !is_comment(line)
}

#[cfg(test)]
mod tests {
    use super::*;

    const FILE: &str = "# A file.\n\nname: a\n\n# Who follows.\nsubscribes:\n  # The first.\n  one:\n    x: 1\n\n  two: {x: 2}\n\n# The end.\nlink: b\n";

    #[test]
    fn a_block_goes_with_its_comment_and_the_rest_stays() {
        let without = |key: &str| drop_blocks(FILE, |block| block.key() == key);
        assert_eq!(without("nothing"), FILE);
        assert_eq!(without("subscribes"), "# A file.\n\nname: a\n\n# The end.\nlink: b\n");
        assert_eq!(without("one"), FILE.replace("  # The first.\n  one:\n    x: 1\n\n", ""));
        assert_eq!(without("link"), FILE.replace("\n# The end.\nlink: b\n", ""));
    }

    #[test]
    fn names_in_comments_are_not_found() {
        assert_eq!(
            find_names("# call: a.b\ncall: erp.read\nx: {call: crm.put}\ncall: [c]", "call: "),
            ["erp", "crm"]
        );
    }
}

//! Measures how deeply an expression is nested, before it is parsed.
//!
//! The parser has one limit for brackets and for chains: `1+1+1+…` is a sum within a sum within a sum. A bracket takes far more of its stack,
//! so each has a limit of its own here.

/// Returns the depth of the tree that `source` becomes, or a little more, and that of its brackets alone. O(bytes).
pub(super) fn measure_depth(source: &str) -> (usize, usize) {
    // For each open bracket, the depth of its deepest part and that of the current one.
    let mut open = vec![(0_usize, 0_usize)];
    let mut rest = source;
    let (mut before, mut brackets) = (' ', 0);
    while let Some(next) = rest.chars().next() {
        rest = &rest[next.len_utf8()..];
        let is_within = open.len() > 1;
        let (deepest, current) = open.last_mut().expect("the last is never closed");
        match next {
            '\'' | '"' => {
                let is_raw = matches!(before, 'r' | 'R');
                let mut is_escaped = false;
                let end = rest.find(|c| {
                    let ends = c == next && !is_escaped;
                    is_escaped = c == '\\' && !is_escaped && !is_raw;
                    ends
                });
                rest = end.map_or("", |end| &rest[end + 1..]);
            }
            '/' if rest.starts_with('/') => rest = rest.find('\n').map_or("", |end| &rest[end..]),
            '(' | '[' | '{' => open.push((0, 0)),
            ')' | ']' | '}' if is_within => {
                let inner = 1 + (*deepest).max(*current);
                open.pop();
                let (_, current) = open.last_mut().expect("there is one more");
                *current = inner.max(*current + 1);
            }
            // The parts of a list, of a choice and of `&&` are beside one another.
            ',' | '?' | ':' | '&' | '|' => {
                *deepest = (*deepest).max(*current);
                *current = 0;
            }
            '+' | '-' | '*' | '/' | '%' | '.' | '<' | '>' | '=' => *current += 1,
            _ => {}
        }
        (before, brackets) = (next, brackets.max(open.len() - 1));
    }
    (open.into_iter().map(|(deepest, current)| deepest.max(current)).sum(), brackets)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn chains_and_brackets_count_and_neighbours_do_not() {
        for (source, expected) in [
            ("1", 0),
            ("1 + 1 + 1", 2),
            ("a.b.c", 2),
            ("[1 + 1, 1 + 1, 1 + 1]", 2),
            ("a + 1 && b + 1 && c + 1", 1),
            ("((1 + 1) + 1)", 4),
            ("f(f(f(1)))", 3),
            ("'1 + 1 + (' + \"\\\"+++\" + r'\\' + 'é'", 3),
            ("1 // + + +\n + 1", 1),
            (")))", 0),
        ] {
            assert_eq!(measure_depth(source).0, expected, "{source}");
        }
        assert_eq!(measure_depth(&"1+".repeat(2000)), (2000, 0));
        assert_eq!(measure_depth(&"a[0]".repeat(500)), (500, 1));
    }
}

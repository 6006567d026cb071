//! Suggests corrections for misspelt words ("did you mean …"), by edit distance.

/// Maximum length of a compared word, in characters; limits the work.
const LENGTH_MAX: usize = 64;

/// Returns the candidate most similar to `word`, if any is similar enough. Ignores case and treats `-` as `_`. The optimal string alignment
/// distance (Damerau, 1964) may be at most a third of the word's length.
pub fn suggest<'c>(word: &str, candidates: impl IntoIterator<Item = &'c str>) -> Option<&'c str> {
    let word = normalize(word);
    if word.len() > LENGTH_MAX {
        return None;
    }
    candidates
        .into_iter()
        .filter_map(|candidate| {
            let other = normalize(candidate);
            let longest = word.len().max(other.len());
            if other.len() > LENGTH_MAX {
                return None;
            }
            let distance = edit_distance(&word, &other);
            (distance <= (longest / 3).max(1) && distance < longest).then_some((distance, candidate))
        })
        .min_by_key(|(distance, _)| *distance)
        .map(|(_, candidate)| candidate)
}

/// Returns the fix for an unknown name.
#[doc(hidden)]
pub fn suggest_among<'n>(name: &str, names: impl Iterator<Item = &'n str> + Clone) -> String {
    let all: Vec<&str> = names.clone().collect();
    match suggest(name, names) {
        Some(near) => format!("did you mean `{near}`?"),
        None if all.is_empty() => "add it: there is none yet".to_owned(),
        None => format!("use one of: {}", all.join(", ")),
    }
}

fn normalize(word: &str) -> Vec<char> {
    word.chars().flat_map(char::to_lowercase).map(|c| if c == '-' { '_' } else { c }).collect()
}

/// Returns the number of insertions, deletions, substitutions and swaps of neighbours that turn `a` into `b`. O(a·b).
fn edit_distance(a: &[char], b: &[char]) -> usize {
    let mut rows: Vec<Vec<usize>> = vec![(0..=b.len()).collect()];
    for i in 1..=a.len() {
        let mut row = vec![i];
        for j in 1..=b.len() {
            let change = usize::from(a[i - 1] != b[j - 1]);
            let mut best = (rows[i - 1][j] + 1).min(row[j - 1] + 1).min(rows[i - 1][j - 1] + change);
            if i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1] {
                best = best.min(rows[i - 2][j - 2] + 1);
            }
            row.push(best);
        }
        rows.push(row);
    }
    rows[a.len()][b.len()]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_nearest_word_is_suggested() {
        let words = ["states", "fields", "messages", "on", "max-wait"];
        let of = |word| suggest(word, words);
        assert_eq!(of("sates"), Some("states"));
        assert_eq!(of("feilds"), Some("fields"));
        assert_eq!(of("Message"), Some("messages"));
        assert_eq!(of("no"), Some("on"), "a swap is one edit");
        assert_eq!(of("max_wait"), Some("max-wait"));
    }

    #[test]
    fn a_word_far_from_all_suggests_nothing() {
        assert_eq!(suggest("zebra", ["states", "fields"]), None);
        assert_eq!(suggest("x", ["y"]), None, "one letter is not meant by another");
        assert_eq!(suggest("", ["a"]), None);
        assert_eq!(suggest(&"a".repeat(1_000_000), ["a"]), None);
        assert_eq!(suggest("a", []), None);
    }
}

//! Lists the fields that a GraphQL document selects (GraphQL specification, October 2021, section 2). The server has the grammar's last
//! word, so this only follows names and brackets.

use super::unread::join_path;

/// The parts of a schema that a document uses.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct GraphqlUse {
    /// Each selected field: the type at which its path begins, and that path.
    pub(super) fields: Vec<(String, String)>,
    /// Each variable with the name of its type.
    pub(super) variables: Vec<(String, String)>,
}

/// Reads a document whose operation has the type `root`.
pub(super) fn read_document(text: &str, root: &str) -> GraphqlUse {
    let (tokens, mut used) = (split_tokens(text), GraphqlUse::default());
    // The places of the open selections, and of the one that a brace would open.
    let (mut open, mut next) = (Vec::<(&str, String)>::new(), (root, String::new()));
    let mut rest = tokens.as_slice();
    while let [token, after @ ..] = rest {
        rest = match (*token, after) {
            ("(", _) => {
                let (inside, after) =
                    after.split_at(after.iter().position(|one| *one == ")").unwrap_or(after.len()));
                let declared =
                    inside.windows(4).filter(|four| four[0] == "$" && four[2] == ":" && open.is_empty());
                used.variables.extend(declared.map(|four| (four[1].to_owned(), four[3].to_owned())));
                after
            }
            ("...", ["on", kind, after @ ..]) => {
                next = (kind, String::new());
                after
            }
            ("fragment", [_, "on", kind, after @ ..]) if open.is_empty() => {
                next = (kind, String::new());
                after
            }
            ("...", ["{" | "@", ..]) => {
                next = open.last().cloned().unwrap_or_default();
                after
            }
            // A fragment's spread, a directive, and an alias.
            ("..." | "@", [_, after @ ..]) | (_, [":", after @ ..]) => after,
            ("{", _) => {
                open.push(next.clone());
                after
            }
            ("}", _) => {
                open.pop();
                next = (root, String::new());
                after
            }
            (name, _) => {
                if let Some((kind, path)) = open.last().filter(|_| name != ")") {
                    next = (kind, join_path(path, name));
                    if !next.1.contains("__") {
                        used.fields.push(((*kind).to_owned(), next.1.clone()));
                    }
                }
                after
            }
        };
    }
    used
}

/// Returns the names and the punctuators that matter, without texts and comments.
fn split_tokens(text: &str) -> Vec<&str> {
    let is_name = |letter: char| letter.is_ascii_alphanumeric() || letter == '_';
    let (mut tokens, mut rest) = (Vec::new(), text);
    while let Some(first) = rest.chars().next() {
        let length = match first {
            '#' => rest.find('\n'),
            '"' => rest
                .match_indices('"')
                .skip(1)
                .map(|(at, _)| at + 1)
                .find(|end| !rest[..end - 1].ends_with('\\')),
            '.' if rest.starts_with("...") => Some(3),
            _ if is_name(first) => rest.find(|letter| !is_name(letter)),
            _ => Some(first.len_utf8()),
        };
        let token;
        (token, rest) = rest.split_at(length.unwrap_or(rest.len()));
        if is_name(first) || token == "..." || "{}():$@".contains(first) {
            tokens.push(token);
        }
    }
    tokens
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn aliases_arguments_directives_and_fragments_lead_to_the_real_fields() {
        let text = r#"query Q($id: ID!, $lines: [LineInput!]) { # a { comment
            one: order(id: $id, query: "a) \" {") { __typename name @include(if: true) ...money
              owner { ... on Company { vat } ... { id } } } }
            fragment money on Order { total { amount } }"#;
        let used = read_document(text, "Query");
        let join = |pairs: &[(String, String)]| {
            pairs.iter().map(|(a, b)| format!("{a} {b}")).collect::<Vec<_>>().join(", ")
        };
        assert_eq!(
            join(&used.fields),
            "Query order, Query order.name, Query order.owner, Company vat, Query order.owner.id, Order total, Order total.amount"
        );
        assert_eq!(join(&used.variables), "id ID, lines LineInput");
    }
}

//! Paths to parts of an entity's data: `shipping.zip`, `lines[2].tax_class`, or `lines[].tax_class` for every element of a list.
//!
//! A path without brackets names a field, or a part of one that is a map. A write inside a list is journaled as a new value of the whole list, so
//! records stay readable for every release.

use std::fmt;
use std::sync::Arc;

use syncline_model::value::{SmolStr, Value};

/// Maximum length of a path, in bytes.
const LENGTH_MAX: usize = 200;

/// A path to a part of an entity's data.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FieldPath {
    /// The part before the first bracket: a field, or a dotted path into maps.
    field: Arc<str>,
    /// The rest of the path, through at least one list. Empty if the path has no brackets.
    rest: Vec<FieldPathPart>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum FieldPathPart {
    /// An entry of a map.
    Key(SmolStr),
    /// An element of a list, counted from 0.
    Item(usize),
    /// Every element of a list.
    Each,
}

/// The reason why a path cannot be followed or is not one. Contains no part of the data.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PathError {
    /// The text is not a path.
    #[error("`{0}` is not a path; write e.g. `lines[0].tax_class`, where 0 is the first")]
    Malformed(String),
    /// The list is shorter.
    #[error("`{path}` does not exist: there are {length} elements, and the first has the number 0")]
    Outside {
        /// The path up to the element.
        path: String,
        /// Length of the list.
        length: usize,
    },
    /// A value on the way is neither a list nor a map, or the other of the two.
    #[error("`{path}` does not exist: the value there is {found}")]
    Shape {
        /// The path up to the part that does not exist.
        path: String,
        /// The type that was found instead.
        found: &'static str,
    },
}

impl FieldPath {
    /// Parses a path.
    ///
    /// # Errors
    /// [`PathError::Malformed`] if a part is empty, or a bracket holds anything but a number or nothing.
    pub fn parse(text: &str) -> Result<Self, PathError> {
        let malformed = || PathError::Malformed(text.chars().take(LENGTH_MAX).collect());
        let (field, mut left) = text.find('[').map_or((text, ""), |at| text.split_at(at));
        if text.len() > LENGTH_MAX || field.split('.').any(str::is_empty) || field.contains(']') {
            return Err(malformed());
        }
        let mut rest = Vec::new();
        while !left.is_empty() {
            if let Some(bracket) = left.strip_prefix('[') {
                let (number, after) = bracket.split_once(']').ok_or_else(malformed)?;
                let is_number = number.bytes().all(|byte| byte.is_ascii_digit());
                rest.push(match number {
                    "" => FieldPathPart::Each,
                    _ if is_number => FieldPathPart::Item(number.parse().map_err(|_too_long| malformed())?),
                    _ => return Err(malformed()),
                });
                left = after;
            } else {
                let key = left.strip_prefix('.').ok_or_else(malformed)?;
                let (key, after) = key.split_at(key.find(['.', '[']).unwrap_or(key.len()));
                if key.is_empty() || key.contains(']') {
                    return Err(malformed());
                }
                rest.push(FieldPathPart::Key(key.into()));
                left = after;
            }
        }
        Ok(Self { field: field.into(), rest })
    }

    /// Returns the field, or the dotted path into maps, that holds the first list; the whole path if it has no brackets.
    pub fn field(&self) -> &Arc<str> {
        &self.field
    }

    /// Returns true if the path leads into a list.
    pub fn is_inside_list(&self) -> bool {
        !self.rest.is_empty()
    }

    /// Returns the number of `[]` wildcards in the path.
    pub fn count_wildcards(&self) -> usize {
        self.rest.iter().filter(|part| **part == FieldPathPart::Each).count()
    }

    /// Returns true if this pattern covers `path`: they are equal, except that `[]` stands for any element.
    pub fn covers(&self, path: &Self) -> bool {
        let fits = |(own, other): (&FieldPathPart, &FieldPathPart)| {
            own == other || matches!((own, other), (FieldPathPart::Each, FieldPathPart::Item(_)))
        };
        self.field == path.field
            && self.rest.len() == path.rest.len()
            && self.rest.iter().zip(&path.rest).all(fits)
    }

    /// Returns the list that `[]` goes through, if there is one; `fields` are all fields of the entity.
    pub fn find_list<'v>(&self, fields: &'v Value) -> Option<&'v [Value]> {
        let before = self.rest.iter().take_while(|part| **part != FieldPathPart::Each);
        before.fold(fields.path(&self.field), |value, part| part.step(value?))?.as_list()
    }

    /// Returns the path with `index` in place of the first `[]`.
    #[must_use]
    pub fn at(&self, index: usize) -> Self {
        let mut own = self.clone();
        if let Some(each) = own.rest.iter_mut().find(|part| **part == FieldPathPart::Each) {
            *each = FieldPathPart::Item(index);
        }
        own
    }

    /// Returns the path with `[]` in place of its first number.
    #[must_use]
    pub fn to_pattern(&self) -> Self {
        let mut own = self.clone();
        if let Some(item) = own.rest.iter_mut().find(|part| matches!(part, FieldPathPart::Item(_))) {
            *item = FieldPathPart::Each;
        }
        own
    }

    /// Returns the value at this path; `fields` are all fields of the entity.
    pub fn get<'v>(&self, fields: &'v Value) -> Option<&'v Value> {
        self.rest.iter().fold(fields.path(&self.field), |value, part| part.step(value?))
    }

    /// Writes the value at this path into `held`, the value of [`FieldPath::field`]. Creates missing maps, but no elements of lists.
    ///
    /// # Errors
    /// An element does not exist, or a value on the way has another shape. Discard `held` then.
    pub fn put(&self, held: &mut Value, new: Value) -> Result<(), PathError> {
        let mut value = held;
        for (index, part) in self.rest.iter().enumerate() {
            let path = || Self { field: self.field.clone(), rest: self.rest[..=index].to_vec() }.to_string();
            if value.is_null() && matches!(part, FieldPathPart::Key(_)) {
                *value = Value::Map(Arc::default());
            }
            value = match (part, value) {
                (FieldPathPart::Item(number), Value::List(list)) => {
                    let length = list.len();
                    let item = Arc::make_mut(list).get_mut(*number);
                    item.ok_or_else(|| PathError::Outside { path: path(), length })?
                }
                (FieldPathPart::Key(key), Value::Map(map)) => {
                    Arc::make_mut(map).entry(key.clone()).or_default()
                }
                (_, other) => return Err(PathError::Shape { path: path(), found: other.kind_name() }),
            };
        }
        *value = new;
        Ok(())
    }
}

impl FieldPathPart {
    fn step<'v>(&self, value: &'v Value) -> Option<&'v Value> {
        match self {
            Self::Key(key) => value.get(key),
            Self::Item(number) => value.as_list()?.get(*number),
            Self::Each => None,
        }
    }
}

impl fmt::Display for FieldPath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.field)?;
        self.rest.iter().try_for_each(|part| match part {
            FieldPathPart::Key(key) => write!(f, ".{key}"),
            FieldPathPart::Item(number) => write!(f, "[{number}]"),
            FieldPathPart::Each => f.write_str("[]"),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn path(text: &str) -> FieldPath {
        FieldPath::parse(text).expect(text)
    }

    fn order() -> Value {
        let json = br#"{"lines": [{"sku": "A", "tax": {"class": "N"}}, {"sku": "B"}], "ship": {"to": {"zip": "1"}}}"#;
        Value::from_json(json, 1000).expect("it is JSON")
    }

    #[test]
    fn a_path_is_written_as_it_was_read() {
        for text in ["name", "ship.to.zip", "lines[2].tax_class", "lines[].a.b", "a.b[0][1].c", "lines[0]"] {
            assert_eq!(path(text).to_string(), text);
        }
        for text in [
            "",
            ".",
            "a..b",
            "[0]",
            "lines[",
            "lines[x]",
            "lines[-1]",
            "lines[0]x",
            "lines[0].",
            "a]b",
            "a[0].b]",
        ] {
            assert!(matches!(FieldPath::parse(text), Err(PathError::Malformed(_))), "{text}");
        }
        assert!(
            FieldPath::parse(&"a".repeat(201)).is_err()
                && FieldPath::parse("a[99999999999999999999]").is_err()
        );
    }

    #[test]
    fn an_element_is_read_and_written_and_the_rest_stays() {
        let order = order();
        assert_eq!(path("lines[0].tax.class").get(&order), Some(&Value::from("N")));
        assert_eq!(path("ship.to.zip").get(&order), Some(&Value::from("1")));
        assert_eq!((path("lines[7].sku").get(&order), path("lines[].sku").get(&order)), (None, None));
        let mut lines = order.get("lines").cloned().expect("they are there");
        path("lines[1].tax_class").put(&mut lines, Value::from("Z")).expect("the element is there");
        path("lines[0].tax.class").put(&mut lines, Value::Null).expect("it is there");
        path("lines[1].tax.class").put(&mut lines, Value::from("Y")).expect("a map is made for it");
        let written = r#"[{"sku":"A","tax":{"class":null}},{"sku":"B","tax":{"class":"Y"},"tax_class":"Z"}]"#;
        assert_eq!(lines.to_json(), written);
    }

    #[test]
    fn what_does_not_exist_is_named_without_the_data() {
        let mut lines = order().get("lines").cloned().expect("they are there");
        for (text, said) in [
            (
                "lines[2].sku",
                "`lines[2]` does not exist: there are 2 elements, and the first has the number 0",
            ),
            ("lines[0].sku.x", "`lines[0].sku.x` does not exist: the value there is text"),
            ("lines[0][1]", "`lines[0][1]` does not exist: the value there is map"),
        ] {
            let before = lines.clone();
            assert_eq!(path(text).put(&mut lines, Value::Null).expect_err(text).to_string(), said);
            assert_eq!(lines, before, "{text}");
        }
    }

    #[test]
    fn a_pattern_covers_every_element_and_nothing_else() {
        let pattern = path("lines[].tax_class");
        assert!(pattern.covers(&path("lines[3].tax_class")) && pattern.covers(&pattern));
        for other in ["lines", "lines[3]", "lines[3].sku", "items[3].tax_class", "lines[3].tax_class.a"] {
            assert!(!pattern.covers(&path(other)), "{other}");
        }
        assert_eq!(pattern.at(3).to_string(), "lines[3].tax_class");
        assert_eq!(pattern.at(3).to_pattern(), pattern);
        assert_eq!(pattern.find_list(&order()).map(<[Value]>::len), Some(2));
        assert_eq!(path("ship[].zip").find_list(&order()), None);
    }
}

//! Types as files write them, with what only `lint` and the watch on shapes use: lists of words, and other systems' objects.

use std::collections::BTreeMap;

use super::DataType;
use super::type_parser::find_built_in;
use crate::document::{YamlKind, YamlNode};
use crate::value::SmolStr;

/// The member of an object that stands for any key.
pub const ANY_KEY: &str = "*";

/// A type whose names are not resolved, so that objects can contain each other.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum WrittenType {
    /// A built-in type, such as `text`.
    Plain(DataType),
    /// Text that is usually one of these words: `draft | posted`.
    Words(Vec<SmolStr>),
    /// A list.
    List(Box<WrittenType>),
    /// A map with these members.
    Members(BTreeMap<SmolStr, WrittenType>),
    /// A named type or object.
    Named(String),
    /// The member of an object that a member of the call's input names: `models[input.model]`.
    Chosen {
        /// The object.
        object: String,
        /// The member of the input.
        by: String,
    },
}

impl WrittenType {
    /// Reads the type of a field, a parameter or a role. A mistake counts as `any`.
    pub fn from_type(node: &YamlNode) -> Self {
        Self::parse(node, |key| vec![key.trim_end_matches('?')])
    }

    /// Reads an object or a `receives`, in which a key may name several members. A mistake counts as `any`.
    pub fn from_object(node: &YamlNode) -> Self {
        Self::parse(node, |key| key.split(',').map(|name| name.trim().trim_end_matches('?')).collect())
    }

    fn parse(node: &YamlNode, list_names: fn(&str) -> Vec<&str>) -> Self {
        match &node.kind {
            YamlKind::Text(text) => Self::from_text(text),
            YamlKind::List(items) if items.len() == 1 => {
                Self::List(Box::new(Self::parse(&items[0], list_names)))
            }
            YamlKind::Map(entries) => {
                let mut members = BTreeMap::new();
                for (key, part) in entries {
                    let kind = Self::parse(part, list_names);
                    members.extend(list_names(&key.text).into_iter().map(|name| (name.into(), kind.clone())));
                }
                Self::Members(members)
            }
            _ => Self::Plain(DataType::Any),
        }
    }

    pub(super) fn from_text(text: &str) -> Self {
        if text.contains('|') {
            return Self::Words(
                text.split('|').map(str::trim).filter(|word| !word.is_empty()).map(Into::into).collect(),
            );
        }
        if let Some((object, by)) = text.strip_suffix(']').and_then(|text| text.split_once("[input.")) {
            return Self::Chosen { object: object.to_owned(), by: by.to_owned() };
        }
        find_built_in(text).map_or_else(|| Self::Named(text.to_owned()), Self::Plain)
    }

    /// Adds the members and words that only `other` has, at any depth.
    pub(super) fn extend(&mut self, other: Self) {
        match (self, other) {
            (Self::List(own), Self::List(other)) => own.extend(*other),
            (Self::Words(own), Self::Words(mut other)) => {
                other.retain(|word| !own.contains(word));
                own.extend(other);
            }
            (Self::Members(own), Self::Members(other)) => {
                for (name, kind) in other {
                    own.entry(name).or_insert(Self::Plain(DataType::Any)).extend(kind);
                }
            }
            (own @ Self::Plain(DataType::Any | DataType::Map), other) => *own = other,
            _ => {}
        }
    }
}

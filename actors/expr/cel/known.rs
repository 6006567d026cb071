//! What is known of a value's members and items before any data is there. It serves `lint` only, and changes no result.

use std::collections::BTreeMap;
use std::sync::Arc;

use syncline_model::definitions::{DataType, SignatureKind};
use syncline_model::document::suggest;
use syncline_model::value::SmolStr;

use super::types::ValueType;

mod fit;

pub(super) use fit::{FitRule, TypeFinding};

/// Maximum number of alternatives that are told apart.
const ALTERNATIVES_MAX: usize = 12;
/// Maximum number of parts of a type that an expression builds. Steps that each use the one before twice would double it.
const PARTS_MAX: usize = 2048;

/// The type of a value, with those of its parts. Cheap to clone.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum KnownType {
    /// A value whose parts are unknown.
    Plain(ValueType),
    /// Null, or an item of an empty list.
    Nothing,
    /// The literal 0, which is money too.
    Zero,
    List(Arc<KnownType>),
    /// A map with any keys and such values.
    Keyed(Arc<KnownType>),
    Shape(Arc<KnownShape>),
    /// A declared shape, with true if a function declares it. Its members are converted when they are read.
    Declared(DataType, bool),
    /// One of several types, none of which is `Nothing` or `Either`.
    Either(Arc<[KnownType]>),
}

/// The members of a map.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct KnownShape {
    pub(super) members: BTreeMap<SmolStr, KnownMember>,
    /// True if the map may have other members too.
    pub(super) is_open: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct KnownMember {
    pub(super) kind: KnownType,
    pub(super) is_optional: bool,
    /// True if the expression itself writes its name.
    pub(super) is_written: bool,
}

impl KnownMember {
    pub(super) fn new(kind: KnownType) -> Self {
        Self { kind, is_optional: false, is_written: false }
    }
}

impl Default for KnownType {
    fn default() -> Self {
        Self::ANY
    }
}

impl From<KnownShape> for KnownType {
    fn from(shape: KnownShape) -> Self {
        Self::Shape(Arc::new(shape))
    }
}

impl From<&SignatureKind> for KnownType {
    fn from(kind: &SignatureKind) -> Self {
        match kind {
            SignatureKind::Data(kind) => Self::from_declared(kind, true),
            SignatureKind::Time => Self::Plain(ValueType::Time),
            SignatureKind::Duration => Self::Plain(ValueType::Duration),
            SignatureKind::List(item) => Self::from(&**item).into_list(),
        }
    }
}

impl KnownType {
    pub(super) const ANY: Self = Self::Plain(ValueType::Any);
    pub(super) const TEXT: Self = Self::Plain(ValueType::Text);
    pub(super) const NUMBER: Self = Self::Plain(ValueType::Number);

    pub(super) fn from_declared(kind: &DataType, is_of_function: bool) -> Self {
        match kind {
            DataType::List(item) => Self::from_declared(item, is_of_function).into_list(),
            DataType::Shape(_) => Self::Declared(kind.clone(), is_of_function),
            other => Self::Plain(other.into()),
        }
    }

    /// Returns the type of a value that has any of these types.
    pub(super) fn unite(types: impl IntoIterator<Item = Self>) -> Self {
        let mut all = Vec::new();
        for kind in types {
            for one in kind.list_alternatives() {
                if *one != Self::Nothing && !all.contains(one) {
                    all.push(one.clone());
                }
            }
            if all.len() > ALTERNATIVES_MAX {
                return Self::ANY;
            }
        }
        if all.len() > 1 { Self::Either(all.into()) } else { all.pop().unwrap_or(Self::Nothing) }
    }

    /// As [`Self::unite`], but unknown if they are of different kinds: the position in `['kg', 3]` decides which one is read.
    pub(super) fn unite_alike(types: impl IntoIterator<Item = Self>) -> Self {
        match Self::unite(types) {
            mixed @ Self::Either(_) if mixed.to_plain() == ValueType::Any => Self::ANY,
            alike => alike,
        }
    }

    pub(super) fn into_list(self) -> Self {
        Self::List(Arc::new(self))
    }

    fn list_alternatives(&self) -> &[Self] {
        if let Self::Either(all) = self { all } else { std::slice::from_ref(self) }
    }

    pub(super) fn map_alternatives(&self, change: impl FnMut(&Self) -> Self) -> Self {
        Self::unite(self.list_alternatives().iter().map(change))
    }

    /// Forgets the parts of a type that has too many.
    pub(super) fn limit_size(self) -> Self {
        if self.deduct_parts(PARTS_MAX).is_some() { self } else { Self::Plain(self.to_plain()) }
    }

    fn deduct_parts(&self, left: usize) -> Option<usize> {
        let left = left.checked_sub(1)?;
        match self {
            Self::List(part) | Self::Keyed(part) => part.deduct_parts(left),
            Self::Shape(shape) => {
                shape.members.values().try_fold(left, |left, one| one.kind.deduct_parts(left))
            }
            Self::Either(all) => all.iter().try_fold(left, |left, one| one.deduct_parts(left)),
            _ => Some(left),
        }
    }

    pub(super) fn to_plain(&self) -> ValueType {
        match self {
            Self::Plain(kind) => *kind,
            Self::Nothing => ValueType::Any,
            Self::Zero => ValueType::Number,
            Self::List(_) => ValueType::List,
            Self::Shape(shape) if shape.may_be_money() => ValueType::Any,
            Self::Keyed(_) | Self::Shape(_) | Self::Declared(..) => ValueType::Map,
            Self::Either(all) => {
                let has_money = all.contains(&Self::Plain(ValueType::Money));
                let mut kinds =
                    all.iter().filter(|one| !has_money || **one != Self::Zero).map(Self::to_plain);
                kinds.next().filter(|first| kinds.all(|other| other == *first)).unwrap_or_default()
            }
        }
    }

    /// Returns true if it is a shape that a function declares.
    pub(super) fn is_of_function(&self) -> bool {
        self.list_alternatives().iter().any(|one| matches!(one, Self::Declared(_, true)))
    }

    /// Returns the members of a shape or of money.
    pub(super) fn to_shape(&self) -> Option<Arc<KnownShape>> {
        let members = match self {
            Self::Shape(shape) => return Some(shape.clone()),
            Self::Declared(DataType::Shape(members), is_of_function) => members
                .iter()
                .map(|(name, member)| {
                    let kind = Self::from_declared(&member.kind, *is_of_function);
                    (name.clone(), KnownMember { kind, is_optional: member.is_optional, is_written: false })
                })
                .collect(),
            Self::Plain(ValueType::Money) => [("amount", Self::NUMBER), ("currency", Self::TEXT)]
                .map(|(name, kind)| (name.into(), KnownMember::new(kind)))
                .into(),
            _ => return None,
        };
        Some(Arc::new(KnownShape { members, is_open: false }))
    }

    fn to_any_shape(&self) -> KnownShape {
        self.to_shape()
            .map_or_else(|| KnownShape { is_open: true, ..KnownShape::default() }, Arc::unwrap_or_clone)
    }

    /// Returns the type of a member; `None` if the value can never have it.
    pub(super) fn find_member(&self, name: &str) -> Option<Self> {
        match self {
            Self::Plain(ValueType::Any | ValueType::Map) | Self::Nothing => Some(Self::ANY),
            Self::Keyed(value) => Some(Self::clone(value)),
            Self::Declared(DataType::Shape(members), is_of_function) => {
                Some(Self::from_declared(&members.get(name)?.kind, *is_of_function))
            }
            Self::Either(all) => {
                let found: Vec<Self> = all.iter().filter_map(|one| one.find_member(name)).collect();
                (!found.is_empty()).then(|| Self::unite(found))
            }
            _ => {
                let shape = self.to_shape()?;
                shape
                    .members
                    .get(name)
                    .map(|member| member.kind.clone())
                    .or_else(|| shape.is_open.then_some(Self::ANY))
            }
        }
    }

    /// Returns the fix for a member that the type lacks, and true if it names a similar one.
    pub(super) fn suggest_member(&self, name: &str) -> (String, bool) {
        let shapes: Vec<_> = self.list_alternatives().iter().filter_map(Self::to_shape).collect();
        let mut names: Vec<&str> =
            shapes.iter().flat_map(|shape| shape.members.keys().map(SmolStr::as_str)).collect();
        names.sort_unstable();
        names.dedup();
        match suggest(name, names.iter().copied()) {
            Some(near) => (format!("did you mean `{near}`?"), true),
            None if shapes.is_empty() => {
                (format!("it is {}, which has no members", self.to_plain().describe()), false)
            }
            None if names.is_empty() => {
                (format!("declare `{name}` first: the type has no members yet"), false)
            }
            None => (format!("use one of: {}", names.join(", ")), false),
        }
    }

    /// Returns the type of a list's items, or of a map's values.
    pub(super) fn to_item(&self) -> Self {
        self.map_alternatives(|one| match (one, one.to_shape()) {
            (Self::List(item) | Self::Keyed(item), _) => Self::clone(item),
            (_, Some(shape)) if !shape.is_open => {
                Self::unite_alike(shape.members.values().map(|member| member.kind.clone()))
            }
            _ => Self::ANY,
        })
    }

    /// Returns the type of the first variable of a loop over this value.
    pub(super) fn to_loop_variable(&self, has_two: bool) -> Self {
        self.map_alternatives(|one| match one {
            Self::List(_) if has_two => Self::NUMBER,
            Self::List(item) => Self::clone(item),
            Self::Declared(..) => Self::TEXT,
            _ => Self::ANY,
        })
    }

    /// Returns the type of `merge(self, other)`.
    pub(super) fn merge(&self, other: &Self) -> Self {
        self.map_alternatives(|under| {
            other.map_alternatives(|over| {
                let (mut all, over) = (under.to_any_shape(), over.to_any_shape());
                if over.is_open {
                    all.is_open = true;
                    for member in all.members.values_mut().filter(|member| member.kind == Self::Nothing) {
                        member.kind = Self::ANY;
                    }
                }
                for (name, mut member) in over.members {
                    if let Some(earlier) = all.members.remove(&name).filter(|_| member.is_optional) {
                        member.kind = Self::unite([earlier.kind, member.kind]);
                        member.is_optional = earlier.is_optional;
                    }
                    all.members.insert(name, member);
                }
                all.into()
            })
        })
    }

    /// Sets the type of the part at a path of members. The maps on the way may have other members too.
    pub(super) fn declare(&mut self, path: &[&str], kind: Self) {
        let Some((name, rest)) = path.split_first() else {
            *self = kind;
            return;
        };
        if !matches!(self, Self::Shape(_)) {
            *self = self.to_any_shape().into();
        }
        if let Self::Shape(shape) = self {
            let member = Arc::make_mut(shape).members.entry((*name).into());
            member.or_insert_with(|| KnownMember::new(Self::ANY)).kind.declare(rest, kind);
        }
    }
}

impl KnownShape {
    fn may_be_money(&self) -> bool {
        self.members.keys().map(SmolStr::as_str).eq(["amount", "currency"])
    }
}

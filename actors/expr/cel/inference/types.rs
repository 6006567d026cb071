//! The types that inference finds. Each is stored once and named by a number, so that comparing and remembering them is cheap.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::rc::Rc;

use syncline_model::definitions::ANY_KEY;
use syncline_model::value::SmolStr;

/// Maximum number of alternatives that are told apart. Further ones are unknown.
const ALTERNATIVES_MAX: usize = 96;
/// Maximum length of a text that counts as a word.
const WORD_MAX: usize = 64;
/// Maximum depth of lists within lists.
const LISTS_MAX: usize = 8;

/// A type in [`InferredTypes`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Inferred(usize);

impl Inferred {
    /// Any value.
    pub const UNKNOWN: Self = Self(0);
    /// Null, an empty text, or an item of an empty list.
    pub const NOTHING: Self = Self(1);
    /// A value without parts that is no known word.
    pub const SCALAR: Self = Self(2);
}

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) enum Form {
    Unknown,
    Scalar,
    /// A text that an expression writes.
    Word(SmolStr),
    /// The words that a type declares.
    Words(Vec<SmolStr>),
    List(Inferred),
    /// A map with any keys.
    Keyed(Inferred),
    Map(BTreeMap<SmolStr, Inferred>, Origin),
    /// An object by its name, which lets objects contain each other.
    Object(SmolStr),
    /// One of several types, none of which is `Either`.
    Either(Vec<Inferred>),
}

/// The reason why the members of a map are known.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) enum Origin {
    /// An expression builds it.
    Written,
    /// A type declares it.
    Type,
    /// The object or `receives` at this path declares it. The system may send more.
    Received(SmolStr),
}

/// All types of one inference.
#[derive(Debug)]
pub struct InferredTypes {
    forms: Vec<Rc<Form>>,
    numbers: HashMap<Rc<Form>, Inferred>,
    pub(super) objects: BTreeMap<SmolStr, Inferred>,
    /// The results of [`Self::refine`].
    refined: HashMap<(Inferred, Inferred), Inferred>,
}

impl Default for InferredTypes {
    fn default() -> Self {
        let mut types = Self {
            forms: Vec::new(),
            numbers: HashMap::new(),
            objects: BTreeMap::new(),
            refined: HashMap::new(),
        };
        for form in [Form::Unknown, Form::Either(Vec::new()), Form::Scalar] {
            types.add(form);
        }
        types
    }
}

/// Returns true if a text can be the name of a member, a state or the like.
pub(super) fn is_word(text: &str) -> bool {
    !text.is_empty() && text.len() <= WORD_MAX && text.split(' ').count() <= 4
}

impl InferredTypes {
    pub(super) fn add(&mut self, form: Form) -> Inferred {
        if let Some(known) = self.numbers.get(&form) {
            return *known;
        }
        let (form, number) = (Rc::new(form), Inferred(self.forms.len()));
        self.forms.push(form.clone());
        self.numbers.insert(form, number);
        number
    }

    /// Returns the form of a type; for an object, that of its map.
    pub(super) fn get(&self, kind: Inferred) -> Rc<Form> {
        let kind = match &*self.forms[kind.0] {
            Form::Object(name) => self.objects.get(name).copied().unwrap_or(Inferred::UNKNOWN),
            _ => kind,
        };
        self.forms[kind.0].clone()
    }

    pub(super) fn list_alternatives(&self, kind: Inferred) -> Vec<Inferred> {
        if let Form::Either(all) = &*self.forms[kind.0] { all.clone() } else { vec![kind] }
    }

    /// Returns the type of a list.
    pub fn build_list(&mut self, item: Inferred) -> Inferred {
        let inner =
            |kind: &Inferred| if let Form::List(item) = *self.forms[kind.0] { Some(item) } else { None };
        let is_deep = std::iter::successors(Some(item), inner).nth(LISTS_MAX).is_some();
        self.add(Form::List(if is_deep { Inferred::UNKNOWN } else { item }))
    }

    /// Returns the type of a map that an expression builds.
    pub fn build_map(&mut self, members: impl IntoIterator<Item = (SmolStr, Inferred)>) -> Inferred {
        self.add(Form::Map(members.into_iter().collect(), Origin::Written))
    }

    /// Returns the type of a map that has these members and no others.
    pub fn build_shape<'n>(&mut self, members: impl IntoIterator<Item = (&'n str, Inferred)>) -> Inferred {
        self.add(Form::Map(
            members.into_iter().map(|(name, kind)| (name.into(), kind)).collect(),
            Origin::Type,
        ))
    }

    /// Returns the type of a text that is one of these words.
    pub fn build_words<'w>(&mut self, words: impl IntoIterator<Item = &'w str>) -> Inferred {
        let words: BTreeSet<SmolStr> = words.into_iter().map(Into::into).collect();
        self.add(Form::Words(words.into_iter().collect()))
    }

    pub(super) fn build_text(&mut self, text: &str) -> Inferred {
        match text {
            "" => Inferred::NOTHING,
            word if is_word(word) => self.add(Form::Word(word.into())),
            _ => Inferred::SCALAR,
        }
    }

    pub(super) fn build_money(&mut self) -> Inferred {
        self.build_shape([("amount", Inferred::SCALAR), ("currency", Inferred::SCALAR)])
    }

    /// Returns the type of a value that has any of these types. Their lists become one.
    pub fn unite(&mut self, types: impl IntoIterator<Item = Inferred>) -> Inferred {
        let mut all: Vec<Inferred> =
            types.into_iter().flat_map(|kind| self.list_alternatives(kind)).collect();
        all.sort_unstable();
        all.dedup();
        let to_item =
            |kind: &Inferred| if let Form::List(item) = *self.forms[kind.0] { Some(item) } else { None };
        let items: Vec<Inferred> = all.iter().filter_map(to_item).collect();
        if items.len() > 1 {
            all.retain(|kind| to_item(kind).is_none());
            let item = self.unite(items);
            all.push(self.build_list(item));
            all.sort_unstable();
        }
        if all.len() > ALTERNATIVES_MAX {
            return Inferred::UNKNOWN;
        }
        if let [one] = all[..] { one } else { self.add(Form::Either(all)) }
    }

    /// Unites what `change` makes of each alternative.
    pub(super) fn map_alternatives(
        &mut self,
        kind: Inferred,
        mut change: impl FnMut(&mut Self, Inferred, &Form) -> Inferred,
    ) -> Inferred {
        let mut changed = Vec::new();
        for one in self.list_alternatives(kind) {
            let form = self.get(one);
            changed.push(change(self, one, &form));
        }
        self.unite(changed)
    }

    /// Returns the type of a member; [`Inferred::NOTHING`] if no alternative has it.
    pub fn find_member(&mut self, of: Inferred, name: &str) -> Inferred {
        self.map_alternatives(of, |_, _, form| match form {
            Form::Unknown => Inferred::UNKNOWN,
            Form::Keyed(value) => *value,
            Form::Map(members, _) => {
                members.get(name).or_else(|| members.get(ANY_KEY)).copied().unwrap_or(Inferred::NOTHING)
            }
            _ => Inferred::NOTHING,
        })
    }

    /// Returns the type of a list's items, or of a map's values.
    pub fn find_item(&mut self, of: Inferred) -> Inferred {
        self.map_alternatives(of, |types, _, form| match form {
            Form::List(item) | Form::Keyed(item) => *item,
            Form::Map(members, _) => types.unite(members.values().copied()),
            _ => Inferred::UNKNOWN,
        })
    }

    /// Returns the type of `of[key]`.
    pub(super) fn find_indexed(&mut self, of: Inferred, key: Inferred) -> Inferred {
        let words = self.list_words(key);
        self.map_alternatives(of, |types, one, form| match (form, &words) {
            (Form::Map(..), Some(words)) => {
                let members: Vec<_> = words.iter().map(|word| types.find_member(one, word)).collect();
                types.unite(members)
            }
            _ => types.find_item(one),
        })
    }

    /// Returns the type of a map's keys, or of a list's positions.
    pub(super) fn find_key(&mut self, of: Inferred) -> Inferred {
        self.map_alternatives(of, |types, _, form| match form {
            Form::Map(members, _) if !members.contains_key(ANY_KEY) => {
                let keys: Vec<_> = members.keys().map(|key| types.build_text(key)).collect();
                types.unite(keys)
            }
            _ => Inferred::SCALAR,
        })
    }

    /// Returns all words that a value can be; `None` if it can be something else, or nothing.
    pub(super) fn list_words(&self, kind: Inferred) -> Option<Vec<SmolStr>> {
        let mut all = Vec::new();
        for one in self.list_alternatives(kind) {
            match &*self.forms[one.0] {
                Form::Word(word) => all.push(word.clone()),
                Form::Words(words) => all.extend_from_slice(words),
                _ => return None,
            }
        }
        Some(all).filter(|all| !all.is_empty())
    }

    /// Returns the declared type, with what `given` tells of the parts that it leaves open: of a `map`, an `any` or a `text`.
    pub fn refine(&mut self, declared: Inferred, given: Inferred) -> Inferred {
        if declared == given || given == Inferred::UNKNOWN {
            return declared;
        }
        if let Some(known) = self.refined.get(&(declared, given)) {
            return *known;
        }
        let refined = match &*self.forms[declared.0].clone() {
            Form::Unknown => given,
            Form::Scalar => self.map_alternatives(given, |_, one, form| match form {
                Form::Word(_) | Form::Words(_) => one,
                _ => Inferred::SCALAR,
            }),
            Form::List(item) => {
                let given = self.find_item(given);
                let item = self.refine(*item, given);
                self.build_list(item)
            }
            Form::Map(members, Origin::Type) => {
                let mut members = members.clone();
                for (name, member) in &mut members {
                    let given = self.find_member(given, name);
                    *member = self.refine(*member, given);
                }
                self.add(Form::Map(members, Origin::Type))
            }
            // An expression may have added members to the object.
            Form::Object(_) => {
                let added = self.map_alternatives(given, |_, one, form| {
                    if matches!(form, Form::Map(..)) { one } else { Inferred::NOTHING }
                });
                self.unite([declared, added])
            }
            _ => declared,
        };
        self.refined.insert((declared, given), refined);
        refined
    }
}

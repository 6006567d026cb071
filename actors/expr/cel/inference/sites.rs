//! Collects what all values that reach a place show of the name that is written there, and words the warnings.

use std::collections::{BTreeMap, BTreeSet};

use syncline_model::definitions::ANY_KEY;
use syncline_model::document::{Place, Problem, suggest};
use syncline_model::value::SmolStr;

use super::spelling::{Vocabulary, is_one_slip};
use super::types::{Form, Inferred, InferredTypes, Origin};

/// Maximum number of names that a fix lists.
const LISTED_MAX: usize = 24;

/// The word with which a type says that there are others.
const OTHER_WORDS: &str = "...";

/// The use that an expression makes of a name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum NameUse {
    /// It reads the member.
    Read,
    /// It compares a value with the word.
    Compared,
    /// It gives the word where a type declares words.
    Given,
}

/// A name at one place: the number of the expression, the id of the part within it, the use and the name.
pub(super) type SiteKey = (usize, u64, NameUse, SmolStr);

#[derive(Debug, Default)]
struct Site {
    /// The text of the value whose member is read or that is compared, if that is a path.
    subject: Option<String>,
    is_found: bool,
    /// True if some value may have names that are not known here.
    is_open: bool,
    /// True if nothing is known of some value.
    is_unknown: bool,
    /// The types that lack the name.
    lacking: BTreeSet<Inferred>,
}

/// The names that expressions use.
#[derive(Debug, Default)]
pub(super) struct NameSites {
    expressions: Vec<(Place, String)>,
    sites: BTreeMap<SiteKey, Site>,
    pub(super) vocabulary: Vocabulary,
}

impl NameSites {
    /// Returns the number by which the sites of an expression name it.
    pub(super) fn add_expression(&mut self, place: &Place, path: &str) -> usize {
        self.expressions.push((place.clone(), path.to_owned()));
        self.expressions.len() - 1
    }

    /// Adds a key of a map that the expression of this number builds.
    pub(super) fn add_key(&mut self, expression: usize, name: &str) {
        self.vocabulary.add_key(name, &self.expressions[expression].0.file);
    }

    /// Notes that a value of the type `of` reaches a site.
    pub(super) fn note(
        &mut self,
        key: SiteKey,
        of: Inferred,
        types: &InferredTypes,
        describe_subject: impl FnOnce() -> Option<String>,
    ) {
        let (usage, name) = (key.2, key.3.clone());
        let site = self.sites.entry(key).or_default();
        for one in types.list_alternatives(of) {
            let (has, is_declared) = match (usage, &*types.get(one)) {
                (NameUse::Read, Form::Map(members, origin)) => {
                    (members.contains_key(&name) || members.contains_key(ANY_KEY), *origin != Origin::Written)
                }
                (NameUse::Read, Form::Keyed(_)) => (true, false),
                (NameUse::Compared | NameUse::Given, Form::Words(words)) => {
                    let is_whole = words.iter().all(|word| word != OTHER_WORDS);
                    (words.contains(&name), is_whole && usage == NameUse::Compared)
                }
                (NameUse::Compared, Form::Word(word)) => (*word == name, false),
                _ => {
                    site.is_open = true;
                    site.is_unknown |= one == Inferred::UNKNOWN;
                    continue;
                }
            };
            site.is_found |= has;
            site.is_open |= !is_declared;
            site.lacking.extend((!has).then_some(one));
        }
        if !site.is_found && !site.lacking.is_empty() && site.subject.is_none() {
            site.subject = describe_subject();
        }
    }

    pub(super) fn list_warnings(&self, types: &InferredTypes) -> Vec<Problem> {
        let mut all = Vec::new();
        for ((expression, _, usage, name), site) in self.sites.iter().filter(|(_, site)| !site.is_found) {
            let (place, path) = &self.expressions[*expression];
            if site.is_unknown && self.vocabulary.is_key_in(name, &place.file) {
                continue;
            }
            let subject =
                site.subject.as_ref().map_or_else(|| "the value".to_owned(), |path| format!("`{path}`"));
            let (message, fix) = match (site.suggest_fix(name, types), usage) {
                (Some(fix), NameUse::Read) => (format!("{subject} has no member `{name}`"), fix),
                (Some(fix), NameUse::Compared) => (format!("{subject} is never `{name}`"), fix),
                (Some(fix), NameUse::Given) => (format!("its type does not have the word `{name}`"), fix),
                (None, _) => {
                    let Some(meant) = self.vocabulary.find_meant(name, &place.file, *usage == NameUse::Read)
                    else {
                        continue;
                    };
                    (
                        format!("no other expression or type has the name `{name}`"),
                        format!("did you mean `{meant}`?"),
                    )
                }
            };
            let problem = Problem::warning(place.clone(), path, message).fix(fix);
            if !all.contains(&problem) {
                all.push(problem);
            }
        }
        all
    }
}

impl Site {
    /// Returns `None` if the name may be right: the known names are not all, and none of them is nearly the same.
    fn suggest_fix(&self, name: &str, types: &InferredTypes) -> Option<String> {
        let forms: Vec<_> = self.lacking.iter().map(|kind| types.get(*kind)).collect();
        let (mut names, mut object) = (BTreeSet::new(), None);
        for form in &forms {
            match &**form {
                Form::Word(word) => names.extend([word.as_str()]),
                Form::Words(words) => names.extend(words.iter().map(SmolStr::as_str)),
                Form::Map(members, origin) => {
                    names.extend(members.keys().map(SmolStr::as_str));
                    if let Origin::Received(path) = origin {
                        object = Some(path);
                    }
                }
                _ => {}
            }
        }
        let add = object.map(|path| format!("if the system sends it, add it to `{path}`"));
        let candidates = names.iter().copied().filter(|other| !self.is_open || is_one_slip(name, other));
        match (suggest(name, candidates), add) {
            (Some(near), None) => Some(format!("did you mean `{near}`?")),
            (Some(near), Some(add)) => Some(format!("did you mean `{near}`? Otherwise, {add}")),
            (None, _) if self.is_open || forms.is_empty() => None,
            (None, Some(add)) => Some(add),
            (None, None) if names.is_empty() => Some("declare it first: there is none yet".to_owned()),
            (None, None) => {
                let more = if names.len() > LISTED_MAX { ", …" } else { "" };
                Some(format!(
                    "use one of: {}{more}",
                    names.into_iter().take(LISTED_MAX).collect::<Vec<_>>().join(", ")
                ))
            }
        }
    }
}

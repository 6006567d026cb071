//! Finds misspelt names: members that no value has, and words that a value never equals.
//!
//! The compiler sees one expression and the declared types of its variables. This runs after it, on files without errors, and follows
//! values instead: into each call of a function, and through the steps and messages that its caller connects. A name is reported if
//! some value lacks it and no value that reaches the same place has it. It only warns, and changes no result.

use std::collections::{BTreeMap, HashMap};
use std::rc::Rc;

use cel::common::ast::IdedExpr;
use syncline_model::definitions::FunctionBody;
use syncline_model::document::table::Tables;
use syncline_model::document::{Item, Place, Problem, Spanned, YamlKind};
use syncline_model::value::SmolStr;

use super::parse_source;

mod calls;
mod declared;
mod expressions;
mod sites;
mod spelling;
mod types;

use sites::NameSites;
pub use types::{Inferred, InferredTypes};

/// Maximum number of parts of expressions that are visited. Calls can multiply them. An integration with all shipped processes takes 160,000.
const VISITS_MAX: usize = 10_000_000;

/// An expression with its number in [`NameSites`].
type NumberedTree = (usize, Rc<IdedExpr>);

/// The types of the variables in scope. A later one hides an earlier one of its name.
#[derive(Debug, Clone, Default)]
pub struct InferredScope(Vec<(SmolStr, Inferred)>);

impl InferredScope {
    /// Returns these variables and one more.
    #[must_use]
    pub fn with(&self, name: &str, kind: Inferred) -> Self {
        let mut all = self.clone();
        all.0.push((name.into(), kind));
        all
    }

    fn get(&self, name: &str) -> Option<Inferred> {
        self.0.iter().rev().find(|(own, _)| own == name).map(|(_, kind)| *kind)
    }
}

/// Infers the types of expressions, and collects what they show of each name that is read or compared.
#[derive(Debug)]
pub struct NameChecker<'t> {
    /// The types so far.
    pub types: InferredTypes,
    tables: &'t Tables,
    sites: NameSites,
    /// The expressions so far, by place and text; `None` for a text that is none.
    parsed: BTreeMap<(Place, String), Option<NumberedTree>>,
    /// The number of the expression that is being visited.
    current: usize,
    /// The results of calls, by the place of the function's body, its name and its arguments.
    results: BTreeMap<(&'t str, &'t Place), HashMap<Vec<Inferred>, Inferred>>,
    /// The named types so far, by their name and place.
    named: BTreeMap<(&'t str, &'t Place), Inferred>,
    /// The functions that are being visited.
    callers: Vec<&'t str>,
    visits: usize,
}

impl<'t> NameChecker<'t> {
    /// Creates a checker for expressions that use these tables and their definitions.
    pub fn new(tables: &'t Tables) -> Self {
        let mut checker = Self {
            types: InferredTypes::default(),
            tables,
            sites: NameSites::default(),
            parsed: BTreeMap::new(),
            current: 0,
            results: BTreeMap::new(),
            named: BTreeMap::new(),
            callers: Vec::new(),
            visits: 0,
        };
        checker.add_objects();
        checker
    }

    /// Takes the definitions from other tables from now on, such as those of a process that has its own.
    pub fn use_tables(&mut self, tables: &'t Tables) {
        self.tables = tables;
    }

    /// Returns the type of a mapping: an expression, a map or list of them, or `{each, as, where, map}`. Other text is unknown.
    pub fn infer(&mut self, item: &Item<'_>, scope: &InferredScope) -> Inferred {
        match &item.node().kind {
            YamlKind::Text(text) => self.infer_text(text, (item.place(), item.path()), scope),
            YamlKind::Null => Inferred::NOTHING,
            YamlKind::Bool(_) | YamlKind::Number(_) => Inferred::SCALAR,
            YamlKind::List(_) => {
                let items: Vec<_> = item.list().iter().flatten().map(|one| self.infer(one, scope)).collect();
                let item = self.types.unite(items);
                self.types.build_list(item)
            }
            YamlKind::Map(_) => {
                if let (Some(inner), Some(map)) = (self.enter_loop(item, scope), item.find("map")) {
                    self.infer_key(item, "where", &inner);
                    let item = self.infer(&map, &inner);
                    return self.types.build_list(item);
                }
                let entries = item.entries().into_iter().flatten();
                let members: Vec<_> = entries
                    .map(|(key, part)| (key.value.trim_end_matches('?').into(), self.infer(&part, scope)))
                    .collect();
                self.build_written(members, item.place())
            }
        }
    }

    /// Returns the type of the mapping under `key`, if there is one.
    pub fn infer_key(&mut self, holder: &Item<'_>, key: &str, scope: &InferredScope) -> Option<Inferred> {
        Some(self.infer(&holder.find(key)?, scope))
    }

    /// Returns the scope within `{each, as, …}`; `None` if the map is no such loop.
    pub fn enter_loop(&mut self, item: &Item<'_>, scope: &InferredScope) -> Option<InferredScope> {
        let name = item.node().get("as")?.as_text()?;
        let list = self.infer_key(item, "each", scope)?;
        Some(scope.with(name, self.types.find_item(list)))
    }

    /// Returns the type of an expression that is written at a place and path.
    pub fn infer_text(
        &mut self,
        source: &str,
        (place, path): (&Place, &str),
        scope: &InferredScope,
    ) -> Inferred {
        let parsed = self.parsed.entry((place.clone(), source.to_owned())).or_insert_with(|| {
            let (tree, _) = parse_source(source).ok()?;
            self.sites.vocabulary.add_expression(source, &place.file);
            Some((self.sites.add_expression(place, path), Rc::new(tree)))
        });
        let Some((number, tree)) = parsed.clone() else { return Inferred::UNKNOWN };
        let outer = std::mem::replace(&mut self.current, number);
        let found = self.visit(&tree, scope);
        self.current = outer;
        found
    }

    fn infer_body(&mut self, body: &Spanned<FunctionBody>, scope: &InferredScope) -> Inferred {
        match &body.value {
            FunctionBody::Expression(text) => self.infer_text(text, (&body.place, &body.path), scope),
            FunctionBody::Constant(value) if value.is_null() => Inferred::NOTHING,
            FunctionBody::Constant(_) => Inferred::SCALAR,
            FunctionBody::List(items) => {
                let items: Vec<_> = items.iter().map(|item| self.infer_body(item, scope)).collect();
                let item = self.types.unite(items);
                self.types.build_list(item)
            }
            FunctionBody::Map(entries) => {
                let members: Vec<_> = entries
                    .iter()
                    .map(|(key, _, part)| (key.value.as_str().into(), self.infer_body(part, scope)))
                    .collect();
                self.build_written(members, &body.place)
            }
            FunctionBody::Unreadable => Inferred::UNKNOWN,
        }
    }

    fn build_written(&mut self, members: Vec<(SmolStr, Inferred)>, place: &Place) -> Inferred {
        for (name, _) in &members {
            self.sites.vocabulary.add_key(name, &place.file);
        }
        self.types.build_map(members)
    }

    /// Returns true if it has visited so much that it infers nothing more.
    pub fn is_spent(&self) -> bool {
        self.visits > VISITS_MAX
    }

    /// Visits the functions that nothing has called, and returns the warnings. There are none if it [is spent](Self::is_spent).
    pub fn finish(mut self) -> Vec<Problem> {
        self.visit_uncalled();
        if self.is_spent() { Vec::new() } else { self.sites.list_warnings(&self.types) }
    }
}

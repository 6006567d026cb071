//! Infers the types of literals, members and operators.

use std::collections::BTreeMap;

use cel::common::ast::{EntryExpr, Expr as Ast, IdedExpr, LiteralValue, MapExpr, operators};

use super::sites::NameUse;
use super::types::{Form, Inferred, is_word};
use super::{InferredScope, NameChecker};

/// Maximum number of words that joining two texts gives.
const JOINED_MAX: usize = 16;

pub(super) fn as_text(node: &IdedExpr) -> Option<&str> {
    if let Ast::Literal(LiteralValue::String(text)) = &node.expr { Some(text.inner()) } else { None }
}

/// Returns the text of `a.b.c`, also within `default(a.b.c, …)`.
fn describe_path(node: &IdedExpr) -> Option<String> {
    match &node.expr {
        Ast::Ident(name) => Some(name.clone()),
        Ast::Select(select) => Some(format!("{}.{}", describe_path(&select.operand)?, select.field)),
        Ast::Call(call) if call.func_name == operators::INDEX => {
            Some(describe_path(call.args.first()?)? + "[…]")
        }
        Ast::Call(call) if call.func_name == "default" && call.target.is_none() => {
            describe_path(call.args.first()?)
        }
        _ => None,
    }
}

impl NameChecker<'_> {
    pub(super) fn visit(&mut self, node: &IdedExpr, scope: &InferredScope) -> Inferred {
        self.visits += 1;
        match &node.expr {
            _ if self.is_spent() => Inferred::UNKNOWN,
            Ast::Ident(name) => scope.get(name).unwrap_or(Inferred::UNKNOWN),
            Ast::Select(select) => {
                let of = self.visit(&select.operand, scope);
                self.read_member((of, Some(&select.operand)), node.id, &select.field)
            }
            Ast::Literal(LiteralValue::String(text)) => self.types.build_text(text.inner()),
            Ast::Literal(LiteralValue::Null) => Inferred::NOTHING,
            Ast::Literal(_) => Inferred::SCALAR,
            Ast::List(list) => {
                let items: Vec<_> = list.elements.iter().map(|item| self.visit(item, scope)).collect();
                let item = self.types.unite(items);
                self.types.build_list(item)
            }
            Ast::Map(map) => self.visit_map(map, scope),
            Ast::Call(call) => self.visit_call(call, scope),
            _ => Inferred::UNKNOWN,
        }
    }

    /// Returns the type of a member whose name is written in the part `id`, and notes the name.
    pub(super) fn read_member(
        &mut self,
        (of, subject): (Inferred, Option<&IdedExpr>),
        id: u64,
        name: &str,
    ) -> Inferred {
        let key = (self.current, id, NameUse::Read, name.into());
        self.sites.note(key, of, &self.types, || describe_path(subject?));
        self.types.find_member(of, name)
    }

    /// Notes the word that `literal` is, if it is one, as compared with a value.
    fn compare(&mut self, (of, subject): (Inferred, Option<&IdedExpr>), literal: &IdedExpr) {
        if let Some(word) = as_text(literal).filter(|word| is_word(word)) {
            let key = (self.current, literal.id, NameUse::Compared, word.into());
            self.sites.note(key, of, &self.types, || describe_path(subject?));
        }
    }

    fn visit_map(&mut self, map: &MapExpr, scope: &InferredScope) -> Inferred {
        let (mut members, mut others) = (BTreeMap::new(), Vec::new());
        for entry in &map.entries {
            let EntryExpr::MapEntry(entry) = &entry.expr else { continue };
            let (key, value) = (self.visit(&entry.key, scope), self.visit(&entry.value, scope));
            if let Some(name) = as_text(&entry.key) {
                self.sites.add_key(self.current, name);
            }
            match self.types.list_words(key) {
                Some(words) => members.extend(words.into_iter().map(|word| (word, value))),
                None => others.push(self.types.add(Form::Keyed(value))),
            }
        }
        others.push(self.types.build_map(members));
        self.types.unite(others)
    }

    pub(super) fn visit_operator(
        &mut self,
        name: &str,
        args: &[IdedExpr],
        scope: &InferredScope,
    ) -> Inferred {
        let kinds: Vec<_> = args.iter().map(|arg| self.visit(arg, scope)).collect();
        match (name, args, &kinds[..]) {
            (operators::CONDITIONAL, _, &[_, one, other]) => self.types.unite([one, other]),
            (operators::INDEX | operators::OPT_INDEX | operators::OPT_SELECT, [of, key], &[whole, index]) => {
                if let Some(name) = as_text(key) {
                    return self.read_member((whole, Some(of)), key.id, name);
                }
                // `{'paid': …, 'open': …}[status]` compares too.
                if let Ast::Map(map) = &of.expr {
                    for entry in &map.entries {
                        let EntryExpr::MapEntry(entry) = &entry.expr else { continue };
                        self.compare((index, Some(key)), &entry.key);
                    }
                }
                self.types.find_indexed(whole, index)
            }
            (operators::EQUALS | operators::NOT_EQUALS, [left, right], &[one, other]) => {
                self.compare((one, Some(left)), right);
                self.compare((other, Some(right)), left);
                Inferred::SCALAR
            }
            (operators::IN, [part, whole], &[one, all]) => {
                self.visit_in((one, part), (all, whole));
                Inferred::SCALAR
            }
            (operators::ADD, _, &[left, right]) => {
                self.join_words(left, right).unwrap_or_else(|| self.compute(&kinds))
            }
            (operators::SUBSTRACT | operators::MULTIPLY | operators::DIVIDE | operators::NEGATE, ..) => {
                self.compute(&kinds)
            }
            _ => Inferred::SCALAR,
        }
    }

    fn visit_in(&mut self, (one, part): (Inferred, &IdedExpr), (all, whole): (Inferred, &IdedExpr)) {
        if let Ast::List(list) = &whole.expr {
            for literal in &list.elements {
                self.compare((one, Some(part)), literal);
            }
        }
        let Some(name) = as_text(part) else { return };
        let alternatives = self.types.list_alternatives(all);
        if alternatives.iter().any(|kind| matches!(*self.types.get(*kind), Form::List(_))) {
            let item = self.types.find_item(all);
            self.compare((item, None), part);
        } else {
            self.read_member((all, Some(whole)), part.id, name);
        }
    }

    /// Returns the words of `left + right`, if both sides are a few words.
    fn join_words(&mut self, left: Inferred, right: Inferred) -> Option<Inferred> {
        let (starts, ends) = (self.types.list_words(left)?, self.types.list_words(right)?);
        (starts.len() * ends.len() <= JOINED_MAX).then(|| {
            let joined = starts.iter().flat_map(|start| ends.iter().map(move |end| format!("{start}{end}")));
            let joined: Vec<_> = joined.map(|word| self.types.build_text(&word)).collect();
            self.types.unite(joined)
        })
    }

    /// Returns the type of a sum or product: lists and money stay what they are.
    pub(super) fn compute(&mut self, operands: &[Inferred]) -> Inferred {
        let all = self.types.unite(operands.iter().copied());
        self.types.map_alternatives(all, |_, one, form| match form {
            Form::Word(_) | Form::Words(_) => Inferred::SCALAR,
            _ => one,
        })
    }
}

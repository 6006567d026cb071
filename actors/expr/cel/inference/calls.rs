//! Infers the types of calls: of loops, built-in functions, and the integration's own, which are followed with each kind of argument.

use cel::common::ast::{CallExpr, Expr as Ast, IdedExpr};
use syncline_model::definitions::{NamedExpression, TypedFunction};
use syncline_model::document::Place;

use super::expressions::as_text;
use super::types::{Form, Inferred, Origin};
use super::{InferredScope, NameChecker};
use crate::cel::functions;
use crate::cel::types::ValueType;

fn as_ident(node: &IdedExpr) -> Option<&str> {
    if let Ast::Ident(name) = &node.expr { Some(name) } else { None }
}

impl<'t> NameChecker<'t> {
    pub(super) fn visit_call(&mut self, call: &CallExpr, scope: &InferredScope) -> Inferred {
        let (name, mut args) = (call.func_name.trim_start_matches('.'), Vec::new());
        if name.starts_with(['_', '@', '!', '-']) {
            return self.visit_operator(name, &call.args, scope);
        }
        let space = call.target.as_deref().and_then(as_ident);
        let space = space.filter(|space| {
            ["cel", "math", "optional", "regex"].contains(space) && scope.get(space).is_none()
        });
        if let (Some("cel"), [variable, value, result]) = (space, &call.args[..]) {
            let value = self.visit(value, scope);
            return self.visit(result, &scope.with(as_ident(variable).unwrap_or_default(), value));
        }
        if let Some(target) = call.target.as_deref().filter(|_| space.is_none()) {
            if let Some(found) = self.visit_loop(name, target, &call.args, scope) {
                return found;
            }
            args.push(target);
        }
        args.extend(&call.args);
        let kinds: Vec<_> = args.iter().map(|arg| self.visit(arg, scope)).collect();
        let name = space.map_or_else(|| name.to_owned(), |space| format!("{space}.{name}"));
        let tables = self.tables;
        if let Some((name, function)) = tables.definitions().functions.get_key_value(&name) {
            self.call_function(name, function, kinds)
        } else if let Some((name, named)) = tables.definitions().expressions.get_key_value(&name) {
            self.call_named(name, named, kinds)
        } else {
            self.call_built_in(&name, &args, &kinds)
        }
    }

    /// Returns `None` if the method is no loop.
    fn visit_loop(
        &mut self,
        name: &str,
        over: &IdedExpr,
        args: &[IdedExpr],
        scope: &InferredScope,
    ) -> Option<Inferred> {
        let has_two = match name {
            "all" | "exists" | "exists_one" | "existsOne" => args.len() == 3,
            "map" | "filter" | "optMap" | "optFlatMap" => false,
            "transformList" | "transformMap" => true,
            _ => return None,
        };
        let (variables, parts) = args.split_at_checked(1 + usize::from(has_two))?;
        let over = self.visit(over, scope);
        let turn = |checker: &mut Self, values: &[Inferred]| {
            let named = variables.iter().filter_map(as_ident).zip(values);
            let inner = named.fold(scope.clone(), |inner, (name, value)| inner.with(name, *value));
            let found: Vec<_> = parts.iter().map(|part| checker.visit(part, &inner)).collect();
            found.last().copied().unwrap_or(Inferred::UNKNOWN)
        };
        if name.starts_with("opt") {
            return Some(turn(self, &[over]));
        }
        if name == "transformMap" {
            return Some(self.transform_map(over, turn));
        }
        let values = if has_two {
            vec![self.types.find_key(over), self.types.find_item(over)]
        } else {
            vec![self.types.map_alternatives(over, |types, one, form| match form {
                Form::Map(..) | Form::Keyed(_) => types.find_key(one),
                _ => types.find_item(one),
            })]
        };
        let body = turn(self, &values);
        Some(match name {
            "filter" => self.types.build_list(values[0]),
            "map" | "transformList" => self.types.build_list(body),
            _ => Inferred::SCALAR,
        })
    }

    /// Returns the type of a map with the same keys, each with what `turn` makes of it and its value.
    fn transform_map(
        &mut self,
        over: Inferred,
        turn: impl Fn(&mut Self, &[Inferred]) -> Inferred,
    ) -> Inferred {
        let mut all = Vec::new();
        for one in self.types.list_alternatives(over) {
            let form = if let Form::Map(members, origin) = &*self.types.get(one) {
                let members = members.iter().map(|(name, value)| {
                    let key = self.types.build_text(name);
                    (name.clone(), turn(self, &[key, *value]))
                });
                Form::Map(members.collect(), origin.clone())
            } else {
                let value = self.types.find_item(one);
                Form::Keyed(turn(self, &[Inferred::SCALAR, value]))
            };
            all.push(self.types.add(form));
        }
        self.types.unite(all)
    }

    fn call_built_in(&mut self, name: &str, args: &[&IdedExpr], kinds: &[Inferred]) -> Inferred {
        let first = kinds.first().copied().unwrap_or(Inferred::NOTHING);
        match (name, args) {
            ("has" | "has_role" | "type", _) => Inferred::SCALAR,
            // A member of a merged map is one of either.
            ("default" | "coalesce" | "or" | "orValue" | "merge", _) => {
                self.types.unite(kinds.iter().copied())
            }
            ("dyn" | "reverse" | "distinct" | "value" | "optional.of" | "optional.ofNonZeroValue", _) => {
                first
            }
            ("optional.none", _) => Inferred::NOTHING,
            ("string" | "trim", _) => self.types.refine(Inferred::SCALAR, first),
            ("last" | "sum", _) => self.types.find_item(first),
            ("round" | "abs" | "math.abs", _) => self.compute(&[first]),
            ("allocate", _) => self.types.build_list(first),
            ("math.greatest" | "math.least", _) => {
                let all = self.types.unite(kinds.iter().copied());
                self.unwrap_lists(all)
            }
            ("flatten", _) => {
                let item = self.types.find_item(first);
                let item = self.unwrap_lists(item);
                self.types.build_list(item)
            }
            ("keys", _) => {
                let key = self.types.find_key(first);
                self.types.build_list(key)
            }
            ("index_by", [_, member]) => {
                let item = self.types.find_item(first);
                if let Some(name) = as_text(member) {
                    self.read_member((item, None), member.id, name);
                }
                let items = self.types.build_list(item);
                self.types.add(Form::Keyed(items))
            }
            ("choose_customer", [_, _, _, _]) => self.describe_choice(kinds[3]),
            ("judge_booking", [_, _, _, _, _]) => self.describe_judgement(kinds[4]),
            ("table" | "lookup", [table, rest @ ..]) => {
                let row = self.declare_row(as_text(table).unwrap_or_default());
                match rest {
                    [] => self.types.build_list(row),
                    [_] => row,
                    _ => self.types.find_indexed(row, kinds[2]),
                }
            }
            _ => match functions::all().find(|function| function.name == name).map(|function| function.gives)
            {
                Some(ValueType::Money) => self.types.build_money(),
                Some(ValueType::List) => self.types.build_list(Inferred::UNKNOWN),
                Some(ValueType::Any | ValueType::Map) | None => Inferred::UNKNOWN,
                Some(_) => Inferred::SCALAR,
            },
        }
    }

    /// Returns the type of `choose_customer()`, which passes on the hint of a customer in `found`.
    fn describe_choice(&mut self, found: Inferred) -> Inferred {
        let customers = self.types.find_member(found, "customers");
        let customer = self.types.find_item(customers);
        let hint = self.types.find_member(customer, "hint");
        let plain = ["id", "is_name_taken", "refusal"].map(|name| (name.into(), Inferred::SCALAR));
        self.types.build_map(plain.into_iter().chain([("hint".into(), hint)]))
    }

    /// Returns the type of `judge_booking()` at any stage, which passes on parts of the ERP's answer.
    fn describe_judgement(&mut self, answer: Inferred) -> Inferred {
        let [bookings, target, context] =
            ["bookings", "target", "context"].map(|name| self.types.find_member(answer, name));
        let booking = self.types.find_item(bookings);
        let money = self.types.build_money();
        let adds = [
            ("booking", booking),
            ("target", target),
            ("context", context),
            ("booked", money),
            ("applied", money),
        ];
        let adds = self.types.build_map(adds.map(|(name, kind)| (name.into(), kind)));
        let others = ["refusal", "must_save", "must_discard", "doubted", "rest"]
            .map(|name| (name.into(), Inferred::UNKNOWN));
        self.types.build_map(others.into_iter().chain([("adds".into(), adds)]))
    }

    fn unwrap_lists(&mut self, kind: Inferred) -> Inferred {
        self.types
            .map_alternatives(kind, |_, one, form| if let Form::List(item) = form { *item } else { one })
    }

    fn call_function(&mut self, name: &'t str, function: &'t TypedFunction, args: Vec<Inferred>) -> Inferred {
        self.call_once((name, &function.body.place), args, |checker, args| {
            let (written, mut scope) = (&function.written.value, InferredScope::default());
            let takes = written.get("takes").and_then(|takes| takes.as_map()).unwrap_or_default();
            for (((name, _), (_, node)), given) in function.takes.iter().zip(takes).zip(args) {
                let declared = checker.declare(Some(node));
                let mut kind = checker.types.refine(declared, *given);
                // An argument may have more members than its type, and the function may pass them on.
                if matches!(*checker.types.get(declared), Form::List(_) | Form::Map(_, Origin::Type)) {
                    kind = checker.types.unite([kind, *given]);
                }
                // A user's hook reads members that its package does not list.
                if !function.is_versioned && declared == Inferred::UNKNOWN {
                    kind = checker.types.unite([kind, declared]);
                }
                scope = scope.with(name, kind);
            }
            for (name, step) in &function.steps {
                scope = scope.with(name, checker.infer_body(step, &scope));
            }
            let result = checker.infer_body(&function.body, &scope);
            let declared = checker.declare(written.get("returns").or_else(|| written.get("returns?")));
            checker.conform(declared, result, (&function.body.place, &function.body.path))
        })
    }

    fn call_named(&mut self, name: &'t str, named: &'t NamedExpression, args: Vec<Inferred>) -> Inferred {
        let source = &named.source;
        self.call_once((name, &source.place), args, |checker, args| {
            let given = named.parameters.iter().zip(args);
            let scope = given.fold(InferredScope::default(), |scope, (name, kind)| scope.with(name, *kind));
            checker.infer_text(&source.value, (&source.place, &source.path), &scope)
        })
    }

    /// Returns the result of `call`, which runs once for each function and kind of arguments.
    fn call_once(
        &mut self,
        function: (&'t str, &'t Place),
        args: Vec<Inferred>,
        call: impl FnOnce(&mut Self, &[Inferred]) -> Inferred,
    ) -> Inferred {
        if let Some(known) = self.results.get(&function).and_then(|results| results.get(&args)) {
            return *known;
        }
        if self.callers.contains(&function.0) {
            return Inferred::UNKNOWN;
        }
        self.callers.push(function.0);
        let result = call(self, &args);
        self.callers.pop();
        self.results.entry(function).or_default().insert(args, result);
        result
    }

    /// Visits each function that nothing has called, with its declared parameters.
    pub(super) fn visit_uncalled(&mut self) {
        let tables = self.tables;
        for (name, function) in &tables.definitions().functions {
            if !self.results.contains_key(&(name.as_str(), &function.body.place)) {
                self.call_function(name, function, vec![Inferred::UNKNOWN; function.takes.len()]);
            }
        }
    }
}

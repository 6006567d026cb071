//! Parses steps, and checks that an operation made of them can begin again at any point without doing anything twice.

use std::collections::BTreeMap;
use std::sync::Arc;

use syncline_expr::reading;
use syncline_model::definitions::BusinessRole;
use syncline_model::document::{Fields, Item, Spanned, suggest, suggest_among};
use syncline_model::value::Value;

use super::expressions::{compile, parse_expr, parse_tree};
use super::types;
use crate::contract::{
    ConnectorDef, Formula, FormulaTree, Idempotency, OperationDef, RoleKit, StepDef, StepList, StepTarget,
    UncertaintyPolicy,
};
use crate::step_cache::StepCache;

/// Maximum depth of operations with steps that call each other.
const NESTED_MAX: usize = 8;

pub(super) type Operations = BTreeMap<Arc<str>, Arc<OperationDef>>;
pub(super) type WrittenEntries<'n> = Vec<(Spanned<String>, Item<'n>)>;
/// Finds the operation that a step names, or reports why there is none.
type Resolve<'r> = dyn FnMut(&Item<'_>, &str) -> Option<StepTarget> + 'r;

/// Parses the operations with steps of one connector, each after those that it calls.
pub(super) struct StepParser<'p, 'n> {
    pub(super) connector: &'p str,
    /// All operations as they are written.
    pub(super) written: &'p WrittenEntries<'n>,
    /// Those that are parsed; all without steps are at first.
    pub(super) parsed: &'p mut Operations,
    /// Those whose steps are being parsed, or have been.
    pub(super) begun: Vec<String>,
    pub(super) depth: usize,
}

impl StepParser<'_, '_> {
    /// Parses an operation with steps, unless that was done.
    pub(super) fn parse_operation(&mut self, name: &str, item: &Item<'_>) {
        if item.node().get("steps").is_none() || self.begun.iter().any(|begun| begun == name) {
            return;
        }
        self.begun.push(name.to_owned());
        let Some(mut fields) = item.fields() else { return };
        let entries = fields.entries("steps").unwrap_or_default();
        self.depth += 1;
        let mut list = parse_list(&entries, &mut |at, name| self.resolve(at, name));
        self.depth -= 1;
        let names = ["input", "steps", "now"];
        list.result = fields.optional("result").and_then(|item| {
            let tree = parse_tree(&item, &names)?;
            tree.visit_formulas(&mut |formula, _| check_order(&item, formula, &list.steps));
            Some(tree)
        });
        // With `idempotency: none`, the steps that call this operation guard one of its writes.
        let relies_on_caller = fields.optional_choice("idempotency", &[("none", ())]).is_some();
        let mut repeated = list.list_called().filter(|(step, called)| may_repeat(step, called));
        let is_unguarded = relies_on_caller && repeated.next().is_some();
        for (step, called) in repeated {
            let item =
                entries.iter().find(|(name, _)| name.value == *step.name).map_or(item, |(_, item)| item);
            refuse_repeat(item, called);
        }
        let mut operation = OperationDef::from_steps(name.into(), list);
        if is_unguarded {
            (operation.idempotency, operation.uncertain) = (Idempotency::None, UncertaintyPolicy::Hold);
        }
        types::apply(&mut fields, self.connector, &mut operation);
        if let Some(expect) = fields.optional_list("expect").first() {
            expect.refuse("an operation with steps has its `expect` in a step", "move it to the last step");
        }
        fields.finish();
        self.parsed.insert(name.into(), Arc::new(operation));
    }

    /// Parses `checks:`, whose steps only read.
    pub(super) fn parse_checks(&mut self, entries: &WrittenEntries<'_>) -> StepList {
        parse_list(entries, &mut |at, name| {
            let target = self.resolve(at, name)?;
            if target.operation.as_ref().is_some_and(|called| !called.is_read) {
                at.refuse(
                    format!("a check only reads, and `{name}` may write"),
                    "call a GET, or a search that has `idempotency: read`",
                );
            }
            Some(target)
        })
    }

    fn resolve(&mut self, at: &Item<'_>, name: &str) -> Option<StepTarget> {
        let written = self.written;
        let Some((_, item)) = written.iter().find(|(own, _)| own.value == name) else {
            let fix = match suggest(name, written.iter().map(|(own, _)| own.value.as_str())) {
                Some(near) => format!("did you mean `{near}`?"),
                None => "name an operation of this connector".to_owned(),
            };
            at.refuse(format!("there is no operation `{name}`"), fix);
            return None;
        };
        if self.depth < NESTED_MAX {
            self.parse_operation(name, item);
        }
        let operation = self.parsed.get(name).cloned();
        if operation.is_none() && item.node().get("steps").is_some() {
            at.refuse(
                format!("`{name}` calls itself, or lies more than {NESTED_MAX} operations deep"),
                "call its steps instead",
            );
        }
        Some(StepTarget { connector: self.connector.into(), operation: Some(operation?) })
    }
}

/// Parses the test kit of a role that is filled. Its steps call operations of this role, or `role.operation`.
pub fn parse_kit(
    root: &Item<'_>,
    role: &BusinessRole,
    connectors: &BTreeMap<Arc<str>, ConnectorDef>,
) -> Option<RoleKit> {
    let mut fields = root.fields()?;
    let sample = fields.optional("sample").and_then(|item| reading::to_value(item.node()));
    let entries = fields.entries("steps").unwrap_or_default();
    let may_fail = fields.texts("may_fail");
    fields.finish();
    let names = entries.iter().map(|(name, _)| name.value.as_str());
    for name in may_fail.iter().filter(|name| !names.clone().any(|step| step == name.value)) {
        let fix = suggest_among(&name.value, names.clone());
        name.refuse(root.reader(), format!("there is no step `{}`", name.value), fix);
    }
    let definitions = root.reader().tables().definitions();
    let steps = parse_list(&entries, &mut |at, name| {
        let (role, name) = name.split_once('.').unwrap_or((&role.name, name));
        if let Err((message, fix)) = definitions.is_filled(&format!("{role}.{name}")) {
            at.refuse(message, fix);
        }
        let connector = definitions
            .roles
            .get(role)?
            .filler
            .as_ref()
            .map_or_else(|| role.into(), |filler| filler.value.clone());
        let operation = connectors.get(&connector).and_then(|found| found.operations.get(name)).cloned();
        Some(StepTarget { connector, operation })
    });
    let may_fail = may_fail.into_iter().map(|name| name.value).collect();
    Some(RoleKit { sample: sample.unwrap_or_default(), steps: Arc::new(steps), may_fail })
}

fn parse_list(entries: &WrittenEntries<'_>, resolve: &mut Resolve<'_>) -> StepList {
    let mut list = StepList::default();
    for (name, item) in entries {
        let Some(mut fields) = item.fields() else { continue };
        let step = parse_step(&name.value, &mut fields, resolve);
        fields.finish();
        let own = StepList { steps: vec![step], result: None };
        own.visit_formulas(&mut |formula, _| check_order(item, formula, &list.steps));
        list.steps.extend(own.steps);
    }
    list
}

fn parse_step(name: &str, fields: &mut Fields<'_>, resolve: &mut Resolve<'_>) -> StepDef {
    let mut names = vec!["input", "steps", "now"];
    let each = fields.optional("each").and_then(|item| parse_expr(&item, &names));
    names.extend(fields.node("each").map(|_| "item"));
    let when = fields.optional("when").and_then(|item| parse_condition(&item, &names));
    let unless = fields.optional("unless").and_then(|item| {
        let unless = parse_condition(&item, &names)?;
        let reads_steps =
            |formula: &Formula| formula.expr().references().iter().any(|path| path[0] == "steps");
        if !reads_steps(&unless) && !each.as_ref().is_some_and(reads_steps) {
            item.refuse(
                "`unless` reads no earlier step, so it cannot know whether this one is done",
                "read `steps`, or write `when`",
            );
        }
        Some(unless)
    });
    let call = fields.optional("call").and_then(|item| resolve(&item, &item.text()?.value));
    types::pass_over_received(fields);
    let with = fields.optional("with");
    let input = with.as_ref().and_then(|item| parse_tree(item, &names));
    let input = input.unwrap_or_else(|| FormulaTree::Literal(Value::Map(Arc::default())));
    if let Some(called) = call.as_ref().and_then(|call| call.operation.as_ref()) {
        types::check_given(&with.unwrap_or_else(|| fields.item()), &input, called);
    }
    let cache = fields.optional_duration("cache").map(|lifetime| Arc::new(StepCache::new(lifetime.value)));
    let is_one_read =
        |call: &StepTarget| call.operation.as_ref().is_none_or(|one| one.is_read && one.steps.is_none());
    if cache.is_some() && !call.as_ref().is_some_and(is_one_read) {
        fields.item().refuse(
            "only one request that reads can be cached",
            "move `cache` to such a step, or leave it out",
        );
    }
    let known = fields.optional("known").and_then(|item| {
        if !call.as_ref().is_some_and(|call| call.operation.as_ref().is_none_or(|one| one.is_read)) {
            item.refuse(
                "only the answer of a call that reads can be known",
                "leave a write out with `unless`",
            );
        }
        parse_expr(&item, &names)
    });
    names.push("result");
    let expect = parse_expectations(fields, &names);
    let result = fields.optional("result").and_then(|item| parse_tree(&item, &names));
    if ["call", "expect", "result"].iter().all(|key| fields.node(key).is_none()) {
        fields.item().refuse("the step does nothing", "add `call`, `expect` or `result`");
    }
    let fix = fields.optional_text("fix").map(|fix| fix.value.into());
    StepDef {
        name: name.into(),
        each,
        when,
        unless,
        call,
        input,
        known,
        cache,
        expect,
        result,
        fix,
        place: fields.item().place().clone(),
    }
}

/// Parses `expect:` of a step or of an operation.
pub(super) fn parse_expectations(fields: &mut Fields<'_>, names: &[&str]) -> Vec<(Formula, Formula)> {
    fields.optional_list("expect").iter().filter_map(|item| parse_expectation(item, names)).collect()
}

fn parse_expectation(item: &Item<'_>, names: &[&str]) -> Option<(Formula, Formula)> {
    let mut fields = item.fields()?;
    let that = fields.require("that").and_then(|item| parse_condition(&item, names));
    let otherwise = fields.require("else").and_then(|item| parse_expr(&item, names));
    fields.finish();
    that.zip(otherwise)
}

pub(super) fn parse_condition(item: &Item<'_>, names: &[&str]) -> Option<Formula> {
    let source = item.node().to_plain_text().or_else(|| item.text().map(|text| text.value))?;
    let condition = compile(item, &source, names)?;
    if let Err(error) = condition.expr().check_bool() {
        item.refuse(error.to_string(), "compare something, e.g. `size(steps.found.rows) > 0`");
    }
    Some(condition)
}

/// Reports a step that is read before it is taken, and a member that its typed result does not have.
fn check_order(item: &Item<'_>, formula: &Formula, earlier: &[StepDef]) {
    for path in formula.expr().references().iter().filter(|path| path[0] == "steps") {
        let Some(name) = path.get(1) else { continue };
        let Some(step) = earlier.iter().find(|step| *step.name == **name) else {
            let fix = match suggest(name, earlier.iter().map(|step| &*step.name)) {
                Some(near) => format!("did you mean `{near}`?"),
                None => "name a step that comes before".to_owned(),
            };
            item.refuse(format!("there is no earlier step `{name}`"), fix);
            continue;
        };
        let called = step.call.as_ref().filter(|_| step.each.is_none() && step.result.is_none());
        if let Some(Err(misfit)) =
            called.and_then(|call| Some(call.operation.as_ref()?.returns.as_ref()?.find_part(&path[2..])))
        {
            item.refuse(
                misfit.below(&format!("steps.{name}")).to_string(),
                "read what the operation returns",
            );
        }
    }
}

/// Returns true if a step could be applied twice when its operation begins again.
fn may_repeat(step: &StepDef, called: &OperationDef) -> bool {
    let is_safe = called.idempotency != Idempotency::None && called.key_kept.is_none();
    !is_safe && called.probe.is_none() && step.unless.is_none()
}

fn refuse_repeat(item: &Item<'_>, called: &OperationDef) {
    item.refuse(
        format!("after a crash or a lost answer this step could apply `{}` twice", called.name),
        format!(
            "look for its result in an earlier step and write `unless` here, or give `{}` a probe",
            called.name
        ),
    );
}

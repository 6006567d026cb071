//! Lists the requests that a connector's operations can make, without a document. Whatever depends on one is null, so the names in a
//! request are mostly known, and its values are not.

use std::collections::BTreeMap;
use std::sync::Arc;

use syncline_connector::contract::{
    BodyTemplate, ConnectorDef, FormulaTree, OperationDef, PathPiece, StepDef,
};
use syncline_expr::Scope;
use syncline_model::value::Value;

/// Maximum number of items of a step's list that are followed.
const ITEMS_MAX: usize = 20;

/// Requests by their JSON, each with the first operation that leads to it.
pub(super) type RequestOutlines = BTreeMap<String, (Value, Arc<str>)>;

/// Adds the requests of all operations of a connector.
pub(super) fn add_all(connector: &ConnectorDef, found: &mut RequestOutlines) {
    for operation in connector.operations.values() {
        add_operation(&connector.name, operation, &Value::Map(Arc::default()), &operation.name, found);
    }
}

/// Adds the requests that an operation makes with this input. `whole` is the operation that has called it.
pub(super) fn add_operation(
    connector: &str,
    operation: &OperationDef,
    input: &Value,
    whole: &Arc<str>,
    found: &mut RequestOutlines,
) {
    let Some(list) = &operation.steps else {
        let request = outline_request(operation, input);
        found.entry(request.to_json()).or_insert_with(|| (request, whole.clone()));
        return;
    };
    let mut values = Vec::new();
    for step in list.steps.iter().filter(|step| !is_switched_off(step)) {
        let steps = Value::map(values.clone());
        let scope = Scope::new().with("input", input).with("steps", &steps);
        let Some(target) = &step.call else {
            let result = step.result.as_ref().filter(|_| step.each.is_none());
            values.extend(result.map(|tree| (&*step.name, outline(tree, &scope))));
            continue;
        };
        let Some(called) = target.operation.as_ref().filter(|_| &*target.connector == connector) else {
            continue;
        };
        let items = step.each.as_ref().and_then(|each| each.eval(&scope).ok()).unwrap_or_default();
        for item in
            items.as_list().filter(|items| !items.is_empty()).unwrap_or(&[Value::Null]).iter().take(ITEMS_MAX)
        {
            let input = outline(&step.input, &scope.clone().with("item", item));
            // The operation that chooses the fields says more than one that merely leads to it.
            let chooser = if called.steps.is_some() && input.is_blank() { &called.name } else { whole };
            add_operation(connector, called, &input, chooser, found);
        }
    }
}

/// True if settings and tables alone say that a step is not needed.
fn is_switched_off(step: &StepDef) -> bool {
    step.when
        .as_ref()
        .is_some_and(|when| when.expr().references().is_empty() && when.holds(&Scope::new()) == Ok(false))
}

/// Returns the input of `describe_request`.
fn outline_request(operation: &OperationDef, input: &Value) -> Value {
    let (request, scope) = (&operation.request, Scope::new().with("input", input));
    let path = request.path.iter().map(|piece| match piece {
        PathPiece::Text(text) => text.clone(),
        PathPiece::Value(formula) => {
            let known = formula.eval(&scope).ok().filter(|value| !value.is_blank());
            known.map_or_else(|| "*".to_owned(), |value| value.to_plain_text())
        }
    });
    let body = match &request.body {
        BodyTemplate::Json(tree) => outline(tree, &scope),
        _ => Value::Null,
    };
    Value::map([
        ("operation", Value::from(&*operation.name)),
        ("with", input.clone()),
        ("method", Value::from(request.method.as_str())),
        ("path", Value::from(path.collect::<String>())),
        ("body", body),
    ])
}

/// Evaluates a tree as far as it can.
fn outline(tree: &FormulaTree, scope: &Scope<'_>) -> Value {
    match tree {
        FormulaTree::Literal(value) => value.clone(),
        FormulaTree::Leaf(formula) => formula.eval(scope).unwrap_or_else(|_| {
            // `merge(steps.values, hook(input.order))` has at least the members of its first argument.
            let merged =
                formula.source().strip_prefix("merge(").map(|rest| rest.trim_start_matches("merge("));
            let first = merged.and_then(|rest| rest.split(',').next()?.split_once('.'));
            first.and_then(|(name, path)| scope.get(name)?.path(path).cloned()).unwrap_or_default()
        }),
        FormulaTree::Map(parts) => {
            Value::map(parts.iter().map(|(name, part)| (name.as_str(), outline(part, scope))))
        }
        FormulaTree::List(parts) => Value::list(parts.iter().map(|part| outline(part, scope))),
        FormulaTree::Optional(part) => outline(part, scope),
    }
}

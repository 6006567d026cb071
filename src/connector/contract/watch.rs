//! The operation by which a source watches a folder of a connector.

use std::sync::Arc;
use std::time::Duration;

use http::Method;
use syncline_actors::table::Tables;
use syncline_actors::value::Value;
use syncline_base::folder::FolderRules;

use super::{
    BodyTemplate, Formula, FormulaTree, Idempotency, OperationDef, PathPiece, RequestTemplate,
    UncertaintyPolicy,
};

/// The timeout of a call. It may have to read a large file to compute its hash.
const TIMEOUT: Duration = Duration::from_mins(10);

/// Returns the operation that takes the next part of the files in `folder`, a path after the connector's address.
pub fn watch_folder(name: &str, folder: &str, rules: &FolderRules) -> OperationDef {
    let cursor =
        Formula::compile("input.cursor", &["input"], &Tables::default()).expect("it is an expression");
    let optional = |value: &Option<String>| value.as_deref().map_or(Value::Null, Value::from);
    let mailbox = rules.mailbox.as_ref().map_or(Value::Null, |mailbox| {
        let name = Value::from(mailbox.name.as_str());
        Value::map([("name", name), ("user", optional(&mailbox.user)), ("flag", optional(&mailbox.flag))])
    });
    let rules = Value::map([
        ("files", Value::from(rules.files.as_str())),
        ("marker", optional(&rules.marker)),
        ("settled_ms", Value::Int(i64::try_from(rules.settled_ms).unwrap_or(i64::MAX))),
        ("archive", optional(&rules.archive)),
        ("is_hashed", Value::Bool(rules.is_hashed)),
        ("mailbox", mailbox),
    ]);
    let body = vec![
        ("rules".to_owned(), FormulaTree::Literal(rules)),
        ("cursor".to_owned(), FormulaTree::Leaf(cursor)),
    ];
    let request = RequestTemplate {
        method: Method::POST,
        path: vec![PathPiece::Text(folder.to_owned())],
        follow: None,
        query: Vec::new(),
        headers: Vec::new(),
        body: BodyTemplate::Json(FormulaTree::Map(body)),
        answer: Arc::default(),
    };
    OperationDef {
        name: name.into(),
        request,
        timeout: Some(TIMEOUT),
        idempotency: Idempotency::Natural,
        uncertain: UncertaintyPolicy::Resend,
        key_kept: None,
        ask_first: false,
        outcomes: Vec::new(),
        probe: None,
    }
}

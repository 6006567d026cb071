//! The tools that check the integration's folder, for coding agents. They need no node.

use rmcp::model::{JsonObject, Tool, ToolAnnotations};
use serde_json::{Value, json};

/// A check of the integration's folder.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum FolderCheck {
    /// `syncline lint`.
    Lint,
    /// `syncline test`, with its filter.
    Test(Option<String>),
}

pub(crate) fn describe_tools() -> [Tool; 2] {
    let filter =
        json!({"type": "string", "description": "Run only the cases whose name contains this text."});
    [
        ("lint", "Check the integration's files, and list each mistake with its place and its fix. Run it after each edit.", json!({})),
        ("test", "Run the integration's test cases, without network or real time, and list those that fail.", json!({"filter": filter})),
    ]
    .map(|(name, description, properties)| {
        let arguments = [("type", json!("object")), ("properties", properties), ("additionalProperties", json!(false))];
        let arguments: JsonObject = arguments.into_iter().map(|(key, value)| (key.to_owned(), value)).collect();
        let hints = ToolAnnotations::new().read_only(true).destructive(false).open_world(false);
        Tool::new(name, description, arguments).with_annotations(hints)
    })
}

/// Reads a call; `None` if it is for another tool.
pub(crate) fn parse_call(tool: &str, arguments: &JsonObject) -> Option<Result<FolderCheck, String>> {
    let given: Vec<_> = arguments.iter().filter(|(_, value)| !value.is_null()).collect();
    Some(match (tool, &given[..]) {
        ("lint", []) => Ok(FolderCheck::Lint),
        ("lint", _) => Err("`lint` takes no arguments".to_owned()),
        ("test", []) => Ok(FolderCheck::Test(None)),
        ("test", [(name, Value::String(text))]) if *name == "filter" => {
            Ok(FolderCheck::Test(Some(text.clone())))
        }
        ("test", _) => Err("`test` takes only the text `filter`".to_owned()),
        _ => return None,
    })
}

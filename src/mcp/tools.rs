//! The tools, and the request that each call becomes.

use rmcp::model::JsonObject;
use serde_json::Value;

use crate::ToolRequest;

/// The part of a path that tools take as one argument, [`ENTITY`], since all answers name records that way.
pub(crate) const ENTITY_PATH: &str = "{kind}/{key}";
pub(crate) const ENTITY: &str = "entity";

/// A route that is offered as a tool. Its arguments are those in the node's description of the route.
pub(crate) struct RouteTool {
    pub(crate) name: &'static str,
    pub(crate) path: &'static str,
    pub(crate) is_read: bool,
    pub(crate) has_body: bool,
    /// Tells a model when to use it.
    pub(crate) advice: &'static str,
}

const fn get(name: &'static str, path: &'static str, advice: &'static str) -> RouteTool {
    RouteTool { name, path, is_read: true, has_body: false, advice }
}

const fn post(name: &'static str, path: &'static str, advice: &'static str) -> RouteTool {
    RouteTool { name, path, is_read: false, has_body: true, advice }
}

pub(crate) const TOOLS: &[RouteTool] = &[
    get("search", "/v1/search", "Start here, with `q`, if you know a number or a name."),
    get("list_records", "/v1/records", "Use it to find records by process, state or age."),
    get("list_exceptions", "/v1/exceptions", "These are the problems that wait for a person."),
    get("read_record", "/v1/entities/{kind}/{key}", "A proposal sends its `seq` as `seen`."),
    get("read_history", "/v1/entities/{kind}/{key}/timeline", "Use it to learn what happened, and when."),
    get("read_calls", "/v1/entities/{kind}/{key}/calls", "Use it to see what a system answered."),
    get("explain_wait", "/v1/entities/{kind}/{key}/waiting", "It also shows what you can propose."),
    get(
        "diagnose",
        "/v1/entities/{kind}/{key}/diagnosis",
        "Use it when an expression has failed. `offer` says whether a newer version fixes it.",
    ),
    RouteTool {
        is_read: true,
        ..post("evaluate", "/v1/eval", "Use it to try a corrected expression on the real data.")
    },
    get("write_case", "/v1/entities/{kind}/{key}/case", "Save `text` as `file` in the folder `processes/`."),
    post("propose_correction", "/v1/proposals/correction", "Nothing changes until a person approves."),
    post("propose_decision", "/v1/proposals/decision", "Nothing changes until a person approves."),
    post("propose_resolution", "/v1/proposals/resolution", "Nothing changes until a person approves."),
    post("propose_command", "/v1/proposals/command", "Nothing changes until a person approves."),
    get("list_proposals", "/v1/approvals", "Yours have `own`."),
    get("read_proposal", "/v1/approvals/{id}", "Its `status` says what the person has decided."),
    post("withdraw_proposal", "/v1/approvals/withdraw", "Use it if yours is wrong or `outdated`."),
];

impl RouteTool {
    /// Converts the arguments of a call to a request. The node checks all but those of the path.
    pub(crate) fn build_request(&self, mut arguments: JsonObject) -> Result<ToolRequest, String> {
        // Models often send null for an argument that they mean to leave out.
        arguments.retain(|_, value| !value.is_null());
        arguments.values().try_for_each(check_exact)?;
        let path = self.fill_path(&mut arguments)?;
        if self.has_body {
            return Ok(ToolRequest { path, query: Vec::new(), body: Some(arguments.into()) });
        }
        let query = arguments.into_iter().map(|(name, value)| match value {
            Value::String(text) => Ok((name, text)),
            Value::Number(_) | Value::Bool(_) => Ok((name, value.to_string())),
            _ => Err(format!("`{name}` takes one text or number")),
        });
        Ok(ToolRequest { path, query: query.collect::<Result<_, _>>()?, body: None })
    }

    fn fill_path(&self, arguments: &mut JsonObject) -> Result<Vec<String>, String> {
        if self.path.contains(ENTITY_PATH) {
            let id = arguments.remove(ENTITY).unwrap_or_default();
            let parts = id.as_str().and_then(|id| id.split_once('/'));
            let (kind, key) = parts.ok_or("`entity` must be the id of a record, such as `order/SO-1`")?;
            arguments.extend([("kind".to_owned(), kind.into()), ("key".to_owned(), key.into())]);
        }
        let fill = |segment: &str| {
            let Some(name) = segment.strip_prefix('{').and_then(|rest| rest.strip_suffix('}')) else {
                return Ok(segment.to_owned());
            };
            match arguments.remove(name) {
                // An address drops these, and would lead to another route.
                Some(Value::String(text)) if !matches!(&*text, "" | "." | "..") => Ok(text),
                _ => Err(format!("the {name} is missing, or is not a name")),
            }
        };
        self.path.split('/').skip(1).map(fill).collect()
    }
}

/// Refuses a number that may have been rounded: the protocol's libraries read fractions as binary floats, which keep 15 digits.
fn check_exact(value: &Value) -> Result<(), String> {
    match value {
        Value::Array(items) => items.iter().try_for_each(check_exact),
        Value::Object(members) => members.values().try_for_each(check_exact),
        Value::Number(number) if number.is_f64() => {
            let digits = number.as_f64().unwrap_or_default().abs().to_string().replace('.', "");
            if digits.trim_start_matches('0').len() > f64::DIGITS as usize {
                return Err(format!(
                    "{number} has more than 15 digits and may have been rounded: send it as text"
                ));
            }
            Ok(())
        }
        _ => Ok(()),
    }
}

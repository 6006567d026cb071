//! Settings for the links and buttons with which people decide directly from a notice. The node signs their content.

use std::collections::BTreeMap;
use std::time::Duration;

use syncline_expr::mapping::{Mapping, MappingError};
use syncline_expr::{Expr, Names, Scope, reading};
use syncline_model::document::{Fields, Spanned};
use syncline_model::value::Value;

/// The default lifetime of links and buttons.
const WITHIN: Duration = Duration::from_hours(7 * 24);

/// The rules for deciding from a message.
#[derive(Debug, Clone)]
pub struct DecisionRules {
    /// A reference to the key that signs links and buttons.
    pub key: Spanned<String>,
    /// The lifetime of links and buttons.
    pub within: Duration,
    /// The buttons, if messages have some.
    pub buttons: Option<ButtonRules>,
}

/// The rules for receiving and answering clicks on buttons.
#[derive(Debug, Clone)]
pub struct ButtonRules {
    /// The source whose requests are clicks.
    pub source: Spanned<String>,
    click: Expr,
    value: Expr,
    by: Expr,
    /// The call that answers a decision.
    pub answer: AnswerCall,
    /// The call that tells a single person why nothing was decided.
    pub refuse: Option<AnswerCall>,
}

/// A call that answers a click.
#[derive(Debug, Clone)]
pub struct AnswerCall {
    /// The operation, as `connector.operation`.
    pub call: Spanned<String>,
    /// Its input. Its expressions can use `click` and `answer`.
    pub input: Mapping,
}

/// A click on a button.
#[derive(Debug, Clone, PartialEq)]
pub struct ButtonClick {
    /// The value of the button; empty if it only opens a page.
    pub value: String,
    /// The chat name of the person who clicked.
    pub by: String,
    /// The whole click, for the answer.
    pub content: Value,
}

/// The decision that a message offers about an exception.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct NoticeDecision {
    /// The link to its page.
    pub url: String,
    /// The choices.
    pub choices: Vec<NoticeChoice>,
}

/// A choice in a message.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct NoticeChoice {
    /// The label of the button.
    pub name: String,
    /// The link to a page that asks once more.
    pub url: String,
    /// The value of a button that takes it at once; `None` if it needs more than a click.
    pub button: Option<String>,
}

/// The decisions that a message offers, by exception.
pub type NoticeDecisions = BTreeMap<String, NoticeDecision>;

impl DecisionRules {
    /// Parses `decide`. Mistakes go to the reader.
    pub(super) fn parse(mut fields: Fields<'_>) -> Option<Self> {
        let key = fields.text("key");
        let within = fields.optional_duration("within").map_or(WITHIN, |within| within.value);
        let buttons = fields.optional_map("buttons").map(ButtonRules::parse);
        fields.finish();
        Some(Self { key: key?, within, buttons: buttons.flatten() })
    }

    /// Returns every call that it makes.
    pub fn calls(&self) -> impl Iterator<Item = &AnswerCall> {
        self.buttons.iter().flat_map(|buttons| [Some(&buttons.answer), buttons.refuse.as_ref()]).flatten()
    }
}

impl ButtonRules {
    fn parse(mut fields: Fields<'_>) -> Option<Self> {
        let names = Names::new(["click"]);
        let source = fields.text("source");
        let click =
            fields.require("click").and_then(|item| reading::compile_expr(&item, &Names::new(["body"])));
        let value = fields.require("value").and_then(|item| reading::compile_expr(&item, &names));
        let by = fields.require("by").and_then(|item| reading::compile_expr(&item, &names));
        let answer = fields.map("answer").and_then(AnswerCall::parse);
        let refuse = fields.optional_map("refuse").and_then(AnswerCall::parse);
        fields.finish();
        Some(Self { source: source?, click: click?, value: value?, by: by?, answer: answer?, refuse })
    }

    /// Reads a click from the body of its request.
    ///
    /// # Errors
    /// The expression that fails, without any value.
    pub fn read(&self, body: &Value) -> Result<ButtonClick, String> {
        let content = self.click.eval(&Scope::new().with("body", body));
        let content = content.map_err(|error| format!("`click`: {error}"))?;
        let scope = || Scope::new().with("click", &content);
        let value = self.value.eval_optional(&scope()).map_err(|error| format!("`value`: {error}"))?;
        let by = self.by.eval(&scope()).map_err(|error| format!("`by`: {error}"))?;
        let value = value.filter(|value| !value.is_null()).map(|value| value.to_plain_text());
        Ok(ButtonClick { value: value.unwrap_or_default(), by: by.to_plain_text(), content })
    }
}

impl AnswerCall {
    fn parse(mut fields: Fields<'_>) -> Option<Self> {
        let call = fields.text("call");
        let names = Names::new(["click", "answer"]);
        let input = fields.require("with").and_then(|with| reading::compile_mapping(&with, &names));
        fields.finish();
        Some(Self { call: call?, input: input? })
    }

    /// Returns the input of the call that answers `click` with `text`.
    ///
    /// # Errors
    /// If an expression of the mapping fails.
    pub fn build_input(&self, click: &ButtonClick, text: &str) -> Result<Value, MappingError> {
        let answer = Value::map([("text", Value::from(text))]);
        self.input.eval(&Scope::new().with("click", &click.content).with("answer", &answer))
    }
}

impl NoticeDecision {
    /// Returns it as a part of a message, for the mapping of the call.
    pub(super) fn to_part(&self, exception: &str) -> Value {
        let choice = |choice: &NoticeChoice| {
            let button = choice.button.as_deref().map_or(Value::Null, Value::from);
            let (name, url) = (Value::from(choice.name.as_str()), Value::from(choice.url.as_str()));
            Value::map([("name", name), ("url", url), ("button", button)])
        };
        Value::map([
            ("exception", Value::from(exception)),
            ("url", Value::from(self.url.as_str())),
            ("choices", Value::list(self.choices.iter().map(choice))),
        ])
    }
}

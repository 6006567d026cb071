//! Text templates in Jinja syntax: `Invoice {{ input.number }}`. Used for mails.

use std::sync::Arc;

use minijinja::{AutoEscape, Environment, Error, UndefinedBehavior, Value as TemplateValue};
use syncline_model::value::Value;

/// Maximum number of steps to fill one template, because the sender of a message decides over how much data it loops.
const STEPS_MAX: u64 = 1_000_000;

/// A checked template.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TextTemplate {
    text: Arc<str>,
    is_html: bool,
}

impl TextTemplate {
    /// Checks a template. In HTML, data cannot become markup.
    ///
    /// # Errors
    /// The mistake, with its line in the template.
    pub fn compile(text: &str, is_html: bool) -> Result<Self, String> {
        let template = Self { text: text.into(), is_html };
        let environment = template.build_environment();
        let compiled = environment.template_from_str(text).map_err(|error| explain(&error))?;
        let is_known = |name: &str| name == "input" || environment.globals().any(|(known, _)| known == name);
        let unknown = compiled.undeclared_variables(false).into_iter().filter(|name| !is_known(name)).min();
        match unknown {
            Some(name) => {
                Err(format!("there is no `{name}`: data are in `input`, e.g. `{{{{ input.{name} }}}}`"))
            }
            None => Ok(template),
        }
    }

    /// Fills the template with `input`. Numbers are written with all their digits.
    ///
    /// # Errors
    /// What is missing, with its line in the template. Never contains a value.
    pub fn fill(&self, input: &Value) -> Result<String, String> {
        let data = TemplateValue::from_pairs([("input", to_template_value(input))]);
        let filled = self.build_environment().render_str(&self.text, data);
        filled.map_err(|error| explain(&error))
    }

    fn build_environment(&self) -> Environment<'_> {
        let mut environment = Environment::new();
        let escape = self.is_html;
        environment
            .set_auto_escape_callback(move |_| if escape { AutoEscape::Html } else { AutoEscape::None });
        environment.set_undefined_behavior(UndefinedBehavior::SemiStrict);
        environment.set_fuel(Some(STEPS_MAX));
        environment
    }
}

/// Describes a template error without its details, which may contain data.
fn explain(error: &Error) -> String {
    let line = error.line().map_or_default(|line| format!(" in line {line}"));
    format!("{}{line}", error.kind())
}

fn to_template_value(value: &Value) -> TemplateValue {
    match value {
        Value::Null => TemplateValue::from(()),
        Value::Bool(truth) => TemplateValue::from(*truth),
        Value::Int(number) => TemplateValue::from(*number),
        Value::Decimal(_) | Value::Digits(_) | Value::Text(_) => TemplateValue::from(value.to_plain_text()),
        Value::List(items) => items.iter().map(to_template_value).collect(),
        Value::Map(entries) => TemplateValue::from_pairs(
            entries.iter().map(|(name, value)| (name.to_string(), to_template_value(value))),
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fill(text: &str, is_html: bool) -> Result<String, String> {
        let input = r#"{"number": "R-1", "total": 1200.50, "name": "<b>O'Neil</b>", "lines": [{"item": "Chair"}, {"item": "Desk"}]}"#;
        TextTemplate::compile(text, is_html)?.fill(&Value::from_json(input.as_bytes(), 1000).unwrap())
    }

    #[test]
    fn data_fills_the_gaps_digit_for_digit() {
        let text =
            "{{ input.number }}: {{ input.total }}{% for line in input.lines %}, {{ line.item }}{% endfor %}";
        assert_eq!(fill(text, false).as_deref(), Ok("R-1: 1200.50, Chair, Desk"));
        assert_eq!(fill("{{ input.name }}", false).as_deref(), Ok("<b>O'Neil</b>"));
        assert!(!fill("{{ input.name }}", true).unwrap().contains("<b>"));
        assert_eq!(fill("{% if input.note %}{{ input.note }}{% endif %}!", false).as_deref(), Ok("!"));
    }

    #[test]
    fn a_mistake_is_named_with_its_line() {
        assert!(fill("Hello\n{{ input.numbr }}", false).unwrap_err().contains("line 2"));
        assert!(fill("Hello\n{% if %}", false).unwrap_err().contains("line 2"));
        assert!(fill("{{ number }}", false).unwrap_err().contains("{{ input.number }}"));
        assert!(
            fill("{% for a in range(9999) %}{% for b in range(9999) %}{% endfor %}{% endfor %}", false)
                .is_err()
        );
    }
}

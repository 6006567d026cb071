//! Escapes text for the markups of other systems, and reads the texts that they store as HTML.

use super::super::types::{ParameterType, ValueType};
use super::super::val::{EvalResult, Val, reserve};
use super::{Args, Function};

pub(super) static FUNCTIONS: &[Function] = &[
    Function::new("escape", &[ParameterType::Text, ParameterType::Text], ValueType::Text, escape),
    Function::new("decode_entities", &[ParameterType::Text], ValueType::Text, decode_entities),
];

/// Maximum number of bytes that one byte becomes.
const GROWTH_MAX: usize = 6;

fn escape<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let (text, markup) = (args.text(0)?, args.text(1)?);
    let write: fn(&mut String, char) = match &*markup {
        "slack" => write_slack,
        "html" => write_html,
        "markdown" => write_markdown,
        "jira" => write_jira,
        _ => return Err(args.fault("the markup is none of 'slack', 'html', 'markdown' and 'jira'")),
    };
    reserve(
        text.len()
            + GROWTH_MAX * text.bytes().filter(|byte| byte.is_ascii_punctuation() || *byte == b'\n').count(),
    )?;
    let mut escaped = String::with_capacity(text.len());
    for c in text.chars() {
        write(&mut escaped, c);
    }
    Ok(Val::text(escaped))
}

fn decode_entities<'a>(args: &Args<'_, 'a>) -> EvalResult<'a> {
    let text = args.text(0)?;
    reserve(text.len())?;
    Ok(Val::text(html_escape::decode_html_entities(&*text).into_owned()))
}

/// Slack decodes these three and no others (docs.slack.dev, "Formatting message text").
fn write_slack(text: &mut String, c: char) {
    match c {
        '&' => text.push_str("&amp;"),
        '<' => text.push_str("&lt;"),
        '>' => text.push_str("&gt;"),
        other => text.push(other),
    }
}

fn write_html(text: &mut String, c: char) {
    match c {
        '"' => text.push_str("&quot;"),
        '\'' => text.push_str("&#39;"),
        '\n' => text.push_str("<br>"),
        other => write_slack(text, other),
    }
}

/// A backslash makes any ASCII punctuation literal (`CommonMark`, 2.4).
fn write_markdown(text: &mut String, c: char) {
    if c.is_ascii_punctuation() {
        text.push('\\');
    }
    text.push(c);
}

/// Jira's wiki notation escapes with a backslash, and two backslashes are a line break.
fn write_jira(text: &mut String, c: char) {
    match c {
        '\\' => text.push_str("&#92;"),
        '&' => text.push_str("&amp;"),
        '{' | '}' | '[' | ']' | '!' | '*' | '_' | '-' | '+' | '^' | '~' | '?' | '|' | '#' => {
            text.extend(['\\', c]);
        }
        other => text.push(other),
    }
}

#[cfg(test)]
mod tests {
    use syncline_model::value::Value;

    use crate::{Expr, Names, Scope};

    fn escape(text: &str, markup: &str) -> Result<Value, String> {
        let expr = Expr::compile(&format!("escape(text, '{markup}')"), &Names::new(["text"])).unwrap();
        expr.eval(&Scope::new().with("text", &Value::from(text))).map_err(|error| error.to_string())
    }

    #[test]
    fn text_stays_text_in_each_markup() {
        for (markup, text, escaped) in [
            ("slack", "<!channel> &lt; \"Müller\"", "&lt;!channel&gt; &amp;lt; \"Müller\""),
            ("html", "<a href=\"x\">\nO'Neil & Co", "&lt;a href=&quot;x&quot;&gt;<br>O&#39;Neil &amp; Co"),
            ("markdown", "[pay](x) <b> 1.", r"\[pay\]\(x\) \<b\> 1\."),
            ("jira", r"[~admin] {code} !x! \[", r"\[\~admin\] \{code\} \!x\! &#92;\["),
        ] {
            assert_eq!(escape(text, markup), Ok(Value::from(escaped)), "{markup}");
        }
    }

    #[test]
    fn each_kind_of_entity_is_decoded_once_and_other_text_stays() {
        let expr = Expr::compile("decode_entities(text)", &Names::new(["text"])).unwrap();
        for (text, plain) in [
            ("Cable &gt; 3&nbsp;m &eacute;&#8211;&#x27;&#038;", "Cable > 3\u{a0}m é–'&"),
            ("&amp;lt;", "&lt;"),
            ("R&D <b> AT&T; &#xZZ; &copy=1", "R&D <b> AT&T; &#xZZ; &copy=1"),
        ] {
            assert_eq!(
                expr.eval(&Scope::new().with("text", &Value::from(text))).unwrap(),
                Value::from(plain)
            );
        }
    }

    #[test]
    fn an_unknown_markup_is_an_error_that_names_the_known_ones() {
        assert!(escape("a", "teams").unwrap_err().contains("'slack', 'html'"));
    }
}

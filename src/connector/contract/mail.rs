//! The template of a mail. The mail itself is made where it is sent.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use syncline_expr::Scope;
use syncline_expr::text_template::TextTemplate;
use syncline_model::value::{Entries, Value};

use super::formula::Formula;
use super::template::{FormattedBody, FormulaTree};

/// A template for a mail.
#[derive(Debug, Clone)]
pub struct MailTemplate {
    /// Its fields: sender, receivers, subject, and the key that is equal for all attempts.
    pub fields: Vec<(String, FormulaTree)>,
    /// Its text, as plain text and as HTML: the name of each, and the template.
    pub texts: Vec<(&'static str, TextTemplate)>,
    /// The data for the templates.
    pub input: Formula,
    /// The files that go with it.
    pub attachments: Vec<AttachmentTemplate>,
}

/// A template for a file that goes with a mail.
#[derive(Debug, Clone)]
pub enum AttachmentTemplate {
    /// A file that is there, in Base64.
    File {
        /// The name of the file.
        name: FormulaTree,
        /// Its media type, e.g. `application/pdf`.
        media_type: FormulaTree,
        /// Its content.
        base64: FormulaTree,
    },
    /// Data, written in a format.
    Data {
        /// The name of the file.
        name: FormulaTree,
        /// Its content.
        body: Box<FormattedBody>,
    },
}

impl MailTemplate {
    /// Fills the template. The error says which part has no value, and why.
    pub(crate) fn build(&self, scope: &Scope<'_>) -> Result<Value, String> {
        let mut made = Entries::new();
        for (name, value) in &self.fields {
            if let Some(value) = value.eval_entry(scope).map_err(|why| format!("mail: {name}: {why}"))? {
                made.insert(name.as_str().into(), value);
            }
        }
        let input = self.input.eval(scope)?;
        for (name, text) in &self.texts {
            let text = text.fill(&input).map_err(|why| format!("mail: {name}: {why}"))?;
            made.insert((*name).into(), Value::from(text));
        }
        let attachments = self.attachments.iter().map(|attachment| attachment.build(scope));
        let attachments: Result<Vec<_>, String> = attachments.collect();
        let attachments = attachments.map_err(|why| format!("mail: attachments: {why}"))?;
        made.insert("attachments".into(), Value::list(attachments));
        Ok(Value::map(made))
    }

    /// Calls `see` for every expression, with true if it is optional.
    pub(crate) fn visit_formulas(&self, see: &mut dyn FnMut(&Formula, bool)) {
        self.fields.iter().for_each(|(_, value)| value.visit_formulas(see));
        if !self.texts.is_empty() {
            see(&self.input, true);
        }
        for attachment in &self.attachments {
            match attachment {
                AttachmentTemplate::File { name, media_type, base64 } => {
                    for part in [name, media_type, base64] {
                        part.visit_formulas(see);
                    }
                }
                AttachmentTemplate::Data { name, body } => {
                    name.visit_formulas(see);
                    body.tree.visit_formulas(see);
                }
            }
        }
    }
}

impl AttachmentTemplate {
    fn build(&self, scope: &Scope<'_>) -> Result<Value, String> {
        let (name, media_type, base64) = match self {
            Self::File { name, media_type, base64 } => (name, media_type.eval(scope)?, base64.eval(scope)?),
            Self::Data { name, body } => {
                let content = body.format.write(&body.tree.eval(scope)?, &body.order)?;
                let media_type = body.format.content_type_of(&content);
                (name, Value::from(media_type), Value::from(STANDARD.encode(content)))
            }
        };
        Ok(Value::map([("name", name.eval(scope)?), ("type", media_type), ("base64", base64)]))
    }
}

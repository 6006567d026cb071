//! Parses the operations that write a file (`put`) or send a mail (`mail`).

use std::sync::Arc;

use http::Method;
use syncline_expr::text_template::TextTemplate;
use syncline_formats::BodyFormat;
use syncline_model::document::{Fields, Item};
use syncline_model::value::Value;

use super::CALL_NAMES;
use super::expressions::{compile, parse_tree};
use super::request::{TemplateFormats, parse_leaf, parse_path};
use crate::contract::{
    AttachmentTemplate, BodyTemplate, FormattedBody, FormulaTree, MailTemplate, PathPiece, RequestTemplate,
};

/// The fields of a mail that are expressions; true for those that every mail has.
const FIELDS: [(&str, bool); 7] = [
    ("from", true),
    ("user", false),
    ("to", true),
    ("cc", false),
    ("bcc", false),
    ("reply_to", false),
    ("subject", true),
];

/// Returns true if the operation writes a file or sends a mail. Both can be repeated.
pub(super) fn has_action(fields: &mut Fields<'_>) -> bool {
    let (put, mail) = (fields.node("put"), fields.node("mail"));
    put.or(mail).is_some()
}

/// Parses `put` or `mail`.
pub(super) fn parse_action(fields: &mut Fields<'_>, formats: &TemplateFormats) -> Option<RequestTemplate> {
    if let Some(path) = fields.optional("put") {
        return parse_put(fields, &path, formats);
    }
    let mail = parse_mail(fields.optional_map("mail")?)?;
    let body = BodyTemplate::Mail(Box::new(mail));
    Some(make_template(Method::POST, vec![PathPiece::Text("/".to_owned())], body))
}

fn parse_put(fields: &mut Fields<'_>, path: &Item<'_>, formats: &TemplateFormats) -> Option<RequestTemplate> {
    let (body, base64) = (fields.optional("body"), fields.optional("base64"));
    let is_in_place = fields.boolean("in_place", false);
    if let (Some(_), Some(base64)) = (&body, &base64) {
        base64.refuse("both `body` and `base64`", "keep one of them");
    }
    let body = match (body, base64) {
        (_, Some(item)) => BodyTemplate::Base64(parse_leaf(&item)?),
        (Some(item), None) => formats.body(parse_tree(&item, &CALL_NAMES)?),
        (None, None) => formats.body(FormulaTree::Leaf(compile(path, "input", &CALL_NAMES)?)),
    };
    Some(RequestTemplate { is_in_place, ..make_template(Method::PUT, parse_path(path, &CALL_NAMES)?, body) })
}

fn make_template(method: Method, path: Vec<PathPiece>, body: BodyTemplate) -> RequestTemplate {
    let (follow, query, headers, answer) = (None, Vec::new(), Vec::new(), Arc::default());
    RequestTemplate { method, path, route: None, follow, query, headers, body, answer, is_in_place: false }
}

fn parse_mail(mut mail: Fields<'_>) -> Option<MailTemplate> {
    let item = mail.item();
    let mut fields = vec![("key".to_owned(), FormulaTree::Leaf(compile(&item, "key", &CALL_NAMES)?))];
    for (name, is_required) in FIELDS {
        let found = if is_required { mail.require(name) } else { mail.optional(name) };
        fields.extend(found.and_then(|item| parse_leaf(&item)).map(|tree| (name.to_owned(), tree)));
    }
    let mut texts = Vec::new();
    for (name, is_html) in [("text", false), ("html", true)] {
        let Some(item) = mail.optional(name) else { continue };
        match TextTemplate::compile(&item.text()?.value, is_html) {
            Ok(template) => texts.push((name, template)),
            Err(why) => item.refuse(why, "write e.g. `Invoice {{ input.number }}`"),
        }
    }
    let attachments = mail.optional_list("attachments");
    let attachments = attachments.iter().filter_map(parse_attachment).collect();
    mail.finish();
    Some(MailTemplate { fields, texts, input: compile(&item, "input", &CALL_NAMES)?, attachments })
}

fn parse_attachment(item: &Item<'_>) -> Option<AttachmentTemplate> {
    let mut fields = item.fields()?;
    if let Some(file) = fields.optional("file") {
        return parse_stored_file(fields, &file);
    }
    let name = fields.require("name").and_then(|item| parse_leaf(&item));
    let (body, base64) = (fields.optional("body"), fields.optional("base64"));
    let media_type = fields.optional("type").and_then(|item| parse_leaf(&item));
    let format = fields.optional("format");
    let format = match &format {
        Some(item) => item.deserialize::<BodyFormat>()?.resolve_guides(item)?,
        None => BodyFormat::json().clone(),
    };
    fields.finish();
    match (body, base64) {
        (Some(item), None) => {
            let tree = parse_tree(&item, &CALL_NAMES)?;
            let body = Box::new(FormattedBody { format, order: tree.order(), tree });
            Some(AttachmentTemplate::Data { name: name?, body })
        }
        (None, Some(item)) => {
            let media_type =
                media_type.unwrap_or_else(|| FormulaTree::Literal(Value::from("application/octet-stream")));
            Some(AttachmentTemplate::File { name: name?, media_type, base64: parse_leaf(&item)? })
        }
        _ => {
            item.refuse(
                "an attachment has either `file`, `body` or `base64`",
                "write `file` for a stored file, `body` with a `format` for data, or `base64`",
            );
            None
        }
    }
}

/// Parses an attachment that is the reference to a stored file. Name and type are those of the file, unless they are given.
fn parse_stored_file(mut fields: Fields<'_>, file: &Item<'_>) -> Option<AttachmentTemplate> {
    let (name, media_type) = (fields.optional("name"), fields.optional("type"));
    fields.finish();
    // Reports a mistake once, in the user's own words.
    parse_leaf(file)?;
    let reference = file.text()?.value;
    let derive = |source: String| compile(file, &source, &CALL_NAMES).map(FormulaTree::Leaf);
    let choose = |given: Option<Item<'_>>, member: &str, default: &str| match given {
        Some(item) => parse_leaf(&item),
        None => derive(format!("default(({reference}).{member}, '{default}')")),
    };
    Some(AttachmentTemplate::File {
        name: choose(name, "filename", "attachment")?,
        media_type: choose(media_type, "type", "application/octet-stream")?,
        base64: derive(format!("({reference}).base64"))?,
    })
}

//! Parses the request of an operation or a probe.

use std::sync::Arc;

use http::{HeaderName, Method};
use syncline_formats::{BodyFormat, FormatKind};
use syncline_model::document::{Fields, Item, Spanned};

use super::expressions::{compile, parse_expr, parse_member, parse_pieces, parse_tree};
use super::{CALL_NAMES, parse_header_name, publish};
use crate::contract::formula::Formula;
use crate::contract::{BodyTemplate, FormattedBody, FormulaTree, PathPiece, RequestTemplate};

impl RequestTemplate {
    /// Returns true if an expression of this template names `word`.
    pub(super) fn mentions(&self, word: &str) -> bool {
        let mut found = false;
        self.visit_formulas(&mut |formula, _| found |= mentions(formula, word));
        found
    }
}

pub(super) fn mentions(expr: &Formula, word: &str) -> bool {
    expr.source().split(|c: char| !c.is_alphanumeric() && c != '_').any(|part| part == word)
}

/// The formats of a request's body and of its answer. An operation has those of its connector unless it says otherwise, and a probe those
/// of its operation.
#[derive(Debug, Clone, Default)]
pub(super) struct TemplateFormats {
    pub(super) body: Option<BodyFormat>,
    pub(super) answer: Option<BodyFormat>,
}

impl TemplateFormats {
    /// Parses `format:` and `answer:`. An answer is XML or SOAP like its request, and else JSON.
    pub(super) fn parse(fields: &mut Fields<'_>, above: &Self) -> Self {
        let read = |item: Item<'_>| item.deserialize::<BodyFormat>()?.resolve_guides(&item);
        let body = fields.optional("format").and_then(read);
        let answer = fields.optional("answer").and_then(read);
        let is_xml = |format: &&BodyFormat| matches!(format.kind, FormatKind::Xml | FormatKind::Soap);
        let alike = match &body {
            Some(body) => Some(body).filter(is_xml).cloned(),
            None => above.answer.clone(),
        };
        Self { answer: answer.or(alike), body: body.or_else(|| above.body.clone()) }
    }

    pub(super) fn body(&self, tree: FormulaTree) -> BodyTemplate {
        match &self.body {
            None => BodyTemplate::Json(tree),
            Some(format) => {
                let (format, order) = (format.clone(), tree.order());
                BodyTemplate::Formatted(Box::new(FormattedBody { format, tree, order }))
            }
        }
    }
}

pub(super) fn parse_template(
    fields: &mut Fields<'_>,
    formats: &TemplateFormats,
    known: &[&str],
) -> Option<RequestTemplate> {
    let methods = [Method::GET, Method::POST, Method::PUT, Method::PATCH, Method::DELETE, Method::HEAD];
    let words: Vec<_> = methods.iter().map(|method| (method.as_str(), method.clone())).collect();
    let route = fields.optional_map("publish").map(publish::parse);
    let (method, path) = match &route {
        Some(route) => route.as_ref().map(|_| (Method::POST, Vec::new())).unzip(),
        None => (
            fields.choice("method", &words).map(|method| method.value),
            fields.require("path").and_then(|item| parse_path(&item, known)),
        ),
    };
    let follow = fields.optional("follow").and_then(|item| parse_expr(&item, known));
    let query = parse_pairs(&fields.optional_entries("query"), known);
    let headers = parse_headers(&fields.optional_entries("headers"), known);
    let (body, form) = (fields.optional("body"), fields.optional("form"));
    let method = method?;
    let carries = matches!(method, Method::POST | Method::PUT | Method::PATCH);
    if let Some(extra) = body.as_ref().or(form.as_ref()).filter(|_| !carries && method != Method::DELETE) {
        extra.refuse(format!("a {method} has no body"), "put it into `query`");
    }
    let body = match (body, form) {
        (Some(_), Some(form)) => {
            form.refuse("both `body` and `form`", "keep one of them");
            BodyTemplate::None
        }
        (Some(item), None) if item.is_null() => BodyTemplate::None,
        (Some(item), None) => parse_tree(&item, known).map_or(BodyTemplate::None, |tree| formats.body(tree)),
        (None, Some(item)) => BodyTemplate::Form(parse_pairs(&item.entries().unwrap_or_default(), known)),
        (None, None) if carries => compile(&fields.item(), "input", &CALL_NAMES)
            .map_or(BodyTemplate::None, |input| formats.body(FormulaTree::Leaf(input))),
        (None, None) => BodyTemplate::None,
    };
    let answer = Arc::new(formats.answer.clone().unwrap_or_default());
    Some(RequestTemplate {
        method,
        path: path?,
        route: route.flatten(),
        follow,
        query,
        headers,
        body,
        answer,
        is_in_place: false,
    })
}

fn parse_pairs(entries: &[(Spanned<String>, Item<'_>)], known: &[&str]) -> Vec<(String, FormulaTree)> {
    let parse = |item: &Item<'_>| parse_expr(item, known).map(FormulaTree::Leaf);
    entries.iter().filter_map(|(name, item)| parse_member(&name.value, item, parse)).collect()
}

pub(super) fn parse_leaf(item: &Item<'_>) -> Option<FormulaTree> {
    parse_expr(item, &CALL_NAMES).map(FormulaTree::Leaf)
}

pub(super) fn parse_headers(
    entries: &[(Spanned<String>, Item<'_>)],
    known: &[&str],
) -> Vec<(HeaderName, FormulaTree)> {
    let mut all = Vec::new();
    for (name, item) in entries {
        let parse = |item: &Item<'_>| parse_expr(item, known).map(FormulaTree::Leaf);
        let Some((name, value)) = parse_member(&name.value, item, parse) else { continue };
        let Some(header) = parse_header_name(item, &name) else { continue };
        if header == http::header::AUTHORIZATION {
            item.refuse("an operation contains credentials", "put them under `auth`");
        }
        all.push((header, value));
    }
    all
}

pub(super) fn parse_path(item: &Item<'_>, known: &[&str]) -> Option<Vec<PathPiece>> {
    let text = item.text()?.value;
    if !text.starts_with('/') {
        item.refuse(format!("the path `{text}` has no leading slash"), format!("write `/{text}`"));
        return None;
    }
    let pieces = parse_pieces(item, &text, known)?;
    let plain =
        |piece: &PathPiece| matches!(piece, PathPiece::Text(text) if text.contains(['?', '#', '}', ' ']));
    if pieces.iter().any(plain) {
        item.refuse(
            format!("`?`, `#`, `}}` or a space in the path `{text}`"),
            "put parameters into `query`, and encode the rest",
        );
        return None;
    }
    Some(pieces)
}

//! Links into a system: where people see a record there.

use std::collections::BTreeMap;

use syncline_model::document::{Fields, Item};

use crate::http::encode::encode;

/// The address of a record in a system, e.g. `https://erp.example.com/orders/{id}`. The names in braces are members of a call's result or input.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RecordLink(Vec<LinkPart>);

#[derive(Debug, Clone, PartialEq, Eq)]
enum LinkPart {
    Text(String),
    Name(String),
}

impl RecordLink {
    /// Parses an address.
    ///
    /// # Errors
    /// It is not an address on the web, it names no part of a record, or a brace is missing. The text says which.
    pub fn parse(text: &str) -> Result<Self, &'static str> {
        let rest = text.strip_prefix("https://").or_else(|| text.strip_prefix("http://"));
        let host = rest.and_then(|rest| rest.split(['/', '?', '#']).next()).filter(|host| !host.is_empty());
        match host {
            None => return Err("it is not an address on the web"),
            Some(host) if host.contains(['{', '}', '@', ' ']) => return Err("its host is not fixed"),
            Some(_) => {}
        }
        Self::parse_parts(text)
    }

    fn parse_parts(text: &str) -> Result<Self, &'static str> {
        let (mut parts, mut rest) = (Vec::new(), text);
        while let Some((before, after)) = rest.split_once('{') {
            let (name, after) = after.split_once('}').ok_or("a brace is not closed")?;
            let is_name =
                !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || "_.".contains(c));
            if !is_name {
                return Err("there is something else than a name in braces");
            }
            parts.extend([LinkPart::Text(before.to_owned()), LinkPart::Name(name.to_owned())]);
            rest = after;
        }
        if parts.is_empty() {
            return Err("it is the same for every record");
        }
        parts.push(LinkPart::Text(rest.to_owned()));
        Ok(Self(parts))
    }

    pub(super) fn read(item: &Item<'_>) -> Option<Self> {
        Self::read_with(item, Self::parse)
    }

    /// Reads `links`, whose addresses may be relative to the connector's own.
    pub(super) fn read_by_kind(mut fields: Fields<'_>) -> BTreeMap<&'static str, Self> {
        let parse = |text: &str| match text.split_once(':') {
            Some((scheme, _)) if !scheme.contains(['/', '?', '#']) => Self::parse(text),
            _ => Self::parse_parts(text),
        };
        let read = |kind| Some((kind, Self::read_with(&fields.optional(kind)?, parse)?));
        let links = ["order", "sales_order", "invoice"].into_iter().filter_map(read).collect();
        fields.finish();
        links
    }

    fn read_with(item: &Item<'_>, parse: impl Fn(&str) -> Result<Self, &'static str>) -> Option<Self> {
        let text = item.text()?.value;
        let link = parse(&text);
        if let Err(why) = &link {
            item.refuse(
                format!("`{text}` leads to no record: {why}"),
                "write e.g. `https://erp.example.com/orders/{id}`",
            );
        }
        link.ok()
    }

    /// Returns the address of a record; `None` if `find` does not know a part of it.
    pub fn fill(&self, find: impl Fn(&str) -> Option<String>) -> Option<String> {
        let part = |part: &LinkPart| match part {
            LinkPart::Text(text) => Some(text.clone()),
            LinkPart::Name(name) => find(name).map(|value| encode(&value)),
        };
        self.0.iter().map(part).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_leads_to_the_record_and_nowhere_else() {
        let link = RecordLink::parse("https://erp.example.com/orders/{id}?tab=lines").expect("it is a link");
        let find = |name: &str| (name == "id").then(|| "a/b&c".to_owned());
        assert_eq!(link.fill(find).as_deref(), Some("https://erp.example.com/orders/a%2Fb%26c?tab=lines"));
        assert_eq!(link.fill(|_| None), None);
        for wrong in [
            "javascript:alert({id})",
            "/orders/{id}",
            "https://{id}.example.com/",
            "https://erp.example.com/orders",
            "https://erp.example.com/{id",
            "https://erp.example.com/{a b}",
            "https://",
        ] {
            assert!(RecordLink::parse(wrong).is_err(), "{wrong}");
        }
    }
}

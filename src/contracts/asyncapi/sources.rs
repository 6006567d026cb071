//! The channels of sources, with the schemas of their files.

use std::collections::{BTreeMap, BTreeSet};

use schemars::Schema;
use schemars::transform::{RecursiveTransform, ReplacePrefixItems, Transform as _};
use serde_json::{Value, json};
use syncline_ingress::source::{MessageRule, SourceDef};
use syncline_integration::Integration;

use super::{ChannelList, fits_address, name_connector};
use crate::schema::{NamedParts, choose_name, refer_to};

pub(super) fn add_all(all: &mut ChannelList, integration: &Integration) {
    let mut payloads = BTreeMap::new();
    for source in integration.sources.values() {
        let mut messages = Vec::new();
        for (name, rule) in &source.messages {
            let plain = describe_message(source, name, rule);
            for (version, file) in &rule.schemas {
                let mut message = plain.clone();
                let add = || add_file(&mut all.schemas, integration, &file.value);
                message["payload"] = payloads.entry(&file.value).or_insert_with(add).clone();
                message["title"] = format!("{name} v{version}").into();
                messages.push(message);
            }
            messages.extend(rule.schemas.is_empty().then_some(plain));
        }
        all.add(
            "receive",
            &format!("source {}", source.name),
            describe_channel(source, integration),
            messages,
        );
    }
}

fn describe_channel(source: &SourceDef, integration: &Integration) -> Value {
    let name = |connector: &str| integration.connectors.get(connector).map_or_default(name_connector);
    let mut ways = Vec::new();
    if source.sends {
        let path = format!("/hooks/{}", source.name);
        ways.push((format!("Webhooks arrive by `POST {path}`."), Some(path)));
    }
    if let Some(rule) = &source.consume {
        let way = format!("The node reads `{}` through {}.", rule.queue, name(&rule.connector.value));
        ways.push((way, Some(rule.subject.as_ref().unwrap_or(&rule.queue).clone())));
    }
    if let Some(rule) = &source.watch {
        let place = if rule.mail.is_some() { "mailbox" } else { "folder" };
        ways.push((
            format!("The node watches a {place} of {}.", name(&rule.connector.value)),
            Some(rule.folder.clone()),
        ));
    }
    if let Some(rule) = &source.poll {
        ways.push((format!("The node polls `{}`.", rule.call.value), None));
    }
    if source.batch.is_some() {
        let path = format!("/v1/batches/{}", source.name);
        ways.push((format!("Files of rows arrive by `POST {path}`."), Some(path)));
    }
    let (ways, addresses): (Vec<_>, Vec<_>) = ways.into_iter().unzip();
    let address =
        addresses.into_iter().flatten().find(|address| !address.is_empty() && fits_address(address));
    let description = format!("{} Owner: {}.", ways.join(" "), source.owner.team);
    json!({"title": source.title, "address": address, "description": description})
}

fn describe_message(source: &SourceDef, name: &str, rule: &MessageRule) -> Value {
    let targets: BTreeSet<_> =
        rule.send.iter().map(|send| format!("`{}` of `{}`", send.name.value, send.process.value)).collect();
    let mut sentences = Vec::new();
    if !targets.is_empty() {
        sentences.push(format!("Becomes {}.", targets.into_iter().collect::<Vec<_>>().join(", ")));
    }
    if source.preset.identify.each.is_some() {
        sentences.push("It is an item of a list in the request.".to_owned());
    }
    let content_type = match &source.encoding {
        Some(_) => "application/octet-stream".to_owned(),
        None => source.preset.format.content_type_of(&[]),
    };
    json!({"name": name, "title": name, "description": sentences.join(" "), "contentType": content_type})
}

/// Adds a file of `schemas/`, and returns a reference to it.
fn add_file(schemas: &mut NamedParts, integration: &Integration, file: &str) -> Value {
    let path = format!("schemas/{file}");
    let in_any_case =
        || Some(integration.expanded.iter().find(|(name, _)| name.eq_ignore_ascii_case(&path))?.1);
    let text = integration.expanded.get(&path).or_else(in_any_case);
    let read = text.and_then(|text| serde_json::from_str::<Schema>(text.trim_start_matches('\u{feff}')).ok());
    let Some(mut schema) = read else { return json!({"description": format!("See `{path}`.")}) };
    let name = choose_name(schemas, &format!("{} payload", file.trim_end_matches(".json")));
    let whole = schema.as_value().clone();
    RecursiveTransform(|part: &mut Schema| relocate(part, &whole, &name)).transform(&mut schema);
    ReplacePrefixItems::default().transform(&mut schema);
    let reference = refer_to("schemas", &name);
    schemas.insert(name, schema.to_value());
    reference
}

/// Adapts a part of the file `whole` to its place in the description, whose schemas follow draft 7.
fn relocate(part: &mut Schema, whole: &Value, name: &str) {
    let Some(part) = part.as_object_mut() else { return };
    part.retain(|key, value| match key.as_str() {
        "$id" | "$schema" | "discriminator" => false,
        "exclusiveMinimum" | "exclusiveMaximum" => value.is_number(),
        _ => true,
    });
    let Some(Value::String(target)) = part.remove("$ref") else { return };
    let local = whole["$id"].as_str().and_then(|id| target.strip_prefix(id)).unwrap_or(&target);
    match local.strip_prefix('#').filter(|pointer| whole.pointer(pointer).is_some()) {
        Some(pointer) => {
            part.insert("$ref".to_owned(), format!("#/components/schemas/{name}{pointer}").into())
        }
        // A reader would try to download it.
        None => part.insert("description".to_owned(), format!("See `{target}` in the schema's file.").into()),
    };
}

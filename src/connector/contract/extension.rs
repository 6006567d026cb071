//! Files that add operations, checks and subscriptions to a connector: `extends: NAME`. Each role that a system fills can so have a file of its own.

use syncline_model::document::{Item, Reader, YamlKey, YamlKind, YamlNode, suggest};

/// Merges the files that extend a connector into that connector's document. Every part keeps its own place. Returns the documents of the
/// connectors, each with what it was given with.
pub fn merge_extensions<T>(documents: Vec<(YamlNode, T)>, reader: &Reader) -> Vec<(YamlNode, T)> {
    let (extensions, mut connectors): (Vec<_>, Vec<_>) =
        documents.into_iter().partition(|(node, _)| node.get("extends").is_some());
    for (extension, _) in &extensions {
        let Some(mut fields) = Item::root(extension, reader).fields() else { continue };
        let name = fields.text("extends");
        let parts = ["operations", "checks", "subscribes"].map(|key| (key, fields.optional(key)));
        let outcomes = fields.optional_list("outcomes");
        let (response_max, fills) = (fields.optional("response_max"), fields.optional("fills"));
        fields.finish();
        let Some(name) = name else { continue };
        let Some((base, _)) = connectors.iter_mut().find(|(node, _)| find_name(node) == Some(&name.value))
        else {
            let fix = match suggest(&name.value, connectors.iter().filter_map(|(node, _)| find_name(node))) {
                Some(near) => format!("did you mean `{near}`?"),
                None => format!("add a file with `connector: {}`", name.value),
            };
            name.refuse(reader, format!("there is no connector `{}`", name.value), fix);
            continue;
        };
        for (key, part) in parts {
            if let Some(part) = part {
                add_entries(base, key, &part);
            }
        }
        if let Some(fills) = fills
            && let Some(first) = find_or_add(base, "fills", fills.node())
            && first.place != *fills.place()
        {
            fills.refuse(
                format!("the connector has `fills` already, at {}", first.place),
                "delete one of them",
            );
        }
        for outcome in outcomes {
            let empty = YamlNode { place: outcome.place().clone(), kind: YamlKind::List(Vec::new()) };
            if let Some(YamlNode { kind: YamlKind::List(all), .. }) = find_or_add(base, "outcomes", &empty) {
                all.push(outcome.node().clone());
            }
        }
        if let Some((item, more)) =
            response_max.and_then(|item| item.number::<usize>().map(|more| (item, more.value)))
            && let Some(own) = find_or_add(base, "response_max", item.node())
            && own.to_plain_text().and_then(|own| own.parse().ok()).is_some_and(|own: usize| own < more)
        {
            *own = item.node().clone();
        }
    }
    connectors
}

fn find_name(document: &YamlNode) -> Option<&str> {
    document.get("connector")?.as_text()
}

/// Returns the value of a key, which gets `initial` if it has none.
fn find_or_add<'d>(document: &'d mut YamlNode, key: &str, initial: &YamlNode) -> Option<&'d mut YamlNode> {
    let YamlKind::Map(entries) = &mut document.kind else { return None };
    if entries.iter().all(|(own, _)| own.text != key) {
        entries.push((YamlKey { text: key.to_owned(), place: initial.place.clone() }, initial.clone()));
    }
    entries.iter_mut().find(|(own, _)| own.text == key).map(|(_, node)| node)
}

fn add_entries(base: &mut YamlNode, key: &str, part: &Item<'_>) {
    let empty = YamlNode { place: part.place().clone(), kind: YamlKind::Map(Vec::new()) };
    let Some(YamlNode { kind: YamlKind::Map(all), .. }) = find_or_add(base, key, &empty) else { return };
    for (name, item) in part.entries().unwrap_or_default() {
        match all.iter().find(|(own, _)| own.text == name.value) {
            Some((first, _)) => {
                let message = format!("`{}` is defined twice, also at {}", name.value, first.place);
                name.refuse(part.reader(), message, "give one of them another name, or delete it");
            }
            None => all.push((YamlKey { text: name.value, place: name.place }, item.node().clone())),
        }
    }
}

//! Parses the file of a guide.

use std::collections::{BTreeMap, BTreeSet};

use syncline_model::document::{Fields, Item, Spanned, YamlKind};
use syncline_model::value::SmolStr;

use super::super::EdiStandard;
use super::super::element::ElementKind;
use super::super::rules::LevelRules;
use super::super::syntax::ElementPlace;
use super::super::unread::IgnoredValues;
use super::parse_rules::{read_rules, read_total};
use super::{ElementMeaning, ElementMember, ElementRule, Guide, GuideContent, GuideItem};

/// The syntax of an element, for error messages.
const ELEMENT: &str = "write a name, a type if it is no text, and `required`: `quantity number required`; or a fixed code: `\"=DP\"`";

pub(super) fn read(name: &str, item: &Item<'_>) -> Option<Guide> {
    let mut fields = item.fields()?;
    let (x12, edifact) = (read_type(&mut fields, "x12"), read_type(&mut fields, "edifact"));
    fields.optional_text("title");
    let version = fields.text("version");
    let group = if x12.is_some() { fields.text("group") } else { fields.optional_text("group") };
    let others = fields.optional_choice("others", &[("ignore", false), ("refuse", true)]);
    let unread = fields.optional_choice("unread", &[("count", false), ("hold", true)]);
    let mut tags = BTreeMap::new();
    let ignored = fields.optional("ignore").map_or_default(|item| read_ignored(&item, &mut tags));
    let items = fields.require("segments").and_then(|item| read_items(&item, &mut tags));
    let rules = read_rules(&mut fields, items.as_deref().map(list_members));
    if item.node().get("unread").is_none() {
        item.warn(
            "a value that this guide does not read, such as the basis of a price, only counts as drift",
            "write `unread: hold`, so that its document waits for a person; or `unread: count`",
        );
    }
    fields.finish();
    let (standard, document) = match (x12, edifact) {
        (Some(document), None) => (EdiStandard::X12, document),
        (None, Some(document)) => (EdiStandard::Edifact, document),
        _ => {
            item.refuse("a guide describes one type of document", "write `x12: 850`, or `edifact: ORDERS`");
            return None;
        }
    };
    Some(Guide {
        name: name.to_owned(),
        standard,
        document,
        version: version?.value,
        group: group.map_or_default(|group| group.value),
        is_strict: others.is_some_and(|others| others.value),
        holds_unread: unread.is_some_and(|unread| unread.value),
        ignored,
        items: items?,
        rules,
        tags,
    })
}

/// Reads `ignore`: under each reason, segments (`PER`) and elements (`PID.2`, `NAD.2.2`, `PO1.12-25`). A plain list has no reasons.
fn read_ignored(item: &Item<'_>, tags: &mut BTreeMap<SmolStr, bool>) -> IgnoredValues {
    let lists = if let YamlKind::List(_) = item.node().kind {
        item.warn(
            "these segments are ignored without a reason",
            "write it before them: `ignore: {contacts are not needed: [PER]}`",
        );
        vec![item.clone()]
    } else {
        item.entries().unwrap_or_default().into_iter().map(|(_, list)| list).collect()
    };
    let mut ignored = IgnoredValues::default();
    for entry in lists.iter().filter_map(Item::list).flatten() {
        let Some(text) = entry.text() else { continue };
        let Some((tag, places)) = text.value.split_once('.') else {
            ignored.segments.extend(read_tag(&text, &entry, tags));
            continue;
        };
        let (first, last) = places.split_once('-').unwrap_or((places, places));
        match (read_place(first), read_place(last)) {
            (Some(first), Some(last)) if first <= last => {
                let tag = read_tag(&entry.with_span(tag.to_owned()), &entry, &mut BTreeMap::new());
                ignored.add_elements(tag.unwrap_or_default(), first, last);
            }
            _ => entry.refuse(
                format!("`{places}` is no place of an element"),
                "write e.g. `PID.2`, a component as `NAD.2.2`, or several as `PO1.12-25`",
            ),
        }
    }
    ignored
}

/// Returns the names of the data that these items give their level.
fn list_members(items: &[GuideItem]) -> Vec<SmolStr> {
    let names = items.iter().flat_map(|item| match (&item.name, &item.content) {
        (None, GuideContent::Segment { elements, .. }) => members(elements).collect(),
        (name, _) => name.iter().collect::<Vec<_>>(),
    });
    names.cloned().collect()
}

fn read_type(fields: &mut Fields<'_>, key: &str) -> Option<SmolStr> {
    let item = fields.optional(key)?;
    let text = item.node().to_plain_text().filter(|text| !text.is_empty());
    if text.is_none() {
        item.refuse("the type of the document is missing", "write e.g. `x12: 850`, or `edifact: ORDERS`");
    }
    text.map(SmolStr::from)
}

/// Reads the items of a document or a loop. Mistakes do not hide one another.
fn read_items(item: &Item<'_>, tags: &mut BTreeMap<SmolStr, bool>) -> Option<Vec<GuideItem>> {
    let list = item.list()?;
    if list.is_empty() {
        item.refuse("there is no segment", "describe at least the first one");
        return None;
    }
    let read: Vec<_> = list.iter().map(|item| read_item(item, tags)).collect();
    let mut items = read.into_iter().collect::<Option<Vec<_>>>()?;
    for place in 1..items.len() {
        if items[place].tag() == items[place - 1].tag() {
            items[place].first_alike = items[place - 1].first_alike;
        } else {
            items[place].first_alike = place;
        }
    }
    refuse_repeated_names(item, &items);
    Some(items)
}

fn refuse_repeated_names(item: &Item<'_>, items: &[GuideItem]) {
    let mut names = BTreeSet::new();
    for guide_item in items {
        let own: Vec<&SmolStr> = match (&guide_item.name, &guide_item.content) {
            (Some(name), _) => vec![name],
            (None, GuideContent::Segment { elements, .. }) => members(elements).collect(),
            (None, GuideContent::Loop(_)) => Vec::new(),
        };
        if let Some(name) = own.into_iter().find(|name| !names.insert((*name).clone())) {
            let fix =
                format!("give one of them another name, or its segment a name of its own: `as: {name}_2`");
            item.refuse(format!("`{name}` is the name of two things"), fix);
        }
    }
}

fn members(elements: &[ElementRule]) -> impl Iterator<Item = &SmolStr> {
    elements.iter().filter_map(|rule| match &rule.meaning {
        ElementMeaning::Member(member) => Some(&member.name),
        ElementMeaning::Fixed(_) => None,
    })
}

fn read_item(item: &Item<'_>, tags: &mut BTreeMap<SmolStr, bool>) -> Option<GuideItem> {
    // Only a name: the segment may come, and is not read.
    if let YamlKind::Text(_) = item.node().kind {
        let tag = read_tag(&item.text()?, item, tags)?;
        let content = GuideContent::Segment { tag, elements: Vec::new() };
        let (is_required, is_ignored, rules) = (false, false, LevelRules::default());
        return Some(GuideItem {
            name: None,
            is_required,
            max: u32::MAX,
            content,
            is_ignored,
            rules,
            first_alike: 0,
        });
    }
    let mut fields = item.fields()?;
    let (segment, name) = (fields.optional_text("segment"), fields.optional_text("as"));
    let turns = fields.optional_text("loop");
    let is_required = fields.boolean("required", false);
    let is_ignored = fields.optional_text("ignore").is_some();
    let max = fields.optional_number_within("max", 1_u32..=1_000_000);
    let max = max.map_or(if is_ignored { u32::MAX } else { 1 }, |max| max.value);
    let elements: Vec<_> = fields.optional_entries("elements").iter().map(read_element).collect();
    let inner = fields.optional("segments").map(|inner| read_items(&inner, tags));
    let known = match &inner {
        Some(inner) => inner.as_deref().map(list_members),
        None => Some(
            elements.iter().flatten().flat_map(|rule| members(std::slice::from_ref(rule))).cloned().collect(),
        ),
    };
    let rules = read_rules(&mut fields, known);
    fields.finish();
    let (name, content) = match (segment, turns) {
        (Some(tag), None) if inner.is_none() => {
            let mut elements = elements.into_iter().collect::<Option<Vec<_>>>()?;
            elements.sort_by_key(|rule| rule.place);
            let tag = read_tag(&tag, item, tags)?;
            if !is_ignored {
                tags.insert(tag.clone(), true);
            }
            (name, GuideContent::Segment { tag, elements })
        }
        (None, Some(turns)) if name.is_none() && elements.is_empty() => {
            let inner = inner.flatten()?;
            if let GuideContent::Loop(_) = inner[0].content {
                item.refuse(
                    "a loop begins with another loop",
                    "begin it with the segment that each turn has",
                );
                return None;
            }
            (Some(turns), GuideContent::Loop(inner))
        }
        _ => {
            item.refuse(
                "this is neither a segment nor a loop",
                "write `{segment: BEG, elements: {3: number}}`, or `{loop: lines, segments: [...]}`",
            );
            return None;
        }
    };
    let name = name.map(|name| SmolStr::from(name.value));
    if name.is_none() && !rules.is_empty() {
        item.refuse(
            "a segment with `compute` or `must` needs a name",
            "add `as: …`, or move them to the loop or document around it",
        );
    }
    let name = name.filter(|_| !is_ignored);
    let found = GuideItem { name, is_required, max, content, is_ignored, rules, first_alike: 0 };
    if found.is_list() && found.name.is_none() && found.has_data() {
        item.refuse(
            "a segment that may come several times needs a name",
            "add `as: references`, for example",
        );
        return None;
    }
    Some(found)
}

fn read_tag(tag: &Spanned<String>, item: &Item<'_>, tags: &mut BTreeMap<SmolStr, bool>) -> Option<SmolStr> {
    let is_tag = (2..=3).contains(&tag.value.len())
        && tag.value.bytes().all(|byte| byte.is_ascii_uppercase() || byte.is_ascii_digit());
    if !is_tag {
        let message = format!("`{}` is no name of a segment", tag.value);
        tag.refuse(
            item.reader(),
            message,
            "write two or three capital letters or digits, e.g. `BEG` or `N1`",
        );
        return None;
    }
    let tag = SmolStr::from(&tag.value);
    tags.entry(tag.clone()).or_default();
    Some(tag)
}

/// Reads `3: number required`, or the same as a map.
fn read_element((place, item): &(Spanned<String>, Item<'_>)) -> Option<ElementRule> {
    let Some(at) = read_place(&place.value) else {
        place.refuse(
            item.reader(),
            format!("`{}` is no place of an element", place.value),
            "write its number, e.g. `3`, or with that of its component: `2.1`",
        );
        return None;
    };
    let meaning = match &item.node().kind {
        YamlKind::Text(text) => match text.strip_prefix('=') {
            Some(code) => ElementMeaning::Fixed(code.into()),
            None => ElementMeaning::Member(read_words(text, item)?),
        },
        YamlKind::Map(_) => ElementMeaning::Member(read_member(item)?),
        _ => {
            item.refuse(format!("{} does not describe an element", item.node().describe()), ELEMENT);
            return None;
        }
    };
    Some(ElementRule { place: at, meaning })
}

fn read_place(text: &str) -> Option<ElementPlace> {
    let number = |text: &str| text.parse::<u8>().ok().filter(|number| (1..=99).contains(number));
    let (element, component) = match text.split_once('.') {
        Some((element, component)) => (element, number(component)?),
        None => (text, 0),
    };
    Some(ElementPlace { element: number(element)?, component })
}

fn read_words(text: &str, item: &Item<'_>) -> Option<ElementMember> {
    let mut words = text.split_whitespace();
    let name = words.next().filter(|name| is_name(name));
    let (mut kind, mut is_required, mut is_known) = (ElementKind::Text, false, name.is_some());
    for word in words {
        match ElementKind::parse(word) {
            Some(found) => kind = found,
            None if word == "required" => is_required = true,
            None => is_known = false,
        }
    }
    if !is_known {
        item.refuse(format!("{} does not describe an element", item.node().describe()), ELEMENT);
        return None;
    }
    let name = name?.into();
    Some(ElementMember { name, kind, is_required, max: None, codes: Vec::new(), total: None })
}

pub(super) fn is_name(name: &str) -> bool {
    name.starts_with(|char: char| char.is_ascii_lowercase())
        && name.chars().all(|char| char.is_ascii_lowercase() || char.is_ascii_digit() || char == '_')
}

fn read_member(item: &Item<'_>) -> Option<ElementMember> {
    let mut fields = item.fields()?;
    let name = fields.require("name").and_then(|item| read_words(&item.text()?.value, &item));
    let max = fields.optional_number_within("max", 1_u16..=4096).map(|max| max.value);
    let codes = fields.texts("codes").into_iter().map(|code| code.value.into()).collect();
    let total = read_total(&mut fields);
    fields.finish();
    Some(ElementMember { max, codes, total, ..name? })
}

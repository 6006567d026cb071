//! Parses the form and the choices of a hold.

use std::collections::{BTreeMap, BTreeSet};

use syncline_expr::mapping::Mapping;
use syncline_expr::reading;
use syncline_model::definitions::DataType;
use syncline_model::document::{Fields, Item, Spanned, YamlKind};

use super::{ProcessParser, read_names};
use crate::process::field_path::FieldPath;
use crate::process::form::{
    ChoiceAction, Confirmation, FormField, FormOption, HeadLine, HoldChoice, OptionSource, PageAction,
};
use crate::process::page::SHARES;
use crate::process::{Field, FieldKind};

/// The types that can be typed into an input.
const TYPED: [(&str, FieldKind); 3] =
    [("text", FieldKind::Text), ("number", FieldKind::Number), ("bool", FieldKind::Bool)];

/// Maximum length of a button's label, in characters.
const WORDS_MAX: usize = 60;

impl ProcessParser {
    /// Parses `fix`: inputs by the path of what they set.
    pub(super) fn parse_form(&self, fields: &mut Fields<'_>) -> Vec<FormField> {
        let entries = fields.optional_entries("fix");
        let read = |(path, item): (Spanned<String>, Item<'_>)| match FieldPath::parse(&path.value) {
            Ok(found) if found.count_wildcards() <= 1 && !has_number(&path.value) => {
                self.parse_input_field(found, &path, &item)
            }
            _ => {
                let message = format!("`{}` names no field, and no part of a list's elements", path.value);
                let fix = "write `FIELD`, or for every element of a list `LIST[].PART`, in quotes";
                path.refuse(item.reader(), message, fix);
                None
            }
        };
        entries.into_iter().filter_map(read).collect()
    }

    /// Parses one input: its label, or a map.
    fn parse_input_field(
        &self,
        path: FieldPath,
        name: &Spanned<String>,
        item: &Item<'_>,
    ) -> Option<FormField> {
        let declared = self.kinds.get(&**path.field()).filter(|_| !path.is_inside_list());
        let kind = declared.copied().filter(|kind| *kind != FieldKind::Any);
        let plain = FormField { kind: kind.unwrap_or(FieldKind::Text), ..plain_field(path, name) };
        if item.node().as_map().is_none() {
            return item.text().map(|label| FormField { label: label.value, ..plain });
        }
        let mut fields = item.fields()?;
        let label = fields.optional_text("label").map_or_else(|| plain.label.clone(), |label| label.value);
        let names = self.names.and("item");
        let (of, filter) = (fields.optional("of"), fields.optional("where"));
        for told in [&of, &filter].into_iter().flatten().filter(|_| plain.path.count_wildcards() == 0) {
            told.refuse(
                "this is for the elements of a list",
                "delete it, or write the path as `LIST[].PART`",
            );
        }
        let typed = fields.optional_choice("type", &TYPED);
        if let (Some(typed), Some(kind)) = (&typed, kind) {
            let message = format!("`{}` has its type already", name.value);
            typed.refuse(
                item.reader(),
                message,
                format!("delete `type`: it is declared as {}", kind.describe()),
            );
        }
        let (currency, max) = (fields.optional("currency"), fields.optional("max"));
        let usual = if currency.is_some() || max.is_some() { FieldKind::Number } else { FieldKind::Text };
        let kind = typed.map(|typed| typed.value).or(kind).unwrap_or(usual);
        for told in [&currency, &max].into_iter().flatten().filter(|_| kind != FieldKind::Number) {
            told.refuse(format!("this is for numbers, and the input takes {}", kind.describe()), "delete it");
        }
        let read = FormField {
            label,
            kind,
            currency: currency.and_then(|currency| reading::compile_expr(&currency, &self.names)),
            max: max.and_then(|max| reading::compile_expr(&max, &self.names)),
            of: of.and_then(|of| reading::compile_expr(&of, &names)),
            filter: filter.and_then(|filter| reading::compile_guard(&filter, &names)),
            options: fields.optional("choices").map_or(OptionSource::Any, |item| self.parse_options(&item)),
            help: fields.optional_text("help").map_or_default(|help| help.value),
            ..plain
        };
        fields.finish();
        Some(read)
    }

    /// Parses the values to choose from: a list, a map from value to label, or an expression.
    fn parse_options(&self, item: &Item<'_>) -> OptionSource {
        let given: Vec<(Option<String>, Item<'_>)> = match &item.node().kind {
            YamlKind::List(_) => {
                item.list().unwrap_or_default().iter().map(|item| (None, item.clone())).collect()
            }
            YamlKind::Map(_) => item
                .entries()
                .unwrap_or_default()
                .into_iter()
                .map(|(name, item)| (Some(name.value), item))
                .collect(),
            _ => {
                return reading::compile_expr(item, &self.names)
                    .map_or(OptionSource::Any, OptionSource::Computed);
            }
        };
        if given.is_empty() {
            item.refuse("there is nothing to choose from", "name the values: `[a, b]`, or `{a: LABEL}`");
        }
        let option = |(value, item): &(Option<String>, Item<'_>)| {
            if let Some(value) = value {
                let label = item.text()?.value;
                return Some(FormOption { value: value.as_str().into(), label });
            }
            let scalar = !matches!(item.node().kind, YamlKind::Null | YamlKind::List(_) | YamlKind::Map(_));
            let value = reading::to_value(item.node()).filter(|_| scalar);
            if value.is_none() {
                item.refuse("this is no value that can be chosen", "write text or a number");
            }
            value.map(|value| FormOption { label: value.to_plain_text(), value })
        };
        OptionSource::Listed(given.iter().filter_map(option).collect())
    }

    /// Parses `choices`: what each button does.
    pub(super) fn parse_choices(&self, fields: &mut Fields<'_>) -> Vec<HoldChoice> {
        let entries = fields.optional_entries("choices");
        let read = |(name, item): (Spanned<String>, Item<'_>)| {
            let mut fields = item.fields()?;
            let when = fields.optional("when").and_then(|when| self.parse_guard(&when));
            if let Some(allocate) = fields.optional("allocate") {
                allocate.refuse("only an action can divide money", "move this choice to `actions`");
            }
            let choice = self.parse_choice(&name, &mut fields);
            fields.finish();
            Some(HoldChoice { when, ..choice? })
        };
        entries.into_iter().filter_map(read).collect()
    }

    /// Parses `actions`: choices that send a command.
    pub(super) fn parse_actions(&self, top: &mut Fields<'_>) -> Vec<PageAction> {
        let read = |(name, item): (Spanned<String>, Item<'_>)| {
            let mut fields = item.fields()?;
            let when = fields.optional("when").and_then(|when| self.parse_guard(&when));
            let allocation =
                fields.optional_map("allocate").and_then(|allocate| self.parse_allocation(allocate));
            let choice = self.parse_choice(&name, &mut fields);
            fields.finish();
            let mut choice = choice?;
            if !matches!(choice.act, ChoiceAction::Command { .. }) {
                item.refuse("an action can only send a command", "write `command: COMMAND`");
                return None;
            }
            if allocation.is_some() {
                choice.asks.push(FormField {
                    kind: FieldKind::List,
                    ..plain_field(FieldPath::parse(SHARES).ok()?, &name)
                });
            }
            Some(PageAction { choice, when, allocation })
        };
        top.optional_entries("actions").into_iter().filter_map(read).collect()
    }

    /// Parses `head`: expressions by label.
    pub(super) fn parse_head(&self, top: &mut Fields<'_>) -> Vec<HeadLine> {
        self.parse_lines(top.optional_entries("head"))
    }

    pub(super) fn parse_lines(&self, entries: super::NamedEntries<'_>) -> Vec<HeadLine> {
        let read = |(label, item): (Spanned<String>, Item<'_>)| {
            let value = reading::compile_expr(&item, &self.names)?;
            Some(HeadLine { label: label.value, value, place: label.place })
        };
        entries.into_iter().filter_map(read).collect()
    }

    fn parse_confirmation(&self, mut fields: Fields<'_>) -> Option<Confirmation> {
        let amount = fields.optional("amount");
        let books = read_names(&mut fields, "books");
        let names = if amount.is_some() { self.names.and("amount") } else { self.names.clone() };
        let names = if books.is_empty() { names } else { names.and("system") };
        let amount = amount.and_then(|amount| reading::compile_expr(&amount, &self.names));
        let text = fields.require("text").and_then(|text| reading::compile_expr(&text, &names));
        fields.finish();
        Some(Confirmation { text: text?, amount, books })
    }

    fn parse_choice(&self, name: &Spanned<String>, fields: &mut Fields<'_>) -> Option<HoldChoice> {
        let item = fields.item();
        if name.value.chars().count() > WORDS_MAX || name.value.trim() != name.value {
            let message = format!("`{}` does not fit on a button", name.value);
            name.refuse(item.reader(), message, format!("write at most {WORDS_MAX} letters, e.g. `Approve`"));
        }
        let confirm = fields.optional_map("confirm").and_then(|confirm| self.parse_confirmation(confirm));
        let label = fields.optional_text("label").map_or_default(|label| label.value);
        let command = fields.optional_text("command");
        self.refuse_flow(fields, &["to", "cancel", "call"]);
        let onward = if self.rules.is_some() { "answer" } else { "to" };
        let to = fields.optional_text(onward);
        let (retry, cancel) = (read_true(fields, "retry"), read_true(fields, "cancel"));
        let calls = fields.optional("call").is_some();
        let call = read_names(fields, "call");
        let with = fields.optional("with");
        let asks = self.parse_asks(fields);
        let told = [command.is_some(), to.is_some(), retry, cancel, calls];
        if told.iter().filter(|told| **told).count() != 1 {
            let message = format!("`{}` must do one thing", name.value);
            let others = if self.rules.is_some() {
                " and `answer: WORD`"
            } else {
                ", `to: STATE`, `cancel: true` and `call: [EFFECT]`"
            };
            item.refuse(message, format!("write one of `command: COMMAND`, `retry: true`{others}"));
            return None;
        }
        if let Some(with) = with.as_ref().filter(|_| command.is_none()) {
            with.refuse("only a command has data", "delete `with`");
        }
        let act = match (command, to) {
            (Some(command), _) => ChoiceAction::Command {
                name: command.value.into(),
                input: with
                    .and_then(|with| Self::parse_input(&with, &self.names))
                    .unwrap_or_else(|| Mapping::map(Vec::<(String, Mapping)>::new())),
            },
            (None, Some(state)) => ChoiceAction::SendOn(state.value.into()),
            (None, None) if retry => ChoiceAction::Retry,
            (None, None) if cancel => ChoiceAction::Cancel,
            (None, None) => ChoiceAction::Call(call),
        };
        let (name, place) = (name.value.as_str().into(), name.place.clone());
        Some(HoldChoice { name, label, when: None, act, asks, confirm, is_implied: false, place })
    }

    /// Parses `ask`: a name, a list of names, or inputs by name.
    fn parse_asks(&self, fields: &mut Fields<'_>) -> Vec<FormField> {
        let Some(item) = fields.optional("ask") else { return Vec::new() };
        let named: Vec<(Spanned<String>, Option<Item<'_>>)> = match &item.node().kind {
            YamlKind::Map(_) => {
                item.entries().into_iter().flatten().map(|(name, item)| (name, Some(item))).collect()
            }
            YamlKind::List(_) => {
                item.list().iter().flatten().filter_map(|item| Some((item.text()?, None))).collect()
            }
            _ => item.text().into_iter().map(|name| (name, None)).collect(),
        };
        // An input is not a field of the entity, even if it has the name of one.
        let asking = Self {
            names: self.names.clone(),
            kinds: BTreeMap::new(),
            messages: BTreeSet::new(),
            rules: None,
        };
        let read = |(name, input): (Spanned<String>, Option<Item<'_>>)| {
            let path = FieldPath::parse(&name.value).ok().filter(|_| !name.value.contains(['.', '[', ' ']));
            let Some(path) = path else {
                let message = format!("`{}` is not the name of a value", name.value);
                name.refuse(
                    item.reader(),
                    message,
                    "write a name such as `reason`; a label goes into `label`",
                );
                return None;
            };
            match input {
                Some(input) => asking.parse_input_field(path, &name, &input),
                None => Some(plain_field(path, &name)),
            }
        };
        named.into_iter().filter_map(read).collect()
    }
}

/// Returns an input for text, labelled with the last name of its path.
fn plain_field(path: FieldPath, name: &Spanned<String>) -> FormField {
    FormField {
        label: to_label(&path),
        path,
        kind: FieldKind::Text,
        of: None,
        filter: None,
        options: OptionSource::Any,
        help: String::new(),
        currency: None,
        max: None,
        place: name.place.clone(),
    }
}

/// Returns the kinds of the declared fields, by name.
pub(super) fn list_kinds<'f>(
    fields: impl IntoIterator<Item = (&'f String, &'f Field)>,
) -> BTreeMap<String, FieldKind> {
    // Money is entered as text: `119.00 EUR`.
    let is_money = |field: &Field| matches!(field.declared, Some(DataType::Money | DataType::Price));
    fields
        .into_iter()
        .map(|(name, field)| (name.clone(), if is_money(field) { FieldKind::Text } else { field.kind }))
        .collect()
}

fn read_true(fields: &mut Fields<'_>, key: &str) -> bool {
    let Some(item) = fields.optional(key) else { return false };
    if item.boolean().is_some_and(|given| !given.value) {
        item.refuse(format!("`{key}: false` does nothing"), format!("write `{key}: true`, or delete it"));
    }
    true
}

fn has_number(path: &str) -> bool {
    path.contains('[') && path.split('[').skip(1).any(|part| !part.starts_with(']'))
}

/// Makes a label of the last name in a path: `Tax class` of `lines[].tax_class`.
fn to_label(path: &FieldPath) -> String {
    let path = path.to_string();
    let name = path.rsplit('.').next().unwrap_or(&path).trim_end_matches("[]").replace('_', " ");
    let mut letters = name.chars();
    letters.next().map_or_else(String::new, |first| first.to_uppercase().chain(letters).collect())
}

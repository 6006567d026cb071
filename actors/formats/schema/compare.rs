//! Finds the documents that are valid under the writer's schema but rejected by the reader's.

use std::collections::BTreeSet;

use rust_decimal::Decimal;
use serde_json::Value as Json;

use super::parse::{escape_pointer, is_equal};
use super::{Range, Schema, SchemaRules, Type, to_decimal};

/// The two versions being compared.
#[derive(Debug, Clone, Copy)]
pub struct VersionPair<'s> {
    /// The version of the writer.
    pub writer: &'s str,
    /// The version of the reader.
    pub reader: &'s str,
    /// True if the reader's version is the newer one, which can still be changed.
    pub reader_is_newer: bool,
}

/// A difference by which the writer may send documents that the reader rejects.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BreakingChange {
    /// Its place in the message, as a JSON pointer; `*` stands for any item of a list.
    pub path: String,
    /// Its place in the writer's schema, as a JSON pointer.
    pub writer_at: String,
    /// Its place in the reader's schema, as a JSON pointer.
    pub reader_at: String,
    /// The keyword that is violated.
    pub keyword: &'static str,
    /// The problem.
    pub message: String,
    /// The fix, to be made in the newer schema.
    pub fix: String,
}

/// Returns everything that `writer` allows and `reader` rejects, once for each place and keyword. Skips the properties in `exempt`, given
/// as pointers into the message. O(size of both).
pub fn compare(
    writer: &Schema,
    reader: &Schema,
    sides: VersionPair<'_>,
    exempt: &[String],
) -> Vec<BreakingChange> {
    let mut comparison = SchemaComparison { sides, exempt, found: Vec::new() };
    comparison.compare_schemas(
        writer,
        reader,
        &SchemaPlace { path: String::new(), writer: String::new(), reader: String::new() },
    );
    comparison.found
}

struct SchemaComparison<'c> {
    sides: VersionPair<'c>,
    exempt: &'c [String],
    found: Vec<BreakingChange>,
}

#[derive(Clone)]
struct SchemaPlace {
    path: String,
    writer: String,
    reader: String,
}

impl SchemaPlace {
    fn below(&self, part: &str) -> Self {
        Self { path: format!("{}/{}", self.path, escape_pointer(part)), ..self.clone() }
    }

    fn describe(&self) -> String {
        if self.path.is_empty() { "the message".to_owned() } else { format!("`{}`", self.path) }
    }
}

impl SchemaComparison<'_> {
    fn compare_schemas(&mut self, writer: &Schema, reader: &Schema, place: &SchemaPlace) {
        if self.exempt.contains(&place.path) {
            return;
        }
        let none = SchemaRules::none(&place.writer);
        match (writer, reader) {
            (Schema::Never, _) | (_, Schema::Any) => {}
            (_, Schema::Never) => self.note(
                place,
                "additionalProperties",
                format!(
                    "{} may be sent as {}, but {} forbids it",
                    place.describe(),
                    self.describe_writer(),
                    self.describe_reader()
                ),
                "allow it, or open the content model",
            ),
            (Schema::Any, Schema::Of(reader)) => self.compare_rules(&none, reader, place),
            (Schema::Of(writer), Schema::Of(reader)) => self.compare_rules(writer, reader, place),
        }
    }

    fn compare_rules(&mut self, writer: &SchemaRules, reader: &SchemaRules, place: &SchemaPlace) {
        let place = SchemaPlace { writer: writer.at.clone(), reader: reader.at.clone(), ..place.clone() };
        let types = list_sendable_types(writer);
        if self.compare_values(writer, reader, &place) {
            return;
        }
        if !types.is_subset(&reader.types) {
            let refused: Vec<&str> = types.difference(&reader.types).map(|kind| kind.word()).collect();
            let message = format!(
                "{} may be {} in {}, but {} requires {}",
                place.describe(),
                refused.join(" or "),
                self.describe_writer(),
                self.describe_reader(),
                describe_types(&reader.types)
            );
            self.note(&place, "type", message, "allow the types of both versions");
        }
        if types.contains(&Type::Text) {
            self.compare_range(&writer.length, &reader.length, &place, ["minLength", "maxLength"]);
            if let Some(pattern) = reader.pattern.as_ref().filter(|_| reader.pattern != writer.pattern) {
                let message = format!(
                    "{} must match `{pattern}` in {}, not in {}",
                    place.describe(),
                    self.describe_reader(),
                    self.describe_writer()
                );
                self.note(
                    &place,
                    "pattern",
                    message,
                    "keep the pattern: whether one allows more than another cannot be judged",
                );
            }
        }
        if types.contains(&Type::Integer) || types.contains(&Type::Fraction) {
            self.compare_numbers(writer, reader, &place);
        }
        if types.contains(&Type::List) {
            self.compare_lists(writer, reader, &place);
        }
        if types.contains(&Type::Map) {
            self.compare_maps(writer, reader, &place);
        }
    }

    /// Compares lists of allowed values. Returns true if this is sufficient, because the writer sends only simple values from a list.
    fn compare_values(&mut self, writer: &SchemaRules, reader: &SchemaRules, place: &SchemaPlace) -> bool {
        let list = |values: &[&Json]| values.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
        match (&writer.values, &reader.values) {
            (None, None) => false,
            (None, Some(allowed)) => {
                let allowed: Vec<&Json> = allowed.iter().collect();
                let message = format!(
                    "{} is one of {} in {}, but not limited to them in {}",
                    place.describe(),
                    list(&allowed),
                    self.describe_reader(),
                    self.describe_writer()
                );
                self.note(
                    place,
                    "enum",
                    message,
                    "allow any value, or limit both versions to the same values",
                );
                false
            }
            (Some(sent), allowed) => {
                let takes = |value: &&Json| {
                    allowed.as_ref().is_none_or(|all| all.iter().any(|one| is_equal(one, value)))
                        && accepts(reader, writer, value)
                };
                let refused: Vec<&Json> = sent.iter().filter(|value| !takes(value)).collect();
                if !refused.is_empty() {
                    let message = format!(
                        "{} may be {} in {}, which {} does not accept",
                        place.describe(),
                        list(&refused),
                        self.describe_writer(),
                        self.describe_reader()
                    );
                    self.note(place, "enum", message, "allow the values of both versions");
                }
                // Lists and maps have contents, which other rules restrict further.
                sent.iter().all(|value| !matches!(Type::of(value), Type::List | Type::Map))
            }
        }
    }

    fn compare_numbers(&mut self, writer: &SchemaRules, reader: &SchemaRules, place: &SchemaPlace) {
        let edges = |rules: &SchemaRules| {
            (
                stricter_limit(rules.size.min, rules.strict.min, std::cmp::max),
                stricter_limit(rules.size.max, rules.strict.max, std::cmp::min),
            )
        };
        let ((writer_min, writer_max), (reader_min, reader_max)) = (edges(writer), edges(reader));
        if let Some((bound, strict)) = reader_min
            && writer_min
                .is_none_or(|(own, own_strict)| own < bound || (own == bound && strict && !own_strict))
        {
            self.note_bound(place, "minimum", "at least", bound);
        }
        if let Some((bound, strict)) = reader_max
            && writer_max
                .is_none_or(|(own, own_strict)| own > bound || (own == bound && strict && !own_strict))
        {
            self.note_bound(place, "maximum", "at most", bound);
        }
        if let Some(step) = reader.multiple_of.filter(|step| !step.is_zero()) {
            let fits = writer
                .multiple_of
                .is_some_and(|own| own.checked_rem(step).is_some_and(|rest| rest.is_zero()));
            if !fits {
                let message = format!(
                    "{} must be a multiple of {step} in {}, not in {}",
                    place.describe(),
                    self.describe_reader(),
                    self.describe_writer()
                );
                self.note(place, "multipleOf", message, "leave it out, or keep it was");
            }
        }
    }

    fn note_bound(&mut self, place: &SchemaPlace, keyword: &'static str, how: &str, bound: Decimal) {
        let message = format!(
            "{} is {how} {bound} in {}, not in {}",
            place.describe(),
            self.describe_reader(),
            self.describe_writer()
        );
        self.note(place, keyword, message, "let the bound be as wide as in the other version");
    }

    fn compare_range(
        &mut self,
        writer: &Range<u64>,
        reader: &Range<u64>,
        place: &SchemaPlace,
        keywords: [&'static str; 2],
    ) {
        if reader.min.unwrap_or_default() > writer.min.unwrap_or_default() {
            self.note_bound(
                place,
                keywords[0],
                "at least (in length)",
                reader.min.unwrap_or_default().into(),
            );
        }
        if let Some(most) = reader.max.filter(|most| writer.max.is_none_or(|own| own > *most)) {
            self.note_bound(place, keywords[1], "at most (in length)", most.into());
        }
    }

    fn compare_lists(&mut self, writer: &SchemaRules, reader: &SchemaRules, place: &SchemaPlace) {
        self.compare_range(&writer.count, &reader.count, place, ["minItems", "maxItems"]);
        if reader.unique && !writer.unique && writer.count.max.is_none_or(|most| most > 1) {
            let message = format!(
                "the items of {} must differ in {}, not in {}",
                place.describe(),
                self.describe_reader(),
                self.describe_writer()
            );
            self.note(place, "uniqueItems", message, "leave it out");
        }
        if writer.count.max != Some(0) {
            self.compare_schemas(&writer.items, &reader.items, &place.below("*"));
        }
    }

    fn compare_maps(&mut self, writer: &SchemaRules, reader: &SchemaRules, place: &SchemaPlace) {
        for name in reader.required.difference(&writer.required) {
            let place = place.below(name);
            if self.exempt.contains(&place.path) {
                continue;
            }
            let message = format!(
                "{} is required in {}, but may be absent in {}",
                place.describe(),
                self.describe_reader(),
                self.describe_writer()
            );
            self.note(
                &place,
                "required",
                message,
                "take it out of `required`, or require it in both versions",
            );
        }
        let names: BTreeSet<&String> = writer.properties.keys().chain(reader.properties.keys()).collect();
        for name in names {
            let place = place.below(name);
            let sent = writer.properties.get(name).unwrap_or(&writer.rest);
            let read = reader.properties.get(name).unwrap_or(&reader.rest);
            let undeclared = !writer.properties.contains_key(name) && writer.rest == Schema::Any;
            let before = self.found.len();
            self.compare_schemas(sent, read, &place);
            if undeclared && !self.exempt.contains(&place.path) {
                self.explain_open(before, name);
            }
        }
        self.compare_schemas(&writer.rest, &reader.rest, &place.below("*"));
    }

    /// Explains the problems found since `before`: the writer does not declare the property, so it may send anything under its name.
    fn explain_open(&mut self, before: usize, name: &str) {
        let writer = self.describe_writer();
        for found in &mut self.found[before..] {
            found.message = format!(
                "{}: {writer} has an open content model, so anything may be sent as `{name}`",
                found.message
            );
            "close the older content model, or write `compatibility: {mode: …, undeclared: absent}` if senders send nothing they have not declared".clone_into(&mut found.fix);
        }
    }

    fn note(&mut self, place: &SchemaPlace, keyword: &'static str, message: String, fix: &str) {
        let where_ = if self.sides.reader_is_newer { self.sides.reader } else { self.sides.writer };
        self.found.push(BreakingChange {
            path: place.path.clone(),
            writer_at: place.writer.clone(),
            reader_at: place.reader.clone(),
            keyword,
            message,
            fix: format!("in version {where_}: {fix}"),
        });
    }

    fn describe_writer(&self) -> String {
        format!("version {}", self.sides.writer)
    }

    fn describe_reader(&self) -> String {
        format!("version {}", self.sides.reader)
    }
}

/// Returns the types that may be sent: those allowed, without those that no allowed value has.
fn list_sendable_types(rules: &SchemaRules) -> BTreeSet<Type> {
    match &rules.values {
        None => rules.types.clone(),
        Some(values) => values.iter().map(Type::of).filter(|kind| rules.types.contains(kind)).collect(),
    }
}

/// Returns the stricter of an inclusive and an exclusive limit, with true if it is exclusive.
fn stricter_limit(
    size: Option<Decimal>,
    strict: Option<Decimal>,
    tighter: fn(Decimal, Decimal) -> Decimal,
) -> Option<(Decimal, bool)> {
    match (size, strict) {
        (None, None) => None,
        (Some(size), None) => Some((size, false)),
        (None, Some(strict)) => Some((strict, true)),
        (Some(size), Some(strict)) => {
            let bound = tighter(size, strict);
            Some((bound, bound == strict))
        }
    }
}

/// Returns true if the reader accepts a value, judging by types and limits. A pattern counts as met only if the writer has the same one.
fn accepts(reader: &SchemaRules, writer: &SchemaRules, value: &Json) -> bool {
    let within = |n: u64, range: &Range<u64>| {
        range.min.is_none_or(|min| n >= min) && range.max.is_none_or(|max| n <= max)
    };
    if !reader.types.contains(&Type::of(value)) {
        return false;
    }
    match value {
        Json::String(text) => {
            within(text.chars().count() as u64, &reader.length)
                && (reader.pattern.is_none() || reader.pattern == writer.pattern)
        }
        Json::Number(number) => to_decimal(number).is_some_and(|number| {
            let low = stricter_limit(reader.size.min, reader.strict.min, std::cmp::max);
            let high = stricter_limit(reader.size.max, reader.strict.max, std::cmp::min);
            low.is_none_or(|(bound, strict)| number > bound || (number == bound && !strict))
                && high.is_none_or(|(bound, strict)| number < bound || (number == bound && !strict))
                && reader
                    .multiple_of
                    .is_none_or(|step| number.checked_rem(step).is_some_and(|rest| rest.is_zero()))
        }),
        _ => true,
    }
}

fn describe_types(types: &BTreeSet<Type>) -> String {
    let number = types.contains(&Type::Fraction);
    let shown = types.iter().filter(|kind| !(number && **kind == Type::Integer));
    let words: Vec<&str> = shown.map(|kind| kind.word()).collect();
    if words.is_empty() { "nothing".to_owned() } else { words.join(" or ") }
}

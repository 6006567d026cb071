//! Parses a connector's `reconcile:` rules, which compare its records with entities. For each kind of entity: how to read its record back from the system, which fields must agree, and
//! what to do if they differ.

use std::sync::Arc;

use syncline_expr::mapping::Mapping;
use syncline_expr::{Expr, Names, reading};
use syncline_model::document::{Fields, Item, Spanned};
use syncline_model::time::schedule::Schedule;

/// The reconciliation rule for one kind of record.
#[derive(Debug, Clone)]
pub struct ReconcileRule {
    /// The kind of the entities.
    pub kind: Spanned<String>,
    /// The schedule; `None` for only on demand.
    pub schedule: Option<Schedule>,
    /// True if differences are repaired, false if they are only reported.
    pub applies: bool,
    /// The operation that reads one record back.
    pub read: Spanned<String>,
    /// The input of that operation, computed from the entity.
    pub with: Mapping,
    /// The condition for entities that the system should have; `None` for all.
    pub when: Option<Expr>,
    /// True if the answer says that the record does not exist.
    pub absent: Option<Expr>,
    /// The fields that must agree.
    pub fields: Vec<ComparedField>,
    /// The call that corrects the system.
    pub repair: Option<RepairRule>,
    /// The message that corrects the entity, if the system owns the field or a person takes its side.
    pub take: Option<TakeRule>,
    /// The call that lists the system's records, to find those without an entity.
    pub list: Option<ListRule>,
}

/// A field that must agree.
#[derive(Debug, Clone)]
pub struct ComparedField {
    /// The name shown in reports.
    pub name: Spanned<String>,
    /// The entity's value.
    pub ours: Expr,
    /// The system's value.
    pub theirs: Expr,
    /// True if the system owns the field, so that its value is right.
    pub is_theirs: bool,
}

/// A call that corrects the system.
#[derive(Debug, Clone)]
pub struct RepairRule {
    /// The operation.
    pub call: Spanned<String>,
    /// Its input.
    pub with: Mapping,
}

/// A message that corrects the entity.
#[derive(Debug, Clone)]
pub struct TakeRule {
    /// Its type, an event of the process.
    pub event: Spanned<String>,
    /// Its data.
    pub map: Mapping,
}

/// A list of the system's records, page after page.
#[derive(Debug, Clone)]
pub struct ListRule {
    /// The operation; its input has `cursor`.
    pub call: Spanned<String>,
    /// The list of records in its result.
    pub items: Expr,
    /// The key of a record's entity.
    pub key: Expr,
    /// The cursor of the next page; null at the end.
    pub cursor: Option<Expr>,
}

/// Parses `reconcile:`. Mistakes are reported to the reader.
pub(super) fn read(fields: &mut Fields<'_>) -> Vec<Arc<ReconcileRule>> {
    let entries = fields.optional_entries("reconcile");
    entries.iter().filter_map(|(kind, item)| parse_rule(kind, item)).map(Arc::new).collect()
}

fn parse_rule(kind: &Spanned<String>, item: &Item<'_>) -> Option<ReconcileRule> {
    let mut fields = item.fields()?;
    // The entity's fields are available under the name of its kind. Kinds with a name that CEL does not allow
    // are reported when the process is checked.
    let ours = Names::new(["entity", kind.value.as_str()]);
    let both = ours.and("result");
    let schedule = if fields.optional("every").is_some() || fields.optional("at").is_some() {
        Schedule::read(&mut fields)
    } else {
        None
    };
    let policy = fields.optional_choice("policy", &[("propose", false), ("apply", true)]);
    let read = fields.text("read");
    let with = fields.require("with").and_then(|item| reading::compile_mapping(&item, &ours));
    let when = fields.optional("when").and_then(|item| reading::compile_guard(&item, &ours));
    let absent = fields.optional("absent").and_then(|item| reading::compile_guard(&item, &both));
    let compared = fields.entries("fields").unwrap_or_default();
    let compared: Vec<ComparedField> =
        compared.iter().filter_map(|(name, item)| parse_field(name, item, &ours, &both)).collect();
    let repair = fields.optional_map("repair").and_then(|fields| parse_repair(fields, &both));
    let take = fields.optional_map("take").and_then(|fields| parse_take(fields, &both));
    let list = fields.optional_map("list").and_then(parse_list);
    fields.finish();
    Some(ReconcileRule {
        kind: kind.clone(),
        schedule,
        applies: policy.is_some_and(|policy| policy.value),
        read: read?,
        with: with?,
        when,
        absent,
        fields: compared,
        repair,
        take,
        list,
    })
}

fn parse_field(name: &Spanned<String>, item: &Item<'_>, ours: &Names, both: &Names) -> Option<ComparedField> {
    let mut fields = item.fields()?;
    let own = fields.require("ours").and_then(|item| reading::compile_expr(&item, ours));
    let theirs = fields.require("theirs").and_then(|item| reading::compile_expr(&item, both));
    let owner = fields.optional_choice("owner", &[("us", false), ("them", true)]);
    fields.finish();
    let is_theirs = owner.is_some_and(|owner| owner.value);
    Some(ComparedField { name: name.clone(), ours: own?, theirs: theirs?, is_theirs })
}

fn parse_repair(mut fields: Fields<'_>, both: &Names) -> Option<RepairRule> {
    let call = fields.text("call");
    let with = fields.require("with").and_then(|item| reading::compile_mapping(&item, both));
    fields.finish();
    Some(RepairRule { call: call?, with: with? })
}

fn parse_take(mut fields: Fields<'_>, both: &Names) -> Option<TakeRule> {
    let event = fields.text("event");
    let map = fields.require("map").and_then(|item| reading::compile_mapping(&item, both));
    fields.finish();
    Some(TakeRule { event: event?, map: map? })
}

fn parse_list(mut fields: Fields<'_>) -> Option<ListRule> {
    let (page, record) = (Names::new(["result", "cursor"]), Names::new(["item"]));
    let call = fields.text("call");
    let items = fields.require("items").and_then(|item| reading::compile_expr(&item, &page));
    let key = fields.require("key").and_then(|item| reading::compile_expr(&item, &record));
    let cursor = fields.optional("cursor").and_then(|item| reading::compile_expr(&item, &page));
    fields.finish();
    Some(ListRule { call: call?, items: items?, key: key?, cursor })
}

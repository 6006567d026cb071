//! Subscriptions: systems that receive the changes of master data, each in its own form.
//!
//! A subscription is declared in the file of its connector, so that a new system needs only a new file. The record is the canonical form;
//! each system has one mapping from it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use syncline_model::builtin::letter::{ENTITY, LINKED, XREF};
use syncline_model::document::{Item, Place, Reader, YamlKind};

use crate::mapping::Mapping;
use crate::reading;
use crate::{Expr, Names};

/// Prefix of the effects that update subscribers: `sync_erp`.
pub const EFFECT: &str = "sync_";

/// The field of a record that holds its ids in other systems, by system.
pub const IDS: &str = "ids";

/// A subscription of a system to one kind of master data.
#[derive(Debug, Clone)]
pub struct Subscription {
    /// The system: the name of its connector, or `xref:<system>` for the cross-reference of its ids.
    pub system: Arc<str>,
    /// The connector to call.
    pub connector: Arc<str>,
    /// The name of its effect: `sync_<system>`.
    pub effect: Arc<str>,
    /// Selects the records that it receives; all if absent.
    pub when: Option<Expr>,
    /// The operation that sends an update.
    pub operation: Arc<str>,
    /// The operation for a record without an id in that system, if it is a different one.
    pub create: Option<Arc<str>>,
    /// The input of the operation, except `id`: the record's id in that system, or null.
    pub input: Mapping,
    /// Extracts the record's id in that system from the result.
    pub id: Option<Expr>,
    /// True if the record counts as in sync only when this system is up to date.
    pub required: bool,
    /// The team responsible for failed updates.
    pub owner: Arc<str>,
    /// The fields that it reads, plus `entity` if it reads any of its properties that can change.
    pub looks_at: BTreeSet<String>,
    /// The dotted paths that `input` reads; the empty one stands for the whole record.
    pub sends: BTreeSet<String>,
    /// The operation that reads one record: `{id}` to `{record}`.
    pub read: Option<Arc<str>>,
    /// The operation that lists all records: `{cursor}` to `{records, next}`.
    pub list: Option<Arc<str>>,
    /// The operation that deletes a record: `{id}`.
    pub delete: Option<Arc<str>>,
    /// The operation that merges a record into another: `{id, into}`.
    pub merge: Option<Arc<str>>,
    /// The response to a record that this system has deleted.
    pub deleted: DeletionPolicy,
    /// By dotted path, the number of characters to which the system cuts a text.
    pub cuts: BTreeMap<String, usize>,
    /// True if `operation` writes only the members that [`CHANGED`] names.
    pub takes_changed: bool,
    /// True if `operation` writes only if the record still has [`REVISION`].
    pub takes_revision: bool,
    /// The sources that report this system's edits of these records.
    pub sources: BTreeSet<Arc<str>>,
    /// Those of `sources` that are polled.
    pub polls: Vec<Arc<str>>,
    /// Its position in the file.
    pub place: Place,
}

/// The input of an update that lists the members which differ from the system's record.
pub const CHANGED: &str = "changed";

/// The input of an update that holds the revision of the last reading.
pub const REVISION: &str = "revision";

/// The response to a record that a system has deleted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DeletionPolicy {
    /// A person chooses one of the others.
    Ask,
    /// Delete or archive it in the other systems.
    Follow,
    /// Create it there again.
    Recreate,
    /// Leave this system out from now on.
    Unlink,
}

/// The members of an operation's input and of its result.
pub type OperationShape = (&'static [&'static str], &'static [&'static str]);

impl Subscription {
    /// Returns the operation for a record with or without an id in that system.
    pub fn operation(&self, has_id: bool) -> &Arc<str> {
        self.create.as_ref().filter(|_| !has_id).unwrap_or(&self.operation)
    }

    /// Returns all operations that it calls.
    pub fn operations(&self) -> impl Iterator<Item = &Arc<str>> {
        std::iter::once(&self.operation).chain(&self.create)
    }

    /// Returns the operations that do not send the record, each with its key and the members of its input and its result.
    pub fn list_other_operations(&self) -> impl Iterator<Item = (&'static str, &Arc<str>, OperationShape)> {
        let all: [(_, _, OperationShape); 4] = [
            ("read", &self.read, (&["id"], &["record"])),
            ("list", &self.list, (&["cursor"], &["records"])),
            ("delete", &self.delete, (&["id"], &[])),
            ("merge", &self.merge, (&["id", "into"], &[])),
        ];
        all.into_iter().filter_map(|(key, name, shape)| Some((key, name.as_ref()?, shape)))
    }

    /// Returns true if the record must remember what this system has: it reports edits, or gets only what differs.
    pub fn is_tracked(&self) -> bool {
        self.read.is_some() || self.takes_changed || !self.sources.is_empty()
    }

    /// Returns true if its updates depend on the value at a dotted path.
    pub fn is_sent(&self, path: &str) -> bool {
        let contains = |outer: &str, inner: &str| {
            inner.strip_prefix(outer).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
        };
        self.sends.iter().any(|sent| sent.is_empty() || contains(sent, path) || contains(path, sent))
    }

    /// Returns the names of all effects that it can emit.
    pub fn list_effects(&self) -> impl Iterator<Item = Arc<str>> {
        let calls = ["read", "poll", "delete", "twin", "merge"];
        let calls = calls.into_iter().filter(|_| self.is_tracked()).map(|call| self.name_effect(call));
        std::iter::once(self.effect.clone()).chain(calls)
    }

    /// Returns the name of an effect other than an update: `sync_erp_read`.
    pub fn name_effect(&self, call: &str) -> Arc<str> {
        format!("{}_{call}", self.effect).into()
    }

    /// Returns the path of the record's id in that system.
    pub fn id_path(&self) -> String {
        format!("{IDS}.{}", self.system)
    }
}

/// Parses the subscription of the connector `system` to records of `kind`. Mistakes go to the item's reader.
pub fn parse(kind: &str, system: &str, owner: &str, item: &Item<'_>) -> Option<Subscription> {
    let mut fields = item.fields()?;
    let names = Names::new([kind, "entity"]); // no `now`: it would differ at every evaluation
    let when = fields.optional("when").map(|item| reading::compile_guard(&item, &names));
    let operation = fields.text("operation");
    let create = fields.optional_text("create");
    let with = fields.require("with");
    let input =
        with.as_ref().filter(|with| check_map(with)).and_then(|with| reading::compile_mapping(with, &names));
    let id = fields.optional("id").map(|item| reading::compile_expr(&item, &Names::new(["result"])));
    let required = fields.boolean("required", true);
    let [read, list, delete, merge] = ["read", "list", "delete", "merge"]
        .map(|key| fields.optional_text(key).map(|name| Arc::<str>::from(name.value)));
    let policies = [
        ("ask", DeletionPolicy::Ask),
        ("follow", DeletionPolicy::Follow),
        ("recreate", DeletionPolicy::Recreate),
        ("unlink", DeletionPolicy::Unlink),
    ];
    let deleted = fields.optional_choice("deleted", &policies);
    let cuts = fields.optional("cuts").map_or_default(|item| parse_cuts(&item));
    fields.finish();
    if id.is_none() && [&read, &list, &delete, &merge].into_iter().any(Option::is_some) {
        item.refuse("`read`, `list`, `delete` and `merge` need the record's id", "add `id: result.id`");
    }
    if read.is_none() && (delete.is_some() || merge.is_some()) {
        item.refuse("a record is read before it is deleted or merged", "add `read:` with an operation");
    }
    if let Some(clash) = with.as_ref().and_then(|with| with.node().get("id")) {
        let message = "`id` is given by the program: the record's id in this system, or null";
        Item::at(clash, format!("{}.with.id", item.path()), item.reader()).refuse(message, "delete it");
    }
    let (when, input) = (reject_invalid(when)?, input?);
    let looks_at = list_reads(kind, when.as_ref(), &input);
    let own = input.references().into_iter().filter(|path| path.first().is_some_and(|root| root == kind));
    let sends = own.map(|path| path[1..].join(".")).collect();
    Some(Subscription {
        system: system.into(),
        connector: system.into(),
        effect: format!("{EFFECT}{system}").into(),
        operation: operation?.value.into(),
        create: create.map(|create| create.value.into()),
        id: reject_invalid(id)?,
        when,
        input,
        required,
        owner: owner.into(),
        looks_at,
        sends,
        takes_changed: read.is_some(),
        takes_revision: false,
        read,
        list,
        delete,
        merge,
        cuts,
        deleted: deleted.map_or(DeletionPolicy::Ask, |policy| policy.value),
        sources: BTreeSet::from([system.into()]),
        polls: Vec::new(),
        place: item.place().clone(),
    })
}

fn parse_cuts(item: &Item<'_>) -> BTreeMap<String, usize> {
    let entries = item.entries().unwrap_or_default().into_iter();
    entries
        .filter_map(|(path, length)| Some((path.value, length.number_within(1_usize..=1_000_000)?.value)))
        .collect()
}

/// Returns the subscription of the cross-reference: it learns the id that `system` uses for each record of `kind`, so that messages
/// addressed by that id find the entity.
pub fn cross_reference(kind: &str, system: &str) -> Subscription {
    let text = format!(
        r#"{{
        when: "default({kind}.ids.{system}, '') != ''",
        operation: {LINKED},
        required: false,
        with: {{
          to: "'{XREF}/' + (entity.key.startsWith('@') ? split(entity.key, ':')[0] + ':' : '') + '{system}:{kind}:' + string({kind}.ids.{system})",
          event: "'{LINKED}'",
          data: {{entity: "'{kind}/' + entity.key"}}}}}}"#
    );
    let reader = Reader::default();
    let node = reader.read("the cross-reference", &text).expect("it is YAML");
    let read = parse(kind, &format!("{XREF}:{system}"), "", &Item::root(&node, &reader));
    let read =
        read.unwrap_or_else(|| panic!("the cross-reference of `{kind}` reads: {:?}", reader.problems()));
    Subscription { connector: ENTITY.into(), sources: BTreeSet::new(), ..read }
}

/// Distinguishes an absent value (`Some(None)`) from an invalid one (`None`), which invalidates the subscription.
#[expect(clippy::option_option, reason = "absent and unreadable are two things")]
fn reject_invalid<T>(said: Option<Option<T>>) -> Option<Option<T>> {
    match said {
        None => Some(None),
        Some(read) => read.map(Some),
    }
}

fn check_map(with: &Item<'_>) -> bool {
    let is_map = matches!(with.node().kind, YamlKind::Map(_)) && with.node().get("each").is_none();
    if !is_map {
        let message = format!("{} is given where a map is expected", with.node().describe());
        with.refuse(message, "write `with: {name: \"customer.name\"}`");
    }
    is_map
}

fn list_reads(kind: &str, when: Option<&Expr>, input: &Mapping) -> BTreeSet<String> {
    let paths = when.iter().flat_map(|when| when.references()).chain(input.references());
    let seen = |path: Vec<String>| match (path.first()?.as_str(), path.get(1)) {
        (root, member) if root == kind => member.cloned(),
        // Its kind, key and start time never change.
        ("entity", Some(member)) if matches!(member.as_str(), "kind" | "key" | "began_at") => None,
        (root, _) => Some(root.to_owned()),
    };
    paths.filter_map(seen).collect()
}

#[cfg(test)]
mod tests {
    use syncline_model::builtin::letter::{self, Letter};
    use syncline_model::value::Value;

    use super::*;
    use crate::Scope;

    fn read(text: &str) -> (Option<Subscription>, String) {
        let reader = Reader::default();
        let node = reader.read("erp.yaml", text).expect("it is YAML");
        let read = parse("customer", "erp", "finance", &Item::root(&node, &reader));
        (read, reader.into_problems().to_string())
    }

    #[test]
    fn a_subscription_knows_what_it_looks_at() {
        let text = "when: \"customer.active && entity.status != 'new'\"\noperation: update\ncreate: make\n\
                    with: {key: entity.key, name: customer.name, city: customer.billing.city}\nid: result.id\n";
        let (read, told) = read(text);
        let read = read.unwrap_or_else(|| panic!("{told}"));
        assert_eq!(
            read.looks_at.iter().map(String::as_str).collect::<Vec<_>>(),
            ["active", "billing", "entity", "name"]
        );
        assert_eq!((&**read.operation(false), &**read.operation(true)), ("make", "update"));
        assert_eq!((&*read.effect, read.id_path().as_str(), read.required), ("sync_erp", "ids.erp", true));
    }

    #[test]
    fn a_cross_reference_is_told_the_id_and_the_entity() {
        let link = cross_reference("customer", "erp");
        assert_eq!((&*link.system, &*link.connector, &*link.effect), ("xref:erp", ENTITY, "sync_xref:erp"));
        assert_eq!(link.looks_at.iter().map(String::as_str).collect::<Vec<_>>(), ["ids"]);
        let ids = |id: Value| Value::map([("ids", Value::map([("erp", id)]))]);
        let told = |key: &str, id: Value| {
            let (customer, entity) = (ids(id), Value::map([("key", Value::from(key))]));
            let scope = Scope::new().with("customer", &customer).with("entity", &entity);
            let wanted = link.when.as_ref().is_some_and(|when| when.eval_bool(&scope) == Ok(true));
            wanted.then(|| {
                Letter::from_value(&link.input.eval(&scope).expect("it maps")).expect("it is a letter")
            })
        };
        assert_eq!(told("C-7", Value::Null), None);
        for (key, id, alias) in [
            ("C-7", Value::from("10017"), letter::alias("erp", "customer", "10017")),
            ("@eu:C-7", Value::from("10017"), letter::alias("erp", "customer", "@eu:10017")),
        ] {
            let letter = told(key, id).expect("it is told");
            assert_eq!(Ok(letter.to), alias);
            assert_eq!(letter.body.name(), "xref.linked");
            let entity = letter.body.data().and_then(|data| data.get("entity").cloned());
            assert_eq!(entity, Some(Value::from(format!("customer/{key}"))));
        }
    }

    #[test]
    fn what_does_not_read_is_told() {
        for (text, told) in [
            ("with: {}\n", "the key `operation` is missing"),
            ("operation: update\n", "the key `with` is missing"),
            ("operation: update\nwith: customer.name\n", "is given where a map is expected"),
            ("operation: update\nwith: {id: entity.key}\n", "`id` is given by the program"),
            ("operation: update\nwith: {a: order.name}\n", "order"),
            ("operation: update\nwith: {}\nid: body.id\n", "body"),
            ("operation: update\nwith: {}\nwenn: \"true\"\n", "wenn"),
        ] {
            let (_, found) = read(text);
            assert!(found.contains(told), "{told}\n---\n{found}");
        }
    }
}

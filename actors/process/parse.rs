//! Compiles a process definition from YAML into a [`Process`] and reports every mistake in its form.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use syncline_expr::mapping::Mapping;
use syncline_expr::{Expr, Names, reading};
use syncline_model::class::ServiceClass;
use syncline_model::decision::Ending;
use syncline_model::definitions::{DataType, RoleOperation};
use syncline_model::document::{Fields, Item, Reader, Spanned, YamlKind, YamlNode};
use syncline_model::entity::amount::AmountFields;
use syncline_model::envelope::OutcomeClass;
use syncline_model::id::{check_kind, parse_region};
use syncline_model::ownership::{ConflictPolicy, Ownership};
use syncline_model::value::Value;
use syncline_model::value::mask::Mask;

use super::{
    CalledRole, EffectDef, FailurePath, Field, FieldKind, Hold, MessageDef, Milestone, NAMES, OutOfTurn,
    Owner, Process, ProtectedFields, StateDef, Transition, Trigger,
};
use crate::process::close::CloseRules;
use crate::process::dependency::{Dependency, SECTIONS};
use crate::process::personal::PersonalRules;
use crate::process::record::{BrakeRule, EditPolicy, MemberRule};
use crate::process::rules::{BoundRules, FIGURES, has_rules};
use crate::process::{matching, version};

mod form;
mod page;
mod ruled;
mod send;
mod timers;

pub(crate) use timers::parse_time as read_time;

/// Compiles the definition in `node`; `text` is its source. Mistakes go to `reader`. Returns `None` if they leave nothing worth checking.
/// Call [`check`](super::check::check) on the result.
pub fn parse(node: &YamlNode, text: &str, reader: &Reader) -> Option<Process> {
    let Some(own) = version::read_own(node, reader) else { return compile(node, text, reader) };
    let inner = Reader::with_tables(reader.tables().with_definitions(own));
    version::check_own(node, &inner);
    let process = compile(node, text, &inner);
    inner.into_problems().iter().cloned().for_each(|problem| reader.note(problem));
    process
}

/// Compiles a process whose own definitions `reader` has already.
fn compile(node: &YamlNode, text: &str, reader: &Reader) -> Option<Process> {
    let mut top = Item::root(node, reader).fields()?;
    for section in SECTIONS {
        top.optional(section);
    }
    let name = top.text("process")?;
    if let Err(error) = check_kind(&name.value) {
        reading::refuse(
            reader,
            &name,
            error.to_string(),
            "use lower-case letters, digits and `_`, e.g. `order`",
        );
        return None;
    }
    let version = top.require("version").and_then(|item| item.number_within(1_u32..=1_000_000));
    let initial = top.text("initial");
    let alias = top.optional("as").and_then(|item| parse_alias(&item));
    let of_record = Names::new([name.value.as_str(), "entity"]).with_alias(alias.as_deref(), &name.value);
    let fields = parse_fields(top.optional_entries("fields"));
    let types = fields.iter().map(|(field, def)| (format!("{}.{field}", name.value), def.kind.value_type()));
    let names = Names::new(NAMES.into_iter().chain([name.value.as_str()])).with_types(types);
    let declared = fields
        .iter()
        .filter_map(|(field, def)| Some((format!("{}.{field}", name.value), def.declared.as_ref()?)));
    let names = declared
        .fold(names, |names, (path, kind)| names.with_declared(&path, kind))
        .with_all_members(&name.value);
    let names = names.with_alias(alias.as_deref(), &name.value);
    let messages = node.get("messages").and_then(YamlNode::as_map).unwrap_or_default();
    let messages = messages.iter().map(|(name, _)| name.text.clone()).collect();
    let rules = has_rules(node).then(|| RefCell::new(top.map("rules").and_then(BoundRules::parse)));
    let names = if rules.is_some() { names.and(FIGURES) } else { names };
    let parser = ProcessParser { names, kinds: form::list_kinds(&fields), messages, rules };
    parser.refuse_flow(&mut top, &["anywhere", "record"]);
    let record = top.optional("record").and_then(|item| parser.parse_record(&item));
    let mut process = Process {
        version: version.map_or(1, |version| version.value),
        title: top.optional_text("title").map_or_else(|| name.value.clone(), |title| title.value),
        owner: top.map("owner").map_or_else(Owner::default, reading::parse_owner),
        class: top.optional_map("class").map_or_default(ServiceClass::read),
        region: top.optional("region").and_then(|item| parse_region(&item)),
        initial: initial.as_ref().map_or_default(|initial| initial.value.as_str().into()),
        initial_place: initial.map_or_else(|| node.place.clone(), |initial| initial.place),
        is_master_data: record.is_some(),
        matching: top.optional("match").and_then(|item| matching::parse(&item, &fields, record.is_some())),
        compare_ids: matching::parse_interval(top.optional("compare_ids")),
        brake: top.optional_map("brake").and_then(|brake| BrakeRule::parse(brake, record.is_some())),
        told_when: record.flatten(),
        subscribers: Vec::new(),
        has_owners: fields.values().any(|field| field.ownership.is_some()),
        protected: ProtectedFields::default(),
        people: Arc::default(),
        mask: Mask::new(list_masked(&fields, true)).without(list_masked(&fields, false)),
        amount: top.optional_map("amount").and_then(parse_amount),
        personal: top
            .optional_map("personal")
            .map(|keys| PersonalRules::parse(keys, (&name.value, &of_record), &fields, node)),
        head: parser.parse_head(&mut top),
        actions: parser.parse_actions(&mut top),
        page: top.optional_map("page").map(|page| parser.parse_page(page)),
        close: top.optional_map("close").and_then(|close| CloseRules::parse(close, &of_record)),
        outside_close: top.optional_text("outside_close"),
        fields,
        messages: parser.parse_each(top.entries("messages"), ProcessParser::parse_message),
        effects: parser.parse_each(top.entries("effects"), ProcessParser::parse_effect),
        states: parser.parse_states(top.entries("states")),
        anywhere: parser.parse_triggers(top.optional_entries("anywhere")),
        milestones: parser
            .parse_each(Some(top.optional_entries("milestones")), ProcessParser::parse_milestone),
        rules: parser.rules.and_then(RefCell::into_inner).map(Arc::new),
        goal: top.optional_text("goal"),
        usual_path: top.texts("usual_path"),
        tables: reader.tables().clone(),
        own_definitions: Dependency::list_defined(node),
        text: version::seal(node, reader.tables().definitions()).as_deref().unwrap_or(text).into(),
        alias,
        place: node.place.clone(),
        name: name.value.into(),
    };
    top.finish();
    if has_rules(node) && process.rules.is_none() {
        return None;
    }
    process.protected = ProtectedFields::of(&process);
    process.mask = super::masked_inputs::extend_mask(&process);
    process.set_rests();
    process.add_record_messages();
    Some(process)
}

/// Parses `as: order`.
fn parse_alias(item: &Item<'_>) -> Option<Arc<str>> {
    let alias = item.text()?.value;
    if check_kind(&alias).is_err() || NAMES.contains(&&*alias) {
        let fix = format!("use lower-case letters, digits and `_`, and none of: {}", NAMES.join(", "));
        item.refuse(format!("`{alias}` cannot name the fields of a process"), fix);
        return None;
    }
    Some(alias.into())
}

/// Parses `amount: {field: total, currency: currency}`.
fn parse_amount(mut fields: Fields<'_>) -> Option<AmountFields> {
    let place = fields.item().place().clone();
    let (value, currency) = (fields.text("field"), fields.optional_text("currency"));
    fields.finish();
    let currency = currency.map(|currency| currency.value.into());
    Some(AmountFields { value: value?.value.into(), currency, place })
}

type NamedEntries<'n> = Vec<(Spanned<String>, Item<'n>)>;
type Assignments = Vec<(Arc<str>, Mapping)>;

struct ProcessParser {
    names: Names,
    /// The types of the process's fields.
    kinds: BTreeMap<String, FieldKind>,
    /// The message types, whose names may look like the outcome of an effect.
    messages: BTreeSet<String>,
    /// Set if the file names rules. They are `None` if it names them wrongly.
    rules: Option<RefCell<Option<BoundRules>>>,
}

impl ProcessParser {
    /// Parses `record: true`, or `record: {when: …}`, which withholds updates until the condition holds. Outer `None`: not master data.
    #[expect(clippy::option_option, reason = "whether it is one, and under which condition it is told")]
    fn parse_record(&self, item: &Item<'_>) -> Option<Option<Expr>> {
        if item.node().as_map().is_none() {
            return item.boolean().filter(|record| record.value).map(|_| None);
        }
        let mut fields = item.fields()?;
        let when = fields.require("when").and_then(|item| self.parse_guard(&item));
        fields.finish();
        Some(when)
    }

    /// Parses named definitions, each of them a map.
    fn parse_each<T>(
        &self,
        entries: Option<NamedEntries<'_>>,
        read: impl Fn(&Self, &mut Fields<'_>) -> Option<T>,
    ) -> BTreeMap<Arc<str>, T> {
        let mut all = BTreeMap::new();
        for (name, item) in entries.unwrap_or_default() {
            let Some(mut fields) = item.fields() else { continue };
            if let Some(read) = read(self, &mut fields) {
                all.insert(Arc::from(name.value), read);
            }
            fields.finish();
        }
        all
    }

    fn parse_message(&self, fields: &mut Fields<'_>) -> Option<MessageDef> {
        let place = fields.item().place().clone();
        let is_command = fields.choice("is", &[("command", true), ("event", false)]);
        let ways = [
            ("defer", OutOfTurn::Defer),
            ("hold", OutOfTurn::Hold),
            ("ignore", OutOfTurn::Ignore),
            ("reject", OutOfTurn::Reject),
        ];
        let starts = fields.boolean("starts", false);
        let data = fields.optional("data").map(|item| parse_type(&item));
        let business_key = self.parse_optional(fields, "business_key");
        let revision = self.parse_optional(fields, "revision");
        let out_of_turn = fields.optional_choice("out_of_turn", &ways);
        let is_command = is_command?.value;
        // A command has a caller to reject; an event has already happened and may only have arrived too early.
        let usual = if is_command { OutOfTurn::Reject } else { OutOfTurn::Defer };
        Some(MessageDef {
            is_command,
            starts,
            data,
            business_key,
            revision,
            out_of_turn: out_of_turn.map_or(usual, |way| way.value),
            place,
        })
    }

    #[expect(clippy::unnecessary_wraps, reason = "it is one of the readers that `parse_each` is given")]
    fn parse_effect(&self, fields: &mut Fields<'_>) -> Option<EffectDef> {
        let place = fields.item().place().clone();
        self.refuse_flow(fields, &["when", "each", "with", "keep", "undo"]);
        let each = self.parse_optional(fields, "each");
        let names =
            if each.is_some() || self.rules.is_some() { self.names.and("item") } else { self.names.clone() };
        let send = fields.optional("send").map(|item| self.parse_send(&item, &names));
        let called = if send.is_some() { fields.optional("call") } else { fields.require("call") };
        let by = called.as_ref().filter(|call| call.node().as_map().is_some());
        let by = by.and_then(|call| self.parse_dynamic_call(call));
        let call = called.filter(|call| call.node().as_map().is_none()).and_then(|call| call.text());
        let input = match fields.optional("with") {
            Some(with) => Self::parse_input(&with, &names),
            // Rules pass their input as `data`.
            None if self.rules.is_some() => Expr::compile("data", &names).ok().map(Mapping::expr),
            None => Some(Mapping::map(Vec::<(String, Mapping)>::new())),
        };
        let keep = self.parse_assignments(fields.optional_entries("keep"));
        let undo = fields.optional_text("undo").map(|undo| undo.value.into());
        let ways = [
            ("transition", FailurePath::Transition),
            ("exception", FailurePath::Exception),
            ("ignore", FailurePath::Ignore),
        ];
        let failure =
            fields.optional_choice("failure", &ways).map_or(FailurePath::Transition, |way| way.value);
        let when = fields.optional("when").and_then(|item| self.parse_guard(&item));
        let (mut connector, operation) = match &send {
            Some(send) => {
                Self::reject_call(fields, call);
                send::call_names(send.as_ref())
            }
            None => Self::split_call(fields, call),
        };
        let role =
            if send.is_none() { resolve_role(&fields.item(), &mut connector, &operation) } else { None };
        let input = input.unwrap_or_else(|| Mapping::literal(Value::Null));
        let send = send.flatten().map(Box::new);
        Some(EffectDef {
            connector,
            operation,
            by,
            role,
            when,
            each,
            input,
            send,
            keep,
            undo,
            failure,
            place,
        })
    }

    /// Splits a call into connector and operation. Returns a placeholder for an invalid call, so that the mistake is reported once and not by every state that
    /// uses the effect.
    fn split_call(fields: &Fields<'_>, call: Option<Spanned<String>>) -> (Arc<str>, Arc<str>) {
        let call = call.unwrap_or_else(|| fields.item().with_span(".".to_owned()));
        let (connector, operation) = call.value.split_once('.').unwrap_or_else(|| {
            let message = format!("`{}` names no operation", call.value);
            reading::refuse(fields.item().reader(), &call, message, "write `call: connector.operation`");
            (".", "")
        });
        (connector.into(), operation.into())
    }

    /// Parses `call: {connector: "<expr>", operation: "<expr>"}`.
    fn parse_dynamic_call(&self, item: &Item<'_>) -> Option<Box<(Expr, Expr)>> {
        let mut fields = item.fields()?;
        let connector =
            fields.require("connector").and_then(|item| reading::compile_expr(&item, &self.names));
        let operation =
            fields.require("operation").and_then(|item| reading::compile_expr(&item, &self.names));
        fields.finish();
        Some(Box::new((connector?, operation?)))
    }

    /// Parses the input of an operation: a map, or one expression that returns it.
    fn parse_input(with: &Item<'_>, names: &Names) -> Option<Mapping> {
        if !matches!(with.node().kind, YamlKind::Map(_) | YamlKind::Text(_)) {
            let message = format!("{} is given where a map is expected", with.node().describe());
            with.refuse(message, "write `with: {name: \"expression\"}`, or delete it");
            return None;
        }
        reading::compile_mapping(with, names)
    }

    fn parse_states(&self, entries: Option<NamedEntries<'_>>) -> BTreeMap<Arc<str>, StateDef> {
        let mut states = BTreeMap::new();
        for (name, item) in entries.unwrap_or_default() {
            let Some(mut fields) = item.fields() else { continue };
            states.insert(Arc::from(name.value.as_str()), self.parse_state(&mut fields, &name.value));
            fields.finish();
        }
        states
    }

    fn parse_state(&self, fields: &mut Fields<'_>, name: &str) -> StateDef {
        let endings =
            [("completed", Ending::Completed), ("cancelled", Ending::Cancelled), ("failed", Ending::Failed)];
        let call = read_names(fields, "call");
        self.refuse_flow(fields, &["set", "always", "on", "commit"]);
        self.parse_interrupts(fields, name);
        let mut state = StateDef {
            set: self.parse_assignments(fields.optional_entries("set")),
            always: fields.optional("always").map_or_default(|item| self.parse_transitions(&item)),
            on: spread_outcomes(self.parse_triggers(fields.optional_entries("on")), &call),
            call,
            timers: self.parse_timers(fields, name),
            hold: fields.optional_map("hold").and_then(|hold| self.parse_hold(hold)),
            waits_for: read_names(fields, "waits_for"),
            rests: false, // set once all states are parsed
            commit: fields.boolean("commit", false),
            // An invalid value counts as an end, or its absence would be reported as another mistake.
            end: fields
                .optional("end")
                .map(|end| end.choice(&endings).map_or(Ending::Completed, |end| end.value)),
            reopen: fields
                .optional_entries("reopen")
                .into_iter()
                .filter_map(|(event, state)| Some((event.value.into(), state.text()?.value.into())))
                .collect(),
            place: fields.item().place().clone(),
        };
        state.add_implied_choice();
        state
    }

    fn parse_triggers(&self, entries: NamedEntries<'_>) -> BTreeMap<Trigger, Vec<Transition>> {
        entries
            .into_iter()
            .map(|(name, item)| (self.parse_trigger(&name.value), self.parse_transitions(&item)))
            .collect()
    }

    /// Parses a trigger: a message type, `effect.ok` and the like, or a reserved word.
    fn parse_trigger(&self, text: &str) -> Trigger {
        if self.messages.contains(text) {
            return Trigger::Message(text.into());
        }
        let classes = [OutcomeClass::Ok, OutcomeClass::Failed, OutcomeClass::Dead, OutcomeClass::Cancelled];
        if let Some((effect, word)) = text.rsplit_once('.')
            && let Some(class) = classes.into_iter().find(|class| class.word() == word)
        {
            return Trigger::Effect(effect.into(), class);
        }
        match text {
            "settled" => Trigger::Settled,
            "compensated" => Trigger::Compensated,
            "retry" => Trigger::Retry,
            "in_sync" => Trigger::InSync,
            "out_of_sync" => Trigger::OutOfSync,
            message => Trigger::Message(message.into()),
        }
    }

    /// Parses one transition, or a list that is tried in order.
    fn parse_transitions(&self, item: &Item<'_>) -> Vec<Transition> {
        match item.node().as_list() {
            Some(_) => item
                .list()
                .unwrap_or_default()
                .iter()
                .filter_map(|item| self.parse_transition(item))
                .collect(),
            None => self.parse_transition(item).into_iter().collect(),
        }
    }

    fn parse_transition(&self, item: &Item<'_>) -> Option<Transition> {
        let mut fields = item.fields()?;
        let transition = self.read_transition(&mut fields);
        fields.finish();
        Some(transition)
    }

    fn read_transition(&self, fields: &mut Fields<'_>) -> Transition {
        Transition {
            when: fields.optional("when").and_then(|item| self.parse_guard(&item)),
            second_person: self.parse_second_person(fields),
            set: self.parse_assignments(fields.optional_entries("set")),
            call: read_names(fields, "call"),
            undo: self.parse_optional(fields, "undo"),
            to: fields.optional_text("to").map(|to| to.value.into()),
            except: read_names(fields, "except"),
            place: fields.item().place().clone(),
        }
    }

    /// Parses a guard; an invalid one never holds.
    fn parse_guard(&self, item: &Item<'_>) -> Option<Expr> {
        reading::compile_guard(item, &self.names).or_else(|| Expr::compile("false", &self.names).ok())
    }

    /// Parses the expression that names the requester, who may not approve. If it is invalid, nobody can approve.
    fn parse_second_person(&self, fields: &mut Fields<'_>) -> Option<Expr> {
        let item = fields.optional("second_person")?;
        reading::compile_expr(&item, &self.names).or_else(|| Expr::compile("null", &self.names).ok())
    }

    fn parse_hold(&self, mut fields: Fields<'_>) -> Option<Hold> {
        let reason = fields.require("reason").and_then(|item| reading::compile_expr(&item, &self.names));
        let missing = self.parse_optional(&mut fields, "missing");
        let owner = fields.optional_text("owner").map_or_default(|owner| owner.value.into());
        let owner_by = self.parse_optional(&mut fields, "owner_by");
        let cause = fields.optional("cause").and_then(|item| match item.node().as_text() {
            Some("reason") => reason.clone(),
            _ => reading::compile_expr(&item, &self.names),
        });
        let form = self.parse_form(&mut fields);
        let choices = self.parse_choices(&mut fields);
        fields.finish();
        Some(Hold { reason: reason?, missing, owner, owner_by, cause, form, choices })
    }

    fn parse_milestone(&self, fields: &mut Fields<'_>) -> Option<Milestone> {
        let place = fields.item().place().clone();
        let reached_in: Vec<Arc<str>> = read_names(fields, "reached_in");
        if reached_in.is_empty() {
            fields.item().refuse("nothing reaches the milestone", "write `reached_in: [STATE]`");
        }
        self.refuse_flow(fields, &["escalate"]);
        let escalate = read_names(fields, "escalate");
        let counts = fields.optional_text("counts").map(|title| title.value);
        let saves = fields.optional_text("saves").map(|title| title.value);
        let within = if escalate.is_empty() && counts.is_some() {
            fields.optional_duration("within")
        } else {
            Some(fields.duration("within")?)
        };
        if let Some(within) = within.as_ref().filter(|within| within.value.is_zero()) {
            let item = fields.item();
            within.refuse(
                item.reader(),
                "a milestone within no time is always missed",
                "write e.g. `within: 4h`",
            );
        }
        Some(Milestone {
            reached_in,
            within: within.map(|within| within.value),
            counts,
            saves,
            escalate,
            place,
        })
    }

    fn parse_assignments(&self, entries: NamedEntries<'_>) -> Assignments {
        let read = |(name, item): (Spanned<String>, Item<'_>)| {
            let mapping = reading::compile_mapping(&item, &self.names);
            let mapping = mapping.unwrap_or_else(|| Mapping::literal(Value::Null));
            let (name, entry) = reading::to_entry(&name.value, &item, mapping);
            (Arc::from(name), entry)
        };
        entries.into_iter().map(read).collect()
    }

    fn parse_optional(&self, fields: &mut Fields<'_>, key: &str) -> Option<Expr> {
        reading::compile_expr(&fields.optional(key)?, &self.names)
    }
}

/// Gives the transitions of `*.ok` and the like to each effect that a state calls, and that has none of its own for that outcome.
fn spread_outcomes(
    mut on: BTreeMap<Trigger, Vec<Transition>>,
    called: &[Arc<str>],
) -> BTreeMap<Trigger, Vec<Transition>> {
    let is_common = |trigger: &Trigger| matches!(trigger, Trigger::Effect(name, _) if &**name == "*");
    let common: Vec<_> = on.extract_if(.., |trigger, _| is_common(trigger) && !called.is_empty()).collect();
    for (trigger, transitions) in common {
        let Trigger::Effect(_, class) = trigger else { continue };
        for effect in called {
            on.entry(Trigger::Effect(effect.clone(), class)).or_insert_with(|| transitions.clone());
        }
    }
    on
}

/// Parses field declarations: `name: text`, or `name: {type: text, owner: crm, conflict: hold}`.
fn parse_fields(entries: NamedEntries<'_>) -> BTreeMap<String, Field> {
    entries.into_iter().map(|(name, item)| (name.value, parse_field(&item))).collect()
}

/// Returns the names of the fields that are declared as masked, or as shown.
fn list_masked(fields: &BTreeMap<String, Field>, mask: bool) -> impl Iterator<Item = &str> {
    fields.iter().filter(move |(_, field)| field.mask == Some(mask)).map(|(name, _)| name.as_str())
}

fn parse_field(item: &Item<'_>) -> Field {
    let place = item.place().clone();
    let plain = |kind: &DataType| Field {
        kind: kind.into(),
        declared: Some(kind).filter(|kind| is_exact(kind)).cloned(),
        ownership: None,
        merge: EditPolicy::Hold,
        mask: None,
        by_hand: None,
        search: false,
        search_by: Vec::new(),
        members: MemberRule::Separate,
        is_large: false,
        place: place.clone(),
    };
    if item.node().as_map().is_none() {
        return plain(&parse_type(item));
    }
    let Some(mut fields) = item.fields() else { return plain(&DataType::Any) };
    let kind = &fields.require("type").map_or_default(|item| parse_type(&item));
    let owner = fields.optional_text("owner");
    let (ownership, merge) = match owner {
        Some(owner) => (Some(parse_ownership(&owner.value, &mut fields)), EditPolicy::Hold),
        None => (None, EditPolicy::parse(&mut fields)),
    };
    let mut choice = |key| fields.optional(key).and_then(|item| item.boolean()).map(|found| found.value);
    let (mask, by_hand) = (choice("mask"), choice("by_hand"));
    let search = fields.boolean("search", false);
    let search_by = fields.texts("search_by").into_iter().map(|member| member.value).collect();
    let is_large = fields.boolean("large", false);
    let members = MemberRule::parse(&mut fields, kind);
    fields.finish();
    Field { ownership, merge, mask, by_hand, search, search_by, members, is_large, ..plain(kind) }
}

fn parse_ownership(owner: &str, fields: &mut Fields<'_>) -> Ownership {
    let policies = [ConflictPolicy::Reject, ConflictPolicy::Hold, ConflictPolicy::Accept]
        .map(|policy| (policy.word(), policy));
    let policy = fields.optional_choice("conflict", &policies);
    Ownership { owner: owner.into(), policy: policy.map_or(ConflictPolicy::Hold, |policy| policy.value) }
}

fn parse_type(item: &Item<'_>) -> DataType {
    item.reader().tables().definitions().parse_type(item)
}

/// Returns true if a type says more than its [`FieldKind`].
fn is_exact(kind: &DataType) -> bool {
    match kind {
        DataType::Date | DataType::Money | DataType::Price | DataType::Shape(_) => true,
        DataType::List(item) => **item != DataType::Any,
        DataType::Any | DataType::Text | DataType::Number | DataType::Bool | DataType::Map => false,
    }
}

/// If `connector` names a role, replaces it with the connector that fills the role, and returns the role.
fn resolve_role(effect: &Item<'_>, connector: &mut Arc<str>, operation: &str) -> Option<Box<CalledRole>> {
    let role = effect.reader().tables().definitions().roles.get(connector)?;
    let contract = role.find_operation(operation).cloned().unwrap_or_else(|(message, fix)| {
        effect.refuse(message, fix);
        RoleOperation { input: DataType::Any, returns: DataType::Any, is_optional: false, is_offered: true }
    });
    *connector = role.filler.as_ref().map_or(&role.name, |filler| &filler.value).clone();
    Some(Box::new(CalledRole { name: role.name.clone(), contract, leaving: role.leaving.clone() }))
}

fn read_names(fields: &mut Fields<'_>, key: &str) -> Vec<Arc<str>> {
    fields.texts(key).into_iter().map(|name| name.value.into()).collect()
}

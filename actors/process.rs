//! Process definitions, compiled once from `config/processes/*.yaml`.
//!
//! A process is data: its states, the transitions that messages, effect outcomes and timers trigger, the fields and effects of each
//! transition, and how each effect is undone. [`parse`] reads it, [`check`] reports mistakes, and [`decide`](crate::decide::decide)
//! executes it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use syncline_expr::Expr;
use syncline_expr::mapping::Mapping;
use syncline_expr::subscription::Subscription;
use syncline_model::class::ServiceClass;
use syncline_model::decision::Ending;
use syncline_model::definitions::{DataType, LeavingFields, RoleOperation};
use syncline_model::document::table::Tables;
use syncline_model::document::{Place, Spanned};
use syncline_model::entity::amount::AmountFields;
use syncline_model::entity::search::SearchFields;
use syncline_model::envelope::OutcomeClass;
use syncline_model::id::EntityId;
use syncline_model::ownership::{Ownership, root};
use syncline_model::people::People;
use syncline_model::value::mask::Mask;

use crate::process::close::CloseRules;
pub use syncline_model::builtin::letter::ENTITY;
pub use syncline_model::builtin::{BUILTIN, CONNECTION};
pub use syncline_model::people::Owner;

pub(crate) mod ahead;
pub mod check;
pub(crate) mod close;
mod dependency;
pub mod field_path;
pub mod form;
pub mod keys;
mod kind;
pub mod map;
mod masked_inputs;
pub mod matching;
pub mod migration;
pub mod page;
pub mod parse;
pub mod personal;
pub mod protected;
pub mod record;
mod rest;
pub mod result_form;
pub mod route;
pub(crate) mod rules;
mod version;

pub use dependency::Dependency;
use form::{FormField, HeadLine, HoldChoice, PageAction};
pub use kind::{FieldKind, TypeMismatch};
use matching::{MatchRules, index};
use protected::ProtectedFields;
pub use version::VersionMatch;

/// Variables that expressions of a process may use, besides the process's own name.
pub const NAMES: [&str; 8] = ["data", "result", "error", "step", "steps", "entity", "message", "now"];

/// A compiled process definition.
#[derive(Debug, Clone)]
pub struct Process {
    /// Its name. Also the kind of its entities, and their variable in expressions.
    pub name: Arc<str>,
    /// Another name for that variable, from `as`.
    pub alias: Option<Arc<str>>,
    /// Its version: 1, 2, … An instance keeps the version it began with.
    pub version: u32,
    /// A title for people.
    pub title: String,
    /// The team responsible for it.
    pub owner: Owner,
    /// Its urgency and importance.
    pub class: ServiceClass,
    /// The region in which all its entities are kept. Its expressions see and write ids without it.
    pub region: Option<Arc<str>>,
    /// The state in which an instance begins.
    pub initial: Arc<str>,
    /// The position of `initial` in the file.
    pub initial_place: Place,
    /// The fields of its entities, by name.
    pub fields: BTreeMap<String, Field>,
    /// The messages it accepts, by type.
    pub messages: BTreeMap<Arc<str>, MessageDef>,
    /// The effects it can emit, by name.
    pub effects: BTreeMap<Arc<str>, EffectDef>,
    /// Its states, by name.
    pub states: BTreeMap<Arc<str>, StateDef>,
    /// Transitions valid in every state that is not an end, except in the states they exclude. Tried after the state's own.
    pub anywhere: BTreeMap<Trigger, Vec<Transition>>,
    /// The typed rules that decide in place of transitions, if it names any.
    #[doc(hidden)]
    pub rules: Option<Arc<rules::BoundRules>>,
    /// Milestones with their time limits, by name.
    pub milestones: BTreeMap<Arc<str>, Milestone>,
    /// The milestone at which an instance is where the process wants it, for figures; `None`: its successful end.
    pub goal: Option<Spanned<String>>,
    /// The steps of its map, in order; empty if the file does not name them.
    pub usual_path: Vec<Spanned<String>>,
    /// True for master data: its entities never end, and subscribers receive their changes.
    pub is_master_data: bool,
    /// Condition for sending master data to subscribers; always true if absent.
    pub told_when: Option<Expr>,
    /// The limit on the changes that one system makes to this master data.
    pub brake: Option<record::BrakeRule>,
    /// The systems that receive changes of this master data, from their connectors' files.
    pub subscribers: Vec<Arc<Subscription>>,
    /// The rules by which records of other systems are recognized.
    pub matching: Option<Arc<MatchRules>>,
    /// The time between two comparisons of the linked ids with those that a system lists; `None` for never.
    pub compare_ids: Option<Duration>,
    /// True if any field has an owner. Saves a lookup for processes without owners.
    pub has_owners: bool,
    /// The masked fields.
    pub mask: Mask,
    /// Its personal data, if it declares any.
    pub personal: Option<personal::PersonalRules>,
    /// The fields with the amount at stake.
    pub amount: Option<AmountFields>,
    /// The values at the top of an entity's page.
    pub head: Vec<HeadLine>,
    /// The commands that an entity's page offers.
    pub actions: Vec<PageAction>,
    /// The rest of that page, if it is a business document.
    pub page: Option<page::PageDef>,
    /// Its part in the close of a month.
    pub close: Option<CloseRules>,
    /// The reason why its money is not part of the close.
    pub outside_close: Option<Spanned<String>>,
    /// The fields that people may not write by hand.
    pub protected: ProtectedFields,
    /// The people known to the integration (`people/`), for steps that need a second person.
    pub people: Arc<People>,
    /// The tables and definitions with which it was compiled.
    pub tables: Tables,
    /// The definitions that its own file has.
    pub own_definitions: BTreeSet<Dependency>,
    /// The text that the store keeps, so that instances can outlive the file. If it uses a function, with its definitions.
    pub text: Arc<str>,
    /// The position of the definition.
    pub place: Place,
}

impl Process {
    /// Returns the ownership rules of the field at a dotted path, if it has an owner.
    pub fn ownership(&self, path: &str) -> Option<&Ownership> {
        if !self.has_owners {
            return None;
        }
        self.fields.get(root(path))?.ownership.as_ref()
    }

    /// Returns the key of one of its entities as its expressions see it.
    pub fn show_key<'e>(&self, entity: &'e EntityId) -> &'e str {
        if self.region.is_some() { entity.local_key() } else { entity.key() }
    }

    /// Returns the fields by which people find its entities.
    pub fn search_fields(&self) -> SearchFields {
        let searched = self.fields.iter().filter(|(_, field)| field.search);
        let members = self.fields.iter().flat_map(|(name, field)| {
            field.search_by.iter().map(move |member| format!("{name}.{member}").into())
        });
        let fields = SearchFields::new(searched.map(|(name, _)| name.as_str().into()).chain(members));
        match &self.matching {
            Some(rules) => fields.with_derived(rules.clone()),
            None => fields,
        }
    }
}

/// A field of an entity.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Field {
    /// Its type.
    pub kind: FieldKind,
    /// Its exact type, if that says more than `kind`: a date, money, a shape, or a list of one type.
    pub declared: Option<DataType>,
    /// Its ownership rules, if a system owns it.
    pub ownership: Option<Ownership>,
    /// The treatment of two edits, if no system owns it.
    pub merge: record::EditPolicy,
    /// True if only the last characters are shown. `None`: shown, unless the name has the words of a masked one.
    pub mask: Option<bool>,
    /// True if a person may write it by hand. `None`: allowed unless a second person's approval depends on it.
    pub by_hand: Option<bool>,
    /// True if people find the entity by its value.
    pub search: bool,
    /// The paths of the members by which people find the entity.
    #[doc(hidden)]
    pub search_by: Vec<String>,
    /// For a map, how two systems' edits of its members are merged.
    pub members: record::MemberRule,
    /// True for a list whose changes are recorded as differences.
    pub is_large: bool,
    /// The position of the declaration.
    pub place: Place,
}

/// A message type that a process accepts.
#[derive(Debug, Clone)]
pub struct MessageDef {
    /// True for a command, false for an event.
    pub is_command: bool,
    /// True if it can start an entity.
    pub starts: bool,
    /// The type of its data, if it declares one.
    pub data: Option<DataType>,
    /// The business key, which marks a message as a duplicate even if its id differs.
    pub business_key: Option<Expr>,
    /// The revision at its source. Messages older than the newest known revision have no effect.
    pub revision: Option<Expr>,
    /// The treatment of a message for which the state has no transition.
    pub out_of_turn: OutOfTurn,
    /// Its position in the file.
    pub place: Place,
}

/// The treatment of a message for which the state has no transition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OutOfTurn {
    /// Keep it until a state accepts it.
    Defer,
    /// Likewise, and open an exception if the instance ends without it or has ended.
    Hold,
    /// Journal it without effect.
    Ignore,
    /// Reject it.
    Reject,
}

/// An effect that a process can emit.
#[derive(Debug, Clone)]
pub struct EffectDef {
    /// The connector to call.
    pub connector: Arc<str>,
    /// Its operation.
    pub operation: Arc<str>,
    /// Set when the entity itself provides connector and operation: the expressions for both. The two fields above are then empty and
    /// nothing can be checked in advance. Only used by built-in processes.
    pub by: Option<Box<(Expr, Expr)>>,
    /// Set if it calls a role. The connector is then the one that fills the role.
    pub role: Option<Box<CalledRole>>,
    /// The condition under which it is emitted; always if absent.
    pub when: Option<Expr>,
    /// A list: the effect is emitted once for each element, available as `item` in the input.
    pub each: Option<Expr>,
    /// The input of the operation.
    pub input: Mapping,
    /// Set for a message to another entity. The connector is then [`ENTITY`] and the operation the message's name.
    pub send: Option<Box<SendDef>>,
    /// Fields assigned when it succeeds, whatever the entity's state is then.
    pub keep: Vec<(Arc<str>, Mapping)>,
    /// The effect that undoes it.
    pub undo: Option<Arc<str>>,
    /// The treatment of a failure for which the state has no transition.
    pub failure: FailurePath,
    /// Its position in the file.
    pub place: Place,
}

/// The role that an effect calls.
#[derive(Debug, Clone)]
pub struct CalledRole {
    /// Its name.
    pub name: Arc<str>,
    /// The operation, as the role describes it.
    pub contract: RoleOperation,
    /// Set if its connector is central, so that only declared fields may be sent.
    pub leaving: Option<LeavingFields>,
}

/// A message to another entity.
#[derive(Debug, Clone)]
pub struct SendDef {
    /// The receiver.
    pub to: SendTarget,
    /// The message.
    pub message: LetterContent,
    /// Its position in the file.
    pub place: Place,
}

/// The receiver of a message.
#[derive(Debug, Clone)]
pub enum SendTarget {
    /// An entity of this kind; an expression provides its key. A key without a region stays in the sender's region.
    Key {
        /// The kind.
        process: Arc<str>,
        /// The key.
        key: Expr,
    },
    /// An entity whose full id an expression provides: `order/SO-1001`.
    Id(Expr),
}

impl SendDef {
    /// Returns the expressions in it.
    pub fn exprs(&self) -> impl Iterator<Item = &Expr> {
        let (SendTarget::Id(to) | SendTarget::Key { key: to, .. }) = &self.to;
        let forward = match &self.message {
            LetterContent::Named { .. } => None,
            LetterContent::Forward(message) => Some(message),
        };
        std::iter::once(to).chain(forward)
    }
}

/// The content of a message to another entity.
#[derive(Debug, Clone)]
pub enum LetterContent {
    /// A message of this type, with the effect's input as its data.
    Named {
        /// Its type.
        name: Arc<str>,
        /// True for a command, false for an event.
        is_command: bool,
    },
    /// A message provided by an expression: one received by this entity and forwarded.
    Forward(Expr),
}

/// The treatment of a failure for which the state has no transition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FailurePath {
    /// The default: every state that emits the effect must have a transition for its failure.
    Transition,
    /// Open an exception.
    Exception,
    /// Ignore it.
    Ignore,
}

/// A state.
#[derive(Debug, Clone)]
pub struct StateDef {
    /// Fields assigned on entry.
    pub set: Vec<(Arc<str>, Mapping)>,
    /// Effects emitted on entry.
    pub call: Vec<Arc<str>>,
    /// Transitions without a trigger, tried in order on entry; the first whose guard holds is taken.
    pub always: Vec<Transition>,
    /// Transitions by trigger, tried in order; the first whose guard holds is taken.
    pub on: BTreeMap<Trigger, Vec<Transition>>,
    /// Timers that run while the instance is in this state.
    pub timers: Vec<Timer>,
    /// Set if a person must act while the instance is in this state.
    pub hold: Option<Hold>,
    /// External messages for which an instance may wait here, as declared in the state.
    pub waits_for: Vec<Arc<str>>,
    /// True if an instance may stay here without waiting for anything but a message.
    pub rests: bool,
    /// True if entering the state makes all earlier steps final, so that no compensation undoes them.
    pub commit: bool,
    /// Set if the instance ends in this state.
    pub end: Option<Ending>,
    /// The events that reopen an instance which has ended here, each with the state that takes it.
    pub reopen: BTreeMap<Arc<str>, Arc<str>>,
    /// Its position in the file.
    pub place: Place,
}

/// The trigger of a transition.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Trigger {
    /// A command or an event of this type.
    Message(Arc<str>),
    /// An effect with this name ended with this outcome.
    Effect(Arc<str>, OutcomeClass),
    /// No effect is pending any more.
    Settled,
    /// The compensation is complete.
    Compensated,
    /// A person retries.
    Retry,
    /// All required subscribers have the newest state of the record.
    InSync,
    /// A required subscriber does not have the newest state.
    OutOfSync,
}

/// A transition to another state, or a reaction within the current one.
#[derive(Debug, Clone)]
pub struct Transition {
    /// The guard; always true if absent.
    pub when: Option<Expr>,
    /// Names a person; the sender must be somebody else.
    pub second_person: Option<Expr>,
    /// Fields assigned, in order.
    pub set: Vec<(Arc<str>, Mapping)>,
    /// Effects emitted.
    pub call: Vec<Arc<str>>,
    /// Set if the transition starts a compensation: an expression for the reason.
    pub undo: Option<Expr>,
    /// The target state. `None`: the instance stays, and its state is not entered again.
    pub to: Option<Arc<str>>,
    /// States in which the transition is not valid; only for `anywhere`.
    pub except: Vec<Arc<str>>,
    /// Its position in the file.
    pub place: Place,
}

/// A timer that runs while the instance is in a state.
#[derive(Debug, Clone)]
pub struct Timer {
    /// Its name: `<state>.<duration>`, `<state>.every.<duration>` or `<state>.at.<place in the list>`.
    pub name: Arc<str>,
    /// The due time.
    pub due: TimerDue,
    /// Transitions tried when it fires.
    pub then: Vec<Transition>,
    /// Its position in the file.
    pub place: Place,
}

/// The due time of a timer.
#[derive(Debug, Clone)]
pub enum TimerDue {
    /// Once, this long after entry.
    After(Duration),
    /// This long after entry, then repeatedly while the state lasts.
    Every(Duration),
    /// At a date or time computed on entry, minus an offset.
    At {
        /// The expression for the time; null while its data are missing.
        time: Expr,
        /// The offset before that time.
        before: Duration,
    },
}

impl TimerDue {
    /// Returns the YAML key of this kind of timer.
    pub fn word(&self) -> &'static str {
        match self {
            Self::After(_) => "after",
            Self::Every(_) => "every",
            Self::At { .. } => "at",
        }
    }
}

/// The reason why a state waits for a person.
#[derive(Debug, Clone)]
pub struct Hold {
    /// A sentence for the person, as an expression that gives text.
    pub reason: Expr,
    /// The missing data, as an expression.
    pub missing: Option<Expr>,
    /// The responsible team; the process's owner if empty.
    pub owner: Arc<str>,
    /// The responsible team as an expression, if it depends on the entity.
    pub owner_by: Option<Expr>,
    /// The cause, an expression that gives the same text for all holds with that cause. Without it, the reason without ids and numbers.
    pub cause: Option<Expr>,
    /// The inputs for data that the person may correct.
    pub form: Vec<FormField>,
    /// The choices: at least to try again, if the state has `retry`.
    pub choices: Vec<HoldChoice>,
}

/// A milestone: states to be reached within a time limit, counted from the start of the instance.
#[derive(Debug, Clone)]
pub struct Milestone {
    /// The states that reach it.
    pub reached_in: Vec<Arc<str>>,
    /// The time limit; `None` if the milestone is only measured.
    pub within: Option<Duration>,
    /// The title of the figure that counts the instances that reached it.
    pub counts: Option<String>,
    /// The title of the figure that counts the instances that reached it without manual work.
    pub saves: Option<String>,
    /// Effects emitted when it is missed.
    pub escalate: Vec<Arc<str>>,
    /// Its position in the file.
    pub place: Place,
}

/// All process definitions, including several versions of the same process.
#[derive(Debug, Clone, Default)]
pub struct Catalog {
    processes: BTreeMap<Arc<str>, BTreeMap<u32, Arc<Process>>>,
    /// Definitions that are no longer in any file but still have instances. They start no new ones.
    kept: BTreeMap<Arc<str>, BTreeMap<u32, Arc<Process>>>,
    /// Subscribers by kind of master data; they apply to all versions.
    subscribers: BTreeMap<Arc<str>, Vec<Arc<Subscription>>>,
    /// The known people; they apply to all versions.
    people: Arc<People>,
    /// The lookup tables that expressions use, also those of definitions that only the store has.
    pub tables: Tables,
}

impl Catalog {
    /// Completes an id with the region of its process.
    pub fn locate(&self, entity: EntityId) -> Option<EntityId> {
        let region = self.newest(entity.kind()).and_then(|process| process.region.clone());
        entity.within(region.as_deref()).ok()
    }

    /// Adds a definition. If the same name and version exists, keeps and returns the existing one.
    pub fn add(&mut self, mut process: Process) -> Option<Arc<Process>> {
        let versions = self.processes.entry(process.name.clone()).or_default();
        if let Some(there) = versions.get(&process.version) {
            return Some(there.clone());
        }
        process.subscribers = self.subscribers.get(&process.name).cloned().unwrap_or_default();
        process.people = self.people.clone();
        let name = process.name.clone();
        versions.insert(process.version, Arc::new(process));
        self.share_safeguards(&name);
        None
    }

    /// Adds a definition for its running instances. New ones start under it only if no other definition has its name.
    pub fn add_retired(&mut self, mut process: Process) {
        process.subscribers = self.subscribers.get(&process.name).cloned().unwrap_or_default();
        process.people = self.people.clone();
        if self.version(&process.name, process.version).is_none() {
            let versions = self.kept.entry(process.name.clone()).or_default();
            let name = process.name.clone();
            versions.insert(process.version, Arc::new(process));
            self.share_safeguards(&name);
        }
    }

    /// Gives all versions of master data the brake and the rules for matching of the newest: a record never ends, and so keeps its version.
    fn share_safeguards(&mut self, name: &str) {
        let Some(newest) = self.newest(name).filter(|newest| newest.is_master_data).cloned() else { return };
        let versions = [self.processes.get_mut(name), self.kept.get_mut(name)];
        let all = versions.into_iter().flatten().flat_map(BTreeMap::values_mut);
        for process in all.filter(|process| process.version != newest.version) {
            let process = Arc::make_mut(process);
            process.brake.clone_from(&newest.brake);
            process.matching.clone_from(&newest.matching);
        }
    }

    /// Subscribes a system to the changes of all master data of a kind.
    pub fn subscribe(&mut self, kind: &str, subscription: &Arc<Subscription>) {
        self.subscribers.entry(kind.into()).or_default().push(subscription.clone());
        let versions = [self.processes.get_mut(kind), self.kept.get_mut(kind)];
        for process in versions.into_iter().flatten().flat_map(BTreeMap::values_mut) {
            Arc::make_mut(process).subscribers.push(subscription.clone());
        }
    }

    /// Replaces the subscription of a system to master data of a kind.
    pub fn resubscribe(&mut self, kind: &str, subscription: &Arc<Subscription>) {
        let versions = [self.processes.get_mut(kind), self.kept.get_mut(kind)];
        let processes = versions.into_iter().flatten().flat_map(BTreeMap::values_mut);
        let lists = processes.map(|process| &mut Arc::make_mut(process).subscribers);
        for known in lists.chain(self.subscribers.get_mut(kind)).flatten() {
            if known.system == subscription.system {
                known.clone_from(subscription);
            }
        }
    }

    /// Sets the known people in every definition.
    pub fn set_people(&mut self, people: People) {
        self.people = Arc::new(people);
        for process in
            self.processes.values_mut().chain(self.kept.values_mut()).flat_map(BTreeMap::values_mut)
        {
            Arc::make_mut(process).people = self.people.clone();
        }
    }

    /// Returns the known people.
    pub fn people(&self) -> &People {
        &self.people
    }

    /// Returns the names of all processes, including those no longer in any file.
    pub fn names(&self) -> BTreeSet<&str> {
        self.processes.keys().chain(self.kept.keys()).map(|name| &**name).collect()
    }

    /// Returns the version with which new instances begin.
    pub fn newest(&self, name: &str) -> Option<&Arc<Process>> {
        self.processes.get(name).or_else(|| self.kept.get(name))?.values().next_back()
    }

    /// Returns one version of a process.
    pub fn version(&self, name: &str, version: u32) -> Option<&Arc<Process>> {
        let current = self.processes.get(name).and_then(|versions| versions.get(&version));
        current.or_else(|| self.kept.get(name)?.get(&version))
    }

    /// Returns the definition for an instance of `version`; the newest for an instance that has not begun (0).
    pub fn find_governing(&self, name: &str, version: u32) -> Option<&Arc<Process>> {
        if version == 0 { self.newest(name) } else { self.version(name, version) }
    }

    /// Returns the fields by which people find the entities of a process, whatever version an entity has: those of the newest one.
    pub fn search_fields(&self, name: &str) -> SearchFields {
        if name == syncline_model::builtin::letter::XREF && self.has_matching() {
            return SearchFields::default().with_derived(Arc::new(index::WaitingTexts));
        }
        self.newest(name).map_or_default(|process| process.search_fields())
    }

    /// Returns true if any process has `match` rules.
    pub fn has_matching(&self) -> bool {
        self.iter().any(|process| process.matching.is_some())
    }

    /// Returns the masked names of all processes together, because data passed between processes keeps its names.
    pub fn mask(&self) -> Mask {
        self.iter().fold(Mask::default(), |all, process| all.union(&process.mask))
    }

    /// Returns every definition that is in a file, by name and version.
    pub fn iter(&self) -> impl Iterator<Item = &Arc<Process>> {
        self.processes.values().flat_map(BTreeMap::values)
    }
}

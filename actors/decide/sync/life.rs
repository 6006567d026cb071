//! The links of a record to its systems, and its deletion: what happens when a system has lost its copy, has two, or has the wrong one.

use std::sync::{Arc, LazyLock};

use syncline_expr::mapping::Mapping;
use syncline_expr::subscription::{DeletionPolicy, IDS, Subscription};
use syncline_expr::{Expr, Names};
use syncline_model::builtin::letter::XREF;
use syncline_model::decision::{Change, Exception, ExceptionClass, Rejection};
use syncline_model::document::Reader;
use syncline_model::ownership::SyncStatus;
use syncline_model::value::Value;

use super::super::Draft;
use super::conflict::read_detail;
use super::likeness::is_same;
use super::paths::{Paths, join, look_up};
use super::{build_letter, read_id};
use crate::process::form::{ChoiceAction, HoldChoice};
use crate::process::record::{DELETE, LINK, LINKED, RECREATE, TO_SPLIT, UNLINK};
use crate::process::{FieldKind, Hold};

/// The field that a deletion sets for systems that cannot delete.
pub(super) const ARCHIVED: &str = "archived";

/// The name of the memory about the record as a whole.
const LIFE: &str = "the record";

/// The name of the memory that lists the systems in which the record may be created.
const ADMITTED: &str = "the systems";

/// The kind of the exception about a record that a system has deleted.
pub(super) const GONE: &str = "deleted";

/// The kind of the exception about a second record in a system.
pub(super) const TWIN: &str = "twin";

/// The facts about a record as a whole.
#[derive(Debug, Clone, Default)]
pub(in crate::decide) struct RecordLife {
    /// True if it is deleted, or archived, in every system.
    pub(super) is_deleted: bool,
    /// True if the deletion has set [`ARCHIVED`].
    pub(super) is_archived_by_deletion: bool,
    /// The key of the survivor, if it is merged into another record.
    pub(in crate::decide) merged_into: Option<String>,
    /// The ids that it has handed over to the survivor; null until then.
    pub(super) handed_over: Value,
}

/// Returns true if a system's record is neither archived nor merged.
pub(super) fn is_in_use(record: &Value) -> bool {
    record.get(ARCHIVED) != Some(&Value::Bool(true)) && read_id(record.get("merged_into")).is_none()
}

/// Returns the choices of an exception about a deleted record or a twin.
pub(in crate::decide) fn find_question(exception: &Exception) -> Option<&'static Hold> {
    static QUESTIONS: LazyLock<[(&str, Hold); 2]> = LazyLock::new(|| {
        let gone =
            [("Delete it everywhere", DELETE), ("Create it again", RECREATE), ("Leave it out there", UNLINK)];
        let twin = [("Merge the two", LINK), ("Keep them apart", UNLINK)];
        [(GONE, build_question(GONE, &gone)), (TWIN, build_question(TWIN, &twin))]
    });
    let kind = read_detail(exception, "kind").filter(|_| exception.class == ExceptionClass::Conflict)?;
    QUESTIONS.iter().find(|(known, _)| *known == kind).map(|(_, hold)| hold)
}

fn build_question(kind: &str, choices: &[(&str, &str)]) -> Hold {
    let place = Reader::default().read("the program", "{}").expect("it is YAML").place;
    let choice = |(name, command): &(&str, &str)| HoldChoice {
        name: (*name).into(),
        label: String::new(),
        when: None,
        act: ChoiceAction::Command {
            name: (*command).into(),
            input: Mapping::literal(Value::map([("about", Value::from(kind))])),
        },
        asks: Vec::new(),
        confirm: None,
        is_implied: false,
        place: place.clone(),
    };
    Hold {
        reason: Expr::compile("''", &Names::new([IDS])).expect("it is an expression"),
        missing: None,
        owner: "".into(),
        owner_by: None,
        cause: None,
        form: Vec::new(),
        choices: choices.iter().map(choice).collect(),
    }
}

impl Draft<'_> {
    pub(in crate::decide) fn load_life(&self) -> RecordLife {
        let Some(stored) = self.recall(LIFE) else { return RecordLife::default() };
        RecordLife {
            is_deleted: stored.get("deleted") == Some(&Value::Bool(true)),
            is_archived_by_deletion: stored.get(ARCHIVED) == Some(&Value::Bool(true)),
            merged_into: read_id(stored.get("merged_into")),
            handed_over: look_up(stored, IDS),
        }
    }

    /// Stores the facts, and shows them in the fields `deleted` and `merged_into` if the process has those.
    pub(super) fn store_life(&mut self, life: &RecordLife) {
        let merged_into = life.merged_into.clone().map_or(Value::Null, Value::from);
        let stored = [
            ("deleted", Value::Bool(life.is_deleted)),
            (ARCHIVED, Value::Bool(life.is_archived_by_deletion)),
            ("merged_into", merged_into.clone()),
            (IDS, life.handed_over.clone()),
        ];
        self.remember(LIFE, Value::map(stored));
        if life.is_deleted || self.state.field("deleted").is_some() {
            self.show_fact("deleted", FieldKind::Bool, Value::Bool(life.is_deleted));
        }
        self.show_fact("merged_into", FieldKind::Text, merged_into);
    }

    /// Writes a field if the process declares it with this type. Returns true if that changed it.
    fn show_fact(&mut self, field: &str, kind: FieldKind, value: Value) -> bool {
        let is_declared = self.process.fields.get(field).is_some_and(|def| def.kind == kind);
        let is_changed = is_declared && !is_same(&look_up(&self.state.fields, field), &value);
        if is_changed {
            self.overwrite(field, value);
        }
        is_changed
    }

    /// Writes a value in the name of the current writer, whoever owns its field.
    pub(super) fn overwrite(&mut self, path: &str, value: Value) {
        let owned =
            self.state.origins.as_ref().and_then(|origins| origins.of(path)).is_some_and(|known| known.owned);
        self.change(Change::Written { field: path.into(), value, by: self.system(), revision: None, owned });
    }

    /// Notes the systems that may be given a new record: those that subscribe when it begins, or when a first sync links it.
    pub(in crate::decide) fn admit_subscribers(&mut self) {
        let begins = || self.changes.iter().any(|change| matches!(change, Change::Began { .. }));
        if self.process.matching.is_some() && (self.envelope.body.name() == LINKED || begins()) {
            let listed = self.process.subscribers.iter().filter(|known| known.list.is_some());
            self.remember(
                ADMITTED,
                listed.map(|known| Value::from(&*known.system)).collect::<Vec<_>>().into(),
            );
        }
    }

    /// Returns true if a system that has never got the record is not to get it: it is left out, or it was added later and may have the
    /// record already, which only a first sync finds out.
    pub(in crate::decide) fn is_excused(&self, subscription: &Subscription) -> bool {
        let system = &subscription.system;
        if self.recall(system).is_some() {
            return self.load_replica(system).is_left_out;
        }
        let admitted = self.recall(ADMITTED).and_then(Value::as_list).unwrap_or_default();
        self.process.matching.is_some()
            && subscription.list.is_some()
            && self.sync_status(system).is_none()
            && self.find_id(system).is_none()
            && !admitted.contains(&Value::from(&**system))
    }

    /// Returns the record's id in a system.
    pub(in crate::decide) fn find_id(&self, system: &str) -> Option<&Value> {
        self.state.fields.get(IDS)?.get(system).filter(|id| !id.is_blank())
    }

    pub(super) fn set_id(&mut self, system: &str, id: Value) {
        self.change(Change::Assigned { field: format!("{IDS}.{system}").into(), value: id });
        // The cross-reference may have had this id before, and lead elsewhere by now.
        for system in [system.to_owned(), format!("{XREF}:{system}")] {
            if let Some(known) = self.sync_status(&system).filter(|known| known.stand == SyncStatus::InSync) {
                self.change(Change::Synced {
                    system: system.into(),
                    stand: SyncStatus::Stale,
                    digest: known.digest,
                });
            }
        }
    }

    /// Takes the answer to a reading: the system's record, or null.
    pub(super) fn take_reading(
        &mut self,
        subscription: &Subscription,
        record: &Value,
    ) -> Result<(), Rejection> {
        let system = &subscription.system;
        if record.is_null() {
            self.take_gone(subscription);
            return Ok(());
        }
        if record
            .get("merged_into")
            .is_some_and(|id| read_id(Some(id)) != read_id(self.find_id(system)) && !id.is_blank())
        {
            return self.follow_merge(system, record);
        }
        let mut report = self.begin_reading(system);
        report.replica.is_gone = false;
        self.close_questions(GONE, Some(system), "the system has it again");
        self.merge_record(report, record)
    }

    /// Responds to a record that a system no longer has.
    pub(super) fn take_gone(&mut self, subscription: &Subscription) {
        let system = &subscription.system;
        let mut replica = self.load_replica(system);
        if replica.is_gone {
            return;
        }
        (replica.is_gone, replica.refusals) = (true, 0);
        self.store_replica(system, &replica);
        self.writer = system.clone();
        let is_automatic = matches!(subscription.deleted, DeletionPolicy::Follow | DeletionPolicy::Recreate);
        if is_automatic && self.process.brake.is_some() && !self.load_life().is_deleted {
            self.hold_deletion(system);
        } else {
            self.follow_deletion(subscription);
        }
    }

    /// Does what a subscription says about a record that its system has deleted.
    pub(super) fn follow_deletion(&mut self, subscription: &Subscription) {
        let system = &subscription.system;
        let replica = self.load_replica(system);
        let has_news = || {
            let fields = super::paths::split_all(self.process, &self.state.fields);
            let mut sent =
                fields.iter().filter(|(path, _)| subscription.is_sent(path) && !path.starts_with(IDS));
            sent.any(|(path, value)| !is_same(value, &replica.find_agreed(path)))
        };
        match subscription.deleted {
            _ if self.load_life().is_deleted => {}
            // It was never found there: `read` may be wrong, and then every record would be deleted, or created again without end.
            _ if replica.is_unread => self.ask_unless_deleted(system),
            DeletionPolicy::Follow if !has_news() && self.list_questions_and_conflicts().is_empty() => {
                self.delete_everywhere();
            }
            DeletionPolicy::Ask | DeletionPolicy::Follow => self.ask_unless_deleted(system),
            DeletionPolicy::Recreate => self.forget_link(system, false),
            DeletionPolicy::Unlink => self.forget_link(system, true),
        }
    }

    fn list_questions_and_conflicts(&self) -> Vec<&Exception> {
        self.state.exceptions.values().filter(|open| open.class == ExceptionClass::Conflict).collect()
    }

    /// Returns the open exceptions of one kind, each with its system.
    pub(super) fn list_questions(&self, kind: &str) -> Vec<(Arc<str>, Exception)> {
        let open = self
            .list_questions_and_conflicts()
            .into_iter()
            .filter(|open| read_detail(open, "kind") == Some(kind));
        open.filter_map(|open| Some((read_detail(open, "system")?.into(), open.clone()))).collect()
    }

    pub(super) fn close_questions(&mut self, kind: &str, system: Option<&str>, reason: &str) {
        for (_, open) in self
            .list_questions(kind)
            .into_iter()
            .filter(|(of, _)| system.is_none_or(|system| **of == *system))
        {
            self.close_exceptions(|known| known.number == open.number, reason);
        }
    }

    /// Asks a person what is to become of a record that a system no longer has, unless it is deleted everywhere.
    pub(super) fn ask_unless_deleted(&mut self, system: &str) {
        if self.load_life().is_deleted || self.list_questions(GONE).iter().any(|(of, _)| **of == *system) {
            return;
        }
        let id = self.find_id(system).cloned().unwrap_or_default();
        let summary = format!(
            "this {} was deleted in {system}, where its id was {}",
            self.process.name,
            id.to_plain_text()
        );
        self.open_question(GONE, system, summary, ("id", id));
    }

    /// Asks a person about a second record that a system has for this one.
    pub(super) fn ask_about_twin(&mut self, system: &str, record: &Value) {
        let id = read_id(record.get("id")).unwrap_or_default();
        let is_open = |(of, open): &(Arc<str>, Exception)| {
            **of == *system && read_id(open.detail.path("record.id")).as_ref() == Some(&id)
        };
        if !self.list_questions(TWIN).iter().any(is_open) {
            let own = read_id(self.find_id(system)).unwrap_or_default();
            let summary =
                format!("{system} has a second record for this {}: {id} beside {own}", self.process.name);
            self.open_question(TWIN, system, summary, ("record", record.clone()));
        }
    }

    fn open_question(&mut self, kind: &str, system: &str, summary: String, about: (&str, Value)) {
        let detail = Value::map([("kind", Value::from(kind)), ("system", Value::from(system)), about]);
        self.open_exception(&format!("{kind} {system}"), ExceptionClass::Conflict, None, summary, detail, "");
    }

    /// Deletes the record in each system that can, and archives it in the others.
    pub(super) fn delete_everywhere(&mut self) {
        let mut life = self.load_life();
        life.is_deleted = true;
        life.is_archived_by_deletion |= self.show_fact(ARCHIVED, FieldKind::Bool, Value::Bool(true));
        self.store_life(&life);
        self.close_questions(GONE, None, "it is deleted everywhere");
    }

    /// Stops a deletion that would destroy an edit which `system` has just shown.
    pub(super) fn stop_deletion(&mut self, system: &str) {
        let life = self.load_life();
        let deletes = self.process.find_subscription(system).is_some_and(|known| known.delete.is_some());
        if life.is_deleted && deletes && !self.load_replica(system).is_undeletable {
            self.end_deletion(life);
        }
    }

    /// Ends the deletion of a record that somebody has taken out of the archive.
    pub(in crate::decide) fn review_deletion(&mut self) {
        let life = self.load_life();
        if life.is_deleted && self.state.field(ARCHIVED) == Some(&Value::Bool(false)) {
            self.end_deletion(life);
        }
    }

    /// Asks about each system that no longer has the record.
    pub(super) fn ask_about_gone(&mut self) {
        for subscription in &self.process.subscribers {
            if self.load_replica(&subscription.system).is_gone {
                self.ask_unless_deleted(&subscription.system);
            }
        }
    }

    pub(super) fn end_deletion(&mut self, life: RecordLife) {
        if life.is_archived_by_deletion {
            self.show_fact(ARCHIVED, FieldKind::Bool, Value::Bool(false));
        }
        self.store_life(&RecordLife { is_deleted: false, is_archived_by_deletion: false, ..life });
        self.ask_about_gone();
    }

    /// Forgets a system's record. The system then gets a new one, unless it `is_left_out`.
    pub(super) fn forget_link(&mut self, system: &str, is_left_out: bool) {
        let mut replica = self.load_replica(system);
        replica.reset(self.find_id(system));
        replica.is_left_out = is_left_out;
        self.store_replica(system, &replica);
        self.set_id(system, Value::Null);
        self.close_questions(GONE, Some(system), "the link has ended");
        let is_about = |open: &Exception| {
            open.class == ExceptionClass::Conflict && read_detail(open, "by") == Some(system)
        };
        self.close_exceptions(is_about, "the link has ended");
    }

    /// Takes a wrong link apart. The system's record becomes an entity of its own, and both get back what the link has overwritten.
    /// A system that has no record is left out from now on.
    pub(super) fn unlink(&mut self, system: &str) -> Result<(), Rejection> {
        let replica = self.load_replica(system);
        if let Some(id) = self.find_id(system).filter(|_| !replica.is_gone).cloned() {
            let (theirs, ours) = &replica.at_link;
            let mut original = Paths::new();
            for (path, (theirs, ours)) in
                theirs.iter().filter_map(|(path, value)| Some((path, (value, ours.get(path)?))))
            {
                if is_same(&replica.find_agreed(path), ours) {
                    original.insert(path.clone(), theirs.clone());
                }
                if is_same(&look_up(&self.state.fields, path), theirs) {
                    self.overwrite(path, ours.clone());
                }
            }
            let held = replica.agreed.keys().map(|path| (path.clone(), replica.find_held(path)));
            let mut record = join(&held.collect());
            record.set_path("id", id);
            self.split_off(system, record, original)?;
            self.forget_link(system, false);
        } else {
            self.forget_link(system, true);
        }
        Ok(())
    }

    /// Makes a system's record an entity of its own, with `values` in place of its present ones.
    pub(super) fn split_off(&mut self, system: &str, record: Value, values: Paths) -> Result<(), Rejection> {
        let own = self.envelope.subject.key();
        let to = self.name_record(&format!("{own}-{}-{}", self.seq, self.effects))?;
        let data = [
            ("records", Value::map([(system, record)])),
            ("values", Value::Map(Arc::new(values))),
            ("from", Value::from(own)),
        ];
        self.send_letter(TO_SPLIT, &build_letter(to, LINKED, Value::map(data)));
        Ok(())
    }
}

//! The test kit of a subscription. It makes the calls that a sync makes, and reads the system's copy after each write.

use std::sync::Arc;

use syncline_actors::decide::is_cut_echo_of;
use syncline_connector::contract::ConnectorDef;
use syncline_connector::step_run::{StepCall, StepFailure};
use syncline_connector::trial::{TrialError, TrialSession, VerifiedStep};
use syncline_expr::Scope;
use syncline_expr::subscription::{CHANGED, REVISION, Subscription};
use syncline_model::definitions::DataType;
use syncline_model::document::Reader;
use syncline_model::value::Value;

use super::{EXTRA, SubscriberRole, build_copy_type};
use crate::Integration;

/// Maximum number of pages in which the test record is looked for.
const PAGES_MAX: usize = 2000;

/// The test kit of one connector's subscription.
#[derive(Debug)]
pub struct SubscriberKit<'i> {
    /// The name of its role.
    pub role: String,
    /// The records `created` and `changed`. In their texts, `{run}` stands for the name of the run.
    pub sample: Value,
    kind: &'i str,
    contract: &'i ConnectorDef,
    subscription: &'i Subscription,
    copy: DataType,
    emptied: Vec<String>,
    may_fail: Vec<String>,
}

/// The reason why a run ends early.
enum KitStop {
    Failed(StepFailure),
    Unreachable(TrialError),
}

impl From<TrialError> for KitStop {
    fn from(error: TrialError) -> Self {
        Self::Unreachable(error)
    }
}

impl<'i> SubscriberKit<'i> {
    /// Returns a kit for each subscription of a connector whose role has one.
    pub fn list(integration: &'i Integration, contract: &'i ConnectorDef) -> Vec<Self> {
        let reader = Reader::with_tables(integration.tables.clone());
        let roles = SubscriberRole::read_all(&integration.expanded, &str::to_owned, &reader);
        let build = |role: &SubscriberRole| {
            let (kind, subscription) = contract.subscribes.get_key_value(role.process.value.as_str())?;
            let (samples, copy) =
                (role.kit.as_ref()?, build_copy_type(integration.catalog.newest(kind)?, &roles));
            let mut sample = Value::map([
                ("created", samples.created.value.clone()),
                ("changed", samples.changed.value.clone()),
            ]);
            add_extra_samples(&mut sample, &copy);
            let [emptied, may_fail] = [&samples.emptied, &samples.may_fail]
                .map(|names| names.iter().map(|name| name.value.clone()).collect());
            Some(Self {
                role: role.name.clone(),
                sample,
                kind,
                contract,
                subscription,
                copy,
                emptied,
                may_fail,
            })
        };
        roles.iter().filter_map(build).collect()
    }

    /// Returns the fields of the sample that the subscription does not send.
    pub fn list_unsent(&self) -> Vec<String> {
        let record = look_up(&self.sample, "created");
        let sent = [&record, &look_up(&self.sample, "changed")].map(|one| self.list_sent(one, "")).concat();
        let is_unsent = |field: &&str| !sent.iter().any(|path| path.split('.').next() == Some(field));
        let fields = record.as_map().into_iter().flatten().map(|(name, _)| name.as_str());
        fields.filter(is_unsent).map(str::to_owned).collect()
    }

    /// Creates a record, changes each field by itself, empties some, finds it in the list, and deletes or archives it. `sample` is
    /// [`Self::sample`] with the text `run`. `see` is told of each step that has passed. Returns the failure that ended the run, if one did.
    ///
    /// # Errors
    /// If a setting is missing, or the system does not answer.
    pub async fn run<L: Fn(&str) -> Option<String>>(
        &self,
        session: &mut TrialSession<'_, L>,
        sample: &Value,
        mut see: impl FnMut(VerifiedStep),
    ) -> Result<Option<StepFailure>, TrialError> {
        let key = look_up(sample, "run").to_plain_text().to_lowercase();
        let [record, other] = ["created", "changed"].map(|name| fill_in(&look_up(sample, name), &key));
        let (id, seen, step) = (Value::Null, Value::Null, "create".to_owned());
        let mut run = KitRun { kit: self, session, key, record, other, id, seen, step };
        match run.take_steps(&mut see).await {
            Ok(()) => Ok(None),
            Err(KitStop::Failed(failure)) => Ok(Some(failure)),
            Err(KitStop::Unreachable(error)) => Err(error),
        }
    }

    /// Returns the input that the subscription makes of a record.
    fn map(&self, record: &Value, key: &str) -> Result<Value, String> {
        let entity = Value::map(
            [("kind", self.kind), ("key", key), ("status", "ready")]
                .map(|(name, text)| (name, Value::from(text))),
        );
        let scope = Scope::new().with(self.kind, record).with("entity", &entity);
        self.subscription.input.eval(&scope).map_err(|error| format!("with: {error}"))
    }

    /// Returns the paths of the values of a record on which that input depends.
    fn list_sent(&self, record: &Value, key: &str) -> Vec<String> {
        let (whole, mut paths) = (self.map(record, key), Vec::new());
        for (field, value) in record.as_map().into_iter().flatten() {
            match value.as_map() {
                Some(members) => paths.extend(members.keys().map(|member| format!("{field}.{member}"))),
                None => paths.push(field.to_string()),
            }
        }
        paths.retain(|path| self.map(&replace(record, path, Value::Null), key) != whole);
        paths
    }
}

/// One run of a kit.
struct KitRun<'r, 's, L> {
    kit: &'r SubscriberKit<'r>,
    session: &'r mut TrialSession<'s, L>,
    key: String,
    /// The values that the system must have.
    record: Value,
    /// For each field, a value that it must not have.
    other: Value,
    id: Value,
    /// The copy as it was last read.
    seen: Value,
    step: String,
}

impl<L: Fn(&str) -> Option<String>> KitRun<'_, '_, L> {
    async fn take_steps(&mut self, see: &mut impl FnMut(VerifiedStep)) -> Result<(), KitStop> {
        let kit = self.kit;
        let Some(read) = &kit.subscription.read else {
            return Err(
                self.fail("the subscription has no `read`", "Add it, so that a write can be read back")
            );
        };
        see(self.create().await?);
        "read".clone_into(&mut self.step);
        self.read_back().await?;
        see(self.describe(read));
        for (field, value) in self.other.clone().as_map().into_iter().flatten() {
            self.step = format!("change {field}");
            if self.write(field, value.clone()).await? {
                see(self.describe(&kit.subscription.operation));
            }
        }
        for field in &kit.emptied {
            self.step = format!("empty {field}");
            let is_map = look_up(&self.record, field).as_map().is_some();
            if self.write(field, if is_map { Value::Map(Arc::default()) } else { Value::Null }).await? {
                see(self.describe(&kit.subscription.operation));
            }
        }
        if let Some(list) = &kit.subscription.list {
            "list".clone_into(&mut self.step);
            self.find_in_list(list).await?;
            see(self.describe(list));
        }
        if let Some(operation) = self.remove(read).await? {
            see(self.describe(&operation));
        }
        Ok(())
    }

    async fn create(&mut self) -> Result<VerifiedStep, KitStop> {
        let subscription = self.kit.subscription;
        let (operation, mut input) = (subscription.operation(false), self.map(&self.record)?);
        if *operation == subscription.operation {
            let all = list_differing(&Value::Null, &input, true);
            self.add_conditions(&mut input, &all);
        }
        input.set_path("id", Value::Null);
        let call = self.build_call(operation, input);
        let (answer, step) = self.session.run_disturbed(&call).await?;
        let result = answer.map_err(|reason| self.fail(reason, ""))?;
        let id = subscription.id.as_ref().map(|id| id.eval(&Scope::new().with("result", &result)));
        self.id = id.transpose().map_err(|error| self.fail(format!("id: {error}"), ""))?.unwrap_or_default();
        if self.id.is_null() || self.id.as_text() == Some("") {
            return Err(self.fail("`id` gives no id", "Correct `id`, or the operation's `result`"));
        }
        Ok(step)
    }

    /// Changes one field, and checks the whole copy. Returns false if that changes nothing in this system, or may be refused and is.
    async fn write(&mut self, field: &str, value: Value) -> Result<bool, KitStop> {
        let may_fail = value.is_null() && self.kit.may_fail.iter().any(|name| name == field);
        let next = replace(&self.record, field, value);
        let wanted = self.map(&next)?;
        let changed = list_differing(&self.map(&self.record)?, &wanted, false);
        if changed.is_empty() {
            return Ok(false);
        }
        // The other members are out of date, as they are if somebody has just edited those fields.
        let others = self.other.as_map().into_iter().flatten().filter(|(name, _)| *name != field);
        let stale = others.fold(next.clone(), |all, (name, value)| replace(&all, name, value.clone()));
        let mut input = self.map(&stale)?;
        for name in &changed {
            input.set_path(name, look_up(&wanted, name));
        }
        self.add_conditions(&mut input, &changed);
        input.set_path("id", self.id.clone());
        let call = self.build_call(&self.kit.subscription.operation, input);
        match self.session.run(&call).await? {
            Err(_) if may_fail => return Ok(false),
            answer => answer.map_err(|reason| self.fail(reason, ""))?,
        };
        let before = std::mem::replace(&mut self.record, next);
        if self.other.get(field).is_some() {
            self.other.set_path(field, look_up(&before, field));
        }
        self.read_back().await?;
        for path in self.kit.list_sent(&before, &self.key) {
            self.compare(&self.seen, &path)?;
        }
        Ok(true)
    }

    async fn read_back(&mut self) -> Result<(), KitStop> {
        let Some(read) = &self.kit.subscription.read else { return Ok(()) };
        self.seen = look_up(&self.call_by_id(read).await?, "record");
        self.check_copy(&self.seen)
    }

    /// Checks that a copy fits its type, and has each value that was sent.
    fn check_copy(&self, copy: &Value) -> Result<(), KitStop> {
        if copy.as_map().is_none() {
            return Err(self.fail(format!("reading the id {} gives no `record`", self.id), ""));
        }
        if let Err(misfit) = self.kit.copy.fit(&drop_empty_texts(copy)) {
            return Err(self.fail(format!("the copy does not fit its type: {misfit}"), ""));
        }
        if !self.has_id(copy) {
            return Err(self.fail(format!("the copy of {} has the id {}", self.id, look_up(copy, "id")), ""));
        }
        self.kit.list_sent(&self.record, &self.key).iter().try_for_each(|path| self.compare(copy, path))
    }

    fn compare(&self, copy: &Value, path: &str) -> Result<(), KitStop> {
        let parts: Vec<String> = ["copy"].into_iter().chain(path.split('.')).map(str::to_owned).collect();
        if !Scope::new().with("copy", copy).mentions(&parts) {
            let reason = format!("`{path}` is written, and the copy does not have it");
            return Err(self.fail(reason, "Return it, as null if it is empty: an absent member says nothing"));
        }
        let convert = |value: Value| {
            let kind = self.kit.copy.find_part(&parts[1..]).ok();
            kind.and_then(|kind| kind.fit(&value).ok()).unwrap_or(value)
        };
        let [sent, other, seen] = [&self.record, &self.other, copy].map(|all| convert(look_up(all, path)));
        let cut = self.kit.subscription.cuts.get(path).copied();
        if is_cut_echo_of(&sent, &seen, cut) {
            return Ok(());
        }
        let is_own_step = self.step.split_once(' ').is_none_or(|(_, field)| field == parts[1]);
        let fix = match (is_own_step, is_cut_echo_of(&other, &seen, cut)) {
            (true, _) => "Check that writing and reading use the same field of the system",
            (false, true) => "Write only the members that `input.changed` lists",
            (false, false) => "A write must leave the other fields as they are",
        };
        Err(self.fail(format!("`{path}` is {seen}, and not {sent}"), fix))
    }

    async fn find_in_list(&mut self, list: &Arc<str>) -> Result<(), KitStop> {
        let mut cursors = vec![Value::Null];
        while let Some(cursor) = cursors.last().filter(|_| cursors.len() <= PAGES_MAX) {
            let page = self.call(list, Value::map([("cursor", cursor.clone())])).await?;
            let Some(records) = page.get("records").and_then(Value::as_list) else {
                return Err(self.fail("its result has no list `records`", ""));
            };
            if let Some(copy) = records.iter().find(|copy| self.has_id(copy)) {
                return self.check_copy(copy);
            }
            let next = drop_empty_texts(&look_up(&page, "next"));
            if next.is_null() {
                let reason = format!("none of its {} page(s) has the id {}", cursors.len(), self.id);
                return Err(self.fail(reason, "Check its filter, and that `next` leads to each further page"));
            }
            if cursors.contains(&next) {
                return Err(self.fail("`next` leads to a page that was read before", "Send `input.cursor`"));
            }
            cursors.push(next);
        }
        Err(self.fail(format!("the first {PAGES_MAX} pages do not have it"), "Use a smaller test account"))
    }

    /// Deletes the copy, or else archives it. Returns the operation, if the system can do either.
    async fn remove(&mut self, read: &Arc<str>) -> Result<Option<Arc<str>>, KitStop> {
        let subscription = self.kit.subscription;
        let Some(delete) = &subscription.delete else {
            "change archived".clone_into(&mut self.step);
            return Ok(self
                .write("archived", Value::Bool(true))
                .await?
                .then(|| subscription.operation.clone()));
        };
        "delete".clone_into(&mut self.step);
        self.call_by_id(delete).await?;
        let left = look_up(&self.call_by_id(read).await?, "record");
        if left.is_null() || left.get("archived") == Some(&Value::Bool(true)) {
            return Ok(Some(delete.clone()));
        }
        Err(self.fail("the copy can still be read", "`record` must be null for a deleted one"))
    }

    fn add_conditions(&self, input: &mut Value, changed: &[String]) {
        if self.kit.subscription.takes_changed {
            input.set_path(CHANGED, Value::list(changed.iter().map(|name| Value::from(name.as_str()))));
        }
        if self.kit.subscription.takes_revision {
            input.set_path(REVISION, look_up(&self.seen, REVISION));
        }
    }

    fn has_id(&self, copy: &Value) -> bool {
        look_up(copy, "id").to_plain_text() == self.id.to_plain_text()
    }

    fn map(&self, record: &Value) -> Result<Value, KitStop> {
        self.kit.map(record, &self.key).map_err(|reason| self.fail(reason, ""))
    }

    async fn call_by_id(&mut self, operation: &Arc<str>) -> Result<Value, KitStop> {
        self.call(operation, Value::map([("id", self.id.clone())])).await
    }

    async fn call(&mut self, operation: &Arc<str>, input: Value) -> Result<Value, KitStop> {
        let call = self.build_call(operation, input);
        self.session.run(&call).await?.map_err(|reason| self.fail(format!("`{operation}`: {reason}"), ""))
    }

    fn build_call(&self, operation: &Arc<str>, input: Value) -> StepCall {
        let ConnectorDef { name, operations, .. } = self.kit.contract;
        StepCall {
            connector: name.clone(),
            operation: operations[operation].clone(),
            input,
            path: self.step.clone(),
        }
    }

    fn describe(&self, operation: &Arc<str>) -> VerifiedStep {
        VerifiedStep { step: self.step.clone(), operation: operation.clone(), lost: 0, is_repeated: false }
    }

    fn fail(&self, reason: impl Into<String>, fix: &str) -> KitStop {
        let fix = (!fix.is_empty()).then(|| fix.into());
        KitStop::Failed(StepFailure { path: self.step.clone(), reason: reason.into(), fix })
    }
}

/// Gives each extra field of a plain type two values.
fn add_extra_samples(sample: &mut Value, copy: &DataType) {
    let Ok(DataType::Shape(members)) = copy.find_part(&[EXTRA]) else { return };
    for (name, member) in members.iter() {
        let values = match member.kind {
            DataType::Text => ["first {run}", "second {run}"].map(Value::from),
            DataType::Number => [7, 8].map(Value::Int),
            DataType::Bool => [false, true].map(Value::Bool),
            DataType::Date => ["2030-01-15", "2030-02-20"].map(Value::from),
            _ => continue,
        };
        for (record, value) in ["created", "changed"].into_iter().zip(values) {
            sample.set_path(&format!("{record}.{EXTRA}.{name}"), value);
        }
    }
}

/// Returns the members in which two inputs differ; with `is_all`, every member of `new`.
fn list_differing(old: &Value, new: &Value, is_all: bool) -> Vec<String> {
    let names = [old, new].into_iter().filter_map(Value::as_map).flat_map(|members| members.keys());
    let names: std::collections::BTreeSet<&str> =
        names.map(syncline_actors::value::SmolStr::as_str).collect();
    let differs = |name: &&str| is_all || look_up(old, name) != look_up(new, name);
    names.into_iter().filter(differs).map(str::to_owned).collect()
}

fn look_up(value: &Value, path: &str) -> Value {
    value.path(path).cloned().unwrap_or_default()
}

fn replace(record: &Value, path: &str, value: Value) -> Value {
    let mut record = record.clone();
    record.set_path(path, value);
    record
}

fn fill_in(value: &Value, run: &str) -> Value {
    edit_texts(value, &|text| Value::from(text.replace("{run}", run)))
}

fn drop_empty_texts(value: &Value) -> Value {
    edit_texts(value, &|text| if text.is_empty() { Value::Null } else { Value::from(text) })
}

fn edit_texts(value: &Value, edit: &dyn Fn(&str) -> Value) -> Value {
    match value {
        Value::Text(text) => edit(text),
        Value::Map(members) => {
            Value::map(members.iter().map(|(name, part)| (name.clone(), edit_texts(part, edit))))
        }
        other => other.clone(),
    }
}

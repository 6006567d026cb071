//! Checks the form of a test file before it runs: unknown keys, and names that the process does not have. Otherwise a typo could make a
//! case pass without testing anything.

use std::collections::BTreeMap;
use std::sync::Arc;

use syncline_expr::reading;
use syncline_expr::subscription::{self, Subscription};
use syncline_model::decision::{Ending, ExceptionClass};
use syncline_model::document::{Fields, Item, Problems, Reader, Spanned, YamlNode, suggest};
use syncline_model::id::EntityId;
use syncline_model::ownership::root;
use syncline_model::people::People;
use syncline_model::time::Timestamp;

use super::parse_outcome_class;
use crate::process::{Process, check, record};

/// Returns all mistakes in the form of `file`, whose cases test `process`.
pub fn check(file: &YamlNode, process: &Process) -> Problems {
    let reader = Reader::default();
    if let Some(mut top) = Item::root(file, &reader).fields() {
        let subscribers = parse_subscribers(process, &mut top);
        let letters = record::LETTERS.into_iter().filter(|_| process.is_master_data).map(Arc::from);
        let sync_effects = subscribers.iter().flat_map(Subscription::list_effects).chain(letters).collect();
        CaseFileChecker { process, subscribers, sync_effects }.check_file(top);
    }
    reader.into_problems()
}

/// Parses the subscribers that the file defines for master data.
fn parse_subscribers(process: &Process, top: &mut Fields<'_>) -> Vec<Subscription> {
    let entries = top.optional_entries("subscribers");
    if let Some((name, item)) = entries.first().filter(|_| !process.is_master_data) {
        let message = format!("process `{}` is not a record, so it has no subscribers", process.name);
        name.refuse(item.reader(), message, "delete `subscribers`");
    }
    let read = |(system, item): &(Spanned<String>, Item<'_>)| {
        let read = subscription::parse(&process.name, &system.value, "", item)?;
        for problem in check::check_subscription(process, &read) {
            item.reader().note(problem);
        }
        Some(read)
    };
    entries.iter().filter_map(read).collect()
}

struct CaseFileChecker<'p> {
    process: &'p Process,
    subscribers: Vec<Subscription>,
    /// The effects that keep the subscribers in sync.
    sync_effects: Vec<Arc<str>>,
}

impl CaseFileChecker<'_> {
    fn check_file(&self, mut top: Fields<'_>) {
        let subject = top.text("process");
        if let Some(name) = subject.filter(|name| *name.value != *self.process.name) {
            require_known(&top.item(), &name, "process", [&*self.process.name]);
        }
        if let Some(version) = top.optional("version") {
            version.number_within(1_u32..=1_000_000);
        }
        top.optional("from").iter().for_each(check_sender);
        self.check_roles(&mut top);
        People::default().add(top.optional_entries("people"));
        for (message, item) in top.optional_entries("data") {
            require_known(&item, &message, "message", keys(&self.process.messages));
            check_map(&item);
        }
        for (effect, item) in top.optional_entries("answers") {
            require_known(&item, &effect, "effect", self.list_effects());
            check_map(&item);
        }
        for (effect, item) in top.optional_entries("replies") {
            let asking = self.process.effects.iter().filter(|(_, def)| def.send.is_some());
            require_known(&item, &effect, "effect that sends a message", asking.map(|(name, _)| &**name));
            if let Some(message) = item.text() {
                require_known(&item, &message, "message", keys(&self.process.messages));
            }
        }
        let cases = top.list("cases");
        if cases.as_ref().is_some_and(Vec::is_empty) {
            top.item().refuse("the file has no cases", "add one: `cases: [{name: …, steps: […]}]`");
        }
        cases.iter().flatten().filter_map(Item::fields).for_each(|case| self.check_case(case));
        top.finish();
    }

    /// Returns the process's own effects and those that update subscribers.
    fn list_effects(&self) -> impl Iterator<Item = &str> + Clone {
        keys(&self.process.effects).chain(self.sync_effects.iter().map(|name| &**name))
    }

    fn check_case(&self, mut case: Fields<'_>) {
        case.text("name");
        self.check_roles(&mut case);
        case.optional("key").iter().for_each(|key| self.check_key(key));
        if let Some(begins) =
            case.optional_text("begins").filter(|time| Timestamp::parse_date(&time.value).is_none())
        {
            let message = format!("`{}` is not a time", begins.value);
            begins.refuse(
                case.item().reader(),
                message,
                "write a day such as `2026-12-31`, or `2026-12-31T08:00:00Z`",
            );
        }
        let steps = case.list("steps");
        if steps.as_ref().is_some_and(Vec::is_empty) {
            case.item()
                .refuse("the case has no steps", "add one: `steps: [{when: MESSAGE, then: {state: STATE}}]`");
        }
        steps.iter().flatten().filter_map(Item::fields).for_each(|step| self.check_step(step));
        case.finish();
    }

    fn check_roles(&self, fields: &mut Fields<'_>) {
        for (name, item) in fields.optional_entries("roles") {
            item.boolean();
            if let Err((message, fix)) = self.process.tables.definitions().is_filled(&name.value) {
                name.refuse(item.reader(), message, fix);
            }
        }
    }

    fn check_key(&self, item: &Item<'_>) {
        let key = item.text();
        if let Some(Err(error)) = key.map(|key| EntityId::new(&self.process.name, &key.value)) {
            let fix = "write a key as messages bring it, e.g. `SO-1001`, or `\"@eu:SO-1001\"` for one in region `eu`";
            item.refuse(error.to_string(), fix);
        }
    }

    fn check_step(&self, mut step: Fields<'_>) {
        let (when, run, wait) =
            (step.optional_text("when"), step.optional("run"), step.optional_duration("wait"));
        let choice = step.optional("decide");
        let said = [
            step.optional("when").is_some(),
            run.is_some(),
            step.optional("wait").is_some(),
            choice.is_some(),
        ];
        if said.iter().filter(|said| **said).count() != 1 {
            let fix = "write `when: MESSAGE`, `when: EFFECT.ok`, `decide: CHOICE`, `run: true` or `wait: 4h`, and a step for each";
            step.item().refuse("a step does one thing", fix);
        }
        drop(wait);
        if let Some(run) = run
            && run.boolean().is_some_and(|run| !run.value)
        {
            run.refuse("`run: false` does nothing", "write `run: true`, or delete the step");
        }
        if let Some(when) = when {
            self.check_when(&mut step, &when);
        } else if let Some(choice) = choice {
            self.check_choice(&mut step, &choice);
        }
        if let Some(then) = step.optional_map("then") {
            self.check_then(then);
        }
        step.finish();
    }

    /// Checks a `decide` step: it names a choice of a hold, or an action.
    fn check_choice(&self, step: &mut Fields<'_>, choice: &Item<'_>) {
        let names: Vec<&str> = self.process.list_choices().map(|choice| &*choice.name).collect();
        if let Some(name) = choice.text() {
            require_known(&step.item(), &name, "choice", names);
        }
        step.optional("set").iter().for_each(check_map);
        step.optional("data").iter().for_each(check_map);
        step.optional_text("by");
        step.optional_text("reason");
        step.optional_text("confirms");
    }

    /// Checks the keys beside `when`; which are allowed depends on its value.
    fn check_when(&self, step: &mut Fields<'_>, when: &Spanned<String>) {
        let item = step.item();
        if matches!(when.value.as_str(), "retry" | "resolve") {
            if when.value == "retry" {
                step.optional("set").iter().for_each(check_exact);
            } else {
                self.check_resolve(step);
            }
            step.optional_text("by");
            step.optional_choice("class", &ExceptionClass::ALL.map(|class| (class.word(), ())));
        } else if self.process.messages.contains_key(&*when.value) {
            step.optional("data").iter().for_each(check_map);
            step.optional("from").iter().for_each(check_sender);
        } else if let Some((effect, class)) = when.value.rsplit_once('.')
            && parse_outcome_class(class).is_some()
        {
            let effect = Spanned { value: effect.to_owned(), ..when.clone() };
            require_known(&item, &effect, "effect", self.list_effects());
            step.optional("result").iter().for_each(check_exact);
            step.optional_text("detail");
            step.optional_number_within("status", 100_u32..=999);
            step.optional_number_within("nth", 1_u32..=1000);
        } else {
            let names = keys(&self.process.messages).chain(["retry", "resolve"]);
            require_known(&item, when, "message, or effect with .ok, .failed, .dead or .cancelled,", names);
            for key in
                ["data", "from", "result", "detail", "status", "nth", "set", "class", "by", "to", "cancel"]
            {
                step.optional(key); // the keys it needs are unknown
            }
        }
    }

    /// Checks a `resolve` step: it has a result, a target state, or `cancel`.
    fn check_resolve(&self, step: &mut Fields<'_>) {
        let item = step.item();
        let (result, to, cancel) =
            (step.optional("result"), step.optional_text("to"), step.optional("cancel"));
        if [result.is_some(), to.is_some(), cancel.is_some()].iter().filter(|said| **said).count() > 1 {
            item.refuse(
                "an exception is resolved in one way only",
                "keep one of `result`, `to` and `cancel`",
            );
        }
        result.iter().for_each(check_exact);
        if let Some(to) = to {
            require_known(&item, &to, "state", keys(&self.process.states));
        }
        if let Some(cancel) = cancel
            && cancel.boolean().is_some_and(|cancel| !cancel.value)
        {
            cancel.refuse("`cancel: false` does nothing", "write `cancel: true`, or delete it");
        }
    }

    fn check_then(&self, mut then: Fields<'_>) {
        let item = then.item();
        if let Some(state) = then.optional_text("state") {
            require_known(&item, &state, "state", keys(&self.process.states));
        }
        then.optional_choice(
            "verdict",
            &["applied", "deferred", "ignored", "rejected", "duplicate"].map(|word| (word, ())),
        );
        let endings = [Ending::Completed, Ending::Cancelled, Ending::Failed].map(Ending::word);
        then.optional_choice("ended", &[endings[0], endings[1], endings[2], "not"].map(|word| (word, ())));
        then.boolean("stuck", false);
        for (field, item) in then.optional_entries("fields") {
            require_known(&item, &field, "field", self.process.fields.keys().map(String::as_str));
            check_exact(&item);
        }
        for (field, item) in then.optional_entries("written_by") {
            let owned = self.process.fields.iter().filter(|(_, field)| field.ownership.is_some());
            let root = Spanned { value: root(&field.value).to_owned(), ..field.clone() };
            require_known(&item, &root, "field with an owner", owned.map(|(name, _)| name.as_str()));
            item.text();
        }
        for (system, item) in then.optional_entries("systems") {
            require_known(
                &item,
                &system,
                "system under `subscribers`",
                self.subscribers.iter().map(|known| &*known.system),
            );
            item.choice(&["in_sync", "pending", "failed", "stale", "not_told"].map(|word| (word, ())));
        }
        self.check_calls(&mut then);
        for (key, what, names) in [
            ("called_off", "effect", self.list_effects().collect::<Vec<_>>()),
            ("reached", "milestone", keys(&self.process.milestones).collect()),
            ("missed", "milestone", keys(&self.process.milestones).collect()),
        ] {
            then.texts(key).iter().for_each(|name| require_known(&item, name, what, names.iter().copied()));
        }
        then.optional_list("exceptions").iter().filter_map(Item::fields).for_each(check_exception);
        then.finish();
    }

    /// Checks `calls`: a list of names, or a map from names to part of the input.
    fn check_calls(&self, then: &mut Fields<'_>) {
        let Some(calls) = then.optional("calls") else { return };
        let effects = || self.list_effects();
        if calls.node().as_map().is_some() {
            for (name, item) in calls.entries().unwrap_or_default() {
                require_known(&item, &name, "effect", effects());
                check_exact(&item);
            }
            return;
        }
        let names = calls.list().unwrap_or_default();
        names
            .iter()
            .filter_map(Item::text)
            .for_each(|name| require_known(&calls, &name, "effect", effects()));
    }
}

fn check_exception(mut fields: Fields<'_>) {
    fields.optional_choice("class", &ExceptionClass::ALL.map(|class| (class.word(), ())));
    fields.optional_text("owner");
    fields.optional_text("summary");
    fields.finish();
}

/// Checks a sender: a system, an API caller, or an entity.
fn check_sender(item: &Item<'_>) {
    let Some(from) = item.text() else { return };
    if from.value.contains('/') {
        if let Err(error) = EntityId::parse(&from.value) {
            item.refuse(error.to_string(), "write the sender's kind and key, e.g. `order/SO-1001`");
        }
    } else if from.value.is_empty() || from.value.contains(char::is_whitespace) {
        let message = format!("`{}` is not the name of a sender", from.value);
        item.refuse(message, "write a system (`crm`), a caller (`api:anna`) or an entity (`order/SO-1001`)");
    }
}

/// Checks message data, which must be a map.
fn check_map(item: &Item<'_>) {
    if item.entries().is_some() {
        check_exact(item);
    }
}

/// Checks that numbers are kept exactly; otherwise a comparison would show values that nobody wrote.
fn check_exact(item: &Item<'_>) {
    if reading::to_value(item.node()).is_none() {
        item.refuse(
            "a number here has too many digits to be exact",
            "write at most 28 digits, or put it in quotes",
        );
    }
}

fn keys<T>(map: &BTreeMap<Arc<str>, T>) -> impl Iterator<Item = &str> + Clone {
    map.keys().map(|name| &**name)
}

fn require_known<'n>(
    item: &Item<'_>,
    name: &Spanned<String>,
    what: &str,
    names: impl IntoIterator<Item = &'n str>,
) {
    let names: Vec<&str> = names.into_iter().collect();
    if names.contains(&name.value.as_str()) {
        return;
    }
    let fix = match suggest(&name.value, names.iter().copied()) {
        Some(near) => format!("did you mean `{near}`?"),
        None if names.is_empty() => format!("delete it: the process has no {what}"),
        None => format!("use one of: {}", names.join(", ")),
    };
    name.refuse(item.reader(), format!("there is no {what} `{}`", name.value), fix);
}

//! Loads the processes with their people and rights, and checks what they call and send.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use syncline_actors::process::{
    Catalog, EffectDef, LetterContent, MessageDef, Process, SendTarget, check, parse,
};
use syncline_actors::rights::Rights;
use syncline_connector::contract::ConnectorDef;
use syncline_ingress::source::SourceDef;
use syncline_model::builtin::BUILTIN;
use syncline_model::builtin::letter::{self, XREF};
use syncline_model::document::{Item, Place, Problem};
use syncline_model::ownership::{OPERATOR, PROCESS};
use syncline_model::people::People;

use super::Loader;

/// The events by which a process links and unlinks a cross-reference.
const LINKING: [&str; 2] = [letter::LINKED, letter::UNLINKED];

impl Loader<'_> {
    pub(super) fn load_processes(&mut self, connectors: &BTreeMap<Arc<str>, ConnectorDef>) -> Catalog {
        let mut catalog = Catalog::default();
        catalog.tables = self.reader.tables().clone();
        for (file, text) in self.files_in("processes/") {
            let node = self.reader.read(&file, text);
            let Some((process, node)) =
                node.and_then(|node| Some((parse::parse(&node, text, self.reader)?, node)))
            else {
                self.unread.insert("process");
                continue;
            };
            for problem in check::check(&process) {
                self.reader.note(problem);
            }
            let owner = &process.owner;
            self.check_owner(&node, &format!("process `{}`", process.name), &owner.team, &owner.escalate);
            self.check_calls(&process, connectors);
            self.check_exchanges(&process, connectors);
            self.check_reserved(&process);
            let (name, version) = (process.name.clone(), process.version);
            if catalog.add(process).is_some() {
                let message = format!("version {version} of process `{name}` is defined twice");
                self.report_error(&node, "version", message, format!("write `version: {}`", version + 1));
            }
            self.documents.processes.insert((name.to_string(), version), node);
        }
        self.check_close_coverage(&catalog);
        catalog
    }

    /// Warns of processes whose money is missing from the month-end close. Only the newest version counts there.
    fn check_close_coverage(&self, catalog: &Catalog) {
        for process in catalog.names().into_iter().filter_map(|name| catalog.newest(name)) {
            if process.has_money() && process.close.is_none() && process.outside_close.is_none() {
                let place = process.amount.as_ref().map_or(&process.place, |amount| &amount.place);
                let message =
                    format!("process `{}` has money that the month-end close leaves out", process.name);
                let fix = "add `close` (see docs/guides/reports.md), or say why not: `outside_close: REASON`";
                self.reader.note(Problem::warning(place.clone(), "close", message).fix(fix));
            }
        }
    }

    /// Adds the people to every process. Warns if a process needs a second person's approval and no people are known.
    pub(super) fn add_people(&self, catalog: &mut Catalog) {
        let mut people = People::default();
        for (file, text) in self.files_in("people/") {
            if let Some(node) = self.reader.read(&file, text) {
                people.read(&Item::root(&node, self.reader));
            }
        }
        let waits = catalog.iter().filter(|process| process.protected.has_requesters());
        for process in waits.filter(|_| people.is_empty()) {
            let message = "this process needs the approval of a second person, but no people are listed";
            let problem = Problem::warning(process.place.clone(), "process", message);
            self.reader.note(problem.fix(
                "list who is who in people/people.yaml: `people: {anna: [anna@acme.example], boris: []}`",
            ));
        }
        catalog.set_people(people);
    }

    /// Loads the rules about who may do what, in the order of their files.
    pub(super) fn load_rights(&self, catalog: &Catalog) -> Rights {
        let mut rights = Rights::default();
        // The rules for a process that cannot be read would only repeat its mistake.
        if self.unread.contains("process") {
            return rights;
        }
        for (file, text) in self.files_in("rights/") {
            if let Some(node) = self.reader.read(&file, text) {
                rights.read(&Item::root(&node, self.reader), catalog);
            }
        }
        rights
    }

    /// Checks the other processes that a page names.
    fn check_page_targets(&self, process: &Process, catalog: &Catalog) {
        let among =
            process.actions.iter().filter_map(|action| Some((&action.allocation.as_ref()?.among, true)));
        let mentioning = process.page.iter().flat_map(|page| &page.mentioned_in).map(|name| (name, false));
        for (name, needs_open) in among.chain(mentioning) {
            let Some(target) = catalog.newest(&name.value) else {
                let names: Vec<_> = catalog.iter().map(|process| &*process.name).collect();
                self.report_unknown(&name.place, &name.path, "process", &name.value, &names);
                continue;
            };
            if needs_open && target.page.as_ref().is_none_or(|page| page.open.is_none()) {
                let message = format!("`{}` does not say what is open", name.value);
                name.refuse(self.reader, message, "add `open` and `party` to its `page`");
            }
        }
    }

    /// Checks that the messages sent to other entities exist there, with the right kind and data.
    pub(super) fn check_sends(&self, process: &Process, catalog: &Catalog) {
        self.check_page_targets(process, catalog);
        for (def, send) in check::list_sends(process) {
            let LetterContent::Named { name, is_command } = &send.message else { continue };
            let about = |what: &str| format!("effects.send.{what}");
            let SendTarget::Key { process: target, .. } = &send.to else {
                let known = |process: &&Arc<Process>| process.messages.contains_key(name);
                // Rules also write to listeners, whose packages may not be in use.
                let is_checked = process.rules.is_none() && self.unread.is_empty();
                if is_checked && !catalog.iter().any(|process| known(&process)) {
                    let names = catalog.iter().flat_map(|p| p.messages.keys()).map(|name| &**name);
                    let names: BTreeSet<&str> = names.collect();
                    let names: Vec<&str> = names.into_iter().collect();
                    self.report_unknown(&send.place, &about("event"), "message of any process", name, &names);
                }
                continue;
            };
            if **target == *XREF {
                // With further keys, a process could pass a message on in the name of a system or a person.
                let has_only_event =
                    def.input.keys().is_some_and(|keys| keys.into_keys().eq(["data", "event"]));
                let passes_event = **name == *letter::PASSED && (has_only_event || process.rules.is_some());
                if *is_command || !(passes_event || LINKING.contains(&&**name)) {
                    let message = format!("a cross-reference does not accept `{name}`");
                    let fix = "write `event: xref.linked` with `{entity: …}`, `event: xref.unlinked`, \
                               or `event: xref.passed` with `{event: …, data: …}`";
                    self.reader.note(Problem::error(send.place.clone(), about("event"), message).fix(fix));
                }
                continue;
            }
            let Some(receiver) = catalog.newest(target) else {
                let names: Vec<_> = catalog.iter().map(|process| &*process.name).collect();
                self.report_unknown(&send.place, &about("to"), "process", target, &names);
                continue;
            };
            let Some(message) = receiver.messages.get(name) else {
                let what = format!("message of process `{target}`");
                let names: Vec<_> = receiver.messages.keys().map(|name| &**name).collect();
                self.report_unknown(&send.place, &about("event"), &what, name, &names);
                continue;
            };
            self.check_kind_of_message(&send.place, &about("event"), (target, name), message, *is_command);
            self.check_message_data((&send.place, "effects.with"), &def.input, receiver, name);
        }
    }

    /// Reports a command that is sent as an event, or an event sent as a command.
    pub(super) fn check_kind_of_message(
        &self,
        place: &Place,
        path: &str,
        (process, name): (&str, &str),
        message: &MessageDef,
        is_command: bool,
    ) {
        if message.is_command == is_command {
            return;
        }
        let (is, right) = if message.is_command { ("a command", "command") } else { ("an event", "event") };
        let message = format!("`{name}` is {is} of process `{process}`");
        self.reader
            .note(Problem::error(place.clone(), path, message).fix(format!("write `{right}: {name}`")));
    }

    /// Reports a process that uses a reserved name or computes the name of an operation; only built-in processes may.
    fn check_reserved(&self, process: &Process) {
        if BUILTIN.contains(&&*process.name) {
            let message = format!("`{}` is a process that is part of the program", process.name);
            self.reader.note(
                Problem::error(process.place.clone(), "process", message)
                    .fix("give the process another name"),
            );
        }
        let is_open = |def: &EffectDef| def.by.as_ref().is_some_and(|by| !by.1.references().is_empty());
        for (name, def) in process.effects.iter().filter(|(_, def)| is_open(def)) {
            let message = "with this operation, a message could choose any call".to_owned();
            let path = format!("effects.{name}.call");
            let fix = "write the operation's name in quotes, or `call: connector.operation`";
            self.reader.note(Problem::error(def.place.clone(), path, message).fix(fix));
        }
    }

    fn check_calls(&self, process: &Process, connectors: &BTreeMap<Arc<str>, ConnectorDef>) {
        // A role is checked where `company.yaml` fills it.
        let is_role =
            |place: &Place| process.effects.values().any(|def| def.role.is_some() && def.place == *place);
        for ((connector, operation), place) in
            check::list_calls(process).into_iter().filter(|(_, place)| !is_role(place))
        {
            let path = format!("call: {connector}.{operation}");
            self.find_operation((&place, &path), (&connector, &operation), connectors);
        }
    }

    /// Checks that each owner of a field is a source, a connector, `operator` or `process`.
    pub(super) fn check_owners(
        &self,
        process: &Process,
        sources: &BTreeMap<Arc<str>, SourceDef>,
        connectors: &BTreeMap<Arc<str>, ConnectorDef>,
    ) {
        let names: BTreeSet<&str> =
            sources.keys().chain(connectors.keys()).map(|name| &**name).chain([OPERATOR, PROCESS]).collect();
        let unread = ["source", "connector"].iter().any(|part| self.unread.contains(part));
        for (owner, (place, path)) in check::owners(process) {
            if !unread && !names.contains(&*owner) {
                let names: Vec<&str> = names.iter().copied().collect();
                self.report_unknown(&place, &path, "source or connector", &owner, &names);
            }
        }
    }
}

//! Reads and checks the rules for notifying teams of exceptions.

use std::collections::BTreeMap;
use std::sync::Arc;

use syncline_actors::notice::{DecisionRules, Notices};
use syncline_base::secret::SecretRef;
use syncline_connector::contract::ConnectorDef;
use syncline_expr::mapping::Mapping;
use syncline_ingress::source::SourceDef;
use syncline_model::document::{Item, Problem, Spanned, suggest};
use syncline_model::people::Owner;

use super::Loader;
use crate::Integration;

impl Integration {
    /// Returns the teams that the definitions name as owners, each with where it is reached.
    pub fn owners(&self) -> BTreeMap<Arc<str>, Owner> {
        let processes = self.catalog.iter().map(|process| &process.owner);
        let sources = self.sources.values().map(|source| &source.owner);
        let all = processes.chain(sources).chain(self.connectors.values().map(|connector| &connector.owner));
        let holds = self.catalog.iter().flat_map(|process| process.states.values());
        let holds = holds.filter_map(|state| Some(state.hold.as_ref()?.owner.clone()));
        // Teams that only decide have no other place in the files.
        let deciders = holds.chain(self.rights.owners().cloned());
        let deciders = deciders.map(|team| Owner { team, escalate: Arc::default() });
        let mut owners: BTreeMap<Arc<str>, Owner> = BTreeMap::new();
        for owner in all.cloned().chain(deciders).filter(|owner| !owner.team.is_empty()) {
            let known = owners.entry(owner.team.clone()).or_insert_with(|| owner.clone());
            if known.escalate.is_empty() {
                known.escalate = owner.escalate.clone();
            }
        }
        owners
    }
}

impl Loader<'_> {
    /// Reads the notices, of which there is one file at most.
    pub(super) fn load_notices(
        &self,
        connectors: &BTreeMap<Arc<str>, ConnectorDef>,
        sources: &BTreeMap<Arc<str>, SourceDef>,
    ) -> Option<Notices> {
        let mut found = None;
        for (file, text) in self.files_in("notices/") {
            let Some(node) = self.reader.read(&file, text) else { continue };
            if found.is_some() {
                let message = "notices are declared in another file already".to_owned();
                self.report_error(&node, "notices", message, "put them into one file");
                continue;
            }
            found = Notices::parse(&Item::root(&node, self.reader));
        }
        if let Some(notices) = &found {
            self.check_notice_call(&notices.call, ("notices.with", &notices.input), connectors);
            if let Some(decide) = &notices.decide {
                self.check_decide(decide, connectors, sources);
            }
        }
        found
    }

    /// Checks the key that signs decisions from notices, and the settings for receiving clicks.
    fn check_decide(
        &self,
        decide: &DecisionRules,
        connectors: &BTreeMap<Arc<str>, ConnectorDef>,
        sources: &BTreeMap<Arc<str>, SourceDef>,
    ) {
        if let Err(error) = decide.key.value.parse::<SecretRef>() {
            let fix = "write `env:NAME` or `file:/path`, never the key itself";
            decide.key.refuse(self.reader, error.to_string(), fix);
        }
        for answer in decide.calls() {
            self.check_notice_call(&answer.call, ("notices.decide.buttons", &answer.input), connectors);
        }
        let Some(source) = decide.buttons.as_ref().map(|buttons| &buttons.source) else { return };
        if !sources.contains_key(&*source.value) {
            let names: Vec<&str> = sources.keys().map(|name| &**name).collect();
            self.report_unknown(&source.place, &source.path, "source", &source.value, &names);
        }
    }

    fn check_notice_call(
        &self,
        call: &Spanned<String>,
        (path, input): (&str, &Mapping),
        connectors: &BTreeMap<Arc<str>, ConnectorDef>,
    ) {
        let Some((connector, operation)) = call.value.split_once('.') else {
            call.refuse(
                self.reader,
                format!("`{}` names no operation", call.value),
                "write `call: chat.post`",
            );
            return;
        };
        let at = (&call.place, &*call.path);
        if let Some(called) = self.find_operation(at, (connector, operation), connectors) {
            self.check_call_input((&call.place, path), input, (connector, called), &[]);
        }
    }

    /// Warns about rules for teams that own nothing: their names may be misspelled.
    pub(super) fn check_notice_teams(&self, integration: &Integration) {
        let owners = integration.owners();
        let rules = integration.notices.iter().flat_map(Notices::teams);
        for (team, place) in rules.filter(|(team, _)| !owners.contains_key(*team)) {
            let fix = match suggest(team, owners.keys().map(|name| &**name)) {
                Some(near) => format!("did you mean `{near}`?"),
                None => "name a team as in `owner` of a process, source or connector".to_owned(),
            };
            let message = format!("no definition has the owner `{team}`");
            let problem = Problem::warning(place.clone(), format!("notices.teams.{team}"), message);
            self.reader.note(problem.fix(fix));
        }
    }
}

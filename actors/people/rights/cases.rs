//! Tests of rules: who may do what, as `rights/*.test.yaml` says.
//!
//! ```yaml
//! cases:
//!   - name: the order desk approves no bank change
//!     who: {name: ada@acme.example, groups: [order-desk]}
//!     action: decide
//!     what: supplier.approve_bank_change
//!     entity: supplier/4711
//!     record: {country: DE}
//!     forbidden_by: treasury decides about bank accounts     # or `allowed: true`, or `second_person_by:` with the name of a rule
//! ```

use syncline_expr::reading;
use syncline_model::document::{Item, Reader, YamlNode};
use syncline_model::entity::State;
use syncline_model::id::EntityId;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::{ActionKind, ActionRequest, Caller, NamedAction, Rights, name_choice};
use crate::process::Catalog;
use crate::rehearse::cases::{CaseFailure, CaseResult, Coverage};

/// A case of a test file.
struct RightsCase {
    name: String,
    caller: String,
    role: String,
    groups: Vec<String>,
    kind: ActionKind,
    what: String,
    entity: Option<EntityId>,
    state: String,
    record: Value,
    expected: ExpectedRight,
}

/// The result that a test case expects from the rules.
#[derive(Debug, PartialEq, Eq)]
enum ExpectedRight {
    Allowed,
    /// This rule forbids it.
    ForbiddenBy(String),
    /// The action is allowed once a second person approves it, as this rule demands.
    SecondPersonBy(String),
}

impl ExpectedRight {
    fn describe(&self) -> String {
        match self {
            Self::Allowed => "allowed".to_owned(),
            Self::ForbiddenBy(rule) => format!("forbidden by “{rule}”"),
            Self::SecondPersonBy(rule) => format!("needs a second person by “{rule}”"),
        }
    }
}

/// Checks a test file. Mistakes go to `reader`.
pub fn check_cases(node: &YamlNode, reader: &Reader) {
    read(node, reader);
}

/// Runs the cases of a test file without mistakes, under the newest version of each process.
pub fn run_cases(node: &YamlNode, rights: &Rights, catalog: &Catalog) -> Vec<CaseResult> {
    read(node, &Reader::default()).into_iter().map(|(case, item)| case.run(&item, rights, catalog)).collect()
}

fn read<'n>(node: &'n YamlNode, reader: &'n Reader) -> Vec<(RightsCase, Item<'n>)> {
    let Some(mut top) = Item::root(node, reader).fields() else { return Vec::new() };
    let cases = top.list("cases").unwrap_or_default();
    top.finish();
    cases.into_iter().filter_map(|item| Some((RightsCase::read(&item)?, item))).collect()
}

impl RightsCase {
    fn read(item: &Item<'_>) -> Option<Self> {
        let mut fields = item.fields()?;
        let text = |found: Option<syncline_model::document::Spanned<String>>| found.map(|text| text.value);
        let name = text(fields.text("name"));
        let who = fields.map("who").map(|mut who| {
            let roles = ["viewer", "agent", "operator", "admin"].map(|role| (role, role));
            let role = who.optional_choice("role", &roles).map_or("operator", |role| role.value);
            let (name, groups) = (text(who.text("name")), who.texts("groups"));
            who.finish();
            (name.unwrap_or_default(), role.to_owned(), groups.into_iter().map(|group| group.value).collect())
        });
        let kind = fields.choice("action", &ActionKind::ALL);
        let entity = fields.optional_text("entity").and_then(|id| {
            let parsed = EntityId::parse(&id.value);
            if let Err(error) = &parsed {
                id.refuse(item.reader(), error.to_string(), "write `kind/key`, e.g. `order/SO-1`");
            }
            parsed.ok()
        });
        let (what, state) = (text(fields.optional_text("what")), text(fields.optional_text("state")));
        let record = fields.node("record").and_then(reading::to_value);
        let allowed = fields.boolean("allowed", false).then_some(ExpectedRight::Allowed);
        let forbidden = text(fields.optional_text("forbidden_by")).map(ExpectedRight::ForbiddenBy);
        let second = text(fields.optional_text("second_person_by")).map(ExpectedRight::SecondPersonBy);
        fields.finish();
        let mut expected = [allowed, forbidden, second].into_iter().flatten();
        let (Some(expected), None) = (expected.next(), expected.next()) else {
            item.refuse(
                "the case expects nothing, or two things",
                "write `allowed: true`, or `forbidden_by:` or `second_person_by:` with the name of a rule",
            );
            return None;
        };
        let (caller, role, groups) = who?;
        Some(Self {
            name: name?,
            caller,
            role,
            groups,
            kind: kind?.value,
            what: what.unwrap_or_default(),
            entity,
            state: state.unwrap_or_default(),
            record: record.unwrap_or_else(|| Value::map::<&str>([])),
            expected,
        })
    }

    /// Lists the actions that a node checks for this case: the one that it names, and those that do the same.
    fn list_actions(&self, catalog: &Catalog) -> Vec<(ActionKind, String)> {
        let found = self.entity.as_ref().and_then(|entity| Some((entity, catalog.newest(entity.kind())?)));
        let Some((entity, process)) = found else { return vec![(self.kind, self.what.clone())] };
        let state =
            State { status: self.state.as_str().into(), fields: self.record.clone(), ..State::default() };
        let what = name_choice(Some(&**process), &state, &self.what);
        let named = NamedAction { kind: self.kind, what, exception: None };
        let mut actions = vec![(self.kind, what.to_owned())];
        actions.extend(named.find_declared_kind(process).map(|kind| (kind, what.to_owned())));
        let equivalents = named.list_equivalents(process, entity, &state, Timestamp::default());
        actions.extend(equivalents.iter().map(|name| (ActionKind::Decide, name.to_string())));
        actions
    }

    /// Returns what the rules say. A rule that forbids comes before one that asks for a second person.
    fn judge(&self, rights: &Rights, catalog: &Catalog) -> ExpectedRight {
        let caller = Caller { name: &self.caller, role: &self.role, groups: &self.groups };
        let mut second_person = None;
        for (kind, what) in self.list_actions(catalog) {
            let request = ActionRequest {
                kind,
                what: &what,
                entity: self.entity.as_ref(),
                state: &self.state,
                exception: None,
                records: &[&self.record],
            };
            if let Err(denial) = rights.check(&caller, &request) {
                return ExpectedRight::ForbiddenBy(denial.rule.to_string());
            }
            if second_person.is_none() {
                let asked = rights.find_second_person(&caller, &request);
                second_person = asked.first().map(|asked| asked.rule.to_string());
            }
        }
        second_person.map_or(ExpectedRight::Allowed, ExpectedRight::SecondPersonBy)
    }

    fn run(self, item: &Item<'_>, rights: &Rights, catalog: &Catalog) -> CaseResult {
        let found = self.judge(rights, catalog);
        let differences = [format!("- {}", self.expected.describe()), format!("+ {}", found.describe())];
        let failure = (found != self.expected).then(|| CaseFailure {
            place: item.place().clone(),
            step: format!("{} {}", self.kind.word(), self.what).trim().to_owned(),
            differences: differences.into(),
            exceptions: Vec::new(),
        });
        CaseResult {
            name: self.name,
            place: item.place().clone(),
            steps: 1,
            failure,
            seen: Coverage::default(),
        }
    }
}

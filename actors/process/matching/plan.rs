//! The rows of a first sync: what is linked, what is created, and what a person must decide.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::fmt;

use syncline_expr::Scope;
use syncline_expr::subscription::{IDS, Subscription};
use syncline_model::hash::Hash;
use syncline_model::ownership::root;
use syncline_model::value::Value;

use super::group::group;
use super::{MatchMember, MatchRules};
use crate::process::Process;
use crate::process::record::MemberRule;

/// The name of an entity's own values, where systems are named.
pub const OWN: &str = "syncline";

/// The action of a first sync for a row.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PlanAction {
    /// Links its records, and creates it in the other systems.
    Link,
    /// Creates its one record in the other systems.
    Create,
    /// Nothing, until a person decides.
    Review,
    /// Nothing: its one record is archived, merged or left out.
    Skip,
}

impl PlanAction {
    /// Returns its word.
    pub fn word(self) -> &'static str {
        match self {
            Self::Link => "link",
            Self::Create => "create",
            Self::Review => "review",
            Self::Skip => "skip",
        }
    }
}

/// Records that are the same, or may be.
#[derive(Debug, Clone, PartialEq)]
pub struct PlanRow {
    /// The action.
    pub action: PlanAction,
    /// The rule that linked them, or the doubts.
    pub reason: String,
    /// The records.
    pub members: Vec<MatchMember>,
}

impl PlanRow {
    /// Returns an id that is the same in every plan that has these records in one row. No spreadsheet takes it for a number.
    pub fn compute_id(&self) -> String {
        let name = |member: &MatchMember| {
            format!("{}\n{}\n", member.system.as_deref().unwrap_or_default(), member.id)
        };
        format!(
            "r{}",
            &Hash::of(self.members.iter().map(name).collect::<String>().as_bytes()).to_string()[..14]
        )
    }

    /// Appends it as a line of JSON.
    pub fn write_line(&self, out: &mut Vec<u8>) {
        let members = Value::list(self.members.iter().map(MatchMember::to_value));
        Value::list([Value::from(self.action.word()), Value::from(&*self.reason), members]).write_json(out);
        out.push(b'\n');
    }

    /// Reads a line of [`Self::write_line`].
    pub fn read_line(line: &[u8]) -> Option<Self> {
        let value = Value::from_json(line, usize::MAX).ok()?;
        let [action, reason, members] = value.as_list()? else { return None };
        let actions = [PlanAction::Link, PlanAction::Create, PlanAction::Review, PlanAction::Skip];
        Some(Self {
            action: actions.into_iter().find(|known| Some(known.word()) == action.as_text())?,
            reason: reason.as_text()?.to_owned(),
            members: members.as_list()?.iter().map(MatchMember::from_value).collect::<Option<_>>()?,
        })
    }

    /// Returns the sets of records that become one each, if a person decides so; one choice for each member.
    ///
    /// # Errors
    /// The choices do not fit; the text says what to change.
    pub fn split(&self, choices: &[MemberChoice]) -> Result<Vec<Vec<MatchMember>>, String> {
        if choices.len() != self.members.len() {
            return Err(format!("it has {} records; decide about each of them", self.members.len()));
        }
        let (mut sets, mut linked) = (Vec::new(), BTreeMap::<u16, Vec<MatchMember>>::new());
        for (member, choice) in self.members.iter().zip(choices) {
            match choice {
                MemberChoice::Link(set) => linked.entry(*set).or_default().push(member.clone()),
                MemberChoice::Separate => sets.push(vec![member.clone()]),
                MemberChoice::Skip => {}
            }
        }
        for (set, members) in linked {
            let word = MemberChoice::Link(set);
            if members.len() == 1 {
                return Err(format!("only one record has `{word}`; link a second one, or choose `separate`"));
            }
            if let Some(system) = find_double(&members) {
                return Err(format!(
                    "`{word}` would join two records of {system}; choose `skip` or `separate` for one"
                ));
            }
            sets.push(members);
        }
        Ok(sets)
    }
}

/// Returns a system of which there are two records among `members`, so that they cannot be linked.
pub fn find_double(members: &[MatchMember]) -> Option<&str> {
    let own = members.iter().filter(|member| member.system.is_none()).map(|_| OWN);
    let systems = members.iter().flat_map(|member| member.list_ids().into_iter().map(|(system, _)| system));
    let mut seen = BTreeSet::new();
    own.chain(systems).find(|system| !seen.insert(*system))
}

/// A person's decision about one record of a row.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MemberChoice {
    /// It is the same as the others with this number.
    Link(u16),
    /// It is a record of its own, and is created in the other systems.
    Separate,
    /// It is not synced.
    Skip,
}

impl MemberChoice {
    /// Reads `link`, `link 2`, `separate` or `skip`, in any case.
    pub fn parse(text: &str) -> Option<Self> {
        match text.trim().to_lowercase().as_str() {
            "link" => Some(Self::Link(1)),
            "separate" => Some(Self::Separate),
            "skip" => Some(Self::Skip),
            other => other.strip_prefix("link")?.trim().parse().ok().map(Self::Link),
        }
    }
}

impl fmt::Display for MemberChoice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Link(1) => f.write_str("link"),
            Self::Link(set) => write!(f, "link {set}"),
            Self::Separate => f.write_str("separate"),
            Self::Skip => f.write_str("skip"),
        }
    }
}

/// The result of [`plan`].
#[derive(Debug, Default)]
pub struct PlannedRows {
    /// The rows. Entities that every system has already are in none.
    pub rows: Vec<PlanRow>,
    /// Values that too many records have: field, value and number of records.
    pub common: Vec<(String, Value, usize)>,
}

/// Returns the subscribers of a process that keep an id of each record.
pub fn list_targets(process: &Process) -> impl Iterator<Item = &Subscription> {
    let all = process.subscribers.iter().map(|subscriber| &**subscriber);
    all.filter(|subscriber| subscriber.system == subscriber.connector && subscriber.id.is_some())
}

/// Plans the first sync of all entities of a process and all records of its systems.
pub fn plan(process: &Process, rules: &MatchRules, mut members: Vec<MatchMember>) -> PlannedRows {
    let entities = members.iter().filter(|member| member.system.is_none());
    let mut known: HashSet<_> =
        entities.flat_map(MatchMember::list_ids).map(|(system, id)| (system.into(), id)).collect();
    // A record that a listing has twice counts once, too.
    members.retain(|member| {
        member.system.clone().is_none_or(|system| known.insert((system, member.id.clone())))
    });
    drop(known);
    let systems: Vec<_> = list_targets(process).map(|target| &*target.system).collect();
    let result = group(rules, &systems, &members);
    let common = result.common.into_iter().map(|common| {
        let value = members[common.member].record.path(&common.field).cloned().unwrap_or_default();
        (common.field, value, common.count)
    });
    let mut planned = PlannedRows { rows: Vec::new(), common: common.collect() };
    let is_everywhere = |entity: &MatchMember| {
        systems.iter().all(|system| entity.list_ids().iter().any(|(own, _)| own == system))
    };
    let mut members: Vec<_> = members.into_iter().map(Some).collect();
    for group in result.groups {
        let mut own: Vec<_> = group.members.iter().filter_map(|member| members[*member].take()).collect();
        own.sort_by(|one, other| (&one.system, &one.id).cmp(&(&other.system, &other.id)));
        let action = match &own[..] {
            _ if group.is_doubtful => PlanAction::Review,
            [one] if one.system.is_some() && (one.is_archived() || one.is_merged()) => PlanAction::Skip,
            [one] if one.system.is_some() => PlanAction::Create,
            // Also where `when` does not select it yet: the entity must learn that the system was searched.
            [one] if one.is_merged() || is_everywhere(one) => continue,
            [_] => PlanAction::Create,
            _ => PlanAction::Link,
        };
        planned.rows.push(PlanRow { action, reason: group.reason, members: own });
    }
    planned
}

/// Returns the subscribers in which the record that `members` become is created.
pub fn list_lacking<'p>(process: &'p Process, members: &[MatchMember]) -> Vec<&'p Subscription> {
    let has: Vec<_> = members.iter().flat_map(MatchMember::list_ids).map(|(system, _)| system).collect();
    let is_wanted = |target: &&Subscription| {
        let Some(when) = &target.when else { return true };
        let entity = Value::map::<&str>([]);
        // A condition that needs more than a record has is decided later, by the entity.
        let holds = |member: &MatchMember| {
            when.eval_bool(&Scope::new().with(&process.name, &member.record).with("entity", &entity))
        };
        members.iter().any(|member| holds(member) != Ok(false))
    };
    list_targets(process).filter(|target| !has.contains(&&*target.system)).filter(is_wanted).collect()
}

/// Returns the values that a record has for the fields of a process, by dotted path. Empty ones are null.
pub fn flatten(process: &Process, record: &Value) -> Vec<(String, Value)> {
    fn add(path: String, value: &Value, all: &mut Vec<(String, Value)>) {
        match value.as_map() {
            Some(members) => {
                for (name, value) in members {
                    add(format!("{path}.{name}"), value, all);
                }
            }
            None if value.as_text().is_some_and(|text| text.trim().is_empty()) => {
                all.push((path, Value::Null));
            }
            None => all.push((path, value.clone())),
        }
    }
    let mut all = Vec::new();
    for name in process.fields.keys().filter(|name| !matches!(name.as_str(), IDS | "merged_into")) {
        record.get(name).into_iter().for_each(|value| add(name.clone(), value, &mut all));
    }
    all
}

/// The values that the records of a row have for one field.
#[derive(Debug, Clone, PartialEq)]
pub struct FieldSides<'m> {
    /// The dotted path.
    pub path: String,
    /// Each system that has the field, with its value; null if it is empty.
    pub sides: Vec<(&'m str, Value)>,
}

impl FieldSides<'_> {
    /// Returns true if two sides have values, and not the same.
    pub fn is_conflict(&self) -> bool {
        let mut values = self.sides.iter().map(|(_, value)| value).filter(|value| !value.is_null());
        values.next().is_some_and(|first| values.any(|value| value != first))
    }
}

/// Returns the fields in which records are not equal.
pub fn list_unequal<'m>(process: &Process, members: &'m [MatchMember]) -> Vec<FieldSides<'m>> {
    let mut fields = BTreeMap::<String, Vec<_>>::new();
    for member in members {
        for (path, value) in flatten(process, &member.record) {
            fields.entry(path).or_default().push((member.system.as_deref().unwrap_or(OWN), value));
        }
    }
    let unequal = fields.into_iter().filter(|(_, sides)| sides.iter().any(|(_, value)| *value != sides[0].1));
    unequal.map(|(path, sides)| FieldSides { path, sides }).collect()
}

/// Returns those of the `unequal` fields that need a choice. In a map that changes as a whole, these are all members, unless one side
/// has all that the others have.
pub fn list_conflicts<'u, 'm>(process: &Process, unequal: &'u [FieldSides<'m>]) -> Vec<&'u FieldSides<'m>> {
    let is_torn = |name: &str| {
        let members = || unequal.iter().filter(move |field| root(&field.path) == name);
        let has_all = |system: &str| members().all(|field| !field.sides.contains(&(system, Value::Null)));
        let mut filled = members().flat_map(|field| &field.sides).filter(|(_, value)| !value.is_null());
        members().any(FieldSides::is_conflict) || !filled.any(|(system, _)| has_all(system))
    };
    let is_whole = |path: &str| process.find_member_rule(root(path)) == MemberRule::Whole;
    unequal
        .iter()
        .filter(|field| field.is_conflict() || (is_whole(&field.path) && is_torn(root(&field.path))))
        .collect()
}

/// Returns the path under which a person chooses about a value: its field, if that is a map with a rule of its own.
pub fn name_conflict<'p>(process: &Process, path: &'p str) -> &'p str {
    if process.find_member_rule(root(path)) == MemberRule::Separate { path } else { root(path) }
}

/// Returns the values that win where records differ, by path. `keep` names a system for a path, for a field, or as `*` for all fields
/// without an owner but `archived`: trusting a system's spelling must not archive a customer who is active elsewhere.
pub fn choose_values(process: &Process, members: &[MatchMember], keep: &Value) -> Value {
    let choose = |field: &FieldSides<'_>| {
        let for_all =
            || keep.get("*").filter(|_| field.path != "archived" && process.ownership(&field.path).is_none());
        let name = root(&field.path);
        if process.find_member_rule(name) == MemberRule::Whole {
            let named = keep.as_map()?.iter().find(|(path, _)| root(path) == name).map(|(_, system)| system);
            let system = named.or_else(for_all)?.as_text()?;
            let kept = members.iter().find(|member| member.system.as_deref().unwrap_or(OWN) == system)?;
            let has_any = kept.record.get(name)?.as_map()?.values().any(|value| !value.is_null());
            let value = field.sides.iter().find(|(side, _)| *side == system).filter(|_| has_any)?;
            return Some((field.path.clone(), value.1.clone()));
        }
        let system = keep.get(&field.path).or_else(|| keep.get(name)).or_else(for_all)?.as_text()?;
        let is_filler = |value: &Value| {
            process.matching.as_ref().is_some_and(|rules| rules.is_placeholder(&field.path, value))
        };
        let (_, kept) = field.sides.iter().find(|(side, value)| *side == system && !value.is_null())?;
        // "n/a" must not replace a tax number.
        let mut real =
            field.sides.iter().map(|(_, value)| value).filter(|value| !value.is_null() && !is_filler(value));
        let value = match real.next() {
            Some(first) if is_filler(kept) => real.all(|value| value == first).then(|| first.clone())?,
            _ => kept.clone(),
        };
        Some((field.path.clone(), value))
    };
    Value::map(list_conflicts(process, &list_unequal(process, members)).into_iter().filter_map(choose))
}

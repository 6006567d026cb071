//! Seeded runs: people edit, clear, archive, delete and merge in two or three systems, while messages are late and answers are lost.

use std::collections::{BTreeMap, BTreeSet};

use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use syncline_expr::subscription::DeletionPolicy;
use syncline_model::decision::{Exception, ExceptionClass};
use syncline_model::ownership::SyncStatus;
use syncline_model::value::Value;

use super::system::{Channel, FIELDS, PlayedSystem};
use super::world::{CUSTOMER, SyncWorld};

const KEYS: [&str; 3] = ["A", "B", "C"];

/// A fault that the checks must find.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum PlantedBug {
    /// A write has every field, and no condition.
    SendsEverything,
    /// A reading gives the record as it was at the reading before.
    ReadsStale,
    /// A conflict is closed before anybody sees it.
    HidesConflicts,
    /// The messages of one system are dropped.
    DropsMessages,
    /// The record forgets what its systems have.
    ForgetsAgreed,
}

/// The last edit of one field of one customer.
#[derive(Debug)]
struct LastEdit {
    system: usize,
    id: String,
    value: Value,
    /// True if an exception has shown it, or a person has removed it with its record.
    is_accounted_for: bool,
}

struct SyncRun {
    world: SyncWorld,
    rng: StdRng,
    edits: BTreeMap<(String, &'static str), LastEdit>,
    /// The customers that took part in a merge, in which the survivor's values win.
    merged: BTreeSet<String>,
    bug: Option<PlantedBug>,
    readings: BTreeMap<String, Value>,
    count: u32,
}

impl SyncRun {
    fn new(seed: u64, bug: Option<PlantedBug>) -> Self {
        let mut rng = StdRng::seed_from_u64(seed);
        let channels = match seed % 4 {
            0 if bug.is_none() => [Channel::Poll, Channel::Webhook],
            _ => [Channel::Read, Channel::Conditional],
        };
        let count = rng.random_range(2..=3);
        let systems = ["odoo", "crm", "shop"].into_iter().take(count).map(|name| PlayedSystem {
            reformats: rng.random_bool(0.4),
            can: [&[][..], &["delete"], &["merge"], &["delete", "merge"]][rng.random_range(0..4)],
            deleted: [DeletionPolicy::Ask, DeletionPolicy::Follow, DeletionPolicy::Recreate]
                [rng.random_range(0..3)],
            ..PlayedSystem::new(name, channels[rng.random_range(0..2)])
        });
        let mut world = SyncWorld::new(CUSTOMER, systems.collect());
        for key in KEYS {
            world.add(rng.random_range(0..count), key, &format!("{key} Trading Company Limited"));
        }
        world.settle();
        world.is_traced = count_seeds() == 1;
        Self {
            world,
            rng,
            edits: BTreeMap::new(),
            merged: BTreeSet::new(),
            bug,
            readings: BTreeMap::new(),
            count: 0,
        }
    }

    fn pick<T: Clone>(&mut self, all: &[T]) -> Option<T> {
        (!all.is_empty()).then(|| all[self.rng.random_range(0..all.len())].clone())
    }

    /// Returns a record that people can work on, with its customer's key.
    fn pick_row(&mut self, system: usize) -> Option<(String, String)> {
        let rows = self.world.systems[system].rows.iter().filter(|(_, row)| row.merged_into.is_none());
        let rows: Vec<_> =
            rows.filter_map(|(id, _)| Some((id.clone(), self.world.keys.get(id)?.clone()))).collect();
        self.pick(&rows)
    }

    fn act(&mut self) -> Option<()> {
        let system = self.rng.random_range(0..self.world.systems.len());
        let (id, key) = self.pick_row(system)?;
        let can_remove = self.world.systems[system].is_read() && self.bug.is_none();
        match self.rng.random_range(0..40) {
            0 if can_remove => {
                self.world.systems[system].rows.remove(&id);
                self.world.notify(system, &id);
            }
            1 if can_remove => {
                let (into, survivor) = self.pick_row(system).filter(|(_, other)| *other != key)?;
                if self.rng.random_bool(0.5) {
                    self.world.systems[system].merge(&id, &into);
                    self.world.notify(system, &id);
                } else {
                    self.world.command(&key, "record.merge", &format!(r#"{{"into": "{survivor}"}}"#));
                }
                self.merged.extend([key, survivor]);
            }
            _ => self.edit(system, id, key),
        }
        Some(())
    }

    fn edit(&mut self, system: usize, id: String, key: String) {
        self.count += 1;
        let field = FIELDS[self.rng.random_range(0..FIELDS.len())];
        let (count, before) = (self.count, self.world.systems[system].get(&id, field));
        let value = match field {
            "archived" => Value::Bool(before != true.into()),
            "name" => format!("Name {count:03} Trading Company").into(),
            _ if !before.is_null() && self.rng.random_bool(0.2) => Value::Null,
            "phone" => format!("040 {count:06}").into(),
            _ => format!("City {count:03}").into(),
        };
        self.world.edit(system, &id, field, &value);
        // Values that come again can make an edit and its reversal look like no edit.
        let is_accounted_for = value.as_text().is_none();
        self.edits.insert((key, field), LastEdit { system, id, value, is_accounted_for });
    }

    fn deliver_one(&mut self) {
        let mut index = self.rng.random_range(0..self.world.notices.len().max(1));
        let Some(notice) = self.world.notices.get(index).cloned() else { return };
        if self.bug == Some(PlantedBug::DropsMessages) && notice.system == 0 {
            self.world.notices.remove(index);
            return;
        }
        if !self.world.systems[notice.system].is_read() {
            index = self.world.notices.iter().position(|first| first.id == notice.id).unwrap();
        } else if self.rng.random_bool(0.1) {
            self.world.notices.push(notice); // it comes twice
        }
        self.world.deliver(index);
    }

    fn advance_one(&mut self) {
        let Some((call, mut effect)) = self.pick(&self.world.list_calls()) else { return };
        let is_lost = *effect.connector != *"entity" && self.rng.random_bool(0.1);
        let can_repeat =
            self.world.systems.iter().all(PlayedSystem::is_read) || &*effect.operation == "create";
        if is_lost && can_repeat {
            self.world.answers.remove(&call); // the node was killed, and makes the call again
        }
        if self.bug == Some(PlantedBug::SendsEverything) {
            let members = effect
                .input
                .as_map()
                .unwrap()
                .iter()
                .filter(|(name, _)| !["changed", "revision"].contains(&name.as_str()));
            effect.input = Value::map(members.map(|(name, value)| (name.clone(), value.clone())));
        }
        self.world.advance(&call, &effect);
        if self.bug == Some(PlantedBug::ReadsStale)
            && let Some((_, answer)) =
                self.world.answers.get_mut(&call).filter(|_| &*effect.operation == "read")
        {
            *answer = self
                .readings
                .insert(effect.input.to_json(), answer.clone())
                .unwrap_or_else(|| answer.clone());
        }
    }

    fn decide_one(&mut self) {
        let Some((key, open)) = self.pick(&self.world.list_exceptions()) else { return };
        let choices: &[&str] = match open.detail.get("kind").and_then(Value::as_text) {
            Some("deleted") => &["Delete it everywhere", "Create it again"],
            Some("not_kept") => &["retry"],
            Some("twin") => &["Merge the two"],
            Some(_) => &["retry", "resolve"],
            None if open.effect.is_some() => &["retry"],
            None => &["resolve"],
        };
        let choice = self.pick(choices).unwrap();
        self.world.decide(&key, open.number, choice);
    }

    /// Marks the edits that need not be there at the end.
    fn account(&mut self) {
        let shown = if self.bug == Some(PlantedBug::HidesConflicts) {
            Vec::new()
        } else {
            self.world.list_exceptions()
        };
        let raced = std::mem::take(&mut self.world.raced);
        for ((key, field), edit) in &mut self.edits {
            let system = &self.world.systems[edit.system];
            let shows = |(of, open): &(String, Exception)| {
                let sides = ["standing", "proposed"].into_iter().filter_map(|side| open.detail.get(side));
                of == key
                    && open.class == ExceptionClass::Conflict
                    && sides.into_iter().any(|side| is_form_of(side, &edit.value))
            };
            let is_raced =
                |(id, raced): &(String, &str)| self.world.keys.get(id) == Some(key) && raced == field;
            edit.is_accounted_for |= shown.iter().any(shows)
                || !system.rows.contains_key(&edit.id)
                || (self.bug != Some(PlantedBug::SendsEverything) && raced.iter().any(is_raced));
        }
    }

    fn step(&mut self, with_people: bool) {
        match self.rng.random_range(0..20) {
            0..2 if with_people => drop(self.act()),
            2 => self.decide_one(),
            3..8 => self.deliver_one(),
            _ => self.advance_one(),
        }
        if self.bug == Some(PlantedBug::ForgetsAgreed) && self.rng.random_bool(0.05) {
            self.world
                .records
                .values_mut()
                .for_each(|entity| entity.state.origins.as_mut().unwrap().revisions.clear());
        }
        self.account();
    }

    fn play(mut self) -> Result<(), String> {
        (0..300).for_each(|_| self.step(true));
        let is_quiet = |world: &SyncWorld| {
            let can_arrive = world.notices.iter().any(|notice| world.keys.contains_key(&notice.id));
            !can_arrive && world.list_calls().is_empty() && world.list_exceptions().is_empty()
        };
        for _ in 0..2 {
            for _ in 0..5_000 {
                if is_quiet(&self.world) {
                    break;
                }
                self.step(false);
            }
            self.world.wait(1);
            self.account();
        }
        if !is_quiet(&self.world) {
            return Err(format!("no rest: {:?} {:?}", self.world.list_calls(), self.world.list_exceptions()));
        }
        self.check_equal()?;
        self.check_edits()?;
        self.check_idle()
    }

    /// Checks that each system has each customer once, with the record's values.
    fn check_equal(&self) -> Result<(), String> {
        let world = &self.world;
        for (index, system) in world.systems.iter().enumerate() {
            let mut unclaimed = system.list_active();
            for (key, entity) in
                world.records.iter().filter(|(key, _)| world.find_field(key, "merged_into").is_null())
            {
                let id = world.find_id(key, index);
                unclaimed.retain(|other| *other != id);
                let stand = entity.state.origins.as_ref().unwrap().systems[system.name].stand;
                if stand != SyncStatus::InSync {
                    return Err(format!("{key} is {stand:?} in {}", system.name));
                }
                if system.rows.get(&id).is_none_or(|row| row.merged_into.is_some()) {
                    if world.find_field(key, "archived") == true.into() {
                        continue;
                    }
                    return Err(format!("{} lacks {key}", system.name));
                }
                for field in FIELDS {
                    let (theirs, ours) = (system.get(&id, field), world.find_field(key, field));
                    if !is_form_of(&theirs, &ours) {
                        return Err(format!("{field} of {key} is {ours}, but {theirs} in {}", system.name));
                    }
                }
            }
            if !unclaimed.is_empty() {
                return Err(format!("{unclaimed:?} belong to nobody"));
            }
        }
        Ok(())
    }

    fn check_edits(&self) -> Result<(), String> {
        let due =
            self.edits.iter().filter(|((key, _), edit)| !edit.is_accounted_for && !self.merged.contains(key));
        for ((key, field), edit) in due {
            let last = self.world.find_field(key, field);
            if !is_form_of(&last, &edit.value) {
                return Err(format!("{field} of {key} is {last}; {edit:?} is lost"));
            }
        }
        Ok(())
    }

    fn check_idle(&mut self) -> Result<(), String> {
        self.world.writes.clear();
        for system in 0..self.world.systems.len() {
            for id in self.world.systems[system].rows.keys().cloned().collect::<Vec<_>>() {
                self.world.notify(system, &id);
            }
        }
        self.world.settle();
        if self.world.writes.is_empty() {
            Ok(())
        } else {
            Err(format!("nobody edits, and yet: {:?}", self.world.writes))
        }
    }
}

/// Returns true if two values are equal once the system that reformats has stored them.
fn is_form_of(one: &Value, other: &Value) -> bool {
    let system = PlayedSystem { reformats: true, ..PlayedSystem::new("", Channel::Read) };
    let format = |value: &Value| system.format("name", &system.format("phone", value));
    format(one) == format(other)
}

fn read_setting(name: &str, default: u64) -> u64 {
    std::env::var(name).map_or(default, |text| text.parse().unwrap())
}

/// Returns the number of seeds that `SIM_SEEDS` asks for. It is a number, or `full`.
fn count_seeds() -> u64 {
    let is_full = std::env::var("SIM_SEEDS").is_ok_and(|text| text == "full");
    if is_full { 200 } else { read_setting("SIM_SEEDS", 20) }
}

#[test]
fn systems_end_equal_and_every_edit_is_accounted_for() {
    let first = read_setting("SIM_FIRST", 0);
    let seeds = first..first + count_seeds();
    let failed: Vec<_> =
        seeds.filter_map(|seed| Some((seed, SyncRun::new(seed, None).play().err()?))).collect();
    assert!(failed.is_empty(), "again with SIM_SEEDS=1 and SIM_FIRST=…: {failed:#?}");
}

#[test]
fn the_checks_find_each_planted_fault() {
    use PlantedBug::{DropsMessages, ForgetsAgreed, HidesConflicts, ReadsStale, SendsEverything};
    for bug in [SendsEverything, ReadsStale, HidesConflicts, DropsMessages, ForgetsAgreed] {
        assert!((0..200).any(|seed| SyncRun::new(seed, Some(bug)).play().is_err()), "{bug:?}");
    }
}

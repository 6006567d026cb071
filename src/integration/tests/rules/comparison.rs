//! Plays many histories: against the release, against a release with a planted fault, and against the recording.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::path::Path;
use std::sync::Arc;

use syncline_actors::hash::Hash;
use syncline_actors::migration::MigrationPlan;
use syncline_actors::process::{Process, Transition};
use syncline_integration::Integration;

use crate::company::Company;
use crate::history::{Difference, History, SEEDS_WITH_PAGES, Story};

/// The number of histories in the usual tests.
pub(crate) const HISTORIES_FEW: u64 = 120;

/// The number of histories in which a planted fault must show.
const HISTORIES_FOR_FAULT: u64 = 2_000;

/// A company under the released packages and under today's.
struct Pair {
    company: Company,
    released: Arc<Process>,
    today: Integration,
}

impl Pair {
    fn load_all<S: Story>() -> Vec<Self> {
        let is_other = std::env::var_os("RELEASED").is_some();
        let companies = S::list_companies().into_iter().filter(|company| is_other || !company.is_corrected);
        let load = |company: Company| {
            let released = company.load_released().catalog.newest(S::PROCESS).unwrap().clone();
            Self { company, today: company.load_today(Some(&released)), released }
        };
        companies.map(load).collect()
    }

    fn get_process(&self) -> &Process {
        self.today.catalog.newest(&self.released.name).unwrap()
    }

    fn find_migration(&self) -> Option<&MigrationPlan> {
        let (name, from, to) = (&self.released.name, self.released.version, self.get_process().version);
        (from != to).then(|| &self.today.migrations[&format!("{name}.{from}-{to}")])
    }
}

fn read_number(variable: &str) -> Option<u64> {
    std::env::var(variable).ok().map(|number| number.parse().unwrap())
}

fn pick<T>(among: &[T], seed: u64) -> &T {
    &among[usize::try_from(seed).unwrap() % among.len()]
}

/// The effects, choices and states that no history has reached.
pub(crate) struct Unreached(BTreeSet<String>);

impl Unreached {
    pub(crate) fn require_everything<S: Story>(self) {
        assert_eq!(
            self.0,
            S::UNREACHED.iter().map(|name| (*name).to_owned()).collect(),
            "these were not reached"
        );
    }
}

/// Requires that both decide the same after every input. In a third of the histories, the record is migrated in the middle.
#[expect(clippy::print_stderr, reason = "`--nocapture` shows how far the histories go")]
pub(crate) fn compare_with_release<S: Story>(count: u64) -> Unreached {
    let pairs = Pair::load_all::<S>();
    let mut unreached = list_reachable(pairs[0].get_process());
    let (mut excused, mut faults) = (BTreeMap::<_, u64>::new(), BTreeMap::new());
    let count = read_number("HISTORIES").unwrap_or(count);
    let seeds = read_number("HISTORY").map_or(0..count, |seed| seed..seed + 1);
    for seed in seeds {
        let pair = pick(&pairs, seed);
        let mut history = History::<S>::new(&pair.company, seed, pair.get_process(), Some(&pair.released));
        let is_migrated = (seed / pairs.len() as u64).is_multiple_of(3);
        if let Err(difference) = history.play(pair.find_migration().filter(|_| is_migrated)) {
            match find_excuse::<S>(&difference) {
                Some(why) => *excused.entry(why).or_default() += 1,
                None => keep_shortest(&mut faults, &difference, &history.text),
            }
        }
        unreached.retain(|name| !history.reached.contains(name));
    }
    eprintln!("intended differences: {excused:#?}\nnot reached: {unreached:#?}");
    let kinds = faults.len();
    assert!(
        kinds == 0,
        "{kinds} kinds of differences:\n\n{}",
        faults.into_values().take(6).collect::<Vec<_>>().join("\n")
    );
    Unreached(unreached)
}

/// Names a difference that is intended, in this process or in all.
fn find_excuse<S: Story>(difference: &Difference) -> Option<&'static str> {
    let Difference { input, aspects, .. } = difference;
    let is_stranding =
        |(aspect, _, today): &(String, String, String)| aspect == "verdict" && today.contains("Stranded");
    if input.starts_with("resolve") && aspects.iter().any(is_stranding) {
        Some("a letter whose answer is awaited can no longer be marked as done")
    } else if input.starts_with("book_payout.failed") {
        Some("a refused payout returns to its hold")
    } else {
        S::excuse(difference)
    }
}

/// Requires that no way of closing an exception leaves a record waiting for a call that is not under way.
pub(crate) fn close_carelessly<S: Story>() {
    let companies: Vec<_> =
        S::list_companies().into_iter().map(|company| (company, company.load_today(None))).collect();
    for seed in 0..read_number("HISTORIES").unwrap_or(300) {
        let (company, integration) = pick(&companies, seed);
        History::<S>::new(company, seed, integration.catalog.newest(S::PROCESS).unwrap(), None)
            .play_carelessly();
    }
}

/// Keeps the shortest history for each kind of difference.
fn keep_shortest(faults: &mut BTreeMap<String, String>, difference: &Difference, history: &str) {
    let (mut kind, mut text) = (difference.status.clone(), history.to_owned());
    for (aspect, released, today) in &difference.aspects {
        kind.push_str(aspect);
        writeln!(text, "  {aspect} differs\n    released: {released}\n    today:    {today}").unwrap();
    }
    if faults.get(&kind).is_none_or(|known| known.len() > text.len()) {
        faults.insert(kind, text);
    }
}

fn list_reachable(process: &Process) -> BTreeSet<String> {
    let effects = process.effects.keys().map(|name| format!("effect {name}"));
    let states = process.states.iter().flat_map(|(name, state)| {
        let choices = state.hold.iter().flat_map(|hold| &hold.choices);
        choices.map(move |choice| format!("choice {name}: {}", choice.name)).chain([format!("state {name}")])
    });
    effects.chain(states).collect()
}

fn list_transitions(process: &mut Process) -> Vec<&mut Vec<Transition>> {
    let own = process.states.values_mut().flat_map(|state| {
        let timers = state.timers.iter_mut().map(|timer| &mut timer.then);
        state.on.values_mut().chain([&mut state.always]).chain(timers)
    });
    own.chain(process.anywhere.values_mut()).collect()
}

/// Removes one transition of the release after the other, and requires that some history shows each loss.
pub(crate) fn plant_faults<S: Story>() {
    let pairs = Pair::load_all::<S>();
    let mut whole = Process::clone(&pairs[0].released);
    let lines: BTreeSet<_> =
        list_transitions(&mut whole).into_iter().flatten().map(|one| one.place.clone()).collect();
    // The histories that have shown a fault are tried first.
    let mut telling: Vec<u64> = Vec::new();
    let mut unnoticed = Vec::new();
    for line in &lines {
        let plant = |pair: &Pair| {
            let mut faulty = Process::clone(&pair.released);
            for list in list_transitions(&mut faulty) {
                list.retain(|one| one.place != *line);
            }
            faulty
        };
        let faulty: Vec<Process> = pairs.iter().map(plant).collect();
        let shows = |seed: &u64| {
            let pair = pick(&pairs, *seed);
            let played =
                History::<S>::new(&pair.company, *seed, pair.get_process(), Some(pick(&faulty, *seed)))
                    .play(None);
            played.is_err_and(|difference| find_excuse::<S>(&difference).is_none())
        };
        if !telling.iter().any(shows) {
            match (SEEDS_WITH_PAGES..SEEDS_WITH_PAGES + HISTORIES_FOR_FAULT).find(shows) {
                Some(seed) => telling.push(seed),
                None => unnoticed.push(line.to_string()),
            }
        }
    }
    assert!(
        unnoticed.len() <= S::HARMLESS_FAULTS_MAX,
        "of {} faults, these went unnoticed: {unnoticed:#?}",
        lines.len()
    );
}

/// Requires the states and calls that are recorded for each seed. `RECORD=1` writes them, which is right only after a change of the
/// histories: a change of what is booked needs a new edition.
pub(crate) fn compare_with_recording<S: Story>() {
    let companies: Vec<_> =
        S::list_companies().into_iter().map(|company| (company, company.load_today(None))).collect();
    let play = |seed| {
        let (company, integration) = pick(&companies, seed);
        let mut history =
            History::<S>::new(company, seed, integration.catalog.newest(S::PROCESS).unwrap(), None);
        history.play(None).unwrap();
        (Hash::of(history.calls.as_bytes()).to_string()[..4].to_owned(), history.text)
    };
    let played: Vec<_> = (0..400).map(play).collect();
    let file =
        Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/rules/{}.edition-1.txt", S::PROCESS));
    if std::env::var_os("RECORD").is_some() {
        let lines = played
            .chunks(20)
            .map(|line| line.iter().map(|(digest, _)| &**digest).collect::<Vec<_>>().join(" ") + "\n");
        std::fs::write(&file, lines.collect::<String>()).unwrap();
    }
    let recorded = std::fs::read_to_string(&file).unwrap();
    assert_eq!(recorded.split_whitespace().count(), played.len());
    let changed = played.iter().zip(recorded.split_whitespace()).filter(|((digest, _), was)| digest != was);
    if let Some(((_, text), _)) = changed.min_by_key(|((_, text), _)| text.len()) {
        panic!("edition 1 now makes other calls in this history:\n{text}");
    }
}

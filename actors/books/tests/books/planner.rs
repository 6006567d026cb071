//! Seeded histories of one sale, planned into a double-entry ledger that knows nothing of the planner.

mod cases;
mod ledger;
mod process;
mod shop;

use std::collections::BTreeMap;

use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use syncline_model::hash::Hash;

use self::process::{Bug, Process};
use self::shop::Shop;

const HISTORIES: u64 = 10_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Ending {
    Right,
    /// A person was asked, after a restore or about an edit or refund that fits no invoice.
    Asked,
}

/// Plays one history. The error says how the books are wrong.
fn play(seed: u64, process: &mut Process) -> Result<(Ending, bool), String> {
    let mut chance = StdRng::seed_from_u64(seed);
    let mut shop = Shop::open(&mut chance);
    if chance.random_bool(0.1) {
        process.ledger.book_as_clerk(&shop);
        shop.is_unseen_news_unsafe = true;
        shop.shipments = None;
    }
    let (may_restore, mut backups, mut was_restored) =
        (chance.random_bool(0.3), vec![process.memory.clone()], false);
    let steps = chance.random_range(1..10);
    for step in 0..=steps {
        if may_restore && chance.random_bool(0.25) {
            process.memory = backups[chance.random_range(0..backups.len())].clone();
            was_restored = true;
        }
        if step == steps || shop.is_unseen_news_unsafe || chance.random_bool(0.6) {
            shop.is_unseen_news_unsafe = false;
            if let Err(question) = process.take(&shop, &mut chance, &mut backups) {
                process.ledger.check_nothing_is_doubled(&shop)?;
                return if was_restored || shop.has_mixed_changes() {
                    Ok((Ending::Asked, was_restored))
                } else {
                    Err(question)
                };
            }
        }
        if step < steps {
            shop.act(&mut chance);
        }
    }
    let entries = process.ledger.count_entries();
    process.take(&shop, &mut chance, &mut backups)?;
    if process.ledger.count_entries() != entries {
        return Err("the same report has posted again".to_owned());
    }
    process.ledger.compare(&shop).map(|()| (Ending::Right, was_restored))
}

#[test]
fn every_history_ends_in_the_shops_own_balances_or_with_a_question() {
    let mut endings: BTreeMap<(Ending, bool), u64> = BTreeMap::new();
    // The last two have a refund and a return that a restore loses, and then a further invoice for the same goods.
    for seed in (0..HISTORIES).chain([14_726, 16_560]) {
        *endings
            .entry(play(seed, &mut Process::new(None)).unwrap_or_else(|why| panic!("seed {seed}: {why}")))
            .or_default() += 1;
    }
    let count = |ending, was_restored| endings.get(&(ending, was_restored)).copied().unwrap_or_default();
    assert!(count(Ending::Asked, false) * 50 < count(Ending::Right, false), "{endings:?}");
    assert!(count(Ending::Asked, true) * 4 < count(Ending::Right, true), "{endings:?}");
}

#[test]
fn the_ledger_notices_each_planted_bug() {
    for bug in [Bug::NoSearch, Bug::TotalAsPayment, Bug::DayOfReading, Bug::GoodsForgotten] {
        assert!(
            (0..HISTORIES).any(|seed| play(seed, &mut Process::new(Some(bug))).is_err()),
            "{bug:?} is not noticed"
        );
    }
}

/// The file has a digest of the plans of each seed, as release 0.4 made them. A change of the planner that alters one needs a new edition.
/// After a change of the histories alone, `RECORD=1` writes the file again.
#[test]
fn the_first_edition_makes_the_plans_of_its_release() {
    let digest = |seed| {
        let mut process = Process::new(None);
        process.edition = 1;
        play(seed, &mut process).expect("the books are right");
        Hash::of(process.plans.as_bytes()).to_string()[..4].to_owned()
    };
    let digests: Vec<String> = (0..1_000).map(digest).collect();
    let file = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/books/planner/edition-1.txt");
    if std::env::var_os("RECORD").is_some() {
        std::fs::write(file, digests.chunks(20).map(|line| line.join(" ") + "\n").collect::<String>())
            .expect("it can be written");
    }
    let recorded = std::fs::read_to_string(file).expect("it is there");
    let mut recorded = recorded.split_whitespace();
    let changed = digests.iter().position(|digest| recorded.next() != Some(digest));
    assert_eq!(changed, None, "the history of this seed has other plans");
}

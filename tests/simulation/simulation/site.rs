//! The environment of a single node: an in-memory store with bursts of faults.

use std::sync::{Mutex, Weak};
use std::time::Duration;

use syncline_actors::time::Timestamp;
use syncline_journal_memory::MemoryJournal;

use super::bugs::Bug;
use super::chance::Chance;
use super::ground::{BEGIN, Simulation, lock};

/// The minimum and maximum lifetime of a node, in milliseconds.
pub(crate) const LIFETIME_MS: (u64, u64) = (5_000, 60_000);

/// The maximum downtime of a node.
pub(crate) const DOWNTIME_MAX_MS: u64 = 3_000;

/// The fault rates of a seed, per thousand unless stated otherwise.
#[derive(Debug, Clone)]
pub(crate) struct FaultRates {
    /// The chance of a crash at each crash point, per hundred thousand.
    pub(crate) crash: u64,
    pub(crate) crashes_max: u64,
    /// The chance of a fault in a call to the store.
    pub(crate) store: u64,
    /// The chance of a fault in a call to a vendor.
    pub(crate) vendor: u64,
    /// The chance of a fault between clients and the node.
    pub(crate) network: u64,
    /// The chance of a panic in a decision, per ten thousand.
    pub(crate) panic: u64,
    pub(crate) entities: u64,
    pub(crate) resident_max: usize,
    pub(crate) idle: Duration,
    pub(crate) entity_in_flight_max: usize,
    pub(crate) bytes_in_flight_max: u32,
    pub(crate) snapshot_tail: u64,
    pub(crate) snapshot_every: u64,
}

impl FaultRates {
    pub(crate) fn new(seed: u64) -> Self {
        let mut chance = Chance::new(seed, "temper");
        Self {
            crash: chance.one(&[0, 100, 400, 1_500]),
            crashes_max: chance.within(1, 12),
            store: chance.one(&[0, 2, 10, 30]),
            vendor: chance.one(&[0, 150, 350, 500]),
            network: chance.one(&[0, 50, 200]),
            panic: chance.one(&[0, 0, 20, 100]),
            entities: chance.within(2, 7),
            resident_max: usize::try_from(chance.one(&[1, 2, 3, 50])).unwrap(),
            idle: chance.one(&[Duration::from_millis(200), Duration::from_secs(3), Duration::from_secs(30)]),
            entity_in_flight_max: usize::try_from(chance.one(&[2, 4, 16])).unwrap(),
            bytes_in_flight_max: chance.one(&[3_000, 20_000, 1 << 20]),
            snapshot_tail: chance.one(&[1, 3, 16]),
            snapshot_every: chance.one(&[2, 7, 256]),
        }
    }
}

/// The store and its faults.
#[derive(Debug)]
pub(crate) struct Site {
    pub(crate) memory: MemoryJournal,
    /// The end of the store's current burst of faults.
    bad_until: Mutex<Timestamp>,
}

impl Site {
    pub(crate) fn new(
        _ground: &Weak<Simulation>,
        _seed: u64,
        _bug: Option<Bug>,
        _temper: &FaultRates,
    ) -> Self {
        Self { memory: MemoryJournal::new(), bad_until: Mutex::new(BEGIN) }
    }

    /// Returns the simulation's own handle on the store, which has no faults.
    pub(crate) fn store(&self) -> &MemoryJournal {
        &self.memory
    }
}

impl Simulation {
    /// Decides whether the next node starts before the old one has ended.
    pub(crate) fn leaves_behind(&self) -> bool {
        self.chance("end", |chance| chance.per_mille(300))
    }

    /// Decides whether a write fails. Faults come in bursts, which can last for seconds.
    pub(crate) fn store_trouble(&self) -> bool {
        let mut bad_until = lock(&self.site.bad_until);
        if self.now() < *bad_until {
            return self.trouble("store spell", 400);
        }
        let trouble = self.trouble("store", self.temper.store);
        if trouble {
            let spell = self.chance("store spell length", |chance| chance.one(&[0, 0, 1_000, 8_000]));
            *bad_until = self.now().plus(Duration::from_millis(spell));
        }
        trouble
    }
}

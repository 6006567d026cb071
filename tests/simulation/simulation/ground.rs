//! The simulation's shared state, which survives crashes: the store, the book, the ledger, the clients' notes
//! and the randomness. It is the same for one node and for a cluster; only [`Site`] differs.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Deref;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};

use syncline_actors::outbox::ExceptionRow;
use syncline_actors::time::Timestamp;
use syncline_base::clock::{Clock as _, TokioClock};
use syncline_journal::{ExceptionFilter, OperationsStore as _};

use super::book::Book;
use super::bugs::Bug;
use super::chance::{Chance, Trace, TraceLevel};
use super::client::Notes;
use super::life::Flag;
use super::node::Running;
use super::site::{FaultRates, Site};
use super::vendor::Ledger;

pub(crate) const BEGIN: Timestamp = Timestamp(1_764_000_000_000);

/// The state that survives a crash.
#[derive(Debug)]
pub(crate) struct Simulation {
    pub(crate) seed: u64,
    pub(crate) bug: Option<Bug>,
    pub(crate) temper: FaultRates,
    pub(crate) clock: TokioClock,
    pub(crate) site: Site,
    book: Mutex<Book>,
    ledger: Mutex<Ledger>,
    notes: Mutex<Notes>,
    trace: Mutex<Trace>,
    chances: Mutex<BTreeMap<&'static str, Chance>>,
    /// The running nodes, by index.
    nodes: Mutex<BTreeMap<usize, Arc<Running>>>,
    /// Effects exempt from the delivery guarantees, because the record of their attempts was lost.
    pub(crate) forgiven: Mutex<BTreeSet<String>>,
    /// Set once no more faults are injected.
    quiet: AtomicBool,
    crashes: AtomicU64,
    lives: AtomicU64,
    violation: Mutex<Option<String>>,
    violated: Flag,
}

pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().expect("no code panics while it holds a part of the world")
}

impl Simulation {
    pub(crate) fn new(seed: u64, bug: Option<Bug>, show: TraceLevel) -> Arc<Self> {
        let temper = FaultRates::new(seed);
        Arc::new_cyclic(|ground| Self {
            seed,
            bug,
            site: Site::new(ground, seed, bug, &temper),
            temper,
            clock: TokioClock::starting_at(BEGIN),
            book: Mutex::default(),
            ledger: Mutex::default(),
            notes: Mutex::default(),
            trace: Mutex::new(Trace::new(show)),
            chances: Mutex::default(),
            nodes: Mutex::default(),
            forgiven: Mutex::default(),
            quiet: AtomicBool::new(false),
            crashes: AtomicU64::new(0),
            lives: AtomicU64::new(0),
            violation: Mutex::default(),
            violated: Flag::default(),
        })
    }

    pub(crate) fn now(&self) -> Timestamp {
        self.clock.now()
    }

    pub(crate) fn book(&self) -> MutexGuard<'_, Book> {
        lock(&self.book)
    }

    pub(crate) fn ledger(&self) -> MutexGuard<'_, Ledger> {
        lock(&self.ledger)
    }

    pub(crate) fn notes(&self) -> MutexGuard<'_, Notes> {
        lock(&self.notes)
    }

    /// Draws from the random stream for `use_of`.
    pub(crate) fn chance<T>(&self, use_of: &'static str, draw: impl FnOnce(&mut Chance) -> T) -> T {
        let mut chances = lock(&self.chances);
        draw(chances.entry(use_of).or_insert_with(|| Chance::new(self.seed, use_of)))
    }

    // ---- reporting ----

    pub(crate) fn line(&self, what: &str) {
        let at = u64::try_from(self.now().since(BEGIN).as_millis()).unwrap();
        lock(&self.trace).line(at, what);
    }

    /// Whether `what` was counted before.
    pub(crate) fn has_happened(&self, what: &'static str) -> bool {
        self.trace(|trace| trace.counts.contains_key(what))
    }

    pub(crate) fn count(&self, what: &'static str) {
        lock(&self.trace).count(what);
    }

    pub(crate) fn trace<T>(&self, read: impl FnOnce(&Trace) -> T) -> T {
        read(&lock(&self.trace))
    }

    /// Records a violation. Only the first one counts, and it ends the run.
    pub(crate) fn record_violation(&self, what: String) {
        self.line(&format!("VIOLATION {what}"));
        lock(&self.violation).get_or_insert(what);
        self.violated.raise();
    }

    pub(crate) fn check(&self, checked: Result<(), String>) {
        if let Err(what) = checked {
            self.record_violation(what);
        }
    }

    pub(crate) fn violation(&self) -> Option<String> {
        lock(&self.violation).clone()
    }

    /// Waits for a violation.
    pub(crate) async fn until_violated(&self) {
        self.violated.until_up().await;
    }

    // ---- faults ----

    pub(crate) fn be_quiet(&self) {
        self.line("no more faults");
        self.quiet.store(true, Ordering::Relaxed);
    }

    pub(crate) fn is_quiet(&self) -> bool {
        self.quiet.load(Ordering::Relaxed)
    }

    /// Decides whether to inject a fault now, with a probability of `per_mille` per thousand.
    pub(crate) fn trouble(&self, use_of: &'static str, per_mille: u64) -> bool {
        !self.is_quiet() && self.chance(use_of, |chance| chance.per_mille(per_mille))
    }

    pub(crate) fn crashes_now(&self) -> bool {
        if self.is_quiet() || self.crashes.load(Ordering::Relaxed) >= self.temper.crashes_max {
            return false;
        }
        let now = self.chance("crash", |chance| chance.below(100_000) < self.temper.crash);
        self.crashes.fetch_add(u64::from(now), Ordering::Relaxed);
        now
    }

    /// Returns the number of the next incarnation.
    pub(crate) fn next_life(&self) -> u64 {
        self.lives.fetch_add(1, Ordering::Relaxed)
    }

    /// True if the effect under `key` is exempt from the delivery guarantees.
    pub(crate) fn forgives(&self, key: &str) -> bool {
        lock(&self.forgiven).contains(key)
    }

    /// Returns the open exceptions, except those of quarantined messages.
    pub(crate) async fn exceptions(&self) -> Vec<ExceptionRow> {
        let filter =
            ExceptionFilter { kind: Some("order".to_owned()), limit: 1000, ..ExceptionFilter::default() };
        self.store().exceptions(&filter).await.expect("the store itself never fails")
    }

    // ---- the nodes ----

    /// Picks a random running node for a client.
    pub(crate) fn node(&self) -> Option<Arc<Running>> {
        let nodes = self.nodes();
        let place = self.chance("which node", |chance| chance.below(nodes.len().max(1) as u64));
        nodes.get(usize::try_from(place).unwrap()).cloned()
    }

    /// Returns the running nodes.
    pub(crate) fn nodes(&self) -> Vec<Arc<Running>> {
        lock(&self.nodes).values().cloned().collect()
    }

    pub(crate) fn set_node(&self, index: usize, node: Option<Arc<Running>>) {
        match node {
            Some(node) => lock(&self.nodes).insert(index, node),
            None => lock(&self.nodes).remove(&index),
        };
    }

    pub(crate) fn forget_nodes(&self) {
        lock(&self.nodes).clear();
    }
}

/// Gives direct access to the site: the store and the rest of the nodes' environment.
impl Deref for Simulation {
    type Target = Site;

    fn deref(&self) -> &Site {
        &self.site
    }
}

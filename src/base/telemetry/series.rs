//! Caches time series per thread, so that each is looked up in the registry once and not for every message.

use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::hash::{BuildHasher as _, Hash as _, Hasher as _};
use std::sync::atomic::{AtomicBool, Ordering};

use foldhash::fast::RandomState;
use metrics::{Counter, Histogram};

use super::metric::Metric;

/// True if the registry of the process is installed. Its series live as long as the process, so they may be cached.
static BEGUN: AtomicBool = AtomicBool::new(false);

thread_local! {
    static COUNTERS: RefCell<SeriesCache<Counter>> = RefCell::default();
    static HISTOGRAMS: RefCell<SeriesCache<Histogram>> = RefCell::default();
    /// True while this thread uses a registry of its own.
    static ASIDE: Cell<bool> = const { Cell::new(false) };
}

/// Allows caching from now on.
pub(super) fn enable_cache() {
    BEGUN.store(true, Ordering::Release);
}

/// Runs `f` without the cache.
pub(super) fn without_cache<T>(f: impl FnOnce() -> T) -> T {
    let before = ASIDE.replace(true);
    let outcome = f();
    ASIDE.set(before);
    outcome
}

pub(super) fn with_counter(metric: &Metric, values: &[&str], count: impl FnOnce(&Counter)) {
    let find = || metrics::counter!(metric.name, metric.labels(values));
    if is_caching() {
        COUNTERS.with_borrow_mut(|known| count(known.get(metric.name, values, find)));
    } else {
        count(&find());
    }
}

pub(super) fn with_histogram(metric: &Metric, values: &[&str], record: impl FnOnce(&Histogram)) {
    let find = || metrics::histogram!(metric.name, metric.labels(values));
    if is_caching() {
        HISTOGRAMS.with_borrow_mut(|known| record(known.get(metric.name, values, find)));
    } else {
        record(&find());
    }
}

fn is_caching() -> bool {
    BEGUN.load(Ordering::Acquire) && !ASIDE.get()
}

/// Series by a hash of their name and labels. Series with the same hash are compared.
struct SeriesCache<S> {
    series: HashMap<u64, Vec<CachedSeries<S>>, RandomState>,
}

/// A cached series with its metric's name and the values of its labels.
struct CachedSeries<S> {
    name: &'static str,
    values: Box<[Box<str>]>,
    series: S,
}

impl<S> Default for SeriesCache<S> {
    fn default() -> Self {
        Self { series: HashMap::default() }
    }
}

impl<S> SeriesCache<S> {
    fn get(&mut self, name: &'static str, values: &[&str], find: impl FnOnce() -> S) -> &S {
        let mut hash = self.series.hasher().build_hasher();
        name.hash(&mut hash);
        values.hash(&mut hash);
        let alike = self.series.entry(hash.finish()).or_default();
        let same = |one: &CachedSeries<S>| {
            one.name == name && one.values.iter().map(|value| &**value).eq(values.iter().copied())
        };
        let place = alike.iter().position(same).unwrap_or_else(|| {
            let values = values.iter().map(|value| (*value).into()).collect();
            alike.push(CachedSeries { name, values, series: find() });
            alike.len() - 1
        });
        &alike[place].series
    }
}

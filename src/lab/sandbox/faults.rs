//! Faults on demand: chooses which requests of an operation fail, and how. The seed fixes the choice: the n-th request of an
//! operation has the same result in every run, whatever other requests arrive in between.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use syncline_actors::time::Timestamp;

/// Systems whose tokens can expire.
const WITH_TOKENS: [&str; 9] = ["billing", "cpq", "crm", "erp", "hr", "itsm", "s4", "sourcing", "shop"];

/// Systems that send webhooks.
const TELLING: [&str; 7] = ["bank", "crm", "erp", "payments", "sourcing", "warehouse", "webshop"];

/// A plan of faults for one system.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FaultPlan {
    /// The possible faults, all equally likely.
    pub kinds: Vec<VendorFault>,
    /// Probability that a request fails, from 0 to 1.
    #[serde(default = "always")]
    pub rate: f64,
    /// The operations concerned, as connectors name them. Empty means all but `token`.
    #[serde(default)]
    pub operations: Vec<String>,
    /// Number of requests to spare at first.
    #[serde(default)]
    pub after: u64,
    /// Maximum number of faults; `None` for no limit.
    #[serde(default)]
    pub count: Option<u64>,
}

fn always() -> f64 {
    1.0
}

impl FaultPlan {
    /// Returns a plan that fails every request, without end.
    pub fn always(fault: VendorFault) -> Self {
        Self { kinds: vec![fault], rate: 1.0, operations: Vec::new(), after: 0, count: None }
    }

    /// Limits the plan to these operations.
    #[must_use]
    pub fn on(mut self, operations: &[&str]) -> Self {
        self.operations = operations.iter().map(|name| (*name).to_owned()).collect();
        self
    }

    /// Limits the plan to `count` faults.
    #[must_use]
    pub fn times(mut self, count: u64) -> Self {
        self.count = Some(count);
        self
    }

    /// Sets the probability, from 0 to 1.
    #[must_use]
    pub fn at_rate(mut self, rate: f64) -> Self {
        self.rate = rate;
        self
    }
}

/// The kinds of faults.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum VendorFault {
    /// Rejects the request with this status, in the vendor's format. Nothing is applied.
    Status {
        /// HTTP status.
        code: u16,
        /// The value and form of `Retry-After`.
        #[serde(default)]
        retry_after: RetryAfter,
    },
    /// Delays the request before it is handled.
    Latency {
        /// Milliseconds.
        ms: u64,
    },
    /// Applies the request at once and delays the answer.
    LateAnswer {
        /// Milliseconds.
        ms: u64,
    },
    /// Applies the request and closes the connection without an answer.
    CommitThenCut,
    /// Applies the request and answers with this status.
    CommitThenStatus {
        /// HTTP status.
        code: u16,
    },
    /// Applies the request with whole numbers, as a system that drops decimals, and answers as usual. The ledger does not count it, so the
    /// same key can put it right.
    DropDecimals,
    /// Closes the connection. Nothing is applied.
    CutBefore,
    /// Expires the token: answers 401 until a new one is fetched. The new one works for at least two seconds.
    ExpiredToken,
    /// Answers requests above the limit with 429.
    RateLimit {
        /// Maximum number of requests in a window.
        calls: u32,
        /// Length of the window, in milliseconds.
        per_ms: u64,
    },
    /// Answers every request with 503 until the fault is cleared.
    Outage,
    /// Sends a webhook twice.
    Duplicates,
    /// Holds a webhook back, so that later ones overtake it.
    Reorder {
        /// Longest delay, in milliseconds.
        within_ms: u64,
    },
    /// Answers with a page of a list of changes, and then changes the page's first record, so that all later ones move up by one.
    ShiftPages,
}

/// The form of the `Retry-After` header.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RetryAfter {
    /// No header.
    #[default]
    Absent,
    /// Seconds.
    Seconds(u64),
    /// An HTTP date, this many seconds ahead.
    Date(u64),
}

impl RetryAfter {
    /// Returns the header's value at `now`.
    pub(super) fn header(self, now: Timestamp) -> Option<String> {
        match self {
            Self::Absent => None,
            Self::Seconds(seconds) => Some(seconds.to_string()),
            Self::Date(seconds) => Some(http_date(now.plus(Duration::from_secs(seconds)))),
        }
    }
}

/// Formats an HTTP date (RFC 9110, 5.6.7), rounded up to a second.
fn http_date(at: Timestamp) -> String {
    const DAYS: [&str; 7] = ["Thu", "Fri", "Sat", "Sun", "Mon", "Tue", "Wed"];
    const MONTHS: [&str; 12] =
        ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];
    let seconds = at.0.div_euclid(1000) + i64::from(at.0.rem_euclid(1000) > 0);
    let text = Timestamp(seconds * 1000).to_string();
    let number = |from: usize, to: usize| text.get(from..to).and_then(|part| part.parse::<usize>().ok());
    let day = DAYS[usize::try_from(seconds.div_euclid(86_400).rem_euclid(7)).unwrap_or_default()];
    let month = MONTHS[number(5, 7).unwrap_or(1).clamp(1, 12) - 1];
    format!("{day}, {} {month} {} {} GMT", &text[8..10], &text[..4], &text[11..19])
}

/// A plan and its progress.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct FaultProgress {
    /// The plan.
    #[serde(flatten)]
    pub plan: FaultPlan,
    /// Requests examined so far.
    pub seen: u64,
    /// Faults caused so far.
    pub dealt: u64,
    #[serde(skip)]
    window: VecDeque<Timestamp>,
}

/// The plans of all systems.
#[derive(Debug)]
pub(super) struct Faults {
    seed: u64,
    plans: BTreeMap<String, Vec<FaultProgress>>,
}

impl Faults {
    pub(super) fn new(seed: u64) -> Self {
        Self { seed, plans: BTreeMap::new() }
    }

    pub(super) fn list_progress(&self) -> BTreeMap<String, Vec<FaultProgress>> {
        self.plans.clone()
    }

    pub(super) fn clear(&mut self) {
        self.plans.clear();
    }

    /// Replaces the plans of a system. The error explains what is wrong with them.
    pub(super) fn set(&mut self, system: &str, plans: Vec<FaultPlan>) -> Result<(), String> {
        for plan in &plans {
            check_plan(system, plan)?;
        }
        let standing =
            plans.into_iter().map(|plan| FaultProgress { plan, seen: 0, dealt: 0, window: VecDeque::new() });
        self.plans.insert(system.to_owned(), standing.collect());
        Ok(())
    }

    /// Returns the fault for a request that arrives now, if any.
    pub(super) fn for_request(
        &mut self,
        system: &str,
        operation: &str,
        now: Timestamp,
    ) -> Option<VendorFault> {
        let fault = self.pick_fault(system, operation, now, |fault| !is_webhook_fault(fault))?;
        Some(match fault {
            VendorFault::Outage => VendorFault::Status { code: 503, retry_after: RetryAfter::Absent },
            VendorFault::RateLimit { per_ms, .. } => {
                let retry_after = RetryAfter::Seconds(per_ms.div_ceil(1000));
                VendorFault::Status { code: 429, retry_after }
            }
            fault => fault,
        })
    }

    /// Returns how often to send a webhook, and how long to hold it back.
    pub(super) fn for_webhook(&mut self, system: &str, kind: &str, now: Timestamp) -> (u32, Duration) {
        match self.pick_fault(system, kind, now, is_webhook_fault) {
            Some(VendorFault::Duplicates) => (2, Duration::ZERO),
            Some(VendorFault::Reorder { within_ms }) => {
                let ms =
                    self.rng(&[system, kind, "held"], self.count_dealt(system)).random_range(0..=within_ms);
                (1, Duration::from_millis(ms))
            }
            _ => (1, Duration::ZERO),
        }
    }

    fn count_dealt(&self, system: &str) -> u64 {
        self.plans.get(system).into_iter().flatten().map(|standing| standing.dealt).sum()
    }

    fn pick_fault(
        &mut self,
        system: &str,
        operation: &str,
        now: Timestamp,
        fits: impl Fn(&VendorFault) -> bool,
    ) -> Option<VendorFault> {
        let mut plans = self.plans.remove(system)?;
        let mut found = None;
        for (place, standing) in plans.iter_mut().enumerate() {
            let kinds: Vec<VendorFault> = standing.plan.kinds.iter().copied().filter(&fits).collect();
            if kinds.is_empty() || !standing.plan.applies_to(operation) {
                continue;
            }
            standing.seen += 1;
            if found.is_none() {
                let mut rng = self.rng(&[system, operation, &place.to_string()], standing.seen);
                found = standing.next_fault(&kinds, now, &mut rng);
            }
        }
        self.plans.insert(system.to_owned(), plans);
        found
    }

    /// Returns the random numbers for the `n`-th event of an operation.
    fn rng(&self, of: &[&str], n: u64) -> StdRng {
        let text = format!("{} {} {n}", self.seed, of.join(" "));
        StdRng::from_seed(Sha256::digest(text.as_bytes()).into())
    }
}

impl FaultPlan {
    fn applies_to(&self, operation: &str) -> bool {
        if self.operations.is_empty() {
            return operation != "token";
        }
        self.operations.iter().any(|name| name == operation)
    }
}

impl FaultProgress {
    fn next_fault(&mut self, kinds: &[VendorFault], now: Timestamp, rng: &mut StdRng) -> Option<VendorFault> {
        let drawn = rng.random_bool(self.plan.rate);
        let place = rng.random_range(0..kinds.len());
        if self.seen <= self.plan.after || self.plan.count.is_some_and(|count| self.dealt >= count) || !drawn
        {
            return None;
        }
        let fault = kinds[place];
        if let VendorFault::RateLimit { calls, per_ms } = fault {
            let per = Duration::from_millis(per_ms);
            self.window.retain(|at| now.since(*at) < per);
            if u32::try_from(self.window.len()).is_ok_and(|held| held < calls) {
                self.window.push_back(now);
                return None;
            }
        }
        self.dealt += 1;
        Some(fault)
    }
}

fn is_webhook_fault(fault: &VendorFault) -> bool {
    matches!(fault, VendorFault::Duplicates | VendorFault::Reorder { .. })
}

fn check_plan(system: &str, plan: &FaultPlan) -> Result<(), String> {
    if !(0.0..=1.0).contains(&plan.rate) {
        return Err(format!("rate {} is not between 0 and 1", plan.rate));
    }
    for fault in &plan.kinds {
        match fault {
            VendorFault::Status { code, .. } | VendorFault::CommitThenStatus { code }
                if !(200..=599).contains(code) =>
            {
                return Err(format!("{code} is no HTTP status from 200 to 599"));
            }
            VendorFault::ExpiredToken if !WITH_TOKENS.contains(&system) => {
                return Err(format!(
                    "{system} has no tokens that expire; those of {} do",
                    WITH_TOKENS.join(", ")
                ));
            }
            VendorFault::Duplicates | VendorFault::Reorder { .. } if !TELLING.contains(&system) => {
                return Err(format!("{system} sends no webhooks; {} do", TELLING.join(", ")));
            }
            VendorFault::ShiftPages if system != "warehouse" => {
                return Err(format!("{system} has no list of changes; warehouse does"));
            }
            _ => {}
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn outcomes(seed: u64, between: bool) -> Vec<bool> {
        let mut faults = Faults::new(seed);
        faults.set("erp", vec![FaultPlan::always(VendorFault::CutBefore).at_rate(0.5)]).unwrap();
        let mut outcome = || {
            if between {
                faults.for_request("erp", "read", Timestamp(0));
            }
            faults.for_request("tax", "calculate", Timestamp(0));
            faults.for_request("erp", "create", Timestamp(0)).is_some()
        };
        (0..64).map(|_| outcome()).collect()
    }

    #[test]
    fn one_seed_has_one_fate() {
        assert_eq!(outcomes(1, false), outcomes(1, false));
        assert_ne!(outcomes(1, false), outcomes(2, false));
        let hit = outcomes(1, false).iter().filter(|hit| **hit).count();
        assert!((16..48).contains(&hit), "about half: {hit}");
    }

    #[test]
    fn a_plan_waits_ends_and_keeps_to_its_operations() {
        let mut faults = Faults::new(7);
        let plan = FaultPlan { after: 1, ..FaultPlan::always(VendorFault::Outage).on(&["create"]).times(2) };
        faults.set("erp", vec![plan]).unwrap();
        let mut hit = |operation| faults.for_request("erp", operation, Timestamp(0)).is_some();
        assert!(!hit("read") && !hit("create"), "another operation, and the one that is left alone");
        assert!(hit("create") && hit("create") && !hit("create"));
    }

    #[test]
    fn a_window_lets_so_many_through() {
        let mut faults = Faults::new(7);
        faults
            .set("erp", vec![FaultPlan::always(VendorFault::RateLimit { calls: 2, per_ms: 1000 })])
            .unwrap();
        let mut hit = |at| faults.for_request("erp", "create", Timestamp(at)).is_some();
        assert_eq!([0, 10, 20, 999, 1001].map(&mut hit), [false, false, true, true, false]);
    }

    #[test]
    fn a_plan_reads_as_it_is_documented() {
        let text = r#"{"rate": 0.2, "kinds": ["commit_then_cut", {"latency": {"ms": 50}},
            {"status": {"code": 429, "retry_after": {"seconds": 1}}}], "after": 3, "count": 5}"#;
        let plan: FaultPlan = serde_json::from_str(text).unwrap();
        assert_eq!(plan.kinds[2], VendorFault::Status { code: 429, retry_after: RetryAfter::Seconds(1) });
        let mut faults = Faults::new(7);
        for (system, plan, expected) in [
            ("tax", FaultPlan::always(VendorFault::ExpiredToken), "no tokens"),
            ("tax", FaultPlan::always(VendorFault::Duplicates), "no webhooks"),
            ("erp", plan.at_rate(2.0), "between 0 and 1"),
            ("erp", FaultPlan::always(VendorFault::CommitThenStatus { code: 99 }), "no HTTP status"),
        ] {
            assert!(faults.set(system, vec![plan]).unwrap_err().contains(expected), "{expected}");
        }
    }

    #[test]
    fn a_date_is_written_as_http_wants_it() {
        assert_eq!(http_date(Timestamp(784_111_776_001)), "Sun, 06 Nov 1994 08:49:37 GMT");
        let now = Timestamp(784_111_777_000);
        assert_eq!(RetryAfter::Date(0).header(now).as_deref(), Some("Sun, 06 Nov 1994 08:49:37 GMT"));
    }
}

//! The ledger: every change that the simulated systems applied, and every request for it. Tests and the demo check against it.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::Serialize;
use syncline_actors::time::Timestamp;

use super::call::VendorReply;

/// A change that a system applied.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct LedgerEntry {
    /// Its number, from 1, in the order of application.
    pub number: u64,
    /// The system.
    pub system: String,
    /// The operation, as connectors name it.
    pub operation: String,
    /// The idempotency key of the request. With `None`, repetitions cannot be detected.
    pub key: Option<String>,
    /// The subject in business terms: an order number, an account.
    pub reference: String,
    /// The time of application, RFC 3339.
    pub at: String,
    /// Number of requests with this key, including the first.
    pub requests: u64,
    /// SHA-256 of the request body, in hex.
    pub payload: String,
}

/// A broken business rule.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Violation {
    /// The system.
    pub system: String,
    /// The operation.
    pub operation: String,
    /// The idempotency key of the request.
    pub key: Option<String>,
    /// The subject.
    pub reference: String,
    /// A description, e.g. a second sales order for one order number.
    pub what: String,
}

/// A webhook that a system sends.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct LedgerWebhook {
    /// The system.
    pub system: String,
    /// Its type, e.g. `shipment.confirmed`.
    pub kind: String,
    /// The subject, as the system names it.
    pub reference: String,
    /// Its id, the same for every attempt.
    pub message_id: String,
    /// Number of attempts.
    pub attempts: u64,
    /// How often it was accepted; more than once for a duplicate.
    pub accepted: u64,
}

/// All changes, violations, requests and webhooks.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct LedgerSnapshot {
    /// Changes, in order of application.
    pub entries: Vec<LedgerEntry>,
    /// Broken business rules.
    pub violations: Vec<Violation>,
    /// Requests by system and operation (`erp.create_sales_order`), including reads and rejected ones.
    pub requests: BTreeMap<String, u64>,
    /// Webhooks, by the time of their first attempt.
    pub webhooks: Vec<LedgerWebhook>,
}

/// Counts for one operation.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct Count {
    /// Changes applied.
    pub applied: u64,
    /// Requests whose key was already applied.
    pub duplicates: u64,
    /// All requests, including reads and rejected ones.
    pub requests: u64,
}

/// The ledger in numbers.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct Summary {
    /// Totals over all operations.
    pub total: Count,
    /// By system and operation, e.g. `erp.create_sales_order`.
    pub operations: BTreeMap<String, Count>,
    /// Broken business rules. Anything but 0 is a mistake of the caller.
    pub violations: u64,
    /// Webhooks to send.
    pub webhooks: u64,
    /// Webhooks that were accepted.
    pub webhooks_accepted: u64,
    /// Attempts to send webhooks.
    pub webhook_attempts: u64,
}

impl LedgerSnapshot {
    /// Returns the changes of one operation.
    pub fn of<'s>(
        &'s self,
        system: &'s str,
        operation: &'s str,
    ) -> impl Iterator<Item = &'s LedgerEntry> + 's {
        self.entries.iter().filter(move |entry| entry.system == system && entry.operation == operation)
    }

    /// Counts changes, requests and webhooks.
    pub fn summary(&self) -> Summary {
        let mut operations: BTreeMap<String, Count> = BTreeMap::new();
        for entry in &self.entries {
            let count = operations.entry(format!("{}.{}", entry.system, entry.operation)).or_default();
            count.applied += 1;
            count.duplicates += entry.requests - 1;
        }
        for (name, requests) in &self.requests {
            operations.entry(name.clone()).or_default().requests = *requests;
        }
        let total = operations.values().fold(Count::default(), |sum, count| Count {
            applied: sum.applied + count.applied,
            duplicates: sum.duplicates + count.duplicates,
            requests: sum.requests + count.requests,
        });
        Summary {
            total,
            operations,
            violations: to_u64(self.violations.len()),
            webhooks: to_u64(self.webhooks.len()),
            webhooks_accepted: to_u64(self.webhooks.iter().filter(|sent| sent.accepted > 0).count()),
            webhook_attempts: self.webhooks.iter().map(|sent| sent.attempts).sum(),
        }
    }
}

fn to_u64(length: usize) -> u64 {
    u64::try_from(length).unwrap_or(u64::MAX)
}

/// The parts of a request that the ledger needs.
#[derive(Debug, Clone)]
pub(super) struct LedgerRequest {
    pub(super) system: &'static str,
    pub(super) operation: &'static str,
    pub(super) key: Option<String>,
    pub(super) payload: String,
    pub(super) at: Timestamp,
}

/// The record of an idempotency key.
#[derive(Debug)]
struct KeyRecord {
    /// The index of the change; `None` for a remembered rejection.
    entry: Option<usize>,
    payload: String,
    answer: VendorReply,
    at: Timestamp,
}

/// The ledger. It grows with every change until [`reset`](super::Sandbox::reset).
#[derive(Debug, Default)]
pub(super) struct Ledger {
    seen: LedgerSnapshot,
    keys: BTreeMap<(&'static str, &'static str, String), KeyRecord>,
    /// Indexes of webhooks, by message id.
    webhooks: BTreeMap<String, usize>,
    /// The number of entries that are no messages in the chat.
    pub(super) changes: u64,
}

/// The status of a request's idempotency key.
#[derive(Debug)]
pub(super) enum KeyStatus {
    /// The key is new.
    New,
    /// The request was applied; this was the answer.
    Applied(VendorReply),
    /// The request was rejected; this was the answer.
    Refused(VendorReply),
    /// The key was used for another request.
    Reused,
}

impl Ledger {
    pub(super) fn snapshot(&self) -> LedgerSnapshot {
        self.seen.clone()
    }

    pub(super) fn summary(&self) -> Summary {
        self.seen.summary()
    }

    /// Counts a request, whatever its result.
    pub(super) fn count_request(&mut self, system: &str, operation: &str) {
        *self.seen.requests.entry(format!("{system}.{operation}")).or_default() += 1;
    }

    /// Looks up the key of a request, if it is remembered for that long. Counts a repetition.
    pub(super) fn check_key(&mut self, request: &LedgerRequest, kept: Option<Duration>) -> KeyStatus {
        let remembered = |known: &&KeyRecord| kept.is_none_or(|kept| request.at.since(known.at) < kept);
        let place = request.key.clone().map(|key| (request.system, request.operation, key));
        let Some(known) = place.and_then(|place| self.keys.get(&place)).filter(remembered) else {
            return KeyStatus::New;
        };
        let mut entry = known.entry.and_then(|entry| self.seen.entries.get_mut(entry));
        if let Some(entry) = &mut entry {
            entry.requests += 1;
        }
        if known.payload == request.payload {
            let answer = known.answer.clone();
            return if entry.is_some() { KeyStatus::Applied(answer) } else { KeyStatus::Refused(answer) };
        }
        let reference = entry.map_or_default(|entry| entry.reference.clone());
        self.record_violation(request, reference, "another request under a key that was used".to_owned());
        KeyStatus::Reused
    }

    /// Records an applied change and its answer.
    pub(super) fn record_change(&mut self, request: LedgerRequest, reference: String, answer: VendorReply) {
        let entry = self.seen.entries.len();
        self.changes += u64::from(request.system != "chat");
        if let Some(key) = request.key.clone() {
            let known =
                KeyRecord { entry: Some(entry), payload: request.payload.clone(), answer, at: request.at };
            self.keys.insert((request.system, request.operation, key), known);
        }
        self.seen.entries.push(LedgerEntry {
            number: to_u64(entry).saturating_add(1),
            system: request.system.to_owned(),
            operation: request.operation.to_owned(),
            key: request.key,
            reference,
            at: request.at.to_string(),
            requests: 1,
            payload: request.payload,
        });
    }

    /// Records a rejection that the system remembers, and its answer.
    pub(super) fn record_rejection(&mut self, request: LedgerRequest, answer: VendorReply) {
        if let Some(key) = request.key {
            let known = KeyRecord { entry: None, payload: request.payload, answer, at: request.at };
            self.keys.insert((request.system, request.operation, key), known);
        }
    }

    /// Records a webhook, or another attempt to send it.
    pub(super) fn record_webhook(&mut self, attempt: &LedgerWebhook) {
        let place = self.webhooks.get(&attempt.message_id);
        if let Some(known) = place.and_then(|place| self.seen.webhooks.get_mut(*place)) {
            known.attempts += attempt.attempts;
            known.accepted += attempt.accepted;
        } else {
            self.webhooks.insert(attempt.message_id.clone(), self.seen.webhooks.len());
            self.seen.webhooks.push(attempt.clone());
        }
    }

    /// Records a broken business rule.
    pub(super) fn record_violation(&mut self, request: &LedgerRequest, reference: String, what: String) {
        tracing::warn!(system = request.system, operation = request.operation, reference, what, "violation");
        self.seen.violations.push(Violation {
            system: request.system.to_owned(),
            operation: request.operation.to_owned(),
            key: request.key.clone(),
            reference,
            what,
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sandbox::call::digest;

    fn request(key: &str, body: &str) -> LedgerRequest {
        LedgerRequest {
            system: "erp",
            operation: "create",
            key: Some(key.to_owned()),
            payload: digest(body.as_bytes()),
            at: Timestamp(0),
        }
    }

    #[test]
    fn a_key_is_applied_once_and_answered_as_at_first() {
        let mut ledger = Ledger::default();
        assert!(matches!(ledger.check_key(&request("k", "{}"), None), KeyStatus::New));
        ledger.record_change(request("k", "{}"), "SO-1".to_owned(), VendorReply::empty(204));
        assert!(
            matches!(ledger.check_key(&request("k", "{}"), None), KeyStatus::Applied(reply) if reply.status == 204)
        );
        assert!(matches!(ledger.check_key(&request("other", "{}"), None), KeyStatus::New));
        let summary = ledger.snapshot().summary();
        assert_eq!((summary.total.applied, summary.total.duplicates, summary.violations), (1, 1, 0));
    }

    #[test]
    fn a_key_that_is_used_for_something_else_is_a_violation() {
        let mut ledger = Ledger::default();
        ledger.record_change(request("k", "{}"), "SO-1".to_owned(), VendorReply::empty(204));
        assert!(matches!(ledger.check_key(&request("k", "{\"a\":1}"), None), KeyStatus::Reused));
        assert_eq!(ledger.snapshot().violations[0].reference, "SO-1");
    }

    #[test]
    fn a_key_is_forgotten_in_time_and_a_refusal_may_be_remembered() {
        let mut ledger = Ledger::default();
        let kept = Some(Duration::from_mins(1));
        let later = |key, ms| LedgerRequest { at: Timestamp(ms), ..request(key, "{}") };
        ledger.record_change(request("k", "{}"), "SO-1".to_owned(), VendorReply::empty(204));
        ledger.record_rejection(request("no", "{}"), VendorReply::empty(200));
        assert!(matches!(ledger.check_key(&later("k", 59_999), kept), KeyStatus::Applied(_)));
        assert!(
            matches!(ledger.check_key(&later("no", 59_999), kept), KeyStatus::Refused(reply) if reply.status == 200)
        );
        assert!(matches!(ledger.check_key(&later("k", 60_000), kept), KeyStatus::New));
        assert!(matches!(ledger.check_key(&later("no", 60_000), kept), KeyStatus::New));
    }
}

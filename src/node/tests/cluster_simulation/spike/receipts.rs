//! The senders' record of their requests, and the intake's guarantees as checks of it against the journals.
//!
//! A store that does not wait for its replica weakens them. A request that a promotion lost is gone if its node ends too, and else keeps
//! its order only among the requests of that node.

use std::sync::Arc;
use std::time::Duration;

use syncline_actors::record::Record;
use syncline_actors::time::Timestamp;

use super::entrance::Acked;
use crate::cluster_simulation::ground::Simulation;
use crate::cluster_simulation::life::Life;
use crate::cluster_simulation::node::Running;

/// The time after which an acknowledged request is not overtaken at another node.
const ORDERED_AFTER: Duration = Duration::from_secs(1);

/// All requests of a run.
#[derive(Debug, Default)]
pub(crate) struct Receipts {
    /// True if the nodes of this run have an intake.
    pub(crate) has_intake: bool,
    /// By their number.
    requests: Vec<SentRequest>,
    /// The times between which the writes of each promotion were lost.
    gaps: Vec<(Timestamp, Timestamp)>,
}

#[derive(Debug)]
struct SentRequest {
    at: Timestamp,
    /// The node of each attempt.
    attempts: Vec<usize>,
    /// The first acknowledgement.
    receipt: Option<Receipt>,
    /// True if a promotion has lost its record for good. The witness judges such a loss.
    is_given_up: bool,
}

#[derive(Debug)]
struct Receipt {
    at: Timestamp,
    node: usize,
    life: Arc<Life>,
    way: Acked,
}

fn read_number(record: &Record) -> usize {
    record.envelope.correlation_id.parse().unwrap()
}

impl Receipts {
    /// Returns the number of a new request.
    pub(super) fn begin(&mut self, at: Timestamp) -> usize {
        self.requests.push(SentRequest { at, attempts: Vec::new(), receipt: None, is_given_up: false });
        self.requests.len() - 1
    }

    pub(super) fn note_attempt(&mut self, number: usize, node: &Running) {
        self.requests[number].attempts.push(node.index);
    }

    pub(super) fn note_ack(&mut self, number: usize, node: &Running, way: Acked, at: Timestamp) {
        self.requests[number].receipt.get_or_insert(Receipt {
            at,
            node: node.index,
            life: node.life.clone(),
            way,
        });
    }

    /// Notes that the acknowledged writes of the last `lag` are lost.
    pub(crate) fn note_gap(&mut self, now: Timestamp, lag: Duration) {
        self.gaps.push((Timestamp(now.0 - i64::try_from(lag.as_millis()).unwrap()), now));
    }

    pub(crate) fn give_up(&mut self, records: &[Record]) {
        for record in records.iter().filter(|_| self.has_intake) {
            self.requests[read_number(record)].is_given_up = true;
        }
    }

    /// Checks that each acknowledged request has one record, in its place.
    pub(super) fn check(&self, ground: &Simulation) -> Result<(), String> {
        let mut applied = vec![false; self.requests.len()];
        for (entity, kept) in &ground.book().entities {
            let numbers: Vec<_> = kept.records.iter().map(read_number).collect();
            for (place, &number) in numbers.iter().enumerate() {
                if std::mem::replace(&mut applied[number], true) {
                    return Err(format!("I5: request {number} was applied to {entity} twice"));
                }
                let request = &self.requests[number];
                if let Some(other) = numbers[..place]
                    .iter()
                    .find(|other| self.find_order(request, &self.requests[**other]).is_some())
                {
                    return Err(format!("I6: request {other} has overtaken {number} at {entity}"));
                }
                if request.receipt.as_ref().is_some_and(|receipt| receipt.way == Acked::Queued) {
                    let rules = numbers[place..]
                        .iter()
                        .filter_map(|other| self.find_order(request, &self.requests[*other]));
                    rules.take(2).for_each(|rule| ground.count(rule));
                }
            }
        }
        for (number, request) in self.requests.iter().enumerate().filter(|(number, _)| !applied[*number]) {
            if self.find_binding_receipt(request).is_some() {
                return Err(format!("I1: request {number} was acknowledged, and no record holds it"));
            }
            ground.count("intake: lost by a promotion, beyond the guarantee");
        }
        Ok(())
    }

    /// Returns true if a promotion may have lost the batch of a request.
    fn is_in_gap(&self, request: &SentRequest, receipt: &Receipt) -> bool {
        receipt.way == Acked::Queued
            && self.gaps.iter().any(|(from, to)| request.at <= *to && *from <= receipt.at)
    }

    fn find_binding_receipt<'r>(&self, request: &'r SentRequest) -> Option<&'r Receipt> {
        let is_void = |receipt: &Receipt| {
            request.is_given_up || (receipt.life.is_over() && self.is_in_gap(request, receipt))
        };
        request.receipt.as_ref().filter(|receipt| !is_void(receipt))
    }

    /// Returns the rule by which `first` must be applied before `second`, if there is one.
    fn find_order(&self, first: &SentRequest, second: &SentRequest) -> Option<&'static str> {
        let receipt = self.find_binding_receipt(first).filter(|receipt| receipt.at < second.at)?;
        if receipt.way == Acked::Direct || second.attempts.iter().all(|node| *node == receipt.node) {
            return Some("intake: order on one node checked");
        }
        let is_known = second.at.since(receipt.at) >= ORDERED_AFTER;
        (is_known && !self.is_in_gap(first, receipt)).then_some("intake: order across nodes checked")
    }
}

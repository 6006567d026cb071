//! Decides which calls may share a request, and holds those that wait for others. Pure: the time is an argument.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use syncline_connector::contract::{BatchDef, ConnectorDef, OperationDef, Probe};
use syncline_journal::stream::is_event;
use syncline_model::class::Latency;
use syncline_model::time::Timestamp;
use syncline_model::value::Value;

use super::work::{CallKind, ConnectorRules as _, EffectKey, PendingEffect};

/// The next call of an effect: its own, or that of its current step.
#[derive(Debug, Clone)]
pub(super) struct NextCall {
    /// The effect's operation.
    pub(super) whole: Arc<OperationDef>,
    /// The operation that is called or probed.
    pub(super) operation: Arc<OperationDef>,
    is_probe: bool,
    pub(super) input: Value,
}

impl NextCall {
    /// Returns the next call; `None` for steps that have not begun.
    pub(super) fn find(contract: &ConnectorDef, work: &PendingEffect, kind: CallKind) -> Option<Self> {
        let whole = contract.operation(&work.row)?.clone();
        let (operation, is_probe, input) = match &work.steps {
            Some(running) => (running.call.operation.clone(), running.must_probe, &running.call.input),
            None if whole.steps.is_some() => return None,
            None => (whole.clone(), kind == CallKind::Probe, &work.row.effect.input),
        };
        Some(Self { whole, operation, is_probe, input: input.clone() })
    }

    /// Returns the probe, if the call is one.
    pub(super) fn as_probe(&self) -> Option<&Probe> {
        self.operation.probe.as_ref().filter(|_| self.is_probe)
    }

    pub(super) fn is_write(&self) -> bool {
        self.as_probe().is_none() && !self.operation.is_read
    }

    pub(super) fn find_batch(&self) -> Option<&Arc<BatchDef>> {
        self.as_probe().map_or(&self.operation.batch, |probe| &probe.batch).as_ref()
    }
}

/// The properties that the calls of one request share.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct BatchGroup {
    operation: Arc<str>,
    is_probe: bool,
    /// The value of the batch's `by`.
    by: String,
    /// Maximum number of calls; at least two.
    pub(super) size: usize,
    wait: Duration,
}

impl BatchGroup {
    /// Returns the purpose of its calls. An effect with steps is always planned as sent, even if its next call is a probe.
    pub(super) fn kind(&self) -> CallKind {
        if self.is_probe { CallKind::Probe } else { CallKind::Send }
    }

    /// Returns the group of an effect's next call; `None` if it goes alone.
    pub(super) fn find(contract: &ConnectorDef, work: &PendingEffect, kind: CallKind) -> Option<Self> {
        let call = NextCall::find(contract, work, kind).filter(|_| !is_event(work.row.effect.id))?;
        let batch = call.find_batch().filter(|_| !(work.is_looking() && call.is_write()))?;
        // An item on which the system crashes must not take the others with it for ever.
        let size = match work.row.progress.attempts.saturating_sub(u32::from(work.steps.is_some())) {
            0 | 1 => batch.size,
            2 => batch.size.div_ceil(4),
            _ => 1,
        };
        let size = Some(size.min(work.batch_max.unwrap_or(size))).filter(|size| *size > 1)?;
        let (operation, is_probe) = (call.operation.name.clone(), call.as_probe().is_some());
        Some(Self { operation, is_probe, by: batch.find_group(&call.input)?, size, wait: batch.wait })
    }
}

/// Returns true if two effects may share a request. An urgent one never joins others, whose mistakes would delay it.
pub(super) fn can_join(one: &PendingEffect, other: &PendingEffect) -> bool {
    let is_urgent = |work: &PendingEffect| work.row.latency == Latency::Realtime;
    one.group == other.group && is_urgent(one) == is_urgent(other)
}

/// An effect that waits for others.
#[derive(Debug)]
pub(super) struct GatheredEffect {
    pub(super) work: PendingEffect,
    /// True if it goes before effects that have not begun.
    pub(super) is_begun: bool,
}

/// Effects that are not urgent and wait until their batch is full or its time is over.
#[derive(Debug, Default)]
pub(super) struct GatheringBatches(BTreeMap<Arc<BatchGroup>, (Timestamp, Vec<GatheredEffect>)>);

impl GatheringBatches {
    pub(super) fn len(&self) -> usize {
        self.0.values().map(|(_, members)| members.len()).sum()
    }

    /// Adds an effect to its group. Returns the group's effects if it is full now.
    pub(super) fn add(
        &mut self,
        group: &Arc<BatchGroup>,
        member: GatheredEffect,
        now: Timestamp,
    ) -> Vec<GatheredEffect> {
        let (_, members) = self.0.entry(group.clone()).or_insert_with(|| (now.plus(group.wait), Vec::new()));
        members.push(member);
        if members.len() < group.size {
            return Vec::new();
        }
        self.0.remove(group).map_or_default(|(_, members)| members)
    }

    /// Removes and returns the effects that have waited long enough.
    pub(super) fn take_due(&mut self, now: Timestamp) -> Vec<GatheredEffect> {
        self.0.extract_if(.., |_, (due, _)| *due <= now).flat_map(|(_, (_, members))| members).collect()
    }

    /// Removes and returns at most `count` effects of a group.
    pub(super) fn take_some(&mut self, group: &BatchGroup, count: usize) -> Vec<PendingEffect> {
        let Some((_, members)) = self.0.get_mut(group) else { return Vec::new() };
        let taken = members.drain(..count.min(members.len())).map(|member| member.work).collect();
        if members.is_empty() {
            self.0.remove(group);
        }
        taken
    }

    pub(super) fn next_due(&self) -> Option<Timestamp> {
        self.0.values().map(|(due, _)| *due).min()
    }

    pub(super) fn remove(&mut self, key: &EffectKey) -> Option<PendingEffect> {
        self.0.values_mut().find_map(|(_, members)| {
            let at = members.iter().position(|member| member.work.key() == *key)?;
            Some(members.remove(at).work)
        })
    }

    pub(super) fn retain(&mut self, mut keep: impl FnMut(&PendingEffect) -> bool) {
        self.0.values_mut().for_each(|(_, members)| members.retain(|member| keep(&member.work)));
    }
}

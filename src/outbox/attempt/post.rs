//! Sends messages between entities. It works like a connector's worker, but delivers to entities instead of a URL.
//!
//! The guarantees are those of any effect: a message is sent after its record is durable and while the node holds the lease of the
//! sender's shard, at least once, and waits in the store while its receiver is away or overloaded. The effect fixes the message id, so
//! the receiver processes the message once; its answer is the outcome. Messages from one entity to another arrive in order.

use std::sync::Arc;
use std::time::Duration;

use syncline_base::deliver::{DeliverError, Priority, Reply};
use syncline_connector::contract::{
    ConnectorAuth, ConnectorDef, OperationDef, Owner, RESPONSE_MAX_DEFAULT, RequestTemplate, Setting,
};
use syncline_connector::protocol::ProtocolList;
use syncline_model::builtin::letter::{ENTITY, Letter};
use syncline_model::class::ServiceClass;
use syncline_model::decision::{Answer, Verdict};
use syncline_model::envelope::OutcomeClass;
use syncline_model::outbox::OutboxRow;
use syncline_model::time::retry::RetryPolicy;
use syncline_model::value::Value;

use crate::context::ConnectorContext;
use crate::lost_time::CATCH_UP;
use crate::work::{OperationRules as _, PendingEffect, StepReport, StepResult, build_outcome};

/// Maximum number of messages that one node sends at a time.
const CONCURRENCY: u32 = 64;

/// Timeout for one message. Forwarding to another node gives up earlier.
const TIMEOUT: Duration = Duration::from_secs(15);

/// The retry policy for messages between entities. An unreachable receiver is back within seconds, unless people must repair something.
const RETRY: RetryPolicy = RetryPolicy {
    base: Duration::from_millis(100),
    cap: Duration::from_secs(30),
    within: Duration::from_hours(24),
    attempts_max: 100_000,
};

/// Returns the operation that all messages between entities share.
fn operation() -> OperationDef {
    // Repeating a message is harmless. `ConnectorContext::post` sends it; this template is not used.
    OperationDef::new(ENTITY.into(), RequestTemplate::default())
}

/// Returns the built-in contract for messages to other entities.
pub(crate) fn contract() -> ConnectorDef {
    ConnectorDef {
        name: ENTITY.into(),
        title: "Other records".into(),
        owner: Owner { team: "platform".into(), escalate: "".into() },
        class: syncline_model::class::ServiceClass::default(),
        base_url: Setting::Plain(String::new()),
        api_version: None,
        protocols: ProtocolList::HTTP_ONLY,
        auth: ConnectorAuth::None,
        mechanism: None,
        headers: Vec::new(),
        query_secrets: Vec::new(),
        body_secrets: Vec::new(),
        certificate: None,
        session: None,
        concurrency: CONCURRENCY,
        rate: None,
        watch: None,
        daily: None,
        timeout: TIMEOUT,
        retry: RETRY,
        breaker: None,
        ordered: true,
        sandbox: false,
        insecure: false,
        allow_private: false,
        response_max: RESPONSE_MAX_DEFAULT,
        link: None,
        links: std::collections::BTreeMap::new(),
        operations: std::collections::BTreeMap::new(),
        checks: Arc::default(),
        subscribes: std::collections::BTreeMap::new(),
        reconcile: Vec::new(),
        built_in: Some(Arc::new(operation())),
        shapes: Arc::default(),
    }
}

impl ConnectorContext {
    /// Sends the message once.
    pub(crate) async fn post(&self, operation: &OperationDef, mut work: PendingEffect) -> StepReport {
        if *work.row.effect.operation == *CATCH_UP {
            return self.catch_up(operation, work).await;
        }
        let settle = |row: &OutboxRow, class, result, why: &str| {
            StepResult::Settled(build_outcome(row, class, result, why, None))
        };
        let row = &work.row;
        let letter = match Letter::from_value(&row.effect.input) {
            Ok(letter) => letter,
            Err(why) => {
                let ended =
                    settle(row, OutcomeClass::Dead, Value::Null, &format!("it cannot be sent: {why}"));
                return StepReport::without_call(work, ended);
            }
        };
        if let Err(why) = letter.check_sender(&row.entity).and_then(|()| letter.check_residency(&row.entity))
        {
            let ended = settle(row, OutcomeClass::Failed, Value::Null, &why);
            return StepReport::without_call(work, ended);
        }
        // The node may have been suspended; another node may send for this entity by now, or have sent meanwhile.
        if !self.still_owns(&work) {
            return StepReport::without_call(work, StepResult::NotOurs);
        }
        let started_at = self.deps.clock.now();
        let mut envelope = letter.to_envelope(row, started_at);
        let suffix = self.deps.rollbacks.find_suffix(&row.entity, &row.effect);
        if !suffix.is_empty() {
            envelope.id = format!("{}{suffix}", envelope.id).into();
        }
        let before = row.progress.uncertain || operation.may_have_been_tried(row, &*self.shards);
        work.row.progress.attempts = work.row.progress.attempts.saturating_add(1);
        let class = ServiceClass { latency: work.row.latency, ..ServiceClass::default() };
        let delivering = self.deps.all_entities.deliver(envelope, Priority::Outside(class));
        let delivered = tokio::time::timeout(TIMEOUT, delivering).await;
        let (attempts, row) = (work.row.progress.attempts, &work.row);
        let (word, sound, ended) = match delivered {
            Ok(Ok(Reply { answer, .. })) => match &answer.verdict {
                Verdict::Rejected(why) => (
                    "failed",
                    true,
                    settle(row, OutcomeClass::Failed, answer_to_value(&answer), &why.to_string()),
                ),
                _ => ("ok", true, settle(row, OutcomeClass::Ok, answer_to_value(&answer), "")),
            },
            Ok(Err(
                error @ (DeliverError::Region(_) | DeliverError::Unstorable(_) | DeliverError::Id(_)),
            )) => ("failed", true, settle(row, OutcomeClass::Failed, Value::Null, &error.to_string())),
            Ok(Err(error @ DeliverError::Busy { retry_after, .. })) => {
                let (not_before, why) = (self.deps.clock.now().plus(retry_after), error.to_string());
                let ended =
                    self.retry_later(&work, operation, attempts, before, Some(not_before), &why).await;
                ("busy", true, ended)
            }
            // It may have arrived. A missing process may come with the next deployment, and a broken entity may be repaired.
            Ok(Err(error)) => {
                let ended =
                    self.retry_later(&work, operation, attempts, true, None, &error.to_string()).await;
                ("lost", false, ended)
            }
            Err(_elapsed) => {
                ("lost", false, self.retry_later(&work, operation, attempts, true, None, "timed out").await)
            }
        };
        self.observe(&work.row.effect.operation, word, started_at);
        StepReport { work, ended, sound: Some(sound), throttled: None }
    }
}

/// Converts the receiver's answer to the value that the sender's expressions see.
fn answer_to_value(answer: &Answer) -> Value {
    Value::map([
        ("verdict", Value::from(answer.verdict.word())),
        ("status", Value::from(&*answer.status)),
        ("seq", Value::Int(i64::try_from(answer.seq).unwrap_or(i64::MAX))),
    ])
}

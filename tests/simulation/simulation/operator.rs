//! The simulated operator who handles exceptions.

use std::sync::Arc;
use std::time::Duration;

use syncline_actors::decision::{ExceptionClass, Verdict};
use syncline_actors::envelope::{Action, Body, Intervention};
use syncline_actors::outbox::ExceptionRow;
use syncline_actors::value::Value;
use syncline_base::deliver::Priority;

use super::client::{Op, perform};
use super::ground::Simulation;
use super::vendor;

/// Looks at the exceptions now and then, and does what a careful person would.
pub(crate) async fn operate(ground: Arc<Simulation>) {
    let mut number = 0;
    loop {
        tokio::time::sleep(Duration::from_secs(3)).await;
        for row in ground.exceptions().await {
            // Wait until any call in flight at a vendor has taken effect.
            if ground.now().since(row.opened_at) < Duration::from_secs(10) {
                continue;
            }
            number += 1;
            let is_careless = ground.trouble("careless operator", 250);
            let action = if is_careless { close(&row) } else { act(&ground, &row) };
            ground.count("operator");
            let reason = row.exception.class.word().into();
            let body = Body::Intervention(Intervention { by: "operator".into(), reason, action });
            let op = Op {
                entity: row.entity.clone(),
                source: "operator",
                id: format!("i-{number}"),
                body,
                priority: Priority::INSIDE,
            };
            let answer = perform(ground.clone(), op).await;
            if let Verdict::Rejected(why) = answer.verdict {
                ground.line(&format!("the operator is told: {why}"));
            }
        }
    }
}

/// Returns the careless action that merely closes the exception.
fn close(row: &ExceptionRow) -> Action {
    Action::Resolve { exception: row.exception.number, result: Value::Null }
}

fn act(ground: &Simulation, row: &ExceptionRow) -> Action {
    let exception = row.exception.number;
    let key = row.exception.effect.map(|effect| effect.idempotency_key(&row.entity));
    let applied = key.as_deref().is_some_and(|key| ground.ledger().count_applied(key) > 0);
    let by_hand = |result| Action::Resolve { exception, result };
    let follows = row.exception.detail.get("to").and_then(Value::as_list).unwrap_or_default();
    match (row.exception.class, key) {
        (ExceptionClass::DeadLetter | ExceptionClass::Compensation, Some(key)) if applied => {
            by_hand(Value::map([("id", Value::from(vendor::result(&key)))]))
        }
        (ExceptionClass::Failure, Some(_)) => by_hand(Value::map([("id", Value::from("by hand"))])),
        (ExceptionClass::Stalled, _) if !follows.is_empty() => {
            Action::SendOn { exception, to: follows[0].to_plain_text().into() }
        }
        // This call has no undo, so the operator corrects the system by hand.
        (ExceptionClass::Compensation, None) => by_hand(Value::Null),
        (
            ExceptionClass::Hold
            | ExceptionClass::DeadLetter
            | ExceptionClass::Compensation
            | ExceptionClass::Stalled,
            _,
        ) => Action::Retry { exception, set: Value::Null },
        _ => by_hand(Value::Null),
    }
}

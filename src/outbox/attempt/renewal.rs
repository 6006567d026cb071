//! Renews the tokens of connections, as effects of their entities. [`connection`](syncline_connector::auth::connection) says why.

use std::time::Duration;

use syncline_connector::auth::ConnectorCredentials;
use syncline_connector::auth::renewal::{RenewalError, ask_for_tokens, explain, is_final};
use syncline_connector::auth::token::TokenError;
use syncline_connector::contract::{ConnectorDef, OperationDef};
use syncline_model::builtin::CONNECTION;
use syncline_model::envelope::OutcomeClass;
use syncline_model::outbox::AttemptProgress;
use syncline_model::time::retry::RetryPolicy;
use syncline_model::value::Value;

use super::post;
use crate::context::ConnectorContext;
use crate::context::Signers;
use crate::work::{PendingEffect, StepReport, StepResult, build_outcome};

/// Time after the end of an attempt's request in which its answer is stored. Nobody else tries before that.
const STORED_WITHIN: Duration = Duration::from_secs(5);

/// The number of attempts, about five minutes' worth, before any other refusal is believed: a firewall may have sent it.
const DOUBTED_ATTEMPTS: u32 = 17;

/// A lost answer is asked for again soon, while the vendor may still accept the old token.
const RETRY: RetryPolicy = RetryPolicy {
    base: Duration::from_millis(500),
    cap: Duration::from_mins(1),
    within: Duration::from_hours(24),
    attempts_max: 100_000,
};

/// Returns the built-in contract for renewals.
pub(crate) fn contract() -> ConnectorDef {
    ConnectorDef { name: CONNECTION.into(), title: "Sign-ins".into(), retry: RETRY, ..post::contract() }
}

impl ConnectorContext {
    /// Renews the tokens of one connection once.
    pub(crate) async fn renew(
        &self,
        signers: &Signers,
        operation: &OperationDef,
        mut work: PendingEffect,
    ) -> StepReport {
        let input = &work.row.effect.input;
        let name = input.get("connector").and_then(Value::as_text).unwrap_or_default().to_owned();
        let number = input.get("number").and_then(Value::as_int);
        let end = |work: PendingEffect, class, why: &str| {
            let ended = StepResult::Settled(build_outcome(&work.row, class, Value::Null, why, None));
            StepReport::without_call(work, ended)
        };
        let signer = signers.get(&*name).and_then(|signer| Some((signer, signer.person_grant()?)));
        let Some((signer, grant)) = signer else {
            return end(work, OutcomeClass::Failed, "its connector no longer needs a person to sign in");
        };
        let attempts = work.row.progress.attempts.saturating_add(1);
        let before = work.row.progress.uncertain;
        let connection = match signer.connections().read(&name).await {
            Ok(Some(connection)) if Some(connection.number) == number => connection,
            Ok(_) => return end(work, OutcomeClass::Ok, "renewed before"),
            Err(error) => {
                let ended =
                    self.retry_later(&work, operation, attempts, before, None, &error.to_string()).await;
                return StepReport::without_call(work, ended);
            }
        };
        if let Some(ended) = self.begin_renewal(&work, signer, attempts).await {
            return StepReport::without_call(work, ended);
        }
        if !self.still_owns(&work) {
            return StepReport::without_call(work, StepResult::NotOurs);
        }
        work.row.progress.attempts = attempts;
        let started_at = self.deps.clock.now();
        let mut asking = Box::pin(ask_for_tokens(signer, &grant, &connection, &*self.deps.wire, started_at));
        let answer = loop {
            if let Ok(answer) = tokio::time::timeout(signer.timeout(), &mut asking).await {
                break answer;
            }
            // Keeps others from trying meanwhile. Even if that fails, the answer is needed.
            let _ = self.begin_renewal(&work, signer, attempts).await;
        };
        let of = ("of", Value::Int(connection.number));
        let id = format!("{}:{attempts}:{}", work.row.effect.id, started_at.0);
        let (word, ended) = match answer {
            Ok(answer) => {
                let now = self.deps.clock.now();
                let fields = grant.build_token_fields(&name, &answer, Some(&connection), now);
                let data = Value::map(fields.into_iter().chain([of]));
                signer.connections().send_until_stored(&name, &id, "connection.renewed", data).await;
                tracing::info!(connector = name, number = connection.number + 1, "tokens renewed");
                ("ok", StepResult::Settled(build_outcome(&work.row, OutcomeClass::Ok, Value::Null, "", None)))
            }
            Err(RenewalError::Token(TokenError::Lost(why))) => {
                ("lost", self.retry_later(&work, operation, attempts, true, None, &why).await)
            }
            Err(RenewalError::Token(TokenError::Later(why, not_before))) => {
                ("busy", self.retry_later(&work, operation, attempts, before, not_before, &why).await)
            }
            Err(RenewalError::Token(error)) if !is_final(&error) && attempts < DOUBTED_ATTEMPTS => {
                ("busy", self.retry_later(&work, operation, attempts, before, None, &error.to_string()).await)
            }
            Err(refused) => {
                let trouble = explain(&name, &refused, before);
                tracing::warn!(connector = name, trouble, "tokens not renewed");
                let data = Value::map([of, ("trouble", Value::from(&*trouble))]);
                signer.connections().send_until_stored(&name, &id, "connection.refused", data).await;
                let ended = build_outcome(&work.row, OutcomeClass::Ok, Value::Null, "refused", None);
                ("refused", StepResult::Settled(ended))
            }
        };
        self.observe("renew", word, started_at);
        StepReport { work, ended, sound: Some(true), throttled: None }
    }

    /// Records an attempt before its request. Returns how the step ended if it must not start.
    async fn begin_renewal(
        &self,
        work: &PendingEffect,
        signer: &ConnectorCredentials,
        attempts: u32,
    ) -> Option<StepResult> {
        let begun = AttemptProgress {
            // Until then, a node that finds the record cannot know whether the answer is still being stored.
            due: self.deps.clock.now().plus(signer.timeout() + STORED_WITHIN),
            attempts,
            uncertain: true,
            called_off: false,
            last: format!("attempt {attempts} has begun").into(),
        };
        match self.store_progress(work, begun).await {
            StepResult::Later(_) => None,
            ended => Some(ended),
        }
    }
}

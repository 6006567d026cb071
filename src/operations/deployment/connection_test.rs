//! Tests a connection with its connector's checks, which only read.

use std::sync::Arc;
use std::time::Duration;

use syncline_actors::value::Value;
use syncline_api::{ConnectionField, ConnectionTest, SetupFinding};
use syncline_base::secret::SecretLookup;
use syncline_connector::check_settings;
use syncline_connector::contract::{ConnectorAuth, ConnectorDef};
use syncline_connector::step_run::{StepFailure, StepMode, StepRun, StepTurn};
use syncline_connector::trial::{TrialDeps, TrialSession};
use syncline_integration::packages::AdviceSubject;

use crate::OperationsService;
use crate::finance::explain_read;

/// A test ends before a browser gives up asking for it.
const TEST_WITHIN: Duration = Duration::from_secs(50);

/// Maximum length of a system's answer that is shown, in characters.
const SHOWN_MAX: usize = 400;

/// Returns true if a person signs in to the connector's system.
pub(super) fn needs_person(connector: &ConnectorDef) -> bool {
    matches!(connector.auth, ConnectorAuth::AuthorizationCode(_))
}

impl OperationsService {
    /// Tests a connector with the `candidate` settings, or with those that the node runs.
    pub(super) async fn run_test(
        &self,
        (connector, fields): (&ConnectorDef, &[ConnectionField]),
        candidate: Option<SecretLookup>,
    ) -> ConnectionTest {
        let is_running = candidate.is_none();
        let lookup = candidate.unwrap_or_else(|| self.connections.lookup.clone());
        let has_calls = !connector.checks.steps.is_empty() && (is_running || !needs_person(connector));
        let checked = async {
            check_settings(connector, &*lookup).map_err(|problems| problems.join("; "))?;
            if !has_calls {
                Ok(Vec::new())
            } else if needs_person(connector) {
                // Only the node's own client has the sign-in.
                let findings = self.dispatcher.check(&connector.name).await;
                findings.map_err(|error| explain_read(&connector.title, error).to_string())
            } else {
                self.run_checks(connector, lookup.clone()).await
            }
        };
        let late = |_late| Err(format!("it has not answered within {} seconds", TEST_WITHIN.as_secs()));
        let checked = tokio::time::timeout(TEST_WITHIN, checked).await.unwrap_or_else(late);
        let clean = |text: &str| {
            clean_text(text, connector, fields, &*lookup).chars().take(SHOWN_MAX).collect::<String>()
        };
        let mut test = ConnectionTest {
            at: self.clock.now().to_string(),
            has_called: has_calls,
            ..ConnectionTest::default()
        };
        for finding in checked.as_deref().unwrap_or_default() {
            // A check that blames a setting of the connection has found no mere gap in the system.
            if fields.iter().any(|field| finding.reason.contains(name_variable(field))) {
                test.failure.get_or_insert_with(|| clean(&finding.reason));
            }
            let reason =
                self.deployments.advice.reword(&finding.reason, AdviceSubject::Connector(&connector.name));
            test.findings.push(SetupFinding {
                check: finding.path.split('.').next().unwrap_or_default().to_owned(),
                reason: clean(&reason),
                fix: finding.fix.as_deref().map_or_default(clean),
            });
        }
        test.failure = checked.err().map(|why| clean(&why)).or(test.failure);
        test
    }

    /// Returns the checks that fail, or the reason if no call has succeeded.
    async fn run_checks(
        &self,
        connector: &ConnectorDef,
        lookup: SecretLookup,
    ) -> Result<Vec<StepFailure>, String> {
        let context = &self.connections;
        let lookup = move |reference: &str| lookup(reference);
        let deps = TrialDeps { lookup, wire: &*context.wire, clock: self.clock.clone(), is_dry: false };
        let mut session = TrialSession::new(&context.connectors, deps);
        let (mut run, mut turn) = StepRun::begin_list(
            Arc::clone(&connector.checks),
            Value::Null,
            StepMode::Checks,
            self.clock.now(),
        );
        let (mut has_succeeded, mut refusal) = (false, None);
        while let StepTurn::Call(call) = turn {
            let answer = session.run(&call).await.map_err(|error| error.to_string())?;
            has_succeeded |= answer.is_ok();
            refusal = refusal.or_else(|| answer.as_ref().err().cloned());
            turn = run.answer(answer, self.clock.now());
        }
        refusal.filter(|_| !has_succeeded).map_or_else(|| Ok(run.findings().to_vec()), Err)
    }
}

fn name_variable(field: &ConnectionField) -> &str {
    field.reference.strip_prefix("env:").unwrap_or(&field.reference)
}

/// Hides the keys that a system has repeated, and calls the settings what the form calls them.
pub(super) fn clean_text(
    text: &str,
    connector: &ConnectorDef,
    fields: &[ConnectionField],
    lookup: &dyn Fn(&str) -> Option<String>,
) -> String {
    let secrets = fields.iter().filter(|field| field.kind.is_secret());
    let mut secrets: Vec<String> = secrets.filter_map(|field| lookup(&field.reference)).collect();
    // One may be a part of another.
    secrets.sort_by_key(|secret| std::cmp::Reverse(secret.len()));
    let mut text = secrets.iter().fold(text.to_owned(), |text, secret| text.replace(secret, "(hidden)"));
    if let Some(page) =
        ["<!doctype html", "<html"].iter().find_map(|mark| text.to_ascii_lowercase().find(mark))
    {
        text.replace_range(page.., "a web page");
    }
    let mut named: Vec<_> = fields.iter().collect();
    named.sort_by_key(|field| std::cmp::Reverse(field.reference.len()));
    for field in named {
        let label = format!("“{}”", field.label);
        text = text.replace(&field.reference, &label).replace(name_variable(field), &label);
    }
    text.replace(&format!("connector {}: ", connector.name), "").replace("base_url", "the address")
}

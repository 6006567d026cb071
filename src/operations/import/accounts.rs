//! Reads the bank accounts from the records of their balances.

use syncline_actors::id::EntityId;
use syncline_actors::value::Value;
use syncline_api::{BankAccount, ImportedStatement, Operate as _, Refusal};
use syncline_model::builtin::STATEMENT_CHAIN;

use crate::{OperationsService, to_refusal};

/// Maximum number of accounts, and of the statements that are listed for each.
pub(super) const ACCOUNTS_MAX: usize = 200;
const STATEMENTS_MAX: usize = 12;

impl OperationsService {
    pub(super) async fn read_bank_accounts(&self) -> Result<Vec<BankAccount>, Refusal> {
        let mut accounts = Vec::new();
        for chain in self.entities(STATEMENT_CHAIN, None, ACCOUNTS_MAX).await?.items {
            let id = EntityId::parse(&chain.id).map_err(|error| Refusal::Broken(error.to_string()))?;
            let state = self.load_state(&id).await?;
            let get = |value: Option<&Value>| {
                value.filter(|value| !value.is_null()).map_or_default(Value::to_plain_text)
            };
            let runs = state.field("runs").and_then(Value::as_list).unwrap_or_default();
            let last = runs.iter().max_by_key(|run| get(run.get("to")));
            let balance = last.map(|run| (get(run.get("to")), get(run.get("closing"))));
            let listed = self
                .ingress
                .list_statements(&id, chain.seq, STATEMENTS_MAX)
                .await
                .map_err(|error| to_refusal(&error))?;
            let mut statements: Vec<_> = listed
                .into_iter()
                .map(|(at, summary)| ImportedStatement { at: at.to_string(), summary })
                .collect();
            statements.sort_by(|one, other| other.summary.last_day.cmp(&one.summary.last_day));
            let days =
                statements.iter().map(|one| &one.summary.last_day).chain(balance.iter().map(|(day, _)| day));
            let (account, currency) = (get(state.field("account")), get(state.field("currency")));
            // Its first statement is still being imported.
            if !account.is_empty() {
                accounts.push(BankAccount {
                    record: chain.id,
                    account,
                    currency,
                    last_day: days.max().cloned().unwrap_or_default(),
                    gaps: runs
                        .windows(2)
                        .map(|pair| (get(pair[0].get("to")), get(pair[1].get("from"))))
                        .collect(),
                    is_held: !state.exceptions.is_empty(),
                    balance,
                    statements,
                });
            }
        }
        Ok(accounts)
    }
}

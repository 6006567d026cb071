//! Answers the outbox's questions about watched writes, and stores its findings as entities.

use std::sync::Arc;

use syncline_actors::decide::is_cut_echo_of;
use syncline_actors::entity::State;
use syncline_actors::envelope::{Body, Envelope, Event};
use syncline_actors::expr::{Expr, Scope};
use syncline_actors::id::EntityId;
use syncline_actors::mask::{MaskedValues, Redactor};
use syncline_actors::money::MoneyAmount;
use syncline_actors::outbox::OutboxRow;
use syncline_actors::process::Process;
use syncline_actors::process::check::list_result_reads;
use syncline_actors::record::Hash;
use syncline_actors::subscription::{CHANGED, Subscription};
use syncline_actors::value::Value;
use syncline_base::clock::SharedClock;
use syncline_base::deliver::{Deliver as _, Priority};
use syncline_host::WATCH_FINDING;
use syncline_outbox::{WatchFinding, WatchSink, WatchVerdict};
use syncline_routing::Router;

/// The [`WatchSink`] of a node.
#[derive(Debug)]
pub struct FindingRecorder {
    pub router: Router,
    pub clock: SharedClock,
}

impl FindingRecorder {
    async fn load(&self, entity: &EntityId) -> Result<(Arc<Process>, State), String> {
        let state = self.router.state(entity).await.map_err(|error| error.to_string())?.unwrap_or_default();
        let process = self.router.host().catalog().find_governing(entity.kind(), state.version).cloned();
        Ok((process.ok_or_else(|| format!("there is no process `{}`", entity.kind()))?, state))
    }
}

#[syncline_macros::async_impl]
impl WatchSink for FindingRecorder {
    async fn note(&self, row: &OutboxRow, finding: WatchFinding<'_>) -> Result<(), String> {
        let (process, state) = self.load(&row.entity).await?;
        let (effect, mask, now) = (&row.effect, self.router.host().catalog().mask(), self.clock.now());
        let mut masked = MaskedValues::of_state(&mask, &state);
        mask.collect_masked(finding.found, &mut masked);
        let amount = process.amount.as_ref().and_then(|fields| fields.read(&state));
        let (amount, currency) =
            amount.map_or_default(|amount| (amount.value.0.to_string(), amount.currency));
        let difference = (finding.verdict == WatchVerdict::Differs)
            .then(|| compute_difference(&effect.input, finding.found, &currency))
            .flatten();
        let data = Value::map(
            [
                ("verdict", finding.verdict.word()),
                ("record", &row.entity.to_string()),
                ("detail", &Redactor::new(&mask, &masked).redact_text(finding.detail)),
                ("due", &row.since.max(effect.due).to_string()),
                ("amount", &amount),
                ("currency", &currency),
                ("difference", &difference.unwrap_or_default()),
            ]
            .map(|(name, text)| (name, Value::from(text))),
        );
        // Only the last update of a subscriber counts.
        let write = find_subscription(&process, row).map_or_else(|| effect.id.to_string(), |_| String::new());
        let hash = Hash::of(format!("{}\0{write}", row.entity).as_bytes()).to_string();
        let region = row.entity.region().map_or_default(|region| format!("@{region}:"));
        let key = format!(
            "{region}{}:{}:{}:{}",
            effect.connector,
            row.entity.kind(),
            effect.operation,
            &hash[..20]
        );
        let subject = EntityId::new(WATCH_FINDING, &key).map_err(|error| error.to_string())?;
        let id = format!("{}@{}:{}", effect.id, now.0, finding.verdict.word());
        let message = Envelope::from_schedule(
            subject,
            id,
            Body::Event(Event { name: "finding.noted".into(), data }),
            now,
        );
        self.router
            .deliver(message, Priority::Inside(row.latency))
            .await
            .map(drop)
            .map_err(|error| error.to_string())
    }

    async fn find_stand_in(&self, row: &OutboxRow) -> Result<Option<Value>, String> {
        let ((process, state), mut result) = (self.load(&row.entity).await?, Value::Map(Arc::default()));
        if let Some(subscription) = find_subscription(&process, row) {
            let Some(reads) = subscription.id.as_ref().map(Expr::references) else {
                return Ok(Some(result));
            };
            // A record that the present integration has created may have been linked meanwhile.
            let ids = [row.effect.input.get("id"), state.fields.path(&subscription.id_path())];
            let Some(id) = ids.into_iter().flatten().find(|id| !id.is_null()) else { return Ok(None) };
            for path in reads.iter().filter(|path| path.len() > 1) {
                result.set_path(&path[1..].join("."), id.clone());
            }
            return Ok(Some(result));
        }
        let role = process.effects.get(&row.effect.name).and_then(|def| def.role.as_ref());
        let is_enough = list_result_reads(&process, &row.effect.name).is_some_and(|reads| reads.is_empty())
            && role.is_none_or(|role| role.contract.returns.fit(&result).is_ok());
        Ok(is_enough.then_some(result))
    }

    async fn list_differing(&self, row: &OutboxRow, record: &Value) -> Result<Vec<String>, String> {
        let (process, state) = self.load(&row.entity).await?;
        let subscription = find_subscription(&process, row).ok_or("the connector no longer subscribes")?;
        let entity = Value::map([
            ("kind", Value::from(row.entity.kind())),
            ("key", Value::from(row.entity.key())),
            ("status", Value::from(&*state.status)),
            ("began_at", Value::from(state.began_at.to_string())),
        ]);
        let map = |fields: &Value| {
            let scope = Scope::new().with(row.entity.kind(), fields).with("entity", &entity);
            subscription.input.eval(&scope).map_err(|error| format!("the record cannot be compared: {error}"))
        };
        let (sent, newest, theirs) =
            (&row.effect.input, map(&state.fields)?, map(&overlay(&state.fields, record))?);
        let changed = sent.get(CHANGED).and_then(Value::as_list);
        let is_sent =
            |name: &str| changed.is_none_or(|changed| changed.iter().any(|one| one.as_text() == Some(name)));
        // The present integration may have skipped this state and written a newer one.
        let differs = |name: &str| {
            let read = |input: &Value| input.get(name).cloned().unwrap_or_default();
            [sent, &newest].into_iter().all(|ours| {
                !is_cut_echo_of(&read(ours), &read(&theirs), subscription.cuts.get(name).copied())
            })
        };
        let names = subscription.input.keys().unwrap_or_default().into_keys();
        Ok(names.filter(|name| is_sent(name) && differs(name)).map(str::to_owned).collect())
    }
}

fn find_subscription<'p>(process: &'p Process, row: &OutboxRow) -> Option<&'p Arc<Subscription>> {
    let effect = &row.effect;
    process
        .subscribers
        .iter()
        .find(|one| one.connector == effect.connector && one.list_effects().any(|name| name == effect.name))
}

/// Returns the fields with the values that a system's record mentions, also inside maps.
fn overlay(fields: &Value, record: &Value) -> Value {
    let (Some(fields), Some(record)) = (fields.as_map(), record.as_map()) else { return record.clone() };
    let kept = fields.iter().filter(|(name, _)| record.get(name.as_str()).is_none());
    let kept = kept.map(|(name, value)| (name.clone(), value.clone()));
    let theirs = record.iter().map(|(name, value)| {
        (name.clone(), overlay(fields.get(name.as_str()).unwrap_or(&Value::Null), value))
    });
    Value::map(kept.chain(theirs))
}

/// Returns the amount that was found less the one that we would have sent, if both are in `currency`. A bare `amount` may be in cents.
fn compute_difference(sent: &Value, found: &Value, currency: &str) -> Option<String> {
    let read = |value: &Value, name: &str| {
        let member = value.get(name)?;
        if let Some(money) = MoneyAmount::from_value(member) {
            return (money.currency() == currency).then_some(money.amount);
        }
        let is_same = value.get("currency").is_none_or(|own| own.as_text() == Some(currency));
        let number = member.as_decimal().or_else(|| Value::parse_decimal(member.as_text()?));
        number.filter(|_| name == "total" && is_same)
    };
    let difference =
        ["total", "amount"].into_iter().find_map(|name| read(found, name)?.checked_sub(read(sent, name)?));
    difference.filter(|difference| !difference.is_zero()).map(|difference| difference.to_string())
}

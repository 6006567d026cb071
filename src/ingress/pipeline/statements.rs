//! Bank statements: gives each line the id that it has in every file of its account, before it is mapped like any message.
//!
//! ```text
//! file ─► statement ─► day: read statement_day ─► recognize ─► append to it ─► statement_chain ─► lines, as JSON ─► plan
//! ```
//! A day's record is durable before its lines are sent, and known lines are sent again under their known ids. So after a crash at any
//! point, the same file or any other with those lines completes the work.
//!
//! Banks split, number and word the same entry differently in each download and format, so no hash of a single file can identify a line.
//! Its id comes from the entries that are already known for its account and day.

use std::collections::BTreeSet;
use std::sync::Arc;

use axum::http::{HeaderMap, HeaderValue, header};
use bytes::Bytes;
use futures::future::try_join_all;
use sha2::{Digest as _, Sha256};
use syncline_base::deliver::{DeliverError, Priority, Reply};
use syncline_expr::LazyVariable;
use syncline_formats::statement::{BankStatement, BookingDay, DayOutcome, DayPart};
use syncline_formats::{BodyFormat, CONVERTED, FormatError, shorten};
use syncline_model::builtin::{STATEMENT_CHAIN, STATEMENT_DAY};
use syncline_model::envelope::{Body, Envelope, Event};
use syncline_model::id::EntityId;
use syncline_model::value::Value;

use super::receiver::SourceReceiver;
use super::replay::{ReplayError, ReplayInput};
use super::{IngressStep, IntakeStage, VerifiedRequest, WebhookContext};
use crate::Ingress;
use crate::identify::{IdentifyError, RawMessage};
use crate::verify::Verification;

/// Lines that are mapped together, within the budget of one request.
const LINES_AT_ONCE: usize = 64;

/// A file of more bytes is parsed on a thread of its own, so that it does not hold up other requests.
const INLINE_BYTES_MAX: usize = 256 << 10;

/// The steps for messages, each with its type.
type TypedSteps = Vec<(Arc<str>, IngressStep)>;

/// A line, with the id of the line that it may repeat.
type RecognizedLine = (Value, Option<String>);

/// The records of a `statement_day`, as far as they are read.
#[derive(Default)]
struct StoredDay {
    known: BookingDay,
    /// The number of the last record.
    seq: u64,
    /// The stretches of balances in all records.
    runs: Vec<Value>,
}

impl VerifiedRequest<'_> {
    /// Plans the steps for the lines of a file of statements. The accounts know the lines when this returns.
    pub(super) async fn prepare_statements(&self, body: &Bytes) -> Result<TypedSteps, DeliverError> {
        match self.read_statements(body).await? {
            Ok(statements) => self.plan_statements(&statements).await,
            Err(error) => self.keep_unreadable_file(body, &error).await,
        }
    }

    async fn read_statements(
        &self,
        body: &Bytes,
    ) -> Result<Result<Vec<BankStatement>, FormatError>, DeliverError> {
        let (format, bytes, content_type) = (self.format.clone(), body.clone(), self.content_type());
        let read = move || format.read_statements(&bytes, content_type.as_deref());
        if body.len() <= INLINE_BYTES_MAX {
            return Ok(read());
        }
        tokio::task::spawn_blocking(read).await.map_err(|error| DeliverError::Unavailable(error.to_string()))
    }

    async fn keep_unreadable_file(
        &self,
        body: &Bytes,
        error: &FormatError,
    ) -> Result<TypedSteps, DeliverError> {
        let reason = format!("the file is not {}: {error}", self.format.kind.name());
        let mut steps = {
            let headers = (self.receiver, self.headers);
            let context = WebhookContext {
                headers: LazyVariable::new(&headers, |(receiver, headers)| receiver.headers(headers)),
                traceparent: crate::traceparent(self.headers),
                content_type: self.content_type(),
            };
            self.plan_message(
                &RawMessage::whole(body, Err(IdentifyError::Unreadable(reason))),
                None,
                &context,
            )
        };
        let owners = steps.iter_mut().filter_map(|(_, step)| match step {
            IngressStep::Keep(kept) => Some((kept.region.as_deref(), &mut kept.evidence)),
            _ => None,
        });
        self.ingress.store_blobs(owners.collect(), &[]).await?;
        Ok(steps)
    }

    async fn plan_statements(&self, statements: &[BankStatement]) -> Result<TypedSteps, DeliverError> {
        let mut headers = self.headers.clone();
        headers.insert(header::CONTENT_TYPE, HeaderValue::from_static(CONVERTED));
        let converted = VerifiedRequest {
            headers: &headers,
            format: BodyFormat::json(),
            sender: self.sender.clone(),
            verified: self.verified.clone(),
            ..*self
        };
        let (mut steps, mut checks) = (Vec::new(), Vec::new());
        for statement in statements {
            let chain = self.name_entity(STATEMENT_CHAIN, &statement.account_key())?;
            let mut progress = Sha256::new();
            if let Some(run) = statement.find_idle_run() {
                let id = format!("idle:{}", run.to_json());
                progress.update(&id);
                self.send_own_event(&chain, id, "chain.extended", run).await?;
            }
            for part in &statement.split_days() {
                let (outcome, stored) = self.record_day(statement, part).await?;
                self.extend_chain(&chain, &part.day(), &stored).await?;
                progress.update(format!("{}:{}\n", part.day(), stored.seq));
                let mut lines = outcome.into_lines().peekable();
                while lines.peek().is_some() {
                    let some = lines.by_ref().take(LINES_AT_ONCE).collect();
                    steps.extend(converted.plan_lines(statement, some).await?);
                    tokio::task::yield_now().await;
                }
            }
            checks.push((chain, hex::encode(progress.finalize()), statement));
        }
        // Last, because a later statement of the file may fill a gap.
        for (chain, progress, statement) in checks {
            let data = Value::map([
                ("account", Value::from(statement.account())),
                ("currency", Value::from(statement.currency())),
                ("owner", Value::from(&*self.receiver.source.owner.team)),
            ]);
            self.send_own_event(&chain, format!("check:{progress}"), "chain.checked", data).await?;
        }
        Ok(steps)
    }

    /// Recognizes the entries of a day and stores the new ones. A record is named after the one before it, so of two requests that read
    /// the same records, only one appends; the other finds its id taken, and reads on.
    async fn record_day<'p>(
        &self,
        statement: &BankStatement,
        part: &'p DayPart<'p>,
    ) -> Result<(DayOutcome<'p>, StoredDay), DeliverError> {
        let name_day =
            |day: String| self.name_entity(STATEMENT_DAY, &format!("{}:{day}", statement.account_key()));
        let day = name_day(part.day())?;
        let (mut stored, mut seq_least) = (StoredDay::default(), 0);
        loop {
            self.read_day(&day, &mut stored).await?;
            if stored.seq < seq_least {
                return Err(DeliverError::Unavailable(format!(
                    "record {seq_least} of {day} cannot be read yet"
                )));
            }
            let mut outcome = stored.known.recognize(part);
            for near in outcome.list_near_days() {
                let mut other = StoredDay::default();
                self.read_day(&name_day(near)?, &mut other).await?;
                outcome.doubt_moved(&other.known);
            }
            self.keep_former_ids(&mut outcome).await?;
            let Some(record) = outcome.to_record() else { return Ok((outcome, stored)) };
            let data =
                Value::map([("entries", Value::from(record.entries)), ("runs", Value::from(record.runs))]);
            let reply = self
                .send_own_event(&day, format!("after:{}", stored.seq), "day.extended", data.clone())
                .await?;
            if !reply.duplicate {
                stored.add(&day, Some(&data))?;
                return Ok((outcome, stored));
            }
            seq_least = reply.answer.seq;
        }
    }

    /// Adds the records of a day that `stored` does not have yet.
    async fn read_day(&self, day: &EntityId, stored: &mut StoredDay) -> Result<(), DeliverError> {
        while let Some(message) = self.ingress.messages.read(day, stored.seq + 1).await? {
            stored.add(day, message.body.data())?;
        }
        Ok(())
    }

    /// Lets lines keep their former ids if a process of the source has an entity with that key: it was imported in another format.
    async fn keep_former_ids(&self, outcome: &mut DayOutcome<'_>) -> Result<(), DeliverError> {
        let sends = self.receiver.source.messages.values().flat_map(|rule| &rule.send);
        let processes: BTreeSet<&str> = sends.map(|send| send.process.value.as_str()).collect();
        for some in outcome.list_former_ids().chunks(LINES_AT_ONCE) {
            let reads: Vec<_> = some.iter().map(|(_, id)| self.has_entity(&processes, id)).collect();
            for ((place, _), is_imported) in some.iter().zip(try_join_all(reads).await?) {
                if is_imported {
                    outcome.keep_former_ids(*place);
                }
            }
        }
        Ok(())
    }

    async fn has_entity(&self, processes: &BTreeSet<&str>, key: &str) -> Result<bool, DeliverError> {
        for process in processes {
            if self.ingress.messages.read(&self.name_entity(process, key)?, 1).await?.is_some() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Sends all that a day has for the chain, also of earlier records: their requests may have ended before they did.
    async fn extend_chain(
        &self,
        chain: &EntityId,
        day: &str,
        stored: &StoredDay,
    ) -> Result<(), DeliverError> {
        for (place, run) in stored.runs.iter().enumerate() {
            self.send_own_event(chain, format!("run:{day}:{place}"), "chain.extended", run.clone()).await?;
        }
        if let Some(count) = stored.known.count_unconfirmed() {
            let count = Value::Int(i64::try_from(count).unwrap_or(i64::MAX));
            let data = Value::map([("day", Value::from(day)), ("count", count)]);
            self.send_own_event(chain, format!("notified:{day}:{}", stored.seq), "chain.notified", data)
                .await?;
        }
        Ok(())
    }

    /// Plans the steps for some lines of a statement. Those that may repeat a known line go to quarantine, where a retry delivers them.
    async fn plan_lines(
        &self,
        statement: &BankStatement,
        lines: Vec<RecognizedLine>,
    ) -> Result<TypedSteps, DeliverError> {
        let mut planned = Vec::new();
        for alike in lines.chunk_by(|one, next| one.1.is_none() && next.1.is_none()) {
            let some = statement.to_value(alike.iter().map(|(line, _)| line.clone()).collect());
            let json = Value::map([("statements", Value::list([some]))]).to_json();
            for (event_type, mut step) in self.prepare_with_files(&json.into(), &[]).await? {
                if let IngressStep::Deliver(message) = &mut step {
                    // A statement may come again at any time.
                    message.remember_ms = None;
                    if let Some(other) = &alike[0].1 {
                        let line = describe_line(&self.receiver.source.mask.redact(&alike[0].0));
                        let reason = format!(
                            "{line} may repeat line {other} of an earlier file: both have one amount or \
                             bank reference, or one may be a collective entry that contains the other; \
                             retry it if it is another transfer, and otherwise resolve it"
                        );
                        step = IngressStep::Keep(self.build_undeliverable(
                            message.clone(),
                            &event_type,
                            &reason,
                            None,
                        ));
                    }
                }
                planned.push((event_type, step));
            }
        }
        Ok(planned)
    }

    /// Returns the id of an entity in the source's region.
    fn name_entity(&self, kind: &str, key: &str) -> Result<EntityId, DeliverError> {
        let region = self.receiver.source.region.as_ref().map(|region| format!("@{region}:"));
        Ok(EntityId::new(kind, &(region.unwrap_or_default() + key))?)
    }

    async fn send_own_event(
        &self,
        to: &EntityId,
        id: String,
        name: &str,
        data: Value,
    ) -> Result<Reply, DeliverError> {
        let body = Body::Event(Event { name: name.into(), data });
        let message = Envelope::from_schedule(to.clone(), id, body, self.now);
        self.ingress.entities.deliver(message, Priority::Inside(self.priority.class().latency)).await
    }
}

/// Returns a line for people: `100.00 EUR on 2026-11-23 (Meier)`.
fn describe_line(line: &Value) -> String {
    let [amount, currency, date, name] = ["amount", "currency", "date", "name"]
        .map(|name| line.get(name).map(Value::to_plain_text).unwrap_or_default());
    let name = if name.is_empty() { name } else { format!(" ({})", shorten(&name)) };
    format!("{amount} {currency} on {date}{name}")
}

impl StoredDay {
    /// Adds the data of the next record. A person's intervention has none.
    fn add(&mut self, day: &EntityId, data: Option<&Value>) -> Result<(), DeliverError> {
        self.seq += 1;
        let member = |name| data.and_then(|data| data.get(name));
        self.runs.extend_from_slice(member("runs").and_then(Value::as_list).unwrap_or_default());
        self.known.add(member("entries").and_then(Value::as_text).unwrap_or_default()).ok_or_else(|| {
            DeliverError::Unavailable(format!(
                "record {} of {day} is not understood by this release",
                self.seq
            ))
        })
    }
}

impl Ingress {
    /// Reads a quarantined file of statements like a new one. Lines that cannot be delivered go to quarantine by themselves.
    pub(super) async fn replay_statements(
        &self,
        receiver: &SourceReceiver,
        kept: &ReplayInput<'_>,
        headers: &HeaderMap,
    ) -> Result<Vec<(EntityId, Reply)>, ReplayError> {
        let request = VerifiedRequest {
            ingress: self,
            receiver,
            sender: kept.source.clone(),
            headers,
            format: &receiver.source.preset.format,
            verified: Verification { key_id: kept.evidence.key_id.clone(), timestamp: None },
            now: self.clock.now(),
            priority: Priority::OUTSIDE,
            by: None,
            stage: IntakeStage::Bypassing,
        };
        let statements = request.read_statements(&Bytes::copy_from_slice(&kept.evidence.body.0)).await?;
        let statements = statements.map_err(|error| {
            ReplayError::NotUnderstood(format!("the file is not {}: {error}", request.format.kind.name()))
        })?;
        let mut replies = Vec::new();
        for (event_type, step) in request.plan_statements(&statements).await? {
            if let IngressStep::Deliver(message) = step {
                let subject = message.subject.clone();
                let reply = self.entities.deliver(message.clone(), Priority::OUTSIDE).await?;
                if let Some(why) = super::rejected::describe_unheard(&message, &reply.answer) {
                    return Err(ReplayError::Rejected(why));
                }
                replies.push((subject, reply));
            } else {
                request.store_message(event_type, step, None).await?;
            }
        }
        Ok(replies)
    }
}

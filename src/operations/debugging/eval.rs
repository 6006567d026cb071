//! Loads the variables of a stored record or message, masks them, and evaluates expressions on them.

use syncline_actors::decide::build_stranded_check;
use syncline_actors::decision::{Exception, ExceptionClass};
use syncline_actors::entity::State;
use syncline_actors::envelope::{Body, Envelope};
use syncline_actors::id::EntityId;
use syncline_actors::mask::{Mask, MaskedValues, Redactor};
use syncline_actors::process::BUILTIN;
use syncline_actors::rehearse::eval::{EvalContext, PartValue};
use syncline_actors::rights::ActionKind;
use syncline_actors::value::Value;
use syncline_api::{EvalRequest, EvaluatedPart, Evaluation, OperateCalls as _, Principal, Refusal};
use syncline_base::guard::require_role;
use syncline_host::QUARANTINE;
use syncline_ingress::ReplayInput;

use super::{find_fault, refuse_closed};
use crate::rights::find_lowest_role;
use crate::{OperationsService, masking};

/// Maximum number of entries that are folded to show a record as it was.
const FOLDED_MAX: u64 = 20_000;

/// Number of the newest entries among which the last message is looked for.
const RECENT: u64 = 32;

/// The variables of a stored message.
pub(super) struct StoredContext {
    pub(super) context: EvalContext,
    /// The message, in words.
    pub(super) about: String,
    /// The key under which its file deals with it: its type, `effect.ok`, or the operation.
    pub(super) trigger: String,
    /// The connector, if the variables include its answer.
    pub(super) connector: Option<String>,
}

impl StoredContext {
    /// Adds the values of its parts to that of an expression.
    pub(super) fn describe(&self, whole: PartValue) -> Evaluation {
        let parts = self.context.evaluate_parts(&whole.text).into_iter();
        let variables = self.context.variables.iter().filter(|(_, value)| !value.is_null());
        Evaluation {
            about: self.about.clone(),
            variables: variables.map(|(name, _)| name.clone()).collect(),
            parts: parts.map(|part| EvaluatedPart::of_part(part.text, part.value)).collect(),
            result: EvaluatedPart::of_whole(whole.text, whole.value),
        }
    }
}

/// A message, and the state in which its variables are wanted.
struct StoredMoment {
    state: State,
    envelope: Envelope,
    /// The version that decides on it.
    version: u32,
    /// True if the state is the one before the message.
    follows: bool,
    about: String,
}

impl OperationsService {
    pub(super) async fn evaluate_stored(
        &self,
        who: &Principal,
        ask: EvalRequest,
    ) -> Result<Evaluation, Refusal> {
        let id =
            EntityId::parse(&ask.entity).map_err(|error| Refusal::Malformed(format!("`entity`: {error}")))?;
        if ask.entry.is_some() && (ask.exception.is_some() || id.kind() == QUARANTINE) {
            let why =
                "`entry` is for a record's history; leave it out for an exception or a quarantined message";
            return Err(Refusal::Malformed(why.to_owned()));
        }
        if let Some(reason) = &ask.reveal {
            self.check_reveal(who, reason)?;
        }
        let state = self.load_state(&id).await?;
        let exception = match ask.exception {
            Some(number) => Some(state.exceptions.get(&number).ok_or_else(|| refuse_closed(&id, number))?),
            None => find_fault(&state).filter(|_| ask.entry.is_none()),
        };
        let mut stored = self
            .load_context((&id, &state), exception, ask.entry, ask.reveal.is_some().then_some(who))
            .await?;
        if let Some(reason) = &ask.reveal {
            let words = format!("evaluated an expression on the unmasked data of {id}");
            self.audit_action(who, ("export", &words), &id.to_string(), reason).await;
        }
        let exception = exception.cloned();
        let evaluated = self.run_apart(move |service| {
            if let Some(exception) = &exception {
                service.enter_failure((&id, &state), exception, &mut stored);
            }
            stored.context.evaluate(&ask.expression).map(|whole| stored.describe(whole))
        });
        evaluated.await?.map_err(Refusal::Malformed)
    }

    fn check_reveal(&self, who: &Principal, reason: &str) -> Result<(), Refusal> {
        require_role(who.clone(), find_lowest_role(ActionKind::Manage))
            .map_err(|problem| Refusal::Forbidden(problem.detail().to_owned()))?;
        if reason.trim().is_empty() {
            return Err(Refusal::Malformed(
                "`reveal` is empty; say why you need the unmasked data".to_owned(),
            ));
        }
        self.rights.check(who, ActionKind::Manage, "records")
    }

    /// Loads the variables of an entry, or of the message that waits behind an exception, or else of the last message.
    pub(super) async fn load_context(
        &self,
        (id, state): (&EntityId, &State),
        exception: Option<&Exception>,
        entry: Option<u64>,
        revealing: Option<&Principal>,
    ) -> Result<StoredContext, Refusal> {
        let mut mask = self.mask();
        let mut found = self.find_masked(&mask, id, state).await;
        let (mut stored, message) = if id.kind() == QUARANTINE {
            (self.load_quarantined(id, state, &mut mask).await?, String::new())
        } else if BUILTIN.contains(&id.kind()) {
            // They hold tokens, keys and whole integrations.
            return Err(Refusal::Forbidden(format!(
                "{id} is part of the program, and no expression can read it"
            )));
        } else {
            let moment = match entry {
                Some(entry) => self.load_entry((id, state), entry, (&mask, &mut found)).await?,
                None => self.load_present((id, state), exception).await?,
            };
            let message = moment.envelope.body.name().to_owned();
            (self.run_apart(move |service| service.enter_moment(moment)).await??, message)
        };
        if revealing.is_none() {
            for (_, value) in &stored.context.variables {
                mask.for_message(&message).collect_masked(value, &mut found);
            }
            stored.context.hide(&Redactor::new(&mask, &found), &message);
        }
        if let Some(exception) = exception {
            self.add_answer((id, state), exception, revealing, &mut stored).await?;
        }
        Ok(stored)
    }

    /// Adds the variables of a connector's expressions, if the exception is about a call whose answer was kept whole as JSON. They are
    /// masked as on the timeline.
    async fn add_answer(
        &self,
        (id, state): (&EntityId, &State),
        exception: &Exception,
        revealing: Option<&Principal>,
        stored: &mut StoredContext,
    ) -> Result<(), Refusal> {
        let parked = state.parked.get(&exception.number);
        let Some(effect) = parked.filter(|_| exception.class != ExceptionClass::Mapping) else {
            return Ok(());
        };
        let calls = match revealing {
            Some(who) => self.reveal_calls(who, id).await?,
            None => self.list_calls(id).await?,
        };
        let last = calls.items.into_iter().rfind(|call| call.effect == effect.id.to_string());
        let Some((call, answer)) = last.and_then(|mut call| call.answer.take().map(|answer| (call, answer)))
        else {
            return Ok(());
        };
        let body =
            Value::from_json(answer.body.as_bytes(), answer.body.len()).ok().filter(|_| !answer.is_cut);
        let Some(body) = body else { return Ok(()) };
        let mask = self.mask();
        let input = Redactor::new(&mask, &MaskedValues::of_state(&mask, state)).redact_value(&effect.input);
        let variables = [
            ("body", body),
            ("status", call.status.map_or(Value::Null, |status| Value::Int(status.into()))),
            (
                "headers",
                Value::map(answer.headers.into_iter().map(|(name, value)| (name, Value::from(value)))),
            ),
        ];
        // A step of an operation has an input of its own, which is not kept.
        let variables = variables.into_iter().chain(call.step.is_none().then_some(("input", input)));
        stored.context.variables.extend(variables.map(|(name, value)| (name.to_owned(), value)));
        stored.about = format!("the record, and the answer of `{}` to `{}`", call.connector, call.operation);
        (stored.trigger, stored.connector) = (call.operation, Some(call.connector));
        Ok(())
    }

    fn enter_moment(&self, moment: StoredMoment) -> Result<StoredContext, Refusal> {
        let StoredMoment { state, envelope, version, follows, about } = moment;
        let process = self.require_process(&envelope.subject, &State { version, ..State::default() })?;
        let context = EvalContext::of_message(process, &state, &envelope, follows);
        Ok(StoredContext { context, about, trigger: name_trigger(&state, &envelope.body), connector: None })
    }

    async fn load_present(
        &self,
        (id, state): (&EntityId, &State),
        exception: Option<&Exception>,
    ) -> Result<StoredMoment, Refusal> {
        let plain = build_stranded_check(id, state, self.clock.now());
        let build = |envelope, follows, about| StoredMoment {
            state: state.clone(),
            envelope,
            version: state.version,
            follows,
            about,
        };
        let exception = exception.filter(|open| open.class == ExceptionClass::Mapping);
        let message = exception.and_then(|open| open.detail.get("message")?.as_text());
        if let Some(waiting) = state.deferred.iter().find(|waiting| Some(&*waiting.id) == message) {
            let entry = self.read_entry(id, waiting.seq).await?.filter(|(entry, _)| entry.seq == waiting.seq);
            let source = entry.map_or_else(|| plain.source.clone(), |(entry, _)| entry.envelope.source);
            let about = format!(
                "the record and `{}` of entry {}, which waits",
                name_trigger(state, &waiting.body),
                waiting.seq
            );
            return Ok(build(
                Envelope { id: waiting.id.clone(), source, body: waiting.body.clone(), ..plain },
                true,
                about,
            ));
        }
        for seq in (state.seq.saturating_sub(RECENT) + 1..=state.seq).rev() {
            let Some((entry, _)) = self.read_entry(id, seq).await?.filter(|(entry, _)| entry.seq == seq)
            else {
                break;
            };
            if entry.envelope.body.data().is_some() {
                let about = format!("the record as it is now, and its last message, of entry {seq}");
                return Ok(build(Envelope { at: plain.at, ..entry.envelope }, false, about));
            }
        }
        Ok(build(plain, false, "the record as it is now".to_owned()))
    }

    async fn load_entry(
        &self,
        (id, current): (&EntityId, &State),
        entry: u64,
        (mask, found): (&Mask, &mut MaskedValues),
    ) -> Result<StoredMoment, Refusal> {
        if !(1..=current.seq).contains(&entry) {
            return Err(Refusal::NotFound(format!(
                "{id} has the entries 1 to {}, and no {entry}",
                current.seq
            )));
        }
        if entry > FOLDED_MAX {
            return Err(Refusal::Conflict(format!(
                "only the first {FOLDED_MAX} entries of a record can be evaluated"
            )));
        }
        let mut state = State::default();
        loop {
            let block = self.read_entries(id, state.seq + 1, entry).await?;
            if block.first().is_none_or(|(first, _)| first.seq != state.seq + 1) {
                return Err(Refusal::Conflict(format!("the first entries of {id} are no longer stored")));
            }
            for (record, _) in block {
                masking::find_in_record(mask, &record, found);
                let before = (record.seq == entry).then(|| state.clone());
                state.fold(&record);
                if let Some(before) = before {
                    let trigger = name_trigger(&before, &record.envelope.body);
                    let about = format!("`{trigger}` of entry {entry}, and the record as it was then");
                    let (envelope, version) = (record.envelope, state.version);
                    return Ok(StoredMoment { state: before, envelope, version, follows: true, about });
                }
            }
        }
    }

    /// Loads the variables of the source that a quarantined message came from, and adds that source's masks to `mask`.
    async fn load_quarantined(
        &self,
        id: &EntityId,
        state: &State,
        mask: &mut Mask,
    ) -> Result<StoredContext, Refusal> {
        let field = |name: &str| state.field(name).cloned().unwrap_or_default();
        let [name, kind, message_id] =
            ["source", "kind", "message_id"].map(|name| field(name).to_plain_text());
        let source = self.ingress.sources().find(|source| *source.name == *name);
        let sends =
            source.and_then(|source| source.messages.get(&kind)).into_iter().flat_map(|rule| &rule.send);
        let neighbours: Vec<&str> =
            sends.flat_map(|send| send.map.leaves("")).map(|(_, expr)| expr.source()).collect();
        let (neighbours, about) =
            (neighbours.join(" ").into(), format!("the message `{kind}` from `{name}`"));
        *mask = source.iter().fold(mask.clone(), |all, source| all.union(&source.mask));

        // The stored content is masked already, and stands in if the bytes are gone or cannot be read.
        let message = Value::map([("id", field("message_id")), ("type", field("kind"))]);
        let now = Value::from(self.clock.now().to_string());
        let stored =
            [("body", field("content")), ("headers", field("headers")), ("message", message), ("now", now)];
        let mut variables = stored.map(|(name, value)| (name.to_owned(), value)).to_vec();
        let first = self.load_first(id).await?;
        if let Some(evidence) = &first.evidence
            && let Ok(evidence) = self.blobs.load_evidence(id.region(), evidence).await
        {
            let (headers, kind) = (field("headers"), kind.clone());
            let read = self.run_apart(move |service| {
                let (source, id, event_type) = (&first.source, &*message_id, &*kind);
                let kept = ReplayInput {
                    source,
                    id,
                    event_type,
                    region: None,
                    headers: &headers,
                    evidence: &evidence,
                };
                service.ingress.read_variables(&kept)
            });
            variables = read.await?.unwrap_or(variables);
        }
        let tables = self.host().catalog().tables.clone();
        let context = EvalContext { variables, tables, neighbours, status: "".into() };
        Ok(StoredContext { context, about, trigger: kind, connector: None })
    }
}

/// Returns the key under which a process reacts to a message.
fn name_trigger(state: &State, body: &Body) -> String {
    match body {
        Body::Outcome(outcome) => {
            let mut effects = state.pending.values().chain(state.parked.values());
            let name =
                effects.find(|effect| effect.id == outcome.effect).map_or("effect", |effect| &*effect.name);
            format!("{name}.{}", outcome.class.word())
        }
        Body::Timer(fired) => fired.name.to_string(),
        other => other.name().to_owned(),
    }
}

//! Follows the messages of one document through records that exist only in memory. No time passes, and no write is made.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

use syncline_actors::decide::decide;
use syncline_actors::inbox::{find_cause, generalize};
use syncline_actors::process::BUILTIN;
use syncline_connector::step_run::StepCall;
use syncline_expr::Scope;
use syncline_ingress::rehearse::PolledItem;
use syncline_ingress::source::SourceDef;
use syncline_model::builtin::letter::{self, ENTITY, Letter, PASSED};
use syncline_model::decision::{Effect, Exception, ExceptionClass, Rejection};
use syncline_model::entity::State;
use syncline_model::envelope::{Body, Envelope, Outcome, OutcomeClass};
use syncline_model::hash::Hash;
use syncline_model::id::{EntityId, Epoch};
use syncline_model::record::Record;
use syncline_model::value::Value;

use super::{CallStop, DryRun, SampledAnswer};
use crate::packages::AdviceSubject;

/// Maximum number of messages that follow from one document. More means that its processes run in a circle.
const MESSAGES_MAX: usize = 1_000;

/// An operation with this before the name of another gives a result with which planning goes on where that one would write.
const STAND_IN: &str = "stand_in_for_";

/// A document, and what a node would do with it.
#[derive(Debug, Clone)]
pub struct DocumentPlan {
    /// The key of its record, or else its id.
    pub name: String,
    /// The end of its dry run.
    pub end: DocumentEnd,
    pub(super) item: PolledItem,
    pub(super) answers: Vec<SampledAnswer>,
}

/// The end of a document's dry run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DocumentEnd {
    /// It would wait for a person.
    Stops(DocumentStop),
    /// A system that it needs cannot be asked, for this reason.
    Unfinished(String),
    /// Nothing stops it before these operations write.
    Writes(Vec<String>),
    /// It concerns a record that only a node has, such as an earlier invoice.
    NeedsHistory,
    /// It causes no write now.
    Rests,
}

/// The reason why a document would wait for a person.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DocumentStop {
    /// The reason without what differs between documents.
    pub cause: String,
    /// The reason.
    pub reason: String,
    /// The way to let it go on.
    pub fix: String,
}

/// The records that some messages have reached.
#[derive(Debug, Default)]
pub struct FollowedMessages {
    /// The records, in the order of their first messages.
    pub records: Vec<(EntityId, State)>,
    /// The first message that was rejected: its record, and the reason.
    pub rejection: Option<(EntityId, String)>,
    /// The first call that has failed: its connector, and the reason.
    pub refusal: Option<(Arc<str>, String)>,
    /// The reason why a call could not be made.
    pub unreachable: Option<String>,
    /// The operations that were about to write.
    pub writes: Vec<String>,
    /// The advice of the step that has failed.
    fix: Option<Arc<str>>,
    needs_history: bool,
}

impl<L: Fn(&str) -> Option<String>> DryRun<'_, L> {
    /// Finds out what a node that knows no other document would do with this one.
    pub async fn plan(&mut self, source: &SourceDef, item: PolledItem) -> DocumentPlan {
        self.answers.clear();
        let end = match self.map_item(source, &item) {
            (_, Some(reason)) => {
                let fix = format!("Correct the document, or what source `{}` expects of it.", source.name);
                DocumentEnd::Stops(DocumentStop { cause: generalize(&reason, ""), reason, fix })
            }
            (messages, None) => {
                let followed = self.follow(messages, |_, _| true).await;
                self.judge(followed)
            }
        };
        let name = name_item(source, &item);
        DocumentPlan { name, end, item, answers: std::mem::take(&mut self.answers) }
    }

    /// Delivers messages, and carries out the effects that `is_wanted` picks as far as they only read.
    pub async fn follow(
        &mut self,
        messages: Vec<Envelope>,
        is_wanted: impl Fn(&State, &Effect) -> bool,
    ) -> FollowedMessages {
        self.follow_with(messages, None, is_wanted).await
    }

    /// With `answers`, letters reach no other record. One of these is delivered instead whenever nothing else is left to do.
    pub(super) async fn follow_with(
        &mut self,
        messages: Vec<Envelope>,
        mut answers: Option<VecDeque<Envelope>>,
        is_wanted: impl Fn(&State, &Effect) -> bool,
    ) -> FollowedMessages {
        let mut queue: VecDeque<_> = messages.into_iter().map(skip_cross_reference).collect();
        let (mut followed, mut begun) = (FollowedMessages::default(), BTreeSet::new());
        for _ in 0..MESSAGES_MAX {
            let Some(message) = queue.pop_front().or_else(|| answers.as_mut()?.pop_front()) else {
                return followed;
            };
            let Some(state) = self.deliver(&message, &mut followed) else { continue };
            let is_new = |effect: &&Effect| {
                effect.due <= self.now
                    && is_wanted(state, effect)
                    && begun.insert((message.subject.clone(), effect.id))
            };
            let effects: Vec<_> = state.pending.values().filter(is_new).cloned().collect();
            for effect in effects {
                let id: Arc<str> = letter::message_id(&message.subject, effect.id).into();
                let letter = Letter::from_value(&effect.input).ok().filter(|_| &*effect.connector == ENTITY);
                let ended = match letter {
                    Some(_) => Some(Ok(Value::Map(Arc::default()))),
                    None => self.carry_out(&effect, &mut followed).await,
                };
                let (class, result, detail) = match ended {
                    Some(Ok(result)) => (OutcomeClass::Ok, result, "".into()),
                    Some(Err(why)) => (OutcomeClass::Failed, Value::Null, why.into()),
                    None => continue,
                };
                let body = Body::Outcome(Outcome {
                    effect: effect.id,
                    class,
                    result,
                    detail,
                    status: None,
                    attempts: 1,
                });
                queue.push_back(Envelope { id: format!("outcome {id}").into(), body, ..message.clone() });
                queue.extend(letter.filter(|_| answers.is_none()).map(
                    |Letter { to, body, source, .. }| {
                        let source = source.unwrap_or_else(|| ENTITY.into());
                        Envelope { id, source, subject: to, body, ..message.clone() }
                    },
                ));
            }
        }
        followed.unreachable =
            Some(format!("its processes have not come to rest after {MESSAGES_MAX} messages"));
        followed
    }

    /// Lets a record decide on a message, and returns its new state.
    fn deliver<'f>(&self, message: &Envelope, followed: &'f mut FollowedMessages) -> Option<&'f State> {
        let subject = &message.subject;
        let process = self.integration.catalog.newest(subject.kind());
        let Some(process) = process.filter(|_| !BUILTIN.contains(&subject.kind())) else {
            followed.needs_history = true;
            return None;
        };
        let at = followed.records.iter().position(|(id, _)| id == subject).unwrap_or_else(|| {
            followed.records.push((subject.clone(), State::default()));
            followed.records.len() - 1
        });
        let state = &mut followed.records[at].1;
        match decide(process, state, message) {
            Ok(decision) => {
                let (seq, changes, answer) = (state.seq + 1, decision.changes, decision.answer);
                let envelope = message.clone();
                state.fold(&Record {
                    seq,
                    epoch: Epoch(1),
                    prev: Hash::default(),
                    envelope,
                    changes,
                    answer,
                });
                followed.needs_history |= !state.has_begun();
                return Some(state);
            }
            Err(Rejection::Stale) => {}
            Err(Rejection::NotBegun { .. } | Rejection::OutOfTurn { .. }) => followed.needs_history = true,
            Err(why) => {
                followed.rejection.get_or_insert_with(|| (subject.clone(), why.to_string()));
            }
        }
        None
    }

    /// Returns the result of a call or the reason for its failure; `None` if only a node would find out.
    async fn carry_out(
        &mut self,
        effect: &Effect,
        followed: &mut FollowedMessages,
    ) -> Option<Result<Value, String>> {
        let Effect { connector, operation, input, .. } = effect;
        match self.call((connector, operation), input, None).await {
            Ok(result) => Some(Ok(result)),
            Err(CallStop::Refused(failure)) => {
                let why = failure.describe(&[]);
                followed.refusal.get_or_insert_with(|| (connector.clone(), why.clone()));
                followed.fix = followed.fix.take().or(failure.fix);
                Some(Err(why))
            }
            Err(CallStop::Unreachable(why)) => {
                followed.unreachable = Some(why);
                None
            }
            Err(CallStop::Writes(_)) => {
                followed.writes.push(format!("{connector}.{operation}"));
                // Its later requests have what the user's hooks make of this document.
                let whole = self.find_operation(connector, operation)?.clone();
                let call = StepCall {
                    connector: connector.clone(),
                    operation: whole,
                    input: input.clone(),
                    path: String::new(),
                };
                self.requests.push((operation.clone(), call));
                let stand_in = self.find_operation(connector, &format!("{STAND_IN}{operation}"))?;
                let result = self.call((connector, &stand_in.name), input, None).await;
                let explain =
                    |stop: CallStop| format!("`{connector}.{}`: {}", stand_in.name, stop.describe());
                result.map_err(|stop| followed.unreachable = Some(explain(stop))).ok().map(Ok)
            }
        }
    }

    fn judge(&self, mut followed: FollowedMessages) -> DocumentEnd {
        for (id, state) in followed.records.iter().filter(|(_, state)| state.has_begun()) {
            if let Some(exception) = state.exceptions.values().next() {
                return DocumentEnd::Stops(self.explain((id, state), exception, followed.fix.as_deref()));
            }
        }
        if let Some((id, why)) = followed.rejection {
            let reason = self.reword(&why, AdviceSubject::Entity(&id));
            let fix = format!("Correct the mapping, or what process `{}` expects of it.", id.kind());
            return DocumentEnd::Stops(DocumentStop { cause: generalize(&reason, id.key()), reason, fix });
        }
        followed.writes.dedup();
        match followed.unreachable {
            Some(why) => DocumentEnd::Unfinished(why),
            None if !followed.writes.is_empty() => DocumentEnd::Writes(followed.writes),
            None if followed.needs_history => DocumentEnd::NeedsHistory,
            None => DocumentEnd::Rests,
        }
    }

    fn explain(
        &self,
        (id, state): (&EntityId, &State),
        exception: &Exception,
        fix: Option<&str>,
    ) -> DocumentStop {
        let process = self.integration.catalog.newest(id.kind()).expect("the record has decided");
        let reason = self.reword(&exception.summary, AdviceSubject::Entity(id));
        let reworded = Exception { summary: reason.as_str().into(), ..exception.clone() };
        let hold = process.states.get(&state.status).and_then(|state| state.hold.as_ref());
        let fix = match (fix, hold.filter(|_| exception.class == ExceptionClass::Hold)) {
            (Some(fix), _) => self.reword(fix, AdviceSubject::Entity(id)),
            (None, Some(_)) => {
                format!(
                    "Correct what the reason names, or leave the decision to the team {}.",
                    exception.owner
                )
            }
            (None, None) => {
                "Add or correct what the reason names, in that system or in your tables.".to_owned()
            }
        };
        DocumentStop { cause: find_cause(process, id, state, &reworded), reason, fix }
    }
}

/// Returns the key of a document's record, or else its id.
pub(super) fn name_item(source: &SourceDef, item: &PolledItem) -> String {
    let send = source.messages.get(&item.event_type).and_then(|rule| rule.send.first());
    let key = send.and_then(|send| send.key.eval(&Scope::new().with("body", &item.body)).ok());
    let name = key.map(|key| key.to_plain_text()).filter(|key| !key.is_empty());
    name.unwrap_or_else(|| item.id.trim_start_matches("poll:").to_owned())
}

/// Addresses a message that names a system's own id to a new record of its process, since only a node has the cross-reference.
fn skip_cross_reference(message: Envelope) -> Envelope {
    let letter = message.body.data().filter(|_| message.body.name() == PASSED).map(Letter::from_value);
    let mut alias = message.subject.local_key().splitn(3, ':').skip(1);
    let record = alias.next().zip(alias.next()).map(|(process, key)| EntityId::new(process, key));
    match (letter, record) {
        (Some(Ok(letter)), Some(Ok(subject))) => Envelope { subject, body: letter.body, ..message },
        _ => message,
    }
}

//! The shapes of all streams of one source or connector.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use parking_lot::Mutex;
use syncline_expr::trace::{DocumentReads, ReadLog, list_words};
use syncline_model::document::Item;
use syncline_model::time::Timestamp;
use syncline_model::value::{SmolStr, Value};

use crate::fields::WitnessRequest;
use crate::free::FreeMembers;
use crate::passed::ProcessReads;
use crate::stream::{MappingStage, StreamShape, Visit, WatchedNames};

/// Maximum number of streams of a system. Their names come from the integration's files.
const STREAMS_MAX: usize = 2048;

/// Time between two calls that ask whether a change is still there. The first ones come sooner, since one answer may be garbled.
const TRY_EVERY: Duration = Duration::from_secs(20);

/// The way by which a system's documents arrive.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum DocumentDoor {
    /// A source: webhooks, polled records, rows and messages of queues.
    Messages,
    /// A connector.
    #[default]
    Answers,
}

impl DocumentDoor {
    /// Returns its name, which is also that of its documents.
    pub fn word(self) -> &'static str {
        match self {
            Self::Messages => "messages",
            Self::Answers => "answers",
        }
    }
}

/// The reason why a document is held.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HeldDocument {
    /// The change in a few words, the same for all documents and streams that it holds.
    pub label: String,
}

#[derive(Debug, Default)]
pub(crate) struct SystemState {
    pub(crate) streams: BTreeMap<Arc<str>, StreamShape>,
    /// The fields of which it is unknown whether the system still sends them.
    pub(crate) witnesses: Vec<(WitnessRequest, Option<Timestamp>)>,
    /// The last time at which each field was seen to be sent.
    pub(crate) proven: BTreeMap<SmolStr, Timestamp>,
    /// True if held documents may go on.
    pub(crate) has_released: bool,
    /// False while there can be no suspicion that holds anything.
    pub(crate) has_held: bool,
}

impl SystemState {
    pub(crate) fn find_stream(&mut self, name: &Arc<str>) -> Option<&mut StreamShape> {
        if self.streams.len() < STREAMS_MAX && !self.streams.contains_key(name) {
            self.streams.insert(name.clone(), StreamShape::default());
        }
        self.streams.get_mut(name)
    }
}

/// The shapes of what one source or connector gets from its system. They watch nothing until a node has loaded the stored ones.
#[derive(Default)]
pub struct SystemShapes {
    pub(crate) door: DocumentDoor,
    pub(crate) free: FreeMembers,
    /// Set once it watches.
    pub(crate) passed: OnceLock<ProcessReads>,
    pub(crate) state: Mutex<SystemState>,
}

/// Shows only what the file says, since definitions are compared by this text.
impl fmt::Debug for SystemShapes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SystemShapes").field("free", &self.free).finish_non_exhaustive()
    }
}

impl SystemShapes {
    /// Reads the key `may_change` of a system's file.
    pub fn parse(may_change: Option<&Item<'_>>, door: DocumentDoor) -> Arc<Self> {
        let free = may_change.map_or_default(FreeMembers::parse);
        Arc::new(Self { door, free, ..Self::default() })
    }

    /// Returns the way by which its documents arrive.
    pub fn door(&self) -> DocumentDoor {
        self.door
    }

    pub(crate) fn names(&self) -> WatchedNames<'_> {
        WatchedNames { free: &self.free, words: self.passed.get().map(|passed| &*passed.vocabulary) }
    }

    /// Begins to watch, unless the file says that all members may change.
    pub fn activate(&self, passed: ProcessReads) {
        if !self.free.is_all {
            self.passed.get_or_init(|| passed);
        }
    }

    /// Returns true if documents are to be traced and judged.
    pub fn is_active(&self) -> bool {
        self.passed.get().is_some()
    }

    /// Notes the members that a process will read of a message's data or an effect's result. Call it while a log is kept.
    pub fn note_passed(&self, process: &str, name: &str, value: &Value) {
        self.passed.get().into_iter().for_each(|passed| passed.note(process, name, value));
    }

    /// Compares what was read since the last time with the shapes. Returns why the documents must wait, or else learns from them.
    pub fn judge(&self, log: &mut ReadLog, visit: Visit) -> Option<HeldDocument> {
        let mut held = None;
        let is_complete = visit.stage == MappingStage::Complete;
        let is_due = |one: &&mut DocumentReads| {
            !one.is_error && (one.is_fresh || (is_complete && one.members.len() > 1))
        };
        for document in log.documents.iter_mut().filter(is_due) {
            let mut state = self.state.lock();
            state.borrow_shapes(document, self);
            if let Some(label) = state.find_shared_change(document, self) {
                return Some(HeldDocument { label });
            }
            let Some(stream) = state.find_stream(&document.stream) else { continue };
            let verdict = stream.judge(document, visit, self.names());
            held = held.or_else(|| Some(HeldDocument { label: stream.write_label(verdict.held_for?)? }));
            state.has_released |= verdict.has_released;
            state.has_held |= held.is_some();
        }
        held
    }

    /// Returns why a call waits that has failed with `problem`, if a change of its answers may be the cause.
    pub(crate) fn judge_failure(&self, log: &ReadLog, problem: &str, visit: Visit) -> Option<HeldDocument> {
        let mut state = self.state.lock();
        log.documents.iter().rev().filter(|document| !document.is_error).find_map(|document| {
            let stream = state.find_stream(&document.stream)?;
            let mut reads = document.members.iter().zip(stream.locate(document, self.names())).skip(1);
            let (read, at, finding) = reads.find_map(|(read, at)| {
                let is_naming = list_words(problem).any(|word| word == read.name);
                Some((read, at?, stream.members[at?].find_cause(read, is_naming)?))
            })?;
            let is_held = stream.suspect(at, finding, read, visit.held_since.is_none(), visit);
            Some(HeldDocument { label: stream.write_label(at).filter(|_| is_held)? })
        })
    }

    /// Returns true if a call that is held for `label` need not be made again yet. One that `may_try` asks the system now and then.
    pub fn keeps_holding(&self, label: &str, may_try: bool, now: Timestamp) -> bool {
        let mut is_held = false;
        for stream in self.state.lock().streams.values_mut() {
            for at in 0..stream.members.len() {
                let is_it = stream.write_label(at).is_some_and(|own| own == label);
                let Some(suspicion) = stream.members[at].suspicion.as_deref_mut().filter(|_| is_it) else {
                    continue;
                };
                let Some(tried_at) = suspicion.tried_at else { continue };
                suspicion.held_at = Some(now);
                if may_try && now.since(tried_at) >= tried_at.since(suspicion.since).min(TRY_EVERY) {
                    suspicion.tried_at = Some(now);
                    return false;
                }
                is_held = true;
            }
        }
        is_held
    }

    /// Returns true once after a suspicion has ended.
    pub fn take_release(&self) -> bool {
        std::mem::take(&mut self.state.lock().has_released)
    }
}

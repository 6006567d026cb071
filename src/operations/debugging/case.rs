//! Reads the history of a record, and has a test case made of it.

use syncline_actors::cases::history::{EntityHistory, HistoryCase};
use syncline_actors::id::EntityId;
use syncline_actors::process::BUILTIN;
use syncline_actors::process::personal::ERASURE_EVENT;
use syncline_actors::record::Record;
use syncline_actors::value::Value;
use syncline_api::{RecordedCase, Refusal};

use crate::OperationsService;

/// Maximum number of entries of a history that becomes a case.
const ENTRIES_MAX: u64 = 1_000;

/// Maximum size in memory of the data of its messages, in bytes.
const BYTES_MAX: usize = 4 << 20;

/// Maximum length of a case's name, in characters.
const NAME_MAX: usize = 200;

/// Maximum number of words of that name in the name of its file.
const WORDS_MAX: usize = 8;

impl OperationsService {
    pub(super) async fn build_case(
        &self,
        id: &EntityId,
        name: Option<String>,
    ) -> Result<RecordedCase, Refusal> {
        let name = name.map(|name| name.trim().to_owned()).filter(|name| !name.is_empty());
        if name.as_ref().is_some_and(|name| name.chars().count() > NAME_MAX) {
            return Err(Refusal::Malformed(format!("the name of a case has at most {NAME_MAX} characters")));
        }
        let state = self.load_state(id).await?;
        let journal = self.read_history(id, state.seq).await?;
        let id = id.clone();
        let written = self.run_apart(move |service| {
            let own = service.require_process(&id, &state)?;
            let newest = service.host().catalog().newest(id.kind()).map_or(own, |newest| newest);
            let history = EntityHistory {
                own,
                newest,
                journal: &journal,
                mask: &service.mask(),
                files: &service.files,
            };
            let HistoryCase { name, text, fails_on, passes_on, notes } =
                history.write_case(name.as_deref()).map_err(|why| refuse(&id, &why))?;
            Ok(RecordedCase { file: name_file(id.kind(), &name), text, fails_on, passes_on, notes })
        });
        written.await?
    }

    async fn read_history(&self, id: &EntityId, last: u64) -> Result<Vec<Record>, Refusal> {
        if BUILTIN.contains(&id.kind()) {
            return Err(refuse(id, "it is part of the program, and no process of yours decides on it"));
        }
        if last > ENTRIES_MAX {
            return Err(refuse(
                id,
                &format!("it has {last} entries, and a case takes at most {ENTRIES_MAX}"),
            ));
        }
        let (mut journal, mut next, mut bytes) = (Vec::new(), 1, 0);
        while next <= last {
            let block = self.read_entries(id, next, last).await?;
            if block.first().is_none_or(|(first, _)| first.seq != next) {
                return Err(refuse(id, "its first entries are no longer stored"));
            }
            for (mut record, _) in block {
                if record.envelope.body.name() == ERASURE_EVENT {
                    return Err(refuse(id, "personal data in it was erased"));
                }
                (next, record.envelope.evidence) = (record.seq + 1, None);
                bytes += record.envelope.body.data().map_or(0, Value::weight);
                journal.push(record);
            }
            if bytes > BYTES_MAX {
                return Err(refuse(
                    id,
                    &format!("its messages have more than {} MiB of data", BYTES_MAX >> 20),
                ));
            }
        }
        Ok(journal)
    }
}

fn refuse(id: &EntityId, why: &str) -> Refusal {
    Refusal::Conflict(format!("the history of {id} cannot become a case: {why}"))
}

/// Returns a name such as `order.the-shop-sends-no-phone.test.yaml`.
fn name_file(process: &str, case: &str) -> String {
    let case = case.strip_prefix(&format!("the history of {process} ")).unwrap_or(case).to_ascii_lowercase();
    let words = case.split(|letter: char| !letter.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    let words = words.take(WORDS_MAX).collect::<Vec<_>>().join("-");
    format!("{process}.{}.test.yaml", if words.is_empty() { "case" } else { &words })
}

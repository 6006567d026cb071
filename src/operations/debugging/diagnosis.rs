//! Explains an exception: the lines of the expression that failed, the values of its parts, and what the newest version would do.

use syncline_actors::decision::{Exception, ExceptionClass};
use syncline_actors::document;
use syncline_actors::entity::State;
use syncline_actors::id::EntityId;
use syncline_actors::mask::Redactor;
use syncline_actors::process::{BUILTIN, Process};
use syncline_actors::rehearse::eval::{FailedExpression, PartValue, find_failed};
use syncline_actors::value::Value;
use syncline_api::{Diagnosis, Principal, Refusal, SourceExcerpt};
use syncline_host::QUARANTINE;
use syncline_integration::packages::AdviceSubject;
use syncline_integration::review::compare_texts;

use super::eval::StoredContext;
use super::{find_fault, refuse_closed};
use crate::OperationsService;

/// Number of lines that are shown before and after that of an expression.
const AROUND: u32 = 2;

/// Maximum number of changed lines that are shown.
const CHANGES_MAX: usize = 12;

/// Maximum length of a line that is shown, in characters.
const LINE_MAX: usize = 400;

impl OperationsService {
    pub(super) async fn build_diagnosis(
        &self,
        who: &Principal,
        id: &EntityId,
        number: Option<u64>,
    ) -> Result<Diagnosis, Refusal> {
        let state = self.load_state(id).await?;
        let exception = match number {
            Some(number) => Some(state.exceptions.get(&number).ok_or_else(|| refuse_closed(id, number))?),
            None => find_fault(&state),
        };
        let newest = self.host().catalog().newest(id.kind()).map_or(state.version, |newest| newest.version);
        let mut found =
            Diagnosis { entity: id.to_string(), version: state.version, newest, ..Diagnosis::default() };
        let Some(exception) = exception.cloned() else { return Ok(found) };
        let mask = self.mask();
        let summary =
            Redactor::new(&mask, &self.find_masked(&mask, id, &state).await).redact_text(&exception.summary);
        let source = state.field("source").and_then(Value::as_text).filter(|_| id.kind() == QUARANTINE);
        let subject = source.map_or(AdviceSubject::Entity(id), AdviceSubject::Source);
        found.summary = self.deployments.advice.reword(&summary, subject);
        found.exception = Some(format!("{id}#{}", exception.number));
        if BUILTIN.contains(&id.kind()) && source.is_none() {
            return Ok(found);
        }
        let mut stored = self.load_context((id, &state), Some(&exception), None, None).await?;
        let (who, id) = (who.clone(), id.clone());
        self.run_apart(move |service| {
            if let Some((failed, excerpt)) = service.enter_failure((&id, &state), &exception, &mut stored) {
                let whole = stored.context.evaluate(&failed.text).unwrap_or_else(|_unknown| PartValue {
                    text: failed.text,
                    value: Err("it reads values that are not stored".to_owned()),
                });
                (found.source, found.evaluation) = (Some(excerpt), Some(stored.describe(whole)));
            }
            found.offer = service.build_offer(&who, (&id, &state), &exception);
            let versions = service.require_process(&id, &state).ok().zip(service.find_newer(&id, &state));
            if let Some((old, new)) = versions.filter(|_| found.offer.is_some()) {
                found.changes = service.list_changed_lines(old, new);
            }
            found
        })
        .await
    }

    /// Finds the expression that an exception is about, and adds the items of the loops around it to the variables.
    pub(super) fn enter_failure(
        &self,
        (id, state): (&EntityId, &State),
        exception: &Exception,
        stored: &mut StoredContext,
    ) -> Option<(FailedExpression, SourceExcerpt)> {
        let advice = &self.deployments.advice;
        let problem = advice.to_plain_names(&exception.summary);
        let hints = [&*stored.trigger, &*stored.context.status, &*state.status];
        let search = |(file, text): (&str, &str)| {
            let failed = find_failed(&document::parse(file, text).ok()?, &problem, &hints)?;
            let excerpt = cut_excerpt(file, text, failed.line);
            Some((failed, excerpt))
        };
        let files = self.files.iter().filter(|(name, _)| !name.contains(".test."));
        let mut files = files.map(|(name, text)| (name.as_str(), text.as_str()));
        let found = if id.kind() == QUARANTINE {
            select_files(files, "source", state.field("source")?.as_text()?).into_iter().find_map(search)
        } else if let Some(connector) = &stored.connector {
            select_files(files, "connector", connector).into_iter().find_map(search)
        } else if exception.class == ExceptionClass::Mapping {
            let process = self.require_process(id, state).ok()?;
            let is_own = |name: &str| {
                process
                    .place
                    .file
                    .strip_suffix(name)
                    .is_some_and(|rest| rest.is_empty() || rest.ends_with('/'))
            };
            let label = format!("{}, version {}, as the store keeps it", process.name, process.version);
            let in_file = files.rfind(|(name, _)| is_own(name)).and_then(search);
            in_file.or_else(|| search((&label, &advice.to_plain_names(&process.text))))
        } else {
            None
        };
        found.inspect(|(failed, _)| stored.context.enter_loops(failed))
    }

    fn list_changed_lines(&self, old: &Process, new: &Process) -> Vec<String> {
        let diff = self.deployments.advice.to_plain_names(&compare_texts(&old.text, &new.text));
        let changed = diff.lines().filter_map(|line| line.split_at_checked(1));
        let changed =
            changed.filter(|(mark, text)| matches!(*mark, "-" | "+") && !text.starts_with("version:"));
        let mut lines: Vec<String> =
            changed.map(|(mark, text)| format!("{mark} {}", shorten(text.trim()))).collect();
        if lines.len() > CHANGES_MAX {
            let more = lines.split_off(CHANGES_MAX).len();
            lines.push(format!("and {more} more"));
        }
        lines
    }
}

/// Returns the files that may define the source or the connector `name`. One of a package may run under another name than its file has.
fn select_files<'f>(
    files: impl Iterator<Item = (&'f str, &'f str)>,
    key: &str,
    name: &str,
) -> Vec<(&'f str, &'f str)> {
    let (folder, lines) = (format!("{key}s/"), [format!("{key}: {name}"), format!("extends: {name}")]);
    let is_named = |text: &str| text.lines().any(|line| lines.iter().any(|own| own == line.trim_end()));
    let (named, mut others): (Vec<_>, Vec<_>) =
        files.filter(|(file, _)| file.contains(&folder)).partition(|(_, text)| is_named(text));
    others.retain(|(file, _)| !file.starts_with(&folder));
    if named.is_empty() { others } else { named }
}

fn cut_excerpt(file: &str, text: &str, line: u32) -> SourceExcerpt {
    let first = line.saturating_sub(AROUND).max(1);
    let lines = (1..=line + AROUND).zip(text.lines()).filter(|(number, _)| *number >= first);
    SourceExcerpt {
        file: file.to_owned(),
        line,
        first,
        lines: lines.map(|(_, text)| shorten(text)).collect(),
    }
}

fn shorten(line: &str) -> String {
    line.char_indices().nth(LINE_MAX).map_or_else(|| line.to_owned(), |(end, _)| format!("{}…", &line[..end]))
}

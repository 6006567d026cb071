//! Checks the names in a query for exceptions: an unknown name is rejected with a list of the known
//! ones, instead of returning an empty result.

use syncline_actors::decision::ExceptionClass;
use syncline_actors::document::parse_duration;
use syncline_actors::inbox::ExactDecimal;
use syncline_actors::outbox::SnoozeFilter;
use syncline_actors::process::Catalog;
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;
use syncline_api::{ExceptionQuery, NOBODY, Refusal};
use syncline_ingress::source::SourceDef;
use syncline_journal::ExceptionFilter;

/// Default number of exceptions in an answer.
const LIMIT: usize = 100;

/// Converts a query to a filter. Ages and snoozes count at `now`.
///
/// # Errors
/// [`Refusal::Malformed`] if the class does not exist, if the query has a source or a type and its class never does, or if an age, an amount or
/// a snooze cannot be read.
pub(crate) fn build_filter(query: &ExceptionQuery, now: Timestamp) -> Result<ExceptionFilter, Refusal> {
    let class = |word: &String| {
        let words = ExceptionClass::ALL.map(ExceptionClass::word);
        ExceptionClass::parse(word).ok_or_else(|| unknown_name_error("class of exceptions", word, words))
    };
    let ExceptionQuery { kind, source, event_type, owner, state: status, after, limit, .. } = query.clone();
    let class = query.class.as_ref().map(class).transpose()?;
    let has_source = matches!(class, None | Some(ExceptionClass::Quarantine | ExceptionClass::Poison));
    if !has_source && (source.is_some() || event_type.is_some()) {
        let what = "only messages in quarantine have a source and a type: ask for the class `quarantine`";
        return Err(Refusal::Malformed(what.to_owned()));
    }
    let limit = limit.unwrap_or(LIMIT).clamp(1, 1000);
    let age = query.older_than.as_deref().map(|text| {
        let parsed = parse_duration(text);
        parsed.map_err(|problem| {
            Refusal::Malformed(format!("`older_than`: {problem}; write e.g. `3d` or `4h`"))
        })
    });
    let snoozed = match query.snoozed.as_deref() {
        None | Some("no") => Some(SnoozeFilter::Without(now)),
        Some("yes") => Some(SnoozeFilter::Only(now)),
        Some("all") => None,
        Some(other) => return Err(unknown_name_error("choice for `snoozed`", other, ["no", "yes", "all"])),
    };
    Ok(ExceptionFilter {
        kind,
        class,
        source,
        event_type,
        owner,
        status,
        cause: query.cause.as_ref().map(|cause| cause.trim().to_lowercase()),
        began_by: age.transpose()?.map(|age| now.minus(age)),
        amount_from: read_amount("amount_from", query.amount_from.as_deref())?,
        amount_to: read_amount("amount_to", query.amount_to.as_deref())?,
        assignee: query.assignee.clone().map(|name| if name == NOBODY { String::new() } else { name }),
        tag: query.tag.as_ref().map(|tag| tag.trim().to_lowercase()),
        snoozed,
        shards: None,
        after,
        limit,
        bytes: None,
    })
}

pub(crate) fn read_amount(name: &str, text: Option<&str>) -> Result<Option<ExactDecimal>, Refusal> {
    let Some(text) = text else { return Ok(None) };
    let amount = Value::parse_decimal(text.trim()).map(ExactDecimal);
    amount.map(Some).ok_or_else(|| {
        Refusal::Malformed(format!("`{name}` is `{}`: write a number such as `1250.50`", text.escape_debug()))
    })
}

/// Returns an error if the query found nothing because it has a name that does not exist.
pub(crate) fn check_names<'s>(
    query: &ExceptionQuery,
    catalog: &Catalog,
    sources: impl Iterator<Item = &'s SourceDef>,
) -> Result<(), Refusal> {
    if let Some(kind) = query.kind.as_deref() {
        check_process(kind, catalog)?;
    }
    let mut sources: Vec<&SourceDef> = sources.collect();
    if let Some(name) = query.source.as_deref() {
        let names: Vec<&str> = sources.iter().map(|source| &*source.name).collect();
        if !names.contains(&name) {
            return Err(unknown_name_error("source", name, names));
        }
        sources.retain(|source| *source.name == *name);
    }
    let Some(name) = query.event_type.as_deref() else { return Ok(()) };
    let types: Vec<&str> =
        sources.iter().flat_map(|source| source.messages.keys()).map(String::as_str).collect();
    if types.contains(&name) { Ok(()) } else { Err(unknown_name_error("type of messages", name, types)) }
}

/// # Errors
/// [`Refusal::Malformed`] if there is no such process, with the names of all processes.
pub(crate) fn check_process(kind: &str, catalog: &Catalog) -> Result<(), Refusal> {
    let names = catalog.names();
    if names.contains(kind) { Ok(()) } else { Err(unknown_name_error("process", kind, names)) }
}

/// Creates the error for an unknown name, with a list of the known ones.
pub(crate) fn unknown_name_error<'n>(
    what: &str,
    name: &str,
    known: impl IntoIterator<Item = &'n str>,
) -> Refusal {
    let known: Vec<&str> = known.into_iter().collect();
    let known = if known.is_empty() { "none".to_owned() } else { known.join(", ") };
    Refusal::Malformed(format!("there is no {what} `{}`; there are: {known}", name.escape_debug()))
}

//! The part of `connectors check` that tries a connector on the account's own documents, and compares it with the account's description.

use std::collections::BTreeMap;
use std::path::Path;

use serde::Serialize;
use syncline_base::clock::{Clock as _, SystemClock};
use syncline_connector::trial::TrialSession;
use syncline_ingress::source::SourceDef;
use syncline_integration::Integration;
use syncline_integration::dry_run::{
    DescriptionReport, DocumentEnd, DocumentPlan, DryRun, ReferenceLookup, SAMPLE_HEAD, UnreadMember,
    backdate,
};

use super::CliError;
use super::progress::ProgressLine;
use super::trial::cut_web_page;

mod text;

pub(super) use text::render;

/// The findings of a first contact.
#[derive(Debug, Serialize)]
pub(super) struct ContactReport {
    pub(super) sources: Vec<SourceFindings>,
    pub(super) descriptions: Vec<DescriptionReport>,
}

/// The findings in the documents of one source.
#[derive(Debug, Default, Serialize)]
pub(super) struct SourceFindings {
    source: String,
    title: String,
    /// The reason why its documents were not read.
    not_read: Option<String>,
    documents: usize,
    /// True if newer documents may be missing.
    is_cut: bool,
    /// The causes, the most frequent first.
    stops: Vec<StopGroup>,
    /// The number of documents that come to each operation that writes.
    writes: BTreeMap<String, usize>,
    /// The number of documents that were not planned to their end, by the reason.
    unfinished: BTreeMap<String, usize>,
    passing: usize,
    needing_history: usize,
    resting: usize,
    unread: Option<Vec<UnreadMember>>,
    sample: Option<SampleFile>,
}

/// The documents that would stop for one cause.
#[derive(Debug, Serialize)]
struct StopGroup {
    cause: String,
    fix: String,
    documents: Vec<StoppedDocument>,
}

#[derive(Debug, Serialize)]
struct StoppedDocument {
    name: String,
    reason: String,
}

#[derive(Debug, Serialize)]
struct SampleFile {
    file: String,
    documents: usize,
    differing: Vec<String>,
    left_out: usize,
}

/// Returns the sources that poll a connector, and the others that are named after it.
pub(super) fn list_sources<'i>(integration: &'i Integration, connector: &str) -> Vec<&'i SourceDef> {
    let is_own = |source: &&SourceDef| match &source.poll {
        Some(poll) => poll.call.value.split('.').next() == Some(connector),
        None => {
            source.name.strip_prefix(connector).is_some_and(|rest| rest.is_empty() || rest.starts_with('_'))
        }
    };
    integration.sources.values().filter(is_own).collect()
}

/// Says why the documents of a source without a poll cannot be read.
pub(super) fn explain_unlisted(source: &SourceDef) -> &'static str {
    match (&source.watch, &source.consume) {
        (Some(_), _) => "It takes files from a folder, and has no list of past documents.",
        (_, Some(_)) => "It takes messages from a queue, and has no list of past documents.",
        _ => "It only receives what is sent to it, such as webhooks, so its past documents cannot be listed.",
    }
}

/// Reads and plans the recent documents of a connector's sources. With `save_in`, writes their samples into that integration.
pub(super) async fn run(
    integration: &Integration,
    session: TrialSession<'_, ReferenceLookup>,
    connector: &str,
    save_in: Option<&Path>,
) -> Result<ContactReport, CliError> {
    let progress = ProgressLine::start(format!("reading {connector}"));
    let is_polled = list_sources(integration, connector).iter().any(|source| source.poll.is_some());
    let early = is_polled.then(|| backdate(integration)).flatten();
    let integration = early.as_ref().unwrap_or(integration);
    let (mut run, mut sources) = (DryRun::new(integration, session, SystemClock.now()), Vec::new());
    for source in list_sources(integration, connector) {
        progress.set_message(format!("reading {}", source.name));
        let read = if source.poll.is_some() {
            run.read_recent(source).await
        } else {
            Err(explain_unlisted(source).to_owned())
        };
        let (not_read, recent) =
            (read.as_ref().err().map(|why| cut_web_page(why).into_owned()), read.unwrap_or_default());
        let (documents, mut plans) = (recent.items.len(), Vec::new());
        for item in recent.items {
            progress.set_message(format!("planning {} of {documents} from {}", plans.len() + 1, source.name));
            plans.push(run.plan(source, item).await);
        }
        let folder = save_in.filter(|_| documents > 0);
        let mut findings = SourceFindings {
            source: source.name.to_string(),
            title: source.title.clone(),
            not_read,
            documents,
            is_cut: recent.is_cut,
            unread: recent.unread,
            sample: folder.map(|folder| save(&run, source, &plans, folder)).transpose()?,
            ..SourceFindings::default()
        };
        for plan in plans {
            findings.add(plan);
        }
        findings.stops.sort_by_key(|group| std::cmp::Reverse(group.documents.len()));
        sources.push(findings);
    }
    progress.set_message("comparing with the systems' descriptions");
    Ok(ContactReport { sources, descriptions: run.compare_descriptions(connector).await })
}

impl ContactReport {
    /// True if neither a source nor a description could be read.
    pub(super) fn has_read_nothing(&self) -> bool {
        self.sources.iter().all(|source| source.not_read.is_some())
            && self.descriptions.iter().all(|description| description.objects == 0)
    }
}

impl SourceFindings {
    fn add(&mut self, DocumentPlan { name, end, .. }: DocumentPlan) {
        match end {
            DocumentEnd::Stops(stop) => {
                let document = StoppedDocument { name, reason: stop.reason };
                match self.stops.iter_mut().find(|group| group.cause == stop.cause && group.fix == stop.fix) {
                    Some(group) => group.documents.push(document),
                    None => self.stops.push(StopGroup {
                        cause: stop.cause,
                        fix: stop.fix,
                        documents: vec![document],
                    }),
                }
            }
            DocumentEnd::Unfinished(why) => *self.unfinished.entry(why).or_default() += 1,
            DocumentEnd::Writes(calls) => {
                self.passing += 1;
                for call in calls {
                    *self.writes.entry(call).or_default() += 1;
                }
            }
            DocumentEnd::NeedsHistory => self.needing_history += 1,
            DocumentEnd::Rests => self.resting += 1,
        }
    }
}

/// Writes a source's sample. It replaces an earlier one, and no other file.
fn save(
    run: &DryRun<'_>,
    source: &SourceDef,
    plans: &[DocumentPlan],
    folder: &Path,
) -> Result<SampleFile, CliError> {
    let folder = folder.join("sources");
    let path = folder.join(format!("{}.sample.test.yaml", source.name));
    let refuse =
        |why: &dyn std::fmt::Display| CliError::input(format!("cannot write {}: {why}", path.display()));
    if std::fs::read(&path).is_ok_and(|old| !old.starts_with(SAMPLE_HEAD.as_bytes())) {
        return Err(refuse(&"it exists, and is no sample").fix("rename that file"));
    }
    let saved = run.write_sample(source, plans).map_err(|why| {
        refuse(&format!("it would not replay: {why}")).fix("leave out --save to see the findings")
    })?;
    std::fs::create_dir_all(folder)
        .and_then(|()| std::fs::write(&path, saved.text))
        .map_err(|error| refuse(&error))?;
    let file = path.display().to_string();
    Ok(SampleFile { file, documents: saved.count, differing: saved.differing, left_out: saved.left_out })
}

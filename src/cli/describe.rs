//! `syncline describe`: an assessment of an integration, process by process, from its files alone.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use serde::Serialize;
use syncline_actors::class::ServiceClass;
use syncline_actors::mask::Mask;
use syncline_actors::ownership::ConflictPolicy;
use syncline_actors::process::{EffectDef, FailurePath, LetterContent, Process, SendTarget, check};
use syncline_actors::view::ViewSource;
use syncline_connector::contract::{ConnectorDef, Idempotency, OperationDef};
use syncline_ingress::source::SourceDef;
use syncline_integration::Integration;
use syncline_model::definitions::DataType;

use super::add::update::is_edited;
use super::faults::is_shipped;
use super::output::Printer;
use super::{CliError, config_dir, diff};

mod markdown;

/// Words in the name of a field that suggest personal data.
const PERSONAL: &str = "name email phone address street billing shipping ship_to bill_to contact payer iban mandate birth salary";

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  syncline describe config >assessment.md\n  syncline describe config --json"
)]
pub(super) struct Args {
    /// The directory of the integration.
    #[arg(default_value_os_t = config_dir())]
    directory: PathBuf,
}

#[derive(Debug, Serialize)]
struct Assessment {
    hash: String,
    processes: Vec<ProcessAssessment>,
    sources: Vec<AssessedPart>,
    connectors: Vec<AssessedPart>,
    /// The views that call each connector.
    connector_views: NameGroups,
}

/// The facts that processes, sources and connectors have in common.
#[derive(Debug, Serialize)]
struct AssessedPart {
    name: String,
    title: String,
    owner: String,
    latency: &'static str,
    criticality: &'static str,
    failure_tolerance: String,
    /// How a connector was tested.
    #[serde(skip_serializing_if = "Option::is_none")]
    proof: Option<String>,
    gaps: Vec<String>,
}

/// Names, grouped by the system, team or field that they belong to.
type NameGroups = BTreeMap<String, BTreeSet<String>>;

#[derive(Debug, Serialize)]
struct ProcessAssessment {
    #[serde(flatten)]
    part: AssessedPart,
    version: u32,
    /// Messages by source.
    sources: NameGroups,
    /// Operations by connector.
    calls: NameGroups,
    /// Messages by the process that sends them.
    receives_from: NameGroups,
    /// Messages by the process that receives them.
    sends_to: NameGroups,
    /// Fields by their system of record.
    field_owners: NameGroups,
    /// Exception paths by team.
    exceptions: NameGroups,
    /// The direct receivers of each personal field.
    personal_data: NameGroups,
    masked: Vec<String>,
    commands: Vec<String>,
    /// The views that show its data, with their versions.
    views: Vec<String>,
    objectives: Vec<String>,
    reconciled_with: Vec<String>,
}

pub(super) fn run(args: &Args, out: Printer) -> Result<(), CliError> {
    let integration = diff::load(&args.directory)?;
    let Integration { sources, connectors, .. } = &integration;
    let assess_source =
        |one: &SourceDef| AssessedPart::new(&one.name, &one.title, &one.owner.team, one.class);
    let assessment = Assessment {
        hash: integration.hash.clone(),
        connector_views: group(connectors.keys().flat_map(|name| {
            let views = list_views(
                &integration,
                |source| matches!(source, ViewSource::Call(of) if of.connector == *name),
            );
            views.into_iter().map(move |view| (name, view))
        })),
        processes: list_newest(&integration).map(|process| assess_process(process, &integration)).collect(),
        sources: sources.values().map(assess_source).collect(),
        connectors: connectors
            .values()
            .map(|one| assess_connector(one, &integration, &args.directory))
            .collect(),
    };
    out.print_report(&assessment, markdown::render)
}

impl AssessedPart {
    fn new(name: &str, title: &str, owner: &str, class: ServiceClass) -> Self {
        let gaps =
            [(owner.is_empty(), "no owner"), (class == ServiceClass::default(), "only the default class")];
        Self {
            name: name.to_owned(),
            title: title.to_owned(),
            owner: owner.to_owned(),
            latency: class.latency.word(),
            criticality: class.criticality.word(),
            failure_tolerance: humantime::format_duration(class.tolerance()).to_string(),
            proof: None,
            gaps: gaps.into_iter().filter(|(is_gap, _)| *is_gap).map(|(_, gap)| gap.to_owned()).collect(),
        }
    }
}

fn group(pairs: impl Iterator<Item = (impl ToString, impl ToString)>) -> NameGroups {
    let mut groups = NameGroups::new();
    for (key, name) in pairs {
        groups.entry(key.to_string()).or_default().insert(name.to_string());
    }
    groups
}

fn assess_connector(connector: &ConnectorDef, integration: &Integration, directory: &Path) -> AssessedPart {
    let package =
        integration.packages.iter().find(|used| used.systems.iter().any(|name| **name == *connector.name));
    let shipped = crate::shipped::list_systems_with_frozen().into_iter().find_map(|one| {
        let note = match package {
            Some(used) if used.name != one.system || !is_shipped(used) => return None,
            Some(used) if used.is_own => ", ejected since",
            None if is_edited(directory, &one.system, &connector.name)? => ", edited since",
            _ => "",
        };
        Some(format!("{}{note}", one.proof))
    });
    let proof = shipped.unwrap_or_else(|| if connector.sandbox { "simulated" } else { "unknown" }.to_owned());
    let part = AssessedPart::new(&connector.name, &connector.title, &connector.owner.team, connector.class);
    AssessedPart { proof: Some(proof), ..part }
}

fn assess_process(process: &Process, integration: &Integration) -> ProcessAssessment {
    let (name, mask) = (&*process.name, integration.catalog.mask());
    let sources = integration.sources.values().flat_map(|source| {
        let sends = source.messages.values().flat_map(|rule| &rule.send);
        sends.filter(|send| send.process.value == name).map(|send| (&source.name, &send.name.value))
    });
    let owned =
        process.fields.iter().filter_map(|(name, field)| Some((&field.ownership.as_ref()?.owner, name)));
    let slos = integration.slos.iter().filter(|slo| slo.process.value == name);
    let compared = integration
        .connectors
        .values()
        .filter(|one| one.reconcile.iter().any(|rule| rule.kind.value == name));
    let suggestive = Mask::new(PERSONAL.split(' ')).union(&mask);
    let personal = process.fields.iter().filter(|(name, field)| {
        process.personal.as_ref().is_some_and(|rules| rules.concerns(name))
            || is_personal(name, field.declared.as_ref(), &suggestive)
    });
    let received = list_newest(integration).flat_map(|sender| {
        let messages = list_letters(sender, integration).remove(name).unwrap_or_default();
        messages.into_iter().map(|message| (&sender.name, message))
    });
    let mut assessed = ProcessAssessment {
        part: AssessedPart::new(name, &process.title, &process.owner.team, process.class),
        version: process.version,
        sources: group(sources),
        calls: list_calls(process, integration),
        receives_from: group(received),
        sends_to: list_letters(process, integration),
        field_owners: group(owned),
        exceptions: list_exceptions(process, integration),
        personal_data: personal
            .map(|(field, _)| (field.clone(), list_receivers(process, field, integration)))
            .collect(),
        masked: process.fields.keys().filter(|field| mask.covers(field)).cloned().collect(),
        commands: process
            .messages
            .iter()
            .filter(|(_, one)| one.is_command)
            .map(|(name, _)| name.to_string())
            .collect(),
        views: list_views(
            integration,
            |source| matches!(source, ViewSource::Records(of) if *of.process == *name || of.related.contains_key(name)),
        ),
        objectives: slos.map(|slo| slo.name.to_string()).collect(),
        reconciled_with: compared.map(|one| one.name.to_string()).collect(),
    };
    let gaps = list_gaps(&assessed, integration);
    assessed.part.gaps.extend(gaps);
    assessed
}

/// Returns true if `words` covers the name of a field, or of a member of its type.
fn is_personal(name: &str, kind: Option<&DataType>, words: &Mask) -> bool {
    words.covers(name)
        || match kind {
            Some(DataType::List(item)) => is_personal(name, Some(item), words),
            Some(DataType::Shape(members)) => {
                members.iter().any(|(name, one)| is_personal(name, Some(&one.kind), words))
            }
            _ => false,
        }
}

fn list_calls(process: &Process, integration: &Integration) -> NameGroups {
    let effects = process.effects.values().map(|effect| (&effect.connector, &effect.operation));
    let synced = process.subscribers.iter().flat_map(|one| {
        let further = [&one.create, &one.read, &one.list, &one.delete, &one.merge].into_iter().flatten();
        further.chain([&one.operation]).map(|operation| (&one.connector, operation))
    });
    let streams = integration.streams.get(&process.name).into_iter().flatten();
    let all = effects.chain(synced).chain(streams.map(|stream| (&stream.connector, &stream.operation)));
    group(all.filter(|(connector, _)| integration.connectors.contains_key(*connector)))
}

fn list_views(integration: &Integration, is_meant: impl Fn(&ViewSource) -> bool) -> Vec<String> {
    let views = integration.views.values().filter(|view| is_meant(&view.source));
    views.map(|view| format!("{} {}", view.name, view.version)).collect()
}

fn list_newest(integration: &Integration) -> impl Iterator<Item = &Process> {
    let catalog = &integration.catalog;
    catalog.names().into_iter().filter_map(|name| catalog.newest(name)).map(|process| &**process)
}

/// Returns the messages to other processes, by receiver. A computed id can lead to any process that declares the message.
fn list_letters(process: &Process, integration: &Integration) -> NameGroups {
    let mut letters = Vec::new();
    for (_, send) in check::list_sends(process) {
        let LetterContent::Named { name, .. } = &send.message else { continue };
        let receivers = list_newest(integration).filter(|other| match &send.to {
            SendTarget::Key { process, .. } => *process == other.name,
            SendTarget::Id(_) => other.messages.contains_key(name),
        });
        letters.extend(receivers.map(|other| (&other.name, name)));
    }
    group(letters.into_iter())
}

/// Returns false for the call of a role that no connector fills.
fn has_receiver(effect: &EffectDef, integration: &Integration) -> bool {
    effect.send.is_some() || integration.connectors.contains_key(&effect.connector)
}

fn list_exceptions(process: &Process, integration: &Integration) -> NameGroups {
    let team = |own: &str| if own.is_empty() { process.owner.team.to_string() } else { own.to_owned() };
    let holds = process.states.iter().filter_map(|(name, state)| {
        let hold = state.hold.as_ref()?;
        let owner =
            hold.owner_by.as_ref().map_or_else(|| team(&hold.owner), |by| format!("by {}", by.source()));
        Some((owner, format!("held in {name}")))
    });
    let failing = process
        .effects
        .iter()
        .filter(|(_, effect)| effect.failure == FailurePath::Exception && has_receiver(effect, integration));
    let failures = failing.map(|(name, _)| (team(""), format!("{name} fails")));
    let limited = process.milestones.iter().filter(|(_, milestone)| milestone.within.is_some());
    let late = limited.map(|(name, _)| (team(""), format!("{name} is late")));
    let synced =
        process.subscribers.iter().map(|one| (team(&one.owner), format!("sync with {} fails", one.system)));
    let disputed = process
        .fields
        .iter()
        .filter(|(_, field)| field.ownership.as_ref().is_some_and(|own| own.policy == ConflictPolicy::Hold));
    let conflicts = disputed.map(|(name, _)| (team(""), format!("conflict about {name}")));
    group(holds.chain(failures).chain(late).chain(conflicts).chain(synced))
}

/// Returns the connectors, processes, streams and views whose input reads a field. Rules may pass it to any of their effects.
fn list_receivers(process: &Process, field: &str, integration: &Integration) -> BTreeSet<String> {
    let is_field =
        |path: &Vec<String>| *path[0] == *process.name && path.get(1).is_none_or(|name| name == field);
    let reads = |effect: &&EffectDef| {
        process.rules.is_some()
            || effect.input.references().iter().any(is_field)
            || effect.each.as_ref().is_some_and(|each| each.references().iter().any(is_field))
    };
    let made = process.effects.values().filter(|effect| has_receiver(effect, integration));
    let effects = made.filter(reads).map(|effect| match effect.send.as_ref().map(|send| &send.to) {
        None => effect.connector.to_string(),
        Some(SendTarget::Key { process, .. }) => format!("process {process}"),
        Some(SendTarget::Id(_)) => "another process".to_owned(),
    });
    let synced = process.subscribers.iter().filter(|one| one.input.references().iter().any(is_field));
    let streams = integration.streams.get(&process.name).into_iter().flatten();
    let streams = streams.filter(|stream| stream.fields.as_ref().is_none_or(|fields| fields.contains(field)));
    let note = if integration.catalog.mask().covers(field) { " (masked)" } else { "" };
    let streams = streams.map(|stream| format!("stream {}{note}", stream.name));
    let views = integration.views.values();
    let views =
        views.filter(|view| view.fields.values().any(|shown| shown.value.references().iter().any(is_field)));
    let views = views.map(|view| format!("view {}{note}", view.name));
    effects.chain(synced.map(|one| one.connector.to_string())).chain(streams).chain(views).collect()
}

fn list_gaps(process: &ProcessAssessment, integration: &Integration) -> Vec<String> {
    let (mut gaps, mut writes) = (Vec::new(), false);
    for (connector, names) in &process.calls {
        let operations = &integration.connectors[connector.as_str()].operations;
        for called in
            names.iter().filter_map(|name| operations.get(name.as_str())).filter(|called| !called.is_read)
        {
            writes = true;
            if is_unverifiable(called) {
                gaps.push(format!("no probe or idempotency for {connector}.{}", called.name));
            }
        }
    }
    let others = [
        (
            process.field_owners.is_empty() && process.sources.len() > 1,
            "several sources, and no field has an owner",
        ),
        (process.objectives.is_empty(), "no objective"),
        (writes && process.reconciled_with.is_empty(), "no reconciliation"),
    ];
    gaps.extend(others.into_iter().filter(|(is_gap, _)| *is_gap).map(|(_, gap)| gap.to_owned()));
    gaps
}

/// Returns true if, after a lost answer, the node can neither ask what was done nor safely repeat the call.
fn is_unverifiable(called: &OperationDef) -> bool {
    match &called.steps {
        Some(steps) => {
            steps.list_called().any(|(step, inner)| step.unless.is_none() && is_unverifiable(inner))
        }
        None => !called.is_read && called.probe.is_none() && called.idempotency == Idempotency::None,
    }
}

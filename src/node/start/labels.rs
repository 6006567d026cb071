//! The label values that an integration gives to metrics.

use std::collections::BTreeSet;

use syncline_actors::process::Process;
use syncline_base::telemetry::zero::{ConnectorLabels, Labels, ProcessLabels, SourceLabels};
use syncline_connector::contract::ConnectorDef;
use syncline_ingress::source::SourceDef;
use syncline_integration::Integration;

/// Lists the names in `integration` that appear as labels. Old versions of a process count: instances still live under them.
pub(crate) fn collect_labels(integration: &Integration) -> Labels {
    Labels {
        processes: integration.catalog.iter().map(|process| to_process_labels(process)).collect(),
        connectors: integration.connectors.values().map(to_connector_labels).collect(),
        sources: integration.sources.values().map(to_source_labels).collect(),
    }
}

fn to_process_labels(process: &Process) -> ProcessLabels {
    let owners = process.fields.values().filter_map(|field| field.ownership.as_ref());
    ProcessLabels {
        name: process.name.to_string(),
        milestones: process.milestones.keys().map(ToString::to_string).collect(),
        owners: owners.map(|owned| (owned.owner.to_string(), owned.policy.word())).collect(),
    }
}

fn to_connector_labels(connector: &ConnectorDef) -> ConnectorLabels {
    ConnectorLabels {
        name: connector.name.to_string(),
        operations: connector.operations.keys().map(ToString::to_string).collect(),
        reconciles: connector.reconcile.iter().map(|reconcile| reconcile.kind.value.clone()).collect(),
    }
}

fn to_source_labels(source: &SourceDef) -> SourceLabels {
    let sends = source.messages.values().flat_map(|message| &message.send);
    let processes: BTreeSet<_> = sends.map(|send| send.process.value.clone()).collect();
    SourceLabels {
        name: source.name.to_string(),
        types: source.messages.keys().cloned().collect(),
        processes: processes.into_iter().collect(),
        has_intake: source.intake.is_some_and(|bytes_max| bytes_max > 0),
    }
}

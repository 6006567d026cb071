//! Lists what processes read of the messages of each source, and of the results of each connector.

use std::sync::Arc;

use syncline_actors::process::check::{collect_data_reads, collect_result_reads};
use syncline_actors::process::{Catalog, Process};
use syncline_connector::contract::ConnectorDef;
use syncline_ingress::source::SourceDef;
use syncline_integration::Integration;
use syncline_shapes::{FileWords, ProcessReads, SystemShapes};

pub(super) fn list_process_reads(integration: &Integration) -> Vec<(Arc<SystemShapes>, ProcessReads)> {
    let Integration { sources, connectors, catalog, files, .. } = integration;
    let sources = sources.values().map(|one| (one.shapes.clone(), list_for_source(one, catalog)));
    let connectors = connectors.values().map(|one| (one.shapes.clone(), list_for_connector(one, catalog)));
    let (mut all, vocabulary) =
        (sources.chain(connectors).collect::<Vec<_>>(), FileWords::new(files.clone()));
    for (_, reads) in &mut all {
        reads.vocabulary = vocabulary.clone();
    }
    all
}

fn list_fields(process: &Process) -> impl Iterator<Item = &str> {
    process.fields.keys().map(|name| &**name)
}

fn list_for_source(source: &SourceDef, catalog: &Catalog) -> ProcessReads {
    let mut reads = ProcessReads::default();
    for send in source.messages.values().flat_map(|rule| &rule.send) {
        let place = (send.process.value.as_str(), send.name.value.as_str());
        let Some(process) = catalog.newest(place.0) else { continue };
        reads.add_expressions(place, "data", &collect_data_reads(process, place.1).into_readers());
        reads.has_master_data |= !process.subscribers.is_empty();
        // With `read`, a message only makes the sync ask the system.
        if process.find_subscriber_of(&source.name).is_some_and(|known| known.read.is_none()) {
            reads.add_record(place, list_fields(process));
        }
    }
    reads
}

fn list_for_connector(connector: &ConnectorDef, catalog: &Catalog) -> ProcessReads {
    let mut reads = ProcessReads::default();
    for process in catalog.names().into_iter().filter_map(|name| catalog.newest(name)) {
        for (name, _) in process.effects.iter().filter(|(_, effect)| effect.connector == connector.name) {
            reads.add_expressions(
                (&process.name, name),
                "result",
                &collect_result_reads(process, name).into_readers(),
            );
        }
        if let Some(subscription) = connector.subscribes.get(&process.name) {
            reads.has_master_data = true;
            let others =
                subscription.list.iter().chain(&subscription.create).chain([&subscription.operation]);
            let others = others.map(ToString::to_string).collect();
            reads.record_operations.extend(subscription.read.as_ref().map(|read| (read.to_string(), others)));
            reads.add_record((&process.name, &subscription.name_effect("read")), list_fields(process));
        }
    }
    reads
}

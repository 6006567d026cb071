//! Finds the systems that both receive master data and report edits of it.

use std::collections::BTreeMap;
use std::sync::Arc;

use syncline_actors::process::record::EditPolicy;
use syncline_actors::process::{Catalog, Process};
use syncline_connector::contract::ConnectorDef;
use syncline_expr::subscription::Subscription;
use syncline_ingress::source::SourceDef;

use super::Loader;

impl Loader<'_> {
    /// Tells each subscription which sources speak for its system.
    pub(super) fn link_systems(
        &self,
        catalog: &mut Catalog,
        sources: &BTreeMap<Arc<str>, SourceDef>,
        connectors: &BTreeMap<Arc<str>, ConnectorDef>,
    ) {
        for (kind, subscription) in connectors.values().flat_map(|connector| &connector.subscribes) {
            let sends_to_kind = |source: &&SourceDef| {
                let mut sends = source.messages.values().flat_map(|meaning| &meaning.send);
                sends.any(|send| *send.process.value == **kind)
            };
            let speaks =
                |source: &&SourceDef| find_system(source, subscription, connectors) == &*subscription.system;
            let own: Vec<&SourceDef> = sources.values().filter(sends_to_kind).filter(speaks).collect();
            let polled = own.iter().filter(|source| source.poll.is_some());
            let linked = Subscription {
                sources: own.iter().map(|source| source.name.clone()).collect(),
                polls: polled.map(|source| source.name.clone()).collect(),
                ..Subscription::clone(subscription)
            };
            catalog.resubscribe(kind, &Arc::new(linked));
        }
        catalog.iter().for_each(|process| self.check_preferred(process, sources, connectors));
    }

    fn check_preferred(
        &self,
        process: &Process,
        sources: &BTreeMap<Arc<str>, SourceDef>,
        connectors: &BTreeMap<Arc<str>, ConnectorDef>,
    ) {
        let systems: Vec<&str> = connectors.keys().chain(sources.keys()).map(|name| &**name).collect();
        for (name, field) in &process.fields {
            let EditPolicy::Prefer(preferred) = &field.merge else { continue };
            for unknown in preferred.iter().filter(|system| !systems.contains(&&***system)) {
                self.report_unknown(
                    &field.place,
                    &format!("fields.{name}.prefer"),
                    "system",
                    unknown,
                    &systems,
                );
            }
        }
    }
}

/// Returns the system that a source speaks for: the connector of its name, the one that it polls, or for `odoo_hooks` the subscriber `odoo`.
fn find_system<'s>(
    source: &'s SourceDef,
    subscription: &'s Subscription,
    connectors: &BTreeMap<Arc<str>, ConnectorDef>,
) -> &'s str {
    if connectors.contains_key(&source.name) {
        return &source.name;
    }
    if let Some(poll) = &source.poll {
        return poll.target().0;
    }
    let suffix = source.name.strip_prefix(&*subscription.system);
    let is_named_after = subscription.read.is_some() && suffix.is_some_and(|rest| rest.starts_with('_'));
    if is_named_after { &subscription.system } else { &source.name }
}

//! Binds each source to the region of its processes, and names what would leave a region.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use syncline_actors::process::{Catalog, Process, SendTarget};
use syncline_ingress::source::SourceDef;
use syncline_model::document::{Place, Problem};

use super::Loader;
use crate::Integration;

impl Loader<'_> {
    /// A request's bytes are stored with each entity that it reaches, so all of them must be in one region.
    pub(super) fn bind_sources(&self, sources: &mut BTreeMap<Arc<str>, SourceDef>, catalog: &Catalog) {
        for source in sources.values_mut() {
            let mut sends: Vec<_> = source.messages.values_mut().flat_map(|rule| &mut rule.send).collect();
            for send in &mut sends {
                send.region = catalog.newest(&send.process.value).and_then(|process| process.region.clone());
            }
            let Some(first) = sends.iter().find(|send| send.region.is_some()) else { continue };
            let (name, region) = (&first.process.value, first.region.as_deref().unwrap_or_default());
            for other in sends.iter().filter(|send| send.region != first.region) {
                let message = format!(
                    "`{name}` is kept in region `{region}` and `{}` is not, so this source's messages would leave it",
                    other.process.value
                );
                other.process.refuse(
                    self.reader,
                    message,
                    "give both the same `region`, or each a source of its own",
                );
            }
            if source.region.as_deref().is_some_and(|own| own != region) {
                let message = format!("`{name}` is kept in region `{region}`, and this source in another");
                first.process.refuse(self.reader, message, "remove `region` from the source");
            }
            (source.region, source.is_bound) = (first.region.clone(), true);
        }
    }

    pub(super) fn check_crossings(&self, integration: &Integration) {
        let bound =
            || integration.catalog.iter().filter_map(|process| Some((process, process.region.as_deref()?)));
        for (process, region) in bound() {
            self.check_effects(process, region, &integration.catalog);
        }
        for (process, region) in bound() {
            for stream in
                integration.streams.get(&*process.name).into_iter().flat_map(|streams| streams.iter())
            {
                let message = format!(
                    "stream `{}` publishes its fields to readers outside region `{region}` too",
                    stream.name
                );
                let problem = Problem::warning(process.place.clone(), "region", message);
                self.reader.note(problem.fix("list the stream's `fields`, or keep its broker in the region"));
            }
        }
        let Some((process, region)) = bound().next() else { return };
        if let Some(notices) = &integration.notices {
            let message = format!(
                "notices are written by nodes of any region, and quote the exceptions of `{}` in region `{region}`",
                process.name
            );
            let problem = Problem::warning(notices.call.place.clone(), &notices.call.path, message);
            self.reader.note(problem.fix("remove the notices, unless their names and amounts may leave it"));
        }
    }

    fn check_effects(&self, process: &Process, region: &str, catalog: &Catalog) {
        let refuse = |place: &Place, name: &str, message: String, fix: &str| {
            self.reader.note(Problem::error(place.clone(), format!("effects.{name}"), message).fix(fix));
        };
        for (name, effect) in &process.effects {
            if effect.role.is_none()
                && self.reader.tables().definitions().central.contains(&*effect.connector)
            {
                let message = format!(
                    "`{}` is central, so all of this call would leave region `{region}`",
                    effect.connector
                );
                refuse(
                    &effect.place,
                    name,
                    message,
                    "call it through a role, whose `leaves` says what it may get",
                );
            }
            if let Some(SendTarget::Key { process: target, .. }) = effect.send.as_ref().map(|send| &send.to)
                && catalog
                    .newest(target)
                    .and_then(|one| one.region.as_deref())
                    .is_some_and(|other| other != region)
            {
                let message = format!(
                    "`{target}` is kept in another region, so this message would leave region `{region}`"
                );
                refuse(&effect.place, name, message, "send it to a process of the same company");
            }
        }
    }
}

/// The fields with text that one central connector gets, and those that are kept from it.
#[derive(Debug, Default)]
pub struct RegionCrossing {
    /// The fields that leave the region.
    pub sent: BTreeSet<String>,
    /// The others.
    pub withheld: BTreeSet<String>,
}

/// Returns what the processes send to each central connector.
pub fn list_crossings(catalog: &Catalog) -> BTreeMap<&str, RegionCrossing> {
    let mut crossings: BTreeMap<_, RegionCrossing> = BTreeMap::new();
    for effect in catalog.iter().flat_map(|process| process.effects.values()) {
        let Some(role) = effect.role.as_ref().filter(|role| role.contract.is_offered) else { continue };
        let Some(leaving) = &role.leaving else { continue };
        let crossing = crossings.entry(&*effect.connector).or_default();
        leaving.sort_fields(&role.contract.input, &mut crossing.sent, &mut crossing.withheld);
    }
    crossings
}

//! Sets up the lookup of entities for sources that address them by external ids.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use syncline_actors::process::{Catalog, SendTarget, check};
use syncline_expr::subscription;
use syncline_ingress::source::SourceDef;
use syncline_model::builtin::letter::XREF;

use super::Loader;

impl Loader<'_> {
    /// Subscribes the cross-reference to the ids of these sources. Reports a process whose ids nothing links.
    pub(super) fn link_aliases(&self, catalog: &mut Catalog, sources: &BTreeMap<Arc<str>, SourceDef>) {
        let mut linked = BTreeSet::new();
        for source in sources.values() {
            let sends = source.messages.values().flat_map(|meaning| &meaning.send);
            for send in sends.filter(|send| send.by_alias) {
                let kind = &*send.process.value;
                let Some(process) = catalog.newest(kind) else { continue }; // reported by `check_source`
                let has_ids = process.is_master_data && process.fields.contains_key(subscription::IDS);
                let links = check::list_sends(process).any(
                    |(_, send)| matches!(&send.to, SendTarget::Key { process, .. } if **process == *XREF),
                );
                if has_ids {
                    if linked.insert((kind, &*source.name)) {
                        let link = subscription::cross_reference(kind, &source.name);
                        catalog.subscribe(kind, &Arc::new(link));
                    }
                } else if !links {
                    let message = format!("nothing maps the ids of `{}` to `{kind}`", source.name);
                    let fix = format!(
                        "make `{kind}` a record with `ids: map`, or let it send `xref.linked` to `{{process: xref, key: …}}`"
                    );
                    send.process.refuse(self.reader, message, fix);
                }
            }
        }
    }
}

//! Passes an erasure on to the systems that subscribe to the person's master data.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use syncline_actors::decision::Change;
use syncline_actors::envelope::{Body, Command, OutcomeClass};
use syncline_actors::id::EntityId;
use syncline_actors::process::ENTITY;
use syncline_actors::process::personal::is_erased;
use syncline_actors::process::record::DELETE;
use syncline_actors::value::Value;
use syncline_api::ErasureReport;
use syncline_journal::Error;

use super::Eraser;

/// The pause between two looks at a record's calls, and the number of looks. After those, the erasure waits.
const PAUSE: Duration = Duration::from_millis(100);
const LOOKS_MAX: usize = 300;

impl Eraser {
    /// Asks master data to delete itself in all systems, and waits for their answers. Returns true if there was any.
    pub(super) async fn pass_on(&self, own: &[EntityId], report: &ErasureReport) -> Result<bool, Error> {
        let mut has_asked = false;
        for entity in own {
            let is_record = self.catalog.newest(entity.kind()).is_some_and(|process| process.is_master_data);
            if !is_record || is_erased(&self.store.load_history(entity).await?.state) {
                continue;
            }
            let delete = Body::Command(Command { name: DELETE.into(), data: Value::Null });
            // A rejection shows in the report, as systems that have not deleted it.
            self.send(entity, format!("erasure.{}", report.requested_at), delete).await?;
            has_asked = true;
            for _ in 0..LOOKS_MAX {
                if self.store.load_history(entity).await?.state.pending.is_empty() {
                    break;
                }
                tokio::time::sleep(PAUSE).await;
            }
        }
        Ok(has_asked)
    }

    /// Returns the systems that the entities have called, or that subscribe to them or their streams, and whether each has confirmed a deletion.
    pub async fn list_systems(&self, own: &[EntityId]) -> Result<BTreeMap<String, bool>, Error> {
        let mut systems = BTreeMap::new();
        for entity in own {
            let Some(process) = self.catalog.newest(entity.kind()) else { continue };
            let mut called: BTreeSet<_> =
                process.subscribers.iter().map(|known| known.connector.clone()).collect();
            let (mut asked, mut deleted) = (BTreeMap::new(), BTreeSet::new());
            let visited = self.store.visit_records(entity, 1, |record| {
                for change in record.decode()?.changes {
                    match change {
                        Change::Emitted(effect) => {
                            let subscription = process.find_subscription(&effect.connector);
                            if subscription
                                .is_some_and(|known| known.delete.as_ref() == Some(&effect.operation))
                            {
                                asked.insert(effect.id, effect.connector.clone());
                            }
                            if subscription.is_none_or(|known| known.read.as_ref() != Some(&effect.operation))
                            {
                                deleted.remove(&effect.connector);
                            }
                            called.insert(effect.connector);
                        }
                        Change::Settled { effect, class: OutcomeClass::Ok, .. } => {
                            deleted.extend(asked.remove(&effect));
                        }
                        _ => {}
                    }
                }
                Ok(())
            });
            visited.await?;
            // Events are in no record, and nothing takes them back.
            for stream in self.streams.get(entity.kind()).into_iter().flatten() {
                systems.insert(stream.connector.to_string(), false);
            }
            for system in called.iter().filter(|system| ***system != *ENTITY) {
                *systems.entry(system.to_string()).or_insert(true) &= deleted.contains(system);
            }
        }
        Ok(systems)
    }
}

//! The simulation's shared store, without faults or observers.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use syncline_journal::{Error, SharedJournal};
use syncline_journal_memory::{GroupHandle, ReplicaGroup, StoreNetwork, StoreObserver};

#[derive(Debug)]
struct Plain;

#[async_trait]
impl StoreNetwork for Plain {
    async fn carry_call(&self, _: &'static str) -> Result<(), Error> {
        Ok(())
    }

    async fn carry_answer(&self, _: &'static str) -> Result<(), Error> {
        Ok(())
    }
}

impl StoreObserver for Plain {}

/// Opens a new store whose leases expire at once, so any node can take any shard.
pub(crate) fn open() -> SharedJournal {
    GroupHandle::open(&ReplicaGroup::new(Duration::ZERO, false, Arc::new(Plain)), 0, Arc::new(Plain))
}

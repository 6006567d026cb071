//! The nodes that call this one: the newest boot number of each, and its requests in progress.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use syncline_model::id::NodeId;
use tokio::sync::watch;

use super::bounds::Bounds;

/// Maximum number of callers to remember; beyond it, those without a connection are dropped.
const REMEMBERED_MAX: usize = 1_024;

/// Every node that has called, with its newest boot number.
#[derive(Default)]
pub(super) struct Callers(Mutex<BTreeMap<NodeId, CallerEntry>>);

struct CallerEntry {
    boot: watch::Sender<u64>,
    bounds: Arc<Bounds>,
}

/// State shared by the connections of one node.
pub(super) struct CallerState {
    pub(super) bounds: Arc<Bounds>,
    /// The newest boot number. A connection with an older one closes.
    pub(super) newest: watch::Receiver<u64>,
}

impl Callers {
    /// Registers a connection from `node`.
    ///
    /// # Errors
    /// The newest boot number, if it is greater than `boot`.
    pub(super) fn register(
        &self,
        node: &NodeId,
        boot: u64,
        bounds: impl FnOnce() -> Bounds,
    ) -> Result<CallerState, u64> {
        let mut callers = self.0.lock();
        if callers.len() >= REMEMBERED_MAX {
            callers.retain(|_, caller| caller.boot.receiver_count() > 0 || caller.bounds.in_flight() > 0);
        }
        let caller = callers
            .entry(node.clone())
            .or_insert_with(|| CallerEntry { boot: watch::channel(boot).0, bounds: Arc::new(bounds()) });
        let known = *caller.boot.borrow();
        if boot < known {
            return Err(known);
        }
        if boot > known {
            caller.boot.send_replace(boot);
        }
        Ok(CallerState { bounds: caller.bounds.clone(), newest: caller.boot.subscribe() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_later_life_ends_the_earlier_and_an_outdated_process_is_refused() {
        let callers = Callers::default();
        let register = |boot| callers.register(&NodeId("n1".into()), boot, || Bounds::new(2, 100));
        let first = register(5).map_err(|_refused| "the first").expect("nobody is known");
        let again = register(5).map_err(|_refused| "again").expect("the same life");
        assert!(Arc::ptr_eq(&first.bounds, &again.bounds), "the bound is the node's, not the connection's");
        let later = register(6).map_err(|_refused| "later").expect("a later life");
        assert_eq!((*first.newest.borrow(), *later.newest.borrow()), (6, 6));
        assert_eq!(register(5).err(), Some(6));
    }
}

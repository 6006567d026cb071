//! Limits the number of connections. When all places are taken, idle connections are closed for new ones.
//!
//! While there are free places, no connection is closed. When all are taken, the next connection replaces an idle one: among those of the
//! address with the most connections, the one that has been idle longest. So an address that opens thousands of connections only
//! displaces its own. Behind a proxy all clients have the same address, and the connection that has been idle longest is closed.

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap};
use std::fmt;
use std::net::{IpAddr, Ipv6Addr};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::task::AbortHandle;
use tokio::time::{Instant, timeout};

use crate::telemetry;

/// Interval at which a waiting connection checks again for an idle one.
const LOOK_AGAIN: Duration = Duration::from_millis(50);

/// The activity of a connection.
pub trait Activity: Send + Sync + 'static {
    /// Returns when the connection became idle; none while it has a request in progress.
    fn quiet_since(&self) -> Option<Instant>;
}

/// The connection slots of one listener.
pub struct ConnectionSlots {
    /// Its name in metrics and logs.
    room: &'static str,
    free: Arc<Semaphore>,
    taken: Mutex<OccupiedSlots>,
}

#[derive(Default)]
struct OccupiedSlots {
    next: u64,
    by: BTreeMap<u64, SlotOccupant>,
}

struct SlotOccupant {
    network: IpAddr,
    activity: Arc<dyn Activity>,
    /// Ends the connection; none for a moment after its start.
    task: Option<AbortHandle>,
}

impl fmt::Debug for ConnectionSlots {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ConnectionSlots")
            .field("room", &self.room)
            .field("free", &self.free.available_permits())
            .finish_non_exhaustive()
    }
}

impl ConnectionSlots {
    /// Creates `places` slots, at least 1.
    pub fn new(room: &'static str, places: usize) -> Arc<Self> {
        let free = Arc::new(Semaphore::new(places.clamp(1, Semaphore::MAX_PERMITS)));
        Arc::new(Self { room, free, taken: Mutex::default() })
    }

    /// Waits for a free slot, and closes an idle connection if there is none. Cancel-safe.
    pub async fn acquire(&self) -> OwnedSemaphorePermit {
        loop {
            if let Ok(place) = self.free.clone().try_acquire_owned() {
                return place;
            }
            telemetry::count_limit_reached(self.room);
            self.close_most_idle();
            if let Ok(place) = timeout(LOOK_AGAIN, self.free.clone().acquire_owned()).await {
                return place.expect("it is never closed");
            }
        }
    }

    /// Runs `connection`, which keeps its slot until it ends.
    pub fn spawn(
        self: &Arc<Self>,
        place: OwnedSemaphorePermit,
        address: IpAddr,
        activity: Arc<dyn Activity>,
        connection: impl Future<Output = ()> + Send + 'static,
    ) {
        let id = {
            let mut taken = self.lock_taken();
            taken.next += 1;
            let id = taken.next;
            taken.by.insert(id, SlotOccupant { network: network(address), activity, task: None });
            id
        };
        let seat = ConnectionSlotGuard { places: self.clone(), id, _place: place };
        // Boxed: the task would otherwise have room for it twice.
        let connection = Box::pin(connection);
        let task = tokio::spawn(async move {
            let _seat = seat;
            connection.await;
        });
        if let Some(connection) = self.lock_taken().by.get_mut(&id) {
            connection.task = Some(task.abort_handle());
        }
    }

    /// Waits until all slots are free.
    pub async fn wait_until_empty(&self, places: usize) {
        let all = u32::try_from(places.max(1)).unwrap_or(u32::MAX);
        drop(self.free.acquire_many(all).await);
    }

    fn close_most_idle(&self) {
        let taken = self.lock_taken();
        let mut held: HashMap<IpAddr, usize> = HashMap::new();
        for connection in taken.by.values() {
            *held.entry(connection.network).or_default() += 1;
        }
        let quiet = taken.by.values().filter_map(|connection| {
            Some((
                (held[&connection.network], Reverse(connection.activity.quiet_since()?)),
                connection.task.as_ref()?,
            ))
        });
        if let Some((_, task)) = quiet.max_by_key(|(order, _)| *order) {
            task.abort();
        }
    }

    fn lock_taken(&self) -> MutexGuard<'_, OccupiedSlots> {
        self.taken.lock()
    }
}

/// An occupied slot. Dropping it frees the slot.
struct ConnectionSlotGuard {
    places: Arc<ConnectionSlots>,
    id: u64,
    _place: OwnedSemaphorePermit,
}

impl Drop for ConnectionSlotGuard {
    fn drop(&mut self) {
        self.places.lock_taken().by.remove(&self.id);
    }
}

/// Returns the network of an address: its /64 prefix for IPv6, where one customer has at least 2^64 addresses, else the address itself.
pub fn network(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V6(address) => {
            let [a, b, c, d, ..] = address.segments();
            IpAddr::V6(Ipv6Addr::new(a, b, c, d, 0, 0, 0, 0))
        }
        v4 @ IpAddr::V4(_) => v4,
    }
}

#[cfg(test)]
mod tests {
    use std::future::pending;

    use super::*;

    struct Quiet(Option<Instant>);

    impl Activity for Quiet {
        fn quiet_since(&self) -> Option<Instant> {
            self.0
        }
    }

    /// Seats one that stays for ever; true in the end if it was sent away.
    async fn stay(places: &Arc<ConnectionSlots>, address: [u8; 4], quiet: Option<Instant>) -> Arc<()> {
        let (place, alive) = (places.acquire().await, Arc::new(()));
        let held = alive.clone();
        places.spawn(place, address.into(), Arc::new(Quiet(quiet)), async move {
            pending::<()>().await;
            drop(held);
        });
        alive
    }

    fn is_there(alive: &Arc<()>) -> bool {
        Arc::strong_count(alive) > 1
    }

    #[tokio::test(start_paused = true)]
    async fn the_address_that_holds_most_loses_the_one_that_is_quiet_longest() {
        let places = ConnectionSlots::new("test", 4);
        let begun = Instant::now();
        let at = |seconds| Some(begun + Duration::from_secs(seconds));
        let oldest = stay(&places, [10, 0, 0, 1], at(0)).await;
        let busy = stay(&places, [10, 0, 0, 2], None).await;
        let second = stay(&places, [10, 0, 0, 2], at(2)).await;
        let third = stay(&places, [10, 0, 0, 2], at(3)).await;
        let newcomer = stay(&places, [10, 0, 0, 3], at(4)).await;
        assert_eq!(
            [&oldest, &busy, &second, &third, &newcomer].map(is_there),
            [true, true, false, true, true]
        );
    }

    #[tokio::test(start_paused = true)]
    async fn nobody_is_sent_away_while_something_is_worked_on() {
        let places = ConnectionSlots::new("test", 1);
        let busy = stay(&places, [10, 0, 0, 1], None).await;
        assert!(timeout(Duration::from_mins(1), places.acquire()).await.is_err());
        assert!(is_there(&busy));
    }

    #[test]
    fn a_customer_of_ipv6_counts_as_one() {
        let of = |text: &str| network(text.parse().expect("an address"));
        assert_eq!(of("2001:db8:1:2:3::4"), of("2001:db8:1:2::9"));
        assert_ne!(of("2001:db8:1:2::9"), of("2001:db8:1:3::9"));
        assert_eq!(of("::ffff:10.0.0.1"), of("10.0.0.1"));
    }
}

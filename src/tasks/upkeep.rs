//! Opens and closes the exceptions about the store, which are entities of the built-in process `upkeep`.

use syncline_actors::envelope::{Body, Envelope, Event};
use syncline_actors::id::EntityId;
use syncline_actors::time::Timestamp;
use syncline_actors::value::Value;
use syncline_base::deliver::{Deliver as _, DeliverError, Priority};
use syncline_host::UPKEEP;
use syncline_routing::Router;

/// Opens the exception `key` about `problem`, or closes it if there is none. Reporting it twice opens it once.
pub async fn report(
    router: &Router,
    key: &str,
    problem: Option<&str>,
    now: Timestamp,
) -> Result<(), DeliverError> {
    let what = if problem.is_some() { "needed" } else { "done" };
    let data = Value::map([("problem", Value::from(problem.unwrap_or_default()))]);
    let body = Body::Event(Event { name: format!("upkeep.{what}").into(), data });
    let envelope = Envelope::from_schedule(EntityId::new(UPKEEP, key)?, what, body, now);
    router.deliver(envelope, Priority::INSIDE).await.map(drop)
}

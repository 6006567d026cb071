//! Overload: a source that floods the node is refused at once, and others are not.

use std::time::Duration;

use axum::http::StatusCode;
use futures::FutureExt as _;
use futures::future::join_all;

use super::PAID;
use super::world::{NOW, REQUESTS_MAX, SECRET, SHOP, World, sign_request};

#[tokio::test(start_paused = true)]
async fn a_flood_is_refused_at_once_and_leaves_other_sources_their_share() {
    let quiet = SHOP.replace("source: shop", "source: quiet");
    let world = World::of(&[SHOP, quiet.as_str()], 10_000, 1 << 20);
    let send = |source: &str, id: &str| Box::pin(world.ask(sign_request(source, SECRET, id, NOW, PAID)));
    let stall = world.entities.store.write().await;

    let mut waiting: Vec<_> = (0..2 * REQUESTS_MAX).map(|n| send("shop", &format!("burst-{n}"))).collect();
    for request in &mut waiting {
        assert!(request.as_mut().now_or_never().is_none(), "a burst waits for the store");
    }
    tokio::time::advance(Duration::from_millis(500)).await;

    let refused = send("shop", "flood").now_or_never().expect("a refusal does not wait");
    assert_eq!((refused.status.as_u16(), refused.problem()), (429, "busy".into()));
    let seconds: u64 = refused.headers["retry-after"].to_str().unwrap().parse().unwrap();
    assert!((1..=5).contains(&seconds), "{seconds}");
    let forged = world.ask(sign_request("shop", SECRET, "stale", 0, PAID)).await;
    assert_eq!(forged.status, StatusCode::UNAUTHORIZED, "a stranger learns nothing");
    for id in ["quiet-1", "quiet-2"] {
        let mut request = send("quiet", id);
        assert!(request.as_mut().now_or_never().is_none(), "another source is admitted");
        waiting.push(request);
    }

    drop(stall);
    let answers = join_all(waiting).await;
    assert!(answers.iter().all(|answer| answer.status == StatusCode::OK));
    assert_eq!(world.deliveries().len(), answers.len(), "exactly the acknowledged messages are stored");
    assert_eq!(send("shop", "flood").await.status, StatusCode::OK, "there is room again");
}

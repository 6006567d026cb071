//! After another node has held a shard for a while, this node's knowledge of its effects is stale.

use std::sync::atomic::Ordering;

use syncline_base::deliver::DeliverError;
use syncline_model::envelope::OutcomeClass;

use super::world::{World, answer, fail_as_lost, ms};
use super::{PUT, erp, erp_status, erp_with};

/// Emits one last effect, waits for its outcome, and returns the keys of all calls.
async fn keys_called(world: &World) -> Vec<String> {
    let ended = world.outcomes_now();
    world.emit("SO-LAST", PUT).await;
    world.outcomes(ended + 1).await;
    world.vendor.calls().into_iter().map(|call| call.key.unwrap()).collect()
}

#[tokio::test(start_paused = true)]
async fn a_call_that_waited_here_is_not_made_if_another_node_has_settled_it() {
    let world = World::running(&[&erp()]).await;
    world.delivery().pause("erp");
    let rows = world.emit("SO-1", PUT).await;
    tokio::time::sleep(ms(1)).await;
    assert_eq!(erp_status(&world).await.queued, 1);
    world.lose_and_regain(&rows).await;
    world.delivery().resume("erp");
    assert_eq!(keys_called(&world).await, ["order:SO-LAST:1.0"]);
}

/// Seed 0 of the simulated cluster.
#[tokio::test(start_paused = true)]
async fn a_call_that_waited_for_an_earlier_one_is_not_made_if_another_node_has_settled_both() {
    let world = World::running(&[&erp_with(&[("operations:", "ordered: true\noperations:")])]).await;
    world.vendor.behave(|_| (ms(1_000), answer(200, "{}")));
    let rows = world.emit("SO-1", &[PUT[0], PUT[0]]).await;
    world.vendor.wait_for_calls(1).await;
    world.lose_and_regain(&rows).await;
    world.outcome().await;
    assert_eq!(keys_called(&world).await, ["order:SO-1:1.0", "order:SO-LAST:1.0"]);
}

#[tokio::test(start_paused = true)]
async fn a_late_hint_is_ignored_for_a_shard_that_another_node_has_held() {
    let world = World::running(&[&erp()]).await;
    let (epoch, rows) = (world.epoch(), world.journal_effects("SO-1", PUT).await);
    world.lose_and_regain(&rows).await;
    world.delivery().hint(epoch, &rows);
    assert_eq!(keys_called(&world).await, ["order:SO-LAST:1.0"]);
}

/// The other node may have sent the call again, with more success.
#[tokio::test(start_paused = true)]
async fn only_a_success_is_still_true_after_another_node_held_the_shard() {
    for (first, calls) in [(answer(404, ""), 2), (answer(200, "{}"), 1)] {
        let world = World::running(&[&erp()]).await;
        let mut first = Some(first);
        world.vendor.behave(move |_| (ms(10), first.take().unwrap_or_else(|| answer(200, "{}"))));
        *world.mail.troubles.lock().unwrap() = vec![DeliverError::Unavailable("busy".to_owned())];
        world.emit("SO-1", PUT).await;
        world.vendor.wait_for_calls(1).await;
        tokio::time::sleep(ms(20)).await;
        world.lose_and_regain(&[]).await;
        assert_eq!(world.outcome().await.class, OutcomeClass::Ok);
        assert_eq!(world.vendor.calls().len(), calls);
    }
}

#[tokio::test(start_paused = true)]
async fn a_call_that_may_have_been_applied_is_not_forgotten_while_a_lease_is_in_doubt() {
    let world = World::running(&[&erp()]).await;
    let mut first = Some(fail_as_lost());
    world.vendor.behave(move |_| (ms(10), first.take().unwrap_or_else(|| answer(200, "{}"))));
    let row = world.emit("SO-1", PUT).await.remove(0);
    world.vendor.wait_for_calls(1).await;
    world.mail.in_doubt.store(true, Ordering::Relaxed);
    tokio::time::sleep(ms(20)).await;
    world.mail.in_doubt.store(false, Ordering::Relaxed);
    world.call_off(&row).await;
    assert_eq!(world.outcome().await.class, OutcomeClass::Ok);
    assert_eq!(world.vendor.calls().len(), 2, "sent again under its key, which tells");
}

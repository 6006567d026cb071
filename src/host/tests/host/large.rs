//! Entities with long lists, large states and many waiting calls.

use syncline_model::id::LETTER_PREFIX;

use super::fixture::*;
use super::*;

const PROCESS: &str = "
process: parcel
version: 1
owner: {team: logistics}
initial: moving
fields: {scans: {type: list, large: true}}
messages:
  parcel.seen: {is: event, starts: true}
  parcel.report: {is: command, starts: true}
effects:
  report: {call: carrier.report, each: data, with: {}, failure: ignore}
states:
  moving:
    on:
      parcel.seen: {set: {scans: 'default(parcel.scans, []).filter(one, one != data) + [data]'}}
      parcel.report: {call: [report]}
";

async fn start_host(world: &World, text: &str) -> Host {
    let reader = Reader::default();
    let node = reader.read("parcel.yaml", text).expect("it is YAML");
    let mut catalog = Catalog::default();
    catalog.add(parse::parse(&node, text, &reader).expect("it is a process"));
    let (journal, clock) = (Arc::new(world.memory.without_faults()), world.clock.clone());
    let deps =
        HostDeps { catalog, journal, clock, hints: Arc::new(NoopObserver), observer: world.observer.clone() };
    Host::start(world.config.clone(), deps).await.expect("it starts")
}

#[tokio::test(start_paused = true)]
async fn the_records_of_a_large_list_stay_small_and_rebuild_it() {
    let name_scan = |number: usize| Value::from(format!("depot {number:020}"));
    for (text, is_small) in [(PROCESS, true), (&PROCESS.replace(", large: true", ""), false)] {
        let mut world = World::new();
        world.config.snapshot_tail = u64::MAX;
        let host = start_host(&world, text).await;
        for (id, number) in (0..300).chain([7]).enumerate() {
            let event = world.event("P1", &id.to_string(), "parcel.seen", name_scan(number));
            host.deliver(event, Priority::OUTSIDE).await.unwrap();
        }
        let records = &world.memory.audit().records[&parcel("P1")];
        assert_eq!(records.iter().all(|record| record.frame.len() < 1_000), is_small);

        tokio::time::sleep(world.config.idle * 2).await;
        assert_eq!(host.stats().resident, 0);
        let state = host.state(&parcel("P1")).await.unwrap().unwrap();
        assert_eq!(state.field("scans"), Some(&Value::list((0..7).chain(8..300).chain([7]).map(name_scan))));
    }
}

#[tokio::test(start_paused = true)]
async fn large_states_at_rest_stay_within_their_memory_and_small_ones_do_not_count() {
    for (bytes, kept) in [(10, 20), (100_000, 5)] {
        let mut world = World::new();
        world.config.resident_bytes_max = 1 << 20;
        let host = start_host(&world, PROCESS).await;
        for key in 0..20 {
            let event = world.event(&key.to_string(), "1", "parcel.seen", "x".repeat(bytes).into());
            host.deliver(event, Priority::OUTSIDE).await.unwrap();
        }
        tokio::time::sleep(world.config.rest_after * 2).await;
        assert_eq!(host.stats().resident, kept);
    }
}

#[tokio::test(start_paused = true)]
async fn large_states_come_to_rest_sooner_while_memory_is_tight() {
    let mut world = World::new();
    world.config.resident_bytes_max = 1 << 20;
    let host = start_host(&world, PROCESS).await;
    for (keys, wait) in [(0..20, world.config.rest_after * 2), (20..40, world.config.rest_after / 2)] {
        for key in keys {
            let event = world.event(&key.to_string(), "1", "parcel.seen", "x".repeat(100_000).into());
            host.deliver(event, Priority::OUTSIDE).await.unwrap();
        }
        tokio::time::sleep(wait).await;
        assert_eq!(host.stats().resident, 5);
    }
}

#[tokio::test(start_paused = true)]
async fn the_command_of_another_entity_waits_for_room_instead_of_being_rejected() {
    let world = World::new();
    let host = start_host(&world, PROCESS).await;
    let report = async |id: &str, calls: i64| {
        let body = Body::Command(Command {
            name: "parcel.report".into(),
            data: Value::list((0..calls).map(Value::Int)),
        });
        let reply = host
            .deliver(Envelope { body, ..world.event("P1", id, "", Value::Null) }, Priority::OUTSIDE)
            .await;
        reply.map(|reply| reply.answer.verdict)
    };
    let never_fits = report(&format!("{LETTER_PREFIX}1"), 257).await;
    assert!(matches!(never_fits, Ok(Verdict::Rejected(Rejection::Limit { .. }))), "{never_fits:?}");
    assert_eq!(report("fills", 256).await.unwrap(), Verdict::Applied);
    assert!(matches!(report(&format!("{LETTER_PREFIX}2"), 1).await, Err(DeliverError::Busy { .. })));
    assert!(matches!(report("of a person", 1).await, Ok(Verdict::Rejected(Rejection::Limit { .. }))));
}

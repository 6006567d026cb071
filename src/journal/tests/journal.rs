//! The journal's conformance suite, run on each implementation, plus the failures specific to the embedded
//! store.

mod backlog;
mod compare;
mod damage;
mod disk;
mod files;
mod group;
mod moment;
mod opening;
mod power;
mod queue;
mod sim;
mod suite;
mod transfer;

/// Runs every law on every implementation.
macro_rules! on_every_journal {
    ($($law:ident)*) => {
        mod memory {
            $(#[tokio::test]
            async fn $law() {
                super::suite::$law(std::sync::Arc::new(syncline_journal_memory::MemoryJournal::new())).await;
            })*
        }
        mod shared_memory {
            $(#[tokio::test]
            async fn $law() {
                super::suite::$law(super::group::open()).await;
            })*
        }
        mod redb {
            $(#[tokio::test]
            async fn $law() {
                let place = tempfile::tempdir().unwrap();
                let redb = syncline_journal::redb::Redb::open(place.path().join("store.redb"), Default::default());
                super::suite::$law(std::sync::Arc::new(redb.unwrap())).await;
            })*
        }
        /// With a log so small that every few appends become a sorted run.
        mod redb_in_runs {
            $(#[tokio::test]
            async fn $law() {
                let disk = super::sim::Disk::default();
                let redb = syncline_journal::redb::Redb::open_on(move || disk.plugs(), super::sim::tiny());
                super::suite::$law(std::sync::Arc::new(redb.unwrap())).await;
            })*
        }
        mod redis {
            $(#[tokio::test]
            #[ignore = "full: redis"]
            async fn $law() {
                let server = crate::server::Server::start();
                let redis = syncline_journal::redis::Redis::open(server.options_patient()).await;
                super::suite::$law(redis.unwrap()).await;
            })*
        }
        mod redis_of_many {
            /// Runs each law on its own store: all keys begin with the cluster's name.
            async fn every_law(options: syncline_journal::redis::RedisOptions) {
                $({
                    let law = stringify!($law);
                    eprintln!("{law}");
                    let options = syncline_journal::redis::RedisOptions { cluster: law.to_owned(), ..options.clone() };
                    let redis = syncline_journal::redis::Redis::open(options).await;
                    super::suite::$law(redis.unwrap()).await;
                })*
            }

            #[tokio::test]
            #[ignore = "full: cluster"]
            async fn every_law_holds_on_a_redis_cluster() {
                let servers = crate::server::three_masters();
                let options = servers[0].options();
                every_law(syncline_journal::redis::RedisOptions { cluster_mode: true, ..options }).await;
            }

            #[tokio::test]
            #[ignore = "full: cluster"]
            async fn every_law_holds_on_a_primary_with_its_replica() {
                let (primary, _replica) = crate::server::pair();
                every_law(primary.options_replicated(1)).await;
            }
        }
    };
}

on_every_journal! {
    an_old_epoch_writes_nothing
    a_run_is_written_up_to_its_first_duplicate
    epochs_only_grow
    a_chain_has_no_gap
    a_duplicate_gets_the_first_answer
    a_business_key_counts_whatever_the_message_id
    a_key_is_forgotten_after_its_time
    keys_count_within_their_entity
    effects_wait_until_they_are_settled
    effects_wait_in_the_lane_of_their_latency
    the_results_of_messages_are_counted_with_their_records
    daily_counters_grow_with_their_records_and_are_read_by_month
    effects_come_in_the_order_in_which_they_are_due
    progress_is_kept_and_does_not_undo_a_call_off
    an_event_of_a_stream_leaves_without_a_record
    an_effect_that_is_issued_again_waits_once
    timers_run_are_replaced_and_cleared
    exceptions_open_close_and_page
    entities_are_found_by_their_terms
    the_search_index_follows_its_entities
    an_older_entity_is_indexed_only_as_it_is_now
    heads_page_in_the_order_of_keys
    the_census_follows_every_entity
    a_definition_never_changes
    a_note_stays_until_it_is_removed
    the_newest_snapshot_wins_and_the_tail_follows_it
    a_snapshot_of_another_history_is_refused
    a_long_journal_is_trimmed_only_up_to_its_snapshot
    a_trim_deletes_the_oldest_records_however_long_ago_the_last_one_was
    compaction_deletes_data_past_its_retention
    a_refused_append_leaves_nothing
    batches_are_read_in_order_up_to_a_size
    a_queue_takes_no_batch_beyond_its_limit
    a_batch_is_removed_once_and_only_by_its_checksum
    queues_are_separate_and_listed_by_their_home
    only_a_shared_store_heeds_the_marks_of_pushes
    of_two_writers_one_wins
    ten_thousand_appends_at_once_stay_in_order
}

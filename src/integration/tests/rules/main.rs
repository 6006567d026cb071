//! Compares the typed rules of order to cash with the transitions of release 0.4, on seeded histories of one record each.
//!
//! `HISTORY=17` plays one history, and `HISTORIES=1000` that many. `RELEASED` and `PACKAGES` name other folders of packages for each side.
#![expect(clippy::unwrap_used, reason = "a test that cannot go on ends there")]

mod company;
mod comparison;
mod dice;
mod history;
mod invoice;
mod order;
mod payment;
mod payout;
mod sight;

/// Defines the tests of one process.
macro_rules! compare {
    ($story:ty) => {
        #[test]
        fn the_rules_decide_as_the_release_did() {
            crate::comparison::compare_with_release::<$story>(crate::comparison::HISTORIES_FEW);
        }

        #[test]
        fn the_first_edition_makes_the_recorded_calls() {
            crate::comparison::compare_with_recording::<$story>();
        }

        #[test]
        fn no_intervention_leaves_a_record_waiting_for_nothing() {
            crate::comparison::close_carelessly::<$story>();
        }

        #[test]
        #[ignore = "full: rules"]
        fn ten_thousand_histories_agree_and_reach_everything() {
            crate::comparison::compare_with_release::<$story>(10_000).require_everything::<$story>();
        }

        #[test]
        #[ignore = "full: rules"]
        fn the_comparison_finds_planted_faults() {
            crate::comparison::plant_faults::<$story>();
        }
    };
}

pub(crate) use compare;

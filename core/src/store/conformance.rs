//! The conformance suite, which tests the behaviour that the engine needs from every store.
//!
//! A store's tests pass a [`Fixture`] to [`store_conformance!`](crate::store_conformance), which
//! generates one test for each function in [`cases`].

pub mod cases;
pub mod disputed;
pub mod forgotten;
pub mod linked;
pub mod rows;
pub mod scientists;

mod differential;
mod engine_run;
pub mod trusted;
pub mod workflows;

use super::Store;

/// A store under test, fresh and empty, that can be closed and opened again.
pub trait Fixture {
    /// The store.
    fn store(&mut self) -> &mut dyn Store;

    /// Reopens the store with only its committed state, as after a crash. A no-op for in-memory
    /// stores.
    fn reopen(&mut self);

    /// Runs `work` in a transaction, and rolls it back.
    fn roll_back(&mut self, work: &mut dyn FnMut(&mut dyn Store));
}

/// Generates one `#[test]` per case, each with a fresh fixture from the given expression.
#[macro_export]
macro_rules! store_conformance {
    ($fixture:expr) => {
        $crate::store_conformance! { $fixture => cases
            an_empty_store_has_nothing
            every_row_is_read_back
            a_put_replaces_the_row
            last_ids_are_the_largest
            jobs_are_paged_newest_first
            jobs_are_found_by_state
            deleted_jobs_are_found_by_number_only
            units_are_paged_by_index
            ready_units_are_found_in_order
            newly_ready_units_are_counted_by_job
            validated_units_are_found_until_they_are_done
            hosts_are_due_by_their_first_deadline
            the_ledger_keeps_its_order
            contributions_are_summed_by_host
            units_are_found_by_voter
            the_first_evidence_of_each_host_stays
            writes_survive_reopening
            rollback_discards_writes
            engine_completes_a_job
            reads_match_the_memory_store
        }
        $crate::store_conformance! { $fixture => workflows
            jobs_share_a_manifest
            results_are_found_by_key
        }
        $crate::store_conformance! { $fixture => trusted
            settling_jobs_are_found
            audits_are_found_by_host_and_time
            trusted_parties_are_counted
            job_stats_are_paged_by_host
        }
        $crate::store_conformance! { $fixture => disputed
            disputes_are_found_by_unit
            questions_are_found_by_host_and_time
        }
        $crate::store_conformance! { $fixture => forgotten
            hosts_of_a_volunteer_are_found_until_they_are_forgotten
            erased_name_can_be_reused
            invites_are_dropped_by_name
        }
        $crate::store_conformance! { $fixture => linked
            volunteers_are_found_by_their_current_codes
            linked_hosts_are_listed_under_their_owner
        }
        $crate::store_conformance! { $fixture => scientists
            accounts_are_paged_by_key
            invites_are_paged
            audit_log_is_paged_newest_first
            stored_bytes_are_summed_by_submitter
        }
    };
    ($fixture:expr => $cases:ident $($case:ident)*) => {$(
        #[test]
        fn $case() -> Result<(), $crate::store::StoreError> {
            $crate::store::conformance::$cases::$case(&mut $fixture)
        }
    )*};
}

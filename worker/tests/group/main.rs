//! Tests the slots' cgroups and autogroups against the real kernel. A test is skipped if this
//! machine lacks the feature.
#![cfg_attr(target_os = "linux", expect(clippy::unwrap_used, reason = "tests may panic"))]

#[cfg(target_os = "linux")]
mod autogroup;
#[cfg(target_os = "linux")]
mod cgroups;
#[cfg(target_os = "linux")]
mod fixture;

#[cfg(target_os = "linux")]
fn main() -> std::process::ExitCode {
    manyhands_test_support::run_trials!(
        cgroups::slots_run_in_their_own_cgroup,
        cgroups::dropping_the_cgroups_kills_the_slots,
        cgroups::shared_cgroup_is_rejected,
        cgroups::next_worker_cleans_up_after_a_killed_worker,
        cgroups::workers_sharing_a_parent_do_not_interfere,
        autogroup::only_the_slot_session_is_reniced,
    )
}

#[cfg(not(target_os = "linux"))]
fn main() {}

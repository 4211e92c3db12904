//! Groups of processes that a worker's slots are in, as far as this machine has them: control groups below the one that the
//! test runs in, and the scheduler's.
#![cfg_attr(
    target_os = "linux",
    expect(clippy::unwrap_used, reason = "a test ends at the first surprise")
)]

#[cfg(target_os = "linux")]
mod division;
#[cfg(target_os = "linux")]
mod ground;
#[cfg(target_os = "linux")]
mod session;

#[cfg(target_os = "linux")]
fn main() -> std::process::ExitCode {
    manyhands_test_support::run_trials!(
        division::slots_are_in_a_group_of_their_own,
        division::what_runs_in_it_ends_with_the_worker,
        division::a_group_with_other_programs_is_left_alone,
        division::what_a_killed_worker_left_is_ended_by_the_next_one,
        division::two_workers_in_one_group_do_not_touch_each_others,
        session::a_slots_steps_back_and_the_persons_does_not,
    )
}

#[cfg(not(target_os = "linux"))]
fn main() {}

//! Compares the optimising tier with wasmtime. The tests are skipped without clang.

#![expect(clippy::unwrap_used, reason = "a panic fails the test")]

mod corpus;
mod running;

fn main() -> std::process::ExitCode {
    manyhands_test_support::run_trials!(
        corpus::real_programs_agree,
        corpus::float_instructions_agree,
        corpus::integer_instructions_agree,
        corpus::generated_guests_agree,
        corpus::scripts_of_the_specification_become_cases,
        running::accesses_beyond_the_memory_are_caught,
        running::bad_indirect_calls_and_operands_are_caught,
        running::stack_overflows_are_caught,
        running::checkpoints_move_between_the_engines,
        running::profile_has_the_busy_function_and_its_callers,
        running::unit_of_one_step_is_optimised,
        running::damaged_object_files_are_refused,
    )
}

fn needs_tier() -> Result<(), String> {
    let is_available = manyhands_twin::internal::tier::is_available();
    is_available.then_some(()).ok_or_else(|| "needs clang-22, and Linux on x86-64".to_owned())
}

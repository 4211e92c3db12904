//! A standalone slot process for tests and benchmarks. In production, `manyhands` runs the slots.

use std::process::ExitCode;

fn main() -> ExitCode {
    manyhands_worker::slots::slot_main()
}

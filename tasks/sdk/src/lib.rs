//! Write *step programs* for the Manyhands grid.
//!
//! A step program does its work in steps of a few milliseconds. Between steps its stack is empty,
//! so its memory is its entire state. A worker can checkpoint that memory without the program's
//! help, and another machine, even of a different architecture, can resume from it. You divide the
//! work into steps, and never need to write a checkpoint file.
//!
//! This complete program sums the numbers from 1 to its first parameter:
//!
//! ```
//! use manyhands_task::{Failure, Parameters, Step, StepProgram, progress, write_output};
//!
//! #[derive(Debug)]
//! struct Sum { next: u64, last: u64, total: u64 }
//!
//! impl StepProgram for Sum {
//!     fn start(parameters: &Parameters) -> Result<Self, Failure> {
//!         Ok(Self { next: 1, last: parameters.required(0, "last")?, total: 0 })
//!     }
//!
//!     fn step(&mut self) -> Result<Step, Failure> {
//!         let end = self.last.min(self.next + 999_999);
//!         self.total = (self.next..=end).fold(self.total, u64::wrapping_add);
//!         self.next = end + 1;
//!         if self.next <= self.last {
//!             progress(self.next, self.last);
//!             return Ok(Step::More);
//!         }
//!         write_output("sum.txt", format!("{}\n", self.total))?;
//!         Ok(Step::Done)
//!     }
//! }
//!
//! manyhands_task::step_program!(Sum);
//! ```
//!
//! Put `crate-type = ["cdylib", "rlib"]` under `[lib]`, build for `wasm32-wasip1`, and the module
//! has the two exports of the step ABI: `_initialize` and `manyhands_step`.
//!
//! # What a program can use
//!
//! - its parameters, as [`Parameters`];
//! - its inputs, read-only files under `/in` (see [`read_input`]);
//! - its outputs, files under `/out` (see [`write_output`]) and standard output;
//! - a log, standard error, which has a size limit and is not compared between machines;
//! - a picture of its state for the volunteer (see [`preview`]).
//!
//! There is no network, and clocks and random numbers are deterministic. Results are verified by
//! comparison, so two runs with the same parameters and inputs must produce the same bytes.
//!
//! # How long a step should be
//!
//! Aim for 10 to 50 ms. A worker can checkpoint and stop the program only between steps. Far below
//! a millisecond, the overhead of each call becomes significant.

mod artefact;
mod driver;
mod failure;
mod parameters;
mod preview;
mod progress;

pub use artefact::{read_input, write_output};
pub use driver::{Driver, Step, StepProgram, run};
pub use failure::Failure;
pub use parameters::Parameters;
pub use preview::preview;
pub use progress::progress;

/// Exports a [`StepProgram`] as the step program of this module.
///
/// Expands to the function `manyhands_step`, which the worker calls until it returns 1. Use it
/// once, at the top level of a library crate.
#[macro_export]
macro_rules! step_program {
    ($program:ty) => {
        const _: () = {
            static DRIVER: $crate::Driver<$program> = $crate::Driver::new();

            #[expect(unsafe_code, reason = "the step ABI finds the function by its plain name")]
            // SAFETY: the name belongs to the ABI; a second definition fails to link.
            #[unsafe(no_mangle)]
            extern "C" fn manyhands_step() -> i32 {
                DRIVER.call()
            }
        };
    };
}

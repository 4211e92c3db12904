//! Adapts a [`StepProgram`] to the `manyhands_step` function that the worker calls.

use std::io::Write as _;
use std::process::ExitCode;
use std::sync::{Mutex, PoisonError};

use crate::{Failure, Parameters};

/// The outcome of a step: whether the program must be called again.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Step {
    /// More work remains.
    More,
    /// The program has finished and written all outputs.
    Done,
}

/// A program that does its work in short steps, between which the worker can checkpoint it.
///
/// All state must be in `self`, because the stack is empty between steps.
pub trait StepProgram: Sized {
    /// Reads the parameters and inputs. Called once, within the first step.
    ///
    /// # Errors
    /// If they are invalid. The unit fails with the error's message.
    fn start(parameters: &Parameters) -> Result<Self, Failure>;

    /// Does the next 10 to 50 ms of work. The last step writes the outputs.
    ///
    /// # Errors
    /// If the work cannot continue. The unit fails with the error's message.
    fn step(&mut self) -> Result<Step, Failure>;
}

/// Holds the program between steps. [`step_program!`](crate::step_program) creates the instance.
#[derive(Debug)]
pub struct Driver<P> {
    // A guest has one thread. The mutex only allows a mutable static without unsafe code.
    program: Mutex<Option<P>>,
}

impl<P: StepProgram> Driver<P> {
    /// Creates a driver whose program has not started.
    #[must_use]
    #[expect(clippy::new_without_default, reason = "a static needs a const constructor")]
    pub const fn new() -> Self {
        Self { program: Mutex::new(None) }
    }

    /// Implements `manyhands_step`: returns 0 if more work remains, and 1 when done.
    ///
    /// On failure, prints the message to standard error and exits with code 1, which the grid
    /// records as the program's result for this input.
    pub fn call(&self) -> i32 {
        match self.step() {
            Ok(Step::More) => 0,
            Ok(Step::Done) => 1,
            Err(failure) => {
                eprintln!("{failure}");
                std::process::exit(1);
            }
        }
    }

    fn step(&self) -> Result<Step, Failure> {
        let mut slot = self.program.lock().unwrap_or_else(PoisonError::into_inner);
        let program = match &mut *slot {
            Some(program) => program,
            empty => empty.insert(P::start(&Parameters::of_this_run())?),
        };
        let step = program.step()?;
        if step == Step::Done {
            // No exit handler runs after the last step, so flush any incomplete line now.
            std::io::stdout().flush()?;
        }
        Ok(step)
    }
}

/// Runs a step program natively to completion. Call it from `main` to test without a grid.
///
/// Inputs are read from `./in` and outputs written to `./out`.
pub fn run<P: StepProgram>() -> ExitCode {
    let driver = Driver::<P>::new();
    loop {
        match driver.step() {
            Ok(Step::More) => {}
            Ok(Step::Done) => return ExitCode::SUCCESS,
            Err(failure) => {
                eprintln!("{failure}");
                return ExitCode::FAILURE;
            }
        }
    }
}

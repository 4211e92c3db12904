//! `manyhands-twin serve`: compiles and runs a program when the speed benchmark asks for it.

use std::fs;
use std::io::{self, Write as _};
use std::path::PathBuf;

use clap::{Args, ValueEnum};
use manyhands_passes::resumable;
use manyhands_prepare::{prepare, tune, without_metering};
use manyhands_sandbox::{BenchmarkSandbox, Control, Sandbox, run};
use manyhands_twin::CaseResult;

use crate::Failure;
use crate::unit_args::UnitArgs;

/// Prints `ready`, and then answers each line of standard input with one line. The first request
/// compiles the module. Each later one runs the unit, with the line's words as further arguments,
/// and gets its result.
#[derive(Debug, Args)]
pub(crate) struct Serve {
    /// The module of a command
    module: PathBuf,
    /// The form of the module to run
    #[arg(long, value_enum)]
    form: Form,
    #[command(flatten)]
    unit: UnitArgs,
}

/// Each form adds one feature to the one before.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Form {
    /// Without preparation
    Plain,
    /// With canonical NaNs
    Canonical,
    /// With metering, as for `checkpoint = false`
    Metered,
    /// With checkpoints
    Resumable,
}

impl Serve {
    pub(crate) fn run(self) -> Result<(), Failure> {
        let (mut module, unit) = (fs::read(&self.module)?, self.unit.load()?);
        if self.form == Form::Resumable {
            module = resumable::transform(&module, resumable::STEP_WORK)?;
        }
        let mut requests = io::stdin().lines();
        writeln!(io::stdout(), "ready")?;
        requests.next().transpose()?;

        let prepared = prepare(&module)?;
        let program = match self.form {
            Form::Plain => BenchmarkSandbox::plain()?.load(&tune(&module)?)?,
            Form::Canonical => {
                BenchmarkSandbox::plain()?.load(&tune(&without_metering(&prepared.bytes)?)?)?
            }
            Form::Metered | Form::Resumable => {
                Sandbox::new(None)?.load(&prepared.digest, || Ok(prepared.bytes))?
            }
        };
        writeln!(io::stdout(), "ready")?;
        for request in requests {
            let mut unit = unit.clone();
            unit.args.extend(request?.split_whitespace().map(str::to_owned));
            let mut report = run(&program, unit, Control::default());
            // Only the resumable form has steps.
            report.usage.steps = 0;
            writeln!(io::stdout(), "{}", CaseResult::from_report(&report))?;
        }
        Ok(())
    }
}

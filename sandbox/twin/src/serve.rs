//! `manyhands-twin serve`: compiles and runs a program when the speed benchmark asks for it.

use std::fs;
use std::io::{self, Write as _};
use std::path::PathBuf;
use std::time::{Duration, Instant};

use clap::{Args, ValueEnum};
use manyhands_passes::resumable;
use manyhands_prepare::{Prepared, abi, prepare, tune, without_metering};
use manyhands_sandbox::internal::tier::Callees;
use manyhands_sandbox::{BenchmarkSandbox, Control, Program, Sandbox, Unit, run};
use manyhands_twin::CaseResult;
use manyhands_twin::internal::tier;
use manyhands_wasm::info::ModuleInfo;
use wasmparser::ExternalKind;

use crate::Failure;
use crate::unit_args::UnitArgs;

/// The CPU time that is sampled for the tier. A worker samples for longer.
const PROFILE_MS: u64 = 4_000;

/// Prints `ready`, and then answers each line of standard input with one line. The first request
/// compiles the module. Each later one runs the unit, with the line's words as further arguments,
/// and gets its result.
#[derive(Debug, Args)]
pub(crate) struct Serve {
    /// The module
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
    /// With the optimising tier. A step program keeps its own steps
    Optimised,
}

impl Serve {
    pub(crate) fn run(self) -> Result<(), Failure> {
        let (mut module, unit) = (fs::read(&self.module)?, self.unit.load()?);
        let is_command = || {
            ModuleInfo::read(&module)
                .is_ok_and(|it| it.export(abi::ENTRY_STEP, ExternalKind::Func).is_none())
        };
        if self.form == Form::Resumable || self.form == Form::Optimised && is_command() {
            module = resumable::transform(&module, resumable::STEP_WORK)?;
        }
        let mut requests = io::stdin().lines();
        writeln!(io::stdout(), "ready")?;
        requests.next().transpose()?;

        let prepared = prepare(&module)?;
        let mut compiling = Duration::ZERO;
        let program = match self.form {
            Form::Plain => BenchmarkSandbox::plain()?.load(&tune(&module)?)?,
            Form::Canonical => {
                BenchmarkSandbox::plain()?.load(&tune(&without_metering(&prepared.bytes)?)?)?
            }
            Form::Metered | Form::Resumable => {
                Sandbox::new(None)?.load_prepared(&prepared.digest, || Ok(prepared.bytes))?
            }
            Form::Optimised => optimise(&prepared, &unit, &mut compiling)?,
        };
        writeln!(io::stdout(), "ready {}", compiling.as_secs_f64())?;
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

/// Samples `unit`, and compiles the hot functions. Sets `compiling` to the wall time of the latter.
fn optimise(
    prepared: &Prepared,
    unit: &Unit,
    compiling: &mut Duration,
) -> Result<Program, Failure> {
    let mut program =
        Sandbox::new(None)?.load_prepared(&prepared.digest, || Ok(prepared.bytes.clone()))?;
    program.set_sampled(true);
    let mut cpu_ms = 0;
    while cpu_ms < PROFILE_MS {
        cpu_ms += run(&program, unit.clone(), Control::default()).usage.cpu_ms.max(1);
    }
    let profile = program.take_profile().ok_or("this system has no profiler")?;
    let (hot, started_at) = (profile.hot().map(|(index, _)| index).collect(), Instant::now());
    let (ir, bridged) = Sandbox::for_tier(None)?.translate(
        &prepared.digest,
        &prepared.bytes,
        (&hot, Callees::Small),
    )?;
    let mut program = bridged.with_code(&tier::compile([ir.as_str()])?.concat())?;
    *compiling = started_at.elapsed();
    // A worker goes on sampling.
    program.set_sampled(true);
    Ok(program)
}

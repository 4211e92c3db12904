//! `manyhands-twin segment`: runs one segment of a unit, between two checkpoints.

use std::fs;
use std::io::{self, Write as _};
use std::path::PathBuf;

use clap::Args;
use manyhands_passes::resumable;
use manyhands_prepare::prepare;
use manyhands_sandbox::{Control, Halt, Outcome, Sandbox, run};
use manyhands_twin::CaseResult;

use crate::Failure;
use crate::unit_args::UnitArgs;

/// Prints the step count, the work count, the CPU milliseconds and the result, separated by tabs.
#[derive(Debug, Args)]
pub(crate) struct Segment {
    /// The module of a command
    module: PathBuf,
    /// Run the module unchanged, without making it resumable
    #[arg(long)]
    original: bool,
    /// The folder for compiled code and the checkpoint; an existing checkpoint is resumed
    #[arg(long, value_name = "DIR")]
    state: PathBuf,
    /// Save a checkpoint after this step, and stop
    #[arg(long, value_name = "STEP")]
    until: Option<u64>,
    #[command(flatten)]
    unit: UnitArgs,
}

impl Segment {
    pub(crate) fn run(self) -> Result<(), Failure> {
        let mut module = fs::read(&self.module)?;
        if !self.original {
            module = resumable::transform(&module, resumable::STEP_WORK)?;
        }
        let prepared = prepare(&module)?;
        let sandbox = Sandbox::new(Some(&self.state.join(std::env::consts::ARCH)))?;
        let program = sandbox.load(&prepared.digest, || Ok(prepared.bytes))?;
        let control = Control {
            resume: Some(self.state.join("checkpoint")).filter(|path| path.exists()),
            halt: self.until.map(|step| Halt { step, folder: Some(self.state.clone()) }),
            ..Control::default()
        };
        let mut report = run(&program, self.unit.load()?, control);
        let usage = std::mem::take(&mut report.usage);
        let result = match report.outcome {
            Outcome::Halted(_) => "halted".to_owned(),
            _ => CaseResult::from_report(&report).to_string(),
        };
        Ok(writeln!(io::stdout(), "{}\t{}\t{}\t{result}", usage.steps, usage.work, usage.cpu_ms)?)
    }
}

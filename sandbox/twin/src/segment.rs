//! `manyhands-twin segment`: runs one segment of a unit, between two checkpoints.

use std::fs;
use std::io::{self, Write as _};
use std::path::PathBuf;

use clap::Args;
use manyhands_passes::resumable;
use manyhands_prepare::prepare;
use manyhands_sandbox::{
    Control, GuestEnvironment, Halt, Input, Outcome, Sandbox, Unit, environment, run,
};
use manyhands_twin::CaseResult;

use crate::Failure;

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
    /// An input file to put in the program's working folder
    #[arg(long, value_name = "FILE")]
    input: Vec<PathBuf>,
    /// A file to use as standard input
    #[arg(long, value_name = "FILE")]
    stdin: Option<PathBuf>,
    /// An environment variable
    #[arg(long, value_name = "NAME=VALUE")]
    env: Vec<String>,
    /// A pattern of the output files to collect
    #[arg(long, value_name = "PATTERN")]
    output: Vec<String>,
    /// The program's arguments
    #[arg(last = true)]
    args: Vec<String>,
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
        let mut report = run(&program, self.unit()?, control);
        let usage = std::mem::take(&mut report.usage);
        let result = match report.outcome {
            Outcome::Halted(_) => "halted".to_owned(),
            _ => CaseResult::from_report(&report).to_string(),
        };
        Ok(writeln!(io::stdout(), "{}\t{}\t{}\t{result}", usage.steps, usage.work, usage.cpu_ms)?)
    }

    fn unit(&self) -> io::Result<Unit> {
        let input = |path: &PathBuf| {
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            Ok(Input::new(name, fs::read(path)?))
        };
        let env = environment(self.env.iter().filter_map(|var| var.split_once('=')));
        Ok(Unit {
            args: ["program".to_owned()].into_iter().chain(self.args.clone()).collect(),
            stdin: self.stdin.as_ref().map(fs::read).transpose()?.unwrap_or_default().into(),
            inputs: self.input.iter().map(input).collect::<io::Result<_>>()?,
            // Setting a guest environment gives the program a working folder.
            furniture: Some(GuestEnvironment { env, outputs: self.output.clone() }),
            ..Unit::default()
        })
    }
}

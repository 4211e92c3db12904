//! The command-line options that describe a unit.

use std::path::PathBuf;
use std::{fs, io};

use clap::Args;
use manyhands_sandbox::{GuestEnvironment, Input, Unit, environment};

#[derive(Debug, Args)]
pub(crate) struct UnitArgs {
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

impl UnitArgs {
    pub(crate) fn load(&self) -> io::Result<Unit> {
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

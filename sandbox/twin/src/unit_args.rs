//! The command-line options that describe a unit.

use std::path::{Path, PathBuf};
use std::{fs, io};

use clap::Args;
use manyhands_sandbox::{GuestEnvironment, Input, Unit, environment};

#[derive(Debug, Args)]
pub(crate) struct UnitArgs {
    /// A file or folder to put in the program's working folder
    #[arg(long, value_name = "PATH")]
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
        let mut inputs = Vec::new();
        self.input.iter().try_for_each(|path| add_inputs(path, "", &mut inputs))?;
        let env = environment(self.env.iter().filter_map(|var| var.split_once('=')));
        Ok(Unit {
            args: ["program".to_owned()].into_iter().chain(self.args.clone()).collect(),
            stdin: self.stdin.as_ref().map(fs::read).transpose()?.unwrap_or_default().into(),
            inputs,
            // Setting a guest environment gives the program a working folder.
            furniture: Some(GuestEnvironment { env, outputs: self.output.clone() }),
            ..Unit::default()
        })
    }
}

fn add_inputs(path: &Path, prefix: &str, inputs: &mut Vec<Input>) -> io::Result<()> {
    let name = format!("{prefix}{}", path.file_name().unwrap_or_default().display());
    if path.is_dir() {
        let prefix = format!("{name}/");
        return path.read_dir()?.try_for_each(|entry| add_inputs(&entry?.path(), &prefix, inputs));
    }
    inputs.push(Input::new(name, fs::read(path)?).common());
    Ok(())
}

//! `manyhands python`: manage the compiled packages of the sandbox's Python.
//!
//! The Python package does the work, because the build needs the scientist's Python and pip.

use std::env;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use clap::{Args, Subcommand};
use manyhands_console::failure::Failure;

use crate::context::Context;

/// Build compiled Python packages for the sandbox
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands python add astropy")]
pub(crate) struct Python {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Build packages from source, so that later calls can use them
    #[command(after_help = "Example: manyhands python add biopython ./my-project kernels.pyx")]
    Add {
        /// A package name, a project folder, a source distribution, or the C, C++, Cython or
        /// Fortran file of one module
        #[arg(required = true, value_name = "PACKAGE")]
        packages: Vec<OsString>,
    },
    /// List the added packages
    #[command(after_help = "Example: manyhands python list")]
    List,
    /// Remove added packages. Their sources and local installations are not touched
    #[command(after_help = "Example: manyhands python remove astropy")]
    Remove {
        /// A name that `manyhands python list` shows
        #[arg(required = true, value_name = "NAME")]
        names: Vec<OsString>,
    },
}

impl Python {
    pub(crate) fn run(&self, context: &Context) -> Result<(), Failure> {
        let (action, arguments) = match &self.action {
            Action::Add { packages } => ("add", &packages[..]),
            Action::List => ("list", &[][..]),
            Action::Remove { names } => ("remove", &names[..]),
        };
        let program = env::current_exe()?;
        let Some(python) = find_interpreter() else {
            return Err(Failure::failed("found no Python with the manyhands package")
                .hint("activate the environment in which your scripts run"));
        };
        let mut command = Command::new(python);
        command.args(["-m", "manyhands._added", action]).args(arguments).env("MANYHANDS", program);
        command.envs(context.profile_dir.iter().map(|dir| ("MANYHANDS_PROFILE", dir)));
        let message = format!("could not {action} the packages");
        match command.status()?.code() {
            Some(0) => Ok(()),
            Some(2) => Err(Failure::bad_input(message)),
            _ => Err(Failure::failed(message)),
        }
    }
}

/// The first Python that has our package.
pub(super) fn find_interpreter() -> Option<PathBuf> {
    let names = ["python3", "python"];
    // pip installs this program beside the Python of its environment.
    let beside = env::current_exe().map(|program| names.map(|name| program.with_file_name(name)));
    let mut candidates = beside.into_iter().flatten().chain(names.map(Into::into));
    candidates.find(|python| succeeds(python, "import manyhands._added"))
}

pub(super) fn succeeds(python: &Path, code: &str) -> bool {
    let mut probe = Command::new(python);
    probe.args(["-c", code]).stdin(Stdio::null()).stderr(Stdio::null());
    probe.status().is_ok_and(|it| it.success())
}

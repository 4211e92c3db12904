//! `manyhands python`: manage the compiled packages of the sandbox's Python.
//!
//! The Python package does the work, because the build needs the scientist's Python and pip.

use std::env;
use std::ffi::OsString;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use clap::{Args, Subcommand};
use manyhands_console::failure::Failure;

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
    pub(crate) fn run(&self) -> Result<(), Failure> {
        let (action, arguments) = match &self.action {
            Action::Add { packages } => ("add", &packages[..]),
            Action::List => ("list", &[][..]),
            Action::Remove { names } => ("remove", &names[..]),
        };
        let program = env::current_exe()?;
        // pip installs this program beside the Python of its environment.
        let names = ["python3", "python"];
        let beside = names.map(|name| program.with_file_name(name));
        let has_package = |python: &PathBuf| {
            let mut probe = Command::new(python);
            probe.args(["-c", "import manyhands._added"]).stderr(Stdio::null());
            probe.status().is_ok_and(|it| it.success())
        };
        let Some(python) = beside.into_iter().chain(names.map(Into::into)).find(has_package) else {
            return Err(Failure::failed("found no Python with the manyhands package")
                .hint("activate the environment in which your scripts run"));
        };
        let mut command = Command::new(python);
        command.args(["-m", "manyhands._added", action]).args(arguments).env("MANYHANDS", program);
        let message = format!("could not {action} the packages");
        match command.status()?.code() {
            Some(0) => Ok(()),
            Some(2) => Err(Failure::bad_input(message)),
            _ => Err(Failure::failed(message)),
        }
    }
}

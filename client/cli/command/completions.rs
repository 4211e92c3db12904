//! `manyhands completions`: print a script for shell tab completion.

use std::io::{self, Write as _};

use clap::Args;
use clap_complete::Shell;
use manyhands_console::failure::Failure;

/// Print a completion script for your shell
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands completions bash > \
                        ~/.local/share/bash-completion/completions/manyhands")]
pub(crate) struct Completions {
    /// The shell to generate the script for
    shell: Shell,
}

impl Completions {
    pub(crate) fn run(&self, mut cli: clap::Command) -> Result<(), Failure> {
        // Generated in memory, because the generator panics when a pipe closes.
        let mut script = Vec::new();
        clap_complete::generate(self.shell, &mut cli, "manyhands", &mut script);
        Ok(io::stdout().write_all(&script)?)
    }
}

//! `manyhands key`: print the scientist's public key.

use clap::Args;
use manyhands_console::failure::Failure;

use crate::context::Context;
use crate::failure;

/// Print your public key, which a machine's owner lists to run your native jobs
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands key")]
pub(crate) struct Key {}

impl Key {
    pub(crate) fn run(self, context: &Context) -> Result<(), Failure> {
        let identity = context.profile()?.identity().map_err(failure::profile)?;
        context.terminal.line(&identity.public_key().to_string())
    }
}

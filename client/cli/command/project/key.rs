//! `manyhands project key`: create a project key.

use std::path::PathBuf;

use clap::Args;
use manyhands_console::failure::Failure;
use manyhands_proto::identity::Identity;

use crate::context::Context;

/// Create a project key unless the file exists, and print the public key
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands project key project.key")]
pub(crate) struct CreateKey {
    /// The key file, which will be readable only by you
    file: PathBuf,
}

impl CreateKey {
    pub(super) fn run(self, context: &Context) -> Result<(), Failure> {
        let identity = Identity::load_or_create(&self.file).map_err(Failure::failed)?;
        context.terminal.line(&identity.public_key().to_string())?;
        context.terminal.note(&format!(
            "anyone with the file {} can redirect the project's hosts to another coordinator: keep \
             it secret, and store a copy somewhere other than your servers",
            self.file.display()
        ));
        Ok(())
    }
}

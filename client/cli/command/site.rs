//! `manyhands site`: sign in to the project's website.

use clap::Args;
use manyhands_console::browser;
use manyhands_console::failure::Failure;

use crate::context::Context;
use crate::operator::GridArgs;

/// Sign in to the project's website, to manage jobs or the grid in a browser
#[derive(Debug, Args)]
#[command(
    after_help = "Example: manyhands site\n\nVolunteers sign in with `manyhands worker site`."
)]
pub(crate) struct Site {
    /// Print the link as JSON, and open no browser
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    grid: GridArgs,
}

impl Site {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let link = self.grid.session(context).await?.login().await?;
        if self.json {
            return context.terminal.json(&serde_json::json!({ "link": link }));
        }
        browser::sign_in(context.terminal, &link)
    }
}

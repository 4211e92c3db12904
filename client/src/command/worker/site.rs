//! `manyhands worker site`: the volunteer's page on the site of each project.

use clap::Args;
use manyhands_proto::site::is_link;
use manyhands_worker::control::{self, Request, Snapshot};

use super::Which;
use crate::browser;
use crate::context::Context;
use crate::failure::Failure;
use crate::terminal::plain;

/// Sign in at the project's site: your verified work, badges, team and certificate
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands worker site")]
pub(crate) struct Site {
    #[command(flatten)]
    which: Which,
}

impl Site {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let folder = self.which.folder(context)?;
        let snapshot = control::ask(&folder, Request::Snapshot).await?;
        let snapshot: Snapshot = serde_json::from_str(&snapshot).unwrap_or_default();
        let mut projects: Vec<usize> = snapshot.sites.iter().map(|site| site.number).collect();
        if projects.is_empty() {
            // Its answer says why.
            projects.push(0);
        }
        let mut ended = Ok(());
        for project in projects {
            match control::ask(&folder, Request::Site { project }).await? {
                link if is_link(&link) => browser::sign_in(context.terminal, &link)?,
                why => ended = Err(Failure::failed(plain(&why))),
            }
        }
        ended
    }
}

//! `manyhands invites`: list the invites that are still valid.

use std::collections::BTreeMap;

use clap::Args;
use manyhands::session::Session;
use manyhands_console::clock;
use manyhands_console::failure::Failure;
use manyhands_console::listing::{InviteRow, hex, role};
use manyhands_console::terminal::plain;
use manyhands_core::base::time::Timestamp;
use manyhands_proto::v1;

use crate::context::Context;
use crate::operator::GridArgs;

const PAGE_SIZE: u32 = 1_000;

/// Length of the id prefix that identifies an invite.
pub(super) const SHORT_ID_CHARS: usize = 8;

/// List the invites that are still valid
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands invites --data /var/lib/manyhands-coordinator")]
pub(crate) struct Invites {
    #[command(flatten)]
    grid: GridArgs,
    /// Print JSON
    #[arg(long)]
    json: bool,
}

impl Invites {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let session = self.grid.session(context).await?;
        let invites = valid(&session).await?;
        if self.json {
            let rows: Vec<InviteRow> = invites.into_iter().map(InviteRow::from).collect();
            return context.terminal.json(&rows);
        }
        let now = clock::now();
        let rows: Vec<Vec<String>> = invites.iter().map(|invite| row(invite, now)).collect();
        context
            .terminal
            .table(&["INVITE", "ROLE", "VOLUNTEER", "USES LEFT", "EXPIRES IN", "GROUP"], &rows)
    }
}

/// Returns the invites that are neither used up nor expired, sorted by expiry.
pub(super) async fn valid(session: &Session) -> Result<Vec<v1::Invited>, Failure> {
    let now = clock::now();
    let mut valid = BTreeMap::new();
    let mut after = bytes::Bytes::new();
    loop {
        let request = v1::InvitesRequest { after: after.clone(), limit: PAGE_SIZE };
        let page = session.admin().invites(request).await?.into_inner().invites;
        // Stop unless the ids increase, so that a faulty coordinator cannot cause an endless loop.
        let Some(last) = page.last().map(|last| last.id.clone()).filter(|last| *last > after)
        else {
            return Ok(valid.into_values().collect());
        };
        after = last;
        let is_usable = |it: &v1::Invited| it.uses_left > 0 && it.expires_at_ms > now.0;
        let page = page.into_iter().filter(is_usable);
        valid.extend(page.map(|invite| ((invite.expires_at_ms, invite.id.clone()), invite)));
    }
}

fn row(invite: &v1::Invited, now: Timestamp) -> Vec<String> {
    let expires_in = match invite.expires_at_ms {
        u64::MAX => "never".to_owned(),
        at => Timestamp(at).since(now).to_string(),
    };
    vec![
        hex(&invite.id).chars().take(SHORT_ID_CHARS).collect(),
        role(invite.role()).to_owned(),
        plain(&invite.volunteer),
        invite.uses_left.to_string(),
        expires_in,
        plain(&invite.group),
    ]
}

//! `manyhands invites`: who may still join.

use std::collections::BTreeMap;

use clap::Args;
use manyhands::session::Session;
use manyhands_core::base::time::Timestamp;
use manyhands_proto::v1;

use crate::clock;
use crate::context::Context;
use crate::failure::Failure;
use crate::listing::{InviteRow, hex, role};
use crate::operator::Grid;
use crate::terminal::plain;

/// Invites in one question.
const PAGE: u32 = 1_000;

/// So much of its id tells an invite from the others.
pub(super) const SHORT_ID_CHARS: usize = 8;

/// List the invites with which somebody can still join
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands invites --data /var/lib/manyhands")]
pub(crate) struct Invites {
    #[command(flatten)]
    grid: Grid,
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
        context.terminal.table(&["INVITE", "FOR", "VOLUNTEER", "USES LEFT", "VALID FOR"], &rows)
    }
}

/// All invites that admit somebody, the ones that expire first at the top.
pub(super) async fn valid(session: &Session) -> Result<Vec<v1::Invited>, Failure> {
    let now = clock::now();
    let mut valid = BTreeMap::new();
    let mut after = bytes::Bytes::new();
    loop {
        let request = v1::InvitesRequest { after: after.clone(), limit: PAGE };
        let page = session.admin().invites(request).await?.into_inner().invites;
        // Ids grow from page to page; anything else would never end.
        let Some(last) = page.last().map(|last| last.id.clone()).filter(|last| *last > after)
        else {
            return Ok(valid.into_values().collect());
        };
        after = last;
        let admits = |it: &v1::Invited| it.uses_left > 0 && it.expires_at_ms > now.0;
        let page = page.into_iter().filter(admits);
        valid.extend(page.map(|invite| ((invite.expires_at_ms, invite.id.clone()), invite)));
    }
}

fn row(invite: &v1::Invited, now: Timestamp) -> Vec<String> {
    let valid_for = match invite.expires_at_ms {
        u64::MAX => "ever".to_owned(),
        at => Timestamp(at).since(now).to_string(),
    };
    vec![
        hex(&invite.id).chars().take(SHORT_ID_CHARS).collect(),
        role(invite.role()).to_owned(),
        plain(&invite.volunteer),
        invite.uses_left.to_string(),
        valid_for,
    ]
}

//! `manyhands invite`: let somebody join.

use clap::{Args, ValueEnum};
use manyhands::quantity;
use manyhands_core::base::time::Span;
use manyhands_net::link::Endpoint;
use manyhands_proto::invite::Invite as Pasted;
use manyhands_proto::v1;

use crate::clock;
use crate::context::Context;
use crate::failure::Failure;
use crate::operator::{Grid, invite};

/// Make an invite for a volunteer or a scientist
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands invite --data manyhands-data --role worker --uses 20")]
pub(crate) struct Invite {
    #[command(flatten)]
    grid: Grid,
    /// Who the invite is for
    #[arg(long, value_enum, default_value = "worker")]
    role: Role,
    /// The volunteer to whom all workers belong that join with it [default: each has its own]
    #[arg(long, value_name = "NAME", default_value = "", hide_default_value = true)]
    volunteer: String,
    /// How many times it can be used
    #[arg(long, value_name = "N", default_value_t = 1)]
    uses: u32,
    /// How long it is valid
    #[arg(long, value_name = "SPAN", default_value = "7d", value_parser = quantity::span)]
    expires: Span,
}

/// Who an invite is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Role {
    /// Somebody who lends a machine
    Worker,
    /// Somebody who submits jobs
    Scientist,
}

impl Invite {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        if self.role == Role::Scientist && !self.volunteer.is_empty() {
            return Err(Failure::bad_input("--volunteer is for workers: scientists have none"));
        }
        let request = v1::InviteRequest {
            role: v1::Role::from(self.role).into(),
            volunteer: self.volunteer,
            uses_max: self.uses,
            expires_at_ms: clock::now().plus(self.expires).0,
        };
        let session = self.grid.session(context).await?;
        let invite = invite(&session, &self.grid.address(context)?, request).await?;
        context.terminal.line(&invite.to_string())?;
        if is_local(&invite) {
            context.terminal.note(
                "this invite works on this machine only: for others, set `public` in the coordinator's \
                 configuration to its address on the network",
            );
        }
        let how = match self.role {
            Role::Worker => "on their machine: manyhands worker --join INVITE",
            Role::Scientist => "on their machine: manyhands join INVITE",
        };
        context.terminal.note(how);
        Ok(())
    }
}

/// Whether only programs on this machine can follow the invite.
fn is_local(invite: &Pasted) -> bool {
    match invite.endpoint() {
        Endpoint::Plain(_) | Endpoint::Nearby(_) => true,
        Endpoint::Pinned { address, .. } => {
            address.socket_addr().is_some_and(|addr| addr.ip().is_loopback())
        }
    }
}

impl From<Role> for v1::Role {
    fn from(role: Role) -> Self {
        match role {
            Role::Worker => Self::Host,
            Role::Scientist => Self::Scientist,
        }
    }
}

//! `manyhands invite`: create an invite.

use clap::{Args, ValueEnum};
use manyhands::quantity;
use manyhands_console::clock;
use manyhands_console::failure::Failure;
use manyhands_core::base::time::Span;
use manyhands_core::internal::HostGroup;
use manyhands_net::internal::LanEndpoint;
use manyhands_net::link::Endpoint;
use manyhands_proto::invite::Invite as InviteUrl;
use manyhands_proto::v1;

use crate::context::Context;
use crate::operator::{GridArgs, invite};
use crate::plural::counted;

/// Create an invite for a volunteer or a scientist
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands invite --data /var/lib/manyhands-coordinator \
                        --role worker --uses 20")]
pub(crate) struct Invite {
    #[command(flatten)]
    grid: GridArgs,
    /// The role that the invite grants
    #[arg(long, value_enum, default_value = "worker")]
    role: Role,
    /// The volunteer who owns all workers that join with this invite [default: a separate volunteer
    /// for each worker]
    #[arg(long, value_name = "NAME", default_value = "", hide_default_value = true)]
    volunteer: String,
    /// The group that its workers join; `hosts = "NAME"` in a job file keeps a job on that group
    #[arg(long, value_name = "NAME")]
    group: Option<HostGroup>,
    /// How many times the invite can be used
    #[arg(long, value_name = "N", default_value_t = 1)]
    uses: u32,
    /// How long the invite is valid, or `never`
    #[arg(long, value_name = "DURATION", default_value = "7d", value_parser = expiry)]
    expires: Expiry,
}

#[derive(Clone, Copy, Debug)]
enum Expiry {
    After(Span),
    Never,
}

fn expiry(text: &str) -> Result<Expiry, String> {
    if text.trim().eq_ignore_ascii_case("never") {
        return Ok(Expiry::Never);
    }
    quantity::span(text).map(Expiry::After).map_err(|error| error.to_string())
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Role {
    /// A volunteer who contributes a machine
    Worker,
    /// A scientist who submits jobs
    Scientist,
}

impl Invite {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        if self.role == Role::Scientist && !self.volunteer.is_empty() {
            return Err(Failure::bad_input("--volunteer applies only to --role worker"));
        }
        if self.role == Role::Scientist && self.group.is_some() {
            return Err(Failure::bad_input("--group applies only to --role worker"));
        }
        let (expires_at_ms, expiry) = match self.expires {
            Expiry::After(span) => (clock::now().plus(span).0, format!("expires in {span}")),
            Expiry::Never => (0, "never expires".to_owned()),
        };
        let request = v1::InviteRequest {
            role: v1::Role::from(self.role).into(),
            volunteer: self.volunteer,
            group: self.group.map(|group| group.to_string()).unwrap_or_default(),
            uses_max: self.uses,
            expires_at_ms,
        };
        let session = self.grid.session(context).await?;
        let invite = invite(&session, &self.grid.address(context)?, request).await?;
        context.terminal.line(&invite.to_string())?;
        if is_local(&invite) {
            context.terminal.note(
                "this invite works only on this machine; for other machines, set `public` in the \
                 coordinator's settings file to its network address",
            );
        }
        let (member, usage) = match self.role {
            Role::Worker => ("machine", "the volunteer joins with: manyhands worker --join INVITE"),
            Role::Scientist => ("scientist", "the scientist joins with: manyhands join INVITE"),
        };
        let members = counted(self.uses, member);
        context.terminal.note(&format!(
            "this invite admits {members} and {expiry}; --uses and --expires set these limits"
        ));
        context.terminal.note(usage);
        Ok(())
    }
}

/// Whether the invite works only on this machine.
fn is_local(invite: &InviteUrl) -> bool {
    match invite.endpoint() {
        Endpoint::Plain(_) | LanEndpoint(_) => true,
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

//! `manyhands host`: administrative actions on hosts.

use clap::{Args, Subcommand};
use manyhands_console::failure::Failure;
use manyhands_core::internal::HostGroup;
use manyhands_proto::v1;

use crate::context::Context;
use crate::operator::GridArgs;
use crate::parse::parse_value;

/// Pardon or approve hosts, or change their group
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands host pardon 7 --reason 'memory replaced' \
                        --data /var/lib/manyhands-coordinator")]
pub(crate) struct Host {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    Pardon(Pardon),
    Approve(Approve),
    Group(Group),
}

/// Reinstate a suspended, revoked or removed host
///
/// The host starts again with the trust of a new host. It regains the credit for its results that
/// other volunteers confirm.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands host pardon 7 --reason 'memory replaced' \
                        --data /var/lib/manyhands-coordinator")]
struct Pardon {
    /// The host's number
    #[arg(value_parser = parse_value::<u64>)]
    host: u64,
    /// The reason, in one line; it is stored with the host and in the audit log
    #[arg(long, value_name = "TEXT")]
    reason: String,
    #[command(flatten)]
    grid: GridArgs,
}

/// Admit hosts that joined without an invite of their own
///
/// On a closed grid, a machine that joins with a volunteer's link or recovery code waits for this,
/// unless an invite has a use left for it.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands host approve 7 8 --data /var/lib/manyhands-coordinator")]
struct Approve {
    /// The hosts' numbers
    #[arg(required = true, value_parser = parse_value::<u64>)]
    hosts: Vec<u64>,
    #[command(flatten)]
    grid: GridArgs,
}

/// Move hosts to a group, or take them out of theirs
///
/// A host is in at most one group. It stops computing its old group's jobs at once.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands host group 7 8 --to lab \
                        --data /var/lib/manyhands-coordinator")]
struct Group {
    /// The hosts' numbers
    #[arg(required = true, value_parser = parse_value::<u64>)]
    hosts: Vec<u64>,
    /// The new group
    #[arg(long, value_name = "NAME", required_unless_present = "none")]
    to: Option<HostGroup>,
    /// Take the hosts out of their group
    #[arg(long, conflicts_with = "to")]
    none: bool,
    #[command(flatten)]
    grid: GridArgs,
}

impl Host {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        match self.action {
            Action::Pardon(pardon) => pardon.run(context).await,
            Action::Approve(approve) => approve.run(context).await,
            Action::Group(group) => group.run(context).await,
        }
    }
}

impl Pardon {
    async fn run(self, context: &Context) -> Result<(), Failure> {
        let Self { host, reason, grid } = self;
        let session = grid.session(context).await?;
        session.admin().pardon(v1::PardonRequest { host, reason }).await?;
        context.terminal.note(&format!("pardoned host {host}; it is now on probation"));
        Ok(())
    }
}

impl Approve {
    async fn run(self, context: &Context) -> Result<(), Failure> {
        let session = self.grid.session(context).await?;
        for host in self.hosts {
            session.admin().approve(v1::ApproveRequest { host }).await?;
            context.terminal.note(&format!("approved host {host}"));
        }
        Ok(())
    }
}

impl Group {
    async fn run(self, context: &Context) -> Result<(), Failure> {
        let session = self.grid.session(context).await?;
        let group = self.to.map(|group| group.to_string()).unwrap_or_default();
        for host in self.hosts {
            session.admin().set_group(v1::SetGroupRequest { host, group: group.clone() }).await?;
            context.terminal.note(&match self.none {
                true => format!("host {host} is now in no group"),
                false => format!("host {host} is now in the group `{group}`"),
            });
        }
        Ok(())
    }
}

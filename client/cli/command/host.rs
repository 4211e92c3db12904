//! `manyhands host`: administrative actions on one host.

use clap::{Args, Subcommand};
use manyhands_console::failure::Failure;
use manyhands_proto::v1;

use crate::context::Context;
use crate::operator::GridArgs;
use crate::parse::parse_value;

/// Reinstate a suspended or revoked host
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
}

/// Reinstate a suspended or revoked host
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

impl Host {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        match self.action {
            Action::Pardon(pardon) => pardon.run(context).await,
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

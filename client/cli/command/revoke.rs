//! `manyhands revoke`: revoke an invite, a scientist or a host.

use clap::{Args, Subcommand};
use manyhands_console::failure::Failure;
use manyhands_console::listing::hex;
use manyhands_console::terminal::plain;
use manyhands_proto::v1;
use manyhands_proto::v1::revoke_request::What;

use super::invites::{SHORT_ID_CHARS, valid};
use super::scientist::find;
use super::scientists::list;
use crate::context::Context;
use crate::operator::GridArgs;
use crate::parse::parse_value;

/// Revoke an invite, a scientist or a host
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands revoke host 7 --reason 'the machine was sold' \
                        --data /var/lib/manyhands-coordinator")]
pub(crate) struct Revoke {
    #[command(subcommand)]
    target: Target,
}

#[derive(Debug, Subcommand)]
enum Target {
    Invite(RevokeInvite),
    Scientist(RevokeScientist),
    Host(RevokeHost),
}

/// Revoke an invite, so that it can no longer be used
///
/// Hosts and scientists that have already joined with it are not affected.
#[derive(Debug, Args)]
#[command(
    after_help = "Example: manyhands revoke invite 4fc0a1b2 --data /var/lib/manyhands-coordinator"
)]
struct RevokeInvite {
    /// The invite's id or its prefix, as `manyhands invites` shows it
    id: String,
    #[command(flatten)]
    grid: GridArgs,
}

/// Revoke a scientist's right to submit jobs, and any administrative role
///
/// Their jobs continue; stop them with `manyhands cancel`. The scientist can rejoin with a new
/// invite.
#[derive(Debug, Args)]
#[command(
    after_help = "Example: manyhands revoke scientist ada --data /var/lib/manyhands-coordinator"
)]
struct RevokeScientist {
    /// The scientist's name, key or key prefix
    #[arg(value_name = "NAME-OR-KEY")]
    scientist: String,
    #[command(flatten)]
    grid: GridArgs,
}

/// Revoke a host, so that it receives no more work and can read nothing
///
/// Its past results still count. `manyhands host pardon` reinstates it. Machines that joined as
/// copies of its data folder stop too, until `manyhands host approve` admits them.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands revoke host 7 --reason 'the machine was sold' \
                        --data /var/lib/manyhands-coordinator")]
struct RevokeHost {
    /// The host's number
    #[arg(value_parser = parse_value::<u64>)]
    host: u64,
    /// The reason, in one line; it is logged and shown to the host's owner
    #[arg(long, value_name = "TEXT")]
    reason: String,
    #[command(flatten)]
    grid: GridArgs,
}

impl Revoke {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let (grid, confirmation) = match &self.target {
            Target::Invite(it) => (&it.grid, "revoked the invite".to_owned()),
            Target::Scientist(it) => {
                let name = plain(&it.scientist);
                (&it.grid, format!("revoked scientist {name}; their open jobs continue"))
            }
            Target::Host(it) => (&it.grid, format!("revoked host {}", it.host)),
        };
        let session = grid.session(context).await?;
        let (target, reason) = match self.target {
            Target::Invite(it) => (What::Invite(find_id(valid(&session).await?, &it.id)?), None),
            Target::Scientist(it) => {
                (What::Scientist(find(list(&session).await?, &it.scientist)?.key), None)
            }
            Target::Host(it) => (What::Host(it.host), Some(it.reason)),
        };
        let reason = reason.unwrap_or_default();
        session.admin().revoke(v1::RevokeRequest { what: Some(target), reason }).await?;
        context.terminal.note(&confirmation);
        Ok(())
    }
}

/// Returns the id of the only invite that has this prefix.
fn find_id(invites: Vec<v1::Invited>, id: &str) -> Result<bytes::Bytes, Failure> {
    let prefix = id.to_ascii_lowercase();
    let mut matches = invites.into_iter().filter(|invite| hex(&invite.id).starts_with(&prefix));
    match (matches.next(), matches.next()) {
        (Some(invite), None) if prefix.len() >= SHORT_ID_CHARS => Ok(invite.id),
        (Some(_), Some(_)) => {
            Err(Failure::bad_input(format!("several invite ids start with `{}`", plain(id)))
                .hint("use a longer prefix; `manyhands invites --json` shows the full ids"))
        }
        _ => Err(Failure::bad_input(format!("no valid invite has the id `{}`", plain(id)))
            .hint("`manyhands invites` lists them")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invite_is_found_by_id_prefix() {
        let invite =
            |last| v1::Invited { id: vec![0xab, 1, 2, 3, last].into(), ..Default::default() };
        let find =
            |id| find_id(vec![invite(4), invite(5)], id).map_err(|failure| format!("{failure:?}"));
        assert_eq!(find("AB01020304").unwrap(), invite(4).id);
        assert!(find("ab010203").unwrap_err().contains("several"));
        assert!(find("ab").unwrap_err().contains("several"));
        assert!(find("cd010203").unwrap_err().contains("no valid invite"));
        assert!(find_id(vec![invite(4)], "ab").is_err(), "the prefix is too short");
    }
}

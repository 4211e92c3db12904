//! Connects to a coordinator for administrative commands. With `--data`, the command authenticates
//! with the coordinator's own key from the data folder. Otherwise, it uses the key in the user's
//! profile, which needs an administrative role.

use std::fs::{self, File};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use clap::Args;
use manyhands::session::Session;
use manyhands_console::failure::Failure;
use manyhands_net::internal::LanEndpoint;
use manyhands_net::link::Endpoint;
use manyhands_os::advice;
use manyhands_proto::identity::Identity;
use manyhands_proto::invite::{Invite, Token};
use manyhands_proto::v1;

use crate::context::Context;
use crate::failure;

/// The file with the coordinator's key.
const KEY_FILE: &str = "coordinator.key";
/// The file in which a coordinator records its address.
const ADDRESS_FILE: &str = "address";
/// The file that a running coordinator keeps locked.
const LOCK_FILE: &str = "lock";

/// The option that selects the coordinator for an administrative command.
#[derive(Debug, Default, PartialEq, Eq, Args)]
pub(crate) struct GridArgs {
    /// The data folder of a coordinator on this machine [default: the coordinator that you joined]
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
}

impl GridArgs {
    /// Connects with the coordinator's own key or with the user's.
    pub(crate) async fn session(&self, context: &Context) -> Result<Session, Failure> {
        match &self.data {
            Some(data) => session(data).await,
            None => Ok(context.session().await?.0),
        }
    }

    /// The coordinator's address and public key.
    pub(crate) fn address(&self, context: &Context) -> Result<Invite, Failure> {
        match &self.data {
            Some(data) => address(data),
            None => context.profile()?.coordinator().map_err(failure::profile),
        }
    }
}

/// Reads the address and public key of the coordinator that is running on `data`.
pub(crate) fn address(data: &Path) -> Result<Invite, Failure> {
    let path = data.join(ADDRESS_FILE);
    let text = fs::read_to_string(&path).map_err(|error| {
        let message = match error.kind() {
            ErrorKind::NotFound if data.is_dir() => {
                format!("{}: no coordinator has used this folder", data.display())
            }
            ErrorKind::NotFound => format!("{}: {}", data.display(), advice::file(&error)),
            ErrorKind::NotADirectory => {
                format!("{}: this is a file, not a folder", data.display())
            }
            _ => format!("{}: {}", path.display(), advice::file(&error)),
        };
        Failure::bad_input(message)
            .hint("--data must be the data folder of a coordinator that is running on this machine")
    })?;
    if is_stopped(data) {
        // A copied folder has the original's address and key, and must not control the original.
        let message = format!("no coordinator is running on the data folder {}", data.display());
        let hint = "start `manyhands coordinator` on that folder, with the same options as before";
        return Err(Failure::bad_input(message).hint(hint));
    }
    text.trim().parse().map_err(|error| Failure::failed(format!("{}: {error}", path.display())))
}

/// Connects to the coordinator that is running on `data`, with its own key.
pub(crate) async fn session(data: &Path) -> Result<Session, Failure> {
    let invite = address(data)?;
    let key = data.join(KEY_FILE);
    if !key.is_file() {
        // `load_or_create` would generate a new key, which the coordinator would reject.
        return Err(Failure::bad_input(format!("{}: not found", key.display()))
            .hint("restore the coordinator's key file from a backup of its data folder"));
    }
    let identity = Identity::load_or_create(&key).map_err(Failure::failed)?;
    Ok(Session::open(invite.endpoint(), &identity).await?)
}

/// Whether the lock file proves that no coordinator is running on the folder.
fn is_stopped(data: &Path) -> bool {
    File::open(data.join(LOCK_FILE)).is_ok_and(|lock| lock.try_lock_shared().is_ok())
}

/// Requests an invite from the coordinator at `address`.
pub(crate) async fn invite(
    session: &Session,
    address: &Invite,
    request: v1::InviteRequest,
) -> Result<Invite, Failure> {
    // An older coordinator would create the invite without its group.
    if !request.group.is_empty()
        && let Err(status) = session.confidentiality().defaults(v1::DefaultsRequest {}).await
        && status.code() == tonic::Code::Unimplemented
    {
        let failure = Failure::failed("the coordinator is too old for groups");
        return Err(failure.hint("update it first"));
    }
    let reply = session.admin().invite(request).await?.into_inner();
    let token: Token = reply.token.parse().map_err(failure::invalid_response)?;
    match address.endpoint() {
        Endpoint::Pinned { address, key } => Ok(Invite::new(address.clone(), *key, Some(token))),
        // A coordinator always records a concrete address, so this is the plain-text case.
        Endpoint::Plain(_) | LanEndpoint(_) => {
            Err(Failure::failed("a coordinator without TLS cannot issue invites")
                .hint("start it with TLS, or let anyone enrol with `open_enrolment = true`"))
        }
    }
}

//! The operator's way in: whoever can read a coordinator's data folder speaks with its own key, and others who help to run the
//! grid with theirs.

use std::fs::{self, File, TryLockError};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use clap::Args;
use manyhands::session::Session;
use manyhands_net::link::Endpoint;
use manyhands_os::advice;
use manyhands_proto::identity::Identity;
use manyhands_proto::invite::{Invite, InviteError, Token};
use manyhands_proto::v1;

use crate::context::Context;
use crate::failure::Failure;

/// The file with the coordinator's key.
const KEY_FILE: &str = "coordinator.key";
/// The file in which a coordinator leaves word of where it listens.
const ADDRESS_FILE: &str = "address";
/// The file that it holds while it runs.
const LOCK_FILE: &str = "lock";

/// Which coordinator a command of the operator's is for.
#[derive(Debug, Args)]
pub(crate) struct Grid {
    /// The data folder of a coordinator on this machine [default: the coordinator that you joined]
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
}

impl Grid {
    /// A link to it, as its own key or as the caller's.
    pub(crate) async fn session(&self, context: &Context) -> Result<Session, Failure> {
        match &self.data {
            Some(data) => session(data).await,
            None => Ok(context.session().await?.0),
        }
    }

    /// Where it listens, and with which key.
    pub(crate) fn address(&self, context: &Context) -> Result<Invite, Failure> {
        match &self.data {
            Some(data) => address(data),
            None => Ok(context.profile()?.coordinator()?),
        }
    }
}

/// Where the coordinator that uses `data` listens, and with which key.
pub(crate) fn address(data: &Path) -> Result<Invite, Failure> {
    let path = data.join(ADDRESS_FILE);
    let text = fs::read_to_string(&path).map_err(|error| {
        let said = match error.kind() {
            ErrorKind::NotFound if data.is_dir() => {
                format!("{}: no coordinator has run on this folder", data.display())
            }
            ErrorKind::NotFound => format!("{}: {}", data.display(), advice::file(&error)),
            ErrorKind::NotADirectory => {
                format!("{}: this is a file, not a folder", data.display())
            }
            _ => format!("{}: {}", path.display(), advice::file(&error)),
        };
        Failure::bad_input(said)
            .hint("--data names the data folder of a coordinator that runs on this machine")
    })?;
    if is_left(data) {
        // A copy says where the coordinator of the original listens, and has its key.
        let left = format!("no coordinator runs on the data folder {}", data.display());
        let start = format!("start it: manyhands coordinator --data {}", data.display());
        return Err(Failure::bad_input(left).hint(start));
    }
    text.trim().parse().map_err(|error| Failure::failed(format!("{}: {error}", path.display())))
}

/// A link to the coordinator that uses `data`, as its own key.
pub(crate) async fn session(data: &Path) -> Result<Session, Failure> {
    let invite = address(data)?;
    let key = data.join(KEY_FILE);
    if !key.is_file() {
        // Loading would create one, which no coordinator knows.
        return Err(Failure::bad_input(format!("{}: not found", key.display()))
            .hint("put the coordinator's key file back from a copy of its data folder"));
    }
    let identity =
        Identity::load_or_create(&key).map_err(|error| Failure::failed(error.to_string()))?;
    Ok(Session::open(invite.endpoint(), &identity).await?)
}

/// Whether it is sure that no coordinator runs on the folder.
fn is_left(data: &Path) -> bool {
    let Ok(lock) = File::open(data.join(LOCK_FILE)) else { return false };
    match lock.try_lock_shared() {
        Ok(()) => true,
        Err(TryLockError::WouldBlock | TryLockError::Error(_)) => false,
    }
}

/// Asks the coordinator at `address` for an invite.
pub(crate) async fn invite(
    session: &Session,
    address: &Invite,
    request: v1::InviteRequest,
) -> Result<Invite, Failure> {
    let reply = session.admin().invite(request).await?.into_inner();
    let token: Token = reply.token.parse().map_err(|error: InviteError| {
        Failure::failed(format!("the coordinator's answer: {error}"))
    })?;
    match address.endpoint() {
        Endpoint::Pinned { address, key } => Ok(Invite::new(address.clone(), *key, Some(token))),
        // A coordinator writes down where it listens.
        Endpoint::Plain(_) | Endpoint::Nearby(_) => {
            Err(Failure::failed("a plain-text coordinator has no invites")
                .hint("start it with TLS, or let anyone enrol with `open_enrolment = true`"))
        }
    }
}

//! Requests a copy or the erasure of the data that a coordinator stores about this host.

use std::time::Duration;

use manyhands_net::link::{Channel, LinkError};
use manyhands_proto::identity::PublicKey;
use manyhands_proto::invite::Invite;
use manyhands_proto::v1::work_client::WorkClient;
use manyhands_proto::{site, v1};
use tokio::time::timeout;
use tonic::{Code, Response, Status};

use super::{DataError, HostIdentity};
use crate::data_folder::coordinator_name;
use crate::link::Finder;
use crate::peers::Peers;
use crate::project_folders::lists_coordinator;

/// The time limit for finding the coordinator and receiving its response.
pub const REQUEST_TIMEOUT: Duration = Duration::from_secs(15);

/// Enough for a few names and addresses.
const RESPONSE_BYTES_MAX: usize = 64 * 1024;

/// Ways to find the coordinator, in addition to the record in the data folder.
#[derive(Clone, Debug, Default)]
pub struct CoordinatorLookup {
    /// Invites, which are used only for their addresses. Some may belong to other projects.
    pub invites: Vec<Invite>,
    /// Whether to search the local network as a last resort.
    pub lan: bool,
}

/// Why a request to the coordinator failed.
#[derive(Debug, thiserror::Error)]
pub enum RemoteError {
    /// The host has not joined any coordinator.
    #[error("this host has never joined a project")]
    NeverJoined,
    /// The coordinator is on loopback and has no key, so it cannot be found without an invite.
    #[error("the coordinator's address is unknown: pass its invite with --join")]
    Nowhere,
    /// Connecting failed.
    #[error(transparent)]
    Link(#[from] LinkError),
    /// The request timed out.
    #[error("the coordinator did not respond within {REQUEST_TIMEOUT:?}")]
    Late,
    /// The coordinator stores no data about this host.
    #[error("the coordinator has no data about this host: {0}")]
    NothingKept(String),
    /// The coordinator refused the request or does not support it.
    #[error("the coordinator refused the request: {0}")]
    Refused(String),
    /// The folder's key cannot be read.
    #[error(transparent)]
    Folder(#[from] Box<DataError>),
}

impl RemoteError {
    /// Whether this error means that no coordinator stores data about this host.
    #[must_use]
    pub fn is_no_data(&self) -> bool {
        matches!(self, Self::NeverJoined | Self::NothingKept(_))
    }
}

impl HostIdentity {
    /// Fetches the data that the coordinator stores about this host (the `Kept` RPC).
    ///
    /// # Errors
    /// [`RemoteError`], within [`REQUEST_TIMEOUT`].
    pub async fn export_remote_data(
        &self,
        lookup: &CoordinatorLookup,
    ) -> Result<v1::KeptReply, RemoteError> {
        self.call(lookup, |mut work| async move { work.kept(v1::KeptRequest {}).await }).await
    }

    /// Makes the coordinator erase this host's data (the `Forget` RPC). Call it while the
    /// [`Folder`](super::Folder) is open, so that no worker sends new data meanwhile.
    ///
    /// # Errors
    /// [`RemoteError`], within [`REQUEST_TIMEOUT`]. After [`RemoteError::Late`], the data may still
    /// have been erased.
    pub async fn erase_remote_data(
        &self,
        lookup: &CoordinatorLookup,
    ) -> Result<v1::ForgetReply, RemoteError> {
        self.call(lookup, |mut work| async move { work.forget(v1::ForgetRequest {}).await }).await
    }

    /// Requests a link that signs a browser in at the project's site.
    ///
    /// # Errors
    /// [`RemoteError`], within [`REQUEST_TIMEOUT`].
    pub async fn login_link(&self, lookup: &CoordinatorLookup) -> Result<String, RemoteError> {
        let request = async { Ok(site::login(self.connect(lookup).await?).await?) };
        timeout(REQUEST_TIMEOUT, request).await.unwrap_or(Err(RemoteError::Late))
    }

    async fn call<Reply, Call>(
        &self,
        lookup: &CoordinatorLookup,
        send: impl FnOnce(WorkClient<Channel>) -> Call,
    ) -> Result<Reply, RemoteError>
    where
        Call: Future<Output = Result<Response<Reply>, Status>>,
    {
        let request = async {
            let work = WorkClient::new(self.connect(lookup).await?);
            let work = work.max_decoding_message_size(RESPONSE_BYTES_MAX);
            send(work).await.map(Response::into_inner).map_err(RemoteError::from)
        };
        timeout(REQUEST_TIMEOUT, request).await.unwrap_or(Err(RemoteError::Late)) // timed out
    }

    /// Connects to the coordinator with this host's key.
    async fn connect(&self, lookup: &CoordinatorLookup) -> Result<Channel, RemoteError> {
        let identity = self.identity().map_err(|error| Box::new(error.into()))?;
        let identity = identity.ok_or(RemoteError::NeverJoined)?;
        let invite = self.select_invite(&lookup.invites)?;

        let mut finder =
            Finder::new(&invite, self.project.coordinators(), lookup.lan, Peers::default());
        Ok(finder.connect(&identity).await?.channel)
    }

    /// An invite for the coordinator that the host joined, preferably one of `invites`.
    fn select_invite(&self, invites: &[Invite]) -> Result<Invite, RemoteError> {
        let Some((coordinator, _host)) = &self.enrolment else {
            // The host may have joined without recording it.
            let is_same = |one: &Invite, other| coordinator_name(one) == coordinator_name(other);
            return match invites {
                [first, others @ ..] if others.iter().all(|it| is_same(first, it)) => {
                    Ok(first.clone())
                }
                _ => Err(RemoteError::NeverJoined),
            };
        };
        let matches_enrolment = |invite: &&Invite| {
            coordinator_name(invite) == *coordinator || lists_coordinator(&self.project, invite)
        };
        if let Some(invite) = invites.iter().find(matches_enrolment) {
            return Ok(invite.clone());
        }
        let key: PublicKey = coordinator.parse().map_err(|_no_key| RemoteError::Nowhere)?;
        Ok(Invite::nearby(key, None))
    }
}

impl From<Status> for RemoteError {
    fn from(status: Status) -> Self {
        let message = status.message().to_owned();
        match status.code() {
            Code::NotFound => Self::NothingKept(message),
            _ => Self::Refused(message),
        }
    }
}

#[cfg(test)]
mod tests {
    use manyhands_proto::identity::Identity;

    use super::*;
    use crate::data_folder::{DataFolder, ProjectFolder};

    const OTHER: &str =
        "manyhands://192.0.2.1:1/#25njqamcweflpvkl73j4szahhihoc4xt3ktcgjnpaingr5yhkena";

    /// Other coordinators must not learn this host's key.
    #[test]
    fn only_the_joined_coordinator_is_contacted() {
        let dir = tempfile::tempdir().unwrap();
        let data_folder = DataFolder::open(&dir.path().join("worker")).unwrap();
        let project = ProjectFolder::first(data_folder.root());
        Identity::load_or_create(&project.key()).unwrap();
        let other: Invite = OTHER.parse().unwrap();
        let coordinator = Identity::from_seed(&[4; 32]).public_key();
        let expected = Invite::nearby(coordinator, None);
        let name = coordinator.to_string();

        let select = |coordinator: Option<&str>, invites: Option<&Invite>| {
            let enrolment = coordinator.map(|key| (key.to_owned(), 7));
            let host = HostIdentity { key: None, enrolment, project: project.clone() };
            host.select_invite(invites.map(std::slice::from_ref).unwrap_or_default())
        };
        assert_eq!(select(Some(&name), Some(&other)).unwrap(), expected);
        assert_eq!(select(Some(&name), None).unwrap(), expected);
        assert_eq!(select(None, Some(&other)).unwrap(), other);
        assert!(matches!(select(None, None), Err(RemoteError::NeverJoined)));
        let plain: Invite = "manyhands+plain://127.0.0.1:9/".parse().unwrap();
        assert_eq!(select(Some("on this machine"), Some(&plain)).unwrap(), plain);
        assert!(matches!(select(Some("on this machine"), Some(&other)), Err(RemoteError::Nowhere)));
    }
}

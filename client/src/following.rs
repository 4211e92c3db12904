//! Connects to the profile's coordinator, even if it has moved. A *record* is a list of the
//! coordinators' addresses and keys, signed with the project's key. The profile stores the newest.

use std::net::SocketAddr;
use std::time::Duration;

use manyhands_core::base::key::Key;
use manyhands_core::base::time::Timestamp;
use manyhands_core::peer::{CoordinatorLocator, DialTarget, Reach};
use manyhands_net::internal::{DiscoveryTimedOut, LanEndpoint};
use manyhands_net::link::{self, Endpoint, Link, LinkError};
use manyhands_net::mdns::{Found as Announcement, Search};
use manyhands_proto::identity::{Identity, PublicKey};
use manyhands_proto::invite::Invite;
use manyhands_proto::{peer, v1};
use thiserror::Error;
use tokio::time::timeout;

use crate::profile::{Profile, ProfileError};
use crate::session::Session;

/// How long to search the local network after all known addresses have failed.
const MDNS_TIMEOUT: Duration = Duration::from_secs(3);

/// How long to wait for the coordinator's record.
const RECORD_TIMEOUT: Duration = Duration::from_secs(2);

/// A connection to the coordinator.
#[derive(Debug)]
pub struct Connection {
    /// The authenticated session.
    pub session: Session,
    /// The coordinator's new address, if it has changed since the last connection.
    pub moved_to: Option<String>,
}

/// The former name of [`Connection`].
pub use self::Connection as Found;

/// An error while connecting to the coordinator.
#[derive(Debug, Error)]
pub enum FollowError {
    /// The profile cannot be read or written.
    #[error(transparent)]
    Profile(#[from] ProfileError),
    /// The coordinator is unreachable at every known address.
    #[error(transparent)]
    Link(#[from] LinkError),
}

/// Connects to the profile's coordinator. Tries its last address, then the addresses in the newest
/// record, then mDNS if it was on the local network. The handshake checks the key in every case.
/// Saves the address that worked, and the newest record, in the profile.
///
/// # Errors
/// If the profile is unusable, or no address works.
pub async fn open(
    profile: &Profile,
    identity: &Identity,
    now: Timestamp,
) -> Result<Connection, FollowError> {
    let invite = profile.coordinator()?;
    let Some(mut locator) = locator_for(&invite) else {
        let session = Session::open(invite.endpoint(), identity).await?;
        return Ok(Connection { session, moved_to: None });
    };
    if let Some(record) = profile.record() {
        locator.restore(record);
    }
    let mut link = link::connect_first(locator.dial_targets(), identity).await;
    if !matches!(link, Some(Ok(_))) && is_local(invite.endpoint()) {
        let announced = search_lan(&locator).await;
        link = link::connect_first(announced, identity).await.filter(Result::is_ok).or(link);
    }
    let Link { channel, place: target, endpoint } = link.unwrap_or(Err(DiscoveryTimedOut))?;
    let session = Session::over(channel);
    refresh_record(profile, &session, &mut locator, &target.key, now).await?;
    let mut moved_to = None;
    if let (Endpoint::Pinned { .. }, Endpoint::Pinned { address, key }) =
        (invite.endpoint(), &endpoint)
        && *invite.endpoint() != endpoint
    {
        profile.save_coordinator(&Invite::new(address.clone(), *key, None))?;
        moved_to = Some(target.address);
    }
    Ok(Connection { session, moved_to })
}

/// Saves the invite's coordinator in the profile, and replaces any earlier coordinator's record.
/// `session` must be connected to the new coordinator.
///
/// # Errors
/// If the profile cannot be written.
pub async fn join(
    profile: &Profile,
    session: &Session,
    invite: &Invite,
    now: Timestamp,
) -> Result<(), ProfileError> {
    profile.save_coordinator(invite)?;
    profile.forget_record()?;
    let Some(key) = invite.endpoint().key() else { return Ok(()) };
    let Some(mut locator) = locator_for(invite) else { return Ok(()) };
    refresh_record(profile, session, &mut locator, &Key(*key.as_bytes()), now).await
}

/// The name in earlier releases.
pub use self::join as begin;

/// The address and key in an invite. `None` for a coordinator without a key, which cannot move.
fn locator_for(invite: &Invite) -> Option<CoordinatorLocator> {
    match invite.endpoint() {
        Endpoint::Pinned { address, key } => {
            let target = DialTarget { key: Key(*key.as_bytes()), address: address.to_string() };
            Some(CoordinatorLocator::new(target))
        }
        LanEndpoint(key) => Some(CoordinatorLocator::of(Key(*key.as_bytes()))),
        Endpoint::Plain(_) => None,
    }
}

/// Whether the address is on the local network. Loopback counts too.
fn is_local(endpoint: &Endpoint) -> bool {
    match endpoint {
        Endpoint::Pinned { address, .. } => {
            address.socket_addr().is_some_and(|at| Reach::of_link(at.ip()) <= Reach::PRIVATE)
        }
        LanEndpoint(_) => true,
        Endpoint::Plain(_) => false,
    }
}

/// Returns the addresses of the first known coordinator that announces itself by mDNS.
async fn search_lan(locator: &CoordinatorLocator) -> Vec<DialTarget> {
    let keys = locator.keys();
    let public_keys = keys.iter().filter_map(|key| PublicKey::from_bytes(key.as_bytes()).ok());
    let Ok(search) = Search::new() else { return Vec::new() };
    let announcement = search.coordinator(public_keys.collect(), MDNS_TIMEOUT).await;
    let target = |key: PublicKey, address: SocketAddr| DialTarget {
        key: Key(*key.as_bytes()),
        address: address.to_string(),
    };
    announcement.map_or_else(Vec::new, |Announcement { key, addresses, .. }| {
        addresses.into_iter().map(|address| target(key, address)).collect()
    })
}

/// Requests the record from the coordinator, which has authenticated as `sender`, and saves it if
/// it is valid and newer. A missing response is not an error.
async fn refresh_record(
    profile: &Profile,
    session: &Session,
    locator: &mut CoordinatorLocator,
    sender: &Key,
    now: Timestamp,
) -> Result<(), ProfileError> {
    let request = v1::CoordinatorsRequest { project: Vec::new().into(), seq: 0 };
    // The `Whereabouts` service returns the signed list of coordinator addresses.
    let response = timeout(RECORD_TIMEOUT, session.whereabouts().coordinators(request)).await;
    let record = match response {
        Ok(Ok(response)) => response.into_inner().record,
        Ok(Err(_)) | Err(_) => None,
    };
    let verified = record.and_then(|record| peer::open_coordinators(record).ok());
    let Some(record) = verified else { return Ok(()) };
    match locator.insert_record(record.clone(), sender, now) {
        Ok(true) => profile.save_record(&record),
        Ok(false) | Err(_) => Ok(()),
    }
}

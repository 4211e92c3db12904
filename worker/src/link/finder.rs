//! Finds the coordinator: at its last address, at the addresses in the invite and in the
//! *coordinator record* (the project's signed list of coordinators), and finally on the local
//! network.
//!
//! During an outage it searches for new addresses: in the record's file, which the machine's owner
//! may have replaced, on the local network, and by asking peers. [`CoordinatorLocator`]
//! makes the decisions; this module dials, and stores the newest record.

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use manyhands_core::base::key::Key;
use manyhands_core::peer::{
    ASKED_MAX, CoordinatorLocator, CoordinatorsError, DialTarget, SignedCoordinators,
};
use manyhands_core::worker::search_schedule::SearchSchedule;
use manyhands_net::internal::{DiscoveryTimedOut, LanEndpoint};
use manyhands_net::link::{self, Channel, Endpoint, Link, LinkError};
use manyhands_os::advice;
use manyhands_proto::document::coordinators::{CoordinatorsFileError, read_file, write_file};
use manyhands_proto::identity::Identity;
use manyhands_proto::invite::Invite;
use manyhands_proto::peer::{self, RecordError};
use manyhands_proto::v1;
use rand_core::Rng;
use tokio::time::{Instant, sleep, timeout_at};

use super::lan::LanSearch;
use crate::peers::Peers;
use crate::{cache, clock};

/// How long one connection attempt searches the local network. A coordinator that is present
/// usually responds immediately.
const LAN_SEARCH_TIMEOUT: Duration = Duration::from_secs(3);

/// The limit on announced addresses dialled per search, since anyone on the network can announce
/// them.
const ANNOUNCED_MAX: usize = 8;

#[derive(Debug)]
pub(crate) struct Finder {
    route: Route,
    /// The file with the newest coordinator record.
    path: PathBuf,
    lan: LanSearch,
    /// Unverified addresses that were announced on the local network.
    announced: Vec<DialTarget>,
    /// Queried for newer records, and notified of them.
    peers: Peers,
}

#[derive(Debug)]
enum Route {
    /// A coordinator on loopback, which has no key and does not move.
    Plain(Endpoint),
    /// A coordinator that is identified by its key.
    Keyed(Box<CoordinatorLocator>),
}

/// A connection to a coordinator.
#[derive(Debug)]
pub(crate) struct Connected {
    pub(crate) channel: Channel,
    /// The authenticated key and its address; `None` for a coordinator without a key.
    pub(super) target: Option<DialTarget>,
    /// The address that was dialled.
    pub(super) endpoint: Endpoint,
}

/// Why a coordinator record was not accepted.
#[derive(Debug, thiserror::Error)]
enum RecordRejected {
    #[error(transparent)]
    Record(#[from] RecordError),
    #[error(transparent)]
    Refused(#[from] CoordinatorsError),
    #[error("cannot save the list of coordinator addresses: {}", advice::describe(.0))]
    Store(#[from] io::Error),
}

impl Finder {
    /// Starts from the invite, and from the record at `path` if there is one.
    pub(crate) fn new(invite: &Invite, path: PathBuf, lan: bool, peers: Peers) -> Self {
        let keyed = |mut locator: CoordinatorLocator| {
            if let Some(record) = read_coordinators(&path) {
                locator.restore(record);
            }
            Route::Keyed(Box::new(locator))
        };
        let route = match invite.endpoint() {
            Endpoint::Pinned { address, key } => {
                let target = DialTarget { key: Key(*key.as_bytes()), address: address.to_string() };
                keyed(CoordinatorLocator::new(target))
            }
            LanEndpoint(key) => keyed(CoordinatorLocator::of(Key(*key.as_bytes()))),
            plain @ Endpoint::Plain(_) => Route::Plain(plain.clone()),
        };
        Self { route, path, lan: LanSearch::new(lan), announced: Vec::new(), peers }
    }

    /// Dials the known addresses in turn until one authenticates as the coordinator. If none does,
    /// returns the first address's error.
    pub(crate) async fn connect(&mut self, identity: &Identity) -> Result<Connected, LinkError> {
        let locator = match &mut self.route {
            Route::Plain(endpoint) => {
                let channel = link::connect(endpoint, identity).await?;
                return Ok(Connected { channel, target: None, endpoint: endpoint.clone() });
            }
            Route::Keyed(locator) => locator,
        };
        let mut announced = std::mem::take(&mut self.announced);
        announced.retain(|target| locator.is_coordinator(&target.key));
        let mut result = dial_announced(announced, identity).await;
        if result.is_none() {
            result = link::connect_first(locator.dial_targets(), identity).await;
        }
        let deadline = Instant::now() + LAN_SEARCH_TIMEOUT;
        let mut remaining = ANNOUNCED_MAX;
        let keys = locator.keys();
        while !matches!(result, Some(Ok(_)))
            && remaining > 0
            && let Ok(Some(mut announced)) = timeout_at(deadline, self.lan.next(&keys)).await
        {
            announced.truncate(remaining);
            remaining -= announced.len();
            result = dial_announced(announced, identity).await.or(result);
        }
        let result = result.unwrap_or(Err(DiscoveryTimedOut));
        let Link { channel, place: target, endpoint } = result?;
        // Try this address first next time.
        locator.mark_connected(target.clone());
        self.lan.stop();
        Ok(Connected { channel, target: Some(target), endpoint })
    }

    /// Returns once a new address is found and the schedule allows dialling it. Drop the future
    /// when the backoff ends.
    pub(super) async fn search(&mut self, schedule: &mut SearchSchedule, rng: &mut impl Rng) {
        loop {
            let Route::Keyed(locator) = &self.route else {
                return std::future::pending().await;
            };
            let keys = locator.keys();
            let now = clock::now();
            let due = schedule.next_at(now, rng);
            let is_new = tokio::select! {
                Some(targets) = self.lan.next(&keys) => {
                    self.announced = targets;
                    true
                }
                () = sleep(clock::duration(due.since(now))) => {
                    let is_new = self.reread().await || self.query_peers(rng).await;
                    schedule.record_search(clock::now(), rng);
                    is_new
                }
            };
            // The schedule limits how often a new address may end the backoff early.
            if is_new && schedule.accept_hint(clock::now()) {
                return;
            }
        }
    }

    /// Rereads the record's file, and returns whether it holds a newer record.
    async fn reread(&mut self) -> bool {
        let path = self.path.clone();
        let Some(record) = cache::blocking(move || read_coordinators(&path)).await else {
            return false;
        };
        let Route::Keyed(locator) = &mut self.route else { return false };
        let result = locator.reread(record.clone(), clock::now());
        match &result {
            Ok(true) => self.peers.set_coordinators(&record),
            Ok(false) => {}
            Err(error) => tracing::debug!(%error, "cannot use the saved coordinator addresses"),
        }
        matches!(result, Ok(true))
    }

    /// Queries a few peers, and returns whether one had a newer record.
    async fn query_peers(&mut self, rng: &mut impl Rng) -> bool {
        let mut queried = BTreeSet::new();
        for _ in 0..ASKED_MAX {
            let Route::Keyed(locator) = &self.route else { return false };
            let (project, seq) = locator.record_query();
            let response = self.peers.query_coordinators(project, seq, &mut queried, rng).await;
            let Some((sender, record)) = response else { continue };
            match self.accept_record(record, &sender).await {
                Ok(true) => return true,
                Ok(false) => {}
                Err(error) => tracing::debug!(%error, "ignoring a peer's coordinator addresses"),
            }
        }
        false
    }

    /// Handles a record that the coordinator at `target` sent.
    pub(super) async fn on_record(&mut self, record: v1::CoordinatorRecord, target: &DialTarget) {
        let result = match peer::open_coordinators(record) {
            Ok(record) => self.accept_record(record, &target.key).await,
            Err(error) => Err(error.into()),
        };
        if let Err(error) = result {
            tracing::warn!(%error, "cannot use a new list of the coordinator's addresses");
        }
    }

    /// If the record is newer, stores it, offers it to peers and returns `true`.
    async fn accept_record(
        &mut self,
        record: SignedCoordinators,
        from: &Key,
    ) -> Result<bool, RecordRejected> {
        let Route::Keyed(locator) = &mut self.route else { return Ok(false) };
        let is_new = locator.insert_record(record.clone(), from, clock::now())?;
        if is_new {
            self.peers.set_coordinators(&record);
            let path = self.path.clone();
            cache::blocking(move || write_file(&path, &record)).await?;
        }
        Ok(is_new)
    }
}

/// Dials announced addresses. Errors are discarded, because anyone can announce an address.
async fn dial_announced(
    targets: Vec<DialTarget>,
    identity: &Identity,
) -> Option<Result<Link, LinkError>> {
    link::connect_first(targets, identity).await.filter(Result::is_ok)
}

/// Reads the stored coordinator record.
pub(crate) fn read_coordinators(path: &Path) -> Option<SignedCoordinators> {
    match read_file(path) {
        Ok(record) => Some(record),
        Err(CoordinatorsFileError::Read(error)) if error.kind() == io::ErrorKind::NotFound => None,
        Err(error) => {
            // The coordinator sends the record again at the next connection.
            let path = path.display();
            tracing::warn!(%path, %error, "cannot read the saved list of coordinator addresses");
            None
        }
    }
}

#[cfg(test)]
mod tests {
    use tonic::service::Routes;

    use super::*;
    use crate::testing::{self, identity, key};

    /// An impostor announces the coordinator's key. A wrong key at the invite's address stops a
    /// worker that has never enrolled, but a wrong key at an announced address must not.
    #[tokio::test]
    async fn false_announcement_is_not_a_permanent_error() {
        let (address, _task) = testing::serve(66, Routes::default()).await;

        let folder = tempfile::tempdir().unwrap();
        let invite = Invite::nearby(identity(1).public_key(), None);

        let mut finder =
            Finder::new(&invite, folder.path().join("record"), false, Peers::default());
        finder.announced = vec![DialTarget { key: key(1), address: address.to_string() }];
        let error = finder.connect(&identity(2)).await.unwrap_err();
        assert!(matches!(error, DiscoveryTimedOut), "{error}");
    }
}

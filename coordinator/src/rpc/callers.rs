//! Who may call what: everyone who joined, or only those who run the grid.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

use manyhands_core::account::rank::Rank;
use manyhands_core::base::key::Key;
use manyhands_core::host::Host;
use manyhands_core::store::Store as _;
use manyhands_net::link;
use manyhands_proto::identity::PublicKey;
use tonic::{Request, Status};

use super::status;
use crate::engine::Reader;

/// Members remembered, so that a thousand chunks do not ask the database a thousand times.
const MEMBERS_MAX: usize = 65_536;

/// Knows callers by their keys.
#[derive(Debug)]
pub(crate) struct Callers {
    operator: PublicKey,
    reader: Reader,
    members: Mutex<BTreeSet<PublicKey>>,
}

impl Callers {
    /// `operator` is the coordinator's own key: who holds it, holds the data folder anyway.
    pub(crate) fn new(operator: PublicKey, reader: Reader) -> Self {
        Self { operator, reader, members: Mutex::default() }
    }

    /// The caller's key.
    pub(super) fn key<T>(&self, request: &Request<T>) -> Result<PublicKey, Status> {
        Ok(link::peer(request)?.require_key()?)
    }

    /// Whether the key is the coordinator's own.
    fn is_operator(&self, key: PublicKey) -> bool {
        key == self.operator
    }

    /// What somebody may do who helps to run the grid; nothing, if they do not. It is looked up each time, so that a right that
    /// was taken back is gone.
    pub(super) async fn rank(&self, key: PublicKey) -> Result<Option<Rank>, Status> {
        if self.is_operator(key) {
            return Ok(Some(Rank::Own));
        }
        let key = engine_key(key);
        let account = self.reader.read(move |store| store.account(&key)).await;
        Ok(account.map_err(status::engine)?.and_then(|account| account.rank))
    }

    /// Refuses whoever may not do what somebody of this rank may; gives their key.
    pub(super) async fn require<T>(
        &self,
        request: &Request<T>,
        rank: Rank,
    ) -> Result<PublicKey, Status> {
        let key = self.key(request)?;
        if self.rank(key).await? >= Some(rank) {
            return Ok(key);
        }
        Err(Status::permission_denied(format!(
            "this is for those who run the grid: name the coordinator's data folder with --data, or ask its owner for the role \
             `{rank}`"
        )))
    }

    /// Refuses whoever is neither a host that is not forgotten, nor a scientist, nor the operator.
    pub(super) async fn member<T>(&self, request: &Request<T>) -> Result<PublicKey, Status> {
        let public = self.key(request)?;
        if self.is_operator(public) || self.is_known(public) {
            return Ok(public);
        }
        let key = engine_key(public);
        let joined = self.reader.read(move |store| {
            let is_host = |host: Host| !host.is_forgotten() && !host.capabilities.is_browser();
            let is_scientist = store.account(&key)?.is_some_and(|account| !account.is_revoked());
            Ok(is_scientist || store.host_by_key(&key)?.is_some_and(is_host))
        });
        if !joined.await.map_err(status::engine)? {
            return Err(Status::permission_denied("join or enrol first"));
        }
        self.remember(public);
        Ok(public)
    }

    /// All callers are looked up anew.
    pub(crate) fn forget_all(&self) {
        self.members.lock().unwrap_or_else(PoisonError::into_inner).clear();
    }

    /// The next call with this key is looked up anew.
    pub(super) fn forget(&self, key: PublicKey) {
        self.members.lock().unwrap_or_else(PoisonError::into_inner).remove(&key);
    }

    fn is_known(&self, key: PublicKey) -> bool {
        self.members.lock().unwrap_or_else(PoisonError::into_inner).contains(&key)
    }

    fn remember(&self, key: PublicKey) {
        let mut members = self.members.lock().unwrap_or_else(PoisonError::into_inner);
        // Forgetting all of them costs only lookups.
        if members.len() >= MEMBERS_MAX {
            members.clear();
        }
        members.insert(key);
    }
}

/// A proved key as the engine knows it.
pub(crate) fn engine_key(key: PublicKey) -> Key {
    Key(*key.as_bytes())
}

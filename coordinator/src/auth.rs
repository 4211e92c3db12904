//! Authorises callers by their keys. A *member* is a scientist, the operator or an enrolled host.

use std::collections::BTreeSet;
use std::sync::Mutex;

use manyhands_core::base::key::Key;
use manyhands_core::host::Host;
use manyhands_core::internal::AdminRole;
use manyhands_core::store::Store as _;
use manyhands_net::link;
use manyhands_proto::identity::PublicKey;
use tonic::{Request, Status};

use crate::engine::Reader;
use crate::sync::lock;

/// The size of the member cache, which saves a database query per call.
const MEMBERS_MAX: usize = 65_536;

#[derive(Debug)]
pub(crate) struct Callers {
    operator: PublicKey,
    reader: Reader,
    members: Mutex<BTreeSet<PublicKey>>,
}

impl Callers {
    /// `operator` is the coordinator's own key. It has all rights, since its holder can already
    /// access the data folder.
    pub(crate) fn new(operator: PublicKey, reader: Reader) -> Self {
        Self { operator, reader, members: Mutex::default() }
    }

    pub(crate) fn key<T>(&self, request: &Request<T>) -> Result<PublicKey, Status> {
        Ok(link::peer(request)?.require_key()?)
    }

    /// The key's administrative role, if any. It is never cached, so a revocation takes effect at
    /// once.
    pub(crate) async fn admin_role(&self, key: PublicKey) -> Result<Option<AdminRole>, Status> {
        if key == self.operator {
            return Ok(Some(AdminRole::OWNER));
        }
        let key = engine_key(key);
        let account = self.reader.read(move |store| store.account(&key)).await;
        Ok(account?.and_then(|account| account.role()))
    }

    /// Returns the caller's key if it has at least this role.
    pub(crate) async fn require<T>(
        &self,
        request: &Request<T>,
        rank: AdminRole,
    ) -> Result<PublicKey, Status> {
        let key = self.key(request)?;
        if self.admin_role(key).await? >= Some(rank) {
            return Ok(key);
        }
        Err(Status::permission_denied(format!(
            "this requires an administrative role: pass the coordinator's data folder with \
             --data, or ask the grid's owner for the role `{rank}`"
        )))
    }

    /// Returns the caller's key if it is a member. Browser tabs and erased hosts are not.
    pub(crate) async fn member<T>(&self, request: &Request<T>) -> Result<PublicKey, Status> {
        let public = self.key(request)?;
        if public == self.operator || lock(&self.members).contains(&public) {
            return Ok(public);
        }
        let key = engine_key(public);
        let is_member = self.reader.read(move |store| {
            let is_host = |host: Host| !host.is_forgotten() && !host.capabilities.is_browser();
            let is_scientist = store.account(&key)?.is_some_and(|account| !account.is_revoked());
            Ok(is_scientist || store.host_by_key(&key)?.is_some_and(is_host))
        });
        if !is_member.await? {
            return Err(Status::permission_denied(
                "this key is not a member of the grid: join with an invite",
            ));
        }
        let mut members = lock(&self.members);
        // Clearing a full cache only costs queries.
        if members.len() >= MEMBERS_MAX {
            members.clear();
        }
        members.insert(public);
        Ok(public)
    }

    pub(crate) fn invalidate_all(&self) {
        lock(&self.members).clear();
    }

    pub(crate) fn invalidate(&self, key: PublicKey) {
        lock(&self.members).remove(&key);
    }
}

/// Converts a public key to the core's key type.
pub(crate) fn engine_key(key: PublicKey) -> Key {
    Key(*key.as_bytes())
}

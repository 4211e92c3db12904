//! Searches the local network for coordinators by mDNS. The search listens continuously, so a
//! returning coordinator is noticed immediately.

use std::collections::BTreeSet;

use manyhands_core::base::key::Key;
use manyhands_core::peer::DialTarget;
use manyhands_net::mdns::{Role, Search};
use manyhands_proto::identity::PublicKey;

/// The limit on addresses dialled per announcement, since anyone on the network can announce them.
const ADDRESSES_MAX: usize = 8;

/// A search that runs until it is stopped, if the settings allow one.
#[derive(Debug)]
pub(super) struct LanSearch {
    is_allowed: bool,
    search: Option<(BTreeSet<Key>, Search)>,
}

impl LanSearch {
    pub(super) fn new(is_allowed: bool) -> Self {
        Self { is_allowed, search: None }
    }

    /// The addresses from the next announcement for one of `keys`; `None` if no search is possible.
    /// Announcements are unauthenticated, so the handshake must verify the key.
    pub(super) async fn next(&mut self, keys: &BTreeSet<Key>) -> Option<Vec<DialTarget>> {
        loop {
            let Some(announcement) = self.search(keys)?.next().await else {
                // The next call restarts the search.
                self.search = None;
                return None;
            };
            if announcement.role == Role::Coordinator {
                let key = Key(*announcement.key.as_bytes());
                let addresses = announcement.addresses.iter().take(ADDRESSES_MAX);
                let targets = addresses.map(|it| DialTarget { key, address: it.to_string() });
                return Some(targets.collect());
            }
        }
    }

    pub(super) fn stop(&mut self) {
        self.search = None;
    }

    fn search(&mut self, keys: &BTreeSet<Key>) -> Option<&mut Search> {
        if !self.is_allowed {
            return None;
        }
        if self.search.as_ref().is_none_or(|(current, _)| current != keys) {
            let public_keys =
                keys.iter().filter_map(|key| PublicKey::from_bytes(key.as_bytes()).ok());
            self.search = match Search::new() {
                Ok(search) => Some((keys.clone(), search.only(public_keys.collect()))),
                Err(error) => {
                    tracing::debug!(%error, "cannot search the local network");
                    None
                }
            };
        }
        self.search.as_mut().map(|(_, search)| search)
    }
}

//! Opens a project's key, cache, spool and link.
//!
//! Each project has its own host key, so that projects cannot tell that they share a volunteer.
//! Each also has its own cache, so that one project's blobs are never offered to another's workers.

use std::sync::Arc;

use manyhands_net::internal::TrafficMeter;
use manyhands_proto::identity::{Identity, PublicKey};
use manyhands_proto::invite::Invite;
use manyhands_proto::v1;
use manyhands_swarm::Pacer;
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;

use crate::cache::{Cache, CacheError, Quotas};
use crate::config::Config;
use crate::data_folder::{self, DataFolder, ProjectFolder, coordinator_name};
use crate::error::WorkerError;
use crate::link::{self, Dialer, Finder, LinkEvent};
use crate::peers::{PeerOptions, Peers};
use crate::project_folders::{self, lists_coordinator};
use crate::spool::{Restored, Spool};

/// Capacity of a link's event queue.
const LINK_EVENTS_MAX: usize = 16;

/// What all projects of a worker are opened with.
#[derive(Debug)]
pub(crate) struct ProjectOpener {
    pub(crate) data_folder: Arc<DataFolder>,
    pub(crate) capabilities: v1::Capabilities,
    pub(crate) pacer: Arc<Pacer>,
    pub(crate) quotas: Quotas,
}

/// An open project whose network tasks have not started yet.
#[derive(Debug)]
pub(crate) struct ProjectParts {
    pub(crate) capabilities: v1::Capabilities,
    pub(crate) identity: Identity,
    pub(crate) cache: Cache,
    pub(crate) peers: Peers,
    pub(crate) spool: Spool,
    /// The spool's contents when it was opened.
    pub(crate) restored: Restored,
    pub(crate) dialer: Dialer,
}

impl ProjectOpener {
    /// The folder for a project, given the other projects and their folders.
    pub(crate) fn assign_folder(
        &self,
        invite: &Invite,
        others: &[Invite],
        taken: &[&ProjectFolder],
    ) -> ProjectFolder {
        let root = self.data_folder.root();
        let first = ProjectFolder::first(root);
        let is_free = || !taken.contains(&&first) && project_folders::owner(&first).is_none();
        let known = project_folders::locate(root, invite, others).filter(|it| !taken.contains(&it));
        let new =
            || if is_free() { first.clone() } else { ProjectFolder::additional(root, invite) };
        known.unwrap_or_else(new)
    }

    /// Opens the cache of a project that does not compute, so that its files can be evicted.
    pub(crate) fn open_idle_cache(&self, folder: &ProjectFolder) -> Result<Cache, CacheError> {
        Cache::open(&folder.blobs(), u64::MAX, None, self.quotas.clone())
    }

    /// Fails if the folder is unusable, or belongs to another coordinator.
    pub(crate) fn open(
        &self,
        (invite, folder): (&Invite, &ProjectFolder),
        config: &Config,
        native: Option<v1::NativeOffer>,
    ) -> Result<ProjectParts, WorkerError> {
        data_folder::create_private(folder.root())?;
        let identity = Identity::load_or_create(&folder.key())?;
        TrafficMeter::register(&self.quotas.traffic, identity.public_key());
        let is_copied = folder.copied_key().exists();
        let copied_from =
            is_copied.then(|| Identity::load_or_create(&folder.copied_key())).transpose()?;
        let record = link::read_coordinators(&folder.coordinators());
        let (sharing, pacer) = (config.sharing_for(invite), Arc::clone(&self.pacer));
        let options = PeerOptions { sharing, pacer, record, address_book: folder.peers() };
        let peers = Peers::open(&identity, invite, options);
        // The agent sets the limit, once the spool's blobs are pinned.
        let cache =
            Cache::open(&folder.blobs(), u64::MAX, peers.swarm().cloned(), self.quotas.clone())?;
        let (spool, restored) = Spool::open(&folder.spool())?;
        if let Some(enrolment) = &restored.enrolment
            && enrolment.coordinator != coordinator_name(invite)
            && !lists_coordinator(folder, invite)
        {
            let (theirs, ours) = (enrolment.coordinator.clone(), coordinator_name(invite));
            return Err(WorkerError::OtherCoordinator { theirs, ours });
        }
        let capabilities = v1::Capabilities { native, ..self.capabilities.clone() };
        let dialer = Dialer {
            finder: Finder::new(invite, folder.coordinators(), config.lan, peers.clone()),
            token: invite.token().cloned(),
            nickname: nickname(config, &identity.public_key()),
            identity: identity.clone(),
            copied_from,
            capabilities: capabilities.clone(),
            attached: watch::Sender::new(None),
            cache: cache.clone(),
        };
        Ok(ProjectParts { capabilities, identity, cache, peers, spool, restored, dialer })
    }
}

/// Starts the link to the coordinator and the exchange with peers. Returns the link's events.
pub(crate) fn connect(
    dialer: Dialer,
    peers: Peers,
    tasks: &mut JoinSet<()>,
) -> mpsc::Receiver<LinkEvent> {
    let (events, link) = mpsc::channel(LINK_EVENTS_MAX);
    tasks.spawn(peers.run(dialer.cache.clone(), dialer.attached.subscribe()));
    tasks.spawn(link::run(dialer, events));
    link
}

/// The configured nickname, or else one derived from the key, which reveals nothing about the
/// machine.
fn nickname(config: &Config, key: &PublicKey) -> String {
    if config.nickname.is_empty() {
        format!("host-{:.8}", key.to_string())
    } else {
        config.nickname.clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::spool::{Change, Enrolment};

    fn invite(seed: u8) -> Invite {
        let key = crate::testing::identity(seed).public_key();
        format!("manyhands://127.0.0.1:9/#{key}").parse().unwrap()
    }

    fn opener(dir: &tempfile::TempDir) -> ProjectOpener {
        ProjectOpener {
            data_folder: Arc::new(DataFolder::open(dir.path()).unwrap()),
            capabilities: v1::Capabilities::default(),
            pacer: Arc::new(Pacer::new(None)),
            quotas: Quotas::unlimited(),
        }
    }

    /// Enrols the projects, and returns for each whether it uses the root folder.
    async fn roots(opener: &ProjectOpener, seeds: &[u8]) -> Vec<bool> {
        let mut folders = Vec::new();
        for invite in seeds.iter().copied().map(invite) {
            let folder = opener.assign_folder(&invite, &[], &folders.iter().collect::<Vec<_>>());
            data_folder::create_private(folder.root()).unwrap();
            let (mut spool, _) = Spool::open(&folder.spool()).unwrap();
            let coordinator = coordinator_name(&invite);
            spool.append(Change::Enrolled(Enrolment { coordinator, host: 1 })).await.unwrap();
            spool.close().unwrap();
            folders.push(folder);
        }
        folders.iter().map(|folder| folder.root() == opener.data_folder.root()).collect()
    }

    #[tokio::test]
    async fn projects_keep_their_folders_when_reordered() {
        let dir = tempfile::tempdir().unwrap();
        let opener = opener(&dir);
        assert_eq!(roots(&opener, &[1, 2]).await, [true, false]);
        assert_eq!(roots(&opener, &[3, 2, 1]).await, [false, false, true]);
        assert_eq!(roots(&opener, &[2]).await, [false]);
    }

    #[tokio::test]
    async fn project_with_a_subfolder_does_not_claim_the_root() {
        let dir = tempfile::tempdir().unwrap();
        let opener = opener(&dir);
        let subfolder = ProjectFolder::additional(dir.path(), &invite(1));
        data_folder::create_private(subfolder.root()).unwrap();
        assert_eq!(roots(&opener, &[1, 2]).await, [false, true]);
    }
}

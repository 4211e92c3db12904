//! Opens each project's folder, key, cache, spool and link.
//!
//! Each project has its own host key, so that projects cannot tell that they share a volunteer.
//! Each also has its own cache, so that one project's blobs are never offered to another's workers.

use std::path::Path;
use std::sync::Arc;

use manyhands_net::link::Channel;
use manyhands_proto::identity::{Identity, PublicKey};
use manyhands_proto::invite::Invite;
use manyhands_proto::v1;
use manyhands_swarm::Pacer;
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;

use crate::agent::{NativeAllowance, ProjectParts};
use crate::cache::Cache;
use crate::config::{Config, ProjectConfig};
use crate::data_folder::{DataFolder, ProjectFolder, coordinator_name, project_folders};
use crate::error::WorkerError;
use crate::link::{self, Dialer, Finder, LinkEvent};
use crate::peers::{PeerOptions, Peers};
use crate::spool::{Enrolment, Restored, Spool};
use crate::state_files::StateFiles;

/// Capacity of a link's event queue.
const LINK_EVENTS_MAX: usize = 16;

/// A project whose folder is open.
#[derive(Debug)]
pub(crate) struct OpenProject {
    pub(crate) folder: ProjectFolder,
    project: ProjectConfig,
    identity: Identity,
    copied_from: Option<Identity>,
    peers: Peers,
    cache: Cache,
    spool: Spool,
    restored: Restored,
}

/// A project's network tasks, before they are started.
#[derive(Debug)]
pub(crate) struct NetworkTasks {
    dialer: Dialer,
    events: mpsc::Sender<LinkEvent>,
    peers: Peers,
    cache: Cache,
    coordinator: watch::Receiver<Option<Channel>>,
}

/// The projects that a worker with this data folder has connected to, as invites without tokens.
#[must_use]
pub fn joined_projects(data_dir: &Path) -> Vec<Invite> {
    let folders = project_folders(data_dir).unwrap_or_default();
    folders.iter().filter_map(|it| StateFiles::new(it.root().to_owned()).read_address()).collect()
}

/// Opens the folders of all projects. Fails if one is unusable or belongs to another coordinator.
pub(crate) fn open(
    data_folder: &DataFolder,
    config: &Config,
) -> Result<Vec<OpenProject>, WorkerError> {
    let owner = root_owner(data_folder, config)?;
    let pacer = Arc::new(Pacer::new(Some(config.sharing.upload_limit)));
    let open_one = |(index, project): (usize, &ProjectConfig)| {
        let is_root = owner == Some(index);
        let folder = if is_root {
            data_folder.root_project()
        } else {
            data_folder.open_project(&project.invite)?
        };
        OpenProject::new(folder, project.clone(), config, Arc::clone(&pacer))
    };
    config.projects.iter().enumerate().map(open_one).collect()
}

/// The index of the project that uses the root of the data folder, which is the first one that
/// enrolled. With a single `invite` it must be that project, so that a typo cannot reuse another
/// coordinator's folder.
fn root_owner(data_folder: &DataFolder, config: &Config) -> Result<Option<usize>, WorkerError> {
    let folder = data_folder.root_project();
    let restored = Spool::peek(&folder.spool())?;
    let Some(enrolment) = restored.and_then(|it| it.enrolment) else {
        // The root is unclaimed. A project that already has a subfolder keeps it.
        let is_new = |project: &ProjectConfig| !data_folder.has_project(&project.invite);
        return Ok(config.projects.iter().position(is_new));
    };
    let is_enrolled =
        |project: &ProjectConfig| matches_invite(&folder, &enrolment, &project.invite);
    let owner = config.projects.iter().position(is_enrolled);
    match config.projects.as_slice() {
        [only] if config.is_exclusive && owner.is_none() => {
            Err(wrong_coordinator(&enrolment, &only.invite))
        }
        _ => Ok(owner),
    }
}

fn wrong_coordinator(enrolment: &Enrolment, invite: &Invite) -> WorkerError {
    let (enrolled, invited) = (enrolment.coordinator.clone(), coordinator_name(invite));
    WorkerError::OtherCoordinator { theirs: enrolled, ours: invited }
}

/// Whether `enrolment` belongs to the invite's project.
fn matches_invite(folder: &ProjectFolder, enrolment: &Enrolment, invite: &Invite) -> bool {
    enrolment.coordinator == coordinator_name(invite) || lists_coordinator(folder, invite)
}

/// Whether the folder's coordinator record lists the invite's coordinator.
pub(crate) fn lists_coordinator(folder: &ProjectFolder, invite: &Invite) -> bool {
    let Some(key) = invite.endpoint().key() else { return false };
    let record = link::read_coordinators(&folder.coordinators());
    let mut coordinators = record.iter().flat_map(|signed| signed.record.coordinators());
    coordinators.any(|it| it.key.as_bytes() == key.as_bytes())
}

impl OpenProject {
    fn new(
        folder: ProjectFolder,
        project: ProjectConfig,
        config: &Config,
        pacer: Arc<Pacer>,
    ) -> Result<Self, WorkerError> {
        let identity = Identity::load_or_create(&folder.key())?;
        let is_copied = folder.copied_key().exists();
        let copied_from =
            is_copied.then(|| Identity::load_or_create(&folder.copied_key())).transpose()?;
        let record = link::read_coordinators(&folder.coordinators());
        let sharing = config.sharing_for(&project);
        let options = PeerOptions { sharing, pacer, record, address_book: folder.peers() };
        let peers = Peers::open(&identity, &project.invite, options);
        let cache_bytes_max = config.cache_bytes_max / config.projects.len() as u64;
        let cache = Cache::open(&folder.blobs(), cache_bytes_max, peers.swarm().cloned())?;
        let (spool, restored) = Spool::open(&folder.spool())?;
        if let Some(enrolment) = &restored.enrolment
            && !matches_invite(&folder, enrolment, &project.invite)
        {
            return Err(wrong_coordinator(enrolment, &project.invite));
        }
        Ok(Self { folder, project, identity, copied_from, peers, cache, spool, restored })
    }

    /// Splits the project into its network tasks and the parts that the agent owns.
    pub(crate) fn connect(
        self,
        config: &Config,
        capabilities: &v1::Capabilities,
        allowance: impl Fn(&ProjectConfig) -> Option<NativeAllowance>,
    ) -> (NetworkTasks, ProjectParts) {
        let Self { folder, project, identity, copied_from, peers, cache, spool, restored } = self;
        let ProjectConfig { invite, share, .. } = &project;
        let native = allowance(&project);
        let offer = native.as_ref().map(|native| native.offer.clone().into());
        let capabilities = v1::Capabilities { native: offer, ..capabilities.clone() };
        let (attached, coordinator) = watch::channel(None);
        let (events, link) = mpsc::channel(LINK_EVENTS_MAX);
        let dialer = Dialer {
            finder: Finder::new(invite, folder.coordinators(), config.lan, peers.clone()),
            token: invite.token().cloned(),
            nickname: nickname(config, &identity.public_key()),
            identity: identity.clone(),
            copied_from,
            capabilities: capabilities.clone(),
            attached,
            cache: cache.clone(),
        };
        let parts = ProjectParts {
            invite: invite.clone(),
            name: project.name(),
            share: *share,
            capabilities,
            native,
            identity,
            cache: cache.clone(),
            peers: peers.clone(),
            spool,
            restored,
            state_files: StateFiles::new(folder.root().to_owned()),
            link,
        };
        (NetworkTasks { dialer, events, peers, cache, coordinator }, parts)
    }
}

impl NetworkTasks {
    /// Spawns the tasks, and returns the handle for shutting down peer networking.
    pub(crate) fn start(self, tasks: &mut JoinSet<()>) -> Peers {
        let Self { dialer, events, peers, cache, coordinator } = self;
        tasks.spawn(link::run(dialer, events));
        tasks.spawn(peers.clone().run(cache, coordinator));
        peers
    }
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
    use std::path::Path;

    use super::*;
    use crate::config::RawConfig;
    use crate::spool::Change;

    /// A configuration with one project for each seed, in order.
    fn config(root: &Path, seeds: &[u8]) -> Config {
        let table = |seed: &u8| {
            let key = crate::testing::identity(*seed).public_key();
            format!("[[project]]\ninvite = \"manyhands://127.0.0.1:9/#{key}\"\n")
        };
        let tables: String = seeds.iter().map(table).collect();
        let raw = RawConfig::parse(&format!("data_dir = {root:?}\n{tables}"), root).unwrap();
        Config::new(raw).unwrap()
    }

    /// Opens and enrols all projects, and returns for each whether it uses the root folder.
    async fn roots(data_folder: &DataFolder, config: &Config) -> Vec<bool> {
        let opened = open(data_folder, config).unwrap();
        let roots =
            opened.iter().map(|project| project.folder == data_folder.root_project()).collect();
        for OpenProject { mut spool, project, .. } in opened {
            let coordinator = coordinator_name(&project.invite);
            spool.append(Change::Enrolled(Enrolment { coordinator, host: 1 })).await.unwrap();
            spool.close().unwrap();
        }
        roots
    }

    #[tokio::test]
    async fn projects_keep_their_folders_when_reordered() {
        let dir = tempfile::tempdir().unwrap();
        let data_folder = DataFolder::open(dir.path()).unwrap();
        assert_eq!(roots(&data_folder, &config(dir.path(), &[1, 2])).await, [true, false]);
        assert_eq!(
            roots(&data_folder, &config(dir.path(), &[3, 2, 1])).await,
            [false, false, true]
        );
        assert_eq!(roots(&data_folder, &config(dir.path(), &[2])).await, [false]);
    }

    #[tokio::test]
    async fn project_with_a_subfolder_does_not_claim_the_root() {
        let dir = tempfile::tempdir().unwrap();
        let data_folder = DataFolder::open(dir.path()).unwrap();
        let config = config(dir.path(), &[1, 2]);
        data_folder.open_project(&config.projects[0].invite).unwrap();
        assert_eq!(roots(&data_folder, &config).await, [false, true]);
    }
}

//! The volunteer's side of Manyhands: joins a coordinator, computes what it leases, reports.
//!
//! ```text
//! link ──► agent ──► slots (child processes, each with a sandbox)
//!            │
//!            ├── cache   blobs on disk, verified
//!            ├── peers   other workers, and the blobs that are exchanged with them
//!            └── spool   leases, reports and checkpoints that outlive the process
//! ```
//!
//! Link, cache, peers and spool are there once for each project, agent and slots once.
//!
//! [`run`] is a whole worker; [`slots::slot_main`] the life of a slot's process.

mod agent;
mod cache;
mod clock;
pub mod config;
pub mod consent;
pub mod control;
mod diary;
pub mod doctor;
mod home;
mod link;
mod os;
mod page;
mod peers;
pub mod personal_data;
mod probe;
mod projects;
pub mod slots;
mod spool;
pub mod wall;

#[doc(hidden)]
pub mod kept {
    pub use crate::personal_data::{
        DataError as KeptError, DataExport as Kept, HostIdentity as KeptHost, *,
    };
}

use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use futures_util::future::BoxFuture;
use manyhands_os::advice;
use manyhands_proto::identity::KeyFileError;
use manyhands_proto::invite::Invite;
use manyhands_proto::v1;
pub use manyhands_sandbox as sandbox;
pub use manyhands_sandbox::guest;
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;

use self::agent::{Agent, Parts};
pub use self::cache::CacheError;
pub use self::config::Config;
use self::control::{AgentHandle, Socket, Status};
use self::diary::Diary;
pub use self::home::HomeError;
use self::home::{Home, Keep};
pub use self::link::SessionError;
use self::page::Page;
pub use self::page::consent::{ConsentPage, PageAction, PageView};
pub use self::page::{add_project, prefer};
use self::peers::Peers;
pub use self::peers::{BlobView, PeerView, PeersView, UploadView};
#[cfg(windows)]
pub use self::probe::sessions::report_activity;
use self::projects::Opened;
pub use self::slots::SlotError;
use self::slots::{Division, Obstacle, Share, Slot, SlotCommand};
pub use self::spool::{DatabaseError, SpoolError, SpoolStopped};
use self::wall::AllowedPaths;

/// Questions of the owner that may wait for the agent.
const QUESTIONS_MAX: usize = 4;

/// What a worker is told from outside.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stop {
    /// Go on.
    Run,
    /// Save, report, give back the rest, end: as after SIGTERM.
    Drain,
    /// End at once; the next start goes on from what is on disk.
    Now,
}

/// The program that a slot's process runs; it calls [`slots::slot_main`].
#[derive(Clone, Debug)]
pub struct SlotProgram {
    /// The executable, usually this process's own.
    pub program: PathBuf,
    /// Its arguments.
    pub args: Vec<OsString>,
}

/// Why a worker cannot go on.
#[derive(Debug, thiserror::Error)]
pub enum WorkerError {
    /// The data folder.
    #[error(transparent)]
    Home(#[from] HomeError),
    /// The file with the host's key.
    #[error(transparent)]
    Key(#[from] KeyFileError),
    /// The cache.
    #[error(transparent)]
    Cache(#[from] CacheError),
    /// The spool.
    #[error(transparent)]
    Spool(#[from] SpoolError),
    /// The spool ended early.
    #[error(transparent)]
    SpoolStopped(#[from] SpoolStopped),
    /// Programs cannot be run here.
    #[error(transparent)]
    Slot(#[from] SlotError),
    /// A folder for the slots cannot be made.
    #[error("cannot make the folder {}: {}", path.display(), advice::file(source))]
    Folder {
        /// The folder.
        path: PathBuf,
        /// What the operating system said.
        source: io::Error,
    },
    /// The folder's leases and reports are for someone else.
    #[error(
        "the data folder belongs to the coordinator {theirs}, and the invite is from {ours}: name \
         another data folder for it, or give `--join` with an invite of each to compute for both"
    )]
    OtherCoordinator {
        /// In the folder.
        theirs: String,
        /// In the invite.
        ours: String,
    },
    /// Another machine has the same folder: that of the project at this place in the settings.
    #[error("another machine has the same data folder, which was copied")]
    Copied(usize),
    /// A worker that ends by itself never had anything to do with its coordinator.
    #[error("the coordinator was never reached: check the invite and the network")]
    NeverMet,
    /// The coordinator does not want this host.
    #[error("cannot join: {0}")]
    Refused(Box<SessionError>),
}

/// Runs a worker until `stop` says otherwise, and shows in `status` what it does.
///
/// # Errors
/// [`WorkerError`]. What was acknowledged or spooled is safe whatever the error.
pub fn run(
    config: Config,
    slot_program: SlotProgram,
    status: watch::Sender<Status>,
    stop: watch::Receiver<Stop>,
) -> BoxFuture<'static, Result<(), WorkerError>> {
    Box::pin(run_at_home(config, slot_program, status, stop))
}

async fn run_at_home(
    config: Config,
    slot_program: SlotProgram,
    status: watch::Sender<Status>,
    stop: watch::Receiver<Stop>,
) -> Result<(), WorkerError> {
    let home = Home::open(&config.data_dir)?;
    loop {
        let opened = projects::open(&home, &config)?;
        let keeps: Vec<Keep> = opened.iter().map(|project| project.home.clone()).collect();
        let (config, slot_program) = (config.clone(), slot_program.clone());
        let running = run_as(&home, opened, config, slot_program, (status.clone(), stop.clone()));
        match Box::pin(running).await {
            Err(WorkerError::Copied(project)) => {
                tracing::warn!(
                    "this data folder was copied from another machine: it gets a key of its own"
                );
                keeps[project].part()?;
            }
            ended => return ended,
        }
    }
}

/// Runs as the hosts whose folders are open.
async fn run_as(
    home: &Home,
    opened: Vec<Opened>,
    config: Config,
    slot_program: SlotProgram,
    (status, stop): (watch::Sender<Status>, watch::Receiver<Stop>),
) -> Result<(), WorkerError> {
    prepare_folders(home, &config)?;
    // Until the end of this worker: slots must be gone before it is.
    let division = divide(&config);
    let SlotProgram { program, args } = slot_program;
    let priority = config.priority;
    let readable = opened.iter().map(|project| project.home.blobs()).collect();
    let room = AllowedPaths { readable, writable: Vec::new() };
    let group = division.as_ref().map(|division| division.slots().to_owned());
    let slot_command =
        SlotCommand { program, args, compiled_folder: home.modules(), room, priority, group };
    let (isa, missing_isolation) = inspect_slot(&slot_command).await?;
    let capabilities = capabilities(&config, isa);
    let (asking, questions) = mpsc::channel(QUESTIONS_MAX);
    let snapshots = Arc::new(watch::channel(Arc::from("")).0);
    let handle = AgentHandle::new(asking, Arc::clone(&snapshots));
    let page = Page::new(&config, home.root().to_owned(), handle.clone());
    let (links, parts): (Vec<_>, Vec<_>) =
        opened.into_iter().map(|project| project.connect(&config, &capabilities)).unzip();
    let agent = Agent::open(Parts {
        config,
        slot_command,
        missing_isolation,
        slots_folder: home.slots(),
        diary: Diary::new(home.root().to_owned()),
        questions,
        status,
        snapshots,
        projects: parts,
    });
    let agent = agent.await?;
    let mut jobs = JoinSet::new();
    let peers: Vec<Peers> = links.into_iter().map(|link| link.start(&mut jobs)).collect();
    page.open_if_wanted().await;
    match Socket::open(home.root()) {
        Ok(socket) => drop(jobs.spawn(socket.serve(handle, page))),
        Err(error) => tracing::warn!(%error, "this worker cannot be asked while it runs"),
    }
    let ended = agent.run(stop).await;
    jobs.shutdown().await;
    for peers in peers {
        peers.shut_down().await;
    }
    ended
}

/// Gives the slots a control group of their own, if there is one to divide.
fn divide(config: &Config) -> Option<Division> {
    let share = Share::of(config.priority, config.slots.get(), config.slot_memory_bytes);
    match Division::of_this_process(share) {
        Ok(division) => {
            tracing::info!(group = %division.slots().display(), "slots have a control group");
            Some(division)
        }
        // It seemed possible.
        Err(refused @ Obstacle::Refused { .. }) => {
            tracing::warn!("slots have no control group: {refused}");
            None
        }
        Err(obstacle) => {
            tracing::debug!("slots have no control group: {obstacle}");
            None
        }
    }
}

/// The slots' instruction set, and the isolation that they lack. A slot says both, because it may be
/// of another build than this process.
async fn inspect_slot(command: &SlotCommand) -> Result<(String, Vec<String>), SlotError> {
    let mut slot = Slot::new(command.clone());
    slot.warm_up().await?;
    let mut missing = Vec::new();
    for wall in slot.walls().iter().filter(|wall| !wall.stands) {
        tracing::warn!(wall = %wall.name, "{}", wall.detail);
        missing.push(wall.name.clone());
    }
    Ok((slot.isa().unwrap_or_default().to_owned(), missing))
}

/// What this machine offers to a coordinator.
fn capabilities(config: &Config, isa: String) -> v1::Capabilities {
    v1::Capabilities {
        slots: config.slots.get(),
        memory_bytes: config.slot_memory_bytes,
        applies_raised_limits: true,
        profiles: manyhands_prepare::PROFILES.to_vec(),
        engine: concat!("manyhands ", env!("CARGO_PKG_VERSION")).to_owned(),
        isa,
        os: std::env::consts::OS.to_owned(),
    }
}

/// What tells one coordinator from another: its key, wherever it listens.
fn coordinator_name(invite: &Invite) -> String {
    invite.endpoint().key().map_or_else(|| "on this machine".to_owned(), |key| key.to_string())
}

/// Makes the slots' folders anew: what an earlier process left there was never taken over.
fn prepare_folders(home: &Home, config: &Config) -> Result<(), WorkerError> {
    let make = |path: &Path| {
        let failed = |source| WorkerError::Folder { path: path.to_owned(), source };
        std::fs::create_dir_all(path).map_err(failed)
    };
    let slots = home.slots();
    let cleared = personal_data::remove_own(&slots, "slots");
    cleared.map_err(|source| WorkerError::Folder { path: slots.clone(), source })?;
    // One more than slots: the compiler's.
    for slot in 0..=config.slots.get() {
        make(&slots.join(slot.to_string()))?;
    }
    make(&home.modules())
}

//! Starts a worker: opens the data folder, sets up slots and projects, and runs the agent.

mod native;

use std::fs;
use std::path::Path;
use std::sync::Arc;

use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use manyhands_core::job::manifest::profile;
use manyhands_proto::v1;
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;

use crate::agent::{Agent, Machine, MachineParts, Stop};
use crate::config::Config;
use crate::control::{AgentHandle, Socket, Status};
use crate::data_folder::DataFolder;
use crate::error::WorkerError;
use crate::isolation::AllowedPaths;
use crate::page::Page;
use crate::peers::Peers;
use crate::projects::{self, OpenProject};
use crate::slots::{CgroupError, CgroupLimits, Slot, SlotCommand, SlotError, WorkerCgroups};
use crate::state_files::StateFiles;
use crate::{SlotProgram, personal_data};

/// Capacity of the agent's queue of control requests.
const REQUESTS_MAX: usize = 4;

/// Runs a worker until `stop` tells it to exit, and publishes its state in `status`.
///
/// # Errors
/// [`WorkerError`]. Acknowledged and spooled work is safe after any error.
pub fn run(
    config: Config,
    slot_program: SlotProgram,
    status: watch::Sender<Status>,
    stop: watch::Receiver<Stop>,
) -> BoxFuture<'static, Result<(), WorkerError>> {
    Box::pin(run_in_folder(config, slot_program, Channels { status, stop }))
}

/// The channels between a worker and the process that runs it.
#[derive(Clone)]
struct Channels {
    status: watch::Sender<Status>,
    stop: watch::Receiver<Stop>,
}

async fn run_in_folder(
    config: Config,
    slot_program: SlotProgram,
    channels: Channels,
) -> Result<(), WorkerError> {
    let data_folder = DataFolder::open(&config.data_dir)?;
    loop {
        let opened = projects::open(&data_folder, &config)?;
        let folders: Vec<_> = opened.iter().map(|project| project.folder.clone()).collect();
        let agent =
            run_agent(&data_folder, opened, config.clone(), slot_program.clone(), channels.clone());
        match Box::pin(agent).await {
            // Another machine uses a copy of this data folder.
            Err(WorkerError::Copied(project)) => {
                tracing::warn!(
                    "the data folder was copied from another machine; creating a new key"
                );
                folders[project].reset_identity()?;
            }
            result => return result,
        }
    }
}

/// Runs the agent for the opened projects.
async fn run_agent(
    data_folder: &DataFolder,
    opened: Vec<OpenProject>,
    config: Config,
    slot_program: SlotProgram,
    channels: Channels,
) -> Result<(), WorkerError> {
    prepare_folders(data_folder, &config)?;
    // Must outlive the slots.
    let mut cgroup = create_cgroup(&config);
    let runner =
        native::open_runner(data_folder, &config, slot_program.clone(), cgroup.as_mut()).await;
    let SlotProgram { program, args } = slot_program;
    let priority = config.priority;
    let readable = opened.iter().map(|project| project.folder.blobs()).collect();
    let paths = AllowedPaths { readable, writable: Vec::new() };
    let group = cgroup.as_ref().map(|cgroup| cgroup.slots().to_owned());
    let compiled_folder = data_folder.modules();
    let slot_command = SlotCommand { program, args, compiled_folder, room: paths, priority, group };
    let (isa, missing_isolation) = inspect_slot(&slot_command).await?;
    let capabilities = capabilities(&config, isa);
    let (sender, requests) = mpsc::channel(REQUESTS_MAX);
    let snapshots = Arc::new(watch::channel(Arc::from("")).0);
    let handle = AgentHandle::new(sender, Arc::clone(&snapshots));
    let page = Arc::new(Page::new(&config, data_folder.root().to_owned(), handle.clone()));
    let allowance =
        |it: &_| runner.as_ref().and_then(|_| native::allowance(data_folder, &config, it));
    let (links, parts): (Vec<_>, Vec<_>) =
        opened.into_iter().map(|it| it.connect(&config, &capabilities, allowance)).unzip();
    let machine = Machine::new(MachineParts {
        config,
        slot_command,
        runner,
        missing_isolation,
        slots_folder: data_folder.slots(),
        state_files: StateFiles::new(data_folder.root().to_owned()),
        requests,
        status: channels.status,
        snapshots,
    });
    let agent = Agent::open(machine, parts).await?;
    let mut tasks = JoinSet::new();
    let peers: Vec<Peers> = links.into_iter().map(|link| link.start(&mut tasks)).collect();
    page.open_if_configured().await;
    let open_page = Arc::new(move || Arc::clone(&page).url_or_error().boxed());
    match Socket::open(data_folder.root()) {
        Ok(socket) => drop(tasks.spawn(socket.serve(handle, open_page))),
        Err(error) => tracing::warn!(
            %error,
            "cannot open the control socket, so commands such as `manyhands worker status` will \
             not work"
        ),
    }
    let result = agent.run(channels.stop).await;
    tasks.shutdown().await;
    for peers in peers {
        peers.shut_down().await;
    }
    result
}

/// Creates a child cgroup for the slots, if the worker's cgroup is delegated to it.
fn create_cgroup(config: &Config) -> Option<WorkerCgroups> {
    let limits = CgroupLimits::new(config.priority, config.slots.get(), config.slot_share_bytes());
    match WorkerCgroups::new(limits) {
        Ok(cgroup) => {
            tracing::info!(group = %cgroup.slots().display(), "created the slots' cgroup");
            Some(cgroup)
        }
        // Delegation looked possible, so the failure is unexpected.
        Err(error @ CgroupError::Refused { .. }) => {
            tracing::warn!("cannot create a cgroup for the jobs' programs: {error}");
            None
        }
        Err(error) => {
            tracing::debug!("cannot create a cgroup for the jobs' programs: {error}");
            None
        }
    }
}

/// Returns the slots' instruction set and their missing isolation layers. Both come from a slot,
/// because it may be a different build than this process.
async fn inspect_slot(command: &SlotCommand) -> Result<(String, Vec<String>), SlotError> {
    let mut slot = Slot::new(command.clone());
    slot.warm_up().await?;
    let mut missing = Vec::new();
    // Warn about each isolation layer that is not active.
    for layer in slot.isolation().iter().filter(|layer| !layer.is_active()) {
        tracing::warn!(layer = %layer.name, "{}", layer.detail);
        missing.push(layer.name.clone());
    }
    Ok((slot.isa().unwrap_or_default().to_owned(), missing))
}

/// The capabilities to advertise to coordinators.
fn capabilities(config: &Config, isa: String) -> v1::Capabilities {
    v1::Capabilities {
        slots: config.slots.get(),
        memory_bytes: config.slot_memory_bytes,
        applies_raised_limits: true,
        supports_confidential: true,
        native: None,
        profiles: [&manyhands_prepare::PROFILES[..], &[profile::PIPELINE, profile::NATURAL_ORDER]]
            .concat(),
        engine: concat!("manyhands ", env!("CARGO_PKG_VERSION")).to_owned(),
        isa,
        os: std::env::consts::OS.to_owned(),
    }
}

/// Recreates the slots' folders. Files that a previous process left there never reached the cache,
/// so they can be deleted.
fn prepare_folders(data_folder: &DataFolder, config: &Config) -> Result<(), WorkerError> {
    let slots = data_folder.slots();
    let folder_error = |path: &Path, source| WorkerError::Folder { path: path.to_owned(), source };
    let create = |path: &Path| fs::create_dir_all(path).map_err(|error| folder_error(path, error));
    personal_data::remove_worker_files(&slots, "slots")
        .map_err(|error| folder_error(&slots, error))?;
    // The extra folder is the compiler's.
    for slot in 0..=config.slots.get() {
        create(&slots.join(slot.to_string()))?;
    }
    create(&data_folder.modules())
}

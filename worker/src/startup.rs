//! Starts a worker: opens the data folder, sets up slots and projects, and runs the agent.

mod native;

use std::fs;
use std::path::Path;
use std::sync::Arc;

use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use manyhands_core::job::manifest::profile;
use manyhands_net::internal::TrafficMeter;
use manyhands_proto::v1;
use manyhands_swarm::Pacer;
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;

use crate::SlotProgram;
use crate::agent::{Agent, Machine, MachineParts, SlotCommands, Stop};
use crate::cache::Quotas;
use crate::config::Config;
use crate::control::{AgentHandle, Socket, Status};
use crate::data_folder::{DataFolder, remove_worker_files};
use crate::disk_quota::DiskQuota;
use crate::error::WorkerError;
use crate::isolation::AllowedPaths;
use crate::page::Page;
use crate::projects::ProjectOpener;
use crate::slots::{CgroupError, CgroupLimits, Slot, SlotCommand, SlotError, WorkerCgroups};
use crate::state_files::StateFiles;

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
    run_metered(config, slot_program, (status, stop), Arc::default())
}

/// Like [`run`]. The caller's own transfers count against the owner's limits through `traffic`.
pub fn run_metered(
    config: Config,
    slot_program: SlotProgram,
    (status, stop): (watch::Sender<Status>, watch::Receiver<Stop>),
    traffic: Arc<TrafficMeter>,
) -> BoxFuture<'static, Result<(), WorkerError>> {
    Box::pin(run_agent(config, slot_program, status, stop, traffic))
}

async fn run_agent(
    config: Config,
    slot_program: SlotProgram,
    status: watch::Sender<Status>,
    stop: watch::Receiver<Stop>,
    traffic: Arc<TrafficMeter>,
) -> Result<(), WorkerError> {
    let data_folder = Arc::new(DataFolder::open(&config.data_dir)?);
    prepare_folders(&data_folder, &config)?;
    // Must outlive the slots.
    let mut cgroup = create_cgroup(&config);
    let runner =
        native::open_runner(&data_folder, &config, slot_program.clone(), cgroup.as_mut()).await;
    let native = native::allowances(&data_folder, &config, runner.is_some());
    let SlotProgram { program, args } = slot_program;
    let (priority, compiled_folder) = (config.priority, data_folder.modules());
    let paths = AllowedPaths { readable: Vec::new(), writable: Vec::new() };
    let group = cgroup.as_ref().map(|cgroup| cgroup.slots().to_owned());
    let slot_command = SlotCommand { program, args, compiled_folder, room: paths, priority, group };
    let (isa, missing_isolation) = inspect_slot(&slot_command).await?;
    let disk = Arc::new(DiskQuota::new(data_folder.root(), config.shared_disk_bytes_max()));
    let opener = ProjectOpener {
        data_folder: Arc::clone(&data_folder),
        capabilities: capabilities(&config, isa),
        pacer: Arc::new(Pacer::new(Some(config.sharing.upload_limit))),
        quotas: Quotas { disk: Arc::clone(&disk), traffic: Arc::clone(&traffic) },
    };
    let (sender, requests) = mpsc::channel(REQUESTS_MAX);
    let snapshots = Arc::new(watch::channel(Arc::from("")).0);
    let handle = AgentHandle::new(sender, Arc::clone(&snapshots));
    let page = Arc::new(Page::new(&config, data_folder.root().to_owned(), handle.clone()));
    let machine = Machine::new(MachineParts {
        config,
        commands: SlotCommands::new(slot_command, disk),
        traffic,
        runner,
        missing_isolation,
        slots_folder: data_folder.slots(),
        state_files: StateFiles::new(data_folder.root().to_owned()),
        requests,
        status,
        snapshots,
    });
    let mut tasks = JoinSet::new();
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
    let result = Box::pin(Agent::new(machine, opener, native).run(stop)).await;
    tasks.shutdown().await;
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
    remove_worker_files(&slots, "slots").map_err(|error| folder_error(&slots, error))?;
    // The extra folder is the compiler's.
    for slot in 0..=config.slots.get() {
        create(&slots.join(slot.to_string()))?;
    }
    create(&data_folder.modules())
}

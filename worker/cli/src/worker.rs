//! `manyhands worker`: runs the worker, or one of its subcommands.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use clap::{Args, Subcommand};
use manyhands_console::failure::Failure;
use manyhands_console::secret::secret_parser;
use manyhands_console::signals::Signals;
use manyhands_core::base::quantity;
use manyhands_core::base::time::Span;
use manyhands_net::internal::TrafficMeter;
use manyhands_proto::identity::PublicKey;
use manyhands_proto::invite::Invite;
use manyhands_release::Version;
use manyhands_worker::config::{Config, Mode, RawConfig, Slots};
use manyhands_worker::consent::{ConsentMethod, project};
use manyhands_worker::control::Status;
use manyhands_worker::internal::{ProjectList, run_metered};
use manyhands_worker::{SlotProgram, Stop};
use tokio::sync::watch;
use tokio::task::JoinSet;

use crate::context::Context;
use crate::control_command::ControlSubcommand;
use crate::join::Join;
use crate::project_set::ProjectSet;
use crate::settings::{apply_proxy, data_dir, read_config, read_folder_settings, slot_program};
use crate::status_log::print_changes;
use crate::update::program::Installed;
use crate::update::trial::{self, TrialOutcome};
use crate::update::watch::UpdateChecker;
#[cfg(windows)]
use crate::windows;
use crate::{
    add, consent, doctor, erase, export, failure, install, leave, page, projects, remote, running,
    site,
};

/// Donate this machine's computing time to a grid
///
/// By default, the worker computes while the machine is idle, and pauses on battery power or when
/// the machine is too hot. Change this with `[limits]` and `[rules]` in the settings file.
/// `manyhands worker status` shows its activity and current limits.
#[derive(Debug, Args)]
#[command(
    args_conflicts_with_subcommands = true,
    after_help = "Example: manyhands worker --join 'manyhands://grid.example.org:7654/#KEY.TOKEN'"
)]
pub struct Worker {
    #[command(subcommand)]
    command: Option<WorkerCommand>,
    /// Your invite, in quotes. `lan#KEY` finds the coordinator with this key on the local network,
    /// and `lan` lists the local coordinators. It adds to this machine's projects, also while a
    /// worker is running, and can be repeated
    #[arg(long, value_name = "INVITE", env = "MANYHANDS_INVITE", hide_env_values = true)]
    #[arg(value_parser = secret_parser::<Join>())]
    join: Vec<Join>,
    /// The settings file
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Folder for this worker's key, unsent results and cache [default: your config folder]
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// Number of concurrent programs, or `auto` for one per available core [default: auto]
    #[arg(long, value_name = "N")]
    slots: Option<Slots>,
    /// Exit after this long without work, for cluster jobs (Slurm, HTCondor, Kubernetes). Implies
    /// `--always`, and does not lower the CPU priority, unless the settings file says otherwise
    #[arg(long, value_name = "DURATION", value_parser = quantity::span)]
    until_idle: Option<Span>,
    /// Time allowed for saving work and sending reports after SIGTERM or Ctrl-C [default: 20 s]
    #[arg(long, value_name = "DURATION", value_parser = quantity::span)]
    grace: Option<Span>,
    /// The name that others see for this machine
    #[arg(long, value_name = "NAME")]
    nickname: Option<String>,
    /// Share large inputs with no one (`off`), the local network (`lan`), or all volunteers of the
    /// project, who then see your network address (`full`) [default: from the settings file, or
    /// lan]
    #[arg(long, value_name = "WITH", value_parser = consent::sharing::mode)]
    peers: Option<Mode>,
    /// Compute even while the machine is in use, on battery or busy. Rules in the settings file
    /// still apply
    #[arg(long)]
    always: bool,
    /// Also run native Linux programs that are signed with this scientist's key, which `manyhands
    /// key` prints for them. They are isolated by the kernel only. Can be repeated
    #[arg(long, value_name = "KEY")]
    native: Vec<PublicKey>,
    /// Consent without a prompt. You must be allowed to donate this machine's computing time
    #[arg(long)]
    yes: bool,
    /// Run jobs' programs with this space-separated command, for example to use an emulator
    #[arg(long, value_name = "COMMAND", value_delimiter = ' ', hide = true)]
    slot_command: Vec<OsString>,
}

#[derive(Debug, Subcommand)]
enum WorkerCommand {
    #[command(flatten)]
    Control(ControlSubcommand),
    Add(Box<add::Add>),
    Projects(projects::Projects),
    Share(projects::Share),
    Doctor(doctor::Doctor),
    Page(page::Page),
    Site(site::Site),
    Remote(remote::Remote),
    Leave(leave::Leave),
    Export(export::Export),
    Erase(erase::Erase),
    Install(Box<install::Install>),
    Uninstall(install::Uninstall),
    #[cfg(windows)]
    #[command(flatten)]
    Windows(windows::Command),
}

impl Worker {
    /// Runs the command.
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self.command {
            Some(WorkerCommand::Add(add)) => Box::pin(add.run(context)).await,
            Some(WorkerCommand::Projects(projects)) => projects.run(context),
            Some(WorkerCommand::Share(share)) => Box::pin(share.run(context)).await,
            Some(WorkerCommand::Doctor(doctor)) => Box::pin(doctor.run(context)).await,
            Some(WorkerCommand::Control(command)) => command.run(context).await,
            Some(WorkerCommand::Page(page)) => page.run(context).await,
            Some(WorkerCommand::Site(site)) => Box::pin(site.run(context)).await,
            Some(WorkerCommand::Remote(remote)) => remote.run(context).await,
            Some(WorkerCommand::Leave(leave)) => Box::pin(leave.run(context)).await,
            Some(WorkerCommand::Export(export)) => Box::pin(export.run(context)).await,
            Some(WorkerCommand::Erase(erase)) => Box::pin(erase.run(context)).await,
            Some(WorkerCommand::Install(install)) => Box::pin(install.run(context)).await,
            Some(WorkerCommand::Uninstall(uninstall)) => uninstall.run(context),
            #[cfg(windows)]
            Some(WorkerCommand::Windows(command)) => Box::pin(command.run(context)).await,
            None => Box::pin(self.work(context)).await,
        }
    }

    async fn work(mut self, context: &Context) -> Result<(), Failure> {
        let slots = slot_program(&self.slot_command)?;
        let yes = self.yes;
        let mut invites = Vec::new();
        for join in std::mem::take(&mut self.join) {
            invites.push(join.invite(context.terminal).await?);
        }
        let (raw, set) = self.load_config(invites, context)?;
        apply_proxy(&raw);
        let is_sharing_chosen = raw.peers.mode.is_some();
        let update = raw.update.clone();
        let proxy = raw.proxy.clone();
        let mut config = Config::new(raw).map_err(Failure::bad_input)?;
        let traffic = Arc::new(TrafficMeter::default());
        // Nothing is transferred before the worker has read its limits and sensors.
        traffic.set_limit(None, true);
        let updates = UpdateChecker::new(&update, proxy.as_ref(), &config.data_dir, &traffic)?;
        let data = config.data_dir.clone();
        if has_new_project(&set, &data)? {
            if running::reload(&data).await? {
                return add_to_running(config, &set, (&slots, yes), context).await;
            }
        } else if !set.joins.is_empty() && running::reload(&data).await.unwrap_or(false) {
            return Err(already_joined(&data));
        }
        consent::skip_withdrawn(&mut config, |invite| set.is_joining(invite), context)?;
        let method = consent::require(&config, &slots, yes, context).await?;
        if method == Some(ConsentMethod::PROMPT) && !is_sharing_chosen {
            consent::sharing::choose(&mut config)?;
        }
        set.store(&data, consent::is_interactive())?;
        let mut signals = Signals::listen()?;
        loop {
            let computing = compute(
                config.clone(),
                slots.clone(),
                (updates.as_ref(), &traffic),
                &mut signals,
                context,
            );
            let (installed, version) = match Box::pin(computing).await? {
                Exit::Update(installed, version) => (installed, version),
                Exit::Stopped => return Ok(()),
            };
            match trial::run(&installed, &data, &mut signals).await? {
                TrialOutcome::Works => {
                    context.terminal.note(&format!("updated to manyhands {version}; restarting"));
                    return Err(trial::exec(&installed, &mut signals).await.into());
                }
                TrialOutcome::Stopped => return Ok(()),
                TrialOutcome::DoesNotWork => {
                    installed.roll_back(version)?;
                    crate::update::watch::skip_version(&data, version);
                    let outcome = "failed to start and was rolled back";
                    context.terminal.note(&format!("manyhands {version} {outcome}"));
                }
            }
        }
    }

    /// Reads the settings file, and applies the command-line overrides.
    fn load_config(
        self,
        invites: Vec<Invite>,
        context: &Context,
    ) -> Result<(RawConfig, ProjectSet), Failure> {
        let mut raw = read_config(self.config.as_deref())?;
        let data = data_dir(self.data, &raw, context)?;
        match self.config {
            Some(path) => raw.settings = Some(path),
            None => raw = read_folder_settings(&data)?,
        }
        let set = ProjectSet::merge(&mut raw, &data, invites)?;
        set.allow_native(&mut raw, &self.native)?;
        raw.data_dir = Some(data);
        raw.slots = self.slots.or(raw.slots);
        raw.until_idle = self.until_idle.or(raw.until_idle);
        raw.drain_grace = self.grace.or(raw.drain_grace);
        raw.peers.mode = self.peers.or(raw.peers.mode);
        raw.nickname = self.nickname.or(raw.nickname);
        raw.always = self.always.then_some(true).or(raw.always);
        Ok((raw, set))
    }
}

/// Whether the command names a project that the machine does not work for with that invite.
fn has_new_project(set: &ProjectSet, data: &Path) -> Result<bool, Failure> {
    let list = ProjectList::read(data).map_err(failure::list)?;
    let is_active = |invite: &Invite| {
        list.current().any(|it| it.is_served_by(invite) && !it.is_paused && it.ended.is_none())
    };
    Ok(!set.joins.iter().all(is_active))
}

fn already_joined(data: &Path) -> Failure {
    let folder = data.display();
    Failure::failed(format!("another worker is using the data folder {folder}, for this project"))
        .hint("see `manyhands worker status`; machines that share a home folder each need --data")
}

/// Obtains consent for the new projects, and hands them to the worker that is running.
async fn add_to_running(
    mut config: Config,
    set: &ProjectSet,
    (slots, yes): (&SlotProgram, bool),
    context: &Context,
) -> Result<(), Failure> {
    config.projects.retain(|project| set.is_joining(&project.invite));
    if config.projects.iter().any(|it| it.native.is_some() && !set.is_configured(&it.invite)) {
        let hint = "stop the worker first, or join without --native";
        return Err(
            Failure::bad_input("a running worker cannot start to accept native jobs").hint(hint)
        );
    }
    consent::require(&config, slots, yes, context).await?;
    set.store(&config.data_dir, true)?;
    running::reload(&config.data_dir).await?;
    for invite in &set.joins {
        running::report_added(&config.data_dir, &project(invite), context).await?;
    }
    Ok(())
}

/// Why the worker has stopped.
enum Exit {
    Stopped,
    Update(Installed, Version),
}

/// Runs the worker until it is stopped or an update is installed.
async fn compute(
    config: Config,
    slots: SlotProgram,
    (updates, traffic): (Option<&UpdateChecker>, &Arc<TrafficMeter>),
    signals: &mut Signals,
    context: &Context,
) -> Result<Exit, Failure> {
    let (status, status_receiver) = watch::channel(Status::default());
    let (stop_sender, stop_receiver) = watch::channel(Stop::Run);
    // Spawn the worker onto the runtime's threads, so that its events need not wake the main
    // thread.
    let mut task = JoinSet::new();
    let computing = run_metered(config, slots, (status, stop_receiver), Arc::clone(traffic));
    let printing = print_changes(context.terminal, status_receiver);
    task.spawn(async move { tokio::join!(computing, printing).0 });
    let stopping = async {
        signals.next().await;
        stop_sender.send_replace(Stop::Drain);
        signals.forced().await;
        stop_sender.send_replace(Stop::Now);
        std::future::pending::<()>().await;
    };
    let update = async {
        match updates {
            Some(updates) => updates.wait_for_update(context.terminal).await,
            None => std::future::pending().await,
        }
    };
    let computing = async { task.join_all().await.into_iter().collect::<Result<(), _>>() };
    tokio::pin!(computing, stopping);
    tokio::select! {
        result = &mut computing => result.map(|()| Exit::Stopped).map_err(Failure::failed),
        () = &mut stopping => Ok(Exit::Stopped),
        (installed, version) = update => {
            stop_sender.send_replace(Stop::Drain);
            tokio::select! {
                result = computing => {
                    result.map(|()| Exit::Update(installed, version)).map_err(Failure::failed)
                }
                () = stopping => Ok(Exit::Stopped),
            }
        }
    }
}

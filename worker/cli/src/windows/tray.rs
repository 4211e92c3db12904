//! `manyhands worker tray`: the volunteer's icon in the notification area, and its worker.
//!
//! The tray starts the worker once there is a project, and the worker follows the project list. So
//! a second process, started by a link, only needs to change that list.

mod icon;
mod menu;

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use manyhands_console::browser;
use manyhands_console::failure::Failure;
use manyhands_console::signals::Signals;
use manyhands_os::windows::desktop;
use manyhands_proto::invite::Invite;
use manyhands_worker::ConsentPage;
use manyhands_worker::consent::{ConsentState, project};
use manyhands_worker::control::snapshot::OwnerCommand;
use manyhands_worker::control::{self, Request, Snapshot};
use manyhands_worker::internal::CommandRequest;
use tokio::task::JoinSet;

use self::menu::{Action, Menu, View};
use super::instance::{self, Instance};
use super::supervisor::Supervisor;
use crate::add::ConsentFlow;
use crate::context::Context;
use crate::project_set::ProjectSet;
use crate::settings::Location;
use crate::{consent, failure, running};

const REFRESH: Duration = Duration::from_secs(1);

/// The default grace period. Programs get half of it, so a logoff is not delayed for long.
const GRACE: [&str; 2] = ["--grace", "8s"];

/// Show the tray icon, and run the worker for the projects in its settings
#[derive(Debug, Args)]
pub(crate) struct Tray {
    /// An invite to a project; the browser opens to ask for your consent
    #[arg(value_name = "INVITE")]
    invite: Option<String>,
    /// Do not open the browser at startup, even if this machine has not joined a project yet
    #[arg(long)]
    quiet: bool,
    /// The settings file [default: settings.toml in the data folder]
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// The worker's data folder [default: the folder that `manyhands worker` uses]
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
}

impl Tray {
    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        desktop::leave_console();
        self.start(context).await.inspect_err(show_error)
    }

    async fn start(self, context: &Context) -> Result<(), Failure> {
        let location = Location::new(self.config.as_deref(), self.data, context)?;
        let invite = self.invite.map(|text| text.parse::<Invite>()).transpose();
        let invite = invite.map_err(Failure::bad_input)?;
        let projects = Projects::read(&location).unwrap_or_default();
        // Ask again if the consent text has changed.
        let invite = invite.or(projects.needs_consent);
        let needs_consent_page = invite.is_some() || (projects.joined.is_empty() && !self.quiet);
        let profile = context.profile()?;
        let Some(_instance) = Instance::acquire(profile)? else {
            return match (needs_consent_page, self.quiet) {
                (true, _) => tokio::select! {
                    result = show_consent_page(location, invite) => result,
                    // The other tray exits when it is uninstalled.
                    () = instance::wait_for_exit(profile) => Ok(()),
                },
                (false, false) => open_page(&location).await,
                (false, true) => Ok(()),
            };
        };
        let mut pages = JoinSet::new();
        if needs_consent_page {
            pages.spawn(show_consent_page(location.clone(), invite));
        }
        let menu = Menu::start()?;
        let joined = Vec::new();
        RunningTray { location, menu, joined, worker: None, pages }.run().await
    }
}

/// The configured projects, grouped by consent state.
#[derive(Default)]
struct Projects {
    /// The key and name of each project with consent.
    joined: Vec<(String, String)>,
    needs_consent: Option<Invite>,
    has_grace: bool,
}

impl Projects {
    fn read(location: &Location) -> Result<Self, Failure> {
        let mut raw = location.read()?;
        let mut list = ProjectSet::merge(&mut raw, &location.data, Vec::new())?.list;
        list.include(&raw.project);
        let mut projects = Self { has_grace: raw.drain_grace.is_some(), ..Self::default() };
        for invite in raw.invites() {
            let Some(listed) = list.get(&project(&invite)) else { continue };
            match list.consent(listed) {
                ConsentState::Given => projects.joined.push((listed.key(), listed.title())),
                ConsentState::Unknown => projects.needs_consent = Some(invite),
                ConsentState::Withdrawn(_) => {}
            }
        }
        Ok(projects)
    }
}

/// The tray that holds the lock.
struct RunningTray {
    location: Location,
    menu: Menu,
    joined: Vec<(String, String)>,
    worker: Option<Supervisor>,
    /// The open consent page, if any.
    pages: JoinSet<Result<(), Failure>>,
}

impl RunningTray {
    async fn run(mut self) -> Result<(), Failure> {
        let mut signals = Signals::listen()?;
        loop {
            let view = self.refresh().await;
            self.menu.show(view);
            let result = tokio::select! {
                () = signals.next() => break,
                () = finished(self.worker.as_mut()) => {
                    // The icon stays if the worker has exited because its last project was left.
                    if Projects::read(&self.location).is_ok_and(|it| !it.joined.is_empty()) {
                        break;
                    }
                    self.worker = None;
                    Ok(())
                }
                () = tokio::time::sleep(REFRESH) => Ok(()),
                Some(result) = self.pages.join_next() => result.unwrap_or(Ok(())),
                action = self.menu.next() => match action {
                    Action::Quit => break,
                    action => self.act(action).await,
                },
            };
            if let Err(failure) = result {
                // The message box blocks until it is dismissed, so show it on another thread.
                std::thread::Builder::new()
                    .name("error".to_owned())
                    .spawn(move || show_error(&failure))?;
            }
        }
        self.menu.show(View::with_status("Saving work and stopping"));
        self.stop_worker().await;
        self.menu.close().await;
        Ok(())
    }

    async fn act(&mut self, action: Action) -> Result<(), Failure> {
        match action {
            Action::Send(command) => {
                let request = CommandRequest(command);
                control::call(&self.location.data, request).await.map_err(Failure::failed)?;
            }
            Action::OpenPage => open_page(&self.location).await?,
            Action::Join => {
                self.pages.abort_all();
                self.pages.spawn(show_consent_page(self.location.clone(), None));
            }
            Action::Leave(key) => {
                let mut consents = consent::read(&self.location.data)?;
                let left = consents.withdraw_unlocked(|it| it == key, consent::withdrawal);
                left.map_err(failure::consent)?;
                running::reload(&self.location.data).await?;
            }
            Action::Quit => {}
        }
        Ok(())
    }

    async fn stop_worker(&mut self) {
        if let Some(worker) = self.worker.take() {
            worker.stop().await;
        }
    }

    /// Starts the worker if it has a project, and describes it.
    async fn refresh(&mut self) -> View {
        let mut error = None;
        match Projects::read(&self.location) {
            Ok(Projects { joined, has_grace, .. }) => {
                // A worker that has failed may work with other projects.
                let has_failed = self.worker.as_ref().is_some_and(|it| it.last_error().is_some());
                if has_failed && joined != self.joined {
                    self.stop_worker().await;
                }
                if self.worker.is_none() && !joined.is_empty() {
                    let options = if has_grace { &[][..] } else { &GRACE };
                    self.worker = Some(Supervisor::start(&self.location, options));
                }
                self.joined = joined;
            }
            Err(failure) => error = Some(failure.message().to_owned()),
        }
        let response = control::call(&self.location.data, Request::Snapshot).await.ok();
        let snapshot = response.and_then(|text| serde_json::from_str::<Snapshot>(&text).ok());
        let error = error.or_else(|| self.worker.as_ref()?.last_error());
        let view = match (snapshot, error) {
            (Some(snapshot), _) => describe(&snapshot),
            (None, Some(error)) => View::with_status(&format!("Stopped: {error}")),
            (None, None) if self.worker.is_some() => View::with_status("Starting"),
            (None, None) => View::with_status("No project joined"),
        };
        View { projects: self.joined.clone(), ..view }
    }
}

fn describe(snapshot: &Snapshot) -> View {
    let governor = &snapshot.governor;
    let command = snapshot.governor.owner_command();
    let running = snapshot.projects.iter().map(|project| project.slots).sum::<usize>();
    let disconnected = snapshot.projects.iter().filter(|it| !it.coordinator.is_connected);
    let problems = disconnected.filter_map(|it| {
        let link = || it.coordinator.refused.clone().or_else(|| it.coordinator.away.clone());
        let reason = it.state.explain(it.farewell.as_deref()).or_else(link)?;
        Some(menu::line(&format!("{}: {reason}", it.title)))
    });
    let science = snapshot.science().next().map(|it| menu::line(&it.to_string()));
    View {
        details: science.into_iter().chain(problems).collect(),
        is_computing: governor.slots > 0 && running > 0,
        is_paused: Some(matches!(command, OwnerCommand::Pause | OwnerCommand::Snooze { .. })),
        ..View::with_status(&snapshot.state_line())
    }
}

async fn finished(worker: Option<&mut Supervisor>) {
    match worker {
        Some(worker) => worker.finished().await,
        None => std::future::pending().await,
    }
}

async fn show_consent_page(location: Location, invite: Option<Invite>) -> Result<(), Failure> {
    let page = ConsentPage::open().await?;
    browser::open(page.address())?;
    ConsentFlow { location: &location, has_tray: true }.run(page, invite).await.map(drop)
}

async fn open_page(location: &Location) -> Result<(), Failure> {
    let response = control::call(&location.data, Request::Page).await.map_err(Failure::failed)?;
    if response.starts_with("http://") {
        browser::open(&response)
    } else {
        Err(Failure::failed(response))
    }
}

fn show_error(failure: &Failure) {
    desktop::show_error(&menu::sentence(failure.message()));
}

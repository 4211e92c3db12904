//! `manyhands worker install` and `uninstall` on Windows: the tray icon for a user, or a service
//! for the machine. Neither command overwrites or removes settings.

use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use manyhands_console::failure::Failure;
use manyhands_os::{advice, disk};
use manyhands_worker::config::Config;
use manyhands_worker::{add_project, isolation};

use super::autostart::{Autostart, Launch};
use super::instance;
use super::service::registration::{self, Registration};
use crate::consent;
use crate::context::Context;
use crate::install::{Install, Uninstall};
use crate::project_set::ProjectSet;
use crate::selector::service_data;
use crate::settings::{Location, slot_program};
use crate::update::program::is_in_program_files;

/// A reporter checks for its autostart entry every two seconds while the service is stopped.
const REPORTER_EXIT_TIME: Duration = Duration::from_secs(4);

/// Changes to the machine, each with the description that `--print` shows.
#[derive(Default)]
struct Steps<'a>(Vec<(String, Action<'a>)>);

type Action<'a> = Box<dyn FnOnce() -> io::Result<()> + 'a>;

impl<'a> Steps<'a> {
    fn add(&mut self, label: impl Into<String>, action: impl FnOnce() -> io::Result<()> + 'a) {
        self.0.push((label.into(), Box::new(action)));
    }

    fn run(self, only_print: bool, context: &Context) -> Result<(), Failure> {
        for (label, action) in self.0 {
            if !only_print {
                let failed = |error| format!("cannot {label}: {}", advice::describe(&error));
                action().map_err(|error| Failure::failed(failed(error)))?;
            }
            context.terminal.line(&if only_print { label } else { format!("done: {label}") })?;
        }
        Ok(())
    }
}

impl Install {
    pub(crate) async fn run(mut self, context: &Context) -> Result<(), Failure> {
        // The MSI passes an empty nickname if the user entered none.
        self.nickname.take_if(|name| name.is_empty());
        let location = self.location(context)?;
        if !self.print {
            self.preflight(&location, context).await?;
        }
        let profile = context.profile()?.to_owned();
        let mut steps = Steps::default();
        if self.scope.system {
            let label =
                format!("create {}, inaccessible to ordinary users", location.data.display());
            steps.add(label, || registration::create_folders(&location));
        }
        for invite in &self.join {
            let (settings, nickname) = (&location.settings, self.nickname.as_deref());
            let label = format!("add {} to {}", invite.endpoint(), settings.display());
            steps.add(label, move || {
                add_project(settings, invite, nickname).map_err(io::Error::other)
            });
        }
        match self.scope.system {
            true => self.register_service(&location, &mut steps)?,
            false => self.register_tray(&location, &profile, &mut steps)?,
        }
        steps.run(self.print, context)?;
        if self.print || self.scope.system {
            return Ok(());
        }
        // The tray's worker may be running.
        let set = ProjectSet::merge(&mut location.read()?, &location.data, self.join.clone())?;
        set.store(&location.data, true)
    }

    fn location(&self, context: &Context) -> Result<Location, Failure> {
        if !self.scope.system {
            return Location::new(self.config.as_deref(), self.data.clone(), context);
        }
        let config = self.config.as_ref().map(std::path::absolute).transpose()?;
        let data = service_data();
        Ok(Location { settings: config.unwrap_or_else(|| data.with_extension("toml")), data })
    }

    /// Checks the preconditions, and obtains consent.
    async fn preflight(&self, location: &Location, context: &Context) -> Result<(), Failure> {
        if self.scope.system {
            open_as_administrator()?;
            let program = std::env::current_exe()?;
            if !is_in_program_files(&program) {
                let reason = "a service must not run a program that ordinary users can replace";
                return Err(Failure::bad_input(format!("{}: {reason}", program.display()))
                    .hint("install the MSI, or copy the program to a folder in Program Files"));
            }
        }
        let mut raw = location.read()?;
        raw.join(self.join.clone());
        raw.nickname = self.nickname.clone().or(raw.nickname);
        let config = Config::new(raw).map_err(Failure::bad_input)?;
        let slots = slot_program(&self.slot_command)?;
        // Projects that are already in the settings got consent when they were added.
        let is_selected = |invite| self.join.is_empty() || self.join.contains(invite);
        let mut selected = config.clone();
        selected.projects =
            config.projects.iter().filter(|it| is_selected(&it.invite)).cloned().collect();
        if !self.scope.system {
            return consent::require(&selected, &slots, self.yes, context).await.map(drop);
        }
        // The service records the consent itself, and skips withdrawn projects. An installer must
        // never wait for input.
        for project in selected.projects.iter().filter(|_| !self.yes) {
            consent::obtain(&selected, &project.invite, &slots, self.yes, context).await?;
        }
        Ok(())
    }

    fn register_service<'a>(
        &self,
        location: &'a Location,
        steps: &mut Steps<'a>,
    ) -> io::Result<()> {
        steps.add("stop the service, if it is running", || Registration::open()?.stop());
        steps.add("register the service to run under the LocalService account", || {
            Registration::open()?.create(location)
        });
        let reporter = Launch::new(&["worker", "report-activity"].map(OsString::from))?;
        steps.add(format!("run at every user's logon: {reporter}"), move || {
            Autostart::Reporter.set(&reporter)
        });
        if !self.no_start {
            steps.add("start the service", || Registration::open()?.start());
        }
        Ok(())
    }

    fn register_tray<'a>(
        &self,
        location: &Location,
        profile: &'a Path,
        steps: &mut Steps<'a>,
    ) -> io::Result<()> {
        let mut args = Vec::from(["worker", "tray", "--quiet"].map(OsString::from));
        // Windows ignores an autostart command of more than 260 characters, so omit defaults.
        if self.config.is_some() {
            args.extend(["--config".into(), location.settings.clone().into()]);
        }
        if self.data.is_some()
            || std::env::var_os("LOCALAPPDATA").is_none_or(|it| !location.data.starts_with(it))
        {
            args.extend(["--data".into(), location.data.clone().into()]);
        }
        let (at_logon, now) = (Launch::new(&args)?, Launch::new(&args)?);
        remove_scheduled_task(steps);
        steps.add(format!("run at logon: {at_logon}"), move || Autostart::Tray.set(&at_logon));
        if !self.no_start {
            steps.add("start the tray icon", move || {
                instance::stop(profile).and_then(|()| now.start())
            });
        }
        Ok(())
    }
}

impl Uninstall {
    pub(crate) fn run(self, context: &Context) -> Result<(), Failure> {
        let profile = context.profile()?.to_owned();
        let mut steps = Steps::default();
        if self.scope.system {
            if !self.print && !open_as_administrator()?.exists()? && !Autostart::Reporter.is_set() {
                return Err(Failure::bad_input("no service is installed"));
            }
            steps.add("remove the idle-detection helper from autostart", || {
                Autostart::Reporter.remove()
            });
            if !self.no_stop {
                steps.add("stop the service", || Registration::open()?.stop());
                // Reporters in other sessions would prevent the MSI from replacing the program.
                steps.add("wait for the idle-detection helpers to exit", || {
                    std::thread::sleep(REPORTER_EXIT_TIME);
                    Ok(())
                });
            }
            // A deleted service cannot be created again while any program has it open.
            if !self.for_upgrade {
                steps.add("delete the service", || Registration::open()?.delete());
            }
        } else {
            remove_scheduled_task(&mut steps);
            if steps.0.is_empty() && !Autostart::Tray.is_set() && !instance::is_running(&profile) {
                return Err(Failure::bad_input("the tray icon is not installed for this user"));
            }
            steps.add("remove the tray icon from autostart", || Autostart::Tray.remove());
            if !self.no_stop {
                steps.add("stop the tray icon and its worker", || instance::stop(&profile));
                steps.add("delete Manyhands' AppContainer profiles", isolation::remove_containers);
            }
        }
        steps.run(self.print, context)?;
        context.terminal.line("settings, keys and results were not removed")
    }
}

fn open_as_administrator() -> Result<Registration, Failure> {
    Registration::open().map_err(|error| match error.kind() {
        io::ErrorKind::PermissionDenied => {
            Failure::bad_input("only an administrator can manage the system service")
                .hint("run this in an elevated terminal, or omit --system")
        }
        _ => error.into(),
    })
}

/// Earlier releases installed a scheduled task, which would start a second worker.
fn remove_scheduled_task(steps: &mut Steps<'_>) {
    let local = std::env::var_os("LOCALAPPDATA").map(PathBuf::from);
    let file = local.map(|it| it.join(r"manyhands\worker-task.xml")).filter(|it| it.is_file());
    let Some(file) = file else { return };
    steps.add("remove the scheduled task of an earlier release", move || {
        for verb in [&["/End"][..], &["/Delete", "/F"]] {
            // The command fails if the task was never registered.
            let mut command = Command::new("schtasks");
            command.args(verb).args(["/TN", "Manyhands worker"]);
            command.stdout(Stdio::null()).stderr(Stdio::null()).status()?;
        }
        disk::remove_file(&file)
    });
}

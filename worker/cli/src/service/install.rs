//! `manyhands worker install` on Unix: writes the service's files and starts it.

use std::path::{Path, PathBuf};

use manyhands_console::failure::Failure;
use manyhands_console::terminal::plain;
use manyhands_proto::invite::Invite;
use manyhands_worker::config::{Config, RawConfig, RawProject};
use manyhands_worker::consent::project;
use manyhands_worker::internal::{examine_native, with_project};

use super::definition::{MARKER, Service, ServicePaths, inside_home, is_generated};
use super::files::{self, PlannedFile};
use super::select::service;
use super::systemd;
use crate::context::Context;
use crate::install::Install;
use crate::project_set::ProjectSet;
use crate::{consent, running, settings};

struct Plan {
    service: Service,
    config: Config,
    program: PathBuf,
    files: Vec<PlannedFile>,
    /// The drop-in of an earlier installation with native jobs, if this one allows none.
    obsolete: Option<PathBuf>,
    /// Whether the service is installed for other projects, which it keeps.
    is_addition: bool,
}

impl Install {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let mut plan = self.plan(context)?;
        if self.print {
            return plan.print(self.no_start, context);
        }
        self.check(&plan)?;
        let slots = settings::slot_program(&self.slot_command)?;
        if plan.is_addition {
            let keys: Vec<String> = self.join.iter().map(project).collect();
            plan.config.projects.retain(|it| keys.contains(&project(&it.invite)));
        }
        if self.scope.system {
            // The service runs as a different user, and records the consent on its first start.
            for project in &plan.config.projects {
                consent::obtain(&plan.config, &project.invite, &slots, self.yes, context).await?;
            }
            consent::native::obtain(&plan.config, self.yes, context)?;
        } else {
            consent::require(&plan.config, &slots, self.yes, context).await?;
        }
        for file in &plan.files {
            file.write()?;
            context.terminal.line(&format!("wrote {}", file.path.display()))?;
        }
        if let Some(path) = &plan.obsolete {
            std::fs::remove_file(path).map_err(|error| files::failure(path, &error))?;
            context.terminal.line(&format!("removed {}", path.display()))?;
        }
        if plan.config.projects.iter().any(|project| project.native.is_some()) {
            let finding = examine_native(slots, true).await;
            if !finding.has_passed() {
                context.terminal.note(&format!("warning: native jobs: {}", plain(&finding.detail)));
            }
        }
        if self.no_start {
            return Ok(());
        }
        if plan.is_addition && self.add_to_running(&plan, context).await? {
            return Ok(());
        }
        let mut start = plan.service.start.iter();
        start.try_for_each(|argv| files::run(argv)).map_err(|failure| {
            failure.hint("the service stays installed; `manyhands worker uninstall` removes it")
        })?;
        context
            .terminal
            .line("the worker is running, and will start automatically after a reboot")?;
        if let Some(note) = plan.service.note {
            context.terminal.note(note);
        }
        Ok(())
    }

    /// Hands the new projects to the service. Returns whether it is running.
    async fn add_to_running(&self, plan: &Plan, context: &Context) -> Result<bool, Failure> {
        let data = &plan.config.data_dir;
        if self.scope.system {
            // It records the consent when it starts.
            return files::run(&systemd::restart_system_service()).map(|()| false);
        }
        let mut raw = RawConfig::read(&plan.service.settings).map_err(Failure::bad_input)?;
        ProjectSet::merge(&mut raw, data, self.join.clone())?.store(data, true)?;
        if !running::reload(data).await? {
            return Ok(false);
        }
        for invite in &self.join {
            running::report_added(data, &project(invite), context).await?;
        }
        Ok(true)
    }

    /// The text and the content of the installed service's settings, if they have other projects.
    fn installed_settings(
        &self,
        service: &Service,
    ) -> Result<Option<(String, RawConfig)>, Failure> {
        let text = std::fs::read_to_string(&service.settings).ok();
        let Some(text) = text.filter(|it| self.config.is_none() && is_generated(it)) else {
            return Ok(None);
        };
        let mut raw = RawConfig::read(&service.settings).map_err(Failure::bad_input)?;
        let is_other = |it: &Invite| self.join.iter().all(|new| project(new) != project(it));
        let data = self.data.as_ref().map(std::path::absolute).transpose()?;
        if !raw.invites().iter().any(is_other) || data.is_some() && data != raw.data_dir {
            return Ok(None);
        }
        raw.project.extend(raw.invite.take().map(RawProject::new));
        Ok(Some((text, raw)))
    }

    fn plan(&self, context: &Context) -> Result<Plan, Failure> {
        let service = service(self.scope.system)?;
        let (installed, raw) = self.installed_settings(&service)?.unzip();
        let mut raw = raw.map_or_else(|| settings::read_config(self.config.as_deref()), Ok)?;
        raw.nickname = self.nickname.clone().or(raw.nickname);
        raw.join(self.join.clone());
        raw.allow_native(&self.native).map_err(Failure::bad_input)?;
        let data = match &service.data {
            Some(folder) => folder.clone(),
            None => settings::data_dir(self.data.clone(), &raw, context)?,
        };
        let data = std::path::absolute(data)?;
        raw.data_dir = Some(data.clone());
        let mut files = Vec::new();
        let settings = match &self.config {
            Some(path) => std::path::absolute(path)?,
            None => {
                let nickname = self.nickname.as_deref();
                let add = |text: String, it| with_project(&text, &service.settings, it, nickname);
                let text = installed.clone().map(|text| self.join.iter().try_fold(text, add));
                let text =
                    text.unwrap_or_else(|| Ok(settings(&raw))).map_err(Failure::bad_input)?;
                files.push(PlannedFile { path: service.settings.clone(), text, mode: 0o600 });
                service.settings.clone()
            }
        };
        let program = std::env::current_exe()?;
        let paths = ServicePaths { program: &program, settings: &settings, data: &data };
        let text = service.describe(&paths)?;
        files.push(PlannedFile { path: service.file.clone(), text, mode: 0o644 });
        let config = Config::new(raw).map_err(Failure::bad_input)?;
        let mut obsolete = None;
        if let Some((path, text)) = service.native.clone() {
            if config.projects.iter().any(|project| project.native.is_some()) {
                files.push(PlannedFile { path, text, mode: 0o644 });
            } else if path.exists() && files::check_generated(&path).is_ok() {
                obsolete = Some(path);
            }
        }
        Ok(Plan { service, config, program, files, obsolete, is_addition: installed.is_some() })
    }

    /// Checks the preconditions before anything is changed.
    fn check(&self, plan: &Plan) -> Result<(), Failure> {
        if self.scope.system && !nix::unistd::Uid::effective().is_root() {
            let hint = "use sudo, or omit --system to install a service for your user";
            return Err(Failure::bad_input("only root can install a system service").hint(hint));
        }
        plan.service.check_program(&plan.program)?;
        if !self.no_start {
            plan.service.check_system()?;
        }
        plan.files.iter().try_for_each(|file| files::check_generated(&file.path))
    }
}

impl Plan {
    fn print(&self, no_start: bool, context: &Context) -> Result<(), Failure> {
        let terminal = context.terminal;
        for PlannedFile { path, text, mode } in &self.files {
            terminal.line(&format!("write {} (mode {mode:03o}):\n{text}", path.display()))?;
        }
        let start = if no_start { &[][..] } else { &self.service.start };
        start.iter().try_for_each(|argv| terminal.line(&format!("run: {}", argv.join(" "))))
    }
}

/// Renders the settings file. A data folder that is not UTF-8 is omitted; the service file rejects
/// it.
fn settings(raw: &RawConfig) -> String {
    let text = |text: &str| toml::Value::from(text).to_string();
    let mut lines = vec![format!("# {MARKER}")];
    lines.extend(raw.invite.as_ref().map(|it| format!("invite = {}", text(&it.to_string()))));
    lines.extend(raw.nickname.as_ref().map(|it| format!("nickname = {}", text(it))));
    let home = std::env::home_dir();
    let data_dir = raw.data_dir.as_ref().and_then(|it| abbreviate_home(it, home.as_deref()));
    lines.extend(data_dir.map(|it| format!("data_dir = {}", text(&it))));
    // Tables come last, because any later key would belong to them.
    for project in &raw.project {
        lines.push(format!("[[project]]\ninvite = {}", text(&project.invite.to_string())));
        if let Some(native) = &project.native {
            let keys: Vec<String> = native.signers.iter().map(|it| text(&it.to_string())).collect();
            lines.push(format!("[project.native]\nsigners = [{}]", keys.join(", ")));
        }
    }
    lines.iter().map(|line| format!("{line}\n")).collect()
}

/// Abbreviates the home folder as `~`, so that the path stays valid if the home folder moves.
fn abbreviate_home(path: &Path, home: Option<&Path>) -> Option<String> {
    match inside_home(path, home) {
        Some(inside) => Some(format!("~/{}", inside.to_str()?)),
        None => path.to_str().map(str::to_owned),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_in_home_use_a_tilde() {
        let abbreviate =
            |path, home: &str| abbreviate_home(Path::new(path), Some(Path::new(home))).unwrap();
        assert_eq!(abbreviate("/home/ada/.config/manyhands", "/home/ada"), "~/.config/manyhands");
        assert_eq!(abbreviate("/var/lib/x", "/home/ada"), "/var/lib/x");
        assert_eq!(abbreviate("/var/lib/x", "/"), "/var/lib/x");
    }

    #[test]
    fn settings_round_trip() {
        let invites: [Invite; 2] = [
            "manyhands://192.0.2.1:1/#25njqamcweflpvkl73j4szahhihoc4xt3ktcgjnpaingr5yhkena",
            "manyhands+plain://127.0.0.1:9/",
        ]
        .map(|invite| invite.parse().unwrap());
        for count in 1..=invites.len() {
            let mut raw = RawConfig {
                nickname: Some("attic \"2\"".to_owned()),
                data_dir: Some("/var/lib/x".into()),
                ..RawConfig::default()
            };
            raw.join(invites[..count].to_vec());
            let parsed = RawConfig::parse(&settings(&raw), Path::new("w.toml")).unwrap();
            assert_eq!(parsed, raw);
        }
    }
}

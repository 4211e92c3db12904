//! Remote control from the owner's page on a project's site. It is off until the owner allows it on
//! this machine. It can only make the worker do less than the local limits and commands allow.

use std::time::Duration;

use manyhands_core::worker::governor::ControlCommand;
use manyhands_proto::v1;
use manyhands_proto::v1::remote_command::Action;
use manyhands_proto::v1::worker_message::Message;
use tokio::time::Instant;

use super::state::Agent;
use crate::state_files::RemoteState;

/// The coordinator forgets a state that is not repeated.
const REPEAT_INTERVAL: Duration = Duration::from_secs(300);
/// The minimum time between states that differ only in their detail, such as a countdown.
const DETAIL_INTERVAL: Duration = Duration::from_secs(15);

impl Agent {
    /// Follows the commands that coordinators have sent, as far as they are allowed.
    pub(super) fn obey_remote_commands(&mut self) {
        for index in self.indices() {
            let action = self.projects.get_mut(&index).and_then(|it| it.site.command.take());
            let Some(action) = action.filter(|_| self.machine.remote.is_allowed()) else {
                continue;
            };
            let is_running = self.machine.governor.owner_command() == ControlCommand::Resume;
            let (command, state) = match action {
                _ if !is_running && !self.machine.remote.is_in_effect() => continue,
                Action::Unspecified => continue,
                Action::Pause => (ControlCommand::Pause, RemoteState::InEffect),
                Action::Resume => (ControlCommand::Resume, RemoteState::On),
                Action::Finish => (ControlCommand::Finish, RemoteState::InEffect),
            };
            tracing::info!(?command, "following a command from the project's site");
            self.machine.remote.set(state);
            self.machine.governor.set_owner_command(command);
            self.govern();
            self.report_state();
        }
    }

    /// Sends the worker's state to each coordinator that does not have it.
    pub(super) fn report_state(&mut self) {
        let mut status = v1::RemoteStatus::default();
        if self.machine.remote.is_allowed() {
            let (headline, can_resume) = (self.headline(), self.machine.remote.is_in_effect());
            let detail = match self.machine.governor.owner_command() {
                ControlCommand::Pause if can_resume => String::new(),
                ControlCommand::Pause => "on the computer itself, so resume it there".to_owned(),
                _ => headline.detail,
            };
            status = v1::RemoteStatus { state: headline.code, detail, can_resume };
        }
        for project in self.projects.values_mut() {
            let attached = project.connection.attached.as_ref();
            let Some(attached) = attached.filter(|it| it.welcome.has_remote_control) else {
                continue;
            };
            let is_due = match &project.site.reported {
                None => !status.state.is_empty(),
                Some((old, at)) if *old == status => {
                    !old.state.is_empty() && at.elapsed() >= REPEAT_INTERVAL
                }
                Some((old, at)) => {
                    let is_same =
                        (&old.state, old.can_resume) == (&status.state, status.can_resume);
                    !is_same || at.elapsed() >= DETAIL_INTERVAL
                }
            };
            let message = || v1::WorkerMessage { message: Some(Message::Status(status.clone())) };
            if is_due && attached.outgoing.try_send(message()).is_ok() {
                project.site.reported = Some((status.clone(), Instant::now()));
            }
        }
    }
}

//! Handles requests from the control socket and the web page.

use manyhands_core::worker::governor::ControlCommand;
use manyhands_core::worker::governor::hours::Day;

use super::machine::ProjectIndex;
use super::project::Project;
use super::state::Agent;
use crate::clock;
use crate::control::snapshot::DaySummary;
use crate::control::{AgentCall, AgentRequest, Media, Request};
use crate::internal::CommandRequest;

impl Agent {
    pub(super) fn on_request(&mut self, AgentCall { request, reply }: AgentCall) {
        if let AgentRequest::Control(Request::Site { project }) = request
            && let Some(Project { connection, site, .. }) =
                self.projects.get_mut(&ProjectIndex(project))
            && let Some(attached) = &connection.attached
        {
            return site.request_login_link(attached.channel.clone(), reply);
        }
        let response = match request {
            AgentRequest::Control(request) => self.respond(request),
            AgentRequest::Media { project, reply } => {
                let media = self.projects.get(&ProjectIndex(project)).map(|project| Media {
                    coordinator: project.connection.attached.as_ref().map(|it| it.channel.clone()),
                    preview: project.science.preview(),
                });
                return drop(reply.send(media.unwrap_or_default()));
            }
            AgentRequest::SetPolicy(policy) => {
                self.machine.config.owner = *policy;
                self.machine.governor.reconfigure(&self.machine.config);
                self.govern();
                self.machine.governor.core.explain()
            }
        };
        self.publish_snapshot();
        // The client may have disconnected.
        drop(reply.send(response));
    }

    fn respond(&mut self, request: Request) -> String {
        match request {
            Request::Status => self.snapshot().to_string(),
            // Watchers also get the snapshot that is published after every request.
            Request::Snapshot | Request::Watch => self.snapshot_json(),
            Request::Log { days } => self.daily_log(days),
            Request::Peers => {
                let view = |it: &Project| {
                    it.peers.view(self.members[it.index.0].name(), it.cache.direct_bytes())
                };
                let views: Vec<_> = self.projects.values().map(view).collect();
                serde_json::to_string(&views).unwrap_or_default()
            }
            // A command from the machine's owner.
            CommandRequest(command) => {
                self.machine.remote.on_local_command();
                self.machine.governor.set_owner_command(command);
                self.govern();
                let state = self.machine.governor.core.explain();
                if command == ControlCommand::Finish {
                    return format!("finishing the started units, then exiting\n{state}\n");
                }
                format!("{state}\n")
            }
            Request::Remote(is_allowed) => {
                self.machine.remote.allow(is_allowed);
                self.report_state();
                String::new()
            }
            Request::Reload => {
                self.follow_list();
                String::new()
            }
            Request::Stop => {
                self.drain();
                String::new()
            }
            Request::Site { .. } => "the coordinator is unreachable: try again later".to_owned(),
            Request::Page => "this worker has no web page".to_owned(),
        }
    }

    /// Summarises the last `days` days: one line for each, and a total.
    fn daily_log(&self, days: u32) -> String {
        let tally = self.machine.governor.core.tally();
        let today = clock::local().day;
        let earlier_days = i32::try_from(days).unwrap_or(i32::MAX).saturating_sub(1);
        let first = Day(today.0.saturating_sub(earlier_days));
        let mut text = String::new();
        for (day, day_tally) in tally.days().filter(|(day, _)| (first..=today).contains(day)) {
            let DaySummary { date, sentence, .. } = DaySummary::new(day, day_tally);
            text += &format!("{date}  {sentence}\n");
        }
        if days > 1 {
            text += &format!("total       {}\n", DaySummary::sentence(&tally.sum(first, today)));
        }
        text
    }
}

//! Summarises the agent's state for its owner.

use manyhands_core::base::plural::units;
use manyhands_core::worker::governor::limits::{Cores, Limits};
use manyhands_core::worker::governor::reason::Reason;
use manyhands_core::worker::governor::{ControlCommand, WorkerState};

use super::project::Project;
use super::state::Agent;
use crate::control::snapshot::Headline;

impl Agent {
    pub(super) fn headline(&self) -> Headline {
        let governor = &self.machine.governor;
        let new = |code: &str, title: &str, detail: String| Headline {
            code: code.to_owned(),
            title: title.to_owned(),
            detail,
            memory_bytes: None,
        };
        let cause = |cause: fn(&Project) -> Option<String>| {
            self.projects.iter().find_map(cause).unwrap_or_default()
        };
        match (self.activity(), &governor.decision.reason) {
            _ if self.machine.draining.is_some() => {
                new("finishing", "Shutting down", String::new())
            }
            (_, Some(reason)) if governor.decision.slots == 0 => {
                new("paused", "Paused", self.pause_cause(reason))
            }
            _ if governor.owner_command() == ControlCommand::Finish => {
                new("finishing", "Finishing", "the worker stops after its current units".to_owned())
            }
            (WorkerState::Computing(count), _) => {
                let title = format!("Computing {} for {}", units(count), self.busy_projects());
                new("computing", &title, String::new())
            }
            (WorkerState::Waiting(Reason::COORDINATOR_UNREACHABLE), _) => {
                new("offline", "Not connected", cause(|it| it.connection.outage.clone()))
            }
            (WorkerState::Waiting(Reason::Refused), _) => {
                new("no-work", "No work", cause(|it| it.connection.refusal.clone()))
            }
            _ if governor.decision.no_network.is_some() || governor.decision.no_downloads => {
                new("paused", "Paused", "downloads are not allowed now".to_owned())
            }
            _ if self.projects.iter().any(|it| it.protocol.leases().open() > 0) => {
                new("preparing", "Preparing", "downloading and compiling a program".to_owned())
            }
            _ => match self.projects.iter().find_map(|it| it.site.no_work()) {
                Some(why) => Headline {
                    memory_bytes: (why.needed_bytes > 0)
                        .then_some((why.needed_bytes, why.offered_bytes)),
                    ..new("no-work", "No work", why.reason.clone())
                },
                None => {
                    new("no-work", "No work", "the project has none for this computer".to_owned())
                }
            },
        }
    }

    /// The names of the projects that occupy a slot.
    fn busy_projects(&self) -> String {
        let is_busy = |project: &&Project| {
            self.machine.assignments.iter().flatten().any(|it| it.project == project.index)
        };
        self.projects.iter().filter(is_busy).map(Project::title).collect::<Vec<_>>().join(" and ")
    }

    fn pause_cause(&self, reason: &Reason) -> String {
        let cause = match reason {
            Reason::Paused if self.machine.remote.is_in_effect() => {
                "from your page on the project's site"
            }
            Reason::Rule(name) => match &**name {
                "battery" => "on battery",
                "call" => "during a call",
                "heat" => "the machine is too hot",
                "full-screen" => "a program is in full screen",
                "free-disk" => "the disk is almost full",
                "free-memory" | "memory" => "memory is low",
                _ => return format!("by rule `{name}`"),
            },
            _ => {
                let sentence = self.machine.governor.core.explain();
                return sentence.strip_prefix("paused: ").unwrap_or(&sentence).to_owned();
            }
        };
        cause.to_owned()
    }
}

/// The preset of the worker's page that these limits match, or `custom`.
pub(super) fn effort(Limits { idle, in_use, .. }: &Limits) -> &'static str {
    match (idle.cores, in_use.cores, idle.cpu_percent.min(in_use.cpu_percent)) {
        (Cores::Percent(25), Cores::Count(0), 100) => "light",
        (Cores::Percent(100), Cores::Count(0), 100) => "balanced",
        (Cores::Percent(100), Cores::Percent(100), 100) => "full",
        _ => "custom",
    }
}

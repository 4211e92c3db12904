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
            self.projects.values().find_map(cause).unwrap_or_default()
        };
        match (self.activity(), &governor.decision.reason) {
            _ if self.machine.is_draining => new("finishing", "Shutting down", String::new()),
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
            _ if self.projects.is_empty() => self.closed_headline(),
            _ if let Some(cause) = traffic_cause(governor.decision.no_network.as_ref()) => {
                new("paused", "Paused", cause.to_owned())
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
            _ if self.projects.values().any(|it| it.protocol.leases().open() > 0) => {
                new("preparing", "Preparing", "downloading and compiling a program".to_owned())
            }
            _ => match self.projects.values().find_map(|it| it.site.no_work()) {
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

    /// The state while no project is open.
    fn closed_headline(&self) -> Headline {
        let members = || self.shown_projects().map(|index| &self.members[index.0]);
        let (code, title, detail) = match members().find_map(|it| it.error.clone()) {
            Some(error) => ("offline", "Not connected", error),
            None if members().any(|it| it.listed.ended.is_none()) => {
                ("paused", "Paused", "you paused every project".to_owned())
            }
            None if members().count() == 1 => {
                ("no-work", "No work", "the project has ended".into())
            }
            None => ("no-work", "No work", "every project has ended".to_owned()),
        };
        Headline { code: code.to_owned(), title: title.to_owned(), detail, memory_bytes: None }
    }

    /// The names of the projects that occupy a slot.
    fn busy_projects(&self) -> String {
        let is_busy = |project: &&Project| {
            self.machine.assignments.iter().flatten().any(|it| it.project == project.index)
        };
        self.projects
            .values()
            .filter(is_busy)
            .map(|it| self.title(it.index))
            .collect::<Vec<_>>()
            .join(" and ")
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

fn traffic_cause(reason: Option<&Reason>) -> Option<&'static str> {
    match reason? {
        Reason::NetworkBudget => Some("the daily limit on network traffic is reached"),
        Reason::MonthlyNetworkBudget => Some("the monthly limit on network traffic is reached"),
        _ => None,
    }
}

/// The preset of the worker's page that these limits match, or `custom`. A machine that ignores its
/// user has presets that are the same at all times.
pub(super) fn effort(Limits { idle, in_use, .. }: &Limits, ignores_user: bool) -> &'static str {
    use Cores::{Count, Percent};
    if idle.cpu_percent.min(in_use.cpu_percent) < 100 {
        return "custom";
    }
    match (idle.cores, in_use.cores, ignores_user) {
        (Percent(25), Count(0), false) | (Percent(25), Percent(25), true) => "light",
        (Percent(100), Count(0), false) | (Percent(50), Percent(50), true) => "balanced",
        (Percent(100), Percent(100), _) => "full",
        _ => "custom",
    }
}

//! Prints a line for each notable change in a running worker's status.

use std::collections::VecDeque;

use manyhands_console::terminal::{Terminal, plain};
use manyhands_worker::control::snapshot::ProjectState;
use manyhands_worker::control::{CoordinatorStatus, Status};
use tokio::sync::watch;

/// Number of recently announced jobs that are not announced again.
const RECENT_JOBS_MAX: usize = 8;

/// Prints status changes until the worker exits.
pub(super) async fn print_changes(terminal: Terminal, mut statuses: watch::Receiver<Status>) {
    let mut log = StatusLog::default();
    while statuses.changed().await.is_ok() {
        let current = statuses.borrow_and_update().clone();
        if log.lines(current).iter().any(|line| terminal.line(line).is_err()) {
            // Stdout is closed. The worker continues without this output.
            return;
        }
    }
}

#[derive(Default)]
struct StatusLog {
    previous: Status,
    /// Recently announced jobs, as project index and job name, oldest first.
    recent_jobs: VecDeque<(usize, String)>,
}

impl StatusLog {
    /// Records the new status, and returns the lines that describe the change.
    fn lines(&mut self, current: Status) -> Vec<String> {
        let mut lines = Vec::new();
        for (index, coordinator) in current.coordinators.iter().enumerate() {
            let previous = self.previous.coordinators.get(index).cloned().unwrap_or_default();
            let line = coordinator_line(&previous, coordinator, current.draining);
            lines.extend(line.map(|line| format!("{}{line}", prefix(&current, index))));
        }
        // Announce jobs only, because units change too often.
        for running in current.slots.iter().flatten() {
            let job = (running.project, running.job.clone());
            if !self.recent_jobs.contains(&job) {
                lines.push(format!("{}computing for {}", prefix(&current, job.0), plain(&job.1)));
                self.recent_jobs.push_back(job);
            }
        }
        self.recent_jobs.drain(..self.recent_jobs.len().saturating_sub(RECENT_JOBS_MAX));
        let before = self.previous.governor();
        let after = current.governor();
        // Mention the absence of limits only when a limit was just lifted.
        let is_notable = after.reason.is_some() || before.reason.is_some();
        if (after.slots, &after.reason) != (before.slots, &before.reason) && is_notable {
            lines.push(after.sentence.clone());
        }
        if current.draining && !self.previous.draining {
            lines
                .push("shutting down: saving running units and reporting finished ones".to_owned());
        }
        self.previous = current;
        lines
    }
}

/// The prefix of a project's lines: its name, if there are several projects.
fn prefix(status: &Status, project: usize) -> String {
    let mut all = status.coordinators.iter().enumerate();
    let has_others = all.any(|(index, it)| index != project && it.state != ProjectState::Leaving);
    match status.coordinators.get(project) {
        Some(it) if has_others => format!("{}: ", plain(&it.name)),
        _ => String::new(),
    }
}

/// Describes a change in the connection to a coordinator.
fn coordinator_line(
    previous: &CoordinatorStatus,
    current: &CoordinatorStatus,
    draining: bool,
) -> Option<String> {
    if let Some(reason) = current.state.explain(current.farewell.as_deref()) {
        // A project that was left before this start needs no mention.
        let is_old_news = previous.name.is_empty() && current.state == ProjectState::Leaving;
        return (current.state != previous.state && !is_old_news).then(|| plain(&reason));
    }
    let moved = current.connected && current.address() != previous.address();
    // Report a refusal even if the worker has never been connected.
    let is_refused = current.refused.is_some() && previous.refused.is_none();
    if current.connected != previous.connected || moved || is_refused {
        return Some(match (current.connected, &current.refused) {
            (true, _) => format!("connected to {}", current.address()),
            (false, Some(reason)) => format!("no work for now: {reason}"),
            (false, None) if draining => "the coordinator is unreachable".to_owned(),
            (false, None) => "the coordinator is unreachable; retrying".to_owned(),
        });
    }
    let is_first = previous.away.is_none() && current.address().is_empty();
    let reason = current.away.as_ref().filter(|_| is_first)?;
    Some(format!("waiting for the coordinator, which is unreachable: {reason}"))
}

#[cfg(test)]
mod tests {
    use manyhands_core::base::id::JobId;
    use manyhands_worker::control::Running;

    use super::*;

    fn connected(address: &str) -> CoordinatorStatus {
        CoordinatorStatus { connected: true, place: address.to_owned(), ..Default::default() }
    }

    fn running(project: usize, job: &str) -> Option<Running> {
        let replica = JobId(1).unit(0).replica(0);
        Some(Running { project, replica, job: job.to_owned(), progress_ppm: 0, stopped: false })
    }

    #[test]
    fn only_changes_are_printed() {
        let mut log = StatusLog::default();
        let status = Status {
            coordinators: vec![connected("grid:7654")],
            slots: vec![running(0, "primes")],
            ..Status::default()
        };
        let lines = log.lines(status.clone());
        assert_eq!(lines, ["connected to grid:7654", "computing for primes"]);
        assert!(log.lines(status.clone()).is_empty());
        let offline = CoordinatorStatus { connected: false, ..connected("grid:7654") };
        let lines = log.lines(Status { coordinators: vec![offline], ..status });
        assert_eq!(lines, ["the coordinator is unreachable; retrying"]);
    }

    #[test]
    fn lines_name_the_project_if_there_are_several() {
        let mut log = StatusLog::default();
        let named = |name: &str, status| CoordinatorStatus { name: name.to_owned(), ..status };
        let missing = CoordinatorStatus { away: Some("refused".to_owned()), ..Default::default() };
        let status = Status {
            coordinators: vec![named("primes", connected("a:1")), named("stars", missing)],
            slots: vec![running(0, "search"), running(1, "search")],
            ..Status::default()
        };
        let lines = log.lines(status.clone());
        assert_eq!(
            lines,
            [
                "primes: connected to a:1",
                "stars: waiting for the coordinator, which is unreachable: refused",
                "primes: computing for search",
                "stars: computing for search",
            ]
        );
        assert!(log.lines(status).is_empty());
    }
}

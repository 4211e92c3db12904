//! The agent's event loop, which drives one `Protocol` state machine for each project.
//!
//! After each event, [`Agent::advance`] performs the actions of every state machine, fills the free
//! slots and sends the pending messages. Downloads, hashing and uploads run as tasks whose results
//! are events.

use std::collections::BTreeMap;
use std::task::Poll;

use manyhands_core::base::time::Timestamp;
use manyhands_core::worker::governor::{ControlCommand, Decision};
use manyhands_core::worker::protocol::{Conditions, Network};
use tokio::sync::watch;
use tokio::time::Instant;

use super::machine::ProjectIndex;
use super::project::{Project, Wakeup};
use super::state::Agent;
use crate::clock;
use crate::error::WorkerError;

/// Tells a running worker whether and how to stop.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stop {
    /// Keep running.
    Run,
    /// Checkpoint, report, return unfinished leases and exit, as after SIGTERM.
    Drain,
    /// Exit immediately. The next start resumes from the state on disk.
    Now,
}

impl Agent {
    /// Runs until told to stop, the disk fails, or the coordinator permanently refuses this host.
    pub(crate) async fn run(mut self, mut stop: watch::Receiver<Stop>) -> Result<(), WorkerError> {
        let result = self.serve(&mut stop).await;
        self.machine.pool.shutdown().await;
        self.govern_traffic();
        self.save_state();
        let mut closed = Vec::new();
        for project in std::mem::take(&mut self.projects).into_values() {
            closed.push(project.close().await);
        }
        self.free_left_projects();
        match result {
            // The spool's own error is more specific than `SpoolStopped`.
            Ok(()) | Err(WorkerError::SpoolStopped(_)) => {
                closed.into_iter().collect::<Result<(), _>>()?;
            }
            Err(error) => return Err(error),
        }
        if self.machine.pilot.never_connected() {
            return Err(WorkerError::NeverMet); // never reached the coordinator
        }
        Ok(())
    }

    async fn serve(&mut self, stop: &mut watch::Receiver<Stop>) -> Result<(), WorkerError> {
        self.open_projects().await?;
        loop {
            match *stop.borrow_and_update() {
                Stop::Run if !self.machine.is_stop_sender_dropped => {}
                Stop::Run | Stop::Drain => self.drain(),
                Stop::Now => return Ok(()),
            }
            self.kill_overdue_runs();
            self.obey_remote_commands();
            self.drain_if_finished();
            self.drain_if_idle();
            let polled_at = clock::monotonic();
            self.advance().await?;
            self.check_admitted()?;
            if self.apply_list().await {
                continue;
            }
            if self.is_shut_down() {
                return Ok(());
            }
            self.wait(stop, self.wakes_at(polled_at)).await?;
        }
    }

    /// Reconciles the open projects with the list. Returns whether anything may have changed.
    async fn apply_list(&mut self) -> bool {
        let before = (self.is_outdated, self.projects.len());
        if let Err(error) = Box::pin(self.reconcile()).await {
            self.machine.record_error(&error.to_string(), None);
        }
        self.is_outdated = false;
        before != (false, self.projects.len())
    }

    /// Waits for one event and handles it.
    async fn wait(
        &mut self,
        stop: &mut watch::Receiver<Stop>,
        wakes_at: Option<Instant>,
    ) -> Result<(), WorkerError> {
        let Self { machine, projects, next_to_poll, .. } = self;
        let is_computing = machine.is_computing() && !machine.is_draining;
        tokio::select! {
            (index, wakeup) = wait_for_any(projects, *next_to_poll) => {
                *next_to_poll = index.0 + 1;
                let project = projects.get_mut(&index);
                project.map_or(Ok(()), |project| project.on_wakeup(wakeup, machine))
            }
            (slot, event) = machine.pool.next() => {
                self.on_slot_event(slot, event);
                Ok(())
            }
            () = machine.tier.finish_compilation() => Ok(()),
            () = machine.governor.due() => {
                self.follow_list();
                self.govern();
                self.preempt();
                self.report_state();
                self.publish_snapshot();
                Ok(())
            }
            _ = machine.memory.tick.tick(), if is_computing => {
                machine.enforce_memory_limit();
                Ok(())
            }
            Some(call) = machine.requests.recv() => {
                self.on_request(call);
                Ok(())
            }
            changed = stop.changed(), if !machine.is_stop_sender_dropped => {
                machine.is_stop_sender_dropped = changed.is_err();
                Ok(())
            }
            () = sleep_until(wakes_at) => Ok(()),
        }
    }

    /// The next timeout of a state machine or of the drain.
    fn wakes_at(&self, polled_at: Timestamp) -> Option<Instant> {
        let timeouts = self.projects.values().filter_map(|it| it.protocol.next_timeout(polled_at));
        timeouts.map(clock::instant).chain(self.drain_wakes_at()).min()
    }

    /// Performs actions, fills slots and sends messages.
    async fn advance(&mut self) -> Result<(), WorkerError> {
        self.perform().await?;
        self.fill_slots();
        // A run that could not start has a report now.
        self.perform().await?;
        self.projects.values_mut().for_each(Project::send);
        self.publish_status();
        Ok(())
    }

    async fn perform(&mut self) -> Result<(), WorkerError> {
        for index in self.indices() {
            let conditions = self.conditions(index);
            let Some(project) = self.projects.get_mut(&index) else { continue };
            let decision = &self.machine.governor.decision;
            project.connection.is_data_limited = decision.no_network.is_some();
            project.connection.cores = decision.slots;
            project.protocol.set_cores(decision.slots);
            project.protocol.set_conditions(conditions);
            project.perform(&mut self.machine).await?;
        }
        Ok(())
    }

    /// The limits that the governor and the other projects impose on a project.
    fn conditions(&self, index: ProjectIndex) -> Conditions {
        let governor = &self.machine.governor;
        let decision = &governor.decision;
        let slots = self.slots_for(index);
        let is_finishing = governor.owner_command() == ControlCommand::Finish;
        let has_no_share = slots == 0 && self.projects.len() > 1;
        let has_ended = self.projects[&index].farewell.is_some();
        // The coordinator refuses the claims of a host that has no verified work.
        let may_self_assign = self.projects[&index].credit.has_credit() && !is_finishing;
        Conditions {
            slots: (*decision != Decision::NOTHING).then_some(slots),
            offline_slots: if may_self_assign { self.machine.usable_slots() } else { 0 },
            requests_leases: decision.fetches && !has_no_share && !has_ended,
            returns_queue: has_no_share
                || is_finishing
                || governor.is_long_pause()
                || self.has_surplus(index),
            network: match (&decision.no_network, decision.no_downloads) {
                (Some(_), _) => Network::Forbidden,
                (None, true) => Network::UploadOnly,
                (None, false) => Network::Allowed,
            },
            outlook: governor.forecast,
        }
    }
}

/// Waits for the next wakeup of any project, polling from index `first`.
async fn wait_for_any(
    projects: &mut BTreeMap<ProjectIndex, Project>,
    first: usize,
) -> (ProjectIndex, Wakeup) {
    let first = projects.keys().filter(|index| index.0 < first).count();
    let mut waits: Vec<_> = projects
        .values_mut()
        .map(|it| Box::pin(async move { (it.index, it.wait().await) }))
        .collect();
    waits.rotate_left(first);
    std::future::poll_fn(|cx| {
        for next in &mut waits {
            if let Poll::Ready(event) = next.as_mut().poll(cx) {
                return Poll::Ready(event);
            }
        }
        Poll::Pending
    })
    .await
}

/// Sleeps until `instant`, or forever if it is `None`.
async fn sleep_until(instant: Option<Instant>) {
    match instant {
        Some(instant) => tokio::time::sleep_until(instant).await,
        None => std::future::pending().await,
    }
}

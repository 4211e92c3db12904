//! Injects coordinator crashes, restarts and restores, and ends the phase of faults.

use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::store::Store as _;

use super::World;
use crate::coordinator::Status;
use crate::event::Event;

/// How long the scientist waits before resubmitting a job.
const SUBMIT_RETRY_DELAY: Span = Span::minutes(1);

/// How long an armed crash waits for a command to trigger it.
const CRASH_TIMEOUT: Span = Span::minutes(5);

impl World<'_> {
    /// Schedules the first crash (`Event::Doom`) and the end of all faults (`Event::Calm`).
    pub(super) fn schedule_faults(&mut self) {
        self.coordinator.expects_stale_reports = self.scenario.faults.stale_reports;
        if let Some(end_at) = self.scenario.faults.end_at {
            self.queue.schedule(Timestamp(0).plus(end_at.span()), Event::Calm);
        }
        self.schedule_crash();
    }

    /// Schedules another attempt to submit a job.
    pub(super) fn submit_later(&mut self, index: usize) {
        self.queue.schedule(self.now.plus(SUBMIT_RETRY_DELAY), Event::Submit(index));
    }

    /// Makes the coordinator crash at its next command, or after [`CRASH_TIMEOUT`] without one.
    pub(super) fn arm_crash(&mut self) {
        if self.coordinator.status() == Status::Up && !self.faults_stopped {
            self.coordinator.crash_after_next_commit();
            let boot = self.coordinator.boot();
            self.queue.schedule(self.now.plus(CRASH_TIMEOUT), Event::Die { boot });
        }
    }

    /// Crashes the coordinator if the crash armed during `boot` is still pending (`Doomed`).
    pub(super) fn force_crash(&mut self, boot: u32) {
        if self.coordinator.status() == Status::Doomed && self.coordinator.boot() == boot {
            self.coordinator.crash();
        }
    }

    /// If the coordinator has just crashed, schedules its restart and its next crash.
    pub(super) fn schedule_restart(&mut self) {
        if self.coordinator.status() != Status::Down || self.is_restart_scheduled {
            return;
        }
        self.is_restart_scheduled = true;
        self.crashes += 1;
        let faults = self.scenario.faults;
        let end_at = faults.end_at.map_or(self.now, |at| Timestamp(0).plus(at.span()));
        let down_for = faults.down_for.span().min(end_at.since(self.now));
        self.queue.schedule(self.now.plus(down_for), Event::Start);
        self.schedule_crash();
    }

    /// At some restarts, takes a backup or restores the last one. After a restore, the scientist
    /// resubmits changed versions of the lost jobs, which get the same job numbers.
    pub(super) fn back_up_or_restore(&mut self) {
        if !self.rng.happens(self.scenario.faults.restores.get()) {
            return;
        }
        match self.backup.take() {
            None => self.backup = Some(self.coordinator.store.clone()),
            Some(backup) => {
                self.checker.forget_history();
                let restored_jobs =
                    backup.jobs(None, None, usize::MAX).map_or(0, |jobs| jobs.len());
                (self.coordinator.store, self.coordinator.was_restored) = (backup, true);
                self.workload.revise_from(restored_jobs);
                (restored_jobs..self.jobs_submitted).for_each(|index| self.submit_later(index));
                self.jobs_submitted = self.jobs_submitted.min(restored_jobs);
            }
        }
    }

    /// Stops all network and host faults, and any further crashes.
    pub(super) fn stop_faults(&mut self) {
        self.faults_stopped = true;
        self.network.stop_faults();
        for index in (0..).take(self.hosts.len()) {
            self.with_host(index, |host, cx| host.stop_faults(cx));
        }
    }

    fn schedule_crash(&mut self) {
        let faults = self.scenario.faults;
        let (Some(interval), Some(end_at)) = (faults.crash_every, faults.end_at) else { return };
        let at = self.now.plus(faults.down_for.span()).plus(self.rng.exponential(interval.span()));
        if at < Timestamp(0).plus(end_at.span()) {
            self.queue.schedule(at, Event::Doom);
        }
    }
}

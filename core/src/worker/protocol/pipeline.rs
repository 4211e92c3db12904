//! Moves each lease from its grant to its acknowledged report. These are the transitions that
//! span the lease table, the job cache, the checkpoints and the report queue.

use super::action::{Action, ActionQueue, Change, Pending, Task};
use super::checkpoints::CheckpointTable;
use super::event::{Config, Failure, FailureKind, Recovered, RunEvent};
use super::fetcher::{self, Fetcher};
use super::jobs::JobCache;
use super::leases::{LeaseTable, Phase};
use super::message::{Grant, JobDescription, Report};
use super::offline::OfflineWork;
use super::reports::{PinnedReport, ReportQueue};
use super::resources::Resources;
use crate::api::command::Outcome;
use crate::base::digest::Digest;
use crate::base::id::{JobId, ReplicaId};
use crate::base::time::Timestamp;
use crate::internal::{LeaseRemoved, RunDuration};
use crate::job::manifest::dependency::question;
use crate::unit::replica::CheckpointRef;
use crate::worker::fetch::RunTime;
use crate::worker::self_assign::{is_unnumbered, unnumbered};

#[derive(Debug)]
pub(super) struct Pipeline<R: Resources> {
    pub(super) leases: LeaseTable<R>,
    pub(super) jobs: JobCache<R>,
    pub(super) checkpoints: CheckpointTable<R>,
    pub(super) reports: ReportQueue<R>,
    pub(super) offline: OfflineWork<R>,
    pub(super) fetcher: Fetcher,
    pub(super) actions: ActionQueue<R>,
    pub(super) run_time: RunTime,
}

impl<R: Resources> Pipeline<R> {
    pub(super) fn recover(config: &Config, recovered: Recovered<R>, now: Timestamp) -> Self {
        let Recovered { jobs, leases, checkpoints, reports, retained } = recovered;
        let mut this = Self {
            leases: LeaseTable::new(),
            jobs: JobCache::new(),
            checkpoints: CheckpointTable::new(config.checkpoint_upload_bytes_max, retained),
            reports: ReportQueue::new(config.seed),
            offline: OfflineWork::new(config.key, config.choose_after, now),
            fetcher: Fetcher::new(!config.seed),
            actions: ActionQueue::new(),
            run_time: RunTime::default(),
        };
        let ids: Vec<JobId> = jobs.iter().map(|job| job.id).collect();
        jobs.into_iter().for_each(|job| this.jobs.register_job(job));
        for (report, blobs) in reports {
            this.recover_report(PinnedReport { report, blobs });
        }
        for (replica, checkpoint, blob) in checkpoints {
            this.checkpoints.restore(replica, checkpoint, blob);
        }
        for (nth, grant) in leases.into_iter().enumerate() {
            // The spool does not record which leases were running, but leases start in order.
            this.recover_lease(grant, nth < config.slots as usize);
        }
        ids.into_iter().for_each(|id| this.release_job(id));
        this
    }

    fn recover_report(&mut self, stored: PinnedReport<R>) {
        let replica = stored.report.replica;
        self.jobs.acquire(replica.unit, &mut self.actions);
        self.leases.insert_ended(replica);
        let is_complete = stored.blobs.len() == stored.report.blobs().len();
        let can_claim = is_complete && self.offline.commitment(&stored.report).is_some();
        if is_unnumbered(replica) && !can_claim {
            self.remove_replica(replica);
        } else if is_complete {
            self.deliver(stored);
        } else {
            let message = "an output was lost before it could be uploaded";
            self.actions.push(Action::ShowError(message.to_owned()));
            self.reports.outbox.push(Report::host_error(replica, message));
        }
    }

    fn recover_lease(&mut self, grant: Grant, had_slot: bool) {
        let replica = grant.lease.replica;
        if self.leases.get(replica).is_some() {
            return;
        }
        if !self.jobs.acquire(replica.unit, &mut self.actions) {
            return self.remove_replica(replica);
        }
        let has_started = had_slot || self.checkpoints.newest(replica).is_some();
        self.leases.insert(grant).has_started = has_started;
    }

    /// Stores a job's description, and drops any other job that had the same number. Returns the
    /// dropped replicas that the coordinator still counts as leased.
    pub(super) fn register_job(&mut self, job: JobDescription) -> Vec<ReplicaId> {
        let id = job.id;
        let mut still_leased = Vec::new();
        if self.jobs.manifest(id).is_some_and(|known| known != job.manifest) {
            for replica in self.leases.select(|replica, _| replica.unit.job == id) {
                self.actions.push(Action::Log(replica, "dropped: its job no longer exists"));
                still_leased.extend(self.leases.is_confirmed(replica).then_some(replica));
                self.discard(replica);
            }
            self.jobs.remove(id, &mut self.actions);
            self.fetcher.backoff.reset();
        }
        self.jobs.register_job(job);
        if let Some((held, _)) = self.leases.leases_of_job(id).next() {
            self.jobs.acquire(held.unit, &mut self.actions);
        }
        still_leased
    }

    /// Adds a lease that is not held yet.
    pub(super) fn accept(&mut self, grant: Grant) {
        let replica = grant.lease.replica;
        if self.jobs.acquire(replica.unit, &mut self.actions) {
            self.actions.persist(Change::Leased(grant.clone()));
            self.leases.insert(grant);
        } else {
            let message = "cannot run the unit: the coordinator did not send its job's details";
            self.reports.outbox.push(Report::host_error(replica, message));
        }
    }

    /// Reports a self-assigned result under the lease that the coordinator has granted for it.
    pub(super) fn accept_claim(&mut self, replica: ReplicaId) {
        if self.leases.get(replica).is_some() {
            return;
        }
        let Some(mut stored) = self.offline.remove(unnumbered(replica.unit)) else {
            return self.reports.outbox.push(Report::new(replica, Outcome::Aborted));
        };
        stored.report.replica = replica;
        self.leases.insert_ended(replica);
        self.leases.confirm(replica);
        // In this order, a crash between the two changes only causes a repeated claim.
        self.reports.persist(stored, &mut self.actions);
        self.remove_replica(unnumbered(replica.unit));
    }

    pub(super) fn on_job(&mut self, id: JobId, loaded: Result<R::Job, Failure>, now: Timestamp) {
        let failure = loaded.as_ref().err().cloned();
        let will_retry = self.should_retry(id, failure.as_ref(), now);
        self.jobs.on_loaded(id, loaded.ok());
        match failure {
            None => self.offline.choosing.reset(),
            Some(_) if will_retry => {}
            Some(failure) => {
                for replica in self.leases.waiting().get(&id).cloned().unwrap_or_default() {
                    self.finish(failure.report(replica), Vec::new());
                }
            }
        }
    }

    pub(super) fn on_inputs(
        &mut self,
        replica: ReplicaId,
        fetched: Result<(R::Inputs, bool), Failure>,
        now: Timestamp,
    ) {
        let will_retry = self.should_retry(replica.unit.job, fetched.as_ref().err(), now);
        if !will_retry && self.leases.waiting().is_empty() {
            self.fetcher.on_idle();
        }
        match fetched {
            Ok((inputs, resumes)) => self.leases.make_ready(replica, inputs, resumes),
            Err(_) if will_retry => self.leases.requeue(replica),
            Err(failure) => self.finish(failure.report(replica), Vec::new()),
        }
    }

    fn should_retry(&mut self, job: JobId, failure: Option<&Failure>, now: Timestamp) -> bool {
        let Self { jobs, leases, checkpoints, fetcher, actions, .. } = self;
        let will_retry = failure.is_some_and(|failure| {
            fetcher::repair_cache(failure.kind, jobs, checkpoints, actions);
            failure.kind == FailureKind::Transient
                || failure.kind == FailureKind::CacheFull
                    && fetcher.free_space(job, jobs, leases, actions)
        });
        fetcher.on_finished(will_retry, now);
        will_retry
    }

    pub(super) fn on_run(&mut self, replica: ReplicaId, event: RunEvent<R>) {
        let lease = self.leases.get_mut(replica);
        let Some(lease) = lease.filter(|lease| lease.phase == Phase::Running) else { return };
        match event {
            RunEvent::Started => {
                lease.inputs = None;
                self.fetcher.on_unpinned();
            }
            RunEvent::Progress(ppm, cpu) => (lease.progress_ppm, lease.cpu) = (ppm, cpu),
            RunEvent::Checkpointed(raw) => self.actions.spawn(Task::StoreCheckpoint(replica, raw)),
            RunDuration(duration) => self.run_time.note(duration),
            RunEvent::Finished(raw) => {
                if let Some(job) = lease.job.clone() {
                    self.actions.spawn(Task::StoreOutputs(replica, job, raw));
                }
            }
            RunEvent::Failed(failure) => self.on_run_failed(replica, &failure),
            RunEvent::Stopped => self.leases.requeue(replica),
        }
    }

    pub(super) fn on_run_failed(&mut self, replica: ReplicaId, failure: &Failure) {
        if failure.kind == FailureKind::Optimised {
            return self.repeat_in_wasmtime(replica);
        }
        if failure.kind == FailureKind::BadCheckpoint && self.discard_checkpoints(replica) {
            self.actions.push(Action::Log(replica, "restarting the unit: unusable checkpoint"));
            return self.leases.requeue(replica);
        }
        self.repair_cache(failure.kind);
        if failure.kind == FailureKind::CacheCorrupt {
            self.jobs.unload(|job| job.description.id == replica.unit.job);
            self.leases.requeue_ready(replica.unit.job);
        }
        self.finish(failure.report(replica), Vec::new());
    }

    /// The decision is stored, or a unit that is longer than the machine's uptime would never fail.
    fn repeat_in_wasmtime(&mut self, replica: ReplicaId) {
        self.actions.cancel(|task| task.saves_checkpoint_of(replica));
        self.discard_checkpoints(replica);
        let Some(lease) = self.leases.get_mut(replica) else { return };
        lease.grant.lease.allows_tier = false;
        self.actions.persist(Change::Leased(lease.grant.clone()));
        self.actions.push(Action::Log(replica, "restarting the unit without the optimising tier"));
        self.leases.requeue(replica);
    }

    /// Records a checkpoint that is in the cache now. Returns whether it is the lease's newest.
    pub(super) fn on_checkpoint(
        &mut self,
        replica: ReplicaId,
        stored: Option<(CheckpointRef, R::Blob)>,
    ) -> bool {
        let Some((checkpoint, blob)) = stored else {
            self.jobs.unload(|job| !job.has_leases);
            return false;
        };
        self.leases.is_open(replica)
            && self.checkpoints.insert(replica, checkpoint, blob, &mut self.actions)
    }

    /// Ends an open lease with its report.
    pub(super) fn finish(&mut self, mut report: Report, blobs: Vec<R::Blob>) {
        let replica = report.replica;
        if !self.leases.is_open(replica) {
            return;
        }
        let manifest = self.work_digest(replica);
        report.manifest = manifest;
        let mut is_host_error = false;
        if let Outcome::HostError { message } = &report.outcome {
            is_host_error = true;
            self.actions.push(Action::ShowError(message.clone()));
            self.retain_checkpoint(replica);
        }
        if is_unnumbered(replica) && self.offline.commitment(&report).is_none() {
            self.offline.choosing.reset();
            return self.remove_replica(replica);
        }
        self.leases.set_phase(replica, Phase::Ended);
        self.reports.persist(PinnedReport { report, blobs }, &mut self.actions);
        if let Some(manifest) = manifest.filter(|_| !is_host_error) {
            self.checkpoints.discard(manifest, replica, &mut self.actions);
        }
    }

    /// Returns an unfinished lease. It stays in the spool until the coordinator acknowledges it.
    pub(super) fn return_lease(&mut self, replica: ReplicaId, unstarted_outcome: Outcome) {
        // A self-assigned unit stays in the spool for the next process.
        if is_unnumbered(replica) {
            return;
        }
        let Some(lease) = self.leases.set_phase(replica, Phase::Ended) else { return };
        let outcome = if lease.has_started { Outcome::Aborted } else { unstarted_outcome };
        self.reports.outbox.push(Report::new(replica, outcome));
    }

    /// Releases the reports that the spool has synced.
    pub(super) fn release_reports(&mut self, through: u64) {
        while let Some(stored) = self.reports.pop_synced(through) {
            self.deliver(stored);
        }
    }

    fn deliver(&mut self, stored: PinnedReport<R>) {
        if is_unnumbered(stored.report.replica) {
            self.offline.insert(stored);
        } else {
            self.reports.send(stored);
        }
    }

    /// Removes a replica and its report, even if the report has been sent.
    pub(super) fn discard(&mut self, replica: ReplicaId) {
        self.reports.outbox.remove(replica);
        self.remove_replica(replica);
    }

    /// Removes a replica, and cancels its run and tasks.
    pub(super) fn remove_replica(&mut self, replica: ReplicaId) {
        self.retain_checkpoint(replica);
        self.checkpoints.release(replica);
        self.reports.cancel(replica);
        self.offline.remove(replica);
        self.actions.cancel(|task| task.replica() == Some(replica));
        self.fetcher.on_unpinned();
        let lease = self.leases.remove(replica);
        if lease.as_ref().is_some_and(|lease| lease.phase == Phase::Running) {
            self.actions.push(Action::Kill(replica));
        }
        self.actions.persist(LeaseRemoved(replica));
        if lease.is_some() {
            self.release_job(replica.unit.job);
        }
    }

    fn release_job(&mut self, id: JobId) {
        if self.leases.leases_of_job(id).next().is_none() {
            self.jobs.release(id, &mut self.actions);
        }
    }

    /// The digest of a lease's manifest and dependent inputs. With the unit's index, it identifies
    /// the computation.
    fn work_digest(&self, replica: ReplicaId) -> Option<Digest> {
        let inputs = self.leases.get(replica).and_then(|lease| lease.grant.lease.inputs);
        Some(question(self.jobs.manifest(replica.unit.job)?, inputs))
    }

    /// Remembers a lease's checkpoint for a later lease of its unit.
    pub(super) fn retain_checkpoint(&mut self, replica: ReplicaId) {
        let manifest = self.work_digest(replica);
        if let Some((manifest, lease)) = manifest.zip(self.leases.get(replica)) {
            self.checkpoints.retain(manifest, &lease.grant.lease, &mut self.actions);
        }
    }

    /// Discards every checkpoint that a lease could resume from. Returns whether there was one.
    fn discard_checkpoints(&mut self, replica: ReplicaId) -> bool {
        let manifest = self.work_digest(replica);
        let Some((manifest, lease)) = manifest.zip(self.leases.get_mut(replica)) else {
            return false;
        };
        let was_granted = lease.grant.lease.resume_from.take().is_some();
        self.checkpoints.discard(manifest, replica, &mut self.actions) || was_granted
    }

    pub(super) fn repair_cache(&mut self, failure: FailureKind) {
        fetcher::repair_cache(failure, &mut self.jobs, &self.checkpoints, &mut self.actions);
    }

    /// Starts a download, if a lease is waiting for one and there is capacity.
    pub(super) fn start_download(&mut self, now: Timestamp) {
        let Self { jobs, leases, checkpoints, fetcher, actions, .. } = self;
        if !leases.waiting().is_empty() && fetcher.has_capacity(leases, actions, now) {
            fetcher::start_next(jobs, leases, checkpoints, actions);
        }
    }

    /// The open leases that are neither running nor storing or uploading a checkpoint.
    pub(super) fn stopped_leases(&self) -> Vec<ReplicaId> {
        self.leases.select(|replica, lease| {
            let is_saving = |task: Pending| task.saves_checkpoint_of(replica);
            !matches!(lease.phase, Phase::Running | Phase::Ended)
                && self.actions.count_pending(is_saving) == 0
        })
    }
}

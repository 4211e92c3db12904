//! The state machine's interface, and its handling of the coordinator's messages.

use super::action::{Action, Change, Pending, TaskId};
use super::checkpoints::CheckpointTable;
use super::event::{
    Conditions, Config, Event, Failure, FailureKind, Network, Recovered, TaskOutput,
};
use super::jobs::JobCache;
use super::leases::{LeaseTable, Phase, Run, local_grant};
use super::message::{Grant, Hello, Inbound, Outbound, Report, Welcome};
use super::offline::Peers;
use super::pipeline::Pipeline;
use super::resources::Resources;
use super::session::Session;
use crate::api::command::{Outcome, Renewal};
use crate::base::digest::Digest;
use crate::base::id::ReplicaId;
use crate::base::limits::LEASES_PER_HOST_MAX;
use crate::base::time::{Span, Timestamp};
use crate::internal::{InboundRecall, ReuploadTask};
use crate::worker::fetch::{self, RunTime, Situation};
use crate::worker::self_assign::{is_unnumbered, unnumbered};

/// A worker's state for one project. Every `now` must come from the same monotonic clock.
#[derive(Debug)]
pub struct Protocol<R: Resources> {
    pipeline: Pipeline<R>,
    session: Option<Session>,
    conditions: Conditions,
    /// The cores that the governor allows for all projects together; 0 if paused or unknown.
    cores: u32,
    spool: SpoolState,
    is_draining: bool,
    acknowledged: u64,
}

#[derive(Debug, PartialEq, Eq)]
enum SpoolState {
    Writable,
    Failing(String),
    /// Writes are failing, and the error has been reported to the coordinator.
    Reported,
}

impl<R: Resources> Protocol<R> {
    /// Resumes from the state that an earlier process left. The protocol starts disconnected.
    #[must_use]
    pub fn new(config: &Config, recovered: Recovered<R>, now: Timestamp) -> Self {
        Self {
            pipeline: Pipeline::recover(config, recovered, now),
            session: None,
            conditions: Conditions::UNKNOWN,
            cores: 0,
            spool: SpoolState::Writable,
            is_draining: false,
            acknowledged: 0,
        }
    }

    /// The leases that the worker holds.
    #[must_use]
    pub fn leases(&self) -> &LeaseTable<R> {
        &self.pipeline.leases
    }

    /// The known jobs.
    #[must_use]
    pub fn jobs(&self) -> &JobCache<R> {
        &self.pipeline.jobs
    }

    /// The saved checkpoints.
    #[must_use]
    pub fn checkpoints(&self) -> &CheckpointTable<R> {
        &self.pipeline.checkpoints
    }

    /// The average run time of a replica on this host.
    #[must_use]
    pub fn run_time(&self) -> RunTime {
        self.pipeline.run_time
    }

    /// Whether far more leases are open than `slots` need.
    #[must_use]
    pub fn has_surplus(&self, slots: u32) -> bool {
        fetch::has_surplus(&self.situation(slots, self.pipeline.leases.open()))
    }

    /// The number of reports that the coordinator has acknowledged to this process.
    #[must_use]
    pub fn acknowledged(&self) -> u64 {
        self.acknowledged
    }

    /// The number of self-assigned results that have not been claimed yet.
    #[must_use]
    pub fn unclaimed(&self) -> usize {
        self.pipeline.offline.len()
    }

    /// Whether no task is pending and every report is synced.
    #[must_use]
    pub fn is_quiescent(&self) -> bool {
        self.pipeline.actions.count_pending(|_| true) == 0 && self.pipeline.reports.is_synced()
    }

    /// Whether all synced reports have been acknowledged and, during shutdown, all leases too.
    #[must_use]
    pub fn is_delivered(&self) -> bool {
        let mut numbered = self.leases().iter().filter(|(replica, _)| !is_unnumbered(*replica));
        self.pipeline.reports.is_delivered() && !(self.is_draining && numbered.next().is_some())
    }

    /// Sets the governor's current restrictions.
    pub fn set_conditions(&mut self, conditions: Conditions) {
        self.conditions = conditions;
    }

    /// Sets the cores that the governor allows. After a change, the lease request is sent again.
    pub(crate) fn update_cores(&mut self, cores: u32) {
        if std::mem::replace(&mut self.cores, cores) != cores
            && let Some(session) = &mut self.session
        {
            session.repeat_request();
        }
    }

    /// The first message for a new stream.
    pub fn hello(&mut self) -> Hello {
        let held = self.leases().select(|replica, _| !is_unnumbered(replica));
        Hello { held, claims: self.pipeline.offline.claim_all() }
    }

    /// Applies an event.
    pub fn handle(&mut self, event: Event<R>, now: Timestamp) {
        let pipeline = &mut self.pipeline;
        match event {
            Event::Enrolled(name, host) => pipeline.actions.persist(Change::Enrolled(name, host)),
            Event::Connected(welcome) => self.on_connected(welcome, now),
            Event::Disconnected => {
                if self.session.take().is_some() {
                    pipeline.offline.on_disconnected(now);
                }
            }
            Event::Received(message) => self.on_message(message),
            Event::Synced(through) => {
                self.spool = SpoolState::Writable;
                pipeline.release_reports(through);
                pipeline.checkpoints.on_synced(through, &mut pipeline.actions);
            }
            Event::SyncFailed(error) => self.on_sync_failed(error),
            Event::Finished(task, result) => self.on_finished(task, result, now),
            Event::Run(replica, event) => pipeline.on_run(replica, event),
            Event::Drain => self.is_draining = true,
        }
    }

    /// Self-assigns units to idle slots, if the coordinator has been unreachable for long enough.
    pub fn choose_units(&mut self, peers: &impl Peers, now: Timestamp) {
        let Pipeline { offline, jobs, leases, actions, .. } = &mut self.pipeline;
        if !offline.publish(jobs, actions, now) || self.is_draining {
            return;
        }
        for replica in offline.choose(self.conditions.offline_slots, jobs, leases, peers) {
            if self.leases().get(replica).is_none() {
                let note = "the worker picked this unit itself: the coordinator is unreachable";
                self.pipeline.actions.push(Action::Log(replica, note));
                self.pipeline.accept(local_grant(replica));
            }
        }
    }

    /// The next action. The driver may deliver a task's output before it calls this again.
    pub fn poll_action(&mut self, now: Timestamp) -> Option<Action<R>> {
        if let Some(action) = self.pipeline.actions.pop() {
            return Some(action);
        }
        if !self.is_draining && self.conditions.network == Network::Allowed {
            self.pipeline.start_download(now);
        }
        if self.may_upload() {
            self.pipeline.reports.start_uploads(&mut self.pipeline.actions, now);
        }
        self.pipeline.actions.pop()
    }

    /// The lease that a free slot should run next.
    pub fn start_run(&mut self) -> Option<Run<R>> {
        if self.is_draining { None } else { self.pipeline.leases.start_run() }
    }

    /// Like [`start_run`](Self::start_run), for a lease whose cores `admits` accepts.
    pub(crate) fn start_first_admitted(&mut self, admits: impl Fn(u32) -> bool) -> Option<Run<R>> {
        let next = self.leases().next_admitted(admits).filter(|_| !self.is_draining)?;
        self.pipeline.leases.start(next.grant.lease.replica)
    }

    /// The next message for the stream.
    pub fn poll_message(&mut self, now: Timestamp) -> Option<Outbound> {
        if self.session.as_mut()?.take_heartbeat(now) {
            self.renew_all();
        }
        // Renewals go first, so that a lease's last checkpoint is announced before it is returned.
        if let Some(renewals) = self.next_renewals() {
            return Some(Outbound::Renew(renewals));
        }
        if self.is_draining {
            for replica in self.pipeline.stopped_leases() {
                self.pipeline.return_lease(replica, self.unstarted_outcome());
            }
        }
        // An older coordinator would never lease a returned unit to this host again.
        if self.conditions.returns_queue && self.unstarted_outcome() == Outcome::Returned {
            self.return_unstarted(|_| true);
        }
        if self.cores > 0 {
            for replica in self.leases().ready_wider_than(self.cores) {
                self.pipeline.return_lease(replica, self.unstarted_outcome());
            }
        }
        let mut conditions = self.conditions;
        conditions.requests_leases &= !self.is_draining && self.spool != SpoolState::Reported;
        let slots = conditions.slots.filter(|_| conditions.requests_leases).unwrap_or(0);
        // Unacknowledged reports count as held, since a `Hello` must be able to list them all.
        let wanted = fetch::wanted(&self.situation(slots, self.pipeline.leases.len()));
        let session = self.session.as_mut()?;
        let Pipeline { offline, reports, .. } = &mut self.pipeline;
        (offline.next_claim().map(Outbound::Claim))
            .or_else(|| reports.outbox.next_batch(session.settings.batch_max))
            .or_else(|| session.next_request(&conditions, wanted).map(Outbound::Want))
    }

    /// When to poll again if no event comes first. `now` must not be later than the last poll.
    #[must_use]
    pub fn next_timeout(&self, now: Timestamp) -> Option<Timestamp> {
        let Pipeline { fetcher, reports, offline, .. } = &self.pipeline;
        let heartbeat_at = self.session.as_ref().map(|session| session.heartbeat_at);
        let retries = [fetcher.backoff.ends_at(now), reports.backoff.ends_at(now)];
        let timeouts = [heartbeat_at, offline.starts_at()].into_iter().chain(retries);
        timeouts.flatten().filter(|at| *at > now).min()
    }

    fn situation(&self, slots: u32, held: usize) -> Situation {
        let run_time = self.pipeline.run_time;
        let availability = self.conditions.availability();
        Situation {
            slots: slots as usize,
            held,
            run_time,
            round_trip: Span::ZERO,
            outlook: availability,
        }
    }

    fn on_connected(&mut self, welcome: Welcome, now: Timestamp) {
        self.session = Some(Session::new(welcome, now));
        self.pipeline.jobs.on_connected();
        self.pipeline.reports.on_connected();
        self.pipeline.offline.on_connected();
        self.pipeline.fetcher.backoff.reset();
        self.renew_all();
        self.upload_checkpoints(|_| true);
    }

    fn on_message(&mut self, message: Inbound) {
        let Some(session) = &mut self.session else { return };
        match message {
            Inbound::Leases { jobs, leases } => {
                session.on_granted(leases.len());
                for job in jobs {
                    self.pipeline.register_job(job).into_iter().for_each(|it| self.decline(it));
                }
                leases.into_iter().for_each(|grant| self.on_lease(grant));
            }
            Inbound::Claimed { leases, taken: rejected } => {
                leases.iter().for_each(|lease| self.pipeline.accept_claim(lease.replica));
                for replica in rejected.into_iter().map(unnumbered) {
                    if self.pipeline.offline.remove(replica).is_some() {
                        self.drop_lease(
                            replica,
                            "dropped: the coordinator refused this unit, started while offline",
                        );
                    }
                }
            }
            Inbound::Acknowledged { batch, refused } => self.on_acknowledged(batch, &refused),
            Inbound::Renewed(replicas) => {
                replicas.into_iter().for_each(|replica| self.pipeline.leases.confirm(replica));
            }
            Inbound::Abort(replicas) => {
                for replica in replicas {
                    // A report may still count, and its acknowledgement will end the lease.
                    if self.leases().is_open(replica) {
                        self.drop_lease(replica, "dropped: the coordinator withdrew this unit");
                    }
                }
            }
            InboundRecall(replicas) => self.return_unstarted(|it| replicas.contains(&it)),
            Inbound::JobEnded(id) => {
                self.pipeline.jobs.on_ended(id, &mut self.pipeline.actions);
                self.pipeline.fetcher.backoff.reset();
            }
            Inbound::LostBlobs(digests) => self.resupply(digests),
            Inbound::Probe => session.repeat_request(),
        }
    }

    fn on_lease(&mut self, grant: Grant) {
        let new = grant.lease;
        let replica = grant.lease.replica;
        if let Some(held) = self.leases().get(replica).map(|held| held.grant.lease) {
            if (held.replay, held.resume_from) == (new.replay, new.resume_from) {
                return;
            }
            // After a restore from a backup, the replica number may refer to different work.
            self.pipeline.discard(replica);
        }
        // A new lease can overtake the abort of the unit's previous lease.
        for earlier in self.leases().replicas_of_unit(replica.unit) {
            self.pipeline.retain_checkpoint(earlier);
        }
        // A `Hello` must be able to list every lease.
        let has_capacity = self.leases().len() < LEASES_PER_HOST_MAX && !self.is_draining;
        match &self.spool {
            SpoolState::Writable if has_capacity => self.pipeline.accept(grant),
            SpoolState::Writable | SpoolState::Reported => self.decline(replica),
            SpoolState::Failing(error) => {
                // Report the error once, to explain why this host stops requesting work.
                self.pipeline.reports.outbox.push(Report::host_error(replica, error));
                self.spool = SpoolState::Reported;
            }
        }
    }

    fn on_acknowledged(&mut self, batch: u64, refused: &[ReplicaId]) {
        for replica in self.pipeline.reports.outbox.acknowledge(batch) {
            self.acknowledged += 1;
            // This acknowledges the refusal of an earlier lease with the same replica number.
            if self.leases().is_open(replica) {
                continue;
            }
            // A restore from a backup lost the report's outputs or job. Return the lease, so that
            // the unit need not wait for it to expire.
            let is_still_leased = self.leases().is_confirmed(replica) && refused.contains(&replica);
            self.pipeline.remove_replica(replica);
            if is_still_leased {
                self.decline(replica);
            }
        }
    }

    /// Sends reports without syncing them. Only the coordinator can store them now, and holding
    /// them back would not protect them from a crash.
    fn on_sync_failed(&mut self, error: String) {
        self.pipeline.actions.push(Action::ShowError(error.clone()));
        if self.spool != SpoolState::Reported {
            self.spool = SpoolState::Failing(error);
        }
        self.pipeline.checkpoints.on_sync_failed();
        self.pipeline.repair_cache(FailureKind::DiskFull);
        self.pipeline.release_reports(u64::MAX);
    }

    fn on_finished(&mut self, id: TaskId, result: Result<TaskOutput<R>, Failure>, now: Timestamp) {
        let pipeline = &mut self.pipeline;
        let Some(task) = pipeline.actions.finish(id) else { return };
        match (task, result) {
            (Pending::LoadJob(id), Ok(TaskOutput::Job(job))) => pipeline.on_job(id, Ok(job), now),
            (Pending::LoadJob(id), Err(failure)) => pipeline.on_job(id, Err(failure), now),
            (Pending::FetchInputs(replica), Ok(TaskOutput::Inputs { inputs, resumes })) => {
                pipeline.on_inputs(replica, Ok((inputs, resumes)), now);
            }
            (Pending::FetchInputs(replica), Err(failure)) => {
                pipeline.on_inputs(replica, Err(failure), now);
            }
            (Pending::StoreCheckpoint(replica), Ok(TaskOutput::Checkpoint(checkpoint, blob))) => {
                if pipeline.on_checkpoint(replica, Some((checkpoint, blob))) {
                    self.upload_checkpoints(|other| other == replica);
                }
            }
            (Pending::StoreCheckpoint(replica), Err(_)) => {
                pipeline.on_checkpoint(replica, None);
            }
            (Pending::UploadCheckpoint(replica, checkpoint), Ok(_)) => {
                pipeline.checkpoints.on_uploaded(replica, checkpoint);
                // Announce the checkpoint immediately, so that other hosts can resume from it.
                self.renew_all();
            }
            (Pending::StoreOutputs(_), Ok(TaskOutput::Report(report, blobs))) => {
                pipeline.finish(report, blobs);
            }
            (Pending::StoreOutputs(replica), Err(error)) => pipeline.on_run_failed(replica, &error),
            (Pending::UploadOutputs(replica), result) => {
                pipeline.reports.on_uploaded(replica, result.err(), &mut pipeline.actions, now);
            }
            (Pending::UploadCheckpoint(..), Err(_)) | (Pending::Resupply, _) => {}
            (task, Ok(output)) => unreachable!("bug in Manyhands: {task:?} returned {output:?}"),
        }
    }

    fn renew_all(&mut self) {
        if let Some(session) = &mut self.session {
            let numbered = self.pipeline.leases.iter().filter(|(it, _)| !is_unnumbered(*it));
            session.renewals.clear();
            session.renewals.extend(numbered.map(|(replica, _)| replica));
        }
    }

    fn next_renewals(&mut self) -> Option<Vec<Renewal>> {
        let session = self.session.as_mut()?;
        let Pipeline { leases, checkpoints, .. } = &mut self.pipeline;
        let renewals = std::iter::from_fn(|| session.renewals.pop_front()).filter_map(|replica| {
            let lease = leases.get(replica).filter(|lease| lease.phase != Phase::Ended)?;
            let checkpoint = checkpoints.take_unannounced(replica);
            Some(Renewal { replica, progress_ppm: lease.progress_ppm, checkpoint })
        });
        Some(Vec::from_iter(renewals.take(session.settings.batch_max))).filter(|it| !it.is_empty())
    }

    fn may_upload(&self) -> bool {
        self.session.is_some() && self.conditions.network != Network::Forbidden
    }

    fn upload_checkpoints(&mut self, matches: impl Fn(ReplicaId) -> bool) {
        if self.may_upload() {
            self.pipeline.checkpoints.upload(matches, &mut self.pipeline.actions);
        }
    }

    /// Uploads blobs that the coordinator has lost. If that is impossible now, the request is
    /// ignored, since the coordinator repeats it.
    fn resupply(&mut self, digests: Vec<Digest>) {
        let is_busy = self.pipeline.actions.count_pending(|task| task == Pending::Resupply) > 0;
        if self.may_upload() && !self.is_draining && !is_busy {
            self.pipeline.actions.spawn(ReuploadTask(digests));
        }
    }

    fn drop_lease(&mut self, replica: ReplicaId, reason: &'static str) {
        self.pipeline.actions.push(Action::Log(replica, reason));
        self.pipeline.remove_replica(replica);
    }

    fn return_unstarted(&mut self, matches: impl Fn(ReplicaId) -> bool) {
        let is_queued = |phase| !matches!(phase, Phase::Running | Phase::Ended);
        let queued = self.leases().select(|replica, lease| {
            !lease.has_started && is_queued(lease.phase) && matches(replica)
        });
        for replica in queued {
            self.pipeline.return_lease(replica, self.unstarted_outcome());
        }
    }

    /// Refuses a lease without adding it to the lease table.
    fn decline(&mut self, replica: ReplicaId) {
        let report = Report::new(replica, self.unstarted_outcome());
        self.pipeline.reports.outbox.push(report);
    }

    /// The outcome of a lease that is returned before it started.
    fn unstarted_outcome(&self) -> Outcome {
        let can_return = self.session.as_ref().is_some_and(|it| it.settings.accepts_returns());
        if can_return { Outcome::Returned } else { Outcome::Aborted }
    }
}

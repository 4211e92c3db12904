//! Bringing what leases wait for: their jobs, and then their blobs.

use std::sync::Arc;

use manyhands_core::base::id::{JobId, ReplicaId};
use manyhands_proto::v1;

use super::blobs::{FetchError, Order, Ready, Source};
use super::board::{JobState, Phase};
use super::job::{self, Job, JobError};
use super::prepared::Known;
use super::program::Workshop;
use crate::WorkerError;
use crate::agent::pause::Pause;
use crate::agent::{Done, Task, Turn, reports};
use crate::cache::CacheError;
use crate::link::Attached;

/// Jobs and leases whose blobs are fetched at the same time.
const FETCHES_MAX: usize = 4;

/// How fetching goes.
#[derive(Debug)]
pub(in crate::agent) struct Fetching {
    /// Whether a fetch waits for other leases to unpin their blobs.
    needs_space: bool,
    known: Known,
    pub(in crate::agent) pause: Pause,
}

impl Fetching {
    pub(in crate::agent) fn new() -> Self {
        Self { needs_space: false, known: Known::default(), pause: Pause::new() }
    }

    fn ended(&mut self, well: bool) {
        if well { self.pause.end() } else { self.pause.begin() }
    }

    /// Blobs were unpinned, so a fetch that found the cache full may fit now.
    pub(in crate::agent) fn on_unpinned(&mut self) {
        if self.needs_space {
            self.pause.end();
        }
    }
}

/// What can be fetched next.
enum Next {
    Job(JobId, v1::LeasedJob),
    Lease(ReplicaId, Arc<Job>),
}

impl Turn<'_> {
    pub(in crate::agent) async fn start_fetches(&mut self) -> Result<(), WorkerError> {
        let decision = &self.machine.governing.decision;
        let is_forbidden = decision.no_network.is_some() || decision.no_downloads;
        if self.machine.draining.is_some() || is_forbidden {
            return Ok(());
        }
        while self.may_fetch() {
            match self.next_fetch() {
                Some(Next::Job(id, leased)) => self.start_job(id, leased),
                Some(Next::Lease(replica, job)) => self.start_lease(replica, job).await?,
                None => return Ok(()),
            }
        }
        Ok(())
    }

    fn may_fetch(&self) -> bool {
        let Fetching { needs_space, pause, .. } = &self.project.fetching;
        // Fetches that compete for the last space could otherwise block each other for ever.
        let max = if *needs_space && !self.project.board.has_fetched() { 1 } else { FETCHES_MAX };
        self.project.tasks.count(Task::is_download) < max && pause.is_over()
    }

    /// Frees space after a fetch for `job` failed; `true` if trying again can help.
    fn make_space(&mut self, job: JobId, error: Option<&CacheError>) -> bool {
        match error {
            Some(CacheError::Full { .. }) => {
                self.project.fetching.needs_space = true;
                self.project.board.unload_jobs(|id, _| id != job)
                    || self.project.board.has_fetched()
                    || self.project.tasks.count(Task::is_download) > 0
            }
            Some(CacheError::DiskFull(_)) => {
                self.free_disk_space();
                false
            }
            Some(CacheError::Io { .. }) => {
                self.project.cache.invalidate();
                false
            }
            Some(CacheError::TooSmall { .. }) | None => false,
        }
    }

    fn next_fetch(&mut self) -> Option<Next> {
        for (id, named) in self.project.board.jobs_mut() {
            match (&named.state, named.waiting.front()) {
                (_, None) | (JobState::Loading, Some(_)) => {}
                (JobState::Unknown, Some(_)) => {
                    named.state = JobState::Loading;
                    return Some(Next::Job(id, named.leased.clone()));
                }
                (JobState::Loaded(job), Some(_)) => {
                    let job = Arc::clone(job);
                    return named.waiting.pop_front().map(|replica| Next::Lease(replica, job));
                }
            }
        }
        None
    }

    fn source(&self) -> Source {
        Source::new(
            self.project.cache.clone(),
            self.project.coordinator.as_ref().map(Attached::origin),
        )
    }

    fn start_job(&mut self, id: JobId, leased: v1::LeasedJob) {
        // The compiler takes one module at a time.
        self.cancel_loads(|job| !job.has_leases());
        let source = self.source();
        let memory = self.machine.config.slot_memory_bytes;
        let workshop = Workshop {
            compiler: self.machine.crew.compiler.takes(),
            folder: self.machine.programs_folder.clone(),
            known: self.project.fetching.known.clone(),
        };
        self.project.tasks.spawn(Task::LoadJob(id), async move {
            let loaded = job::load(&source, &workshop, &leased, memory).await;
            Done::Job(id, Box::new(loaded))
        });
    }

    async fn start_lease(&mut self, replica: ReplicaId, job: Arc<Job>) -> Result<(), WorkerError> {
        // The queue may still name a lease that was given back.
        let held = self.project.board.get_mut(replica);
        let Some(held) = held.filter(|held| matches!(held.phase, Phase::Waiting)) else {
            return Ok(());
        };
        held.job = Some(Arc::clone(&job));
        let local = held.checkpoint.as_ref().map(|(checkpoint, _)| *checkpoint);
        let resume = local.into_iter().chain(held.grant.resume_from).max_by_key(|it| it.step);
        let retained = self.project.retained.resumable(job.digest, &held.grant);
        let retained = retained.filter(|it| resume.is_none_or(|other| other.step < it.step));
        let order = Order { replica, job, resume, retained };
        let spec = match order.spec() {
            Ok(spec) => spec,
            Err(error) => {
                let report = reports::host_error(replica, error.to_string());
                return self.report(replica, report).await;
            }
        };
        if let Some(ready) = order.at_once(&spec) {
            self.project.board.make_ready(replica, ready);
            return Ok(());
        }
        held.phase = Phase::Fetching;
        let source = self.source();
        self.project.tasks.spawn(Task::FetchInputs(replica), async move {
            Done::Fetched(replica, order.fetch(&source, spec).await)
        });
        Ok(())
    }

    pub(in crate::agent) async fn on_job(
        &mut self,
        id: JobId,
        loaded: Result<Job, JobError>,
    ) -> Result<(), WorkerError> {
        let passes = loaded
            .as_ref()
            .is_err_and(|error| error.passes() || self.make_space(id, error.cache()));
        self.project.fetching.ended(!passes);
        let Some(named) = self.project.board.job_mut(id) else { return Ok(()) };
        let error = match loaded {
            Ok(job) => {
                self.project.fetching.known.learn(&job.program);
                named.state = JobState::Loaded(Arc::new(job));
                self.project.chosen.begins_anew();
                return Ok(());
            }
            Err(error) => error,
        };
        tracing::warn!(job = %id, %error, "cannot load a job");
        named.state = JobState::Unknown;
        if passes {
            return Ok(());
        }
        for replica in std::mem::take(&mut named.waiting) {
            self.report(replica, reports::job_error(replica, &error)).await?;
        }
        Ok(())
    }

    pub(in crate::agent) async fn on_fetched(
        &mut self,
        replica: ReplicaId,
        fetched: Result<Ready, FetchError>,
    ) -> Result<(), WorkerError> {
        let passes = match &fetched {
            Err(FetchError::Blob(error)) => {
                error.passes() || self.make_space(replica.unit.job, error.cache())
            }
            Ok(_) | Err(FetchError::NoSuchUnit(_)) => false,
        };
        self.project.fetching.needs_space &= passes || self.project.board.has_waiting();
        self.project.fetching.ended(!passes);
        match fetched {
            Ok(ready) => self.project.board.make_ready(replica, ready),
            Err(error) if passes => {
                tracing::info!(%replica, %error, "fetching again later");
                self.project.board.make_waiting(replica);
            }
            // Taken or given back meanwhile.
            Err(_) if !self.project.board.is_awaited(replica) => {}
            Err(error) => {
                let report = reports::host_error(replica, error.to_string());
                self.report(replica, report).await?;
            }
        }
        Ok(())
    }
}

//! The link to the coordinator that somebody joined, for one process.

use std::future::Future;
use std::path::PathBuf;
use std::sync::OnceLock;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use manyhands::job_file::{FileCache, WorkflowFile};
use manyhands::profile::Profile;
use manyhands::session::Session;
use manyhands::{fetch, following, submission, workflow};
use manyhands_core::base::time::Timestamp;
use manyhands_proto::identity::Identity;
use manyhands_proto::v1;
use pyo3::exceptions::PyConnectionError;
use pyo3::prelude::*;
use pyo3::types::PyBytes;
use tokio::runtime::Runtime;
use tokio::sync::Semaphore;
use tokio::time::{Instant, timeout, timeout_at};
use tonic::{Response, Status};

use crate::refusal::Refusal;
use crate::results::Results;

/// A silent coordinator is as good as none after that long.
const ANSWER_MAX: Duration = Duration::from_secs(30);

const SILENT: &str = "the coordinator does not answer";

/// A longer wait is cut to this, a year.
const WAIT_SECONDS_MAX: f64 = 365.0 * 86_400.0;

/// A watched state counts as current for this long.
const FRESH: Duration = Duration::from_millis(200);

/// Jobs watched at once. A connection's streams are limited, and other calls need some too.
const WATCHES_MAX: usize = 64;

/// The runtimes that this process has read, for all of its links.
static RUNTIMES: OnceLock<FileCache> = OnceLock::new();

/// A link to a coordinator. Its methods wait, and let other threads of Python run meanwhile.
#[pyclass(frozen, module = "manyhands._native")]
pub(crate) struct Link {
    runtime: Runtime,
    session: Session,
    identity: Identity,
    profile: Profile,
    watches: Semaphore,
}

/// How far a job is.
#[pyclass(frozen, get_all, module = "manyhands._native")]
pub(crate) struct State {
    name: String,
    /// Whether nothing will change any more.
    over: bool,
    total: u64,
    /// Units that have an answer or will get none.
    ended: u64,
    failed: u64,
    cancelled: u64,
    /// Copies that are being computed.
    computing: u32,
    /// Millionths of credit that were granted for it: what its work came to.
    credit_micro: u64,
    /// Milliseconds until its end, if that can be told.
    left_ms: Option<u64>,
    /// What it waits for, in a sentence, or nothing.
    waits_for: String,
}

#[pymethods]
impl Link {
    /// Dials the coordinator that was joined with the profile in this folder, or in the user's own.
    #[new]
    #[pyo3(signature = (profile=None))]
    fn new(py: Python<'_>, profile: Option<PathBuf>) -> Result<Self, Refusal> {
        let profile = Profile::locate(profile)?;
        profile.coordinator()?;
        let identity = profile.identity()?;
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(1)
            .enable_all()
            .build()
            .map_err(PyErr::from)?;
        let found = py.detach(|| runtime.block_on(following::open(&profile, &identity, now())))?;
        let watches = Semaphore::new(WATCHES_MAX);
        Ok(Self { runtime, session: found.session, identity, profile, watches })
    }

    /// Submits what a job file describes: the job's number, and what has to change before it can end.
    fn submit(&self, py: Python<'_>, job_file: PathBuf) -> Result<(u64, String), Refusal> {
        let coordinator = self.profile.coordinator()?.endpoint().key();
        let secret = self.identity.job_secret(coordinator.as_ref());
        let cache = runtimes(py)?;
        let (reply, _uploaded) = py.detach(move || {
            let file = WorkflowFile::read(&job_file)?;
            let sources =
                self.runtime.block_on(workflow::sources(&self.session, file.jobs_read()))?;
            let job_file = file.describe(secret, cache, &sources)?.into_job(&job_file)?;
            let submitting = submission::submit(&self.session, &self.identity, job_file);
            Ok::<_, Refusal>(self.runtime.block_on(submitting)?)
        })?;
        Ok((reply.job, reply.cannot_end))
    }

    /// How far a job is.
    fn state(&self, py: Python<'_>, job: u64) -> Result<State, Refusal> {
        Ok(self.job(py, job)?.into())
    }

    /// The job's state once more than `ended` units have ended, the job is over, or `seconds` have
    /// passed.
    fn wait(&self, py: Python<'_>, job: u64, ended: u64, seconds: f64) -> Result<State, Refusal> {
        let deadline = Instant::now()
            + Duration::from_secs_f64(if seconds > 0.0 {
                seconds.min(WAIT_SECONDS_MAX)
            } else {
                0.0
            });
        match py.detach(|| self.runtime.block_on(self.watch(job, ended, deadline)))? {
            Some(state) => Ok(state),
            // A watch does not report at once when only `waits_for` or the estimate changes.
            None => self.state(py, job),
        }
    }

    /// What the first axis of a job has for each of its units: for files, their names.
    fn names(&self, py: Python<'_>, job: u64) -> Result<Vec<String>, Refusal> {
        let job = self.job(py, job)?;
        let manifest = py.detach(|| self.runtime.block_on(fetch::manifest(&self.session, &job)))?;
        let units = (0..manifest.units_total()).filter_map(|index| manifest.unit(index));
        let names = units.map(|unit| unit.values.into_iter().next().map(|(_, value)| value));
        Ok(names.map(Option::unwrap_or_default).collect())
    }

    /// Gives out no more units of a job.
    fn cancel(&self, py: Python<'_>, job: u64) -> Result<State, Refusal> {
        let request = v1::CancelRequest { job };
        Ok(self.answer(py, || async { self.session.jobs().cancel(request).await })?.into())
    }

    /// Calls `take(unit, results, failure)` for each unit that has ended, from the unit `first` on and without those that
    /// are in `known`: with the bytes that the unit left, or with the reason why there are none.
    /// Units in `deferred` get neither, if their bytes would have to be downloaded. `last` is the
    /// last unit that is wanted.
    #[pyo3(signature = (job, first, known, take, deferred=None, last=u32::MAX))]
    #[expect(clippy::too_many_arguments, reason = "Python passes six of them")]
    fn results(
        &self,
        py: Python<'_>,
        job: u64,
        first: u32,
        known: &Bound<'_, PyAny>,
        take: &Bound<'_, PyAny>,
        deferred: Option<&Bound<'_, PyAny>>,
        last: u32,
    ) -> Result<(), Refusal> {
        let mut results =
            py.detach(|| self.runtime.block_on(Results::open(&self.session, job, first)))?;
        while let Some(unit) = py.detach(|| self.runtime.block_on(results.next()))? {
            if unit.number > last {
                break;
            }
            if known.contains(unit.number)? {
                continue;
            }
            if unit.is_remote() && deferred.map_or(Ok(false), |it| it.contains(unit.number))? {
                take.call1((unit.number, py.None(), py.None()))?;
                continue;
            }
            match py.detach(|| self.runtime.block_on(unit.content(&self.session)))? {
                Ok(content) => take.call1((unit.number, PyBytes::new(py, &content), py.None()))?,
                Err(reason) => take.call1((unit.number, py.None(), reason))?,
            };
        }
        Ok(())
    }
}

impl Link {
    /// Follows a job until it is over or more than `ended` units have ended, or until the
    /// deadline. Returns `None` if it has no recent state then.
    async fn watch(
        &self,
        job: u64,
        ended: u64,
        deadline: Instant,
    ) -> Result<Option<State>, Status> {
        if deadline <= Instant::now() {
            return Ok(None);
        }
        let Ok(_permit) = timeout_at(deadline, self.watches.acquire()).await else {
            return Ok(None);
        };
        // Not cut short by the deadline: servers drop a client that resets many unanswered streams.
        let opened =
            timeout(ANSWER_MAX, self.session.jobs().watch(v1::GetJobRequest { job })).await;
        let mut states = opened.map_err(|_elapsed| Status::unavailable(SILENT))??.into_inner();
        let mut latest = None;
        while let Ok(message) = timeout_at(deadline, states.message()).await
            && let Some(state) = message?.map(State::from)
        {
            if state.over || state.ended > ended {
                return Ok(Some(state));
            }
            latest = Some((state, Instant::now()));
        }
        // Short waits then cost one call each, not two, of the coordinator's rate limit.
        Ok(latest.filter(|(_, at)| at.elapsed() < FRESH).map(|(state, _)| state))
    }

    fn job(&self, py: Python<'_>, job: u64) -> Result<v1::Job, Refusal> {
        let request = v1::GetJobRequest { job };
        self.answer(py, || async { self.session.jobs().get(request).await })
    }

    /// Waits for a short answer.
    fn answer<T: Send, A: Future<Output = Result<Response<T>, Status>>>(
        &self,
        py: Python<'_>,
        ask: impl FnOnce() -> A + Send,
    ) -> Result<T, Refusal> {
        let answered =
            py.detach(|| self.runtime.block_on(async { timeout(ANSWER_MAX, ask()).await }));
        match answered {
            Ok(answer) => Ok(answer?.into_inner()),
            Err(_elapsed) => Err(PyConnectionError::new_err(SILENT).into()),
        }
    }
}

/// The cache for the folder in which `_runtime.py` keeps files under their digests.
fn runtimes(py: Python<'_>) -> PyResult<&'static FileCache> {
    if let Some(cache) = RUNTIMES.get() {
        return Ok(cache);
    }
    let folder = py.import("manyhands._runtime")?.call_method0("runtimes_folder")?;
    let folder: PathBuf = folder.extract()?;
    Ok(RUNTIMES.get_or_init(|| FileCache::new(Some(&folder))))
}

impl From<v1::Job> for State {
    fn from(job: v1::Job) -> Self {
        let units = job.units.unwrap_or_default();
        Self {
            over: matches!(job.state(), v1::JobState::Finished | v1::JobState::Cancelled),
            name: job.name,
            total: units.total,
            ended: units.validated + units.done + units.failed + units.cancelled,
            failed: units.failed,
            cancelled: units.cancelled,
            computing: job.replicas_leased,
            credit_micro: job.credit_micro,
            left_ms: job.left_ms,
            waits_for: job.waits_for,
        }
    }
}

#[expect(
    clippy::disallowed_methods,
    reason = "what a coordinator signed is as old as the clock says"
)]
fn now() -> Timestamp {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    Timestamp(u64::try_from(since.as_millis()).unwrap_or(u64::MAX))
}

//! A process's connection to the coordinator of a profile.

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

use crate::error::Error;
use crate::results::Results;

/// The timeout for the coordinator's responses.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(30);

const NO_RESPONSE: &str = "the coordinator is not responding";

/// Waits are capped at one year.
const WAIT_SECONDS_MAX: f64 = 365.0 * 86_400.0;

/// A watched state counts as current for this long.
const STATE_AGE_MAX: Duration = Duration::from_millis(200);

/// The limit of concurrent watches. A connection has limited streams, and other calls need some.
const WATCHES_MAX: usize = 64;

/// The runtimes that this process has read, for all of its links.
static RUNTIMES: OnceLock<FileCache> = OnceLock::new();

/// A connection to a coordinator. Its methods block, and release the GIL while they wait.
#[pyclass(frozen, module = "manyhands._native")]
pub(crate) struct Link {
    runtime: Runtime,
    session: Session,
    identity: Identity,
    profile: Profile,
    watches: Semaphore,
}

/// A job's progress.
#[pyclass(frozen, get_all, module = "manyhands._native")]
pub(crate) struct State {
    name: String,
    /// Whether the job is finished or cancelled.
    is_finished: bool,
    total: u64,
    /// Units that are validated, done, failed or cancelled.
    ended: u64,
    failed: u64,
    cancelled: u64,
    /// Replicas that are currently leased.
    computing: u32,
    /// The credit granted so far, in millionths; a measure of the job's work.
    credit_micro: u64,
    /// The estimated time left, if known.
    left_ms: Option<u64>,
    /// Why the job is waiting, as a sentence; empty if it is not.
    wait_reason: String,
}

#[pymethods]
impl Link {
    /// Connects to the coordinator of the given profile folder, or of the default profile.
    #[new]
    #[pyo3(signature = (profile=None))]
    fn new(py: Python<'_>, profile: Option<PathBuf>) -> Result<Self, Error> {
        let profile = Profile::locate(profile)?;
        profile.coordinator()?;
        let identity = profile.identity()?;
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(1)
            .enable_all()
            .build()
            .map_err(PyErr::from)?;
        let connection =
            py.detach(|| runtime.block_on(following::open(&profile, &identity, now())))?;
        let watches = Semaphore::new(WATCHES_MAX);
        Ok(Self { runtime, session: connection.session, identity, profile, watches })
    }

    /// Submits a job file. Returns the job's number, and the reason why it cannot finish, if any.
    fn submit(&self, py: Python<'_>, job_file: PathBuf) -> Result<(u64, String), Error> {
        let coordinator = self.profile.coordinator()?.endpoint().key();
        let secret = self.identity.job_secret(coordinator.as_ref());
        let cache = runtimes(py)?;
        let (reply, _uploaded) = py.detach(move || {
            let file = WorkflowFile::read(&job_file)?;
            let sources =
                self.runtime.block_on(workflow::sources(&self.session, file.jobs_read()))?;
            let job_file = file.describe(secret, cache, &sources)?.into_job(&job_file)?;
            let submitting = submission::submit(&self.session, &self.identity, job_file);
            Ok::<_, Error>(self.runtime.block_on(submitting)?)
        })?;
        Ok((reply.job, reply.cannot_end))
    }

    /// A job's progress.
    fn state(&self, py: Python<'_>, job: u64) -> Result<State, Error> {
        Ok(self.job(py, job)?.into())
    }

    /// The job's state once more than `ended` units have ended, the job has finished, or
    /// `seconds` have passed.
    fn wait(&self, py: Python<'_>, job: u64, ended: u64, seconds: f64) -> Result<State, Error> {
        let seconds = if seconds > 0.0 { seconds.min(WAIT_SECONDS_MAX) } else { 0.0 };
        let deadline = Instant::now() + Duration::from_secs_f64(seconds);
        match py.detach(|| self.runtime.block_on(self.watch(job, ended, deadline)))? {
            Some(state) => Ok(state),
            // A watch does not report immediately when only `wait_reason` or the estimate changes.
            None => self.state(py, job),
        }
    }

    /// Each unit's value on the job's first axis. For a file axis, these are the file names.
    fn names(&self, py: Python<'_>, job: u64) -> Result<Vec<String>, Error> {
        let job = self.job(py, job)?;
        let manifest = py.detach(|| self.runtime.block_on(fetch::manifest(&self.session, &job)))?;
        let units = (0..manifest.units_total()).filter_map(|index| manifest.unit(index));
        let names = units.map(|unit| unit.values.into_iter().next().map(|(_, value)| value));
        Ok(names.map(Option::unwrap_or_default).collect())
    }

    /// Cancels a job.
    fn cancel(&self, py: Python<'_>, job: u64) -> Result<State, Error> {
        let request = v1::CancelRequest { job };
        Ok(self.call(py, || async { self.session.jobs().cancel(request).await })?.into())
    }

    /// Calls `on_unit(unit, results, failure)` for each finished unit in `first..=last` that is not
    /// in `skipped`, with either its result's bytes or its failure reason. Units in `deferred` get
    /// neither, if their result needs a separate download.
    #[pyo3(signature = (job, first, skipped, on_unit, deferred=None, last=u32::MAX))]
    #[expect(clippy::too_many_arguments, reason = "the Python method has six parameters")]
    fn results(
        &self,
        py: Python<'_>,
        job: u64,
        first: u32,
        skipped: &Bound<'_, PyAny>,
        on_unit: &Bound<'_, PyAny>,
        deferred: Option<&Bound<'_, PyAny>>,
        last: u32,
    ) -> Result<(), Error> {
        let mut results =
            py.detach(|| self.runtime.block_on(Results::open(&self.session, job, first)))?;
        while let Some(unit) = py.detach(|| self.runtime.block_on(results.next()))? {
            if unit.number > last {
                break;
            }
            if skipped.contains(unit.number)? {
                continue;
            }
            if unit.is_remote() && deferred.map_or(Ok(false), |set| set.contains(unit.number))? {
                on_unit.call1((unit.number, py.None(), py.None()))?;
                continue;
            }
            match py.detach(|| self.runtime.block_on(unit.content(&self.session)))? {
                Ok(content) => {
                    on_unit.call1((unit.number, PyBytes::new(py, &content), py.None()))?
                }
                Err(reason) => on_unit.call1((unit.number, py.None(), reason))?,
            };
        }
        Ok(())
    }
}

impl Link {
    /// Watches a job until it finishes, more than `ended` units have ended, or the deadline
    /// passes. At the deadline, returns `None` if no recent state was received.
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
        // The deadline is ignored here: servers drop a client that resets many pending streams.
        let response =
            timeout(RESPONSE_TIMEOUT, self.session.jobs().watch(v1::GetJobRequest { job })).await;
        let mut states =
            response.map_err(|_elapsed| Status::unavailable(NO_RESPONSE))??.into_inner();
        let mut latest = None;
        while let Ok(message) = timeout_at(deadline, states.message()).await
            && let Some(state) = message?.map(State::from)
        {
            if state.is_finished || state.ended > ended {
                return Ok(Some(state));
            }
            latest = Some((state, Instant::now()));
        }
        // Reusing a recent state saves a request against the coordinator's rate limit.
        Ok(latest.filter(|(_, at)| at.elapsed() < STATE_AGE_MAX).map(|(state, _)| state))
    }

    fn job(&self, py: Python<'_>, job: u64) -> Result<v1::Job, Error> {
        let request = v1::GetJobRequest { job };
        self.call(py, || async { self.session.jobs().get(request).await })
    }

    /// Sends a unary request, with a timeout.
    fn call<T: Send, A: Future<Output = Result<Response<T>, Status>>>(
        &self,
        py: Python<'_>,
        send: impl FnOnce() -> A + Send,
    ) -> Result<T, Error> {
        let outcome =
            py.detach(|| self.runtime.block_on(async { timeout(RESPONSE_TIMEOUT, send()).await }));
        match outcome {
            Ok(response) => Ok(response?.into_inner()),
            Err(_elapsed) => Err(PyConnectionError::new_err(NO_RESPONSE).into()),
        }
    }
}

/// The cache for the folder in which `_runtime.py` stores files, named by digest.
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
            is_finished: matches!(job.state(), v1::JobState::Finished | v1::JobState::Cancelled),
            name: job.name,
            total: units.total,
            ended: units.validated + units.done + units.failed + units.cancelled + units.skipped,
            failed: units.failed,
            cancelled: units.cancelled,
            computing: job.replicas_leased,
            credit_micro: job.credit_micro,
            left_ms: job.left_ms,
            wait_reason: job.waits_for,
        }
    }
}

#[expect(clippy::disallowed_methods, reason = "checking a document's age needs the system clock")]
fn now() -> Timestamp {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    Timestamp(u64::try_from(since.as_millis()).unwrap_or(u64::MAX))
}

//! Runs the tasks that a project's state machine spawns.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use futures_util::future::BoxFuture;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::ReplicaId;
use manyhands_core::internal::ReuploadTask;
use manyhands_core::unit::replica::CheckpointRef;
use manyhands_core::worker::protocol::{
    Failure, FailureKind, Fetch, JobCache, JobDescription, Task, TaskId, TaskOutput,
};
use manyhands_core::worker::self_assign::is_unnumbered;
use manyhands_net::link::Channel;
use manyhands_proto::identity::Identity;
use manyhands_sandbox::{RunReport, checkpoint};
use tokio::task::{AbortHandle, JoinSet};

use super::connection::Connection;
use super::job::{self, Job, NativeAllowance, PreparedModules, Toolchain};
use super::machine::Machine;
use super::memory::MemoryCheck;
use super::outputs::{self, OutputOptions};
use super::resources::Native;
use super::source::BlobSource;
use super::{failure, fault, inputs};
use crate::cache::{self, Cache, Pin, UploadError, Urgency};
use crate::link::Attached;
use crate::state_files::StateFiles;

pub(super) type TaskResult = Result<TaskOutput<Native>, Failure>;

/// A task that has finished.
#[derive(Debug)]
pub(super) struct Finished {
    pub(super) id: TaskId,
    pub(super) result: TaskResult,
    /// The replica whose slot is free now that its outputs are stored.
    pub(super) frees_slot: Option<ReplicaId>,
}

/// How a task runs. Most units need no I/O to start or to report, and for them a tokio task would
/// cost more than the work itself.
enum Execution {
    Inline(BoxFuture<'static, TaskResult>),
    Background(BoxFuture<'static, TaskResult>),
}

#[derive(Debug)]
pub(super) struct TaskRunner {
    cache: Cache,
    identity: Identity,
    prepared: PreparedModules,
    native: Option<Arc<NativeAllowance>>,
    state_files: StateFiles,
    set: JoinSet<Finished>,
    running: BTreeMap<TaskId, AbortHandle>,
}

impl TaskRunner {
    pub(super) fn new(
        cache: Cache,
        identity: Identity,
        native: Option<NativeAllowance>,
        state_files: StateFiles,
    ) -> Self {
        let (prepared, set, running) = Default::default();
        Self { cache, identity, prepared, native: native.map(Arc::new), state_files, set, running }
    }

    /// Starts a task. Returns its result if it needed no I/O.
    pub(super) async fn start(
        &mut self,
        (id, task): (TaskId, Task<Native>),
        connection: &Connection,
        machine: &Machine,
        jobs: &JobCache<Native>,
    ) -> Option<Finished> {
        let attached = connection.attached.as_ref();
        let source = |is_confidential| BlobSource {
            cache: self.cache.for_job(is_confidential),
            origin: attached.map(Attached::origin),
        };
        let channel = || attached.map(|attached| attached.channel.clone());
        let mut frees_slot = None;
        let execution = match task {
            Task::LoadJob(job) => {
                let source = source(job.is_confidential);
                self.load_job(job, source, machine)
            }
            Task::FetchInputs(fetch) => {
                fetch_inputs(fetch, source, MemoryCheck::new(&machine.config))
            }
            Task::StoreCheckpoint(replica, path) => {
                let job = jobs.description(replica.unit.job);
                let cache = self.cache.for_job(job.is_none_or(|job| job.is_confidential));
                store_checkpoint(&cache, replica, &path)
            }
            Task::StoreOutputs(replica, job, run) => {
                frees_slot = Some(replica);
                let options = OutputOptions {
                    inline_bytes_max: connection.inline_bytes_max,
                    checkpoint_bytes_max: machine.config.checkpoint_upload_bytes_max,
                    lie: fault::should_lie(machine.config.fault.as_ref(), replica.unit)
                        .inspect_err(|error| {
                            tracing::error!(%error, "cannot use the file for simulated cheating");
                        })
                        .unwrap_or(false),
                };
                self.store_outputs(replica, job, *run, options)
            }
            Task::UploadCheckpoint(replica, _, blob) => {
                upload(channel(), replica, vec![blob], Urgency::Optional)
            }
            Task::UploadOutputs(replica, blobs) => {
                upload(channel(), replica, blobs, Urgency::Required)
            }
            ReuploadTask(digests) => resupply(channel(), self.cache.clone(), digests),
        };
        let finished = move |result| Finished { id, result, frees_slot };
        match execution {
            Execution::Inline(future) => return Some(finished(future.await)),
            Execution::Background(future) => {
                self.running.insert(id, self.set.spawn(async move { finished(future.await) }));
            }
        }
        None
    }

    pub(super) fn cancel(&mut self, id: TaskId) {
        if let Some(handle) = self.running.remove(&id) {
            handle.abort();
        }
    }

    /// The next task that finishes and was not cancelled; `None` if none is left. Cancel-safe.
    pub(super) async fn next(&mut self) -> Option<Finished> {
        loop {
            match self.set.join_next().await? {
                Ok(finished) if self.running.remove(&finished.id).is_some() => {
                    if let Ok(TaskOutput::Job(job)) = &finished.result
                        && let Some(program) = job.program()
                    {
                        program.record_in(&mut self.prepared);
                        self.state_files.add_programs(&program.file_ids());
                    }
                    return Some(finished);
                }
                Err(error) if error.is_panic() => std::panic::resume_unwind(error.into_panic()),
                Ok(_) | Err(_) => {}
            }
        }
    }

    pub(super) async fn shutdown(&mut self) {
        self.set.shutdown().await;
    }

    fn load_job(
        &self,
        description: JobDescription,
        source: BlobSource,
        machine: &Machine,
    ) -> Execution {
        let memory = (machine.config.slot_memory_bytes, MemoryCheck::new(&machine.config));
        let toolchain = Toolchain {
            compiler: machine.pool.compiler.handle(),
            folder: machine.programs_folder.clone(),
            prepared: self.prepared.clone(),
            native: self.native.clone(),
        };
        Execution::Background(Box::pin(async move {
            let loaded = job::load(&source, &toolchain, &description, memory).await;
            loaded.map(|job| TaskOutput::Job(Arc::new(job))).map_err(|error| {
                let (job, failure) = (description.id, failure::from_job(&error));
                if matches!(failure.kind, FailureKind::Transient | FailureKind::Declined) {
                    tracing::info!(%job, %error, "cannot load a job");
                } else {
                    tracing::warn!(%job, %error, "cannot load a job");
                }
                failure
            })
        }))
    }

    fn store_outputs(
        &self,
        replica: ReplicaId,
        job: Arc<Job>,
        run: RunReport,
        options: OutputOptions,
    ) -> Execution {
        let execute = if outputs::are_inline(&run, options) {
            Execution::Inline
        } else {
            Execution::Background
        };
        let seal = || Box::new(self.identity.seal_salt(&job.digest, replica.unit.index));
        let salt = is_unnumbered(replica).then(seal);
        let cache = self.cache.for_job(job.is_confidential);
        execute(Box::pin(async move {
            let stored = outputs::report(replica, &job, run, options, &cache).await;
            let (mut report, blobs) = stored.map_err(|error| failure::from_output(&error))?;
            report.salt = salt;
            Ok(TaskOutput::Report(report, blobs.into_iter().map(Arc::new).collect()))
        }))
    }
}

fn store_checkpoint(cache: &Cache, replica: ReplicaId, path: &Path) -> Execution {
    let adopted = cache.adopt(path);
    let stored = async move {
        let pin = adopted.await.map_err(|error| failure::from_cache(&error))?;
        // The slot may have replaced the file since its event, so read the actual header.
        let path = pin.path();
        let header = cache::blocking(move || checkpoint::inspect(&path)).await;
        let header = header.map_err(|error| Failure::new(FailureKind::Host, &error))?;
        let digest = pin.digest();
        let bytes = pin.bytes();
        let state_hash = Digest(header.state_hash);
        let checkpoint = CheckpointRef { digest, step: header.step, bytes, state_hash };
        Ok(TaskOutput::Checkpoint(checkpoint, Arc::new(pin)))
    };
    Execution::Background(Box::pin(async move {
        stored.await.inspect_err(|Failure { message, .. }| {
            tracing::warn!(%replica, error = message, "cannot store a checkpoint");
        })
    }))
}

fn fetch_inputs(
    fetch: Fetch<Native>,
    source: impl FnOnce(bool) -> BlobSource,
    memory: MemoryCheck,
) -> Execution {
    if let Some(inputs) = inputs::without_io(&fetch) {
        return Execution::Inline(Box::pin(async {
            Ok(TaskOutput::Inputs { inputs, resumes: false })
        }));
    }
    let source = source(fetch.job.is_confidential);
    Execution::Background(Box::pin(async move {
        let inputs = inputs::fetch(&fetch, &source, memory).await.map_err(|error| {
            tracing::info!(replica = %fetch.replica, %error, "cannot fetch a unit's inputs");
            failure::from_fetch(&error)
        })?;
        Ok(TaskOutput::Inputs { resumes: inputs.resume.is_some(), inputs })
    }))
}

fn upload(
    channel: Option<Channel>,
    replica: ReplicaId,
    blobs: Vec<Arc<Pin>>,
    urgency: Urgency,
) -> Execution {
    let uploaded = async move {
        let channel = channel.ok_or(UploadError::Interrupted)?;
        for blob in blobs {
            cache::upload(&channel, &blob, urgency).await?;
        }
        Ok(TaskOutput::Uploaded)
    };
    Execution::Background(Box::pin(async move {
        uploaded.await.map_err(|error| {
            tracing::info!(%replica, %error, "cannot upload to the coordinator");
            failure::from_upload(&error)
        })
    }))
}

fn resupply(channel: Option<Channel>, cache: Cache, digests: Vec<Digest>) -> Execution {
    Execution::Background(Box::pin(async move {
        for digest in digests {
            if let Some(channel) = &channel
                && let Ok(Some(pin)) = cache.find(digest).await
                && let Err(error) = cache::upload(channel, &pin, Urgency::Optional).await
            {
                tracing::debug!(%digest, %error, "cannot upload a file that the coordinator lost");
            }
        }
        Ok(TaskOutput::Uploaded)
    }))
}

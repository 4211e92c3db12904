//! Runs the tasks of the protocol state machine and of the agent on a single-threaded executor.

use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll, Waker};

use manyhands_core::base::digest::Digest;
use manyhands_core::internal::ReuploadTask;
use manyhands_core::unit::replica::CheckpointRef;
use manyhands_core::worker::protocol::{Failure, Recovered, Report, Task, TaskId, TaskOutput};
use manyhands_proto::v1;
use prost::Message as _;

use super::io::{Io, host_error};
use super::resources::Browser;
use super::spool::Spool;
use super::{blobs, job, report};

type TaskResult = Result<TaskOutput<Browser>, Failure>;

/// The output of a finished task.
pub(super) enum Completion {
    Recovered(Recovered<Browser>),
    Task(TaskId, TaskResult),
    /// The coordinator's record of this host, with its totals.
    Totals(Option<Box<v1::Host>>),
    /// A link that signs this tab in to the site.
    Login(Option<String>),
}

type RunningTask = (Option<TaskId>, Pin<Box<dyn Future<Output = Completion>>>);

pub(super) struct Tasks {
    io: Rc<Io>,
    running: Vec<RunningTask>,
}

impl std::fmt::Debug for Tasks {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} tasks", self.running.len())
    }
}

impl Tasks {
    pub(super) fn new(io: Rc<Io>) -> Self {
        Self { io, running: Vec::new() }
    }

    pub(super) fn recover(&mut self, spool: &Spool) {
        let io = Rc::clone(&self.io);
        let rows = spool.rows();
        let recover = async move { Completion::Recovered(rows.recover(&io).await) };
        self.running.push((None, Box::pin(recover)));
    }

    pub(super) fn log_in(&mut self) {
        let io = Rc::clone(&self.io);
        let login = async move {
            let reply = io.call(v1::tab_call::Request::Login(v1::LoginRequest {})).await;
            Completion::Login(reply.ok().and_then(|it| Some(v1::LoginReply::decode(it).ok()?.link)))
        };
        self.running.push((None, Box::pin(login)));
    }

    pub(super) fn fetch_totals(&mut self) {
        let io = Rc::clone(&self.io);
        let fetch = async move {
            let reply = io.call(v1::tab_call::Request::Kept(v1::KeptRequest {})).await;
            let host = reply.ok().and_then(|bytes| v1::KeptReply::decode(bytes).ok()?.host);
            Completion::Totals(host.map(Box::new))
        };
        self.running.push((None, Box::pin(fetch)));
    }

    pub(super) fn spawn(&mut self, id: TaskId, task: Task<Browser>, inline_bytes_max: usize) {
        let io = Rc::clone(&self.io);
        let run = async move { Completion::Task(id, run(&io, task, inline_bytes_max).await) };
        self.running.push((Some(id), Box::pin(run)));
    }

    pub(super) fn cancel(&mut self, id: TaskId) {
        self.running.retain(|(other, _)| *other != Some(id));
    }

    pub(super) fn poll(&mut self) -> Vec<Completion> {
        let mut finished = Vec::new();
        let mut context = Context::from_waker(Waker::noop());
        self.running.retain_mut(|(_, future)| match future.as_mut().poll(&mut context) {
            Poll::Ready(completion) => {
                finished.push(completion);
                false
            }
            Poll::Pending => true,
        });
        finished
    }
}

async fn run(io: &Io, task: Task<Browser>, inline_bytes_max: usize) -> TaskResult {
    Ok(match task {
        Task::LoadJob(description) => TaskOutput::Job(Rc::new(job::load(io, &description).await?)),
        Task::FetchInputs(fetch) => {
            let inputs = job::build_order(io, &fetch).await?;
            TaskOutput::Inputs { resumes: inputs.checkpoint.is_some(), inputs }
        }
        Task::StoreCheckpoint(_, raw) => {
            let state_hash = raw
                .state_hash
                .try_into()
                .map_err(|_short| host_error("cannot save a checkpoint: it has no checksum"))?;
            let blob = blobs::store(io, raw.content).await;
            let digest = blob.digest;
            let bytes = blob.content.len() as u64;
            let state_hash = Digest(state_hash);
            let checkpoint = CheckpointRef { digest, step: raw.step, bytes, state_hash };
            TaskOutput::Checkpoint(checkpoint, blob)
        }
        Task::StoreOutputs(replica, job, (run, elapsed, logs)) => {
            let (outcome, blobs) =
                report::build_outcome(io, &job.manifest, run, elapsed, inline_bytes_max).await;
            TaskOutput::Report(Report { logs, ..Report::new(replica, outcome) }, blobs)
        }
        Task::UploadOutputs(_, outputs) => {
            for blob in &outputs {
                blobs::upload(io, blob).await?;
            }
            TaskOutput::Uploaded
        }
        Task::UploadCheckpoint(..) | ReuploadTask(_) => {
            return Err(host_error("a browser tab cannot upload checkpoints or resend files"));
        }
    })
}

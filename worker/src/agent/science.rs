//! What a project is computing, as its owner sees it: the project's name, the public descriptions
//! of its jobs, and the newest preview.

use std::time::Duration;

use bytes::Bytes;
use manyhands_core::base::id::JobId;
use manyhands_net::link::Channel;
use manyhands_proto::showcase::JOBS_MAX;
use manyhands_proto::v1;
use manyhands_sandbox::Preview;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::timeout;
use tonic::Code;

use crate::control::snapshot::Showcase;

/// A description is stored just after its job, so the first refresh comes soon.
const REFRESH_MIN: Duration = Duration::from_secs(3);
const REFRESH_MAX: Duration = Duration::from_secs(600);
const RPC_TIMEOUT: Duration = Duration::from_secs(30);
const SHOWN_MAX: usize = 3;

#[derive(Debug, Default)]
pub(super) struct Science {
    /// The jobs that this host has run most recently, newest first.
    jobs: watch::Sender<Vec<u64>>,
    about: watch::Sender<v1::AboutReply>,
    /// Dropping this stops the task that refreshes `about`.
    refresher: JoinSet<()>,
    /// The newest preview, and its job.
    preview: Option<(JobId, Bytes)>,
    preview_count: u64,
}

impl Science {
    pub(super) fn attach(&mut self, coordinator: Channel) {
        self.refresher = JoinSet::new();
        self.refresher.spawn(refresh(coordinator, self.jobs.subscribe(), self.about.clone()));
    }

    pub(super) fn detach(&mut self) {
        self.refresher = JoinSet::new();
    }

    pub(super) fn on_run_started(&mut self, job: JobId) {
        self.preview.take_if(|(shown, _)| *shown != job);
        self.jobs.send_if_modified(|jobs| {
            let is_new = !jobs.contains(&job.0);
            if is_new {
                jobs.insert(0, job.0);
                jobs.truncate(JOBS_MAX);
            }
            is_new
        });
    }

    pub(super) fn set_preview(&mut self, job: JobId, preview: Preview) {
        self.preview = Some((job, preview.into_bytes()));
        self.preview_count += 1;
    }

    pub(super) fn preview(&self) -> Option<Bytes> {
        self.preview.as_ref().map(|(_, bytes)| bytes.clone())
    }

    /// A number that changes with the preview.
    pub(super) fn preview_serial(&self) -> Option<u64> {
        self.preview.as_ref().map(|_| self.preview_count)
    }

    /// The name that the project has given itself.
    pub(super) fn name(&self) -> Option<String> {
        Some(self.about.borrow().name.clone()).filter(|name| !name.is_empty())
    }

    /// The descriptions of the `running` jobs. If there are none, those of other jobs.
    pub(super) fn showcases(&self, running: &[JobId]) -> Vec<Showcase> {
        let mut shown = Vec::<Showcase>::new();
        for showcase in &self.about.borrow().jobs {
            let is_relevant = running.is_empty() || running.contains(&JobId(showcase.job));
            if is_relevant
                && shown.len() < SHOWN_MAX
                && shown.iter().all(|it| it.title != showcase.title)
            {
                shown.push(showcase.clone().into());
            }
        }
        shown
    }
}

/// Asks the coordinator after each new job, and then at growing intervals.
async fn refresh(
    coordinator: Channel,
    mut jobs: watch::Receiver<Vec<u64>>,
    about: watch::Sender<v1::AboutReply>,
) {
    let mut delay = REFRESH_MIN;
    loop {
        let call =
            manyhands_proto::site::about(coordinator.clone(), jobs.borrow_and_update().clone());
        match timeout(RPC_TIMEOUT, call).await {
            Ok(Ok(reply)) => drop(about.send_replace(reply)),
            Ok(Err(status)) if status.code() == Code::Unimplemented => return,
            Ok(Err(_)) | Err(_) => {}
        }
        delay = match timeout(delay, jobs.changed()).await {
            Ok(Ok(())) => REFRESH_MIN,
            Ok(Err(_closed)) => return,
            Err(_elapsed) => (delay * 6).min(REFRESH_MAX),
        };
    }
}

//! Follows the reuse of results, and explains why the previous version's results do not apply.

use std::collections::BTreeSet;
use std::time::Duration;

use manyhands::job_file::Workflow;
use manyhands::session::Session;
use manyhands::{fetch, workflow};
use manyhands_console::failure::Failure;
use manyhands_console::terminal::plain;
use manyhands_core::job::manifest::{Artefact, Manifest};
use manyhands_core::job::reuse;
use manyhands_proto::v1;
use tokio::time::{Instant, timeout_at};

/// How long to wait for the number of automatically reused results. The grid goes on regardless.
const COUNT_TIMEOUT: Duration = Duration::from_secs(5);

/// The stages of the newest earlier version.
#[derive(Default)]
pub(super) struct Previous {
    id: Option<u64>,
    stages: Vec<(v1::Job, Manifest)>,
}

impl Previous {
    /// They are used only for hints, so errors are ignored.
    pub(super) async fn load(session: &Session, job: Option<u64>) -> Self {
        let mut stages = Vec::new();
        if let Some(job) = job
            && let Ok(job) = session.jobs().get(v1::GetJobRequest { job }).await
        {
            for stage in workflow::stages(job.get_ref()) {
                stages.extend(fetch::manifest(session, stage).await.map(|it| (stage.clone(), it)));
            }
        }
        Self { id: job, stages }
    }

    /// Whether other members can read it.
    pub(super) fn is_open(&self) -> bool {
        self.stages.iter().any(|(job, _)| !job.confidential)
    }

    fn stage(&self, manifest: &Manifest) -> Option<&(v1::Job, Manifest)> {
        self.stages.iter().find(|(job, _)| job.name == manifest.draft().name)
    }

    /// Recommends a seed, if results of the stage's previous version are lost for lack of one.
    pub(super) fn seed_hint(&self, manifest: &Manifest, file: &Workflow) -> Option<String> {
        let is_same_program =
            |old: &Manifest| old.draft().app.module == manifest.draft().app.module;
        let (job, old) = self
            .stage(manifest)
            .filter(|(job, old)| job.seed_dependent > 0 && is_same_program(old))?;
        let id = job.id;
        let mut hint = format!(
            "hint: job {id} has results that cannot be reused, because they may depend on random \
             numbers, the clock or file times; with `seed = 1` in the job file, later versions \
             reuse those too"
        );
        let source = match file.is_plain_job() {
            true => reuse::check(old, manifest).is_ok().then_some(id),
            false => self.id.filter(|_| old.seed().is_none()),
        };
        hint.extend(source.map(|id| format!(", and `--reuse {id}` takes them as they are")));
        manifest.seed().is_none().then_some(hint)
    }

    /// Says why units of a stage have no result.
    pub(super) fn difference(&self, manifest: &Manifest) -> String {
        let Some((job, earlier)) = self.stage(manifest) else {
            return "no earlier result".to_owned();
        };
        let (old, new) = (earlier.draft(), manifest.draft());
        let known: BTreeSet<_> = earlier.files().map(|file| (&file.name, file.digest)).collect();
        let names: BTreeSet<_> = known.iter().map(|(name, _)| *name).collect();
        let is_edited =
            |it: &&Artefact| names.contains(&it.name) && !known.contains(&(&it.name, it.digest));
        let edited =
            manifest.files().find(is_edited).map(|file| format!("`{}`", plain(&file.name)));
        let keys = [
            ("the program", old.app.module != new.app.module),
            ("`args`", old.args != new.args),
            ("`env`", old.env != new.env),
            ("`outputs`", old.outputs != new.outputs),
            ("`seed`", earlier.seed() != manifest.seed()),
            (edited.as_deref().unwrap_or_default(), edited.is_some()),
            ("`input`", old.inputs != new.inputs || old.stdin != new.stdin),
        ];
        match keys.into_iter().find(|(_, differs)| *differs) {
            Some((key, _)) => format!("{key} changed since job {}", job.id),
            None if job.seed_dependent > 0 => {
                "new, or dependent on random numbers or the clock; a `seed` allows reuse".to_owned()
            }
            None => format!("no result in job {} for these parameters and inputs", job.id),
        }
    }
}

/// Waits until the coordinator has copied the results, and returns the job's state.
pub(super) async fn wait_until_copied(session: &Session, job: u64) -> Result<v1::Job, Failure> {
    let lost = || {
        Failure::failed(format!("job {job} was submitted, but the connection was lost"))
            .hint(format!("the job continues: see `manyhands watch {job}`"))
    };
    let deadline = Instant::now() + COUNT_TIMEOUT;
    let mut states = session
        .jobs()
        .watch(v1::GetJobRequest { job })
        .await
        .map_err(|_status| lost())?
        .into_inner();
    let mut state = states.message().await.ok().flatten().ok_or_else(lost)?;
    while state.ended_at_ms.is_none() && (state.reusing.is_some() || state.is_updating) {
        match timeout_at(deadline, states.message()).await {
            Ok(next) => state = next.ok().flatten().ok_or_else(lost)?,
            Err(_elapsed) if state.reusing.is_none() => break,
            Err(_elapsed) => state = states.message().await.ok().flatten().ok_or_else(lost)?,
        }
    }
    Ok(state)
}

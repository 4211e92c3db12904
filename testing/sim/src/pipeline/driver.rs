//! The coordinator's part: an engine with its timers, and the steps of submissions and expansions.

use std::collections::BTreeMap;

use manyhands_core::account::invite::{Invite, Role};
use manyhands_core::api::command::{
    Admit, Cancel, Command, DefineWorkflow, Expand, ExpiryMark, Retry, Submit,
};
use manyhands_core::api::effect::Effect;
use manyhands_core::api::reply::Reply;
use manyhands_core::api::settings::{LeaseSizing, Settings};
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{JobId, UnitId};
use manyhands_core::base::limits::PAGE_MAX;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::engine::Engine;
use manyhands_core::job::Job;
use manyhands_core::job::manifest::Manifest;
use manyhands_core::job::raised_limits::RaisedLimits;
use manyhands_core::job::retention::{Action, Retention};
use manyhands_core::query::reuse::Indexer;
use manyhands_core::query::{self, Versions};
use manyhands_core::store::memory::MemoryStore;
use manyhands_core::store::{Store as _, StoreError, invariant};
use manyhands_core::unit::replica::Output;

use super::clocks::Clocks;
use super::error::{PipelineError, missing};
use super::study::digest_of;
use crate::workload::SCIENTIST;

/// The name of every workflow, so that each submission is a new version.
const NAME: &str = "study";

pub(super) struct Driver {
    pub(super) store: MemoryStore,
    pub(super) now: Timestamp,
    pub(super) clocks: Clocks,
    pub(super) manifests: Manifests,
    engine: Engine,
    alarm: Option<Timestamp>,
    validated: Vec<UnitId>,
    /// Expansions that were decided, and reach the engine in the next step.
    expansions: Vec<Expand>,
    /// Whether a command has run since the invariants were checked.
    is_changed: bool,
}

/// The blob store. All outputs are inline.
#[derive(Default)]
pub(super) struct Manifests(pub(super) BTreeMap<Digest, Manifest>);

impl query::Blobs for Manifests {
    type Error = StoreError;

    fn manifest(&mut self, digest: &Digest) -> Result<Manifest, StoreError> {
        self.0.get(digest).cloned().ok_or_else(|| missing(digest))
    }

    fn output(&mut self, output: &Output) -> Result<Vec<u8>, StoreError> {
        Err(missing(&output.name))
    }

    fn store(
        &mut self,
        manifest: &Manifest,
        _: &Digest,
    ) -> Result<Result<(Digest, u64), String>, StoreError> {
        self.0.insert(digest_of(manifest), manifest.clone());
        Ok(Ok((digest_of(manifest), 0)))
    }
}

fn new_engine() -> Engine {
    Engine::new(
        Settings { open_enrolment: true, handing: LeaseSizing::AsAsked, ..Settings::default() },
        [0; 32],
    )
}

impl Driver {
    pub(super) fn new(now: Timestamp) -> Result<Self, PipelineError> {
        let (store, manifests, alarm, validated, expansions) = Default::default();
        let (clocks, engine, token) = (Clocks::new(now), new_engine(), Digest([9; 32]));
        let mut driver = Self {
            store,
            now,
            clocks,
            manifests,
            engine,
            alarm,
            validated,
            expansions,
            is_changed: false,
        };
        let expires_at = now.plus(Span::hours(1));
        driver.send(Command::Invite(Invite {
            group: None,
            token,
            role: Role::Scientist,
            uses_left: 1,
            expires_at,
        }))?;
        driver.send(Command::Admit(Admit { key: SCIENTIST, name: "Ada".to_owned(), token }))?;
        Ok(driver)
    }

    /// Runs a command, which must not be refused.
    pub(super) fn send(&mut self, command: Command) -> Result<Reply, PipelineError> {
        match self.try_send(command)? {
            reply @ Reply::Refused(_) => Err(PipelineError::Reply(Box::new(reply))),
            reply => Ok(reply),
        }
    }

    pub(super) fn try_send(&mut self, command: Command) -> Result<Reply, PipelineError> {
        self.is_changed |= !matches!(command, Command::Request(_));
        let (reply, effects) = self.engine.handle(&mut self.store, command, self.now)?;
        self.note(effects);
        Ok(reply)
    }

    fn note(&mut self, effects: Vec<Effect>) {
        for effect in effects {
            if let Effect::ExpireAt(at) = effect {
                self.alarm = Some(self.alarm.map_or(at, |alarm| alarm.min(at)));
            } else if let Effect::Assimilate { units } = effect {
                self.validated.extend(units);
            }
        }
    }

    /// Loses all state that is not in the store.
    pub(super) fn restart(&mut self) -> Result<(), PipelineError> {
        let has_open_jobs = !self.store.jobs_open(1)?.is_empty();
        self.now = self.clocks.restart(has_open_jobs.then_some(self.now));
        (self.engine, self.alarm) = (new_engine(), None);
        (self.validated, self.expansions) = Default::default();
        let effects = self.engine.recover(&self.store, self.now)?;
        self.note(effects);
        Ok(())
    }

    /// Whether the coordinator has nothing to do by itself now.
    pub(super) fn is_quiet(&self) -> bool {
        self.validated.is_empty()
            && self.expansions.is_empty()
            && self.alarm.is_none_or(|at| at > self.now)
    }

    /// Does one round of background work, and checks the store's invariants.
    pub(super) fn step(&mut self) -> Result<(), PipelineError> {
        for expand in std::mem::take(&mut self.expansions) {
            self.index(self.job(expand.job)?.reuse.scope)?;
            self.send(Command::Expand(Box::new(expand)))?;
        }
        let validated = std::mem::take(&mut self.validated);
        if !validated.is_empty() {
            self.send(Command::Assimilate(validated))?;
        }
        if self.alarm.take_if(|at| *at <= self.now).is_some() {
            self.send(Command::Expire)?;
        }
        for job in query::jobs_deferred(&self.store)? {
            self.expansions.extend(query::expansion(&self.store, &job, &mut self.manifests)?);
        }
        if std::mem::take(&mut self.is_changed) {
            invariant::check(&self.store)?;
        }
        Ok(())
    }

    /// Announces deletions, as the sweeper does. Returns whether it would delete a job.
    pub(super) fn sweep(&mut self, keep: Retention, grace: Span) -> Result<bool, PipelineError> {
        let ids = (1..=self.store.last_ids()?.job).map(JobId);
        let jobs = ids.map(|id| self.job(id)).collect::<Result<Vec<_>, _>>()?;
        for (job, action) in keep.plan_in_uptime(&jobs, &self.clocks.uptime, grace, self.now) {
            let Action::Announce(at) = action else { return Ok(true) };
            self.send(Command::MarkExpiry(job, ExpiryMark::Announced(at)))?;
        }
        Ok(false)
    }

    pub(super) fn job(&self, id: JobId) -> Result<Job, StoreError> {
        self.store.job(id)?.ok_or_else(|| missing(id))
    }

    fn index(&mut self, scope: Option<Digest>) -> Result<(), PipelineError> {
        let Some(scope) = scope else { return Ok(()) };
        for job in self.store.jobs_unindexed(&scope, PAGE_MAX)? {
            let manifest = self.manifests.0[&job.manifest].clone();
            let mut indexer = Indexer::new(job, manifest);
            while !indexer.is_finished() {
                for batch in indexer.step(&self.store)? {
                    self.send(Command::IndexResults(batch))?;
                }
            }
        }
        Ok(())
    }

    /// Cancels the running version, except the stages that stay, and waits until it has ended.
    pub(super) fn replace(&mut self, stages: &[Submit]) -> Result<(), PipelineError> {
        let versions = Versions::load(&self.store, NAME, stages)?;
        for version in &versions.running {
            for job in query::own_stages(&self.store, version, Job::is_active)? {
                if !versions.keeps(&job) {
                    self.send(Command::Cancel(Cancel { job: job.id, by: SCIENTIST }))?;
                }
            }
        }
        while !self.is_quiet() {
            self.step()?;
        }
        Ok(())
    }

    pub(super) fn submit_job(&mut self, submit: Submit) -> Result<JobId, PipelineError> {
        self.index(Some(submit.manifest.scope(&SCIENTIST)))?;
        self.manifests.0.insert(submit.digest, submit.manifest.clone());
        let reply = self.send(Command::Submit(Box::new(submit)))?;
        let Reply::Submitted { job, .. } = reply else {
            return Err(PipelineError::Reply(Box::new(reply)));
        };
        Ok(job)
    }

    /// Submits a workflow, and resumes its cancelled stages.
    pub(super) fn submit(&mut self, submissions: Vec<Submit>) -> Result<JobId, PipelineError> {
        let mut stages: Vec<(JobId, Vec<String>)> = Vec::new();
        for mut submit in submissions {
            submit.options.sources = stages.iter().map(|(job, _)| *job).collect();
            let temporary = submit.options.temporary.clone();
            stages.push((self.submit_job(submit)?, temporary));
        }
        let define = DefineWorkflow { by: SCIENTIST, stages, name: Some(NAME.to_owned()) };
        let reply = self.send(Command::DefineWorkflow(define))?;
        let Reply::WorkflowDefined(workflow) = reply else {
            return Err(PipelineError::Reply(Box::new(reply)));
        };
        for id in self.job(workflow)?.workflow.stages {
            let job = self.job(id)?.current_expansion().unwrap_or(id);
            if self.job(job)?.is_cancelled() {
                self.send(Command::Retry(Retry {
                    job,
                    by: SCIENTIST,
                    raised: RaisedLimits::default(),
                }))?;
            }
        }
        Ok(workflow)
    }
}

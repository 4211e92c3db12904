//! Links a new job to the jobs whose outputs it reads.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::api::command::Submit;
use crate::api::refusal::Refusal;
use crate::base::digest::Digest;
use crate::base::limits::READERS_MAX;
use crate::engine::state::check;
use crate::engine::state::context::Context;
use crate::job::Job;
use crate::job::manifest::Dependency;
use crate::job::workflow::{Links, Scope};
use crate::store::{Store, StoreError, Write};

/// The existing jobs that a manifest reads, by the digest of their manifest.
pub(super) struct Sources(BTreeMap<Digest, Job>);

impl Sources {
    pub(super) fn load(store: &dyn Store, submit: &Submit) -> Result<Self, StoreError> {
        let manifests = submit.manifest.dependencies().list().iter().filter_map(Dependency::source);
        let mut jobs = BTreeMap::new();
        for manifest in manifests.collect::<BTreeSet<_>>() {
            jobs.extend(store.job_by_manifest(&manifest)?.map(|job| (manifest, job)));
        }
        Ok(Self(jobs))
    }

    pub(super) fn check(&self, submit: &Submit) -> Result<(), Refusal> {
        let dependencies = submit.manifest.dependencies();
        for (number, dependency) in dependencies.list().iter().enumerate() {
            let Some(manifest) = dependency.source() else { continue };
            let source = self.0.get(&manifest).ok_or(Refusal::UnknownSource(manifest))?;
            let (job, units_total) = (source.id, source.units_total);
            if source.submitter != submit.submitter {
                return Err(Refusal::NotSubmitter(job));
            }
            let assumed = dependencies.source_units(number);
            if assumed != units_total {
                return Err(Refusal::SourceUnits { job, assumed, units_total });
            }
            let readers = source.workflow.readers.len() as u64;
            check::within(
                "the number of jobs that read one job's outputs",
                readers + 1,
                1,
                READERS_MAX as u64,
            )?;
        }
        Ok(())
    }

    /// Whether every browser tab that may compute `job` may also compute the jobs that it reads.
    /// This matters because the job's inputs reveal their outputs.
    pub(super) fn allow_browsers(&self, job: &Job) -> bool {
        let mut admitted = [false, true].into_iter().filter(|it| job.admits_browser(*it));
        admitted.all(|is_anonymous| self.0.values().all(|it| it.admits_browser(is_anonymous)))
    }

    /// Records the links in both directions, and queues the release of the job's first units.
    pub(super) fn connect(
        &self,
        job: &mut Job,
        submit: &Submit,
        cx: &mut Context<'_>,
    ) -> Vec<Write> {
        let dependencies = submit.manifest.dependencies();
        if dependencies.is_empty() {
            return Vec::new();
        }
        let state = &mut job.workflow;
        (state.is_dependent, state.generation_units) = (true, dependencies.generation_units());
        state.sources = self.0.values().map(|source| source.id).collect();
        state.sources.sort_unstable();
        let until = state.generation_units.unwrap_or(job.units_total);
        cx.update(job.id, Scope::Units { from: 0, until });
        let source_id = |dependency: &Dependency| {
            let source = dependency.source().and_then(|manifest| self.0.get(&manifest));
            source.map_or(job.id, |source| source.id)
        };
        let jobs = dependencies.list().iter().map(source_id).collect();
        let links = Links { dependencies: dependencies.clone(), jobs };
        let sources = self.0.values().cloned().map(|mut source| {
            source.workflow.readers.push(job.id);
            Write::PutJob(Box::new(source))
        });
        sources.chain([Write::PutLinks(job.id, Arc::new(links))]).collect()
    }
}

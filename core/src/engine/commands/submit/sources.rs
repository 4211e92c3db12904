//! Connects a new job to the jobs that it reads.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::api::command::Submit;
use crate::api::refusal::Refusal;
use crate::base::digest::Digest;
use crate::base::limits::READERS_MAX;
use crate::engine::ground::check;
use crate::engine::ground::context::Context;
use crate::job::Job;
use crate::job::manifest::Dependency;
use crate::job::workflow::{Links, Scope};
use crate::store::{Store, StoreError, Write};

/// The jobs that a manifest reads, by their manifests, as far as they exist.
pub(super) struct Sources(BTreeMap<Digest, Job>);

impl Sources {
    pub(super) fn load(store: &dyn Store, submit: &Submit) -> Result<Self, StoreError> {
        let named = submit.manifest.dependencies().list().iter().filter_map(Dependency::source);
        let mut jobs = BTreeMap::new();
        for manifest in named.collect::<BTreeSet<_>>() {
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
            check::within("jobs that read one job", readers + 1, 1, READERS_MAX as u64)?;
        }
        Ok(())
    }

    /// Whether every tab that may compute `job` may also compute the jobs that it reads. A tab
    /// learns their outputs from its inputs.
    pub(super) fn allow_browsers(&self, job: &Job) -> bool {
        let mut admitted = [false, true].into_iter().filter(|it| job.admits_browser(*it));
        admitted.all(|is_anonymous| self.0.values().all(|it| it.admits_browser(is_anonymous)))
    }

    /// Records the connections in both directions, and has the first units released.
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
        cx.update(
            job.id,
            Scope::Units { from: 0, until: state.generation_units.unwrap_or(job.units_total) },
        );
        let read =
            |it: &Dependency| it.source().and_then(|it| self.0.get(&it)).map_or(job.id, |it| it.id);
        let jobs = dependencies.list().iter().map(read).collect();
        let links = Links { dependencies: dependencies.clone(), jobs };
        let sources = self.0.values().cloned().map(|mut source| {
            source.workflow.readers.push(job.id);
            Write::PutJob(Box::new(source))
        });
        sources.chain([Write::PutLinks(job.id, Arc::new(links))]).collect()
    }
}

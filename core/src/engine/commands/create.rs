//! Creates a job and connects it to the jobs that it reads, for `Submit` and `Expand`.

use std::collections::BTreeMap;
use std::sync::Arc;

use rand_core::Rng;

use crate::api::command::{ReuseMode, Submit};
use crate::api::refusal::Refusal;
use crate::base::digest::Digest;
use crate::base::id::JobId;
use crate::base::limits::{READERS_MAX, STAGES_MAX};
use crate::engine::state::check;
use crate::engine::state::context::Context;
use crate::engine::state::rows::Rows;
use crate::job::Job;
use crate::job::manifest::{Dependency, Manifest, profile};
use crate::job::order::Order;
use crate::job::restrictions::RestrictionKeys;
use crate::job::workflow::{Links, Scope};
use crate::query::reuse::has_results;
use crate::store::{Store, StoreError, Write};

/// What the store knows about a submission.
pub(super) struct Creation {
    /// The id of the new job.
    pub(super) id: JobId,
    /// The submitter's jobs that it reads, by the digest of their manifest.
    sources: BTreeMap<Digest, Job>,
    /// The current expansions of those that are deferred.
    expansions: Vec<Job>,
    /// Whether the index has results in its scope.
    pub(super) has_results: bool,
}

impl Creation {
    pub(super) fn load(store: &dyn Store, submit: &Submit) -> Result<Self, StoreError> {
        let mut sources = BTreeMap::new();
        let wanted = submit.manifest.sources();
        for id in submit.options.sources.iter().take(READERS_MAX + STAGES_MAX) {
            let job = store.job(*id)?.filter(|job| job.deleted_at.is_none() && !job.is_header());
            sources
                .extend(job.filter(|it| wanted.contains(&it.manifest)).map(|it| (it.manifest, it)));
        }
        for manifest in wanted {
            if !sources.contains_key(&manifest) {
                let own = store.job_of(&submit.submitter, &manifest)?;
                let job =
                    own.map_or_else(|| store.job_by_manifest(&manifest), |it| Ok(Some(it)))?;
                sources.extend(job.map(|job| (manifest, job)));
            }
        }
        let mut expansions = Vec::new();
        for id in sources.values().filter_map(|it| it.workflow.deferral.as_ref()?.expansion) {
            expansions.extend(store.job(id)?);
        }
        let scope = submit.manifest.scope(&submit.submitter);
        let has_results = submit.options.reuse != ReuseMode::Job && has_results(store, &scope)?;
        Ok(Self { id: JobId(store.last_ids()?.job + 1), sources, expansions, has_results })
    }

    /// Whether an existing job reads the same jobs as the submission.
    pub(super) fn has_sources_of(&self, job: &Job) -> bool {
        self.sources.values().all(|source| job.workflow.sources.contains(&source.id))
    }

    pub(super) fn check(&self, submit: &Submit) -> Result<(), Refusal> {
        for manifest in submit.manifest.sources() {
            let source = self.sources.get(&manifest).ok_or(Refusal::UnknownSource(manifest))?;
            if source.submitter != submit.submitter {
                return Err(match source.restrictions.is_confidential {
                    true => Refusal::UnknownSource(manifest),
                    false => Refusal::NotSubmitter(source.id),
                });
            }
            let keys = submit.manifest.restrictions();
            keys.check_source(source.id, &source.restrictions).map_err(Refusal::Restriction)?;
            if source.workflow.deferral.is_some() && submit.manifest.plan().is_none() {
                return Err(Refusal::UnknownSource(manifest));
            }
            let readers = source.workflow.readers.len() as u64;
            let field = "the number of jobs that read one job's outputs";
            check::within(field, readers + 1, 1, READERS_MAX as u64)?;
        }
        let dependencies = submit.manifest.dependencies();
        for (number, dependency) in dependencies.list().iter().enumerate() {
            let source = dependency.source().and_then(|manifest| self.sources.get(&manifest));
            let Some(source) = source.filter(|it| it.workflow.deferral.is_none()) else { continue };
            let assumed = dependencies.source_units(number);
            let units_total = source.units_total;
            if assumed != units_total {
                return Err(Refusal::SourceUnits { job: source.id, assumed, units_total });
            }
        }
        Ok(())
    }

    /// Adds the job to `rows`, records its edges in both directions, and queues its start. It looks
    /// up results from the job `reuse_from` on.
    pub(super) fn create(
        &self,
        rows: &mut Rows,
        submit: &Submit,
        reuse_from: Option<JobId>,
        cx: &mut Context<'_>,
    ) -> Option<Write> {
        let mut job = submit.row(self.id, cx.now);
        job.policy.lease_ms =
            job.policy.lease_ms.max(cx.settings.lease_min).min(job.policy.deadline_ms);
        job.order = Order(job.policy.confidence.map(|_| cx.rng.next_u64()));
        job.suits_browsers &= self.allow_browsers(&job);
        for source in self.sources.values().chain(&self.expansions) {
            rows.add_job(source.clone());
            rows.job_mut(source.id).workflow.readers.push(job.id);
            job.workflow.sources.push(source.id);
        }
        job.workflow.sources.sort_unstable();
        cx.effects.job_changed(job.id);
        let links = match (&mut job.workflow.deferral, submit.manifest.plan()) {
            (Some(deferral), Some(plan)) => {
                let source = plan.fan_out.as_ref().and_then(|it| self.sources.get(&it.source));
                (deferral.fan_out, job.reuse.from) = (source.map(|it| it.id), reuse_from);
                None
            }
            _ => self.start(&mut job, submit, reuse_from.filter(|_| self.has_results), cx),
        };
        rows.add_job(job);
        rows.job_mut(self.id);
        links
    }

    /// Whether every browser tab that may compute `job` may also compute the jobs that it reads.
    /// This matters because the job's inputs reveal their outputs.
    fn allow_browsers(&self, job: &Job) -> bool {
        let mut admitted = [false, true].into_iter().filter(|it| job.admits_browser(*it));
        admitted.all(|is_anonymous| self.sources.values().all(|it| it.admits_browser(is_anonymous)))
    }

    fn start(
        &self,
        job: &mut Job,
        submit: &Submit,
        reuse_from: Option<JobId>,
        cx: &mut Context<'_>,
    ) -> Option<Write> {
        job.reuse.from = reuse_from;
        if job.workflow.is_dependent {
            let until = job.workflow.generation_units.unwrap_or(job.units_total);
            cx.update(job.id, Scope::Units { from: 0, until });
        } else if reuse_from.is_some() {
            start_reuse(job, cx);
        } else {
            cx.effects.work_ready(job.id, job.replicas_left());
        }
        let has_placeholders = job.workflow.temporary.iter().any(|it| it.contains('{'));
        let has_links = job.workflow.is_dependent || reuse_from.is_some() || has_placeholders;
        has_links.then(|| self.links(job, &submit.manifest))
    }

    /// The write that stores a job's links.
    pub(super) fn links(&self, job: &Job, manifest: &Manifest) -> Write {
        let source_id = |dependency: &Dependency| {
            let source = dependency.source().and_then(|manifest| self.sources.get(&manifest));
            source.map_or(job.id, |source| source.id)
        };
        let dependencies = manifest.dependencies().clone();
        let jobs = dependencies.list().iter().map(source_id).collect();
        let is_needed = job.reuse.from.is_some() || job.requirement.profile >= profile::PIPELINE;
        // The stored form of a manifest says nothing about browsers or restrictions.
        let manifest = is_needed.then(|| {
            let manifest = manifest.clone().with_adopted_seed(job.reuse.adopted_seed);
            manifest.with_browsers(true).with_restrictions(RestrictionKeys::default())
        });
        Write::PutLinks(job.id, Arc::new(Links { dependencies, jobs, manifest }))
    }
}

/// Pauses a job until results were looked up for all its units.
pub(super) fn start_reuse(job: &mut Job, cx: &mut Context<'_>) {
    job.reuse.is_copying = true;
    cx.update(job.id, Scope::Reuse(0));
}

//! Builds and searches the index of results. `engine/REUSE.md` describes the design.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use crate::base::digest::Digest;
use crate::base::id::{HostId, JobId, UnitId};
use crate::base::limits::{INDEX_BATCH, PAGE_MAX};
use crate::job::Job;
use crate::job::manifest::Manifest;
use crate::job::manifest::dependency::PathsHasher;
use crate::job::raised_limits::RaisedLimits;
use crate::job::result_index::{Computation, IndexEntry, IndexResults, ReuseState, key_range};
use crate::job::reuse::is_as_strict;
use crate::job::workflow::Links;
use crate::store::{Store, StoreError};
use crate::unit::WorkUnit;
use crate::unit::replica::Replica;

/// The number of a key's newest entries that are tried. Older ones are copies, or their origin.
const CANDIDATES_MAX: usize = 32;

/// The number of entries that are sorted together, so that a B-tree gets them in order.
const SORTED_MAX: usize = 1_000_000;

/// Why a unit has no result to reuse.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Miss {
    /// No identical unit has a verified result.
    NoResult,
    /// The result was verified less strictly than the job requires.
    Assurance,
    /// The result may depend on a limit that differs.
    Limit,
    /// The result's temporary outputs were discarded, and the job would keep them.
    Discarded,
}

/// Looks up results. It caches the jobs and hosts that it reads, so it must not outlive a command.
#[derive(Debug, Default)]
pub struct Finder {
    jobs: BTreeMap<JobId, Option<Job>>,
    /// Each host's trust epoch, and whether it is a browser tab.
    hosts: BTreeMap<HostId, (u32, bool)>,
}

/// Whether the index has any result in this scope.
///
/// # Errors
/// If the store fails.
pub fn has_results(store: &dyn Store, scope: &Digest) -> Result<bool, StoreError> {
    Ok(!store.results(key_range(scope).each_ref(), 1)?.is_empty())
}

impl Finder {
    /// Finds a result for a job's unit, and returns it as that unit's row. `inputs` is the digest
    /// of the paths and contents of a dependent unit's inputs.
    ///
    /// # Errors
    /// If the store fails.
    pub fn find(
        &mut self,
        store: &dyn Store,
        (job, links): (&Job, &Links),
        index: u32,
        inputs: Option<Digest>,
    ) -> Result<Result<WorkUnit, Miss>, StoreError> {
        let mut miss = Miss::NoResult;
        let (Some(manifest), Some(scope), Some(from)) =
            (&links.manifest, job.reuse.scope, job.reuse.from)
        else {
            return Ok(Err(miss));
        };
        let computation = Computation { scope, fingerprint: manifest.fingerprint(index), inputs };
        for seed in manifest.explicit_seed(index).map(Some).into_iter().chain([None]) {
            let key = computation.key(seed);
            for entry in store.results([&key; 2], CANDIDATES_MAX)? {
                if entry.unit.job < from || entry.unit.job == job.id {
                    continue;
                }
                let id = job.id.unit(index);
                let Some((copy, source)) = self.copy(store, &entry, id, seed.is_some())? else {
                    continue;
                };
                match self.adapt(copy, source, (job, links)) {
                    Ok(copy) => return Ok(Ok(copy)),
                    Err(reason) => miss = miss.max(reason),
                }
            }
        }
        Ok(Err(miss))
    }

    /// Copies the result that an entry refers to, if it still holds. Also returns its job's id.
    fn copy(
        &mut self,
        store: &dyn Store,
        entry: &IndexEntry,
        id: UnitId,
        has_seed: bool,
    ) -> Result<Option<(WorkUnit, JobId)>, StoreError> {
        let job = match self.jobs.entry(entry.unit.job) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(new) => new.insert(store.job(entry.unit.job)?),
        };
        let Some(job) = job.as_ref().filter(|job| job.deleted_at.is_none()) else {
            return Ok(None);
        };
        let is_current = |unit: &WorkUnit| {
            unit.inputs() == entry.inputs
                && !unit.is_irreproducible()
                && unit.canonical().is_some_and(Replica::has_intact_outputs)
                && unit.reused_from.is_none_or(|origin| origin.job != id.job)
                && (has_seed || unit.ignores_seed(job))
        };
        let Some(unit) = store.unit(entry.unit)?.filter(is_current) else { return Ok(None) };
        let mut tainted = BTreeSet::new();
        for replica in &unit.replicas {
            if let Entry::Vacant(new) = self.hosts.entry(replica.host) {
                let missing = || StoreError::Missing { what: format!("host {}", replica.host) };
                let host = store.host(replica.host)?.ok_or_else(missing)?;
                new.insert((host.epoch(), host.capabilities.is_browser()));
            }
            tainted
                .extend((self.hosts[&replica.host].0 != replica.epoch()).then_some(replica.chain));
        }
        Ok(unit.copy_as(id, job, &tainted).map(|copy| (copy, job.id)))
    }

    /// Checks that the result from the job `source` meets a job's requirements, and fits it in.
    fn adapt(
        &self,
        mut copy: WorkUnit,
        source: JobId,
        (job, links): (&Job, &Links),
    ) -> Result<WorkUnit, Miss> {
        let source = self.jobs[&source].as_ref().ok_or(Miss::NoResult)?;
        let is_verified = match (source.policy.confidence, job.policy.confidence) {
            (None, None) => copy.valid_votes().count() >= job.policy.quorum.into(),
            _ => is_as_strict(&source.policy, &job.policy),
        };
        if !job.restrictions.may_reuse(&source.restrictions) {
            return Err(Miss::NoResult);
        }
        if !is_verified || !job.suits_browsers && copy.hosts().any(|host| self.hosts[&host].1) {
            return Err(Miss::Assurance);
        }
        if !fits_limits(&copy, source, job) {
            return Err(Miss::Limit);
        }
        let (raised, memory_bytes) = (copy.raised_limits(), job.reuse.memory_bytes);
        let is_temporary = job.workflow.temporary_outputs(Some(links), copy.id.index);
        if !copy.discarded().iter().all(|name| is_temporary(name)) {
            return Err(Miss::Discarded);
        }
        let raised = RaisedLimits {
            memory_bytes: raised.memory_bytes.filter(|bytes| *bytes > memory_bytes),
            cpu_ms: raised.cpu_ms.filter(|cpu| *cpu > job.policy.cpu_ms_max),
        };
        copy.raised = (!raised.is_empty()).then(|| Box::new(raised));
        Ok(copy)
    }
}

/// Whether a result of the job `source` is the same under the limits of `job`. A limit that `retry`
/// has raised for the unit still applies.
fn fits_limits(unit: &WorkUnit, source: &Job, job: &Job) -> bool {
    let raised = unit.raised_limits().memory_bytes;
    let memory = |job: &Job| job.reuse.memory_bytes.max(raised.unwrap_or(0));
    let output_max = job.policy.output_bytes_max;
    let outputs = unit.canonical().into_iter().flat_map(Replica::outputs);
    (memory(source) == memory(job) || unit.fits_memory(memory(job)))
        && (source.policy.output_bytes_max <= output_max || unit.fits_files(output_max))
        && outputs.fold(0_u64, |sum, output| sum.saturating_add(output.bytes)) <= output_max
}

/// Computes the index's entries for one job, as commands for the engine.
#[derive(Debug)]
pub struct Indexer {
    job: Job,
    pub(crate) manifest: Manifest,
    /// The next unit to read; `None` after the last.
    next: Option<u32>,
    entries: Vec<IndexEntry>,
}

impl Indexer {
    /// Starts to index a job, whose row was read before any of its units.
    #[must_use]
    pub fn new(mut job: Job, manifest: Manifest) -> Self {
        if job.reuse.scope.is_none() {
            job.reuse = ReuseState::new(&manifest, &job.submitter);
        }
        Self { job, manifest, next: Some(0), entries: Vec::new() }
    }

    /// Whether all commands have been returned.
    #[must_use]
    pub fn is_finished(&self) -> bool {
        self.next.is_none()
    }

    /// Reads one page of units. Returns the commands that are ready, if any.
    ///
    /// # Errors
    /// If the store fails.
    pub fn step(&mut self, store: &dyn Store) -> Result<Vec<IndexResults>, StoreError> {
        let Some(from) = self.next else { return Ok(Vec::new()) };
        let page = store.units(self.job.id, from, PAGE_MAX)?;
        self.next = page.get(PAGE_MAX - 1).map(|last| last.id.index + 1);
        let entries: Vec<IndexEntry> = page.iter().filter_map(|unit| self.entry(unit)).collect();
        self.entries.extend(entries);
        if self.next.is_some() && self.entries.len() < SORTED_MAX {
            return Ok(Vec::new());
        }
        let mut entries = std::mem::take(&mut self.entries);
        entries.sort_unstable();
        entries.dedup_by_key(|entry| entry.key);
        let batch = |entries: &[IndexEntry], complete| IndexResults {
            job: self.job.id,
            entries: entries.to_vec(),
            complete,
        };
        let last = self.is_finished().then(|| batch(&[], Some(self.job.reuse)));
        Ok(entries.chunks(INDEX_BATCH).map(|entries| batch(entries, None)).chain(last).collect())
    }

    fn entry(&self, unit: &WorkUnit) -> Option<IndexEntry> {
        let index = unit.id.index;
        let dependencies = self.manifest.dependencies();
        unit.canonical()?;
        let seed = match unit.ignores_seed(&self.job) {
            true => None,
            false => Some(self.manifest.explicit_seed(index)?),
        };
        let with_paths = |contents: Digest| {
            let mut paths = PathsHasher::default();
            let inputs = dependencies.predecessors(index);
            inputs.for_each(|input| paths.add(dependencies.path(input).as_deref()));
            paths.digest(&contents)
        };
        let inputs =
            if dependencies.is_named() { unit.inputs() } else { unit.inputs().map(with_paths) };
        let scope = self.job.reuse.scope?;
        let fingerprint = self.manifest.fingerprint(index);
        let key = Computation { scope, fingerprint, inputs }.key(seed);
        Some(IndexEntry { key, unit: unit.id, inputs: unit.inputs() })
    }
}

//! Units that the worker self-assigns during a coordinator outage, and claims afterwards.
//! `worker/self_assign/SELF_ASSIGN.md` explains why this is safe.
//!
//! Until claimed, they are leases without a replica number. They use slots, checkpoints and the
//! spool like any other lease; only the messages to the coordinator leave them out.

use std::collections::{BTreeMap, BTreeSet};

use super::action::{Action, ActionQueue};
use super::jobs::{CachedJob, JobCache, JobState};
use super::leases::{Lease, LeaseTable, Phase};
use super::message::{Claim, Report};
use super::reports::PinnedReport;
use super::resources::Resources;
use crate::base::digest::Digest;
use crate::base::id::ReplicaId;
use crate::base::key::Key;
use crate::base::time::{Span, Timestamp};
use crate::job::manifest::{Manifest, Source};
use crate::worker::self_assign::{Choosing, Commitment, Offer, is_unnumbered, unnumbered};

/// A worker's view of the other workers that self-assign units.
pub trait Peers {
    /// The key by which this worker ranks units, and the keys of the others.
    fn keys(&self) -> (Key, BTreeSet<Key>);
    /// Whether a peer has published a commitment for a unit.
    fn have_done(&self, manifest: &Digest, unit: u32) -> bool;
}

#[derive(Debug)]
struct OfflineResult<R: Resources> {
    stored: PinnedReport<R>,
    commitment: Commitment,
    /// Whether the result has been claimed on the current stream.
    is_claimed: bool,
    /// Whether the commitment was published during this outage.
    is_published: bool,
}

#[derive(Debug)]
pub(super) struct OfflineWork<R: Resources> {
    key: Key,
    choose_after: Option<Span>,
    /// When self-assignment starts, unless the worker connects first.
    starts_at: Option<Timestamp>,
    pub(super) choosing: Choosing,
    subscribed: BTreeSet<Digest>,
    /// Synced results that have no lease yet.
    results: BTreeMap<ReplicaId, OfflineResult<R>>,
}

impl<R: Resources> OfflineWork<R> {
    pub(super) fn new(key: Key, choose_after: Option<Span>, now: Timestamp) -> Self {
        let (choosing, subscribed, results) = Default::default();
        let starts_at = choose_after.map(|after| now.plus(after));
        Self { key, choose_after, starts_at, choosing, subscribed, results }
    }

    pub(super) fn starts_at(&self) -> Option<Timestamp> {
        self.starts_at
    }

    pub(super) fn on_connected(&mut self) {
        self.starts_at = None;
        self.choosing.reset();
        self.results.values_mut().for_each(|result| result.is_published = false);
    }

    pub(super) fn on_disconnected(&mut self, now: Timestamp) {
        self.starts_at = self.choose_after.map(|after| now.plus(after));
    }

    /// The commitment to a report's result; `None` if it has no result, and so cannot be claimed.
    pub(super) fn commitment(&self, report: &Report) -> Option<Commitment> {
        let class = report.outcome.class()?;
        let salt = report.salt.as_ref()?;
        Some(Commitment::new(report.manifest?, report.replica.unit.index, self.key, class, salt))
    }

    pub(super) fn insert(&mut self, stored: PinnedReport<R>) {
        if let Some(commitment) = self.commitment(&stored.report) {
            let result =
                OfflineResult { stored, commitment, is_claimed: false, is_published: false };
            self.results.insert(result.stored.report.replica, result);
        }
    }

    pub(super) fn remove(&mut self, replica: ReplicaId) -> Option<PinnedReport<R>> {
        self.results.remove(&replica).map(|result| result.stored)
    }

    pub(super) fn len(&self) -> usize {
        self.results.len()
    }

    /// Claims all results, for a new stream.
    pub(super) fn claim_all(&mut self) -> Vec<Claim> {
        self.results.values_mut().for_each(|result| result.is_claimed = false);
        std::iter::from_fn(|| self.next_claim()).collect()
    }

    /// Claims the unclaimed results of one job.
    pub(super) fn next_claim(&mut self) -> Option<Claim> {
        let job = self.results.iter().find(|(_, result)| !result.is_claimed)?.0.unit.job;
        let mut units = Vec::new();
        for (replica, result) in &mut self.results {
            if replica.unit.job == job && !std::mem::replace(&mut result.is_claimed, true) {
                units.push((replica.unit.index, result.commitment.result_hash()));
            }
        }
        Some(Claim { job, units })
    }

    /// Publishes new commitments, so that peers choose other units. Returns whether the worker is
    /// offline and has a job to choose from.
    pub(super) fn publish(
        &mut self,
        jobs: &JobCache<R>,
        actions: &mut ActionQueue<R>,
        now: Timestamp,
    ) -> bool {
        let mut manifests = BTreeSet::new();
        if self.starts_at.is_some_and(|at| at <= now) {
            manifests.extend(assignable_jobs(jobs).map(|(job, _)| job.description.manifest));
        }
        if manifests != self.subscribed {
            actions.push(Action::Subscribe(manifests.clone()));
            self.subscribed = manifests;
        }
        if self.subscribed.is_empty() {
            return false;
        }
        for result in self.results.values_mut() {
            if !std::mem::replace(&mut result.is_published, true) {
                actions.push(Action::Publish(result.commitment));
            }
        }
        true
    }

    /// Chooses enough units to keep `slots` slots busy.
    pub(super) fn choose(
        &mut self,
        slots: u32,
        jobs: &JobCache<R>,
        leases: &LeaseTable<R>,
        peers: &impl Peers,
    ) -> Vec<ReplicaId> {
        // A lease that is waiting for the coordinator's blobs does not occupy a slot.
        let takes_slot = |(replica, lease): &(ReplicaId, &Lease<R>)| match lease.phase {
            Phase::Fetching | Phase::Ready | Phase::Running => true,
            Phase::Waiting => is_unnumbered(*replica),
            Phase::Ended => false,
        };
        let idle = (slots as usize).saturating_sub(leases.iter().filter(takes_slot).count());
        let held = leases.iter().filter(|(replica, _)| is_unnumbered(*replica)).count();
        let limit = self.choosing.capacity(idle, held);
        let mut chosen = Vec::new();
        if limit == 0 {
            return chosen;
        }
        let (own, others) = peers.keys();
        for (job, units_total) in assignable_jobs(jobs) {
            let id = job.description.id;
            let manifest = &job.description.manifest;
            let offer = Offer { manifest, units_total, own: &own, peers: &others };
            let is_done = |index| job.leased.contains(&index) || peers.have_done(manifest, index);
            let units = offer.choose(limit - chosen.len(), is_done);
            chosen.extend(units.into_iter().map(|index| unnumbered(id.unit(index))));
        }
        self.choosing.record_search(chosen.len(), limit);
        chosen
    }
}

/// The loaded, open jobs whose units may be chosen, each with its number of units.
fn assignable_jobs<R: Resources>(jobs: &JobCache<R>) -> impl Iterator<Item = (&CachedJob<R>, u32)> {
    jobs.iter().filter(|job| job.is_open && !job.description.is_confidential).filter_map(|job| {
        let JobState::Loaded(loaded) = &job.state else { return None };
        let manifest = R::manifest(loaded);
        allows_self_assignment(manifest).then(|| (job, manifest.units_total()))
    })
}

/// Whether a job audits self-assigned results, and its units need neither per-unit inputs nor a key
/// from the coordinator.
fn allows_self_assignment(manifest: &Manifest) -> bool {
    let draft = manifest.draft();
    let mut sources = draft.inputs.iter().map(|input| &input.source).chain(&draft.stdin);
    let has_per_unit_inputs = sources.any(|source| matches!(source, Source::Axis(_)));
    draft.policy.confidence.is_some() && draft.secret.is_none() && !has_per_unit_inputs
}

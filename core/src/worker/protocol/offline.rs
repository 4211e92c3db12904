//! Units that the worker chooses itself while the coordinator is away, and claims when it is back.
//! `worker/selfchosen/SELFCHOSEN.md` explains why this is safe.
//!
//! Until then they are leases without a replica number. They use slots, checkpoints and the spool
//! like any other lease; only the messages to the coordinator leave them out.

use std::collections::{BTreeMap, BTreeSet};

use super::action::{Action, ActionQueue};
use super::jobs::{CachedJob, JobCache, JobState};
use super::leases::{Lease, LeaseTable, Phase};
use super::message::{Claim, Report};
use super::reports::Stored;
use super::resources::Resources;
use crate::base::digest::Digest;
use crate::base::id::ReplicaId;
use crate::base::key::Key;
use crate::base::time::{Span, Timestamp};
use crate::job::manifest::{Manifest, Source};
use crate::worker::selfchosen::{Choosing, Commitment, Offer, is_unnumbered, unnumbered};

/// What a worker knows of the other workers that choose units.
pub trait Peers {
    /// The key by which this worker ranks units, and the keys of the others.
    fn keys(&self) -> (Key, BTreeSet<Key>);
    /// Whether a peer has published an answer to a unit.
    fn have_done(&self, manifest: &Digest, unit: u32) -> bool;
}

#[derive(Debug)]
struct Answer<R: Resources> {
    stored: Stored<R>,
    commitment: Commitment,
    /// Whether the current stream has claimed it.
    is_claimed: bool,
    /// Whether peers were told of it since the last stream.
    is_published: bool,
}

#[derive(Debug)]
pub(super) struct OfflineWork<R: Resources> {
    key: Key,
    choose_after: Option<Span>,
    /// From when the worker chooses, unless it connects first.
    starts_at: Option<Timestamp>,
    pub(super) choosing: Choosing,
    subscribed: BTreeSet<Digest>,
    /// Synced answers that have no lease yet.
    answers: BTreeMap<ReplicaId, Answer<R>>,
}

impl<R: Resources> OfflineWork<R> {
    pub(super) fn new(key: Key, choose_after: Option<Span>, now: Timestamp) -> Self {
        let (choosing, subscribed, answers) = Default::default();
        let starts_at = choose_after.map(|after| now.plus(after));
        Self { key, choose_after, starts_at, choosing, subscribed, answers }
    }

    pub(super) fn starts_at(&self) -> Option<Timestamp> {
        self.starts_at
    }

    pub(super) fn on_connected(&mut self) {
        self.starts_at = None;
        self.choosing.begins_anew();
        self.answers.values_mut().for_each(|answer| answer.is_published = false);
    }

    pub(super) fn on_disconnected(&mut self, now: Timestamp) {
        self.starts_at = self.choose_after.map(|after| now.plus(after));
    }

    /// Seals a report's answer; `None` if it has none, and so cannot be claimed.
    pub(super) fn commitment(&self, report: &Report) -> Option<Commitment> {
        let (class, salt) = (report.outcome.class()?, report.salt.as_ref()?);
        Some(Commitment::new(report.manifest?, report.replica.unit.index, self.key, class, salt))
    }

    pub(super) fn insert(&mut self, stored: Stored<R>) {
        if let Some(commitment) = self.commitment(&stored.report) {
            let answer = Answer { stored, commitment, is_claimed: false, is_published: false };
            self.answers.insert(answer.stored.report.replica, answer);
        }
    }

    pub(super) fn remove(&mut self, replica: ReplicaId) -> Option<Stored<R>> {
        self.answers.remove(&replica).map(|answer| answer.stored)
    }

    pub(super) fn len(&self) -> usize {
        self.answers.len()
    }

    /// Claims all answers, for a new stream.
    pub(super) fn claim_all(&mut self) -> Vec<Claim> {
        self.answers.values_mut().for_each(|answer| answer.is_claimed = false);
        std::iter::from_fn(|| self.next_claim()).collect()
    }

    /// Claims the unclaimed answers of one job.
    pub(super) fn next_claim(&mut self) -> Option<Claim> {
        let job = self.answers.iter().find(|(_, answer)| !answer.is_claimed)?.0.unit.job;
        let mut units = Vec::new();
        for (replica, answer) in &mut self.answers {
            if replica.unit.job == job && !std::mem::replace(&mut answer.is_claimed, true) {
                units.push((replica.unit.index, answer.commitment.sealed));
            }
        }
        Some(Claim { job, units })
    }

    /// Tells peers of new answers, so that they choose other units. Returns whether the worker
    /// is offline and has a job to choose from.
    pub(super) fn publish(
        &mut self,
        jobs: &JobCache<R>,
        actions: &mut ActionQueue<R>,
        now: Timestamp,
    ) -> bool {
        let mut manifests = BTreeSet::new();
        if self.starts_at.is_some_and(|at| at <= now) {
            manifests.extend(choosable(jobs).map(|(job, _)| job.description.manifest));
        }
        if manifests != self.subscribed {
            actions.push(Action::Subscribe(manifests.clone()));
            self.subscribed = manifests;
        }
        if self.subscribed.is_empty() {
            return false;
        }
        for answer in self.answers.values_mut() {
            if !std::mem::replace(&mut answer.is_published, true) {
                actions.push(Action::Publish(answer.commitment));
            }
        }
        true
    }

    /// Chooses units for those of `slots` that would be idle.
    pub(super) fn choose(
        &mut self,
        slots: u32,
        jobs: &JobCache<R>,
        leases: &LeaseTable<R>,
        peers: &impl Peers,
    ) -> Vec<ReplicaId> {
        // A lease that waits for the coordinator's blobs takes no slot meanwhile.
        let takes_slot = |(replica, lease): &(ReplicaId, &Lease<R>)| match lease.phase {
            Phase::Fetching | Phase::Ready | Phase::Running => true,
            Phase::Waiting => is_unnumbered(*replica),
            Phase::Ended => false,
        };
        let idle = (slots as usize).saturating_sub(leases.iter().filter(takes_slot).count());
        let held = leases.iter().filter(|(replica, _)| is_unnumbered(*replica)).count();
        let (room, mut chosen) = (self.choosing.room(idle, held), Vec::new());
        if room == 0 {
            return chosen;
        }
        let (own, others) = peers.keys();
        for (job, units_total) in choosable(jobs) {
            let (id, manifest) = (job.description.id, &job.description.manifest);
            let offer = Offer { manifest, units_total, own: &own, peers: &others };
            let is_done = |index| job.seen.contains(&index) || peers.have_done(manifest, index);
            let units = offer.choose(room - chosen.len(), is_done);
            chosen.extend(units.into_iter().map(|index| unnumbered(id.unit(index))));
        }
        self.choosing.found(chosen.len(), room);
        chosen
    }
}

/// The loaded, open jobs whose units may be chosen, each with its number of units.
fn choosable<R: Resources>(jobs: &JobCache<R>) -> impl Iterator<Item = (&CachedJob<R>, u32)> {
    jobs.iter().filter(|job| job.is_open).filter_map(|job| {
        let JobState::Loaded(loaded) = &job.state else { return None };
        let manifest = R::manifest(loaded);
        allows_choice(manifest).then(|| (job, manifest.units_total()))
    })
}

/// Whether a job audits self-chosen answers, and its units need nothing from the coordinator: no
/// input of their own, and no key.
fn allows_choice(manifest: &Manifest) -> bool {
    let draft = manifest.draft();
    let mut sources = draft.inputs.iter().map(|input| &input.source).chain(&draft.stdin);
    let has_own_inputs = sources.any(|source| matches!(source, Source::Axis(_)));
    draft.policy.confidence.is_some() && draft.secret.is_none() && !has_own_inputs
}

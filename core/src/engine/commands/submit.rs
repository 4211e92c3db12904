//! A scientist hands in a job. It costs one row, however many units the job has.

mod sources;

use std::collections::BTreeSet;

use rand_core::Rng;

use self::sources::Sources;
use crate::account::Account;
use crate::api::command::Submit;
use crate::api::refusal::Refusal;
use crate::api::reply::Reply;
use crate::base::id::JobId;
use crate::base::limits::JOBS_OPEN_MAX;
use crate::engine::ground::context::{Context, Decision};
use crate::engine::work::draw::STANDING_SEEN;
use crate::host::browser;
use crate::job::manifest::Manifest;
use crate::job::order::Order;
use crate::job::policy::Policy;
use crate::job::workflow::WorkflowState;
use crate::job::{Counts, Expiry, Job, JobState, Tally};
use crate::store::{LastIds, Store, StoreError, Write};
use crate::trust::Plan;
use crate::unit::party::Parties;

pub(in crate::engine) struct Loaded {
    pub(super) account: Option<Account>,
    pub(super) existing: Option<Job>,
    /// The existing job and its readers, if they are to be closed to browsers.
    to_close: Vec<Job>,
    open: usize,
    /// Open jobs of the submitter.
    own: usize,
    /// What all jobs of the submitter hold, if that is bounded.
    pub(super) held: u64,
    /// Whose hosts were seen lately; no more are counted than the job needs.
    parties: Parties,
    sources: Sources,
    last: LastIds,
}

pub(in crate::engine) fn load(
    store: &dyn Store,
    submit: &Submit,
    cx: &Context<'_>,
) -> Result<Loaded, StoreError> {
    let open = store.jobs_open(JOBS_OPEN_MAX)?;
    let needed = needed(submit);
    let account = store.account(&submit.submitter)?;
    let is_bounded = account.as_ref().is_some_and(|it| it.terms.stored_bytes_max.is_some());
    let existing = store.job_by_manifest(&submit.digest)?;
    let closed = existing.as_ref().filter(|_| !submit.manifest.allows_browsers());
    Ok(Loaded {
        to_close: closed.map_or(Ok(Vec::new()), |job| open_to_browsers(store, job.id))?,
        parties: if needed == 0 { Parties::default() } else { parties(store, needed, cx)? },
        account,
        existing,
        own: open.iter().filter(|job| job.submitter == submit.submitter).count(),
        held: if is_bounded { store.stored_bytes(&submit.submitter)? } else { 0 },
        open: open.len() + store.jobs_swept(JOBS_OPEN_MAX)?.len(),
        sources: Sources::load(store, submit)?,
        last: store.last_ids()?,
    })
}

pub(in crate::engine) fn decide(
    loaded: &Loaded,
    submit: &Submit,
    cx: &mut Context<'_>,
) -> Decision {
    let Some(account) = loaded.account.as_ref().filter(|account| !account.is_revoked()) else {
        return Decision::refuse(Refusal::NotAdmitted(submit.submitter));
    };
    if let Some(job) = &loaded.existing {
        return resubmit(job, loaded, submit);
    }
    if let Err(reached) = account.may_submit(loaded.own as u64, loaded.held, submit.stored_bytes) {
        return Decision::refuse(Refusal::Reached(reached));
    }
    if loaded.open >= JOBS_OPEN_MAX {
        return Decision::refuse(Refusal::TooManyJobs { max: JOBS_OPEN_MAX });
    }
    let (needed, present) = (needed(submit), loaded.parties.count());
    if present < needed {
        let volunteers = loaded.parties.volunteers();
        return Decision::refuse(Refusal::TooFewVolunteers { needed, present, volunteers });
    }
    if let Err(refusal) = loaded.sources.check(submit) {
        return Decision::refuse(refusal);
    }
    let mut job = new_job(JobId(loaded.last.job + 1), submit, cx);
    job.suits_browsers &= loaded.sources.allow_browsers(&job);
    let connections = loaded.sources.connect(&mut job, submit, cx);
    let replicas = job.units_total.saturating_mul(job.policy.quorum.into());
    cx.effects.changed(job.id);
    if !job.workflow.is_dependent {
        cx.effects.work_ready(job.id, replicas);
    }
    let reply = Reply::Submitted { job: job.id, is_new: true };
    Decision {
        reply,
        writes: [Write::PutJob(Box::new(job))].into_iter().chain(connections).collect(),
    }
}

/// Finds an existing job, and closes it to browsers if the submission says so.
fn resubmit(job: &Job, loaded: &Loaded, submit: &Submit) -> Decision {
    if !loaded.to_close.is_empty() && job.submitter != submit.submitter {
        return Decision::refuse(Refusal::NotSubmitter(job.id));
    }
    let close = |job: &Job| Write::PutJob(Box::new(Job { suits_browsers: false, ..job.clone() }));
    let writes = loaded.to_close.iter().map(close).collect();
    Decision { reply: Reply::Submitted { job: job.id, is_new: false }, writes }
}

/// A job that is open to browsers, and then the open ones that read it, directly or not.
fn open_to_browsers(store: &dyn Store, first: JobId) -> Result<Vec<Job>, StoreError> {
    // A reader has a higher id than its sources, so each job is visited once.
    let (mut found, mut pending) = (Vec::new(), BTreeSet::from([first]));
    while let Some(id) = pending.pop_first() {
        if let Some(job) = store.job(id)?.filter(|job| job.suits_browsers) {
            pending.extend(&job.workflow.readers);
            found.push(job);
        }
    }
    Ok(found)
}

/// How many volunteers must be here, so that the first answers can stand: with a quorum they may come
/// later, for whoever asks for it knows whom they wait for.
fn needed(submit: &Submit) -> usize {
    let confidence = submit.manifest.draft().policy.confidence;
    confidence.map_or(0, |confidence| Plan::new(&confidence).lead.into())
}

/// Whose hosts were seen lately; it is enough to find `limit` parties.
fn parties(store: &dyn Store, limit: usize, cx: &Context<'_>) -> Result<Parties, StoreError> {
    let mut found = Parties::default();
    for id in cx.crowd.roster() {
        let Some(host) = store.host(id)? else { continue };
        let is_seen = cx.crowd.is_working(id) || cx.now.since(host.seen_at) <= STANDING_SEEN;
        if is_seen && host.is_active() && !host.capabilities.is_browser() {
            found.add(&host);
        }
        if found.count() >= limit {
            break;
        }
    }
    Ok(found)
}

/// Whether no file is private, and the program with its largest set of inputs is small enough.
fn suits_browsers(manifest: &Manifest) -> bool {
    let largest = manifest.files().map(|file| file.bytes).max().unwrap_or(0);
    let has_own_files = manifest.files().count() > manifest.fixed_files().count();
    let first =
        manifest.draft().app.module_bytes.saturating_add(if has_own_files { largest } else { 0 });
    let bytes = manifest.fixed_files().fold(first, |sum, file| sum.saturating_add(file.bytes));
    bytes <= browser::TRANSFER_BYTES_MAX && manifest.files().all(|file| file.salt.is_none())
}

fn new_job(id: JobId, submit: &Submit, cx: &mut Context<'_>) -> Job {
    let draft = submit.manifest.draft();
    let units_total = submit.manifest.units_total();
    let lease_ms = draft.policy.lease_ms.max(cx.settings.lease_min).min(draft.policy.deadline_ms);
    Job {
        id,
        manifest: submit.digest,
        submitter: submit.submitter,
        signature: submit.signature,
        name: draft.name.clone(),
        units_total,
        requirement: submit.manifest.requirement(),
        policy: Policy { lease_ms, ..draft.policy },
        shape: submit.manifest.shape(),
        order: Order(draft.policy.confidence.map(|_| cx.rng.next_u64())),
        file_axis: submit
            .manifest
            .file_axis()
            .filter(|_| submit.manifest.dependencies().is_empty()),
        begun_ahead: 0,
        parts: 0,
        state: JobState::Open,
        counts: Counts { waiting: units_total, ..Counts::default() },
        tally: Tally::default(),
        stored_bytes: submit.stored_bytes,
        submitted_at: cx.now,
        ended_at: None,
        deleted_at: None,
        held_at: None,
        suits_browsers: submit.manifest.allows_browsers() && suits_browsers(&submit.manifest),
        expiry: Expiry::default(),
        reusing: None,
        reused: 0,
        workflow: WorkflowState::default(),
    }
}

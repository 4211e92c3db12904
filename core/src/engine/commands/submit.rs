//! Submits a job. This writes one row, however many units the job has.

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
use crate::engine::state::context::{Context, Decision};
use crate::engine::work::draw::RECENTLY_SEEN;
use crate::host::browser;
use crate::job::manifest::Manifest;
use crate::job::order::Order;
use crate::job::policy::Policy;
use crate::job::workflow::WorkflowState;
use crate::job::{Counts, Expiry, Job, JobState, Tally};
use crate::store::{LastIds, Store, StoreError, Write};
use crate::trust::Plan;
use crate::unit::party::Parties;

pub(crate) struct Loaded {
    pub(super) account: Option<Account>,
    pub(super) existing: Option<Job>,
    /// The existing job and its readers, if this submission closes them to browsers.
    to_close: Vec<Job>,
    open_jobs: usize,
    submitter_open_jobs: usize,
    /// The total size of the submitter's jobs, or 0 if they have no storage quota.
    pub(super) stored_bytes: u64,
    /// The recently seen parties, counted only up to the number that the job needs.
    parties: Parties,
    sources: Sources,
    last: LastIds,
}

pub(crate) fn load(
    store: &dyn Store,
    submit: &Submit,
    cx: &Context<'_>,
) -> Result<Loaded, StoreError> {
    let open = store.jobs_open(JOBS_OPEN_MAX)?;
    let needed = parties_needed(submit);
    let account = store.account(&submit.submitter)?;
    // `terms` is the scientist's quota.
    let has_storage_quota = account.as_ref().is_some_and(|it| it.terms.stored_bytes_max.is_some());
    let existing = store.job_by_manifest(&submit.digest)?;
    let closed = existing.as_ref().filter(|_| !submit.manifest.allows_browsers());
    Ok(Loaded {
        to_close: closed.map_or(Ok(Vec::new()), |job| open_to_browsers(store, job.id))?,
        parties: if needed == 0 { Parties::default() } else { load_parties(store, needed, cx)? },
        account,
        existing,
        submitter_open_jobs: open.iter().filter(|job| job.submitter == submit.submitter).count(),
        stored_bytes: if has_storage_quota { store.stored_bytes(&submit.submitter)? } else { 0 },
        // `jobs_swept` lists the jobs that are being cancelled, retried or deleted.
        open_jobs: open.len() + store.jobs_swept(JOBS_OPEN_MAX)?.len(),
        sources: Sources::load(store, submit)?,
        last: store.last_ids()?,
    })
}

pub(crate) fn decide(loaded: &Loaded, submit: &Submit, cx: &mut Context<'_>) -> Decision {
    let Some(account) = loaded.account.as_ref().filter(|account| !account.is_revoked()) else {
        return Decision::refuse(Refusal::NotAdmitted(submit.submitter));
    };
    if let Some(job) = &loaded.existing {
        return resubmit(job, loaded, submit);
    }
    let open_jobs = loaded.submitter_open_jobs as u64;
    if let Err(reached) = account.may_submit(open_jobs, loaded.stored_bytes, submit.stored_bytes) {
        return Decision::refuse(Refusal::Reached(reached)); // `Reached`: a quota is exhausted
    }
    if loaded.open_jobs >= JOBS_OPEN_MAX {
        return Decision::refuse(Refusal::TooManyJobs { max: JOBS_OPEN_MAX });
    }
    let (needed, present) = (parties_needed(submit), loaded.parties.count());
    if present < needed {
        let volunteers = loaded.parties.volunteers();
        return Decision::refuse(Refusal::TooFewVolunteers { needed, present, volunteers });
    }
    if let Err(refusal) = loaded.sources.check(submit) {
        return Decision::refuse(refusal);
    }
    let mut job = new_job(JobId(loaded.last.job + 1), submit, cx);
    job.suits_browsers &= loaded.sources.allow_browsers(&job);
    let links = loaded.sources.connect(&mut job, submit, cx);
    let replicas = job.units_total.saturating_mul(job.policy.quorum.into());
    cx.effects.job_changed(job.id);
    if !job.workflow.is_dependent {
        cx.effects.work_ready(job.id, replicas);
    }
    let reply = Reply::Submitted { job: job.id, is_new: true };
    let writes = [Write::PutJob(Box::new(job))].into_iter().chain(links).collect();
    Decision { reply, writes }
}

/// Returns the existing job, and closes it to browsers if the submission requests that.
fn resubmit(job: &Job, loaded: &Loaded, submit: &Submit) -> Decision {
    if !loaded.to_close.is_empty() && job.submitter != submit.submitter {
        return Decision::refuse(Refusal::NotSubmitter(job.id));
    }
    let close = |job: &Job| Write::PutJob(Box::new(Job { suits_browsers: false, ..job.clone() }));
    let writes = loaded.to_close.iter().map(close).collect();
    Decision { reply: Reply::Submitted { job: job.id, is_new: false }, writes }
}

/// Lists the job `first` and its direct and indirect readers, as far as they are open to browsers.
fn open_to_browsers(store: &dyn Store, first: JobId) -> Result<Vec<Job>, StoreError> {
    // A reader has a higher id than its sources, so each job is visited once.
    let (mut jobs, mut pending) = (Vec::new(), BTreeSet::from([first]));
    while let Some(id) = pending.pop_first() {
        if let Some(job) = store.job(id)?.filter(|job| job.suits_browsers) {
            pending.extend(&job.workflow.readers);
            jobs.push(job);
        }
    }
    Ok(jobs)
}

/// The number of parties that a job with a confidence needs to accept its first results. A job with
/// a quorum needs none up front: its submitter chose the number, and can wait for them.
fn parties_needed(submit: &Submit) -> usize {
    let confidence = submit.manifest.draft().policy.confidence;
    confidence.map_or(0, |confidence| Plan::new(&confidence).lead.into())
}

/// Collects up to `limit` parties that have a recently seen worker.
fn load_parties(store: &dyn Store, limit: usize, cx: &Context<'_>) -> Result<Parties, StoreError> {
    let mut parties = Parties::default();
    for id in cx.tracker.roster() {
        let Some(host) = store.host(id)? else { continue };
        let is_seen = cx.tracker.is_working(id) || cx.now.since(host.seen_at) <= RECENTLY_SEEN;
        if is_seen && host.is_active() && !host.capabilities.is_browser() {
            parties.add(&host);
        }
        if parties.count() >= limit {
            break;
        }
    }
    Ok(parties)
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
    let has_dependencies = !submit.manifest.dependencies().is_empty();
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
        file_axis: submit.manifest.file_axis().filter(|_| !has_dependencies),
        begun_ahead: 0, // units started out of order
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

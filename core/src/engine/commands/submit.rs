//! Submits a job. This writes one row, however many units the job has.

use std::collections::BTreeSet;

use super::create::{Creation, start_reuse};
use crate::account::Account;
use crate::api::command::{ReuseMode, Submit};
use crate::api::refusal::Refusal;
use crate::api::reply::Reply;
use crate::base::id::JobId;
use crate::base::limits::{JOBS_OPEN_MAX, OUTPUTS_MAX, PATH_BYTES_MAX, TEMPORARY_MAX};
use crate::engine::state::check;
use crate::engine::state::context::{Context, Decision};
use crate::engine::state::rows::Rows;
use crate::engine::work::draw::RECENTLY_SEEN;
use crate::internal::QuotaExceeded;
use crate::job::Job;
use crate::job::restrictions::RestrictionError;
use crate::job::result_index::ReuseState;
use crate::store::{Store, StoreError};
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
    /// The expansion of the existing job, if that is deferred.
    expansion: Option<Job>,
    creation: Creation,
}

pub(crate) fn load(
    store: &dyn Store,
    submit: &Submit,
    cx: &Context<'_>,
) -> Result<Loaded, StoreError> {
    let open = store.jobs_open(JOBS_OPEN_MAX)?;
    let needed = parties_needed(submit);
    let account = store.account(&submit.submitter)?;
    let has_storage_quota =
        account.as_ref().is_some_and(|it| it.quota().stored_bytes_max.is_some());
    let creation = Creation::load(store, submit)?;
    let existing = store.job_of(&submit.submitter, &submit.digest)?;
    let existing = existing.filter(|job| {
        submit.options.reuse != ReuseMode::Fresh
            && creation.has_sources_of(job)
            && job.restrictions == submit.manifest.restrictions().resolve()
    });
    let expansion = existing.as_ref().and_then(|job| job.workflow.deferral.as_ref()?.expansion);
    let closed = existing.as_ref().filter(|_| !submit.manifest.allows_browsers());
    Ok(Loaded {
        to_close: closed.map_or(Ok(Vec::new()), |job| open_to_browsers(store, job.id))?,
        parties: if needed == 0 { Parties::default() } else { load_parties(store, submit, cx)? },
        account,
        existing,
        submitter_open_jobs: open.iter().filter(|job| job.submitter == submit.submitter).count(),
        stored_bytes: if has_storage_quota { store.stored_bytes(&submit.submitter)? } else { 0 },
        open_jobs: open.len() + store.jobs_being_swept(JOBS_OPEN_MAX)?.len(),
        expansion: expansion.map(|id| store.job(id)).transpose()?.flatten(),
        creation,
    })
}

pub(crate) fn decide(loaded: &Loaded, submit: &Submit, cx: &mut Context<'_>) -> Decision {
    let Some(account) = loaded.account.as_ref().filter(|account| !account.is_revoked()) else {
        return Decision::refuse(Refusal::NotAdmitted(submit.submitter));
    };
    if let Err(refusal) = check_options(submit) {
        return Decision::refuse(refusal);
    }
    if let Some(job) = &loaded.existing {
        return resubmit(job, loaded, submit, cx);
    }
    let open_jobs = loaded.submitter_open_jobs as u64;
    if let Err(reached) = account.may_submit(open_jobs, loaded.stored_bytes, submit.stored_bytes) {
        return Decision::refuse(QuotaExceeded(reached));
    }
    if loaded.open_jobs >= JOBS_OPEN_MAX {
        return Decision::refuse(Refusal::TooManyJobs { max: JOBS_OPEN_MAX });
    }
    let needed = parties_needed(submit);
    let present = loaded.parties.count();
    if present < needed {
        let volunteers = loaded.parties.volunteers();
        return Decision::refuse(match submit.manifest.restrictions().resolve().group {
            Some(group) => {
                Refusal::Restriction(RestrictionError::SmallGroup { group, needed, present })
            }
            None => Refusal::TooFewVolunteers { needed, present, volunteers },
        });
    }
    if let Err(refusal) = loaded.creation.check(submit) {
        return Decision::refuse(refusal);
    }
    let mut rows = Rows::default();
    let job = loaded.creation.id;
    let reuse_from = match submit.options.reuse {
        ReuseMode::Units => Some(JobId(0)),
        // Its expansions may still reuse each other's results.
        ReuseMode::Fresh if submit.manifest.plan().is_some() => Some(job),
        ReuseMode::Job | ReuseMode::Fresh => None,
    };
    let links = loaded.creation.create(&mut rows, submit, reuse_from, cx);
    let writes = rows.into_writes().into_iter().chain(links).collect();
    Decision { reply: Reply::Submitted { job, is_new: true }, writes }
}

fn check_options(submit: &Submit) -> Result<(), Refusal> {
    let lists = [
        ("optional", &submit.options.optional, OUTPUTS_MAX),
        ("temporary", &submit.options.temporary, TEMPORARY_MAX),
    ];
    lists.into_iter().try_for_each(|(field, list, max)| {
        check::within(field, list.len() as u64, 0, max as u64)?;
        list.iter().try_for_each(|it| check::text(field, it, PATH_BYTES_MAX))
    })
}

/// Returns the existing job. The submission may close it to browsers, change which outputs are
/// optional, and have results looked up for the units that have not started.
fn resubmit(job: &Job, loaded: &Loaded, submit: &Submit, cx: &mut Context<'_>) -> Decision {
    let mut rows = Rows::default();
    let mut links = None;
    for job in &loaded.to_close {
        rows.add_job(job.clone());
        rows.job_mut(job.id).suits_browsers = false;
    }
    if submit.options.reuse == ReuseMode::Units {
        for job in loaded.expansion.iter().chain([job]) {
            rows.add_job(job.clone());
            rows.job_mut(job.id).optional_outputs.clone_from(&submit.options.optional);
        }
        let may_start = job.visible_counts().waiting + job.counts.cancelled > 0;
        if loaded.creation.has_results && may_start && job.workflow.deferral.is_none() {
            let job = rows.job_mut(job.id);
            if job.reuse.scope.is_none() {
                let results = job.counts.done;
                job.reuse =
                    ReuseState { results, ..ReuseState::new(&submit.manifest, &job.submitter) };
            }
            job.reuse.from = Some(JobId(0));
            links = Some(loaded.creation.links(job, &submit.manifest));
            if !job.is_cancelled() {
                start_reuse(job, cx);
            }
        }
    }
    let writes = rows.into_writes().into_iter().chain(links).collect();
    Decision { reply: Reply::Submitted { job: job.id, is_new: false }, writes }
}

/// Lists the job `first` and its direct and indirect readers, as far as they are open to browsers.
fn open_to_browsers(store: &dyn Store, first: JobId) -> Result<Vec<Job>, StoreError> {
    // A reader has a higher id than its sources, so each job is visited once.
    let mut jobs = Vec::new();
    let mut pending = BTreeSet::from([first]);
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

/// Collects the parties that have a recently seen worker for the job, up to the number it needs.
fn load_parties(
    store: &dyn Store,
    submit: &Submit,
    cx: &Context<'_>,
) -> Result<Parties, StoreError> {
    let limit = parties_needed(submit);
    let job = submit.row(JobId(0), cx.now);
    let mut parties = Parties::default();
    for id in cx.tracker.roster_for(&job) {
        let host = store.host(id)?.filter(|host| host.may_receive(&job).is_ok());
        let Some(host) = host else { continue };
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

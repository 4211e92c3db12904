//! Forecasts a job's remaining time, or finds the reason why it is blocked. Watching, listing,
//! explaining and submitting a job all use this forecast.
//!
//! It is a command and not a query, because only the engine knows the connected hosts and the
//! run-time estimates. It writes nothing, and reads many hosts only if the job is blocked.

mod time_left;

use crate::api::refusal::Refusal;
use crate::base::id::JobId;
use crate::base::limits::JOBS_OPEN_MAX;
use crate::engine::state::context::{Context, Decision};
use crate::host::Host;
use crate::internal::{CheckKind, ForecastReply, WaitForHosts, WaitForVolunteer};
use crate::job::requirement::Misfit;
use crate::job::{Job, JobState};
use crate::query;
use crate::query::{awaited_source, has_unstarted, quota_wait};
use crate::schedule::forecast::{Forecast, Wait};
use crate::store::{Store, StoreError};
use crate::unit::WorkUnit;
use crate::unit::eligibility::Eligibility;
use crate::unit::party::Parties;
use crate::unit::validate::Rule;

/// Minimum number of connected hosts to read, even if fewer already show that the job can proceed.
const CONNECTED_MIN: usize = 16;

/// The number of ready units that are checked for an eligible host.
const SAMPLES: u32 = 32;

/// The active hosts, classified by whether they can run a job and are available.
#[derive(Default)]
struct HostPool {
    /// The number of hosts examined, including those that cannot run the job.
    host_count: usize,
    misfit: Option<Misfit>,
    parties: Parties,
    capable: Vec<Host>,
    working: Parties,
    /// The working parties whose hosts do not keep failing.
    healthy: Parties,
    paused: usize,
    disconnected: usize,
}

pub(crate) fn decide(
    store: &dyn Store,
    id: JobId,
    cx: &Context<'_>,
) -> Result<Decision, StoreError> {
    let Some(job) = store.job(id)? else { return Ok(Decision::refuse(Refusal::UnknownJob(id))) };
    let forecast = match job.state {
        _ if job.is_header() => workflow(store, &job, cx)?,
        JobState::Open | JobState::Settling(_) => forecast(store, &job, cx)?,
        JobState::Cancelling { .. }
        | JobState::Retrying { .. }
        | JobState::Cancelled
        | JobState::Finished => Forecast::default(),
    };
    Ok(Decision::reply_only(ForecastReply(forecast)))
}

fn forecast(store: &dyn Store, job: &Job, cx: &Context<'_>) -> Result<Forecast, StoreError> {
    if let Some(wait) = Wait::for_paused_job(job) {
        return Ok(wait.into());
    }
    if *cx.is_paused {
        return Ok(Wait::Paused.into());
    }
    let has_unstarted = has_unstarted(store, job)?;
    let pool = load_pool(store, job, has_unstarted, cx)?;
    if job.counts.open == 0
        && !has_unstarted
        && let Some(source) = awaited_source(store, job)?
    {
        let waits = pool.host_wait(job).filter(Wait::needs_new_host);
        return Ok(waits.unwrap_or(Wait::Source(source)).into());
    }
    let mut waits = pool.error_wait(job, has_unstarted, cx).or_else(|| pool.host_wait(job));
    if waits.is_none() {
        waits = pool.eligibility_wait(store, job, has_unstarted, cx)?;
    }
    if waits.is_none() {
        waits = quota_wait(store, job, &store.jobs_open(JOBS_OPEN_MAX)?)?;
    }
    Ok(match waits {
        Some(wait) => wait.into(),
        None => time_left::of_job(store, job, cx)?.map(Forecast::from).unwrap_or_default(),
    })
}

/// Later stages wait for the first open one, so a workflow is blocked if that stage is.
fn workflow(store: &dyn Store, header: &Job, cx: &Context<'_>) -> Result<Forecast, StoreError> {
    let stages = query::stages(store, header)?;
    let first = stages.iter().find(|stage| stage.state == JobState::Open);
    let Some(first) = first else { return Ok(Forecast::default()) };
    Ok(match forecast(store, first, cx)?.waits {
        Some(wait) => wait.into(),
        None => time_left::of_stages(store, &stages, cx)?.map(Forecast::from).unwrap_or_default(),
    })
}

/// The number of different volunteers that must compute each unit.
fn votes_needed(job: &Job) -> usize {
    let unit = WorkUnit { test: CheckKind::RECHECK, ..WorkUnit::new(job.id.unit(0)) };
    Rule::of(&job.policy).votes_min(&unit)
}

fn load_pool(
    store: &dyn Store,
    job: &Job,
    has_unstarted: bool,
    cx: &Context<'_>,
) -> Result<HostPool, StoreError> {
    let may_be_stuck = !has_unstarted && job.counts.open > 0 && !cx.tracker.has_leases(job.id);
    let mut pool = HostPool::default();
    let reads_min = cx.tracker.connected().take(CONNECTED_MIN).count();
    for (reads, id) in cx.tracker.roster_for(job).enumerate() {
        if reads >= reads_min && !may_be_stuck && pool.healthy.count() >= votes_needed(job) {
            break;
        }
        store.host(id)?.iter().filter(|host| host.is_active()).for_each(|it| pool.add(it, job, cx));
    }
    Ok(pool)
}

impl HostPool {
    fn add(&mut self, host: &Host, job: &Job, cx: &Context<'_>) {
        if host.capabilities.is_browser() && !cx.tracker.is_working(host.id) {
            return;
        }
        self.host_count += 1;
        if let Err(misfit) = host.fits(job) {
            self.misfit = Some(misfit);
            return;
        }
        self.parties.add(host);
        self.capable.push(host.clone());
        if cx.tracker.is_working(host.id) {
            self.working.add(host);
            if !host.keeps_failing(job.id) {
                self.healthy.add(host);
            }
        } else if cx.tracker.is_paused(host.id) {
            self.paused += 1;
        } else {
            self.disconnected += 1;
        }
    }

    /// The reason to wait, if too few capable hosts have joined or none of them is working.
    fn host_wait(&self, job: &Job) -> Option<Wait> {
        let joined = self.parties.count();
        let needed = votes_needed(job);
        let small_group = job.restrictions.group.clone().map(|group| Wait::Group {
            group,
            hosts: self.host_count,
            needed,
            joined,
        });
        if self.host_count == 0 {
            return small_group.or(Some(Wait::NoHost));
        }
        if let Some(misfit) = self.misfit.filter(|_| self.capable.is_empty()) {
            return Some(Wait::Misfit(misfit));
        }
        if joined < needed {
            return self
                .shared_network()
                .or(small_group)
                .or(Some(Wait::Volunteers { needed, joined }));
        }
        (self.working.count() == 0).then(|| self.unavailable())
    }

    fn unavailable(&self) -> Wait {
        WaitForHosts { able: self.capable.len(), resting: self.paused, away: self.disconnected }
    }

    fn shared_network(&self) -> Option<Wait> {
        let volunteers = self.parties.volunteers();
        let parties = self.parties.count();
        (volunteers > parties).then_some(Wait::SharedNetwork { volunteers, parties })
    }

    /// Reports the latest error of a working host, if the healthy hosts cannot advance the job.
    fn error_wait(&self, job: &Job, has_unstarted: bool, cx: &Context<'_>) -> Option<Wait> {
        let working = self.capable.iter().filter(|host| cx.tracker.is_working(host.id));
        let (failing, healthy): (Vec<&Host>, Vec<&Host>) =
            working.partition(|host| host.keeps_failing(job.id));
        let has_lease = |host: &&Host| host.leases.iter().any(|it| it.replica.unit.job == job.id);
        let has_work = has_unstarted || healthy.iter().any(has_lease);
        let idle = failing.iter().filter(|host| !has_lease(host));
        let errors = idle.filter_map(|host| Some((host.id, host.errors.as_deref()?)));
        let (host, errors) = errors.max_by_key(|(_, errors)| errors.reported_at)?;
        let wait =
            Wait::HostErrors { failing: failing.len(), host, message: errors.message.clone() };
        (healthy.len() < votes_needed(job) || !has_work).then_some(wait)
    }

    /// The reason to wait, if nothing is running and no working host is eligible for the rest.
    fn eligibility_wait(
        &self,
        store: &dyn Store,
        job: &Job,
        has_unstarted: bool,
        cx: &Context<'_>,
    ) -> Result<Option<Wait>, StoreError> {
        if has_unstarted || cx.tracker.has_leases(job.id) {
            return Ok(None);
        }
        let ready = store.units_ready(job.id, cx.now, 0, SAMPLES as usize)?;
        let Some(first) = ready.first() else { return Ok(None) };
        let is_eligible =
            |host: &&Host| ready.iter().any(|it| it.eligibility(host) < Eligibility::Barred);
        let mut eligible = self.capable.iter().filter(is_eligible).peekable();
        if eligible.peek().is_some() {
            let are_unavailable = eligible.all(|host| !cx.tracker.is_working(host.id));
            return Ok(are_unavailable.then(|| self.unavailable()));
        }
        let misfit = |host: &Host| first.raised_limits().fits(&host.capabilities).err();
        let misfit = self.capable.iter().find_map(misfit);
        let wait = misfit.map(Wait::Misfit).or_else(|| self.shared_network());
        Ok(Some(wait.unwrap_or_else(|| WaitForVolunteer { joined: self.parties.count() })))
    }
}

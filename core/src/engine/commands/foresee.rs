//! How long a job takes still, or what it waits for: one answer for whoever watches it, lists it, asks why or submits it.
//!
//! It is asked of the engine, which alone knows who is here and how long units take. It writes no
//! rows, and reads many hosts only for a job that waits.

use crate::api::refusal::Refusal;
use crate::api::reply::Reply;
use crate::base::id::{HostId, JobId};
use crate::base::limits::JOBS_OPEN_MAX;
use crate::base::time::Span;
use crate::engine::ground::context::{Context, Decision};
use crate::host::Host;
use crate::job::requirement::Misfit;
use crate::job::{Job, JobState};
use crate::query::{awaited_source, bounded, has_unstarted};
use crate::schedule::forecast::{Forecast, Wait};
use crate::store::{Store, StoreError};
use crate::trust::job_stats::Test;
use crate::unit::WorkUnit;
use crate::unit::eligibility::Eligibility;
use crate::unit::party::Parties;
use crate::unit::validate::Rule;

/// Connected hosts that are read even if fewer show that the job can go on.
const CONNECTED_MIN: usize = 16;

/// Units that are looked at for how long those take that wait.
const SAMPLES: u32 = 32;

/// Hosts that can compute a job, and those of them that do not now.
#[derive(Default)]
struct Able {
    joined: usize,
    misfit: Option<Misfit>,
    parties: Parties,
    all: Vec<Host>,
    hosts: usize,
    working: Parties,
    /// Those of the working ones that do not keep failing.
    healthy: Parties,
    resting: usize,
    away: usize,
}

pub(in crate::engine) fn foresee(
    store: &dyn Store,
    id: JobId,
    cx: &Context<'_>,
) -> Result<Decision, StoreError> {
    let Some(job) = store.job(id)? else { return Ok(Decision::refuse(Refusal::UnknownJob(id))) };
    let forecast = match job.state {
        JobState::Open | JobState::Settling(_) => of_open(store, &job, cx)?,
        JobState::Cancelling { .. }
        | JobState::Retrying { .. }
        | JobState::Cancelled
        | JobState::Finished => Forecast::default(),
    };
    Ok(Decision { reply: Reply::Foreseen(forecast), writes: Vec::new() })
}

fn of_open(store: &dyn Store, job: &Job, cx: &Context<'_>) -> Result<Forecast, StoreError> {
    if let Some(wait) = Wait::of_paused(job) {
        return Ok(Forecast { left: None, waits: Some(wait) });
    }
    if *cx.is_paused {
        return Ok(Forecast { left: None, waits: Some(Wait::Paused) });
    }
    let has_unstarted = has_unstarted(store, job)?;
    let able = able(store, job, has_unstarted, cx)?;
    if job.counts.open == 0
        && !has_unstarted
        && let Some(source) = awaited_source(store, job)?
    {
        let waits =
            able.wait(voices(job)).filter(Wait::is_for_good).unwrap_or(Wait::Source(source));
        return Ok(Forecast { left: None, waits: Some(waits) });
    }
    let waits = match able.errors(job, has_unstarted, cx).or_else(|| able.wait(voices(job))) {
        None => match able.exhausted(store, job, has_unstarted, cx)? {
            None => bounded(store, job, &store.jobs_open(JOBS_OPEN_MAX)?)?,
            waits => waits,
        },
        waits => waits,
    };
    let left = if waits.is_none() { left(store, job, cx)? } else { None };
    Ok(Forecast { left, waits })
}

/// How many different volunteers have to compute each unit.
fn voices(job: &Job) -> usize {
    let any = WorkUnit { test: Test::Second, ..WorkUnit::new(job.id.unit(0)) };
    Rule::of(&job.policy).voices_min(&any)
}

fn able(
    store: &dyn Store,
    job: &Job,
    has_unstarted: bool,
    cx: &Context<'_>,
) -> Result<Able, StoreError> {
    let may_be_stuck = !has_unstarted && job.counts.open > 0 && !cx.crowd.has_leases(job.id);
    let mut able = Able::default();
    let read_anyway = cx.crowd.connected().take(CONNECTED_MIN).count();
    for (read, id) in cx.crowd.roster().enumerate() {
        if read >= read_anyway && !may_be_stuck && able.healthy.count() >= voices(job) {
            break;
        }
        store.host(id)?.iter().filter(|host| host.is_active()).for_each(|it| able.add(it, job, cx));
    }
    Ok(able)
}

impl Able {
    fn add(&mut self, host: &Host, job: &Job, cx: &Context<'_>) {
        if host.capabilities.is_browser() && !cx.crowd.is_working(host.id) {
            return;
        }
        self.joined += 1;
        if let Err(misfit) = host.fits(job) {
            self.misfit = Some(misfit);
            return;
        }
        self.hosts += 1;
        self.parties.add(host);
        self.all.push(host.clone());
        if cx.crowd.is_working(host.id) {
            self.working.add(host);
            if !host.keeps_failing(job.id) {
                self.healthy.add(host);
            }
        } else if cx.crowd.is_resting(host.id) {
            self.resting += 1;
        } else {
            self.away += 1;
        }
    }

    fn wait(&self, needed: usize) -> Option<Wait> {
        let (joined, working) = (self.parties.count(), self.working.count());
        if self.joined == 0 {
            return Some(Wait::NoHost);
        }
        if let (0, Some(misfit)) = (self.hosts, self.misfit) {
            return Some(Wait::Misfit(misfit));
        }
        if joined < needed {
            return Some(self.shared_network().unwrap_or(Wait::Volunteers { needed, joined }));
        }
        (working == 0).then(|| self.away())
    }

    fn away(&self) -> Wait {
        Wait::Away { able: self.hosts, resting: self.resting, away: self.away }
    }

    fn shared_network(&self) -> Option<Wait> {
        let (volunteers, parties) = (self.parties.volunteers(), self.parties.count());
        (volunteers > parties).then_some(Wait::SharedNetwork { volunteers, parties })
    }

    /// The latest error of a connected host, if the hosts without errors do not move the job.
    fn errors(&self, job: &Job, has_unstarted: bool, cx: &Context<'_>) -> Option<Wait> {
        let working = self.all.iter().filter(|host| cx.crowd.is_working(host.id));
        let (failing, healthy): (Vec<&Host>, Vec<&Host>) =
            working.partition(|host| host.keeps_failing(job.id));
        let has_lease = |host: &&Host| host.leases.iter().any(|it| it.replica.unit.job == job.id);
        let has_work = has_unstarted || healthy.iter().any(has_lease);
        let idle = failing.iter().filter(|host| !has_lease(host));
        let errors = idle.filter_map(|host| Some((host.id, host.errors.as_deref()?)));
        let (host, errors) = errors.max_by_key(|(_, errors)| errors.reported_at)?;
        let wait =
            Wait::HostErrors { failing: failing.len(), host, message: errors.message.clone() };
        (healthy.len() < voices(job) || !has_work).then_some(wait)
    }

    /// What the job waits for, if nothing is under way and no working host may have what is left.
    fn exhausted(
        &self,
        store: &dyn Store,
        job: &Job,
        has_unstarted: bool,
        cx: &Context<'_>,
    ) -> Result<Option<Wait>, StoreError> {
        if has_unstarted || cx.crowd.has_leases(job.id) {
            return Ok(None);
        }
        let left = store.units_ready(job.id, cx.now, 0, SAMPLES as usize)?;
        let Some(first) = left.first() else { return Ok(None) };
        let may_have =
            |host: &&Host| left.iter().any(|it| it.eligibility(host) < Eligibility::Barred);
        let mut eligible = self.all.iter().filter(may_have).peekable();
        if eligible.peek().is_some() {
            return Ok(eligible.all(|host| !cx.crowd.is_working(host.id)).then(|| self.away()));
        }
        let misfit = |host: &Host| first.raised_limits().fits(&host.capabilities).err();
        let wait =
            self.all.iter().find_map(misfit).map(Wait::Misfit).or_else(|| self.shared_network());
        Ok(Some(wait.unwrap_or_else(|| Wait::Newcomer { joined: self.parties.count() })))
    }
}

/// How long the job takes still, if all who are here share their time among the open jobs.
fn left(store: &dyn Store, job: &Job, cx: &Context<'_>) -> Result<Option<Span>, StoreError> {
    let running = cx.crowd.longest(job.id, cx.now);
    if job.counts.waiting == 0 {
        return Ok(running);
    }
    let Some(each) = mean(store, job, cx)? else { return Ok(None) };
    let copies = u64::from(job.counts.waiting) * u64::from(job.policy.quorum.max(1));
    let jobs = store.jobs_open(JOBS_OPEN_MAX)?.iter().filter(|job| !job.is_paused()).count() as u64;
    let all = each.0.saturating_mul(copies).saturating_mul(jobs.max(1));
    let shared = Span(all / cx.crowd.slots() as u64);
    // Generations follow each other, however many slots there are.
    let generations = job.workflow.generation_units.map_or(0, |units| job.counts.waiting / units);
    let shared = shared.max(Span(each.0.saturating_mul(generations.into())));
    Ok(Some(shared.plus(each).max(running.unwrap_or_default())))
}

/// How long a unit takes that nobody had, in the middle of those that are looked at.
fn mean(store: &dyn Store, job: &Job, cx: &Context<'_>) -> Result<Option<Span>, StoreError> {
    let (from, total) = (job.order_at(), job.units_total);
    let (mut sum, mut count) = (Span::ZERO, 0);
    for sample in 0..SAMPLES.min(total - from) {
        let at = u64::from(total - from) * u64::from(sample) / u64::from(SAMPLES.min(total - from));
        let index = job.order.index(from + u32::try_from(at).unwrap_or(0), total);
        let nobody = HostId(0);
        if job.begun_ahead > 0 && store.unit(job.id.unit(index))?.is_some() {
            continue;
        }
        let Some(run) = cx.estimates.of(job.id, index, nobody) else { return Ok(None) };
        (sum, count) = (sum.plus(run), count + 1);
    }
    Ok((count > 0).then(|| Span(sum.0 / count)))
}

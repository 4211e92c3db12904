//! Estimates the time until a job or a workflow ends: the work that is left, divided by the job's
//! measured pace, but at least the time that its longest chain of units takes.

use crate::base::id::HostId;
use crate::base::time::Span;
use crate::engine::state::context::Context;
use crate::job::Job;
use crate::schedule::estimate::pace::Totals;
use crate::schedule::forecast::Forecast;
use crate::store::{Store, StoreError};

/// The number of unstarted units, and of ready ones, whose work is estimated.
const SAMPLES: u32 = 64;
/// The number of units from which the unstarted ones are sampled.
const CANDIDATES: u32 = 512;
/// Its fractional part, times 2^32.
const GOLDEN_RATIO: u32 = 0x9e37_79b9;
/// With fewer reports than this, the pace may be wrong by a factor of two.
const REPORTS_MIN: u64 = 5;
/// The units of a stage without reports may take this many times as long as those of the others.
const UNMEASURED_FACTOR: u64 = 4;

/// The likely remaining time, and its bounds.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct TimeLeft {
    min: Span,
    likely: Span,
    max: Span,
}

impl From<TimeLeft> for Forecast {
    fn from(TimeLeft { min, likely, max }: TimeLeft) -> Self {
        let is_uncertain = max.0 / 2 >= min.0 && max.minus(min) >= Span::seconds(10);
        Self { left: Some(likely), range: is_uncertain.then_some((min, max)), waits: None }
    }
}

/// A job's outstanding work, in work counts.
#[derive(Clone, Copy, Debug, Default)]
struct Backlog {
    work: u128,
    /// The work that running replicas have done, but not reported.
    unreported: u128,
    /// The time that the longest replica, or a trajectory's remaining generations, still need.
    critical_path: Span,
    /// The longest time for which a replica has been running.
    running: Span,
}

/// `None` until the job has a report.
pub(super) fn of_job(
    store: &dyn Store,
    job: &Job,
    cx: &Context<'_>,
) -> Result<Option<TimeLeft>, StoreError> {
    let Some(pace) = cx.estimates.pace(job.id) else { return Ok(None) };
    let unstarted = sample_unstarted(store, job, cx)?;
    let ready = store.units_ready(job.id, cx.now, 0, SAMPLES as usize)?;
    let ready: Vec<u32> = ready.iter().map(|unit| unit.id.index).collect();
    let totals = pace.overall(Span::ZERO, cx.now);
    let times = |follows_trend| {
        let model = Model { job, totals, follows_trend, cx };
        let backlog = model.backlog(&unstarted, &ready);
        let overall = pace.overall(backlog.running, cx.now);
        let overall = Totals { work: overall.work + backlog.unreported, ..overall };
        [overall, pace.recent(backlog.running, cx.now)].map(|measured| {
            scale(measured.busy, backlog.work, measured.work).max(backlog.critical_path)
        })
    };
    let [overall, recent] = times(true);
    let flat = times(false);
    let likely =
        Span(overall.0.midpoint(recent.0.clamp(overall.0 / 4, overall.0.saturating_mul(2))));
    let doubt = if totals.reports < REPORTS_MIN { 2 } else { 1 };
    let bounds = [overall, recent, Span(likely.0 / doubt), Span(likely.0.saturating_mul(doubt))];
    let bounds = bounds.into_iter().chain(flat);
    let min = bounds.clone().min().unwrap_or(likely);
    let max = bounds.max().unwrap_or(likely);
    Ok(Some(TimeLeft { min, likely, max }))
}

/// Stages with reports run concurrently, and each one's pace reflects that. The others follow them,
/// and are assumed to have units like theirs.
pub(super) fn of_stages(
    store: &dyn Store,
    stages: &[Job],
    cx: &Context<'_>,
) -> Result<Option<TimeLeft>, StoreError> {
    let paces = stages.iter().filter_map(|stage| cx.estimates.pace(stage.id));
    let totals = paces.map(|pace| pace.overall(Span::ZERO, cx.now));
    let (wall, reports) = totals.fold((Span::ZERO, 0), |(wall, reports), totals| {
        (wall.plus(totals.wall), reports + totals.reports)
    });
    if reports == 0 {
        return Ok(None);
    }
    let mut measured = TimeLeft::default();
    let mut guessed = Span::ZERO;
    for stage in stages.iter().filter(|stage| !stage.is_ended()) {
        match of_job(store, stage, cx)? {
            Some(TimeLeft { min, likely, max }) => {
                measured.min = measured.min.max(min);
                measured.likely = measured.likely.max(likely);
                measured.max = measured.max.max(max);
            }
            None => {
                let rounds = u64::from(stage.replicas_left()).div_ceil(cx.tracker.slots() as u64);
                let rounds = rounds.max(generations_left(stage));
                guessed = guessed.plus(scale(wall, rounds.into(), reports.into()));
            }
        }
    }
    Ok(Some(TimeLeft {
        min: measured.min.plus(Span(guessed.0 / UNMEASURED_FACTOR)),
        likely: measured.likely.plus(guessed),
        max: measured.max.plus(Span(guessed.0.saturating_mul(UNMEASURED_FACTOR))),
    }))
}

/// Converts a job's units to work and time.
struct Model<'a> {
    job: &'a Job,
    totals: Totals,
    follows_trend: bool,
    cx: &'a Context<'a>,
}

impl Model<'_> {
    fn work(&self, index: u32) -> u128 {
        self.cx.estimates.work(self.job.id, index, self.follows_trend).into()
    }

    /// The time by the clock that a host needs for a unit.
    fn duration(&self, index: u32, host: HostId) -> Span {
        let id = self.job.id;
        let estimates = &*self.cx.estimates;
        let cpu = estimates.run_time(id, index, host).unwrap_or_default();
        let cpu = scale(cpu, self.work(index), estimates.work(id, index, false).into());
        scale(cpu, self.totals.wall.0.into(), self.totals.cpu.0.into())
    }

    fn backlog(&self, unstarted: &[u32], ready: &[u32]) -> Backlog {
        let job = self.job;
        let mut backlog = Backlog::default();
        let mut leased = 0;
        for (host, replica, elapsed) in self.cx.tracker.leases_of(job.id, self.cx.now) {
            let index = replica.unit.index;
            let work = self.work(replica.unit.index);
            // A replica that is overdue is assumed to need a quarter of its time again.
            let left = self.duration(index, host).minus(elapsed).max(Span(elapsed.0 / 4));
            let done = work * u128::from(elapsed.0) / u128::from(elapsed.plus(left).0.max(1));
            backlog.work += work - done;
            backlog.unreported += done;
            backlog.critical_path = backlog.critical_path.max(left);
            backlog.running = backlog.running.max(elapsed);
            leased += 1;
        }
        let ready_count = match u32::try_from(ready.len()) {
            Ok(count) if count < SAMPLES => count,
            _ => job.counts.open.saturating_sub(leased).max(SAMPLES),
        };
        let replicas = if job.policy.confidence.is_some() { 1 } else { job.policy.quorum };
        let unstarted_count = u128::from(job.visible_counts().waiting) * u128::from(replicas);
        for (sample, count) in [(unstarted, unstarted_count), (ready, ready_count.into())] {
            let work: u128 = sample.iter().map(|index| self.work(*index)).sum();
            backlog.work += work * count / sample.len().max(1) as u128;
            let longest = sample.iter().map(|index| self.work(*index)).max().unwrap_or(0);
            let on_average_host = scale(self.totals.wall, longest, self.totals.work);
            backlog.critical_path = backlog.critical_path.max(on_average_host);
        }
        let Totals { wall, reports, .. } = self.totals;
        let generations = scale(wall, generations_left(job).into(), reports.into());
        Backlog { critical_path: backlog.critical_path.max(generations), ..backlog }
    }
}

/// Generations run in sequence, however many slots there are.
fn generations_left(job: &Job) -> u64 {
    job.workflow.generation_units.map_or(0, |units| job.visible_counts().waiting / units).into()
}

/// Units that have never been leased, at evenly spaced quantiles of their estimated work.
fn sample_unstarted(
    store: &dyn Store,
    job: &Job,
    cx: &Context<'_>,
) -> Result<Vec<u32>, StoreError> {
    if job.visible_counts().waiting == 0 {
        return Ok(Vec::new());
    }
    let from = if job.workflow.is_dependent { 0 } else { job.order_at() };
    let span = job.units_total - from;
    let count = CANDIDATES.min(span);
    let candidate = |nth: u32| {
        let [start, end] =
            [nth, nth + 1].map(|at| u64::from(span) * u64::from(at) / u64::from(count));
        // A fixed stride would hit only a few values of an axis whose length divides it.
        let jitter = ((end - start) * u64::from(nth.wrapping_mul(GOLDEN_RATIO))) >> u32::BITS;
        job.order.index(from + u32::try_from(start + jitter).unwrap_or(0), job.units_total)
    };
    let mut candidates: Vec<u32> = (0..count).map(candidate).collect();
    candidates.sort_by_cached_key(|index| cx.estimates.work(job.id, *index, false));
    let stride = count.div_ceil(SAMPLES).max(1) as usize;
    let mut sample = Vec::new();
    let may_have_started = job.started_ahead() > 0 || job.workflow.is_dependent;
    for index in candidates.iter().copied().skip(stride / 2).step_by(stride) {
        let unit = if may_have_started { store.unit(job.id.unit(index))? } else { None };
        sample.extend(unit.is_none_or(|unit| unit.current().is_empty()).then_some(index));
    }
    // The longest units start first.
    Ok(if sample.is_empty() { candidates.into_iter().take(1).collect() } else { sample })
}

/// `span * numerator / denominator`, saturating.
fn scale(span: Span, numerator: u128, denominator: u128) -> Span {
    let scaled = u128::from(span.0).saturating_mul(numerator) / denominator.max(1);
    Span(u64::try_from(scaled).unwrap_or(u64::MAX))
}

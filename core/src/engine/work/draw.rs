//! Draws auditors at random, so that a host cannot choose whom it audits by polling often, fetching
//! in bursts or returning leases.
//!
//! Hosts are weighted by their share of the job's results, because the error bound in
//! `trust/TRUST.md` is in terms of shares of the work. If an auditor does not lease its unit in
//! time, another one is drawn.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::base::backoff::{self, below};
use crate::base::id::{HostId, JobId, UnitId};
use crate::base::limits::{DRAW_BATCH, LEASES_PER_HOST_MAX};
use crate::base::time::{Span, Timestamp};
use crate::engine::state::audit_deadlines::AuditDeadlines;
use crate::engine::state::context::Context;
use crate::engine::state::rows::Rows;
use crate::engine::unit::advance::{advance, fail_over_limit};
use crate::engine::work::fallback::Voters;
use crate::engine::work::hold;
use crate::host::Host;
use crate::internal::CheckKind;
use crate::job::requirement::Capabilities;
use crate::job::{Job, JobState};
use crate::store::{Store, StoreError};
use crate::trust::Plan;
use crate::unit::eligibility::Eligibility;
use crate::unit::party::Parties;
use crate::unit::replica::{Failure, Replica};
use crate::unit::{AuditAssignment, WorkUnit, transition};

/// The size of each of the two candidate samples: one weighted by work, and one uniform.
const CANDIDATES: usize = 16;

/// The number of draws for one vote that consider only parties that never had the unit.
const NEW_ONLY_DRAWS: u32 = 3;

/// A host that was not seen for this long no longer counts as an available party.
pub(crate) const RECENTLY_SEEN: Span = Span::hours(7 * 24);

/// The audit draws that are due in one `Expire`.
#[derive(Default)]
pub(crate) struct Draws {
    units: Vec<UnitId>,
    /// Assigned auditors that have not leased their unit, and are not expected to.
    absent: BTreeSet<HostId>,
    /// Units assigned to absent or inactive auditors.
    orphaned: Vec<UnitId>,
    /// Units that no trusted host can finish within a machine-dependent limit.
    over_limit: BTreeSet<UnitId>,
    candidates: BTreeMap<JobId, Candidates>,
    deadlines: AuditDeadlines,
}

/// A random sample of possible auditors for one job.
#[derive(Default)]
pub(crate) struct Candidates {
    /// Hosts sampled from the job's results. A host appears once per sampled result.
    pub(crate) by_work: Vec<HostId>,
    /// Hosts sampled regardless of their work.
    pub(crate) others: Vec<HostId>,
    /// Whether too few hosts are trusted for any result to be accepted alone.
    is_bootstrapping: bool,
}

/// Loads a batch of units whose draw is due, and candidates for each of their jobs. Also loads the
/// units assigned to any of `hosts` that is no longer active.
pub(crate) fn load(
    store: &dyn Store,
    rows: &mut Rows,
    hosts: &[HostId],
    cx: &mut Context<'_>,
) -> Result<Draws, StoreError> {
    let units = store.units_to_draw(cx.now, DRAW_BATCH)?;
    let mut draws = Draws { units, ..Draws::default() };
    let inactive: Vec<_> = hosts.iter().filter(|host| !rows.host(**host).is_active()).collect();
    for host in inactive {
        draws.orphaned.extend(load_assigned(store, rows, *host)?);
    }
    let mut checked = BTreeSet::new();
    for unit in &draws.units {
        rows.load_unit_and_hosts(store, *unit)?;
        if let Entry::Vacant(vacant) = draws.candidates.entry(unit.job) {
            let sample = vacant.insert(candidates(store, rows, unit.job, cx)?);
            draws.deadlines.load(store, sample.by_work.iter().chain(&sample.others))?;
        }
        if let Some(row) = rows.unit(*unit).filter(|it| it.failed_by(Failure::Limit).count() > 0) {
            let job = rows.job(unit.job);
            let mut units = vec![row.clone()];
            Voters { store, job, probation: probation(job) }.retain_over_limit(&mut units, cx)?;
            draws.over_limit.extend(units.iter().map(|unit| unit.id));
        }
        let auditor = rows.unit(*unit).and_then(|unit| unit.audit()?.host);
        if let Some(host) = auditor.filter(|host| checked.insert(*host)) {
            rows.load_host(store, host)?;
            if is_absent(rows.host(host), rows.job(unit.job), cx.now) {
                draws.absent.insert(host);
                draws.orphaned.extend(load_assigned(store, rows, host)?);
            }
        }
    }
    Ok(draws)
}

/// Loads a batch of the units that this host was assigned to audit.
pub(crate) fn load_assigned(
    store: &dyn Store,
    rows: &mut Rows,
    host: HostId,
) -> Result<Vec<UnitId>, StoreError> {
    let units = store.units_to_audit(host, DRAW_BATCH)?;
    let ids = units.iter().map(|unit| unit.id).collect();
    units.into_iter().try_for_each(|unit| rows.add_unit_and_hosts(store, unit))?;
    Ok(ids)
}

/// Whether an auditor that has not leased its unit is unlikely to: it is inactive, holds no leases,
/// or has not been seen recently.
fn is_absent(host: &Host, job: &Job, now: Timestamp) -> bool {
    !host.is_active() || host.leases.is_empty() || !host.was_seen_recently(job.policy.lease_ms, now)
}

impl Candidates {
    fn exclude(&mut self, absent: &BTreeSet<HostId>) {
        self.by_work.retain(|host| !absent.contains(host));
        self.others.retain(|host| !absent.contains(host));
    }

    /// The candidates with an instruction set other than `isa`.
    fn without_isa(&self, rows: &Rows, isa: &str) -> Self {
        let is_other = |host: &&HostId| rows.host(**host).capabilities.isa != isa;
        let filter = |hosts: &[HostId]| hosts.iter().filter(is_other).copied().collect();
        Self { by_work: filter(&self.by_work), others: filter(&self.others), ..*self }
    }
}

/// Samples and loads possible auditors for a job.
pub(crate) fn candidates(
    store: &dyn Store,
    rows: &mut Rows,
    job: JobId,
    cx: &mut Context<'_>,
) -> Result<Candidates, StoreError> {
    let is_bootstrapping = is_bootstrapping(store, rows.job(job), cx)?;
    let mut sample = Candidates { is_bootstrapping, ..Candidates::default() };
    let units_total = rows.job(job).units_total;
    for _ in 0..CANDIDATES {
        let from = u32::try_from(below(units_total.into(), cx.rng)).unwrap_or(0);
        let unit = store.units(job, from, 1)?.pop();
        // Self-assigned and dropped units must not raise a host's odds of being drawn.
        let first_reporter = |unit: WorkUnit| {
            let mut votes = unit.voters().filter(|replica| replica.commitment().is_none());
            votes.find(|replica| replica.class().is_some()).map(|replica| replica.host)
        };
        sample.by_work.extend(unit.and_then(first_reporter));
    }
    let hosts_total = store.last_ids()?.host;
    let after = HostId(below(hosts_total, cx.rng));
    let mut others = store.hosts(Some(after), CANDIDATES)?;
    if others.len() < CANDIDATES {
        others.extend(store.hosts(None, CANDIDATES - others.len())?);
    }
    // Most rows may belong to closed tabs and finished cluster pilot jobs.
    let is_sample = hosts_total > CANDIDATES as u64;
    let row = rows.job(job);
    let has_auditor = others.iter().any(|host| may_audit(host, row, cx));
    if is_sample && (!has_auditor || row.restrictions.group.is_some()) {
        others = connected_sample(store, row, cx)?;
    }
    for host in others {
        sample.others.push(host.id);
        rows.add_host(host);
    }
    sample.by_work.iter().try_for_each(|host| rows.load_host(store, *host))?;
    Ok(sample)
}

/// A uniform sample of the working hosts, within the job's group.
fn connected_sample(
    store: &dyn Store,
    job: &Job,
    cx: &mut Context<'_>,
) -> Result<Vec<Host>, StoreError> {
    let working: Vec<HostId> = cx.tracker.working_for(job).collect();
    let from = usize::try_from(below(working.len() as u64, cx.rng)).unwrap_or(0);
    let sample = working.iter().cycle().skip(from).take(CANDIDATES.min(working.len()));
    sample.filter_map(|host| store.host(*host).transpose()).collect()
}

/// Whether too few parties are trusted for any result to be accepted alone.
pub(crate) fn is_bootstrapping(
    store: &dyn Store,
    job: &Job,
    cx: &Context<'_>,
) -> Result<bool, StoreError> {
    let Some(confidence) = &job.policy.confidence else { return Ok(false) };
    let plan = Plan::new(confidence);
    let parties_min = plan.trusted_parties_min() as usize;
    let seen_since = cx.now.minus(RECENTLY_SEEN);
    let has_enough = |hosts: &mut dyn Iterator<Item = HostId>| -> Result<bool, StoreError> {
        let mut parties = Parties::default();
        for id in hosts {
            let is_trusted = |it: &&Host| {
                it.is_trusted(plan.probation)
                    && it.seen_at >= seen_since
                    && it.may_receive(job).is_ok()
            };
            store.host(id)?.iter().filter(is_trusted).for_each(|host| parties.add(host));
            if parties.count() >= parties_min {
                return Ok(true);
            }
        }
        Ok(false)
    };
    // Try the working hosts first: the store query would scan all departed trusted hosts.
    if cx.tracker.has_many_absent()
        && has_enough(&mut cx.tracker.working_for(job).take(parties_min * CANDIDATES))?
    {
        return Ok(false);
    }
    if store.trusted_party_count(plan.probation, seen_since, parties_min)? < parties_min {
        return Ok(true);
    }
    // Trusted hosts that may not receive the job cannot audit it.
    Ok(!job.restrictions.is_empty() && !has_enough(&mut cx.tracker.roster_for(job))?)
}

/// Performs the loaded draws.
pub(crate) fn draw(rows: &mut Rows, draws: Draws, cx: &mut Context<'_>) {
    let Draws { units, absent, orphaned, over_limit, mut candidates, mut deadlines } = draws;
    // An absent host that was drawn again would only miss another deadline.
    candidates.values_mut().for_each(|sample| sample.exclude(&absent));
    for id in &orphaned {
        redraw_if_absent(rows, *id, cx);
    }
    for id in &units {
        // An earlier item of this batch may have changed the unit.
        let audit = rows.unit(*id).and_then(|unit| unit.audit());
        if audit.is_none_or(|audit| audit.draw_at > cx.now) {
            continue;
        }
        // A settling job grants no leases, so an auditor drawn now would get nothing. Settling is
        // brief, and the draw remains due until it ends.
        if matches!(rows.job(id.job).state, JobState::Settling(_)) {
            continue;
        }
        match candidates.get(&id.job) {
            _ if rows.job(id.job).is_paused() => hold::postpone(rows, *id, cx),
            Some(candidates) if candidates.is_bootstrapping => open_to_vote(rows, *id, cx),
            Some(_) if over_limit.contains(id) => fail_over_limit(rows, *id, cx),
            Some(candidates) => draw_auditor(rows, *id, candidates, &mut deadlines, cx),
            None => {}
        }
    }
}

/// Makes the unit's next draw due now, if its auditor is not expected to lease it.
pub(crate) fn redraw_if_absent(rows: &mut Rows, id: UnitId, cx: &mut Context<'_>) {
    let audit = rows.unit(id).and_then(|unit| unit.audit());
    let auditor = audit.and_then(|audit| rows.get_host(audit.host?));
    // An earlier item of this batch may have changed the unit.
    if auditor.is_none_or(|host| !is_absent(host, rows.job(id.job), cx.now)) {
        return;
    }
    if let Some(audit) = rows.unit_mut(id).audit_mut() {
        audit.draw_at = cx.now;
        cx.effects.expire_at(cx.now);
    }
}

/// Opens the unit to a vote by any hosts, because too few are trusted to draw an auditor.
fn open_to_vote(rows: &mut Rows, id: UnitId, cx: &mut Context<'_>) {
    let unit = rows.unit_mut(id);
    unit.set_check(CheckKind::Vote);
    unit.set_audit(None);
    let last = unit.next_number().saturating_sub(1);
    advance(rows, id.replica(last), cx);
}

/// Draws an auditor for one unit, or schedules another draw if no candidate is eligible.
fn draw_auditor(
    rows: &mut Rows,
    id: UnitId,
    candidates: &Candidates,
    deadlines: &mut AuditDeadlines,
    cx: &mut Context<'_>,
) {
    let tainted = rows.tainted_chains(id);
    let (unit, job) = rows.unit_in_job(id);
    let is_untainted = |replica: &Replica| !tainted.contains(&replica.chain);
    if transition::supported_result(unit, &job.policy, is_untainted).is_some() {
        // The dissenting host was caught in the meantime, so the result is accepted.
        let last = unit.next_number().saturating_sub(1);
        return advance(rows, id.replica(last), cx);
    }
    let Some(previous) = unit.audit() else { return };
    let other_isa = cross_audited(rows, id, cx).map(|it| candidates.without_isa(rows, &it.isa));
    let mut choose = |among: &Candidates, worst| {
        let mut samples = [&among.by_work, &among.others].into_iter();
        samples.find_map(|sample| pick(rows, id, sample, worst, cx))
    };
    let mut auditor = other_isa.and_then(|among| choose(&among, Eligibility::New));
    auditor = auditor.or_else(|| choose(candidates, Eligibility::New));
    if auditor.is_none() && previous.draws >= NEW_ONLY_DRAWS {
        auditor = choose(candidates, Eligibility::LastResort);
    }
    let draws = previous.draws.saturating_add(1);
    let timeout = if let Some(host) = auditor {
        cx.effects.prompt(host);
        deadlines.assign(rows.host(host), rows.job(id.job).policy.lease_ms)
    } else {
        backoff::pause(cx.settings.backoff_base, cx.settings.backoff_max, draws, cx.rng)
    };
    let draw_at = cx.now.plus(timeout);
    cx.effects.expire_at(draw_at);
    rows.unit_mut(id).set_audit(Some(AuditAssignment { host: auditor, draw_at, draws }));
}

/// Randomly decides whether the auditor should have a different instruction set, and if so returns
/// the audited host's capabilities. This is decided at each draw, so after the report, and only for
/// audits: a host that decides a dispute is drawn by work alone.
fn cross_audited(rows: &Rows, id: UnitId, cx: &mut Context<'_>) -> Option<Arc<Capabilities>> {
    let unit = rows.unit(id)?;
    let mut results = unit.voters().filter(|replica| replica.class().is_some());
    let audited = results.next()?;
    let is_audit = unit.check().is_by_chance() && results.next().is_none();
    let is_cross_audit = is_audit && below(Plan::CROSSED_PER.into(), cx.rng) == 0;
    is_cross_audit.then(|| Arc::clone(&rows.host(audited.host).capabilities))
}

/// Picks a random host from `sample` whose eligibility is `worst` or better. The auditor that has
/// just missed its deadline is excluded.
fn pick(
    rows: &Rows,
    id: UnitId,
    sample: &[HostId],
    worst: Eligibility,
    cx: &mut Context<'_>,
) -> Option<HostId> {
    let unit = rows.unit(id)?;
    let job = rows.job(id.job);
    let previous = unit.audit().and_then(|audit| audit.host);
    let hosts = sample.iter().map(|host| rows.host(*host));
    let hosts = hosts.filter(|host| {
        unit.eligibility(host) <= worst && may_audit(host, job, cx) && previous != Some(host.id)
    });
    let eligible: Vec<HostId> = hosts.map(|host| host.id).collect();
    let at = below(eligible.len() as u64, cx.rng);
    eligible.get(usize::try_from(at).unwrap_or(0)).copied()
}

/// The number of confirmed results that a host needs to be trusted in the job.
pub(crate) fn probation(job: &Job) -> u32 {
    job.policy.confidence.as_ref().map_or(0, |confidence| Plan::new(confidence).probation)
}

/// Whether the host may audit results of the job.
pub(crate) fn may_audit(host: &Host, job: &Job, cx: &Context<'_>) -> bool {
    host.is_active()
        && host.is_trusted(probation(job))
        && host.paused_until(job.id, cx.now).is_none()
        && cx.tracker.is_expected(host, job.policy.lease_ms, cx.now)
        && host.leases.len() < LEASES_PER_HOST_MAX
        && host.fits(job).is_ok()
}

#[cfg(test)]
mod tests {
    use rand_chacha::ChaCha8Rng;
    use rand_core::SeedableRng;

    use super::*;
    use crate::api::settings::Settings;
    use crate::base::digest::Digest;
    use crate::engine::state::effects::Effects;
    use crate::internal::TrustRecord;
    use crate::schedule::Schedule;
    use crate::schedule::estimate::Estimates;
    use crate::schedule::host_tracker::HostTracker;
    use crate::schedule::locality::Locality;
    use crate::store::conformance::rows as samples;
    use crate::unit::replica::{ReplicaState, Usage, Verdict};

    /// Creates a job with one unit to audit, reported by host 1. Hosts 2 and up have the
    /// instruction sets in `isas`.
    fn rows(test: CheckKind, isas: &[&str]) -> (Rows, UnitId) {
        let mut rows = Rows::default();
        let job = Job { state: JobState::Open, ..samples::job_with_confidence(1) };
        let id = job.id.unit(0);
        let state = ReplicaState::Success {
            outputs: Vec::new(),
            answer: Digest::of(b"42"),
            usage: Usage::default(),
            verdict: Verdict::Inconclusive,
        };
        let replica = Replica { host: HostId(1), state, ..samples::replica(0) };
        rows.add_unit(WorkUnit { test, replicas: vec![replica], ..WorkUnit::new(id) });
        for (number, isa) in (1..).zip(["x86_64"].iter().chain(isas)) {
            let host = samples::host(number, &[]);
            let capabilities = Capabilities {
                isa: (*isa).to_owned(),
                memory_bytes: u64::MAX,
                profiles: [job.requirement.profile].into(),
                ..Arc::unwrap_or_clone(host.capabilities)
            };
            let trust = TrustRecord { compared: 1_000, ..TrustRecord::default() };
            rows.add_host(Host { standing: trust, capabilities: capabilities.into(), ..host });
        }
        rows.add_job(job);
        (rows, id)
    }

    /// Counts how often each of hosts 2 to 5 is chosen in `draws` draws.
    fn count_draws(test: CheckKind, isas: [&str; 4], draws: u32) -> [u32; 4] {
        let (mut rows, id) = rows(test, &isas);
        let by_work = (2..6).map(HostId).collect();
        let candidates = Candidates { by_work, others: Vec::new(), is_bootstrapping: false };

        let mut cx = Context {
            frontiers: &mut BTreeMap::new(),
            changes: Vec::new(),
            now: samples::host(1, &[]).seen_at,
            settings: &Settings::default(),
            rng: &mut ChaCha8Rng::seed_from_u64(7),
            schedule: &mut Schedule::default(),
            estimates: &mut Estimates::default(),
            tracker: &mut HostTracker::default(),
            locality: &mut Locality::default(),
            repairs: &mut BTreeSet::new(),
            is_paused: &mut false,
            announced_until: &mut Timestamp(0),
            effects: Effects::default(),
        };
        let mut counts = [0; 4];
        for _ in 0..draws {
            rows.unit_mut(id).set_audit(Some(AuditAssignment {
                host: None,
                draw_at: cx.now,
                draws: 0,
            }));
            draw_auditor(&mut rows, id, &candidates, &mut AuditDeadlines::default(), &mut cx);
            let host = rows.unit(id).and_then(|unit| unit.audit()).and_then(|audit| audit.host);
            let Some(HostId(host)) = host else { panic!("no auditor was drawn") };
            counts[usize::try_from(host - 2).unwrap()] += 1;
        }
        counts
    }

    /// One of four hosts has a different instruction set. It gets its quarter of the audits plus
    /// the cross-architecture fraction of the rest, and no more, whatever it claims to be.
    #[test]
    fn fraction_of_audits_goes_to_another_instruction_set() {
        const DRAWS: u32 = 64_000;
        let counts =
            count_draws(CheckKind::Audit, ["x86_64", "x86_64", "aarch64", "x86_64"], DRAWS);
        let expected = DRAWS / 4 + DRAWS * 3 / 4 / Plan::CROSSED_PER;
        assert!(counts[2].abs_diff(expected) < 400, "{counts:?}, expected {expected}");
        let even = count_draws(CheckKind::Audit, ["x86_64"; 4], DRAWS);
        assert!(even.iter().all(|count| count.abs_diff(DRAWS / 4) < 400), "{even:?}");
    }

    /// A host that can trigger a check or a dispute must not be able to narrow the set of checkers.
    #[test]
    fn only_audits_prefer_another_instruction_set() {
        let isas = ["x86_64", "x86_64", "aarch64", "x86_64"];
        let counts = count_draws(CheckKind::RECHECK, isas, 64_000);
        assert!(counts[2].abs_diff(16_000) < 400, "{counts:?}");
    }
}

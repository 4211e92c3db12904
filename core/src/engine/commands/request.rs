//! Handles a host's request for work, and grants it replicas of different units.
//!
//! `work/fair_share.rs` orders the jobs, and `work/search.rs` chooses the units from each.

use crate::api::command::Request;
use crate::api::refusal::Refusal;
use crate::api::reply::{Idle, LeaseGrant, Leased, Reply};
use crate::base::id::{HostId, JobId, UnitId};
use crate::base::limits::LEASES_PER_HOST_MAX;
use crate::base::time::{Span, Timestamp};
use crate::engine::state::context::{Context, Decision};
use crate::engine::state::rows::Rows;
use crate::engine::state::{check, grant};
use crate::engine::trust::question;
use crate::engine::unit::advance::{advance, fail_over_limit};
use crate::engine::unit::optimised;
use crate::engine::work::fair_share::{self, FairShareQueue};
use crate::engine::work::lease_budget::LeaseBudget;
use crate::engine::work::role::Role;
use crate::engine::work::search::{Choice, Requester, Search};
use crate::engine::work::{balance, fresh, hold, released};
use crate::host::Host;
use crate::host::lease::Lease;
use crate::internal::CheckKind;
use crate::schedule::host_tracker::PREFETCH;
use crate::store::{Store, StoreError, Write};
use crate::unit::replica::{Replica, ReplicaState};
use crate::unit::resume::resume;

/// An idle host's `seen_at` is written only this often, to avoid a write for every request.
const SEEN_AT_INTERVAL: Span = Span::minutes(1);

pub(crate) struct Loaded {
    rows: Rows,
    /// Units whose disputes have a question assigned to the host.
    questions: Vec<UnitId>,
    /// The units to lease, best first.
    choices: Vec<Choice>,
    /// The reason to report if no lease is granted.
    idle: Idle,
    /// The host's unused budget, or `None` if no search ran.
    budget: Option<LeaseBudget>,
    /// Audits of paused jobs that are assigned to the host.
    paused: Vec<UnitId>,
}

/// The host that receives a lease, and the terms on which it computes the replica.
#[derive(Clone, Copy)]
pub(crate) struct Lessee {
    pub(crate) host: HostId,
    pub(crate) role: Role,
    /// Whether the host may resume another party's checkpoint, and so share its vote.
    pub(crate) may_share: bool,
}

pub(crate) fn load(
    store: &dyn Store,
    request: &Request,
    cx: &mut Context<'_>,
) -> Result<Loaded, StoreError> {
    let mut rows = Rows::default();
    rows.try_load_host(store, request.host)?;
    let empty = |rows, idle| {
        let questions = Vec::new();
        let choices = Vec::new();
        Loaded { rows, questions, choices, idle, budget: None, paused: Vec::new() }
    };
    if validate(&rows, *request, cx.now).is_err() {
        return Ok(empty(rows, Idle::NoJobs));
    }
    if *cx.is_paused {
        return Ok(empty(rows, Idle::Paused));
    }
    // Eligibility uses the address block of this request, not the one from enrolment.
    let host = Host { block: request.block, ..rows.host(request.host).clone() };
    let held = host.leases.len();
    let count = usize::from(request.count).min(LEASES_PER_HOST_MAX.saturating_sub(held));
    if count == 0 {
        return Ok(empty(rows, Idle::LeasesFull { held }));
    }
    // Dispute questions come first, because other hosts are waiting and their deadlines are short.
    let questions = store.disputes_asking(host.id, count)?;
    questions.iter().try_for_each(|unit| rows.load_unit_and_hosts(store, *unit))?;
    cx.tracker.set_availability(host.id, request.availability());
    let budget = LeaseBudget::new(&host, count - questions.len(), cx);
    let FairShareQueue { mut jobs, quotas, has_over_quota } = fair_share::load(store, cx)?;
    let requester = Requester { host, availability: request.availability(), budget };
    let mut search = Search::new(store, rows, requester, quotas, jobs.len())?;
    search.choose_repairs(cx)?;
    // Jobs with an assigned audit come first: the host may have requested a lease just for that.
    jobs.sort_by_key(|job| !search.has_audit_in(job.id));
    for job in jobs {
        if search.budget.is_exhausted() && !search.has_audit_in(job.id) {
            break;
        }
        search.choose_from(job, cx)?;
    }
    search.choose_too_long(cx)?;
    let paused = match search.has_paused {
        true => hold::load_assigned(store, &mut search.rows, request.host)?,
        false => Vec::new(),
    };
    let idle = search.idle_reason();
    let idle = if has_over_quota && idle == Idle::NoJobs { Idle::StorageFull } else { idle };
    let budget = Some(search.budget);
    Ok(Loaded { rows: search.rows, questions, choices: search.choices, idle, budget, paused })
}

pub(crate) fn decide(loaded: Loaded, request: Request, cx: &mut Context<'_>) -> Decision {
    let Loaded { mut rows, questions, choices, idle, budget, paused } = loaded;
    if let Err(refusal) = validate(&rows, request, cx.now) {
        return Decision::refuse(refusal);
    }
    if rows.host(request.host).block != request.block {
        rows.host_mut(request.host).block = request.block;
    }
    for unit in paused {
        hold::postpone(&mut rows, unit, cx);
        // Audits of other jobs may be queued behind this one.
        cx.effects.prompt(request.host);
    }
    let mut leased = Leased::default();
    for unit in questions {
        if rows.host(request.host).may_receive(rows.job(unit.job)).is_err() {
            question::cancel_pending(&mut rows, unit, |it, _| it.host == request.host, cx);
            continue;
        }
        let grant = question::lease(&mut rows, unit, request.host, cx);
        add_grants(&mut leased, unit.job, &rows, grant);
    }
    for choice in choices {
        let (job, units, role, may_share) = match choice {
            Choice::Started { unit, role, may_share } => (unit.job, vec![unit], role, may_share),
            Choice::Fresh(job, fresh, role) => {
                (job, fresh::start(&mut rows, job, &fresh), role, false)
            }
            Choice::OverLimit(unit) => {
                fail_over_limit(&mut rows, unit, cx);
                continue;
            }
        };
        let lessee = Lessee { host: request.host, role, may_share };
        fair_share::charge_leases(rows.job(job), &units, request.host, cx);
        record_files(&rows, &units, lessee, cx);
        let grants: Vec<_> = units.iter().map(|unit| lease(&mut rows, *unit, lessee, cx)).collect();
        add_grants(&mut leased, job, &rows, grants);
    }
    if let Some(budget) = budget {
        leased.set_is_queue_full(track_demand(rows.host(request.host), budget, idle, cx));
        leased.is_busy = budget.refill_threshold().is_some();
    }
    let idle = if leased.is_queue_full() { Idle::QUEUE_FULL } else { idle };
    leased.idle = leased.leases.is_empty().then_some(idle);
    let is_stale = cx.now.since(rows.host(request.host).seen_at) >= SEEN_AT_INTERVAL;
    if is_stale || leased.idle.is_none() {
        rows.host_mut(request.host).seen_at = cx.now;
    }
    let recipients = recipients(&rows, &leased, request.host, cx.now);
    let writes = rows.into_writes().into_iter().chain(recipients).collect();
    Decision { reply: Reply::Leased(leased), writes }
}

/// Records which units of confidential jobs the host gets.
fn recipients(rows: &Rows, leased: &Leased, host: HostId, at: Timestamp) -> Vec<Write> {
    let units = leased.leases.iter().map(|grant| grant.replica.unit);
    let confidential = units.filter(|unit| rows.job(unit.job).restrictions.is_confidential);
    confidential.map(|unit| Write::AddRecipient { unit, host, at }).collect()
}

/// Records the host's idle slots and refill threshold. Returns whether its queue is full.
fn track_demand(host: &Host, budget: LeaseBudget, idle: Idle, cx: &mut Context<'_>) -> bool {
    // Rebalancing cannot help a host that is itself the reason why it got no work.
    let is_excluded =
        matches!(idle, Idle::TooLong | Idle::NothingFits(_) | Idle::OnProbation | Idle::Backoff);
    let idle_slots = if is_excluded { 0 } else { budget.idle_slots() };
    if cx.tracker.set_idle_slots(host, idle_slots, cx.now) {
        balance::schedule_scan(cx);
    }
    let when_a_lease_ends = budget.is_fragmented().then_some(Span::ZERO);
    let Some(threshold) = budget.refill_threshold().or(when_a_lease_ends) else { return false };
    cx.tracker.set_refill_threshold(host.id, threshold);
    threshold > Span::ZERO
}

/// Records the input files that the host will download for these units.
fn record_files(rows: &Rows, units: &[UnitId], lessee: Lessee, cx: &mut Context<'_>) {
    for unit in units {
        if let Some(axis) = fresh::axis(rows.job(unit.job), lessee.role) {
            cx.locality.record_file(lessee.host, unit.job, axis.file_of(unit.index));
        }
    }
}

/// Adds leases of one job to the reply, along with the job's manifest digest.
pub(crate) fn add_grants(
    leased: &mut Leased,
    job: JobId,
    rows: &Rows,
    grants: impl IntoIterator<Item = LeaseGrant>,
) {
    leased.leases.extend(grants);
    let manifest = (job, rows.job(job).manifest);
    if !leased.manifests.contains(&manifest) {
        leased.manifests.push(manifest);
    }
}

fn validate(rows: &Rows, request: Request, now: Timestamp) -> Result<(), Refusal> {
    let host = rows.get_host(request.host).ok_or(Refusal::UnknownHost(request.host))?;
    check::active(host, now)?;
    check::batch("count", request.count.into())
}

/// Creates and leases a replica of the unit. It resumes from a checkpoint if there is a usable one.
pub(crate) fn lease(
    rows: &mut Rows,
    id: UnitId,
    lessee: Lessee,
    cx: &mut Context<'_>,
) -> LeaseGrant {
    let Lessee { host, role, may_share } = lessee;
    released::start(rows, id);
    let tainted = rows.tainted_chains(id);
    let has_confidence = rows.job(id.job).policy.confidence.is_some();
    let new = new_replica(rows.unit_mut(id).number_for(host), rows.host(host), cx);
    let mut replica = Replica { is_voice: role.has_vote(), ..new };
    let allows = |unit| optimised::is_allowed(unit, &replica, rows.host(host), cx);
    let allows_tier = rows.unit(id).is_some_and(allows);
    let unit = rows.unit_mut(id);
    let party = replica.party();
    if role == Role::Repairer {
        // Like a late result, a repair earns no trust: its host may already know the result.
        replica.remove_vote();
        cx.repairs.remove(&id);
    } else {
        unit.withdraw_votes(party);
    }
    // With a confidence, one result suffices, so a forged checkpoint would shift the blame to the
    // host that resumes it.
    resume(unit, &mut replica, &tainted, |old| {
        let is_same_party = || unit.chain(old).all(|it| it.party().is_same_party(party));
        role != Role::Repairer && !has_confidence && (may_share || is_same_party())
    });
    if role == Role::Founder && unit.check() == CheckKind::None {
        unit.set_check(CheckKind::Vote);
    }
    if replica.has_vote() {
        unit.set_audit(None);
    }
    let replica_id = id.replica(replica.number);
    let resume_from = replica.resumed_from.as_deref().copied();
    let raised = unit.raised_limits();
    let inputs = unit.inputs();
    unit.add(replica);

    let job = rows.job_mut(id.job);
    job.tally.leased = job.tally.leased.saturating_add(1);
    job.tally.compared = job.tally.compared.saturating_add(u32::from(role == Role::Newcomer));
    let lease = Lease::new(replica_id, &job.policy, cx.now);
    cx.effects.expire_at(lease.deadline_at);
    rows.host_mut(host).hold(lease);
    if role.has_vote() {
        advance(rows, replica_id, cx);
    }
    let expected_cpu = cx.estimates.run_time(id.job, id.index, host);
    let cores = rows.job(id.job).requirement.kind.cores();
    let size = (expected_cpu.unwrap_or(PREFETCH), cores);
    cx.tracker.add_wide_lease(rows.host(host), replica_id, size, cx.now);
    let expected_cpu = expected_cpu.map(|run| Span(run.0.saturating_mul(cores.into())));
    LeaseGrant { resume_from, inputs, expected_cpu, allows_tier, ..grant::new(lease, raised) }
}

/// Creates a replica that starts from scratch.
fn new_replica(number: u16, host: &Host, cx: &Context<'_>) -> Replica {
    Replica {
        number,
        host: host.id,
        volunteer: host.owner(),
        block: host.block,
        life: host.epoch(),
        is_voice: true,
        is_overtaken: false,
        chain: number,
        lineage: Vec::new(),
        leased_at: cx.now,
        reported_at: None,
        logs: None,
        usage_at_limit: None,
        resumed_from: None,
        checkpoint: None,
        sealed: None,
        is_paid: false,
        signed: None,
        failure: None,
        state: ReplicaState::Leased,
    }
}

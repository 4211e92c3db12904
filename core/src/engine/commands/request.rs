//! A host asks for work, and gets replicas of different units.
//!
//! Whose jobs are served first, `fair_share.rs` says, and what a host gets of each, `search.rs`.

use crate::api::command::Request;
use crate::api::refusal::Refusal;
use crate::api::reply::{Idle, LeaseGrant, Leased, Reply};
use crate::base::id::{HostId, JobId, UnitId};
use crate::base::limits::LEASES_PER_HOST_MAX;
use crate::base::time::{Span, Timestamp};
use crate::engine::ground::check;
use crate::engine::ground::context::{Context, Decision};
use crate::engine::ground::rows::Rows;
use crate::engine::trust::question;
use crate::engine::unit::advance::{advance, fail_over_limit};
use crate::engine::work::fair_share::{self, FairShareQueue};
use crate::engine::work::lease_budget::LeaseBudget;
use crate::engine::work::role::Role;
use crate::engine::work::search::{Choice, Search};
use crate::engine::work::{balance, fresh, hold, released};
use crate::host::Host;
use crate::host::lease::Lease;
use crate::schedule::host_tracker::STOCK;
use crate::store::{Store, StoreError};
use crate::trust::job_stats::Test;
use crate::unit::replica::{Replica, ReplicaState};
use crate::unit::resume::resume;

/// How stale `seen_at` may become: an idle host that asks often is not worth a write each time.
const SEEN_MS: Span = Span::minutes(1);

pub(in crate::engine) struct Loaded {
    rows: Rows,
    /// Units about which the host is called for a question.
    questions: Vec<UnitId>,
    /// What may be leased, best first.
    choices: Vec<Choice>,
    /// Why there is nothing, if there is nothing.
    idle: Idle,
    /// What the host might still have had.
    room: Option<LeaseBudget>,
    /// Audits of paused jobs that are assigned to the host.
    paused: Vec<UnitId>,
}

pub(in crate::engine) fn load(
    store: &dyn Store,
    request: &Request,
    cx: &mut Context<'_>,
) -> Result<Loaded, StoreError> {
    let mut rows = Rows::default();
    rows.find_host(store, request.host)?;
    let nothing = |rows, idle| {
        let (questions, choices) = (Vec::new(), Vec::new());
        Loaded { rows, questions, choices, idle, room: None, paused: Vec::new() }
    };
    if may_ask(&rows, *request, cx.now).is_err() {
        return Ok(nothing(rows, Idle::NoJobs));
    }
    if *cx.is_paused {
        return Ok(nothing(rows, Idle::Paused));
    }
    // Where it asks from counts, not where it said hello.
    let host = Host { block: request.block, ..rows.host(request.host).clone() };
    let held = host.leases.len();
    let wanted = usize::from(request.count).min(LEASES_PER_HOST_MAX.saturating_sub(held));
    if wanted == 0 {
        return Ok(nothing(rows, Idle::LeasesFull { held }));
    }
    // Others wait for what it was called for, and will not wait long.
    let questions = store.disputes_calling(host.id, wanted)?;
    questions.iter().try_for_each(|unit| rows.find_unit_and_hosts(store, *unit))?;
    cx.crowd.set_outlook(host.id, request.outlook);
    let room = LeaseBudget::new(&host, wanted - questions.len(), cx);
    let FairShareQueue { mut jobs, spare, is_held_back } = fair_share::form(store, cx)?;
    let mut search = Search::new(store, rows, (host, request.outlook), (room, spare), jobs.len())?;
    search.choose_repairs(cx)?;
    // Whoever was drawn may have been called for this one lease.
    jobs.sort_by_key(|job| !search.has_turn_in(job.id));
    for job in jobs {
        if search.room.is_used_up() && !search.has_turn_in(job.id) {
            break;
        }
        search.choose_from(job, cx)?;
    }
    search.ignore_outlook_if_needed(cx)?;
    let paused = match search.has_paused {
        true => hold::assigned(store, &mut search.rows, request.host)?,
        false => Vec::new(),
    };

    let (idle, room) = (fair_share::idle(search.idle(), is_held_back), Some(search.room));
    Ok(Loaded { rows: search.rows, questions, choices: search.choices, idle, room, paused })
}

pub(in crate::engine) fn decide(
    loaded: Loaded,
    request: Request,
    cx: &mut Context<'_>,
) -> Decision {
    let Loaded { mut rows, questions, choices, idle, room, paused } = loaded;
    if let Err(refusal) = may_ask(&rows, request, cx.now) {
        return Decision::refuse(refusal);
    }
    if rows.host(request.host).block != request.block {
        rows.host_mut(request.host).block = request.block;
    }
    for unit in paused {
        hold::postpone(&mut rows, unit, cx);
        // Audits of other jobs may be queued behind this one.
        cx.effects.turn(request.host);
    }
    let mut leased = Leased::default();
    for unit in questions {
        let grant = question::lease(&mut rows, unit, request.host, cx);
        name(&mut leased, unit.job, &rows, grant);
    }
    for choice in choices {
        let (job, units, role, may_share) = match choice {
            Choice::Started { unit, role, may_share } => (unit.job, vec![unit], role, may_share),
            Choice::Fresh(job, fresh, role) => {
                (job, fresh::begin(&mut rows, job, &fresh), role, false)
            }
            Choice::OverLimit(unit) => {
                fail_over_limit(&mut rows, unit, cx);
                continue;
            }
        };
        fair_share::begin(rows.job(job), &units, request.host, cx);
        note_files(&rows, &units, (request.host, role), cx);
        let grants =
            units.into_iter().map(|unit| lease(&mut rows, unit, request, (role, may_share), cx));
        let grants: Vec<LeaseGrant> = grants.collect();
        name(&mut leased, job, &rows, grants);
    }
    let is_left_out =
        matches!(idle, Idle::TooLong | Idle::NothingFits(_) | Idle::OnProbation | Idle::Backoff);
    leased.is_served = room.is_some_and(|room| serve(&rows, request.host, (room, is_left_out), cx));
    leased.is_busy = room.is_some_and(|room| room.served_until().is_some());
    let idle = if leased.is_served { Idle::Served } else { idle };
    leased.idle = leased.leases.is_empty().then_some(idle);
    let is_stale = cx.now.since(rows.host(request.host).seen_at) >= SEEN_MS;
    if is_stale || leased.idle.is_none() {
        rows.host_mut(request.host).seen_at = cx.now;
    }
    Decision { reply: Reply::Leased(leased), writes: rows.into_writes() }
}

/// Notes what the host still lacks; whether it has all that it is to have for now.
fn serve(
    rows: &Rows,
    host: HostId,
    (room, is_left_out): (LeaseBudget, bool),
    cx: &mut Context<'_>,
) -> bool {
    // What others hold is not for a host that gets nothing for a reason of its own.
    let idle = if is_left_out { 0 } else { room.idle() };
    if cx.crowd.lacks(rows.host(host), idle, cx.now) {
        balance::look_soon(cx);
    }
    let Some(until) = room.served_until() else { return false };
    cx.crowd.serve(host, until);
    until > Span::ZERO
}

/// Remembers which files the host gets with these units of a job.
fn note_files(rows: &Rows, units: &[UnitId], (host, role): (HostId, Role), cx: &mut Context<'_>) {
    for unit in units {
        if let Some(axis) = fresh::axis(rows.job(unit.job), role) {
            cx.locality.note(host, unit.job, axis.file_of(unit.index));
        }
    }
}

/// Adds leases of a job to what is answered, with its manifest.
pub(in crate::engine) fn name(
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

fn may_ask(rows: &Rows, request: Request, now: Timestamp) -> Result<(), Refusal> {
    let host = rows.find(request.host).ok_or(Refusal::UnknownHost(request.host))?;
    check::active(host, now)?;
    check::batch("count", request.count.into())
}

/// Leases a replica of the unit, going on from a checkpoint if somebody left one; from another
/// party's only if the two `may_share` a vote.
pub(in crate::engine) fn lease(
    rows: &mut Rows,
    id: UnitId,
    request: Request,
    (role, may_share): (Role, bool),
    cx: &mut Context<'_>,
) -> LeaseGrant {
    released::begin(rows, id);
    let spoilt = rows.spoilt_chains(id);
    let has_confidence = rows.job(id.job).policy.confidence.is_some();
    let begun = begun(rows.unit_mut(id).number_for(request.host), rows.host(request.host), cx);
    let mut replica = Replica { is_voice: role.is_voice(), ..begun };
    let unit = rows.unit_mut(id);
    let party = replica.party();
    if role == Role::Repairer {
        // Like a late answer, it earns no standing: its host may know the result.
        replica.comes_late();
        cx.repairs.remove(&id);
    } else {
        unit.withdraw_votes(party);
    }
    // Where a single host is believed, a liar's checkpoint would let others answer for the lie.
    resume(unit, &mut replica, &spoilt, |old| {
        let is_own = || unit.chain(old).all(|it| it.party().is_one_with(party));
        role != Role::Repairer && !has_confidence && (may_share || is_own())
    });
    if role == Role::Founder && unit.test == Test::None {
        unit.test = Test::Vote;
    }
    if replica.is_voice {
        unit.turn = None;
    }
    let grant = id.replica(replica.number);
    let resume_from = replica.resumed_from.as_deref().copied();
    let (raised, inputs) = (unit.raised_limits(), unit.inputs());
    unit.add(replica);

    let job = rows.job_mut(id.job);
    job.tally.leased = job.tally.leased.saturating_add(1);
    job.tally.compared = job.tally.compared.saturating_add(u32::from(role == Role::Newcomer));
    let lease = Lease::new(grant, &job.policy, cx.now);
    cx.effects.due(lease.deadline_at);
    rows.host_mut(request.host).hold(lease);
    if role.is_voice() {
        advance(rows, grant, cx);
    }
    let run = cx.estimates.of(id.job, id.index, request.host).unwrap_or(STOCK);
    cx.crowd.leased(rows.host(request.host), grant, run, cx.now);
    let Lease { deadline_at, hard_deadline_at, .. } = lease;
    LeaseGrant {
        replica: grant,
        deadline_at,
        hard_deadline_at,
        resume_from,
        replay: None,
        raised,
        inputs,
    }
}

/// A replica that starts from nothing.
fn begun(number: u16, host: &Host, cx: &Context<'_>) -> Replica {
    Replica {
        number,
        host: host.id,
        volunteer: host.volunteer,
        block: host.block,
        life: host.standing.life,
        is_voice: true,
        is_overtaken: false,
        chain: number,
        lineage: Vec::new(),
        leased_at: cx.now,
        resumed_from: None,
        checkpoint: None,
        sealed: None,
        is_paid: false,
        signed: None,
        failure: None,
        state: ReplicaState::Leased,
    }
}

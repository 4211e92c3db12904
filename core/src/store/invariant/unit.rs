//! Invariants of one unit, and of its changes over time. A host is *caught* once a wrong result has
//! ended its epoch. A *chain* is a sequence of replicas that resume from each other's checkpoints,
//! and has one vote.

use std::collections::{BTreeMap, BTreeSet};

use super::violation::{Violation, ensure};
use crate::base::id::{HostId, VolunteerId};
use crate::base::limits::REPLICAS_MAX;
use crate::credit::{self, MicroCredits};
use crate::host::Host;
use crate::internal::CheckKind;
use crate::job::{Job, JobState};
use crate::unit::dispute::Dispute;
use crate::unit::replica::{Replica, ReplicaState, Verdict};
use crate::unit::validate::{Agreement, Rule, agreement};
use crate::unit::{FailReason, UnitState, WorkUnit};

pub(super) fn check(
    unit: &WorkUnit,
    job: &Job,
    hosts: &BTreeMap<HostId, Host>,
    dispute: Option<&Dispute>,
) -> Result<(), Violation> {
    let id = unit.id;
    ensure!(id.index < job.units_total, "unit {id} is outside its job")?;
    // Discarding a reused result also removes its replicas.
    let was_started = !unit.replicas.is_empty() || unit.reopened > 0 || job.workflow.is_dependent;
    ensure!(was_started, "unit {id} has a row and no replica")?;
    check_tries(unit, job)?;
    let numbered = unit.replicas.iter().zip(0_u16..).all(|(r, number)| r.number == number);
    ensure!(numbered, "unit {id}: replicas are misnumbered")?;
    check_volunteers(unit)?;
    check_chains(unit)?;
    check_state(unit, job, hosts)?;
    let is_disputed = dispute.is_some_and(|dispute| dispute.under_way.is_some());
    check_ready(unit, job, hosts, is_disputed)
}

/// The number of leased voting replicas is within the policy's limit. Late results may add votes.
fn check_tries(unit: &WorkUnit, job: &Job) -> Result<(), Violation> {
    let tries_per_round = job.policy.confidence.map_or(job.policy.replicas_max, |_| REPLICAS_MAX);
    let tries_max = usize::from(tries_per_round) * (usize::from(unit.reopened) + 1);
    ensure!(unit.leased().count() <= tries_max, "unit {}: too many replicas", unit.id)
}

/// No volunteer and no address block has contributed to two chains that have a vote or may get one.
fn check_volunteers(unit: &WorkUnit) -> Result<(), Violation> {
    let live: BTreeSet<u16> = unit.voters().filter(|it| !it.is_lost()).map(|it| it.chain).collect();
    let mut volunteers = BTreeMap::<VolunteerId, u16>::new();
    let mut blocks = BTreeMap::new();
    for replica in unit.attempts().filter(|replica| live.contains(&replica.chain)) {
        if let Some(block) = replica.block {
            let chain = *blocks.entry(block).or_insert(replica.chain);
            ensure!(chain == replica.chain, "unit {}: a block in two chains", unit.id)?;
        }
        for member in replica.lineage.iter().chain([&replica.volunteer]) {
            let chain = *volunteers.entry(*member).or_insert(replica.chain);
            ensure!(chain == replica.chain, "unit {}: volunteer {member} in two chains", unit.id)?;
        }
    }
    Ok(())
}

/// A chain never forks: only its last replica is leased or has a result.
fn check_chains(unit: &WorkUnit) -> Result<(), Violation> {
    for replica in &unit.replicas {
        let id = unit.replica_id(replica.number);
        let is_last = unit.continuation(replica.number).is_none();
        let is_lost = replica.is_lost();
        ensure!(is_last || is_lost, "replica {id} was continued and is not lost")?;
        let is_first = replica.chain == replica.number;
        // A reused unit that is recomputed keeps its copied replicas, which have no checkpoints.
        let is_resumed = replica.resumed_from.is_some() || replica.number < unit.first;
        let is_continuation = is_resumed && !replica.lineage.is_empty();
        ensure!(is_first != is_continuation, "replica {id}: chain and lineage disagree")?;
    }
    Ok(())
}

/// The state matches the replicas. In particular, a canonical result has a quorum.
fn check_state(
    unit: &WorkUnit,
    job: &Job,
    hosts: &BTreeMap<HostId, Host>,
) -> Result<(), Violation> {
    let id = unit.id;
    let valid: Vec<&Replica> =
        unit.voters().filter(|r| r.verdict() == Some(Verdict::Valid)).collect();
    let chains: BTreeSet<u16> = valid.iter().map(|replica| replica.chain).collect();
    let classes: BTreeSet<_> = valid.iter().filter_map(|replica| replica.class()).collect();
    ensure!(classes.len() <= 1, "unit {id}: valid replicas differ")?;
    let has_enough = chains.len() >= Rule::of(&job.policy).votes_min(unit);
    ensure!(valid.is_empty() || has_enough, "unit {id}: valid with too few votes")?;
    check_lead(unit, job, chains.len())?;
    check_self_assigned(unit, &valid)?;

    let is_paid = |replica: &&Replica| replica.is_paid || !is_current_epoch(replica, hosts);
    ensure!(valid.iter().all(is_paid), "unit {id}: a valid replica is not paid")?;
    let is_open = unit.state == UnitState::Open;
    let is_leased = unit.leased().next().is_some();
    ensure!(is_open || !is_leased, "unit {id} has ended and is leased")?;
    match &unit.state {
        UnitState::Blocked
        | UnitState::Released
        | UnitState::Open
        | UnitState::Cancelled
        | UnitState::Skipped { .. } => {
            ensure!(valid.is_empty(), "unit {id}: unfinished with valid replicas")
        }
        UnitState::Failed { .. } => Ok(()),
        UnitState::Validated { canonical } | UnitState::Done { canonical } => {
            let verdict = unit.replica(*canonical).and_then(Replica::verdict);
            ensure!(verdict == Some(Verdict::Valid), "unit {id}: invalid canonical replica")
        }
    }
}

/// Only a unit's first replica can be self-assigned, and its result is accepted only if a host that
/// the coordinator chose confirms it.
fn check_self_assigned(unit: &WorkUnit, valid: &[&Replica]) -> Result<(), Violation> {
    let mut later = unit.replicas.iter().skip(1);
    let is_first = later.all(|replica| replica.commitment().is_none());
    ensure!(is_first, "unit {}: a later replica is self-assigned", unit.id)?;
    let is_confirmed =
        valid.is_empty() || valid.iter().any(|replica| replica.commitment().is_none());
    ensure!(is_confirmed, "unit {}: unconfirmed self-assigned result", unit.id)
}

/// If votes differ, the accepted result has the required lead over every other.
fn check_lead(unit: &WorkUnit, job: &Job, votes: usize) -> Result<(), Violation> {
    let Rule::Trust(plan) = Rule::of(&job.policy) else { return Ok(()) };
    let mut rivals: BTreeMap<_, usize> = BTreeMap::new();
    for wrong in unit.voters().filter(|r| r.verdict() == Some(Verdict::Invalid)) {
        *rivals.entry(wrong.class()).or_default() += 1;
    }
    let rival = rivals.into_values().max().unwrap_or(0);
    let leads = rival == 0 || votes >= rival + usize::from(plan.lead);
    ensure!(leads, "unit {}: {votes} votes accepted against {rival}", unit.id)
}

/// No accepted result depends on a caught host, and no caught host has credit for an unconfirmed
/// result. Units that await a recheck are exempt, as are the results of cancelled jobs.
pub(super) fn check_voters(
    unit: &WorkUnit,
    job: &Job,
    hosts: &BTreeMap<HostId, Host>,
) -> Result<(), Violation> {
    if is_pending(unit, hosts) {
        return Ok(());
    }
    let is_accepted = untainted_chains(unit, hosts).len() >= Rule::of(&job.policy).votes_min(unit);
    let is_paid_while_caught =
        |r: &Replica| r.is_paid && r.has_vote() && !is_current_epoch(r, hosts) && pay(r, job).0 > 0;
    // In a workflow, earlier replicas may have been confirmed for other inputs.
    let is_in_workflow = job.workflow.is_dependent || job.has_dependents();
    let replicas = if is_in_workflow { unit.current() } else { &unit.replicas };
    ensure!(
        is_accepted || !replicas.iter().any(is_paid_while_caught),
        "unit {}: a caught host has credit for an unconfirmed result",
        unit.id
    )?;
    let is_exempt = match job.state {
        JobState::Retrying { next, .. } => next <= unit.id.index,
        JobState::Open
        | JobState::Settling(_)
        | JobState::Cancelling { .. }
        | JobState::Cancelled
        | JobState::Finished => job.is_cancelled(),
    };
    let is_sound = unit.canonical().is_none() || is_exempt || is_accepted;
    ensure!(is_sound, "unit {} depends on a caught host", unit.id)
}

/// Whether the unit awaits a recheck because one of its hosts was caught.
fn is_pending(unit: &WorkUnit, hosts: &BTreeMap<HostId, Host>) -> bool {
    let mut reopening = unit.hosts().filter_map(|host| hosts.get(&host)?.reopening.as_deref());
    reopening.any(|reopening| reopening.from <= unit.id)
}

/// The chains that voted for the accepted result and contain no replica of a caught host.
fn untainted_chains(unit: &WorkUnit, hosts: &BTreeMap<HostId, Host>) -> BTreeSet<u16> {
    let caught = unit.replicas.iter().filter(|replica| !is_current_epoch(replica, hosts));
    let tainted: BTreeSet<u16> = caught.map(|replica| replica.chain).collect();
    let valid = unit.voters().filter(|r| r.verdict() == Some(Verdict::Valid));
    valid.map(|replica| replica.chain).filter(|chain| !tainted.contains(chain)).collect()
}

/// The credit that a replica earns if it is valid.
pub(super) fn pay(replica: &Replica, job: &Job) -> MicroCredits {
    let usage = replica.usage().filter(|_| !job.requirement.kind.is_native());
    credit::claim(usage.unwrap_or_default().work, job.policy.cpu_ms_max.0)
}

/// Whether the replica was leased in its host's current epoch.
fn is_current_epoch(replica: &Replica, hosts: &BTreeMap<HostId, Host>) -> bool {
    hosts.get(&replica.host).is_some_and(|host| host.epoch() == replica.epoch())
}

/// A unit is ready only if it is open and may have more replicas, and an open unit always makes
/// progress. A suspension takes effect with a delay. So the unit must be ready if it lacks votes
/// when all hosts count, and may be ready if it lacks votes without the caught hosts.
fn check_ready(
    unit: &WorkUnit,
    job: &Job,
    hosts: &BTreeMap<HostId, Host>,
    is_disputed: bool,
) -> Result<(), Violation> {
    let id = unit.id;
    let is_open = unit.state == UnitState::Open;
    let is_ready = unit.ready_at.is_some() || unit.audit().is_some();
    let is_exclusive = unit.ready_at.is_none() || unit.audit().is_none();
    ensure!(is_exclusive, "unit {id} is both ready and reserved")?;
    ensure!(is_open || !is_ready, "unit {id} has ended and is ready")?;
    if !is_open {
        return Ok(());
    }
    let may_have_more = unit.may_have_more(&job.policy);
    ensure!(may_have_more || !is_ready, "unit {id} is ready but has no attempts left")?;
    let leased = unit.leased().count();
    let is_job_closed = job.state != JobState::Open;
    let can_progress = is_ready || leased > 0 || is_job_closed || is_disputed;
    ensure!(can_progress, "unit {id} is open but cannot progress")?;

    let missing_if =
        |counts: &dyn Fn(&Replica) -> bool| match agreement(unit, Rule::of(&job.policy), counts) {
            Agreement::Reached(_) => 0,
            Agreement::Missing { replicas, .. } => replicas,
        };
    if job.policy.confidence.is_some() {
        let is_sound = |replica: &Replica| is_current_epoch(replica, hosts);
        // A party that is caught elsewhere ends its dispute only in a later command.
        let is_needed = missing_if(&is_sound) > 0 || !unit.voters().all(is_sound);
        return ensure!(!is_ready || is_needed, "unit {id} is needlessly ready");
    }
    let surely_needed = missing_if(&|_| true) > 0 && may_have_more;
    ensure!(!surely_needed || is_ready, "unit {id} needs a replica but is not ready")?;
    let is_sound = |replica: &Replica| {
        let mut chain = unit.replicas.iter().filter(|other| other.chain == replica.chain);
        chain.all(|replica| is_current_epoch(replica, hosts))
    };
    let maybe_needed = missing_if(&is_sound) > 0;
    ensure!(!is_ready || maybe_needed, "unit {id} is ready but needs no replica")
}

/// Final states and verdicts change only if the unit is reopened. Replicas are never removed, and
/// their results never change.
pub(super) fn check_step(
    old: &WorkUnit,
    new: &WorkUnit,
    job: &Job,
    hosts: &BTreeMap<HostId, Host>,
) -> Result<(), Violation> {
    let id = old.id;
    let is_reopened = new.reopened > old.reopened;
    // A retried unit may have been cancelled before it was leased again.
    let is_retried = new.first > old.first || new.current().is_empty();
    // A random check or a contradiction by a host on probation reopened the unit.
    let is_tested = new.check() != old.check() && new.check() != CheckKind::None;
    let may_restart = job.workflow.is_dependent
        || !old.discarded().is_empty()
        || job.workflow.temporary_until > 0;
    let may_follow = match (&old.state, &new.state) {
        (UnitState::Blocked | UnitState::Released | UnitState::Skipped { .. }, _) => true,
        (UnitState::Failed { reason: FailReason::Input { .. } }, _) => true,
        _ if may_restart && is_retried => true,
        (UnitState::Failed { .. } | UnitState::Cancelled, _) if is_retried => true,
        _ if is_reopened || is_tested => old.state != UnitState::Cancelled,
        (UnitState::Open, _) => true,
        (UnitState::Validated { canonical }, UnitState::Validated { canonical: now })
        | (UnitState::Validated { canonical }, UnitState::Done { canonical: now })
        | (UnitState::Done { canonical }, UnitState::Done { canonical: now }) => canonical == now,
        (before, after) => before == after,
    };
    ensure!(may_follow, "unit {id} went from {:?} to {:?}", old.state, new.state)?;
    ensure!(old.replicas.len() <= new.replicas.len(), "unit {id} lost a replica")?;
    for (before, after) in old.replicas.iter().zip(&new.replicas) {
        let is_reused =
            before.is_lost() && before.failure.is_none() && after.leased_at != before.leased_at;
        if before.is_free() || is_reused {
            continue;
        }
        let replica = old.replica_id(before.number);
        // Between the snapshots, a leased replica may have been returned and its number reused.
        let is_same = before.party() == after.party() || before.state == ReplicaState::Leased;
        ensure!(is_same, "replica {replica}: party changed")?;
        let may_follow = match before.state {
            ReplicaState::Leased | ReplicaState::Expired | ReplicaState::Returned => true,
            ReplicaState::HostError { .. } | ReplicaState::Aborted => before.state == after.state,
            ReplicaState::Success { .. } | ReplicaState::AppError { .. } => {
                let was_open = before.verdict() == Some(Verdict::Inconclusive);
                let is_kept = before.verdict() == after.verdict();
                let is_withdrawn = before.verdict() == Some(Verdict::Invalid)
                    && after.verdict() == Some(Verdict::Inconclusive)
                    && (job.is_cancelled() || after.number < new.first)
                    && has_caught_voter(new, hosts);
                let may_change = was_open || is_reopened || is_tested || is_kept || is_withdrawn;
                let is_wrong =
                    after.verdict() == Some(Verdict::Invalid) || !is_current_epoch(after, hosts);
                let is_credit_valid = after.is_paid || !before.is_paid || is_wrong;
                before.class() == after.class() && may_change && is_credit_valid
            }
        };
        ensure!(may_follow, "replica {replica} changed after its end")?;
    }
    Ok(())
}

fn has_caught_voter(unit: &WorkUnit, hosts: &BTreeMap<HostId, Host>) -> bool {
    let mut valid = unit.replicas.iter().filter(|it| it.verdict() == Some(Verdict::Valid));
    valid.any(|it| unit.chain(it).any(|link| !is_current_epoch(link, hosts)))
}

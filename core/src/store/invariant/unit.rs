//! What must hold of one unit, and of one unit over time.

use std::collections::{BTreeMap, BTreeSet};

use super::violation::{Violation, ensure};
use crate::base::id::{HostId, VolunteerId};
use crate::base::limits::REPLICAS_MAX;
use crate::credit::{self, MicroCredits};
use crate::host::Host;
use crate::job::{Job, JobState};
use crate::trust::job_stats::Test;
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
    ensure(id.index < job.units_total, format_args!("unit {id} is outside its job"))?;
    // A reused result that is discarded takes its replicas with it.
    let was_begun = !unit.replicas.is_empty() || unit.reopened > 0 || job.workflow.is_dependent;
    ensure(was_begun, format_args!("unit {id} has a row and no replica"))?;
    check_tries(unit, job)?;
    let numbered = unit.replicas.iter().zip(0_u16..).all(|(r, number)| r.number == number);
    ensure(numbered, format_args!("unit {id}: the numbers of its replicas"))?;
    check_volunteers(unit)?;
    check_chains(unit)?;
    check_state(unit, job, hosts)?;
    let is_disputed = dispute.is_some_and(|dispute| dispute.under_way.is_some());
    check_ready(unit, job, hosts, is_disputed)
}

/// A unit has no more leases that it waits for than the policy allows. Late answers may add votes.
fn check_tries(unit: &WorkUnit, job: &Job) -> Result<(), Violation> {
    let each_time = job.policy.confidence.map_or(job.policy.replicas_max, |_| REPLICAS_MAX);
    let tries_max = usize::from(each_time) * (usize::from(unit.reopened) + 1);
    ensure(unit.leased().count() <= tries_max, format_args!("unit {}: too many replicas", unit.id))
}

/// No volunteer and no address block has contributed to two chains that have a vote or may get one.
fn check_volunteers(unit: &WorkUnit) -> Result<(), Violation> {
    let live: BTreeSet<u16> = unit.voices().filter(|it| !it.is_lost()).map(|it| it.chain).collect();
    let (mut volunteers, mut blocks) = (BTreeMap::<VolunteerId, u16>::new(), BTreeMap::new());
    for replica in unit.copies().filter(|replica| live.contains(&replica.chain)) {
        if let Some(block) = replica.block {
            let chain = *blocks.entry(block).or_insert(replica.chain);
            ensure(
                chain == replica.chain,
                format_args!("unit {}: a block in two chains", unit.id),
            )?;
        }
        for member in replica.lineage.iter().chain([&replica.volunteer]) {
            let chain = *volunteers.entry(*member).or_insert(replica.chain);
            ensure(
                chain == replica.chain,
                format_args!("unit {}: volunteer {member} in two chains", unit.id),
            )?;
        }
    }
    Ok(())
}

/// A chain never forks: only its last replica is leased or has an answer.
fn check_chains(unit: &WorkUnit) -> Result<(), Violation> {
    for replica in &unit.replicas {
        let id = unit.replica_id(replica.number);
        let is_last = unit.continuation(replica.number).is_none();
        let is_lost = replica.is_lost();
        ensure(is_last || is_lost, format_args!("replica {id} was continued and is not lost"))?;
        let is_first = replica.chain == replica.number;
        let has_past = replica.resumed_from.is_some() && !replica.lineage.is_empty();
        ensure(is_first != has_past, format_args!("replica {id}: its chain and its lineage"))?;
    }
    Ok(())
}

/// The state follows from the replicas: above all, no canonical one without a quorum.
fn check_state(
    unit: &WorkUnit,
    job: &Job,
    hosts: &BTreeMap<HostId, Host>,
) -> Result<(), Violation> {
    let id = unit.id;
    let valid: Vec<&Replica> =
        unit.voices().filter(|r| r.verdict() == Some(Verdict::Valid)).collect();
    let chains: BTreeSet<u16> = valid.iter().map(|replica| replica.chain).collect();
    let classes: BTreeSet<_> = valid.iter().filter_map(|replica| replica.class()).collect();
    ensure(classes.len() <= 1, format_args!("unit {id}: valid replicas differ"))?;
    let has_enough = chains.len() >= Rule::of(&job.policy).voices_min(unit);
    ensure(valid.is_empty() || has_enough, format_args!("unit {id}: valid with too few voices"))?;
    check_lead(unit, job, chains.len())?;
    check_chosen(unit, &valid)?;

    let is_paid = |replica: &&Replica| replica.is_paid || !is_of_now(replica, hosts);
    ensure(valid.iter().all(is_paid), format_args!("unit {id}: a valid replica is not paid"))?;
    let is_open = unit.state == UnitState::Open;
    let is_leased = unit.leased().next().is_some();
    ensure(is_open || !is_leased, format_args!("unit {id} has ended and is leased"))?;
    match &unit.state {
        UnitState::Blocked | UnitState::Released | UnitState::Open | UnitState::Cancelled => {
            ensure(valid.is_empty(), format_args!("unit {id}: valid without an end"))
        }
        UnitState::Failed { .. } => Ok(()),
        UnitState::Validated { canonical } | UnitState::Done { canonical } => {
            let stands = unit.replica(*canonical).and_then(Replica::verdict);
            ensure(stands == Some(Verdict::Valid), format_args!("unit {id}: its canonical replica"))
        }
    }
}

/// Nobody's own choice makes an answer: a unit has one host at most that chose it, the first, and no answer stands
/// on that host's word without one whom the coordinator chose.
fn check_chosen(unit: &WorkUnit, valid: &[&Replica]) -> Result<(), Violation> {
    let mut later = unit.replicas.iter().skip(1);
    let is_first = later.all(|replica| replica.sealed.is_none());
    ensure(is_first, format_args!("unit {}: chosen by a host that is not its first", unit.id))?;
    let is_confirmed = valid.is_empty() || valid.iter().any(|replica| replica.sealed.is_none());
    ensure(is_confirmed, format_args!("unit {}: an answer of who chose it stands alone", unit.id))
}

/// Where answers that count differ, the one that stands leads each other one.
fn check_lead(unit: &WorkUnit, job: &Job, voices: usize) -> Result<(), Violation> {
    let Rule::Trust(plan) = Rule::of(&job.policy) else { return Ok(()) };
    let mut rivals: BTreeMap<_, usize> = BTreeMap::new();
    for wrong in unit.voices().filter(|r| r.verdict() == Some(Verdict::Invalid)) {
        *rivals.entry(wrong.class()).or_default() += 1;
    }
    let rival = rivals.into_values().max().unwrap_or(0);
    let leads = rival == 0 || voices >= rival + usize::from(plan.lead);
    ensure(leads, format_args!("unit {}: {voices} voices stand against {rival}", unit.id))
}

/// No answer rests on the word of a host that was caught, and none has credit for one that does, unless
/// it is still to be looked at again. Of a job that was taken back, answers are left as they are.
pub(super) fn check_vouchers(
    unit: &WorkUnit,
    job: &Job,
    hosts: &BTreeMap<HostId, Host>,
) -> Result<(), Violation> {
    if is_pending(unit, hosts) {
        return Ok(());
    }
    let stands = sound_chains(unit, hosts).len() >= Rule::of(&job.policy).voices_min(unit);
    let is_bought =
        |r: &Replica| r.is_paid && r.is_voice && !is_of_now(r, hosts) && pay(r, job).0 > 0;
    // In a workflow, earlier replicas may have been confirmed for other inputs.
    let is_in_workflow = job.workflow.is_dependent || job.has_dependents();
    let replicas = if is_in_workflow { unit.current() } else { &unit.replicas };
    ensure(
        stands || !replicas.iter().any(is_bought),
        format_args!("unit {}: a host that was caught has credit for what does not stand", unit.id),
    )?;
    let is_left = match job.state {
        JobState::Retrying { next, .. } => next <= unit.id.index,
        JobState::Open
        | JobState::Settling(_)
        | JobState::Cancelling { .. }
        | JobState::Cancelled
        | JobState::Finished => job.is_taken_back(),
    };
    let rests_on_others = unit.canonical().is_none() || is_left || stands;
    ensure(
        rests_on_others,
        format_args!("unit {} rests on the word of a host that was caught", unit.id),
    )
}

/// Whether the unit is still to be looked at, because a host of it was caught.
fn is_pending(unit: &WorkUnit, hosts: &BTreeMap<HostId, Host>) -> bool {
    let mut reopening = unit.hosts().filter_map(|host| hosts.get(&host)?.reopening.as_deref());
    reopening.any(|reopening| reopening.from <= unit.id)
}

/// The chains that agree with what stands and in which no host had a hand that was caught since.
fn sound_chains(unit: &WorkUnit, hosts: &BTreeMap<HostId, Host>) -> BTreeSet<u16> {
    let caught = unit.replicas.iter().filter(|replica| !is_of_now(replica, hosts));
    let spoilt: BTreeSet<u16> = caught.map(|replica| replica.chain).collect();
    let valid = unit.voices().filter(|r| r.verdict() == Some(Verdict::Valid));
    valid.map(|replica| replica.chain).filter(|chain| !spoilt.contains(chain)).collect()
}

/// What a replica is paid, if it is.
pub(super) fn pay(replica: &Replica, job: &Job) -> MicroCredits {
    credit::claim(replica.usage().unwrap_or_default().work, job.policy.cpu_ms_max.0)
}

/// Whether the host was not caught since it got the replica.
fn is_of_now(replica: &Replica, hosts: &BTreeMap<HostId, Host>) -> bool {
    hosts.get(&replica.host).is_some_and(|host| host.standing.life == replica.life)
}

/// A unit is ready only while it is open and may have more replicas, and one that nobody computes
/// and that can still be done is ready. Suspensions may leave wishes that arise later, so here only
/// the surest votes are counted against readiness, and all of them for it.
fn check_ready(
    unit: &WorkUnit,
    job: &Job,
    hosts: &BTreeMap<HostId, Host>,
    is_disputed: bool,
) -> Result<(), Violation> {
    let id = unit.id;
    let is_open = unit.state == UnitState::Open;
    let is_ready = unit.ready_at.is_some() || unit.turn.is_some();
    let is_one = unit.ready_at.is_none() || unit.turn.is_none();
    ensure(is_one, format_args!("unit {id} is for anybody and for one"))?;
    ensure(is_open || !is_ready, format_args!("unit {id} has ended and is ready"))?;
    if !is_open {
        return Ok(());
    }
    let may_have_more = unit.may_have_more(&job.policy);
    ensure(may_have_more || !is_ready, format_args!("unit {id} is ready beyond its tries"))?;
    let leased = unit.leased().count();
    let is_swept = job.state != JobState::Open;
    let moves = is_ready || leased > 0 || is_swept || is_disputed;
    ensure(moves, format_args!("unit {id} is open and nothing will ever move it"))?;

    let wanted_if =
        |counts: &dyn Fn(&Replica) -> bool| match agreement(unit, Rule::of(&job.policy), counts) {
            Agreement::Reached(_) => 0,
            Agreement::Missing { replicas, .. } => replicas,
        };
    if job.policy.confidence.is_some() {
        let is_sound = |replica: &Replica| is_of_now(replica, hosts);
        // A dispute may be over when one of its parties is caught elsewhere; that is seen next time.
        let wanted = wanted_if(&is_sound) > 0 || !unit.voices().all(is_sound);
        return ensure(!is_ready || wanted, format_args!("unit {id} is ready in vain"));
    }
    let surely_wanted = wanted_if(&|_| true) > 0 && may_have_more;
    ensure(!surely_wanted || is_ready, format_args!("unit {id} wants a replica and is not ready"))?;
    let is_sound = |replica: &Replica| {
        let mut chain = unit.replicas.iter().filter(|other| other.chain == replica.chain);
        chain.all(|replica| is_of_now(replica, hosts))
    };
    let maybe_wanted = wanted_if(&is_sound) > 0;
    ensure(!is_ready || maybe_wanted, format_args!("unit {id} is ready and wants no replica"))
}

/// Final states are never left and verdicts never change, unless the unit was opened again; replicas
/// are never forgotten, and what they said never changes.
pub(super) fn check_step(
    old: &WorkUnit,
    new: &WorkUnit,
    (job, hosts): (&Job, &BTreeMap<HostId, Host>),
) -> Result<(), Violation> {
    let id = old.id;
    let is_reopened = new.reopened > old.reopened;
    // It may have been cancelled before anybody had it again.
    let is_retried = new.first > old.first || new.current().is_empty();
    // Chance or a newcomer's denial has opened it again.
    let is_tested = new.test != old.test && new.test != Test::None;
    let may_restart = job.workflow.is_dependent
        || !old.discarded().is_empty()
        || job.workflow.temporary_until > 0;
    let may_follow = match (&old.state, &new.state) {
        (UnitState::Blocked | UnitState::Released, _) => true,
        (UnitState::Failed { reason: FailReason::Input { .. } }, _) => true,
        _ if may_restart && is_retried => true,
        (UnitState::Failed { .. } | UnitState::Cancelled, _) if is_retried => true,
        _ if is_reopened || is_tested => old.state != UnitState::Cancelled,
        (UnitState::Open, _) => true,
        (UnitState::Validated { canonical }, UnitState::Validated { canonical: now })
        | (UnitState::Validated { canonical }, UnitState::Done { canonical: now })
        | (UnitState::Done { canonical }, UnitState::Done { canonical: now }) => canonical == now,
        (was, is) => was == is,
    };
    ensure(may_follow, format_args!("unit {id} went from {:?} to {:?}", old.state, new.state))?;
    ensure(old.replicas.len() <= new.replicas.len(), format_args!("unit {id} lost a replica"))?;
    for (was, is) in old.replicas.iter().zip(&new.replicas) {
        let is_reused = was.is_lost() && was.failure.is_none() && is.leased_at != was.leased_at;
        if was.is_free() || is_reused {
            continue;
        }
        let replica = old.replica_id(was.number);
        // Between two looks one may have been given back, and its number given to somebody else.
        let is_same = was.party() == is.party() || was.state == ReplicaState::Leased;
        ensure(is_same, format_args!("replica {replica}: its party"))?;
        let may_follow = match was.state {
            ReplicaState::Leased | ReplicaState::Expired | ReplicaState::Returned => true,
            ReplicaState::HostError { .. } | ReplicaState::Aborted => was.state == is.state,
            ReplicaState::Success { .. } | ReplicaState::AppError { .. } => {
                let was_open = was.verdict() == Some(Verdict::Inconclusive);
                let may_change =
                    was_open || is_reopened || is_tested || was.verdict() == is.verdict();
                let is_wrong = is.verdict() == Some(Verdict::Invalid) || !is_of_now(is, hosts);
                let may_be_taken_back = is.is_paid || !was.is_paid || is_wrong;
                was.class() == is.class() && may_change && may_be_taken_back
            }
        };
        ensure(may_follow, format_args!("replica {replica} changed after its end"))?;
    }
    Ok(())
}

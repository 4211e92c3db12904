//! Invariants of reused results.

use super::snapshot::Snapshot;
use super::violation::{Violation, ensure};
use crate::unit::WorkUnit;
use crate::unit::replica::{Replica, ReplicaState, Verdict};
use crate::unit::validate::Rule;

/// A reused unit has a result that was reported for its origin, has enough votes, and earns
/// nothing.
pub(super) fn check(snapshot: &Snapshot) -> Result<(), Violation> {
    for job in snapshot.jobs.values() {
        let is_reused = |unit: &&WorkUnit| unit.id.job == job.id && unit.reused_from.is_some();
        let reused: Vec<_> = snapshot.units.iter().filter(is_reused).collect();
        ensure!(reused.len() == job.reused as usize, "job {}: reused units", job.id)?;
        for unit in reused {
            let (id, class) = (unit.id, unit.canonical().and_then(Replica::class));
            let origin = snapshot.units.iter().find(|it| Some(it.id) == unit.reused_from);
            let was_reported =
                origin.is_some_and(|it| it.replicas.iter().any(|r| r.class() == class));
            ensure!(
                class.is_some() && was_reported,
                "unit {id}: result differs from its origin's"
            )?;
            let votes = unit.voters().filter(|it| it.verdict() == Some(Verdict::Valid)).count();
            let has_enough = votes >= Rule::of(&job.policy).votes_min(unit);
            ensure!(has_enough, "unit {id} is reused with too few votes")?;
            let earns = |it: &Replica| it.is_paid || it.state == ReplicaState::Leased;
            ensure!(!unit.replicas.iter().any(earns), "unit {id} is reused but earns credit")?;
        }
    }
    Ok(())
}

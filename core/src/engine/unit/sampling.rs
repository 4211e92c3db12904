//! Which answers are checked as soon as they are there. `trust/TRUST.md` says how many and why.

use crate::base::backoff::below;
use crate::base::id::UnitId;
use crate::engine::ground::context::Context;
use crate::engine::ground::rows::Rows;
use crate::trust::Plan;
use crate::trust::job_stats::Test;
use crate::unit::replica::Replica;
use crate::unit::transition;
use crate::unit::{UnitState, WorkUnit};

/// All of something, in millionths.
const PPM: u64 = 1_000_000;

/// Draws whether an answer is checked at once that would stand alone now. The lot falls when the answer is
/// there, and not before, so nobody can know it when they answer.
pub(in crate::engine) fn draw(
    rows: &mut Rows,
    id: UnitId,
    counts: impl Fn(&Replica) -> bool + Copy,
    cx: &mut Context<'_>,
) {
    let job = rows.job(id.job);
    let Some(plan) = job.policy.confidence.as_ref().map(Plan::new) else { return };
    let Some(unit) = rows.unit(id) else { return };
    let is_open = unit.state == UnitState::Open && unit.test == Test::None;
    if !is_open {
        return;
    }
    let Some(standing) = transition::standing(unit, &job.policy, counts) else { return };
    // Whoever chose a unit may have chosen what to say. A second host is asked, and that is no audit, or true
    // answers to units of one's own choice would use up those of others.
    if unit.voices().any(|replica| replica.sealed.is_some()) {
        return check(rows.unit_mut(id), Test::Second);
    }
    let said_so = |replica: &&Replica| counts(replica) && replica.class() == Some(standing);
    let Some(believed) = unit.voices().find(said_so).map(|replica| replica.host) else { return };
    let hosts = job.parts.max(plan.founders());
    let part = rows.part(id.job, believed);
    let rate = plan.sample_ppm(part, u64::from(job.units_total / hosts.max(1)));
    if below(PPM, cx.rng) < u64::from(rate) {
        check(rows.unit_mut(id), Test::Sample);
    }
}

fn check(unit: &mut WorkUnit, test: Test) {
    unit.test = test;
    unit.reserve_votes_for_draw();
}

//! Randomly selects results for an immediate second replica. `trust/TRUST.md` derives the rate.

use crate::base::backoff::below;
use crate::base::id::UnitId;
use crate::engine::state::context::Context;
use crate::engine::state::rows::Rows;
use crate::trust::Plan;
use crate::trust::job_stats::Test;
use crate::unit::replica::Replica;
use crate::unit::{UnitState, WorkUnit, transition};

/// One whole, in parts per million.
const PPM: u64 = 1_000_000;

/// Decides whether to check a result that would otherwise be accepted alone. The draw happens only
/// after the report, so a host cannot know its outcome while computing.
pub(crate) fn draw(
    rows: &mut Rows,
    id: UnitId,
    is_untainted: impl Fn(&Replica) -> bool + Copy,
    cx: &mut Context<'_>,
) {
    let job = rows.job(id.job);
    let Some(plan) = job.policy.confidence.as_ref().map(Plan::new) else { return };
    let Some(unit) = rows.unit(id) else { return };
    let is_untested = unit.state == UnitState::Open && unit.test == Test::None;
    if !is_untested {
        return;
    }
    let Some(result) = transition::supported_result(unit, &job.policy, is_untainted) else {
        return;
    };
    // A host may have picked a self-assigned unit in order to forge it, so these are always
    // checked. The check does not count as an audit, or correct self-assigned results could use up
    // the audits of a host's other results.
    // `sealed` is the commitment hash of a self-assigned replica.
    if unit.voters().any(|replica| replica.sealed.is_some()) {
        return require_test(rows.unit_mut(id), Test::Second); // `Second`: recheck by a second host
    }
    let agrees = |replica: &&Replica| is_untainted(replica) && replica.class() == Some(result);
    let Some(host) = unit.voters().find(agrees).map(|replica| replica.host) else { return };
    let hosts = job.parts.max(plan.founders()); // `parts`: hosts with audit counts
    let stats = rows.host_stats(id.job, host);
    let rate = plan.sample_ppm(stats, u64::from(job.units_total / hosts.max(1)));
    if below(PPM, cx.rng) < u64::from(rate) {
        require_test(rows.unit_mut(id), Test::Sample);
    }
}

fn require_test(unit: &mut WorkUnit, test: Test) {
    unit.test = test;
    unit.reserve_votes_for_draw();
}

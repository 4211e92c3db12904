//! Randomly selects results for an immediate second replica. `trust/TRUST.md` derives the rate.

use crate::base::backoff::below;
use crate::base::id::UnitId;
use crate::engine::state::context::Context;
use crate::engine::state::rows::Rows;
use crate::internal::CheckKind;
use crate::trust::Plan;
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
    let is_untested = unit.state == UnitState::Open && unit.check() == CheckKind::None;
    if !is_untested {
        return;
    }
    let Some(result) = transition::supported_result(unit, &job.policy, is_untainted) else {
        return;
    };
    // A host may have picked a self-assigned unit in order to forge it, so these are always
    // checked. The check does not count as an audit, or correct self-assigned results could use up
    // the audits of a host's other results.
    if unit.voters().any(|replica| replica.commitment().is_some()) {
        return require_test(rows.unit_mut(id), CheckKind::RECHECK);
    }
    let agrees = |replica: &&Replica| is_untainted(replica) && replica.class() == Some(result);
    let Some(host) = unit.voters().find(agrees).map(|replica| replica.host) else { return };
    let hosts = job.hosts_with_results().max(plan.trusted_parties_min());
    let stats = rows.host_stats(id.job, host);
    let rate = plan.sample_ppm(stats, u64::from(job.units_total / hosts.max(1)));
    if below(PPM, cx.rng) < u64::from(rate) {
        require_test(rows.unit_mut(id), CheckKind::Sample);
    }
}

fn require_test(unit: &mut WorkUnit, test: CheckKind) {
    unit.set_check(test);
    unit.reserve_votes_for_draw();
}

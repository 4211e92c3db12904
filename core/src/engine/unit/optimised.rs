//! The rules for results of the optimising tier. wasmtime is the reference, so a host is never
//! blamed for such a result, nor because of one. `QUORUM.md` explains why that is safe.

use crate::base::id::UnitId;
use crate::engine::state::context::Context;
use crate::engine::state::rows::Rows;
use crate::host::Host;
use crate::internal::CheckKind;
use crate::unit::replica::{Replica, Verdict};
use crate::unit::{UnitState, WorkUnit};

/// Whether the host may use the tier for a new replica of the unit. The check of an optimised
/// result runs in wasmtime, and so does every replica after a disagreement.
pub(crate) fn is_allowed(unit: &WorkUnit, new: &Replica, host: &Host, cx: &Context<'_>) -> bool {
    let is_check = new.has_vote() && !matches!(unit.check(), CheckKind::None | CheckKind::Vote);
    cx.settings.optimising_tier
        && !host.trust().lost_tier
        && !(is_check && unit.voters().any(Replica::is_optimised))
        && !results_differ(unit, |_| true)
}

fn results_differ(unit: &WorkUnit, counts: impl Fn(&Replica) -> bool) -> bool {
    let mut results = unit.current().iter().filter(|it| counts(it)).filter_map(Replica::class);
    results.next().is_some_and(|first| results.any(|other| other != first))
}

/// Removes the tier's votes from an open unit whose results differ, so that it is repeated in
/// wasmtime. A host that claims the tier a second time keeps that vote, or it could stall the unit.
///
/// With drawn auditors, only one vote can be optimised, and it is simply outvoted. Removing
/// it would give a liar's accomplices another draw.
pub(crate) fn withdraw_disputed(
    rows: &mut Rows,
    id: UnitId,
    is_untainted: impl Fn(&Replica) -> bool,
) {
    let Some(unit) = rows.unit(id).filter(|unit| unit.state == UnitState::Open) else { return };
    let all_vote = rows.job(id.job).policy.confidence.is_none() || unit.check() == CheckKind::Vote;
    if !all_vote || !results_differ(unit, is_untainted) {
        return;
    }
    let optimised = || unit.current().iter().filter(|replica| replica.is_optimised());
    let is_first = |vote: &&Replica| !optimised().any(|it| it.host == vote.host && !it.has_vote());
    let votes = optimised().filter(|replica| replica.has_vote()).filter(is_first);
    for number in votes.map(|vote| vote.number).collect::<Vec<_>>() {
        rows.replica_mut(id.replica(number)).into_iter().for_each(Replica::remove_vote);
    }
}

/// Whether all votes for the accepted result come from the tier.
pub(crate) fn lacks_reference(unit: &WorkUnit) -> bool {
    let mut valid = unit.voters().filter(|replica| replica.verdict() == Some(Verdict::Valid));
    valid.all(Replica::is_optimised)
}

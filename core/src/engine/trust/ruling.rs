//! Applies the findings of a finished dispute to its parties and judges.

use super::reopen::remaining_test;
use crate::base::id::{HostId, UnitId};
use crate::engine::state::context::Context;
use crate::engine::state::rows::Rows;
use crate::engine::unit::advance::advance;
use crate::engine::unit::{blame, dispute};
use crate::internal::{ActiveDispute, LeadReached};
use crate::trust::bisect::{Finding, Moment, Next};
use crate::trust::dispute::opinion;
use crate::unit::replica::Replica;
use crate::unit::validate::Rule;

/// Ends the dispute with these findings about step `call`, and penalises the hosts at fault.
pub(crate) fn apply(
    rows: &mut Rows,
    id: UnitId,
    findings: [Finding; 2],
    call: u64,
    cx: &mut Context<'_>,
) {
    let Rule::Trust(plan) = Rule::of(&rows.job(id.job).policy) else { return };
    let Some(under_way) = rows.dispute(id).and_then(|it| it.under_way.clone()) else { return };
    let (right, wrong) = split_judges(&under_way, plan.lead);
    dispute::end(rows, id, findings, &right, cx);
    if let Some(ended) = rows.dispute_mut(id).ended.last_mut() {
        ended.call = call;
    }
    for (party, finding) in under_way.parties.iter().zip(findings) {
        match finding {
            Finding::NOT_REFUTED => {}
            Finding::TIMED_OUT => distrust(rows, id, party.replica),
            Finding::Contradicted | Finding::Refuted => {
                if let Some(replica) = rows.replica(id.replica(party.replica)).cloned() {
                    blame::blame(rows, id, &replica, cx);
                }
            }
        }
    }
    for judge in wrong {
        blame::blame_judge(rows, id, judge, cx);
    }
    update_test(rows, id);
    advance(rows, id.replica(under_way.parties[0].replica), cx);
}

/// Splits the judges into those that agree with the majority's verdict and those that do not.
fn split_judges(under_way: &ActiveDispute, lead: u8) -> (Vec<HostId>, Vec<HostId>) {
    let Next::Judge { .. } = under_way.bisection.next() else { return Default::default() };
    let responses = under_way.responses();
    let LeadReached(settled) = opinion(responses.iter().flatten().copied(), lead) else {
        return Default::default();
    };
    let judges = under_way.questions.iter().zip(responses);
    let votes = judges.filter_map(|(question, state)| Some((question.host, state?)));
    let (right, wrong): (Vec<_>, Vec<_>) = votes.partition(|(_, state)| *state == settled);
    let hosts = |votes: Vec<(HostId, Moment)>| votes.into_iter().map(|(host, _)| host).collect();
    (hosts(right), hosts(wrong))
}

/// Handles a party that did not respond. That proves no lie, so its other results remain valid. But
/// its result for this unit loses its vote, and the host returns to probation.
fn distrust(rows: &mut Rows, id: UnitId, number: u16) {
    let Some(replica) = rows.unit_mut(id).replica_mut(number) else { return };
    replica.set_has_vote(false);
    let host = replica.host;
    rows.host_mut(host).trust_mut().compared = 0;
}

/// Updates how the unit is tested, after it has lost a vote.
fn update_test(rows: &mut Rows, id: UnitId) {
    let tainted = rows.tainted_chains(id);
    let is_untainted = |replica: &Replica| !tainted.contains(&replica.chain);
    let unit = rows.unit_mut(id);
    unit.set_check(remaining_test(unit, is_untainted));
}

/// Ends the dispute without findings, so that full replicas decide the unit.
pub(crate) fn give_up(rows: &mut Rows, id: UnitId, cx: &mut Context<'_>) {
    dispute::cancel(rows, id, cx);
    advance(rows, id.replica(0), cx);
}

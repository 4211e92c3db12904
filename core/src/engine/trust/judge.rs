//! Draws the judges of a dispute, and handles dispute timeouts. Judges recompute the step on which
//! the parties disagree. They are drawn like auditors, from hosts that never had the unit.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use super::question::cancel_pending;
use super::ruling;
use crate::base::backoff::{self, below};
use crate::base::id::{HostId, JobId, UnitId};
use crate::base::limits::{DRAW_BATCH, JUDGE_DRAWS_MAX, JUDGES_MAX};
use crate::engine::state::context::Context;
use crate::engine::state::rows::Rows;
use crate::engine::unit::dispute_questions::{new_question, schedule_timeout};
use crate::engine::work::draw::{self, Candidates};
use crate::host::Host;
use crate::store::{Store, StoreError};
use crate::trust::bisect::{Bisection, Moment, Next};
use crate::unit::eligibility::Eligibility;
use crate::unit::validate::Rule;

/// The disputes that have a timeout or a draw due.
#[derive(Default)]
pub(crate) struct DueDisputes {
    units: Vec<UnitId>,
    /// Hosts that became inactive while a question was assigned to them.
    inactive: Vec<(HostId, UnitId)>,
    candidates: BTreeMap<JobId, Candidates>,
}

/// Loads a batch of due disputes, and candidate judges for each of their jobs. Also loads the
/// disputes that are waiting for any of `hosts` that is no longer active.
pub(crate) fn load(
    store: &dyn Store,
    rows: &mut Rows,
    hosts: &[HostId],
    cx: &mut Context<'_>,
) -> Result<DueDisputes, StoreError> {
    let units = store.disputes_due(cx.now, DRAW_BATCH)?;
    let mut due = DueDisputes { units, ..DueDisputes::default() };
    for unit in &due.units {
        rows.load_unit_and_hosts(store, *unit)?;
        if let Entry::Vacant(vacant) = due.candidates.entry(unit.job) {
            vacant.insert(draw::candidates(store, rows, unit.job, cx)?);
        }
    }
    let inactive: Vec<_> = hosts.iter().filter(|host| !rows.host(**host).is_active()).collect();
    for host in inactive {
        let units = store.disputes_asking(*host, DRAW_BATCH)?;
        due.inactive.extend(units.into_iter().map(|unit| (*host, unit)));
    }
    due.inactive.iter().try_for_each(|(_, unit)| rows.load_unit_and_hosts(store, *unit))?;
    Ok(due)
}

/// Applies the timeouts and performs the draws.
pub(crate) fn process(rows: &mut Rows, due: &DueDisputes, cx: &mut Context<'_>) {
    for (host, id) in &due.inactive {
        cancel_pending(rows, *id, |question, _| question.host == *host, cx);
    }
    let now = cx.now;
    for id in &due.units {
        if rows.dispute(*id).and_then(|dispute| dispute.due_at()).is_none_or(|at| at > cx.now) {
            continue;
        }
        let until = rows.dispute(*id).and_then(|it| it.under_way.as_ref()).map(|it| it.until);
        if until.is_some_and(|until| until <= cx.now) {
            ruling::give_up(rows, *id, cx);
            continue;
        }
        cancel_pending(rows, *id, |_, until| until <= now, cx);
        if let Some(candidates) = due.candidates.get(&id.job) {
            draw_judges(rows, *id, candidates, cx);
        }
        schedule_timeout(rows, *id, cx);
    }
}

/// Draws the minimum number of judges that could decide the dispute, if a draw is due.
fn draw_judges(rows: &mut Rows, id: UnitId, candidates: &Candidates, cx: &mut Context<'_>) {
    let Rule::Trust(plan) = Rule::of(&rows.job(id.job).policy) else { return };
    let Some(under_way) = rows.dispute(id).and_then(|it| it.under_way.as_ref()) else { return };
    let is_due = under_way.draw_at.is_some_and(|at| at <= cx.now);
    match under_way.bisection.next() {
        Next::Judge { .. } if is_due => {}
        Next::Judge { .. } | Next::Ask { .. } => return,
    }
    let responses: Vec<Moment> = under_way.responses().into_iter().flatten().collect();
    let question_count = under_way.questions.len();
    let pending = under_way.questions.iter().filter(|question| question.is_awaited()).count();
    let missing = Bisection::judges_missing(&responses, plan.lead).saturating_sub(pending);
    if question_count + missing > JUDGES_MAX {
        return ruling::give_up(rows, id, cx);
    }
    let drawn = (0..missing).filter(|_| {
        let host = pick(rows, id, &candidates.by_work, cx);
        let Some(host) = host.or_else(|| pick(rows, id, &candidates.others, cx)) else {
            return false;
        };
        let question = new_question(rows, id, host, cx);
        if let Some(under_way) = &mut rows.dispute_mut(id).under_way {
            under_way.questions.push(question);
        }
        true
    });
    let is_complete = drawn.count() == missing;
    let draws = rows.dispute(id).and_then(|it| it.under_way.as_ref()).map_or(0, |it| it.draws + 1);
    if !is_complete && draws > JUDGE_DRAWS_MAX {
        return ruling::give_up(rows, id, cx);
    }
    let delay = backoff::pause(cx.settings.backoff_base, cx.settings.backoff_max, draws, cx.rng);
    if let Some(under_way) = &mut rows.dispute_mut(id).under_way {
        under_way.draws = draws;
        under_way.draw_at = (!is_complete).then(|| cx.now.plus(delay));
    }
}

/// Picks a random eligible judge from `sample`.
fn pick(rows: &Rows, id: UnitId, sample: &[HostId], cx: &mut Context<'_>) -> Option<HostId> {
    let unit = rows.unit(id)?;
    let job = rows.job(id.job);
    let dispute = rows.dispute(id)?;
    let is_new = |host: &Host| {
        let mut parties = dispute.questions().map(|question| rows.host(question.host).party());
        parties.all(|party| !party.is_same_party(host.party()))
    };
    let hosts = sample.iter().map(|host| rows.host(*host));
    let eligible = hosts.filter(|host| {
        is_new(host) && unit.eligibility(host) == Eligibility::New && draw::may_audit(host, job, cx)
    });
    let eligible: Vec<HostId> = eligible.map(|host| host.id).collect();
    let at = below(eligible.len() as u64, cx.rng);
    eligible.get(usize::try_from(at).unwrap_or(0)).copied()
}

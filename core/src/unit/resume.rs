//! Chooses the checkpoint that a new replica starts from.

use std::collections::BTreeSet;

use crate::unit::WorkUnit;
use crate::unit::replica::Replica;

/// Chains of a unit with this many replicas are not continued, which bounds the unit's row.
const CONTINUED_MAX: usize = 256;

/// Starts `new` from the furthest checkpoint that it may use, if there is one.
///
/// A checkpoint that is all the host's own work begins a new chain, and the host answers for it.
/// Any other one continues its author's chain, and only if `may_continue` accepts that replica.
pub(crate) fn resume(
    unit: &WorkUnit,
    new: &mut Replica,
    spoilt: &BTreeSet<u16>,
    may_continue: impl Fn(&Replica) -> bool,
) {
    let is_own = |old: &Replica| old.host == new.host && old.lineage.is_empty();
    let can_continue = |old: &Replica| {
        unit.current().len() < CONTINUED_MAX
            && (old.host_error().is_none() || old.host == new.host)
            && unit.continuation(old.number).is_none()
            && unit.conflicts(old).next().is_none()
            && may_continue(old)
    };
    let best = unit
        .checkpointed()
        .filter(|old| !spoilt.contains(&old.chain) && (is_own(old) || can_continue(old)))
        .max_by_key(|old| (old.checkpoint.as_ref().map(|it| it.step), is_own(old)));
    let Some(old) = best else { return };
    if !is_own(old) {
        (new.number, new.chain) = (unit.next_number(), old.chain);
        new.lineage.clone_from(&old.lineage);
        new.lineage.extend((old.host != new.host).then_some(old.volunteer));
    }
    (new.resumed_from, new.checkpoint) = (old.checkpoint.clone(), old.checkpoint.clone());
}

//! Chooses the checkpoint that a new replica starts from. A *chain* is a sequence of replicas that
//! resume from each other's checkpoints.

use std::collections::BTreeSet;

use crate::unit::WorkUnit;
use crate::unit::replica::Replica;

/// Once a unit has this many replicas, its chains are not continued. This bounds the row's size.
const CONTINUED_MAX: usize = 256;

/// Starts `new` from the furthest checkpoint that it may use, outside the `tainted` chains.
///
/// A checkpoint that is entirely the host's own work starts a new chain, for which the host is
/// responsible. Any other continues its author's chain, if `may_continue` accepts that replica.
pub(crate) fn resume(
    unit: &WorkUnit,
    new: &mut Replica,
    tainted: &BTreeSet<u16>,
    may_continue: impl Fn(&Replica) -> bool,
) {
    let is_own_work = |old: &Replica| old.host == new.host && old.lineage.is_empty();
    let can_continue = |old: &Replica| {
        unit.current().len() < CONTINUED_MAX
            && (old.host_error().is_none() || old.host == new.host)
            && unit.continuation(old.number).is_none()
            && unit.conflicts(old).next().is_none()
            && may_continue(old)
    };
    let best = unit
        .checkpointed()
        .filter(|old| !tainted.contains(&old.chain) && (is_own_work(old) || can_continue(old)))
        .max_by_key(|old| (old.checkpoint.as_ref().map(|it| it.step), is_own_work(old)));
    let Some(old) = best else { return };
    if !is_own_work(old) {
        (new.number, new.chain) = (unit.next_number(), old.chain);
        new.lineage.clone_from(&old.lineage);
        new.lineage.extend((old.host != new.host).then_some(old.volunteer));
    }
    (new.resumed_from, new.checkpoint) = (old.checkpoint.clone(), old.checkpoint.clone());
}

//! Finds the votes that one person cast as several volunteers, before their accounts were merged.

use crate::base::id::UnitId;
use crate::engine::state::rows::Rows;
use crate::host::Host;
use crate::unit::replica::Replica;

/// The numbers of the replicas whose vote repeats an earlier one of the same account. The unit must
/// be loaded with its hosts.
pub(crate) fn duplicate_votes(rows: &Rows, id: UnitId) -> Vec<u16> {
    let Some(unit) = rows.unit(id) else { return Vec::new() };
    if !unit.attempts().any(|replica| rows.host(replica.host).has_merged_owner()) {
        return Vec::new();
    }
    let tainted = rows.tainted_chains(id);
    let counts = |vote: &&Replica| !vote.is_lost() && !tainted.contains(&vote.chain);
    let (mut voted, mut duplicates) = (Vec::<&Host>::new(), Vec::new());
    for vote in unit.voters().filter(counts) {
        let hosts: Vec<&Host> = unit.chain(vote).map(|replica| rows.host(replica.host)).collect();
        match hosts.iter().any(|host| voted.iter().any(|other| other.has_same_owner(host))) {
            true => duplicates.push(vote.number),
            false => voted.extend(hosts),
        }
    }
    duplicates
}

/// Removes those votes. Their results are still compared, and paid if they agree.
pub(crate) fn remove_duplicate_votes(rows: &mut Rows, id: UnitId) {
    for number in duplicate_votes(rows, id) {
        rows.replica_mut(id.replica(number)).into_iter().for_each(Replica::remove_vote);
    }
}

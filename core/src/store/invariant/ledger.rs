//! Invariants of the credit ledger.

use std::collections::BTreeMap;

use super::snapshot::Snapshot;
use super::unit;
use super::violation::{Violation, broken, ensure};
use crate::base::id::{HostId, ReplicaId};
use crate::base::limits::PAGE_MAX;
use crate::credit::MicroCredits;
use crate::credit::ledger::{Entry, Head, Kind};
use crate::store::Store;

/// Unrevoked grants, by replica.
type Grants = BTreeMap<ReplicaId, (HostId, MicroCredits)>;

/// The hash chain is intact, no replica is paid twice, and each revocation matches its grant. The
/// unrevoked grants match the units' rows and each host's credit. The `unit` module checks that the
/// right replicas are paid.
pub(super) fn check(store: &dyn Store, snapshot: &Snapshot) -> Result<(), Violation> {
    let grants = read(store)?;
    let mut paid = Grants::new();
    for unit in &snapshot.units {
        let job = &snapshot.jobs[&unit.id.job];
        let replicas = unit.replicas.iter().filter(|replica| replica.is_paid);
        paid.extend(replicas.map(|r| (unit.replica_id(r.number), (r.host, unit::pay(r, job)))));
    }
    ensure!(grants == paid, "ledger: grants {grants:?}, units paid {paid:?}")?;
    let mut sums: BTreeMap<HostId, MicroCredits> = BTreeMap::new();
    for (host, amount) in grants.values() {
        let sum = sums.entry(*host).or_default();
        *sum = sum.plus(*amount);
    }
    for host in snapshot.hosts.values() {
        let sum = sums.get(&host.id).copied().unwrap_or_default();
        ensure!(host.credit == sum, "host {}: credit differs from ledger", host.id)?;
    }
    Ok(())
}

fn read(store: &dyn Store) -> Result<Grants, Violation> {
    let mut grants = Grants::new();
    let mut head = Head::EMPTY;
    loop {
        let page = store.ledger(head.rows, PAGE_MAX)?;
        for row in &page {
            head.follow(row).map_err(|error| broken(format_args!("ledger: {error}")))?;
            apply(&mut grants, &row.entry)?;
        }
        if page.is_empty() {
            break;
        }
    }
    ensure!(store.ledger_head()? == head, "ledger: its head is not {head:?}")?;
    Ok(grants)
}

fn apply(grants: &mut Grants, entry: &Entry) -> Result<(), Violation> {
    let Entry { kind, replica, host, amount, .. } = *entry;
    let before = match kind {
        Kind::Grant => grants.insert(replica, (host, amount)),
        Kind::REVOCATION => grants.remove(&replica),
    };
    let expected = match kind {
        Kind::Grant => None,
        Kind::REVOCATION => Some((host, amount)),
    };
    ensure!(before == expected, "ledger: {kind} for {replica} after {before:?}")
}

//! The column values of the rows that change most often. Both databases write these.

use manyhands_core::credit::ledger::{Entry, Kind, LedgerRow};
use manyhands_core::host::Host;
use manyhands_core::job::result_index::IndexEntry;
use manyhands_core::unit::WorkUnit;
use prost::Message as _;

use crate::body;
use crate::codec::{signed, stamp, unit_key};
use crate::sql::Value;

/// `id, state, ready_at, turn_host, draw_at, body`. `turn_host` is the assigned auditor.
pub(crate) fn unit(unit: &WorkUnit) -> [Value; 6] {
    [
        unit_key(unit.id).into(),
        body::unit_state_column(&unit.state).into(),
        unit.ready_at.map(stamp).into(),
        unit.audit().and_then(|audit| audit.host).map(|host| signed(host.0)).into(),
        unit.audit().map(|audit| stamp(audit.draw_at)).into(),
        body::UnitBody::from(unit).encode_to_vec().into(),
    ]
}

/// `key, unit, inputs`
pub(crate) fn result(entry: &IndexEntry) -> [Value; 3] {
    let inputs = entry.inputs.map(|inputs| inputs.0.to_vec());
    [entry.key.0.to_vec().into(), unit_key(entry.unit).into(), inputs.into()]
}

/// `id, key, next_deadline_at, volunteer, compared, seen_at, body, block, forgotten`
pub(crate) fn host(host: &Host) -> [Value; 9] {
    [
        signed(host.id.0).into(),
        host.key.0.to_vec().into(),
        host.next_deadline_at().map(stamp).into(),
        signed(host.owner().0).into(),
        host.trust().compared.into(),
        stamp(host.seen_at).into(),
        body::HostBody::from(host).encode_to_vec().into(),
        host.block.map(|block| block.as_bytes().to_vec()).into(),
        host.is_forgotten().into(),
    ]
}

/// `seq, unit, number, host, volunteer, kind, amount, at, chain`
pub(crate) fn ledger(row: &LedgerRow) -> [Value; 9] {
    let Entry { kind, replica, host, volunteer, amount, at } = &row.entry;
    [
        signed(row.seq).into(),
        unit_key(replica.unit).into(),
        replica.number.into(),
        signed(host.0).into(),
        signed(volunteer.0).into(),
        (*kind == Kind::REVOCATION).into(),
        signed(amount.0).into(),
        stamp(*at).into(),
        row.chain.0.to_vec().into(),
    ]
}

/// An entry's amount, capped so that sums cannot overflow and make SQLite switch to floats.
pub(crate) fn capped_amount(entry: &Entry) -> i64 {
    signed(entry.amount.0.min(1 << 40))
}

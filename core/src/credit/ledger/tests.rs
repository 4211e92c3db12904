//! Tests of valid ledgers, and of every way to corrupt one.

use proptest::prelude::*;

use super::*;
use crate::base::id::JobId;

fn entry(kind: Kind, number: u16, host: u64, amount: u64) -> Entry {
    Entry {
        kind,
        replica: JobId(1).unit(7).replica(number),
        host: HostId(host),
        volunteer: VolunteerId(host + 100),
        amount: MicroCredits(amount),
        at: Timestamp(1_700_000_000_000),
    }
}

fn rows(entries: impl IntoIterator<Item = Entry>) -> Vec<LedgerRow> {
    let mut head = Head::EMPTY;
    entries.into_iter().map(|entry| head.append(entry)).collect()
}

fn replay(rows: &[LedgerRow]) -> Result<Replay, RowError> {
    let mut replay = Replay::default();
    rows.iter().try_for_each(|row| replay.follow(row))?;
    Ok(replay)
}

/// The hashed layout is permanent: changing it requires a new hash domain.
#[test]
fn row_hash_layout_is_stable() {
    let row = rows([entry(Kind::Grant, 2, 3, 5)])[0];
    let bytes = [
        [0; 32].as_slice(),
        &1_u64.to_le_bytes(),
        &[0],
        &1_u64.to_le_bytes(),
        &7_u32.to_le_bytes(),
        &2_u16.to_le_bytes(),
        &3_u64.to_le_bytes(),
        &103_u64.to_le_bytes(),
        &5_u64.to_le_bytes(),
        &1_700_000_000_000_u64.to_le_bytes(),
    ]
    .concat();
    let expected = blake3::derive_key("manyhands 2026 row of the ledger v1", &bytes);
    assert_eq!(row.chain, Digest(expected));
}

#[test]
fn revocation_reduces_balance() {
    use Kind::Grant;
    let rows = rows([
        entry(Grant, 0, 1, 5),
        entry(Grant, 1, 2, 5),
        entry(Kind::REVOCATION, 0, 1, 5),
        entry(Grant, 0, 1, 5),
        entry(Grant, 2, 1, 9),
    ]);
    let replay = replay(&rows).unwrap();
    let account = replay.hosts()[&HostId(1)].1;
    assert_eq!((account.granted.0, account.taken_back.0, account.balance().0), (19, 5, 14));
    assert_eq!(replay.volunteers()[&VolunteerId(102)].balance().0, 5);
    assert_eq!(replay.head().rows, 5);
}

#[test]
fn invalid_payments_are_refused_despite_valid_chain() {
    use Kind::Grant;
    let refused = |entries: &[Entry]| replay(&rows(entries.iter().copied())).unwrap_err();
    let replica = JobId(1).unit(7).replica(0);
    let first = entry(Grant, 0, 1, 5);
    assert_eq!(refused(&[first, first]), RowError::PaidTwice(replica));
    assert_eq!(refused(&[first, entry(Grant, 0, 2, 5)]), RowError::PaidTwice(replica));
    assert_eq!(refused(&[entry(Kind::REVOCATION, 0, 1, 5)]), RowError::NotPaid(replica));
    let revocation = entry(Kind::REVOCATION, 0, 1, 5);
    assert_eq!(refused(&[first, revocation, revocation]), RowError::NotPaid(replica));
    for other in [entry(Kind::REVOCATION, 0, 1, 4), entry(Kind::REVOCATION, 0, 2, 5)] {
        assert!(matches!(refused(&[first, other]), RowError::OtherGrant { .. }));
    }
    let moved = Entry { volunteer: VolunteerId(7), ..entry(Grant, 1, 1, 5) };
    assert!(matches!(refused(&[first, moved]), RowError::OtherVolunteer { .. }));
}

fn ledgers() -> impl Strategy<Value = Vec<LedgerRow>> {
    let entry = (0_u16..4, 1_u64..4, any::<u32>()).prop_map(|(number, host, amount)| {
        let replica = JobId(amount.into()).unit(amount).replica(number);
        Entry { replica, ..entry(Kind::Grant, number, host, amount.into()) }
    });
    prop::collection::vec(entry, 1..20).prop_map(rows)
}

proptest! {
    /// A row's hash covers all of its fields.
    #[test]
    fn any_changed_field_is_found_in_its_row(
        rows in ledgers(), at: prop::sample::Index, field in 0..8, bit in 0_u32..16,
    ) {
        let mut changed = rows.clone();
        let at = at.index(rows.len());
        let row = &mut changed[at];
        let flip = |number: &mut u64| *number ^= 1_u64 << bit;
        match field {
            0 => flip(&mut row.seq),
            1 => flip(&mut row.entry.replica.unit.job.0),
            2 => row.entry.replica.unit.index ^= 1_u32 << bit,
            3 => row.entry.replica.number ^= 1_u16 << bit,
            4 => flip(&mut row.entry.host.0),
            5 => flip(&mut row.entry.volunteer.0),
            6 => flip(&mut row.entry.amount.0),
            _ => flip(&mut row.entry.at.0),
        }
        let mut head = Head::EMPTY;
        let first_invalid = changed.iter().position(|row| head.follow(row).is_err());
        prop_assert_eq!(first_invalid, Some(at));
    }

    /// Moving, dropping or inserting rows breaks the chain or changes the head.
    #[test]
    fn any_moved_dropped_or_added_row_is_found(
        rows in ledgers(), a: prop::sample::Index, b: prop::sample::Index, mutation in 0..3,
    ) {
        let last_row = *rows.last().unwrap();
        let mut changed = rows.clone();
        let a = a.index(rows.len());
        let b = b.index(rows.len());
        match mutation {
            0 => changed.swap(a, b),
            1 => drop(changed.remove(a)),
            _ => changed.insert(b, rows[a]),
        }
        let mut head = Head::EMPTY;
        let is_valid = changed.iter().all(|row| head.follow(row).is_ok());
        let is_same = is_valid && head == Head { rows: last_row.seq, chain: last_row.chain };
        prop_assert_eq!(is_same, changed == rows);
    }
}

//! The ledger table: numbered credit entries that form a hash chain.

use manyhands_core::base::id::{HostId, VolunteerId};
use manyhands_core::base::time::Timestamp;
use manyhands_core::credit::MicroCredits;
use manyhands_core::credit::ledger::{Entry, Head, Kind, LedgerRow};
use manyhands_core::store::StoreError;

use super::codec::{corrupt, digest, narrow, signed, unit_id, unsigned};
use super::columns::{self, capped_amount};
use super::sql::{Columns, Queries as _, Row, Sql, params};

/// Rows per query during the migration.
const PAGE: u64 = 1_000;

const QUERY: &str = "select seq, unit, number, host, volunteer, kind, amount, at, chain from ledger
                     where seq > ?1 order by seq limit ?2";

/// Appends a row and updates `voucher`, the table of credit totals per job and host. The primary
/// key rejects a duplicate `seq`.
pub(super) fn append(connection: &impl Sql, row: &LedgerRow) -> Result<(), StoreError> {
    let sql = "insert into ledger (seq, unit, number, host, volunteer, kind, amount, at, chain)
               values (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9)";
    connection.execute(sql, columns::ledger(row))?;

    let Entry { kind, replica, host, volunteer, .. } = &row.entry;
    let job = signed(replica.unit.job.0);
    let host = signed(host.0);
    let credit = capped_amount(&row.entry);
    let sql = match *kind {
        Kind::Grant => {
            "insert into voucher (job, host, volunteer, replicas, credit) values (?1, ?2, ?3, 1, ?4)
             on conflict (job, host) do update
             set replicas = voucher.replicas + 1, credit = voucher.credit + ?4"
        }
        Kind::REVOCATION => {
            "insert into voucher (job, host, volunteer, replicas, credit) values (?1, ?2, ?3, 0, 0)
             on conflict (job, host) do update
             set replicas = case when voucher.replicas > 0 then voucher.replicas - 1 else 0 end,
                 credit = case when voucher.credit > ?4 then voucher.credit - ?4 else 0 end"
        }
    };
    connection.execute(sql, [job, host, signed(volunteer.0), credit]).map(drop)
}

/// Reads up to `limit` rows, skipping the first `skip`.
pub(super) fn rows(
    connection: &impl Sql,
    skip: u64,
    limit: u64,
) -> Result<Vec<LedgerRow>, StoreError> {
    connection.list(QUERY, [signed(skip), signed(limit)], decode)
}

pub(super) fn head(connection: &impl Sql) -> Result<Head, StoreError> {
    let sql = "select seq, chain from ledger order by seq desc limit 1";
    let head = connection.one(sql, (), |(seq, chain): (i64, Vec<u8>)| {
        Ok(Head { rows: unsigned("ledger row", seq)?, chain: digest(&chain)? })
    });
    Ok(head?.unwrap_or(Head::EMPTY))
}

/// A migration step: computes the hash chain over existing rows, which must be numbered from 1.
pub(super) fn chain_rows(connection: &impl Sql) -> Result<(), StoreError> {
    let mut head = Head::EMPTY;
    loop {
        let page: Vec<StoredRow> = connection.list(QUERY, [signed(head.rows), signed(PAGE)], Ok)?;
        if page.is_empty() {
            return Ok(());
        }
        for StoredRow(numbers, _unchained) in page {
            let row = head.append(entry(&numbers)?);
            if numbers[0] != signed(row.seq) {
                return Err(corrupt("ledger", format!("row {} is missing", row.seq)));
            }
            let sql = "update ledger set chain = ?2 where seq = ?1";
            connection.execute(sql, params![numbers[0], row.chain.0])?;
        }
    }
}

/// `seq, unit, number, host, volunteer, kind, amount, at`, then `chain`.
struct StoredRow([i64; 8], Vec<u8>);

impl Columns for StoredRow {
    fn read(row: &dyn Row) -> Result<Self, StoreError> {
        let mut numbers = [0; 8];
        for (at, number) in numbers.iter_mut().enumerate() {
            *number = row.get(at)?;
        }
        Ok(Self(numbers, row.get(8)?))
    }
}

fn decode(StoredRow(numbers, chain): StoredRow) -> Result<LedgerRow, StoreError> {
    let seq = unsigned("ledger row", numbers[0])?;
    Ok(LedgerRow { seq, entry: entry(&numbers)?, chain: digest(&chain)? })
}

fn entry(numbers: &[i64; 8]) -> Result<Entry, StoreError> {
    let [_seq, unit, number, host, volunteer, kind, amount, at] = *numbers;
    Ok(Entry {
        kind: decode_kind(kind)?,
        replica: unit_id(unit)?.replica(narrow("replica number", number)?),
        host: HostId(unsigned("host id", host)?),
        volunteer: VolunteerId(unsigned("volunteer id", volunteer)?),
        amount: MicroCredits(unsigned("amount", amount)?),
        at: Timestamp(unsigned("time of a ledger row", at)?),
    })
}

fn decode_kind(column: i64) -> Result<Kind, StoreError> {
    match column {
        0 => Ok(Kind::Grant),
        1 => Ok(Kind::REVOCATION),
        other => Err(corrupt("kind of a ledger row", other)),
    }
}

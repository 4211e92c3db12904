//! The export format of the credit ledger: one line of canonical JSON per row, followed by a signed
//! *head* with the row count and the final hash.

use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{HostId, JobId, VolunteerId};
use manyhands_core::base::time::Timestamp;
use manyhands_core::credit::MicroCredits;
use manyhands_core::credit::ledger::{Entry, Head, Kind, LedgerRow};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{DocumentError, Signed, canonical, content_error, sign, verify};
use crate::identity::{Context, Identity};

/// The context in which a ledger's head is signed.
pub const LEDGER_SIGNATURE: Context = Context::new("manyhands ledger head v1");

/// Maximum line length. A row has about 250 bytes, and the head about 350.
pub const LINE_BYTES_MAX: usize = 1_024;

/// The value of the head's `document` member, which rows do not have.
const DOCUMENT: &str = "manyhands ledger head 1";

/// A line of an exported ledger.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Line {
    /// A row.
    Row(LedgerRow),
    /// The last line, with the row count and the final hash.
    Head(Signed<Head>),
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct RowLine {
    amount: u64,
    at_ms: u64,
    chain: String,
    host: u64,
    job: u64,
    kind: RowKind,
    replica: u16,
    seq: u64,
    unit: u32,
    volunteer: u64,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum RowKind {
    Grant,
    TakeBack,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct HeadLine {
    document: String,
    hash: String,
    rows: u64,
}

/// Encodes a row, without a line terminator.
///
/// # Errors
/// If a number is too large for canonical JSON.
pub fn row_line(row: &LedgerRow) -> Result<Vec<u8>, DocumentError> {
    let Entry { kind, replica, host, volunteer, amount, at } = row.entry;
    let line = RowLine {
        amount: amount.0,
        at_ms: at.0,
        chain: row.chain.to_string(),
        host: host.0,
        job: replica.unit.job.0,
        kind: match kind {
            Kind::Grant => RowKind::Grant,
            Kind::REVOCATION => RowKind::TakeBack,
        },
        replica: replica.number,
        seq: row.seq,
        unit: replica.unit.index,
        volunteer: volunteer.0,
    };
    Ok(canonical::write(&serde_json::to_value(line).map_err(content_error)?)?)
}

/// Encodes and signs the head, without a line terminator.
///
/// # Errors
/// If a number is too large for canonical JSON.
pub fn head_line(identity: &Identity, head: Head) -> Result<Vec<u8>, DocumentError> {
    let Head { rows, chain } = head;
    let line = HeadLine { document: DOCUMENT.to_owned(), hash: chain.to_string(), rows };
    sign(identity, LEDGER_SIGNATURE, &line)
}

/// Parses a line, and verifies its signature if it is the head.
/// [`Replay`](manyhands_core::credit::ledger::Replay) verifies the hash chain.
///
/// # Errors
/// If the line is neither a valid row nor a correctly signed head.
pub fn read_line(line: &[u8]) -> Result<Line, DocumentError> {
    let value = canonical::read(line, LINE_BYTES_MAX)?;
    if value.get("document").is_some() {
        return read_head(value).map(Line::Head);
    }
    let row_error = |error: &dyn std::fmt::Display| DocumentError::Row(error.to_string());
    let row: RowLine = serde_json::from_value(value).map_err(|error| row_error(&error))?;
    let entry = Entry {
        kind: match row.kind {
            RowKind::Grant => Kind::Grant,
            RowKind::TakeBack => Kind::REVOCATION,
        },
        replica: JobId(row.job).unit(row.unit).replica(row.replica),
        host: HostId(row.host),
        volunteer: VolunteerId(row.volunteer),
        amount: MicroCredits(row.amount),
        at: Timestamp(row.at_ms),
    };
    let chain = read_hash(&row.chain).ok_or_else(|| row_error(&"`chain` is malformed"))?;
    Ok(Line::Row(LedgerRow { seq: row.seq, entry, chain }))
}

fn read_head(value: Value) -> Result<Signed<Head>, DocumentError> {
    let Signed { signer, body } = verify::<HeadLine>(LEDGER_SIGNATURE, value)?;
    if body.document != DOCUMENT {
        return Err(content_error(format!("`document` must be {DOCUMENT:?}")));
    }
    let chain = read_hash(&body.hash).ok_or_else(|| content_error("`hash` is malformed"))?;
    Ok(Signed { signer, body: Head { rows: body.rows, chain } })
}

/// Parses a hash. Rejects upper case, so that a hash has only one encoding.
fn read_hash(text: &str) -> Option<Digest> {
    text.parse().ok().filter(|digest: &Digest| digest.to_string() == text)
}

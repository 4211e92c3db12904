//! Verifies an exported ledger by replaying its rows up to the *head* (the signed last line).

use std::fs::File;
use std::io::{self, BufRead, BufReader, Read as _};
use std::path::Path;

use manyhands_core::credit::ledger::{Head, Replay, RowError};
use manyhands_os::advice;
use manyhands_proto::document::ledger::{LINE_BYTES_MAX, Line, read_line};
use manyhands_proto::document::{DocumentError, Signed};
use manyhands_proto::identity::PublicKey;
use thiserror::Error;

/// A ledger that passed verification.
#[derive(Debug)]
pub struct Verified {
    /// The signing key. The caller must check that it belongs to the expected coordinator.
    pub signer: PublicKey,
    /// The row count and the final hash.
    pub head: Head,
    /// The final balances.
    pub replay: Replay,
}

/// The first error in an exported ledger.
#[derive(Debug, Error)]
pub enum VerifyError {
    /// The file cannot be read.
    #[error("{}", advice::file(.0))]
    Io(#[from] io::Error),
    /// A line is too long for a row.
    #[error("line {line}: too long for a ledger row (more than {LINE_BYTES_MAX} bytes)")]
    Long {
        /// The line number, counted from 1.
        line: u64,
    },
    /// A line is neither a row nor a signed head.
    #[error("line {line}: {error}")]
    Line {
        /// The line number, counted from 1.
        line: u64,
        /// The parse error.
        error: DocumentError,
    },
    /// A row does not continue the hash chain, or breaks the ledger's rules.
    #[error("line {line}, row {seq}: {error}")]
    Row {
        /// The line number, counted from 1.
        line: u64,
        /// The sequence number that the row contains.
        seq: u64,
        /// The violation.
        error: RowError,
    },
    /// The signed head is missing.
    #[error(
        "the signed last line is missing after row {rows}; the file is truncated, so export it \
         again"
    )]
    NoHead {
        /// The number of rows in the file.
        rows: u64,
    },
    /// The signed head does not match the rows.
    #[error(
        "line {line}: the signed last line covers {} rows with hash {}, but the file has {} with \
         hash {}; rows were removed or added",
        head.rows, head.chain, found.rows, found.chain
    )]
    OtherHead {
        /// The line number, counted from 1.
        line: u64,
        /// The signed head.
        head: Head,
        /// The head computed from the rows.
        found: Head,
    },
    /// There is data after the signed head.
    #[error("line {line}: unexpected data after the signature line, which must be last")]
    AfterHead {
        /// The line number, counted from 1.
        line: u64,
    },
}

/// Verifies an exported ledger. This function blocks.
///
/// # Errors
/// The first error in the file.
pub fn verify(path: &Path) -> Result<Verified, VerifyError> {
    replay(BufReader::new(File::open(path)?))
}

fn replay(mut file: impl BufRead) -> Result<Verified, VerifyError> {
    let mut replay = Replay::default();
    let mut bytes = Vec::with_capacity(LINE_BYTES_MAX);
    for line in 1.. {
        match next_line(&mut file, &mut bytes, line)? {
            None => break,
            Some(Line::Row(row)) => {
                let seq = row.seq;
                replay.follow(&row).map_err(|error| VerifyError::Row { line, seq, error })?;
            }
            Some(Line::Head(Signed { signer, body: head })) => {
                let found = replay.head();
                if head != found {
                    return Err(VerifyError::OtherHead { line, head, found });
                }
                bytes.clear();
                if file.by_ref().take(1).read_until(b'\n', &mut bytes)? > 0 {
                    return Err(VerifyError::AfterHead { line: line + 1 });
                }
                return Ok(Verified { signer, head, replay });
            }
        }
    }
    Err(VerifyError::NoHead { rows: replay.head().rows })
}

/// Parses the next line, reading up to [`LINE_BYTES_MAX`] bytes. Returns `None` at the end.
fn next_line(
    file: &mut impl BufRead,
    bytes: &mut Vec<u8>,
    line: u64,
) -> Result<Option<Line>, VerifyError> {
    bytes.clear();
    let max = LINE_BYTES_MAX as u64;
    if file.by_ref().take(max).read_until(b'\n', bytes)? == 0 {
        return Ok(None);
    }
    if bytes.len() >= LINE_BYTES_MAX && !bytes.ends_with(b"\n") {
        return Err(VerifyError::Long { line });
    }
    read_line(bytes).map(Some).map_err(|error| VerifyError::Line { line, error })
}

#[cfg(test)]
mod tests {
    use manyhands_core::base::id::{HostId, JobId, VolunteerId};
    use manyhands_core::base::time::Timestamp;
    use manyhands_core::credit::MicroCredits;
    use manyhands_core::credit::ledger::{Entry, Kind};
    use manyhands_proto::document::ledger::{head_line, row_line};
    use manyhands_proto::identity::Identity;

    use super::*;

    fn lines() -> Vec<String> {
        let mut head = Head::EMPTY;
        let entry = |kind, unit| Entry {
            kind,
            replica: JobId(1).unit(unit).replica(0),
            host: HostId(1),
            volunteer: VolunteerId(1),
            amount: MicroCredits(7),
            at: Timestamp(1),
        };
        let entries = [entry(Kind::Grant, 1), entry(Kind::Grant, 2), entry(Kind::REVOCATION, 1)];
        let rows = entries.map(|entry| row_line(&head.append(entry)).unwrap());
        let last = head_line(&Identity::from_seed(&[1; 32]), head).unwrap();
        rows.into_iter().chain([last]).map(|line| String::from_utf8(line).unwrap()).collect()
    }

    fn error(lines: &[String]) -> String {
        replay((lines.join("\n") + "\n").as_bytes()).unwrap_err().to_string()
    }

    #[test]
    fn intact_ledger_yields_balances_and_signer() {
        let verified = replay(lines().join("\n").as_bytes()).unwrap();
        let account = verified.replay.hosts()[&HostId(1)].1;
        assert_eq!((verified.head.rows, account.balance()), (3, MicroCredits(7)));
        assert_eq!(verified.signer, Identity::from_seed(&[1; 32]).public_key());
    }

    #[test]
    fn errors_include_the_line_number() {
        let intact = lines();
        let without = |at: usize| [&intact[..at], &intact[at + 1..]].concat();
        let edited = |at: usize, line: String| [&intact[..at], &[line], &intact[at + 1..]].concat();
        assert!(error(&intact[..3]).contains("the signed last line is missing after row 3"));
        assert!(replay(&b""[..]).unwrap_err().to_string().contains("after row 0"));
        assert!(error(&without(1)).starts_with("line 2, row 3: expected row 2 but found row 3"));
        assert!(error(&without(2)).starts_with("line 3: the signed last line covers 3 rows"));
        let swapped = [intact[1].clone(), intact[0].clone(), intact[2].clone(), intact[3].clone()];
        assert!(error(&swapped).starts_with("line 1, row 2: expected row 1 but found row 2"));
        let inflated = edited(1, intact[1].replace("\"amount\":7", "\"amount\":9"));
        assert!(error(&inflated).starts_with("line 2, row 2: the chain hash does not match"));
        assert!(error(&edited(3, intact[3].replace("rows\":3", "rows\":2"))).contains("signature"));
        let spaced = edited(0, "{\"amount\": 7}".to_owned());
        assert!(error(&spaced).contains("line 1: the file was edited or reformatted"));
        assert!(error(&edited(0, "{}".to_owned())).contains("line 1: invalid ledger row"));
        let long = edited(0, "x".repeat(5_000));
        assert!(error(&long).contains("line 1: too long for a ledger row (more than 1024 bytes)"));
        let trailing = [intact.clone(), vec![String::new()]].concat();
        assert!(error(&trailing).contains("line 5: unexpected data"));
        let not_utf8 = replay(&b"{\"\xff\":1}\n"[..]).unwrap_err().to_string();
        assert_eq!(not_utf8, "line 1: invalid UTF-8 at byte 2");
    }
}

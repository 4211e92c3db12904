//! Downloads the ledger, and verifies it against its *head* (the signed row count and final hash).

use std::fs::File;
use std::io::{self, BufRead as _, BufReader, BufWriter, Read as _, Write as _};
use std::path::{Path, PathBuf};

use manyhands_core::credit::ledger::{Head, Replay, RowError};
use manyhands_os::advice;
use manyhands_proto::convert::{WireError, ledger_rows};
use manyhands_proto::document::ledger::{Line, read_line, row_line};
use manyhands_proto::document::{DocumentError, Signed};
use manyhands_proto::v1;
use tempfile::NamedTempFile;
use thiserror::Error;
use tonic::Status;

use crate::internal::ExportTargetInUse;
use crate::overwrite::{is_contained, rename_to_backup};
use crate::session::Session;

const PAGE_SIZE: u64 = 1_000;

/// Upper bound on the length of a line in an export.
const LINE_BYTES_MAX: u64 = 64 << 10;

/// An error while exporting the ledger.
#[derive(Debug, Error)]
pub enum ExportError {
    /// The file cannot be written.
    #[error("{}: {}", path.display(), advice::new_file(error))]
    Io {
        /// The file.
        path: PathBuf,
        /// The underlying error.
        error: io::Error,
    },
    /// The path exists and is not an earlier export.
    #[error("{} exists and is not an exported ledger: choose another name", .0.display())]
    Taken(PathBuf),
    /// The coordinator's response is malformed.
    #[error("invalid ledger from the coordinator: {0}")]
    Wire(#[from] WireError),
    /// The signed head is invalid.
    #[error("the coordinator sent an invalid signed summary of the ledger: {0}")]
    Head(DocumentError),
    /// A row does not continue the hash chain, or breaks the ledger's rules.
    #[error("the coordinator's ledger is corrupt: row {seq}: {error}")]
    Row {
        /// The row number.
        seq: u64,
        /// The violation.
        error: RowError,
    },
    /// A row cannot be encoded.
    #[error("cannot export row {seq} of the ledger: {error}")]
    Line {
        /// The row number.
        seq: u64,
        /// The underlying error.
        error: DocumentError,
    },
    /// The coordinator sent the wrong number of rows after this one.
    #[error("the coordinator's ledger is incomplete: rows are missing after row {0}")]
    Short(u64),
    /// The rows do not match the signed head.
    #[error("the coordinator's ledger is corrupt: its rows do not match its signed summary")]
    Other,
    /// A request to the coordinator failed.
    #[error("{}", .0.message())]
    Refused(#[from] Status),
}

/// Exports the current ledger. The file gets its final name only when it is complete.
///
/// # Errors
/// If a request fails, the ledger is invalid, or the file cannot be written.
pub async fn export(session: &Session, path: &Path) -> Result<Signed<Head>, ExportError> {
    let io = |error| ExportError::Io { path: path.to_owned(), error };
    if !is_replaceable(path).map_err(io)? {
        return Err(ExportTargetInUse(path.to_owned()));
    }
    // Write through a link, since replacing one such as /dev/stdout would break its other users.
    let path = &path.canonicalize().unwrap_or_else(|_| path.to_owned());
    let reply = session.ledger().head(v1::LedgerHeadRequest {}).await?.into_inner();
    let head = match read_line(&reply.document).map_err(ExportError::Head)? {
        Line::Head(head) => head,
        Line::Row(_) => return Err(ExportError::Head(DocumentError::Member("document"))),
    };
    let dir = path.parent().filter(|dir| !dir.as_os_str().is_empty());
    let file = NamedTempFile::new_in(dir.unwrap_or_else(|| Path::new("."))).map_err(io)?;
    let mut file = BufWriter::new(file);
    let mut replay = Replay::default();
    while replay.head().rows < head.body.rows {
        export_page(session, head.body.rows, &mut replay, |line| {
            file.write_all(line).and_then(|()| file.write_all(b"\n")).map_err(io)
        })
        .await?;
    }
    if replay.head() != head.body {
        return Err(ExportError::Other); // the rows do not match the signed head
    }
    file.write_all(&reply.document).and_then(|()| file.write_all(b"\n")).map_err(io)?;
    let file = file.into_inner().map_err(|error| io(error.into_error()))?;
    file.as_file().sync_all().map_err(io)?;
    // Back up an old export if it has rows that the new one lacks. This happens after a restore, or
    // if it came from another grid.
    let is_row = |line: &[u8]| !matches!(read_line(line), Ok(Line::Head(_)));
    if path.exists() && !is_contained(path, file.path(), is_row).map_err(io)? {
        rename_to_backup(path).map_err(io)?;
    }
    manyhands_os::disk::persist(file.into_temp_path(), path).map_err(io)?;
    Ok(head)
}

/// Whether `path` is absent, empty or an earlier export.
fn is_replaceable(path: &Path) -> io::Result<bool> {
    match path.metadata() {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(true),
        Err(error) => return Err(error),
        Ok(metadata) if !metadata.is_file() => return Ok(false),
        Ok(_) => {}
    }
    let mut first = Vec::new();
    BufReader::new(File::open(path)?.take(LINE_BYTES_MAX)).read_until(b'\n', &mut first)?;
    Ok(first.is_empty() || read_line(first.trim_ascii_end()).is_ok())
}

/// Downloads the next page of the `total` rows, and passes each encoded row to `write`.
async fn export_page(
    session: &Session,
    total: u64,
    replay: &mut Replay,
    mut write: impl FnMut(&[u8]) -> Result<(), ExportError>,
) -> Result<(), ExportError> {
    let skip = replay.head().rows;
    let limit = u32::try_from((total - skip).min(PAGE_SIZE)).unwrap_or(u32::MAX);
    let request = v1::LedgerRowsRequest { skip, limit };
    let rows = ledger_rows(session.ledger().rows(request).await?.into_inner())?;
    if rows.is_empty() || rows.len() as u64 > u64::from(limit) {
        return Err(ExportError::Short(skip)); // wrong number of rows
    }
    for row in rows {
        let seq = row.seq;
        replay.follow(&row).map_err(|error| ExportError::Row { seq, error })?;
        write(&row_line(&row).map_err(|error| ExportError::Line { seq, error })?)?;
    }
    Ok(())
}

//! The on-disk list of peers that this worker has connected to, so that it knows peers after a
//! restart even without a coordinator. Each line is:
//!
//! ```text
//! KEY IP:PORT LINKED_AT_MS RECORD
//! ```
//!
//! `RECORD` is the peer's signed record in hexadecimal, or `-`. The file may be stale or tampered
//! with, so records are verified and the peer table applies its usual limits.

use std::fs::{self, File};
use std::io::{self, Read as _};
use std::net::SocketAddr;
use std::path::Path;

use manyhands_core::base::key::Key;
use manyhands_core::base::time::Timestamp;
use manyhands_core::peer::table::{Remembered, TRIED_MAX};
use manyhands_core::peer::{PeerAddress, SignedRecord};
use manyhands_proto::identity::PublicKey;
use manyhands_proto::peer::{self, RECORD_BYTES_MAX};
use manyhands_proto::v1;
use prost::Message as _;

/// A hex-encoded record plus the other fields.
const LINE_BYTES_MAX: usize = 2 * RECORD_BYTES_MAX + 256;

/// Anything beyond this size is ignored.
const FILE_BYTES_MAX: u64 = (TRIED_MAX * LINE_BYTES_MAX) as u64;

/// Reads the entries. They are only hints, so unreadable ones are skipped.
pub(super) fn read(path: &Path) -> Vec<Remembered> {
    let mut text = String::new();
    let result = File::open(path).and_then(|it| it.take(FILE_BYTES_MAX).read_to_string(&mut text));
    if let Err(error) = result
        && error.kind() != io::ErrorKind::NotFound
    {
        tracing::warn!(path = %path.display(), %error, "cannot read the list of known workers");
    }
    text.lines().take(TRIED_MAX).filter_map(parse_line).collect()
}

/// Replaces the file atomically.
pub(super) fn write(path: &Path, peers: &[Remembered]) -> io::Result<()> {
    let text: String = peers.iter().filter_map(format_line).collect();
    let new = path.with_extension("new");
    fs::write(&new, text)?;
    fs::rename(new, path)
}

fn format_line(peer: &Remembered) -> Option<String> {
    let key = PublicKey::from_bytes(peer.key.as_bytes()).ok()?;
    let record = match &peer.record {
        None => "-".to_owned(),
        Some(record) => to_hex(&v1::PeerRecord::from(record.clone()).encode_to_vec()),
    };
    let (address, linked_at) = (peer.address.socket_addr(), peer.linked_at.0);
    Some(format!("{key} {address} {linked_at} {record}\n"))
}

fn parse_line(line: &str) -> Option<Remembered> {
    let mut fields = line.split(' ');
    let key: PublicKey = fields.next()?.parse().ok()?;
    let socket: SocketAddr = fields.next()?.parse().ok()?;
    let linked_at = Timestamp(fields.next()?.parse().ok()?);
    let record = fields.next().filter(|field| *field != "-").and_then(parse_record);
    let address = PeerAddress::new(socket.ip(), socket.port()).ok()?;
    Some(Remembered { key: Key(*key.as_bytes()), address, linked_at, record })
}

/// Decodes a record and verifies its signatures.
fn parse_record(field: &str) -> Option<SignedRecord> {
    if field.len() > 2 * RECORD_BYTES_MAX {
        return None;
    }
    peer::open(v1::PeerRecord::decode(&*from_hex(field)?).ok()?).ok()
}

fn to_hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

fn from_hex(hex: &str) -> Option<Vec<u8>> {
    let digits: Option<Vec<u8>> = hex.chars().map(|c| u8::try_from(c.to_digit(16)?).ok()).collect();
    let digits = digits.filter(|digits| digits.len().is_multiple_of(2))?;
    Some(digits.as_chunks().0.iter().map(|[high, low]| high << 4 | low).collect())
}

#[cfg(test)]
mod tests {
    use manyhands_core::peer::Record;

    use super::*;

    fn entry(seed: u8, has_record: bool) -> Remembered {
        let (identity, key) = (crate::testing::identity(seed), crate::testing::key(seed));
        let address = PeerAddress::new([10, 0, 0, seed].into(), 7_777).unwrap();
        let record = Record::new(Key([9; 32]), key, vec![address], 1, Timestamp(5)).unwrap();
        let record = peer::sign(&identity, record).filter(|_| has_record);
        Remembered { key, address, linked_at: Timestamp(3), record }
    }

    #[test]
    fn entries_round_trip() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("peers");
        assert_eq!(read(&path), []);
        let peers = [entry(1, true), entry(2, false)];
        write(&path, &peers).unwrap();
        assert_eq!(read(&path), peers);
    }

    #[test]
    fn tampered_file_yields_no_forged_records_or_invalid_addresses() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("peers");
        write(&path, &[entry(1, true)]).unwrap();
        let text = fs::read_to_string(&path).unwrap();
        let (head, record) = text.trim().rsplit_once(' ').unwrap();
        // The signature is at the end.
        let forged = format!("{}{}", &record[..record.len() - 2], "00");
        let privileged_port = head.replace(":7777", ":25");
        let long = "f".repeat(2 * RECORD_BYTES_MAX + 2);
        fs::write(
            &path,
            format!("{head} {forged}\n{privileged_port} -\nnonsense\n\n{head} {long}\n"),
        )
        .unwrap();
        let peer = Remembered { record: None, ..entry(1, true) };
        assert_eq!(read(&path), [peer.clone(), peer]);
    }
}

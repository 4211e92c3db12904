//! The checkpoint header, which names the module and the unit, and holds the state hash.

use std::io::{self, Read, Seek, SeekFrom, Write};

use manyhands_prepare::PROFILE;

use crate::checkpoint::{CheckpointError, Identity};

/// The version of the file format. Changes to the meaning of a module bump the profile instead.
pub const VERSION: u32 = 1;

const MAGIC: [u8; 8] = *b"MHSTATE\n";
/// Magic, version, profile, module, unit, step, state length and state hash.
pub(super) const HEADER_BYTES: usize = 8 + 4 + 4 + 32 + 32 + 8 + 8 + 32;

#[derive(Debug, Clone, Copy)]
pub(crate) struct Header {
    pub(super) identity: Identity,
    pub(crate) step: u64,
    /// The length of the uncompressed canonical state.
    pub(super) state_bytes: u64,
    pub(crate) state_hash: [u8; 32],
}

impl Header {
    /// Rejects a checkpoint of another module or unit.
    pub(super) fn check(&self, identity: &Identity) -> Result<(), CheckpointError> {
        if self.identity.module != identity.module {
            return Err(CheckpointError::Foreign { what: "module" });
        }
        if self.identity.unit != identity.unit {
            return Err(CheckpointError::Foreign { what: "work unit" });
        }
        Ok(())
    }
}

/// Writes the header into the space reserved for it at the start of the file.
pub(super) fn write_header(file: &mut (impl Write + Seek), header: &Header) -> io::Result<()> {
    let mut bytes = Vec::with_capacity(HEADER_BYTES);
    bytes.extend_from_slice(&MAGIC);
    bytes.extend_from_slice(&VERSION.to_le_bytes());
    bytes.extend_from_slice(&PROFILE.to_le_bytes());
    bytes.extend_from_slice(&header.identity.module);
    bytes.extend_from_slice(&header.identity.unit);
    bytes.extend_from_slice(&header.step.to_le_bytes());
    bytes.extend_from_slice(&header.state_bytes.to_le_bytes());
    bytes.extend_from_slice(&header.state_hash);
    file.seek(SeekFrom::Start(0))?;
    file.write_all(&bytes)
}

/// Reads the header. An unsupported version is rejected before the other fields are parsed.
pub(super) fn read_header(file: &mut impl Read) -> Result<Header, CheckpointError> {
    if read_field::<8>(file)? != MAGIC {
        return Err(CheckpointError::NotACheckpoint);
    }
    for (field, expected) in [("format", VERSION), ("profile", PROFILE)] {
        let actual = u32::from_le_bytes(read_field(file)?);
        if actual != expected {
            return Err(CheckpointError::Version { what: field, found: actual, expected });
        }
    }
    Ok(Header {
        identity: Identity { module: read_field(file)?, unit: read_field(file)? },
        step: u64::from_le_bytes(read_field(file)?),
        state_bytes: u64::from_le_bytes(read_field(file)?),
        state_hash: read_field(file)?,
    })
}

fn read_field<const N: usize>(file: &mut impl Read) -> Result<[u8; N], CheckpointError> {
    let mut bytes = [0; N];
    file.read_exact(&mut bytes).map_err(|_too_short| CheckpointError::NotACheckpoint)?;
    Ok(bytes)
}

//! Converts claims: requests to lease units that a host assigned to itself during an outage.

use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::JobId;
use manyhands_core::base::limits::BATCH_MAX;

use crate::convert::error::WireError;
use crate::convert::field::{check_count, digest, digest_bytes};
use crate::v1;

/// Decodes a claim into its job and its unit indices, each with the commitment to its result.
///
/// # Errors
/// If there are more than [`BATCH_MAX`] units, or a commitment does not have 32 bytes.
pub fn claim(wire: &v1::Claim) -> Result<(JobId, Vec<(u32, Digest)>), WireError> {
    check_count("claim.units", BATCH_MAX, wire.units.len())?;
    let convert = |(index, unit): (usize, &v1::ChosenUnit)| {
        let commitment = digest("sealed", &unit.sealed);
        let commitment = commitment.map_err(|e| e.within(&format!("claim.units[{index}]")))?;
        Ok((unit.unit, commitment))
    };
    let units = wire.units.iter().enumerate().map(convert).collect::<Result<_, WireError>>()?;
    Ok((JobId(wire.job), units))
}

/// Encodes a claim.
#[must_use]
pub fn claim_message(job: JobId, units: &[(u32, Digest)]) -> v1::Claim {
    let convert = |(unit, commitment): &(u32, Digest)| v1::ChosenUnit {
        unit: *unit,
        sealed: digest_bytes(commitment),
    };
    v1::Claim { job: job.0, units: units.iter().map(convert).collect() }
}

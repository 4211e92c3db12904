//! A job's confidence: the accepted error rate, and the attackers against which it must hold.

/// The accepted share of wrong results, and the assumed shares of hostile and colluding work.
///
/// "1e-3 against 20 % colluding" is `error_ppb: 1_000_000`, with 200,000 for both shares.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Confidence {
    /// Wrong results per billion, 1 to [`ERROR_PPB_MAX`](Self::ERROR_PPB_MAX).
    pub error_ppb: u32,
    /// The share of all work that dishonest or faulty hosts do, in millionths; 1 to
    /// [`HOSTILE_PPM_MAX`](Self::HOSTILE_PPM_MAX).
    pub hostile_ppm: u32,
    /// The share of all work that colluding hosts do, in millionths; at most `hostile_ppm` and
    /// [`COLLUDING_PPM_MAX`](Self::COLLUDING_PPM_MAX).
    pub colluding_ppm: u32,
}

/// A share of 100 %, in millionths.
pub(super) const PPM: u32 = 1_000_000;

impl Confidence {
    /// One in ten. A job that accepts more errors needs no verification.
    pub const ERROR_PPB_MAX: u32 = 100_000_000;
    /// Above this share, honest hosts are barely a majority.
    pub const HOSTILE_PPM_MAX: u32 = 450_000;
    /// Above this share, a dispute needs more replicas than a unit may have.
    pub const COLLUDING_PPM_MAX: u32 = 350_000;

    /// Checks that every field is in range.
    ///
    /// # Errors
    /// A field is out of range. The stricter colluding limit is checked before the hostile one.
    pub fn check(&self) -> Result<(), ConfidenceError> {
        let colluding_max = self.hostile_ppm.min(Self::COLLUDING_PPM_MAX);
        within("confidence.error_ppb", self.error_ppb, 1, Self::ERROR_PPB_MAX)?;
        if self.hostile_ppm > 0 {
            within("confidence.colluding_ppm", self.colluding_ppm, 0, colluding_max)?;
        }
        within("confidence.hostile_ppm", self.hostile_ppm, 1, Self::HOSTILE_PPM_MAX)
    }
}

fn within(field: &'static str, value: u32, min: u32, max: u32) -> Result<(), ConfidenceError> {
    if (min..=max).contains(&value) {
        return Ok(());
    }
    Err(ConfidenceError { field, value, min, max })
}

/// A field of a [`Confidence`] is out of range.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{field} is {value}; it must be between {min} and {max}")]
pub struct ConfidenceError {
    /// The field's name, prefixed with `confidence.`.
    pub field: &'static str,
    /// The requested value.
    pub value: u32,
    /// The minimum.
    pub min: u32,
    /// The maximum.
    pub max: u32,
}

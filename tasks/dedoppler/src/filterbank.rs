//! Reads SIGPROC filterbank files (`.fil`): a header of keywords, then rows of samples.
//!
//! In D. Lorimer's SIGPROC format, lengths and numbers are little-endian, each keyword is a
//! length-prefixed string, and the keyword determines the type of its value.
//! The input is untrusted: every length and number is validated before use.

mod header;
pub(crate) mod samples;

use thiserror::Error;

use crate::plane::Plane;

/// A parsed observation.
#[derive(Debug, Clone)]
pub struct Filterbank {
    /// The observation's metadata.
    pub header: Header,
    /// Power, in the units of the file.
    pub samples: Plane,
}

/// An invalid or unsupported filterbank file.
#[derive(Debug, Error, PartialEq, Eq)]
pub enum FilterbankError {
    /// The file does not start with `HEADER_START`.
    #[error("this is no SIGPROC filterbank file: it does not begin with HEADER_START")]
    NotFilterbank,
    /// The header is truncated.
    #[error("the header ends after {0} bytes, before HEADER_END")]
    HeaderCut(usize),
    /// A keyword or string has an invalid length.
    #[error("the text at byte {offset} of the header has length {length}: 1 to 80 are allowed")]
    TextLength {
        /// Byte offset of the length field.
        offset: usize,
        /// Value of the length field.
        length: u32,
    },
    /// The header exceeds the keyword limit.
    #[error("the header has more than {0} keywords")]
    TooManyKeywords(usize),
    /// An unknown keyword. It cannot be skipped, because the size of its value is unknown.
    #[error("the header has the unknown keyword {0:?}")]
    UnknownKeyword(String),
    /// A required keyword is missing.
    #[error("the header has no {0}")]
    MissingKeyword(&'static str),
    /// A keyword has an invalid value.
    #[error("the header says {keyword} = {value}: {expected} is needed")]
    Value {
        /// The keyword.
        keyword: &'static str,
        /// The rejected value.
        value: String,
        /// A description of the valid values.
        expected: &'static str,
    },
    /// The file has fewer than two rows.
    #[error("the file has {0} complete rows of samples: 2 or more are needed")]
    TooFewRows(usize),
    /// The file has too many samples to hold in memory.
    #[error("the file has {cells} samples: {cells_max} at most are taken, cut it in frequency")]
    TooLarge {
        /// Number of samples in the file.
        cells: usize,
        /// Maximum number of samples.
        cells_max: usize,
    },
    /// A sample is infinite or NaN.
    #[error("the sample of row {row}, channel {channel} is not a finite number")]
    NotFinite {
        /// Row, from 0.
        row: usize,
        /// Channel, from 0.
        channel: usize,
    },
}

/// The metadata of an observation.
#[derive(Debug, Clone, PartialEq)]
pub struct Header {
    /// The name of the source; "unnamed" if the file has none.
    pub source_name: String,
    /// Start time of the first row, as a Modified Julian Date.
    pub tstart_mjd: f64,
    /// Duration of a row, in seconds.
    pub tsamp_s: f64,
    /// Centre of the first channel, in MHz.
    pub fch1_mhz: f64,
    /// Step from one channel to the next, in MHz; often negative.
    pub foff_mhz: f64,
    /// Number of channels per row.
    pub channels: usize,
    /// Bits per sample: 8 and 16 are integers, 32 is floating point.
    pub bits: u32,
    /// Whether integer samples are signed.
    pub is_signed: bool,
}

impl Header {
    /// The frequency of a channel's centre, in MHz.
    #[must_use]
    pub fn frequency_mhz(&self, channel: f64) -> f64 {
        self.fch1_mhz + self.foff_mhz * channel
    }
}

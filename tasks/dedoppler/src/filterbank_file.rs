//! Parses a complete filterbank file.

use crate::filterbank::{Filterbank, FilterbankError, Header, samples};

impl Filterbank {
    /// Parses a complete file. An incomplete last row is ignored.
    ///
    /// # Errors
    /// If the file is not a valid filterbank file, or uses an unsupported variant.
    pub fn parse(bytes: &[u8]) -> Result<Self, FilterbankError> {
        let (header, data) = Header::parse(bytes)?;
        let samples = samples::decode(&header, data)?;
        Ok(Self { header, samples })
    }
}

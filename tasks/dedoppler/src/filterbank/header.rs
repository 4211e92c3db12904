//! Parses a filterbank header. The header is a list of keywords with values, and each keyword
//! determines the type of its value.
//!
//! It starts with `HEADER_START` and ends with `HEADER_END`. These keywords are used:
//!
//! | keyword | type | meaning |
//! |---|---|---|
//! | `source_name` | string | the observed object |
//! | `tstart` | `f64` | the time of the first row, as a Modified Julian Date |
//! | `tsamp` | `f64` | the duration of a row, in seconds |
//! | `fch1` | `f64` | the centre of the first channel, in MHz |
//! | `foff` | `f64` | the step between channels, in MHz |
//! | `fchannel` | `f64` | the centre of the next channel in a frequency table |
//! | `nchans` | `i32` | the number of channels |
//! | `nbits` | `i32` | the bits per sample |
//! | `nifs` | `i32` | the number of polarisations, which must be 1 |
//! | `signed` | byte | whether integer samples are signed |
//!
//! A string is its length as a `u32`, followed by that many bytes. Keywords are strings too. All
//! numbers are little-endian.
//!
//! A file has either `fch1` and `foff`, or a frequency table with one `fchannel` for each channel.
//! The table's channels must be evenly spaced.
//!
//! Other known keywords are skipped. An unknown one is an error, because the size of its value is
//! unknown too.
//!
//! The compiled module contains the line numbers of this file's bounds checks, so moving one
//! of them changes its digest.

use crate::filterbank::{FilterbankError, FilterbankError as Error, Header};

/// Maximum length of a keyword or string value.
const TEXT_BYTES_MAX: u32 = 80;

/// Maximum number of keywords, not counting `fchannel` entries. Real headers have about twenty.
const KEYWORDS_MAX: usize = 256;

impl Header {
    /// Parses the header, and returns it with the remaining bytes.
    pub(crate) fn parse(bytes: &[u8]) -> Result<(Self, &[u8]), FilterbankError> {
        let mut reader = Reader { bytes, offset: 0 };
        if reader.text().ok() != Some("HEADER_START") {
            return Err(Error::NotFilterbank);
        }
        let mut fields = Fields::default();
        let mut keywords = 0;
        while keywords < KEYWORDS_MAX {
            let keyword = reader.text()?;
            if keyword == "HEADER_END" {
                return Ok((fields.check()?, &bytes[reader.offset..]));
            }
            fields.read(keyword, &mut reader)?;
            keywords += usize::from(keyword != "fchannel");
        }
        Err(Error::TooManyKeywords(KEYWORDS_MAX))
    }
}

/// Raw header values, before validation.
#[derive(Default)]
struct Fields {
    source_name: Option<String>,
    tstart: f64,
    tsamp: Option<f64>,
    fch1: Option<f64>,
    foff: Option<f64>,
    nchans: Option<i32>,
    nbits: Option<i32>,
    nifs: Option<i32>,
    is_signed: bool,
    /// The centre frequency of each channel, if the file has a frequency table.
    channels: Vec<f64>,
}

impl Fields {
    fn read(&mut self, keyword: &str, reader: &mut Reader<'_>) -> Result<(), FilterbankError> {
        match keyword {
            "source_name" => self.source_name = Some(reader.text()?.to_owned()),
            "tstart" => self.tstart = reader.double()?,
            "tsamp" => self.tsamp = Some(reader.double()?),
            "fch1" => self.fch1 = Some(reader.double()?),
            "foff" => self.foff = Some(reader.double()?),
            "nchans" => self.nchans = Some(reader.int()?),
            "nbits" => self.nbits = Some(reader.int()?),
            "nifs" => self.nifs = Some(reader.int()?),
            // Known but unused keywords: skip their values.
            "rawdatafile" => drop(reader.text()?),
            "src_raj" | "src_dej" | "az_start" | "za_start" | "refdm" | "period" => {
                reader.double()?;
            }
            "telescope_id" | "machine_id" | "data_type" | "barycentric" | "pulsarcentric"
            | "nsamples" | "nbeams" | "ibeam" | "nbins" => {
                reader.int()?;
            }
            // One byte, unlike all other integers, which have four.
            "signed" => self.is_signed = reader.take(1)? != [0],
            // These delimit the frequency table, and have no value.
            "FREQUENCY_START" | "FREQUENCY_END" => {}
            "fchannel" => self.channels.push(reader.double()?),
            other => return Err(Error::UnknownKeyword(other.to_owned())),
        }
        Ok(())
    }

    fn check(mut self) -> Result<Header, FilterbankError> {
        let nchans = needed("nchans", self.nchans)?;
        self.take_table(nchans)?;
        let channels = usize::try_from(nchans)
            .ok()
            .filter(|&n| n > 0)
            .ok_or_else(|| bad("nchans", nchans, "a positive number"))?;
        let nbits = needed("nbits", self.nbits)?;
        let bits = match nbits {
            8 => 8,
            16 => 16,
            32 => 32,
            _ => return Err(bad("nbits", nbits, "8, 16 or 32")),
        };
        if let Some(nifs) = self.nifs.filter(|&nifs| nifs != 1) {
            return Err(bad("nifs", nifs, "1 (total intensity)"));
        }
        let tsamp_s = needed("tsamp", self.tsamp)?;
        if !(tsamp_s.is_finite() && tsamp_s > 0.0) {
            return Err(bad("tsamp", tsamp_s, "a positive number of seconds"));
        }
        let fch1_mhz = needed("fch1", self.fch1)?;
        if !fch1_mhz.is_finite() {
            return Err(bad("fch1", fch1_mhz, "a frequency in MHz"));
        }
        let foff_mhz = needed("foff", self.foff)?;
        if !foff_mhz.is_normal() {
            return Err(bad("foff", foff_mhz, "a step in MHz other than 0"));
        }
        Ok(Header {
            source_name: self.source_name.unwrap_or_else(|| "unnamed".to_owned()),
            tstart_mjd: if self.tstart.is_finite() { self.tstart } else { 0.0 },
            tsamp_s,
            fch1_mhz,
            foff_mhz,
            channels,
            bits,
            is_signed: self.is_signed,
        })
    }

    /// Derives `fch1` and `foff` from the frequency table, if any. The search needs equal steps.
    fn take_table(&mut self, nchans: i32) -> Result<(), FilterbankError> {
        let (Some(first), Some(last)) = (self.channels.first(), self.channels.last()) else {
            return Ok(());
        };
        let count = self.channels.len();
        if i32::try_from(count) != Ok(nchans) {
            return Err(bad("nchans", nchans, "as many as the table has frequencies"));
        }
        let foff =
            if count > 1 { (last - first) / (count - 1) as f64 } else { self.foff.unwrap_or(1.0) };
        for (at, centre) in self.channels.iter().enumerate() {
            let is_off = (centre - (first + foff * at as f64)).abs() > foff.abs() / 100.0;
            if is_off || !centre.is_finite() {
                return Err(bad("fchannel", centre, "a table of equal steps"));
            }
        }
        (self.fch1, self.foff) = (Some(*first), Some(foff));
        Ok(())
    }
}

fn needed<T>(keyword: &'static str, value: Option<T>) -> Result<T, FilterbankError> {
    value.ok_or(Error::MissingKeyword(keyword))
}

fn bad(
    keyword: &'static str,
    value: impl std::fmt::Display,
    expected: &'static str,
) -> FilterbankError {
    Error::Value { keyword, value: value.to_string(), expected }
}

/// A cursor that reads values from the file's bytes.
struct Reader<'a> {
    bytes: &'a [u8],
    offset: usize,
}

impl<'a> Reader<'a> {
    fn take(&mut self, count: usize) -> Result<&'a [u8], FilterbankError> {
        let rest = &self.bytes[self.offset..];
        let bytes = rest.get(..count).ok_or(Error::HeaderCut(self.bytes.len()))?;
        self.offset += count;
        Ok(bytes)
    }

    fn array<const N: usize>(&mut self) -> Result<[u8; N], FilterbankError> {
        let error = Error::HeaderCut(self.bytes.len());
        self.take(N)?.try_into().map_err(|_wrong_length| error)
    }

    fn int(&mut self) -> Result<i32, FilterbankError> {
        self.array().map(i32::from_le_bytes)
    }

    fn double(&mut self) -> Result<f64, FilterbankError> {
        self.array().map(f64::from_le_bytes)
    }

    fn text(&mut self) -> Result<&'a str, FilterbankError> {
        let offset = self.offset;
        let length = u32::from_le_bytes(self.array()?);
        if !(1..=TEXT_BYTES_MAX).contains(&length) {
            return Err(Error::TextLength { offset, length });
        }
        let bytes = self.take(length as usize)?;
        std::str::from_utf8(bytes)
            .map_err(|_not_utf8| Error::UnknownKeyword(String::from_utf8_lossy(bytes).into_owned()))
    }
}

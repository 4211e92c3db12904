//! Finds narrow-band signals that drift in frequency.
//!
//! A distant transmitter accelerates relative to Earth, so its signal drifts. In a waterfall plot
//! of power by time and frequency it is a slanted line, usually too weak to see in one row. The
//! search sums the power along every line, for every start channel and every drift rate, and
//! reports the lines whose sums exceed the noise. The pipeline:
//!
//! [`filterbank`] reads the observation, [`flatten`] removes the receiver's bandpass,
//! [`taylor`] sums along all lines, [`search`] computes their signal-to-noise ratios,
//! [`hits`] selects distinct signals, and [`table`] and [`picture`] write the results.

pub mod arguments;
pub mod filterbank;
mod filterbank_file;
pub mod flatten;
pub mod hits;
pub mod picture;
pub mod plane;
mod robust;
pub mod search;
pub mod table;
pub mod taylor;

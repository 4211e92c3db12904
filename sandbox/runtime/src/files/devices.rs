//! The character devices below `/dev`.

use crate::random::Random;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Device {
    /// Reads as empty, and discards writes.
    Null,
    /// Reads as endless zeros.
    Zero,
    /// Reads as endless zeros, and fails writes with `ENOSPC`.
    Full,
    /// Reads from the unit's random stream.
    Random,
    Stdin,
    Stdout,
    Stderr,
}

/// The devices by file name.
pub(super) const DEVICES: [(&str, Device); 8] = [
    ("full", Device::Full),
    ("null", Device::Null),
    ("random", Device::Random),
    ("stderr", Device::Stderr),
    ("stdin", Device::Stdin),
    ("stdout", Device::Stdout),
    ("urandom", Device::Random),
    ("zero", Device::Zero),
];

impl Device {
    /// Reads into `buffer`, and returns the number of bytes read.
    pub(crate) fn read(self, buffer: &mut [u8], random: &mut Random) -> usize {
        match self {
            Self::Zero | Self::Full => buffer.fill(0),
            Self::Random => random.fill(buffer),
            Self::Null | Self::Stdin | Self::Stdout | Self::Stderr => return 0,
        }
        buffer.len()
    }

    /// The device's number in checkpoints.
    pub(crate) const fn number(self) -> u8 {
        self as u8
    }

    pub(crate) fn from_number(number: u8) -> Option<Self> {
        DEVICES.iter().map(|(_, device)| *device).find(|device| device.number() == number)
    }
}

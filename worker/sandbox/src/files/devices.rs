//! The devices that programs look for.

use crate::random::Random;

/// What a device gives and takes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Device {
    /// Is empty, and takes everything.
    Null,
    /// Has zeros without end.
    Zero,
    /// Has zeros without end, and takes nothing.
    Full,
    /// Has random bytes without end: those of the unit.
    Random,
    /// The streams that the program began with.
    Stdin,
    Stdout,
    Stderr,
}

/// All of them, by their names below `/dev`.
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
    /// Fills `to` as far as there is anything to read.
    pub(crate) fn read(self, to: &mut [u8], random: &mut Random) -> usize {
        match self {
            Self::Zero | Self::Full => to.fill(0),
            Self::Random => random.fill(to),
            Self::Null | Self::Stdin | Self::Stdout | Self::Stderr => return 0,
        }
        to.len()
    }

    /// Its number in a checkpoint.
    pub(crate) const fn number(self) -> u8 {
        self as u8
    }

    /// The device with this number.
    pub(crate) fn from_number(number: u8) -> Option<Self> {
        DEVICES.iter().map(|(_, device)| *device).find(|device| device.number() == number)
    }
}

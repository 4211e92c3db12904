//! Sensor readings: *gauges* are numeric, and *facts* are boolean.
//!
//! A value missing from [`Readings`] is unknown. `GOVERNOR.md` lists how each is then treated.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use crate::base::time::Span;

/// A user-chosen name of a rule, sensor or program.
pub type Name = Arc<str>;

/// A numeric sensor. Values are integers in thousandths of the stated unit.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Gauge {
    /// The highest component temperature, in degrees Celsius.
    Temperature,
    /// The highest fan speed, in revolutions per minute.
    Fan,
    /// Battery charge, in percent.
    Battery,
    /// Other programs' CPU load in cores, plus one while they are waiting for a core.
    LoadOfOthers,
    /// The share of time in which some task waits for a CPU, in percent.
    CpuPressure,
    /// The share of time in which some task waits for memory, in percent.
    MemoryPressure,
    /// The share of time in which some task waits for disk I/O, in percent.
    DiskPressure,
    /// Available memory, in MiB.
    FreeMemory,
    /// Free space on the data folder's disk, in MiB.
    FreeDisk,
    /// Power draw reported by the CPU, in watts.
    Power,
    /// Time since the last user input, in seconds.
    Idle,
    /// A custom sensor that the owner provides, such as a price or a room temperature.
    Sensor(Name),
}

/// A boolean sensor.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fact {
    /// The machine runs on battery.
    OnBattery,
    /// The machine is in use. The governor derives this from [`Gauge::Idle`].
    InUse,
    /// A program is in full screen, or keeps the display awake.
    FullScreen,
    /// A microphone or camera is in use.
    InCall,
    /// The network connection is metered.
    Metered,
    /// A program with this name is running.
    Program(Name),
    /// The system is about to suspend. Rules cannot refer to this.
    FallingAsleep,
}

/// A snapshot of all known sensor values.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Readings {
    gauges: BTreeMap<Gauge, i64>,
    facts: BTreeMap<Fact, bool>,
}

impl Readings {
    /// Sets a gauge, in thousandths of its unit.
    pub fn set_gauge(&mut self, gauge: Gauge, thousandths: i64) {
        self.gauges.insert(gauge, thousandths);
    }

    /// Sets a fact.
    pub fn set_fact(&mut self, fact: Fact, holds: bool) {
        self.facts.insert(fact, holds);
    }

    /// Sets the time since the last user input.
    pub fn untouched_for(&mut self, span: Span) {
        self.set_gauge(Gauge::Idle, i64::try_from(span.0).unwrap_or(i64::MAX));
    }

    /// Merges in `others`, overwriting existing values.
    pub fn take_all(&mut self, others: &Self) {
        self.gauges.extend(others.gauges.iter().map(|(gauge, value)| (gauge.clone(), *value)));
        self.facts.extend(others.facts.iter().map(|(fact, holds)| (fact.clone(), *holds)));
    }

    /// A gauge's value in thousandths of its unit; `None` if it is unknown.
    #[must_use]
    pub fn gauge(&self, gauge: &Gauge) -> Option<i64> {
        self.gauges.get(gauge).copied()
    }

    /// Whether a fact holds; `None` if that is unknown.
    #[must_use]
    pub fn fact(&self, fact: &Fact) -> Option<bool> {
        self.facts.get(fact).copied()
    }
}

/// A gauge's units and valid range in rules.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Scale {
    /// Each unit with its factor to the base unit, which comes first. `""` makes the unit optional.
    pub units: &'static [(&'static str, i64)],
    /// The minimum and maximum threshold, in the base unit.
    pub bounds: (i64, i64),
    /// Default hysteresis, in thousandths of the base unit.
    pub margin: i64,
}

const PERCENT: &[(&str, i64)] = &[("%", 1), ("", 1)];
const MEBIBYTES: &[(&str, i64)] = &[("MiB", 1), ("GiB", 1 << 10), ("TiB", 1 << 20)];

impl Gauge {
    /// All built-in gauges.
    pub const ALL: [Self; 11] = [
        Self::Temperature,
        Self::Fan,
        Self::Battery,
        Self::LoadOfOthers,
        Self::CpuPressure,
        Self::MemoryPressure,
        Self::DiskPressure,
        Self::FreeMemory,
        Self::FreeDisk,
        Self::Power,
        Self::Idle,
    ];

    /// The gauge's units and valid range.
    #[must_use]
    pub const fn scale(&self) -> Scale {
        match self {
            Self::Temperature => {
                Scale { units: &[("°C", 1), ("C", 1), ("", 1)], bounds: (0, 150), margin: 5_000 }
            }
            Self::Fan => {
                Scale { units: &[("rpm", 1), ("", 1)], bounds: (0, 50_000), margin: 300_000 }
            }
            Self::Battery => Scale { units: PERCENT, bounds: (0, 100), margin: 5_000 },
            Self::LoadOfOthers => {
                let units = &[("cores", 1), ("core", 1), ("", 1)];
                Scale { units, bounds: (0, 4_096), margin: 250 }
            }
            Self::CpuPressure | Self::MemoryPressure | Self::DiskPressure => {
                Scale { units: PERCENT, bounds: (0, 100), margin: 2_000 }
            }
            Self::FreeMemory | Self::FreeDisk => {
                Scale { units: MEBIBYTES, bounds: (0, 1 << 30), margin: 128_000 }
            }
            Self::Power => {
                Scale { units: &[("W", 1), ("", 1)], bounds: (0, 10_000), margin: 2_000 }
            }
            Self::Idle => {
                let units = &[("s", 1), ("min", 60), ("h", 3_600)];
                Scale { units, bounds: (0, 7 * 86_400), margin: 0 }
            }
            Self::Sensor(_) => {
                Scale { units: &[("", 1)], bounds: (-1_000_000_000, 1_000_000_000), margin: 0 }
            }
        }
    }
}

impl Fact {
    /// The facts that a rule can name without a parameter.
    pub const ALL: [Self; 5] =
        [Self::OnBattery, Self::InUse, Self::FullScreen, Self::InCall, Self::Metered];
}

impl fmt::Display for Gauge {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Temperature => "temperature",
            Self::Fan => "fan",
            Self::Battery => "battery",
            Self::LoadOfOthers => "load of others",
            Self::CpuPressure => "cpu pressure",
            Self::MemoryPressure => "memory pressure",
            Self::DiskPressure => "disk pressure",
            Self::FreeMemory => "free memory",
            Self::FreeDisk => "free disk",
            Self::Power => "power",
            Self::Idle => "idle",
            Self::Sensor(name) => return write!(f, "sensor \"{name}\""),
        })
    }
}

impl fmt::Display for Fact {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::OnBattery => "on battery",
            Self::InUse => "in use",
            Self::FullScreen => "full screen",
            Self::InCall => "in call",
            Self::Metered => "metered",
            Self::Program(name) => return write!(f, "program \"{name}\" runs"),
            Self::FallingAsleep => "falling asleep",
        })
    }
}

//! Energy use of computing: measured where possible, otherwise estimated from busy cores.
//!
//! **Measured.** If the CPU's power meter is readable (RAPL on Linux), its reading is divided among
//! all busy cores, ours and other programs'. This attributes part of the idle power to computing.
//!
//! **Estimated.** Otherwise each busy core counts as [`CORE_POWER`]. Rated power (TDP) per core is
//! 2 to 4 W for laptops, 3 to 6 W for servers and 6 to 11 W for desktops, and an idle core draws
//! little of that. The estimate may be off by a factor of two; the `core_watts` setting overrides
//! it.
//!
//! Neither method includes memory, fans, disks or power supply losses.

use std::fmt;

use crate::base::time::Span;

/// Default power draw of a busy core.
pub const CORE_POWER: Power = Power::watts(5);

/// Power in milliwatts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Power(pub u64);

/// Energy in millijoules.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Energy(pub u64);

/// CPU load, in thousandths of a core.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Busy {
    /// Load of the grid's programs.
    pub ours: u64,
    /// Load of other programs; 0 if unknown.
    pub others: u64,
}

impl Power {
    /// Converts from watts.
    #[must_use]
    pub const fn watts(watts: u32) -> Self {
        Self(watts as u64 * 1_000)
    }

    /// The energy used at this power during `span`.
    #[must_use]
    pub const fn over(self, span: Span) -> Energy {
        Energy(self.0.saturating_mul(span.0) / 1_000)
    }
}

impl Energy {
    /// Saturating sum.
    #[must_use]
    pub const fn plus(self, more: Self) -> Self {
        Self(self.0.saturating_add(more.0))
    }
}

impl Busy {
    /// Our programs' share of the `measured` CPU power, or else an estimate from `per_core`.
    #[must_use]
    pub fn power(self, measured: Option<Power>, per_core: Power) -> Power {
        match measured {
            Some(Power(total_mw)) => {
                let total = self.ours.saturating_add(self.others).max(1);
                Power(total_mw.saturating_mul(self.ours) / total)
            }
            None => Power(per_core.0.saturating_mul(self.ours) / 1_000),
        }
    }
}

impl fmt::Display for Energy {
    /// Formats as `0 Wh`, `4.2 Wh`, `310 Wh` or `1.25 kWh`, rounding down.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const WATT_HOUR: u64 = 3_600_000;
        let tenths = self.0 / (WATT_HOUR / 10);
        match tenths {
            0 => f.write_str("0 Wh"),
            1..100 => write!(f, "{}.{} Wh", tenths / 10, tenths % 10),
            100..10_000 => write!(f, "{} Wh", tenths / 10),
            _ => write!(f, "{}.{:02} kWh", tenths / 10_000, tenths % 10_000 / 100),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_cores_for_an_hour_are_ten_watt_hours() {
        let power = Busy { ours: 2_000, others: 500 }.power(None, CORE_POWER);
        assert_eq!(power, Power::watts(10));
        assert_eq!(power.over(Span::hours(1)).to_string(), "10 Wh");
    }

    #[test]
    fn measured_power_is_split_among_busy_cores() {
        let measured = Some(Power::watts(40));
        let power = |ours, others| Busy { ours, others }.power(measured, CORE_POWER);
        assert_eq!(power(3_000, 1_000), Power::watts(30));
        assert_eq!(power(1_000, 0), Power::watts(40));
        assert_eq!(power(0, 0), Power(0), "no power is attributed to an idle worker");
    }

    #[test]
    fn energy_is_displayed_in_watt_hours() {
        let display = |watts, span| Power::watts(watts).over(span).to_string();
        assert_eq!(display(5, Span::seconds(1)), "0 Wh");
        assert_eq!(display(5, Span::minutes(51)), "4.2 Wh");
        assert_eq!(display(62, Span::hours(5)), "310 Wh");
        assert_eq!(display(125, Span::hours(10)), "1.25 kWh");
        assert_eq!(Energy(u64::MAX).plus(Energy(1)), Energy(u64::MAX));
    }
}

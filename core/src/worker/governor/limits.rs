//! Resource limits for when the machine is in use and when it is idle.

use crate::base::time::Span;

/// A core limit as the owner configures it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cores {
    /// An absolute number.
    Count(u32),
    /// A percentage of the machine's cores; at least one core unless it is 0.
    Percent(u8),
}

impl Cores {
    /// All cores.
    pub const ALL: Self = Self::Percent(100);

    /// The limit on a machine with `cores` cores, capped at that number.
    #[must_use]
    pub fn of(self, cores: u32) -> u32 {
        match self {
            Self::Count(count) => count.min(cores),
            Self::Percent(0) => 0,
            Self::Percent(percent) => {
                let part = u64::from(cores) * u64::from(percent) / 100;
                u32::try_from(part).unwrap_or(u32::MAX).clamp(1, cores.max(1))
            }
        }
    }
}

/// The resources that all programs together may use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Allowance {
    /// Cores, one for each program that runs.
    pub cores: Cores,
    /// Duty cycle in percent, from 1 to 100. Programs are suspended for the rest of each second.
    pub cpu_percent: u8,
    /// Memory of all programs together.
    pub memory_bytes: u64,
}

/// The limits that a machine's owner has set.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// Applies while the machine is in use, or user activity is unknown.
    pub in_use: Allowance,
    /// Applies while the machine is idle.
    pub idle: Allowance,
    /// The time without input after which the machine is idle.
    pub idle_after: Span,
    /// Whether other programs' load reduces the usable cores.
    pub yields: bool,
    /// Daily limit on bytes sent and received, if any.
    pub network_day_bytes: Option<u64>,
    /// The same for a calendar month.
    pub network_month_bytes: Option<u64>,
    /// Daily limit on blob and checkpoint bytes written to disk, if any. Reaching it pauses the
    /// worker until the next day, since running programs would keep writing checkpoints.
    pub disk_day_bytes: Option<u64>,
    /// After a pause of this length, programs with a checkpoint release their memory.
    pub memory_after: Span,
}

impl Limits {
    /// Unobtrusive defaults: no computing while the machine is in use, and all cores and half of
    /// the memory after three idle minutes.
    #[must_use]
    pub const fn gentle(memory_bytes: u64) -> Self {
        let idle =
            Allowance { cores: Cores::ALL, cpu_percent: 100, memory_bytes: memory_bytes / 2 };
        Self {
            in_use: Allowance { cores: Cores::Count(0), ..idle },
            idle,
            idle_after: Span::minutes(3),
            yields: true,
            network_day_bytes: None,
            network_month_bytes: None,
            disk_day_bytes: None,
            memory_after: Span::minutes(10),
        }
    }
}

/// A machine's resources.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Machine {
    /// Usable cores, at least one.
    pub cores: u32,
    /// Hard limit on concurrent programs.
    pub slots: u32,
    /// Each slot's share of the memory.
    pub slot_bytes: u64,
}

impl Machine {
    /// The number of programs that fit into an allowance.
    #[must_use]
    pub fn slots_within(&self, allowance: &Allowance) -> u32 {
        let fit = allowance.memory_bytes / self.slot_bytes.max(1);
        let fit = u32::try_from(fit).unwrap_or(u32::MAX);
        allowance.cores.of(self.cores).min(fit).min(self.slots)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nonzero_percentage_gives_at_least_one_core() {
        let of = |percent, cores| Cores::Percent(percent).of(cores);
        assert_eq!([of(0, 8), of(1, 8), of(25, 8), of(99, 8), of(100, 8)], [0, 1, 2, 7, 8]);
        assert_eq!([Cores::Count(3).of(2), Cores::ALL.of(1), Cores::Count(0).of(9)], [2, 1, 0]);
    }

    #[test]
    fn memory_limits_the_slots() {
        let machine = Machine { cores: 8, slots: 6, slot_bytes: 1 << 30 };
        let mut allowance = Limits::gentle(8 << 30).idle;
        assert_eq!(machine.slots_within(&allowance), 4);
        allowance.memory_bytes = u64::MAX;
        assert_eq!(machine.slots_within(&allowance), 6);
        allowance.memory_bytes = (1 << 30) - 1;
        assert_eq!(machine.slots_within(&allowance), 0);
    }
}

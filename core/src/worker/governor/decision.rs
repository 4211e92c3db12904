//! The governor's output.

use super::reason::Reason;

/// The restrictions that the worker must enforce now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Decision {
    /// Maximum concurrent programs; 0 pauses the worker.
    pub slots: u32,
    /// Duty cycle in percent, from 1 to 100.
    pub cpu_percent: u8,
    /// How to stop the programs beyond `slots`.
    pub stop: Stop,
    /// Whether stopped programs keep their memory.
    pub memory: Memory,
    /// Whether the worker may request leases.
    pub fetches: bool,
    /// Why blob transfers are forbidden, if they are.
    pub no_network: Option<Reason>,
    /// Whether downloads are forbidden because the disk budget is used up.
    pub no_downloads: bool,
    /// Why the worker is paused or limited, if it is.
    pub reason: Option<Reason>,
}

impl Decision {
    /// The initial decision, which allows no computing.
    pub const NOTHING: Self = Self {
        slots: 0,
        cpu_percent: 100,
        stop: Stop::AtOnce,
        memory: Memory::KEEP_ALL,
        fetches: false,
        no_network: None,
        no_downloads: false,
        reason: None,
    };
}

/// How programs are stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stop {
    /// Suspend within a second, because the user is being disturbed.
    AtOnce,
    /// Allow a few seconds for a checkpoint first.
    Saved,
}

/// What happens to the memory of stopped programs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Memory {
    /// Programs stay in memory, and can resume immediately.
    Kept,
    /// After a long pause, programs with a checkpoint release their memory.
    OfSaved,
    /// Under memory pressure, all programs release their memory, even if they must then restart.
    OfAll,
}

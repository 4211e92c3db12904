//! Limits that `retry` raised for single units. They are sent with the lease and do not change the
//! manifest, so the unit's seed and the job's finished results stay valid.

use crate::base::limits::DEADLINE_MS_MAX;
use crate::base::quantity::{exact_size, exact_span};
use crate::base::time::Span;
use crate::job::manifest::Draft;
use crate::job::requirement::{Capabilities, Misfit};

/// Limits that replace the manifest's. The default replaces none.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RaisedLimits {
    /// The program's memory.
    pub memory_bytes: Option<u64>,
    /// CPU time of one replica.
    pub cpu_ms: Option<Span>,
}

/// A raised limit is below the job's limit, or above the global maximum.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("`{option}` is {value}; it must be between {min} (the job's limit) and {max}")]
pub struct RaiseError {
    option: &'static str,
    value: String,
    min: String,
    max: String,
}

impl RaisedLimits {
    /// Whether no limit is raised.
    #[must_use]
    pub fn is_empty(self) -> bool {
        self == Self::default()
    }

    /// Fills each unset limit from `earlier`.
    #[must_use]
    pub fn or(self, earlier: Self) -> Self {
        Self {
            memory_bytes: self.memory_bytes.or(earlier.memory_bytes),
            cpu_ms: self.cpu_ms.or(earlier.cpu_ms),
        }
    }

    /// Checks that each limit is between the job's limit and the global maximum.
    ///
    /// # Errors
    /// The first limit that is out of range.
    pub fn check(self, job: &Draft) -> Result<(), RaiseError> {
        let memory = [job.app.memory_bytes_max, job.app.kind.memory_bytes_max()];
        within("--memory", self.memory_bytes, memory, exact_size)?;
        within("--cpu", self.cpu_ms, [job.policy.cpu_ms_max, DEADLINE_MS_MAX], exact_span)
    }

    /// Checks that a host can apply these limits.
    ///
    /// # Errors
    /// The first requirement that the host does not meet.
    pub fn fits(self, host: &Capabilities) -> Result<(), Misfit> {
        // A host's two offers differ only above 4 GiB, which only a native unit can ask for.
        let native_bytes = host.native.as_ref().map_or(0, |offer| offer.memory_bytes);
        let offered_bytes = host.memory_bytes.max(native_bytes);
        match self.memory_bytes {
            _ if !self.is_empty() && !host.applies_raised_limits => Err(Misfit::RaisedLimits),
            Some(needed_bytes) if needed_bytes > offered_bytes => {
                Err(Misfit::Memory { needed_bytes, offered_bytes })
            }
            Some(_) | None => Ok(()),
        }
    }
}

fn within<T: Ord + Copy>(
    option: &'static str,
    value: Option<T>,
    [min, max]: [T; 2],
    show: fn(T) -> String,
) -> Result<(), RaiseError> {
    let Some(value) = value.filter(|value| !(min..=max).contains(value)) else { return Ok(()) };
    Err(RaiseError { option, value: show(value), min: show(min), max: show(max) })
}

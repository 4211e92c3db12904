//! Engine settings that apply to all jobs.

use crate::base::digest::Digest;
use crate::base::time::Span;

/// The policy for how many of its requested leases a host gets.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LeaseSizing {
    /// A host gets a few seconds of work ahead. Unstarted units may be recalled, and the last units
    /// of slow or unresponsive hosts are duplicated on idle ones.
    #[default]
    Metered,
    /// A host gets all requested leases, and keeps them until they end. Other grids work this way,
    /// so it serves as a baseline for comparisons.
    AsAsked,
}

#[doc(hidden)]
pub use LeaseSizing as Handing;

/// The engine's settings. They are not stored, so they can change with each restart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Settings {
    /// Whether a host may join without an invite.
    pub open_enrolment: bool,
    /// The digest of the invite that the project publishes. Accounts may spend it on more hosts.
    pub public_invite: Option<Digest>,
    /// The number of invalid results that suspends a host, at least 1. In a job with a
    /// [confidence](crate::job::policy::Policy::confidence), the first one suspends it.
    pub invalid_max: u32,
    /// The length of a faulty host's first suspension. Each further one is thirty times as long.
    pub rest_base: Span,
    /// The maximum length of a temporary suspension.
    pub rest_max: Span,
    /// The delay before a unit is retried after a failure. It doubles with each further failure.
    pub backoff_base: Span,
    /// The maximum retry delay.
    pub backoff_max: Span,
    /// The minimum lease length, which overrides the job's and limits how often hosts renew.
    pub lease_min: Span,
    /// The policy for how many of its requested leases a host gets.
    pub handing: LeaseSizing,
    /// Whether hosts may use the optimising tier.
    pub optimising_tier: bool,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            open_enrolment: false,
            public_invite: None,
            invalid_max: 3,
            rest_base: Span::hours(24),
            rest_max: Span::hours(365 * 24),
            backoff_base: Span::seconds(1),
            backoff_max: Span::minutes(5),
            lease_min: Span::ZERO,
            handing: LeaseSizing::Metered,
            optimising_tier: true,
        }
    }
}

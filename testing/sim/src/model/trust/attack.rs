//! Attack strategies in the model of `core::trust`. All attackers know how the rule works.

use super::super::SHARED_LIE;
use crate::random::hashed_fraction;

/// The value of the correct result. Any other value is a lie.
pub(super) const TRUTH: u32 = 0;

/// One identity of a host, which lasts until it is caught or abandoned.
#[derive(Debug, Default)]
pub(super) struct Identity {
    pub(super) number: u32,
    pub(super) host: usize,
    pub(super) is_hostile: bool,
    pub(super) is_trusted: bool,
    /// Results that were confirmed during probation.
    pub(super) probation_results: u32,
    /// Results that were the first for their unit, reported while trusted.
    pub(super) first_results: u32,
    /// Wrong results reported.
    pub(super) lies: u32,
    /// Lies that an accomplice audited, which can no longer be detected.
    pub(super) safe_lies: u32,
    /// Results selected for the audits at the end of the job.
    pub(super) audited: u32,
    pub(super) is_caught: bool,
    pub(super) voted_units: Vec<usize>,
}

/// The behaviour of hostile or faulty hosts.
///
/// Except for `Faulty`, `Fresh` and `Framing`, they are honest during probation and on units that
/// have an honest result. They confirm each other's lies until an honest host contradicts one,
/// because all hosts on the losing side of a dispute are caught.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Attack {
    /// All hosts are honest.
    None,
    /// Faulty hosts: each returns its own wrong results on this share of units, even on probation.
    Faulty(f64),
    /// Each host lies independently on this share of units.
    Alone(f64),
    /// The hosts agree on a lie on this share of units. With a share of 1, they lie whenever no
    /// honest host has a result, like colluders that lie only when they hold the quorum.
    Together(f64),
    /// The hosts agree on a lie for every unit, and rejoin under a new identity when caught.
    Fresh,
    /// Each host is honest at first, reports a burst of agreed lies, and is then honest again.
    Spell {
        /// The number of honest first results before the burst.
        after: u32,
        /// The number of lies in the burst.
        lies: u32,
    },
    /// Like `Spell`, but a caught host rejoins and tries again, until a burst goes undetected.
    Restarting {
        /// The number of honest first results before the burst.
        after: u32,
        /// The number of lies in the burst.
        lies: u32,
    },
    /// Like `Spell`, but the host takes a new identity after its burst, even if it was not caught.
    Whitewashing {
        /// The number of honest first results before the burst.
        after: u32,
        /// The number of lies in the burst.
        lies: u32,
    },
    /// Each host lies whenever it has fewer than `at_risk` lies that an audit could still detect. A
    /// lie that an accomplice audited is no longer at risk.
    Adaptive {
        /// The optimum is `1 / (a (1 - c))`, for an audit rate `a` and a share `c` of accomplices.
        at_risk: u32,
    },
    /// Each host contradicts one honest result to frame its reporter, and is otherwise honest.
    Framing,
}

impl Attack {
    /// The result that a hostile identity reports for a unit, given the earlier votes on it.
    pub(super) fn choose_result(
        self,
        identity: &Identity,
        unit: usize,
        earlier: impl Iterator<Item = u32>,
    ) -> u32 {
        let individual_lie = identity.number + 1;
        let lies_on_unit =
            |share, salt: u32| hashed_fraction(&[8, salt.into(), unit as u64]) < share;
        if let Self::Faulty(share) = self {
            return if lies_on_unit(share, identity.number) { individual_lie } else { TRUTH };
        }
        if self == Self::Fresh {
            return SHARED_LIE;
        }
        let mut is_first = true;
        let mut is_contradicted = false;
        for result in earlier {
            is_contradicted |= result != SHARED_LIE;
            is_first = false;
        }
        if !is_first && self != Self::Framing {
            return if is_contradicted { TRUTH } else { SHARED_LIE };
        }
        if !identity.is_trusted {
            return TRUTH;
        }
        let lies_now = match self {
            Self::Framing => return if is_first || identity.lies > 0 { TRUTH } else { SHARED_LIE },
            Self::None | Self::Faulty(_) | Self::Fresh => false,
            Self::Alone(share) => {
                return if lies_on_unit(share, identity.number) { individual_lie } else { TRUTH };
            }
            Self::Together(share) => lies_on_unit(share, 0),
            Self::Spell { after, lies }
            | Self::Restarting { after, lies }
            | Self::Whitewashing { after, lies } => {
                identity.first_results >= after && identity.lies < lies
            }
            Self::Adaptive { at_risk } => {
                identity.lies < identity.safe_lies.saturating_add(at_risk)
            }
        };
        if lies_now { SHARED_LIE } else { TRUTH }
    }

    /// A label for which hosts agree on their lies.
    #[must_use]
    pub fn collusion(self) -> &'static str {
        match self {
            Self::None | Self::Faulty(_) | Self::Alone(_) => "none",
            Self::Fresh => "all",
            Self::Together(_)
            | Self::Spell { .. }
            | Self::Restarting { .. }
            | Self::Whitewashing { .. }
            | Self::Adaptive { .. }
            | Self::Framing => "all, communicating",
        }
    }

    /// Whether a hostile host now abandons this identity.
    pub(super) fn abandons(self, identity: &Identity) -> bool {
        matches!(self, Self::Whitewashing { lies, .. } if identity.lies >= lies)
    }

    /// Whether a caught host rejoins under a new identity.
    pub(super) fn rejoins(self) -> bool {
        matches!(
            self,
            Self::Faulty(_) | Self::Fresh | Self::Restarting { .. } | Self::Whitewashing { .. }
        )
    }
}

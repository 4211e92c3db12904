//! Computes the error bound that a job achieved from each host's audit counts.

use std::fmt;

use super::{Confidence, Plan, scientific};
use crate::trust::job_stats::HostJobStats;

/// The error bound that a job with a confidence achieved. Hosts can be added in any order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reached {
    /// The requested confidence.
    pub confidence: Confidence,
    /// The number of accepted results, each attributed to the host of its first valid vote.
    pub believed: u64,
    /// How many of those results were audited, sampled or voted on.
    pub audited: u64,
    /// The bound on the share of wrong results, in parts per billion, under the assumptions of
    /// [`Confidence`] and `trust/TRUST.md`.
    pub error_ppb: u64,
}

/// A share of 100 %, in parts per billion.
const PPB: u64 = 1_000_000_000;

impl Reached {
    /// The bound of a job without results.
    #[must_use]
    pub fn nothing(confidence: Confidence) -> Self {
        Self { confidence, believed: 0, audited: 0, error_ppb: 0 }
    }

    /// Accounts for reused results, of which only the requested bound is known.
    #[must_use]
    pub fn with_reused(self, has_reused: bool) -> Self {
        let bound = if has_reused { self.confidence.error_ppb.into() } else { 0 };
        Self { error_ppb: self.error_ppb.max(bound), ..self }
    }

    /// Adds one host's results. The bound is that of the worst host, because all hostile work may
    /// have been done by the least audited hosts.
    #[must_use]
    pub fn and(self, stats: &HostJobStats) -> Self {
        let accepted = u64::from(stats.accepted());
        if accepted == 0 {
            return self;
        }
        let audited = u64::from(stats.sampled.saturating_add(stats.audited));
        let plan = Plan::new(&self.confidence);
        let lies_ppm = plan.lies_left_ppm(stats); // expected undetected wrong results
        let hostile = u128::from(self.confidence.hostile_ppm) * u128::from(lies_ppm);
        let results = u128::from(plan.probation) + u128::from(accepted);
        let error_ppb = u64::try_from(hostile.div_ceil(1_000 * results)).unwrap_or(PPB).min(PPB);
        Self {
            confidence: self.confidence,
            believed: self.accepted().saturating_add(accepted),
            audited: self.audited.saturating_add(audited),
            error_ppb: self.error_ppb.max(error_ppb),
        }
    }
}

impl fmt::Display for Reached {
    /// This text is the claim in a signed receipt.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { confidence, believed: accepted, audited, error_ppb } = self;
        write!(f, "asked for {confidence}; {audited} of {accepted} results audited")?;
        let error = scientific(*error_ppb);
        write!(f, "; at most {error} of the results are wrong, unless hosts lied more than assumed")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::id::{HostId, JobId};

    const REQUESTED: Confidence =
        Confidence { error_ppb: 1_000_000, hostile_ppm: 200_000, colluding_ppm: 200_000 };

    fn reached(hosts: &[(u32, u32)]) -> Reached {
        let stats = |(accepted, audited)| HostJobStats {
            believed: accepted,
            audited,
            ..HostJobStats::new(JobId(1), HostId(1))
        };
        hosts.iter().fold(Reached::nothing(REQUESTED), |all, counts| all.and(&stats(*counts)))
    }

    #[test]
    fn planned_audits_achieve_requested_bound() {
        for results in [1, 40, 93, 94, 95, 1_000, 100_000] {
            let audited = Plan::new(&REQUESTED).audits.min(results);
            let error_ppb = reached(&[(results, audited)]).error_ppb;
            assert!(error_ppb <= REQUESTED.error_ppb.into(), "{results}: {error_ppb}");
        }
    }

    /// An attacker can rejoin until it passes its samples, so they prove nothing about its other
    /// results.
    #[test]
    fn samples_do_not_count_as_audits() {
        let stats = |sampled, audited| HostJobStats {
            believed: 1_000,
            sampled,
            audited,
            ..HostJobStats::new(JobId(1), HostId(1))
        };
        let bound = |stats: HostJobStats| Reached::nothing(REQUESTED).and(&stats).error_ppb;
        assert!(bound(stats(900, 0)).abs_diff(bound(stats(0, 0)) / 10) <= 1);
        assert!(bound(stats(0, 94)) <= REQUESTED.error_ppb.into());
        assert!(bound(stats(50, 94)) < bound(stats(0, 94)));
        assert_eq!(Reached::nothing(REQUESTED).and(&stats(50, 94)).audited, 144);
    }

    #[test]
    fn fewer_audits_give_weaker_bound() {
        let bounds: Vec<u64> =
            [93, 50, 10, 1, 0].map(|audited| reached(&[(1_000, audited)]).error_ppb).to_vec();
        assert!(bounds.is_sorted_by(|a, b| a < b), "{bounds:?}");
        // A fifth of all results, excluding those given on probation.
        assert_eq!(bounds[4], 191_754_555);
    }

    #[test]
    fn worst_host_determines_bound() {
        let good = (1_000, 93);
        let bad = (1_000, 9);
        let both = reached(&[good, bad, (0, 0)]);
        assert_eq!(both.error_ppb, reached(&[bad]).error_ppb);
        assert_eq!((both.accepted(), both.audited), (2_000, 102));
        assert_eq!(reached(&[]), Reached::nothing(REQUESTED));
    }

    #[test]
    fn display_shows_request_audits_and_bound() {
        let text = Reached { error_ppb: 912_345, ..reached(&[(1_000, 93)]) }.to_string();
        assert_eq!(
            text,
            "asked for 1e-3 against 20 % colluding; 93 of 1000 results audited; at most 9.13e-4 of \
             the results are wrong, unless hosts lied more than assumed"
        );
    }
}

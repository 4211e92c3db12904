//! Derives the audit plan from a confidence: probation, audits, and the lead that wins a vote. An
//! *identity* is one epoch of a host, a *ring* a group of colluding hosts. See `TRUST.md`.

use super::confidence::{Confidence, PPM};
use crate::trust::job_stats::HostJobStats;

/// Error rates are in parts per billion.
const PPB: u128 = 1_000_000_000;

/// Euler's number in millionths. It is a divisor, so rounding it down errs on the safe side.
const E_PPM: u128 = 2_718_281;

/// Liars may win one in this many disputes.
const DISPUTES_PER_LOSS: u32 = 200;

/// The shortest probation, so that a host that always fails is detected before it is trusted.
const PROBATION_MIN: u32 = 10;

/// The checks that achieve a [`Confidence`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Plan {
    /// The number of an identity's results that are only compared before it is trusted.
    pub probation: u32,
    /// The number of an identity's unsampled results that are audited once all units have a result.
    /// If it has fewer, all are audited.
    pub audits: u32,
    /// The margin of independent votes by which a result must lead every other.
    pub lead: u8,
    /// The probability, in millionths, that an auditor colludes with the audited host.
    accomplice_ppm: u32,
}

impl Plan {
    /// The maximum share of replicas for hosts on probation, in millionths, once other hosts are
    /// trusted. A flood of new identities thus costs a tenth of the work, however large it is.
    pub const NEWCOMERS_PPM: u32 = 100_000;

    /// One in this many audits prefers a host with a different instruction set. In the worst case
    /// the ring owns all such hosts.
    pub const CROSSED_PER: u32 = 64;

    /// One result is sampled at report time for this many audits. Samples are cheap and catch
    /// frequent liars early; the error bound does not depend on them.
    pub const AUDITS_PER_SAMPLE: u32 = 4;

    /// The plan for a confidence, as derived in `TRUST.md`.
    #[must_use]
    pub fn new(confidence: &Confidence) -> Self {
        let Confidence { error_ppb, hostile_ppm, colluding_ppm } = *confidence;
        let accomplice_ppm = accomplice_ppm(colluding_ppm);
        let hostile = u128::from(hostile_ppm);
        let accomplice = u128::from(accomplice_ppm);
        let honest = u128::from(PPM).saturating_sub(accomplice);
        let error = u128::from(error_ppb.max(1));
        // h / (e (1 - v)(1 - q) error), where q is the share of disputes that are lost.
        let loss = u128::from(DISPUTES_PER_LOSS);
        let audits = (hostile * PPB * u128::from(PPM) * loss)
            .div_ceil(E_PPM * honest.max(1) * error * (loss - 1));
        // h v / error
        let probation =
            (hostile * accomplice * PPB).div_ceil(u128::from(PPM) * u128::from(PPM) * error);
        Self {
            probation: saturated(probation).max(PROBATION_MIN),
            audits: saturated(audits),
            lead: lead(colluding_ppm),
            accomplice_ppm,
        }
    }

    /// The probability, in millionths, that an identity's next result is sampled at report time, if
    /// each identity is expected to report `units_per_host` results.
    ///
    /// This is normally a fraction of the audit rate, and the full rate once the identity's audits
    /// have been drawn. If all results would be audited anyway, all are sampled: there is no secret
    /// to keep.
    #[must_use]
    pub fn sample_ppm(&self, stats: &HostJobStats, units_per_host: u64) -> u32 {
        let audits = u64::from(self.audits);
        let rate = |audits: u64, value: u64| audits.saturating_mul(PPM.into()) / value.max(1);
        let rate = if audits >= units_per_host {
            PPM.into()
        } else if stats.audited >= self.audits {
            rate(audits, stats.unsampled().into())
        } else {
            rate(audits, units_per_host) / u64::from(Self::AUDITS_PER_SAMPLE)
        };
        u32::try_from(rate).unwrap_or(PPM).min(PPM)
    }

    /// The number of an identity's audits that remain to be drawn once all units have a result.
    #[must_use]
    pub fn audits_owed(&self, stats: &HostJobStats) -> u32 {
        self.audits.min(stats.unsampled()).saturating_sub(stats.audited)
    }

    /// The number of trusted parties that are needed before a single result is accepted: enough to
    /// settle a dispute without the parties to it.
    #[must_use]
    pub fn founders(&self) -> u32 {
        u32::from(self.lead) * 4
    }

    /// A bound on the expected number of undetected wrong results, in millionths, of an identity
    /// with these counts that was not caught.
    #[must_use]
    pub fn lies_left_ppm(&self, stats: &HostJobStats) -> u64 {
        let unsampled_bound =
            lies_left_ppm(self.accomplice_ppm, stats.unsampled().into(), stats.audited.into());
        // Even if every result was checked, an accomplice may have confirmed a lie.
        let accomplice_bound =
            u64::from(self.accomplice_ppm).min(u64::from(stats.accepted()) * u64::from(PPM));
        unsampled_bound.max(accomplice_bound)
    }
}

/// A bound on `max over k of k (1 - a)^k` in millionths, where `a` is the probability that a lie is
/// detected: `1 / (e a)`. If all results were audited it is the probability that an accomplice
/// confirmed one lie, and if none were, the number of results.
#[must_use]
pub fn lies_left_ppm(accomplice_ppm: u32, results: u64, audited: u64) -> u64 {
    let all = results.saturating_mul(PPM.into());
    let audited = audited.min(results);
    if audited == results {
        return u64::from(accomplice_ppm).min(all);
    }
    let honest = u128::from(PPM.saturating_sub(accomplice_ppm)).max(1);
    let detection_rate = E_PPM * honest * u128::from(audited);
    let scale = u128::from(PPM) * u128::from(PPM) * u128::from(PPM);
    let undetected = (u128::from(results) * scale).checked_div(detection_rate).unwrap_or(u128::MAX);
    u64::try_from(undetected).unwrap_or(u64::MAX).clamp(u64::from(accomplice_ppm).min(all), all)
}

/// The probability, in millionths, that an auditor is an accomplice if the ring owns all other
/// instruction sets: `v = c + (1 - c) / 64`. It is zero without collusion.
fn accomplice_ppm(colluding_ppm: u32) -> u32 {
    if colluding_ppm == 0 {
        return 0;
    }
    let honest = PPM.saturating_sub(colluding_ppm);
    colluding_ppm.saturating_add(honest.div_ceil(Plan::CROSSED_PER))
}

/// The smallest lead with which liars win at most one dispute in [`DISPUTES_PER_LOSS`]. A vote is a
/// random walk from a tie, in which the ring is first to lead by `n` with probability `r^n / (1 +
/// r^n)`, where `r = c / (1 - c)`.
fn lead(colluding_ppm: u32) -> u8 {
    let honest = PPM.saturating_sub(colluding_ppm);
    let mut lead = 0_u8;
    let mut odds_ppm = u64::from(PPM);
    loop {
        lead = lead.saturating_add(1);
        odds_ppm = (odds_ppm * u64::from(colluding_ppm)).div_ceil(u64::from(honest.max(1)));
        let is_enough = odds_ppm * u64::from(DISPUTES_PER_LOSS - 1) <= u64::from(PPM);
        if (is_enough && lead >= LEAD_MIN) || lead == u8::MAX {
            return lead;
        }
    }
}

/// A host must never lose its trust because of a single opposing vote.
const LEAD_MIN: u8 = 2;

fn saturated(value: u128) -> u32 {
    u32::try_from(value).unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::id::{HostId, JobId};

    fn plan(error: f64, hostile: f64, colluding: f64) -> Plan {
        let scaled = |share: f64, value: f64| format!("{:.0}", share * value).parse().unwrap();
        let confidence = Confidence {
            error_ppb: scaled(error, 1e9),
            hostile_ppm: scaled(hostile, 1e6),
            colluding_ppm: scaled(colluding, 1e6),
        };
        confidence.check().unwrap();
        Plan::new(&confidence)
    }

    #[test]
    fn plans_match_documented_table() {
        let check = |(error, hostile, colluding), expected| {
            let Plan { probation, audits, lead, .. } = plan(error, hostile, colluding);
            assert_eq!((probation, audits, lead), expected);
        };
        check((1e-6, 1e-3, 0.0), (10, 370, 2));
        check((1e-4, 0.2, 0.0), (10, 740, 2));
        check((1e-3, 0.2, 0.2), (43, 94, 4));
        check((1e-3, 0.35, 0.35), (127, 203, 9));
    }

    /// An identity lies `k` times, for the best `k`. Each lie is detected with probability `(1 -
    /// v)` times the share of audited results, assuming that the ring owns all other instruction
    /// sets.
    #[test]
    fn error_bound_holds_for_any_identity_lifetime() {
        for (error, hostile, colluding) in
            [(1e-6, 1e-3, 0.0), (1e-4, 0.2, 0.0), (1e-3, 0.2, 0.2), (1e-3, 0.35, 0.35)]
        {
            let plan = plan(error, hostile, colluding);
            let crossed = if colluding > 0.0 { 1.0 / f64::from(Plan::CROSSED_PER) } else { 0.0 };
            let accomplice = colluding + (1.0 - colluding) * crossed;
            for results in (1..400).chain((400..40_000).step_by(371)) {
                let rate = f64::from(plan.audits.min(results)) / f64::from(results);
                let survival = 1.0 - rate * (1.0 - accomplice);
                let best = (1..2_000).map(|k| f64::from(k) * survival.powi(k)).fold(0.0, f64::max);
                let achieved_error = hostile * best / f64::from(plan.probation + results);
                assert!(achieved_error <= error, "{plan:?}: {achieved_error} of {results} units");
            }
        }
    }

    /// The integer bound is never below the gain of the best strategy.
    #[test]
    fn undetected_lies_stay_within_integer_bound() {
        for colluding in [0_u32, 100_000, 200_000, 350_000] {
            for (results, audited) in [(10, 10), (50, 20), (1_000, 93), (1_000, 1), (7, 0)] {
                let rate = audited as f64 / results as f64;
                let survival = 1.0 - rate * (1.0 - f64::from(colluding) / 1e6);
                let worst =
                    (0..=results).map(|k| f64::from(k) * survival.powi(k)).fold(0.0, f64::max);
                let results = u64::from(results.unsigned_abs());
                let bound = lies_left_ppm(colluding, results, audited) as f64 / 1e6;
                assert!(bound >= worst - 1e-6, "{colluding} {results} {audited}: {bound} {worst}");
            }
        }
    }

    fn stats(accepted: u32, sampled: u32, audited: u32) -> HostJobStats {
        HostJobStats { job: JobId(1), host: HostId(1), believed: accepted, sampled, audited }
    }

    #[test]
    fn sample_rate_is_a_quarter_of_audit_rate() {
        let plan = plan(1e-3, 0.2, 0.2);
        assert_eq!(plan.sample_ppm(&stats(30, 2, 0), 1_000), 23_500);
        assert_eq!(plan.audits_owed(&stats(1_000, 24, 0)), 94);
        assert_eq!(plan.audits_owed(&stats(1_000, 24, 80)), 14);
        assert_eq!(plan.audits_owed(&stats(1_000, 24, 200)), 0);
    }

    /// If every result will be audited, delaying the checks hides nothing.
    #[test]
    fn all_results_are_sampled_if_all_would_be_audited() {
        let plan = plan(1e-3, 0.2, 0.2);
        assert_eq!(plan.sample_ppm(&stats(0, 0, 0), 94), 1_000_000);
        assert_eq!(plan.audits_owed(&stats(50, 20, 0)), 30);
        assert_eq!(plan.audits_owed(&stats(50, 50, 0)), 0);
    }

    /// The host's audits were drawn before this result was reported.
    #[test]
    fn audited_host_is_sampled_at_full_rate() {
        let plan = plan(1e-3, 0.2, 0.2);
        assert_eq!(plan.sample_ppm(&stats(1_040, 40, 94), 900), 94_000);
        assert_eq!(plan.sample_ppm(&stats(1_040, 40, 93), 940), 25_000);
    }

    #[test]
    fn invalid_confidence_error_names_field_and_range() {
        let confidence =
            |hostile_ppm, colluding_ppm| Confidence { error_ppb: 1, hostile_ppm, colluding_ppm };
        let error = confidence(200_000, 300_000).check().unwrap_err().to_string();
        assert_eq!(error, "confidence.colluding_ppm is 300000; it must be between 0 and 200000");
        assert_eq!(confidence(500_000, 500_000).check().unwrap_err().max, 350_000);
    }
}

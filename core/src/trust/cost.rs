//! Estimates the cost of an audit plan, so that a scientist can see it before the job runs.

use super::Plan;

impl Plan {
    /// Expected replicas per 100 units, if all hosts are honest and start on probation. `TRUST.md`
    /// gives the extra cost of liars. Voting while few hosts are trusted adds a little more.
    #[must_use]
    pub fn copies_per_hundred_units(&self, units: u32, hosts: u32) -> u64 {
        let (units, hosts) = (u64::from(units.max(1)), u64::from(hosts.max(1)));
        let samples = self.audits / Self::AUDITS_PER_SAMPLE;
        let checks = u64::from(self.audits.saturating_add(samples));
        let audits = checks.saturating_mul(hosts).min(units);
        // Hosts on probation get at most a tenth of all replicas.
        let compared_max = (units + audits) / 9;
        let compared = u64::from(self.probation).saturating_mul(hosts).min(compared_max);
        (units + audits + compared) * 100 / units
    }
}

#[cfg(test)]
mod tests {
    use crate::trust::{Confidence, Plan};

    #[test]
    fn cost_per_unit_falls_with_units_per_host() {
        let confidence =
            Confidence { error_ppb: 1_000_000, hostile_ppm: 200_000, colluding_ppm: 200_000 };
        let plan = Plan::new(&confidence);
        // 1 + (94 + 23 + 43) / 1,000, from the formula in `TRUST.md`.
        assert_eq!(plan.copies_per_hundred_units(16_000, 16), 116);
        // Every unit is audited. Probation would add 43 / 100, but is capped at a ninth more.
        assert_eq!(plan.copies_per_hundred_units(16_000, 160), 222);
        assert_eq!(plan.copies_per_hundred_units(1, 1_000_000), 200);
        assert_eq!(plan.copies_per_hundred_units(u32::MAX, 1), 100);
    }
}

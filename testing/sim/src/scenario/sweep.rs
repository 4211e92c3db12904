//! Parameter sweeps, in which a unit's cost depends on its parameter value.

use std::num::NonZeroU32;

use serde::Deserialize;

/// Unit costs that grow exponentially along the job's fastest-changing parameter axis.
#[derive(Clone, Copy, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Sweep {
    /// The number of powers of ten between the costs of the first and the last value.
    pub decades: f64,
    /// The number of values on the axis, by default one per unit. If there are more units than
    /// values, they form a second axis that does not affect the cost.
    pub values: Option<NonZeroU32>,
}

impl Sweep {
    /// The number of values on the axis, in a job with `units` units.
    #[must_use]
    pub fn values(self, units: u32) -> u32 {
        self.values.map_or_else(|| units.max(1), NonZeroU32::get)
    }

    /// The cost of unit `index`, relative to a unit with the first value.
    #[must_use]
    pub fn factor(self, index: u32, units: u32) -> f64 {
        let values = self.values(units);
        let position = f64::from(index % values) / f64::from(values - 1).max(1.0);
        10_f64.powf(self.decades * position)
    }

    /// The mean of [`factor`](Self::factor), in the limit of many values.
    #[must_use]
    pub fn factor_mean(self) -> f64 {
        let exponent = self.decades * std::f64::consts::LN_10;
        if exponent > 0.0 { exponent.exp_m1() / exponent } else { 1.0 }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sweep(values: Option<u32>) -> Sweep {
        Sweep { decades: 4.0, values: values.and_then(NonZeroU32::new) }
    }

    #[test]
    fn cost_grows_along_the_fastest_axis() {
        let one_axis = sweep(None);
        assert!((one_axis.factor(0, 5) - 1.0).abs() < 1e-9);
        assert!((one_axis.factor(2, 5) - 100.0).abs() < 1e-9);
        assert!((one_axis.factor(4, 5) - 10_000.0).abs() < 1e-6);
        let two_axes = sweep(Some(5));
        assert!((two_axes.factor(7, 15) - 100.0).abs() < 1e-9);
        assert!((sweep(Some(1)).factor(3, 4) - 1.0).abs() < 1e-9);
    }

    #[test]
    fn mean_factor_matches_a_long_axis() {
        let sweep = sweep(None);
        let sum: f64 = (0..10_000).map(|index| sweep.factor(index, 10_000)).sum();
        assert!((sum / 10_000.0 / sweep.factor_mean() - 1.0).abs() < 1e-3);
        assert!((Sweep { decades: 0.0, values: None }.factor_mean() - 1.0).abs() < 1e-9);
    }
}

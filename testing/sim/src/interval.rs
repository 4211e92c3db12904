//! Confidence intervals for measured proportions and means.

use std::fmt;

/// An observed proportion with its 95 % confidence interval.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Interval {
    /// The observed proportion.
    pub share: f64,
    /// The lower limit.
    pub low: f64,
    /// The upper limit.
    pub high: f64,
}

/// The two-sided 95 % quantile of the normal distribution.
const Z: f64 = 1.959_964;

impl Interval {
    /// Wilson's score interval for `hits` out of `trials`. Unlike the normal approximation, it is
    /// accurate for proportions near 0, such as error rates.
    #[must_use]
    pub fn wilson(hits: u64, trials: u64) -> Self {
        Self::clustered(hits, trials, 1.0)
    }

    /// Wilson's interval for clustered hits, with the sample size divided by `design_effect`. See
    /// [`clusters`](crate::clusters).
    #[must_use]
    pub fn clustered(hits: u64, trials: u64, design_effect: f64) -> Self {
        if trials == 0 {
            return Self { share: 0.0, low: 0.0, high: 1.0 };
        }
        let share = hits as f64 / trials as f64;
        let n = trials as f64 / design_effect;
        let spread = Z * Z / n;
        let centre = (share + spread / 2.0) / (1.0 + spread);
        let half = Z * (share * (1.0 - share) / n + spread / (4.0 * n)).sqrt() / (1.0 + spread);
        let (low, high) = ((centre - half).max(0.0), (centre + half).min(1.0));
        Self {
            share,
            low: if hits == 0 { 0.0 } else { low },
            high: if hits == trials { 1.0 } else { high },
        }
    }
}

/// A mean over runs with different seeds, with its 95 % confidence interval.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Mean {
    /// The sample mean.
    pub mean: f64,
    /// The lower limit.
    pub low: f64,
    /// The upper limit.
    pub high: f64,
}

/// The two-sided 95 % quantiles of Student's t, for 1 to 20 degrees of freedom.
const T: [f64; 20] = [
    12.706, 4.303, 3.182, 2.776, 2.571, 2.447, 2.365, 2.306, 2.262, 2.228, 2.201, 2.179, 2.160,
    2.145, 2.131, 2.120, 2.110, 2.101, 2.093, 2.086,
];

impl Mean {
    /// Student's t interval. The runs must be independent, but the units within a run need not be.
    /// With fewer than two runs, the interval is infinite.
    #[must_use]
    pub fn from_samples(runs: &[f64]) -> Self {
        let n = runs.len() as f64;
        let mean = runs.iter().sum::<f64>() / n.max(1.0);
        let Some(index) = runs.len().checked_sub(2) else {
            return Self { mean, low: f64::NEG_INFINITY, high: f64::INFINITY };
        };
        let squares: f64 = runs.iter().map(|run| (run - mean).powi(2)).sum();
        // Beyond the end of the table, its last entry gives a slightly conservative interval.
        let t = T[index.min(T.len() - 1)];
        let half = t * (squares / (n - 1.0) / n).sqrt();
        Self { mean, low: mean - half, high: mean + half }
    }
}

impl fmt::Display for Mean {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:.3} ({:.3} to {:.3})", self.mean, self.low, self.high)
    }
}

impl fmt::Display for Interval {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:.2e} ({:.1e} to {:.1e})", self.share, self.low, self.high)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn assert_wilson(hits: u64, trials: u64, low: f64, high: f64) {
        let interval = Interval::wilson(hits, trials);
        let is_near = |a: f64, b: f64| (a - b).abs() < 5e-4;
        assert!(is_near(interval.low, low) && is_near(interval.high, high), "{interval:?}");
    }

    #[test]
    fn wilson_interval_matches_published_values() {
        assert_wilson(0, 10, 0.0, 0.2775);
        assert_wilson(1, 10, 0.0179, 0.4042);
        assert_wilson(5, 10, 0.2366, 0.7634);
        assert_wilson(10, 10, 0.7225, 1.0);
        assert_wilson(0, 0, 0.0, 1.0);
    }

    /// The sample's standard deviation is 2.138, and t is 2.365.
    #[test]
    fn mean_has_students_t_interval() {
        let mean = Mean::from_samples(&[2.0, 4.0, 4.0, 4.0, 5.0, 5.0, 7.0, 9.0]);
        assert_eq!(mean.to_string(), "5.000 (3.212 to 6.788)");
        assert!(Mean::from_samples(&[1.0]).high.is_infinite());
        assert_eq!(Mean::from_samples(&[1.0; 30]).to_string(), "1.000 (1.000 to 1.000)");
    }

    #[test]
    fn design_effect_reduces_the_sample_size() {
        let clustered = Interval::clustered(40, 4_000_000, 4.0);
        assert_eq!(clustered, Interval::wilson(10, 1_000_000));
    }

    #[test]
    fn zero_hits_have_a_positive_upper_bound() {
        let interval = Interval::wilson(0, 1_000_000);
        assert!(interval.high > 3e-6 && interval.high < 4e-6, "{interval}");
    }
}

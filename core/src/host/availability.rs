//! A host's forecast of its own availability, and whether a unit fits into it.

use crate::base::time::Span;

/// An availability of 100 %, in millionths.
pub const ALWAYS_PPM: u32 = 1_000_000;

/// From this availability on, a host counts as always online and may get units of any length.
const NEARLY_ALWAYS_PPM: u32 = 900_000;

/// A worker's forecast of its machine's availability. It is not verified: a host that overstates it
/// loses leases, and one that understates it gets less work.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AvailabilityForecast {
    /// The share of time during which the machine computes, in millionths.
    pub available_ppm: u32,
    /// The median time until the machine is switched off; `None` if unknown.
    pub stretch: Option<Span>,
}

impl AvailabilityForecast {
    /// The forecast for a machine that is always online, or that sends no forecast.
    pub const ALWAYS: Self = Self { available_ppm: ALWAYS_PPM, stretch: None };

    /// Whether this differs enough from `earlier` to be reported: by 10 percentage points of
    /// availability, or by a quarter of `stretch`.
    #[must_use]
    pub fn differs_from(&self, earlier: &Self) -> bool {
        let has_share_changed =
            self.available_ppm.abs_diff(earlier.available_ppm) > ALWAYS_PPM / 10;
        has_share_changed
            || match (self.median_session(), earlier.median_session()) {
                (None, None) => false,
                (Some(Span(now)), Some(Span(before))) => now.abs_diff(before) > before / 4,
                (Some(_), None) | (None, Some(_)) => true,
            }
    }

    /// Whether the host is likely to finish a run of this length within `time_limit`. A run that
    /// cannot be resumed must also finish before the machine is switched off.
    #[must_use]
    pub fn can_end(&self, run: Span, time_limit: Span, is_resumable: bool) -> bool {
        if self.available_ppm >= NEARLY_ALWAYS_PPM && self.median_session().is_none() {
            return true;
        }
        let needed = u128::from(run.0) * u128::from(ALWAYS_PPM);
        let available = u128::from(time_limit.0) * u128::from(self.available_ppm.min(ALWAYS_PPM));
        let fits_one_session = self.median_session().is_none_or(|session| run <= session);
        needed <= available && (is_resumable || fits_one_session)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn run_must_fit_available_time() {
        let half = AvailabilityForecast { available_ppm: 500_000, stretch: None };
        let day = Span::hours(24);
        assert!(half.can_end(Span::hours(12), day, false));
        assert!(!half.can_end(Span::hours(13), day, true));
        assert!(
            AvailabilityForecast::ALWAYS.can_end(Span::hours(25), day, false),
            "only the deadline limits an always-online host"
        );
        let never = AvailabilityForecast { available_ppm: 0, stretch: None };
        assert!(!never.can_end(Span(1), day, true));
    }

    #[test]
    fn small_changes_are_not_reported() {
        let forecast = |available_ppm, minutes| AvailabilityForecast {
            available_ppm,
            stretch: Some(Span::minutes(minutes)),
        };
        let before = forecast(500_000, 100);
        assert!(!forecast(590_000, 125).differs_from(&before));
        assert!(forecast(601_000, 100).differs_from(&before));
        assert!(forecast(500_000, 126).differs_from(&before));
        assert!(forecast(500_000, 74).differs_from(&before));
        assert!(before.differs_from(&AvailabilityForecast::ALWAYS));
        assert!(!AvailabilityForecast::ALWAYS.differs_from(&AvailabilityForecast::ALWAYS));
    }

    #[test]
    fn non_resumable_run_must_fit_one_session() {
        let mornings =
            AvailabilityForecast { available_ppm: 200_000, stretch: Some(Span::hours(3)) };
        let week = Span::hours(7 * 24);
        assert!(mornings.can_end(Span::hours(3), week, false));
        assert!(!mornings.can_end(Span::hours(4), week, false));
        assert!(mornings.can_end(Span::hours(30), week, true));
    }
}

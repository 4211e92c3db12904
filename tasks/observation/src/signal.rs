//! A drifting narrow-band signal, and the time and frequency resolution at which it is recorded.

/// Channel spacing in MHz: a 500 MHz band in 2^26 · 8/3 channels, in descending order.
pub(crate) const FOFF_MHZ: f64 = -2.793_967_723_846_435_5e-6;

/// Duration of a row, in seconds: four times the inverse of a channel's width.
pub(crate) const TSAMP_S: f64 = 1.431_655_765_333_333_3;

/// Number of time samples per row, so that a fast signal fills every channel that it sweeps.
const POINTS_PER_ROW: u8 = 8;

/// An injected signal, or a detected hit.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Signal {
    /// The start position, in channels.
    pub(crate) channel: f64,
    /// The drift rate, in Hz/s.
    pub(crate) drift_hz_s: f64,
    /// The signal-to-noise ratio if all power were in one channel of each row.
    pub(crate) snr: f64,
}

impl Signal {
    /// Adds the signal to one row, with a total power of `power`.
    pub(crate) fn add_to(&self, cells: &mut [f64], row: u16, power: f64) {
        let channels_per_row = self.drift_hz_s * TSAMP_S / (FOFF_MHZ * 1e6);
        let share = power / f64::from(POINTS_PER_ROW);
        for point in 0..POINTS_PER_ROW {
            let time = f64::from(row) + f64::from(point) / f64::from(POINTS_PER_ROW);
            let position = self.channel + channels_per_row * time;
            let left = position.floor();
            // Split the power between the two nearest channels.
            add(cells, left, share * (left + 1.0 - position));
            add(cells, left + 1.0, share * (position - left));
        }
    }
}

fn add(cells: &mut [f64], channel: f64, power: f64) {
    if channel < 0.0 {
        return;
    }
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "checked above")]
    if let Some(cell) = cells.get_mut(channel as usize) {
        *cell += power;
    }
}

//! Removes the receiver's bandpass from an observation, leaving only signals and noise.

use crate::plane::Plane;
use crate::robust::{median, median_and_sigma};

/// Number of channels that share one gain estimate; far wider than a signal.
const BLOCK_CHANNELS: usize = 64;

/// Normalises power to units of noise: subtracts each row's median and divides by its sigma.
///
/// Each channel is first divided by the receiver's gain, which is interpolated between block
/// medians. A signal occupies few channels of a block, so it does not affect the median.
#[must_use]
pub fn flatten(samples: &Plane) -> Plane {
    let gains = gains(samples);
    let mut flat = samples.clone();
    let mut scratch = Vec::with_capacity(samples.channels());
    for row in 0..flat.rows() {
        let cells = flat.row_mut(row);
        for (cell, &gain) in cells.iter_mut().zip(&gains) {
            *cell = if gain > 0.0 { *cell / gain } else { 0.0 };
        }
        let (centre, sigma) = median_and_sigma(cells, &mut scratch);
        for cell in cells.iter_mut() {
            // A row without noise carries no information.
            *cell = if sigma > 0.0 { (*cell - centre) / sigma } else { 0.0 };
        }
    }
    flat
}

/// The receiver's gain in each channel.
fn gains(samples: &Plane) -> Vec<f32> {
    let mut means = vec![0.0_f32; samples.channels()];
    let share = 1.0 / as_f32(samples.rows());
    for row in 0..samples.rows() {
        for (mean, &cell) in means.iter_mut().zip(samples.row(row)) {
            *mean += cell * share;
        }
    }
    let medians: Vec<f32> = means.chunks_mut(BLOCK_CHANNELS).map(median).collect();
    (0..samples.channels()).map(|channel| interpolate(&medians, channel)).collect()
}

/// Linearly interpolates the gain at `channel` between the two nearest block centres.
fn interpolate(medians: &[f32], channel: usize) -> f32 {
    let position = (as_f32(channel) + 0.5) / as_f32(BLOCK_CHANNELS) - 0.5;
    // Extrapolate before the first block centre and after the last.
    let last_pair = medians.len().saturating_sub(2);
    let left = (channel.saturating_sub(BLOCK_CHANNELS / 2) / BLOCK_CHANNELS).min(last_pair);
    let right = (left + 1).min(medians.len() - 1);
    medians[left] + (medians[right] - medians[left]) * (position - as_f32(left))
}

#[expect(clippy::cast_precision_loss, reason = "counts far below 2^24")]
fn as_f32(count: usize) -> f32 {
    count as f32
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Builds a plane with low noise and a gain that doubles across the band.
    fn tilted(channels: usize, rows: usize) -> Plane {
        let cells = (0..rows * channels).map(|i| {
            let noise = as_f32(i * 7919 % 13) - 6.0;
            (100.0 + noise) * (1.0 + as_f32(i % channels) / as_f32(channels))
        });
        Plane::from_cells(channels, cells.collect())
    }

    #[test]
    fn sloped_gain_is_removed() {
        let flat = flatten(&tilted(512, 16));
        for row in 0..16 {
            let (left, right) = flat.row(row).split_at(256);
            let mean = |half: &[f32]| half.iter().sum::<f32>() / as_f32(half.len());
            assert!((mean(left) - mean(right)).abs() < 0.1);
        }
    }

    #[test]
    fn band_narrower_than_a_block_is_accepted() {
        assert_eq!(flatten(&tilted(5, 4)).channels(), 5);
    }

    #[test]
    fn an_observation_without_noise_is_all_zero() {
        let constant = Plane::from_cells(8, vec![3.0; 64]);
        assert_eq!(flatten(&constant), Plane::zero(8, 8));
        assert_eq!(flatten(&Plane::zero(8, 8)), Plane::zero(8, 8));
    }
}

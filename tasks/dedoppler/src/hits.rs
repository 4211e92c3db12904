//! Selects hits (detected signals) from the search results, and removes duplicates.
//!
//! A strong signal also raises the sum of every line that crosses it. So lines are taken strongest
//! first and their cells are cleared; a line that then falls below the threshold is discarded.

use crate::plane::Plane;
use crate::search::{Line, Search};

/// Maximum number of hits reported. An observation with more is dominated by interference.
pub const HITS_MAX: usize = 1000;

/// Number of channels on each side of a signal that are cleared with it.
const HALF_WIDTH: u64 = 2;

/// A detected signal.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Hit {
    /// The signal's start channel and drift.
    pub line: Line,
    /// The signal-to-noise ratio.
    pub snr: f32,
}

/// Returns the distinct signals with an S/N of at least `snr_min`, strongest first.
#[must_use]
pub fn find(plane: &Plane, search: &Search, snr_min: f32) -> Vec<Hit> {
    let mut rest = plane.clone();
    let mut hits = Vec::new();
    for candidate in candidates(search, snr_min) {
        if search.snr(candidate.line.drift, sum_along(&rest, search, candidate.line)) >= snr_min {
            clear_along(&mut rest, search, candidate.line);
            hits.push(candidate);
            if hits.len() == HITS_MAX {
                break;
            }
        }
    }
    hits
}

/// Returns each channel's best line if it reaches `snr_min`, sorted by falling S/N, then channel.
fn candidates(search: &Search, snr_min: f32) -> Vec<Hit> {
    let mut candidates: Vec<Hit> = search
        .best()
        .iter()
        .enumerate()
        .filter(|(_, best)| best.snr >= snr_min)
        .map(|(channel, best)| Hit { line: Line { channel, drift: best.drift }, snr: best.snr })
        .collect();
    candidates.sort_by(|a, b| b.snr.total_cmp(&a.snr).then(a.line.channel.cmp(&b.line.channel)));
    candidates
}

fn sum_along(plane: &Plane, search: &Search, line: Line) -> f32 {
    (0..plane.rows())
        .filter_map(|row| search.channel_at(line, row).map(|channel| plane.row(row)[channel]))
        .sum()
}

fn clear_along(plane: &mut Plane, search: &Search, line: Line) {
    // A signal that moves by several channels within a row fills them all.
    let blur = line.drift.unsigned_abs().div_ceil(search.rows() as u64 - 1);
    let half = usize::try_from(HALF_WIDTH + blur).unwrap_or(usize::MAX);
    for row in 0..plane.rows() {
        if let Some(channel) = search.channel_at(line, row) {
            let end = channel.saturating_add(half + 1).min(plane.channels());
            plane.row_mut(row)[channel.saturating_sub(half)..end].fill(0.0);
        }
    }
}
